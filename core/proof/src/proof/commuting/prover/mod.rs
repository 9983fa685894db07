//! How do walks and rounds lead to verdicts?
//!
//! The search reduces states by asking a *graph* of each node what that node can still do. It learns those graphs while
//! it runs, so early answers can be wrong. A *round* is one pass of the search. It *counts* only if it has finished and
//! all its answers are those of the final graphs. Otherwise another round begins, with the larger graphs.
//!
//! For example, a check has an invariant and a witness:
//!
//! 1. Random walks learn most steps. One reaches the witness, which is replayed in the real system and reported.
//! 2. The first round drops a message as dead. Then it learns a step after which that message has an effect.
//! 3. At 500 states the round computes its answers again. One has changed, so the round is abandoned.
//! 4. The second round finishes, and all its answers stand. It has seen no violation, so the invariant holds.
//!
//! A *finding* is a violation or a witness. Findings need no confirmed round, because each is replayed in the real
//! system. A property is *open* until it is found, cleared, given up, or decided by another search.
//!
//! | file | job |
//! |---|---|
//! | this one | walks, the loop over rounds, and reports of work |
//! | `symmetry` | verifies the exchanges of members that the rounds use |
//! | `conclusion` | turns a finished round into verdicts |
//! | `inspection` | runs the search for tests |

mod conclusion;
mod inspection;
mod symmetry;

use quorate_search::engine::StopReason;
use quorate_system::system::{EventSystem, Irregular, PropertySet, ShowsIn, SymmetryVerifier};

pub use self::inspection::{Inspection, inspect};
use super::conditions::Conditions;
use super::graphs::Graphs;
use super::guards::Tuning;
use super::images::Images;
use super::knowledge::{Knowledge, SafetyProperties};
use super::needs::PropertyNeeds;
use super::network::Network;
use super::replay::{replay_edges, replay_moves};
use super::round::{Round, Sighting};
use super::stored::INITIAL_STATE;
use super::walks::{RandomWalk, walk};
use crate::proof::{Ledger, Obstacle, Stage};

/// The walks end when a batch of them adds at most one known step for this many that were known before.
const NEW_STEPS_DIVISOR: usize = 100;
/// The walks also end after this many batches.
const BATCHES_MAX: usize = 100;
/// The answers are first confirmed when a round has this many states.
const FIRST_CONFIRMATION_STATES: usize = 500;
/// Each confirmation multiplies that number by this, also for later rounds. So confirmations take a small share of the
/// work, and a round with a wrong answer does not grow much further.
const CONFIRMATION_FACTOR: usize = 3;
/// Compiled code cannot be interrupted, and may never return in a state that no run has. So its invariants are never
/// evaluated in made-up states, which costs little. Its goals are once a round has this many states, because the round
/// could be a hundred times as large otherwise.
const SPECULATION_STATES_MIN: usize = 4_000;
/// A round replays at most this many findings of one property. Wrong answers can cause any number that are not real.
const REPLAYS_MAX: u32 = 8;
/// The work between two reports to the ledger, in steps of the full search.
const REPORT_WORK: u64 = 1 << 14;

/// Is called after each round that counts. Only tests use it.
type OnCountedRound<'f> = &'f mut dyn FnMut(&mut Knowledge<'_>);

/// Searches until the ledger has no open property.
///
/// # Errors
/// At a limit, or if the search turns out not to apply. What the ledger has recorded until then is valid.
pub(super) fn prove(ledger: &mut Ledger<'_>) -> Result<(), StopReason> {
    Prover::new(ledger, Tuning::default()).prove(&mut |_| {})
}

/// The verification of the model's calls under the exchanges of members.
struct CallVerification<'a> {
    verifier: Box<dyn SymmetryVerifier + 'a>,
    /// All deliveries that the verifier has found to differ from their images.
    irregular: Vec<Irregular>,
}

