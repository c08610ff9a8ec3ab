//! `/organizer/payouts`: the organization's own account at the payment gateway, and the operator's fee.

use askama::Template;
use axum::response::Response;
use marquee_http::{Problem, routes};
use marquee_services::organizations::fee_for;
use marquee_services::organizations::payouts::{self, PayoutStatus};

use super::super::web::visit::{NavItem, PageContext, PageLayout, PostedForm};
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
    connect: Option<FormView>,
    /// The gateway's page. It is opened by a refresh, because `form-action` forbids a redirect to another origin.
    onboarding_url: Option<String>,
}

/// Shows the account's current state. The gateway returns here after onboarding.
pub(super) async fn show_payouts(visit: PageContext) -> Result<Response, Problem> {
    let context = OrganizationContext::load(visit).await?;
    let status = payouts::check_payouts(&context.caller, context.record.id).await?;
    context.desk.visit.render(&build_page(&context, status, &FormState::default()))
}

/// Starts or resumes onboarding.
pub(super) async fn start_onboarding(
    visit: PageContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = OrganizationContext::load_for(visit, &posted.form).await?;
    let mut filled = FormState::from_submission(&posted);
    let return_url = context.desk.visit.absolute_url(routes::ORGANIZER_PAYOUTS.path);
    let started =
        payouts::start_onboarding(&context.caller, posted.idempotency_key(), context.record.id, &return_url)
            .await;
    let Some(url) = filled.record_result(started, first_pointer_segment)? else {
        let status = payouts::check_payouts(&context.caller, context.record.id).await?;
        return context.desk.show_rejected_form(&filled, &build_page(&context, status, &filled));
    };
    let page = build_page(&context, PayoutStatus::Onboarding, &filled);
    context.desk.visit.render(&PayoutsPage { onboarding_url: Some(url), ..page })
}

fn build_page(context: &OrganizationContext, status: PayoutStatus, filled: &FormState) -> PayoutsPage {
    let (say, visit) = (&context.desk.say, &context.desk.visit);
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
        account: payouts::payout_account(&visit.app, &context.record).map(|payout| payout.account.clone()),
        fee: match (fee.basis_points, fee.fixed) {
            (0, 0) => say.t("payouts-fee-none"),
            (_, 0) => say.with("payouts-fee-percent", "percent", &percent),
            (_, fixed) => say.with2("payouts-fee-both", "percent", &percent, "fixed", &fixed.to_string()),
        },
        connect: button.map(|label| {
            let group = FieldGroup::new(String::new(), Vec::new());
            context.sensitive_form(routes::ORGANIZER_PAYOUTS.path, group, filled).with_submit_label(label)
        }),
        onboarding_url: None,
    }
}
