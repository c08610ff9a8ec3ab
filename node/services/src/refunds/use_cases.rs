//! The one use case that refunds an order, with or without canceling its tickets.

use marquee_cluster::audit_notes;
use marquee_compile_once::compile_once;
use marquee_ledger::command::Cancellation;
use marquee_ledger::gift_cards::CreditSource;
use marquee_ledger::refunds::command::RefundCommand;
use marquee_ledger::{Order, OrderId, RequestKey, TicketId};
use marquee_state::organizations::Permission;

use crate::gift_cards::{explain_used_card, refund_to_credit};
use crate::orders::access::{ActingAs, authorize_order};
use crate::orders::permissions::OrderRole;
use crate::sales::input::{selected_tickets, validate_reason};
use crate::{Problem, RequestContext, kinds};

/// The default reason for a buyer's cancellation, as stored in the ledger.
pub const CANCELLED_BY_BUYER: &str = "Cancelled by the buyer";
/// The default reason for a cancellation by staff, as stored in the ledger.
pub const CANCELLED_BY_ORGANIZER: &str = "Cancelled by the organizer";

/// A request to refund an order.
#[derive(Debug)]
pub struct RefundInput {
    /// The refunded part of the order.
    pub scope: RefundScope,
    /// The reason shown to the buyer. Without one, a cancellation of tickets names the party that canceled.
    pub reason: Option<String>,
    /// Whether a new gift card takes the place of the money. Only staff can choose this.
    pub is_credit: bool,
}

/// The part of an order that a refund covers, and its effect on the tickets.
#[derive(Debug)]
pub enum RefundScope {
    /// Cancels tickets, and refunds them under the terms of the acting party.
    Tickets {
        /// Counts as [`ActingAs::Seller`] if the request has an option that only staff can choose.
        acting: ActingAs,
        /// Defaults to all valid tickets.
        tickets: Option<Vec<TicketId>>,
        /// Replaces the full refund, in minor units. Only staff can choose this.
        amount: Option<i64>,
        /// Whether the seats of used tickets go on sale. Only staff can choose this.
        frees_used_seats: bool,
    },
    /// Applies [`RefundCommand::Remaining`] to the order's purchase. Only for staff.
    RemainingDates,
    /// Refunds an amount and cancels no ticket. Only for staff.
    Amount {
        /// Minor units. Defaults to all that is refundable.
        amount: Option<i64>,
        /// The tickets whose price is lowered. Defaults to the whole order.
        tickets: Option<Vec<TicketId>>,
        /// Instead of tickets, the indices of order lines. An add-on or donation that is refunded in full ends.
        lines: Option<Vec<u16>>,
    },
}

impl RefundInput {
    /// Creates a cancellation of tickets with the default refund and reason.
    #[must_use]
    pub const fn cancellation(acting: ActingAs, tickets: Vec<TicketId>) -> Self {
        let scope =
            RefundScope::Tickets { acting, tickets: Some(tickets), amount: None, frees_used_seats: false };
        Self { scope, reason: None, is_credit: false }
    }

    const fn acting(&self) -> ActingAs {
        match self.scope {
            RefundScope::Tickets { acting, amount: None, frees_used_seats: false, .. } if !self.is_credit => {
                acting
            }
            RefundScope::Tickets { .. } | RefundScope::RemainingDates | RefundScope::Amount { .. } => {
                ActingAs::Seller
            }
        }
    }
}

/// Refunds a part of an order or of its purchase, as money or as credit.
///
/// # Errors
/// If the caller is not authorized, the input is invalid, or the ledger rejects the refund.
#[compile_once]
pub async fn refund(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrderId,
    input: RefundInput,
) -> Result<(), Problem> {
    let (order, role) = authorize_order(context, id, input.acting(), &[Permission::Refund])?;
    let is_credit = input.is_credit;
    let is_remaining = matches!(input.scope, RefundScope::RemainingDates);
    let command = validate(context, &order, role, input)?;
    let result = if is_credit {
        refund_to_credit(context, key, command).await
    } else {
        context.selling().refund_as_money(key, command).await.map_err(Problem::from)
    };
    if !is_remaining {
        return result.map_err(|problem| explain_used_card(context.replica(), Some(id), false, problem));
    }
    match result {
        Ok(()) => {
            audit_notes::note_change(None, "all remaining dates".to_owned());
            Ok(())
        }
        Err(problem) if problem.code() == kinds::NOT_BOOKED.code => {
            Err(problem
                .detail("the purchase has no valid, unused ticket for a performance that has not started"))
        }
        Err(problem) => Err(problem),
    }
}

/// Returns the refund in the ledger's types. Money and credit take the same arguments.
fn validate(
    context: &RequestContext,
    order: &Order,
    role: OrderRole,
    input: RefundInput,
) -> Result<CreditSource, Problem> {
    let by = context.account_id();
    let reason_or = |default| validate_reason(input.reason.as_deref().unwrap_or(default));
    let command = match input.scope {
        RefundScope::Tickets { acting: _, tickets, amount, frees_used_seats } => {
            if order.awaits_transfer()
                && context.selling().purchase_view(order)?.orders().iter().any(Order::is_basket_member)
            {
                return Err(Problem::new(kinds::UNPAID_BASKET));
            }
            let tickets = selected_tickets(tickets)?;
            let by = by.filter(|_by| role.may_act_for_seller());
            let reason = reason_or(if by.is_some() { CANCELLED_BY_ORGANIZER } else { CANCELLED_BY_BUYER })?;
            let ground = role.cancelling_party();
            let cancellation =
                Cancellation { order: order.id, tickets, ground, reason, by, frees_used_seats };
            let Some(refund) = amount else { return Ok(CreditSource::Cancellation(cancellation)) };
            RefundCommand::Cancel { cancellation, refund }
        }
        RefundScope::RemainingDates => {
            RefundCommand::Remaining { order: order.id, reason: reason_or("")?, by }
        }
        RefundScope::Amount { amount, tickets, lines } => {
            let tickets = selected_tickets(tickets)?;
            let reason = reason_or("")?;
            if let Some(lines) = lines {
                validate_lines(order, &lines, &tickets)?;
                RefundCommand::Lines { order: order.id, lines, amount, reason, by }
            } else {
                RefundCommand::Reduce { order: order.id, tickets, amount, reason, by }
            }
        }
    };
    Ok(CreditSource::Refund(command))
}

fn validate_lines(order: &Order, lines: &[u16], tickets: &[TicketId]) -> Result<(), Problem> {
    if !tickets.is_empty() {
        return Err(Problem::invalid("/lines", "cannot be combined with \"tickets\""));
    }
    let count = order.lines().len();
    if !(1..=count).contains(&lines.len()) || lines.iter().any(|index| usize::from(*index) >= count) {
        let detail =
            format!("must list at least one of the booking's {count} lines by its index, starting at 0");
        return Err(Problem::invalid("/lines", &detail));
    }
    Ok(())
}
