//! What the usual client of each store does with its default settings. Each row was read in the source of that client.
//!
//! | store | Python | Rust |
//! |---|---|---|
//! | Redis | redis-py 8, from `Redis(host=)` | `redis` 1.8, with a multiplexed connection |
//! | PostgreSQL | psycopg 3 | `tokio-postgres` 0.7, `sqlx` 0.9 |
//! | etcd | python-etcd3 0.12 | `etcd-client` 0.21 |
//! | ZooKeeper | kazoo 2.11 | `zookeeper-client` 0.11 |
//! | the queue, the object store | boto3, in its mode `standard` | `aws-sdk-sqs`, `aws-sdk-s3` |

use super::Setting;

/// One client library.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Client {
    /// How often it repeats a call whose connection is lost, or that has timed out.
    pub(crate) retries: u8,
    /// The longest pause before the first repeat. Each further one is twice as long, up to the second number.
    backoff_ms: (u32, u32),
    /// How long it waits for an answer that the server does not hold back on purpose.
    pub(crate) timeout_ms: Option<u32>,
    pub(crate) abandoning: Abandoning,
}

/// What a client does with a call for which its caller no longer waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) enum Abandoning {
    /// It closes the connection, which ends the session.
    Closes,
    /// It keeps the session, and sends the next call when the abandoned one has ended.
    Waits,
    /// It also asks the server to cancel the call.
    Cancels,
}

const PLAIN: Client = Client { retries: 0, backoff_ms: (0, 0), timeout_ms: None, abandoning: Abandoning::Closes };

pub(crate) const REDIS_RS: Client = Client { timeout_ms: Some(500), abandoning: Abandoning::Waits, ..PLAIN };
pub(crate) const TOKIO_POSTGRES: Client = Client { abandoning: Abandoning::Waits, ..PLAIN };
pub(crate) const ETCD_CLIENT: Client = PLAIN;
pub(crate) const ZOOKEEPER_CLIENT: Client = Client { abandoning: Abandoning::Waits, ..PLAIN };
/// The first pause is that after throttling. Other errors have a shorter one.
pub(crate) const AWS_SDK_S3: Client = Client { retries: 2, backoff_ms: (1000, 20_000), ..PLAIN };
pub(crate) const AWS_SDK_SQS: Client = Client { timeout_ms: Some(900_000), ..AWS_SDK_S3 };

#[cfg(feature = "python")]
pub(crate) mod python {
    use super::{AWS_SDK_S3, Abandoning, Client, PLAIN};

    pub(crate) const REDIS_PY: Client = Client { retries: 10, backoff_ms: (20, 1000), timeout_ms: Some(5000), ..PLAIN };
    pub(crate) const PSYCOPG: Client = Client { abandoning: Abandoning::Cancels, ..PLAIN };
    pub(crate) const PYTHON_ETCD3: Client = PLAIN;
    pub(crate) const KAZOO: Client = Client { abandoning: Abandoning::Waits, ..PLAIN };
    pub(crate) const BOTO3: Client = Client { timeout_ms: Some(60_000), ..AWS_SDK_S3 };
}

/// How often the calls of one node to a store can time out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Timeouts {
    /// Once for each pause of the store that can last so long.
    InPauses(u8),
    /// The network alone can be so slow.
    Always,
}

impl Client {
    /// The longest pause after `count` repeats.
    pub(crate) fn pause_ms(&self, count: u8, setting: &Setting) -> u32 {
        let (first_ms, longest_ms) = self.backoff_ms;
        let after = |count: u8| first_ms.saturating_mul(2_u32.saturating_pow(count.into())).min(longest_ms);

        // The attempts that a server refuses while it is down are left out, so the first pause has their time.
        if count == 0 && setting.may_crash { (0..self.retries).map(after).sum() } else { after(count) }
    }

    pub(crate) fn timeouts(&self, is_store_paused: bool, setting: &Setting) -> Timeouts {
        let Some(timeout_ms) = self.timeout_ms else { return Timeouts::InPauses(0) };
        let round_trip_ms = setting.delay_ms.map_or(0, |delay_ms| delay_ms.saturating_mul(2));
        if round_trip_ms >= timeout_ms || setting.is_timed && setting.delay_ms.is_none() {
            return Timeouts::Always;
        }

        let is_long = setting.pauses.longest_ms.is_none_or(|ms| ms.saturating_add(round_trip_ms) >= timeout_ms);
        Timeouts::InPauses(if is_store_paused && is_long { setting.pauses.count } else { 0 })
    }
}
