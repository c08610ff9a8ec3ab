//! Reads a performance's free seats from the best source that this node has.

use marquee_ledger::PerformanceId;
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::store::read::Reader;
use marquee_state::catalog::entity::Performance;
use marquee_state::partition::Partition;

use super::{Failure, Replica};
use crate::availability::{PublicAvailability, SeatReport};
use crate::public_cache::SeatAvailability;

impl Replica {
    /// Returns the tickets that the public can buy. The counts are current if this node has a replica of the venue,
    /// and otherwise those of the leader's last report. The caller may have locked the catalog.
    #[must_use]
    pub fn public_availability(&self, performance: &Performance, now_ms: u64) -> PublicAvailability {
        self.availability_with_code(performance, &[], now_ms)
    }

    /// Like [`public_availability`](Self::public_availability), for a buyer whose promo code gives access to the
    /// `unlocked` concessions. Their categories count, but the prices remain the public ones.
    #[must_use]
    pub fn availability_with_code(
        &self,
        performance: &Performance,
        unlocked: &[u8],
        now_ms: u64,
    ) -> PublicAvailability {
        let id = performance.id;
        let local = self.replica_for(Partition::Venue(id.partition())).and_then(|replica| {
            let read = || -> Result<_, Failure> { replica.seat_report(&replica.snapshot()?.ledger()?, id) };
            read().inspect_err(|failure| log_read_failure(id, failure)).ok()
        });
        let report = match local {
            Some(found) => found.map(|(_seq, report)| report),
            None => self.context().spread.seat_report(id),
        };
        PublicAvailability::new(&self.catalog_cache().read(), performance, report.as_ref(), unlocked, now_ms)
    }

    /// Returns a performance's sequence number and free seats. `ledger` must be of a snapshot of this replica.
    ///
    /// # Errors
    /// If reading the state fails.
    pub fn seat_report(
        &self,
        ledger: &Reader<'_>,
        id: PerformanceId,
    ) -> Result<Option<(u64, SeatReport)>, Failure> {
        let Some(sold) = ledger.performance(id)? else { return Ok(None) };
        let by_category = self.0.seat_counter.counts(ledger, id)?;
        let totals = SeatAvailability::from(&sold).with_withheld(&ledger.area_counts(id)?);
        Ok(Some((sold.seq, SeatReport::new(totals, by_category))))
    }

    /// Returns the number of free seats in the categories for which `terms` have no price at all.
    pub(crate) fn unpriced_free_seats(
        &self,
        ledger: &Reader<'_>,
        id: PerformanceId,
        terms: &Terms,
    ) -> Result<u32, Failure> {
        let Some(counts) = self.0.seat_counter.counts(ledger, id)? else { return Ok(0) };
        let is_priced = |category: u8| terms.prices.iter().any(|price| price.category == category);
        let unpriced = (0..=u8::MAX).zip(&counts.categories).filter(|(index, _count)| !is_priced(*index));
        Ok(unpriced.map(|(_index, count)| count.free()).sum())
    }
}

fn log_read_failure(performance: PerformanceId, failure: &Failure) {
    tracing::warn!(%performance, %failure, "failed to read the free seats; using the leader's last report");
}
