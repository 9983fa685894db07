//! Outputs fail independently and never destroy existing files.

use std::io;

use super::*;

#[test]
fn a_missing_folder_of_an_output_is_made() {
    let project = Project::new(GREEN);
    let ran = project.run(&["check", "--output", "junit=out/of/reach/report.xml", "--stats", "json=new/stats.json"]);
    assert_eq!(ran.exit, Exit::Expected, "{}", ran.err);
    assert!(project.read("out/of/reach/report.xml").contains("</testsuites>"));
    assert!(project.read("new/stats.json").contains("distinct"));
}

#[test]
fn two_outputs_to_one_file_are_refused_before_the_run() {
    let project = Project::new(GREEN);
    project.write("kept.json", "old");
    for (one, other) in [("json=kept.json", "sarif=./kept.json"), ("text=kept.json", "text=specs/../kept.json")] {
        let ran = project.run(&["check", "--output", one, "--output", other]);
        assert_eq!((ran.exit, &ran.out[..]), (Exit::Usage, ""));
        assert!(ran.err.contains("go to the same file"), "{}", ran.err);
        assert_eq!(project.read("kept.json"), "old");
    }
    let ran = project.run(&["check", "--output", "json=kept.json", "--stats", "json=kept.json"]);
    assert_eq!(ran.exit, Exit::Usage, "{}", ran.err);
}

#[test]
fn output_that_overwrites_an_input_is_rejected_early() {
    let project = Project::new(GREEN);
    project.write("quorate.toml", "");
    let manifest = project.read("specs/counters.toml");
    #[cfg(unix)]
    std::os::unix::fs::symlink("specs/counters.toml", project.path("link")).unwrap();
    for file in ["specs/counters.toml", "quorate.toml", "link"] {
        let ran = project.run(&["check", "--output", &format!("json={file}")]);
        assert_eq!((ran.exit, &ran.out[..]), (Exit::Usage, ""), "{file}");
        assert!(ran.err.contains("would overwrite"), "{}", ran.err);
    }
    assert_eq!(project.read("specs/counters.toml"), manifest);
}

/// Writing to `/dev/full` fails as on a full disk.
#[cfg(target_os = "linux")]
#[test]
fn an_output_that_fails_does_not_take_the_others_with_it() {
    let all = [
        "check",
        "--output",
        "json=/dev/full",
        "--output",
        "junit=report.xml",
        "--output",
        "text=text",
        "--trace-dir",
        "t",
    ];
    let project = Project::new(RED);
    let ran = project.run(&all);
    assert_eq!(ran.exit, Exit::Differs, "the verdict decides: {}", ran.err);
    assert!(ran.err.contains("cannot write /dev/full"), "{}", ran.err);
    assert!(project.read("report.xml").contains("</testsuites>") && project.read("text").contains("1 check"));
    assert!(project.path("t/counters.red.within-limit.json").exists());
    let ran = Project::new(GREEN).run(&all);
    assert_eq!(ran.exit, Exit::Usage, "a run without its report is not green");
}

/// A pipe whose reader exits after the first line.
struct Head(usize);

impl io::Write for Head {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0 = self.0.checked_sub(1).ok_or(io::ErrorKind::BrokenPipe)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[test]
fn files_are_written_after_stdout_closes() {
    let two = format!("{GREEN}{RED}");
    for (checks, exit) in [(GREEN, Exit::Expected), (&two, Exit::Differs)] {
        let project = Project::new(checks);
        let session = Session { folder: project.path("."), ..Session::new(CATALOGUE) };
        let mut err = Vec::new();
        let args = ["check", "--output", "json=report.json"];
        assert_eq!(session.run(args, &mut Head(1), &mut err), exit);
        assert_eq!(String::from_utf8(err).unwrap(), "");
        assert!(project.read("report.json").contains("quorate-report"));
    }
}

#[test]
fn a_report_replaces_the_old_one_in_one_step() {
    let project = Project::new(GREEN);
    project.write("report.json", "old");
    let mut old = std::fs::File::open(project.path("report.json")).unwrap();
    assert_eq!(project.run(&["check", "--output", "json=report.json"]).exit, Exit::Expected);
    let mut text = String::new();
    io::Read::read_to_string(&mut old, &mut text).unwrap();
    assert_eq!(text, "old", "the old file was not overwritten");
    assert!(project.read("report.json").ends_with("}\n"));
}

#[test]
fn standard_output_has_names() {
    let project = Project::new(GREEN);
    for output in ["json=-", "json=/dev/stdout", "JSON"] {
        let ran = project.run(&["check", "--output", output]);
        assert!(ran.out.starts_with('{') && ran.out.ends_with("}\n") && ran.err.contains("1 check"), "{output}");
    }
}

#[test]
fn lines_are_written_as_checks_end() {
    let project = Project::new(&format!("{GREEN}{RED}"));
    project.write("report.jsonl", "old\n");
    assert_eq!(project.run(&["check", "--output", "jsonl=report.jsonl"]).exit, Exit::Differs);
    let lines = project.read("report.jsonl");
    assert_eq!(lines.lines().count(), 3, "{lines}");
    assert!(lines.lines().all(|line| line.starts_with('{') && line.ends_with('}')));
}

/// The search stops after some hundred states. Explaining the violation visits thousands.
#[test]
fn the_time_of_a_check_includes_explaining_its_violation() {
    let ran = Project::new(GREEN).run(&[
        "check",
        "counters",
        "-pnodes=5",
        "-plimit=5",
        "--deviation=overshoot",
        "--output=json",
    ]);
    let report: serde_json::Value = serde_json::from_str(&ran.out).unwrap();
    let [run, check] = [&report, &report["checks"][0]["statistics"]].map(|part| part["elapsed_us"].as_u64().unwrap());
    assert!(2 * check > run, "{check} of {run} microseconds");
}
