//! The page in Chromium: escaping, searches and speed. `models/tests` has the tests with real protocols.

use std::path::Path;

use serde_json::json;

use super::driver::{Browser, key};
use super::relay::{self, HOSTILE};
use super::server::Server;

/// Work that is quadratic in the length of a run exceeds this.
const CALLS_PER_KEY_MAX: u64 = 500_000;

/// How often the page's functions were called since the last count.
fn take_call_count(browser: &Browser) -> u64 {
    let coverage = browser.command("Profiler.takePreciseCoverage", &json!({}));
    let scripts = coverage["result"].as_array().unwrap();
    let functions = scripts.iter().flat_map(|script| script["functions"].as_array().unwrap());
    functions.map(|function| function["ranges"][0]["count"].as_u64().unwrap()).sum()
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn a_search_is_started_and_watched_and_its_violation_opened() {
        let server = Server::of(relay::CATALOGUE);
        let browser = Browser::start();
        browser.open(&format!("http://127.0.0.1:{}/?token={}", server.port, super::super::server::TOKEN));
        browser.click(".card h3 a");
        browser.expect(".top .verdict", "violated early");
        browser.open(&server.page(&relay::long_code(3, 0)));
        browser.expect(".top .verdict", "No violation in this run");
        browser.expect(".top .setting", "Single run, not a full check");
        browser.expect(".properties", "not violated yet");
        browser.expect(".why", "Not violated in this run.");
        browser.press(&["r"]);
        browser.until("document.querySelector('dialog .primary')");
        browser.click("dialog .primary");
        browser.until("document.querySelector('.verdicts .violated button')");
        browser.run("document.querySelector('.verdicts .violated button').click()");
        browser.until("document.querySelector('.top .verdict.bad')");
        assert!(browser.text("document.querySelector('.top .verdict').textContent").contains("violated"));
        browser.assert_quiet();
    }

    #[test]
    #[ignore = "long"]
    fn a_thousand_steps_of_nine_members_do_not_lag() {
        let server = Server::of(relay::CATALOGUE);
        let browser = Browser::start();
        browser.open(&server.page(&format!("{}@0", relay::long_code(9, 1000))));
        browser.expect(".top .setting", "1,000 steps");
        let drawn = "document.querySelectorAll('#page *').length";
        assert!(browser.text(drawn).parse::<usize>().unwrap() < 3000, "{}", browser.text(drawn));

        // The work is counted in calls and elements, which do not depend on the machine. There is one key for each frame.
        browser.command("Profiler.enable", &json!({}));
        browser.command("Profiler.startPreciseCoverage", &json!({ "callCount": true, "detailed": false }));
        let elements_max = browser.run(
            "let most = 0;
         for (let at = 0; at < 60; at += 1) {
           document.dispatchEvent(new KeyboardEvent('keydown', { key: at === 30 ? 'End' : at > 30 ? 'k' : 'j', bubbles: true }));
           await new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
           most = Math.max(most, document.querySelectorAll('#page *').length);
         }
         return most;",
        );
        assert!(elements_max.as_u64().unwrap() < 3000, "{elements_max} elements");
        let calls_per_key = take_call_count(&browser) / 60;
        assert!((100..CALLS_PER_KEY_MAX).contains(&calls_per_key), "{calls_per_key} calls for each key");

        browser.press(&[key::HOME, key::END]);
        browser.until("document.querySelector('[role=status]').textContent.startsWith('Step 1000')");
        let call_count = take_call_count(&browser);
        assert!(call_count < 2 * CALLS_PER_KEY_MAX, "{call_count} calls for two jumps");
        browser.assert_quiet();
    }
}

mod needs_chromium {
    use super::*;

    #[test]
    #[ignore = "needs chromedriver"]
    fn hostile_texts_stay_texts_and_the_policy_is_in_force() {
        let server = Server::of(relay::CATALOGUE);
        let browser = Browser::start();
        browser.open(&server.page(&relay::everything_code()));
        browser.until("document.querySelector('.next li button')");
        browser.press(&["d"]);
        browser.until("document.querySelector('.whole')");
        for _ in 0..14 {
            browser.press(&["k"]);
        }
        browser.until("document.querySelector('[role=status]').textContent.startsWith('Start')");
        assert!(!browser.text("document.title").contains("owned"));
        assert_eq!(browser.text("document.querySelectorAll('#page script, #page img, #page b i').length"), "0");
        browser.until(&format!("document.querySelector('.whole').textContent.includes({})", json!(&HOSTILE[..20])));
        browser.run("location.hash = ''");
        browser.open(&format!("http://127.0.0.1:{}/", server.port));
        browser.until("document.querySelector('.card')");
        assert!(browser.text("document.querySelector('.card').textContent").contains("A <i>relay</i>"));
        browser.assert_quiet();
        let ran = browser.run(
            "const script = document.createElement('script'); script.textContent = 'window.ran = 1'; document.body.append(script); return window.ran === 1",
        );
        assert_eq!(ran, false);
        assert!(browser.forbids_eval());
    }

    #[test]
    #[ignore = "needs chromedriver"]
    fn hostile_texts_stay_texts_in_the_file() {
        let server = Server::of(relay::CATALOGUE);
        let run = server.json(&format!("/api/run?code={}", relay::early_code()));
        let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("hostile.html");
        let address = server.save_page(run["code"].as_str().unwrap(), &file);
        let browser = Browser::without_network();
        browser.open(&address);
        browser.until("document.querySelector('.why .evidence')");
        assert!(!browser.text("document.title").contains("owned"));
        assert!(browser.text("document.querySelector('.why .evidence').textContent").contains("</script><script>"));
        assert_eq!(browser.text("document.querySelectorAll('#page script, #page img').length"), "0");
        browser.assert_quiet();
        assert!(browser.forbids_eval());
    }

    #[test]
    #[ignore = "needs chromedriver"]
    fn the_failure_of_a_log_heads_only_its_own_run() {
        let server = Server::of(relay::CATALOGUE);
        let browser = Browser::start();
        browser.open(&format!("http://127.0.0.1:{}/?failure=%3Ci%3Eline+7#{}", server.port, relay::long_code(3, 0)));
        browser.expect(".top .verdict.bad", "<i>line 7");
        browser.run(&format!("location.hash = {}", json!(relay::long_code(4, 0))));
        browser.expect(".top .verdict", "No violation in this run");
    }
}
