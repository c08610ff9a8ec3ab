//! Apple Wallet and Google Wallet passes: their authentication tokens, their ticket codes, and [`updating`].
//!
//! A pass is issued to someone who may use its ticket, and is bound to the ticket's serial at that time.
//! Every transfer increases the serial, which voids the pass for everyone.

pub mod updating;

use jiff::Timestamp;
use marquee_cluster::queries::orders::Orders;
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{Order, OrderId};
use marquee_state::accounts::Roles;
use marquee_state::catalog::entity::Performance;
use marquee_state::keys::SecretKey;
use marquee_state::wallets::PassId;
use marquee_wallets::Pass;

use crate::selling::Selling;
use crate::selling::rights::Asker;

/// Renders the contents of wallet passes.
pub trait Composer: Send + Sync {
    /// Returns a pass's contents, or `None` if its ticket or performance is unknown.
    ///
    /// # Errors
    /// If the seat map cannot be read.
    fn pass(&self, order: &Order, id: &PassId) -> Result<Option<Pass>, Failure>;
}

/// Returns the token with which a phone authenticates for a pass. It is derived from the cluster's secret,
/// because the buyer knows the order's secret.
#[must_use]
pub fn token(secret: &SecretKey, pass: &PassId) -> String {
    let key = blake3::derive_key("marquee 2026 pass in a wallet", secret.as_slice());
    blake3::keyed_hash(&key, pass.to_string().as_bytes()).to_string()
}

/// Returns the ticket code for a pass, which is the one that the holder sees. Returns `None` once the ticket
/// has been transferred or canceled.
#[must_use]
pub fn code(selling: &Selling, order: &Order, performance: &Performance, pass: &PassId) -> Option<String> {
    let index = pass.ticket.index()?;
    let ticket = order.tickets.get(usize::from(index))?;
    // A canceled performance's tickets are canceled gradually, but its passes become void immediately.
    if ticket.serial != pass.serial || performance.status == PerformanceStatus::Cancelled {
        return None;
    }
    let holder = Asker {
        account: order.holder(ticket).account.map(|account| (account, Roles::default())),
        token: Some(order.secret),
        ticket_token: ticket.gift.as_ref().map(|gift| gift.secret),
    };
    selling.code(order, index, performance, &holder)
}

/// Fetches orders of one venue from its leader. Unknown orders are omitted.
///
/// # Errors
/// If the venue's group does not respond.
pub async fn orders(replica: &Replica, ids: Vec<OrderId>) -> Result<Vec<Order>, Failure> {
    let Some(venue) = ids.first().map(|id| id.partition()) else { return Ok(Vec::new()) };
    let found = replica.context().query_venue(replica.id(), venue, &Orders(ids)).await?;
    Ok(found.into_iter().map(|(order, _receipt)| order).collect())
}

/// Converts Unix milliseconds to the timestamp type of the wallet providers.
#[must_use]
pub fn timestamp(at_ms: u64) -> Timestamp {
    crate::webhooks::delivering::instant(at_ms)
}
