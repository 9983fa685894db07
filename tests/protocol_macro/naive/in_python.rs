//! The tables as a model in Python, with the five properties for each probe.

use quorate::__private::testing::Loader;

use super::tables::{CLIENT, Effect, Input, KIND_COUNT, ROLES, Tables};
use super::world::Sight;
use super::{Verdicts, verdicts_of};

/// A model has at most 64 properties.
const PROBES_MAX: usize = 12;

const HEAD: &str = "\
from quorate import *
class Sum(History):
    facts = 0
    def add(self, number):
        self.facts += number
history = Sum()
def seen():
    code = 0
    for number in (client.kept, client.heard, server.kept, server.heard, other.kept, other.heard):
        code = (code * 1009 + number) % 1_000_003
    return code
";

/// The verdicts for each probe.
pub fn check(tables: Tables, probes: &[Sight], options: &str) -> Vec<Verdicts> {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("drawn.py");

    let of_chunk = |probes: &[Sight]| {
        std::fs::write(&file, source(tables, probes)).unwrap();
        verdicts_of(&Loader::default().load(&file).unwrap().entry().unwrap(), options)
    };
    probes.chunks(PROBES_MAX).flat_map(of_chunk).collect()
}

pub fn source(tables: Tables, probes: &[Sight]) -> String {
    let mut text = HEAD.to_owned();
    text.extend((0..3).map(|node| class(tables, node)));
    text += "client, server, other = Client.one(), Server.one(), Other.one()\n";
    if tables.is_connected() {
        text += "connect(client, server)\n";
    }

    for (ix, Sight { nodes, facts }) in probes.iter().enumerate() {
        text += &format!(
            "@always\ndef nodes_{ix}():\n    return seen() != {nodes}\n\
             @always\ndef facts_{ix}():\n    return history.facts != {facts}\n\
             @always\ndef both_{ix}():\n    return (seen(), history.facts) != ({nodes}, {facts})\n\
             @no_deadlock\ndef stops_{ix}():\n    return seen() != {nodes}\n\
             @eventually_always\ndef stays_{ix}():\n    return seen() != {nodes}\n"
        );
    }
    text
}

fn class(tables: Tables, node: usize) -> String {
    let name = ["Client", "Server", "Other"][node];
    let messages = (0..KIND_COUNT).filter(|kind| tables.route(*kind).1 == node).map(Input::Message);
    let notice = (tables.is_connected() && node == CLIENT).then_some(Input::Closed);

    let mut text = format!("class {name}(Node):\n    disk, kept, heard = durable(0), 0, 0\n");
    for input in messages.chain(notice).chain([Input::Start]) {
        let hear = format!("self.heard = self.heard * 7 + {}", input.heard(0));
        let (method, first_line) = match input {
            Input::Start => ("start".to_owned(), "self.kept = self.disk"),
            Input::Closed => ("disconnected".to_owned(), &*hear),
            Input::Message(kind) => (format!("kind_{kind}"), &*hear),
        };
        let [saved, unsaved] = [true, false].map(|has_saved| body(tables, &tables.effects(node, input, has_saved)));
        text += &format!(
            "    def {method}(self):\n        {first_line}\n        if self.kept:\n{saved}        else:\n{unsaved}"
        );
    }
    text
}

fn body(tables: Tables, effects: &[Effect]) -> String {
    let statements = effects.iter().map(|effect| match *effect {
        Effect::Save(number) => format!("self.kept = self.disk = {number}; self.save()"),
        Effect::Send(kind) => format!("send({}.kind_{kind}())", ROLES[tables.route(kind).1]),
        Effect::Record(number) => format!("history.add({number})"),
    });
    statements.chain(["pass".to_owned()]).map(|statement| format!("            {statement}\n")).collect()
}
