//! Verifies that exchanges of members preserve the conditions which a reduction has evaluated.
//!
//! A condition is a function of its readings. If values with equal readings have images with equal readings, then an
//! exchange maps readings to readings, and one list of them stands for all states that have it. So two checks suffice:
//! this one for every node state and history, and that each list has the result of its images. Both add the images to
//! what they check, which covers every permutation that the exchanges generate.
//!
//! An *exchange* swaps two members, and the *image* of a value is what that makes of it. A *reading* is the number of
//! what a condition needs of a node or of the history. For example, "all vote alike" reads each node's vote, and the
//! exchange swaps the nodes `a` and `b`:
//!
//! 1. Each state of `a` that votes for `a` becomes a state of `b` that votes for `b`. So at the position of `a`, the
//!    reading "for a" has the image "for b".
//! 2. The *sample* `[for a, none]` then has the image `[none, for b]`, and the condition must give both the same
//!    outcome.
//!
//! A *position* is a node, or after the last node the history. An `Err` has the exchange that is refuted.

use indexmap::IndexMap;
use quorate_system::system::{ConditionVerifier, Evidence, PropertySet, Verification, Word};
use rustc_hash::{FxBuildHasher, FxHashMap};
use smallvec::SmallVec;

use super::Judge;
use super::conditions::CachedCondition;
use crate::behaviour::{Reads, View};

/// The work of one image of a value, and of one of a list of readings, in steps of the full search.
const VALUE_WORK: u64 = 6;
const SAMPLE_WORK: u64 = 3;
/// [`ConditionVerifier::verify`] returns after this much work.
const PORTION_WORK: u64 = 1 << 14;

/// The [readings](Judge::readings) of a state, or those of both ends of a step.
type Sample = SmallVec<u32, 8>;
/// The two members of an exchange.
type Pair = [usize; 2];

/// The result of a condition without its text, which may name members.
#[derive(Clone, Copy, PartialEq)]
enum Outcome {
    Nothing,
    Evidence,
    Panic,
}

/// What is known about one condition.
#[derive(Default)]
struct Samples {
    /// `None` until the outcome is needed.
    outcomes: IndexMap<Sample, Option<Outcome>, FxBuildHasher>,
    /// So many of the first `outcomes` were compared with their images.
    compared_count: usize,
    /// (exchange, position in a state, reading) -> the reading of the image.
    images: FxHashMap<(Pair, usize, u32), u32>,
}

/// Collects samples during a reduction, and verifies them in portions.
pub(crate) struct ConditionImages<'a> {
    judge: &'a Judge,
    /// By condition.
    samples: Vec<Samples>,
    /// By node, and last for the history: how many of its values were compared with their images.
    compared_counts: Vec<u32>,
    /// What the counts are valid for: the exchanges, each with the new id of every member, and the conditions.
    exchanges: Vec<(Pair, Box<[u8]>)>,
    conditions: Vec<&'a CachedCondition>,
    /// The work that was not reported yet.
    work: u64,
}

impl<'a> ConditionImages<'a> {
    /// A verifier without samples, which has compared nothing. The first call of `verify` selects its exchanges and
    /// conditions.
    pub(crate) fn new(judge: &'a Judge) -> Self {
        Self {
            judge,
            samples: judge.conditions.cached.iter().map(|_| Samples::default()).collect(),
            compared_counts: vec![0; judge.nodes.len() + 1],
            exchanges: Vec::new(),
            conditions: Vec::new(),
            work: 0,
        }
    }

    /// Adds what a condition reads of one state, or of both `ends` of a step, if it is of that kind.
    fn add_sample(&mut self, condition_ix: usize, ends: &[&[Word]]) {
        let condition = &self.judge.conditions.cached[condition_ix];
        debug_assert_ne!(condition.info.reads, Reads::World, "no reduction evaluates messages");
        if condition.info.of_steps == (ends.len() == 2) {
            let sample = ends.iter().flat_map(|state| self.judge.readings(condition, state)).collect();
            self.samples[condition_ix].outcomes.entry(sample).or_default();
        }
    }

