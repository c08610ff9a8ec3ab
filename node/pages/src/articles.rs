//! Help center articles and their search.
//!
//! The articles are compiled into the binary in every supported language, so a node serves them even when it
//! is disconnected.

use marquee_search::fold::fold;
use marquee_texts::{Cut, Texts};

/// A help article.
pub(super) struct Article {
    /// URL slug.
    pub(super) name: &'static str,
    /// Message key of the title.
    title: &'static str,
    /// The paragraphs.
    parts: &'static [Part],
    /// Message key of extra search keywords that do not appear in the text.
    also: &'static str,
    /// Whether the article lists the visitor's bookings, and with which actions.
    pub(super) own: Own,
}

/// A paragraph of an article: its translation key and, if its text has a `[bracketed]` link, the link's URL.
struct Part {
    key: &'static str,
    link: Option<&'static str>,
    /// Whether the paragraph applies only when e-mail delivery is configured.
    is_mailed: bool,
}

/// Whether a help article lists the visitor's bookings, and which action it offers for each.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Own {
    /// The article shows no bookings.
    Nothing,
    /// The article lists the bookings.
    Bookings,
    /// The article offers to resend each booking's tickets.
    Letters,
    /// The article links to each booking's cancellation page.
    Cancelling,
}

const fn says(key: &'static str) -> Part {
    Part { key, link: None, is_mailed: false }
}

const fn leads(key: &'static str, href: &'static str) -> Part {
    Part { key, link: Some(href), is_mailed: false }
}

const fn mailed(key: &'static str, href: &'static str) -> Part {
    Part { key, link: Some(href), is_mailed: true }
}

/// All articles, with the most common questions first.
pub(super) static ARTICLES: [Article; 9] = [
    Article {
        name: "no-ticket",
        title: "art-no-ticket",
        parts: &[
            leads("art-no-ticket-booking", "/bookings"),
            says("art-no-ticket-waits"),
            says("art-no-ticket-gone"),
            mailed("art-no-ticket-find", "/find-bookings"),
        ],
        also: "art-no-ticket-also",
        own: Own::Bookings,
    },
    Article {
        name: "no-email",
        title: "art-no-email",
        parts: &[
            says("art-no-email-look"),
            mailed("art-no-email-find", "/find-bookings"),
            leads("art-no-email-page", "/bookings"),
        ],
        also: "art-no-email-also",
        own: Own::Letters,
    },
    Article {
        name: "cannot-come",
        title: "art-cannot-come",
        parts: &[
            leads("art-cannot-come-back", "/help/refunds"),
            leads("art-cannot-come-give", "/help/tickets"),
        ],
        also: "art-cannot-come-also",
        own: Own::Cancelling,
    },
    Article {
        name: "moved",
        title: "art-moved",
        parts: &[says("art-moved-valid"), says("art-moved-back"), says("art-moved-off")],
        also: "art-moved-also",
        own: Own::Cancelling,
    },
    Article {
        name: "seats",
        title: "help-seats",
        parts: &[says("help-seats-live"), says("help-seats-keys")],
        also: "help-seats-also",
        own: Own::Nothing,
    },
    Article {
        name: "paying",
        title: "help-paying",
        parts: &[says("help-paying-words")],
        also: "help-paying-also",
        own: Own::Nothing,
    },
    Article {
        name: "tickets",
        title: "help-tickets",
        parts: &[leads("help-tickets-words", "/bookings")],
        also: "help-tickets-also",
        own: Own::Nothing,
    },
    Article {
        name: "refunds",
        title: "help-refunds",
        parts: &[says("help-refunds-words")],
        also: "help-refunds-also",
        own: Own::Nothing,
    },
    Article {
        name: "account",
        title: "help-account",
        parts: &[leads("help-account-words", "/account")],
        also: "help-account-also",
        own: Own::Nothing,
    },
];

/// A translated paragraph.
pub(super) struct Paragraph {
    pub(super) words: Cut,
    /// URL of the link in the text, if it has one.
    pub(super) link: Option<&'static str>,
}

