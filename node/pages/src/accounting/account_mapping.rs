//! `/organizer/account-mapping`: the seller's own accounts and tax codes. A field's name is its JSON pointer in the API,
//! with hyphens.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use marquee_http::routes;
use marquee_ledger::accounting::Account;
use marquee_services::organizations::account_mapping::{
    AccountMappingForm, DatevClientForm, RATES_MAX, RateMappingForm, read_mapping, save_mapping,
};
use marquee_services::problem::Problem;
use marquee_state::organizations::AccountMapping;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldErrors, FieldGroup, FieldOption, FormValues, FormView};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Breadcrumb;
use crate::organizations::invoicing::to_fields;
use crate::organizations::organization_forms::OrganizationContext;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

const DATEV_FIELDS: [&str; 4] = [
    "datev-consultant_number",
    "datev-client_number",
    "datev-fiscal_year_start_month",
    "datev-account_length",
];

#[derive(Template)]
#[template(path = "accounting/account_mapping.html")]
struct AccountMappingPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    is_saved: bool,
    mapping_form: FormView,
}

/// Shows the mapping. Each `add=ACCOUNT:RATE` in the query string prepares a row.
pub(crate) async fn show_mapping(organizer: OrganizerContext, uri: Uri) -> Result<Response, Problem> {
    let context = OrganizationContext::load(organizer).await?;
    let mut mapping = read_mapping(&context.caller, context.record.id).await?;
    let mut form_state = FormState::for_edit(to_fields(&mapping));
    let query = FormValues::from_query(&uri);
    for suggestion in query.get_all("add").iter().take(RATES_MAX) {
        let Some((account, rate)) = suggestion.split_once(':') else { continue };
        let row = RateMappingForm {
            account: account.to_owned(),
            tax_rate: rate.to_owned(),
            ..RateMappingForm::default()
        };
        mapping.rates.push(row);
    }
    form_state.replace_fields(to_fields(&mapping));
    let page = build_page(&context, &form_state, mapping.rates.len());
    context.organizer.render(&AccountMappingPage { is_saved: query.contains("saved"), ..page })
}

pub(crate) async fn submit_mapping(
    organizer: OrganizerContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = OrganizationContext::load_for(organizer, &posted.form).await?;
    let mut form_state = FormState::from_submission(&posted);
    // Blank rows are dropped, so the others are renumbered to match the pointers of the errors.
    form_state.replace_fields(to_fields(&read_form(&posted.form, &mut FieldErrors::default())));
    for name in DATEV_FIELDS {
        form_state.fields.map_values(name, |_parsed| posted.form.get(name));
    }
    let current = to_fields(&read_mapping(&context.caller, context.record.id).await?);
    form_state = form_state.merged_with(&current);
    let mapping = read_form(&form_state.fields, &mut form_state.errors);
    if !form_state.has_conflict() && form_state.errors.is_empty() {
        let result =
            save_mapping(&context.caller, posted.idempotency_key(), context.record.id, &mapping).await;
        if form_state.record_result(result, |pointer| pointer.replace('/', "-"))?.is_some() {
            return Ok(redirect_to("/organizer/account-mapping?saved"));
        }
    }
    context.organizer.show_rejected_form(&form_state, &build_page(&context, &form_state, mapping.rates.len()))
}

fn read_form(form: &FormValues, errors: &mut FieldErrors) -> AccountMappingForm {
    let mut mapping = AccountMappingForm {
        program: form.get_non_empty("program"),
        no_tax_code: form.get("no_tax_code"),
        ..AccountMappingForm::default()
    };
    for name in AccountMapping::account_names() {
        mapping
            .accounts
            .extend(form.get_non_empty(&format!("accounts-{name}")).map(|code| (name.to_owned(), code)));
    }
    for index in 0..RATES_MAX {
        let value = |name: &str| form.get(&format!("rates-{index}-{name}"));
        let row = RateMappingForm {
            account: value("account"),
            tax_rate: value("tax_rate"),
            code: value("code"),
            tax_code: value("tax_code"),
        };
        if !row.code.is_empty() || !row.tax_code.is_empty() {
            mapping.rates.push(row);
        }
    }
    if DATEV_FIELDS.iter().any(|name| form.get_non_empty(name).is_some()) {
        let mut client = DatevClientForm::default();
        [
            client.consultant_number,
            client.client_number,
            client.fiscal_year_start_month,
            client.account_length,
        ] = DATEV_FIELDS.map(|name| form.parse_number::<u32>(name, errors).unwrap_or(0));
        mapping.datev = Some(client);
    }
    mapping
}

