//! A trace as a test: in Python for a model in a file, and in Rust.

use quorate_core::trace::{Labels, Trace};
use serde_json::Value as Json;

use crate::program;
use crate::text::visible::visible;

/// A trace of random walks may be of an instance that no search completes.
#[cfg(feature = "commands")]
const TIME_LIMIT: [&str; 2] = ["--max-time", "5m"];

/// A file for `unittest` or pytest that replays the run. `model` is the path of the model from some folder above that file.
pub(crate) fn python_test(trace: &Trace, labels: &Labels, code: &str, model: &str) -> String {
    let about = "Fails when a run of the model is no longer possible, or no longer has its result.";
    let name = function_name(&format!("{} is {}", trace.property, trace.verdict.word()));
    let arguments = format!(r#""replay", {}, f"--load={{models[0]}}""#, Json::from(code));
    python_file(about, &name, &story(trace, labels, "        #"), &arguments, model)
}

/// A file for `unittest` or pytest that checks the model with these options.
#[cfg(feature = "commands")]
pub(crate) fn python_regression_test(trace: &Trace, labels: &Labels, options: &[String], model: &str) -> String {
    let about = "Fails while the model violates the property, as it did in the run below.";
    let name = function_name(&format!("{} holds", trace.property));
    // The strings of JSON are those of Python too.
    let options: Vec<String> = with_limit(options).map(|word| Json::from(word).to_string()).collect();
    let arguments = format!(r#""check", models[0], {}"#, options.join(", "));
    python_file(about, &name, &story(trace, labels, "        #"), &arguments, model)
}

/// A test that checks the protocol with these options. `catalogue` is the path of the catalogue in its crate.
#[cfg(feature = "commands")]
pub(crate) fn rust_regression_test(trace: &Trace, labels: &Labels, options: &[String], catalogue: &str) -> String {
    let protocol = trace.instance.protocol.as_str();
    let name = function_name(&format!("{protocol} {} holds", trace.property));
    let story = story(trace, labels, "//");
    let arguments: Vec<&str> = ["check", protocol].into_iter().chain(with_limit(options)).collect();
    format!(
        r#"// Fails while the protocol violates the property, as it did in this run:
{story}#[test]
fn {name}() {{
    let arguments = {arguments:?};
    let mut report = Vec::new();
    let exit = quorate::cli::run({catalogue}, arguments, &mut report, &mut std::io::stderr());
    assert_eq!(exit.code(), 0, "{{}}", String::from_utf8_lossy(&report));
}}
"#
    )
}

#[cfg(feature = "commands")]
fn with_limit(options: &[String]) -> impl Iterator<Item = &str> {
    options.iter().map(String::as_str).chain(TIME_LIMIT)
}

fn function_name(words: &str) -> String {
    words.chars().map(|letter| if letter.is_ascii_alphanumeric() { letter.to_ascii_lowercase() } else { '_' }).collect()
}

/// The steps and the evidence, each in a line after `marker`. So text from the model stays in comments.
fn story(trace: &Trace, labels: &Labels, marker: &str) -> String {
    let comment = |text: String| format!("{marker} {}\n", visible(&text.replace('\n', " ")).trim_end());
    let steps = trace.steps.iter().enumerate().map(|(ix, step)| format!("{}. {}", ix + 1, labels.text(&step.action)));
    steps.chain([trace.evidence.clone()]).map(comment).collect()
}

/// It needs only the standard library, because the library of quorate may not be installed.
fn python_file(about: &str, name: &str, story: &str, arguments: &str, model: &str) -> String {
    let [model, program] = [model, &program::file_name()].map(Json::from);
    format!(
        r#""""{about}"""

import os
import subprocess
import unittest
from pathlib import Path

QUORATE = os.environ.get("QUORATE", {program})
MODEL = {model}


class Trace(unittest.TestCase):
    def test_{name}(self):
{story}        models = [folder / MODEL for folder in Path(__file__).resolve().parents if (folder / MODEL).is_file()]
        self.assertTrue(models, f"no folder above this test has {{MODEL}}")
        arguments = [{arguments}]
        ran = subprocess.run([QUORATE, *arguments], capture_output=True, text=True)
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)


if __name__ == "__main__":
    unittest.main()
"#
    )
}
