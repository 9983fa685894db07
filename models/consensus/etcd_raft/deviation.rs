//! The mistakes that a check can switch on.

quorate::deviations! {
    /// Mistakes of a server. The first are those of [`EtcdRaft`](super::EtcdRaft), in the same order.
    #[non_exhaustive]
    pub enum Deviation {
        /// It votes for several candidates in one term.
        VoteMany = "vote-many" breaks "election-safety";
        /// It votes for a candidate whose log is behind its own.
        NoLogCheck = "no-log-check" breaks "leader-completeness";
        /// A leader commits an entry that one server has acknowledged.
        CommitWithoutQuorum = "commit-without-quorum" breaks "leader-completeness";
        /// A heartbeat carries the leader's commit index, even if the follower lacks these entries.
        HeartbeatCommitsAll = "heartbeat-commits-all" breaks "commit-in-log";
        /// A leader proposes a change of membership before it has applied the previous one.
        TwoChanges = "two-changes" breaks "one-change-at-a-time";
        /// A leader ignores a rejection, and never goes back to the entries that the follower lacks.
        RejectionIgnored = "rejection-ignored" breaks "catches-up";
    }
}
