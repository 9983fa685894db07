//! The mistakes that a check can switch on.

quorate::deviations! {
    /// Mistakes of each role.
    pub enum Deviation {
        /// Both phases use quorums that are one acceptor too small.
        MinorityQuorum = "minority-quorum" breaks "agreement";
        /// Phase 1 uses a quorum that is one acceptor too small.
        MinorityQ1 = "minority-q1" breaks "agreement";
        /// Phase 2 uses a quorum that is one acceptor too small.
        MinorityQ2 = "minority-q2" breaks "agreement";
        /// The proposer counts promises, not the acceptors that gave them: a duplicate counts twice.
        CountDuplicates = "count-duplicates" breaks "agreement";
        /// The proposer counts promises for its older ballots, too.
        StalePromisesCounted = "stale-promises-counted" breaks "agreement";
        /// The proposer proposes its own value and ignores the reported votes.
        IgnoreAccepted = "ignore-accepted" breaks "agreement";
        /// The proposer takes the value of the earliest vote reported, not of the latest.
        PickLowest = "pick-lowest" breaks "agreement";
        /// The proposer takes the value of the first vote that it finds.
        PickAny = "pick-any" breaks "agreement";
        /// The proposer takes the value that is reported most often.
        MajorityValue = "majority-value" breaks "agreement";
        /// The proposer does not save its round: after a restart it uses the same ballots again.
        ProposerRestartSameBallot = "proposer-restart-same-ballot" breaks "one-value-per-ballot";
        /// Ballots do not name their proposer: several proposers use the same ones. At most one of them gets a quorum,
        /// as long as an acceptor promises a ballot only once, and only to the proposer that asked, and any two quorums
        /// of phase 1 intersect.
        DupBallots = "dup-ballots" breaks "one-value-per-ballot";
        /// The proposer tries once and gives up when its timer fires or it restarts.
        NoRetry = "no-retry" breaks "terminates";
        /// The acceptor promises without remembering it.
        PromiseNotRecorded = "promise-not-recorded" breaks "agreement";
        /// The promise does not report the acceptor's vote.
        PromiseOmitsValue = "promise-omits-value" breaks "agreement";
        /// An acceptor that has not voted reports its empty record as a vote.
        BlankVote = "blank-vote" breaks "validity";
        /// The acceptor promises the same ballot again. A second promise says nothing new while ballots are unique.
        PromiseGeq = "promise-geq" harmless;
        /// The acceptor sends its promise to every proposer. Only the owner of the ballot can use it.
        PromiseToAll = "promise-to-all" harmless;
        /// The acceptor votes in any ballot.
        AcceptNoCheck = "accept-no-check" breaks "agreement";
        /// The acceptor votes in any ballot later than its last vote, regardless of its promise.
        AcceptGtAcceptedOnly = "accept-gt-accepted-only" breaks "agreement";
        /// Voting in a ballot does not promise it: an acceptor may vote in an earlier one afterwards.
        AcceptNoBump = "accept-no-bump" breaks "agreement";
        /// The acceptor does not save what it promised.
        ForgetPromise = "forget-promise" breaks "agreement";
        /// The acceptor does not save what it voted for.
        ForgetAccepted = "forget-accepted" breaks "agreement";
        /// The acceptor saves nothing.
        ForgetAll = "forget-all" breaks "agreement";
        /// The learner counts the votes for a value over all ballots.
        LearnerAnyBallot = "learner-any-ballot" breaks "learner-consistency";
        /// The learner keeps the votes of one ballot at a time: the ballot of the last vote received.
        LearnerOneBallot = "learner-one-ballot" breaks "learnable";
    }
}
