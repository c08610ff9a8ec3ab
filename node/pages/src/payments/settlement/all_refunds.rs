//! **Mark all as paid**: records one payment that covers all refunds of a purchase.

use axum::http::Uri;
use axum::response::Response;
use marquee_ledger::money::PurchaseView;
use marquee_ledger::orders::order::RefundId;
use marquee_ledger::payments::debts::DebtAction;
use marquee_ledger::{Order, OrderId};
use marquee_services::payments::balances;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_services::sales::input::REASON_CHARS_MAX;
use marquee_state::organizations::Permission;

use super::{OpenBalance, SettlementLink, SettlementPage};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FormValues, FormView, first_pointer_segment};
use crate::back_office::forms::form_state::FormState;
use crate::site::page_context::{PostedForm, redirect_to};

/// Returns the link to the form if the purchase has several payable refunds, and `refund` is the first.
pub(super) fn link(
    organizer: &OrganizerContext,
    purchase: &PurchaseView<'_>,
    refund: RefundId,
) -> Option<SettlementLink> {
    let order = purchase.order();
    let mut payable = purchase
        .orders()
        .iter()
        .flat_map(|payer| payer.payable_debts().into_iter().map(move |debt| (payer.id, debt.refund)));
    let is_offered = payable.next() == Some((order.id, refund))
        && payable.next().is_some()
        && organizer.grant.has(Permission::SettleBalances);
    is_offered.then(|| {
        let amount = organizer.localizer.format_money(payable_total(purchase), order.currency);
        SettlementLink {
            action: None,
            href: form_path(organizer, order.id),
            label: organizer.localizer.with("balances-all-paid-amount", "amount", &amount),
        }
    })
}

pub(super) fn is_requested(uri: &Uri) -> bool {
    FormValues::from_query(uri).get("paid") == "all"
}

pub(super) async fn submit(
    organizer: &OrganizerContext,
    order: &Order,
    details: &PerformanceDetails,
    uri: &Uri,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let mut form_state = FormState::from_submission(&posted);
    // A refund that was granted after the form was loaded is not part of the payment.
    let shown: Option<i64> = FormValues::from_query(uri).get("amount").parse().ok();
    let reason = form_state.fields.get("reason");
    let context = organizer.context();
    let done =
        balances::mark_refunds_paid(&context, posted.idempotency_key(), order.id, shown, &reason).await;
    if form_state.record_result(done, first_pointer_segment)?.is_some() {
        return Ok(redirect_to(&organizer.order_path(order.id)));
    }
    organizer.show_rejected_form(&form_state, &build_page(organizer, order, details, &form_state)?)
}

pub(super) fn build_page(
    organizer: &OrganizerContext,
    order: &Order,
    details: &PerformanceDetails,
    form_state: &FormState,
) -> Result<SettlementPage, Problem> {
    let localizer = &organizer.localizer;
    let total = payable_total(&organizer.app.selling.purchase_view(order)?);
    let reason = Field::text("reason", localizer.t("org-reason")).with_max_chars(REASON_CHARS_MAX);
    let reason = reason.full_width().with_hint(localizer.t("balances-reason-hint")).required();
    let action = format!("{}&amount={total}", form_path(organizer, order.id));
    let form =
        FormView::new(localizer, action, vec![FieldGroup::new(String::new(), vec![reason])], form_state);
    Ok(SettlementPage {
        heading: localizer.t("balances-all-paid"),
        balance: (total > 0).then(|| OpenBalance {
            minor_units: total,
            kind: "manual",
            description: localizer.t("balances-all-refunds"),
            amount: localizer.format_money(total, order.currency),
            since_ms: order.placed_at_ms,
            refund: None,
            links: Vec::new(),
        }),
        effect: localizer.t("balances-paid-effect"),
        form: form
            .with_submit_label(localizer.t("balances-all-paid"))
            .with_cancel_link(organizer.order_path(order.id)),
        ..super::build_page(organizer, order, details, DebtAction::InvoicePaid(None), form_state)?
    })
}

fn payable_total(purchase: &PurchaseView<'_>) -> i64 {
    purchase.orders().iter().flat_map(Order::payable_debts).map(|debt| debt.amount).sum()
}

fn form_path(organizer: &OrganizerContext, order: OrderId) -> String {
    format!("{}/settlement?paid=all", organizer.order_path(order))
}
