//! Apple Wallet and Google Wallet passes: their authentication tokens, their ticket codes, and [`pass_updates`].
//!
//! A pass is issued to someone who may use its ticket, and is bound to the ticket's serial at that time.
//! Every transfer increases the serial, which voids the pass for everyone. A [subscription's](subscriptions) pass is
//! bound to its barcode instead.

pub mod pass_updates;
pub mod subscriptions;
pub mod use_cases;

use jiff::Timestamp;
use marquee_cluster::queries::stored_orders::OrdersByIdQuery;
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{Order, OrderId, PerformanceId};
use marquee_state::accounts::Roles;
use marquee_state::catalog::entity::Performance;
use marquee_state::keys::SecretKey;
use marquee_state::wallets::PassId;
use marquee_wallets::Pass;

use crate::orders::permissions::CallerCredentials;
use crate::orders::remote_records::RemoteRecords;
use crate::sales::SalesService;
use crate::webhooks::delivery;

/// Renders the contents of wallet passes.
pub trait PassComposer: Send + Sync {
    /// Returns a pass's contents, or `None` if its ticket or performance is unknown.
    ///
    /// # Errors
    /// If the seat map cannot be read.
    fn pass(&self, order: &Order, id: &PassId) -> Result<Option<Pass>, Failure>;

    /// Like [`pass`](Self::pass), on a node that may have no replica of the order.
    ///
    /// # Errors
    /// If the seat map cannot be read.
    fn pass_with_records(
        &self,
        order: &Order,
        _records: &RemoteRecords,
        id: &PassId,
    ) -> Result<Option<Pass>, Failure> {
        self.pass(order, id)
    }

    /// Returns the public URL of the logo on a performance's passes.
    fn logo_url(&self, _performance: PerformanceId) -> Option<String> {
        None
    }
}

/// Returns the token with which a phone authenticates for a pass. It is derived from the cluster's secret,
/// because the buyer knows the order's secret.
#[must_use]
pub fn pass_auth_token(secret: &SecretKey, pass: &PassId) -> String {
    let key = blake3::derive_key("marquee 2026 pass in a wallet", secret.as_slice());
    blake3::keyed_hash(&key, pass.to_string().as_bytes()).to_string()
}

/// Returns the ticket code for a pass, which is the one that the holder sees. Returns `None` once the ticket
/// has been transferred or canceled.
#[must_use]
pub fn pass_ticket_code(
    selling: &SalesService,
    order: &Order,
    performance: &Performance,
    pass: &PassId,
) -> Option<String> {
    let index = pass.ticket.index()?;
    let ticket = order.tickets.get(usize::from(index))?;
    // A canceled performance's tickets are canceled gradually, but its passes become void immediately.
    if ticket.serial != pass.serial || performance.status == PerformanceStatus::Cancelled {
        return None;
    }
    let holder = CallerCredentials {
        account: order.holder(ticket).account.map(|account| (account, Roles::default())),
        token: Some(order.secret),
        ticket_token: ticket.transferred.as_ref().map(|transferred| transferred.secret),
    };
    selling.ticket_code(order, index, performance, &holder)
}

/// Fetches orders of one venue from its leader. Unknown orders are omitted.
///
/// # Errors
/// If the venue's group does not respond.
pub async fn fetch_orders(replica: &Replica, ids: Vec<OrderId>) -> Result<Vec<Order>, Failure> {
    let Some(venue) = ids.first().map(|id| id.partition()) else { return Ok(Vec::new()) };
    let found = replica.context().query_venue(replica.id(), venue, &OrdersByIdQuery(ids)).await?;
    Ok(found.into_iter().map(|(order, _receipt)| order).collect())
}

/// Converts Unix milliseconds to the timestamp type of the wallet providers.
#[must_use]
pub fn timestamp_from_ms(at_ms: u64) -> Timestamp {
    delivery::timestamp_from_ms(at_ms)
}
