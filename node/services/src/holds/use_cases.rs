//! Placing, reading, extending and releasing holds, including those of exchanges.

use marquee_compile_once::compile_once;
use marquee_ledger::command::{HoldRequest, Holder, PlacedHold, Secret, Selection};
use marquee_ledger::exchanges::{ExchangeRefusal, ExchangeRequest};
use marquee_ledger::{AccountId, Hold, HoldId, OrderId, PerformanceId, Refusal, RequestKey, TicketId};
use marquee_state::keys::random_bytes;
use marquee_state::organizations::Permission;

use crate::catalog::hall::SeatIdPrefix;
use crate::exchanges::exchange_holder;
use crate::orders::access::{ActingAs, authorize_order};
use crate::sales::input::selected_tickets;
use crate::sales::{SalesError, SalesService};
use crate::waiting_room::queue::admit_hold;
use crate::{Problem, RequestContext, kinds};

/// Holds seats, subject to the waiting room and the unpaid-seat limit.
///
/// # Errors
/// If the caller must wait or is over a limit, or the ledger rejects the hold.
#[compile_once]
pub async fn place_hold(
    context: &RequestContext,
    key: Option<RequestKey>,
    request: HoldRequest,
    pass: Option<&str>,
) -> Result<PlacedHold, Problem> {
    let selling = context.selling();
    let performance = request.performance;
    context.check_website_sells(performance)?;
    let pass = admit_hold(context, pass, performance, key).await?;
    let held = selling.hold_seats(context.seat_limit_network(performance), key, request, pass).await;
    held.map_err(|error| seat_problem(selling, performance, error))
}

/// The choices for an exchange, apart from the new seats.
#[derive(Default)]
pub struct ExchangeInput {
    /// Defaults to all valid tickets that were not transferred.
    pub tickets: Option<Vec<TicketId>>,
    /// Defaults to the order's performance.
    pub performance: Option<PerformanceId>,
    /// Whether staff discount the new tickets so that the buyer pays nothing more.
    pub waives_difference: bool,
}

/// An exchange replaces the buyer's tickets, and a lower price causes a refund.
pub const EXCHANGE_PERMISSIONS: &[Permission] = &[Permission::EditOrders, Permission::Refund];

