//! `quorate history check`.

use quorate::exit::Exit;

use super::{assert_ends, run};

fn check(options: &str, history: &str) -> (Exit, String) {
    run(&format!("history check log --model {options}"), history, "")
}

#[track_caller]
fn assert_linearizable(options: &str, history: &str) {
    assert_ends(check(options, history), Exit::Expected, "linearizable: log\n");
}

#[track_caller]
fn assert_unexplained(options: &str, history: &str, line: usize) {
    assert_ends(check(options, history), Exit::Differs, &format!("not linearizable: log:{line}: "));
}

#[test]
fn write_counts_unless_it_failed_and_may_count_late_if_it_never_returned() {
    let history = |end: &str, [first, second]: [&str; 2]| {
        format!(
            "0 :invoke :write 7\n{end}\n1 :invoke :read nil\n1 :ok :read {first}\n1 :invoke :read nil\n1 :ok :read {second}"
        )
    };
    assert_unexplained("register", &history("0 :ok :write 7", ["nil", "7"]), 4);
    assert_unexplained("register", &history("0 :fail :write 7", ["nil", "7"]), 6);
    for end in ["0 :info :write :timed-out", ""] {
        assert_linearizable("register", &history(end, ["nil", "7"]));
        assert_linearizable("register --initial 0", &history(end, ["0", "0"]));
        assert_unexplained("register", &history(end, ["7", "nil"]), 6);
    }
}

#[test]
fn lock_has_one_holder() {
    let history = |between| {
        format!("0 :invoke :acquire nil\n0 :ok :acquire nil\n{between}\n1 :invoke :acquire nil\n1 :ok :acquire nil")
    };
    assert_unexplained("lock", &history(""), 5);
    assert_linearizable("lock", &history("0 :invoke :release nil"));
}

#[test]
fn keys_are_judged_apart_and_the_earliest_failure_is_named() {
    let edn = "[{:process 0, :type :invoke, :f :write, :value [:a 1]}\n {:process 0, :type :ok, :f :write, :value [:a 1]}\n \
               {:process :nemesis, :type :info, :f :start, :value {\"n1\" #{\"n2\"}}}\n \
               {:process 0, :type :invoke,\n  :f :read, :value [:b nil]}\n {:process 0, :type :ok, :f :read, :value [:b B]}\n \
               {:process 0, :type :invoke, :f :cas, :value [:a [A 2]]}\n {:process 0, :type :ok, :f :cas, :value [:a [A 2]]}]";
    assert_ends(check("cas-register", &edn.replace('B', "nil").replace('A', "1")), Exit::Expected, "3 calls, 2 keys");
    assert_unexplained("cas-register", &edn.replace('B', "nil").replace('A', "3"), 8);
    assert_ends(
        check("cas-register", &edn.replace('B', "1").replace('A', "3")),
        Exit::Differs,
        "log:6: no order of the calls of the key b",
    );
}

#[test]
fn bad_history_is_reported_with_its_line() {
    let write = r#"{"process": 0, "type": "invoke", "f": "write", "value": 1}"#;
    let cases = [
        (String::new(), "no call"),
        ("0 :ok :read 1".to_owned(), "line 1: process 0 completes a `read` that it has not invoked"),
        ("0 :invoke :cas [1 2]".to_owned(), "unknown function `cas`"),
        (write.replace("write", "wirte"), "did you mean `write`?"),
        (write.replace("invoke", "invok"), "did you mean `invoke`?"),
        (write.replace("process", "proces"), "expected the field `process`, not `proces`"),
        (write.replace("value", "val"), "needs a `value`"),
        (format!("{write}\n{{\"process\": 0\n{write}"), "line 2: invalid JSON"),
        (format!("{write}\n{{\"process\": 0,}}"), "line 2: invalid JSON"),
        (format!("{{:value {}\n{write}", "[".repeat(100_000)), "limit of 128 levels"),
    ];
    for (history, message) in cases {
        assert_ends(check("register", &history), Exit::Usage, message);
    }
    assert_ends(check("register", &format!("{write}\n{{\"proc")), Exit::Expected, "1 skipped, first log:2: ");
}

