//! `/terms`, `/privacy` and `/imprint`: the seller's legal pages. `/sellers/{id}`: those of an organization.
//!
//! The operator supplies its own as Markdown files in `cluster.seller.pages`. They are read on every request,
//! and their placeholders for the seller's details are filled in then.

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

/// A legal page that is missing, or still has a part of its template to fill in.
pub(crate) struct UnfinishedPage {
    pub(crate) document: LegalDocument,
    /// The language of a translation.
    pub(crate) locale: Option<Locale>,
    /// Empty if the page is missing.
    pub(crate) placeholders: Vec<String>,
}

/// Returns the keys in `cluster.seller` of the details that are empty.
pub(crate) fn missing_details(seller: &Seller) -> Vec<&'static str> {
    let details = [("name", &seller.name), ("address", &seller.address), ("email", &seller.email)];
    details.into_iter().filter(|(_key, value)| value.is_empty()).map(|(key, _value)| key).collect()
}

pub(crate) fn unfinished_pages(seller: &Seller) -> Vec<UnfinishedPage> {
    let mut pages = Vec::new();
    for document in LegalDocument::ALL {
        let Some(folder) = &seller.pages else {
            pages.push(UnfinishedPage { document, locale: None, placeholders: Vec::new() });
            continue;
        };
        for locale in std::iter::once(None).chain(Locale::all().map(Some)) {
            let path = folder.join(document.file_name(locale));
            let placeholders = remaining_placeholders(&path, seller);
            if (locale.is_none() && !path.exists()) || !placeholders.is_empty() {
                pages.push(UnfinishedPage { document, locale, placeholders });
            }
        }
    }
    pages
}

/// Returns the names of the seller settings and files that are missing, and of the files that still have a part of
/// their template to fill in. It omits their directory, which may be the node's copy of the replicated pages: an edit
/// there would be overwritten.
#[must_use]
pub fn missing_settings(seller: &Seller) -> Vec<String> {
    let details = missing_details(seller).into_iter().map(|key| format!("cluster.seller.{key}"));
    let files = unfinished_pages(seller).into_iter().map(|page| page.document.file_name(page.locale));
    details.chain(files).collect()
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
fn remaining_placeholders(path: &Path, seller: &Seller) -> Vec<String> {
    let mut bytes = Vec::new();
    if File::open(path).and_then(|file| file.take(FILE_BYTES_MAX).read_to_end(&mut bytes)).is_err() {
        return Vec::new();
    }
    let text = fill_in_seller(&String::from_utf8_lossy(&bytes), seller);
    let mut remaining = Vec::new();
    if text.contains(TEMPLATE_NOTICE) {
        remaining.push(format!("{TEMPLATE_NOTICE} …"));
    }
    let bracketed = TEMPLATES.iter().flat_map(|template| template.split('[').skip(1));
    let names = bracketed
        .filter_map(|rest| Some(rest.split_once(']')?.0))
        .filter(|name| !name.contains(char::is_lowercase));
    for placeholder in names.map(|name| format!("[{name}]")) {
        if text.contains(&placeholder) && !remaining.contains(&placeholder) {
            remaining.push(placeholder);
        }
    }
    remaining
}

/// Replaces the placeholders for those of the seller's details that are set.
fn fill_in_seller(page: &str, seller: &Seller) -> String {
    let lines = seller.address.lines().map(|line| line.trim().trim_end_matches([',', ' ']));
    let address = lines.filter(|line| !line.is_empty()).collect::<Vec<_>>().join(", ");
    let details = [
        ("[SELLER NAME]", &seller.name),
        ("[SELLER NAME AND LEGAL FORM]", &seller.name),
        ("[POSTAL ADDRESS]", &address),
        ("[E-MAIL ADDRESS]", &seller.email),
    ];
    let mut page = page.to_owned();
    for (placeholder, value) in details.into_iter().filter(|(_placeholder, value)| !value.is_empty()) {
        page = page.replace(placeholder, &markdown::escape(value));
    }
    page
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
        written: written.map(|page| markdown::render(&fill_in_seller(&page, seller))),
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
    fn seller_details_are_shown_as_plain_text_on_one_line() {
        let seller = Seller {
            name: "1. Kino *Süß*".into(),
            address: "Müllerstraße 5 \n\n80469 München".into(),
            ..Seller::default()
        };
        let page = fill_in_seller("[SELLER NAME], [POSTAL ADDRESS], [E-MAIL ADDRESS]", &seller);
        assert_eq!(
            markdown::render(&page).trim(),
            "<p>1. Kino *Süß*, Müllerstraße 5, 80469 München, [E-MAIL ADDRESS]</p>"
        );
    }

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
