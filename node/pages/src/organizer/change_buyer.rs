//! `/organizer/orders/{id}/buyer`: changes the buyer's name or e-mail address, after a review step.
//!
//! Every step is a `POST`, to keep personal data out of URLs.

use askama::Template;
use axum::http::StatusCode;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::extract::Id;
use marquee_ledger::OrderId;
use marquee_ledger::order::Buyer;
use marquee_services::selling::PerformanceDetails;
use marquee_services::selling::orders::OrderWithReceipt;
use marquee_services::selling::use_cases::{self, BuyerEdit};

use super::super::web::error_pages::ProblemView;
use super::super::web::visit::{PageContext, PageLayout, PostedForm, random_token, redirect_to};
use super::access::OrganizerContext;
use super::form::{FormValues, first_pointer_segment};
use super::form_state::FormState;
use super::view_models::Breadcrumb;

#[derive(Template)]
#[template(path = "organizer/buyer.html")]
struct ChangeBuyerPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    back: String,
    action: String,
    problem: Option<ProblemView>,
    has_account: bool,
    leaves: bool,
    name: String,
    email: String,
    reason: String,
    faults: Vec<(&'static str, String)>,
    review: Option<BuyerChangeReview>,
    request: String,
}

/// The current and the new buyer.
struct BuyerChangeReview {
    before: String,
    after: String,
    /// Log index of the order's last change, used to detect changes made after the review.
    seen: u64,
}

/// Shows the form for changing the buyer.
pub(super) async fn show_buyer_form(
    page_context: PageContext,
    Id(id): Id<OrderId>,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize_for_orders(page_context)?;
    let (stored, details) = organizer.load_order(id)?;
    let buyer = &stored.order.buyer;
    let filled =
        FormState::from_fields(FormValues::from_pairs([("name", &buyer.name), ("email", &buyer.email)]));
    organizer.page_context.render(&build_page(&organizer, &stored, &details, &filled, None))
}

/// Shows the review step, or applies the change once it is confirmed.
pub(super) async fn submit_buyer_change(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize_for_orders(page_context)?;
    let (stored, details) = organizer.load_order(id)?;
    if organizer
        .page_context
        .app
        .selling
        .recorded_outcome(id.partition(), posted.idempotency_key())
        .await?
        .is_some()
    {
        return Ok(redirect_to(&organizer.order_path(id)));
    }
    let mut filled = FormState::from_submission(&posted);
    let mut edit = BuyerEdit::default();
    (edit.name, edit.email) = (Some(filled.fields.get("name")), Some(filled.fields.get("email")));
    (edit.leaves_account, edit.reason) = (filled.fields.contains("leaves"), filled.fields.get("reason"));
    let read = edit.validate(&organizer.page_context.app, &stored.order);
    let Some((buyer, _reason)) = filled.record_result(read, first_pointer_segment)? else {
        return organizer
            .show_rejected_form(&filled, &build_page(&organizer, &stored, &details, &filled, None));
    };
    // If the order changed after the review, show the review again.
    let seen = filled.fields.get("seen");
    if seen.parse() != Ok(stored.order.changed_at_index) {
        let page = build_page(&organizer, &stored, &details, &filled, Some(&buyer));
        let status = if seen.is_empty() { StatusCode::OK } else { StatusCode::CONFLICT };
        return organizer.page_context.render_with_status(status, &page);
    }
    let (key, secret) = (posted.idempotency_key(), posted.derive_token());
    let done = use_cases::change_buyer(&organizer.page_context.context(), key, secret, id, &edit).await;
    match filled.record_result(done, first_pointer_segment)? {
        Some(()) => Ok(redirect_to(&organizer.order_path(id))),
        None => {
            organizer.show_rejected_form(&filled, &build_page(&organizer, &stored, &details, &filled, None))
        }
    }
}

fn build_page(
    organizer: &OrganizerContext,
    stored: &OrderWithReceipt,
    details: &PerformanceDetails,
    filled: &FormState,
    review: Option<&Buyer>,
) -> ChangeBuyerPage {
    let (order, localizer, fields) = (&stored.order, &organizer.localizer, &filled.fields);
    let when = localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
    let back = organizer.order_path(order.id);
    let mut trail = organizer.order_breadcrumbs(details, &when);
    trail.push(Breadcrumb::new(back.clone(), localizer.t("org-order")));
    let names = ["name", "email", "reason"];
    let faults =
        names.into_iter().filter_map(|name| Some((name, filled.faulty.message_for(name, localizer)?)));
    ChangeBuyerPage {
        frame: organizer.order_page_layout(),
        trail,
        action: format!("{back}/buyer"),
        back,
        problem: filled.problem_view(),
        has_account: order.buyer.account.is_some(),
        leaves: fields.contains("leaves"),
        name: fields.get("name"),
        email: fields.get("email"),
        reason: fields.get("reason"),
        faults: faults.collect(),
        review: review.map(|buyer| BuyerChangeReview {
            before: format_buyer(&order.buyer),
            after: format_buyer(buyer),
            seen: order.changed_at_index,
        }),
        request: random_token(),
    }
}

/// Formats a buyer, for example `Ada Lovelace, ada@example.com`.
fn format_buyer(buyer: &Buyer) -> String {
    if buyer.name.is_empty() { buyer.email.clone() } else { format!("{}, {}", buyer.name, buyer.email) }
}

impl ChangeBuyerPage {
    /// Returns the validation error of a field.
    fn field_error(&self, name: &str) -> Option<&str> {
        self.faults.iter().find(|(known, _)| *known == name).map(|(_, fault)| fault.as_str())
    }
}
