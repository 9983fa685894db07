//! Runs small programs through the command line.

mod objects;
mod programs;
mod redis;

use quorate::cluster::Entry;

/// What a command has printed, and its exit code.
struct Report {
    code: u8,
    text: String,
}

impl Report {
    /// Runs `check` on the program. Arguments are separated by spaces.
    fn of(entry: &dyn Entry, args: &str) -> Self {
        let (mut out, mut err) = (Vec::new(), Vec::new());
        let args = ["check", entry.card().name].into_iter().chain(args.split_whitespace());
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
}
