//! `/organizer/orders/{id}/settlement`: retries, records or writes off a refund that is owed or an open invoice. It
//! also takes back a payment that was recorded by mistake.

mod all_refunds;

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use marquee_formats::forms::amount::parse_amount;
use marquee_http::extract::Id;
use marquee_ledger::money::PurchaseView;
use marquee_ledger::orders::eligibility::DisputeState;
use marquee_ledger::orders::order::RefundId;
use marquee_ledger::payments::debts::{DebtAction, DebtKind};
use marquee_ledger::{BookingNumber, Order, OrderId};
use marquee_services::payments::balances;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_services::sales::input::REASON_CHARS_MAX;
use marquee_state::organizations::Permission;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FormValues, FormView, first_pointer_segment};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{PageLayout, PostedForm, redirect_to};

#[derive(Template)]
#[template(path = "payments/staff/settlement.html")]
struct SettlementPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    /// The booking number and the buyer.
    subject: String,
    /// `None` if somebody else settled the balance after the form was loaded.
    balance: Option<OpenBalance>,
    effect: String,
    form: FormView,
}

/// A refund that is owed, or the unpaid part of an invoice.
pub(crate) struct OpenBalance {
    /// Stable machine-readable name.
    pub(crate) kind: &'static str,
    pub(crate) description: String,
    pub(crate) amount: String,
    pub(super) minor_units: i64,
    pub(crate) since_ms: u64,
    /// The refund, if the balance is a debt.
    pub(crate) refund: Option<RefundId>,
    /// Empty while a dispute is open, because the bank may still return the same money.
    pub(crate) links: Vec<SettlementLink>,
}

/// A link to the form for one way of settling a balance.
pub(crate) struct SettlementLink {
    /// `None` for a link to the refund page, or to the form for all refunds.
    action: Option<DebtAction>,
    pub(crate) href: String,
    pub(crate) label: String,
}

/// Returns the order's debts and chargeback balances, followed by its open invoice or bank transfer.
pub(crate) fn open_balances(organizer: &OrganizerContext, purchase: &PurchaseView<'_>) -> Vec<OpenBalance> {
    let order = purchase.order();
    let localizer = &organizer.localizer;
    let balance = |kind: &'static str, key: &str, amount: i64, since_ms: u64, actions: &[DebtAction]| {
        let permitted = actions.iter().filter(|_action| organizer.grant.has(Permission::SettleBalances));
        let links = permitted.map(|action| SettlementLink {
            action: Some(*action),
            href: settlement_path(organizer, order.id, *action),
            label: localizer.t(text_keys(*action).0),
        });
        OpenBalance {
            kind,
            description: localizer.t(key),
            amount: localizer.format_money(amount, order.currency),
            minor_units: amount,
            since_ms,
            refund: None,
            links: links.collect(),
        }
    };
    let is_disputed = order.dispute_state() == DisputeState::Open;
    let mut balances = Vec::new();
    for debt in order.debts() {
        let refund = debt.refund;
        let all =
            [DebtAction::Retry(refund), DebtAction::PaidOtherwise(refund), DebtAction::WriteOff(refund)];
        let (kind, key, actions) = match debt.kind {
            DebtKind::Failed if !is_disputed => ("failed", "balances-failed", &all[..]),
            DebtKind::Failed | DebtKind::Held => ("held", "balances-held", &[][..]),
            DebtKind::Manual if order.is_refunded_by_transfer() => {
                ("manual", "balances-bank-transfer", &all[1..])
            }
            DebtKind::Manual => ("manual", "balances-box-office", &all[1..]),
        };
        let mut open = balance(kind, key, debt.amount, debt.since_ms, actions);
        open.links.extend(all_refunds::link(organizer, purchase, refund));
        balances.push(OpenBalance { refund: Some(refund), ..open });
    }
    let (unpaid, remainder) =
        purchase.account().map_or((0, 0), |account| (account.charged_back, account.remainder()));
    if unpaid > 0 {
        let actions = [DebtAction::InvoicePaid(None), DebtAction::WriteOffInvoice];
        balances.push(balance("chargeback", "balances-chargeback", unpaid, order.placed_at_ms, &actions));
    }
    if remainder > 0 {
        // A write-off applies to an unpaid amount first.
        let keep = (unpaid + order.receivable() == 0).then_some(DebtAction::WriteOffInvoice);
        let mut open =
            balance("remainder", "balances-remainder", remainder, order.placed_at_ms, keep.as_slice());
        if let Some(link) = open.links.first_mut() {
            link.label = localizer.t("balances-keep");
        }
        if organizer.grant.has(Permission::Refund) {
            let href = format!("{}/refund?what=remainder&review=yes", organizer.order_path(order.id));
            open.links.insert(0, SettlementLink { action: None, href, label: localizer.t("org-refund") });
        }
        balances.push(open);
    }
    if order.receivable() > 0 && !order.awaits_transfer() {
        let actions = [DebtAction::InvoicePaid(None), DebtAction::WriteOffInvoice];
        balances.push(balance(
            "invoice",
            "balances-invoice",
            order.receivable(),
            order.placed_at_ms,
            &actions,
        ));
    }
    // A transfer can still arrive after its order has ended.
    if order.is_unpaid_transfer() && !order.is_basket_member() {
        let key = if order.awaits_transfer() { "bank-transfer-awaited" } else { "bank-transfer-ended" };
        let mut actions = vec![DebtAction::InvoicePaid(None)];
        actions.extend((order.transfer_received() > 0).then_some(DebtAction::WriteOffInvoice));
        let mut open =
            balance("bank_transfer", key, order.transfer_shortfall(), order.placed_at_ms, &actions);
        if let (Some(due), Some(details)) =
            (order.transfer_due(), organizer.app.selling.performance_details_or_draft(order.performance))
        {
            open.description = localizer.with(
                if due.due_at_ms < localizer.now_ms() {
                    "bank-transfer-overdue"
                } else {
                    "bank-transfer-due"
                },
                "due",
                &localizer.format_time(due.due_at_ms, &details.zone).text,
            );
        }
        balances.push(open);
    }
    balances
}

