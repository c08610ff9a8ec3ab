//! Help center articles and their search.
//!
//! The articles are compiled into the binary in every supported language, so a node serves them even when it
//! is disconnected.

use marquee_search::fold::fold;
use marquee_texts::{LinkedText, Texts};

/// A help article.
pub(crate) struct HelpArticle {
    /// URL slug.
    pub(crate) name: &'static str,
    /// Message key of the title.
    title: &'static str,
    /// The paragraphs.
    parts: &'static [ParagraphSpec],
    /// Message key of extra search keywords that do not appear in the text.
    also: &'static str,
    /// Whether the article lists the visitor's bookings, and with which actions.
    pub(crate) own: BookingActions,
}

/// A paragraph of an article: its translation key and, if its text has a `[bracketed]` link, the link's URL.
struct ParagraphSpec {
    key: &'static str,
    link: Option<&'static str>,
    /// Whether the paragraph applies only when e-mail delivery is configured.
    is_mailed: bool,
}

/// Whether a help article lists the visitor's bookings, and which action it offers for each.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum BookingActions {
    /// The article shows no bookings.
    Nothing,
    /// The article lists the bookings.
    Bookings,
    /// The article offers to resend each booking's tickets.
    Letters,
    /// The article links to each booking's cancellation page.
    Cancelling,
}

const fn plain_paragraph(key: &'static str) -> ParagraphSpec {
    ParagraphSpec { key, link: None, is_mailed: false }
}

const fn linked_paragraph(key: &'static str, href: &'static str) -> ParagraphSpec {
    ParagraphSpec { key, link: Some(href), is_mailed: false }
}

const fn email_only_paragraph(key: &'static str, href: &'static str) -> ParagraphSpec {
    ParagraphSpec { key, link: Some(href), is_mailed: true }
}

/// All articles, with the most common questions first.
pub(crate) static ARTICLES: [HelpArticle; 14] = [
    HelpArticle {
        name: "no-ticket",
        title: "art-no-ticket",
        parts: &[
            linked_paragraph("art-no-ticket-booking", "/bookings"),
            plain_paragraph("art-no-ticket-waits"),
            plain_paragraph("art-no-ticket-gone"),
            email_only_paragraph("art-no-ticket-find", "/find-bookings"),
        ],
        also: "art-no-ticket-also",
        own: BookingActions::Bookings,
    },
    HelpArticle {
        name: "no-email",
        title: "art-no-email",
        parts: &[
            plain_paragraph("art-no-email-look"),
            email_only_paragraph("art-no-email-find", "/find-bookings"),
            email_only_paragraph("confirmation-help-wrong-email", "/bookings"),
            linked_paragraph("art-no-email-page", "/bookings"),
        ],
        also: "art-no-email-also",
        own: BookingActions::Letters,
    },
    HelpArticle {
        name: "cannot-come",
        title: "art-cannot-come",
        parts: &[
            linked_paragraph("art-cannot-come-back", "/help/refunds"),
            linked_paragraph("art-cannot-come-give", "/help/tickets"),
        ],
        also: "art-cannot-come-also",
        own: BookingActions::Cancelling,
    },
    HelpArticle {
        name: "exchange",
        title: "art-exchange",
        parts: &[
            linked_paragraph("art-exchange-how", "/bookings"),
            linked_paragraph("art-exchange-price", "/help/refunds"),
            linked_paragraph("art-exchange-limits", "/conversations/new"),
        ],
        also: "art-exchange-also",
        own: BookingActions::Bookings,
    },
    HelpArticle {
        name: "moved",
        title: "art-moved",
        parts: &[
            plain_paragraph("art-moved-valid"),
            plain_paragraph("art-moved-back"),
            plain_paragraph("art-moved-off"),
        ],
        also: "art-moved-also",
        own: BookingActions::Cancelling,
    },
    HelpArticle {
        name: "seats",
        title: "help-seats",
        parts: &[plain_paragraph("help-seats-live"), plain_paragraph("help-seats-keys")],
        also: "help-seats-also",
        own: BookingActions::Nothing,
    },
    HelpArticle {
        name: "paying",
        title: "help-paying",
        parts: &[plain_paragraph("help-paying-words")],
        also: "help-paying-also",
        own: BookingActions::Nothing,
    },
    HelpArticle {
        name: "bank-transfer",
        title: "art-bank-transfer",
        parts: &[
            plain_paragraph("art-bank-transfer-choose"),
            linked_paragraph("art-bank-transfer-pay", "/bookings"),
            plain_paragraph("art-bank-transfer-late"),
        ],
        also: "art-bank-transfer-also",
        own: BookingActions::Nothing,
    },
    HelpArticle {
        name: "tickets",
        title: "help-tickets",
        parts: &[linked_paragraph("help-tickets-words", "/bookings")],
        also: "help-tickets-also",
        own: BookingActions::Nothing,
    },
    HelpArticle {
        name: "refunds",
        title: "help-refunds",
        parts: &[plain_paragraph("help-refunds-words")],
        also: "help-refunds-also",
        own: BookingActions::Nothing,
    },
    HelpArticle {
        name: "receipt",
        title: "art-receipt",
        parts: &[
            linked_paragraph("art-receipt-how", "/bookings"),
            linked_paragraph("art-receipt-name", "/help/invoice"),
        ],
        also: "art-receipt-also",
        own: BookingActions::Bookings,
    },
    HelpArticle {
        name: "invoice",
        title: "art-invoice",
        parts: &[linked_paragraph("art-invoice-how", "/bookings"), plain_paragraph("art-invoice-credit")],
        also: "art-invoice-also",
        own: BookingActions::Bookings,
    },
    HelpArticle {
        name: "account",
        title: "help-account",
        parts: &[linked_paragraph("help-account-words", "/account")],
        also: "help-account-also",
        own: BookingActions::Nothing,
    },
    HelpArticle {
        name: "selling",
        title: "help-selling",
        parts: &[linked_paragraph("help-selling-start", "/sell"), plain_paragraph("help-selling-steps")],
        also: "help-selling-also",
        own: BookingActions::Nothing,
    },
];

