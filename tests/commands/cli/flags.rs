//! The names of options, and the short help.

use quorate::exit::Exit;

use super::Project;

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

#[test]
fn former_names_of_options_are_refused() {
    let project = Project::with_spec("flags-former", "[[check]]\nname = 'a'\n[[check]]\nname = 'b'\n");
    project.run(&words("check --output json=last.json"));
    project.run(&words("check turnstile --deviation let-all-in --output json=bug.json"));
    let cases = [
        ("check", "@ 1h", "--max-time", "--time"),
        ("simulate", "--walks 2 @ 1h", "--max-time", "--time"),
        ("variants", "turnstile @ 1h", "--max-time", "--time"),
        ("audit", "@ 1h", "--max-time", "--time"),
        ("check", "@ 1/2", "--share", "--partition"),
        ("simulate", "--walks 2 @ 1/2", "--share", "--partition"),
        ("check", "--share 1/2 @ last.json", "--balance-by", "--timings"),
        ("check", "@", "--rerun-handlers", "--audit"),
        ("trace convert", "bug.json --to code @ run.q1", "--save", "--out"),
        ("trace minimise", "bug.json @ short.json", "--save", "--out"),
    ];
    for (command, options, name, former) in cases {
        let [new, old] =
            [name, former].map(|name| project.run(&words(&format!("{command} {}", options.replace('@', name)))));
        assert_ne!(new.exit, Exit::Usage, "{command} {name}: {}", new.err);
        assert_eq!(old.exit, Exit::Usage, "{command} {former}");
    }
}

#[test]
fn a_misplaced_option_gets_an_error_about_itself() {
    let project = Project::with_spec("flags-misplaced", "[[check]]\nname = 'a'\n");
    for (line, advice) in [
        ("check turnstile --grow 5", "write `--grow=5`"),
        ("check --grow 5", "write `--grow=5`"),
        ("check --keep-going", "--keep-going is for a protocol without a spec"),
        ("check turnstile --name a --keep-going", "--keep-going is for a protocol without a spec"),
    ] {
        let ran = project.run(&words(line));
        assert!(ran.exit == Exit::Usage && ran.err.contains(advice), "{line}: {}", ran.err);
    }
}

#[test]
fn variables_have_the_names_of_options() {
    let project = Project::with_spec("flags-variables", "[[check]]\nname = 'a'\nparams = { clients = 1 }\n");
    for name in ["QUORATE_MAX_TIME", "QUORATE_TOTAL_TIME"] {
        let (valid, invalid) = (project.run_with(&[(name, "1h")], &[]), project.run_with(&[(name, "soon")], &[]));
        assert_eq!((valid.exit, &valid.err[..], invalid.exit), (Exit::Expected, "", Exit::Usage), "{name}");
    }
}

#[test]
fn short_help_of_check_fits_a_screen_and_names_real_options() {
    let project = Project::new("flags-help");
    let (short, long) = (project.run(&["check", "-h"]).out, project.run(&["check", "--help"]).out);
    assert!(short.lines().count() <= 24 && short.lines().all(|line| line.len() <= 80), "{short}");
    assert!(short.contains("Examples:\n  quorate check ") && long.contains("Examples:"), "{short}");
    assert!(long.lines().count() <= 140, "{long}");
    assert!(project.run(&["help", "check"]).out.contains("A neighbour of a check"));
    for flag in short.split([' ', ',', '`', '\n']).filter(|word| word.starts_with("--")) {
        assert!([' ', '\n', '['].iter().any(|end| long.contains(&format!(" {flag}{end}"))), "{flag}");
    }
}

#[test]
fn the_long_helps_of_check_begin_with_the_common_options() {
    let project = Project::new("flags-first");
    for words in [["check", "--help"], ["help", "check"]] {
        let help = project.run(&words).out;
        let (first, _) = help.split_once("Selecting checks:").unwrap();
        let flags = first.lines().filter(|line| line.starts_with("  -") || line.starts_with("      --"));
        let flags = Vec::from_iter(flags);

        assert!(flags[0].contains("--param") && flags.len() <= 14, "{first}");
        assert!(["--property", "--watch"].iter().all(|flag| flags.iter().any(|line| line.contains(flag))), "{first}");
    }
}
