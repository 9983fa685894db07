//! The page in Chromium: by keyboard alone, by the mouse, and in a new browser.

use quorate_core::cluster::Instance;
use quorate_core::engine::{Silent, StopWhen};
use quorate_core::trace::Code;
use quorate_test_support::driver::{Browser, key};
use quorate_test_support::search::explore;
use quorate_test_support::server::Server;
use serde_json::json;

/// A shortest counterexample: a server of Raft that does not save its vote votes twice.
pub(crate) fn raft_code() -> String {
    let instance: Instance = serde_json::from_value(json!({
        "protocol": "raft",
        "params": { "terms": 1, "candidates": 2 },
        "deviations": ["vote-not-persisted"],
        "environment": {
            "network": "duplicating",
            "no_op": "wait",
            "loss": { "total": 0 },
            "duplicates": { "total": 0 },
            "crashes": { "total": 1, "at_once": "unlimited", "restart": true, "in_flight": "kept" },
        },
    }))
    .unwrap();
    let entry = quorate_models::CATALOGUE.iter().find(|entry| entry.card().name == "raft").unwrap();
    let system = entry.build(&instance).unwrap();
    let settings = quorate_core::engine::Settings { stop_when: StopWhen::Never, threads: 1, ..Default::default() };
    let exploration = explore(&*system, &settings, &Silent);
    let property_ix = system.properties().iter().position(|card| card.name == "election-safety").unwrap();
    let path = exploration.findings()[property_ix].as_ref().unwrap().path.as_ref().unwrap();
    Code::of(&*system, path, &instance, "election-safety").text()
}

pub(crate) fn raft() -> (Server, Browser, String) {
    let code = raft_code();
    (Server::of(quorate_models::CATALOGUE), Browser::start(), code)
}

/// The step that is chosen.
fn chosen(browser: &Browser) -> String {
    browser.text("document.querySelector('[role=option][aria-selected=true] .at')?.textContent")
}

mod needs_chromium {
    use super::*;

    #[test]
    #[ignore = "needs chromedriver"]
    fn a_counterexample_of_raft_is_walked_by_keyboard_alone() {
        let (server, browser, code) = raft();
        browser.open(&server.page(&code));
        browser.until("document.querySelector('.why .evidence')");
        assert!(
            browser.text("document.querySelector('.why .evidence').textContent").contains("both elected in term 1")
        );
        assert_eq!(chosen(&browser), "8");
        browser.press(&[key::HOME]);
        browser.until("document.querySelector('[role=status]').textContent.startsWith('Start')");
        for step in 1..=8 {
            browser.press(&[if step % 2 == 0 { "j" } else { key::DOWN }]);
            browser
                .until(&format!("document.querySelector('[role=status]').textContent.startsWith('Step {step} of 8')"));
            assert_eq!(chosen(&browser), step.to_string());
            let active = browser.text("document.querySelector('[role=listbox]').getAttribute('aria-activedescendant')");
            assert_eq!(active, format!("step-{step}"));
            browser.until("document.querySelector('.changes, .state .hint')");
        }
        assert!(
            browser.text("document.querySelector('[role=status]').textContent").contains("election-safety violated")
        );
        browser.press(&[key::UP, "k", key::HOME, "v"]);
        browser.until("document.querySelector('[role=status]').textContent.includes('violated')");
        browser.press(&["d"]);
        browser.until("document.querySelector('.whole')");
        browser.press(&["d", "/"]);
        browser.until("document.activeElement.matches('.filter')");
        browser.press(&["v", "o", "t", "e", key::ESCAPE]);
        browser.until(
            "document.activeElement === document.body && document.querySelector('.state .filter').value === 'vote'",
        );
        browser.press(&["c", "p", "c", "p", "?"]);
        browser.until("document.querySelector('dialog[open]')");
        browser.press(&[key::ESCAPE]);
        browser.until("!document.querySelector('dialog')");
        for (name, title) in [("s", "Share"), ("e", "Export"), ("x", "Compare")] {
            browser.press(&[name]);
            browser.until(&format!("document.querySelector('dialog[open] h2')?.textContent === '{title}'"));
            browser.press(&[key::ESCAPE]);
            browser.until("!document.querySelector('dialog')");
        }
        browser.assert_quiet();
    }

