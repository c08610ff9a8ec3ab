//! Holds: seats kept for somebody who decides.

use marquee_cluster::replica::Failure;
use marquee_ledger::command::{Held, HoldRequest, Holder, Secret, Selection};
use marquee_ledger::{AccountId, Command, Hold, HoldId, Key, Order, Outcome, Refusal};

use super::unpaid::{Asked, Network, Wish};
use super::{NotDone, Selling, misplaced};

impl Selling {
    /// Keeps seats. They count for the network that they are asked for `from`, unless that is exempt.
    ///
    /// # Errors
    /// When the network keeps too much, or the ledger refuses or does not answer.
    pub async fn hold(
        &self,
        from: Option<Network>,
        key: Option<Key>,
        request: HoldRequest,
    ) -> Result<Held, NotDone> {
        self.check_published(&request)?;
        let asked = self.count(from, key, &request)?;
        let outcome = self.ask_for(asked.as_ref(), key, Command::Hold(request)).await?;
        let Outcome::Held(held) = outcome else { return Err(misplaced(&outcome)) };
        if let Some(asked) = &asked {
            self.0.unpaid.granted(asked, held.hold.0, held.expires_at_ms, self.0.replica.now_ms());
        }
        Ok(held)
    }

    /// Refuses the places of a draft, and of an event that this node has not heard of yet, which may be one.
    pub(super) fn check_published(&self, request: &HoldRequest) -> Result<(), Refusal> {
        let catalog = self.0.replica.catalog_copy().read();
        let known = catalog.performance_or_draft(request.performance);
        let is_hidden = known.is_some_and(|known| catalog.event(known.event).is_none());
        if is_hidden { Err(Refusal::UnknownPerformance) } else { Ok(()) }
    }

    /// Counts what a network asks for; none if it is exempt.
    pub(super) fn count(
        &self,
        from: Option<Network>,
        key: Option<Key>,
        request: &HoldRequest,
    ) -> Result<Option<Asked>, NotDone> {
        let Some(network) = from else { return Ok(None) };
        let now_ms = self.0.replica.now_ms();
        let wish = {
            let catalog = self.0.replica.catalog_copy().read();
            // The ledger refuses what it does not know.
            let Some(performance) = catalog.performance(request.performance) else { return Ok(None) };
            let map = catalog
                .hall(performance.hall)
                .and_then(|hall| hall.maps.get((performance.seat_map_version as usize).checked_sub(1)?));
            Wish {
                network,
                performance: performance.id,
                capacity: map.map_or(0, |map| map.seats.saturating_add(map.standing)),
                places: places_in(&request.selection),
                until_ms: now_ms.saturating_add(performance.sale.pace.hold_ms),
            }
        };
        Ok(self.0.unpaid.ask(wish, key, now_ms)?)
    }

    /// Asks the ledger for places that were counted. What may have been granted counts on: who hangs up before the answer
    /// keeps them too.
    pub(super) async fn ask_for(
        &self,
        asked: Option<&Asked>,
        key: Option<Key>,
        command: Command,
    ) -> Result<Outcome, NotDone> {
        let answered = self.ask(key, command).await;
        if let (Some(asked), Err(not_done)) = (asked, &answered)
            && !not_done.may_be_done()
        {
            self.0.unpaid.refused(asked);
        }
        answered
    }

    /// A hold for who knows its secret or made it with their account; [`Refusal::UnknownHold`] for all others, and when
    /// it has lapsed by `now_ms`.
    ///
    /// # Errors
    /// As said, or when the storage failed.
    pub fn hold_for(
        &self,
        id: HoldId,
        secret: Option<Secret>,
        account: Option<AccountId>,
        now_ms: u64,
    ) -> Result<Hold, NotDone> {
        let hold = self.0.replica.snapshot()?.ledger()?.hold(id).map_err(Failure::from)?;
        let may = |hold: &Hold| {
            secret == Some(hold.secret)
                || account.is_some_and(|account| hold.holder == Holder::Account(account))
        };
        let hold = hold.filter(|hold| may(hold) && hold.expires_at_ms > now_ms);
        match hold {
            Some(hold) => Ok(hold),
            None => Err(self.gone(id, secret, account)?.into()),
        }
    }

    /// The secret of a hold that an account made, or of the order by which it ended; none if there is neither.
    ///
    /// # Errors
    /// When the storage failed.
    pub fn secret_of(&self, id: HoldId, account: AccountId) -> Result<Option<Secret>, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        if let Some(hold) = ledger.hold(id)? {
            return Ok((hold.holder == Holder::Account(account)).then_some(hold.secret));
        }
        let order = ledger.order_of_hold(id)?.filter(|order| order.buyer.account == Some(account));
        Ok(order.map(|order| order.secret))
    }

    /// Why a hold is not there for somebody: it was ordered, as far as they may know, or it has lapsed.
    pub(super) fn gone(
        &self,
        id: HoldId,
        secret: Option<Secret>,
        account: Option<AccountId>,
    ) -> Result<Refusal, Failure> {
        let order = self.0.replica.snapshot()?.ledger()?.order_of_hold(id).map_err(Failure::from)?;
        let may = |order: &Order| {
            secret == Some(order.secret)
                || account.is_some_and(|account| order.buyer.account == Some(account))
        };
        Ok(order.filter(may).map_or(Refusal::UnknownHold, |order| Refusal::HoldOrdered { order: order.id }))
    }

    /// Gives a hold's seats back.
    ///
    /// # Errors
    /// When the ledger refuses or does not answer.
    pub async fn release(&self, key: Option<Key>, hold: HoldId, secret: Secret) -> Result<(), NotDone> {
        let outcome = self.ask(key, Command::ReleaseHold { hold, secret }).await?;
        let Outcome::Done = outcome else { return Err(misplaced(&outcome)) };
        self.0.unpaid.given_back(hold.0, self.0.replica.now_ms());
        Ok(())
    }

    /// Lets a hold last longer, once; tells until when, in milliseconds since 1970.
    ///
    /// # Errors
    /// When the ledger refuses or does not answer.
    pub async fn extend(&self, key: Option<Key>, hold: HoldId, secret: Secret) -> Result<u64, NotDone> {
        let outcome = self.ask(key, Command::ExtendHold { hold, secret }).await?;
        let Outcome::Extended { expires_at_ms } = outcome else { return Err(misplaced(&outcome)) };
        self.0.unpaid.prolonged(hold.0, expires_at_ms);
        Ok(expires_at_ms)
    }
}

/// How many places somebody asks for.
fn places_in(selection: &Selection) -> u32 {
    match selection {
        Selection::Seats(seats) => u32::try_from(seats.len()).unwrap_or(u32::MAX),
        Selection::BestAvailable(best) => u32::try_from(best.concessions.len()).unwrap_or(u32::MAX),
        Selection::Areas(wishes) => {
            wishes.iter().fold(0, |sum, wish| sum.saturating_add(wish.quantity.into()))
        }
    }
}
