//! What a protocol declares about states and messages: their renaming, and which messages are stale or retransmitted.
//!
//! A state or a message is renamed once for each permutation. A message is *stale* for a node when delivering it changes
//! nothing now and never will. Both declarations are [verified](crate::cluster::verify) after the search.
//!
//! An import from other graphs of the same instance translates a state as a renaming does, so it is here too.
//!
//! A renaming is a list `images` of the new id of each member, and an *exchange* swaps just two. With `[0, 2, 1]`, the
//! state "node 1 has voted for node 2" has the *image* "node 2 has voted for node 1". Each node numbers its own states
//! and messages, so that image is a number in the graph of node 2.
//!
//! A checkpoint restores a value by repeating the call that has made it. So the functions named `image_of_`, which the
//! full search uses, write to the journal.

use std::sync::atomic::Ordering;

use quorate_system::system::Word;

use super::NodeGraphs;
use super::graph::Sent;
use super::journal::{Logged, Renamed};
use super::state::{Life, NodeState, OpenChoice, SessionEnd, SetTimer, Timers, set_timer};
use crate::behaviour::Kind;
use crate::cluster::rules::{Group, IDENTITY};

/// The two members that get new ids, if no others do.
fn exchanged_pair(images: &[u8]) -> Option<[u32; 2]> {
    let mut moved = (0..).zip(images).filter(|(node, image)| *node != u32::from(**image)).map(|(node, _)| node);
    let pair = [moved.next()?, moved.next()?];
    moved.next().is_none().then_some(pair)
}

/// The new id of a member. An id beyond `images` stays, so an empty list renames nothing.
fn image_of_id(images: &[u8], id: usize) -> usize {
    images.get(id).map_or(id, |image| usize::from(*image))
}

impl NodeGraphs {
    /// The new id of each member after two have changed places.
    pub(crate) fn exchanged_ids(&self, [one, other]: [usize; 2]) -> Box<[u8]> {
        let mut images: Box<[u8]> = (0..self.nodes.len()).map(|node| node as u8).collect();
        images.swap(one, other);
        images
    }

    /// A renamed value of the behaviour. The results of exchanges are kept, because verification needs each many times.
    pub(crate) fn rename(&self, kind: Kind, number: u32, images: &[u8]) -> u32 {
        let Some([one, other]) = exchanged_pair(images) else { return self.behaviour.rename(kind, number, images) };

        // The two members and the kind are the digits of one number.
        let pair = one * images.len() as u32 + other;
        let key = pair * Kind::ALL.len() as u32 + kind as u32;
        self.exchanged.get_or_compute(number, key, || self.behaviour.rename(kind, number, images))
    }

    /// A node state with the members renamed: `images[n]` is the new id of member `n`.
    pub(crate) fn renamed_state(&self, node: &NodeState, images: &[u8]) -> NodeState {
        self.translated_state(self, node, &|kind, number| self.rename(kind, number, images), images)
    }

    /// A node state of `from` in the lists here, with `translate` applied to each of its values, and `images` to its ids.
    fn translated_state(
        &self,
        from: &Self,
        node: &NodeState,
        translate: &dyn Fn(Kind, u32) -> u32,
        images: &[u8],
    ) -> NodeState {
        // Timers are sorted by their values, which may name members, so the list is built again.
        let mut timers = Timers::new();
        for set in from.lists.timers(node) {
            let awaited = self
                .lists
                .number_awaited(from.lists.awaited(set).iter().map(|peer| image_of_id(images, *peer)).collect());
            let session = set.session.map(|end| SessionEnd { client: image_of_id(images, end.client), ..end });
            let set = SetTimer { timer: translate(Kind::Timer, set.timer), span: set.span, awaited, session };
            set_timer(&mut timers, set, |one, other| self.behaviour.compare(Kind::Timer, one, other));
        }

        // Choices are sorted by the text of their keys, which stays. The storages keep their order too.
        let choices = from.lists.choices(node).iter().map(|open| OpenChoice {
            key: self.behaviour.data().import_key(from.behaviour.data(), open.key),
            options: translate(Kind::Options, open.options),
            ..*open
        });
        let choices: Vec<OpenChoice> = choices.collect();
        let loose_saves = from.lists.loose_saves(node).iter();
        let loose_saves: Vec<_> = loose_saves.map(|before| before.map(|it| translate(Kind::Storage, it))).collect();
        let unsynced: Vec<u32> = from.lists.unsynced(node).iter().map(|it| translate(Kind::Storage, *it)).collect();

        NodeState {
            life: match node.life {
                Life::Up(state) => Life::Up(translate(Kind::State, state)),
                Life::Down => Life::Down,
                Life::DownAfter(state) => self.down_after(translate(Kind::State, state)),
                Life::Failed(how) => Life::Failed(self.lists.number_failure(from.lists.whole_failure(how).clone())),
            },
            pace: node.pace,
            storage: node.storage.map(|storage| translate(Kind::Storage, storage)),
            loose_saves: self.lists.number_loose_saves(&loose_saves),
            unsynced: self.lists.number_unsynced(&unsynced),
            boot: node.boot,
            has_only_started: node.has_only_started,
            timers: self.lists.number_timers(&timers),
            choices: self.lists.number_choices(&choices),
        }
    }

