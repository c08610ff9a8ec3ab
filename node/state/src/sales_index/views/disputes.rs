//! Orders whose payment has an open dispute. The key is the time of the oldest one, followed by the order's id.

use marquee_ledger::orders::order::GatewayRefundState;
use marquee_ledger::{FatalError, Order, OrderId, OrganizationId};

use crate::sales_index::entries::Entries;
use crate::sales_index::{Direction, KeyRange, SalesIndex, Scope, View, bytes_at, id_at};

/// An order whose payment is disputed.
#[derive(Debug, Clone, Copy)]
pub struct OpenDispute {
    /// The order that the payment belongs to.
    pub order: OrderId,
    /// Time at which its oldest open dispute was recorded, in Unix milliseconds.
    pub since_ms: u64,
}

impl SalesIndex {
    /// Returns the open disputes of one seller, or of all, at these venues. The oldest comes first.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn open_disputes(
        &self,
        venues: &[u32],
        seller: Option<OrganizationId>,
    ) -> Result<Vec<OpenDispute>, FatalError> {
        let scopes = self.scopes(View::Disputes, venues, seller)?;
        let mut disputes = Vec::new();
        for row in self.scan(View::Disputes, &scopes, &KeyRange::default(), Direction::Ascending)? {
            let row = row?;
            let since_ms = u64::from_be_bytes(bytes_at(row.key(), 0)?);
            disputes.push(OpenDispute { order: OrderId(id_at(row.key(), 8)?), since_ms });
        }
        Ok(disputes)
    }
}

pub(super) fn add_order(entries: &mut Entries, order: &Order, scope: Scope) {
    let open = Some(GatewayRefundState::Disputed);
    let disputes = order.refunds.iter().filter(|entry| entry.status.gateway_state() == open);
    if let Some(since_ms) = disputes.map(|entry| entry.requested_at_ms).min() {
        entries.post(
            View::Disputes,
            scope,
            &[&since_ms.to_be_bytes(), &order.id.0.to_be_bytes()],
            Vec::new(),
        );
    }
}
