//! The recent payment attempts of each hold, buyer and network, and the limits on them.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::time::Duration;

use marquee_cluster::replica::Failure;
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::orders::order::{Buyer, PaymentStatus};
use marquee_ledger::{AccountId, HoldId, OrderId};

use crate::holds::unpaid_limit::ClientNetwork;
use crate::payments::charges::is_card_decline;

/// The time for which an attempt counts.
const WINDOW_MS: u64 = 10 * 60_000;
/// This many paid orders allow one more decline, so that the limit of a shared network grows with its honest buyers.
const PAID_PER_DECLINE: usize = 2;
/// This many payments that await their buyer, as in 3-D Secure, count as one in progress. They can take minutes.
const AWAITING_PER_ATTEMPT: usize = 4;
/// Waiting requests share the results that were read within this time.
const REFRESH_INTERVAL_MS: u64 = 50;
/// Beyond this number, the oldest attempt stops counting early. Each takes under 1 kB.
const ATTEMPTS_MAX: usize = 1 << 15;

/// A source of payments that has a limit.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Payer {
    /// A hold with the secret that the caller sent, so that strangers cannot use up its limit.
    Hold(HoldId, u128),
    Account(AccountId),
    /// A mailbox counts per network, because anybody can enter it.
    Guest(ClientNetwork, u128),
    Network(ClientNetwork),
    /// An IPv6 /48, by its first network.
    Site(ClientNetwork),
    /// All visitors of a Website key.
    Website(ClientNetwork),
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// The attempt counts under this number.
    Admitted(u64),
    /// A limit would be reached if the payments in progress were declined.
    Undecided,
    /// A limit is reached for this long.
    Blocked(Duration),
}

#[derive(Default)]
pub(crate) struct PaymentAttempts {
    by_number: BTreeMap<u64, Attempt>,
    tallies: HashMap<Payer, Tally>,
    orders: HashSet<OrderId>,
    last_number: u64,
}

struct Attempt {
    until_ms: u64,
    payers: Vec<Payer>,
    order: Option<OrderId>,
    state: State,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    InProgress,
    AwaitingBuyer,
    Declined,
    Paid,
}

#[derive(Default)]
struct Tally {
    paid: usize,
    /// The numbers of the attempts that are not known to be paid, oldest first.
    unpaid: Vec<u64>,
    refreshed_ms: Option<u64>,
}

impl Payer {
    /// Returns nothing for a client that is exempt from network limits.
    pub(super) fn of_client(network: Option<ClientNetwork>, buyer: &Buyer) -> Vec<Self> {
        let Some(network) = network else { return Vec::new() };
        let mut payers = vec![Self::Network(network)];
        payers.extend(network.ipv6_site_range().map(|(first, _last)| Self::Site(first)));
        payers.extend(network.whole_website().map(Self::Website));
        if let Some(account) = buyer.account {
            payers.push(Self::Account(account));
        } else if !buyer.email.is_empty() {
            payers.push(Self::Guest(network, CustomerKey::from_mailbox(&buyer.email).0));
        }
        payers
    }

    /// Returns the declines that are allowed within the window.
    const fn limit(self, paid: usize) -> usize {
        let base = match self {
            Self::Hold(..) => 5,
            Self::Account(_) | Self::Guest(..) => 10,
            Self::Network(_) => 30,
            Self::Site(_) | Self::Website(_) => 120,
        };
        base + paid / PAID_PER_DECLINE
    }
}

