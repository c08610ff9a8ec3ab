//! Limits the unpaid seats per client network, to prevent seat hoarding.
//!
//! The ledger limits holds and tickets per customer, but a client without cookies is a new customer every
//! time. IP addresses are harder to obtain, so the leader also limits the share of a hall that one network
//! may hold unpaid.
//!
//! A seat counts from when it is requested until it is paid. If it expires or is released, it keeps counting
//! for twice the time it was held. A client that repeatedly releases and retakes seats, or lets them expire,
//! can therefore hold its allowance only a third of the time.
//!
//! The seats that a party on the waitlist asks for count until its entry ends, because they can be held at any time.
//!
//! This check runs before the ledger and is not one of its rules. Nothing is replicated, and a new leader
//! starts from zero. If the table is full, the entries that would stop counting soonest are evicted.

use std::collections::{BTreeMap, HashMap};
use std::hash::{Hash, Hasher};
use std::net::IpAddr;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::{AccountId, Change, OrderId, PerformanceId, RequestKey};
use marquee_state::machine::CommitListener;
use parking_lot::Mutex;

/// A network may always hold 1/`HALL_SHARE_DIVISOR` of a hall, whatever the setting, because many buyers of a large event
/// may share an IP address.
const HALL_SHARE_DIVISOR: u32 = 50;
/// A network may hold at most half of a hall, but this cap is never lower than `MIN_SEAT_CAP` seats.
const MIN_SEAT_CAP: u32 = 10;
/// The allowance of an IPv6 /48 as a multiple of that of a /64. Providers assign up to a /48 to one household
/// or office.
const IPV6_SITE_MULTIPLIER: u32 = 4;
/// All visitors of a Website key together leave 1/`WEBSITE_RESERVE_DIVISOR` of a hall to other buyers.
const WEBSITE_RESERVE_DIVISOR: u32 = 4;
/// How long an unpaid seat keeps counting after its release, as a multiple of the time it was held.
const COOLDOWN_MULTIPLIER: u64 = 2;
/// The maximum number of attempts to reprice or resize one hold. Each is a log entry.
const CHANGES_PER_HOLD_MAX: u8 = 50;
/// The time after which a request to join a waitlist is assumed to have failed if it has no entry.
const JOIN_TIMEOUT_MS: u64 = 60_000;
/// The suggested wait for the seats of a waitlist entry, which can end at any time.
const PARTY_RETRY_MS: u64 = 10 * 60_000;
/// The maximum number of tracked holds and orders, at about 300 bytes each.
const GRANTS_MAX: usize = 1 << 16;
/// The table size at which expired entries are first removed. The removal is repeated whenever the table has
/// doubled.
const MIN_SWEEP_SIZE: usize = 1 << 10;

/// The network that a single client is assumed to control: one IPv4 address or an IPv6 /64.
///
/// A network that a Website key reports differs from the same network elsewhere, so a false report affects only the
/// visitors of that website.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ClientNetwork {
    /// The id of the reporting key, or 0. It comes first, so that a key's networks form one range.
    website: u128,
    bits: u128,
}

impl Hash for ClientNetwork {
    /// Nodes of different versions exchange the hashes of networks that no key reported.
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.bits.hash(state);
        if self.website != 0 {
            self.website.hash(state);
        }
    }
}

impl ClientNetwork {
    /// Returns the network of an IP address.
    #[must_use]
    pub fn from_ip(address: IpAddr) -> Self {
        let bits = match address.to_canonical() {
            IpAddr::V4(address) => u32::from(address).into(),
            IpAddr::V6(address) => u128::from(address) & !u128::from(u64::MAX),
        };
        Self { website: 0, bits }
    }

    /// Returns the network of a visitor's IP address, as reported by a Website key.
    pub(crate) fn from_website(key: AccountId, address: IpAddr) -> Self {
        Self { website: key.0, ..Self::from_ip(address) }
    }

    /// Returns bytes that uniquely identify the network.
    #[must_use]
    pub fn to_bytes(self) -> [u8; 16] {
        if self.website == 0 {
            return self.bits.to_be_bytes();
        }
        let hash = blake3::hash(&[self.website.to_be_bytes(), self.bits.to_be_bytes()].concat());
        std::array::from_fn(|index| hash.as_bytes()[index])
    }

