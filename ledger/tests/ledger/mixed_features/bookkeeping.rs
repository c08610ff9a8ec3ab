//! Documents, the accounting journal and its periods.

use std::collections::BTreeMap;

use marquee_ledger::accounting::documents::{
    Document, DocumentCommand, DocumentHeading, DocumentItem, DocumentKind, DocumentNumber, DocumentRequest,
    InvoiceRequest, InvoiceSettings, IssueMode, TicketLabel,
};
use marquee_ledger::accounting::{JournalAccount, JournalEntry, JournalRow, PeriodClosing};
use marquee_ledger::{Command, OrderId, OrganizationId};

use super::books::journal_rows;
use super::oracle::Invariant;
use super::steps::checkout::VENUE_ID;
use super::steps::online::ORGANIZER;
use super::steps::staff::SELLER;
use super::world::{Method, World};
use crate::fixture::{TestLedger, VENUE};
use crate::recovery::takeover::take_over;

const GUEST: OrganizationId = OrganizationId(2);

/// The records that somebody may have downloaded, including those of discarded histories.
#[derive(Default)]
pub(super) struct Records {
    documents: BTreeMap<DocumentNumber, Document>,
    entries: BTreeMap<u64, JournalRow>,
}

impl World {
    /// Requests a receipt or an invoice, which may correct the recipient of an earlier one.
    pub(super) fn issue_document(&mut self) -> Option<()> {
        let billed = self.records.documents.values().next_back().map(|document| document.order);
        let corrected = billed.filter(|_order| self.has_transactions() && self.chance(40));
        let index = self.pick_purchase(|purchase| {
            purchase.order.is_some() && corrected.is_none_or(|order| order == purchase.id)
        })?;
        let heading = DocumentHeading {
            organization: SELLER,
            seller: "Riverside Ltd".to_owned(),
            street_address: String::new(),
            tax_number: String::new(),
            event: "Hamlet".to_owned(),
            venue: "Riverside".to_owned(),
            language: "en".to_owned(),
            utc_offset_s: 0,
            supply_utc_offset_s: 0,
        };
        let billing_address = ["", "", "Acme", "Globex"][self.rng.usize(..4)].to_owned();
        let order = self.purchases[index].id;
        let tickets = vec![TicketLabel::default(); self.purchases[index].seats.len()];
        let request = DocumentRequest { order, billing_address, heading, tickets };
        if self.has_transactions() {
            let mode = [IssueMode::Requested, IssueMode::Automatic, IssueMode::Reissue][self.rng.usize(..3)];
            let request = InvoiceRequest::new(mode, request, InvoiceSettings::default());
            let before = documents(&self.ledger, order).len();
            self.submit(Command::Invoice(Box::new(request))).ok()?;
            if documents(&self.ledger, order).len() > before {
                self.check_billed_amounts(order);
                self.reached.extend((mode == IssueMode::Reissue && before > 0).then_some("InvoiceReissued"));
            }
        } else {
            self.apply(Command::Document(DocumentCommand::Issue(Box::new(request))))?;
        }
        self.check_documents(index);
        Some(())
    }

    /// Closes a period up to any entry. The ledger rejects one that is already closed.
    pub(super) fn close_period(&mut self) -> Option<()> {
        let numbers = self.check_journal_numbers().into_keys().collect();
        let last_entry = self.pick(numbers)?;
        let time_zone = "UTC".to_owned();
        let closing = PeriodClosing { venue: VENUE_ID, last_entry, until_ms: 0, time_zone, by: ORGANIZER };
        if self.has_transactions() {
            let guest = self.chance(40).then_some(GUEST);
            let closing = self.ledger.read(|reader| reader.prepare_closing(closing, guest)).unwrap();
            self.submit(Command::CloseSellerPeriod(Box::new(closing))).ok()?;
            if guest.is_some() {
                self.shop.guest_periods.extend(
                    self.ledger.read(|reader| reader.seller_periods(VENUE, guest, u64::MAX, 1)).unwrap(),
                );
                self.reached.insert("GuestPeriodClosed");
                return Some(());
            }
        } else {
            self.apply(Command::ClosePeriod(Box::new(closing)))?;
            self.shop
                .guest_periods
                .extend(self.ledger.read(|reader| reader.accounting_periods(VENUE, u64::MAX, 1)).unwrap());
        }
        self.shop
            .periods
            .extend(self.ledger.read(|reader| reader.accounting_periods(VENUE, u64::MAX, 1)).unwrap());
        self.reached.insert("PeriodClosed");
        Some(())
    }

    pub(super) fn has_named_document(&self, order: OrderId) -> bool {
        documents(&self.ledger, order).iter().any(|document| !document.recipient.is_empty())
    }

