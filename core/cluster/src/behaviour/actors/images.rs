//! Symmetry without a trait: the image of a value is what the image of its call produces.
//!
//! Suppose that actor 0 has reached a state by a vote from actor 1. With 1 and 2 exchanged, the image of that state is what
//! actor 0 reaches by the same vote from actor 2. This also works for lists by id, and for bit sets.
//!
//! It is a guess, and the reductions verify it as they verify a `Rename`. So any result is safe if it never changes.

use quorate_system::running::{attempt, quietly};
use quorate_system::store::Interner;
use quorate_system::store::memo::PairMemo;
use quorate_system::system::Evidence;

use super::code::Link;
use super::values::{Item, Items, Origin};
use crate::behaviour::{Command, Input, Kind, Reaction};

/// The images so far.
#[derive(Default)]
pub(super) struct Images {
    permutations: Interner<Box<[u8]>>,
    /// By kind, number and permutation.
    known: [PairMemo; Kind::ALL.len()],
}

impl Images {
    /// `ids` has the new id of each actor.
    pub(super) fn of(&self, items: &Items, kind: Kind, number: u32, ids: &[u8]) -> u32 {
        let renamer = Renamer { images: self, items, ids, permutation: self.permutations.intern_like(ids) };
        // The calls behind a value can be as many as a counter has values, which is too deep for recursion.
        let mut waiting = vec![(kind, number)];
        loop {
            let (kind, number) = waiting[waiting.len() - 1];
            match renamer.known(kind, number).or_else(|_| renamer.guess(kind, number)) {
                Err(argument) => waiting.push(argument),
                Ok(guess) => {
                    let image = self.known[kind as usize].get_or_compute(number, renamer.permutation, || guess);
                    waiting.pop();
                    if waiting.is_empty() {
                        return image;
                    }
                }
            }
        }
    }
}

/// A value whose image is needed first.
type Missing = (Kind, u32);

struct Renamer<'a> {
    images: &'a Images,
    items: &'a Items,
    ids: &'a [u8],
    permutation: u32,
}

impl Renamer<'_> {
    fn id(&self, id: usize) -> usize {
        self.ids.get(id).map_or(id, |image| usize::from(*image))
    }

    fn known(&self, kind: Kind, number: u32) -> Result<u32, Missing> {
        self.images.known[kind as usize].get(number, self.permutation).ok_or((kind, number))
    }

    fn guess(&self, kind: Kind, number: u32) -> Result<u32, Missing> {
        let items = self.items;
        if kind == Kind::Facts {
            let mut facts = Vec::new();
            for fact in items.facts(number) {
                facts.push((fact.is_sent, self.known(Kind::Message, items.data.number(Kind::Message, &fact.message))?));
            }
            return Ok(items.add_facts(facts.into_iter()).unwrap_or(number));
        }
        let Item { owner, value, origin } = items.get(kind, number);
        let new_owner = owner.map(|id| self.id(id));
        let candidates = self.results(kind, new_owner, self.renamed(*origin)?);
        let place = self.place_among(&candidates, kind, number, || {
            self.results(kind, *owner, *origin).iter().position(|result| *result == number)
        });
        Ok(place.map_or_else(|| items.add(kind, new_owner, value.clone(), Origin::Given), |place| candidates[place]))
    }

    /// Chooses among several results, such as a timer for each peer: by the ids in their `Debug` texts, or else by place.
    fn place_among(
        &self,
        candidates: &[u32],
        kind: Kind,
        number: u32,
        own_place: impl FnOnce() -> Option<usize>,
    ) -> Option<usize> {
        if candidates.len() < 2 {
            return candidates.first().map(|_| 0);
        }
        let text = |number| format!("{:?}", self.items.value(kind, number));
        let own = text(number);
        let renamed = Evidence::new(&own).with_names(|id| Some(format!("Id({})", self.id(id)))).sentence;
        let by_text = candidates.iter().position(|candidate| text(*candidate) == renamed);
        by_text.or_else(own_place).filter(|place| *place < candidates.len())
    }

    fn renamed(&self, origin: Origin) -> Result<Origin, Missing> {
        Ok(match origin {
            Origin::Given | Origin::Start { storage: None } => origin,
            Origin::Start { storage: Some(storage) } => {
                Origin::Start { storage: Some(self.known(Kind::Storage, storage)?) }
            }
            Origin::React { state, input } => {
                Origin::React { state: self.known(Kind::State, state)?, input: self.renamed_input(input)? }
            }
            Origin::Option { options } => Origin::Option { options: self.known(Kind::Options, options)? },
            Origin::Record { history, facts } => {
                Origin::Record { history: self.known(Kind::History, history)?, facts: self.known(Kind::Facts, facts)? }
            }
        })
    }

    fn renamed_input(&self, input: Input) -> Result<Input, Missing> {
        Ok(match input {
            Input::Message(message) => Input::Message(self.known(Kind::Message, message)?),
            Input::Timer(timer) => Input::Timer(self.known(Kind::Timer, timer)?),
            Input::Option { options, place } => {
                let image = self.known(Kind::Options, options)?;
                let chosen = self.items.option(options, place).expect("the option was taken");
                let found = self.place_among(&self.options(image), Kind::Options, chosen, || Some(place as usize));
                found.map_or(input, |place| Input::Option { options: image, place: place as u32 })
            }
        })
    }

    fn options(&self, options: u32) -> Vec<u32> {
        (0..).map_while(|place| self.items.option(options, place)).collect()
    }

    /// The values of a kind and an owner that a call produces.
    fn results(&self, kind: Kind, owner: Link, origin: Origin) -> Vec<u32> {
        let items = self.items;
        let of_reaction = |reaction: Reaction| {
            let values = reaction.commands.iter().filter_map(value_of).chain([(Kind::State, reaction.state)]);
            values.filter(|it| it.0 == kind && items.get(kind, it.1).owner == owner).map(|(_, number)| number).collect()
        };
        let call = || match origin {
            Origin::Given => Vec::new(),
            Origin::Start { storage } => of_reaction(items.start(owner[0], storage)),
            Origin::React { state, input } => of_reaction(items.react(owner[0], state, input)),
            Origin::Option { options } => self.options(options),
            Origin::Record { history, facts } => items.record(history, facts).split_off(1),
        };
        quietly(|| attempt(call)).unwrap_or_default()
    }
}

fn value_of(command: &Command) -> Option<(Kind, u32)> {
    match *command {
        Command::Send { message, .. } => Some((Kind::Message, message)),
        Command::SetTimer { timer, .. } | Command::CancelTimer(timer) => Some((Kind::Timer, timer)),
        Command::Choose { options, .. } => Some((Kind::Options, options)),
        Command::Save(storage) => Some((Kind::Storage, storage)),
        Command::Await { .. }
        | Command::EndsSession { .. }
        | Command::Sync(_)
        | Command::Record
        | Command::Invoke
        | Command::Cut => None,
    }
}
