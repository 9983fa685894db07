//! The verifier of symmetry, for all searches.
//!
//! An *exchange* swaps two neighbours among interchangeable nodes, and the exchanges generate all permutations. The *orbit*
//! of a call into the model's code is what any sequence of exchanges makes of it. Each call of an orbit runs once, and
//! for each exchange its image must give the renamed result. By induction over steps, the images of a run are then runs,
//! and the states that a search has omitted differ from visited ones only in names.
//!
//! Nothing is sampled, because a model may treat one pair of nodes differently in one state. Results are kept only
//! while their orbit is compared. Afterwards a call takes one bit. The reductions of a check [share](shared) what has passed.

mod calls;
mod declared;
mod names;
mod shared;

use std::ops::Range;

use quorate_system::parallel;
use quorate_system::store::Numbered;
use quorate_system::system::{Irregular, Preserved, SymmetryVerifier, Unverified, VerifierPoll, Word};
use rustc_hash::FxHashMap;

pub(super) use self::calls::run;
use self::calls::{Answer, Call};
pub(super) use self::declared::{described, not_symmetric};
use self::names::{Exchange, Names};
pub use self::shared::PassedOrbits;
use self::shared::{OrbitKey, Sharing};
use crate::cluster::nodes::{Logged, NodeGraphs, entries};
use crate::cluster::words::Words;

/// The most calls whose values are renamed together. The first batches are smaller, because most differences show early.
const BATCH_MAX: usize = 1 << 10;
/// The work of each thread between two polls.
const POLL_WORK: u64 = 1 << 16;
/// The work of listing a call that another search has verified.
const KNOWN_CALL_WORK: u64 = 4;
/// The calls that a thread takes at once.
const CHUNK: usize = 16;
/// Bounds the memory of the list of irregular deliveries.
const IRREGULAR_MAX: usize = 1 << 20;

pub(crate) struct Verifier<'a> {
    words: &'a Words,
    graphs: &'a NodeGraphs,
    preserved: Preserved,
    names: Names<'a>,
    /// How much of the journal, and of the queries, has passed.
    journal_len: usize,
    query_count: usize,
    /// (history, facts), for the next verification.
    records: Vec<(Word, u32)>,
    /// The calls that have passed, [as bits](Call::as_bit).
    passed: FxHashMap<Call, u64>,
    irregular: Vec<Irregular>,
    sharing: Option<Sharing<'a>>,
}

/// Whole orbits of calls.
#[derive(Default)]
struct CallOrbits {
    calls: Numbered<Call>,
    /// By call and exchange: the index of the image.
    images: Vec<u32>,
    /// By orbit: the indices of its calls, and its key if it is to be shared.
    ranges: Vec<(Range<usize>, Option<OrbitKey>)>,
}

impl<'a> Verifier<'a> {
    pub(crate) fn new(words: &'a Words, preserved: Preserved) -> Self {
        let graphs = words.graphs();
        Self {
            words,
            graphs,
            preserved,
            names: Names::new(graphs, &[]),
            journal_len: 0,
            query_count: 0,
            records: Vec::new(),
            passed: FxHashMap::default(),
            irregular: Vec::new(),
            sharing: None,
        }
    }

    /// Skips the orbits that have passed in other searches, and adds its own to them.
    pub(crate) fn sharing(self, orbits: Option<&'a PassedOrbits>) -> Self {
        Self { sharing: orbits.map(Sharing::new), ..self }
    }

    fn emptied(&self) -> Self {
        Self { sharing: self.sharing.as_ref().map(Sharing::emptied), ..Self::new(self.words, self.preserved) }
    }

    fn verify_new_calls(&mut self, poll: VerifierPoll<'_>) -> Result<(), Unverified> {
        let graphs = self.graphs;
        let has_records = self.preserved != Preserved::NodeSteps;
        let numbers = graphs.journal().since(self.journal_len);
        self.journal_len += numbers.len();
        let logged = entries(&numbers).filter(|entry| has_records || !matches!(entry, Logged::Recorded { .. }));
        self.verify_all(logged, Call::of_entry, poll)?;

        let queries = graphs.queries().since(self.query_count);
        self.query_count += queries.len();
        self.verify_all(queries.into_iter(), |names, query| Some(Call::of_query(names, query)), poll)?;

        let records = std::mem::take(&mut self.records).into_iter();
        self.verify_all(records, |names, (history, facts)| Some(Call::of_record(names, history, facts)), poll)?;

        // A search also renames results that were never an argument.
        self.names.add_tables(has_records);
        self.names.close(poll)
    }