/// The replays of safety findings in one round.
struct SafetyReplays {
    /// Indexed by property: how many of its findings were replayed.
    counts: Vec<u32>,
    /// The properties with a finding in the round, real or not. The round cannot clear them.
    sighted: PropertySet,
    /// The properties that have had [`REPLAYS_MAX`] replays.
    muted: PropertySet,
    /// The properties that the round still evaluates: those that were open and not muted after the last replay.
    evaluated: SafetyProperties,
}

/// The state of the search that is independent of the graphs and the rounds.
struct Prover<'p, 'a> {
    ledger: &'p mut Ledger<'a>,
    tuning: Tuning,
    /// The liveness properties for which rounds keep every change of what they read. It only grows.
    watched: PropertySet,
    /// The properties that may be evaluated in made-up states, which no run has. It only grows.
    speculated: PropertySet,
    /// `None` until it is needed, and after it was discarded.
    calls: Option<CallVerification<'a>>,
    /// How much of the work of the current graphs was reported to the ledger.
    reported_work: u64,
}

impl<'p, 'a> Prover<'p, 'a> {
    fn new(ledger: &'p mut Ledger<'a>, tuning: Tuning) -> Self {
        Self {
            ledger,
            tuning,
            watched: PropertySet::EMPTY,
            speculated: PropertySet::EMPTY,
            calls: None,
            reported_work: 0,
        }
    }

    /// Searches until the ledger has no open property. Each turn of the loop records only the history that the
    /// properties which are then open read.
    fn prove(mut self, on_counted_round: OnCountedRound<'_>) -> Result<(), StopReason> {
        let nodes = self.ledger.system().internals().views.nodes().expect("the search applies");
        // A condition that never returns in a made-up state is no risk if the model can end such a call.
        if nodes.ends_endless_calls() {
            self.speculated = PropertySet::ALL;
        }

        while !self.ledger.open().is_empty() {
            self.search_with_new_graphs(&*nodes.events(self.ledger.open()), on_counted_round)?;
        }
        Ok(())
    }

    /// Learns graphs for the open properties, and runs rounds on them until no property is open.
    ///
    /// It returns early when a property that reads the history is closed. A step that adds to the history is never
    /// reordered, so new graphs, which record less, can need far fewer states.
    fn search_with_new_graphs(
        &mut self,
        nodes: &dyn EventSystem,
        on_counted_round: OnCountedRound<'_>,
    ) -> Result<(), StopReason> {
        let system = self.ledger.system();
        let mut graphs = Graphs::new(nodes, self.ledger.open(), system.properties().len(), self.tuning);
        let conditions = Conditions::new(system, &graphs);
        let history_readers = self.ledger.open().intersection(conditions.history_readers());
        let images = Images::new(&mut graphs, !history_readers.is_empty() || nodes.assumes_of_history());
        let mut knowledge = Knowledge { network: Network::new(graphs), conditions, images };
        self.reported_work = 0;

        self.learn_from_walks(&mut knowledge)?;

        let mut confirmation_states = FIRST_CONFIRMATION_STATES;
        while !self.ledger.open().is_empty() && history_readers.without(self.ledger.open()).is_empty() {
            self.verify_symmetry(&mut knowledge)?;

            let round = Round::new(&mut knowledge, self.needs());
            let counts = self.run_round(round, &mut confirmation_states)?;
            if counts {
                on_counted_round(&mut knowledge);
            }
        }
        Ok(())
    }

    /// Returns the open properties whose findings show in this way: in a state, a step, a deadlock or the whole graph.
    fn open_showing_in(&self, shows_in: ShowsIn) -> PropertySet {
        self.ledger.open().filter(|ix| self.ledger.system().properties()[ix].kind.shows_in() == shows_in)
    }

    /// Returns the open safety properties, without the `muted` ones.
    fn open_safety(&self, muted: PropertySet) -> SafetyProperties {
        SafetyProperties {
            in_states: self.open_showing_in(ShowsIn::State).without(muted),
            in_steps: self.open_showing_in(ShowsIn::Step).without(muted),
        }
    }

