//! The pages of [`pages`](super::pages) as a website: plain HTML without scripts.

use pulldown_cmark::{CowStr, Event, HeadingLevel, Options, Parser, Tag, html};

use super::pages::anchor;
use crate::text::xml::escaped;

const STYLE: &str = include_str!("site.css");

/// A page of the website from a page in Markdown, whose links to other `.md` pages lead to their `.html` pages.
///
/// HTML in the Markdown is shown as text, and the page has a policy that forbids scripts.
pub(crate) fn html(markdown: &str) -> String {
    let mut events: Vec<Event<'_>> = Parser::new_ext(markdown, Options::ENABLE_TABLES).map(as_text).collect();
    let title = name_headings(&mut events);
    let mut body = String::new();
    html::push_html(&mut body, events.into_iter());
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width\">\n\
         <meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">\n\
         <title>{}</title>\n<style>\n{STYLE}</style>\n</head>\n<body>\n{body}</body>\n</html>\n",
        escaped(&title)
    )
}

fn as_text(event: Event<'_>) -> Event<'_> {
    match event {
        Event::Html(text) | Event::InlineHtml(text) => Event::Text(text),
        Event::Start(Tag::Link { link_type, dest_url, title, id }) if !dest_url.starts_with("https://") => {
            Event::Start(Tag::Link { link_type, dest_url: html_page(&dest_url).into(), title, id })
        }
        event => event,
    }
}

/// `protocols/raft.md#checks` as `protocols/raft.html#checks`.
fn html_page(link: &str) -> String {
    let (page, place) = link.split_once('#').map_or((link, None), |(page, place)| (page, Some(place)));
    let page = page.strip_suffix(".md").map_or_else(|| page.to_owned(), |page| format!("{page}.html"));
    place.map_or_else(|| page.clone(), |place| format!("{page}#{place}"))
}

/// Gives each heading its anchor, and returns the text of the first one.
fn name_headings(events: &mut [Event<'_>]) -> String {
    let mut title = None;
    for start in 0..events.len() {
        if !matches!(events[start], Event::Start(Tag::Heading { .. })) {
            continue;
        }
        let inside = events[start + 1..].iter().take_while(|event| !matches!(event, Event::End(_)));
        let words: String = inside
            .map(|event| match event {
                Event::Text(text) | Event::Code(text) => text.as_ref(),
                _ => "",
            })
            .collect();
        if let Event::Start(Tag::Heading { id, level, .. }) = &mut events[start] {
            *id = Some(CowStr::from(anchor(&words)));
            if *level == HeadingLevel::H1 {
                title.get_or_insert(words);
            }
        }
    }
    title.unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_lead_to_html_pages_and_headings_have_anchors() {
        let page = html("# Two `tags`\n\n[a](../b/c.md#d-e) [x](https://example.org/a.md)\n");
        assert!(page.contains("\"https://example.org/a.md\""), "{page}");
        assert!(page.contains("<title>Two tags</title>"), "{page}");
        assert!(page.contains("<h1 id=\"two-tags\">Two <code>tags</code></h1>"), "{page}");
        assert!(page.contains("<a href=\"../b/c.html#d-e\">a</a>"), "{page}");
    }

    #[test]
    fn html_in_a_page_is_text() {
        let page = html("a <script>alert(1)</script>\n\n<img src=x onerror=alert(1)>\n");
        assert!(!page.contains("<script") && !page.contains("<img"), "{page}");
        assert!(page.contains("&lt;script&gt;alert(1)&lt;/script&gt;"), "{page}");
    }
}
