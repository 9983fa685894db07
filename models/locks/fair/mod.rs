//! A fair lock on one Redis, which is also a read-write lock and a semaphore.
//!
//! How does a queue stay fair when waiters can die? If a dead waiter keeps its place, it blocks the lock. If places
//! time out, a live waiter can lose its place and sleep forever. So places time out, and waiters poll to refresh them.
//!
//! For example, A holds the lock, and B and C wait. B dies, and its place expires. C keeps its place by polling, and
//! gets the lock when A releases it.
//!
//! **Source.** Redisson's [`RedissonFairLock`] for the queue, the hold count, the notifications and the watchdog.
//! Unlike Redisson, this lock refreshes a place on every attempt, and uses the same queue for readers and permits.
//!
//! **Rules.**
//!
//! 1. The server admits a client that can share the lock with all holders and all earlier waiters. Others get a place.
//! 2. A refused client subscribes, tries again, and sleeps until a notification arrives or its poll is due.
//! 3. A release notifies the subscribers that can now enter. An expiry notifies none.
//! 4. A holder can lock again. The server counts its holds, and frees the lock after the last unlock.
//! 5. A watchdog renews the hold. It stops when the round ends, even if the unlock fails.
//!
//! The lock needs timed mode: in asynchronous time a hold can expire at any moment.
//!
//! A hold survives the loss of at most `ttl - 2` renewals in a row. With the default `ttl` of 3, two lost renewals let it
//! expire while its holder works: `--loss 2` violates `mutual-exclusion`. The lock has no fencing.
//!
//! [`RedissonFairLock`]: https://github.com/redisson/redisson

mod client;
mod properties;
mod server;
mod watchdog;

use quorate::model::{Environment, Hints};

pub use client::{Client, Phase};
pub use server::{Hold, Server};
pub use watchdog::Watchdog;