    /// Returns what the next round must preserve for the open properties.
    ///
    /// A step property is always watched, because it reads the order of steps. A liveness property also counts as one
    /// of single states, because a panic of its code in any state violates it.
    fn needs(&self) -> PropertyNeeds {
        let open = self.ledger.open();
        let assume_fairness = open.filter(|ix| self.ledger.system().properties()[ix].kind.assumes_fairness());

        PropertyNeeds {
            in_states: self.open_showing_in(ShowsIn::State).union(self.open_showing_in(ShowsIn::Graph)),
            speculated: self.speculated,
            watched: self.watched.intersection(open).union(self.open_showing_in(ShowsIn::Step)),
            goals: assume_fairness.without(self.watched),
            has_fairness: !assume_fairness.is_empty(),
        }
    }

    /// Takes batches of random walks until they hardly add to the graphs, and reports the findings that they meet.
    ///
    /// The walks try only one finding of each property. Otherwise one that does not replay would end walk after walk.
    fn learn_from_walks(&mut self, knowledge: &mut Knowledge<'_>) -> Result<(), StopReason> {
        self.ledger.enter(Stage::Learning);
        let mut walk_number = 0;
        let mut muted = PropertySet::EMPTY;

        for _ in 0..BATCHES_MAX {
            let known_before = knowledge.network.graphs.known().len();

            let mut batch_steps = 0;
            while batch_steps < self.tuning.batch_steps && !self.ledger.open().is_empty() {
                let RandomWalk { labels, found } = walk(knowledge, walk_number, self.open_safety(muted));
                for property_ix in found.iter() {
                    let run = replay_moves(self.ledger.system(), &mut knowledge.network, &labels);
                    self.ledger.offer(property_ix, run.and_then(|run| run.until_finding(property_ix)));
                }

                walk_number += 1;
                muted = muted.union(found);
                // A walk without moves counts too, so that the batch ends.
                batch_steps += labels.len() + 1;
                self.note_statistics(&knowledge.network, knowledge.bytes());
                self.poll(&knowledge.network.graphs)?;
            }

            let new_count = knowledge.network.graphs.known().len() - known_before;
            if new_count * NEW_STEPS_DIVISOR <= known_before {
                break;
            }
        }
        Ok(())
    }

    /// Runs a round, and returns whether it counts. If it does, its verdicts are in the ledger.
    ///
    /// The round is confirmed on the way when it has `confirmation_states` states, and that number then grows. It is
    /// abandoned if an answer was wrong, or if a new round can be smaller.
    fn run_round(&mut self, mut round: Round<'_, '_>, confirmation_states: &mut usize) -> Result<bool, StopReason> {
        self.ledger.enter(Stage::Searching);
        let open_at_start = self.ledger.open();
        let mut replays = SafetyReplays {
            counts: vec![0; self.ledger.system().properties().len()],
            sighted: PropertySet::EMPTY,
            muted: PropertySet::EMPTY,
            evaluated: self.open_safety(PropertySet::EMPTY),
        };

        let in_initial = round.knowledge.state_findings(round.stored.state(INITIAL_STATE), replays.evaluated.in_states);
        let mut sightings = vec![Sighting { properties: in_initial, edge: None }];

        loop {
            for sighting in sightings.drain(..) {
                self.replay_sighting(&mut round, &sighting, &mut replays);
            }

            self.ledger.statistics().distinct = round.stored.state_count() as u64;
            if self.is_report_due(round.graphs()) {
                self.note_statistics(&round.knowledge.network, round.bytes());
                self.report(round.graphs(), round.queued_count() as u64)?;
            }

            // With fewer open properties, more steps may commute.
            if self.ledger.open() != open_at_start {
                return Ok(false);
            }
            if round.stored.state_count() >= *confirmation_states {
                *confirmation_states *= CONFIRMATION_FACTOR;
                if !self.confirm(&mut round)? || self.begin_to_speculate(&round) {
                    return Ok(false);
                }
            }

            if !round.expand_next(replays.evaluated, &mut sightings) {
                self.note_statistics(&round.knowledge.network, round.bytes());
                return self.conclude(&mut round, replays.sighted);
            }
        }
    }

