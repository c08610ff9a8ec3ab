//! `/terms`, `/privacy` and `/imprint`: the seller's legal pages. `/sellers/{id}`: those of an organization.
//!
//! The operator supplies its own as Markdown files in `cluster.seller.pages`. They are read on every request.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use askama::Template;
use axum::response::Response;
use marquee_config::Seller;
use marquee_http::extract::Id;
use marquee_ledger::OrganizationId;
use marquee_services::organizations::seller_branding::Brand;
use marquee_services::problem::Problem;
use marquee_services::problem::kinds::NOT_FOUND;
use marquee_texts::Locale;

use crate::site::markdown;
use crate::site::page_context::{NavItem, PageContext, PageLayout};

/// Maximum file size, about ten times that of a long document.
const FILE_BYTES_MAX: u64 = 512 * 1_024;
/// The templates that operators fill in, in the order of [`LegalDocument`]. Their placeholders are in square brackets.
const TEMPLATES: [&str; 3] = [
    include_str!("../../../../config/pages/terms.md"),
    include_str!("../../../../config/pages/privacy.md"),
    include_str!("../../../../config/pages/imprint.md"),
];
/// The start of the paragraph that a template asks its reader to delete.
const TEMPLATE_NOTICE: &str = "TEMPLATE: replace every";

/// A legal page.
#[derive(Clone, Copy)]
pub(crate) enum LegalDocument {
    Terms,
    Privacy,
    Imprint,
}

impl LegalDocument {
    pub(crate) const ALL: [Self; 3] = [Self::Terms, Self::Privacy, Self::Imprint];

    /// Returns the file name without its extension, which is also the message key of the title.
    pub(crate) const fn file_stem(self) -> &'static str {
        match self {
            Self::Terms => "terms",
            Self::Privacy => "privacy",
            Self::Imprint => "imprint",
        }
    }

    pub(crate) const fn template(self) -> &'static str {
        TEMPLATES[self as usize]
    }

    pub(crate) fn file_name(self, locale: Option<Locale>) -> String {
        let language = locale.map_or_else(String::new, |locale| format!(".{}", locale.tag()));
        format!("{}{language}.md", self.file_stem())
    }
}

/// Returns the names of the seller settings and files that are missing, and of the files that still have a part of
/// their template to fill in. It omits their directory, which may be the node's copy of the replicated pages: an edit
/// there would be overwritten.
#[must_use]
pub fn missing_settings(seller: &Seller) -> Vec<String> {
    let facts = [("name", &seller.name), ("address", &seller.address), ("email", &seller.email)];
    let facts = facts.into_iter().filter(|(_key, said)| said.is_empty());
    let facts = facts.map(|(key, _said)| format!("cluster.seller.{key}"));
    let mut missing: Vec<String> = facts.collect();
    for document in LegalDocument::ALL {
        let Some(folder) = &seller.pages else {
            missing.push(document.file_name(None));
            continue;
        };
        for locale in std::iter::once(None).chain(Locale::all().map(Some)) {
            let path = folder.join(document.file_name(locale));
            if (locale.is_none() && !path.exists()) || has_placeholder(&path) {
                missing.push(document.file_name(locale));
            }
        }
    }
    missing
}

/// Returns the command that supplies the result of [`missing_settings`], with placeholders for the values.
#[must_use]
pub fn settings_command(missing: &[String]) -> String {
    let assign = |name: &String| match name.strip_prefix("cluster.seller.") {
        Some(key) => format!("{name}={}", key.to_uppercase()),
        None => "cluster.seller.pages=DIRECTORY".to_owned(),
    };
    let mut values: Vec<String> = missing.iter().map(assign).collect();
    values.dedup();
    format!("marquee cluster settings set {}", values.join(" "))
}

/// Looks only for the templates' own placeholders, because a finished page may have other text in brackets.
fn has_placeholder(path: &Path) -> bool {
    let mut bytes = Vec::new();
    if File::open(path).and_then(|file| file.take(FILE_BYTES_MAX).read_to_end(&mut bytes)).is_err() {
        return false;
    }
    let text = String::from_utf8_lossy(&bytes);
    let bracketed = TEMPLATES.iter().flat_map(|template| template.split('[').skip(1));
    let mut placeholders = bracketed
        .filter_map(|rest| Some(rest.split_once(']')?.0))
        .filter(|name| !name.contains(char::is_lowercase));
    text.contains(TEMPLATE_NOTICE) || placeholders.any(|name| text.contains(&format!("[{name}]")))
}

