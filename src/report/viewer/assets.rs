//! Embeds the files of `src/explorer/page` in the program. There is no build step.
//!
//! Its folder `vendor` has `preact`, its hooks and `htm` as published on npm, with their licences. A test pins their
//! hashes.

use std::fmt::Write;

use base64::prelude::{BASE64_STANDARD, Engine};
use sha2::{Digest, Sha256};

/// A file of the page.
#[derive(Clone, Copy, Debug)]
pub struct Asset {
    /// Its path below `/assets/`.
    pub name: &'static str,
    /// Its import specifier; empty unless it is a module.
    pub specifier: &'static str,
    /// Its media type.
    pub mime: &'static str,
    /// Its text.
    pub text: &'static str,
}

const SCRIPT: &str = "text/javascript; charset=utf-8";
const SHEET: &str = "text/css; charset=utf-8";

/// The text of a file of the page.
macro_rules! page_file {
    ($name:expr) => {
        include_str!(concat!("../../explorer/page/", $name))
    };
}

/// The module `NAME.js`, imported as `quorate/NAME`.
macro_rules! module {
    ($name:literal) => {
        Asset {
            name: concat!($name, ".js"),
            specifier: concat!("quorate/", $name),
            mime: SCRIPT,
            text: page_file!(concat!($name, ".js")),
        }
    };
}

/// All files of the page.
#[rustfmt::skip]
pub static ASSETS: &[Asset] = &[
    Asset { name: "style.css", specifier: "", mime: SHEET, text: page_file!("style.css") },
    module!("app"),
    module!("changes"),
    module!("diagram/annotations"),
    module!("diagram/arrows"),
    module!("diagram/diagram"),
    module!("diagram/endnotes"),
    module!("diagram/faults"),
    module!("diagram/find"),
    module!("diagram/folding"),
    module!("diagram/labels"),
    module!("diagram/lanes"),
    module!("diagram/leases"),
    module!("diagram/logs"),
    module!("diagram/marks"),
    module!("diagram/names"),
    module!("diagram/original"),
    module!("diagram/phases"),
    module!("diagram/picture"),
    module!("diagram/rows"),
    module!("dialogs/check"),
    module!("dialogs/compare"),
    module!("dialogs/dialogs"),
    module!("dialogs/growth"),
    module!("dialogs/machine"),
    module!("dialogs/search"),
    module!("dialogs/settings"),
    module!("fields"),
    module!("following"),
    module!("header"),
    module!("hooks"),
    module!("outcome"),
    module!("panels/calls"),
    module!("panels/caveats"),
    module!("panels/code"),
    module!("panels/nodes"),
    module!("panels/panels"),
    module!("panels/splitter"),
    module!("panels/state"),
    module!("panels/steps"),
    module!("panels/tabs"),
    module!("panels/tasks"),
    module!("panels/timeline"),
    module!("panels/why"),
    module!("report"),
    module!("source"),
    module!("start"),
    module!("stories"),
    module!("welcome"),
    module!("words"),
    Asset { name: "vendor/preact.js", specifier: "preact", mime: SCRIPT, text: page_file!("vendor/preact.js") },
    Asset { name: "vendor/hooks.js", specifier: "preact/hooks", mime: SCRIPT, text: page_file!("vendor/hooks.js") },
    Asset { name: "vendor/htm.js", specifier: "htm", mime: SCRIPT, text: page_file!("vendor/htm.js") },
];

/// The template of the page, with `{{…}}` placeholders.
const FRAME: &str = page_file!("index.html");

/// The import map of the page, with the address of each module.
pub fn import_map(address: impl Fn(&Asset) -> String) -> String {
    let mut map = String::from("{\"imports\":{");
    let modules = ASSETS.iter().filter(|asset| !asset.specifier.is_empty());
    for (ix, asset) in modules.enumerate() {
        let comma = if ix == 0 { "" } else { "," };
        let _ = write!(map, "{comma}\"{}\":\"{}\"", asset.specifier, address(asset));
    }
    map + "}}"
}

/// The hash of a text, as a source in a Content-Security-Policy.
pub fn sha256_base64(text: &str) -> String {
    format!("sha256-{}", BASE64_STANDARD.encode(Sha256::digest(text)))
}

/// Fills in the template.
pub(super) fn framed(title: &str, policy: &str, style: &str, scripts: &str, data: &str) -> String {
    let parts = [
        ("{{title}}", title),
        ("{{policy}}", policy),
        ("{{style}}", style),
        ("{{scripts}}", scripts),
        ("{{data}}", data),
    ];
    let mut page = String::with_capacity(FRAME.len() + style.len() + scripts.len() + data.len());
    let mut rest = FRAME;
    // A single pass, because the inserted text may itself contain placeholders.
    while let Some((start, (mark, part))) =
        parts.iter().filter_map(|part| Some((rest.find(part.0)?, part))).min_by_key(|(start, _)| *start)
    {
        page.push_str(&rest[..start]);
        page.push_str(part);
        rest = &rest[start + mark.len()..];
    }
    page.push_str(rest);
    page
}

/// The page for the server, and its Content-Security-Policy.
pub(crate) fn served() -> (String, String) {
    let map = import_map(|asset| format!("/assets/{}", asset.name));
    let policy = format!(
        "default-src 'none'; script-src 'self' '{}'; style-src 'self'; connect-src 'self'; img-src 'self' blob: data:; \
         base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
        sha256_base64(&map)
    );
    let scripts =
        format!("<script type=\"importmap\">{map}</script>\n<script type=\"module\" src=\"/assets/app.js\"></script>");
    let style = "<link rel=\"stylesheet\" href=\"/assets/style.css\">";
    (framed("quorate explore", "", style, &scripts, ""), policy)
}
