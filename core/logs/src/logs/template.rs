//! A mapping to begin with.

use std::fmt::Write;

use toml_edit::{Key, Value as Toml};

use super::model::Model;
use super::vocabulary::{Paths, Vocabulary};

const HEAD: &str = r#"# "$a.b" is the field a.b of a line of your log. Change these to match it, and delete what it does not have.

# Events that always have a line: receive, send, timeout, choose, crash, restart. Others may happen between lines.
complete = []
# Messages and timers that may happen without a line all the same.
unlogged = []

# Names in your log, and the model's names for them: nodes, events, messages, timers and other variants.
[names]
"#;

const FIRST_RULE: &str = r#"
# A line gets the keys of every rule whose `when` it meets.
[[rule]]
node = "$node"
time = "$time"
event = "$event"
"#;

/// The text of a mapping with the nodes, state fields, messages and timers of a model.
pub fn template(model: &Model) -> String {
    let Vocabulary { state, inputs, .. } = Vocabulary::of(model);
    let mut text = format!("# A mapping for `quorate trace check --protocol {}`.\n{HEAD}", model.instance.protocol);
    for (number, node) in (1..).zip(&model.names.nodes) {
        let _ = writeln!(text, "{number} = {}", Toml::from(node));
    }
    text += FIRST_RULE;
    assign(&mut text, &state);
    for ((key, name), paths) in &inputs {
        let name = Toml::from(name);
        let _ = writeln!(text, "\n[[rule]]\nwhen.{key} = {name}\n{key} = {name}");
        if *key == "message" {
            text += "from = \"$from\"\nto = \"$to\"\n";
        }
        assign(&mut text, paths);
    }
    text
}

fn assign(text: &mut String, paths: &Paths) {
    // An optional struct was seen with and without its fields. TOML cannot have both keys.
    let is_inner = |path: &&Vec<String>| (1..path.len()).any(|len| paths.contains(&path[..len]));
    for path in paths.iter().filter(|path| !is_inner(path)) {
        let keys: Vec<String> = path.iter().map(|key| Key::new(key).to_string()).collect();
        let _ = writeln!(text, "{} = {}", keys.join("."), Toml::from(format!("${}", path.join("."))));
    }
}
