//! The page in one file: opened from a folder, with the network off.

use std::path::Path;

use quorate_test_support::driver::{Browser, key};
use quorate_test_support::server::Server;

use super::browser::raft_code;

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn the_page_opens_from_a_file_without_a_network() {
        let server = Server::of(quorate_models::CATALOGUE);
        let address = server.save_page(&raft_code(), &Path::new(env!("CARGO_TARGET_TMPDIR")).join("raft.html"));
        drop(server);
        let browser = Browser::without_network();
        browser.open(&address);
        browser.until("document.querySelector('.why .evidence')");
        browser.press(&[key::HOME, "j", "j"]);
        browser.until("document.querySelector('[role=status]').textContent.startsWith('Step 2 of 8')");
        browser.until("document.querySelector('.next li button') && document.querySelector('.impossible li')");
        // The step that the run takes can be taken; all others would need the explorer.
        assert_eq!(browser.text("document.querySelectorAll('.next li button:not(:disabled)').length"), "1");
        browser.press(&["e"]);
        browser.until("document.querySelectorAll('dialog[open] .forms li').length >= 9");
        browser.press(&[key::ESCAPE]);
        browser.until("!document.querySelector('dialog')");
        browser.press(&["?"]);
        browser.until("document.querySelector('dialog[open] .keys')");
        browser.press(&[key::ESCAPE]);
        browser.assert_quiet();
    }
}