impl Article {
    /// Looks up an article by its slug.
    pub(super) fn named(name: &str) -> Option<&'static Self> {
        ARTICLES.iter().find(|article| article.name == name)
    }

    pub(super) fn title(&self, texts: Texts) -> String {
        texts.t(self.title).into_owned()
    }

    /// Returns the paragraphs, omitting those about e-mail unless `sends_mail` is set.
    pub(super) fn paragraphs(&self, texts: Texts, sends_mail: bool) -> Vec<Paragraph> {
        let parts = self.parts.iter().filter(|part| sends_mail || !part.is_mailed);
        parts.map(|part| Paragraph { words: texts.cut(part.key), link: part.link }).collect()
    }

    /// Returns the article as plain text, which support agents use as a reply template.
    pub(super) fn text(&self, texts: Texts, sends_mail: bool) -> String {
        let paragraphs = self.paragraphs(texts, sends_mail).into_iter();
        let texts = paragraphs.map(|Paragraph { words, .. }| words.before + &words.marked + &words.after);
        texts.collect::<Vec<_>>().join("\n\n")
    }
}

/// Returns the articles that match a query, best first.
///
/// Words are weighted by inverse document frequency and count double in a title, so no language needs a
/// stop-word list.
pub(super) fn find(texts: Texts, asked: &str) -> Vec<&'static Article> {
    let folded: Vec<(String, String)> = ARTICLES
        .iter()
        .map(|article| {
            let whole = format!("{} {}", article.text(texts, true), texts.t(article.also));
            (fold(&article.title(texts)), fold(&whole))
        })
        .collect();
    // Short words must match exactly, because they are prefixes of too many others.
    let fits = |known: &str, word: &str| if word.len() > 4 { known.starts_with(word) } else { known == word };
    let has = |text: &str, word: &str| text.split(' ').any(|known| fits(known, word));
    let mut scores = [0.0; ARTICLES.len()];
    for word in fold(asked).split(' ').filter(|word| word.chars().count() > 2).take(20) {
        let with = folded.iter().filter(|(title, whole)| has(title, word) || has(whole, word)).count();
        let weight = (ARTICLES.len() as f64 / with.max(1) as f64).ln();
        for (score, (title, whole)) in scores.iter_mut().zip(&folded) {
            *score += weight * if has(title, word) { 2.0 } else { f64::from(u8::from(has(whole, word))) };
        }
    }
    let best = scores.iter().copied().fold(0.0, f64::max);
    let mut found: Vec<_> = ARTICLES
        .iter()
        .zip(scores)
        .filter(|(_article, score)| *score > 0.0 && *score >= best / 3.0)
        .collect();
    found.sort_by(|(_, one), (_, other)| other.total_cmp(one));
    found.into_iter().map(|(article, _score)| article).collect()
}

#[cfg(test)]
mod tests {
    use marquee_texts::Language;

    use super::*;

    #[test]
    fn search_ranks_the_relevant_article_first() {
        for (language, asked, name) in [
            (Language::English, "I paid, but where is my ticket??", "no-ticket"),
            (Language::English, "confirmation mail missing", "no-email"),
            (Language::English, "I am ill", "cannot-come"),
            (Language::English, "postponed", "moved"),
            (Language::English, "delete my account", "account"),
            (Language::German, "Ich bin krank", "cannot-come"),
            (Language::German, "verschoben", "moved"),
            (Language::German, "Rollstuhl", "seats"),
            (Language::Spanish, "no me ha llegado el correo", "no-email"),
            (Language::Spanish, "reembolso", "refunds"),
        ] {
            let found = find(Texts::of(language), asked);
            assert_eq!(found.first().map(|article| article.name), Some(name), "{asked}");
        }
        assert!(find(Texts::of(Language::English), "xyzzy of").is_empty());
    }

    #[test]
    fn every_linked_paragraph_has_a_marked_span() {
        for language in Language::ALL {
            for article in &ARTICLES {
                for paragraph in article.paragraphs(Texts::of(language), true) {
                    assert_eq!(
                        paragraph.link.is_some(),
                        !paragraph.words.marked.is_empty(),
                        "{}",
                        article.name
                    );
                }
            }
        }
    }
}