    /// Returns the first and last /64 of the enclosing /48, which one client may control entirely. Returns
    /// `None` for IPv4.
    #[must_use]
    pub fn ipv6_site_range(self) -> Option<(Self, Self)> {
        let rest = (1u128 << 80) - 1;
        let range = (Self { bits: self.bits & !rest, ..self }, Self { bits: self.bits | rest, ..self });
        (self.bits > u32::MAX.into()).then_some(range)
    }

    /// Returns a value that stands for all networks of the reporting key, if there is one. No IP address has it, and it
    /// sorts after the key's networks.
    pub(crate) fn whole_website(self) -> Option<Self> {
        (self.website != 0).then_some(Self { bits: u128::MAX, ..self })
    }
}

/// The client's network or Website key has reached its unpaid-seat limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("one network or website can hold at most {max} unpaid seats for this performance")]
pub struct UnpaidLimitExceeded {
    /// The limit, in seats.
    pub max: u32,
    /// The longest wait until enough seats stop counting, or an estimate if waitlist entries must end first.
    pub wait: Duration,
}

/// A request for seats.
#[derive(Debug, Clone, Copy)]
pub(crate) struct SeatRequest {
    pub(crate) network: ClientNetwork,
    pub(crate) performance: PerformanceId,
    /// The hall's capacity.
    pub(crate) capacity: u32,
    pub(crate) places: u32,
    /// The hold's expiry time, unless it is later extended or released.
    pub(crate) until_ms: u64,
}

/// A request that counts toward the unpaid-seat limit and is waiting for the ledger's response.
#[derive(Debug, Clone, Copy)]
pub(crate) struct CountedRequest {
    wish: SeatRequest,
    since_ms: u64,
    /// The request's initial identifier: its idempotency key or a counter value.
    name: u128,
    is_repetition: bool,
}

/// The limiter of unpaid seats per network and performance.
pub struct UnpaidSeatLimiter {
    places_per_address: AtomicU32,
    book: Mutex<GrantTable>,
}

#[derive(Default)]
struct GrantTable {
    grants: BTreeMap<GrantKey, SeatGrant>,
    /// Maps hold ids, order ids and request identifiers to their grants.
    names: HashMap<u128, GrantKey>,
    counter: u64,
    swept_len: usize,
}

/// The sort key of a grant (the seats counted for one request). Within a performance and network, the grants
/// that stop counting soonest come first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct GrantKey {
    performance: PerformanceId,
    network: ClientNetwork,
    counts_until_ms: u64,
    number: u64,
}

struct SeatGrant {
    places: u32,
    since_ms: u64,
    until_ms: u64,
    /// The identifiers of the request, the hold and the order; 0 if absent.
    names: [u128; 3],
    /// The number of attempts to reprice the hold.
    changes: u8,
    /// The key of the waitlist entry that the seats are for.
    party: Option<CustomerKey>,
}

impl UnpaidSeatLimiter {
    /// Creates an empty limiter. A network may hold `places_per_address` unpaid seats per performance, or
    /// more in a large hall. 0 disables the limit.
    #[must_use]
    pub fn new(places_per_address: u32) -> Self {
        Self { places_per_address: AtomicU32::new(places_per_address), book: Mutex::default() }
    }

    /// Changes the limit. The seats that are already counted stay counted.
    pub(crate) fn set_limit(&self, places_per_address: u32) {
        self.places_per_address.store(places_per_address, Ordering::Relaxed);
    }

