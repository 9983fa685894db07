//! Commits to a table on an object store: does each batch enter the table once, and does the table stay readable?
//!
//! A table is a *manifest* that lists data files. A writer uploads a file, reads the manifest, and writes a longer one
//! under the condition that no other writer has. If it loses, it reads and tries again.
//!
//! The hard part is a write without a clear answer. `PUT head = "a"` times out and is sent again. The second copy fails
//! with 412, because the first has succeeded. A writer that takes this for a conflict adds `a` twice, or deletes the
//! file that the table now lists. So a writer has three rules:
//!
//! 1. After any answer but a success it reads the manifest, and looks for its *commit id*. Here that is the letter of
//!    its data file.
//! 2. It deletes its file only if the table has moved on without it. Until then its write can still arrive.
//! 3. If old versions are deleted, their names are free again, and a late write to one succeeds. So the collector
//!    raises a *boundary* first, and a writer trusts only versions above it.
//!
//! **Source.** [Iceberg's specification](https://iceberg.apache.org/spec/), "Optimistic Concurrency" and "Commit
//! Conflict Resolution and Retry", and `BaseMetastoreOperations.java` for rules 1 and 2. [SlateDB], RFC 26, for rule 3.
//! The store is [`quorate_stores::objects`].
//!
//! [SlateDB]: https://github.com/slatedb/slatedb/blob/main/rfcs/0026-garbage-collector-boundary.md

use quorate::Id;
use quorate::model::{Environment, Hints};
use quorate::system::Evidence;
use quorate_stores::objects::{Answer, Ask, Bucket, Condition, Fault, Reply, Request};

