//! A trace of a model in a file, as a test in Python.

use serde_json::Value as Json;

use crate::text::visible::visible;
use crate::trace::{Labels, Trace};

/// A file for `unittest` or pytest. `model` is the path of the model from some folder above that file.
pub(crate) fn python_test(trace: &Trace, labels: &Labels, code: &str, model: &str, program: &str) -> String {
    let letter = |letter: char| if letter.is_ascii_alphanumeric() { letter.to_ascii_lowercase() } else { '_' };
    let name: String = format!("{} is {}", trace.property, trace.verdict.word()).chars().map(letter).collect();
    // Text from the model stays in comments and strings. The strings of JSON are those of Python too.
    let comment = |text: String| format!("        # {}\n", visible(&text.replace('\n', " ")).trim_end());
    let steps = trace.steps.iter().enumerate().map(|(ix, step)| format!("{}. {}", ix + 1, labels.text(&step.action)));
    let story: String = steps.chain([trace.evidence.clone()]).map(comment).collect();
    let [code, model, program] = [code, model, program].map(Json::from);
    format!(
        r#""""Fails when a run of the model is no longer possible, or no longer has its result."""

import os
import subprocess
import unittest
from pathlib import Path

QUORATE = os.environ.get("QUORATE", {program})
MODEL = {model}


class Trace(unittest.TestCase):
    def test_{name}(self):
{story}        code = {code}
        models = [folder / MODEL for folder in Path(__file__).resolve().parents if (folder / MODEL).is_file()]
        self.assertTrue(models, f"no folder above this test has {{MODEL}}")
        replay = subprocess.run([QUORATE, "replay", code, f"--load={{models[0]}}"], capture_output=True, text=True)
        self.assertEqual(replay.returncode, 0, replay.stdout + replay.stderr)


if __name__ == "__main__":
    unittest.main()
"#
    )
}