    /// Checks a request against its network's limit and counts its seats. Returns `None` if the limit is
    /// disabled. A retry, or a request from a network with no unpaid seats, always passes.
    pub(super) fn try_acquire(
        &self,
        wish: SeatRequest,
        key: Option<RequestKey>,
        now_ms: u64,
    ) -> Result<Option<CountedRequest>, UnpaidLimitExceeded> {
        if self.places_per_address.load(Ordering::Relaxed) == 0 {
            return Ok(None);
        }
        let mut book = self.book.lock();
        book.counter += 1;
        // Ids and key hashes are never as small as the counter, so they cannot collide with it.
        // A key that is reused for another request is no retry: the ledger may not know it, and grant the seats.
        let request_id =
            |key: RequestKey| key.id ^ key.body.rotate_left(1) ^ wish.performance.0.rotate_left(2);
        let name = key.map_or_else(|| book.counter.into(), request_id);
        let is_repetition = book.names.contains_key(&name);
        let asked = CountedRequest { wish, since_ms: now_ms, name, is_repetition };
        if is_repetition {
            return Ok(Some(asked));
        }
        let SeatRequest { network, performance, .. } = wish;
        book.check_limit(
            performance,
            (network, network),
            self.seat_limit(wish.capacity, 1),
            wish.places,
            now_ms,
        )?;
        if let Some(site) = network.ipv6_site_range() {
            book.check_limit(
                performance,
                site,
                self.seat_limit(wish.capacity, IPV6_SITE_MULTIPLIER),
                wish.places,
                now_ms,
            )?;
        }
        if let Some(last) = network.whole_website() {
            let max = (wish.capacity - wish.capacity / WEBSITE_RESERVE_DIVISOR).max(MIN_SEAT_CAP);
            book.check_limit(
                performance,
                (ClientNetwork { bits: 0, ..last }, last),
                max,
                wish.places,
                now_ms,
            )?;
        }
        book.add(&asked, [name, 0, 0], now_ms);
        Ok(Some(asked))
    }

    /// Returns the combined seat limit for a range that counts as `networks` networks.
    fn seat_limit(&self, capacity: u32, networks: u32) -> u32 {
        let few = self
            .places_per_address
            .load(Ordering::Relaxed)
            .saturating_mul(networks)
            .min((capacity / 2).max(MIN_SEAT_CAP));
        few.max((capacity / HALL_SHARE_DIVISOR).saturating_mul(networks))
    }

    /// Stops counting a rejected request. Seats granted to another request with the same key keep counting.
    pub(crate) fn record_rejection(&self, asked: &CountedRequest) {
        let mut book = self.book.lock();
        let grant = book.names.get(&asked.name).and_then(|entry| book.grants.get(entry));
        if !asked.is_repetition && grant.is_some_and(|grant| grant.names[1] == 0) {
            book.remove(asked.name);
        }
    }

    /// Records that a request resulted in the hold or unpaid order `id`, which expires at `until_ms`.
    pub(crate) fn record_grant(&self, asked: &CountedRequest, id: u128, until_ms: u64, now_ms: u64) {
        let mut book = self.book.lock();
        if !book.names.contains_key(&asked.name) {
            // This is a retry whose first attempt was rejected and removed.
            book.add(asked, [asked.name, 0, 0], now_ms);
        }
        book.set_identifier(asked.name, 1, id);
        book.update_expiry(asked.name, |before| before.max(until_ms));
    }

    /// Marks a request as one to join the waitlist. Call it before submitting, because the client may disconnect.
    pub(crate) fn expect_party(&self, request: &CountedRequest, key: CustomerKey) {
        if let Some(grant) = self.book.lock().grant_mut(request.name) {
            grant.party = Some(key);
        }
    }

    /// Returns the seats that the entry `key` already counts for in this network.
    pub(crate) fn party_seats(
        &self,
        network: ClientNetwork,
        performance: PerformanceId,
        key: CustomerKey,
    ) -> u32 {
        let book = self.book.lock();
        let entry = book.names.get(&(key.0 ^ performance.0)).filter(|entry| entry.network == network);
        entry.and_then(|entry| book.grants.get(entry)).map_or(0, |grant| grant.places)
    }

    /// Records that the entry `key` waits for `seats` seats. This replaces the entry's earlier count.
    pub(crate) fn record_party(&self, request: &CountedRequest, key: CustomerKey, seats: u32) {
        let mut book = self.book.lock();
        let name = key.0 ^ request.wish.performance.0;
        book.remove(name);
        book.set_identifier(request.name, 1, name);
        if let Some(grant) = book.grant_mut(name) {
            grant.places = seats;
        }
    }