/// Shows the form for the action in the query. Redirects to the order if the action is no longer possible.
pub(crate) async fn show_settlement_form(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let (stored, details) = organizer.load_order(id)?;
    if is_reversal(&uri) {
        let page = build_reversal_page(&organizer, &stored.order, &details, &FormState::default())?;
        return organizer.render(&page);
    }
    let page = if all_refunds::is_requested(&uri) {
        all_refunds::build_page(&organizer, &stored.order, &details, &FormState::default())?
    } else if let Some(action) = parse_action(&uri) {
        build_page(&organizer, &stored.order, &details, action, &FormState::default())?
    } else {
        return Ok(redirect_to(&organizer.order_path(id)));
    };
    if page.balance.is_some() { organizer.render(&page) } else { Ok(redirect_to(&organizer.order_path(id))) }
}

/// Applies the action in the query.
pub(crate) async fn submit_settlement(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
    uri: Uri,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let (stored, details) = organizer.load_order(id)?;
    let order = &stored.order;
    if is_reversal(&uri) {
        return submit_reversal(&organizer, order, &details, posted).await;
    }
    if all_refunds::is_requested(&uri) {
        return all_refunds::submit(&organizer, order, &details, &uri, posted).await;
    }
    let chosen = parse_action(&uri).ok_or_else(|| Problem::not_found("order"))?;
    let mut form_state = FormState::from_submission(&posted);
    if let Some(action) = parse_form(order, chosen, &mut form_state) {
        // Do not check the balance first, so that a repeated submission gets the original response.
        let key = posted.idempotency_key();
        let reason = form_state.fields.get("reason");
        let context = organizer.context();
        let value_date = form_state.fields.get_non_empty("value_date");
        let done = if let DebtAction::InvoicePaid(amount) = action {
            balances::record_payment(&context, key, id, amount, value_date.as_deref(), &reason).await
        } else {
            balances::settle_balance(&context, key, id, action, &reason).await
        };
        if form_state.record_result(done, first_pointer_segment)?.is_some() {
            return Ok(redirect_to(&organizer.order_path(id)));
        }
    }
    organizer.show_rejected_form(&form_state, &build_page(&organizer, order, &details, chosen, &form_state)?)
}

