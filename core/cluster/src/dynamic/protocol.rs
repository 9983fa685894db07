//! The traits of a protocol that is described at run time.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use quorate_system::refusal::Breakdown;
use quorate_system::system::{Caption, Caveat, Diagram, Excerpt, Grounds, Lines, Rejections, ShownNode};

use super::{Description, Term};
use crate::model::{Edition, NetworkKind, ParamValue};

/// A protocol whose parameters, deviations, roles and properties are known only at run time.
pub trait DynamicProtocol: Send + Sync {
    /// The instance with these deviations, and with the parameters that differ from their defaults. The caller has
    /// checked them against the description of the instance without any.
    ///
    /// # Errors
    /// A sentence that says why there is no such instance.
    fn instance(&self, params: &[(&str, ParamValue)], deviations: &[&str]) -> Result<Arc<dyn Handlers>, String>;

    /// The same instance on another network than the one that it declares. Only a protocol whose description has
    /// `reads_network` is asked for it.
    ///
    /// # Errors
    /// As [`instance`](Self::instance).
    fn instance_on(
        &self,
        network: NetworkKind,
        params: &[(&str, ParamValue)],
        deviations: &[&str],
    ) -> Result<Arc<dyn Handlers>, String> {
        let _ = network;
        self.instance(params, deviations)
    }

    /// Like [`instance_on`](Self::instance_on), for a protocol whose description may also have `reads_setting`.
    fn instance_in(
        &self,
        setting: Setting,
        params: &[(&str, ParamValue)],
        deviations: &[&str],
    ) -> Result<Arc<dyn Handlers>, String> {
        self.instance_on(setting.network, params, deviations)
    }
}

/// What the code of a protocol may know about the environment of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Setting {
    /// The network.
    pub network: NetworkKind,
    /// Whether the check has a budget of duplicates.
    pub has_duplicates: bool,
    /// The budget of pauses, if the protocol declares `reads_pauses`. The highest value stands for any larger number.
    pub pauses: u8,
    /// Bit `n` says that the `n`th role with nodes is spared from those pauses.
    pub unpaused_roles: u64,
    /// In timed mode, how long such a pause may last. `None` if that has no bound.
    pub longest_pause_ms: Option<u64>,
    /// How often a fault can close a connection to one of the servers that the protocol names in `reads_resets`. The
    /// highest value stands for any larger number.
    pub resets: u8,
    /// Whether a partition is among those faults.
    pub has_partitions: bool,
    /// Whether a crash of such a server is among them.
    pub has_server_crashes: bool,
    /// Whether it is timed, if the protocol declares the opposite.
    pub is_timed: Option<bool>,
    /// Whether early timeouts are unlimited, if the protocol declares `editions` and the opposite.
    pub has_unlimited_timeouts: Option<bool>,
    /// The tick, if it is a shorter one that the protocol accepts.
    pub tick_ms: Option<u32>,
    /// A higher bound on abandoned calls, if the protocol declares `default_late`.
    pub late: Option<u32>,
    /// Whether stores have all their races, if the protocol declares `wider_stores`.
    pub has_all_races: bool,
    /// The edition, if the protocol declares `editions`.
    pub edition: Edition,
}

/// The code of one instance. Nodes are numbered from 0, in the order of the roles.
///
/// An error is reported like a panic in a Rust protocol: as a violation, with a shortest run that leads to the call.
/// Code that cannot be checked raises a [`Refusal`](crate::model::Refusal) instead, in any method but `label`.
#[allow(unused_variables, reason = "the defaults ignore their arguments")]
#[allow(clippy::missing_errors_doc, reason = "errors mean the same for all methods")]
pub trait Handlers: Send + Sync {
    /// The names in the instance.
    fn description(&self) -> &Description;

    /// Starts a node, or restarts it with what it has saved.
    fn start(&self, node: usize, disk: Option<&Term>) -> Result<Outcome, String>;

    /// Like [`restart`](Self::restart). `ticks` is the node's clock, if the description has a `last_tick`.
    fn restart_at(&self, node: usize, disk: Option<&Term>, restarts: u32, ticks: u32) -> Result<Outcome, String> {
        self.restart(node, disk, restarts)
    }

