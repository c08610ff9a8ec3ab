//! `/organizer/payouts`: the organization's own account at the payment gateway, and the operator's fee.

use askama::Template;
use axum::response::Response;
use marquee_http::{Problem, routes};
use marquee_services::organizations::credentials::Creators;
use marquee_services::organizations::fee_for;
use marquee_services::organizations::payouts::{self, PayoutStatus};
use marquee_state::organizations::Permission;

use super::super::web::visit::{NavItem, PageContext, PageLayout, PostedForm, redirect_to};
use super::credentials::describe_creator;
use super::form::{FieldGroup, FormValues, FormView, first_pointer_segment};
use super::form_state::FormState;
use super::organization_forms::OrganizationContext;
use super::view_models::Breadcrumb;
use crate::web::error_pages::ProblemView;

#[derive(Template)]
#[template(path = "organizer/payouts.html")]
struct PayoutsPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    status: &'static str,
    account: Option<String>,
    fee: String,
    /// Whether paid online sales wait for a connected account.
    is_required: bool,
    creator: String,
    needs_confirmation: bool,
    is_being_replaced: bool,
    can_replace: bool,
    actions: Option<FormView>,
    connect_label: Option<String>,
    /// The gateway's page. It is opened by a refresh, because `form-action` forbids a redirect to another origin.
    onboarding_url: Option<String>,
}

/// Shows the account's current state. The gateway returns here after onboarding.
pub(super) async fn show_payouts(visit: PageContext) -> Result<Response, Problem> {
    let context = OrganizationContext::load(visit).await?;
    let status = payouts::check_payouts(&context.caller, context.record.id).await?;
    context.desk.visit.render(&build_page(&context, status, &FormState::default()).await)
}

/// Starts or resumes onboarding, or confirms or replaces the account.
pub(super) async fn start_onboarding(
    visit: PageContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = OrganizationContext::load_for(visit, &posted.form).await?;
    let mut filled = FormState::from_submission(&posted);
    let return_url = context.desk.visit.absolute_url(routes::ORGANIZER_PAYOUTS.path);
    let (caller, key, id) = (&context.caller, posted.idempotency_key(), context.record.id);
    let started = match posted.form.get("do").as_str() {
        "confirm" => payouts::confirm_account(caller, key, id).await.map(|()| None),
        "replace" => payouts::start_replacement(caller, key, id, &return_url).await.map(Some),
        _connect => payouts::start_onboarding(caller, key, id, &return_url).await.map(Some),
    };
    let Some(url) = filled.record_result(started, first_pointer_segment)? else {
        let status = payouts::check_payouts(&context.caller, context.record.id).await?;
        return context.desk.show_rejected_form(&filled, &build_page(&context, status, &filled).await);
    };
    let Some(url) = url else { return Ok(redirect_to(routes::ORGANIZER_PAYOUTS.path)) };
    let page = build_page(&context, PayoutStatus::Onboarding, &filled).await;
    context.desk.visit.render(&PayoutsPage { onboarding_url: Some(url), ..page })
}

async fn build_page(context: &OrganizationContext, status: PayoutStatus, filled: &FormState) -> PayoutsPage {
    let (say, visit) = (&context.desk.say, &context.desk.visit);
    let (record, origin) = (context.current_record(), payouts::payout_origin(&visit.app, context.record.id));
    let creator = Creators::load_one(&visit.app.replica, origin.creator).await;
    let account = payouts::payout_account(&visit.app, &record).map(|payout| payout.account.clone());
    let can_replace =
        account.is_some() && record.permits(context.desk.grant.account, Permission::ManageTeam, None);
    let fee = fee_for(&context.record, &visit.app.settings.cluster.organizations);
    let percent = say.texts().percentage(u16::try_from(fee.basis_points).unwrap_or(u16::MAX));
    let button = match status {
        PayoutStatus::NotConnected => Some(say.t("payouts-connect")),
        PayoutStatus::Onboarding => Some(say.t("payouts-resume")),
        PayoutStatus::Ready | PayoutStatus::Restricted => None,
    };
    PayoutsPage {
        is_required: visit.app.selling.needs_connected_account(context.record.id),
        frame: visit.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(say)],
        heading: say.t("payouts-title"),
        problem: filled.problem_view(),
        status: status.name(),
        account,
        creator: describe_creator(say, creator.as_ref()),
        needs_confirmation: origin.needs_confirmation(&record),
        is_being_replaced: origin.replacement.is_some(),
        can_replace,
        fee: match (fee.basis_points, fee.fixed) {
            (0, 0) => say.t("payouts-fee-none"),
            (_, 0) => say.with("payouts-fee-percent", "percent", &percent),
            (_, fixed) => say.with2("payouts-fee-both", "percent", &percent, "fixed", &fixed.to_string()),
        },
        actions: (button.is_some() || can_replace).then(|| {
            context.sensitive_form(
                routes::ORGANIZER_PAYOUTS.path,
                FieldGroup::new(String::new(), Vec::new()),
                filled,
            )
        }),
        connect_label: button,
        onboarding_url: None,
    }
}
