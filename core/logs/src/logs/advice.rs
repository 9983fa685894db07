//! The parameters, fault budgets and options with which a line would be explained.

use quorate_cluster::cluster::{Entry, Instance};
use quorate_cluster::model::{Budget, Domain, Environment, ParamValue, Parameter};
use quorate_trace::trace::Bounds;

use super::log::Log;
use super::model::Model;
use super::search::{Outcome, Verdict, reach};

/// The states of one attempt, besides those of the lines.
const STATES_MAX: usize = 600;
/// Each attempt follows the log from its start, so fewer are made for a late line.
const LINES_MAX: usize = 100_000;
/// The most options that are reported.
const OPTIONS_MAX: usize = 3;

type Total = fn(&mut Environment) -> &mut Budget;

const FAULTS: [(&str, Total); 2] =
    [("--crashes", |all| &mut all.crashes.total), ("--duplicates", |all| &mut all.duplicates.total)];

/// Options of the command line, such as `-p terms=3`, each of which lets a short search explain the line at which
/// `outcome` ends. `model` must be an instance of `entry`, and `states_max` the limit of that search.
pub fn advice(
    entry: &dyn Entry,
    model: &Model,
    log: &Log,
    outcome: &Outcome,
    states_max: usize,
    bounds: &Bounds<'_>,
) -> Vec<String> {
    let Some(line_ix) = outcome.unexplained else { return Vec::new() };
    let mut advisor = Advisor {
        entry,
        model,
        log,
        line_ix,
        states_max: states_max.min(STATES_MAX),
        bounds,
        attempts_left: LINES_MAX / (line_ix + 1),
    };
    // A search that ran out of time or memory may have ended at a line that needs no other parameter.
    if outcome.verdict != Verdict::Rejected && advisor.explains(&model.instance) {
        return Vec::new();
    }
    let mut options: Vec<String> =
        entry.parameters().iter().filter_map(|one| advisor.parameter(one)).take(OPTIONS_MAX).collect();
    for (flag, total) in FAULTS {
        let mut instance = model.instance.clone();
        let Some(more) = total(&mut instance.environment).bound().map(|bound| bound.saturating_add(1)) else {
            continue;
        };
        *total(&mut instance.environment) = Budget::AtMost(more);
        if options.len() < OPTIONS_MAX && advisor.explains(&instance) {
            options.push(format!("{flag} {more}"));
        }
    }
    // Without `complete` events, a node may take any steps anyway. A misspelt `unlogged` name is the better advice.
    if !log.begins_midway && !model.mapping.complete.is_empty() && outcome.misspelling.is_none() {
        let midway = log.clone().midway();
        options.extend(Advisor { log: &midway, ..advisor }.explains(&model.instance).then(|| "--midway".to_owned()));
    }
    options
}

struct Advisor<'a> {
    entry: &'a dyn Entry,
    model: &'a Model,
    log: &'a Log,
    line_ix: usize,
    states_max: usize,
    bounds: &'a Bounds<'a>,
    attempts_left: usize,
}

impl Advisor<'_> {
    fn parameter(&mut self, parameter: &Parameter) -> Option<String> {
        let instance = &self.model.instance;
        let current = instance.params.get(parameter.name).cloned().unwrap_or_else(|| parameter.domain.default_value());
        let mut explains = |value: &ParamValue| {
            let mut instance = instance.clone();
            instance.params.insert(parameter.name.to_owned(), value.clone());
            *value != current && parameter.domain.contains(value) && self.explains(&instance)
        };
        let value = match (&parameter.domain, &current) {
            (Domain::Count { bounds, .. }, ParamValue::Count(count)) => {
                ParamValue::Count(least(count + 1, *bounds.end(), |count| explains(&ParamValue::Count(count)))?)
            }
            (Domain::Choice { options, .. }, _) => {
                options.iter().map(|(name, _)| ParamValue::Choice((*name).to_owned())).find(explains)?
            }
            _ => [true, false].map(ParamValue::Flag).into_iter().find(explains)?,
        };
        Some(format!("-p {}={value}", parameter.name))
    }

    fn explains(&mut self, instance: &Instance) -> bool {
        let Some(left) = self.attempts_left.checked_sub(1) else { return false };
        self.attempts_left = left;
        // The lines name nodes by their indices.
        let model = Model::new(self.entry, instance, self.model.mapping.clone());
        let model = model.ok().filter(|model| model.names.nodes == self.model.names.nodes);
        model.is_some_and(|model| reach(&model, self.log, self.line_ix + 1, self.states_max, self.bounds))
    }
}

/// The least number from `low` to `high` that is enough, if larger ones are enough too.
fn least(mut low: usize, mut high: usize, mut is_enough: impl FnMut(usize) -> bool) -> Option<usize> {
    if is_enough(low) {
        return Some(low);
    }
    if high <= low || !is_enough(high) {
        return None;
    }
    while high - low > 1 {
        let middle = (low + (high - low) / 2).min(low * 2).max(low + 1);
        *(if is_enough(middle) { &mut high } else { &mut low }) = middle;
    }
    Some(high)
}
