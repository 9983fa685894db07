//! A browser, by WebDriver: Chromium through chromedriver, in a profile of its own, one at a time.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::process::{Child, Command, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use serde_json::{Value as Json, json};

/// Two browsers at a time would only be slower.
static TURN: Mutex<()> = Mutex::new(());

/// The longest wait for the browser. It only guards against hanging.
const PATIENCE: Duration = Duration::from_secs(300);

const FLAGS: [&str; 9] = [
    "--headless",
    "--no-sandbox",
    "--disable-gpu",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--hide-scrollbars",
    "--window-size=1280,800",
];

/// Keys as WebDriver names them.
pub mod key {
    /// Tab.
    pub const TAB: &str = "\u{E004}";
    /// Enter.
    pub const ENTER: &str = "\u{E007}";
    /// Escape.
    pub const ESCAPE: &str = "\u{E00C}";
    /// End.
    pub const END: &str = "\u{E010}";
    /// Home.
    pub const HOME: &str = "\u{E011}";
    /// Arrow up.
    pub const UP: &str = "\u{E013}";
    /// Arrow down.
    pub const DOWN: &str = "\u{E015}";
}

/// A browser that ends when it is dropped.
pub struct Browser {
    driver: Child,
    port: u16,
    session: String,
    _turn: MutexGuard<'static, ()>,
}

impl Browser {
    /// Starts a browser, after any other test has closed its own.
    pub fn start() -> Self {
        let turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
        let started = Command::new("chromedriver").arg("--port=0").stdout(Stdio::piped()).stderr(Stdio::null()).spawn();
        let mut driver = started.unwrap_or_else(|error| {
            panic!("the explorer is tested in a real browser, and there is no chromedriver ({error}): `apt-get install chromium chromium-driver`")
        });
        let mut lines = BufReader::new(driver.stdout.take().unwrap()).lines();
        let port = lines.find_map(|line| {
            let line = line.ok()?;
            line.strip_suffix('.')?.rsplit_once("on port ")?.1.parse().ok()
        });
        let port = port.expect("chromedriver says on which port it listens");
        // Drains its output, so that it never blocks.
        std::thread::spawn(move || lines.for_each(drop));
        let mut browser = Self { driver, port, session: String::new(), _turn: turn };
        let options = json!({ "args": FLAGS });
        let wanted = json!({
            "browserName": "chrome",
            "timeouts": { "script": PATIENCE.as_secs() * 1000 },
            "goog:loggingPrefs": { "browser": "ALL" },
            "goog:chromeOptions": options,
        });
        let begun = browser.call("POST", "/session", &json!({ "capabilities": { "alwaysMatch": wanted } }));
        browser.session = begun["sessionId"].as_str().unwrap().to_owned();
        browser
    }

    /// One call, by HTTP/1.1; chromedriver keeps the connection open, so the length of the body counts.
    fn call(&self, method: &str, path: &str, body: &Json) -> Json {
        let (status, text) = self.exchange(method, path, body);
        let answer: Json = serde_json::from_str(&text).unwrap_or_else(|error| panic!("{error}: {text}"));
        assert!(status == 200, "{method} {path}: {answer}");
        answer["value"].clone()
    }