    /// Stops counting the ended waitlist entries that compete with a request. Returns whether there were any.
    pub(super) fn release_parties<E>(
        &self,
        SeatRequest { network, performance, .. }: SeatRequest,
        now_ms: u64,
        has_ended: impl Fn(CustomerKey) -> Result<bool, E>,
    ) -> Result<bool, E> {
        let (first, last) = network.ipv6_site_range().unwrap_or((network, network));
        let bound = |network, rest| GrantKey { performance, network, counts_until_ms: rest, number: rest };
        let mut parties = Vec::new();
        for (_key, grant) in self.book.lock().grants.range(bound(first, 0)..=bound(last, u64::MAX)) {
            if grant.names[1] != 0 || grant.since_ms.saturating_add(JOIN_TIMEOUT_MS) <= now_ms {
                parties.extend(grant.party.map(|key| (grant.names[0], key)));
            }
        }
        let mut is_released = false;
        for (name, key) in parties {
            if has_ended(key)? {
                self.book.lock().remove(name);
                is_released = true;
            }
        }
        Ok(is_released)
    }

    /// Returns the performance of a tracked hold.
    pub(crate) fn performance_of(&self, hold: u128) -> Option<PerformanceId> {
        self.book.lock().names.get(&hold).map(|entry| entry.performance)
    }

    /// Counts an attempt to reprice a hold. Returns `false` if the hold is tracked and has had too many.
    pub(crate) fn try_count_change(&self, hold: u128) -> bool {
        let mut book = self.book.lock();
        let Some(grant) = book.grant_mut(hold) else { return true };
        grant.changes = grant.changes.saturating_add(1);
        grant.changes <= CHANGES_PER_HOLD_MAX
    }

    /// Returns the network that placed a tracked hold.
    pub(crate) fn network_of(&self, hold: u128) -> Option<ClientNetwork> {
        self.book.lock().names.get(&hold).map(|entry| entry.network)
    }

    /// Returns the seats that a hold counts for, or 0 if it is not tracked.
    pub(super) fn seats_of(&self, hold: u128) -> u32 {
        self.book.lock().grant_mut(hold).map_or(0, |grant| grant.places)
    }

    /// Adds the seats of a request to those of a hold.
    pub(super) fn record_growth(&self, request: &CountedRequest, hold: u128) {
        let mut book = self.book.lock();
        if let Some(grant) = book.grant_mut(hold) {
            grant.places = grant.places.saturating_add(request.wish.places);
            book.remove(request.name);
        } else {
            book.set_identifier(request.name, 1, hold);
        }
    }

    /// Records that a hold was extended to `until_ms`.
    pub(crate) fn record_extension(&self, hold: u128, until_ms: u64) {
        self.book.lock().update_expiry(hold, |_before| until_ms);
    }

    /// Records that a hold became an order, which lasts at least until `until_ms`.
    pub(crate) fn record_order(&self, hold: u128, order: OrderId, until_ms: u64) {
        let mut book = self.book.lock();
        book.set_identifier(hold, 2, order.0);
        book.update_expiry(hold, |before| before.max(until_ms));
    }

    /// Records that a hold was released.
    pub(super) fn record_release(&self, hold: u128, now_ms: u64) {
        self.book.lock().update_expiry(hold, |before| before.min(now_ms));
    }

    /// Records that a hold or order was paid.
    pub(crate) fn record_payment(&self, id: u128) {
        self.book.lock().mark_paid(id);
    }
}

impl CommitListener for UnpaidSeatLimiter {
    fn ledger_changed(&self, changes: &[Change]) {
        let paid = |change: &Change| {
            let Change::Order { order, status } = change else { return None };
            is_paid(*status).then_some(order.0)
        };
        let mut paid = changes.iter().filter_map(paid).peekable();
        if paid.peek().is_some() {
            let mut book = self.book.lock();
            paid.for_each(|order| book.mark_paid(order));
        }
    }
}

/// Returns whether the buyer has paid, even if the order was later canceled or could not be fulfilled.
pub(crate) const fn is_paid(status: OrderStatus) -> bool {
    match status {
        OrderStatus::Booked | OrderStatus::Unfulfilled | OrderStatus::Cancelled => true,
        OrderStatus::AwaitingPayment | OrderStatus::Expired | OrderStatus::Declined => false,
    }
}

