//! The queue in Python.

use std::collections::BTreeMap;

use quorate::dynamic::Term;

use super::hosted::{Hosted, Outcome, dict, item, load_deadlines, or_default, save_deadlines, unless_zero};
use crate::plain::{Plain, plain, tuple};
use crate::server::queue::{Misses, Queue, Reply, Request};
use crate::server::{Effects, Session, Store, Word};
use crate::service::clients::Client;
use crate::service::clients::python::BOTO3;
use crate::service::queue::{Options, Order, Server, Step};
use crate::service::{Service, Setting};

plain! {
    enum Misses { NotYet, Ongoing, Over }
    enum Step { Prefer(number), Overtake(session), Duplicate(number), Find(session), Miss(session), EndMisses, EndDuplicates }
}

impl Hosted for Server {
    const CLIENT: Client = BOTO3;

    type Options = Options;

    fn options(stated: &Term) -> Option<Options> {
        let order = if or_default(&stated["fifo"])? { Order::Fifo } else { Order::Standard };
        Some(Options { order, duplicates: Plain::read(&stated["duplicates"])? })
    }

    fn load(request: &Term, live: &Term, options: Options, setting: Setting) -> Option<Self> {
        let stored = &request["stored"];
        let mut messages: BTreeMap<u32, Word> = or_default(item(stored, "messages"))?;
        let returned: BTreeMap<u32, Word> = or_default(item(stored, "returned"))?;
        messages.extend(returned.clone());

        let queue = Queue {
            messages,
            count: or_default(item(stored, "count"))?,
            hidden: or_default(&live[0])?,
            deadlines: load_deadlines(stored)?,
            ..Queue::default().without_races()
        };
        Some(Self {
            options,
            setting,
            queue,
            receivers: or_default(&live[1])?,
            short_polls: or_default(&live[2])?,
            preferred: Plain::read(&live[3])?,
            misses: or_default(item(stored, "misses"))?,
            duplicate_count: or_default(item(stored, "duplicates"))?,
            deleted: or_default(item(stored, "deleted"))?,
            returned: returned.into_keys().collect(),
        })
    }

    fn save(&self) -> (Term, Term) {
        let (returned, messages): (BTreeMap<_, _>, BTreeMap<_, _>) =
            self.queue.messages.clone().into_iter().partition(|(number, _)| self.returned.contains(number));
        let parts = [
            Some(("messages", messages.term())),
            Some(("count", self.queue.count.term())),
            save_deadlines(&self.queue.deadlines),
            (self.misses != Misses::NotYet).then(|| ("misses", self.misses.term())),
            unless_zero("duplicates", self.duplicate_count),
            (!self.deleted.is_empty()).then(|| ("deleted", self.deleted.term())),
            (!returned.is_empty()).then(|| ("returned", returned.term())),
        ];

        let mut live = vec![self.queue.hidden.term(), self.receivers.term()];
        if !self.short_polls.is_empty() || self.preferred.is_some() {
            live.extend([self.short_polls.term(), self.preferred.term()]);
        }
        (dict(parts.into_iter().flatten()), tuple(live))
    }

    fn request(command: &Term) -> Option<Request> {
        Plain::read(command)
    }

    fn outcome(reply: Reply) -> Outcome {
        Ok(match reply {
            Reply::Queued(number) => number.term(),
            Reply::Message(number, body) => (number, body).term(),
            Reply::Empty => Term::Null,
            Reply::Done(flag) => flag.term(),
        })
    }

    /// A method of a subclass cannot wait for a choice, so its short poll misses nothing.
    fn serve_in_script(&mut self, session: Session, request: &Request) -> Effects<Reply> {
        let served = self.serve(session, request);
        served.followed_by(self.take(&Step::Find(session)).unwrap_or_default())
    }
}