    /// Restarts a node whose role is in `counts_restarts`. `restarts` is 1 the first time.
    fn restart(&self, node: usize, disk: Option<&Term>, restarts: u32) -> Result<Outcome, String> {
        self.start(node, disk)
    }

    /// Runs the handler of a node for an event.
    fn handle(&self, node: usize, state: &Term, event: &Event) -> Result<Outcome, String>;

    /// How to make many calls at once, if the model has one node, and its code has no effect outside of its results.
    fn batches(&self) -> Option<&dyn Batches> {
        None
    }

    /// The state or the disk of a node that is this kind of store, `ms` later. `None` if it stays as it is.
    fn count_down(&self, store: &str, record: &Term, ms: u32) -> Option<Term> {
        None
    }

    /// Evaluates a condition, and returns its evidence: against an invariant or an assumption, of a witness or a
    /// trigger, or of what a liveness property lacks. The trigger of the property `NAME` is called `NAME:when`.
    ///
    /// A scene is a record with what the condition reads: `nodes`, `history` and `in_flight`. A condition on steps also
    /// gets the scene `before` the step.
    fn judge(&self, condition: &str, scene: &Term, before: Option<&Term>) -> Result<Option<String>, String>;

    /// The history after a fact of [`Effect::Record`].
    fn record(&self, history: &Term, fact: &Term) -> Result<Term, String> {
        Err("the protocol records no history".to_owned())
    }

    /// Applies an operation of [`Effect::Invoke`] to the sequential object. Returns the new object and the answer.
    fn apply(&self, object: &Term, operation: &Term) -> Result<(Term, Term), String> {
        Err("the protocol has no sequential object".to_owned())
    }

    /// What may arrive at `node` in the place of a corrupt message.
    fn corrupt(&self, node: usize, message: &Term) -> Result<Vec<Term>, String> {
        Ok(Vec::new())
    }

    /// A message, a timer or an option in a few words.
    fn label(&self, value: &Term) -> Option<String> {
        None
    }

    /// The caption of a value that this node handles. Two roles may give one value different ones.
    fn caption(&self, node: usize, sender: Option<usize>, value: &Term) -> Caption {
        self.label(value).into()
    }

    /// Whether states and messages have parts that belong to a library, which [`show`](Self::show) and labels hide.
    fn has_internals(&self) -> bool {
        false
    }

    /// Whether saved runs may have other options in their choices.
    fn has_former_options(&self) -> bool {
        false
    }

    /// An option as an earlier version of the model saved it. Replay accepts both.
    fn former_option(&self, _option: &Term) -> Option<Term> {
        None
    }

    /// The state or the disk of a node, as readers see it.
    fn show(&self, node: usize, state: &Term) -> Option<ShownNode> {
        None
    }

    /// The facts behind the evidence, or the error, of [`judge`](Self::judge).
    fn grounds(&self, condition: &str, scene: &Term, before: Option<&Term>) -> Option<Grounds> {
        None
    }

    /// What an invariant does in states that are made up from the `values` of its fields.
    fn rejections(&self, condition: &str, values: &dyn Fn() -> Term) -> Option<Rejections> {
        None
    }

    /// The caveats that are known only after a search. One that is complete has run every handler that can run.
    fn caveats(&self, _is_complete: bool) -> Vec<Caveat> {
        Vec::new()
    }

    /// Like [`judge`](Self::judge), with what the call has read.
    fn judge_reading(&self, condition: &str, scene: &Term, before: Option<&Term>) -> Result<Judgement, String> {
        Ok((self.judge(condition, scene, before)?, None))
    }

    /// The results of a condition for many scenes. The record has `condition`, `scene`, perhaps `before`, and `leaves`.
    fn diagram(&self, request: &Term) -> Option<Diagram> {
        None
    }

    /// A form of an answer of the sequential object that is the same for all answers which count as equal.
    fn comparable(&self, answer: &Term) -> Result<Term, String> {
        Ok(answer.clone())
    }

    /// Whether states and messages have calls in the form of the Python library, and follow its rules for them.
    fn has_tagged_calls(&self) -> bool {
        false
    }

    /// The functions that a start or a restart runs.
    fn source_of_start(&self, node: usize, disk: Option<&Term>, restarts: u32) -> Option<Vec<Excerpt>> {
        None
    }

