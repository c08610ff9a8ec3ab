//! Erasure of personal data on request, and the report of the data that remains.

use std::time::Duration;

use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::privacy::erasure::{ErasureObstacle, ErasureScope, RetainedData};
use marquee_ledger::{AccountId, Order, OrderId, TicketId};
use marquee_state::accounts::Role;
use marquee_state::organizations::Capability;
use marquee_state::partition::Partition;

use crate::orders::access::{load_authorized_order, load_authorized_ticket, restrict_member_link};
use crate::orders::permissions::{CallerCredentials, OrderRole, TicketRole};
use crate::privacy::erasure::{GuestErasure, GuestErasureReport};
use crate::privacy::queries::{RetainedDataQuery, retained_in};
use crate::sales::input::{NAME_CHARS_MAX, validate_line};
use crate::waitlist::use_cases::parse_guest_email;
use crate::{NodeServices, Problem, RequestContext};

/// The longest time that an account's deletion waits to learn which data remains.
const REPORT_TIMEOUT: Duration = Duration::from_secs(2);
const HAS_ACCOUNT: &str = "this data belongs to an account; delete the account to erase it";

/// The result of erasing a person from a purchase.
#[derive(Debug, Default)]
pub struct ErasureReport {
    /// The reason why an order or an invoice still names the person.
    pub obstacle: Option<ErasureObstacle>,
    /// The data that is erased later.
    pub retained: RetainedData,
}

/// Returns the data that [`erase_booking`] would leave.
///
/// # Errors
/// `unknown-order` or `forbidden`.
pub fn preview_booking_erasure(context: &RequestContext, id: OrderId) -> Result<RetainedData, Problem> {
    let (order, _scope) = authorize_booking_erasure(context.node(), id, &context.credentials())?;
    Ok(read_purchase(context.replica(), order)?.1)
}

/// Erases a guest buyer from all orders of a purchase.
///
/// # Errors
/// `unknown-order` or `forbidden`.
#[compile_once]
pub async fn erase_booking(context: &RequestContext, id: OrderId) -> Result<ErasureReport, Problem> {
    let (order, _scope) = authorize_booking_erasure(context.node(), id, &context.credentials())?;
    let (orders, retained) = read_purchase(context.replica(), order)?;
    let mut obstacle = None;
    // One command erases them all, but a restore repeats it only if its backup has the order that it names.
    for order in &orders {
        obstacle = obstacle.or(context.selling().erase(order, order.buyer_erasure_scope()).await?);
    }
    Ok(ErasureReport { obstacle, retained })
}

/// Erases the guest who received a ticket or its offer. Nothing is retained.
///
/// # Errors
/// `unknown-ticket` or `forbidden`.
#[compile_once]
pub async fn erase_ticket(context: &RequestContext, id: TicketId) -> Result<(), Problem> {
    let (order, scope) = authorize_ticket_erasure(context.node(), id, &context.credentials())?;
    context.selling().erase(&order, scope).await?;
    Ok(())
}

/// Lets support erase a guest everywhere; see [`SalesService::erase_guest`](crate::sales::SalesService::erase_guest).
///
/// # Errors
/// `forbidden` or `invalid`.
#[compile_once]
pub async fn erase_guest(context: &RequestContext, email: &str) -> Result<GuestErasureReport, Problem> {
    erase_guest_and_attendee(context, email, "").await
}

/// Like [`erase_guest`], and also erases the name `attendee` from all tickets and guest lists, unless it is empty. With
/// a name, `email` may be empty.
///
/// # Errors
/// `forbidden` or `invalid`.
#[compile_once]
pub async fn erase_guest_and_attendee(
    context: &RequestContext,
    email: &str,
    attendee: &str,
) -> Result<GuestErasureReport, Problem> {
    let by = context.require(Role::Support)?.account;
    let attendee = validate_line(attendee, "/attendee_name", NAME_CHARS_MAX)?;
    let mut report = if email.is_empty() && !attendee.is_empty() {
        GuestErasureReport { erasure: GuestErasure::default(), unavailable_venues: Vec::new() }
    } else {
        let email = parse_guest_email(Some(email))?;
        context.selling().erase_guest_with_report(&email).await?
    };
    if !attendee.is_empty() {
        context.selling().erase_attendee(&attendee, &mut report.erasure).await?;
    }
    let erased = report.erasure.erased.len();
    let deferred = report.erasure.deferred.len();
    tracing::info!(%by, erased, deferred, has_more = report.erasure.has_more, "support erased a guest");
    Ok(report)
}