    /// Replays the path to a sighting in the real system, for each of its properties that is open and not muted. The
    /// ledger closes a property if the real run shows its finding.
    fn replay_sighting(&mut self, round: &mut Round<'_, '_>, sighting: &Sighting, replays: &mut SafetyReplays) {
        for property_ix in sighting.properties.intersection(self.ledger.open()).without(replays.muted).iter() {
            let mut stem = Vec::new();
            if let Some(edge) = sighting.edge {
                stem = round.stored.path_to(round.stored.edge(edge).from);
                stem.push(edge);
            }
            let run = replay_edges(self.ledger.system(), round, &stem, &[]);
            self.ledger.offer(property_ix, run.and_then(|run| run.until_finding(property_ix)));

            replays.sighted = replays.sighted.with(property_ix);
            replays.counts[property_ix] += 1;
            if replays.counts[property_ix] >= REPLAYS_MAX {
                replays.muted = replays.muted.with(property_ix);
            }
            replays.evaluated = self.open_safety(replays.muted);
        }
    }

    /// Returns whether all exchanges of members that a round uses are valid, and all its answers are those of the
    /// graphs as they are now.
    ///
    /// Each of the two checks can add to the graphs, which calls for the other again. So they take turns until the
    /// graphs stay as they are.
    fn confirm(&mut self, round: &mut Round<'_, '_>) -> Result<bool, StopReason> {
        loop {
            let are_exchanges_valid = self.verify_symmetry(round.knowledge)?;
            if !are_exchanges_valid {
                return Ok(false);
            }

            if !round.needs_confirmation() {
                self.ledger.enter(Stage::Searching);
                return Ok(true);
            }

            let are_answers_right = round.confirm(&mut |graphs| self.poll(graphs))?;
            if !are_answers_right {
                return Ok(false);
            }
        }
    }

    /// Allows evaluating goals in made-up states, if the round is large and some goal is not allowed yet. Returns
    /// whether it did. The round should then start again, because steps that change what those goals read may now come
    /// first.
    fn begin_to_speculate(&mut self, round: &Round<'_, '_>) -> bool {
        // It would not help a goal that reads the history, or one that is watched. Their steps are not moved anyway.
        let history_readers = round.knowledge.conditions.history_readers();
        let goals = self.open_showing_in(ShowsIn::Graph).without(history_readers).without(self.watched);
        if round.stored.state_count() < SPECULATION_STATES_MIN || goals.without(self.speculated).is_empty() {
            return false;
        }

        self.speculated = self.speculated.union(goals);
        true
    }

    /// Records the number of moves so far, and the memory in use, in the statistics of the ledger.
    fn note_statistics(&mut self, network: &Network<'_>, bytes: usize) {
        self.ledger.statistics().generated = network.move_count();
        self.ledger.note_bytes(bytes);
    }

    /// Returns whether enough work has been done since the last report for another one.
    #[inline]
    fn is_report_due(&self, graphs: &Graphs<'_>) -> bool {
        graphs.work() >= self.reported_work + REPORT_WORK
    }

    /// [Reports](Self::report) the work if that is due. Every long loop calls this, so that limits can end it.
    #[inline]
    fn poll(&mut self, graphs: &Graphs<'_>) -> Result<(), StopReason> {
        if self.is_report_due(graphs) { self.report(graphs, 0) } else { Ok(()) }
    }

    /// Reports the work since the last report to the ledger. That may wait for the next share of work, and may close
    /// properties that another search has decided.
    ///
    /// # Errors
    /// At a limit, or if the graphs have met a step that they cannot represent.
    fn report(&mut self, graphs: &Graphs<'_>, queued_count: u64) -> Result<(), StopReason> {
        if let Some(obstacle) = graphs.obstacle() {
            return Err(self.ledger.obstruct(Obstacle::Handler(obstacle.clone())));
        }
        self.ledger.note_bytes(graphs.bytes());

        let new_work = graphs.work() - self.reported_work;
        self.reported_work = graphs.work();
        self.ledger.report(new_work, queued_count)
    }
}
