//! Groups the changed checks by the lines that have changed them.
//!
//! Finding those lines takes further searches. So it is done for the worst violation of a protocol, and again only for a
//! bug in another property.

use super::case::{Case, Shown};
use super::changed::Changed;
use super::locate::Places;
use super::runs::Runs;
use crate::run::trial::{Purpose, WorkPool};

/// What some changed lines do.
#[derive(Clone, Debug)]
pub(crate) struct Change {
    /// At least one. The first shows the change best.
    pub(crate) checks: Vec<Changed>,
    pub(crate) places: Places,
    pub(crate) shown: Shown,
}

struct Group<'a> {
    /// At least one, and all of one protocol.
    cases: Vec<Case<'a>>,
    places: Places,
    violation: Option<Shown>,
}

/// `cases` and the result have the worst first.
pub(super) fn grouped(cases: Vec<Case<'_>>) -> Vec<Change> {
    let mut groups: Vec<Group<'_>> = Vec::new();
    for case in cases {
        let own: Vec<usize> =
            (0..groups.len()).filter(|ix| protocol(&groups[*ix].cases[0]) == protocol(&case)).collect();
        let alike = own.iter().find(|ix| groups[**ix].has_violated(case.property()));
        let may_differ = |first: usize| case.rank().is_bug() && is_one_of_several(&groups[first].places, &case);
        if let Some(ix) = alike.or(own.first().filter(|first| !may_differ(**first))) {
            groups[*ix].cases.push(case);
            continue;
        }
        let hunk = |ix: &usize| groups[*ix].places.blamed.as_ref().map(|place| &place.hunk);
        let (violation, places) = case.blame(&Vec::from_iter(own.iter().filter_map(hunk))).unzip();
        let places = places.unwrap_or_else(|| case.subject.base.edits.places_without_violation());
        // Without a blamed hunk, nothing says that the check has another cause.
        let is_same =
            |ix: &&usize| !is_one_of_several(&places, &case) || hunk(ix) == places.blamed.as_ref().map(|it| &it.hunk);
        match own.iter().find(is_same) {
            Some(ix) => groups[*ix].cases.push(case),
            None => groups.push(Group { cases: vec![case], places, violation }),
        }
    }
    groups.into_iter().map(Group::into_change).collect()
}

fn protocol<'a>(case: &Case<'a>) -> &'a str {
    &case.subject.check.instance.protocol
}

/// Whether a hunk is known to be the cause, and other hunks in the protocol of `case` may cause something else.
fn is_one_of_several(places: &Places, case: &Case<'_>) -> bool {
    places.blamed.is_some() && case.subject.base.edits.hunks.len() > 1
}

impl Group<'_> {
    fn has_violated(&self, property: Option<&str>) -> bool {
        let mut flips = self.cases.iter().flat_map(|case| &case.changed.flips);
        flips.any(|flip| flip.steps.is_some() && Some(flip.property.as_str()) == property)
    }

    fn into_change(mut self) -> Change {
        let shown = self.violation.take().unwrap_or_else(|| Shown::Runs(self.differing_run()));
        Change { checks: self.cases.into_iter().map(|case| case.changed).collect(), places: self.places, shown }
    }

    /// Finds a run that only one version allows, and moves its check to the front.
    fn differing_run(&mut self) -> Runs {
        let pool = WorkPool::of(Purpose::DifferingRun, self.cases[0].subject.entry);
        let mut all = Runs::Same;
        for ix in 0..self.cases.len() {
            all = match (all, self.cases[ix].runs(&pool)) {
                (_, only @ Runs::Only(..)) => {
                    self.cases[..=ix].rotate_right(1);
                    return only;
                }
                (Runs::SameUpTo(one), Runs::SameUpTo(other)) => Runs::SameUpTo(one.min(other)),
                (Runs::Same, other) | (Runs::SameUpTo(_), other @ Runs::Unknown(_)) => other,
                (known, _) => known,
            };
        }
        all
    }
}
