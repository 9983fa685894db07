//! What does a system have beyond actors on a reliable, unordered network?
//!
//! A reduction is sound only for the kinds of step that its argument covers. So a system lists its features, and a
//! reduction declines the system unless it supports each of them. For example, a cluster on a FIFO network that can
//! lose a message has [`Feature::Fifo`] and [`Feature::Loss`] among its features.
//!
//! Some features are special cases or combinations of others, such as unlimited crashes. They are listed on their own
//! because a reduction may support only the plain case.

/// Defines [`Feature`] from one list, so that each feature has its words and is in [`Feature::ALL`].
macro_rules! features {
    ($($name:ident: $words:literal,)*) => {
        /// Something that changes the steps of a system. Each reduction says whether it supports it.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Feature {
            $(#[doc = $words] $name,)*
        }

        impl Feature {
            /// Every feature, in the order of the manual.
            pub const ALL: &[Self] = &[$(Self::$name),*];

            /// The feature's name in a sentence, and in the manual.
            pub const fn words(self) -> &'static str {
                match self {
                    $(Self::$name => $words,)*
                }
            }
        }
    };
}

features! {
    Timed: "timed mode",
    ImperfectClocks: "skewed or drifting clocks",
    Fifo: "the network `fifo`",
    Duplicating: "the network `duplicating`",
    Connections: "connections",
    ClosingConnections: "connections under faults",
    AwaitedTimeouts: "timeouts that wait for an answer, unless `timeouts` is unlimited",
    MixedOrder: "ordered beside unordered channels",
    Loss: "lost messages",
    Duplicates: "duplicates",
    Corruptions: "corruptions",
    Crashes: "crashes",
    UnlimitedCrashes: "unlimited crashes",
    CrashesAtOnce: "crashes with `at_once`",
    LossAtCrash: "crashes that lose the messages in flight",
    CrashesWithinSteps: "crashes within steps",
    CrashNotices: "lasting crashes with a perfect failure detector",
    DiskFaults: "faults of disks",
    Pauses: "pauses",
    LongestPause: "pauses with `longest`",
    EndlessPauses: "pauses that are unlimited, or do not end",
    Partitions: "partitions",
    EndlessPartitions: "partitions that are unlimited, or do not heal",
    NoticedPartitions: "partitions with lost messages, connections, timeouts that wait or timed mode",
    Assumptions: "assumptions",
    TimedNodeAssumptions: "assumptions about nodes in timed mode",
    WorldAssumptions: "assumptions that can read the messages in flight",
    UndeclaredReads: "an `ActorModel` without `reads_actors`",
    RealNodes: "nodes that run production code",
    ManyNodes: "more than 64 nodes",
    NoActors: "models without actors",
}
