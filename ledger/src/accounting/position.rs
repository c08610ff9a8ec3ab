//! An order's accounting position.
//!
//! The journal stores differences between results of [`Order::position`]. A change to the result for an existing order
//! therefore needs a feature level and a correcting entry.

use super::{Channel, JournalAccount, JournalLine, PaymentMethod, TaxClass};
use crate::history::Actor;
use crate::money::PostingAccount;
use crate::office::till::{INVOICE_METHOD, Tender};
use crate::order::{Order, TicketStatus};
use crate::pricing::{LineKind, LineRefund, OrderLine, Percent, TaxTotal, tax_totals};
use crate::purchase::{TillMethod, TillPayment};

impl Order {
    /// Returns the order's balances by account and tax rate. They sum to zero, and none is zero.
    ///
    /// An amount retained from a cancellation keeps the tax of the canceled lines. Goodwill refunds and write-offs
    /// reduce the tax of the valid lines in proportion, or of all lines if none is valid.
    #[must_use]
    pub fn position(&self) -> Vec<JournalLine> {
        let mut position = Balances(Vec::new());
        if self.capture_posting().is_none() {
            return position.0;
        }
        let (mut sales, mut retained, mut goodwill) = (0, 0, 0);
        for &(account, amount) in self.postings.iter().flat_map(|posting| &posting.lines) {
            match account {
                PostingAccount::Sales => sales += amount,
                PostingAccount::Fees => retained += amount,
                PostingAccount::Goodwill => goodwill += amount,
                PostingAccount::Gateway => position.add(self.payment_account(), amount),
                PostingAccount::Owed => position.add(JournalAccount::RefundsOwed, amount),
                PostingAccount::Receivable => position.add(JournalAccount::Receivable, amount),
                PostingAccount::Bank => position.add(JournalAccount::Bank, amount),
                PostingAccount::Chargebacks => position.add(JournalAccount::Chargebacks, amount),
                PostingAccount::Exchange => position.add(JournalAccount::ExchangeClearing, amount),
            }
        }
        for payment in self.recorded_till_payments() {
            let account = match payment.method {
                TillMethod::Cash => JournalAccount::Cash,
                TillMethod::Card => JournalAccount::Terminal,
            };
            position.add(self.payment_account(), -payment.amount);
            position.add(account, payment.amount + payment.rounding);
            position.add(JournalAccount::CashRounding, -payment.rounding);
        }
        for line in self.live_lines() {
            position.add_revenue(revenue_account(&line.kind), line.tax_rate, -line.net, -line.tax);
            sales += line.amount();
        }
        if retained != 0 {
            retained = self.spread_retained(&mut position, retained);
        }
        if goodwill != 0 {
            let has_ticket = self.valid_tickets().next().is_some();
            let totals = if has_ticket { tax_totals(self.live_lines()) } else { tax_totals(self.lines()) };
            goodwill = position.spread(JournalAccount::Goodwill, goodwill, &totals);
        }
        // No order line explains what is left.
        let tax = if self.pricing.is_some() { TaxClass::None } else { TaxClass::NotRecorded };
        position.add_taxed(JournalAccount::Tickets, tax, sales);
        position.add_taxed(JournalAccount::CancellationFees, tax, retained);
        position.add_taxed(JournalAccount::Goodwill, tax, goodwill);
        if let Some(connected) = &self.choice.connected
            && self.is_first_posted_to(PostingAccount::Gateway)
        {
            let fee = connected.fee - self.refunded_platform_fee();
            position.add(JournalAccount::PlatformFee, fee);
            position.add(JournalAccount::PlatformFeeWithheld, -fee);
        }
        position.into_lines()
    }

    pub(crate) fn journal_channel(&self) -> Channel {
        if !self.is_paid_at_counter() {
            return Channel::Online;
        }
        match self.sold_by() {
            Some(Actor::Reseller(_)) => Channel::Reseller,
            Some(Actor::Clerk { receipt: Some((till, _)), .. }) if !till.office().is_venue_office() => {
                Channel::Branch
            }
            Some(_) | None => Channel::BoxOffice,
        }
    }

    pub(crate) fn journal_method(&self) -> PaymentMethod {
        if !self.is_first_posted_to(PostingAccount::Gateway) {
            let is_invoice = self.is_on_invoice() || self.is_first_posted_to(PostingAccount::Bank);
            return if is_invoice { PaymentMethod::Invoice } else { PaymentMethod::Credit };
        }
        if !self.is_paid_at_counter() {
            return PaymentMethod::Gateway;
        }
        let payments = self.recorded_till_payments();
        let took = |method| payments.iter().any(|payment| payment.method == method && payment.amount > 0);
        match (took(TillMethod::Cash), took(TillMethod::Card), self.payment_account()) {
            (true, true, _) => PaymentMethod::Split,
            (true, false, _) | (false, false, JournalAccount::Cash) => PaymentMethod::Cash,
            (false, true, _) | (false, false, JournalAccount::Terminal) => PaymentMethod::Card,
            (false, false, _) => PaymentMethod::Invoice,
        }
    }

