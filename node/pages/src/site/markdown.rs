//! Renders Markdown as HTML. Raw HTML is always escaped, and links with unsafe schemes are disabled.

use pulldown_cmark::{CowStr, Event, Options, Parser, Tag, TagEnd, html};

/// Renders a text that a user wrote. Its headings get no ids, which could clash with those of the page.
pub(crate) fn render(markdown: &str) -> String {
    to_safe_html(parse(markdown))
}

/// Returns the Markdown that renders as exactly this line of text.
pub(crate) fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for letter in text.chars() {
        if letter.is_ascii_punctuation() {
            escaped.push('\\');
        }
        escaped.push(letter);
    }
    escaped
}

/// Renders a page of the manual, with an anchor on each heading.
///
/// `resolve` returns the URL of a relative link or image. If it returns `None`, only the text remains.
pub(crate) fn render_with_links(markdown: &str, resolve: impl Fn(&str) -> Option<String>) -> String {
    let mut events = resolve_links(parse(markdown), resolve);
    add_anchors(&mut events);
    to_safe_html(events)
}

fn parse(markdown: &str) -> Vec<Event<'_>> {
    Parser::new_ext(markdown, Options::ENABLE_TABLES).collect()
}

fn has_safe_prefix(url: &str) -> bool {
    ["https://", "http://", "mailto:", "tel:", "/", "#"].iter().any(|prefix| url.starts_with(prefix))
}

fn resolve_links(events: Vec<Event<'_>>, resolve: impl Fn(&str) -> Option<String>) -> Vec<Event<'_>> {
    let mut resolved = Vec::with_capacity(events.len());
    // For each open link or image, whether its tags stay.
    let mut open_tags = Vec::new();
    for mut event in events {
        let mut is_kept = true;
        if let Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) = &mut event {
            if !has_safe_prefix(dest_url) {
                match resolve(dest_url) {
                    Some(url) => *dest_url = url.into(),
                    None => is_kept = false,
                }
            }
            open_tags.push(is_kept);
        } else if matches!(event, Event::End(TagEnd::Link | TagEnd::Image)) {
            is_kept = open_tags.pop() == Some(true);
        }
        if is_kept {
            resolved.push(event);
        }
    }
    resolved
}

fn add_anchors(events: &mut [Event<'_>]) {
    // In reverse, a heading's text comes before the tag that needs it.
    let mut title = String::new();
    for event in events.iter_mut().rev() {
        if let Event::End(TagEnd::Heading(_)) = event {
            title.clear();
        } else if let Event::Text(text) | Event::Code(text) = event {
            title.insert_str(0, text);
        } else if let Event::Start(Tag::Heading { id, .. }) = event {
            *id = Some(anchor(&title).into());
        }
    }
}

/// Derives the same anchor from a heading as the book and GitHub do.
fn anchor(title: &str) -> String {
    let words = title.to_lowercase().replace(' ', "-");
    words.chars().filter(|letter| letter.is_alphanumeric() || matches!(letter, '-' | '_')).collect()
}

fn to_safe_html(events: Vec<Event<'_>>) -> String {
    let events = events.into_iter().map(|mut event| {
        if let Event::Html(markup) | Event::InlineHtml(markup) = event {
            return Event::Text(markup);
        }
        if let Event::Start(Tag::Link { dest_url, .. }) = &mut event
            && !has_safe_prefix(dest_url)
        {
            *dest_url = CowStr::Borrowed("#");
        }
        event
    });
    let mut written = String::new();
    html::push_html(&mut written, events);
    written
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn raw_html_is_escaped_and_unsafe_links_are_disabled() {
        for (markdown, expected) in [
            ("## Refunds\n\nAsk *us*.", "<h2>Refunds</h2>\n<p>Ask <em>us</em>.</p>\n"),
            ("a <b>bold</b> one", "<p>a &lt;b&gt;bold&lt;/b&gt; one</p>\n"),
            ("[us](mailto:a@b.example)", "<p><a href=\"mailto:a@b.example\">us</a></p>\n"),
            ("[us](javascript:alert(1))", "<p><a href=\"#\">us</a></p>\n"),
            ("[us](prices.md)", "<p><a href=\"#\">us</a></p>\n"),
        ] {
            assert_eq!(render(markdown), expected, "{markdown}");
        }
        assert!(!render("<script>alert(1)</script>").contains("<script"));
    }

    #[test]
    fn the_manual_gets_anchors_and_resolved_links() {
        let resolve = |target: &str| target.strip_suffix(".md").map(|name| format!("/help/{name}"));
        for (markdown, expected) in [
            (
                "## 1. Use `in`, now\n\nText",
                "<h2 id=\"1-use-in-now\">1. Use <code>in</code>, now</h2>\n<p>Text</p>\n",
            ),
            ("[a](b.md) [c](#d)", "<p><a href=\"/help/b\">a</a> <a href=\"#d\">c</a></p>\n"),
            ("[*a*](b.yml) <i>", "<p><em>a</em> &lt;i&gt;</p>\n"),
        ] {
            assert_eq!(render_with_links(markdown, resolve), expected, "{markdown}");
        }
    }
}
