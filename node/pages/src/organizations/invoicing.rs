//! `/organizer/invoicing`: the content check, bank details and tax descriptions. A field's name is its JSON pointer in
//! the API, with hyphens.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use marquee_http::routes;
use marquee_services::organizations::invoicing::{
    BankDetailsForm, COMPONENTS_MAX, InvoiceSettingsForm, NOTE_CHARS_MAX, TAXES_MAX, TaxComponentForm,
    TaxDescriptionForm, read_settings, save_settings,
};
use marquee_services::problem::Problem;
use serde_json::Value;

use super::organization_forms::OrganizationContext;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldErrors, FieldGroup, FieldOption, FormValues, FormView};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

#[derive(Template)]
#[template(path = "organizations/invoicing.html")]
struct InvoicingPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    is_saved: bool,
    settings_form: FormView,
}

pub(crate) async fn show_invoicing(organizer: OrganizerContext, uri: Uri) -> Result<Response, Problem> {
    let context = OrganizationContext::load(organizer).await?;
    let settings = read_settings(&context.caller, context.record.id).await?;
    let page = build_page(&context, &FormState::for_edit(to_fields(&settings)), settings.taxes.len());
    let is_saved = FormValues::from_query(&uri).contains("saved");
    context.organizer.render(&InvoicingPage { is_saved, ..page })
}

pub(crate) async fn save_invoicing(
    organizer: OrganizerContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = OrganizationContext::load_for(organizer, &posted.form).await?;
    let mut form_state = FormState::from_submission(&posted);
    // Blank taxes are dropped, so the others are renumbered to match the pointers of the errors.
    form_state.replace_fields(to_fields(&read_form(&posted.form, &mut FieldErrors::default())));
    form_state.fields.map_values("payment_days", |_parsed| posted.form.get("payment_days"));
    let current = to_fields(&read_settings(&context.caller, context.record.id).await?);
    form_state = form_state.merged_with(&current);
    let settings = read_form(&form_state.fields, &mut form_state.errors);
    let tax_count = settings.taxes.len();
    if !form_state.has_conflict() && form_state.errors.is_empty() {
        let result =
            save_settings(&context.caller, posted.idempotency_key(), context.record.id, settings).await;
        if form_state.record_result(result, |pointer| pointer.replace('/', "-"))?.is_some() {
            return Ok(redirect_to("/organizer/invoicing?saved"));
        }
    }
    context.organizer.show_rejected_form(&form_state, &build_page(&context, &form_state, tax_count))
}

fn read_form(form: &FormValues, errors: &mut FieldErrors) -> InvoiceSettingsForm {
    let is_filled =
        |prefix: &str| form.iter().any(|(name, value)| name.starts_with(prefix) && !value.trim().is_empty());
    let rate = |prefix: &str| form.get_non_empty(&format!("{prefix}rate_percent"));
    let mut settings = InvoiceSettingsForm::default();
    let mut bank = BankDetailsForm::default();
    settings.checks_content = form.get("checks_content").parse().ok();
    settings.payment_days = form.parse_number("payment_days", errors);
    settings.note = form.get("note");
    bank.holder = form.get("bank-holder");
    bank.iban = form.get("bank-iban");
    bank.bic = form.get("bank-bic");
    settings.bank = is_filled("bank-").then_some(bank);
    for prefix in (0..TAXES_MAX).map(|index| format!("taxes-{index}-")).filter(|prefix| is_filled(prefix)) {
        let mut tax = TaxDescriptionForm {
            rate_percent: rate(&prefix),
            name: form.get(&format!("{prefix}name")),
            exemption: form.get(&format!("{prefix}exemption")),
            ..TaxDescriptionForm::default()
        };
        for part in (0..COMPONENTS_MAX)
            .map(|index| format!("{prefix}components-{index}-"))
            .filter(|part| is_filled(part))
        {
            let component = TaxComponentForm {
                name: form.get(&format!("{part}name")),
                rate_percent: rate(&part).unwrap_or_default(),
            };
            tax.components.push(component);
        }
        settings.taxes.push(tax);
    }
    settings
}