impl GrantTable {
    /// Rejects the request if it would take this range of networks above `max` seats.
    fn check_limit(
        &self,
        performance: PerformanceId,
        (first, last): (ClientNetwork, ClientNetwork),
        max: u32,
        places: u32,
        now_ms: u64,
    ) -> Result<(), UnpaidLimitExceeded> {
        let entry =
            |network, counts_until_ms, number| GrantKey { performance, network, counts_until_ms, number };
        let range = entry(first, now_ms + 1, 0)..=entry(last, u64::MAX, u64::MAX);
        let counted = || self.grants.range(range.clone()).filter(|(at, _grant)| at.counts_until_ms > now_ms);
        let kept = counted().fold(0u32, |sum, (_at, grant)| sum.saturating_add(grant.places));
        if kept == 0 || places == 0 || kept.saturating_add(places) <= max {
            return Ok(());
        }
        let retry_at_ms = now_ms.saturating_add(PARTY_RETRY_MS);
        let mut ends: Vec<_> = counted()
            .map(|(at, grant)| (grant.party.map_or(at.counts_until_ms, |_key| retry_at_ms), grant.places))
            .collect();
        ends.sort_unstable();
        let mut left = kept;
        let enough = ends.iter().find(|(_end, places_then)| {
            left -= places_then;
            left == 0 || left.saturating_add(places) <= max
        });
        let until_ms = enough.map_or(now_ms, |(end, _places)| *end);
        Err(UnpaidLimitExceeded { max, wait: Duration::from_millis(until_ms - now_ms) })
    }

    fn add(&mut self, asked: &CountedRequest, names: [u128; 3], now_ms: u64) {
        if self.grants.len() >= (self.swept_len * 2).clamp(MIN_SWEEP_SIZE, GRANTS_MAX) {
            self.sweep(now_ms);
        }
        self.counter += 1;
        let CountedRequest {
            wish: SeatRequest { network, performance, places, until_ms, .. }, since_ms, ..
        } = *asked;
        let counts_until_ms = cooldown_end_ms(since_ms, until_ms);
        let entry = GrantKey { performance, network, counts_until_ms, number: self.counter };
        names.iter().filter(|name| **name != 0).for_each(|name| _ = self.names.insert(*name, entry));
        self.grants.insert(entry, SeatGrant { places, since_ms, until_ms, names, changes: 0, party: None });
    }

    /// Sets one of a grant's identifiers, replacing the previous one at index `place`.
    fn set_identifier(&mut self, known_by: u128, place: usize, name: u128) {
        let Some(entry) = self.names.get(&known_by).copied() else { return };
        let Some(grant) = self.grants.get_mut(&entry) else { return };
        let former = std::mem::replace(&mut grant.names[place], name);
        if former != name {
            self.names.remove(&former);
            self.names.insert(name, entry);
        }
    }

    /// Updates the time until which a grant's seats are held.
    fn update_expiry(&mut self, name: u128, until_ms: impl FnOnce(u64) -> u64) {
        let Some(entry) = self.names.get(&name).copied() else { return };
        let Some(mut grant) = self.grants.remove(&entry) else { return };
        grant.until_ms = until_ms(grant.until_ms);
        let entry = GrantKey { counts_until_ms: cooldown_end_ms(grant.since_ms, grant.until_ms), ..entry };
        let names = grant.names.iter().filter(|name| **name != 0);
        names.for_each(|name| _ = self.names.insert(*name, entry));
        self.grants.insert(entry, grant);
    }

    /// Stops counting a grant's seats. Its identifiers are kept, so that a retry of the request is still
    /// recognized.
    fn mark_paid(&mut self, name: u128) {
        if let Some(grant) = self.grant_mut(name) {
            grant.places = 0;
        }
    }

    fn grant_mut(&mut self, name: u128) -> Option<&mut SeatGrant> {
        self.grants.get_mut(self.names.get(&name)?)
    }

    fn remove(&mut self, name: u128) {
        let Some(entry) = self.names.get(&name).copied() else { return };
        let Some(grant) = self.grants.remove(&entry) else { return };
        grant.names.iter().for_each(|name| _ = self.names.remove(name));
    }

    /// Removes expired grants. If the table is still full, also evicts the quarter that would stop counting
    /// soonest.
    fn sweep(&mut self, now_ms: u64) {
        self.remove_expired(now_ms);
        if self.grants.len() >= GRANTS_MAX {
            let mut ends: Vec<_> = self.grants.keys().map(|at| at.counts_until_ms).collect();
            let (_sooner, end, _later) = ends.select_nth_unstable(GRANTS_MAX / 4);
            let end = *end;
            self.remove_expired(end);
        }
        self.swept_len = self.grants.len();
    }

