//! English formatting of times and keys for feeds and structured data, and small formats that several pages share.

use marquee_texts::Texts;

/// Formats a countdown as `4:05`, or as `11:04:05` from one hour.
pub(crate) fn format_countdown(ms: u64) -> String {
    let seconds = ms.div_ceil(1_000);
    match (seconds / 3_600, seconds / 60 % 60, seconds % 60) {
        (0, minutes, seconds) => format!("{minutes}:{seconds:02}"),
        (hours, minutes, seconds) => format!("{hours}:{minutes:02}:{seconds:02}"),
    }
}

/// Returns the label above the name of an event (`prefix` is `kind`) or a venue (`venue`). The type "other" has none.
pub(crate) fn type_label(texts: Texts, prefix: &str, word: &str) -> String {
    if word == "other" { String::new() } else { texts.word(prefix, word) }
}

/// Escapes a value for a URL's query or a cookie.
pub(crate) fn url_encode(value: &str) -> String {
    form_urlencoded::byte_serialize(value.as_bytes()).collect()
}

#[cfg(test)]
mod tests {
    use marquee_texts::to_sentence_case as title;

    use super::*;

    #[test]
    fn formats_keys_and_countdowns() {
        assert_eq!((title("senior_citizen").as_str(), title("").as_str()), ("Senior citizen", ""));
        assert_eq!(["Meia-entrada", "front-row"].map(title), ["Meia-entrada", "Front row"]);
        assert_eq!((format_countdown(245_000).as_str(), format_countdown(1).as_str()), ("4:05", "0:01"));
        assert_eq!(format_countdown(3_600_000 + 245_000), "1:04:05");
    }
}