quorate::protocol! {
    /// Table commits by conditional write.
    pub(crate) protocol TableCommit;
    source "Apache Iceberg's specification, https://iceberg.apache.org/spec/; RFC 26 of SlateDB; Amazon S3's conditional \
            writes, https://docs.aws.amazon.com/AmazonS3/latest/userguide/conditional-writes.html";
    modelled "appends by several writers, to one object with If-Match or to numbered versions with If-None-Match; \
              retries, timeouts, errors of the store, commit ids, the deletion of unused files and of old versions";
    left_out "the upload of data files, which exist from the start; commits that remove files; timeouts and errors of \
              other requests than the commit, which a client simply repeats";

    params {
        /// Number of writers.
        writers = 2 in 1..=4,
        /// Number of batches, which are dealt to the writers in turn.
        batches = 2 in 1..=6,
        /// How the store holds the manifest.
        layout = Layout::Head,
        /// How often a writer tries to commit a batch; 0 for no limit.
        attempts = 2 in 0..=4,
        /// How often each writer stops waiting for the answer to a commit.
        timeouts = 1 in 0..=3,
        /// How many commits the store answers with 409 or 500.
        errors = 0 in 0..=3,
        /// Whether the HTTP client repeats a commit after a timeout or a 500, unseen by the writer.
        resends = false,
        /// Whether old versions are deleted. Needs `layout=versions`.
        collects = false,
    }
    enum Layout {
        /// The object `head`, replaced with `If-Match`.
        Head,
        /// An object for each version, created with `If-None-Match`. The greatest is the table.
        Versions,
    }
    require !params.collects || params.layout == Layout::Versions, "`collects` needs `layout=versions`";

    deviations {
        /// A writer replaces the manifest without a condition.
        NoCondition breaks no_lost_commit,
        /// A writer does not look for its commit id before it tries again.
        NoCommitId breaks at_most_once,
        /// A writer looks for its commit id only in the latest commit.
        LatestOnly breaks at_most_once,
        /// A writer takes a timeout or a 500 for a failure, and deletes its file.
        CleanAfterError breaks readable,
        /// A writer deletes its file if the table lacks it, although its commit may still arrive.
        CleanIfAbsent breaks readable,
        /// A writer deletes its file after its last conflict, and does not look for its commit id first.
        CleanAfterConflict breaks readable,
        /// A writer does not compare its version with the boundary of the collector.
        NoBoundary breaks no_lost_commit,
        /// After a conflict a writer repeats the same request, and does not read the table again.
        RetryUnchanged breaks finishes,
    }

    enum Msg { Request(Request<String>), Answer(Answer<String>) }
    enum Timer { NoAnswer, Collect }
    /// The fate of a commit that the store has received.
    struct Choice { writer: Id, request: Request<String>, fault: Option<Fault> }
    /// What a writer reports for a batch.
    enum Outcome {
        /// The store has confirmed the commit.
        Committed,
        /// The writer has found its commit id in the table.
        Recognised,
        /// The batch is not in the table and never will be. Its file is deleted.
        Failed,
        /// The commit may still arrive. The file stays.
        Unknown,
    }
    /// What a writer waits for.
    enum Phase {
        #[default]
        Idle,
        Listing,
        Reading,
        /// The boundary, for a manifest that it has read or written.
        Validating { manifest: String, is_own: bool },
        Committing(Ask<String>),
    }

    role store: Store { saved bucket: Bucket<String> = first_bucket(params), saved errors: usize = params.errors }
    role writer: [Writer; params.writers] {
        phase: Phase,
        attempt: usize,
        /// The version on which its latest commit builds.
        base: usize,
        timeouts: usize = params.timeouts,
        /// The id of its latest request.
        saved call: u8,
        /// The batches that are left, the next one first.
        saved left: String = batches(params).skip(index).step_by(params.writers).collect(),
        saved outcomes: Vec<(char, Outcome)>,
    }

    /// A batch that was reported as committed is in the table.
    always no_lost_commit(store, writer) -> Option<Evidence> {
        let table = table(&store.bucket);
        let mut outcomes = writer.iter().flat_map(|w| w.outcomes.iter().map(move |outcome| (w.id(), outcome)));
        let (id, (batch, _)) = outcomes.find(|(_, (batch, outcome))| outcome.is_success() && !table.contains(*batch))?;
        Some(Evidence::new(format!("{id:?} has committed {batch}, and the table is {table:?}")))
    }
    /// No batch is in the table twice.
    always at_most_once(store) -> Option<Evidence> {
        let table = table(&store.bucket);
        let batch = table.chars().find(|batch| table.matches(*batch).count() > 1)?;
        Some(Evidence::new(format!("the table {table:?} has {batch} twice")))
    }
    /// Every file that the table lists exists.
    always readable(store) -> Option<Evidence> {
        let table = table(&store.bucket);
        let batch = table.chars().find(|batch| store.bucket.get(&data_key(*batch)).is_none())?;
        Some(Evidence::new(format!("the table {table:?} lists {}, which is deleted", data_key(batch))))
    }
    /// Every writer that is up reports an outcome for each of its batches.
    eventually_always finishes(writer) { writer.iter().all(|w| !w.is_up() || w.left.is_empty()) }
    /// Every batch is reported as committed.
    sometimes all_committed(writer) {
        writer.iter().all(|w| w.left.is_empty() && w.outcomes.iter().all(|(_, outcome)| outcome.is_success()))
    }
    /// A writer finds its own commit after an answer that was no success.
    sometimes recognised(writer) { writer.iter().flat_map(|w| &w.outcomes).any(|(_, o)| *o == Outcome::Recognised) }
    /// A writer gives up a batch, and deletes its file.
    sometimes cleaned(writer) { writer.iter().flat_map(|w| &w.outcomes).any(|(_, o)| *o == Outcome::Failed) }

    labels {
        message {
            Msg::Request(request) => "{request}",
            Msg::Answer(answer) => "{answer}",
        }
        timer {
            Timer::NoAnswer => "the commit times out",
            Timer::Collect => "collects the oldest version",
        }
        action { Timer::Collect }
        choice {
            Choice { writer, fault: None, .. } => "executes the commit of {writer:?}",
            Choice { writer, fault: Some(fault), .. } => "commit of {writer:?} {fault}",
        }
        note {
            (State::Store(before), State::Store(after)) => Some(after.bucket.changes_since(&before.bucket)),
            (State::Writer(before), State::Writer(after)) => Some(after.news_since(before)),
        }
    }

    impl {
        /// The versions of a table fit into one page of a list.
        fn assumes_kind_stores(&self) -> bool {
            true
        }

        fn hints(_: &Self::Params, _: &Environment) -> Hints {
            Hints::default().progress_assumes(
                "finishes",
                "each writer makes finitely many commits",
                "",
            )
        }
    }
}

const HEAD: &str = "head";
const VERSIONS: &str = "v/";
/// The greatest version that the collector may have deleted. It is missing until then.
const BOUNDARY: &str = "boundary";

fn batches(params: &Params) -> impl Iterator<Item = char> + use<> {
    ('a'..).take(params.batches)
}

fn data_key(batch: char) -> String {
    format!("data/{batch}")
}

