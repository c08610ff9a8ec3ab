//! Erasure of personal data on request, and the report of the data that remains.

use std::collections::BTreeSet;
use std::time::Duration;

use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::privacy::erasure::{ErasureObstacle, RetainedData};
use marquee_ledger::{AccountId, Order, OrderId, Refusal, TicketId, VenueId};
use marquee_state::accounts::{Account, Role};
use marquee_state::organizations::Capability;
use marquee_state::partition::Partition;

use super::erasure::{ErasureOptions, ErasureOutcome};
use super::inventory::{PersonalData, ReceivedTicket};
use super::pending_erasures::store_pending_erasure;
use super::queries::{RetainedDataQuery, retained_in};
use super::subjects::{NameLimit, find_purchase_data, find_ticket_data};
use crate::orders::access::{load_authorized_order, load_authorized_ticket, restrict_member_link};
use crate::orders::permissions::{CallerCredentials, OrderRole, TicketRole};
use crate::sales::SalesService;
use crate::sales::input::{NAME_CHARS_MAX, validate_line};
use crate::waitlist::use_cases::parse_guest_email;
use crate::{NodeServices, Problem, RequestContext};

/// The longest time that an account's deletion waits to learn which data remains.
const REPORT_TIMEOUT: Duration = Duration::from_secs(2);
const HAS_ACCOUNT: &str = "this data belongs to an account; delete the account to erase it";

/// The effects of erasing a person through the link of a booking or ticket.
#[derive(Debug, Default)]
pub struct ErasureReport {
    /// The reason why an order or an invoice still names the person. A review leaves it empty.
    pub obstacle: Option<ErasureObstacle>,
    /// The data that is erased later.
    pub retained: RetainedData,
    /// Whether conversations and wallet passes stay, because this node could not reach them.
    pub is_incomplete: bool,
}

/// Support's request to erase a guest, an attendee or both.
#[derive(Debug)]
pub struct GuestErasureRequest {
    /// May be empty if there is an attendee.
    pub email: String,
    /// A name on tickets or guest lists. May be empty.
    pub attendee: String,
    /// The reviewed orders from which the attendee is erased.
    pub attendee_orders: Vec<OrderId>,
}

/// The result of a [`GuestErasureRequest`].
#[derive(Debug)]
pub struct GuestErasureReport {
    /// The result at the venues that responded.
    pub outcome: ErasureOutcome,
    /// The orders that still have the attendee's name, because the request did not list them.
    pub attendee_matches: Vec<Order>,
    /// The venues that could not be read.
    pub unavailable_venues: Vec<VenueId>,
}

/// Returns the effects of [`erase_booking`].
///
/// # Errors
/// `unknown-order` or `forbidden`.
#[compile_once]
pub async fn review_booking_erasure(context: &RequestContext, id: OrderId) -> Result<ErasureReport, Problem> {
    let order = authorize_booking_erasure(context.node(), id, &context.credentials())?;
    Ok(report_on(context.replica(), &find_purchase_data(context.node(), order).await?)?)
}

/// Erases a guest buyer from a purchase and its declined attempts, and deletes their conversations about it.
///
/// # Errors
/// `unknown-order` or `forbidden`.
#[compile_once]
pub async fn erase_booking(context: &RequestContext, id: OrderId) -> Result<ErasureReport, Problem> {
    let order = authorize_booking_erasure(context.node(), id, &context.credentials())?;
    erase_and_report(context, &find_purchase_data(context.node(), order).await?).await
}

/// Returns the effects of [`erase_ticket`].
///
/// # Errors
/// `unknown-ticket` or `forbidden`.
#[compile_once]
pub async fn review_ticket_erasure(context: &RequestContext, id: TicketId) -> Result<ErasureReport, Problem> {
    let ticket = authorize_ticket_erasure(context.node(), id, &context.credentials())?;
    Ok(report_on(context.replica(), &find_ticket_data(context.node(), ticket).await)?)
}

/// Erases the guest who received a ticket or its offer, and deletes their conversations about its order.
///
/// # Errors
/// `unknown-ticket` or `forbidden`.
#[compile_once]
pub async fn erase_ticket(context: &RequestContext, id: TicketId) -> Result<ErasureReport, Problem> {
    let ticket = authorize_ticket_erasure(context.node(), id, &context.credentials())?;
    erase_and_report(context, &find_ticket_data(context.node(), ticket).await).await
}

/// Lets support erase a guest everywhere, and an attendee from the reviewed orders.
///
/// # Errors
/// `forbidden` or `invalid`.
#[compile_once]
pub async fn erase_guest(
    context: &RequestContext,
    request: GuestErasureRequest,
) -> Result<GuestErasureReport, Problem> {
    let by = context.require(Role::Support)?.account;
    let attendee = validate_line(&request.attendee, "/attendee_name", NAME_CHARS_MAX)?;
    if attendee.is_empty() && !request.attendee_orders.is_empty() {
        return Err(Problem::invalid("/attendee_name", "is required with attendee_bookings"));
    }
    let selling = context.selling();
    let mut outcome = ErasureOutcome::default();
    if attendee.is_empty() || !request.email.is_empty() {
        outcome = selling.erase_guest(&parse_guest_email(Some(&request.email))?).await?;
    }
    let mut attendee_matches = Vec::new();
    if !attendee.is_empty() {
        attendee_matches = selling.erase_attendee(&attendee, &request.attendee_orders, &mut outcome).await?;
    }
    let erased = outcome.erased.len();
    let deferred = outcome.deferred.len();
    tracing::info!(%by, erased, deferred, has_more = !outcome.gaps.is_empty(), "support erased a guest");
    let catalog = context.replica().catalog_cache().read();
    let venues = outcome.gaps.venues.iter().filter_map(|number| catalog.venue_by_number(*number));
    let unavailable_venues = venues.map(|venue| venue.id).collect();
    Ok(GuestErasureReport { outcome, attendee_matches, unavailable_venues })
}