/// A call in EDN that returns at once.
fn call(process: usize, f: &str, value: &str) -> [String; 2] {
    ["invoke", "ok"].map(|phase| format!("{{:process {process}, :type :{phase}, :f :{f}, :value {value}}}"))
}

#[test]
fn calls_on_one_line_all_count() {
    let [write, read] = [call(0, "write", "1"), call(1, "read", "2")].map(|call| call.join(" "));
    assert_unexplained("register", &format!("{write}\n{read}"), 2);
    assert_unexplained("register", &format!("db-1  | {write}\ndb-1  | {read}"), 2);
    assert_ends(
        check("register", &format!("{write}\nsaw {read} twice\n{write}")),
        Exit::Usage,
        "line 2: expected the end",
    );
}

#[test]
fn comments_and_discarded_calls_do_not_count() {
    let ([write, _], read) = (call(0, "write", "2"), call(1, "read", "2").join("\n "));
    for mark in [";", ";; ", "#_", "#_ ", "// ", "# "] {
        assert_unexplained("register", &format!("[{mark}{write}\n {read}]"), 3);
        assert_linearizable("register", &format!("{mark}{write}\n[{write}\n {read}]"));
    }
}

#[test]
fn values_are_equal_however_they_are_written() {
    let verdict = |[written, read]: [&str; 2]| {
        check("register", &[call(0, "write", written), call(1, "read", read)].concat().join("\n")).0
    };
    for same in [["{:a 1, :b 2}", "{:b 2, :a 1}"], ["[1.0 #_2]", "(1N)"], ["#{2 1}", "#{1 2}"], ["+1.50M", "1.5"]] {
        assert_eq!(verdict(same), Exit::Expected, "{same:?}");
    }
    for other in
        [["18446744073709551617N", "18446744073709551618N"], ["1.00000000000000001M", "1M"], ["1e400", "1e401"]]
    {
        assert_eq!(verdict(other), Exit::Differs, "{other:?}");
    }
}

#[test]
fn nemesis_may_have_any_name() {
    let [invoke, ok] = call(0, "write", "1");
    let with = |process, f| format!("{invoke}\n{{:process {process}, :type :info, :f :{f}}}\n{ok}");
    for process in [":clock-nemesis", ":partitioner", "[:disk 1]", "-1"] {
        assert_linearizable("register", &with(process, "bump"));
    }
    assert_ends(check("register", &with(":client-1", "write")), Exit::Usage, "has not invoked");
}

#[test]
fn only_the_logged_calls_of_a_jepsen_log_count() {
    for prefix in [
        "2024-01-01 10:00:00,001{GMT}\tINFO\t[jepsen worker 0] LOGGER: ",
        "INFO [2024-01-01 10:00:00,001] main - LOGGER ",
    ] {
        let [core, util] = ["jepsen.core", "jepsen.util"].map(|logger| prefix.replace("LOGGER", logger));
        let log = |read| {
            format!(
                "{core}Running test:\n {{:gen\n  ({{:type :invoke, :f :read}}\n   {{:type :invoke,\n    :db #<Db \"a>\n\
                 {util}0\t:invoke\t:write\t1\n{util}:nemesis\t:info\t:start\t{{\"n1\" #{{\"n2\"}}}}\n{util}0\t:ok\t:write\t1\n\
                 {core}Process 3 crashed {{:process 3, :type :invoke, :f :write, :value 2}}\n\
                 {util}1\t:invoke\t:read\tnil\n{util}1\t:ok\t:read\t{read}\n\
                 {core}{{:valid? false,\n :op\n {{:process 1, :type :ok, :f :read, :value 7}}}}\n1\t:ok\t:read\t7\n"
            )
        };
        assert_linearizable("register", &log(1));
        assert_unexplained("register", &log(2), 11);
    }
}

