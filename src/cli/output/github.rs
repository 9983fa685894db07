//! Writes annotations and the step summary automatically in GitHub Actions.

use std::fs::OpenOptions;
use std::io::Write;

use super::{Destination, Outputs};
use crate::account::Account;
use crate::cli::{Error, Session, Streams};
use crate::report::{Artifact, find_format, report_with_artifacts};

/// GitHub accepts at most 1 MiB from each step. Earlier commands of the step count too.
const SUMMARY_BYTES_MAX: usize = 1 << 20;

/// Whether the program runs in GitHub Actions.
pub(crate) fn is_here(session: &Session<'_>) -> bool {
    session.variable("GITHUB_ACTIONS") == Some("true")
}

/// Writes the annotations of a run, unless they are an output anyway.
pub(crate) fn annotate(account: &Account<'_>, outputs: &mut Outputs, streams: &mut Streams<'_>) {
    let github = find_format("github").expect("it is one of the formats");
    if outputs.formats.iter().any(|(format, _)| format.name == github.name) {
        return;
    }
    // The runner reads both streams; standard output may be a document.
    let is_free = outputs.texts.iter().any(|text| matches!(text, Destination::Out));
    let mut to = if is_free { Destination::Out } else { Destination::Err };
    streams.with_commands(|streams| outputs.errors.record(to.write(streams, &github.end(account))));
}

/// Appends to the summary of the step.
pub(crate) fn summarise(session: &Session<'_>, account: &Account<'_>, pages: &[Artifact<'_>]) -> Result<(), Error> {
    let Some(file) = session.variable("GITHUB_STEP_SUMMARY") else { return Ok(()) };
    let markdown = report_with_artifacts(account, pages, artifacts_url(session).as_deref());
    let path = session.folder.join(file);
    let failed = |error| Error::File { verb: "write", path: path.clone(), error };
    let mut summary = OpenOptions::new().create(true).append(true).open(&path).map_err(failed)?;
    let written = summary.metadata().map_err(failed)?.len();
    let room = SUMMARY_BYTES_MAX.saturating_sub(usize::try_from(written).unwrap_or(usize::MAX));
    summary.write_all(cut(&markdown, room).as_bytes()).map_err(failed)
}

/// The list of artifacts of this workflow run. A file inside an artifact has no address of its own.
fn artifacts_url(session: &Session<'_>) -> Option<String> {
    let [server, repository, run] =
        ["GITHUB_SERVER_URL", "GITHUB_REPOSITORY", "GITHUB_RUN_ID"].map(|name| session.variable(name));
    Some(format!("{}/{}/actions/runs/{}#artifacts", server?, repository?, run?))
}

/// Truncates a summary to `room` bytes, at the end of a line outside code blocks and `<details>`.
fn cut(text: &str, room: usize) -> String {
    const NOTE: &str = "\n_The rest is too long for a summary._\n";
    if text.len() <= room {
        return text.to_owned();
    }
    let Some(room) = room.checked_sub(NOTE.len()) else { return String::new() };
    let mut end = 0;
    let mut last = 0;
    // The fence of the open code block.
    let mut fence: Option<&str> = None;
    let mut is_folded = false;
    for line in text.split_inclusive('\n') {
        end += line.len();
        if end > room {
            break;
        }
        let marks = &line[..line.len() - line.trim_start_matches('`').len()];
        match fence {
            Some(opened) if marks == opened && line.trim_end() == marks => fence = None,
            None if marks.len() >= 3 => fence = Some(marks),
            Some(_) | None => {}
        }
        if fence.is_none() {
            is_folded = (is_folded || line.starts_with("<details>")) && !line.starts_with("</details>");
            last = if is_folded { last } else { end };
        }
    }
    format!("{}{NOTE}", &text[..last])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_summary_is_cut_where_nothing_is_open() {
        let text = "# A\n\n```mermaid\nsequenceDiagram\n```\n\n<details><summary>S</summary>\n\n````text\n```\n````\n\n</details>\nend\n";
        assert_eq!(cut(text, text.len()), text);
        let whole = ["", "# A\n", "# A\n\n", "# A\n\n```mermaid\nsequenceDiagram\n```\n"];
        for room in 0..text.len() {
            let cut = cut(text, room);
            assert!(cut.len() <= room);
            let Some(kept) = cut.strip_suffix("\n_The rest is too long for a summary._\n") else {
                assert_eq!(cut, "");
                continue;
            };
            let is_after_all = kept.ends_with("```\n\n") || kept.ends_with("</details>\n");
            assert!(whole.contains(&kept) || is_after_all, "{kept}");
        }
    }
}