/// A manifest is the letters of its batches, so its length is its version.
fn version_key(version: usize) -> String {
    format!("{VERSIONS}{version:02}")
}

fn first_bucket(params: &Params) -> Bucket<String> {
    let manifest = if params.layout == Layout::Head { HEAD.to_owned() } else { version_key(0) };
    let bucket = Bucket::default().with(manifest, String::new());
    batches(params).fold(bucket, |bucket, batch| bucket.with(data_key(batch), "rows".to_owned()))
}

/// The manifest that a reader gets.
fn table(bucket: &Bucket<String>) -> &str {
    bucket.get(HEAD).or_else(|| Some(bucket.under(VERSIONS).next_back()?.1)).map_or("", String::as_str)
}

fn boundary(content: &str) -> Option<usize> {
    content.parse().ok()
}

impl Outcome {
    fn is_success(self) -> bool {
        matches!(self, Self::Committed | Self::Recognised)
    }
}

impl Role for Store {
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let (Msg::Request(request), writer) = (msg, cx.sender()) else { return };
        if self.errors == 0 || !matches!(request.ask, Ask::Put { .. }) {
            return self.on_choice(Choice { writer, request, fault: None }, cx);
        }
        let faults = self.bucket.faults(&request.ask).into_iter().map(Some).chain([None]);
        let key = format!("{} {}", usize::from(writer), request.call);
        cx.choose_for(&key, faults.map(|fault| Choice { writer, request: request.clone(), fault }));
    }

    fn on_choice(&mut self, Choice { writer, request, fault }: Choice, cx: &mut Cx) {
        let reply = match fault.filter(|_| self.errors > 0) {
            None => self.bucket.apply(&request.ask),
            Some(fault) => {
                self.errors -= 1;
                self.bucket.fail(&request.ask, fault)
            }
        };
        cx.send(writer, Msg::Answer(request.answer(reply)));
        self.schedule_collection(cx);
    }

    /// The collector's two writes are one step here. A boundary that rises earlier only causes more reads.
    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        let Some(oldest) = self.bucket.under(VERSIONS).next().map(|(_, manifest)| manifest.len()) else { return };
        let raised = self.bucket.get(BOUNDARY).and_then(|content| boundary(content)).unwrap_or(0).max(oldest);
        self.bucket.apply(&Ask::put(BOUNDARY, raised.to_string(), Condition::Always));
        self.bucket.apply(&Ask::delete(version_key(oldest)));
        self.schedule_collection(cx);
    }
}

impl Store {
    fn schedule_collection(&self, cx: &mut Cx) {
        if cx.params.collects && self.bucket.under(VERSIONS).count() > 1 {
            cx.set_timer(Timer::Collect);
        }
    }
}

impl Role for Writer {
    fn on_start(&mut self, cx: &mut Cx) {
        if !self.left.is_empty() {
            self.read(cx);
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Answer(Answer { call, reply, .. }) = msg else { return };
        if call != self.call {
            return;
        }
        match (self.phase.clone(), reply) {
            (Phase::Idle, _) => {}
            (Phase::Listing, Reply::Listed(mut versions)) => match versions.pop() {
                Some((latest, _)) => self.ask(Phase::Reading, Ask::Get(latest), cx),
                None => self.read(cx),
            },
            (Phase::Reading, Reply::Object { content, tag }) if cx.params.layout == Layout::Head => {
                self.decide(&content, Condition::IfMatch(tag), cx);
            }
            (Phase::Reading, Reply::Object { content, .. }) => self.validate(content, false, cx),
            (Phase::Validating { manifest, .. }, Reply::Object { content, .. })
                if boundary(&content) >= Some(manifest.len()) =>
            {
                self.read(cx);
            }
            (Phase::Validating { manifest, is_own }, _) => self.trust(&manifest, is_own, cx),
            (Phase::Committing(ask), reply) => self.on_commit_answer(ask, &reply, cx),
            // The version was collected after the list.
            (Phase::Listing | Phase::Reading, _) => self.read(cx),
        }
    }

    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        let Phase::Committing(ask) = self.phase.clone() else { return };
        self.timeouts -= 1;
        self.on_commit_answer(ask, &Reply::InternalError, cx);
    }
}

impl Writer {
    fn ask(&mut self, phase: Phase, ask: Ask<String>, cx: &mut Cx) {
        (self.phase, self.call) = (phase, self.call + 1);
        cx.send(cx.store, Msg::Request(Request::new(self.call, ask)));
    }

