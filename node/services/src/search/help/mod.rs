//! The help center's articles and their search.
//!
//! The articles are compiled into the binary in every supported language, so a disconnected node serves them too.

mod articles;
mod ranking;

use marquee_search::document::{Document, DocumentKey, EntityClass, Kind};
use marquee_texts::{LinkedText, Texts};

use self::articles::ALL;
pub(super) use self::ranking::search_with_articles;
pub use self::ranking::{related_articles, search_articles};

/// The link to the marketplace's venues. A storefront has no such list, and replaces the link.
pub const VENUES_PATH: &str = "/search?kind=venue";

/// The search entry of a help center article.
#[derive(Debug, Clone, Copy)]
pub struct Article {
    /// The article's English heading. It is also its id in the API, so it never changes.
    pub title: &'static str,
    /// A searchable summary, in the words that customers use.
    pub about: &'static str,
    /// The article's URL path.
    pub address: &'static str,
}

/// All help articles. An article's index is its document id.
pub const ARTICLES: &[Article] = &{
    let mut entries = [ALL[0].entry; ALL.len()];
    let mut position = 0;
    while position < ALL.len() {
        entries[ALL[position].id] = ALL[position].entry;
        position += 1;
    }
    entries
};

/// A help article in all languages.
#[derive(Debug)]
pub struct HelpArticle {
    /// The index in [`ARTICLES`].
    id: usize,
    entry: Article,
    /// Message key of the title.
    title: &'static str,
    paragraphs: &'static [ParagraphSpec],
    /// Message key of the search keywords.
    keywords: &'static str,
}

/// A translated paragraph.
pub struct TranslatedParagraph {
    /// The text, split around its link.
    pub words: LinkedText,
    /// URL of the link, if the text has one.
    pub link: Option<&'static str>,
}

/// A paragraph's message key and, if its text has a `[bracketed]` link, the link's URL.
#[derive(Debug, Clone, Copy)]
struct ParagraphSpec {
    key: &'static str,
    link: Option<&'static str>,
    /// Whether the paragraph applies only when e-mail delivery is configured.
    needs_mail: bool,
}

impl HelpArticle {
    /// Returns the articles with a page under `/help`, the most common questions first. Searches also find the contact
    /// form.
    pub fn pages() -> impl Iterator<Item = &'static Self> {
        ALL.iter().filter(|article| !article.paragraphs.is_empty())
    }

    /// Looks up one of the [`pages`](Self::pages).
    #[must_use]
    pub fn find_by_slug(slug: &str) -> Option<&'static Self> {
        Self::pages().find(|article| article.slug() == slug)
    }

    /// Returns the URL path.
    #[must_use]
    pub const fn path(&self) -> &'static str {
        self.entry.address
    }

    /// Returns the last segment of the URL path.
    #[must_use]
    pub fn slug(&self) -> &'static str {
        self.path().rsplit('/').next().unwrap_or_default()
    }

    /// Returns the translated title.
    #[must_use]
    pub fn title(&self, texts: Texts) -> String {
        texts.t(self.title).into_owned()
    }

    /// Returns the paragraphs, omitting those about e-mail unless `sends_mail` is set.
    #[must_use]
    pub fn paragraphs(&self, texts: Texts, sends_mail: bool) -> Vec<TranslatedParagraph> {
        let parts = self.paragraphs.iter().filter(|part| sends_mail || !part.needs_mail);
        parts.map(|part| TranslatedParagraph { words: texts.cut(part.key), link: part.link }).collect()
    }

    /// Returns the article as plain text, which support agents use as a reply template.
    #[must_use]
    pub fn plain_text(&self, texts: Texts, sends_mail: bool) -> String {
        let paragraphs = self.paragraphs(texts, sends_mail).into_iter();
        let texts =
            paragraphs.map(|TranslatedParagraph { words, .. }| words.before + &words.marked + &words.after);
        texts.collect::<Vec<_>>().join("\n\n")
    }

    fn document_key(&self) -> DocumentKey {
        DocumentKey::standalone(EntityClass::Help, self.id as u128)
    }
}

/// Returns the articles' search documents.
pub fn documents() -> impl Iterator<Item = Document> {
    (0u128..).zip(ARTICLES).map(|(number, article)| Document {
        description: article.about.to_owned(),
        ..Document::new(DocumentKey::standalone(EntityClass::Help, number), Kind::Help, article.title)
    })
}

#[cfg(test)]
mod tests {
    use marquee_texts::Language;

    use super::*;

    #[test]
    fn every_linked_paragraph_has_a_marked_span() {
        for language in Language::ALL {
            for article in ALL {
                for paragraph in article.paragraphs(Texts::for_language(language), true) {
                    assert_eq!(
                        paragraph.link.is_some(),
                        !paragraph.words.marked.is_empty(),
                        "{}",
                        article.path()
                    );
                }
            }
        }
    }
}