#[derive(Template)]
#[template(path = "site/seller.html")]
struct LegalPage {
    frame: PageLayout,
    title: String,
    /// The seller's text, rendered as HTML.
    written: Option<String>,
    name: String,
    address: Vec<String>,
    email: String,
}

#[derive(Template)]
#[template(path = "site/organization.html")]
struct OrganizationPage {
    frame: PageLayout,
    brand: Brand,
    /// The street address, tax number and phone number, as far as they are set.
    details: Vec<String>,
}

pub(crate) async fn show_organization(
    page_context: PageContext,
    Id(id): Id<OrganizationId>,
) -> Result<Response, Problem> {
    let brand = page_context.app.selling.brand(id).ok_or_else(|| Problem::new(NOT_FOUND))?;
    let profile = brand.profile();
    let mut details = vec![profile.street_address.clone(), profile.contact_phone.clone()];
    if !profile.tax_number.is_empty() {
        details.insert(1, page_context.texts().with("brand-tax-number", "number", &profile.tax_number));
    }
    details.retain(|line| !line.is_empty());
    page_context.render(&OrganizationPage {
        frame: page_context.seller_layout(NavItem::Elsewhere, id),
        brand,
        details,
    })
}

pub(crate) async fn show_terms(page_context: PageContext) -> Result<Response, Problem> {
    show_legal_page(page_context, LegalDocument::Terms).await
}

pub(crate) async fn show_privacy_policy(page_context: PageContext) -> Result<Response, Problem> {
    show_legal_page(page_context, LegalDocument::Privacy).await
}

pub(crate) async fn show_imprint(page_context: PageContext) -> Result<Response, Problem> {
    show_legal_page(page_context, LegalDocument::Imprint).await
}

async fn show_legal_page(page_context: PageContext, subject: LegalDocument) -> Result<Response, Problem> {
    let texts = page_context.texts();
    let seller = &page_context.app.settings().cluster.seller;
    let mut written = None;
    if let Some(folder) = &seller.pages {
        // A regional variant such as `de-CH` also accepts its language's file.
        let parent = texts.tag().split_once('-').map(|(language, _region)| Locale::closest(language));
        for locale in std::iter::once(texts.locale()).chain(parent).map(Some).chain([None]) {
            written = read_markdown_file(folder, &subject.file_name(locale)).await;
            if written.is_some() {
                break;
            }
        }
    }
    page_context.render(&LegalPage {
        frame: page_context.layout(NavItem::Elsewhere),
        title: texts.t(subject.file_stem()).into_owned(),
        written: written.as_deref().map(markdown::render),
        name: seller.name.clone(),
        address: seller.address.lines().map(str::to_owned).collect(),
        email: seller.email.clone(),
    })
}

/// Reads a file. Returns `None` if it is missing, or logs an error and returns `None` if it is too large or
/// unreadable.
async fn read_markdown_file(folder: &Path, name: &str) -> Option<String> {
    let path = folder.join(name);
    let size = tokio::fs::metadata(&path).await.ok()?.len();
    if size > FILE_BYTES_MAX {
        tracing::error!(path = %path.display(), size, "not showing a seller page: the file is larger than {FILE_BYTES_MAX} bytes");
        return None;
    }
    let text = tokio::fs::read(&path).await;
    let text = text.map_err(
        |error| tracing::error!(path = %path.display(), %error, "not showing a seller page: failed to read the file"),
    );
    // Some editors write a byte order mark.
    text.ok().map(|bytes| encoding_rs::UTF_8.decode_with_bom_removal(&bytes).0.into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_settings_and_files_are_listed_by_name() {
        let none = missing_settings(&Seller::default());
        assert_eq!(none[0], "cluster.seller.name");
        assert_eq!(
            settings_command(&none[2..]),
            "marquee cluster settings set cluster.seller.email=EMAIL cluster.seller.pages=DIRECTORY"
        );
        assert_eq!(none[3..], ["terms.md", "privacy.md", "imprint.md"]);
        let folder = std::env::temp_dir().join("marquee-no-such-folder");
        let reported = Seller {
            name: "A".into(),
            address: "B".into(),
            email: "c@d.example".into(),
            pages: Some(folder),
        };
        assert_eq!(missing_settings(&reported), ["terms.md", "privacy.md", "imprint.md"]);
    }
}
