//! JSON representation of an order's history. It names staff and contains internal notes, so customers never
//! see it.

use marquee_formats::timestamps::format_timestamp;
use marquee_ledger::door::TicketAttendance;
use marquee_ledger::orders::answers::AnswerChange;
use marquee_ledger::orders::history::{Actor, AuditRemark, OrderAction};
use marquee_ledger::orders::order::GatewayRefundState;
use marquee_ledger::{AccountId, Order, OrderId, TicketId, TillId};
use marquee_services::orders::history::OrderEvent;
use marquee_services::orders::view::OrderView;
use marquee_services::organizations::api_keys;
use marquee_state::catalog::cache::CatalogIndex;
use serde::Serialize;
use utoipa::ToSchema;

use crate::references::MoneyBody;

/// An event in an order's history. Fields that do not apply are omitted.
#[derive(Debug, Default, Serialize, ToSchema)]
#[schema(as = OrderHistoryEntry)]
pub struct HistoryEntryBody {
    /// Time of the event.
    at: String,
    /// `placed`, `sold`, `printed`, `cancelled`, `used_tickets_returned`, `buyer_changed`, `linked_to_account`,
    /// `attendance_confirmed`, `door_note_changed`, `transfer_offered`, `transfer_accepted`,
    /// `transfer_withdrawn`, `entered`, `exited`, `scan_undone`, `refund`, `paid_out`, `refund_failed`,
    /// `refund_paid_otherwise`, `refund_written_off`, `dispute`, `tickets_reissued`, `invoice_paid`,
    /// `payment_reversed` (with a negative amount),
    /// `exchanged_for`, `exchanged_from`, `refunded_through`, `payment_requested`, `comped`,
    /// `invoice_written_off`, `answers_changed` or `marketing_consent_withdrawn`.
    #[schema(example = "refund")]
    what: &'static str,
    /// The person or system that acted. Missing in events that earlier releases recorded without it.
    #[serde(skip_serializing_if = "Option::is_none")]
    actor: Option<ActorBody>,
    /// The reason that was given, the text of a door note, or the gateway's message.
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
    /// The amount that was charged, refunded, paid or written off.
    #[serde(skip_serializing_if = "Option::is_none")]
    amount: Option<MoneyBody>,
    /// The `id` of the affected entry in the order's `refunds`.
    #[serde(skip_serializing_if = "Option::is_none")]
    refund_id: Option<u16>,
    /// The other order of an exchange, or the order whose payment a refund drew on.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    booking_id: Option<OrderId>,
    /// The ticket that was scanned or transferred.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    ticket_id: Option<TicketId>,
    /// Number of tickets that were canceled or reissued.
    #[serde(skip_serializing_if = "Option::is_none")]
    tickets: Option<u16>,
    /// Name of the gate at which the ticket was scanned.
    #[serde(skip_serializing_if = "Option::is_none")]
    gate: Option<String>,
    /// Whether the seats of the returned, used tickets went back on sale.
    #[serde(skip_serializing_if = "Option::is_none")]
    seats_freed: Option<bool>,
    /// Whether the door note denies entry.
    #[serde(skip_serializing_if = "Option::is_none")]
    blocked: Option<bool>,
    /// The keys of the questions whose answers changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    questions: Option<Vec<String>>,
}

/// The person or system that changed an order.
#[derive(Debug, Default, Serialize, ToSchema)]
#[schema(as = OrderActor)]
struct ActorBody {
    /// `buyer`, `holder`, `account`, `clerk`, `reseller`, `door`, `gateway` or `system`.
    #[schema(example = "clerk")]
    kind: &'static str,
    /// The account of an organizer, support agent or operator. Replaces `name` if they worked at a till or the door.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    account_id: Option<AccountId>,
    /// Name of the clerk, reseller, door staff member or API key.
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    /// The till that issued a receipt for the action.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    till_id: Option<TillId>,
    /// Number of that receipt.
    #[serde(skip_serializing_if = "Option::is_none")]
    receipt: Option<u64>,
}

impl HistoryEntryBody {
    fn new(at_ms: u64, what: &'static str, actor: Option<ActorBody>) -> Self {
        Self { at: format_timestamp(at_ms), what, actor, ..Self::default() }
    }

