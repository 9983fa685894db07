//! Long runs in Chromium: layout, folding and printing.

use quorate::model::{Budget, Partitions};
use quorate_core::system::StepKind;
use quorate_core::system::StepKind::{Choose, Deliver, Duplicate, Timeout};
use quorate_core::trace::Code;
use serde_json::json;

use super::driver::Browser;
use super::relay::{self, CATALOGUE};
use super::server::Server;

fn code(members: usize, kinds: impl IntoIterator<Item = StepKind>) -> String {
    let mut instance = relay::instance(members, 5000);
    instance.environment.partitions = Partitions::default();
    instance.environment.duplicates.total = Budget::Unlimited;
    let system = CATALOGUE[0].build(&instance).unwrap();
    Code::of(&*system, &relay::path(&*system, kinds), &instance, "").text()
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn labels_arrows_and_marks_do_not_overlap() {
        let (server, browser) = (Server::of(CATALOGUE), Browser::start());
        for members in [3, 7, 12] {
            for steps in [10, 40, 150] {
                // Duplicates keep messages in flight while others pass them.
                let kinds = [Duplicate, Duplicate, Deliver, Deliver].into_iter().cycle().take(steps);
                browser.open(&server.page(&code(members, kinds)));
                browser.expect(".said", &format!("Step {steps} of"));
                for (width, scheme) in [(1280, "light"), (800, "dark")] {
                    browser.look(width, 800, scheme);
                    browser
                        .run("await new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))");
                    assert_eq!(browser.run(include_str!("overlaps.js")), json!([]), "{members} {steps} {width}");
                }
            }
        }
        browser.assert_quiet();
    }

    #[test]
    #[ignore = "long"]
    fn rounds_and_unrelated_steps_fold_and_printing_shows_all() {
        let (server, browser) = (Server::of(CATALOGUE), Browser::start());
        browser.open(&server.page(&code(3, [Deliver; 150])));
        browser.expect(".fold", "4–147: 48 more rounds like steps 1–3");
        // The long `note` is the same in every token.
        browser.expect("#step-150 .what", "{hop: 150}");
        browser.run(
            "addEventListener('beforeprint', () => { window.printed = document.querySelectorAll('.step').length })",
        );
        browser.command("Page.printToPDF", &json!({ "pageRanges": "4" }));
        assert_eq!(browser.text("window.printed"), "151");
        browser.click(".fold");
        browser.expect("#step-5", "hop: 5");

        // member3 sees hop 3. The later steps of member0 cannot affect it or the token.
        let kinds = [Deliver; 13].into_iter().chain([Timeout, Choose, Deliver]);
        browser.open(&server.page(&code(12, kinds)));
        browser.expect("#step-14.fold", "14–15: 2 steps outside the causal past");
        assert_eq!(browser.texts(".fold").len(), 1);
        browser.press(&["a"]);
        browser.expect("#step-14.step", "timeout: 7");
        browser.assert_quiet();
    }
}
