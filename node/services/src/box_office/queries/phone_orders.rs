//! Reads a phone order for the node that renders its e-mail.

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::HoldId;
use marquee_ledger::box_office::phone_orders::PhoneOrder;
use serde::{Deserialize, Serialize};

/// Fetches a reservation if it is open and has a payment link.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PhoneOrderQuery(HoldId);

impl PhoneOrderQuery {
    /// Selects a reservation by its hold.
    #[must_use]
    pub const fn new(reservation: HoldId) -> Self {
        Self(reservation)
    }
}

remote_query!(PhoneOrder(PhoneOrderQuery));

impl ReadQuery for PhoneOrderQuery {
    type Answer = Option<PhoneOrder>;

    fn sold(&self) -> Vec<u32> {
        vec![self.0.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.ledger()?.phone_order(self.0)?)
    }
}
