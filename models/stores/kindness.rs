//! What the plain models lack, and the [ready-made roles](crate::role) have. A check of a role that serves one names these.

use quorate::__private::stores::{Kindness, Matters};

pub(crate) const FRESH_READS: Kindness =
    Kindness { premise: "no read of ZooKeeper is stale", ready_made: "ZooKeeper", matters: Matters::Always };

pub(crate) const PUNCTUAL_LEASES: Kindness =
    Kindness { premise: "each lease of etcd ends on time", ready_made: "Etcd", matters: Matters::WithClock };

pub(crate) const ONE_DUPLICATE: Kindness = Kindness {
    premise: "a queue repeats only one message, after its acknowledgement",
    ready_made: "Queue",
    matters: Matters::Always,
};

pub(crate) const ONE_SESSION: Kindness = Kindness {
    premise: "a request of a session is served before its client's next connection, or never",
    ready_made: "Sql",
    matters: Matters::WithLostConnections,
};

pub(crate) const ONE_PAGE: Kindness =
    Kindness { premise: "a list of a bucket is one snapshot", ready_made: "Bucket", matters: Matters::Always };

pub(crate) const NO_CONFLICTS: Kindness =
    Kindness { premise: "no write to a bucket fails with 409", ready_made: "Bucket", matters: Matters::Always };
