//! The amounts that branches and resellers owe. They are sums of transactions, plus the sales that have none: free ones,
//! and those from before feature level 15.

use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};

use marquee_ledger::accounting::{Channel, JournalRow, JournalSelection};
use marquee_ledger::box_office::allotment::Allotment;
use marquee_ledger::box_office::till::INVOICE_METHOD;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::money::{Initiator, Item, Movement, Tender, Transaction, TransactionCause};
use marquee_ledger::orders::history::{Actor, OrderAction};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, OfficeId, Order, OrganizationId, PerformanceId, levels};

use super::{OfficeReport, RECORDS_MAX, ResellerBalance, ResellerKey, ResellerTotals, SellerLookup};

impl OfficeReport {
    /// Returns the balance of one of the [`resellers`](Self::resellers).
    #[must_use]
    pub fn reseller_balance(&self, key: &ResellerKey) -> ResellerBalance {
        let settled = self.reseller_balances.get(key).copied().unwrap_or_default();
        let collected = self.resellers.get(key).map_or(0, ResellerTotals::owed);
        ResellerBalance {
            owed: collected.saturating_sub(settled.commission).saturating_sub(settled.remitted),
            ..settled
        }
    }

    pub(super) fn add_branches(
        &mut self,
        ledger: &Reader<'_>,
        venue: u32,
        seller_of: SellerLookup<'_>,
        performances: &[PerformanceId],
        period: &Range<u64>,
    ) -> Result<(), FatalError> {
        let names: BTreeMap<OfficeId, String> =
            ledger.branches(venue)?.into_iter().map(|(id, branch)| (id, branch.name)).collect();
        let name_of = |branch: OfficeId| names.get(&branch).map_or("", String::as_str);
        let journaled_from_ms = ledger.first_transaction_ms(venue)?.unwrap_or(u64::MAX);
        let has_branches = !names.is_empty() || ledger.has_allotments(venue)?;
        for &performance in performances {
            for allotment in ledger.allotments(performance)? {
                let Some(seller) = seller_of(performance) else { continue };
                self.add_allotment(
                    ledger,
                    &allotment,
                    name_of(allotment.branch),
                    seller,
                    period,
                    journaled_from_ms,
                )?;
            }
        }
        let selection = JournalSelection::Time(period.clone());
        let mut cursor = has_branches.then_some(0);
        while let Some(after) = cursor {
            let mut transactions = Vec::new();
            cursor = ledger.scan_journal_rows(venue, &selection, after, |_number, row| {
                if let JournalRow::Transaction(transaction) = row
                    && transaction.order.is_none_or(|order| order.channel != Channel::Online)
                {
                    transactions.push(transaction);
                }
                ControlFlow::Continue(())
            })?;
            for transaction in &transactions {
                let Some(order) = transaction.order else {
                    self.add_statement_item(transaction, venue, &names);
                    continue;
                };
                let seller = transaction.seller.organization.or_else(|| seller_of(order.performance));
                if let Some((branch, seller)) =
                    ledger.reporting_branch(order.performance, order.id)?.zip(seller)
                {
                    let key = (name_of(branch).to_owned(), branch, seller, transaction.currency);
                    self.resellers.entry(key).or_default().add_transaction(transaction);
                }
            }
        }
        Ok(())
    }

    /// Adds a reseller's payment or commission. A name that no branch has is listed under the venue's own office.
    fn add_statement_item(
        &mut self,
        transaction: &Transaction,
        venue: u32,
        names: &BTreeMap<OfficeId, String>,
    ) {
        let movement = transaction.movements.iter().find(|movement| movement.tender == Tender::Reseller);
        let Some((movement, seller)) = movement.zip(transaction.seller.organization) else { return };
        let branch = names.iter().find(|(_id, name)| **name == movement.reference);
        let office = branch.map_or(OfficeId::for_venue(venue), |(id, _name)| *id);
        let key = (movement.reference.clone(), office, seller, transaction.currency);
        self.resellers.entry(key.clone()).or_default();
        let balance = self.reseller_balances.entry(key).or_default();
        let sum = if transaction.cause == TransactionCause::Fee {
            &mut balance.commission
        } else {
            &mut balance.remitted
        };
        *sum = sum.saturating_sub(movement.amount);
    }