    fn verify_all<T>(
        &mut self,
        mut items: impl Iterator<Item = T>,
        call_of: fn(&mut Names<'a>, T) -> Option<Call>,
        poll: VerifierPoll<'_>,
    ) -> Result<(), Unverified> {
        let mut orbits = CallOrbits::default();
        let mut batch_size = CHUNK;
        loop {
            let batch: Vec<Call> =
                items.by_ref().filter_map(|it| call_of(&mut self.names, it)).take(batch_size).collect();
            if batch.is_empty() {
                return Ok(());
            }
            self.report(batch.len() as u64, &orbits, poll)?;
            self.names.close(poll)?;
            for call in batch {
                self.add_orbit(call, &mut orbits, poll)?;
                if orbits.calls.len() >= self.calls_per_poll() {
                    self.compare(&mut orbits, poll)?;
                }
            }
            self.compare(&mut orbits, poll)?;
            batch_size = BATCH_MAX.min(2 * batch_size);
        }
    }

    /// Adds the orbit of a call, unless it has passed.
    fn add_orbit(&mut self, call: Call, orbits: &mut CallOrbits, poll: VerifierPoll<'_>) -> Result<(), Unverified> {
        let (key, bit) = call.as_bit();
        if self.passed.get(&key).is_some_and(|bits| bits & bit != 0) {
            return Ok(());
        }
        let start = orbits.calls.len();
        let mut done = start;
        orbits.calls.insert(call);
        while let Some(&call) = orbits.calls.get_index(done) {
            for exchange in self.names.exchanges() {
                let image = call.image(&self.names, exchange).ok_or_else(|| call.refutation(&self.names, exchange))?;
                orbits.images.push(orbits.calls.insert_full(image).0 as u32);
            }
            done += 1;
            if (done as u64).is_multiple_of(POLL_WORK) {
                self.report(0, orbits, poll)?;
            }
        }
        let mut key = None;
        if let Some(sharing) = &mut self.sharing {
            let calls = Vec::from_iter(orbits.calls[start..].iter().copied());
            key = sharing.key(&self.names, &calls);
            if key.is_some_and(|key| sharing.has_passed(key, self.preserved.has_fairness())) {
                // Running the images would have noted that.
                self.graphs.spread_renewals(calls.iter().filter_map(|call| Some(call.handler(&self.names)?.0)));
                self.mark_passed(&calls);
                orbits.calls.truncate(start);
                orbits.images.truncate(start * self.names.exchanges().len());
                return self.report(calls.len() as u64 * KNOWN_CALL_WORK, orbits, poll);
            }
        }
        orbits.ranges.push((start..done, key));
        Ok(())
    }

    fn mark_passed(&mut self, calls: &[Call]) {
        for (key, bit) in calls.iter().map(|call| call.as_bit()) {
            *self.passed.entry(key).or_default() |= bit;
        }
    }

    /// Shares an orbit that has passed. A failure may be a refusal, which each cluster must note for itself.
    fn share(&self, key: Option<OrbitKey>, calls: &[Call], answers: &[Answer]) {
        let Some((sharing, key)) = self.sharing.as_ref().zip(key) else { return };
        if !answers.iter().any(Answer::has_failed) {
            let is_neutral = |(call, answer): (&Call, _)| !call.may_affect_fairness(&self.names, answer);
            sharing.add(key, self.preserved.has_fairness() || calls.iter().zip(answers).all(is_neutral));
        }
    }

    /// Runs the calls, compares each with its images, and empties `orbits`.
    fn compare(&mut self, orbits: &mut CallOrbits, poll: VerifierPoll<'_>) -> Result<(), Unverified> {
        let names = &self.names;
        let preserved = self.preserved;
        let exchanges = names.exchanges();
        debug_assert_eq!(orbits.images.len(), orbits.calls.len() * exchanges.len(), "the orbits are whole");
        let calls: Vec<Call> = orbits.calls.iter().copied().collect();
        let mut answers = Vec::with_capacity(calls.len());
        for calls in calls.chunks(self.calls_per_poll()) {
            let run = |calls: &[Call]| calls.iter().map(|call| call.run(names, preserved)).collect::<Vec<_>>();
            answers.extend(
                names.in_parallel(calls.len(), || parallel::map(calls.chunks(CHUNK), run)).into_iter().flatten(),
            );
            self.report(calls.len() as u64 * self.call_work(), orbits, poll)?;
        }
        let difference = |ix: usize| {
            let mut images = exchanges.iter().zip(&orbits.images[ix * exchanges.len()..]);
            let differing = images.find(|(it, image)| {
                !answers[ix].is_renamed_to(&answers[**image as usize], names.graphs(), it.images())
            });
            differing.map(|(exchange, _)| (calls[ix], exchange))
        };
        let differences = names.in_parallel(calls.len(), || {
            parallel::map(orbits.ranges.iter(), |(orbit, _)| orbit.clone().find_map(difference))
        });

        for ((orbit, key), difference) in orbits.ranges.drain(..).zip(differences) {
            let Some((call, exchange)) = difference else {
                self.share(key, &calls[orbit.clone()], &answers[orbit]);
                continue;
            };
            let listed: Option<Vec<_>> = calls[orbit].iter().map(|call| self.as_irregular(*call, exchange)).collect();
            self.irregular.extend(listed.ok_or_else(|| call.refutation(names, exchange))?);
        }
        self.mark_passed(&calls);
        orbits.calls.clear();
        orbits.images.clear();
        Ok(())
    }

    /// `None` if a difference in this call refutes the exchange.
    fn as_irregular(&self, call: Call, exchange: &Exchange) -> Option<Irregular> {
        let (Call::Deliver { state, message }, Preserved::NodeSteps | Preserved::RegularStepsAndFairness) =
            (call, self.preserved)
        else {
            return None;
        };
        let (node, state) = self.names.value(state).at_node();
        // A search does not know which corrupted payloads it has delivered.
        let is_listed = !self.graphs.rules().targets().corrupting[node] && self.irregular.len() < IRREGULAR_MAX;
        is_listed.then(|| Irregular {
            receipt: (node as u32, self.names.value(message).number()),
            word: self.words.intern(node, state, Box::default()),
            pair: exchange.pair(),
        })
    }

    /// A search runs compiled code twice, and stores its result.
    fn call_work(&self) -> u64 {
        self.graphs.call_work() / if self.graphs.behaviour().is_dynamic() { 1 } else { 3 }
    }

    fn calls_per_poll(&self) -> usize {
        (POLL_WORK / self.call_work()) as usize * parallel::thread_count()
    }

    fn report(&self, work: u64, orbits: &CallOrbits, poll: VerifierPoll<'_>) -> Result<(), Unverified> {
        let bytes = self.names.bytes() + self.passed.capacity() * 32 + orbits.calls.len() * 256;
        poll(work, bytes).ok_or(Unverified::Stopped)
    }
}

impl SymmetryVerifier for Verifier<'_> {
    fn add_record(&mut self, history: Word, facts: u32) {
        self.records.push((history, facts));
    }

    fn take_irregular(&mut self) -> Vec<Irregular> {
        std::mem::take(&mut self.irregular)
    }

    fn verify(&mut self, pairs: &[[usize; 2]], poll: VerifierPoll<'_>) -> Result<(), Unverified> {
        if pairs.is_empty() {
            self.records.clear();
            return Ok(());
        }
        // Only a verification that has passed is put back, so a failed or cancelled one leaves nothing half done.
        let mut verifier = std::mem::replace(self, self.emptied());
        if !verifier.names.narrow(pairs) {
            let names = Names::new(self.graphs, pairs);
            names.compare_channels()?;
            verifier = Self { names, records: verifier.records, ..self.emptied() };
        }
        if let Some(sharing) = &mut verifier.sharing {
            sharing.use_exchanges(verifier.names.exchanges());
        }
        verifier.verify_new_calls(poll)?;
        *self = verifier;
        Ok(())
    }
}
