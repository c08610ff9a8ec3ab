//! `/organizer/payouts`: the organization's own account at the payment gateway, and the operator's fee.

use askama::Template;
use axum::response::Response;
use marquee_http::extract::StorefrontUrl;
use marquee_http::routes;
use marquee_ledger::VenueId;
use marquee_search::places::Country;
use marquee_services::accounting::balances::{BalanceDay, BalanceReport};
use marquee_services::accounting::books::Books;
use marquee_services::organizations::credentials::Creators;
use marquee_services::organizations::fee_for;
use marquee_services::organizations::payouts::{self, PayoutStatus};
use marquee_services::problem::Problem;
use marquee_state::organizations::Permission;

use super::credentials::describe_creator;
use super::organization_forms::OrganizationContext;
use crate::accounting::accounting_balances::warnings;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{
    Field, FieldGroup, FieldOption, FormValues, FormView, first_pointer_segment,
};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

#[derive(Template)]
#[template(path = "organizations/payouts.html")]
struct PayoutsPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    status: &'static str,
    account: Option<String>,
    fee: String,
    owed: Option<AmountOwed>,
    /// Whether paid online sales wait for a connected account.
    is_required: bool,
    has_gateway: bool,
    /// The explanation for a restricted account.
    restriction: String,
    creator: String,
    needs_confirmation: bool,
    is_being_replaced: bool,
    can_replace: bool,
    actions: Option<FormView>,
    connect_label: Option<String>,
    /// The state of the import of fees and payouts, and its form.
    payout_import: Option<(String, FormView)>,
    /// The gateway's page. It is opened by a refresh, because `form-action` forbids a redirect to another origin.
    onboarding_url: Option<String>,
}

/// The money that the operator has collected for the organization and not paid yet.
struct AmountOwed {
    /// One sentence per currency.
    amounts: Vec<String>,
    warnings: Vec<String>,
    schedule: String,
}

/// Shows the account's current state. The gateway returns here after onboarding.
pub(crate) async fn show_payouts(organizer: OrganizerContext) -> Result<Response, Problem> {
    let context = OrganizationContext::load(organizer).await?;
    let status = payouts::check_payouts(&context.caller, context.record.id).await?;
    context.organizer.render(&build_page(&context, status, &FormState::default()).await)
}

/// Starts or resumes onboarding, confirms or replaces the account, or imports its payouts.
pub(crate) async fn start_onboarding(
    organizer: OrganizerContext,
    StorefrontUrl(storefront_url): StorefrontUrl,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = OrganizationContext::load_for(organizer, &posted.form).await?;
    let mut form_state = FormState::from_submission(&posted);
    let return_url = storefront_url + routes::ORGANIZER_PAYOUTS.path;
    let caller = &context.caller;
    let key = posted.idempotency_key();
    let id = context.record.id;
    let country = posted.form.get_non_empty("country");
    let started = match posted.form.get("do").as_str() {
        "import" => {
            let venue = posted
                .form
                .get("venue_id")
                .parse::<VenueId>()
                .map_err(|_invalid| Problem::not_found("venue"))?;
            payouts::request_import(caller, key, id, Some(venue), None).await.map(|()| None)
        }
        "confirm" => payouts::confirm_account(caller, key, id).await.map(|()| None),
        "replace" => {
            payouts::start_replacement(caller, key, id, &return_url, country.as_deref()).await.map(Some)
        }
        _connect => {
            payouts::start_onboarding(caller, key, id, &return_url, country.as_deref()).await.map(Some)
        }
    };
    let Some(url) = form_state.record_result(started, first_pointer_segment)? else {
        let status = payouts::check_payouts(&context.caller, context.record.id).await?;
        return context
            .organizer
            .show_rejected_form(&form_state, &build_page(&context, status, &form_state).await);
    };
    let Some(url) = url else { return Ok(redirect_to(routes::ORGANIZER_PAYOUTS.path)) };
    let page = build_page(&context, PayoutStatus::Onboarding, &form_state).await;
    context.organizer.render(&PayoutsPage { onboarding_url: Some(url), ..page })
}

