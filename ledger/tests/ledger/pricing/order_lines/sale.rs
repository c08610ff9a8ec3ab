//! A builder for sales, which are priced directly or bought in a ledger.

use marquee_ledger::catalog::terms::{Price, Terms};
use marquee_ledger::checkout::input::HoldOptions;
use marquee_ledger::command::{CancellingParty, HoldRequest, PricedSeat, SeatOrArea, Selection};
use marquee_ledger::pricing::{
    AddOn, Basket, CodeDiscount, Donation, Fee, FeeScope, GroupDiscount, LineRefund, Percent, Pricing,
    PricingRefusal, Reduction, SaleKind, SalesRules, Tax, TaxRounding, Tier, TierEnd,
};
use marquee_ledger::{Command, Currency, OrderId, Outcome, Refusal, levels};
use marquee_schema::Level;

use crate::fixture::{self, HALL, PERFORMANCE, TestLedger};

/// One ticket for each price, with the rules and the buyer's choices. Each price has its own concession.
pub(crate) struct Sale {
    currency: Currency,
    prices: Vec<i64>,
    pub(crate) rules: SalesRules,
    code: Option<CodeDiscount>,
    options: HoldOptions,
    kind: SaleKind,
    at_ms: u64,
}

pub(crate) fn sale(currency: &str, prices: &[i64]) -> Sale {
    Sale {
        currency: currency.parse().unwrap(),
        prices: prices.to_vec(),
        rules: SalesRules::default(),
        code: None,
        options: HoldOptions::default(),
        kind: SaleKind::Online,
        at_ms: 0,
    }
}

pub(crate) fn off(percent: &str) -> Reduction {
    Reduction::Percent(percent.parse().unwrap())
}

/// Cancels tickets and returns the refund.
pub(crate) fn cancel(
    stage: &mut TestLedger,
    order: OrderId,
    tickets: &[u8],
    ground: CancellingParty,
) -> Result<i64, Refusal> {
    let tickets = tickets.iter().map(|index| order.ticket(*index)).collect();
    let outcome = stage.apply_command(Command::CancelTickets {
        order,
        tickets,
        ground,
        reason: String::new(),
        by: None,
    })?;
    let Outcome::Refunding { amount, .. } = outcome else { panic!("{outcome:?}") };
    Ok(amount.amount)
}

impl Sale {
    pub(crate) fn tax_included(mut self, rate: &str) -> Self {
        self.rules.tax =
            Some(Tax { rate: rate.parse().unwrap(), is_included: true, rounding: TaxRounding::Line });
        self
    }

    pub(crate) fn tax_added(mut self, rate: &str) -> Self {
        self.rules.tax =
            Some(Tax { rate: rate.parse().unwrap(), is_included: false, rounding: TaxRounding::Line });
        self
    }

    pub(crate) fn rounded_on_total(mut self) -> Self {
        self.rules.tax.as_mut().unwrap().rounding = TaxRounding::Total;
        self
    }

    pub(crate) fn code(mut self, reduction: Reduction) -> Self {
        self.code = Some(CodeDiscount {
            code: "CODE".to_owned(),
            reduction: Some(reduction),
            ..CodeDiscount::default()
        });
        self
    }

    pub(crate) fn waiving_fees(mut self) -> Self {
        self.code.as_mut().unwrap().waives_fees = true;
        self
    }

    pub(crate) fn group(mut self, min_tickets: u16, percent: &str, cheapest: u16) -> Self {
        let name = "Group".to_owned();
        let percent = percent.parse().unwrap();
        self.rules.group_discounts.push(GroupDiscount {
            name,
            min_tickets,
            percent,
            cheapest,
            allows_partial_returns: true,
        });
        self
    }

    pub(crate) fn tier(mut self, ends_ms: u64, reduction: Reduction) -> Self {
        self.rules.tiers.push(Tier { name: "Early".to_owned(), ends: TierEnd::At(ends_ms), reduction });
        self
    }

    pub(crate) fn at(self, at_ms: u64) -> Self {
        Self { at_ms, ..self }
    }

    pub(crate) fn kind(self, kind: SaleKind) -> Self {
        Self { kind, ..self }
    }