    /// Converts a recorded action to a history entry. Its amounts are in the order's currency.
    pub fn from_remark(order: &Order, at_ms: u64, remark: &AuditRemark) -> Self {
        let actor = ActorBody::from_stored(remark.actor.as_ref(), remark.by);
        let mut entry = Self::new(at_ms, action_name(remark.action), actor);
        entry.reason = non_empty(&remark.reason);
        let money = |amount| Some(MoneyBody::new(amount, order.currency));
        match remark.action {
            OrderAction::Sold => entry.amount = money(order.total),
            OrderAction::PaidOut(amount)
            | OrderAction::InvoicePaid(amount)
            | OrderAction::InvoiceWrittenOff(amount) => entry.amount = money(amount),
            OrderAction::Cancelled { tickets } | OrderAction::TicketsReissued(tickets) => {
                entry.tickets = Some(tickets);
            }
            OrderAction::UsedTicketsReturned { tickets, are_seats_freed } => {
                entry.tickets = Some(tickets);
                entry.seats_freed = Some(are_seats_freed);
            }
            OrderAction::TransferOffered(index)
            | OrderAction::TransferAccepted(index)
            | OrderAction::TransferWithdrawn(index) => entry.ticket_id = Some(order.id.ticket(index)),
            OrderAction::ExchangedFor(other) | OrderAction::ExchangedFrom(other) => {
                entry.booking_id = Some(other)
            }
            OrderAction::RefundedThrough { order: other, amount } => {
                entry.booking_id = Some(other);
                entry.amount = money(amount);
            }
            OrderAction::DoorNoteChanged { is_blocked } => entry.blocked = Some(is_blocked),
            OrderAction::RefundFailed(refund)
            | OrderAction::RefundPaidOtherwise(refund)
            | OrderAction::RefundWrittenOff(refund) => entry.refund_id = Some(refund.0),
            OrderAction::BuyerChanged { .. }
            | OrderAction::Printed
            | OrderAction::AttendanceConfirmed
            | OrderAction::MarketingConsentWithdrawn
            | OrderAction::PaymentRequested { .. }
            | OrderAction::Comped
            | OrderAction::LinkedToAccount => {}
        }
        entry
    }
}

impl ActorBody {
    fn new(kind: &'static str) -> Self {
        Self { kind, ..Self::default() }
    }

    /// The venue's organizer and operators have no staff name. Tills and scans store their account id instead.
    fn staff(kind: &'static str, name: &str) -> Self {
        let account_id = name.parse::<AccountId>().ok();
        Self { account_id, name: non_empty(name).filter(|_name| account_id.is_none()), ..Self::new(kind) }
    }

    /// Below feature level 9, records have no `actor`, and only an account was stored, in `by`.
    fn from_stored(actor: Option<&Actor>, by: Option<AccountId>) -> Option<Self> {
        let account = |id| Self { account_id: Some(id), ..Self::new("account") };
        let Some(actor) = actor else { return by.map(account) };
        Some(match actor {
            Actor::Buyer => Self::new("buyer"),
            Actor::Holder => Self::new("holder"),
            Actor::Account(id) => account(*id),
            Actor::Clerk { name, receipt } => Self {
                till_id: receipt.map(|(till, _number)| till),
                receipt: receipt.map(|(_till, number)| number),
                ..Self::staff("clerk", name)
            },
            Actor::Reseller(name) => Self { name: non_empty(name), ..Self::new("reseller") },
            Actor::Gateway => Self::new("gateway"),
            Actor::System => Self::new("system"),
        })
    }
}

/// Adds the name to every actor that is an API key.
pub(super) fn name_api_keys(catalog: &CatalogIndex, entries: &mut [HistoryEntryBody]) {
    for actor in entries.iter_mut().filter_map(|entry| entry.actor.as_mut()) {
        if let Some(name) = actor.account_id.and_then(|id| api_keys::name(catalog, id)) {
            actor.name = Some(name);
        }
    }
}

