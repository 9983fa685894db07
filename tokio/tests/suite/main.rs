//! Runs small programs through the command line.

mod objects;
mod polling;
mod programs;
mod races;
mod redis;
mod stores;

use std::sync::Once;

use quorate::cluster::Entry;

quorate::params! {
    struct Params {
        /// The index of the case.
        pub case: usize = 0, in 0..=99;
    }
}

/// What a command has printed, and its exit code.
struct Report {
    code: u8,
    text: String,
}

impl Report {
    /// Runs `check` on the program. Arguments are separated by spaces.
    fn of(entry: &dyn Entry, args: &str) -> Self {
        // As `cli::main` does. Reports get the line of a panic from this hook.
        static HOOK: Once = Once::new();
        HOOK.call_once(quorate_core::running::print_caught_panics_once);
        let (mut out, mut err) = (Vec::new(), Vec::new());
        let args = ["check", entry.card().name, "--allow=observed"].into_iter().chain(args.split_whitespace());
        let exit = quorate::cli::run(&[entry], args, &mut out, &mut err);
        let text = String::from_utf8_lossy(&[out, err].concat()).into_owned();
        println!("{text}");
        Self { code: exit as u8, text: text.split_whitespace().collect::<Vec<_>>().join(" ") }
    }

    #[track_caller]
    fn says(self, part: &str) -> Self {
        assert!(self.text.contains(part), "no `{part}` in the report");
        self
    }

    #[track_caller]
    fn passes(self) -> Self {
        assert_eq!(self.code, 0);
        self.says("every reachable state was seen")
    }

    /// The check fails, and no property holds.
    #[track_caller]
    fn fails(self, reason: &str) -> Self {
        assert_ne!(self.code, 0);
        assert!(!self.text.contains("always holds"), "a property holds");
        self.says(reason)
    }

    /// The check has hit a limit of the tool.
    #[track_caller]
    fn refuses(self, reason: &str) -> Self {
        assert_eq!(self.code, 2);
        self.says("cannot be checked").lacks("is violated").fails(reason)
    }

    #[track_caller]
    fn lacks(self, part: &str) -> Self {
        assert!(!self.text.contains(part), "`{part}` in the report");
        self
    }

    /// The report has one note, which starts with this phrase.
    #[track_caller]
    fn notes_only(self, phrase: &str) -> Self {
        assert_eq!(self.text.matches("note:").count(), 1);
        self.says(&format!("note: {phrase}"))
    }

    /// The lines "not explored" start with these phrases, and there are no others.
    #[track_caller]
    fn omits(self, phrases: &[&str]) -> Self {
        assert_eq!(self.text.matches("not explored:").count(), phrases.len());
        phrases.iter().fold(self, |report, phrase| report.says(&format!("not explored: {phrase}")))
    }

    #[track_caller]
    fn omits_on_linux(self, phrases: &[&str]) -> Self {
        if cfg!(target_os = "linux") { self.omits(phrases) } else { self.says("cannot see threads, random numbers") }
    }

    /// The report names a line of these tests that contains `code`.
    #[track_caller]
    fn points_at(self, code: &str) -> Self {
        let has_code = |place: &str| {
            let (file, rest) = place.split_once(':')?;
            let line: usize = rest.split(|char: char| !char.is_ascii_digit()).next()?.parse().ok()?;
            let source = std::fs::read_to_string(format!("tests/suite/{file}")).ok()?;
            // The expectation may be on the same line.
            Some(source.lines().nth(line - 1)?.split("points_at").next()?.contains(code))
        };
        assert!(self.text.split("tests/suite/").any(|place| has_code(place) == Some(true)), "no line with `{code}`");
        self
    }

    fn json(&self) -> serde_json::Value {
        let mut values = serde_json::Deserializer::from_str(&self.text).into_iter();
        values.next().and_then(Result::ok).expect("a report in JSON")
    }
}
