//! Looks up promo codes for buyers, and limits how many wrong ones a client can try.
//!
//! The venue's leader checks a code against its snapshot before it submits the command, so concurrent requests cannot
//! exceed the limit, and valid codes never count. A client over its limit is rejected whatever it enters, because
//! otherwise the response would still reveal valid codes. Many wrong codes for one performance lower the limit of
//! every client, but never block a client that has entered none. Nothing is replicated, and a new leader starts from
//! zero.

use std::collections::HashMap;

use marquee_cluster::replica::Failure;
use marquee_ledger::checkout::input::{HoldOptions, Repricing};
use marquee_ledger::command::Holder;
use marquee_ledger::pricing::promo_codes::{CodeAccess, PromoCode, PromoRefusal, code_key};
use marquee_ledger::{AccountId, HoldId, PerformanceId, Refusal};
use marquee_state::sanitize::parse_promo_code;
use parking_lot::Mutex;

use crate::holds::unpaid_limit::ClientNetwork;
use crate::sales::{SalesError, SalesService};

/// The time for which a client's first wrong code, and those that follow it, count.
const WINDOW_MS: u64 = 10 * 60_000;
/// The number of distinct wrong codes per client and window.
const CLIENT_LIMIT: usize = 10;
/// The number of wrong codes for one performance from which [`STRICT_CLIENT_LIMIT`] applies.
const PERFORMANCE_LIMIT: usize = 200;
const STRICT_CLIENT_LIMIT: usize = 2;
/// The limit of several clients that are counted together, as a multiple of one client's.
const GROUP_MULTIPLIER: usize = 4;
/// The number of distinct wrong codes per window from all visitors of a Website key.
const WEBSITE_LIMIT: usize = 100;
/// The maximum number of counters, at about 200 bytes each.
const MAX_COUNTERS: usize = 1 << 16;

/// The source of wrong codes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Guesser {
    Network(ClientNetwork),
    /// An IPv6 /48, by its first network.
    Site(ClientNetwork),
    /// All visitors of a Website key.
    Website(ClientNetwork),
    /// The account that owns a hold whose network is unknown. Sellers' accounts can place any number of such holds.
    Account(AccountId),
    /// The guest who owns a hold whose network is unknown.
    Hold(HoldId),
    /// All of a performance's clients that are exempt from network limits.
    Exempt(PerformanceId),
    /// All of a performance's clients.
    Everybody(PerformanceId),
    /// A network that enters gift cards at a venue, all networks of a Website key, or all exempt ones.
    CardNetwork(u32, Option<ClientNetwork>),
    /// The same, for the PINs of cards that exist.
    CardPinNetwork(u32, Option<ClientNetwork>),
    /// A member who types gift card codes into the back office's search box.
    BackOffice(AccountId),
    /// A browser or account that enters gift cards.
    CardVisitor(u128),
    /// All clients that enter a PIN for a venue's card, by the hash of its code.
    CardPin(u32, u128),
    /// A clerk who enters cards at a venue, by the hash of the clerk's name.
    Clerk(u32, u128),
    /// The same, for the codes of preprinted cards to sell.
    SellingClerk(u32, u128),
    /// The same, for the customers whose details the clerk reads.
    ReadingClerk(u32, u128),
}

struct WrongCodes {
    until_ms: u64,
    /// Hashes of the codes. A code that a browser remembers and sends again counts once.
    hashes: Vec<u64>,
}

/// The recent wrong codes of each client.
#[derive(Default)]
pub(crate) struct GuessLimiter(Mutex<HashMap<Guesser, WrongCodes>>);

