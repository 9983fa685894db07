//! Checks the lock in `app.rs`, on a real connection of the crate `redis`.
mod app;

use quorate_tokio::redis::{self, Redis};
use quorate_tokio::{Clients, Cx, Nodes, Program, Property};

quorate::deviations! {
    enum Mistake {
        /// The release is a `GET`, and then a `DEL`.
        TwoSteps = "two-steps" breaks "lock-is-kept";
    }
}

struct Lock;

impl Program for Lock {
    const NAME: &str = "lock";
    type Params = Clients;
    type Deviation = Mistake;
    type Service = Redis;
    type Disk = ();
    type Shown = Option<String>; // The token of a client that works.

    fn roles(params: &Clients) -> Vec<(&'static str, usize)> {
        vec![("client", params.clients)]
    }

    async fn run(cx: Cx<Self>) {
        let (mut redis, token) = (redis::connect(&cx).await, cx.name());
        let Ok(true) = app::lock(&mut redis, token).await else { return };
        cx.show(Some(token.to_owned()));
        cx.event("work ends").await;
        cx.show(None);
        _ = match cx.has(Mistake::TwoSteps) {
            true => app::unlock_in_two_steps(&mut redis, token).await,
            false => app::unlock(&mut redis, token).await,
        };
    }

    fn properties() -> Vec<Property<Self>> {
        vec![Property::always("lock-is-kept", "Only expiry takes the lock from its owner.", |all: &Nodes<Self>| {
            let is_lost = |token| all.store().get("lock") != Some(token) && !all.store().has_expired("lock", token);
            all.shown().iter().flatten().find(|token| is_lost(token)).map(|token| format!("{token} lost the lock"))
        })]
    }
}

fn main() -> std::process::ExitCode {
    quorate::cli::main(&[quorate_tokio::entry::<Lock>()])
}
