//! The form for the company's details and legal pages.

use marquee_config::Seller;
use marquee_formats::timestamps::format_timestamp;
use marquee_services::RequestContext;
use marquee_services::operations::setup::SettingsChange;
use marquee_services::operations::setup::checks::{CheckFinding, CheckStatus};
use marquee_services::operations::setup::company::{CompanyInput, change, stored_pages};
use marquee_services::problem::Problem;

use crate::back_office::forms::form::{Field, FieldGroup, FormValues};
use crate::back_office::localizer::Localizer;
use crate::site::legal::{LegalDocument, UnfinishedPage, missing_details, unfinished_pages};
use crate::site::page_context::PageContext;

/// Even at four bytes per character, such a page is small enough to be shown.
const PAGE_CHARS_MAX: usize = 125_000;

pub(super) fn stored_values(page_context: &PageContext) -> FormValues {
    let settings = page_context.app.settings();
    let seller = &settings.cluster.seller;
    let mut values = FormValues::from_pairs([
        ("name", &seller.name),
        ("address", &seller.address),
        ("email", &seller.email),
    ]);
    let mut pages = stored_pages(page_context.app.replica.context());
    for document in LegalDocument::ALL {
        values.push(document.file_stem(), pages.remove(&document.file_name(None)).unwrap_or_default());
    }
    values
}

/// Starts each missing page from its template.
pub(super) fn suggest_templates(page_context: &PageContext, fields: &mut FormValues) {
    for document in LegalDocument::ALL {
        fields.map_values(document.file_stem(), |text| {
            (if text.is_empty() { document.template() } else { text }).to_owned()
        });
    }
    fill_in_date(page_context, fields);
}

/// Replaces the placeholder for the date. Those for the company's details stay, so that the pages follow a change.
pub(super) fn fill_in_date(page_context: &PageContext, fields: &mut FormValues) {
    let now = format_timestamp(page_context.app.now_ms());
    let today = now.split('T').next().unwrap_or_default();
    for document in LegalDocument::ALL {
        fields.map_values(document.file_stem(), |text| text.replace("[DATE]", today));
    }
}

pub(super) fn groups(localizer: &Localizer) -> Vec<FieldGroup> {
    let details = vec![
        Field::text("name", localizer.t("launch-company-name")).required().with_max_chars(100),
        Field::with_kind("email", "email", localizer.t("launch-company-email")).required(),
        Field::with_kind("textarea", "address", localizer.t("launch-company-address"))
            .required()
            .full_width(),
    ];
    let pages = LegalDocument::ALL.map(|document| {
        let field = Field::with_kind("textarea", document.file_stem(), localizer.t(document.file_stem()));
        Field { is_alternative: true, ..field.full_width().with_max_chars(PAGE_CHARS_MAX) }
    });
    vec![
        FieldGroup::new(localizer.t("launch-company"), details),
        FieldGroup::new(localizer.t("launch-pages"), pages.into())
            .with_hint(localizer.t("launch-pages-hint")),
    ]
}

pub(super) fn parse(context: &RequestContext, fields: &FormValues) -> Result<SettingsChange, Problem> {
    let mut pages = Vec::new();
    for document in LegalDocument::ALL {
        let text = fields.get(document.file_stem());
        if text.chars().count() > PAGE_CHARS_MAX {
            let fault = format!("must have at most {PAGE_CHARS_MAX} characters");
            return Err(Problem::invalid(&format!("/{}", document.file_stem()), &fault));
        }
        pages.push((document.file_name(None), text));
    }
    let input = CompanyInput {
        name: fields.get("name"),
        address: fields.get("address"),
        email: fields.get("email"),
        pages,
    };
    change(stored_pages(context.replica().context()), input)
}

/// Returns the form's labels of the details and pages that are missing or unfinished.
pub(crate) fn unfinished_labels(localizer: &Localizer, seller: &Seller) -> Vec<String> {
    let details = missing_details(seller).into_iter().map(|key| match key {
        "name" => localizer.t("launch-company-name"),
        "address" => localizer.t("launch-company-address"),
        _email => localizer.t("launch-company-email"),
    });
    details.chain(unfinished_pages(seller).into_iter().map(|page| page_label(localizer, &page))).collect()
}

fn page_label(localizer: &Localizer, page: &UnfinishedPage) -> String {
    let language = page.locale.map_or_else(String::new, |locale| format!(" ({})", locale.tag()));
    format!("{}{language}", localizer.t(page.document.file_stem()))
}

pub(super) fn check(page_context: &PageContext) -> Vec<CheckFinding> {
    let localizer = Localizer::new(page_context);
    let settings = page_context.app.settings();
    let seller = &settings.cluster.seller;
    let labels = unfinished_labels(&localizer, seller);
    if labels.is_empty() {
        let detail = localizer.t("launch-legal-complete");
        return vec![CheckFinding { status: CheckStatus::Passed, detail, fix: None, bucket_fault: None }];
    }
    let detail = format!("{} {}", localizer.t("launch-legal-text"), labels.join(", "));
    let mut findings =
        vec![CheckFinding { status: CheckStatus::Warning, detail, fix: None, bucket_fault: None }];
    for page in unfinished_pages(seller).iter().filter(|page| !page.placeholders.is_empty()) {
        findings.push(CheckFinding {
            status: CheckStatus::Warning,
            detail: localizer.with("launch-legal-placeholders", "page", &page_label(&localizer, page)),
            fix: Some(page.placeholders.join(" · ")),
            bucket_fault: None,
        });
    }
    findings
}
