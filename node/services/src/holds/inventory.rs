//! Comps and kills: the seats that an organizer takes out of the public sale.

use marquee_compile_once::compile_once;
use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::checkout::comps::CompRequest;
use marquee_ledger::command::{Secret, Selection};
use marquee_ledger::store::read::KilledSeats;
use marquee_ledger::{Command, OrderId, PerformanceId, Request, RequestKey};
use marquee_state::organizations::Permission;

use super::use_cases::seat_problem;
use crate::box_office::read_ledger;
use crate::catalog::REASON_CHARS_MAX;
use crate::catalog::hall::SeatIdPrefix;
use crate::context::quotas::Quotas;
use crate::orders::access::authorize_performance;
use crate::sales::input::{Contact, validate_required_reason};
use crate::{NodeServices, Problem, RequestContext};

/// Books complimentary tickets and e-mails them in the caller's language. `secret` becomes the order's token.
///
/// # Errors
/// If the caller is not authorized, the input is invalid, a quota is used up, or the ledger rejects the order.
#[compile_once]
pub async fn issue_comps(
    context: &RequestContext,
    key: Option<RequestKey>,
    secret: Secret,
    performance: PerformanceId,
    selection: Selection,
    recipient: Contact,
    reason: &str,
) -> Result<OrderId, Problem> {
    authorize_performance(context, Permission::EditOrders, performance)?;
    let recipient = recipient.into_recipient(context)?;
    let reason = reason.to_owned();
    let by = context.account()?.account;
    submit_comps(context.node(), key, CompRequest { performance, selection, secret, recipient, reason, by })
        .await
}

/// The part of [`issue_comps`] that follows the authorization.
pub async fn submit_comps(
    node: &dyn NodeServices,
    key: Option<RequestKey>,
    mut request: CompRequest,
) -> Result<OrderId, Problem> {
    request.reason = validate_required_reason(&request.reason)?;
    let selling = node.selling();
    let performance = request.performance;
    let quotas = Quotas::for_comps(node, request.by, &request.recipient).await;
    let to_problem = |error| seat_problem(selling, performance, error);
    quotas.enforce(key, async { selling.issue_comps(key, request).await.map_err(to_problem) }).await
}

/// Returns the seats that are off sale, and the prefix of their ids.
///
/// # Errors
/// If the caller is not authorized.
pub fn list_killed_seats(
    context: &RequestContext,
    performance: PerformanceId,
) -> Result<(SeatIdPrefix, Vec<KilledSeats>), Problem> {
    let prefix = authorize_performance(context, Permission::View, performance)?;
    Ok((prefix, read_ledger(context.replica(), |ledger| ledger.killed_seats(performance))?))
}

/// Takes seats off sale, on any node.
///
/// # Errors
/// If the caller is not authorized, the reason is invalid, or a seat is not free.
#[compile_once]
pub async fn kill_seats(
    context: &RequestContext,
    key: Option<RequestKey>,
    performance: PerformanceId,
    seats: Vec<SeatIndex>,
    reason: String,
) -> Result<(), Problem> {
    authorize_performance(context, Permission::EditCatalog, performance)?;
    submit_kill(context.node(), key, performance, seats, reason).await
}

/// The part of [`kill_seats`] that follows the authorization.
pub(crate) async fn submit_kill(
    node: &dyn NodeServices,
    key: Option<RequestKey>,
    performance: PerformanceId,
    seats: Vec<SeatIndex>,
    reason: String,
) -> Result<(), Problem> {
    if reason.trim().is_empty() || reason.chars().count() > REASON_CHARS_MAX {
        return Err(Problem::invalid("/reason", &format!("must have 1 to {REASON_CHARS_MAX} characters")));
    }
    let command = Command::Kill { performance, seats, reason };
    node.replica().submit_ledger(Request { key, command }).await?.result?;
    Ok(())
}

/// Puts killed seats back on sale.
///
/// # Errors
/// If the caller is not authorized, or the ledger rejects the command.
#[compile_once]
pub async fn revive_seats(
    context: &RequestContext,
    key: Option<RequestKey>,
    performance: PerformanceId,
    seats: Vec<SeatIndex>,
) -> Result<(), Problem> {
    authorize_performance(context, Permission::EditCatalog, performance)?;
    let command = Command::Revive { performance, seats };
    context.replica().submit_ledger(Request { key, command }).await?.result?;
    Ok(())
}