    /// Selects what is verified: these exchanges, for the `open` properties and all assumptions.
    fn select(&mut self, pairs: &[Pair], open: PropertySet) {
        let all = &self.judge.conditions;
        let selected = open.iter().flat_map(|ix| all.of_property(ix)).flatten().chain(all.assumed_ix.clone());
        let conditions: Vec<_> = selected.map(|ix| &all.cached[ix]).collect();

        // What was compared for more exchanges and conditions also holds for fewer. Anything new needs all comparisons
        // again.
        let is_covered = pairs.iter().all(|pair| self.exchanges.iter().any(|(known, _)| known == pair))
            && conditions.iter().all(|it| self.conditions.iter().any(|known| known.ix == it.ix));
        if !is_covered {
            self.compared_counts.fill(0);
            self.samples.iter_mut().for_each(|samples| samples.compared_count = 0);
        }

        self.exchanges = pairs.iter().map(|pair| (*pair, self.judge.graphs().exchanged_ids(*pair))).collect();
        self.conditions = conditions;
    }

    /// A position that some condition has readings of, and that has a value which was not compared. Values are numbered
    /// as they occur, so a count says which are left.
    fn next_position(&self) -> Option<usize> {
        let graphs = self.judge.graphs();
        (0..self.compared_counts.len()).find(|&position| {
            let is_history = position == self.judge.nodes.len();
            let count = if is_history { graphs.history_count() } else { graphs.state_count(position) };
            (self.compared_counts[position] as usize) < count
                && self.conditions.iter().any(|condition| has_readings(condition, is_history))
        })
    }

    /// A selected condition with a sample that was not compared.
    fn next_condition(&self) -> Option<&'a CachedCondition> {
        self.conditions.iter().copied().find(|condition| {
            let samples = &self.samples[condition.ix];
            samples.compared_count < samples.outcomes.len()
        })
    }

    /// The first check, for the next value at a position: its image must have the same reading as the images of all
    /// earlier values with its reading. An image that is new joins the values, and gets its turn.
    fn compare_value(&mut self, position: usize) -> Result<(), Pair> {
        let judge = self.judge;
        let value = self.compared_counts[position];
        let is_history = position == judge.nodes.len();

        for (pair, images) in &self.exchanges {
            let image = match is_history {
                true => judge.graphs().history_under(images, value),
                false => judge.graphs().state_under(images, position, value),
            };
            self.work += VALUE_WORK + self.conditions.len() as u64 / 2;

            for condition in self.conditions.iter().filter(|condition| has_readings(condition, is_history)) {
                let [here, there] = match is_history {
                    true => [value, image].map(|history| judge.history_reading(condition, history)),
                    false => [(position, value), (images[position].into(), image)]
                        .map(|(node, state)| judge.reading(condition, node, state)),
                };
                let first_image = *self.samples[condition.ix].images.entry((*pair, position, here)).or_insert(there);
                if first_image != there {
                    return Err(*pair);
                }
            }
        }

        self.compared_counts[position] += 1;
        Ok(())
    }

    /// The second check, for the next sample of a condition: each image must have its outcome. All values must have
    /// been compared.
    fn compare_sample(&mut self, condition: &CachedCondition) -> Result<(), Pair> {
        let samples = &self.samples[condition.ix];
        let sample = samples.outcomes.get_index(samples.compared_count).expect("a sample is left").0.clone();
        let outcome = self.outcome(condition, &sample);

        for at in 0..self.exchanges.len() {
            let image = self.image(condition, &sample, &self.exchanges[at]);
            self.work += SAMPLE_WORK;
            if image != sample && self.outcome(condition, &image) != outcome {
                return Err(self.exchanges[at].0);
            }
        }

        self.samples[condition.ix].compared_count += 1;
        Ok(())
    }

    /// The sample after an exchange. The first check has recorded the image of each of its readings.
    fn image(&self, condition: &CachedCondition, sample: &[u32], (pair, images): &(Pair, Box<[u8]>)) -> Sample {
        // Such a sample consists of whole histories.
        if condition.info.reads == Reads::History {
            return sample.iter().map(|history| self.judge.graphs().history_under(images, *history)).collect();
        }

        // An exchange renames the members within each reading, and then the two nodes change places.
        let end_len = if condition.info.of_steps { sample.len() / 2 } else { sample.len() };
        let mut image = Sample::from(sample);
        for end in image.chunks_mut(end_len) {
            for (position, reading) in end.iter_mut().enumerate() {
                *reading = self.samples[condition.ix].images[&(*pair, position, *reading)];
            }
            end.swap(pair[0], pair[1]);
        }
        image
    }

    /// The outcome of a sample, which is evaluated once. A new sample joins those that are still to be compared.
    fn outcome(&mut self, condition: &CachedCondition, sample: &[u32]) -> Outcome {
        let entry = self.samples[condition.ix].outcomes.entry(sample.into()).or_default();
        *entry.get_or_insert_with(|| {
            let graphs = self.judge.graphs();
            self.work += if graphs.behaviour().is_dynamic() { graphs.call_work() / 4 } else { SAMPLE_WORK };
            evaluate(self.judge, condition, sample)
        })
    }

    /// Compares until nothing is left, or a portion of work is done. Values come first, because the image of a sample
    /// needs the images of its readings.
    fn verify_portion(&mut self) -> Result<Verification, Pair> {
        while self.work < PORTION_WORK {
            if let Some(position) = self.next_position() {
                self.compare_value(position)?;
            } else if let Some(condition) = self.next_condition() {
                self.compare_sample(condition)?;
            } else {
                return Ok(Verification::Preserved);
            }
        }
        Ok(Verification::Unfinished)
    }
}

