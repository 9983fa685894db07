//! The file that lists the workers: `HOST` or `HOST:PORT` on each line. `#` starts a comment.

use std::net::Ipv6Addr;

use quorate_core::engine::PROCESSES_MAX;

/// The port of a worker, unless another is given.
pub(crate) const PORT: u16 = 7411;

/// The addresses in a file, each with its port.
///
/// # Errors
/// The number of a line, and what is wrong with it.
pub(crate) fn parse(text: &str) -> Result<Vec<String>, (usize, String)> {
    let mut addresses = Vec::new();
    for (number, line) in (1..).zip(text.lines()) {
        let entry = line.split('#').next().unwrap_or_default().trim();
        if entry.is_empty() {
            continue;
        }
        let expected = || (number, format!("expected HOST or HOST:PORT, such as `node1:{PORT}`"));
        let address = with_port(entry).ok_or_else(expected)?;
        if addresses.contains(&address) {
            return Err((number, format!("{address} is listed twice")));
        }
        addresses.push(address);
        if addresses.len() >= PROCESSES_MAX {
            return Err((number, format!("a search has at most {} workers", PROCESSES_MAX - 1)));
        }
    }
    if addresses.is_empty() { Err((1, "the file lists no worker".to_owned())) } else { Ok(addresses) }
}

/// Completes an address. `None` if it is malformed.
pub(crate) fn with_port(entry: &str) -> Option<String> {
    if let Ok(ip) = entry.parse::<Ipv6Addr>() {
        return Some(format!("[{ip}]:{PORT}"));
    }
    let (host, port) = match entry.rsplit_once(':').filter(|_| !entry.ends_with(']')) {
        Some((host, port)) => (host, port.parse().ok()?),
        None => (entry, PORT),
    };
    let is_valid = match host.strip_circumfix('[', ']') {
        Some(ip) => ip.parse::<Ipv6Addr>().is_ok(),
        None => (1..=253).contains(&host.len()) && host.chars().all(|c| c.is_ascii_alphanumeric() || ".-_".contains(c)),
    };
    is_valid.then(|| format!("{}:{port}", host.to_ascii_lowercase()))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn addresses_get_the_default_port() {
        let hosts = parse("# rack 1\r\n Node1 \r\n\r\nnode2:80 # spare\n::1\n[::1]:9").unwrap();
        assert_eq!(hosts, ["node1:7411", "node2:80", "[::1]:7411", "[::1]:9"]);
    }

    #[test]
    fn errors_name_their_line() {
        let line = |text: &str| parse(text).unwrap_err().0;
        assert_eq!(["# none", "a\nb:70000", "a\n\na:7411", "a slots=4"].map(line), [1, 2, 3, 1]);
        assert_eq!(line(&(0..99).map(|n| format!("n{n}\n")).collect::<String>()), PROCESSES_MAX);
    }

    proptest! {
        #![proptest_config(quorate_test_support::effort::seeded(256))]

        #[test]
        fn parsed_addresses_parse_to_themselves(text in "[aB1:.# \n\\[\\]é]{0,12}") {
            if let Ok(addresses) = parse(&text) {
                prop_assert_eq!(parse(&addresses.join("\n")), Ok(addresses));
            }
        }
    }
}