    /// The number here of a value in other graphs of the same instance.
    pub(crate) fn import_value(&self, from: &Self, kind: Kind, number: u32) -> u32 {
        self.behaviour.data().import(from.behaviour.data(), kind, number)
    }

    /// The number here of a state of `node` in other graphs of the same instance.
    pub(crate) fn import_state(&self, from: &Self, node: usize, state: u32) -> u32 {
        let imported =
            self.translated_state(from, from.state(node, state), &|kind, it| self.import_value(from, kind, it), &[]);
        self.nodes[node].states.intern(imported)
    }

    pub(crate) fn import_message(&self, from: &Self, node: usize, message: u32) -> u32 {
        let sent = *from.message(node, message);
        self.nodes[node].messages.intern(Sent { message: self.import_value(from, Kind::Message, sent.message), ..sent })
    }

    /// The word here of a history in other graphs of the same instance, or the first history if these graphs record
    /// none.
    pub(crate) fn import_history(&self, from: &Self, history: Word) -> Word {
        match self.behaviour.outline().skips_observer {
            true => self.first_history(),
            false => self.history_word(self.import_value(from, Kind::History, from.history(history))),
        }
    }

    /// The pairs of neighbours that may be interchangeable. This is a guess, which a reduction verifies. For a dynamic
    /// protocol it tries all neighbours.
    pub(crate) fn exchanges(&self) -> Vec<[usize; 2]> {
        let behaviour = self.behaviour();
        let members = &self.behaviour().outline().members;
        let groups = match &behaviour.outline().groups {
            _ if behaviour.is_dynamic() => vec![(0..members.len()).collect()],
            // The merged states of production code are tested only along the steps that a search has taken, and not
            // along their images.
            Some(groups) if !self.has_real_nodes() => groups.clone(),
            Some(_) | None => Vec::new(),
        };

        // Faults target roles, so both must exist and have the same one.
        let pairs = groups.iter().flat_map(|group: &Vec<usize>| group.array_windows::<2>()).copied();
        pairs
            .filter(|&[one, other]| one < other && other < members.len() && members[one].role == members[other].role)
            .collect()
    }

    /// A message with the members renamed.
    pub(super) fn renamed_message(&self, sent: &Sent, images: &[u8]) -> Sent {
        let from = image_of_id(images, sent.from as usize) as u32;
        Sent { message: self.rename(Kind::Message, sent.message, images), from }
    }

    /// The image of a state of `node` under any renaming, as a number in the graph of the node's image. It is not
    /// journalled.
    pub(crate) fn state_under(&self, images: &[u8], node: usize, state: u32) -> u32 {
        self.nodes[usize::from(images[node])].states.intern(self.renamed_state(self.state(node, state), images))
    }

    /// The image of a message to `node` under any renaming, as a number in the graph of the node's image.
    pub(crate) fn message_under(&self, images: &[u8], node: usize, message: u32) -> u32 {
        self.nodes[usize::from(images[node])].messages.intern(self.renamed_message(self.message(node, message), images))
    }

    /// The image of a history under any renaming. It is cached for the exchanges of neighbours.
    pub(crate) fn history_under(&self, images: &[u8], history: Word) -> Word {
        let Some([node, _]) = exchanged_pair(images).filter(|[one, other]| one + 1 == *other) else {
            return self.renamed_history(history, images);
        };

        // Each condition asks for all images of all histories, so those of one history share a line of the cache. A
        // cell has 1 more than the image, or 0. Threads that race store the same number.
        let cell = self.exchanged_histories.cell(history as usize * images.len() + node as usize);
        if cell.load(Ordering::Acquire) == 0 {
            cell.store(self.renamed_history(history, images) + 1, Ordering::Release);
        }
        cell.load(Ordering::Relaxed) - 1
    }

    fn renamed_history(&self, history: Word, images: &[u8]) -> Word {
        self.history_word(self.rename(Kind::History, self.history(history), images))
    }

    /// The image of the facts of an effect under any renaming.
    pub(crate) fn facts_under(&self, images: &[u8], facts: u32) -> u32 {
        self.facts.intern(self.rename(Kind::Facts, self.facts(facts), images))
    }

