//! Holds: seats reserved temporarily while a buyer checks out.

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::change::SeatStatus;
use marquee_ledger::command::{HoldRequest, Holder, PlacedHold, Secret, Selection};
use marquee_ledger::waiting_room::RoomPass;
use marquee_ledger::{
    AccountId, Command, Hold, HoldId, Order, OrderId, Outcome, PerformanceId, Refusal, RequestKey,
};
use marquee_state::organizations::Resource;

use super::unpaid_limit::{ClientNetwork, CountedRequest, SeatRequest};
use crate::organizations::suspension;
use crate::sales::{SalesError, SalesService, unexpected_outcome};

/// The result of [`SalesService::trace_hold`].
pub enum HoldTrace {
    /// The ledger still has the hold, which may have expired.
    Held(Box<Hold>),
    /// The hold became the order that the caller expected.
    Expected(OrderId),
    /// The hold became another order, which the caller may not be entitled to see.
    Ordered {
        /// The order that has the hold's seats.
        order: Box<Order>,
        /// Whether a clerk sold the order or sent its payment link.
        is_from_clerk: bool,
    },
    /// There is neither a hold that the caller may open nor an order.
    Unknown,
}

impl SalesService {
    /// Places a hold. The seats count toward the unpaid-seat limit of the client's network; `from` is `None`
    /// for exempt clients.
    ///
    /// # Errors
    /// If the network is over its limit, or the ledger rejects the command or does not respond.
    pub async fn place_hold(
        &self,
        from: Option<ClientNetwork>,
        key: Option<RequestKey>,
        request: HoldRequest,
    ) -> Result<PlacedHold, SalesError> {
        self.hold_seats(from, key, request, None).await
    }

    /// Like [`place_hold`](Self::place_hold), with the verified pass of a waiting room.
    ///
    /// # Errors
    /// If the network is over its limit, or the ledger rejects the command or does not respond.
    #[compile_once]
    pub(crate) async fn hold_seats(
        &self,
        from: Option<ClientNetwork>,
        key: Option<RequestKey>,
        request: HoldRequest,
        pass: Option<RoomPass>,
    ) -> Result<PlacedHold, SalesError> {
        self.check_on_sale(key, request.performance).await?;
        let asked = self.count_unpaid_seats(from, key, &request)?;
        let outcome =
            self.submit_counted(asked.as_ref(), key, Command::Hold(request).with_pass(pass)).await?;
        let Outcome::Held(held) = outcome else { return Err(unexpected_outcome(&outcome)) };
        if let Some(asked) = &asked {
            self.0.unpaid.record_grant(asked, held.hold.0, held.expires_at_ms, self.0.replica.now_ms());
        }
        Ok(held)
    }

    /// Rejects a request for a draft event, for an event that this node does not know yet and that may be a draft,
    /// for a planned performance, or for a suspended organization's event.
    pub(crate) async fn check_on_sale(
        &self,
        key: Option<RequestKey>,
        performance: PerformanceId,
    ) -> Result<(), SalesError> {
        {
            let catalog = self.0.replica.catalog_cache().read();
            if catalog
                .performance_or_draft(performance)
                .is_some_and(|known| known.schedule.is_planned() || catalog.event(known.event).is_none())
            {
                return Err(Refusal::UnknownPerformance.into());
            }
            if !self.is_online_sale_stopped(performance) {
                return Ok(());
            }
        }
        Box::pin(suspension::refuse_unless_retry(&self.0.replica, key, performance.partition())).await
    }

    /// Rejects an order for a suspended organization's hold. A retry passes, because its hold no longer exists.
    pub(crate) fn check_hold_not_suspended(&self, hold: HoldId) -> Result<(), SalesError> {
        let catalog = self.0.replica.catalog_cache();
        let has_stopped_sales = catalog.read().organizations().has_stopped_sales();
        if has_stopped_sales
            && self
                .find_hold(hold)?
                .is_some_and(|hold| suspension::is_suspended(&catalog.read(), hold.performance))
        {
            return Err(SalesError::Suspended);
        }
        Ok(())
    }

    /// Counts a request toward its network's limits on wrong promo codes and unpaid seats. Returns `None` if it is
    /// exempt from the latter.
    pub(crate) fn count_unpaid_seats(
        &self,
        from: Option<ClientNetwork>,
        key: Option<RequestKey>,
        request: &HoldRequest,
    ) -> Result<Option<CountedRequest>, SalesError> {
        if let Some(options) = &request.options {
            self.check_hold_guess(from, request.performance, options)?;
        }
        let Some(network) = from else { return Ok(None) };
        let now_ms = self.0.replica.now_ms();
        // The ledger rejects unknown performances itself.
        let Some(performance) = self.performance(request.performance) else { return Ok(None) };
        let wish = SeatRequest {
            network,
            performance: performance.id,
            capacity: self.capacity(performance.id),
            places: seat_count(&request.selection),
            until_ms: now_ms.saturating_add(performance.sale.pace.hold_ms),
        };
        self.acquire_unpaid_seats(wish, key)
    }

