//! Changing the number of a hold's standing tickets, within the limits that the node enforces.

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::checkout::input::HoldResize;
use marquee_ledger::{Command, Hold, HoldId};
use marquee_state::catalog::entity::Performance;
use tokio::sync::{RwLock, RwLockReadGuard};

use super::unpaid_limit::{ClientNetwork, CountedRequest, SeatRequest};
use crate::sales::{SalesError, SalesService};

/// The number of locks that all holds share. A prime spreads the ids evenly.
pub(crate) const SIZE_LOCKS: usize = 61;

impl SalesService {
    /// Changes a hold's standing tickets and options, or nothing. The hold counts toward the unpaid-seat limit with
    /// the largest size that it has had. `from` is `None` for exempt clients.
    ///
    /// # Errors
    /// If the network is over its limit. See also [`reprice_hold`](Self::reprice_hold).
    #[compile_once]
    pub async fn resize_hold(
        &self,
        from: Option<ClientNetwork>,
        resize: HoldResize,
    ) -> Result<(), SalesError> {
        // In a task, so that the lock outlasts a client that disconnects.
        tokio::spawn(self.clone().resize_with_lock(from, resize))
            .await
            .map_err(|_stopped| Failure::OutcomeUnknown)?
    }

    /// Returns the lock whose readers keep the hold from being resized.
    fn size_lock(&self, hold: HoldId) -> &RwLock<()> {
        &self.0.size_locks[(hold.0 % SIZE_LOCKS as u128) as usize]
    }

    /// Keeps several holds from being resized. Each lock is taken once and in a fixed order, which avoids deadlocks.
    pub(crate) async fn lock_sizes(&self, holds: &[HoldId]) -> Vec<RwLockReadGuard<'_, ()>> {
        let mut guards = Vec::new();
        for lock in &self.0.size_locks[..] {
            if holds.iter().any(|hold| std::ptr::eq(lock, self.size_lock(*hold))) {
                guards.push(lock.read().await);
            }
        }
        guards
    }

    async fn resize_with_lock(
        self,
        from: Option<ClientNetwork>,
        resize: HoldResize,
    ) -> Result<(), SalesError> {
        let id = resize.repricing.hold;
        let size = u32::try_from(resize.areas.len()).unwrap_or(u32::MAX);
        let _guard = self.size_lock(id).write().await;
        let hold = self.admit_change(&resize.repricing)?;
        self.check_reprice_guess(&resize.repricing)?;
        let counted = self.count_growth(from, id, &hold, size)?;
        let answer = self.0.replica.submit(None, Command::ResizeHold(Box::new(resize))).await;
        let result = match answer.map(|answer| answer.result) {
            Ok(Ok(_held)) => Ok(()),
            Ok(Err(refusal)) => Err(SalesError::from(refusal)),
            Err(failure) => Err(SalesError::Failed(failure)),
        };
        if let Some(counted) = &counted {
            match &result {
                Err(error) if !error.may_have_applied() => self.0.unpaid.record_rejection(counted),
                Ok(()) | Err(_) => self.0.unpaid.record_growth(counted, id.0),
            }
        }
        result
    }

    /// Counts the tickets that do not count yet, toward the network that placed the hold if this leader knows it.
    fn count_growth(
        &self,
        from: Option<ClientNetwork>,
        id: HoldId,
        hold: &Hold,
        size: u32,
    ) -> Result<Option<CountedRequest>, SalesError> {
        if size as usize <= hold.places.len() {
            return Ok(None);
        }
        if self.is_online_sale_stopped(hold.performance) {
            return Err(SalesError::Suspended);
        }
        let Some(network) = self.0.unpaid.network_of(id.0).or(from) else { return Ok(None) };
        let request = SeatRequest {
            network,
            performance: hold.performance,
            capacity: self.capacity(hold.performance),
            places: size.saturating_sub(self.0.unpaid.seats_of(id.0)),
            until_ms: hold.expires_at_ms,
        };
        self.acquire_unpaid_seats(request, None)
    }

    /// Returns whether tickets can be added to a hold. A waitlist offer and a price tier that has ended prevent that.
    pub fn can_grow(&self, id: HoldId, hold: &Hold, performance: &Performance) -> Result<bool, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        if ledger.is_open_offer(hold.performance, id)? {
            return Ok(false);
        }
        let now_ms = self.0.replica.clock_ms();
        Ok(performance.rules().tiers.is_empty()
            || ledger
                .performance(hold.performance)?
                .is_none_or(|sale| !hold.has_outlasted_tier(&sale.terms, now_ms)))
    }
}