    fn exchange(&self, method: &str, path: &str, body: &Json) -> (u16, String) {
        let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, self.port)).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        let body = if method == "POST" { body.to_string() } else { String::new() };
        let head = format!("{method} {path} HTTP/1.1\r\nHost: 127.0.0.1:{}\r\n", self.port);
        let head = format!("{head}Content-Type: application/json\r\nContent-Length: {}\r\n\r\n", body.len());
        stream.write_all(format!("{head}{body}").as_bytes()).unwrap();
        let mut reader = BufReader::new(stream);
        let (mut status, mut length) = (0, 0);
        for line in reader.by_ref().lines() {
            let line = line.unwrap().to_lowercase();
            if line.is_empty() {
                break;
            }
            if line.starts_with("http/") {
                status = line.split(' ').nth(1).unwrap().parse().unwrap();
            } else if let Some(value) = line.strip_prefix("content-length:") {
                length = value.trim().parse().unwrap();
            }
        }
        let mut bytes = vec![0; length];
        reader.read_exact(&mut bytes).unwrap();
        (status, String::from_utf8(bytes).unwrap())
    }

    /// A browser without a network.
    pub fn without_network() -> Self {
        let browser = Self::start();
        browser.command("Network.enable", &json!({}));
        let off = json!({ "offline": true, "latency": 0, "downloadThroughput": 0, "uploadThroughput": 0 });
        browser.command("Network.emulateNetworkConditions", &off);
        browser
    }

    fn in_session(&self, method: &str, what: &str, body: &Json) -> Json {
        self.call(method, &format!("/session/{}/{what}", self.session), body)
    }

    /// Goes to an address.
    pub fn open(&self, address: &str) {
        self.in_session("POST", "url", &json!({ "url": address }));
    }

    /// Runs a script, and returns its result.
    pub fn run(&self, script: &str) -> Json {
        self.in_session("POST", "execute/sync", &json!({ "script": script, "args": [] }))
    }

    /// Evaluates an expression to text.
    pub fn text(&self, expression: &str) -> String {
        let value = self.run(&format!("return String({expression})"));
        value.as_str().unwrap_or_default().to_owned()
    }

    /// Waits until an expression is true.
    #[allow(clippy::disallowed_methods, reason = "the browser has to be polled")]
    pub fn until(&self, expression: &str) {
        let started = Instant::now();
        while self.run(&format!("return Boolean({expression})")) != true {
            let late = started.elapsed() > PATIENCE;
            assert!(
                !late,
                "{expression} does not become true; the page says:\n{}",
                self.text("document.body.innerText")
            );
            std::thread::sleep(Duration::from_millis(30));
        }
    }

    /// Waits until the first element that matches `selector` contains `text`.
    pub fn expect(&self, selector: &str, text: &str) {
        self.until(&format!("document.querySelector({})?.textContent.includes({})", json!(selector), json!(text)));
    }

    /// The texts of all elements that match `selector`.
    pub fn texts(&self, selector: &str) -> Vec<String> {
        let script =
            format!("return [...document.querySelectorAll({})].map((one) => one.textContent)", json!(selector));
        serde_json::from_value(self.run(&script)).unwrap()
    }

    /// Waits for an element, and returns its WebDriver path.
    fn element(&self, selector: &str) -> String {
        self.expect(selector, "");
        let found = self.in_session("POST", "element", &json!({ "using": "css selector", "value": selector }));
        format!("element/{}", found.as_object().unwrap().values().next().unwrap().as_str().unwrap())
    }

    /// Clicks the centre of an element with the mouse.
    pub fn click(&self, selector: &str) {
        self.in_session("POST", &format!("{}/click", self.element(selector)), &json!({}));
    }

    /// Replaces the text of a field.
    pub fn fill(&self, selector: &str, text: &str) {
        self.expect(selector, "");
        self.run(&format!("const field = document.querySelector({}); field.focus(); field.select()", json!(selector)));
        self.command("Input.insertText", &json!({ "text": text }));
    }

    /// Whether the page's policy blocks `eval`. The test uses a timer, because the driver's scripts are exempt.
    pub fn forbids_eval(&self) -> bool {
        self.run("setTimeout('window.evaluated = true', 0); window.waited = false; setTimeout(() => { window.waited = true; }, 100)");
        self.until("window.waited");
        self.run("return window.evaluated === true") == false
    }

    /// Presses and releases keys, one after the other.
    pub fn press(&self, keys: &[&str]) {
        let strokes = keys
            .iter()
            .flat_map(|key| [json!({ "type": "keyDown", "value": key }), json!({ "type": "keyUp", "value": key })]);
        let actions = json!([{ "type": "key", "id": "keys", "actions": strokes.collect::<Vec<_>>() }]);
        self.in_session("POST", "actions", &json!({ "actions": actions }));
    }

    /// Sends a command of the DevTools protocol.
    pub fn command(&self, command: &str, params: &Json) -> Json {
        self.in_session("POST", "goog/cdp/execute", &json!({ "cmd": command, "params": params }))
    }

    /// Sets the size of the window and the colour scheme.
    pub fn look(&self, width: u32, height: u32, scheme: &str) {
        let size = json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false });
        self.command("Emulation.setDeviceMetricsOverride", &size);
        let scheme = json!({ "features": [{ "name": "prefers-color-scheme", "value": scheme }] });
        self.command("Emulation.setEmulatedMedia", &scheme);
    }

    /// The picture of the window, as PNG in base64.
    pub fn screenshot(&self) -> String {
        self.in_session("GET", "screenshot", &Json::Null).as_str().unwrap().to_owned()
    }

    /// Fails if the console has an error or a warning.
    pub fn assert_quiet(&self) {
        let log = self.in_session("POST", "se/log", &json!({ "type": "browser" }));
        let loud = |line: &&Json| matches!(line["level"].as_str(), Some("SEVERE" | "WARNING"));
        let loud: Vec<&Json> = log.as_array().unwrap().iter().filter(loud).collect();
        assert!(loud.is_empty(), "{loud:#?}");
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        // Ends the session first, or the browser outlives the driver.
        if !self.session.is_empty() && !std::thread::panicking() {
            self.exchange("DELETE", &format!("/session/{}", self.session), &Json::Null);
        } else if !self.session.is_empty() {
            let ended = || self.exchange("DELETE", &format!("/session/{}", self.session), &Json::Null);
            drop(std::panic::catch_unwind(std::panic::AssertUnwindSafe(ended)));
        }
        let _ = self.driver.kill();
        let _ = self.driver.wait();
    }
}
