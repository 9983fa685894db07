//! Released files with the faults and requests whose settings and steps have a stored form of their own.

use quorate_test_support::released;

use crate::binary::Empty;

/// Each folder has one kind of fault. A search from the start would have fewer states at depth 1 than its checkpoint.
#[test]
fn the_files_with_each_kind_of_fault_open() {
    for (fault, saved_states) in
        [("cut", 9), ("failed-save", 13), ("links", 16), ("one-way", 16), ("power-failure", 34), ("within-steps", 116)]
    {
        let folder = Empty::new(&format!("released-{fault}"));
        released::copy(&format!("library/0.9/{fault}"), &folder.0);

        for (command, expected_code, expected) in [
            ("replay trace.json", 0, "confirmed"),
            ("replay code.q1", 0, "confirmed"),
            ("replay share.json", 0, "confirmed"),
            ("report merge share.json", 0, "1 as expected"),
            ("check spec.toml --resume saved --max-depth 1", 3, &format!("; {saved_states} states")),
            ("check spec.toml --resume saved", 0, "1 as expected"),
        ] {
            let (code, out, err) = folder.run(&Vec::from_iter(command.split(' ')));
            assert!(code == Some(expected_code) && out.contains(expected), "{fault}: {command}\n{out}{err}");
        }
    }
}

/// The text of a query had fewer fields than today.
#[test]
fn a_run_with_a_query_of_sql_replays() {
    let folder = Empty::new("released-query");
    released::copy("library/0.2", &folder.0);
    let (code, out, err) = folder.run(&["replay", "report.json"]);
    assert!(code == Some(0) && out.contains("confirmed"), "{out}{err}");
}