    /// The functions that an event runs.
    fn source_of_event(&self, node: usize, state: &Term, event: &Event) -> Option<Vec<Excerpt>> {
        None
    }

    /// The code that has not run in steps which have [reached](Outcome::reaching) just these probes.
    fn unreached(&self, reached: &[u32]) -> Vec<Lines> {
        Vec::new()
    }
}

/// The evidence of a condition, and the paths into the request that it has read. Without paths it may have read all.
pub type Judgement = (Option<String>, Option<Vec<Term>>);

/// Code that takes many calls at once. `src/external/README.md` defines the requests and their answers.
pub trait Batches {
    /// The answer to a request. `None` if the model has failed as a whole.
    fn call(&self, request: &Term) -> Option<Term>;

    /// Reads one effect of a handler.
    fn effect(&self, effect: &Term) -> Option<Effect>;

    /// Reads the probes that a handler has reached.
    fn reached(&self, answer: &Term) -> Vec<u32>;

    /// Reads the answer for one call of a condition.
    fn judgement(&self, answer: &Term) -> Option<Judgement>;

    /// The failure in the answer for one call, if it has one.
    fn failure(&self, answer: &Term) -> Option<Breakdown>;
}

/// What happens to a node that is up.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Event {
    /// A message arrives from this node.
    Message(usize, Term),
    /// A timer fires.
    Timer(Term),
    /// This option of an open choice is taken.
    Choice(Term),
    /// The node's clock ticks, in timed mode. The handler may change only the state.
    Tick,
}

/// What a handler does besides changing the state.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Effect {
    /// Sends a message to this node.
    Send(usize, Term),
    /// Replaces the contents of the node's disk with this record.
    Save(Term),
    /// Makes this buffered field of the disk survive a power failure.
    Sync(String),
    /// Sets a timer, or sets it again. Only timed mode reads the range. With `0..0` it may fire at any moment.
    SetTimer(Term, Range<Duration>),
    /// Cancels a timer.
    CancelTimer(Term),
    /// Opens the choice with this key. Without options it closes the choice.
    Choose(String, Vec<Term>),
    /// The step passes a bound of the model. The search does not take it, and a run that must take it is no
    /// counterexample.
    Cut,
    /// Adds a fact to the history.
    Record(Term),
    /// The node, as a client of the sequential object, invokes this operation. It gives up a call that is still open.
    Invoke(Term),
    /// The node's open call returns this answer.
    Return(Term),
    /// The next `Invoke` or `Return` of this step is of this caller within the node, such as a task. Each caller has an
    /// open call of its own. One that has none returns the node's last call.
    Caller(Term),
    /// Describes the step in reports.
    Note(String),
    /// A [raised](Caveat::raised) caveat. It limits the verdicts, if a real run has this step.
    Caveat(Box<Caveat>),
    /// Opens the choice that ends a save: done, failed, in doubt and not stored, in doubt and stored. The options must
    /// be ascending.
    TrySave([Term; 4]),
    /// Lets a timer that is set wait for an answer from these nodes, so that it fires freely only if the answer
    /// [cannot come](crate::cluster#timeouts). Without nodes it is an ordinary timer again. The description must have
    /// `timeouts`.
    Await(Term, Vec<usize>),
    /// The timer of the effect before this one ends a [session](crate::cluster#sessions) of this node.
    EndsSession(usize),
    /// The step could have noticed a race that its store has only with [`Setting::has_all_races`].
    WithholdsRaces,
}

/// The result of a handler.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Outcome {
    /// The node's new state: a record of its fields.
    pub state: Term,
    /// The effects, in order.
    pub effects: Vec<Effect>,
    pub(crate) reached: Box<[u32]>,
}

impl Outcome {
    /// A new state, and the effects in order.
    pub fn new(state: Term, effects: Vec<Effect>) -> Self {
        Self { state, effects, reached: Box::default() }
    }

    pub(crate) fn caveats(&self) -> impl Iterator<Item = &Caveat> {
        self.effects
            .iter()
            .filter_map(|effect| if let Effect::Caveat(caveat) = effect { Some(&**caveat) } else { None })
    }

    /// Sets the probes in the code that the handler has passed.
    #[must_use]
    pub fn reaching(self, reached: Vec<u32>) -> Self {
        Self { reached: reached.into(), ..self }
    }
}