    fn remove_expired(&mut self, until_ms: u64) {
        let Self { grants, names, .. } = self;
        grants.retain(|at, grant| {
            let counts = at.counts_until_ms > until_ms;
            if !counts {
                grant.names.iter().for_each(|name| _ = names.remove(name));
            }
            counts
        });
    }
}

/// Returns when seats that were held unpaid from `since_ms` to `until_ms` stop counting.
const fn cooldown_end_ms(since_ms: u64, until_ms: u64) -> u64 {
    until_ms.saturating_add(until_ms.saturating_sub(since_ms).saturating_mul(COOLDOWN_MULTIPLIER))
}

#[cfg(test)]
mod tests {
    use super::*;

    const PERFORMANCE: PerformanceId = PerformanceId::from_parts(1_764_000_000_000, 7, 1);
    const MINUTE: u64 = 60_000;

    struct LimiterFixture {
        unpaid: UnpaidSeatLimiter,
        capacity: u32,
        holds: std::cell::Cell<u64>,
    }

    impl LimiterFixture {
        fn with_capacity(capacity: u32) -> Self {
            Self { unpaid: UnpaidSeatLimiter::new(60), capacity, holds: std::cell::Cell::new(0) }
        }

        /// Places a ten-minute hold and returns its id.
        fn hold(&self, address: &str, places: u32, now_ms: u64) -> Result<u128, UnpaidLimitExceeded> {
            let network = ClientNetwork::from_ip(address.parse().unwrap());
            let until_ms = now_ms + 10 * MINUTE;
            let wish =
                SeatRequest { network, performance: PERFORMANCE, capacity: self.capacity, places, until_ms };
            let asked = self.unpaid.try_acquire(wish, None, now_ms)?.unwrap();
            self.holds.set(self.holds.get() + 1);
            let hold = marquee_ledger::HoldId::from_parts(now_ms, 7, self.holds.get()).0;
            self.unpaid.record_grant(&asked, hold, until_ms, now_ms);
            Ok(hold)
        }

        /// Places holds of ten seats until one is rejected, and returns the number of seats held.
        fn hold_until_rejected(&self, address: &str, now_ms: u64) -> u32 {
            (0..).take_while(|_hold| self.hold(address, 10, now_ms).is_ok()).count() as u32 * 10
        }
    }

    #[test]
    fn changes_are_limited_per_hold() {
        let hall = LimiterFixture::with_capacity(490);
        for _hold in 0..2 {
            let hold = hall.hold("192.0.2.1", 1, 0).unwrap();
            assert_eq!((0..300).filter(|_attempt| hall.unpaid.try_count_change(hold)).count(), 50);
        }
    }

    #[test]
    fn network_is_limited_to_share_of_hall_excluding_paid_seats() {
        for (capacity, kept) in [(30, 10), (100, 50), (490, 60), (50_000, 1_000)] {
            assert_eq!(
                LimiterFixture::with_capacity(capacity).hold_until_rejected("192.0.2.1", 0),
                kept,
                "of {capacity}"
            );
        }
        let hall = LimiterFixture::with_capacity(490);
        let first = hall.hold("192.0.2.1", 10, 0).unwrap();
        assert_eq!(
            (hall.hold_until_rejected("192.0.2.1", 0), hall.hold_until_rejected("192.0.2.2", 0)),
            (50, 60)
        );
        hall.unpaid.record_payment(first);
        assert_eq!(hall.hold_until_rejected("192.0.2.1", 0), 10);
        let network = ClientNetwork::from_ip("192.0.2.1".parse().unwrap());
        let wish = SeatRequest { network, performance: PERFORMANCE, capacity: 10, places: 999, until_ms: 9 };
        assert!(UnpaidSeatLimiter::new(0).try_acquire(wish, None, 0).unwrap().is_none(), "0 is no limit");
    }

