//! Labeled values in plain-text e-mails. The punctuation after a label depends on the language.

use marquee_texts::Texts;

pub(crate) fn labeled(texts: Texts, label: &str, value: &str) -> String {
    texts.with2("labeled-value", "label", label, "value", value)
}

/// Puts the value on its own line, as for a URL.
pub(crate) fn labeled_below(texts: Texts, label: &str, value: &str) -> String {
    format!("{}\n{value}", labeled(texts, label, "").trim_end())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_french_has_a_space_before_the_colon() {
        assert_eq!(labeled_below(Texts::for_tag("en"), "Total", "5"), "Total:\n5");
        let french = labeled_below(Texts::for_tag("fr"), "Total", "5");
        assert_eq!(french.split_whitespace().collect::<Vec<_>>(), ["Total", ":", "5"]);
    }
}
