//! Recognizes performances that a file lists but that must not go on sale.

use marquee_ledger::PerformanceId;
use marquee_search::fold::fold;
use marquee_state::quoted::QuotedText;

/// Comma-separated status words from schema.org, English, German and Spanish, in lowercase and without
/// accents.
const STATUS_WORDS: [(SkipReason, &str); 3] = [
    (
        SkipReason::Cancelled,
        "eventcancelled,cancelled,canceled,called off,abgesagt,entfallt,fallt aus,cancelado,cancelada,suspendido,suspendida",
    ),
    (SkipReason::Postponed, "eventpostponed,postponed,verschoben,aplazado,aplazada,pospuesto,pospuesta"),
    (SkipReason::SoldOut, "sold out,soldout,ausverkauft,agotado,agotada,agotadas"),
];

/// Punctuation that separates a status marker from the rest of a title.
const MARKER_DELIMITERS: [char; 11] = [':', '(', ')', '[', ']', '-', '–', '—', '*', '!', '|'];

/// The reason why a performance is skipped. An import never cancels an existing performance, because that
/// would trigger refunds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SkipReason {
    Cancelled,
    Postponed,
    SoldOut,
}

impl SkipReason {
    /// Parses a status such as `Postponed`, `https://schema.org/EventCancelled` or `abgesagt (Krankheit)`.
    pub(crate) fn from_status(status: &str) -> Option<Self> {
        // Match suffixes too ("Show cancelled"), except for sold out: "almost sold out" is still on sale.
        let mut parts = status.split(['/', ':']).map(fold);
        parts.find_map(|part| {
            let at_end = Self::find_by_word(|word| part.ends_with(word)).filter(|why| *why != Self::SoldOut);
            Self::find_by_word(|word| part.starts_with(word)).or(at_end)
        })
    }

    /// Finds a status marker in a title: `POSTPONED: Hamlet`, `Hamlet (abgesagt)`.
    pub(crate) fn find_in_title(title: &str) -> Option<Self> {
        title.split(MARKER_DELIMITERS).find_map(Self::from_title_part)
    }

    /// Returns the title without the marker that [`Self::find_in_title`] finds.
    pub(crate) fn strip_from_title(title: &str) -> String {
        if Self::find_in_title(title).is_none() {
            return title.to_owned();
        }
        let rest: String = title
            .split_inclusive(MARKER_DELIMITERS)
            .filter(|part| Self::from_title_part(part).is_none())
            .collect();
        rest.trim_matches(|letter: char| letter.is_whitespace() || MARKER_DELIMITERS.contains(&letter))
            .to_owned()
    }

    /// Returns the note to show for the skipped performance.
    pub(crate) fn skip_message(self, title: &str, on_sale: Option<PerformanceId>) -> String {
        let title = QuotedText(title);
        let (state, remedy) = match self {
            Self::Cancelled => ("cancelled", "cancel it on its page to refund all buyers"),
            Self::Postponed => ("postponed", "reschedule or cancel it on its page"),
            Self::SoldOut => ("sold out", "end its sale on its page if the tickets were sold elsewhere"),
        };
        match on_sale {
            Some(known) => {
                format!("{title} is {state} in the file but is still on sale as {known}: {remedy}")
            }
            None => format!("{title} is {state}, so this performance was skipped"),
        }
    }

    fn from_title_part(part: &str) -> Option<Self> {
        let part = fold(part);
        Self::find_by_word(|word| word == part)
    }

    fn find_by_word(is_said: impl Fn(&str) -> bool) -> Option<Self> {
        STATUS_WORDS.iter().find(|(_why, words)| words.split(',').any(&is_said)).map(|(why, _words)| *why)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn status_matches_by_prefix_or_suffix() {
        for (status, expected) in [
            ("Show cancelled", Some(SkipReason::Cancelled)),
            ("Sold out!", Some(SkipReason::SoldOut)),
            ("Almost sold out", None),
        ] {
            assert_eq!(SkipReason::from_status(status), expected, "{status}");
        }
    }

    #[test]
    fn status_marker_is_stripped_from_title() {
        for (title, bare) in [
            ("CANCELLED: Swan Lake", "Swan Lake"),
            ("Hamlet (fällt aus)", "Hamlet"),
            ("** Sold out ** Spider-Man", "Spider-Man"),
            ("The Cancelled Wedding!", "The Cancelled Wedding!"),
            ("Sold Out!", ""),
        ] {
            assert_eq!(SkipReason::strip_from_title(title), bare);
        }
    }
}
