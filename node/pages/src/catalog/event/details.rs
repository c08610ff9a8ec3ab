//! The description and details of an event.

use std::borrow::Cow;

use marquee_state::catalog::entity::{Event, EventDetails};
use marquee_texts::{Texts, to_sentence_case};
use pulldown_cmark::{Event as Mark, Parser, Tag};

/// A labeled value.
pub(crate) struct LabeledValue {
    pub(crate) name: Cow<'static, str>,
    pub(crate) value: String,
}

/// A span of a description.
#[derive(Default)]
pub(super) struct TextSpan {
    pub(super) text: String,
    pub(super) is_strong: bool,
    pub(super) href: Option<String>,
}

/// Parses `**bold text**` and links in a description. Other Markdown stays literal, because `M*A*S*H` is a
/// title.
pub(super) fn parse_description(description: &str) -> Vec<TextSpan> {
    let mut passages = Vec::new();
    let mut done = 0;
    for (mark, range) in Parser::new(description).into_offset_iter() {
        let typed = &description[range.clone()];
        let marked = if let Mark::Start(Tag::Link { dest_url, .. }) = &mark {
            let text =
                typed.strip_prefix('[').and_then(|rest| rest.rsplit_once("](")).map(|(text, _to)| text);
            text.filter(|_text| is_http_url(dest_url)).map(|text| (text, Some(dest_url.to_string())))
        } else if mark == Mark::Start(Tag::Strong) {
            typed.strip_prefix("**").and_then(|rest| rest.strip_suffix("**")).map(|text| (text, None))
        } else {
            None
        };
        if let Some((text, href)) = marked.filter(|_marked| range.start >= done) {
            push_linkified_text(&mut passages, &description[done..range.start]);
            passages.push(TextSpan { text: text.to_owned(), is_strong: href.is_none(), href });
            done = range.end;
        }
    }
    push_linkified_text(&mut passages, &description[done..]);
    passages
}

/// Appends plain text, turning URLs into links.
fn push_linkified_text(passages: &mut Vec<TextSpan>, text: &str) {
    let mut plain = TextSpan::default();
    for word in text.split_inclusive(char::is_whitespace) {
        let address = word.trim_end().trim_end_matches(['.', ',', ';', ':', '!', '?']);
        if is_http_url(address) {
            let link =
                TextSpan { text: address.to_owned(), is_strong: false, href: Some(address.to_owned()) };
            passages.extend([std::mem::take(&mut plain), link]);
            plain.text.push_str(&word[address.len()..]);
        } else {
            plain.text.push_str(word);
        }
    }
    passages.extend(Some(plain).filter(|plain| !plain.text.is_empty()));
}

fn is_http_url(address: &str) -> bool {
    address.starts_with("https://") || address.starts_with("http://")
}

/// Returns a summary short enough for a search engine snippet.
pub(crate) fn summarize_event(texts: Texts, event: &Event) -> String {
    /// Search engines truncate snippets longer than this many characters.
    const LETTERS: usize = 155;
    let facts = &event.facts;
    let plain: String =
        parse_description(&facts.description).into_iter().map(|passage| passage.text).collect();
    let description = plain.split_whitespace().collect::<Vec<_>>().join(" ");
    if description.is_empty() {
        return texts.with("event-summary", "title", &facts.title);
    }
    let Some((end, _letter)) = description.char_indices().nth(LETTERS) else { return description };
    let words = description[..end].rsplit_once(' ').map_or(&description[..end], |(words, _broken)| words);
    format!("{}…", words.trim_end_matches([',', ';', '.', ' ']))
}

/// Returns the age rating, the running time and up to three genres.
pub(crate) fn key_facts(texts: Texts, facts: &EventDetails) -> Vec<String> {
    let genres = facts.genres.iter().take(3).map(|genre| to_sentence_case(genre));
    [facts.age_rating.clone(), format_running_time(texts, facts)]
        .into_iter()
        .chain(genres)
        .filter(|fact| !fact.is_empty())
        .collect()
}

pub(super) fn event_details(texts: Texts, facts: &EventDetails) -> Vec<LabeledValue> {
    let mut shown = Vec::new();
    let mut add = |name, value: String| {
        if !value.is_empty() {
            shown.push(LabeledValue { name: texts.t(name), value });
        }
    };
    add("presented-by", facts.host.clone());
    add("genre", facts.genres.iter().map(|genre| to_sentence_case(genre)).collect::<Vec<_>>().join(", "));
    add("spoken-language", language_name(texts, &facts.language));
    let subtitles = facts.subtitle_languages.iter().map(|tag| language_name(texts, tag));
    add("subtitles", subtitles.collect::<Vec<_>>().join(", "));
    add("length", format_running_time(texts, facts));
    add("rated", facts.age_rating.clone());
    shown
}

fn format_running_time(texts: Texts, facts: &EventDetails) -> String {
    facts.duration_min.map_or_else(String::new, |minutes| match (minutes / 60, minutes % 60) {
        (0, minutes) => texts.with("only-minutes", "minutes", minutes),
        (hours, 0) => texts.with("only-hours", "hours", hours),
        (hours, minutes) => texts.with2("hours-and-minutes", "hours", hours, "minutes", minutes),
    })
}

/// Returns the translated name of a language, or its tag if it is unknown.
fn language_name(texts: Texts, tag: &str) -> String {
    let key = format!("language-{}", tag.split('-').next().unwrap_or_default());
    texts.try_translate(&key).unwrap_or_else(|| tag.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_bold_text_and_links_are_formatted() {
        for (typed, expected) in [
            ("The **Bar** is open.\n\nCome!", "The {Bar} is open.\n\nCome!"),
            ("See [the menü](https://a.example/m).", "See {the menü → https://a.example/m}."),
            ("At https://a.example, daily", "At {https://a.example → https://a.example}, daily"),
            ("**a **b** c**", "{a **b** c}"),
            ("# 1: M*A*S*H <b>&amp; __init__", "# 1: M*A*S*H <b>&amp; __init__"),
            ("[x](javascript:alert(1))", "[x](javascript:alert(1))"),
        ] {
            let shown =
                parse_description(typed).into_iter().map(|TextSpan { text, is_strong, href }| match href {
                    Some(href) => format!("{{{text} → {href}}}"),
                    None if is_strong => format!("{{{text}}}"),
                    None => text,
                });
            assert_eq!(shown.collect::<String>(), expected);
        }
    }
}