/// Renders the order's sale, remarks, refunds and scans, oldest first.
pub(super) fn render_history(
    order: &Order,
    attendances: &[(TicketId, TicketAttendance)],
    answer_changes: &[AnswerChange],
) -> Vec<HistoryEntryBody> {
    let money = |amount| Some(MoneyBody::new(amount, order.currency));
    let scan_entry = |at_ms: u64, what: &'static str, ticket: u8, gate: &str, by: &str| HistoryEntryBody {
        ticket_id: Some(order.id.ticket(ticket)),
        gate: non_empty(gate),
        ..HistoryEntryBody::new(at_ms, what, Some(ActorBody::staff("door", by)))
    };
    let events =
        OrderView::new(order).history(attendances.iter().map(|(_ticket, scans)| scans), answer_changes);
    let entries = events.into_iter().filter_map(|(at_ms, event)| match event {
        // A `sold` or `comped` entry takes its place.
        OrderEvent::Placed(_) if order.sold_by().is_some() || order.is_comp() => None,
        OrderEvent::Placed(by) => Some(HistoryEntryBody {
            amount: money(order.total),
            ..HistoryEntryBody::new(at_ms, "placed", ActorBody::from_stored(by, None))
        }),
        OrderEvent::Remark(remark) => Some(HistoryEntryBody::from_remark(order, at_ms, remark)),
        OrderEvent::AnswersChanged(change) => Some(HistoryEntryBody {
            reason: non_empty(&change.reason),
            questions: Some(change.questions.iter().map(|(key, _label)| key.clone()).collect()),
            ..HistoryEntryBody::new(at_ms, "answers_changed", ActorBody::from_stored(None, Some(change.by)))
        }),
        // The order's `payment` and `refunds` report the movements of money.
        OrderEvent::Posting(..) => None,
        OrderEvent::Refund { id, refund, .. } => {
            let is_dispute = refund.status.is_dispute()
                || refund.status.gateway_state() == Some(GatewayRefundState::DisputeWon);
            let actor = ActorBody::from_stored(refund.actor.as_ref(), refund.by);
            Some(HistoryEntryBody {
                reason: non_empty(&refund.reason),
                amount: money(refund.amount),
                refund_id: Some(id),
                ..HistoryEntryBody::new(at_ms, if is_dispute { "dispute" } else { "refund" }, actor)
            })
        }
        OrderEvent::Scan { ticket, scan, .. } => {
            let what = if scan.is_exit { "exited" } else { "entered" };
            Some(scan_entry(at_ms, what, ticket, &scan.gate, &scan.by))
        }
        OrderEvent::ScanUndone { ticket, gate, by } => {
            Some(scan_entry(at_ms, "scan_undone", ticket, gate, by))
        }
    });
    entries.collect()
}

/// Returns the API name of an action.
pub(super) const fn action_name(action: OrderAction) -> &'static str {
    match action {
        OrderAction::Cancelled { .. } => "cancelled",
        OrderAction::BuyerChanged { .. } => "buyer_changed",
        OrderAction::Sold => "sold",
        OrderAction::Printed => "printed",
        OrderAction::PaidOut(_) => "paid_out",
        OrderAction::UsedTicketsReturned { .. } => "used_tickets_returned",
        OrderAction::TransferOffered(_) => "transfer_offered",
        OrderAction::TransferAccepted(_) => "transfer_accepted",
        OrderAction::TransferWithdrawn(_) => "transfer_withdrawn",
        OrderAction::DoorNoteChanged { .. } => "door_note_changed",
        OrderAction::AttendanceConfirmed => "attendance_confirmed",
        OrderAction::LinkedToAccount => "linked_to_account",
        OrderAction::MarketingConsentWithdrawn => "marketing_consent_withdrawn",
        OrderAction::RefundFailed(_) => "refund_failed",
        OrderAction::RefundPaidOtherwise(_) => "refund_paid_otherwise",
        OrderAction::RefundWrittenOff(_) => "refund_written_off",
        OrderAction::InvoicePaid(..0) => "payment_reversed",
        OrderAction::InvoicePaid(_) => "invoice_paid",
        OrderAction::PaymentRequested { .. } => "payment_requested",
        OrderAction::Comped => "comped",
        OrderAction::InvoiceWrittenOff(_) => "invoice_written_off",
        OrderAction::TicketsReissued(_) => "tickets_reissued",
        OrderAction::ExchangedFor(_) => "exchanged_for",
        OrderAction::ExchangedFrom(_) => "exchanged_from",
        OrderAction::RefundedThrough { .. } => "refunded_through",
    }
}

fn non_empty(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| text.to_owned())
}
