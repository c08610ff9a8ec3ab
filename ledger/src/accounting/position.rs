//! An order's accounting position.
//!
//! The journal stores differences between results of [`Order::position`]. A change to the result for an existing order
//! therefore needs a feature level and a correcting entry.

use std::collections::BTreeMap;

use super::{Channel, JournalAccount, JournalLine, PaymentMethod, TaxClass};
use crate::box_office::till::{INVOICE_METHOD, Tender};
use crate::money::currency::PostingAccount;
use crate::orders::history::Actor;
use crate::orders::order::{Order, TicketStatus};
use crate::orders::purchase::{TillMethod, TillPayment};
use crate::pricing::{LineKind, LineRefund, OrderLine, TaxTotal, tax_totals};

impl Order {
    /// Returns the order's balances by account and tax rate. They sum to zero, and none is zero.
    ///
    /// An amount retained from a cancellation keeps the tax of the canceled lines. Goodwill refunds and write-offs
    /// reduce the tax of the valid lines and the retained amounts in proportion.
    #[must_use]
    pub fn position(&self) -> Vec<JournalLine> {
        let mut position = Balances(Vec::new());
        if self.capture_posting().is_none() {
            return position.0;
        }
        let mut sales = 0;
        let mut retained = 0;
        let mut goodwill = 0;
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
            let class = line.tax_rate.map_or(TaxClass::None, TaxClass::Rate);
            position.add_revenue(revenue_account(&line.kind), class, -line.net, -line.tax);
            sales += line.amount();
        }
        let untaxed = if self.pricing.is_some() { TaxClass::None } else { TaxClass::NotRecorded };
        // No order line explains what is left.
        position.add_taxed(JournalAccount::Tickets, untaxed, sales);
        if retained != 0 || goodwill != 0 {
            let retained = self.retained_by_rate(-retained);
            for part in self.goodwill_by_rate(goodwill, &retained) {
                let class = part.rate.map_or(untaxed, TaxClass::Rate);
                position.add_revenue(JournalAccount::Goodwill, class, part.net, part.tax);
            }
            for part in retained {
                let class = part.rate.map_or(untaxed, TaxClass::Rate);
                position.add_revenue(JournalAccount::CancellationFees, class, -part.net, -part.tax);
            }
        }
        let fee = self.withheld_platform_fee();
        position.add(JournalAccount::PlatformFee, fee);
        position.add(JournalAccount::PlatformFeeWithheld, -fee);
        position.into_lines()
    }

    /// Returns the operator's fee on the order's payment, minus the part that refunds have returned.
    pub(crate) fn withheld_platform_fee(&self) -> i64 {
        let connected = self
            .choice
            .connected
            .as_ref()
            .filter(|_connected| self.is_first_posted_to(PostingAccount::Gateway));
        connected.map_or(0, |connected| connected.fee - self.refunded_platform_fee())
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
    pub(crate) fn payment_account(&self) -> JournalAccount {
        let method = self.choice.method.as_str();
        if self.is_imported() {
            JournalAccount::Resellers
        } else if !self.is_paid_at_counter() {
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

    /// Divides an amount retained from cancellations among the tax rates of the reversed lines, starting with those
    /// that are never refunded. Documents use the same result, so that their tax agrees with the journal.
    pub(crate) fn retained_by_rate(&self, amount: i64) -> Vec<TaxTotal> {
        let mut parts = Vec::new();
        let is_ended = self.valid_tickets().next().is_none();
        let is_void =
            |index: usize| self.tickets.get(index).is_none_or(|ticket| ticket.status != TicketStatus::Valid);
        for rule in [LineRefund::Retained, LineRefund::ByPolicy, LineRefund::Refunded] {
            let is_reversed =
                |line: &&OrderLine| line.refund == rule && line.ticket().map_or(is_ended, is_void);
            let totals = tax_totals(self.lines().iter().filter(is_reversed));
            let part = (amount - gross(&parts)).min(gross(&totals));
            parts.extend(divide(part, &totals));
        }
        with_untaxed_rest(amount, &parts)
    }

    /// Divides a goodwill amount among the tax rates of the valid lines and of `retained`, or of all lines if those are
    /// worth nothing. Refunding everything therefore leaves no tax at any rate.
    pub(crate) fn goodwill_by_rate(&self, amount: i64, retained: &[TaxTotal]) -> Vec<TaxTotal> {
        if amount == 0 {
            return Vec::new();
        }
        let billed = merge_rates(tax_totals(self.live_lines()).iter().chain(retained));
        let basis = if gross(&billed) > 0 { billed } else { tax_totals(self.lines()) };
        with_untaxed_rest(amount, &divide(amount, &basis))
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

    fn add_revenue(&mut self, account: JournalAccount, class: TaxClass, net: i64, tax: i64) {
        self.add_taxed(account, class, net);
        self.add_taxed(JournalAccount::Tax, class, tax);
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

/// Divides a gross amount among tax rates, and into net and tax, in the proportions of `totals`. The parts sum to the
/// amount unless the totals are zero.
fn divide(mut amount: i64, totals: &[TaxTotal]) -> Vec<TaxTotal> {
    let mut whole = gross(totals);
    let mut parts = Vec::new();
    for total in totals.iter().filter(|total| total.net + total.tax > 0) {
        let weight = total.net + total.tax;
        let part = share(amount, weight, whole);
        let tax = share(part, total.tax, weight);
        parts.push(TaxTotal { rate: total.rate, net: part - tax, tax });
        amount -= part;
        whole -= weight;
    }
    parts
}

/// Sums `parts` by rate, and adds an untaxed part if they do not reach `amount`.
fn with_untaxed_rest(amount: i64, parts: &[TaxTotal]) -> Vec<TaxTotal> {
    let rest = TaxTotal { rate: None, net: amount - gross(parts), tax: 0 };
    merge_rates(parts.iter().chain([&rest]))
}

/// Returns one total for each rate that has an amount.
fn merge_rates<'t>(parts: impl Iterator<Item = &'t TaxTotal>) -> Vec<TaxTotal> {
    let mut totals = BTreeMap::new();
    for part in parts.filter(|part| part.net != 0 || part.tax != 0) {
        let total = totals.entry(part.rate).or_insert(TaxTotal { rate: part.rate, net: 0, tax: 0 });
        total.net += part.net;
        total.tax += part.tax;
    }
    totals.into_values().collect()
}

fn gross(totals: &[TaxTotal]) -> i64 {
    totals.iter().map(|total| total.net + total.tax).sum()
}

/// Returns `amount * part / whole`. Halves round away from zero, so that a reversal cancels its original.
fn share(amount: i64, part: i64, whole: i64) -> i64 {
    let product = i128::from(amount) * i128::from(part);
    let whole = i128::from(whole.max(1));
    i64::try_from((product + product.signum() * (whole / 2)) / whole).unwrap_or(amount)
}
