//! What the server answers, and what it refuses.

use quorate_core::trace::Code;
use serde_json::{Value as Json, json};

use super::relay::{CATALOGUE, HOSTILE, everything_code, instance};
use super::server::{Server, TOKEN};

fn start() -> (Server, String) {
    (Server::of(CATALOGUE), Code::of_start(&instance(3, 4)))
}

#[test]
fn the_page_comes_with_a_strict_policy_and_its_files() {
    let (server, _) = start();
    let page = server.get("/");
    assert_eq!(page.status, 200);
    let policy = page.head.lines().find(|line| line.starts_with("content-security-policy:")).unwrap();
    assert!(policy.contains("default-src 'none'") && policy.contains("script-src 'self' 'sha256-"), "{policy}");
    assert!(!policy.contains("unsafe"), "{policy}");
    for header in ["x-content-type-options: nosniff", "referrer-policy: no-referrer", "cache-control: no-store"] {
        assert!(page.head.contains(header), "{}", page.head);
    }
    for file in ["app.js", "style.css", "vendor/preact.js"] {
        assert_eq!(server.get(&format!("/assets/{file}")).status, 200, "{file}");
    }
}

#[test]
fn foreign_hosts_and_origins_are_rejected() {
    let (server, code) = start();
    let port = server.port;
    let asked = |host: &str, more: &str| {
        let request = format!("GET /api/run?code={code} HTTP/1.1\r\nHost: {host}\r\n{more}Connection: close\r\n\r\n");
        server.send(request).status
    };
    for host in [format!("127.0.0.1:{port}"), format!("localhost:{port}"), format!("LOCALHOST:{port}")] {
        assert_eq!(asked(&host, ""), 200, "{host}");
    }
    for host in ["evil.example", "127.0.0.1", "127.0.0.1:1", "localhost.evil.example", "", "127.0.0.1@evil.example"] {
        assert_ne!(asked(host, ""), 200, "{host}");
    }
    let own = format!("127.0.0.1:{port}");
    assert_eq!(asked(&own, &format!("Origin: http://127.0.0.1:{port}\r\n")), 200);
    for origin in ["http://evil.example", "null", "https://127.0.0.1", "http://127.0.0.1:1", "file://"] {
        assert_eq!(asked(&own, &format!("Origin: {origin}\r\n")), 403, "{origin}");
    }
    assert_eq!(asked(&own, "Sec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: no-cors\r\n"), 403);
    assert_eq!(asked(&own, "Sec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: navigate\r\n"), 200);
    assert_eq!(asked(&own, "Host: evil.example\r\n"), 403);
}

#[test]
fn a_search_is_started_only_with_the_token() {
    let (server, code) = start();
    let order = json!({ "code": code, "states": 50_000, "seconds": 600 }).to_string();
    for path in ["/api/checks", "/api/checks?token=", "/api/checks?token=0123456789abcdee", "/api/checks/1/stop"] {
        assert_eq!(server.post(path, &order).status, 403, "{path}");
    }
    let begun = server.post(&format!("/api/checks?token={TOKEN}"), &order);
    assert_eq!(begun.status, 200, "{begun:?}");
    let number = serde_json::from_str::<Json>(&begun.body).unwrap()["check"].as_u64().unwrap();
    let events = server.get(&format!("/api/checks/{number}"));
    assert!(events.head.contains("text/event-stream"), "{}", events.head);
    let last = events.body.lines().rfind(|line| line.starts_with("data:")).unwrap();
    let last: Json = serde_json::from_str(&last[5..]).unwrap();
    assert_eq!(last["done"], true);
    let early = last["verdicts"].as_array().unwrap().iter().find(|one| one["property"] == "early").unwrap().clone();
    assert_eq!((&early["verdict"], &early["steps"]), (&json!("violated"), &json!(3)));
    let found = server.json(&format!("/api/run?code={}", early["code"].as_str().unwrap()));
    assert_eq!(found["goal"]["property"], "early");
    assert_eq!(server.post(&format!("/api/checks/{number}/stop?token={TOKEN}"), "").status, 200);
    assert_eq!(server.post(&format!("/api/checks/99/stop?token={TOKEN}"), "").status, 404);
}

