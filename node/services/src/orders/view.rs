//! The statuses, amounts and tickets of an order, as the API, the pages and the exports show them.

use marquee_ledger::checkout::input::AnsweredQuestion;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::orders::eligibility::PaymentState;
use marquee_ledger::orders::order::{
    Buyer, GatewayRefundState, OrderStatus, PaymentStatus, RefundStatus, TicketStatus,
};
use marquee_ledger::{Order, OrderId};
use marquee_state::catalog::entity::Performance;

use crate::catalog::hall::HallMap;
use crate::door::order_status::DoorStatus;

/// The values that are derived from an order. Amounts are in minor units of the order's currency.
pub struct OrderView<'o> {
    /// The stored order.
    pub order: &'o Order,
    /// The [name](order_status_name) of the status, or `exchanged`.
    pub status: &'static str,
    /// Whether no ticket is left, and exchanges replaced at least one.
    pub is_exchanged: bool,
    /// The name of the payment's status.
    pub payment_status: &'static str,
    /// The tickets that are not canceled, or the original count if all are.
    pub ticket_count: usize,
    /// The total after refunds once the order is paid or invoiced, and otherwise its price.
    pub current_total: i64,
    /// The sum that was or is being returned to the buyer.
    pub refunded: i64,
    /// The total after refunds, if there were any.
    pub remaining: Option<i64>,
    /// The unpaid amount, if the order was sold on invoice or awaits a bank transfer.
    pub amount_due: Option<i64>,
    /// The operator's fee, once the order has been charged on the seller's own gateway account.
    pub platform_fee: Option<i64>,
    /// The buyer's answers to the checkout questions.
    pub answers: &'o [AnsweredQuestion],
    /// The recipient of the invoice, if the buyer gave one.
    pub billing_address: Option<&'o str>,
}

/// The values that are derived from one ticket.
pub struct OrderTicket<'o> {
    /// The [name](ticket_status_name) of the status, `blocked` or `exchanged`.
    pub status: &'static str,
    /// The order that replaced the ticket.
    pub exchanged_for: Option<OrderId>,
    /// The last person to accept the ticket, or else the buyer.
    pub holder: &'o Buyer,
    /// The name of the seat's or area's section.
    pub section: &'o str,
    /// The row; `None` in an area.
    pub row: Option<&'o str>,
    /// The seat's number; `None` in an area.
    pub number: Option<&'o str>,
    /// The area's name; `None` for a seat.
    pub area: Option<&'o str>,
    /// The key of the ticket type.
    pub concession: &'o str,
}

impl<'o> OrderView<'o> {
    /// Derives the view, without reading storage.
    #[must_use]
    pub fn new(order: &'o Order) -> Self {
        let is_exchanged = order.status == OrderStatus::Cancelled && !order.successors().is_empty();
        let active = order.tickets.iter().filter(|ticket| ticket.status != TicketStatus::Cancelled).count();
        let refunded = order.refunded_total();
        let is_captured = matches!(order.payment, PaymentStatus::Captured { .. });
        let details = order.details.as_deref();
        Self {
            order,
            status: if is_exchanged { "exchanged" } else { order_status_name(order.status) },
            is_exchanged,
            payment_status: match order.payment {
                PaymentStatus::Free => "free",
                PaymentStatus::Pending => "pending",
                PaymentStatus::ActionRequired { .. } => "action_required",
                PaymentStatus::Captured { .. } => "captured",
                PaymentStatus::Invoiced => "invoiced",
                PaymentStatus::Declined { .. } => "declined",
            },
            ticket_count: if active == 0 { order.tickets.len() } else { active },
            current_total: match order.payment_state() {
                PaymentState::Paid | PaymentState::Invoiced => order.net_revenue(),
                PaymentState::Unpaid | PaymentState::Free => order.total,
            },
            refunded,
            remaining: (refunded > 0).then(|| order.net_revenue()),
            amount_due: (order.is_on_invoice() || order.awaits_transfer()).then(|| order.open_amount()),
            platform_fee: order.choice.connected.as_ref().filter(|_| is_captured).map(|account| account.fee),
            answers: order.answers(),
            billing_address: details.map(|details| &*details.billing_address).filter(|text| !text.is_empty()),
        }
    }

    /// Returns the ticket at `index`, which must exist. Without the door's records, it is never `blocked`.
    #[must_use]
    pub fn ticket(
        &self,
        index: usize,
        performance: &'o Performance,
        hall: &'o HallMap,
        door: Option<&DoorStatus>,
    ) -> OrderTicket<'o> {
        let ticket = &self.order.tickets[index];
        let exchanged_for = self.order.exchanged_for(index);
        let (seat, area) = match ticket.place.place {
            SeatOrArea::Seat(seat) => (hall.seat(seat), None),
            SeatOrArea::Area(area) => (None, hall.area(area)),
        };
        let concession = performance.sale.concessions.get(usize::from(ticket.place.concession));
        OrderTicket {
            status: match exchanged_for {
                Some(_later) => "exchanged",
                None if door.is_some_and(|door| door.is_blocked(self.order, index)) => "blocked",
                None => ticket_status_name(ticket.status),
            },
            exchanged_for,
            holder: self.order.holder(ticket),
            section: seat.map(|seat| seat.section).or(area.map(|area| area.1)).unwrap_or_default(),
            row: seat.map(|seat| seat.row),
            number: seat.map(|seat| seat.number),
            area: area.map(|(area, _section)| area.name.as_str()),
            concession: concession.map_or("", String::as_str),
        }
    }
}

/// Returns the API name of an order status.
#[must_use]
pub const fn order_status_name(status: OrderStatus) -> &'static str {
    match status {
        OrderStatus::AwaitingPayment => "awaiting_payment",
        OrderStatus::Expired => "lapsed",
        OrderStatus::Booked => "booked",
        OrderStatus::Declined => "declined",
        OrderStatus::Unfulfilled => "unfulfilled",
        OrderStatus::Cancelled => "cancelled",
    }
}

/// Returns the API name of a ticket status.
#[must_use]
pub const fn ticket_status_name(status: TicketStatus) -> &'static str {
    match status {
        TicketStatus::Pending => "pending",
        TicketStatus::Valid => "valid",
        TicketStatus::Cancelled => "cancelled",
    }
}

/// Returns the API name of a refund status.
#[must_use]
pub const fn refund_status_name(status: &RefundStatus) -> &'static str {
    match status {
        RefundStatus::Requested => "requested",
        RefundStatus::Settled => "settled",
        RefundStatus::Failed { .. } | RefundStatus::Unpaid { .. } => "failed",
        RefundStatus::Held => "held",
        RefundStatus::Retried => "retried",
        RefundStatus::Dropped => "dropped",
        RefundStatus::PaidOtherwise => "paid_otherwise",
        RefundStatus::WrittenOff => "written_off",
        RefundStatus::AtGateway { act, .. } => match act {
            GatewayRefundState::Refunded => "settled",
            GatewayRefundState::RefundFailed => "failed",
            GatewayRefundState::Disputed => "disputed",
            GatewayRefundState::DisputeWon => "dispute_won",
            GatewayRefundState::DisputeLost => "dispute_lost",
        },
    }
}
