//! The progress line: updated in place on a terminal, printed periodically elsewhere.

mod forecast;
mod speed;

use std::io::Write;
use std::time::{Duration, Instant};

use quorate_core::engine::{Activity, Method, Phase, Stage, Statistics};
use quorate_core::exit::Exit;
use quorate_core::memory::Resident;

use self::forecast::{Forecast, forecast};
use self::speed::SpeedNote;
use crate::cli::{Session, Streams};
use crate::report::numbers::{bytes, count, counted};
use crate::report::{cut, width as width_of};
use crate::run::{Board, Claims, EventListener, Live, RunEvent};
use crate::text::visible::visible;

/// The interval between lines without a terminal.
const LINE_EVERY: Duration = Duration::from_secs(10);
/// How long a terminal shows one of several searches.
const TURN_SECONDS: u64 = 2;
/// How many open properties the line names.
const OPEN_NAMES_MAX: usize = 3;
/// A run that is shorter than this needs no line.
const SILENCE: Duration = Duration::from_millis(300);

/// Calls `run` with a listener that shows progress and notes, and passes the other updates to `print`.
pub(crate) fn shown<'w, T>(
    session: &Session<'_>,
    streams: &mut Streams<'w>,
    run: impl FnOnce(EventListener<'_>) -> T,
    mut print: impl FnMut(RunEvent<'_>, &Board<'_>, &mut Streams<'w>),
) -> T {
    let mut line = Line::new(session);
    let mut speed_note = SpeedNote::of_this_build();
    let result = run(&mut |update, board| {
        let is_cut = matches!(update, RunEvent::Ended(it) if matches!(it.exit(), Exit::Undecided | Exit::Interrupted));
        if let Some(note) = speed_note.take_if(|note| note.is_due(line.started.elapsed(), is_cut)) {
            line.clear(streams.err);
            streams.note(&note.to_string());
        }
        if !matches!(update, RunEvent::Tick) {
            line.clear(streams.err);
        }
        match update {
            RunEvent::Note(note) => streams.note(note),
            update => print(update, board, streams),
        }
        line.show(board, streams.err);
    });
    line.clear(streams.err);
    result
}

/// One line, in at most `width` columns; `None` if nothing runs. `turn` selects among searches that run side by side.
///
/// The tables of a search do not include the heap behind a model's states, so the memory is at least `grown_bytes`, the
/// growth of the process.
fn line(board: &Board<'_>, width: usize, seconds: u64, turn: u64, grown_bytes: u64) -> Option<String> {
    let (done, total) = board.counts();
    board.with_live(|live| {
        let (live, paused) = live.split_at(live.partition_point(|live| !live.is_paused));
        let first = live.first()?;
        let sum = |of: fn(&Live) -> u64| live.iter().map(of).sum::<u64>();
        let disk = match sum(|live| live.frontier.disk_bytes) {
            0 => String::new(),
            disk_bytes => format!(", {} on disk", bytes(disk_bytes)),
        };
        let distinct = count(sum(|live| live.statistics.distinct));
        let phase = first.phase.words();
        let memory = bytes(sum(|live| live.frontier.memory_bytes).max(grown_bytes));
        let numbers = match (first.activity(turn), first.phase) {
            (Some(activity), _) => format!("{}, {seconds} s", described(activity, first)),
            (None, Phase::Search) => {
                format!("{phase}: {distinct} distinct, {}/s, {}, {memory}{disk}", count(sum(rate)), position(first))
            }
            (None, Phase::MissedMessages) => format!("{phase}: {distinct} distinct, {}, {memory}", position(first)),
            (None, Phase::Liveness) if first.frontier.expanded > 0 => {
                let examined = count(first.frontier.expanded);
                format!("{distinct} distinct, {phase}: {examined} examined, {memory}{disk}, {seconds} s")
            }
            // These phases have no count that grows, so the time shows that the check is alive.
            (None, _) => format!("{distinct} distinct, {phase}, {memory}{disk}, {seconds} s"),
        };
        let numbers = if first.has_pile { format!("copies pile up; {numbers}") } else { numbers };
        let numbers = if live.len() == 1 { with_claims(&first.claims, numbers, width) } else { numbers };
        let numbers = match &first.partial {
            Some(partial) => with_partial(partial, numbers, width, turn),
            None => numbers,
        };
        let others = if live.len() > 1 { format!(" and {} more", live.len() - 1) } else { String::new() };
        let paused = if paused.is_empty() { String::new() } else { format!(", {} paused", paused.len()) };
        let counter = if total > 1 { format!("[{done}/{total}{paused}] ") } else { String::new() };
        let room = width.saturating_sub(counter.len() + numbers.len() + others.len() + 4);
        let name = match width_of(&first.name) {
            long if long > room && room < 8 => String::new(),
            _ => format!("{}{others}: ", cut(&first.name, room)),
        };
        Some(format!("{counter}{name}{numbers}").chars().take(width.saturating_sub(1)).collect())
    })
}

/// Puts what is proved and what is open before the numbers of a search. The names get at most half of the `width`.
fn with_claims(claims: &Claims, numbers: String, width: usize) -> String {
    let mut sentences = (1..=OPEN_NAMES_MAX).rev().filter_map(|names_max| claims.sentence(names_max));
    match sentences.find(|sentence| width_of(sentence) <= width / 2).or_else(|| claims.sentence(0)) {
        Some(sentence) => format!("{}; {numbers}", visible(&sentence)),
        None => numbers,
    }
}

/// Puts a partial result before the numbers of a search. If both do not fit the `width`, they take turns.
fn with_partial(partial: &str, numbers: String, width: usize, turn: u64) -> String {
    let both = format!("partial result: {}; {numbers}", visible(partial));
    if width_of(&both) < width || turn.is_multiple_of(2) { both } else { numbers }
}

fn described(Activity { method, stage, statistics, queued }: &Activity, live: &Live) -> String {
    let proving = Phase::Proving.words();
    let states = counted(statistics.distinct, "state");
    match stage {
        _ if *method == Method::Walks => format!("walking: {} steps", count(statistics.generated)),
        _ if *method == Method::Scenario => format!("scenario: {states}, {} to match", counted(*queued, "line")),
        Stage::Learning => format!("{proving}: learning the steps of nodes"),
        Stage::Searching => format!("{proving}: {states}, {} queued", count(*queued)),
        Stage::Verifying => format!("{proving}: {states}, verifying symmetry"),
        Stage::Liveness => {
            format!("{proving}: {states}, checking liveness: {}", counted(live.liveness_work, "step"))
        }
    }
}

/// The depth, how much of that level is done, and what is left.
fn position(live: &Live) -> String {
    let Statistics { depth, widths, .. } = &live.statistics;
    let width = widths.last().copied().unwrap_or_default().max(1);
    let outlook = match forecast(widths) {
        _ if live.queued == 0 && live.frontier.next == 0 && live.frontier.disk_bytes == 0 => String::new(),
        Forecast::Unknown => String::new(),
        Forecast::Growing(growth) => format!(", growing {growth:.2}x"),
        Forecast::Left(left) => {
            let seconds = (left + width.saturating_sub(live.frontier.expanded)).div_ceil(rate(live).max(1));
            match seconds {
                0..100 => format!(", about {seconds} s left"),
                100..6_000 => format!(", about {} min left", seconds.div_ceil(60)),
                _ => format!(", about {} h left", seconds.div_ceil(3_600)),
            }
        }
    };
    format!("depth {depth} ({}% of {}){outlook}", (100 * live.frontier.expanded / width).min(100), count(width))
}

/// States a second.
fn rate(live: &Live) -> u64 {
    (live.statistics.distinct + live.frontier.next) * 1_000_000 / live.statistics.elapsed_us.max(1)
}

/// Writes the line.
pub(crate) struct Line {
    live_width: Option<usize>,
    started: Instant,
    /// The memory of the process at that time.
    resident: Resident,
    last: Option<Instant>,
    /// Columns that the line takes on the screen.
    on_screen: usize,
}

impl Line {
    pub(crate) fn new(session: &Session<'_>) -> Self {
        Self {
            live_width: session.live_width,
            started: Instant::now(),
            resident: Resident::now(),
            last: None,
            on_screen: 0,
        }
    }

    fn show(&mut self, board: &Board<'_>, err: &mut dyn Write) {
        let at_start = self.resident;
        self.write(err, &|width, seconds, turn| line(board, width, seconds, turn, at_start.grown_bytes()));
    }

    /// Writes the line again if it is due. `text` gets the width, the seconds so far, and a number that changes from time to
    /// time. A failure to write it does not end the run.
    pub(crate) fn write(&mut self, err: &mut dyn Write, text: &dyn Fn(usize, u64, u64) -> Option<String>) {
        let since = self.last.unwrap_or(self.started).elapsed();
        let seconds = self.started.elapsed().as_secs();
        match self.live_width {
            Some(width) if self.started.elapsed() > SILENCE => {
                if let Some(line) = text(width, seconds, seconds / TURN_SECONDS) {
                    // Pad with spaces, because escape codes are stripped when colours are off.
                    let columns = width_of(&line);
                    let rest = " ".repeat(self.on_screen.saturating_sub(columns));
                    let _ = write!(err, "\r{line}{rest}").and_then(|()| err.flush());
                    self.on_screen = columns;
                }
            }
            None if since > LINE_EVERY => {
                if let Some(line) = text(240, seconds, seconds / LINE_EVERY.as_secs()) {
                    let _ = writeln!(err, "{line}").and_then(|()| err.flush());
                    self.last = Some(Instant::now());
                }
            }
            Some(_) | None => {}
        }
    }

    /// Takes the line off the screen, so that other text can be written.
    pub(crate) fn clear(&mut self, err: &mut dyn Write) {
        let columns = std::mem::take(&mut self.on_screen);
        if columns > 0 {
            let _ = write!(err, "\r{}\r", " ".repeat(columns)).and_then(|()| err.flush());
        }
    }
}

#[cfg(test)]
mod tests {
    use quorate_core::cluster::Instance;
    use quorate_core::engine::{Frontier, Progress};

    use super::*;
    use crate::run::Job;
    use crate::spec::Resolved;

    #[expect(clippy::disallowed_methods, reason = "nothing is searched: only the name is shown")]
    fn job(protocol: &str, name: &str) -> Job<'static> {
        let entries = crate::cli::CATALOGUE_OF_TESTS;
        let text = "protocol = \"counters\"\n[[check]]\nname = \"a\"\n";
        let manifest = crate::spec::parse(crate::spec::Source::file("a.toml", text), entries).unwrap();
        let mut check = manifest.checks.into_iter().next().unwrap();
        check.instance = Resolved::recorded(Instance { protocol: protocol.to_owned(), ..check.instance.to_instance() });
        check.name = name.to_owned();
        Job::of(check, entries[0])
    }

    fn reported(board: &Board<'_>, width: usize) -> String {
        line(board, width, 7, 0, 0).unwrap_or_default()
    }

    #[test]
    fn progress_line_says_that_copies_pile_up() {
        let jobs = [job("lock", "a")];
        let board = Board::new(&jobs, Default::default());
        let check = board.watch(0, None);
        assert!(!reported(&board, 80).contains("copies"));

        check.found_pile();
        assert!(reported(&board, 80).contains("copies pile up; searching"));
    }

    #[test]
    fn progress_line_sums_searches_and_fits_the_width() {
        let jobs = [job("paxos", "three acceptors"), job("raft", "two servers")];
        let board = Board::new(&jobs, Default::default());
        assert_eq!(reported(&board, 100), "");
        let first = board.watch(0, None);
        let statistics = Statistics {
            distinct: 1_500,
            depth: 9,
            widths: vec![800, 400, 200, 100, 50],
            elapsed_us: 500_000,
            ..Statistics::default()
        };
        let mut frontier = Frontier::default();
        (frontier.expanded, frontier.memory_bytes) = (10, 1 << 20);
        first.frontier(frontier);
        first.tick(&statistics, 200);
        let numbers = "searching: 1,500 distinct, 3,000/s, depth 9 (20% of 50), about 1 s left, 1.0 MiB";
        assert_eq!(reported(&board, 120), format!("[0/2] paxos: three acceptors: {numbers}"));
        assert_eq!(reported(&board, 104), format!("[0/2] paxos: three …: {numbers}"));
        assert_eq!(reported(&board, 91), format!("[0/2] {numbers}"));
        assert_eq!(reported(&board, 20).chars().count(), 19);
        assert!(line(&board, 120, 7, 0, 3 << 20).unwrap().ends_with("left, 3.0 MiB"));
        first.phase(Phase::Liveness);
        assert_eq!(
            reported(&board, 120),
            "[0/2] paxos: three acceptors: 1,500 distinct, checking liveness, 1.0 MiB, 7 s"
        );
        frontier.expanded = 600;
        first.frontier(frontier);
        assert!(reported(&board, 120).contains("1,500 distinct, checking liveness: 600 examined"));
        first.phase(Phase::Search);
        let second = board.watch(1, None);
        second.tick(&statistics, 1);
        assert!(
            reported(&board, 143)
                .starts_with("[0/2] paxos: three acceptors and 1 more: searching: 3,000 distinct, 6,000/s")
        );
        drop(first);
        assert!(reported(&board, 143).starts_with("[0/2] raft: two servers: searching: 1,500 distinct"));
    }

    #[test]
    fn the_line_says_what_is_proved_and_what_is_open() {
        let jobs = [job("paxos", "a crash")];
        let board = Board::new(&jobs, Default::default());
        let check = board.watch(0, None);
        let names = ["agreement", "validity", "terminates", "learnable"].map(str::to_owned);
        check.claims(names.to_vec());
        check.proved(&names[..1]);
        check.proved(&names[..2]);

        assert!(reported(&board, 160).contains("2 of 4 proved; open: terminates, learnable; searching"));
        assert!(reported(&board, 50).starts_with("2 of 4 proved; searching"));
    }

    #[test]
    fn searches_that_run_side_by_side_take_turns_with_their_stages() {
        let jobs = [job("raft", "five")];
        let board = Board::new(&jobs, Default::default());
        let check = board.watch(0, None);
        let statistics = Statistics { distinct: 20, generated: 90, ..Statistics::default() };
        for (method, stage) in
            [(Method::Reduced, Stage::Learning), (Method::Walks, Stage::Searching), (Method::Reduced, Stage::Verifying)]
        {
            check.activity(Activity { method, stage, statistics: statistics.clone(), queued: 0 });
        }
        assert_eq!(
            line(&board, 99, 70, 0, 0).unwrap(),
            "raft: five: trying a proof: 20 states, verifying symmetry, 70 s"
        );
        assert_eq!(line(&board, 99, 80, 1, 0).unwrap(), "raft: five: walking: 90 steps, 80 s");
    }

    #[test]
    fn walks_never_take_the_place_of_the_full_search() {
        let jobs = [job("raft", "five")];
        let board = Board::new(&jobs, Default::default());
        let check = board.watch(0, None);
        let statistics = Statistics { distinct: 20, generated: 90, depth: 3, ..Statistics::default() };
        check.tick(&statistics, 0);
        check.activity(Activity { method: Method::Walks, stage: Stage::Searching, statistics, queued: 0 });

        for turn in 0..2 {
            let line = line(&board, 99, 70, turn, 0).unwrap();
            assert!(line.contains("searching: 20 distinct") && line.contains("depth 3"), "{line}");
        }
    }

    #[test]
    fn the_liveness_of_a_reduction_counts_only_its_own_work() {
        let jobs = [job("raft", "five")];
        let board = Board::new(&jobs, Default::default());
        let check = board.watch(0, None);
        for (work, stage) in [(900, Stage::Searching), (20, Stage::Liveness), (3, Stage::Liveness)] {
            check.worked(work);
            check.activity(Activity { method: Method::Commuting, stage, statistics: Statistics::default(), queued: 0 });
        }
        assert!(reported(&board, 120).contains("checking liveness: 23 steps"));
    }

    #[test]
    fn a_shorter_line_covers_a_longer_one_without_escape_codes() {
        let jobs = [job("raft", "two servers")];
        let board = Board::new(&jobs, Default::default());
        let search = board.watch(0, None);
        let started = Instant::now() - 2 * SILENCE;
        let mut line = Line { live_width: Some(120), started, last: None, on_screen: 0, resident: Resident::now() };
        let mut screen = Vec::new();
        let statistics = |distinct| Statistics { distinct, ..Statistics::default() };
        search.tick(&statistics(1_000_000), 0);
        line.show(&board, &mut screen);
        search.tick(&statistics(1), 0);
        line.show(&board, &mut screen);
        line.clear(&mut screen);
        let screen = String::from_utf8(screen).unwrap();
        assert!(!screen.contains('\u{1b}'), "{screen:?}");
        // What a terminal shows in the end.
        let mut row = Vec::new();
        for written in screen.split('\r') {
            let written: Vec<char> = written.chars().collect();
            row.resize(written.len().max(row.len()), ' ');
            row[..written.len()].copy_from_slice(&written);
        }
        assert!(screen.contains("1,000,000 distinct") && row.iter().all(|letter| *letter == ' '), "{screen:?}");
    }
}