impl SalesService {
    /// Returns the effect of a code on a published performance. Call it on the venue's leader. `from` is `None` for
    /// clients that are exempt from network limits.
    ///
    /// # Errors
    /// A [`PromoRefusal`] if no hold could use the code, or the client has entered too many wrong ones.
    pub fn look_up_code(
        &self,
        from: Option<ClientNetwork>,
        performance: PerformanceId,
        code: &str,
    ) -> Result<CodeAccess, SalesError> {
        self.performance(performance).ok_or(Refusal::UnknownPerformance)?;
        let client = from.map_or(Guesser::Exempt(performance), Guesser::Network);
        let code = self.try_code(client, performance, code)?.ok_or(Refusal::Promo(PromoRefusal::Unknown))?;
        let access =
            self.0.replica.snapshot()?.ledger()?.code_access(performance, &code).map_err(Failure::from)?;
        Ok(access.map_err(Refusal::Promo)?)
    }

    /// Finds a normalized code that is valid for a performance at `now_ms`. This lookup is not rate-limited, so a response
    /// must not reveal its result unless the code is known to exist.
    pub fn valid_promo_code(
        &self,
        performance: PerformanceId,
        code: &str,
        now_ms: u64,
    ) -> Result<Option<PromoCode>, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.valid_code(performance, code, now_ms)?)
    }

    /// Counts the code of a new hold. The ledger rejects a wrong one itself, because the request may be a retry.
    pub(crate) fn check_hold_guess(
        &self,
        from: Option<ClientNetwork>,
        performance: PerformanceId,
        options: &HoldOptions,
    ) -> Result<(), SalesError> {
        if !options.promo_code.trim().is_empty() {
            let client = from.map_or(Guesser::Exempt(performance), Guesser::Network);
            self.try_code(client, performance, &options.promo_code)?;
        }
        Ok(())
    }

    /// Counts a code that a repricing adds, toward the network that placed the hold.
    pub(crate) fn check_reprice_guess(&self, request: &Repricing) -> Result<(), SalesError> {
        let entered = request.options.promo_code.trim();
        if !entered.is_empty()
            && let Some(hold) = self.find_hold(request.hold)?
            && hold.secret == request.secret
            && !hold.options().promo_code.eq_ignore_ascii_case(entered)
        {
            let owner = if let Holder::Account(account) = hold.holder {
                Guesser::Account(account)
            } else {
                Guesser::Hold(request.hold)
            };
            let client = self.0.unpaid.network_of(request.hold.0).map_or(owner, Guesser::Network);
            self.try_code(client, hold.performance, entered)?;
        }
        Ok(())
    }

    fn try_code(
        &self,
        client: Guesser,
        performance: PerformanceId,
        entered: &str,
    ) -> Result<Option<PromoCode>, SalesError> {
        let now_ms = self.0.replica.now_ms();
        let code = parse_promo_code(entered).unwrap_or_default();
        let found = self.valid_promo_code(performance, &code, now_ms)?;
        // Truncating the key keeps 64 bits of a hash.
        let wrong = found.is_none().then(|| code_key(&code) as u64);
        self.0.guesses.admit(client, performance, wrong, now_ms).map_err(Refusal::Promo)?;
        Ok(found)
    }
}

impl GuessLimiter {
    /// Rejects a client that has reached its limit, and otherwise counts the hash of its `wrong` code.
    fn admit(
        &self,
        client: Guesser,
        performance: PerformanceId,
        wrong: Option<u64>,
        now_ms: u64,
    ) -> Result<(), PromoRefusal> {
        let everybody = Guesser::Everybody(performance);
        let is_calm = self.admit_within(&[(everybody, PERFORMANCE_LIMIT)], None, WINDOW_MS, now_ms).is_ok();
        let limit = if is_calm { CLIENT_LIMIT } else { STRICT_CLIENT_LIMIT };
        let network = if let Guesser::Network(network) = client { Some(network) } else { None };
        let site = network.and_then(ClientNetwork::ipv6_site_range);
        let website = network.and_then(ClientNetwork::whole_website);
        let own_limit = if client == Guesser::Exempt(performance) { limit * GROUP_MULTIPLIER } else { limit };
        let mut limits = vec![(client, own_limit), (everybody, usize::MAX)];
        limits.extend(site.map(|(first, _last)| (Guesser::Site(first), limit * GROUP_MULTIPLIER)));
        limits.extend(website.map(|website| (Guesser::Website(website), WEBSITE_LIMIT)));
        self.admit_within(&limits, wrong, WINDOW_MS, now_ms).map_err(PromoRefusal::TooManyGuesses)
    }

