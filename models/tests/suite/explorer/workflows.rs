//! From a check to its explanation, and from there to other settings and to a colleague.

use std::path::Path;

use quorate::__private::testing;
use quorate::__private::testing::Source;
use quorate_models::CATALOGUE;
use quorate_test_support::driver::{Browser, key};
use quorate_test_support::server::{Server, TOKEN};
use serde_json::Value as Json;

use super::browser::raft;

/// The standard output of a command line.
fn quorate(args: &[&str]) -> String {
    let mut out = Vec::new();
    quorate::cli::run(CATALOGUE, args.iter().copied(), &mut out, &mut std::io::stderr());
    String::from_utf8(out).unwrap()
}

/// The code that `quorate check` prints for its first counterexample.
fn counterexample(options: &str) -> String {
    let text = quorate(&format!("check {options} --verbose").split(' ').collect::<Vec<_>>());
    text.split_once("quorate explore ").unwrap().1.lines().next().unwrap().to_owned()
}

#[test]
fn a_search_says_which_properties_are_off_and_which_violation_is_on_purpose() {
    let server = Server::of(CATALOGUE);
    let events = |options: &str| {
        let order = serde_json::json!({ "code": counterexample(options), "first": false }).to_string();
        let begun: Json =
            serde_json::from_str(&server.post(&format!("/api/checks?token={TOKEN}"), &order).body).unwrap();
        server.get(&format!("/api/checks/{}", begun["check"])).body
    };
    assert!(events("redlock").contains("the defaults are violated on purpose"));
    let off = events("two-phase-commit -p participants=2 --deviation ignore-no");
    assert!(off.contains("work-kept is not tested: it needs"), "{off}");
    let other = events("redlock -p masters=1");
    assert!(other.contains(r#""verdict":"violated""#) && !other.contains("on purpose"), "{other}");
}

const CHECKS: &str = r#"
protocol = "raft"

[[check]]
name = "violated"
params = { terms = 1, candidates = 2 }
deviations = ["vote-not-persisted"]
faults = { crashes = 1 }
expect = { election-safety = "violated" }

[[check]]
name = "holds"
params = { terms = 1, candidates = 1 }
properties = ["election-safety", "elected", "committed"]

[[check]]
name = "too large"
params = { servers = 5, terms = 3 }
faults = { crashes = 2 }
"#;

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn a_check_is_searched_and_opens_its_violation_or_its_longest_witness() {
        let checks = testing::parse(Source::file("raft.toml".to_owned(), CHECKS.to_owned()), CATALOGUE).unwrap().checks;
        let (server, browser) = (Server::with_checks(CATALOGUE, checks), Browser::start());
        browser.open(&server.page(""));
        browser.expect(".checks li", "expected violation: election-safety");
        browser.click(".checks li");
        browser.expect("[aria-selected=true] .tag.bad", "election-safety");
        browser.expect(".why", "It does not save its vote.");
        browser.expect(
            ".cause",
            "acts at step 1, where the protocol without the deviation also saves voted_for none -> server0",
        );
        browser.expect(".cause", "server0 crashes at step");

        browser.click(".brand");
        browser.click(".checks li:nth-child(2)");
        browser.expect(".top .verdict.proved", "hold");
        browser.press(&["r"]);
        browser.expect("dialog .verdicts", "reachable");
        let lengths = browser.texts(".reachable .verdict");
        let longest =
            lengths.iter().map(|text| text.split(' ').nth(2).unwrap().parse::<usize>().unwrap()).max().unwrap();
        browser.expect(".said", &format!("Step {longest} of {longest}"));
        browser.press(&[key::ESCAPE]);

        browser.click(".brand");
        browser.click(".checks li:nth-child(3)");
        browser.expect(".searching .standing", " proved; open: ");
        browser.click(".searching button");
        browser.expect(".top .verdict.warned", "undecided, because the run was interrupted");
        browser.assert_quiet();
    }

    #[test]
    #[ignore = "long"]
    fn paxos_with_a_crash_is_proved_without_touching_a_limit() {
        let text = "protocol = 'paxos'\n[[check]]\nname = 'a crash'\nfaults.crashes = 1\n".to_owned();
        let checks = testing::parse(Source::file("paxos.toml".to_owned(), text), CATALOGUE).unwrap().checks;
        let server = Server::with_checks(CATALOGUE, checks);
        let browser = Browser::start();
        browser.open(&server.page(""));
        browser.click(".checks li");
        browser.expect(".searching .standing", " of 9 proved; open: ");
        // This waits for the end of the search, which may take longer than the browser would.
        server.get("/api/checks/1");
        browser.expect(".top .verdict.proved", "properties hold");
        browser.assert_quiet();
    }

    #[test]
    #[ignore = "long"]
    fn steps_are_found_and_both_views_of_the_state_agree() {
        let (server, browser, code) = raft();
        browser.open(&server.page(&code));
        for (query, text) in [
            ("when did n1's term become 1?", "server1 timeout: election timeout"),
            ("server1 role = leader", "to server1 vote granted"),
            ("restart", "voted_for server0 -> none"),
        ] {
            browser.fill(".find input", query);
            browser.press(&[key::ENTER]);
            browser.expect(".find button", "1 of 1 step");
            browser.expect("[aria-selected=true]", text);
        }
        browser.expect(".state", "durable.voted_for server0 → none");
        browser.fill(".find input", "term = 11");
        browser.expect(".find button", "No match");

        browser.press(&[key::ESCAPE, key::HOME]);
        browser.click("#tab-State");
        let changes = |view: &str| {
            browser.expect(&format!("{view} .change"), "");
            browser.text(
                "[...document.querySelectorAll('.change')].map((one) => one.dataset.path + one.children[2].innerText)",
            )
        };
        for _ in 1..=8 {
            browser.press(&["j"]);
            let changed = changes(".changes");
            browser.press(&["d"]);
            assert_eq!(changes(".whole"), changed);
            browser.press(&["d"]);
        }

        browser.expect(".changes", "won[1] ");

        browser.open(&server.page(&counterexample("lease-lock --deviation unchecked")));
        browser.expect(".fold", "ticks pass");
        browser.assert_quiet();
    }

    #[test]
    #[ignore = "long"]
    fn a_run_continues_under_new_settings_or_says_why_not() {
        let (server, browser, code) = raft();
        browser.open(&server.page(&code));
        browser.expect(".add-faults", "Other faults");
        browser.press(&["o"]);
        browser.fill("[name=pauses]", "1");
        browser.click(".parameters summary");
        browser.fill("[name='param.terms']", "2");
        browser.click("[name=replay]");
        browser.expect(".top .setting", "at most 1 pause");
        assert!(!browser.texts(".top .setting")[0].contains("terms = 1"));
        browser.expect(".next ol", "pause");
        browser.expect(".said", "Step 8 of 8");

        browser.press(&["o"]);
        browser.fill("[name=crashes]", "0");
        browser.click("[name=replay]");
        browser.expect("dialog .wrong", "(crash server0) is not possible. Crashes are off");
        browser.click("dialog .truncate");
        browser.expect(".top .verdict", "No violation in this run");

        // Undoing goes back in the browser's history, which takes a moment.
        browser.press(&["u"]);
        browser.expect(".said", "of 8");
        browser.press(&["s"]);
        browser.expect(".copied", "Address");
        let address = browser.text("document.querySelector('.copied input').value");
        assert!(!address.contains("token") && quorate(&["replay", &address]).contains("confirmed: all 8 steps"));
        browser.assert_quiet();
    }
}

#[test]
fn a_run_without_a_violation_is_shared_as_a_file() {
    let server = Server::of(CATALOGUE);
    let instance = quorate_core::trace::Code::parse(&super::browser::raft_code()).unwrap().instance;
    let run = server.json(&format!("/api/run?code={}&at=0&take=0", quorate_core::trace::Code::of_start(&instance)));
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("by-hand.html");
    server.save_page(run["code"].as_str().unwrap(), &file);
    assert!(quorate(&["replay", file.to_str().unwrap()]).contains("confirmed"));
}

#[test]
fn the_code_of_a_lasso_converts_to_itf_with_its_loop() {
    let code = counterexample("swim --deviation never-confirm");
    let itf: Json = serde_json::from_str(&quorate(&["trace", "convert", &code, "--to", "itf"])).unwrap();
    let (states, start) = (itf["states"].as_array().unwrap(), itf["loop"].as_u64().unwrap() as usize);
    assert!(start + 1 < states.len());
    assert_eq!(states[start]["nodes"], states.last().unwrap()["nodes"]);
}

#[test]
fn the_cause_names_a_fault_or_what_the_correct_protocol_does() {
    for (command, expected) in [
        ("check abd --deviation no-write-back", "the protocol without the deviation also sends `store value 1"),
        (
            "check two-phase-commit --deviation no-prepared-log",
            "crashes at step 9; the violation is unavoidable after step 9.",
        ),
        ("check paxos-decide-on-promise --verbose", "cause: the protocol itself allows this run"),
    ] {
        let text = quorate(&command.split(' ').collect::<Vec<_>>());
        assert!(text.split_whitespace().collect::<Vec<_>>().join(" ").contains(expected), "{text}");
    }
}

mod needs_chromium {
    use super::*;

    #[test]
    #[ignore = "needs chromedriver"]
    fn cut_links_and_failed_saves_are_drawn_and_can_be_switched_off() {
        let (server, browser) = (Server::of(CATALOGUE), Browser::start());
        let apply = |change: &str| {
            browser.click(".top .primary");
            browser.until("document.querySelector('[name=one_way]')");
            browser.run(change);
            browser.click("[name=replay]");
        };
        let cut = "two-phase-commit --property termination --partitions {total=1,links=1,one_way=true,heal=false}";
        browser.open(&server.page(&counterexample(cut)));
        browser.expect(".rows", "cannot reach");
        assert_eq!(browser.text("document.querySelectorAll('.drawing .cut-link').length"), "1");
        apply("document.querySelector('[name=one_way]').click()");
        browser.expect(".settings .wrong", "These settings do not allow it");

        browser.open("about:blank");
        browser.open(&server.page(&counterexample(
            "two-phase-commit --deviation abort-in-doubt -p fallible_commit=true --failed-saves 1",
        )));
        browser.expect(".legend", "save error");
        apply("document.querySelector('[name=failed_saves]').value = 0");
        browser.expect(".settings .wrong", "Failed saves are off");
        browser.assert_quiet();
    }
}