    /// Counts seats toward their network's limit. Waitlist entries end in the ledger, so they are looked up only when
    /// the limit is reached.
    pub(crate) fn acquire_unpaid_seats(
        &self,
        request: SeatRequest,
        key: Option<RequestKey>,
    ) -> Result<Option<CountedRequest>, SalesError> {
        let unpaid = &self.0.unpaid;
        let now_ms = self.0.replica.now_ms();
        let has_ended = |party| self.live_party(request.performance, party).map(|entry| entry.is_none());
        let mut counted = unpaid.try_acquire(request, key, now_ms);
        if counted.is_err() && unpaid.release_parties(request, now_ms, has_ended)? {
            counted = unpaid.try_acquire(request, key, now_ms);
        }
        Ok(counted?)
    }

    /// Returns the number of seats and standing places of a published performance, or 0 if it is unknown.
    #[must_use]
    pub fn capacity(&self, id: PerformanceId) -> u32 {
        let catalog = self.0.replica.catalog_cache().read();
        let map = catalog.performance(id).and_then(|performance| {
            catalog.hall(performance.hall)?.maps.get((performance.seat_map_version as usize).checked_sub(1)?)
        });
        let Some(map) = map else { return 0 };
        // An area can have its own capacity at this performance, which the catalog does not know.
        let reported = (map.standing > 0).then(|| self.0.replica.context().spread.availability(id)).flatten();
        reported.map_or(map.seats.saturating_add(map.standing), |reported| reported.capacity)
    }

    /// Returns the number of requested seats if all of them can be free of charge. For best-available seats
    /// without a price category, the price depends on the seats that the ledger chooses.
    ///
    /// # Errors
    /// If storage fails.
    pub(crate) fn seat_count_if_free(&self, request: &HoldRequest) -> Result<Option<u32>, Failure> {
        if self.may_be_discounted_to_zero(request) {
            return Ok(Some(seat_count(&request.selection)));
        }
        let Some(performance) = self.performance(request.performance) else { return Ok(None) };
        let free_prices = || performance.sale.prices.iter().filter(|price| price.amount == 0);
        if free_prices().next().is_none() {
            return Ok(None);
        }
        let map = self.seat_map(&performance)?;
        let is_free = |category: Option<&str>, concession: u8| {
            free_prices().any(|price| {
                price.concession == concession
                    && category.is_none_or(|name| name == map.category(price.category))
            })
        };
        let can_be_free = match &request.selection {
            Selection::Seats(seats) => seats
                .iter()
                .all(|(seat, concession)| is_free(map.seat(*seat).map(|seat| seat.category), *concession)),
            Selection::BestAvailable(best) => {
                let category = best.category.map(|index| map.category(index));
                best.concessions.iter().all(|concession| is_free(category, *concession))
            }
            Selection::Areas(areas) => areas.iter().filter(|wish| wish.quantity > 0).all(|wish| {
                is_free(
                    map.area(wish.area).map(|(area, _section)| map.category(area.category)),
                    wish.concession,
                )
            }),
        };
        Ok(can_be_free.then(|| seat_count(&request.selection)))
    }

