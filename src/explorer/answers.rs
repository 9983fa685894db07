//! What does the page show beside the verdicts of a search?
//!
//! After "Does 3PC block when the coordinator dies?" it has that question and its answer as its title, and opens a run in
//! which the coordinator dies. It names the premise that no live node is suspected, with a link to the check without it.

use quorate_core::cluster::Entry;
use quorate_core::engine::Verdict;
use serde::Serialize;

use super::checks::Checks;
use super::runs::Runs;
use crate::account::ReportedCaveat;
use crate::caveats::{Kind, Level};
use crate::program::{self, Question};
use crate::run::faults::{check_needing_fault, counterexample_with_fault, run_past_fault};
use crate::run::{CheckResult, Runner};
use crate::spec::CheckRequest;

/// The part of a result that is not its verdicts and caveats.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Answer {
    /// The textbook question, if the search has confirmed its answer.
    question: Option<Answered>,
    /// The code of a run that shows the answer better than a counterexample or the longest witness, as by a fault.
    illustration: Option<String>,
    premises: Vec<Premise>,
    /// Another check, if the violation needs none of the faults.
    needs_fault: Option<Link>,
}

#[derive(Clone, Debug, Serialize)]
struct Answered {
    text: &'static str,
    answer: &'static str,
    /// The title and the text of its card among the famous bugs.
    famous: Option<[&'static str; 2]>,
}

/// What a proof rests on.
#[derive(Clone, Debug, Serialize)]
struct Premise {
    text: String,
    /// The check without it, as a command and as an address.
    command: Option<String>,
    address: Option<String>,
}

#[derive(Clone, Debug, Serialize)]
struct Link {
    text: String,
    address: String,
}

/// What the page has asked for, and what it takes to answer.
#[derive(Clone, Copy)]
pub(super) struct Asked<'a> {
    pub(super) runs: &'a Runs<'a>,
    pub(super) checks: &'a Checks<'a>,
    /// The protocol with all its properties.
    pub(super) entry: &'a dyn Entry,
    /// The check from which the user has come.
    pub(super) known: Option<&'a CheckRequest>,
    /// The only property of interest.
    pub(super) about: Option<&'a str>,
}

impl Asked<'_> {
    /// The answer after a search from the start. `runner` runs the further searches for it.
    pub(super) fn answer(self, checked: &CheckResult, caveats: &[ReportedCaveat], runner: Runner<'_>) -> Answer {
        let question = self.question(checked);
        let needing =
            check_needing_fault(checked, self.entry, &|| self.checks.offered.checks.clone(), runner.for_trials());
        let mut premises = Vec::from_iter(caveats.iter().filter_map(|caveat| self.premise(caveat)));
        // Several properties may have one condition.
        premises.dedup_by(|one, other| one.text == other.text);
        Answer {
            question: question.map(|it| Answered {
                text: it.text,
                answer: it.answer,
                famous: it.famous.map(|card| [card.title, card.story]),
            }),
            illustration: self.illustration(checked, question),
            premises,
            needs_fault: needing
                .map(|it| Link { text: it.sentence(), address: self.checks.address(&it.check, Some(&it.property)) }),
        }
    }

    fn question(self, checked: &CheckResult) -> Option<&'static Question> {
        let mut questions = program::topic(&checked.check.instance.protocol)?.questions.iter();
        let question = questions
            .find(|it| self.known.is_some_and(|known| known.name == it.check) && Some(it.property) == self.about)?;
        (checked.verdict_of(question.property) == Some(question.verdict)).then_some(question)
    }

    /// A counterexample gets a fault that it does not need only for a question, which is about that fault.
    fn illustration(self, checked: &CheckResult, question: Option<&Question>) -> Option<String> {
        let outcome = checked.outcome()?;
        let fairness = checked.check.fairness;
        if outcome.violated().next().is_some() {
            return self.runs.import(&counterexample_with_fault(checked, self.entry, question?.property)?, fairness);
        }

        let holds = self.about.map_or(outcome.is_decided(), |name| checked.verdict_of(name) == Some(Verdict::Holds));
        if !holds {
            return None;
        }
        let witness = question.and_then(|question| question.witness);
        let Some(run) = run_past_fault(checked, self.entry, witness) else {
            return self
                .runs
                .import(checked.traces().find(|trace| Some(trace.property.as_str()) == witness)?, fairness);
        };
        // The page knows a run by the code that a replay gives it.
        Some(self.runs.open(&run.code).ok()?.code())
    }

    fn premise(self, caveat: &ReportedCaveat) -> Option<Premise> {
        let is_premise =
            matches!(caveat.kind, Kind::Idealised | Kind::Progress | Kind::Conditional) && caveat.level > Level::Detail;
        let warning = caveat.warning().filter(|_| is_premise)?;
        let command = warning.support.command.clone();
        Some(Premise {
            text: warning.text.clone(),
            address: command.as_ref().and_then(|command| self.checks.address_of_command(command)),
            command,
        })
    }
}