/// Holds the new seats of an exchange. `select` parses the seats and the waiting room pass for the new performance.
///
/// # Errors
/// If the caller may not exchange these tickets. See also [`place_hold`].
#[compile_once]
pub async fn start_exchange<'p>(
    context: &RequestContext,
    key: Option<RequestKey>,
    secret: Secret,
    id: OrderId,
    acting: ActingAs,
    input: ExchangeInput,
    select: &(dyn Fn(PerformanceId) -> Result<(Selection, Option<&'p str>), Problem> + Sync),
) -> Result<(PerformanceId, PlacedHold), Problem> {
    let acting =
        if input.waives_difference && acting == ActingAs::Either { ActingAs::Seller } else { acting };
    let (order, role) = authorize_order(context, id, acting, EXCHANGE_PERMISSIONS)?;
    // The caller would get the new order's token, which outlives the membership.
    if context.credentials().token.is_some_and(|token| context.selling().is_member_link(&order, token)) {
        return Err(Problem::forbidden("to exchange tickets, use the link in the confirmation e-mail"));
    }
    let ExchangeInput { tickets, performance, waives_difference } = input;
    let by = context.account_id().filter(|_by| role.may_act_for_seller());
    if waives_difference && by.is_none() {
        return Err(Problem::forbidden("only the event's organizer and support can waive a difference"));
    }
    let tickets = selected_tickets(tickets)?;
    let performance = performance.unwrap_or(order.performance);
    // This node may not have the seat map of another venue.
    if performance.partition() != id.partition() {
        return Err(ExchangeRefusal::OtherPerformance.into());
    }
    let (selection, pass) = select(performance)?;
    let (network, pass) = match by {
        Some(_staff) => (None, None),
        None => (context.seat_limit_network(performance), admit_hold(context, pass, performance, key).await?),
    };
    let hold = HoldRequest { performance, holder: exchange_holder(&order), selection, secret, options: None };
    let request = ExchangeRequest { order: id, tickets, hold, pass, by, waives_difference };
    let held = context.selling().start_exchange(network, key, request).await;
    Ok((performance, held.map_err(|error| seat_problem(context.selling(), performance, error))?))
}

/// Loads a hold if the caller has its token or placed it.
///
/// # Errors
/// `hold-token-needed`, or if the hold has ended or is somebody else's.
pub fn load_hold(context: &RequestContext, id: HoldId, token: Option<Secret>) -> Result<Hold, Problem> {
    if token.is_none() && context.claims.is_none() {
        return Err(Problem::new(kinds::HOLD_TOKEN_NEEDED));
    }
    Ok(context.selling().authorized_hold(id, token, context.account_id(), context.now_ms())?)
}

/// Releases a hold's seats.
///
/// # Errors
/// See [`load_hold`].
#[compile_once]
pub async fn release_hold(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: HoldId,
    token: Option<Secret>,
) -> Result<(), Problem> {
    Ok(context.selling().release_hold(key, id, hold_secret(context, id, token)?).await?)
}

/// Extends a hold, and returns its new expiry time in Unix milliseconds.
///
/// # Errors
/// If it was extended before. See also [`load_hold`].
#[compile_once]
pub async fn extend_hold(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: HoldId,
    token: Option<Secret>,
) -> Result<u64, Problem> {
    Ok(context.selling().extend_hold(key, id, hold_secret(context, id, token)?).await?)
}

/// Returns the identity that the limit on holds counts. A guest without a cookie is identified by the hold's secret.
#[must_use]
pub fn hold_owner(account: Option<AccountId>, guest: Option<u128>, secret: Secret) -> Holder {
    account.map(Holder::Account).or(guest.map(Holder::Guest)).unwrap_or_else(|| {
        let hash = blake3::derive_key("marquee 2026 guest holder", &secret.0.to_be_bytes());
        Holder::Guest(u128::from_be_bytes(std::array::from_fn(|index| hash[index])))
    })
}

/// Converts a ledger error into a problem, with seat and area indexes replaced by their ids.
#[must_use]
pub(crate) fn seat_problem(selling: &SalesService, id: PerformanceId, error: SalesError) -> Problem {
    let SalesError::Refused(refusal) = error else { return error.into() };
    let Some(performance) = selling.performance_or_draft(id) else { return refusal.into() };
    let tag = SeatIdPrefix::new(performance.hall, performance.seat_map_version);
    let by_id = if let Refusal::SeatsTaken { seats } = &refusal {
        let ids: Vec<_> = seats.iter().map(|seat| tag.seat_id(*seat).to_string()).collect();
        Some(("seats", serde_json::Value::from(ids)))
    } else if let Refusal::UnknownSeat(seat) = &refusal {
        Some(("seat", tag.seat_id(*seat).to_string().into()))
    } else if let Refusal::AreaFull { area, .. } | Refusal::UnknownArea(area) = &refusal {
        Some(("area", tag.area_id(*area).to_string().into()))
    } else {
        None
    };
    let problem = Problem::from(refusal);
    match by_id {
        Some((member, value)) => problem.with_extension(member, value),
        None => problem,
    }
}

/// Returns the secret that authorizes a command on the hold: the token that the caller sent, which the ledger
/// verifies, or else the stored secret if the caller's account placed the hold.
pub(crate) fn hold_secret(
    context: &RequestContext,
    id: HoldId,
    token: Option<Secret>,
) -> Result<Secret, Problem> {
    if let Some(secret) = token {
        return Ok(secret);
    }
    let Some(account) = context.account_id() else { return Err(Problem::new(kinds::HOLD_TOKEN_NEEDED)) };
    // If this request is a retry, the hold may no longer exist. Send a random secret in that case: the ledger
    // recognizes a retry by its idempotency key, and rejects any other request.
    Ok(context.selling().hold_secret(id, account)?.unwrap_or_else(random_secret))
}

pub(crate) fn random_secret() -> Secret {
    Secret(u128::from_be_bytes(random_bytes()))
}