/// Returns the data to erase once an account is deleted, and stores a pending erasure for its guest data. Nothing is
/// erased yet, because the deletion can still be rejected. After an error, the account must not be deleted.
#[compile_once]
pub(crate) async fn prepare_account_erasure(
    selling: &SalesService,
    account: &Account,
) -> Result<PersonalData, Failure> {
    let offline = selling.link_before_deletion(account.id).await?;
    let data = selling.find_account_data(account, offline).await?;
    let PersonalData {
        orders,
        received_tickets,
        donations,
        renewals,
        reservations,
        customers,
        conversations,
        waitlist_entries,
        // These end after their performance.
        wallet_passes: _,
        email_records,
        kept_customers: _,
        gaps,
    } = &data;
    let guest_orders = orders.iter().filter(|order| order.buyer.account.is_none());
    let guest_tickets = received_tickets.iter().filter(|ticket| ticket.person.account.is_none());
    let mut venues: BTreeSet<u32> = gaps.venues.clone();
    venues.extend(guest_orders.map(|order| order.id.partition()));
    venues.extend(guest_tickets.map(|ticket| ticket.order.id.partition()));
    venues.extend(donations.iter().map(|donor| donor.order.partition()));
    venues.extend(renewals.iter().map(|renewal| renewal.package.partition()));
    venues.extend(reservations.iter().map(|held| held.id.partition()));
    venues.extend(customers.iter().map(|stored| stored.customer.id.partition()));
    venues.extend(waitlist_entries.iter().map(|(performance, _entry)| performance.partition()));
    let has_others =
        gaps.has_others || conversations.iter().any(|thread| thread.conversation.requester.account.is_none());
    if account.address.is_proved && (has_others || !venues.is_empty()) {
        // The list covers the whole mailbox unless too many names use it.
        let limit =
            NameLimit { name: account.name.as_str().to_owned(), is_exceeded: email_records.is_none() };
        store_pending_erasure(&selling.0.replica, account, limit, venues).await?;
    }
    Ok(data)
}

async fn erase_and_report(context: &RequestContext, data: &PersonalData) -> Result<ErasureReport, Problem> {
    let report = report_on(context.replica(), data)?;
    let options = ErasureOptions { is_partial: true, ..ErasureOptions::default() };
    let outcome = context.selling().erase_data(data, options).await?;
    Ok(ErasureReport { obstacle: outcome.deferred.into_values().next(), ..report })
}

/// The orders must be in this replica's group.
fn report_on(replica: &Replica, data: &PersonalData) -> Result<ErasureReport, Failure> {
    let retained = retained_in(replica, &replica.snapshot()?, &data.orders)?;
    Ok(ErasureReport { obstacle: None, retained, is_incomplete: !data.gaps.is_empty() })
}

/// Checks that the caller may erase the buyer of an order, and returns the order.
///
/// # Errors
/// `unknown-order` or `forbidden`.
fn authorize_booking_erasure(
    node: &dyn NodeServices,
    id: OrderId,
    caller: &CallerCredentials,
) -> Result<Order, Problem> {
    let (found, role) = load_authorized_order(node, id, caller)?;
    let is_support = caller.account.is_some_and(|(_account, roles)| roles.may_act_as(Role::Support));
    if role != OrderRole::Buyer && !is_support {
        return Err(Problem::forbidden("only the buyer and support can erase a booking's personal data"));
    }
    restrict_member_link(node, &found.order, caller, Capability::Operate)?;
    if found.order.buyer.account.is_some() {
        return Err(Problem::forbidden(HAS_ACCOUNT));
    }
    Ok(found.order)
}

/// Checks that the caller received the ticket or its offer as a guest.
///
/// # Errors
/// `unknown-ticket` or `forbidden`.
fn authorize_ticket_erasure(
    node: &dyn NodeServices,
    id: TicketId,
    caller: &CallerCredentials,
) -> Result<ReceivedTicket, Problem> {
    let (order, ticket, role) = load_authorized_ticket(node, id, caller)?;
    let is_offer = match (role, &order.tickets[usize::from(ticket)].transferred) {
        (TicketRole::Invited, _) => true,
        (TicketRole::Holder, Some(transferred)) if transferred.holder.account.is_some() => {
            return Err(Problem::forbidden(HAS_ACCOUNT));
        }
        (TicketRole::Holder, Some(_)) => false,
        (TicketRole::Holder, None) | (TicketRole::Of(_), _) => {
            return Err(Problem::forbidden(
                "only the recipient of a transferred ticket can erase their data",
            ));
        }
    };
    let mut received = ReceivedTicket::all_in(&order, |_person| true).into_iter();
    received
        .find(|known| known.index == ticket && known.is_offer() == is_offer)
        .ok_or_else(|| Refusal::UnknownTicket.into())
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