    /// Returns a hold without checking the caller's access or the hold's expiry.
    ///
    /// # Errors
    /// If storage fails.
    pub fn find_hold(&self, id: HoldId) -> Result<Option<Hold>, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.hold(id)?)
    }

    /// Returns the order that a hold became, without checking the caller's access.
    pub fn order_of_hold(&self, id: HoldId) -> Result<Option<Order>, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        Ok(snapshot.sales_index()?.order_of_hold(&snapshot.ledger()?, id)?)
    }

    /// Finds a hold for which `may_open` is true, or else the order that it became. The `expected` order is tried before
    /// the index.
    pub fn trace_hold(
        &self,
        id: HoldId,
        may_open: &dyn Fn(&Hold) -> bool,
        expected: Option<OrderId>,
    ) -> Result<HoldTrace, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        if let Some(hold) = ledger.hold(id)?.filter(may_open) {
            return Ok(HoldTrace::Held(Box::new(hold)));
        }
        let expected = expected.map_or(Ok(None), |order| ledger.order(order))?;
        if let Some(order) = expected.filter(|order| order.hold == id && order.claims_hold()) {
            return Ok(HoldTrace::Expected(order.id));
        }
        let Some(order) = snapshot.sales_index()?.order_of_hold(&ledger, id)? else {
            return Ok(HoldTrace::Unknown);
        };
        let is_from_clerk =
            order.sold_by().is_some() || ledger.order_supplement(order.id)?.taken_by.is_some();
        Ok(HoldTrace::Ordered { order: Box::new(order), is_from_clerk })
    }

    /// Returns the resource that decides the seller of a hold, or of the order that it became.
    pub fn hold_resource(&self, id: HoldId) -> Result<Option<Resource>, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        if let Some(hold) = ledger.hold(id)? {
            return Ok(Some(Resource::Performance(hold.performance)));
        }
        Ok(snapshot.sales_index()?.order_of_hold(&ledger, id)?.as_ref().map(Resource::sale))
    }

    /// Returns whether a selection names a seat that is not free.
    pub fn has_taken_seat(&self, performance: PerformanceId, selection: &Selection) -> Result<bool, Failure> {
        let Selection::Seats(seats) = selection else { return Ok(false) };
        let Some(now) = self.0.replica.snapshot()?.ledger()?.availability(performance)? else {
            return Ok(false);
        };
        Ok(seats
            .iter()
            .any(|(seat, _concession)| now.statuses.get(*seat as usize) != Some(&SeatStatus::Free)))
    }

    /// Submits a command whose seats were counted toward the network's unpaid-seat limit. If the outcome is
    /// unknown, the seats still count toward the limit, so disconnecting early does not bypass it.
    pub(crate) async fn submit_counted(
        &self,
        asked: Option<&CountedRequest>,
        key: Option<RequestKey>,
        command: Command,
    ) -> Result<Outcome, SalesError> {
        let answered = self.submit_hold(key, command).await;
        if answered.is_ok() {
            self.0.replica.context().rooms.record_hold();
        }
        if let (Some(asked), Err(not_done)) = (asked, &answered)
            && !not_done.may_have_applied()
        {
            self.0.unpaid.record_rejection(asked);
        }
        answered
    }

    /// Returns a hold to a caller who has its secret or placed it with their account.
    ///
    /// # Errors
    /// [`Refusal::UnknownHold`] for other callers or if the hold has expired at `now_ms`;
    /// [`Refusal::HoldOrdered`] if it has become an order. Also fails if storage fails.
    pub(crate) fn authorized_hold(
        &self,
        id: HoldId,
        secret: Option<Secret>,
        account: Option<AccountId>,
        now_ms: u64,
    ) -> Result<Hold, SalesError> {
        let hold = self.find_hold(id)?;
        let may = |hold: &Hold| {
            secret == Some(hold.secret)
                || account.is_some_and(|account| hold.holder == Holder::Account(account))
        };
        let hold = hold.filter(|hold| may(hold) && hold.expires_at_ms > now_ms);
        match hold {
            Some(hold) => Ok(hold),
            None => Err(self.missing_hold_refusal(id, secret, account)?.into()),
        }
    }

    /// Returns the secret of an account's hold, or of the order that it became. Returns `None` if there is
    /// neither.
    ///
    /// # Errors
    /// If storage fails.
    pub(crate) fn hold_secret(&self, id: HoldId, account: AccountId) -> Result<Option<Secret>, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        if let Some(hold) = ledger.hold(id)? {
            return Ok((hold.holder == Holder::Account(account)).then_some(hold.secret));
        }
        let order = snapshot
            .sales_index()?
            .order_of_hold(&ledger, id)?
            .filter(|order| order.buyer.account == Some(account));
        Ok(order.map(|order| order.secret))
    }

    /// Returns the rejection for a missing hold. It reveals that the hold became an order only to callers who
    /// may see that order.
    pub(crate) fn missing_hold_refusal(
        &self,
        id: HoldId,
        secret: Option<Secret>,
        account: Option<AccountId>,
    ) -> Result<Refusal, Failure> {
        let order = self.order_of_hold(id)?;
        let may = |order: &Order| {
            secret == Some(order.secret)
                || account.is_some_and(|account| order.buyer.account == Some(account))
        };
        Ok(order.filter(may).map_or(Refusal::UnknownHold, |order| Refusal::HoldOrdered { order: order.id }))
    }

    /// Releases a hold's seats.
    ///
    /// # Errors
    /// If the ledger rejects the command or does not respond.
    pub async fn release_hold(
        &self,
        key: Option<RequestKey>,
        hold: HoldId,
        secret: Secret,
    ) -> Result<(), SalesError> {
        let outcome = self.submit(key, Command::ReleaseHold { hold, secret }).await?;
        let Outcome::Done = outcome else { return Err(unexpected_outcome(&outcome)) };
        self.0.unpaid.record_release(hold.0, self.0.replica.now_ms());
        Ok(())
    }

    /// Extends a hold, which is allowed once. Returns the new expiry time in Unix milliseconds.
    ///
    /// # Errors
    /// If the ledger rejects the command or does not respond.
    pub async fn extend_hold(
        &self,
        key: Option<RequestKey>,
        hold: HoldId,
        secret: Secret,
    ) -> Result<u64, SalesError> {
        let outcome = self.submit(key, Command::ExtendHold { hold, secret }).await?;
        let Outcome::Extended { expires_at_ms } = outcome else { return Err(unexpected_outcome(&outcome)) };
        self.0.unpaid.record_extension(hold.0, expires_at_ms);
        Ok(expires_at_ms)
    }
}

/// Returns the number of seats in a selection.
fn seat_count(selection: &Selection) -> u32 {
    match selection {
        Selection::Seats(seats) => u32::try_from(seats.len()).unwrap_or(u32::MAX),
        Selection::BestAvailable(best) => u32::try_from(best.concessions.len()).unwrap_or(u32::MAX),
        Selection::Areas(wishes) => {
            wishes.iter().fold(0, |sum, wish| sum.saturating_add(wish.quantity.into()))
        }
    }
}
