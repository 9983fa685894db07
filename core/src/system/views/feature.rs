//! What a system can have beyond actors on a reliable, unordered network.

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

            /// Its name in a sentence, and in the manual.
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
    AwaitedTimeouts: "a budget of timeouts",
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
    NoticedPartitions: "partitions with lost messages, connections, a budget of timeouts or timed mode",
    Assumptions: "assumptions",
    TimedNodeAssumptions: "assumptions about nodes in timed mode",
    WorldAssumptions: "assumptions that can read the messages in flight",
    RealNodes: "nodes that run production code",
    ManyNodes: "more than 64 nodes",
    NoActors: "models without actors",
}
