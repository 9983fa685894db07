//! A worker's end of a distributed search.

use std::path::Path;
use std::sync::Arc;

use quorate_system::memory::Meter;
use quorate_system::parallel;
use quorate_system::system::{Explain, PropertySet, Word};

use super::super::dictionary::UNKNOWN;
use super::super::disk::{ScratchFile, reading};
use super::super::expand::{Expander, Open};
use super::super::halt::Halt;
use super::super::key::Share;
use super::super::level::Level;
use super::super::progress::Frontier;
use super::super::space::{Space, SpaceResources};
use super::member::{BATCH, Member, disagreement};
use super::message::{self, Assignment, Definition, LEADER, Link, LinkEnd, Order, Reply};
use super::shelf::Shelf;

const NOTHING: Open = Open { all: PropertySet::EMPTY, deadlocks: PropertySet::EMPTY, steps: PropertySet::EMPTY };

/// What a worker may use.
#[derive(Clone, Copy, Debug)]
pub struct Allowance<'a> {
    pub threads: usize,
    pub memory_bytes: Option<u64>,
    pub disk: Option<&'a Path>,
}

/// Builds the system that a job describes.
type Build<'a> = &'a (dyn Fn(&str) -> Result<Box<dyn Explain>, String> + Sync);

/// Waits for a search of the leader, and takes part in it.
///
/// # Errors
/// If the link has ended, or this process cannot continue.
pub fn serve(link: &Arc<dyn Link>, allowance: Allowance<'_>, build: Build<'_>) -> Result<(), LinkEnd> {
    let ended = reading(|| parallel::with_threads(allowance.threads, || serve_with_shelf(link, allowance, build)));
    ended.map_err(|lost| Halt::of_peer(lost.to_string()))?.map_err(LinkEnd::from)
}

/// Takes part in a search, and keeps its levels for as long as the leader needs them.
fn serve_with_shelf(link: &Arc<dyn Link>, allowance: Allowance<'_>, build: Build<'_>) -> Result<(), Halt> {
    let shelf = Arc::new(Shelf::default());
    // After a failure this thread ends with the link, which the caller closes. So it cannot be a scoped one.
    let serving = std::thread::Builder::new().spawn({
        let link = Arc::clone(link);
        let shelf = Arc::clone(&shelf);
        move || shelf.serve(&*link)
    })?;

    search(&**link, allowance, build, &shelf)?;
    message::send(&**link, LEADER, &Reply::default(), &[]);
    serving.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// Follows the leader's orders from [`Order::Start`] to [`Order::End`].
fn search(link: &dyn Link, allowance: Allowance<'_>, build: Build<'_>, shelf: &Shelf) -> Result<(), Halt> {
    // The leader watches the time.
    let poll = &|| Ok(());
    let (Order::Start(assignment), tables) = message::receive(link, LEADER, poll)? else {
        return Err(out_of_turn());
    };
    let Assignment { job, packing, keeps_levels, memory_bytes } = assignment;

    let memory = Meter::start(allowance.memory_bytes);
    let system = build(&job).map_err(Halt::of_peer)?;
    let restored = system.internals().tables.restore_tables(&message::decode_words(&tables));
    restored.map_err(|error| Halt::of_peer(error.to_string()))?;
    drop(tables);

    let disk = allowance.disk.map(ScratchFile::new).transpose()?;
    let room = SpaceResources { memory: &memory, disk: disk.as_ref(), poll };
    let mut space = Space::new(&*system, room, Share::ALL, Arc::new(packing));
    space.budget_bytes = space.budget_bytes.min(memory_bytes.unwrap_or(u64::MAX));

    let member = Member::new(link, &mut space);
    Worker { member, space, open: NOTHING, shelf: keeps_levels.then_some(shelf), delivered_count: 0 }.run()
}

fn out_of_turn() -> Halt {
    Halt::of_peer("the leader sent a message out of turn".to_owned())
}

struct Worker<'a> {
    member: Member<'a>,
    space: Space<'a>,
    open: Open,
    /// Where it keeps its share of the levels. `None` if it sends them to the leader.
    shelf: Option<&'a Shelf>,
    /// How many blocks of the last level the leader knows.
    delivered_count: usize,
}