    /// Compares all documents, journal entries and periods with their earlier versions.
    pub(super) fn check_records(&mut self) {
        if !self.has_order_lines() {
            return;
        }
        (0..self.purchases.len()).for_each(|index| self.check_documents(index));
        let known: Vec<u64> = self.records.entries.keys().copied().collect();
        let journal = self.check_journal_numbers();
        for (guest, expected) in
            [(None, self.shop.periods.clone()), (Some(GUEST), self.shop.guest_periods.clone())]
        {
            let mut periods =
                self.ledger.read(|reader| reader.seller_periods(VENUE, guest, u64::MAX, usize::MAX)).unwrap();
            periods.reverse();
            let closed = ..=periods.last().map_or(0, |period| period.last_entry);
            let has_new_entry = journal.range(closed).any(|(number, _entry)| !known.contains(number));
            let overlap = periods.windows(2).any(|pair| pair[0].last_entry >= pair[1].first_entry);
            if periods != expected || has_new_entry || overlap {
                self.report(Invariant::ClosedPeriodNeverChanges, format!("{periods:?}"));
            }
        }
    }

    /// Checks the invariants of feature levels 12 to 14 once all messages have arrived.
    pub(super) fn check_bookkeeping(&mut self) {
        use marquee_ledger::accounting::JournalAccount::{
            AddOns, BookingFees, Cash, CashRounding, Donations, ExchangeClearing, Gateway, Resellers,
            Terminal, Tickets,
        };
        self.check_records();
        self.check_code_limits();
        let journal = journal(&self.ledger);
        let sum = |order: Option<OrderId>, accounts: &[JournalAccount]| -> i64 {
            let entries = journal.values().filter(|entry| order.is_none_or(|order| entry.order == order));
            let lines = entries.flat_map(|entry| &entry.lines);
            lines.filter(|line| accounts.contains(&line.account)).map(|line| line.amount).sum()
        };
        for index in 0..self.purchases.len() {
            let purchase = &self.purchases[index];
            let Some(order) = &purchase.order else { continue };
            let balance = |accounts: &[JournalAccount]| sum(Some(order.id), accounts);
            let pool = self.money_pool(index);
            let at_offices =
                pool.iter().map(|one| sum(Some(one.id), &[Cash, CashRounding, Terminal, Resellers])).sum();
            let money = [balance(&[Gateway]), at_offices];
            let held: i64 = pool.iter().map(|one| one.collected).sum();
            let collected = if purchase.method == Method::Web { [held, 0] } else { [0, held] };
            let valid = Vec::from_iter(purchase.valid_tickets());
            let net: i64 = purchase.lines_of(&valid).map(|line| line.net).sum();
            // The branch and the venue may both have paid for a voided sale.
            let is_right = (money == collected || pool.iter().any(|one| one.is_voided_at_branch))
                && balance(&[Tickets, BookingFees, AddOns, Donations]) == -net;
            self.check(is_right, Invariant::JournalMatchesOrders, index);
        }
        let is_balanced = |entry: &JournalEntry| entry.lines.iter().map(|line| line.amount).sum::<i64>() == 0;
        if !journal.values().all(is_balanced) || sum(None, &[ExchangeClearing]) != 0 {
            self.report(Invariant::JournalMatchesOrders, format!("{journal:?}"));
        }
    }

    /// Lets another ledger take the venue over. It must pass the audit, and have the same records.
    pub(super) fn check_takeover(&mut self) {
        let mut other = self.empty_ledger();
        take_over(&self.ledger, &mut other);
        let has_documents = |order| documents(&other, order) == documents(&self.ledger, order);
        if journal_rows(&other, 0) != journal_rows(&self.ledger, 0)
            || !self.purchases.iter().all(|one| has_documents(one.id))
        {
            self.report(Invariant::RecordsNeverChange, "the takeover changed them".to_owned());
        }
        self.reached.insert("TakenOver");
    }

    fn check_documents(&mut self, index: usize) {
        let mut billed = BTreeMap::new();
        for document in documents(&self.ledger, self.purchases[index].id) {
            self.reached.insert(match document.kind {
                DocumentKind::Receipt => "Receipt",
                DocumentKind::Invoice => "Invoice",
                DocumentKind::CreditNote => "CreditNote",
            });
            for line in document.lines.iter().filter(|line| line.item != DocumentItem::Goodwill) {
                *billed.entry(line.position).or_insert(0) += line.net + line.tax;
            }
            let known = self.records.documents.entry(document.number).or_insert_with(|| document.clone());
            let is_same = *known == document;
            self.check(is_same, Invariant::RecordsNeverChange, index);
        }
        self.check(billed.values().all(|amount| *amount >= 0), Invariant::LineIsCreditedOnce, index);
    }

    /// Compares each journal entry with the first one that had its number. Returns the journal.
    fn check_journal_numbers(&mut self) -> BTreeMap<u64, JournalRow> {
        let journal = journal_rows(&self.ledger, 0);
        for (number, entry) in &journal {
            if self.records.entries.entry(*number).or_insert_with(|| entry.clone()) != entry {
                self.report(Invariant::RecordsNeverChange, format!("entry {number} became {entry:?}"));
            }
        }
        journal
    }
}

fn documents(ledger: &TestLedger, order: OrderId) -> Vec<Document> {
    ledger.read(|reader| reader.order_documents(order)).unwrap()
}

fn journal(ledger: &TestLedger) -> BTreeMap<u64, JournalEntry> {
    journal_rows(ledger, 0)
        .into_iter()
        .filter_map(|(number, row)| Some((number, row.into_entry()?)))
        .collect()
}