    /// Adds a fee. The next four methods change the fee that was added last.
    pub(crate) fn fee(mut self, scope: FeeScope, fixed: i64, percent: &str) -> Self {
        self.rules.fees.push(Fee {
            name: "Fee".to_owned(),
            scope,
            fixed,
            percent: percent.parse().unwrap(),
            is_grossed_up: false,
            tax_rate: None,
            refund: LineRefund::ByPolicy,
            is_online_only: false,
        });
        self
    }

    pub(crate) fn grossed_up(self) -> Self {
        self.change_fee(|fee| fee.is_grossed_up = true)
    }

    pub(crate) fn fee_tax(self, rate: &str) -> Self {
        self.change_fee(|fee| fee.tax_rate = Some(rate.parse::<Percent>().unwrap()))
    }

    pub(crate) fn online_only(self) -> Self {
        self.change_fee(|fee| fee.is_online_only = true)
    }

    pub(crate) fn refund(self, refund: LineRefund) -> Self {
        self.change_fee(|fee| fee.refund = refund)
    }

    pub(crate) fn add_on(mut self, amount: i64, quantity: u16) -> Self {
        let key = "program".to_owned();
        let name = "Program".to_owned();
        self.options.add_ons.push((key.clone(), quantity));
        self.rules.add_ons.push(AddOn { key, name, amount, tax_rate: None, max_per_order: 1_000 });
        self
    }

    pub(crate) fn donation(mut self, amount: i64) -> Self {
        self.rules.donation = Some(Donation { name: "Roof".to_owned(), suggested: Vec::new() });
        self.options.donation = amount;
        self
    }

    /// Returns the tickets' all-in prices and the lines.
    pub(crate) fn price(&self) -> Result<(Vec<i64>, Pricing), PricingRefusal> {
        self.price_at(levels::TRANSACTIONS)
    }

    pub(crate) fn price_at(&self, level: Level) -> Result<(Vec<i64>, Pricing), PricingRefusal> {
        let seat = |price: &i64| PricedSeat {
            place: SeatOrArea::Area(0),
            category: 0,
            concession: 0,
            price: *price,
        };
        let mut seats: Vec<_> = self.prices.iter().map(seat).collect();
        let basket = Basket {
            at_ms: self.at_ms,
            kind: self.kind,
            code: self.code.as_ref(),
            add_ons: &self.options.add_ons,
            donation: self.options.donation,
        };
        let pricing = self.terms(100).price_list().price_at_level(level, &mut seats, &basket)?;
        Ok((seats.iter().map(|seat| seat.price).collect(), pricing))
    }

    pub(crate) fn terms(&self, refund_percent: u16) -> Terms {
        let prices = (0..=u8::MAX).zip(&self.prices);
        let mut terms = Terms {
            currency: self.currency,
            concessions: (0..self.prices.len()).map(|index| format!("type-{index}")).collect(),
            prices: prices
                .map(|(concession, amount)| Price { category: 0, concession, amount: *amount })
                .collect(),
            rules: Some(self.rules.clone().into()),
            ..fixture::default_terms()
        };
        terms.refund.share_basis_points = refund_percent * 100;
        terms
    }

    /// Returns a ledger in which the performance is on sale.
    pub(crate) fn open(&self, refund_percent: u16) -> TestLedger {
        let mut stage = TestLedger::new();
        stage.level = levels::ORDER_LINES;
        let layout = fixture::parse_layout("..........");
        let terms = self.terms(refund_percent);
        stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
        stage.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
        stage
    }

    pub(crate) fn hold_request(&self) -> HoldRequest {
        let seats = (0..self.prices.len() as u8).map(|index| (index.into(), index)).collect();
        HoldRequest {
            options: self.options.clone().boxed(),
            ..fixture::hold_request("ann", Selection::Seats(seats))
        }
    }

    /// Buys and pays for the tickets.
    pub(crate) fn buy(&self, stage: &mut TestLedger) -> OrderId {
        let buyer = fixture::guest_buyer("ann");
        let payment = fixture::sandbox_payment();
        let bought = stage.apply_command(Command::Buy { hold: self.hold_request(), buyer, payment }).unwrap();
        let Outcome::Ordered { order, total, .. } = bought else { panic!("{bought:?}") };
        stage.apply_command(fixture::capture_command(order, total.amount)).unwrap();
        order
    }

    fn change_fee(mut self, change: impl FnOnce(&mut Fee)) -> Self {
        change(self.rules.fees.last_mut().unwrap());
        self
    }
}