    #[test]
    #[ignore = "needs chromedriver"]
    fn every_control_has_a_name_and_is_reachable_with_tab() {
        let (server, browser, code) = raft();
        browser.open(&server.page(&code));
        browser.until("document.querySelector('.next li button')");
        let nameless = browser.text("[...document.querySelectorAll('button, input, select')].filter((one) => !(one.textContent.trim() || one.getAttribute('aria-label') || one.labels?.length || one.title)).length");
        assert_eq!(nameless, "0");
        let mut places = std::collections::BTreeSet::new();
        let place = "document.activeElement.closest('section, header.top')?.getAttribute('aria-label') ?? 'top'";
        for tab in ["tab-Source", "tab-Properties", "tab-Next"] {
            // Up to the tab, and on into its panel.
            for _ in 0..120 {
                browser.press(&[key::TAB]);
                places.insert(browser.text(place));
                if browser.text("document.activeElement.id") == tab {
                    browser.press(&[key::ENTER]);
                } else if browser.text(&format!("document.activeElement.matches('[aria-labelledby={tab}] *')"))
                    == "true"
                {
                    break;
                }
            }
        }
        for place in ["top", "Source", "Properties", "Next actions", "Space-time diagram", "Timeline"] {
            assert!(places.contains(place), "{place}: {places:?}");
        }
        browser.assert_quiet();
    }

    #[test]
    #[ignore = "needs chromedriver"]
    fn a_run_is_forked_and_returned_from() {
        let (server, browser, code) = raft();
        browser.open(&server.page(&format!("{code}@4")));
        browser.until("document.querySelector('.next li button') && document.querySelector('.next .ahead')");
        assert_eq!(chosen(&browser), "4");
        browser.press(&["f"]);
        browser.until("document.activeElement.closest('.next')");
        browser.run(
            "[...document.querySelectorAll('.next li button')].find((one) => !one.querySelector('.ahead')).focus()",
        );
        browser.press(&[key::ENTER]);
        browser.until("document.querySelector('[role=status]').textContent.startsWith('Step 5 of 5')");
        assert!(browser.text("document.querySelector('.forks').textContent").contains("forked at 4"));
        assert_ne!(browser.text("location.hash"), format!("#{code}@5"));
        browser.press(&["u"]);
        browser.until("document.querySelector('[role=status]').textContent.startsWith('Step 4 of 8')");
        assert_eq!(browser.text("location.hash"), format!("#{code}@4"));
        // The fork stays in the tree, and a click opens it again.
        browser.until("document.querySelector('.forks button')");
        browser.run("document.querySelector('.forks button').click()");
        browser.until("document.querySelector('[role=status]').textContent.startsWith('Step 5 of 5')");
        browser.run("history.back()");
        browser.until("document.querySelector('[role=status]').textContent.includes('of 8')");
        // The step that the run takes anyway is no fork.
        browser.until("document.querySelector('.next .ahead')");
        browser.run("document.querySelector('.next .ahead').closest('button').click()");
        browser.until("document.querySelector('[role=status]').textContent.startsWith('Step 5 of 8')");
        browser.assert_quiet();
    }

    #[test]
    #[ignore = "needs chromedriver"]
    fn an_address_opens_the_same_in_a_new_browser() {
        let (server, browser, code) = raft();
        browser.open(&server.page(&code));
        browser.until("document.querySelector('.next li button')");
        browser.press(&[key::HOME, "j", "j", "j"]);
        browser.until("document.querySelector('[role=status]').textContent.startsWith('Step 3')");
        browser.until("location.hash.endsWith('@3')");
        let place = browser.text("location.hash");
        let said = browser.text("document.querySelector('.said').textContent");
        drop(browser);
        let browser = Browser::start();
        // Without the token: a reader of a link must not be able to start a search.
        browser.open(&format!("http://127.0.0.1:{}/{place}", server.port));
        browser.until("document.querySelector('.said')");
        assert_eq!(browser.text("document.querySelector('.said').textContent"), said);
        assert_eq!(browser.text("document.querySelector('.top .primary')"), "null");
        browser.assert_quiet();
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn nothing_is_cut_off_in_narrow_and_in_wide_windows_in_light_and_in_dark() {
        let (server, browser, code) = raft();
        for (width, height) in [(1280, 800), (800, 900), (640, 400), (1920, 1080)] {
            for scheme in ["light", "dark"] {
                browser.look(width, height, scheme);
                browser.open("about:blank");
                browser.open(&server.page(&code));
                browser.until("document.querySelector('.next li button')");
                let wide = "document.documentElement.scrollWidth <= innerWidth";
                assert_eq!(browser.text(wide), "true", "{width} {scheme}");
                assert!(browser.screenshot().len() > 20_000, "{width} {scheme}");
            }
        }
        let ground = |browser: &Browser| browser.text("getComputedStyle(document.body).backgroundColor");
        let dark = ground(&browser);
        browser.look(1280, 800, "light");
        assert_ne!(ground(&browser), dark);
        browser.assert_quiet();
    }
}