impl PaymentAttempts {
    /// Counts an attempt for all `payers`, or for none. `read_payment` is called only for a payer near its limit.
    pub(super) fn admit(
        &mut self,
        payers: &[Payer],
        now_ms: u64,
        read_payment: impl Fn(OrderId) -> Result<Option<PaymentStatus>, Failure>,
    ) -> Result<Verdict, Failure> {
        while let Some((&number, oldest)) = self.by_number.first_key_value()
            && (oldest.until_ms <= now_ms || self.by_number.len() >= ATTEMPTS_MAX)
        {
            self.remove(number);
        }
        let mut blocked_until_ms = None;
        let mut is_undecided = false;
        for payer in payers {
            if self.tallies.get(payer).is_none_or(|tally| tally.unpaid.len() < payer.limit(tally.paid)) {
                continue;
            }
            self.refresh(payer, now_ms, &read_payment)?;
            let Some(tally) = self.tallies.get(payer) else { continue };
            let limit = payer.limit(tally.paid);
            let unpaid = tally.unpaid.iter().filter_map(|number| self.by_number.get(number));
            let awaiting = unpaid.clone().filter(|attempt| attempt.state == State::AwaitingBuyer).count();
            is_undecided |= tally.unpaid.len() - awaiting + awaiting / AWAITING_PER_ATTEMPT >= limit;
            let blocking = unpaid.filter(|attempt| attempt.state == State::Declined).nth_back(limit - 1);
            blocked_until_ms = blocked_until_ms.max(blocking.map(|attempt| attempt.until_ms));
        }
        Ok(match blocked_until_ms {
            Some(until_ms) => Verdict::Blocked(Duration::from_millis(until_ms.saturating_sub(now_ms))),
            None if is_undecided => Verdict::Undecided,
            None => Verdict::Admitted(self.insert(payers, now_ms)),
        })
    }

    /// Records an attempt's order. The retry of an order that is already counted does not count again.
    pub(super) fn set_order(&mut self, number: u64, order: OrderId) {
        let Some(attempt) = self.by_number.get_mut(&number) else { return };
        // Replaying old paid orders must not raise a limit.
        let is_recent = order.millis() + 2 * WINDOW_MS > attempt.until_ms;
        if is_recent && self.orders.insert(order) {
            attempt.order = Some(order);
        } else {
            self.remove(number);
        }
    }

    pub(super) fn remove(&mut self, number: u64) {
        let Some(attempt) = self.by_number.remove(&number) else { return };
        if let Some(order) = attempt.order {
            self.orders.remove(&order);
        }
        for payer in &attempt.payers {
            let Some(tally) = self.tallies.get_mut(payer) else { continue };
            match tally.unpaid.binary_search(&number) {
                Ok(index) => _ = tally.unpaid.remove(index),
                Err(_absent) => tally.paid -= 1,
            }
            if tally.paid == 0 && tally.unpaid.is_empty() {
                self.tallies.remove(payer);
            }
        }
    }

    fn insert(&mut self, payers: &[Payer], now_ms: u64) -> u64 {
        self.last_number += 1;
        for payer in payers {
            let tally = self.tallies.entry(*payer).or_default();
            tally.unpaid.push(self.last_number);
            tally.refreshed_ms = None;
        }
        let attempt = Attempt {
            until_ms: now_ms + WINDOW_MS,
            payers: payers.to_vec(),
            order: None,
            state: State::InProgress,
        };
        self.by_number.insert(self.last_number, attempt);
        self.last_number
    }

