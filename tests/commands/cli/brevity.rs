//! What text reports put first, and what they leave to `--verbose`.

use quorate::__private::testing::Session;
use quorate::exit::Exit;

use super::{Project, run};
use crate::{diary, errand, turnstile};

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

#[test]
fn a_violation_comes_first_and_nothing_usual_is_printed() {
    let project = Project::new("brevity-violation");
    let [brief, full] = ["", " --verbose"].map(|more| {
        project.run_of(errand::CATALOGUE, &words(&format!("check errand --deviation double -p rounds=2{more}"))).out
    });
    assert!(brief.lines().nth(2).unwrap().contains(" is violated after "), "{brief}");
    assert_eq!(brief.matches(" hold").count(), 1, "{brief}");
    assert!(full.matches(" holds").count() > 1, "{full}");
    for usual in ["handlers-behave", "(weak"] {
        assert!(!brief.contains(usual) && full.contains(usual), "{usual}:\n{brief}{full}");
    }
    assert!(!brief.contains("--verbose"), "{brief}");
}

#[test]
fn what_is_unusual_is_printed() {
    let project = Project::new("brevity-unusual");
    let of_errand = |line: &str| project.run_of(errand::CATALOGUE, &words(line)).out;
    assert!(of_errand("check errand").starts_with("errand  rounds=1, panics=nothing; unordered network; no faults\n"));
    assert!(of_errand("check errand --output json").contains("\"name\": \"with all defaults\""));
    assert!(of_errand("check errand --fairness strong").contains("holds  (strong"));
    assert!(of_errand("check errand --property handlers-behave").contains("handlers-behave  always       holds"));
    assert!(project.run(&words("check turnstile --deviation panic")).out.contains("handlers-behave  always"));
}

#[test]
fn a_long_list_is_grouped_by_family() {
    let catalogue = [turnstile::CATALOGUE[0], diary::CATALOGUE[0], turnstile::CATALOGUE[0]];
    let list = Project::new("brevity-list").run_of(&catalogue, &["list"]).out;
    let starts: Vec<&str> = list.lines().map(|line| &line[..line.len().min(5)]).collect();
    assert_eq!(starts, ["diary", "  dia", "", "turns", "  tur", "  tur"], "{list}");
}

#[test]
fn show_fits_the_terminal_and_leaves_long_lists_to_an_option() {
    let check = |number| format!("[[check]]\nname = '{number} {}'\n", "is a long name ".repeat(6));
    let project = Project::with_spec("brevity-show", &(0..50).map(check).collect::<String>());
    let show = |columns: usize, line: &str| {
        let session =
            Session { folder: project.folder.clone(), live_width: Some(columns), ..Session::new(super::CATALOGUE) };
        let ran = run(&session, &words(line));
        assert_eq!(ran.exit, Exit::Expected);
        assert!(ran.out.lines().all(|line| line.chars().count() <= columns), "{}", ran.out);
        ran.out
    };
    let (brief, full) = (show(80, "show turnstile"), show(80, "show turnstile --verbose"));
    assert!(brief.contains("50 checks") && !brief.contains("long name") && brief.contains("breaks "), "{brief}");
    assert!(full.contains("49 is a long name") && full.lines().count() < 200, "{full}");
    let narrow = show(40, "show turnstile");
    assert!(narrow.contains("clients=2") && narrow.contains("let-all-in,") && !narrow.contains("breaks "), "{narrow}");
}

#[test]
fn walks_for_estimates_say_why_they_skip_liveness() {
    let ran = Project::new("brevity-estimate")
        .run_of(errand::CATALOGUE, &words("simulate errand --estimate steps --walks 9"));
    assert!(ran.out.contains("9 walks at rest") && ran.out.contains("ignore liveness"), "{}", ran.out);
    assert!(!ran.out.contains("no walk came to rest"), "{}", ran.out);
}
