//! The HTTP client for the servers that `conform` has started.

use ureq::Agent;

use super::clock::TIMEOUT;

/// A client that returns every reply as it is, whatever its status, so that it can be compared with the model's.
pub(super) fn client() -> Agent {
    let config = Agent::config_builder()
        .http_status_as_error(false)
        .max_redirects(0)
        // The servers are on loopback, which a proxy from the environment cannot reach.
        .proxy(None)
        // A watch stays open for a whole run, so a reply as a whole has no limit.
        .timeout_per_read(Some(TIMEOUT));
    config.build().into()
}