    /// Reads the results of a payer's unfinished payments.
    fn refresh(
        &mut self,
        payer: &Payer,
        now_ms: u64,
        read_payment: impl Fn(OrderId) -> Result<Option<PaymentStatus>, Failure>,
    ) -> Result<(), Failure> {
        let Some(tally) = self.tallies.get_mut(payer) else { return Ok(()) };
        if tally.refreshed_ms.is_some_and(|at_ms| now_ms.abs_diff(at_ms) < REFRESH_INTERVAL_MS) {
            return Ok(());
        }
        tally.refreshed_ms = Some(now_ms);
        let mut uncharged = Vec::new();
        for number in &tally.unpaid {
            let Some(attempt) = self.by_number.get_mut(number) else { continue };
            let Some(order) = attempt.order.filter(|_order| attempt.state != State::Declined) else {
                continue;
            };
            match read_payment(order)? {
                Some(PaymentStatus::Pending) | None => attempt.state = State::InProgress,
                Some(PaymentStatus::ActionRequired { .. }) => attempt.state = State::AwaitingBuyer,
                Some(PaymentStatus::Declined { code, .. }) if is_card_decline(&code) => {
                    attempt.state = State::Declined;
                }
                Some(PaymentStatus::Captured { .. }) => attempt.state = State::Paid,
                Some(PaymentStatus::Free | PaymentStatus::Invoiced | PaymentStatus::Declined { .. }) => {
                    uncharged.push(*number);
                }
            }
        }
        let is_paid =
            |number: &mut u64| self.by_number.get(number).is_some_and(|attempt| attempt.state == State::Paid);
        tally.paid += tally.unpaid.extract_if(.., is_paid).count();
        uncharged.into_iter().for_each(|number| self.remove(number));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Places orders that all get `payment`. Returns their number, and the verdict that stopped them.
    fn fill(attempts: &mut PaymentAttempts, payment: &PaymentStatus) -> (u32, Verdict) {
        let network =
            |count: u32| ClientNetwork::from_ip(format!("2001:db8:0:{count:x}::1").parse().unwrap());
        fill_from(attempts, payment, network)
    }

    fn fill_from(
        attempts: &mut PaymentAttempts,
        payment: &PaymentStatus,
        network: impl Fn(u32) -> ClientNetwork,
    ) -> (u32, Verdict) {
        let mut count = 0;
        loop {
            assert!(count < 1_000, "no limit applies");
            let payers = Payer::of_client(Some(network(count)), &Buyer::default());
            match attempts.admit(&payers, 0, |_order| Ok(Some(payment.clone()))).unwrap() {
                Verdict::Admitted(number) => attempts.set_order(number, OrderId(number.into())),
                verdict @ (Verdict::Undecided | Verdict::Blocked(_)) => return (count, verdict),
            }
            count += 1;
        }
    }

    #[test]
    fn declines_of_an_ipv6_site_count_until_the_window_ends() {
        let mut attempts = PaymentAttempts::default();
        let declined = PaymentStatus::Declined { code: String::new(), message: String::new() };
        assert_eq!(fill(&mut attempts, &declined), (120, Verdict::Blocked(Duration::from_millis(WINDOW_MS))));
        attempts.admit(&[], WINDOW_MS, |_order| Ok(None)).unwrap();
        assert!(attempts.tallies.is_empty() && attempts.orders.is_empty());
    }

    #[test]
    fn declines_of_all_visitors_count_toward_their_website_key() {
        let mut attempts = PaymentAttempts::default();
        let declined = PaymentStatus::Declined { code: String::new(), message: String::new() };
        for key in [7, 8] {
            let visitor =
                |count: u32| ClientNetwork::from_website(AccountId(key), count.to_be_bytes().into());
            let blocked = Verdict::Blocked(Duration::from_millis(WINDOW_MS));
            assert_eq!(fill_from(&mut attempts, &declined, visitor), (120, blocked));
        }
    }

    #[test]
    fn payments_that_tried_no_card_do_not_count() {
        for code in ["canceled", "gateway_unreachable"] {
            let mut attempts = PaymentAttempts::default();
            let payment = PaymentStatus::Declined { code: code.to_owned(), message: String::new() };
            for _attempt in 0..20 {
                let verdict =
                    attempts.admit(&[Payer::Hold(HoldId(1), 0)], 0, |_order| Ok(Some(payment.clone())));
                let Ok(Verdict::Admitted(number)) = verdict else { panic!("{code}: {verdict:?}") };
                attempts.set_order(number, OrderId(number.into()));
            }
        }
    }

    #[test]
    fn unfinished_payments_delay_further_ones() {
        assert_eq!(fill(&mut PaymentAttempts::default(), &PaymentStatus::Pending), (120, Verdict::Undecided));
        let awaiting = PaymentStatus::ActionRequired { url: String::new() };
        assert_eq!(fill(&mut PaymentAttempts::default(), &awaiting), (480, Verdict::Undecided));
    }
}
