//! `/terms`, `/privacy` and `/imprint`: the seller's legal pages.
//!
//! The operator supplies them as Markdown files in `cluster.seller.pages`. They are read on every request.

use std::path::Path;

use askama::Template;
use axum::response::Response;
use marquee_config::Seller;
use marquee_http::Problem;
use marquee_texts::Language;
use pulldown_cmark::{CowStr, Event, Options, Parser, Tag, html};

use super::visit::{Frame, Here, Visit};

/// Maximum file size, about ten times that of a long document.
const BYTES_MAX: u64 = 512 * 1_024;

/// A legal page.
#[derive(Clone, Copy)]
enum Subject {
    Terms,
    Privacy,
    Imprint,
}

impl Subject {
    const ALL: [Self; 3] = [Self::Terms, Self::Privacy, Self::Imprint];

    /// Returns the file name without its extension, which is also the message key of the title.
    const fn name(self) -> &'static str {
        match self {
            Self::Terms => "terms",
            Self::Privacy => "privacy",
            Self::Imprint => "imprint",
        }
    }

    fn file(self, language: Option<Language>) -> String {
        let language = language.map_or_else(String::new, |language| format!(".{}", language.tag()));
        format!("{}{language}.md", self.name())
    }
}

/// Returns the names of the seller settings and files that are missing.
#[must_use]
pub fn missing(seller: &Seller) -> Vec<String> {
    let facts = [("name", &seller.name), ("address", &seller.address), ("email", &seller.email)];
    let facts = facts.into_iter().filter(|(_key, said)| said.is_empty());
    let facts = facts.map(|(key, _said)| format!("cluster.seller.{key}"));
    let file = |subject: Subject| match &seller.pages {
        Some(folder) => Some(folder.join(subject.file(None)).display().to_string())
            .filter(|path| !Path::new(path).exists()),
        None => Some(subject.file(None)),
    };
    facts.chain(Subject::ALL.into_iter().filter_map(file)).collect()
}

#[derive(Template)]
#[template(path = "seller.html")]
struct SellerPage {
    frame: Frame,
    title: String,
    /// The seller's text, rendered as HTML.
    written: Option<String>,
    name: String,
    address: Vec<String>,
    email: String,
}

pub(super) async fn terms(visit: Visit) -> Result<Response, Problem> {
    show(visit, Subject::Terms).await
}

pub(super) async fn privacy(visit: Visit) -> Result<Response, Problem> {
    show(visit, Subject::Privacy).await
}

pub(super) async fn imprint(visit: Visit) -> Result<Response, Problem> {
    show(visit, Subject::Imprint).await
}

async fn show(visit: Visit, subject: Subject) -> Result<Response, Problem> {
    let texts = visit.texts();
    let seller = &visit.app.settings.cluster.seller;
    let written = match &seller.pages {
        Some(folder) => match read(folder, &subject.file(Some(texts.language()))).await {
            Some(text) => Some(text),
            None => read(folder, &subject.file(None)).await,
        },
        None => None,
    };
    visit.show(&SellerPage {
        frame: visit.frame(Here::Elsewhere),
        title: texts.t(subject.name()).into_owned(),
        written: written.as_deref().map(html_of),
        name: seller.name.clone(),
        address: seller.address.lines().map(str::to_owned).collect(),
        email: seller.email.clone(),
    })
}

/// Reads a file. Returns `None` if it is missing, or logs an error and returns `None` if it is too large or
/// unreadable.
async fn read(folder: &Path, name: &str) -> Option<String> {
    let path = folder.join(name);
    let size = tokio::fs::metadata(&path).await.ok()?.len();
    if size > BYTES_MAX {
        tracing::error!(path = %path.display(), size, "not showing a seller page: the file is larger than {BYTES_MAX} bytes");
        return None;
    }
    let text = tokio::fs::read(&path).await;
    let text = text.map_err(
        |error| tracing::error!(path = %path.display(), %error, "not showing a seller page: failed to read the file"),
    );
    // Some editors write a byte order mark.
    text.ok().map(|bytes| String::from_utf8_lossy(&bytes).trim_start_matches('\u{feff}').to_owned())
}

/// Renders Markdown as HTML. Raw HTML is escaped, and links with unsafe schemes are disabled.
fn html_of(markdown: &str) -> String {
    let is_page = |url: &str| {
        ["https://", "http://", "mailto:", "tel:", "/", "#"].iter().any(|begin| url.starts_with(begin))
    };
    let events = Parser::new_ext(markdown, Options::ENABLE_TABLES).map(|mut event| {
        if let Event::Html(markup) | Event::InlineHtml(markup) = event {
            return Event::Text(markup);
        }
        if let Event::Start(Tag::Link { dest_url, .. }) = &mut event
            && !is_page(dest_url)
        {
            *dest_url = CowStr::Borrowed("#");
        }
        event
    });
    let mut written = String::with_capacity(markdown.len() * 3 / 2);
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
        ] {
            assert_eq!(html_of(markdown), expected, "{markdown}");
        }
        assert!(!html_of("<script>alert(1)</script>").contains("<script"));
    }

    #[test]
    fn missing_settings_and_files_are_listed_by_name() {
        let none = missing(&Seller::default());
        assert_eq!(none[0], "cluster.seller.name");
        assert_eq!(none[3..], ["terms.md", "privacy.md", "imprint.md"]);
        let folder = std::env::temp_dir().join("marquee-no-such-folder");
        let told = Seller {
            name: "A".into(),
            address: "B".into(),
            email: "c@d.example".into(),
            pages: Some(folder.clone()),
        };
        assert_eq!(missing(&told)[0], folder.join("terms.md").display().to_string());
    }
}