    /// Adds the allotment's sales that have no transaction.
    fn add_allotment(
        &mut self,
        ledger: &Reader<'_>,
        allotment: &Allotment,
        branch_name: &str,
        seller: OrganizationId,
        period: &Range<u64>,
        journaled_from_ms: u64,
    ) -> Result<(), FatalError> {
        if allotment.reported == 0 || allotment.id.millis() >= period.end {
            return Ok(());
        }
        let Some(performance) = ledger.performance(allotment.performance)? else { return Ok(()) };
        // The later of the two closing times covers sales at every feature level.
        let closing_ms = |level| performance.terms.default_closing_ms(level);
        if closing_ms(levels::OFFICES).max(closing_ms(levels::END_BASED_WINDOWS)) < period.start {
            return Ok(());
        }
        // The orders have consecutive ids, at most one per seat and per reported entry. After a takeover, the number
        // of seats may be unknown.
        let orders =
            if allotment.seats == 0 { allotment.reported } else { allotment.reported.min(allotment.seats) };
        for number in 0..orders {
            self.records_read += 1;
            if self.records_read > RECORDS_MAX {
                break;
            }
            let Some(order) = ledger.order(allotment.id.order(number))? else { continue };
            let is_journaled = order.capture_posting().is_some_and(|sale| sale.at_ms >= journaled_from_ms);
            if !is_journaled && order.is_paid_at_counter() && period.contains(&order.placed_at_ms) {
                let key = (branch_name.to_owned(), allotment.branch, seller, order.currency);
                self.resellers.entry(key).or_default().add_order(&order, journaled_from_ms);
            }
        }
        Ok(())
    }
}

impl ResellerTotals {
    fn add_transaction(&mut self, transaction: &Transaction) {
        if transaction.cause == TransactionCause::Sale {
            let tickets =
                transaction.charges.iter().filter(|charge| matches!(charge.line, Some((_, Item::Ticket))));
            self.tickets += tickets.count() as i64;
            self.sold += transaction.charged();
            self.invoiced += transaction.balances.receivable;
            return;
        }
        // A refund from the venue's own drawer, terminal or bank account leaves the money with the branch.
        let is_at_venue =
            matches!(transaction.by, Initiator::Clerk(Some((till, _))) if till.office().is_venue_office());
        let is_from_branch = |movement: &&Movement| {
            matches!(movement.tender, Tender::Reseller | Tender::Invoice)
                || (!is_at_venue && matches!(movement.tender, Tender::Cash | Tender::Terminal))
        };
        self.voided -=
            transaction.movements.iter().filter(is_from_branch).map(|movement| movement.amount).sum::<i64>();
    }

    /// Adds a sale with those of its refunds that are older than the venue's first transaction.
    fn add_order(&mut self, order: &Order, journaled_from_ms: u64) {
        self.tickets += order.tickets.len() as i64;
        self.sold += order.total;
        if order.is_on_invoice() {
            self.invoiced += order.total;
            return;
        }
        for posting in order.postings.iter().filter(|posting| posting.at_ms < journaled_from_ms) {
            let moved = posting.lines.iter().filter(|line| line.0 == PostingAccount::Gateway);
            self.voided -= moved.map(|line| line.1.min(0)).sum::<i64>();
            if let Some(remark) = &posting.remark
                && let OrderAction::PaidOut(amount) = remark.action
                && let Some(Actor::Clerk { receipt: Some((till, _number)), .. }) = &remark.actor
                && till.office().is_venue_office()
                && order.choice.method != INVOICE_METHOD
            {
                self.voided -= amount;
            }
        }
    }
}