/// Checks that the caller may erase the buyer of an order, and returns the order with the scope to erase.
///
/// # Errors
/// `unknown-order` or `forbidden`.
pub(crate) fn authorize_booking_erasure(
    node: &dyn NodeServices,
    id: OrderId,
    caller: &CallerCredentials,
) -> Result<(Order, ErasureScope), Problem> {
    let (found, role) = load_authorized_order(node, id, caller)?;
    let is_support = caller.account.is_some_and(|(_account, roles)| roles.may_act_as(Role::Support));
    if role != OrderRole::Buyer && !is_support {
        return Err(Problem::forbidden("only the buyer and support can erase a booking's personal data"));
    }
    restrict_member_link(node, &found.order, caller, Capability::Operate)?;
    if found.order.buyer.account.is_some() {
        return Err(Problem::forbidden(HAS_ACCOUNT));
    }
    let scope = found.order.buyer_erasure_scope();
    Ok((found.order, scope))
}

/// Checks that the caller received the ticket or its offer as a guest, and returns the order with the scope to erase.
///
/// # Errors
/// `unknown-ticket` or `forbidden`.
pub fn authorize_ticket_erasure(
    node: &dyn NodeServices,
    id: TicketId,
    caller: &CallerCredentials,
) -> Result<(Order, ErasureScope), Problem> {
    let (order, ticket, role) = load_authorized_ticket(node, id, caller)?;
    let known = &order.tickets[usize::from(ticket)];
    let serial = known.serial;
    let scope = match (role, &known.transferred) {
        (TicketRole::Invited, _) => ErasureScope::Recipient { ticket, serial },
        (TicketRole::Holder, Some(transferred)) if transferred.holder.account.is_some() => {
            return Err(Problem::forbidden(HAS_ACCOUNT));
        }
        (TicketRole::Holder, Some(_)) => order.holder_erasure_scope(ticket),
        (TicketRole::Holder, None) | (TicketRole::Of(_), _) => {
            return Err(Problem::forbidden(
                "only the recipient of a transferred ticket can erase their data",
            ));
        }
    };
    Ok((order, scope))
}

/// Returns the data that deleting an account would leave in its orders, or `None` if a venue does not respond. Call it
/// on the account's group.
pub(crate) async fn preview_account_erasure(replica: &Replica, account: AccountId) -> Option<RetainedData> {
    let mut ids = replica.account_order_ids(&replica.snapshot().ok()?, account, None, usize::MAX).ok()?;
    ids.sort_unstable_by_key(|id| id.partition());
    let deadline = tokio::time::Instant::now() + REPORT_TIMEOUT;
    let mut retained = RetainedData::default();
    while let Some(venue) = ids.last().map(|id| id.partition()) {
        let query =
            RetainedDataQuery::new(account, ids.split_off(ids.partition_point(|id| id.partition() < venue)));
        let answer = replica.context().query_owner(replica.id(), Partition::Venue(venue), query);
        retained = retained.union(tokio::time::timeout_at(deadline, Box::pin(answer)).await.ok()?.ok()?);
    }
    Some(retained)
}

/// Returns the orders of a purchase that have the buyer of `order`, oldest first, and the data that they retain.
fn read_purchase(replica: &Replica, order: Order) -> Result<(Vec<Order>, RetainedData), Failure> {
    let state = replica.snapshot()?;
    let ledger = state.ledger()?;
    let mut orders = ledger.orders_erased_with(&order)?;
    // The dates that a series gained are purchases of their own, but belong to the subscription.
    for added in ledger.added_date_orders(&order)? {
        if added.buyer.account == order.buyer.account
            && added.buyer.email.eq_ignore_ascii_case(&order.buyer.email)
        {
            orders.extend(ledger.orders_erased_with(&added)?);
            orders.push(added);
        }
    }
    orders.push(order);
    orders.sort_unstable_by_key(|order| order.id);
    let retained = retained_in(replica, &state, &orders)?;
    Ok((orders, retained))
}