/// A translated paragraph.
pub(crate) struct TranslatedParagraph {
    pub(crate) words: LinkedText,
    /// URL of the link in the text, if it has one.
    pub(crate) link: Option<&'static str>,
}

impl HelpArticle {
    /// Looks up an article by its slug.
    pub(crate) fn find_by_slug(name: &str) -> Option<&'static Self> {
        ARTICLES.iter().find(|article| article.name == name)
    }

    pub(crate) fn title(&self, texts: Texts) -> String {
        texts.t(self.title).into_owned()
    }

    /// Returns the paragraphs, omitting those about e-mail unless `sends_mail` is set.
    pub(crate) fn paragraphs(&self, texts: Texts, sends_mail: bool) -> Vec<TranslatedParagraph> {
        let parts = self.parts.iter().filter(|part| sends_mail || !part.is_mailed);
        parts.map(|part| TranslatedParagraph { words: texts.cut(part.key), link: part.link }).collect()
    }

    /// Returns the article as plain text, which support agents use as a reply template.
    pub(crate) fn plain_text(&self, texts: Texts, sends_mail: bool) -> String {
        let paragraphs = self.paragraphs(texts, sends_mail).into_iter();
        let texts =
            paragraphs.map(|TranslatedParagraph { words, .. }| words.before + &words.marked + &words.after);
        texts.collect::<Vec<_>>().join("\n\n")
    }
}

/// Returns the articles that match a query, best first.
///
/// Words are weighted by inverse document frequency and count double in a title, so no language needs a
/// stop-word list.
pub(crate) fn search_articles(texts: Texts, asked: &str) -> Vec<&'static HelpArticle> {
    let folded: Vec<(String, String)> = ARTICLES
        .iter()
        .map(|article| {
            let whole = format!("{} {}", article.plain_text(texts, true), texts.t(article.also));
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
            (Language::English, "wrong email", "no-email"),
            (Language::English, "I am ill", "cannot-come"),
            (Language::English, "postponed", "moved"),
            (Language::English, "delete my account", "account"),
            (Language::English, "become an organizer", "selling"),
            (Language::English, "receipt", "receipt"),
            (Language::English, "invoice", "invoice"),
            (Language::German, "Rechnung", "invoice"),
            (Language::Spanish, "recibo", "receipt"),
            (Language::German, "Ich bin krank", "cannot-come"),
            (Language::German, "verschoben", "moved"),
            (Language::German, "Rollstuhl", "seats"),
            (Language::Spanish, "no me ha llegado el correo", "no-email"),
            (Language::Spanish, "reembolso", "refunds"),
        ] {
            let found = search_articles(Texts::for_language(language), asked);
            assert_eq!(found.first().map(|article| article.name), Some(name), "{asked}");
        }
        assert!(search_articles(Texts::for_language(Language::English), "xyzzy of").is_empty());
    }

    #[test]
    fn every_linked_paragraph_has_a_marked_span() {
        for language in Language::ALL {
            for article in &ARTICLES {
                for paragraph in article.paragraphs(Texts::for_language(language), true) {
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