pub(crate) fn reversal_path(organizer: &OrganizerContext, order: OrderId) -> String {
    format!("{}/settlement?reverse=payment", organizer.order_path(order))
}

fn is_reversal(uri: &Uri) -> bool {
    FormValues::from_query(uri).contains("reverse")
}

async fn submit_reversal(
    organizer: &OrganizerContext,
    order: &Order,
    details: &PerformanceDetails,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let mut form_state = FormState::from_submission(&posted);
    let max = organizer.app.selling.purchase_view(order)?.reversible_payment();
    // The form has the same amount and reason as the payment that it reverses.
    if let Some(DebtAction::InvoicePaid(amount)) =
        parse_form(order, DebtAction::InvoicePaid(None), &mut form_state)
    {
        let context = organizer.context();
        let reason = form_state.fields.get("reason");
        let done =
            balances::reverse_payment(&context, posted.idempotency_key(), order.id, amount, &reason).await;
        // The API's error states the limit in minor units.
        if done.is_err() && max > 0 && amount > Some(max) {
            let localizer = &organizer.localizer;
            let limit = localizer.format_money(max, order.currency);
            form_state.errors.add("amount", localizer.with("till-payment-range", "amount", &limit));
        } else if form_state.record_result(done, first_pointer_segment)?.is_some() {
            return Ok(redirect_to(&organizer.order_path(order.id)));
        }
    }
    organizer.show_rejected_form(&form_state, &build_reversal_page(organizer, order, details, &form_state)?)
}

fn build_reversal_page(
    organizer: &OrganizerContext,
    order: &Order,
    details: &PerformanceDetails,
    form_state: &FormState,
) -> Result<SettlementPage, Problem> {
    let localizer = &organizer.localizer;
    let max = organizer.app.selling.purchase_view(order)?.reversible_payment();
    let hint = localizer.with("org-reversal-hint", "amount", &localizer.format_money(max, order.currency));
    let amount = Field { inputmode: "decimal", ..Field::text("amount", localizer.t("org-amount")) };
    let reason = Field::text("reason", localizer.t("org-reason")).with_max_chars(REASON_CHARS_MAX);
    let fields = vec![amount.with_max_chars(20).with_hint(hint), reason.full_width().required()];
    let groups = vec![FieldGroup::new(String::new(), fields)];
    let form = FormView::new(localizer, reversal_path(organizer, order.id), groups, form_state);
    Ok(SettlementPage {
        heading: localizer.t("org-reversal"),
        balance: None,
        effect: localizer.t("org-reversal-effect"),
        form: form
            .with_submit_label(localizer.t("org-reversal"))
            .with_cancel_link(organizer.order_path(order.id)),
        ..build_page(organizer, order, details, DebtAction::InvoicePaid(None), form_state)?
    })
}

fn settlement_path(organizer: &OrganizerContext, order: OrderId, action: DebtAction) -> String {
    let query = match action {
        DebtAction::Retry(refund) => format!("retry={}", refund.0),
        DebtAction::PaidOtherwise(refund) => format!("paid={}", refund.0),
        DebtAction::WriteOff(refund) => format!("write_off={}", refund.0),
        DebtAction::InvoicePaid(_amount) => "paid=invoice".to_owned(),
        DebtAction::WriteOffInvoice => "write_off=invoice".to_owned(),
    };
    format!("{}/settlement?{query}", organizer.order_path(order))
}

/// The inverse of [`settlement_path`].
fn parse_action(uri: &Uri) -> Option<DebtAction> {
    FormValues::from_query(uri).iter().find_map(|pair| match pair {
        ("paid", "invoice") => Some(DebtAction::InvoicePaid(None)),
        ("write_off", "invoice") => Some(DebtAction::WriteOffInvoice),
        ("retry", refund) => refund.parse().ok().map(RefundId).map(DebtAction::Retry),
        ("paid", refund) => refund.parse().ok().map(RefundId).map(DebtAction::PaidOtherwise),
        ("write_off", refund) => refund.parse().ok().map(RefundId).map(DebtAction::WriteOff),
        _other => None,
    })
}

