//! The runs of a stateright model, as quorate prints them.

use quorate_core::cluster::Instance;
use quorate_core::engine::Path;
use quorate_core::foreign::{CheckFailure, Checkable, ModelRun, Replay, Route};
use quorate_core::running::caught;
use quorate_core::trace::{Labels, Trace, story_labelled};

use crate::report::{self, Detail};

/// The width of a message. The test harness hides that of the terminal.
const COLUMNS: usize = 120;

/// The name of a type, without its module and its arguments.
pub(super) fn name_of<M>() -> &'static str {
    let path = std::any::type_name::<M>().split('<').next().unwrap_or_default();
    path.rsplit("::").next().unwrap_or_default()
}

pub(super) fn instance<M: Checkable>(route: &Route<M>) -> Instance {
    Instance {
        protocol: name_of::<M>().to_owned(),
        params: indexmap::IndexMap::new(),
        deviations: Vec::new(),
        environment: route.environment().cloned().unwrap_or_default(),
    }
}

pub(super) fn discovery<M: Checkable>(route: &Route<M>, run: &ModelRun<M::State>, property_ix: usize) -> String {
    story(route, run, &|replay| Some((replay.path(run)?, property_ix)))
}

pub(super) fn failure<M: Checkable>(route: &Route<M>, failure: &CheckFailure<M::State>) -> String {
    match failure {
        CheckFailure::Refusal(refusal) => format!("The model cannot be checked: {refusal}."),
        CheckFailure::Panic(message, None) => format!("The model panicked: {message}"),
        CheckFailure::Panic(message, Some(run)) => {
            let story = story(route, run, &|replay| Some((replay.path_to_panic(run)?, replay.panic_ix())));
            format!("The model panicked: {message}\n\n{story}\nLast state: {:?}\n", run.end())
        }
    }
}

/// Finds a path, and the index of the property that it shows.
type Locate<'a, M> = &'a dyn Fn(&Replay<M>) -> Option<(Path, usize)>;

fn story<M: Checkable>(route: &Route<M>, run: &ModelRun<M::State>, locate: Locate<'_, M>) -> String {
    let text = caught(|| {
        let replay = route.replay(Some(run.start()));
        let (path, property_ix) = locate(&replay)?;
        let trace = Trace::of(&*replay.into_system(), &path, &instance(route), property_ix);
        Some(match route.environment() {
            Some(_) => report::plain(&report::counterexample(&trace, Detail::Full, COLUMNS, &[])),
            // Nothing is known about its network, its faults or the cause.
            None => story_labelled(&trace, &Labels::of(&trace, &[]).with_setting("a stateright model".to_owned())),
        })
    });
    text.ok().flatten().unwrap_or_else(|| {
        let path = run.path(route.model()).map(|path| path.to_string()).unwrap_or_default();
        format!("{path}The result did not repeat when this run was replayed. Check that the model is deterministic.\n")
    })
}
