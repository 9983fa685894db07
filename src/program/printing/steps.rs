//! What does each step of a run print?
//!
//! A trace does not store it. So the run is replayed, and the handler of each step runs once more, alone.

use quorate_core::cluster::{Entry, find_entry};
use quorate_core::trace::{Trace, retake};

use super::{capture, may_print};
use crate::text::visible::visible;

/// Further lines of one step are counted.
const LINES_MAX: usize = 40;
/// A run with more steps is first repeated as a whole.
const LONG_STEPS: usize = 100;

/// The output of the handlers of one run. Both parts are empty if its model prints nothing.
#[derive(Default)]
pub(crate) struct Prints {
    /// Of all nodes, in their order.
    start: String,
    /// Indexed by step.
    steps: Vec<String>,
}

impl Prints {
    pub(crate) fn of(trace: &Trace, catalogue: &[&dyn Entry]) -> Self {
        let entry = find_entry(catalogue, &trace.instance.protocol).filter(|entry| may_print(*entry));
        entry.and_then(|entry| Self::by_replay(trace, entry)).unwrap_or_default()
    }

    /// What the step with this index prints, if anything.
    pub(crate) fn of_step(&self, step_ix: usize) -> Option<&str> {
        self.steps.get(step_ix).map(String::as_str).filter(|text| !text.is_empty())
    }

    /// The lines for a report, such as `step 2 prints: got Go`. Further lines of a step stand below its first.
    pub(crate) fn lines(&self) -> Vec<String> {
        let of_steps = self.steps.iter().enumerate().map(|(ix, text)| (format!("step {} prints:", ix + 1), text));
        let mut lines = Vec::new();
        for (label, text) in [("the start prints:".to_owned(), &self.start)].into_iter().chain(of_steps) {
            let mut own = Vec::from_iter(text.lines().take(LINES_MAX).map(|line| visible(line).into_owned()));
            let more_count = text.lines().count() - own.len();
            own.extend((more_count > 0).then(|| format!("… and {more_count} more")));

            let heads = [label.clone()].into_iter().chain(std::iter::repeat(" ".repeat(label.len())));
            lines.extend(heads.zip(own).map(|(head, line)| format!("{head} {line}")));
        }
        lines
    }

    fn by_replay(trace: &Trace, entry: &dyn Entry) -> Option<Self> {
        let system = entry.build(&trace.instance).ok()?;
        let property_ix = system.properties().iter().position(|card| card.name == trace.property)?;
        let path = retake(&*system, trace, property_ix).1?;
        let labeller = system.report_internals().notes.labeller()?;

        let start = capture(&|| trace.start.nodes.iter().for_each(|node| labeller.repeat_start(&node.name)));
        let repetitions = || {
            let steps = path.states.windows(2).zip(&path.steps);
            steps.map(|(states, index)| labeller.repetition(&system.action(&states[0], *index), &states[0], &states[1]))
        };

        // A capture takes several system calls, and most long runs print nothing.
        if path.steps.len() > LONG_STEPS && capture(&|| repetitions().flatten().for_each(|repeat| repeat())).is_empty()
        {
            return Some(Self { start, steps: Vec::new() });
        }

        let steps = repetitions().map(|repetition| repetition.map(|repeat| capture(&*repeat)).unwrap_or_default());
        Some(Self { start, steps: steps.collect() })
    }
}