    fn read(&mut self, cx: &mut Cx) {
        match cx.params.layout {
            Layout::Head => self.ask(Phase::Reading, Ask::Get(HEAD.to_owned()), cx),
            Layout::Versions => self.ask(Phase::Listing, Ask::List(VERSIONS.to_owned()), cx),
        }
    }

    /// Rule 3. It covers reads too: a late write can put another manifest under the name of a collected one.
    fn validate(&mut self, manifest: String, is_own: bool, cx: &mut Cx) {
        match cx.params.collects && !cx.has(Deviation::NoBoundary) {
            true => self.ask(Phase::Validating { manifest, is_own }, Ask::Get(BOUNDARY.to_owned()), cx),
            false => self.trust(&manifest, is_own, cx),
        }
    }

    fn trust(&mut self, manifest: &str, is_own: bool, cx: &mut Cx) {
        if is_own { self.finish(Outcome::Committed, cx) } else { self.decide(manifest, Condition::IfNoneMatch, cx) }
    }

    fn is_last_attempt(&self, cx: &Cx) -> bool {
        cx.params.attempts > 0 && self.attempt == cx.params.attempts
    }

    /// Rules 1 and 2, for the manifest that the writer has read.
    fn decide(&mut self, manifest: &str, condition: Condition<String>, cx: &mut Cx) {
        let Some(batch) = self.left.chars().next() else { return };
        let is_in = if cx.has(Deviation::LatestOnly) { manifest.ends_with(batch) } else { manifest.contains(batch) };
        if is_in && !cx.has(Deviation::NoCommitId) {
            return self.finish(Outcome::Recognised, cx);
        }
        if self.is_last_attempt(cx) {
            let is_final = !is_in && (manifest.len() > self.base || cx.has(Deviation::CleanIfAbsent));
            return self.finish(if is_final { Outcome::Failed } else { Outcome::Unknown }, cx);
        }
        (self.base, self.attempt) = (manifest.len(), (self.attempt + 1).min(cx.params.attempts));
        let key = if cx.params.layout == Layout::Head { HEAD.to_owned() } else { version_key(self.base + 1) };
        let condition = if cx.has(Deviation::NoCondition) { Condition::Always } else { condition };
        self.commit(Ask::put(key, format!("{manifest}{batch}"), condition), cx);
    }

    fn commit(&mut self, ask: Ask<String>, cx: &mut Cx) {
        self.ask(Phase::Committing(ask.clone()), ask, cx);
        if self.timeouts > 0 {
            cx.set_timer(Timer::NoAnswer);
        }
    }

    fn on_commit_answer(&mut self, ask: Ask<String>, reply: &Reply<String>, cx: &mut Cx) {
        cx.cancel_timer(Timer::NoAnswer);
        match (reply, ask) {
            (Reply::Stored(_), Ask::Put { content, .. }) => self.validate(content, true, cx),
            (Reply::InternalError, ask) if cx.params.resends => self.commit(ask, cx),
            (Reply::InternalError, _) if cx.has(Deviation::CleanAfterError) => self.finish(Outcome::Failed, cx),
            (Reply::PreconditionFailed, _) if self.is_last_attempt(cx) && cx.has(Deviation::CleanAfterConflict) => {
                self.finish(Outcome::Failed, cx);
            }
            (Reply::PreconditionFailed, ask) if cx.has(Deviation::RetryUnchanged) => {
                cx.send(cx.store, Msg::Request(Request::new(self.call, ask)));
            }
            _ => self.read(cx),
        }
    }

    fn finish(&mut self, outcome: Outcome, cx: &mut Cx) {
        let batch = self.left.remove(0);
        self.outcomes.push((batch, outcome));
        (self.phase, self.attempt, self.base) = (Phase::Idle, 0, 0);
        if outcome == Outcome::Failed {
            self.ask(Phase::Idle, Ask::delete(data_key(batch)), cx);
        }
        self.on_start(cx);
    }

    fn news_since(&self, before: &Self) -> String {
        match self.outcomes.get(before.outcomes.len()) {
            Some((batch, Outcome::Committed)) => format!("{batch} is committed"),
            Some((batch, Outcome::Recognised)) => format!("finds {batch} in the table"),
            Some((batch, Outcome::Failed)) => format!("gives up {batch}"),
            Some((batch, Outcome::Unknown)) => format!("the fate of {batch} is unknown"),
            None => String::new(),
        }
    }
}