    /// Counts the hash of a `wrong` code for every guesser. If one has reached its limit, returns the milliseconds to wait.
    pub(crate) fn admit_within(
        &self,
        limits: &[(Guesser, usize)],
        wrong: Option<u64>,
        window_ms: u64,
        now_ms: u64,
    ) -> Result<(), u64> {
        let mut counters = self.0.lock();
        let waits = limits.iter().filter_map(|(guesser, limit)| {
            let counter = counters.get(guesser)?;
            (counter.until_ms > now_ms && counter.hashes.len() >= *limit).then(|| counter.until_ms - now_ms)
        });
        if let Some(wait_ms) = waits.max() {
            return Err(wait_ms);
        }
        let Some(hash) = wrong else { return Ok(()) };
        if counters.len() >= MAX_COUNTERS {
            counters.retain(|_guesser, counter| counter.until_ms > now_ms);
            if counters.len() > MAX_COUNTERS / 2 {
                counters.clear();
            }
        }
        for &(guesser, limit) in limits {
            let counter = counters.entry(guesser).or_insert(WrongCodes { until_ms: 0, hashes: Vec::new() });
            if counter.until_ms <= now_ms {
                *counter = WrongCodes { until_ms: now_ms + window_ms, hashes: Vec::new() };
            }
            let has_room = limit < usize::MAX || counter.hashes.len() < PERFORMANCE_LIMIT;
            if has_room && !counter.hashes.contains(&hash) {
                counter.hashes.push(hash);
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::*;

    const PERFORMANCE: PerformanceId = PerformanceId(1);

    fn client(number: u32) -> Guesser {
        Guesser::Network(ClientNetwork::from_ip(Ipv4Addr::from(number).into()))
    }

    #[test]
    fn only_distinct_wrong_codes_count_until_the_window_ends() {
        let limiter = GuessLimiter::default();
        for hash in (0..9).chain(0..10) {
            limiter.admit(client(1), PERFORMANCE, None, 0).unwrap();
            limiter.admit(client(1), PERFORMANCE, Some(hash), 0).unwrap();
        }
        assert_eq!(
            limiter.admit(client(1), PERFORMANCE, None, 1),
            Err(PromoRefusal::TooManyGuesses(WINDOW_MS - 1))
        );
        limiter.admit(client(2), PERFORMANCE, None, 1).unwrap();
        limiter.admit(client(1), PERFORMANCE, None, WINDOW_MS).unwrap();
    }

    #[test]
    fn wrong_codes_of_all_visitors_count_toward_their_website_key() {
        let limiter = GuessLimiter::default();
        let visitor = |key, number: u32| {
            Guesser::Network(ClientNetwork::from_website(AccountId(key), Ipv4Addr::from(number).into()))
        };
        for number in 0..100 {
            limiter.admit(visitor(7, number), PERFORMANCE, Some(number.into()), 0).unwrap();
        }
        assert!(limiter.admit(visitor(7, 100), PERFORMANCE, None, 0).is_err());
        limiter.admit(visitor(8, 1), PERFORMANCE, None, 0).unwrap();
        limiter.admit(client(1), PERFORMANCE, None, 0).unwrap();
    }

    #[test]
    fn guessing_from_many_networks_lowers_the_limit_but_blocks_nobody_else() {
        let limiter = GuessLimiter::default();
        for number in 0..200 {
            limiter.admit(client(number), PERFORMANCE, Some(number.into()), 0).unwrap();
        }
        limiter.admit(client(0), PERFORMANCE, Some(999), 0).unwrap();
        assert!(limiter.admit(client(0), PERFORMANCE, None, 0).is_err());
        limiter.admit(client(0), PerformanceId(2), None, 0).unwrap();
        limiter.admit(client(500), PERFORMANCE, None, 0).unwrap();
    }
}