#[test]
fn missing_keys_are_reported() {
    let history = |[put, get]: [&str; 2]| [call(0, "put", put), call(0, "get", get)].concat().join("\n");
    for field in ["k", "Key", "kye"] {
        let history = history([&format!("1 :{field} :a"), &format!("1 :{field} :b")]);
        assert_ends(
            check("kv", &history),
            Exit::Usage,
            &format!("line 1: this call has no key: expected the field `key`, not `{field}`"),
        );
    }
    assert_ends(check("kv", &history(["1 :row :a", "1 :row :b"])), Exit::Expected, "warning: log: no call has a key");
    assert_ends(check("kv --strict", &history(["1 :key :a", "nil"])), Exit::Usage, "line 3: this call has no key, but");
}

#[test]
fn history_without_answers_is_not_tested() {
    let history = "0 :invoke :write 1\n0 :fail :write 1\n0 :invoke :read nil\n0 :info :read nil";
    assert_ends(check("register", history), Exit::Expected, "linearizable: log: not tested");
    assert_ends(check("register --output json", history), Exit::Expected, "\"nothing was judged");
    assert_ends(check("register --strict", history), Exit::Usage, "nothing was judged");
    assert_ends(check("register", &call(0, "write", "1").concat()), Exit::Expected, "only writes returned");
    assert!(!check("register", &call(0, "read", "nil").concat()).1.contains("warning"));
}

#[test]
fn read_of_nil_is_an_answer() {
    assert_unexplained("register", &[call(0, "write", "1"), call(0, "read", "nil")].concat().join("\n"), 4);
}

#[test]
fn hard_key_does_not_delay_the_failure_of_an_easy_one() {
    let key = |key: &str, writers| {
        let writes = |phase| (0..writers).map(|ix| format!("{ix} :{phase} :write [{key} {ix}]\n")).collect::<String>();
        format!("{}{}0 :invoke :read [{key} nil]\n0 :ok :read [{key} 99]\n", writes("invoke"), writes("ok"))
    };
    let report = |options, history: String| {
        let (_, text) = check(&format!("register --output json {options}"), &history);
        text.parse::<serde_json::Value>().unwrap()
    };
    let found = report("--max-states 200000", key(":hard", 30) + &key(":easy", 1));
    assert!(found["unexplained"]["key"] == "easy" && found["states"].as_u64() < Some(10_000), "{found}");
    // The second key is decided in the second round.
    let found = report("--max-states 200000", key(":hard", 30) + &key(":medium", 12));
    assert!(found["unexplained"]["key"] == "medium" && found["states"].as_u64() < Some(100_000), "{found}");
    assert_eq!(report("--max-states 10000", key(":a", 30) + &key(":b", 30))["verdict"], "undecided");
}

#[test]
fn cut_search_is_undecided() {
    let writes = |phase| (0..20).map(|ix| format!("{ix} :{phase} :write {ix}\n")).collect::<String>();
    let history = writes("invoke") + &writes("ok") + "0 :invoke :read nil\n0 :ok :read 99";
    assert_ends(check("register --max-states 100", &history), Exit::Undecided, "undecided: log: the limit on states");
}

mod by_hand {
    use super::*;

    #[test]
    #[ignore = "set JEPSEN_HISTORIES to a folder with Porcupine's etcd histories and a `verdicts.tsv`"]
    fn histories_of_etcd_get_their_known_verdicts() {
        let folder = std::path::PathBuf::from(std::env::var_os("JEPSEN_HISTORIES").unwrap());
        let read = |file| std::fs::read_to_string(folder.join(file)).unwrap();
        let verdicts = read("verdicts.tsv");
        for (file, verdict) in verdicts.lines().map(|line| line.split_once('\t').unwrap()) {
            assert!(check("cas-register", &read(file)).1.starts_with(verdict), "{file}");
        }
    }
}