/// Names each value after its JSON pointer, with hyphens.
pub(crate) fn to_fields(settings: &impl serde::Serialize) -> FormValues {
    let mut fields = FormValues::default();
    push_fields(&mut fields, "", &serde_json::to_value(settings).unwrap_or_default());
    fields
}

fn push_fields(fields: &mut FormValues, prefix: &str, value: &Value) {
    let name = prefix.trim_end_matches('-');
    match value {
        Value::Object(members) => {
            members.iter().for_each(|(key, member)| push_fields(fields, &format!("{prefix}{key}-"), member))
        }
        Value::Array(items) => items
            .iter()
            .enumerate()
            .for_each(|(index, item)| push_fields(fields, &format!("{prefix}{index}-"), item)),
        Value::String(_) | Value::Null => fields.push(name, value.as_str().unwrap_or_default()),
        Value::Bool(_) | Value::Number(_) => fields.push(name, value.to_string()),
    }
}

/// Builds the page with one blank tax after the `tax_count` described ones.
fn build_page(context: &OrganizationContext, form_state: &FormState, tax_count: usize) -> InvoicingPage {
    let localizer = &context.organizer.localizer;
    let action = routes::ORGANIZER_INVOICING.path;
    let options =
        [("", "invoicing-check-default"), ("true", "invoicing-check-on"), ("false", "invoicing-check-off")];
    let options = options.into_iter().map(|(value, key)| FieldOption::new(value, localizer.t(key))).collect();
    let note =
        Field::with_kind("textarea", "note", localizer.t("invoicing-note")).with_max_chars(NOTE_CHARS_MAX);
    let content = vec![
        Field::select("checks_content", localizer.t("invoicing-check"), options)
            .with_hint(localizer.t("invoicing-check-hint")),
        note.with_hint(localizer.t("invoicing-note-hint")).full_width(),
    ];
    let bank = vec![
        Field::text("bank-holder", localizer.t("invoicing-holder")),
        Field::text("bank-iban", "IBAN".to_owned()),
        Field::text("bank-bic", "BIC".to_owned()),
        Field::number("payment_days", localizer.t("invoicing-days")),
    ];
    let mut groups = vec![FieldGroup::new(localizer.t("invoicing-title"), content)];
    groups.extend((0..TAXES_MAX.min(tax_count + 1)).map(|index| tax_group(localizer, index)));
    let bank = FieldGroup::new(localizer.t("invoicing-bank"), bank);
    InvoicingPage {
        frame: context.organizer.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(localizer)],
        heading: localizer.t("invoicing-settings"),
        problem: form_state.problem_view(),
        is_saved: false,
        settings_form: context.sensitive_form_after(action, groups, bank, form_state),
    }
}

fn tax_group(localizer: &Localizer, index: usize) -> FieldGroup {
    let field = |name: &str, label: String| Field::text(&format!("taxes-{index}-{name}"), label);
    let numbered = |key: &str, index: usize| localizer.texts().with(key, "number", index + 1);
    let mut fields = vec![
        field("rate_percent", localizer.t("rules-tax-rate")).with_hint(localizer.t("invoicing-rate-hint")),
        field("name", localizer.t("invoicing-tax-name")),
    ];
    for part in 0..COMPONENTS_MAX {
        fields.push(field(&format!("components-{part}-name"), numbered("invoicing-component-name", part)));
        fields.push(field(
            &format!("components-{part}-rate_percent"),
            numbered("invoicing-component-rate", part),
        ));
    }
    fields.push(field("exemption", localizer.t("invoicing-exemption")).full_width());
    FieldGroup::new(numbered("invoicing-tax-group", index), fields)
        .with_hint(localizer.t("invoicing-tax-hint"))
}
