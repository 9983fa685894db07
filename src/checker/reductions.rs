//! The reductions and the walks, for an `ActorModel` that is too large for the full search.

use quorate_core::auto::{Accepted, Searches};
use quorate_core::cluster::{Entry, Instance};
use quorate_core::engine::{Method, Paths, Progress, Settings, Statistics, StopWhen, Verdict};
use quorate_core::foreign::{ActorEntry, ClusteredModel, Help, Monitor};
use quorate_core::model::Reductions;
use quorate_core::settle::{Question, answer};
use quorate_core::system::caveats::Kind;
use quorate_core::system::{PropertyKind, PropertySet};
use stateright::HasDiscoveries;

/// Ends all searches at the limits of a check.
struct Limited<'a>(&'a Monitor);

impl Progress for Limited<'_> {
    fn tick(&self, _: &Statistics, _: u64) {}

    fn interrupted(&self) -> bool {
        self.0.reached_limit().is_some()
    }
}

/// Checks the `open` properties in the model's cluster.
///
/// # Errors
/// Says why there is no such check.
pub(super) fn decide(
    model: ClusteredModel,
    accepted: Accepted,
    open: PropertySet,
    monitor: &Monitor,
) -> Result<Help, String> {
    let environment = model.environment().clone();
    let entry = ActorEntry::new("model", Vec::new(), Box::new(move |_| Ok(model.clone())), None);
    let instance =
        Instance { protocol: "model".to_owned(), params: Default::default(), deviations: Vec::new(), environment };
    let cards = entry.properties();
    let names = Vec::from_iter(open.iter().map(|ix| cards[ix].name.clone()));
    let system = entry.build_for(&names, &instance, Reductions::NONE)?;
    let built_in = names.len();
    let stop_when = match monitor.options().finish_when {
        HasDiscoveries::All => StopWhen::AllFound(PropertySet::of(built_in, |_| true)),
        _ => StopWhen::Violated,
    };
    let settings = Settings { threads: monitor.options().threads, stop_when, paths: Paths::All, ..Settings::default() };
    let searches = Searches::new(&entry, &instance).accepting(accepted);
    #[expect(clippy::disallowed_methods, reason = "this is the search that the user has asked for")]
    let answer =
        answer(&Question::new(searches, &*system, &settings), &Limited(monitor)).map_err(|error| error.to_string())?;
    let decisions = answer.decided().decisions();
    let actions = |ix: usize| {
        let path = decisions.findings()[ix].as_ref()?.path.as_ref()?;
        let system = decisions.deciding(ix).system.as_deref().unwrap_or(&*system);
        Some(Vec::from_iter(path.states.iter().zip(&path.steps).map(|(state, step)| system.action(state, *step))))
    };
    let mut help = Help { to_failure: actions(built_in), ..Help::default() };
    // A failed actor takes no more steps, so runs are missing.
    let has_all_runs = decisions.verdict(built_in, PropertyKind::Always) == Verdict::Holds;
    let unaccepted = decisions.unaccepted().map(|(_, names)| names).unwrap_or_default();
    for (own_ix, ix) in open.iter().enumerate() {
        // A cluster delivers the messages that are ignored. That adds runs, and changes what a goal sees of the network.
        let is_of_runs = cards[ix].kind == PropertyKind::Eventually;
        match decisions.verdict(own_ix, cards[ix].kind) {
            _ if unaccepted.contains(&cards[ix].name) => help.unaccepted = help.unaccepted.with(ix),
            Verdict::Holds if is_of_runs && decisions.deciding(own_ix).method == Method::Full => {}
            Verdict::Holds | Verdict::Unreachable if has_all_runs => help.proved = help.proved.with(ix),
            _ if is_of_runs => {}
            _ => help.found.extend(actions(own_ix).map(|actions| (ix, actions))),
        }
    }
    for note in answer.caveats().iter().filter(|caveat| matches!(caveat.kind, Kind::Code | Kind::DeclaredReads)) {
        eprintln!("note: {note}");
    }
    Ok(help)
}
