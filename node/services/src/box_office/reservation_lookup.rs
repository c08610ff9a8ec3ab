//! Reads the box office's reservations and their payment links from the local ledger. The caller checks permissions.

use marquee_cluster::replica::Failure;
use marquee_ledger::box_office::phone_orders::PhoneOrder;
use marquee_ledger::box_office::till::Reservation;
use marquee_ledger::{Hold, HoldId, PerformanceId};

use crate::sales::SalesService;

impl SalesService {
    /// Returns a performance's open reservations, oldest first.
    pub fn open_reservations(&self, id: PerformanceId) -> Result<Vec<(HoldId, Reservation, Hold)>, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.reservations(id)?)
    }

    /// Returns a reservation with its payment link, if it has one.
    pub fn phone_order(&self, id: HoldId) -> Result<Option<PhoneOrder>, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.phone_order(id)?)
    }

    /// Returns the other open holds that the payment link of `hold` covers.
    pub fn other_link_holds(&self, id: HoldId, hold: &Hold) -> Result<Vec<(HoldId, Hold)>, Failure> {
        if !hold.is_reservation() {
            return Ok(Vec::new());
        }
        let snapshot = self.0.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        let listed = ledger.payment_link(hold.performance, id)?.map(|link| link.holds).unwrap_or_default();
        let mut holds = Vec::new();
        for other in listed.into_iter().filter(|other| *other != id) {
            holds.extend(ledger.hold(other)?.map(|held| (other, held)));
        }
        Ok(holds)
    }
}
