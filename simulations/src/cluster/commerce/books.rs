//! Checks the journal and its periods against what clients, the gateway, the tills and the bank experienced.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::accounting::{Account, AccountingPeriod};
use marquee_ledger::ids::CardId;
use marquee_ledger::money::Tender;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{EventId, FatalError, OrderId, OrganizationId, PerformanceId};

use super::gift_cards::check_liability;
use super::venue::{GUEST, GUEST_EVENT, HOST, HOST_EVENT};
use crate::cluster::gateway::PaymentTotals;
use crate::cluster::journal::VenueJournal;

/// The seller of a period (`None` for the host), and its last entry.
type PeriodKey = (Option<OrganizationId>, u64);
/// A period with the start times that it was closed with.
type ClosedPeriod = (AccountingPeriod, Option<BTreeMap<PerformanceId, u64>>);

/// The state of an order once the outbox is empty. Amounts are in minor units.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct FinalState {
    pub(super) valid_tickets: usize,
    /// The sum of the refunds that the gateway paid.
    pub(super) refunded: i64,
    pub(super) owed: i64,
    pub(super) receivable: i64,
    pub(super) charged_back: i64,
    pub(super) bad_debt: i64,
}

/// The clients' own records.
#[derive(Default)]
pub(super) struct Books {
    /// The money that the simulated gateway does not know of, by order: chargebacks, tills, the bank and statements.
    pub(super) movements: BTreeMap<Option<OrderId>, Vec<(Tender, i64)>>,
    /// Orders that are not listed must end without any open balance.
    pub(super) expected: BTreeMap<OrderId, FinalState>,
    /// The periods whose closing was acknowledged.
    pub(super) closings: BTreeSet<PeriodKey>,
    /// The orders of till exchanges whose card has not been charged.
    pub(super) unpaid_exchanges: BTreeSet<OrderId>,
    /// The final balance of each card that was sold.
    pub(super) card_balances: BTreeMap<CardId, i64>,
    /// Each period as it was first seen.
    periods: BTreeMap<PeriodKey, ClosedPeriod>,
}

impl FinalState {
    pub(super) fn with_tickets(valid_tickets: usize) -> Self {
        Self { valid_tickets, ..Self::default() }
    }
}

impl Books {
    /// Runs the checks that hold for every committed state.
    pub(super) fn check(
        &mut self,
        ledger: &Reader<'_>,
        venue: u32,
        journal: &VenueJournal,
    ) -> Result<Vec<String>, FatalError> {
        let mut flaws: Vec<String> = check_sellers(journal).into_iter().collect();
        flaws.extend(check_liability(ledger, venue, journal)?);
        for id in &self.unpaid_exchanges {
            if ledger.order(*id)?.is_some() || journal.by_order.contains_key(&Some(*id)) {
                flaws.push(format!("the exchange {id} exists without its card payment"));
            }
        }
        for guest in [None, Some(GUEST)] {
            let mut next_entry = 1;
            for period in ledger.seller_periods(venue, guest, u64::MAX, usize::MAX)?.into_iter().rev() {
                let last_entry = period.last_entry;
                if period.first_entry != next_entry {
                    flaws.push(format!("{period:?} of {guest:?} does not start at entry {next_entry}"));
                }
                next_entry = last_entry + 1;
                let closed = (period, ledger.period_starts(venue, guest, last_entry)?);
                let first = self.periods.entry((guest, last_entry)).or_insert_with(|| closed.clone());
                if *first != closed {
                    flaws.push(format!("a period of {guest:?} was {first:?} and is now {closed:?}"));
                }
            }
        }
        Ok(flaws)
    }

    /// Checks that no period is lost or invented. The guest's series starts with periods of the host.
    pub(super) fn check_final_periods(
        &self,
        ledger: &Reader<'_>,
        venue: u32,
    ) -> Result<Option<String>, FatalError> {
        let mut stored = BTreeSet::<PeriodKey>::new();
        for guest in [None, Some(GUEST)] {
            let periods = ledger.seller_periods(venue, guest, u64::MAX, usize::MAX)?;
            stored.extend(periods.iter().map(|period| (guest, period.last_entry)));
        }
        let first_own = self.closings.iter().find(|key| key.0.is_some()).map_or(u64::MAX, |key| key.1);
        let is_shared = |key: &PeriodKey| key.1 < first_own && self.closings.contains(&(None, key.1));
        let is_right = self.closings.iter().chain(self.periods.keys()).all(|key| stored.contains(key))
            && stored.difference(&self.closings).all(is_shared);
        Ok((!is_right)
            .then(|| format!("the periods {:?} were closed, but the ledger has {stored:?}", self.closings)))
    }

    /// Compares each order's movements and open balances, once the outbox is empty.
    pub(super) fn check_final_money(
        &self,
        ledger: &Reader<'_>,
        journal: &VenueJournal,
        gateway: &BTreeMap<String, PaymentTotals>,
    ) -> Result<Vec<String>, FatalError> {
        let moved = |order: Option<OrderId>| self.movements.get(&order).cloned().unwrap_or_default();
        let mut flaws: Vec<String> = journal.check_movements(None, &moved(None)).into_iter().collect();
        let mut ids: BTreeSet<OrderId> = gateway.keys().filter_map(|id| id.parse().ok()).collect();
        ids.extend(
            journal.by_order.keys().chain(self.movements.keys()).flatten().chain(self.expected.keys()),
        );
        for (id, expected) in &self.card_balances {
            let available = ledger.card(*id, 0)?.map(|state| state.available);
            if available != Some(*expected) {
                flaws.push(format!("{id} ends with {available:?} instead of {expected}"));
            }
        }
        let mut clearing = 0;
        for id in ids {
            let PaymentTotals { captured, refunded } =
                gateway.get(&id.to_string()).copied().unwrap_or_default();
            let mut actual = moved(Some(id));
            actual.push((Tender::Gateway, captured - refunded));
            flaws.extend(journal.check_movements(Some(id), &actual));
            clearing += journal.balance(id, Account::ExchangeClearing);

            let valid_tickets = ledger.order(id)?.map_or(0, |order| order.valid_tickets().count());
            let state = FinalState {
                valid_tickets,
                refunded,
                owed: -journal.balance(id, Account::RefundsOwed),
                receivable: journal.balance(id, Account::Receivable),
                charged_back: journal.balance(id, Account::Chargebacks),
                bad_debt: journal.balance(id, Account::BadDebts),
            };
            let settled = FinalState { refunded, ..FinalState::with_tickets(valid_tickets) };
            let expected = self.expected.get(&id).copied().unwrap_or(settled);
            if state != expected {
                flaws.push(format!("{id} ends as {state:?} instead of {expected:?}"));
            }
        }
        flaws.extend((clearing != 0).then(|| format!("the journal's exchange credit ends at {clearing}")));
        Ok(flaws)
    }
}

/// Only the host's buyers start before the sellers are recorded. From then on, every row names its seller.
fn check_sellers(journal: &VenueJournal) -> Option<String> {
    let mut are_recorded = false;
    for (number, row) in &journal.rows {
        let seller = row.seller();
        let event = row.order().map(|order| order.event);
        are_recorded |= seller.organization.is_some() || event != Some(HOST_EVENT);
        let expected = match event == Some(GUEST_EVENT) || event.is_some_and(EventId::is_card_product) {
            true => (Some(GUEST), Some(HOST)),
            false => (are_recorded.then_some(HOST), None),
        };
        if (seller.organization, seller.host) != expected {
            return Some(format!("journal entry {number} has the wrong seller: {row:?}"));
        }
    }
    None
}