    #[test]
    fn retry_of_paid_request_is_allowed_at_the_limit() {
        let hall = LimiterFixture::with_capacity(20);
        let network = ClientNetwork::from_ip("192.0.2.1".parse().unwrap());
        let wish =
            SeatRequest { network, performance: PERFORMANCE, capacity: 20, places: 4, until_ms: 10 * MINUTE };
        let key = Some(RequestKey { id: 1 << 100, body: 1 });
        let asked = hall.unpaid.try_acquire(wish, key, 0).unwrap().unwrap();
        hall.unpaid.record_grant(&asked, 1 << 101, 10 * MINUTE, 0);
        hall.unpaid.record_payment(1 << 101);
        assert_eq!(hall.hold_until_rejected("192.0.2.1", 0), 10, "others in the network use up the limit");
        assert!(hall.unpaid.try_acquire(wish, key, MINUTE).is_ok());
        assert!(hall.unpaid.try_acquire(wish, None, MINUTE).is_err());
    }

    #[test]
    fn waiting_party_does_not_postpone_retries_until_after_the_performance() {
        let hall = LimiterFixture::with_capacity(20);
        let network = ClientNetwork::from_ip("192.0.2.1".parse().unwrap());
        let until_ms = 100_000 * MINUTE;
        let request = SeatRequest { network, performance: PERFORMANCE, capacity: 20, places: 10, until_ms };
        let counted = hall.unpaid.try_acquire(request, None, 0).unwrap().unwrap();
        hall.unpaid.expect_party(&counted, CustomerKey(1));
        assert_eq!(
            hall.hold("192.0.2.1", 1, MINUTE).unwrap_err().wait,
            Duration::from_millis(PARTY_RETRY_MS)
        );
    }

    #[test]
    fn key_of_another_request_is_no_retry() {
        let hall = LimiterFixture::with_capacity(20);
        let network = ClientNetwork::from_ip("192.0.2.1".parse().unwrap());
        let request =
            SeatRequest { network, performance: PERFORMANCE, capacity: 20, places: 10, until_ms: MINUTE };
        let elsewhere = SeatRequest { performance: PerformanceId::from_parts(1, 8, 1), ..request };
        let key = |body| Some(RequestKey { id: 1 << 100, body });
        assert!(hall.unpaid.try_acquire(elsewhere, key(1), 0).is_ok());
        assert!(hall.unpaid.try_acquire(elsewhere, key(2), 0).is_err());
        assert_eq!(hall.hold_until_rejected("192.0.2.1", 0), 10);
        assert!(hall.unpaid.try_acquire(request, key(1), 0).is_err());
    }

    #[test]
    fn releasing_or_expiring_does_not_bypass_limit() {
        let hall = LimiterFixture::with_capacity(490);
        let holds: Vec<_> = (0..6).map(|_hold| hall.hold("192.0.2.1", 10, 0).unwrap()).collect();
        for hold in holds {
            hall.unpaid.record_release(hold, 4 * MINUTE);
        }
        let refused = hall.hold("192.0.2.1", 10, 4 * MINUTE).unwrap_err();
        assert_eq!(refused, UnpaidLimitExceeded { max: 60, wait: Duration::from_secs(8 * 60) });
        assert_eq!(hall.hold_until_rejected("192.0.2.1", 12 * MINUTE), 60);
        // These holds expire after ten minutes.
        assert_eq!(
            (
                hall.hold_until_rejected("192.0.2.1", 23 * MINUTE),
                hall.hold_until_rejected("192.0.2.1", 41 * MINUTE)
            ),
            (0, 0)
        );
        assert_eq!(hall.hold_until_rejected("192.0.2.1", 42 * MINUTE), 60);
    }

    #[test]
    fn extended_and_ordered_holds_count_until_paid() {
        let hall = LimiterFixture::with_capacity(490);
        let order = OrderId::from_parts(9, 7, 9);
        let hold = hall.hold("192.0.2.1", 60, 0).unwrap();
        hall.unpaid.record_extension(hold, 15 * MINUTE);
        assert!(hall.hold("192.0.2.1", 1, 44 * MINUTE).is_err());
        hall.unpaid.record_order(hold, order, 20 * MINUTE);
        assert!(hall.hold("192.0.2.1", 1, 59 * MINUTE).is_err());
        let reported = |status| hall.unpaid.ledger_changed(&[Change::Order { order, status }]);
        reported(OrderStatus::Declined);
        assert!(hall.hold("192.0.2.1", 1, 59 * MINUTE).is_err());
        reported(OrderStatus::Booked);
        assert!(hall.hold("192.0.2.1", 1, 0).is_ok());
        assert!(hall.unpaid.performance_of(hold).is_some(), "a retry should still be recognized");
    }