#[test]
fn a_run_is_opened_forked_and_exported() {
    let (server, code) = start();
    let view = server.json(&format!("/api/run?code={code}"));
    assert_eq!(view["steps"], json!([]));
    let options = server.json(&format!("/api/options?code={code}&at=0"));
    let deliver = options["possible"].as_array().unwrap().iter().find(|one| one["kind"] == "deliver").unwrap();
    let index = deliver["index"].as_u64().unwrap();
    let forked = server.json(&format!("/api/run?code={code}&at=0&take={index}"));
    assert_eq!(forked["steps"].as_array().unwrap().len(), 1);
    let again = server.json(&format!("/api/run?code={}", forked["code"].as_str().unwrap()));
    assert_eq!(again["states"], forked["states"]);
    let everything = everything_code();
    let run = server.json(&format!("/api/run?code={everything}"));
    assert_eq!(run["steps"].as_array().unwrap().len(), 14);
    let compared = server.json(&format!("/api/compare?code={everything}&with="));
    assert_eq!(compared["step_count"], 14);
    for form in ["svg", "code"] {
        let file = server.get(&format!("/api/export?code={code}&form={form}"));
        assert!(file.status == 200 && file.head.contains("attachment"), "{form}: {file:?}");
    }
    assert_eq!(server.get(&format!("/api/export?code={code}&form=mermaid")).status, 400);
}

#[test]
fn an_added_fault_raises_its_budget_only_if_that_is_used_up() {
    let (server, mut code) = start();
    for (node, total) in [(0, 2), (1, 2), (2, 3)] {
        let run = server.json(&format!("/api/crash?code={code}&at=0&node={node}"));
        assert_eq!(run["instance"]["environment"]["crashes"]["total"], total);
        assert_eq!(run["steps"].as_array().unwrap().len(), node + 1, "the later crashes stay");
        code = run["code"].as_str().unwrap().to_owned();
    }

    for wrong in ["crash?at=3&node=0", "crash?at=0&node=9", "crash?at=9&node=0", "lose?at=0&arrow=9", "lose?at=0"] {
        assert_eq!(server.get(&format!("/api/{wrong}&code={code}")).status, 400, "{wrong}");
    }
}

#[test]
fn a_violation_exports_in_every_format() {
    let (server, code) = start();
    let mut view = server.json(&format!("/api/run?code={code}"));
    for at in 0..3 {
        let code = view["code"].as_str().unwrap().to_owned();
        let options = server.json(&format!("/api/options?code={code}&at={at}"));
        let possible = options["possible"].as_array().unwrap();
        let deliver = possible.iter().find(|one| one["kind"] == "deliver").unwrap()["index"].as_u64().unwrap();
        view = server.json(&format!("/api/run?code={code}&at={at}&take={deliver}"));
    }
    assert_eq!(view["goal"]["property"], "early");
    let code = view["code"].as_str().unwrap();
    for form in ["svg", "mermaid", "markdown", "itf", "json", "html", "text", "shiviz", "test", "code"] {
        let file = server.get(&format!("/api/export?code={code}&form={form}"));
        assert!(file.status == 200 && file.body.len() > 40, "{form}");
    }
    let page = server.get(&format!("/api/export?code={code}&form=html")).body;
    assert!(!page.contains(HOSTILE), "a text of the run would end the block that holds it");
    assert_eq!(server.get(&format!("/api/export?code={code}&form=mermade")).status, 404);
}

#[test]
fn malformed_and_oversized_requests_get_an_error() {
    let (server, code) = start();
    let cases = [
        ("/api/run", 400),
        ("/api/run?code=q1:zz", 400),
        ("/api/run?code=%FF%FE", 400),
        (&format!("/api/run?code={code}&at=9&take=0")[..], 400),
        (&format!("/api/run?code={code}&at=0&take=999"), 400),
        (&format!("/api/run?code={code}&at=0"), 400),
        (&format!("/api/run?code={code}&at=-1&take=x"), 400),
        (&format!("/api/options?code={code}&at=18446744073709551615"), 400),
        ("/api/checks/7", 404),
        ("/api/checks/seven", 400),
        ("/nothing", 404),
        (&format!("/api/run?code=q1:{}", "A".repeat(60_000)), 414),
    ];
    for (path, status) in cases {
        assert_eq!(server.get(path).status, status, "{}", &path[..path.len().min(90)]);
    }
    let post = format!("/api/checks?token={TOKEN}");
    for (body, status) in [("{", 400), ("[]", 400), ("{\"code\": 3}", 400), (&"x".repeat(100_000)[..], 413)] {
        assert_eq!(server.post(&post, body).status, status);
    }
    assert_eq!(server.send("NONSENSE\r\n\r\n").status, 400);
    assert_eq!(server.get("/").status, 200, "it still serves");
}