/// Whether different values at a position can have the same reading.
fn has_readings(condition: &CachedCondition, is_history: bool) -> bool {
    if is_history { condition.info.reads == Reads::NodesAndHistory } else { condition.info.reads.has_nodes() }
}

/// Calls a condition on a sample. A panic is only an outcome here, and is not recorded: no run need have the sample.
fn evaluate(judge: &Judge, condition: &CachedCondition, sample: &[u32]) -> Outcome {
    let judged = if condition.info.of_steps {
        // A step property ignores a step that changes nothing which it reads.
        let (before, after) = sample.split_at(sample.len() / 2);
        if before == after {
            return Outcome::Nothing;
        }
        judge.try_evaluate_step(condition.ix, view(judge, condition, before), view(judge, condition, after))
    } else {
        Evidence::unread(|| judge.try_evaluate(condition.ix, view(judge, condition, sample)))
    };

    match judged {
        Ok(None) => Outcome::Nothing,
        Ok(Some(_)) => Outcome::Evidence,
        Err(_) => Outcome::Panic,
    }
}

/// The readings of one state, in the form that the condition takes.
fn view<'s>(judge: &Judge, condition: &CachedCondition, readings: &'s [u32]) -> View<'s> {
    match condition.info.reads {
        Reads::History => View::History(judge.graphs().history(readings[0])),
        _ => View::Readings(readings),
    }
}

impl ConditionVerifier for ConditionImages<'_> {
    fn add(&mut self, properties: PropertySet, state: &[Word]) {
        let conditions = &self.judge.conditions;
        // The trigger of a step property is about the initial state only.
        let of_states = properties.filter(|ix| conditions.is_of_protocol(ix) && !conditions.cached[ix].info.of_steps);
        for condition_ix in of_states.iter().flat_map(|ix| conditions.of_property(ix)).flatten() {
            self.add_sample(condition_ix, &[state]);
        }
    }

    fn add_step(&mut self, properties: PropertySet, before: &[Word], after: &[Word]) {
        let conditions = &self.judge.conditions;
        for property_ix in properties.iter().filter(|ix| conditions.is_of_protocol(*ix)) {
            self.add_sample(property_ix, &[before, after]);
        }
    }

    fn add_assumed(&mut self, state: &[Word]) {
        for condition_ix in self.judge.conditions.assumed_ix.clone() {
            self.add_sample(condition_ix, &[state]);
        }
    }

    fn verify(&mut self, pairs: &[Pair], open: PropertySet) -> (Verification, u64) {
        self.select(pairs, open);
        let verification = self.verify_portion().unwrap_or_else(Verification::Refuted);
        // Most calls have little to do, and a report would cost more.
        (verification, if self.work < PORTION_WORK { 0 } else { std::mem::take(&mut self.work) })
    }

    fn bytes(&self) -> usize {
        let sample_bytes = size_of::<Sample>() + 24 + 4 * self.compared_counts.len();
        self.samples.iter().map(|it| it.outcomes.len() * sample_bytes + it.images.capacity() * 40).sum()
    }
}