impl Worker<'_> {
    fn run(&mut self) -> Result<(), Halt> {
        self.reply(Reply::default(), &[]);
        loop {
            let (order, data) = message::receive(self.member.link, LEADER, self.member.poll)?;
            match order {
                Order::Start(_) => return Err(out_of_turn()),
                Order::Fill { is_frontier } => self.fill(&data, is_frontier)?,
                Order::Expand { open } => {
                    self.open = open;
                    self.expand()?;
                }
                Order::Define { is_last } => {
                    self.learn(&message::decode_words(&data))?;
                    self.member.send_keys(&mut self.space)?;
                    if is_last { self.finish_level() } else { self.expand() }?;
                }
                Order::Fetch => self.deliver_blocks(),
                Order::Judge { open } => self.judge(open),
                Order::End => return self.member.discard_keys(),
            }
        }
    }

    fn reply(&self, mut reply: Reply, data: &[u8]) {
        let Self { space, member, .. } = self;
        let memory_bytes = space.effort().bytes() + self.shelf.map_or(0, Shelf::memory_bytes) as u64;
        reply.frontier =
            Frontier { expanded: 0, next: space.next_count(), memory_bytes, disk_bytes: space.disk_bytes() };
        reply.is_out_of_memory = memory_bytes > space.budget_bytes || space.resources.memory.is_exhausted();
        message::send(member.link, LEADER, &reply, data);
    }

    fn fill(&mut self, data: &[u8], is_frontier: bool) -> Result<(), Halt> {
        let blocks = message::decode_blocks(data, self.space.packing.limb_count);
        let owned = self.space.fill(&blocks)?;
        if is_frontier {
            self.member.define_as_is(&Level::new(&self.space.packing, blocks));
            self.member.set_frontier(&self.space, [self.member.frontier.blocks(), &owned].concat());
        }
        self.reply(Reply::default(), &[]);
        Ok(())
    }

    fn expand(&mut self) -> Result<(), Halt> {
        let tally = self.member.expand(&mut self.space, self.open);
        let reply = Reply { counts: tally.counts, has_more: self.member.has_more(), ..Reply::default() };
        self.reply(reply, &message::encode_words(&tally.notable));
        // Meanwhile the leader defines words.
        self.member.absorb(&mut self.space, 0)
    }

    /// Finds the local word for each definition.
    fn learn(&mut self, definitions: &[Word]) -> Result<(), Halt> {
        let system = self.space.system;
        let dictionary = &self.member.dictionary;
        let definitions = Definition::read_all(definitions, system.word_count());
        let edits = parallel::map(definitions.chunks(BATCH), |definitions| {
            let mut expander = Expander::new(system, NOTHING, None);
            let mut edits = Vec::new();
            let mut local = Vec::new();
            for of_state in definitions.chunk_by(|one, next| one.state == next.state) {
                expander.expand(dictionary.localise(of_state[0].state, &mut local));
                let all = expander.successors.edits();
                edits.extend(of_state.iter().map(|definition| all.get(definition.edit_ix).copied()));
            }
            edits
        });
        for (&Definition { position, word, .. }, edit) in definitions.iter().zip(edits.into_iter().flatten()) {
            match edit {
                Some((at, local))
                    if at as usize == position && self.member.dictionary.shared(position, local) == UNKNOWN =>
                {
                    self.member.define(position, local, word);
                }
                Some(_) | None => return Err(disagreement()),
            }
        }
        Ok(())
    }

    fn finish_level(&mut self) -> Result<(), Halt> {
        self.member.absorb(&mut self.space, 0)?;
        let blocks = self.space.take_next()?;
        self.member.set_frontier(&self.space, blocks);
        self.delivered_count = 0;
        self.deliver_blocks();
        Ok(())
    }

    /// Replies with the next blocks of the new level, or with a receipt for them.
    fn deliver_blocks(&mut self) {
        let left = &self.member.frontier.blocks()[self.delivered_count..];
        let blocks = &left[..left.len().min(self.space.message_blocks())];
        self.delivered_count += blocks.len();

        let reply = Reply { has_more: blocks.len() < left.len(), ..Reply::default() };
        match self.shelf {
            Some(shelf) => self.reply(Reply { receipt: Some(shelf.put(blocks)), ..reply }, &[]),
            None => self.reply(reply, &message::encode_blocks(blocks)),
        }
    }

    fn judge(&self, open: PropertySet) {
        let system = self.space.system;
        let dictionary = &self.member.dictionary;
        let notable = parallel::map(self.member.frontier.chunks(), |chunk| {
            let mut notable = Vec::new();
            let mut local = Vec::new();
            chunk.for_each(true, &mut |shared| {
                let learned = system.internals().tables.learned();
                let found = system.findings(dictionary.localise(shared, &mut local), open);
                if !found.is_empty() || system.internals().tables.learned() != learned {
                    notable.extend_from_slice(shared);
                }
            });
            notable
        });
        self.reply(Reply::default(), &message::encode_words(&notable.concat()));
    }
}