async fn build_page(
    context: &OrganizationContext,
    status: PayoutStatus,
    form_state: &FormState,
) -> PayoutsPage {
    let localizer = &context.organizer.localizer;
    let page_context = &context.organizer.page_context;
    let record = context.current_record();
    let origin = payouts::payout_origin(&page_context.app, context.record.id);
    let payout_import = import_section(context).await;
    let owed = amount_owed(context).await;
    let creator = Creators::load_one(&page_context.app.replica, origin.creator).await;
    let account = payouts::payout_account(&page_context.app, &record).map(|payout| payout.account.clone());
    let can_replace =
        account.is_some() && record.permits(context.organizer.grant.account, Permission::ManageTeam, None);
    let fee = fee_for(&context.record, &page_context.app.settings().cluster.organizations);
    let percent = localizer.texts().percentage(u16::try_from(fee.basis_points).unwrap_or(u16::MAX));
    let has_gateway = page_context.app.replica.context().has_gateway();
    let button = match status {
        _ if !has_gateway => None,
        PayoutStatus::NotConnected => Some(localizer.t("payouts-connect")),
        PayoutStatus::Onboarding => Some(localizer.t("payouts-resume")),
        PayoutStatus::Ready | PayoutStatus::Restricted => None,
    };
    let fields = if account.is_none() || can_replace { vec![country_field(context)] } else { Vec::new() };
    let catalog = page_context.app.replica.catalog_cache();
    let reason = catalog.read().organizations().payment_block(record.id).map(|block| block.reason.name());
    PayoutsPage {
        restriction: match reason {
            Some(reason) => localizer.texts().word("decision-text", reason),
            None => localizer.t("payouts-restricted-words"),
        },
        is_required: page_context.app.selling.needs_connected_account(context.record.id),
        has_gateway,
        frame: page_context.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(localizer)],
        heading: localizer.t("payouts-title"),
        problem: form_state.problem_view(),
        status: status.name(),
        account,
        creator: describe_creator(localizer, creator.as_ref()),
        needs_confirmation: origin.needs_confirmation(&record),
        is_being_replaced: origin.replacement.is_some(),
        can_replace,
        fee: match (fee.basis_points, fee.fixed) {
            (0, 0) => localizer.t("payouts-fee-none"),
            (_, 0) => localizer.with("payouts-fee-percent", "percent", &percent),
            (_, fixed) => {
                localizer.with2("payouts-fee-both", "percent", &percent, "fixed", &fixed.to_string())
            }
        },
        actions: (button.is_some() || can_replace).then(|| {
            context.sensitive_form(
                routes::ORGANIZER_PAYOUTS.path,
                FieldGroup::new(String::new(), fields),
                form_state,
            )
        }),
        payout_import: payout_import.filter(|_import| has_gateway),
        owed,
        connect_label: button,
        onboarding_url: None,
    }
}

/// Returns `None` if the caller cannot read the organization's books.
async fn amount_owed(context: &OrganizationContext) -> Option<AmountOwed> {
    if !context.organizer.grant.has(Permission::ViewSales) {
        return None;
    }
    let localizer = &context.organizer.localizer;
    let seller = context.record.id;
    let report =
        BalanceReport::for_seller(&context.caller, seller, &None, &None, BalanceDay::default()).await.ok()?;
    let mut amounts = Vec::new();
    for (debt, sides) in &report.debts {
        let balance = sides.balance();
        if debt.host.is_none() && debt.seller == seller && balance != 0 {
            let key = if balance > 0 { "payouts-owed" } else { "payouts-overpaid" };
            amounts.push(localizer.with(
                key,
                "amount",
                &localizer.format_money(balance.saturating_abs(), debt.currency),
            ));
        }
    }
    let settings = context.caller.replica().context().settings();
    let schedule = match settings.cluster.organizations.payout_schedule.trim() {
        "" => localizer.t("payouts-no-schedule"),
        text => localizer.with("payouts-schedule", "schedule", text),
    };
    Some(AmountOwed { amounts, warnings: warnings(localizer, &report), schedule })
}

fn country_field(context: &OrganizationContext) -> Field {
    let localizer = &context.organizer.localizer;
    let mut options: Vec<_> = Country::all()
        .map(|country| FieldOption::new(country.code(), country.name(localizer.texts().tag())))
        .collect();
    options.sort_by(|one, other| one.label.cmp(&other.label));
    options.insert(0, FieldOption::new("", localizer.t("payouts-country-default")));
    Field::select("country", localizer.t("payouts-country"), options)
        .with_hint(localizer.t("payouts-country-hint"))
}

async fn import_section(context: &OrganizationContext) -> Option<(String, FormView)> {
    let localizer = &context.organizer.localizer;
    let app = &context.organizer.app;
    let status = payouts::import_status(app, &context.current_record()).await?;
    let venue = status.venue?;
    let progress = match status.imported_until_ms {
        _ if status.has_failed => localizer.t("payouts-import-failed"),
        Some(until_ms) => {
            localizer.with("payouts-import-until", "time", &localizer.format_time(until_ms, &venue.zone).text)
        }
        None => localizer.t("payouts-import-pending"),
    };
    let venues = Books::new(&app.replica, &context.organizer.grant).venues.into_iter();
    let options = venues.map(|listed| FieldOption::new(listed.id.to_string(), listed.name)).collect();
    let field = Field::select("venue_id", localizer.t("payouts-import-venue"), options).required();
    let form_state = FormState::from_fields(FormValues::from_pairs([("venue_id", venue.id.to_string())]));
    let form = context.form(
        routes::ORGANIZER_PAYOUTS.path,
        vec![FieldGroup::new(String::new(), vec![field])],
        &form_state,
    );
    Some((
        progress,
        form.with_hidden_field("do", "import").with_submit_label(localizer.t("payouts-import-now")),
    ))
}