    /// A state of `node` with another state of its actor. Its timers, choices and disk stay.
    pub(crate) fn with_actor_state(&self, node: usize, state: u32, actor_state: u32) -> u32 {
        self.nodes[node].states.intern(NodeState { life: Life::Up(actor_state), ..*self.state(node, state) })
    }

    /// A state of `node` whose next restart is the first.
    pub(crate) fn before_any_restart(&self, node: usize, state: u32) -> u32 {
        let mut first = *self.state(node, state);
        first.boot.restarts = 0;
        self.nodes[node].states.intern(first)
    }

    /// A message to `node` with another payload. Its sender stays.
    pub(crate) fn with_payload(&self, node: usize, message: u32, payload: u32) -> u32 {
        self.nodes[node].messages.intern(Sent { message: payload, ..*self.message(node, message) })
    }

    /// The image of a state of `node`, as a number in the graph of the node's image.
    pub(crate) fn image_of_state(&self, group: &Group, node: usize, state: u32, permutation: usize) -> u32 {
        let image = group.image_of_node(node, permutation);
        self.nodes[node].state_images.get_or_compute(state, permutation as u32, || {
            let renamed = self.renamed_state(self.nodes[node].states.get(state), group.images(permutation));
            let number = self.nodes[image].states.intern(renamed);
            self.journal.add(Logged::Renamed { what: Renamed::State(node), number: state, permutation, image: number });
            number
        })
    }

    /// The image of a message to `node`, as a number in the graph of the node's image.
    pub(crate) fn image_of_message(&self, group: &Group, node: usize, message: u32, permutation: usize) -> u32 {
        let image = group.image_of_node(node, permutation);
        self.nodes[node].message_images.get_or_compute(message, permutation as u32, || {
            let sent = self.nodes[node].messages.get(message);
            let number = self.nodes[image].messages.intern(self.renamed_message(sent, group.images(permutation)));
            let what = Renamed::Message(node);
            self.journal.add(Logged::Renamed { what, number: message, permutation, image: number });
            number
        })
    }

    /// The image of a history under a permutation of the declared group.
    pub(crate) fn image_of_history(&self, group: &Group, history: Word, permutation: usize) -> Word {
        if permutation == IDENTITY {
            return history;
        }
        let number = self.renamed_history(history, group.images(permutation));
        self.journal.add(Logged::Renamed { what: Renamed::History, number: history, permutation, image: number });
        number
    }

    /// The first sign that the declared symmetry is wrong.
    pub(crate) fn asymmetry(&self) -> Option<&String> {
        self.asymmetry.get()
    }

    /// Records an asymmetry. Only the first is kept.
    pub(crate) fn report_asymmetry(&self, sentence: impl FnOnce() -> String) {
        self.asymmetry.get_or_init(sentence);
    }

    /// Under symmetry, reports the first permutation for which something differs.
    pub(crate) fn compare_images(&self, differs: impl Fn(&Group, usize) -> Option<String>) {
        let Some(group) = self.rules.group().filter(|_| self.asymmetry().is_none()) else { return };
        if let Some(sentence) = group.others().find_map(|permutation| differs(group, permutation)) {
            self.report_asymmetry(|| sentence);
        }
    }

    /// Whether a message is declared stale for `node` in a state.
    pub(crate) fn is_stale(&self, node: usize, state: u32, message: u32) -> bool {
        let declared = self.nodes[node].stale.get_or_compute(state, message, || {
            let is_stale = self.is_declared_stale(node, state, message);
            self.journal.add(Logged::Declared { node, state, message, is_stale });
            u32::from(is_stale)
        });
        declared != 0
    }

    /// Asks the protocol whether a message is stale for `node` in a state, without the cache and the journal.
    pub(crate) fn is_declared_stale(&self, node: usize, state: u32, message: u32) -> bool {
        self.behaviour.is_stale(node, self.state(node, state).view(), self.message(node, message).message)
    }

    /// Whether the sender of a message to `node` retransmits it in this state of its actor.
    pub(crate) fn retransmits(&self, node: usize, sender: u32, message: u32) -> bool {
        let declared = self.nodes[node].retransmitted.get_or_compute(sender, message, || {
            u32::from(self.retransmits_in_all_images(sender, self.message(node, message).message))
        });
        declared != 0
    }

    /// Whether the protocol declares that an actor state retransmits a message. Under symmetry it must do so for each
    /// image too, so that a state can represent the others.
    fn retransmits_in_all_images(&self, sender: u32, message: u32) -> bool {
        let mut renamings = self.rules.group().into_iter().flat_map(|group| group.others().map(|it| group.images(it)));
        let in_images = renamings.all(|images| {
            let sender = self.rename(Kind::State, sender, images);
            self.behaviour.retransmits(sender, self.rename(Kind::Message, message, images))
        });
        in_images && self.behaviour.retransmits(sender, message)
    }
}