#[test]
fn no_file_of_the_working_directory_is_served() {
    let (server, _) = start();
    let here = std::env::current_dir().unwrap();
    assert!(here.join("Cargo.toml").is_file());
    for path in [
        "/Cargo.toml",
        "/assets/Cargo.toml",
        "/assets/../Cargo.toml",
        "/assets/..%2fCargo.toml",
        "/assets/%2e%2e/%2e%2e/Cargo.toml",
        "/assets//etc/passwd",
        "/assets/vendor/../../../../Cargo.toml",
    ] {
        let response = server.get(path);
        assert_eq!(response.status, 404, "{path}");
        assert!(!response.body.contains("[package]") && !response.body.contains("[workspace]"), "{path}");
    }
}

#[test]
fn a_link_to_a_protocol_that_has_changed_says_where() {
    let (server, _) = start();
    // A run of four members, replayed with three: the third hop has another receiver.
    let four = instance(4, 4);
    let system = CATALOGUE[0].build(&four).unwrap();
    let kinds = std::iter::repeat_n(quorate_core::system::StepKind::Deliver, 4);
    let code = Code::of(&*system, &super::relay::path(&*system, kinds), &instance(3, 4), "early").text();
    let view = server.json(&format!("/api/run?code={code}"));
    assert_eq!((&view["astray"]["step"], view["steps"].as_array().unwrap().len()), (&json!(3), 2));
}

#[test]
fn sizes_are_limited_before_anything_is_allocated() {
    let (server, _) = start();
    let head = format!("POST /api/checks?token={TOKEN} HTTP/1.1\r\nHost: 127.0.0.1:{}\r\n", server.port);
    for (rest, status) in [
        ("Content-Length: 99999999999999\r\n\r\n", 413),
        ("Content-Length: -1\r\n\r\n", 400),
        ("Content-Length: 1\r\nContent-Length: 2\r\n\r\n", 400),
        ("Transfer-Encoding: chunked\r\n\r\n", 411),
        (&format!("Cookie: {}", "x".repeat(200_000)), 431),
    ] {
        assert_eq!(server.send(format!("{head}{rest}")).status, status);
    }
    let response = server.send(format!("HEAD / HTTP/1.1\r\nHost: localhost:{}\r\n\r\n", server.port));
    assert_eq!((response.status, response.body.as_str()), (200, ""));
}

#[test]
fn idle_connections_block_neither_requests_nor_shutdown() {
    let (server, _) = start();
    let started = std::time::Instant::now();
    let _idle: Vec<_> = (0..20).map(|_| std::net::TcpStream::connect(("127.0.0.1", server.port)).unwrap()).collect();
    assert_eq!(server.get("/").status, 200);
    drop(server);
    assert!(started.elapsed().as_secs() < 15);
}

#[test]
fn a_third_concurrent_search_is_rejected() {
    let (server, _) = start();
    let request = json!({ "code": super::relay::long_code(9, 0), "states": 20_000_000 }).to_string();
    let statuses = [(); 3].map(|()| server.post(&format!("/api/checks?token={TOKEN}"), &request).status);
    assert_eq!(statuses, [200, 200, 429]);
}

#[test]
fn a_run_that_needs_more_memory_than_allowed_is_refused() {
    let server = Server::within(CATALOGUE, Vec::new(), Some(64 << 10));
    assert_eq!(server.get(&format!("/api/run?code={}", Code::of_start(&instance(3, 4)))).status, 200);
    let refused = server.get(&format!("/api/run?code={}", everything_code()));
    assert!(refused.status == 507 && refused.body.contains("64.0 KiB are allowed"), "{refused:?}");
}

#[test]
fn every_fault_has_a_budget_in_the_settings() {
    let (server, code) = start();
    let reconfigure = |totals: Json| {
        let mut submitted = json!(instance(3, 4));
        submitted["totals"] = totals;
        let escaped: String = submitted.to_string().bytes().map(|byte| format!("%{byte:02x}")).collect();
        server.get(&format!("/api/reconfigure?code={code}&instance={escaped}"))
    };
    let changed = reconfigure(json!({ "loss": "unlimited", "failed_saves": "2" }));
    let changed: Json = serde_json::from_str(&changed.body).unwrap();
    let faults = &server.json(&format!("/api/settings?code={}", changed["code"].as_str().unwrap()))["faults"];
    assert!(faults.as_object().unwrap().keys().eq(quorate_core::model::FAULTS.map(|fault| fault.key)));
    assert_eq!([&faults["loss"]["total"], &faults["failed_saves"]["total"]], [&json!("unlimited"), &json!(2)]);
    assert_eq!(reconfigure(json!({ "floods": "1" })).status, 400);
    assert!(reconfigure(json!({ "loss": "99999999999" })).body.contains("expected a number up to"));
}