/// Returns the message keys of an action's name and of its effect.
const fn text_keys(action: DebtAction) -> (&'static str, &'static str) {
    match action {
        DebtAction::Retry(_) => ("balances-retry", "balances-retry-effect"),
        DebtAction::PaidOtherwise(_) => ("balances-paid", "balances-paid-effect"),
        DebtAction::WriteOff(_) => ("balances-write-off", "balances-write-off-effect"),
        DebtAction::InvoicePaid(_) => ("balances-invoice-paid", "balances-invoice-paid-effect"),
        DebtAction::WriteOffInvoice => ("balances-write-off", "balances-invoice-write-off-effect"),
    }
}

/// Returns the action with the amount that was entered.
fn parse_form(order: &Order, mut action: DebtAction, form_state: &mut FormState) -> Option<DebtAction> {
    let FormState { fields, errors, .. } = form_state;
    if let (DebtAction::InvoicePaid(_), Some(text)) = (action, fields.get_non_empty("amount")) {
        match parse_amount(&text, order.currency) {
            Ok(0) => errors.add("amount", "must be greater than zero"),
            Ok(amount) => action = DebtAction::InvoicePaid(Some(amount)),
            Err(error) => errors.add("amount", error.to_string()),
        }
    }
    if let Err(problem) = balances::validate_settlement_reason(action, &fields.get("reason")) {
        errors.add_from_problem(problem, first_pointer_segment);
    }
    errors.is_empty().then_some(action)
}

fn build_page(
    organizer: &OrganizerContext,
    order: &Order,
    details: &PerformanceDetails,
    action: DebtAction,
    form_state: &FormState,
) -> Result<SettlementPage, Problem> {
    let localizer = &organizer.localizer;
    let balance = open_balances(organizer, &organizer.app.selling.purchase_view(order)?)
        .into_iter()
        .find(|balance| balance.links.iter().any(|link| link.action == Some(action)));
    let (name, effect) = match balance.as_ref().map(|balance| balance.kind) {
        Some("chargeback") => (text_keys(action).0, "balances-chargeback-effect"),
        Some("remainder") => ("balances-keep", "balances-keep-effect"),
        _ => text_keys(action),
    };
    let reason =
        Field::text("reason", localizer.t("org-reason")).with_max_chars(REASON_CHARS_MAX).full_width();
    let required = |reason: Field| reason.with_hint(localizer.t("balances-reason-hint")).required();
    let fields = match action {
        DebtAction::Retry(_) => vec![reason.with_hint(localizer.t("org-refund-reason-hint"))],
        DebtAction::InvoicePaid(_) => {
            let amount = Field { inputmode: "decimal", ..Field::text("amount", localizer.t("org-amount")) };
            let value_date = Field::with_kind("date", "value_date", localizer.t("balances-value-date"));
            vec![
                amount.with_max_chars(20).with_hint(localizer.t("balances-amount-hint")),
                value_date.with_hint(localizer.t("balances-value-date-hint")),
                required(reason),
            ]
        }
        DebtAction::PaidOtherwise(_) | DebtAction::WriteOff(_) | DebtAction::WriteOffInvoice => {
            vec![required(reason)]
        }
    };
    let groups = vec![FieldGroup::new(String::new(), fields)];
    let form = FormView::new(localizer, settlement_path(organizer, order.id, action), groups, form_state);
    let when = localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
    let mut trail = organizer.order_breadcrumbs(details, &when);
    trail.push(Breadcrumb::new(organizer.order_path(order.id), localizer.t("org-order")));
    Ok(SettlementPage {
        frame: organizer.order_page_layout(),
        trail,
        heading: localizer.t(name),
        problem: form_state.problem_view(),
        subject: format!("{} {}", BookingNumber::from(order.id), order.buyer.name),
        balance,
        effect: localizer.t(match (action, order.is_unpaid_transfer()) {
            (DebtAction::InvoicePaid(_), true) => "bank-transfer-record-effect",
            (DebtAction::WriteOffInvoice, true) => "bank-transfer-write-off-effect",
            _other => effect,
        }),
        form: form.with_submit_label(localizer.t(name)).with_cancel_link(organizer.order_path(order.id)),
    })
}