quorate::protocol! {
    /// Fair lock, read-write lock and semaphore on one Redis.
    pub protocol FairLock;
    source "Redisson, RedissonFairLock and its watchdog";
    modelled "a queue whose places expire, notifications and polling, readers, permits, re-entrance, try_lock with a \
              waiting time, interrupts, a watchdog, calls that time out, requests that overtake each other";
    left_out "fencing and persistence, which redis-lock has; upgrades and downgrades; retries of a failed call";

    #[non_exhaustive]
    params {
        /// Number of clients.
        clients = 2 in 1..=5,
        /// How many of the clients only read. Readers share the lock with each other.
        readers = 0 in 0..=5,
        /// How many writers can hold the lock at once. More than 1 makes it a semaphore.
        permits = 1 in 1..=4,
        /// How often each client requests the lock.
        rounds = 1 in 1..=3,
        /// How many nested calls take the lock in each round.
        nesting = 1 in 1..=3,
        /// The waiting time of `try_lock` in ticks; with 0 a client waits indefinitely.
        wait = 0 in 0..=20,
        /// Whether a waiting caller can be interrupted at any moment.
        interrupts = false,
        /// The time to live of a hold in ticks. The watchdog renews it in every tick.
        ttl = 3 in 1..=20,
        /// The time to live of a place in the queue in ticks; with 0 places never expire.
        place_ttl = 2 in 0..=20,
        /// After how many ticks a waiter tries again; with 0 it relies on notifications.
        poll = 1 in 0..=20,
        /// After how many ticks without a reply a call fails.
        timeout = 1 in 1..=20,
    }

    /// Mistakes of the server's scripts or of the client library.
    #[non_exhaustive]
    deviations {
        /// A free lock is granted without checking the queue.
        SkipQueue breaks in_order,
        /// A waiter's attempts do not refresh its place.
        PlaceNotRefreshed breaks keeps_place,
        /// A client sleeps after it subscribes, without trying again.
        NoRecheck breaks lockout_free,
        /// A notification is ignored while an attempt is in flight.
        DropEarlyNotification breaks lockout_free,
        /// A reader also waits for the writers behind it.
        WaitForLaterWriters breaks lockout_free,
        /// A release deletes the whole key, including the holds of other clients.
        ReleaseAll breaks mutual_exclusion,
        /// The count of permits omits the client that requests one.
        ExtraPermit breaks mutual_exclusion,
        /// A holder that locks again is queued like any other client.
        NotReentrant breaks lockout_free,
        /// Holds are not counted, so the inner unlock frees the lock.
        NoHoldCount breaks mutual_exclusion,
        /// Each refusal restarts the waiting time of `try_lock`.
        WaitRestarts breaks bounded_wait,
        /// A grant starts the watchdog even if the caller has given up.
        LateWatchdog breaks no_orphan,
        /// An unlock that fails does not stop the watchdog.
        RenewAfterFailedUnlock breaks no_orphan,
        /// A watchdog that has failed stays registered, so the next lock gets none.
        StaleWatchdog breaks holder_renews,
    }

    require params.readers <= params.clients,
        "`readers` is {}, but must be at most `clients`, which is {}", params.readers, params.clients;

    /// The owner of a hold, a place or a subscription.
    #[derive(Copy)]
    struct Owner {
        /// The client.
        pub client: Id,
        /// Its round, from 1.
        pub round: usize,
    }

    /// A command or an atomic script.
    enum Request {
        /// Takes a hold, or else a place in the queue.
        Lock,
        /// Gives up one hold, or the place in the queue.
        Unlock,
        /// Subscribes to notifications.
        Subscribe,
        /// Restarts the time to live of a hold.
        Renew,
    }

    /// A reply or a notification.
    enum Reply {
        /// The client has one more hold.
        Granted,
        /// The client has a place in the queue.
        Queued,
        /// The unlock was executed.
        Unlocked,
        /// The subscription is active.
        Subscribed,
        /// The hold was renewed.
        Renewed,
        /// There is no hold to renew.
        NotHeld,
        /// A notification: the client can now enter.
        Available,
    }

    /// A message, with the round of the client.
    #[derive(Copy)]
    enum Msg {
        /// To the server.
        Request(usize, Request),
        /// To a client.
        Reply(usize, Reply),
    }

    /// The timers.
    #[derive(Copy)]
    enum Timer {
        /// The caller requests the lock.
        Lock,
        /// The caller releases one hold.
        Unlock,
        /// A waiter tries again.
        Poll,
        /// The waiting time of `try_lock` is over.
        WaitOver,
        /// A waiting caller is interrupted.
        Interrupt,
        /// A call times out.
        NoReply,
        /// A renewal is due.
        Renew,
        /// A hold expires.
        HoldExpires(Owner),
        /// A place in the queue expires.
        PlaceExpires(Owner),
    }

    role client: [Client; params.clients] from Client::default();
    role server: Server from Server::default();
    // A client saves its round, which stands for a random owner id.
    storage usize;
    tagged;
    asymmetric;
    properties properties::all();

    labels {
        message {
            Msg::Request(_, Request::Lock) => "lock, or join the queue",
            Msg::Request(_, Request::Unlock) => "unlock, or leave the queue",
            Msg::Request(_, Request::Subscribe) => "SUBSCRIBE",
            Msg::Request(_, Request::Renew) => "renew the lock",
            Msg::Reply(_, Reply::Available) => "PUBLISH: the lock is free",
            Msg::Reply(_, reply) => "{reply:?}",
        }
        timer {
            Timer::Lock => "calls lock()",
            Timer::Unlock => "calls unlock()",
            Timer::Poll => "tries again",
            Timer::WaitOver => "the waiting time of try_lock ends",
            Timer::Interrupt => "its thread is interrupted",
            Timer::NoReply => "its call times out",
            Timer::Renew => "the watchdog renews",
            Timer::HoldExpires(owner) => ("the lock of {:?} expires", owner.client),
            Timer::PlaceExpires(owner) => ("the place of {:?} in the queue expires", owner.client),
        }
        action { Timer::Lock | Timer::Unlock | Timer::Poll | Timer::Interrupt | Timer::Renew }
    }

    impl {
        fn step_note(&self, step: &quorate::model::Step<'_, Self::Actor>) -> Option<String> {
            match (step.before, step.after?) {
                (None, State::Client(_)) if self.params.readers > 0 => {
                    Some(if self.params.is_reader(step.node) { "reads" } else { "writes" }.to_owned())
                }
                (Some(State::Server(before)), State::Server(after))
                    if (&before.holds, &before.queue) != (&after.holds, &after.queue) =>
                {
                    let holders: Vec<_> = after.holds.iter().map(|hold| hold.owner.client).collect();
                    let queue: Vec<_> = after.queue.iter().map(|owner| owner.client).collect();
                    Some(format!("held by {holders:?}, queue {queue:?}"))
                }
                (Some(State::Client(before)), State::Client(after))
                    if before.phase != after.phase && after.phase == Phase::Working =>
                {
                    Some(match after.watchdog {
                        Watchdog::Running { .. } => "holds the lock".to_owned(),
                        _ => "holds the lock, with no watchdog".to_owned(),
                    })
                }
                _ => None,
            }
        }

        fn hints(params: &Self::Params, environment: &Environment) -> Hints {
            let is_one_turn_each = params.rounds == 1 && params.nesting == 1 && params.wait == 0 && !params.interrupts;
            let has_company = params.clients > 2 || params.readers > 0 || params.permits > 1;
            Hints::default()
                .violated_by_default(
                    "the check is untimed, so a hold can expire before its watchdog renews it",
                    Some("--timing '{mode=\"timed\",delay=0}'"),
                )
                .off_unless(params.readers > 1 || params.permits > 1, &["shared"], "-p permits=2")
                .off_unless(params.nesting > 1, &["reentered"], "-p nesting=2")
                .off_unless(params.wait > 0, &["bounded-wait"], "-p wait=2")
                .off_unless(params.wait > 0 || params.interrupts, &["gave-up"], "-p wait=2")
                .off_unless(
                    !is_one_turn_each || has_company || environment.has_faults(),
                    &["in-order", "holder-renews"],
                    "-p rounds=2",
                )
        }
    }
}

impl Params {
    fn is_reader(&self, client: Id) -> bool {
        usize::from(client) < self.readers
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<FairLock>;