    #[test]
    fn ipv6_48_has_a_combined_limit() {
        let hall = LimiterFixture::with_capacity(10_000);
        assert_eq!(
            (hall.hold_until_rejected("2001:db8:1::1", 0), hall.hold_until_rejected("2001:db8:1::2", 0)),
            (200, 0)
        );
        let others =
            (1..99).map(|net| hall.hold_until_rejected(&format!("2001:db8:1:{net}::1"), 0)).sum::<u32>();
        assert_eq!(others, 600);
        assert_eq!(hall.hold_until_rejected("2001:db8:2::1", 0), 200);
    }

    #[test]
    fn a_website_key_has_its_own_networks_and_a_total() {
        let hall = LimiterFixture::with_capacity(200);
        let hold = |key, visitor: u8| {
            let network = ClientNetwork::from_website(AccountId(key), [192, 0, 2, visitor].into());
            let request = SeatRequest {
                network,
                performance: PERFORMANCE,
                capacity: 200,
                places: 50,
                until_ms: MINUTE,
            };
            hall.unpaid.try_acquire(request, None, 0).err().map(|exceeded| exceeded.max)
        };
        assert_eq!([1, 1, 2, 3, 4].map(|visitor| hold(7, visitor)), [None, Some(60), None, None, Some(150)]);
        assert_eq!(hold(8, 1), None, "another key");
        assert_eq!(hall.hold_until_rejected("192.0.2.1", 0), 60, "the visitor's own allowance");
    }

    #[test]
    fn addresses_in_one_ipv6_64_are_one_network() {
        let network = |text: &str| ClientNetwork::from_ip(text.parse().unwrap());
        assert_eq!(network("2001:db8::1"), network("2001:db8::ffff:1"));
        assert_ne!(network("2001:db8::1"), network("2001:db8:0:1::1"));
        assert_eq!(network("::ffff:192.0.2.1"), network("192.0.2.1"));
    }

    #[test]
    fn retry_counts_once_and_rejection_not_at_all() {
        let unpaid = UnpaidSeatLimiter::new(60);
        let network = ClientNetwork::from_ip("192.0.2.1".parse().unwrap());
        let wish = SeatRequest {
            network,
            performance: PERFORMANCE,
            capacity: 490,
            places: 50,
            until_ms: 10 * MINUTE,
        };
        let key = Some(RequestKey { id: 1 << 90, body: 1 });
        let first = unpaid.try_acquire(wish, key, 0).unwrap().unwrap();
        let again = unpaid.try_acquire(wish, key, 0).unwrap();
        assert!(unpaid.try_acquire(wish, None, 0).is_err());
        unpaid.record_rejection(&first);
        // The seats were unavailable on the first attempt and available on the second.
        unpaid.record_grant(&again.unwrap(), 1 << 91, 10 * MINUTE, 0);
        assert!(unpaid.try_acquire(wish, None, 0).is_err());
        let other = unpaid.try_acquire(wish, key, 0).unwrap().unwrap();
        unpaid.record_rejection(&other);
        assert!(
            unpaid.try_acquire(wish, None, 0).is_err(),
            "a rejected request with the same key must not remove the grant"
        );
    }

    #[test]
    fn table_is_bounded_and_keeps_longest_grants() {
        let hall = LimiterFixture::with_capacity(490);
        assert_eq!(hall.hold_until_rejected("192.0.2.1", 9 * MINUTE), 60);
        for address in 0..GRANTS_MAX as u32 * 2 {
            let address = std::net::Ipv4Addr::from(0x0a00_0000 + address).to_string();
            hall.hold(&address, 10, 0).unwrap();
        }
        let book = hall.unpaid.book.lock();
        assert!(book.grants.len() <= GRANTS_MAX && book.names.len() <= 2 * GRANTS_MAX);
        drop(book);
        assert!(hall.hold("192.0.2.1", 10, 9 * MINUTE).is_err());
    }
}