    /// Returns the account for the order's `Gateway` postings, which also record the money that offices take.
    fn payment_account(&self) -> JournalAccount {
        let method = self.choice.method.as_str();
        if !self.is_paid_at_counter() {
            JournalAccount::Gateway
        } else if method == INVOICE_METHOD {
            // Below feature level 9, a sale has no seller, and an invoice was posted as paid.
            if self.sold_by().is_some() { JournalAccount::Resellers } else { JournalAccount::Receivable }
        } else if method == Tender::Card.method() {
            JournalAccount::Terminal
        } else {
            JournalAccount::Cash
        }
    }

    fn recorded_till_payments(&self) -> &[TillPayment] {
        self.purchase.as_ref().map_or(&[], |purchase| &purchase.till_payments)
    }

    fn is_first_posted_to(&self, account: PostingAccount) -> bool {
        self.capture_posting().is_some_and(|posting| posting.lines.iter().any(|line| line.0 == account))
    }

    /// Assigns the credit `retained` to the reversed lines, starting with those that are never refunded. Returns the
    /// rest.
    fn spread_retained(&self, position: &mut Balances, mut retained: i64) -> i64 {
        let is_ended = self.valid_tickets().next().is_none();
        let is_void =
            |index: usize| self.tickets.get(index).is_none_or(|ticket| ticket.status != TicketStatus::Valid);
        for rule in [LineRefund::Retained, LineRefund::ByPolicy, LineRefund::Refunded] {
            let is_reversed =
                |line: &&OrderLine| line.refund == rule && line.ticket().map_or(is_ended, is_void);
            let totals = tax_totals(self.lines().iter().filter(is_reversed));
            let part = retained.max(-gross(&totals));
            retained += position.spread(JournalAccount::CancellationFees, part, &totals) - part;
        }
        retained
    }
}

/// Returns the lines that turn the position `before` into `after`.
pub(crate) fn difference(before: &[JournalLine], after: Vec<JournalLine>) -> Vec<JournalLine> {
    let mut change = Balances(after);
    before.iter().for_each(|line| change.add_taxed(line.account, line.tax, -line.amount));
    change.into_lines()
}

/// At most one line for each account and tax rate.
struct Balances(Vec<JournalLine>);

impl Balances {
    fn add(&mut self, account: JournalAccount, amount: i64) {
        self.add_taxed(account, TaxClass::None, amount);
    }

    fn add_taxed(&mut self, account: JournalAccount, tax: TaxClass, amount: i64) {
        if amount == 0 {
            return;
        }
        match self.0.iter_mut().find(|line| line.account == account && line.tax == tax) {
            Some(line) => line.amount += amount,
            None => self.0.push(JournalLine { account, tax, amount }),
        }
    }

    fn add_revenue(&mut self, account: JournalAccount, rate: Option<Percent>, net: i64, tax: i64) {
        let class = rate.map_or(TaxClass::None, TaxClass::Rate);
        self.add_taxed(account, class, net);
        self.add_taxed(JournalAccount::Tax, class, tax);
    }

    /// Divides a gross amount among tax rates, and into net and tax, in the proportions of `totals`. Returns the rest,
    /// which is zero unless the totals are.
    fn spread(&mut self, account: JournalAccount, mut amount: i64, totals: &[TaxTotal]) -> i64 {
        let mut whole = gross(totals);
        for total in totals.iter().filter(|total| total.net + total.tax > 0) {
            let weight = total.net + total.tax;
            let part = share(amount, weight, whole);
            let tax = share(part, total.tax, weight);
            self.add_revenue(account, total.rate, part - tax, tax);
            (amount, whole) = (amount - part, whole - weight);
        }
        amount
    }

    fn into_lines(mut self) -> Vec<JournalLine> {
        self.0.retain(|line| line.amount != 0);
        self.0.sort_unstable_by_key(|line| (line.account, line.tax));
        self.0
    }
}

const fn revenue_account(kind: &LineKind) -> JournalAccount {
    match kind {
        LineKind::Ticket(_) => JournalAccount::Tickets,
        LineKind::TicketFee(_) | LineKind::OrderFee => JournalAccount::BookingFees,
        LineKind::AddOn { .. } => JournalAccount::AddOns,
        LineKind::Donation => JournalAccount::Donations,
    }
}

fn gross(totals: &[TaxTotal]) -> i64 {
    totals.iter().map(|total| total.net + total.tax).sum()
}

/// Returns `amount * part / whole`. Halves round away from zero, so that a reversal cancels its original.
fn share(amount: i64, part: i64, whole: i64) -> i64 {
    let (product, whole) = (i128::from(amount) * i128::from(part), i128::from(whole.max(1)));
    i64::try_from((product + product.signum() * (whole / 2)) / whole).unwrap_or(amount)
}