/// Builds the page with two blank rows after the `rate_count` filled ones.
fn build_page(
    context: &OrganizationContext,
    form_state: &FormState,
    rate_count: usize,
) -> AccountMappingPage {
    let localizer = &context.organizer.localizer;
    let programs = [("", "–"), ("xero", "Xero"), ("quickbooks", "QuickBooks Online"), ("datev", "DATEV")];
    let programs = programs.into_iter().map(|(value, label)| FieldOption::new(value, label)).collect();
    let general = vec![
        Field::select("program", localizer.t("mapping-program"), programs),
        Field::text("no_tax_code", localizer.t("mapping-no-tax"))
            .with_hint(localizer.t("mapping-no-tax-hint"))
            .shown_when("program", &["xero"]),
    ];
    let datev = DATEV_FIELDS
        .into_iter()
        .map(|name| Field::number(name, localizer.texts().word("mapping-field", name)));
    let accounts = AccountMapping::account_names().map(|name| {
        let field =
            Field::text(&format!("accounts-{name}"), localizer.texts().word("accounting-account", name));
        match name {
            "bank" => field.with_hint(localizer.t("mapping-bank-hint")),
            AccountMapping::DEFERRED_REVENUE => field.with_hint(localizer.t("mapping-deferred-hint")),
            _ => field,
        }
    });
    let mut groups = vec![
        FieldGroup::new(localizer.t("mapping-program"), general),
        FieldGroup::new("DATEV".to_owned(), datev.collect()).shown_when("program", &["datev"]),
        FieldGroup::new(localizer.t("report-title-accounts"), accounts.collect())
            .with_hint(localizer.t("mapping-accounts-hint")),
    ];
    groups.extend((0..RATES_MAX.min(rate_count + 2)).map(|index| rate_group(localizer, index)));
    AccountMappingPage {
        frame: context.organizer.layout(NavItem::Organize),
        trail: vec![Breadcrumb::new("/organizer/accounting", localizer.t("accounting-title"))],
        heading: localizer.t("mapping-title"),
        problem: form_state.problem_view(),
        is_saved: false,
        mapping_form: context.form(routes::ORGANIZER_ACCOUNT_MAPPING.path, groups, form_state),
    }
}

fn rate_group(localizer: &Localizer, index: usize) -> FieldGroup {
    let name = |field: &str| format!("rates-{index}-{field}");
    let mut accounts = vec![FieldOption::new("", "–")];
    accounts.extend(Account::ALL.iter().map(|account| {
        FieldOption::new(account.name(), localizer.texts().word("accounting-account", account.name()))
    }));
    let untaxed = vec![
        FieldOption::new("none", localizer.t("accounting-tax-none")),
        FieldOption::new("not_recorded", localizer.t("accounting-tax-not-recorded")),
    ];
    let fields = vec![
        Field::select(&name("account"), localizer.t("report-column-account"), accounts),
        Field::text(&name("tax_rate"), localizer.t("rules-tax-rate")).with_suggestions(untaxed),
        Field::text(&name("code"), localizer.t("mapping-code")),
        Field::text(&name("tax_code"), localizer.t("mapping-tax-code")),
    ];
    let group = FieldGroup::new(localizer.texts().with("mapping-rate-group", "number", index + 1), fields);
    if index == 0 { group.with_hint(localizer.t("mapping-rate-hint")) } else { group }
}
