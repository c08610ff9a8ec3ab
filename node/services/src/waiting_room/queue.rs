//! The queue of a waiting room, and the gate in front of new holds.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::load::WorkClass;
use marquee_cluster::waiting_room::queue::{QueueAnswer, QueueKey, RoomMode, RoomStatus};
use marquee_cluster::waiting_room::{self, GateRequest, Verdict};
use marquee_compile_once::compile_once;
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::waiting_room::RoomPass;
use marquee_ledger::{PerformanceId, Refusal, RequestKey};

use crate::holds::use_cases::random_secret;
use crate::{NodeServices, Problem, RequestContext, kinds};

/// Joins the queue of a performance, or checks the place of `token`.
///
/// # Errors
/// `queue-token-invalid` or `queue-token-expired` for an unusable token; `unauthenticated` or `email-unconfirmed` if
/// the room requires an account; `sold-out`, `sale-over` or `performance-cancelled` if waiting is pointless;
/// `rate-limited` after too many joins from the network.
#[compile_once]
pub async fn enter_queue(
    context: &RequestContext,
    id: PerformanceId,
    token: Option<&str>,
) -> Result<(QueueAnswer, Arc<RoomStatus>), Problem> {
    let key = queue_key(context.node(), id);
    let verify = |text: &str| key.verify_token(text).ok_or_else(|| Problem::new(kinds::QUEUE_TOKEN_INVALID));
    let token = token.map(verify).transpose()?;
    let status = room_status(context.node(), id, token.map(|token| token.room)).await?;
    context.check_website_sells(id)?;
    let cluster = context.replica().context();
    let mut owner = token.map_or_else(|| queue_owner(context), |token| token.owner);
    if token.is_none() && status.settings.require_account {
        let account = cluster.account(context.replica().id(), context.account()?.account).await?;
        let account = account.filter(|account| account.address.is_proved);
        let account = account.ok_or_else(|| Problem::new(kinds::EMAIL_UNCONFIRMED))?;
        // The accounts of one mailbox share one place in the draw. An account keeps its previous mailbox's place
        // for as long as it can revert to it, so confirming further mailboxes gains nothing.
        let email = account.address.revertible_email(context.now_ms()).unwrap_or(&account.email);
        owner = CustomerKey::from_mailbox(email.as_str());
    }
    if token.is_none()
        && status.mode == RoomMode::Scheduled
        && let Some(network) = context.network
    {
        context.count_queue_join(network)?;
    }
    let now_ms = context.now_ms();
    let answer = cluster.spread.rooms.with_sample(&status, id, |local| {
        let token = token.unwrap_or_else(|| key.join(&status, local, id, owner, now_ms));
        key.answer(&status, local, id, token, now_ms)
    });
    Ok((answer?, status))
}

/// The gate for every request that creates a hold. Returns the pass to submit with the command.
///
/// # Errors
/// `waiting-room` if the caller must wait.
/// A retry whose idempotency key already has a response passes. While that is unknown, the error is a transient one.
pub(crate) async fn admit_hold(
    context: &RequestContext,
    pass: Option<&str>,
    performance: PerformanceId,
    key: Option<RequestKey>,
) -> Result<Option<RoomPass>, Problem> {
    if pass.is_none() && !waiting_room::is_gate_active(context.replica(), performance) {
        return Ok(None);
    }
    let owner = queue_owner(context);
    let visitor = context.network.filter(|_network| context.website.is_some());
    let client = match (visitor, context.ip) {
        _ if context.claims.is_some() || context.guest.is_some() => owner.0,
        (Some(visitor), _) => u128::from_be_bytes(visitor.to_bytes()),
        (None, IpAddr::V4(ip)) => ip.to_ipv6_mapped().to_bits(),
        (None, IpAddr::V6(ip)) => ip.to_bits(),
    };
    let request = GateRequest { performance, pass, owner, client };
    let load = &context.replica().context().load;
    let is_over_limit = load.is_over_purchase_limit();
    let problem = match waiting_room::check_gate(
        context.replica(),
        &queue_key(context.node(), performance),
        request,
    )? {
        Verdict::Allow(pass) => return Ok(pass),
        Verdict::PassRequired if pass.is_some() => Problem::from(Refusal::PassRequired)
            .detail("the pass is invalid, has expired or belongs to another waiting room"),
        Verdict::PassRequired => Problem::from(Refusal::PassRequired),
        Verdict::Wait { token, position, retry_seconds } => Problem::new(kinds::WAITING_ROOM)
            .detail("the sale is busy, and you have been given a place in the queue")
            .with_extension("token", token)
            .with_extension("position", position)
            .retry_after(Duration::from_secs(retry_seconds)),
    };
    let _turned_away = load.turned_away.enter();
    if let Some(key) = key
        && !context.selling().is_new_request(performance.partition(), key).await?
    {
        // The ledger returns the stored response.
        return Ok(None);
    }
    if is_over_limit {
        load.record_rejection(WorkClass::NewHolds);
    }
    Err(problem)
}

/// Returns the key for the tokens and passes of a performance's room.
#[must_use]
pub fn queue_key(node: &dyn NodeServices, performance: PerformanceId) -> QueueKey {
    node.replica().queue_key(node.request_secret(), performance.partition())
}

/// Returns the identity that owns a new place. A guest without a cookie gets a random one.
fn queue_owner(context: &RequestContext) -> CustomerKey {
    CustomerKey::from_holder(context.hold_owner(random_secret()))
}

/// Returns the status of a published performance's room. It is about a second old at most, unless the leader is
/// unreachable. A cached status is not used if its room differs from `expected_room`.
///
/// # Errors
/// `unknown-performance`; or a transient error if the
/// leader is unreachable and no status is cached.
#[compile_once]
pub async fn room_status(
    node: &dyn NodeServices,
    id: PerformanceId,
    expected_room: Option<u128>,
) -> Result<Arc<RoomStatus>, Problem> {
    // A performance that is missing from this node's catalog may be new, so the leader decides about it.
    if node.selling().performance_or_draft(id).is_some() && node.selling().performance_details(id).is_none() {
        return Err(Problem::new(kinds::UNKNOWN_PERFORMANCE));
    }
    let context = node.replica().context();
    let status = waiting_room::fetch_status(context, node.replica().id(), id, expected_room).await?;
    status.ok_or_else(|| Problem::new(kinds::UNKNOWN_PERFORMANCE))
}
