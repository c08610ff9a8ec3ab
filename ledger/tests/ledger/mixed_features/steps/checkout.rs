//! Sales rules, promo codes, and the holds of buyers, exchanges and waitlist offers. They need feature level 12.

use std::collections::BTreeMap;
use std::sync::Arc;

use marquee_ledger::accounting::AccountingPeriod;
use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::checkout::comps::CompRequest;
use marquee_ledger::checkout::input::{Checkout, HoldOptions, Repricing};
use marquee_ledger::command::{HoldRequest, OrderRequest, PaymentChoice, Secret};
use marquee_ledger::exchanges::ExchangeRequest;
use marquee_ledger::orders::order::{OrderStatus, TicketStatus};
use marquee_ledger::pricing::promo_codes::{CodeUsage, PromoRefusal};
use marquee_ledger::pricing::{
    AddOn, Donation, Fee, FeeScope, GroupDiscount, LineKind, LineRefund, PayLater, Percent, PricingRefusal,
    Reduction, SalesRules, Tax, TaxRounding, Tier, TierEnd, tax_totals,
};
use marquee_ledger::waitlist::Party;
use marquee_ledger::{Command, HoldId, Order, Outcome, Refusal, VenueId};

use super::online::ORGANIZER;
use super::performances::locate;
use crate::fixture::{PERFORMANCE, START_MS, VENUE, guest_buyer, hold_seats, secret_for};
use crate::mixed_features::oracle::Invariant;
use crate::mixed_features::prices::Quote;
use crate::mixed_features::quotes::QuoteKey;
use crate::mixed_features::sale_prices::TicketType;
use crate::mixed_features::world::{Method, Purchase, World};

pub(crate) const VENUE_ID: VenueId = VenueId::from_parts(1, VENUE, 1);
pub(crate) const TIER_DISCOUNT: i64 = 111;

/// The part of the model that a rollback resets along with the ledger.
#[derive(Clone, Default)]
pub(crate) struct Shop {
    /// The holds that nobody has ordered. Some have expired.
    pub(crate) holds: Vec<OpenHold>,
    /// The latest price of each selection of seats.
    pub(crate) quotes: BTreeMap<QuoteKey, (Vec<TicketType>, Quote)>,
    /// The names of the parties that have no offer yet, in the order in which they joined.
    pub(super) waiting: Vec<(String, Party)>,
    pub(crate) offered: Vec<String>,
    pub(crate) periods: Vec<AccountingPeriod>,
    /// The periods that a guest seller has closed, oldest first.
    pub(crate) guest_periods: Vec<AccountingPeriod>,
    pub(crate) has_limited_tier: bool,
    /// The tickets that a limited tier had left before the last command.
    pub(crate) tier_room: Option<usize>,
    /// The uses that edits have added to the code `FEW`.
    pub(super) added_uses: usize,
    /// The counters of the codes after the last command.
    pub(super) code_usage: [CodeUsage; 3],
}

#[derive(Clone)]
pub(crate) struct OpenHold {
    pub(crate) id: HoldId,
    pub(crate) secret: Secret,
    pub(crate) seats: Vec<SeatIndex>,
    pub(super) is_offer: bool,
}

/// Returns rules with every kind of line, and amounts that do not divide evenly.
pub(crate) fn sales_rules(rng: &mut fastrand::Rng, may_offer_three_for_two: bool) -> Arc<SalesRules> {
    let mut fee = |scope, fixed, percent, tax_rate| Fee {
        name: "Service".to_owned(),
        scope,
        fixed,
        percent: Percent(percent),
        is_grossed_up: rng.bool(),
        tax_rate,
        refund: [LineRefund::ByPolicy, LineRefund::Refunded, LineRefund::Retained][rng.usize(..3)],
        is_online_only: rng.bool(),
    };
    let fees =
        vec![fee(FeeScope::Ticket, 33, 29_000, None), fee(FeeScope::Order, 119, 0, Some(Percent(190_000)))];
    let tier = Tier {
        name: "Tier".to_owned(),
        ends: TierEnd::At(START_MS + rng.u64(..40) * 60_000),
        reduction: Reduction::Amount(TIER_DISCOUNT),
    };
    let mut group = GroupDiscount {
        name: "Group".to_owned(),
        min_tickets: 2,
        percent: Percent(150_000),
        cheapest: rng.u16(..2),
        allows_partial_returns: rng.bool(),
    };
    if may_offer_three_for_two && rng.bool() {
        group.min_tickets = 3;
        group.percent = Percent::WHOLE;
        group.cheapest = 1;
    }
    let add_on = AddOn {
        key: "park".to_owned(),
        name: "Parking".to_owned(),
        amount: 251,
        tax_rate: None,
        max_per_order: 2,
    };
    Arc::new(SalesRules {
        tax: pick_tax(rng),
        fees,
        tiers: vec![tier],
        group_discounts: vec![group],
        add_ons: vec![add_on],
        donation: Some(Donation { name: "Roof".to_owned(), suggested: Vec::new() }),
        allows_exchange: true,
        pay_later: Some(PayLater { days: 7, max_tickets: 4, instructions: "IBAN DE00".to_owned() }),
        ..SalesRules::default()
    })
}

impl World {
    pub(super) fn pick_options(&mut self) -> Option<Box<HoldOptions>> {
        if !self.has_order_lines() || self.chance(35) {
            return None;
        }
        let promo_code = ["", "FEW", "FEW", "BUDGET", "ANY"][self.rng.usize(..5)].to_owned();
        let add_ons = Vec::from_iter(self.chance(40).then(|| ("park".to_owned(), self.rng.u16(1..=2))));
        HoldOptions { promo_code, add_ons, donation: if self.chance(30) { self.payable(177) } else { 0 } }
            .boxed()
    }

    pub(crate) fn hold_online(&mut self) -> Option<()> {
        let seats = self.pick_seats(false)?;
        let pass = self.enter_room();
        self.admit(pass);
        let hold = HoldRequest { options: self.pick_options(), ..self.next_hold(&seats) };
        self.place_hold(Command::Hold(hold).with_pass(Some(pass)), seats)
    }

    /// Changes the options of a hold, and sometimes turns its tickets into children's tickets.
    pub(crate) fn reprice_hold(&mut self) -> Option<()> {
        let OpenHold { id: hold, secret, seats, .. } = self.pick(self.shop.holds.clone())?;
        let concessions = self.chance(30).then(|| vec![1; seats.len()]);
        let options = *self.pick_options().unwrap_or_default();
        self.apply(Command::Reprice(Box::new(Repricing { hold, secret, concessions, options })))?;
        self.reached.insert("Repriced");
        Some(())
    }

    /// Holds other seats for one or all tickets of a purchase of any channel, as its buyer or as the seller.
    pub(crate) fn start_exchange(&mut self) -> Option<()> {
        let is_chain = self.chance(40);
        let index = self
            .pick_purchase(|purchase| purchase.has_valid_ticket() && is_chain && purchase.replaces.is_some())
            .or_else(|| self.pick_purchase(Purchase::has_valid_ticket))?;
        let order = self.purchases[index].id;
        let mut seats = self.pick_new_seats()?;
        let mut tickets: Vec<_> =
            self.purchases[index].valid_tickets().map(|own| order.ticket(own as u8)).collect();
        self.rng.shuffle(&mut tickets);
        tickets.truncate(seats.len());
        seats.truncate(tickets.len());
        let by = (!matches!(self.purchases[index].method, Method::Web | Method::Imported)
            || (!self.is_buyers_only && self.chance(40)))
        .then_some(ORGANIZER);
        let waives_difference = by.is_some() && self.chance(25);
        let pass = self.enter_room();
        self.admit(pass);
        let hold = self.next_hold(&seats);
        let request = ExchangeRequest { order, tickets, hold, pass: Some(pass), by, waives_difference };
        self.place_hold(Command::Exchange(Box::new(request)), seats)
    }

    pub(crate) fn check_out(&mut self) -> Option<()> {
        let index = self.pick((0..self.shop.holds.len()).collect())?;
        self.order_hold(index)
    }

    pub(crate) fn issue_comps(&mut self) -> Option<()> {
        let seats = self.pick_seats(false)?;
        let HoldRequest { performance, selection, secret, .. } = self.next_hold(&seats);
        let recipient = guest_buyer("critic");
        let reason = "Press".to_owned();
        let request = CompRequest { performance, selection, secret, recipient, reason, by: ORGANIZER };
        let Outcome::Ordered { order, .. } = self.apply(Command::IssueComps(Box::new(request)))? else {
            panic!("the comps have no order")
        };
        let index = self.add_purchase(order, Method::Comp, seats);
        self.check(self.purchases[index].total() == 0, Invariant::LinesAddUp, index);
        Some(())
    }

    pub(crate) fn change_tax(&mut self) -> Option<()> {
        let rules = SalesRules { tax: pick_tax(&mut self.rng), ..self.terms.rules().clone() };
        let terms = Terms { rules: Some(Arc::new(rules)), ..self.terms.clone() };
        self.apply(Command::AmendPerformance {
            performance: PERFORMANCE,
            terms: terms.clone(),
            keeps_kinds: true,
        })?;
        self.terms = terms;
        Some(())
    }

    /// Returns the purchase and those that completed exchanges link it to.
    pub(crate) fn linked(&self, index: usize) -> Vec<usize> {
        let chain = |purchase: &Purchase| match purchase.was_booked() {
            true => purchase.first_order,
            false => purchase.id,
        };
        let own = chain(&self.purchases[index]);
        (0..self.purchases.len()).filter(|other| chain(&self.purchases[*other]) == own).collect()
    }

    /// Returns the purchases of a chain of exchanges that tills took money for. A receipt does not say which of them a
    /// payout comes from.
    pub(crate) fn till_payers(&self, index: usize) -> Vec<usize> {
        let mut linked = self.linked(index);
        linked.retain(|other| self.purchases[*other].method.is_at_till());
        linked
    }

    /// Returns the purchases whose money the model counts together with this one's.
    pub(crate) fn money_pool(&self, index: usize) -> Vec<&Purchase> {
        let pool =
            if self.purchases[index].method.is_at_till() { self.till_payers(index) } else { vec![index] };
        pool.into_iter().map(|other| &self.purchases[other]).collect()
    }

    /// Checks the exchange of a purchase whose order has just changed.
    pub(crate) fn check_exchange(&mut self, index: usize, before: Option<&Order>) {
        let purchase = &self.purchases[index];
        let (Some(replacement), Some(order)) = (&purchase.replaces, &purchase.order) else { return };
        let old = self.ledger.read(|reader| reader.order(replacement.order)).unwrap().unwrap();
        let is_booked = purchase.was_booked();
        let is_new = before.is_none_or(|before| before.tickets[0].status == TicketStatus::Pending);
        let is_right = replacement.indices().into_iter().all(|ticket| {
            let is_swapped = old.exchanged_for(ticket) == Some(order.id);
            is_swapped == is_booked && !(is_booked && old.tickets[ticket].status == TicketStatus::Valid)
        }) && (!(is_booked && is_new)
            || purchase.valid_tickets().count() == replacement.tickets.len());
        let states = [
            (is_booked && purchase.due() > 0, "ExchangeWithPayment"),
            (is_booked && replacement.refund > 0, "ExchangeWithRefund"),
            (is_booked && old.id != purchase.first_order, "ExchangeChain"),
            (is_booked && old.is_paid_at_counter(), "ExchangeOfTillSale"),
            (order.status == OrderStatus::Unfulfilled, "ExchangeRefundedAtCapture"),
        ];
        self.reached.extend(states.into_iter().filter_map(|(is_reached, name)| is_reached.then_some(name)));
        self.check(is_right, Invariant::OldOrNewTicketsAreValid, index);
    }

    pub(super) fn next_hold(&self, seats: &[SeatIndex]) -> HoldRequest {
        let name = format!("h{}", self.ledger.index);
        let (performance, seats) = locate(seats);
        HoldRequest { performance, secret: secret_for("hold"), ..hold_seats(&name, &seats) }
    }

    /// Places a hold, and often orders it at once.
    pub(super) fn place_hold(&mut self, command: Command, seats: Vec<SeatIndex>) -> Option<()> {
        let is_limited = matches!(&command, Command::WithPass { hold, .. } if hold.options.iter().any(|options| options.promo_code == "FEW"));
        let result = self.try_apply(command);
        if result == Err(PromoRefusal::UsedUp(0).into()) {
            self.reached.insert("CodeUsedUp");
            let has_use = is_limited && self.has_transactions() && !self.is_code_used_up();
            self.require(!has_use, Invariant::CodeKeepsItsLimit, &result);
        }
        let Outcome::Held(held) = result.ok()? else { panic!("{}", self.trace()) };
        self.shop.holds.push(OpenHold { id: held.hold, secret: secret_for("hold"), seats, is_offer: false });
        self.chance(60).then(|| self.order_hold(self.shop.holds.len() - 1))?
    }

    /// Orders a hold for the total that its checkout page shows. A buyer whose order is rejected gives the hold up,
    /// unless repricing helps.
    fn order_hold(&mut self, index: usize) -> Option<()> {
        let OpenHold { id, secret, seats, is_offer } = self.shop.holds.swap_remove(index);
        let hold = self.ledger.read(|reader| reader.hold(id)).unwrap()?;
        let checkout = Checkout { expected_total: Some(hold.total()), ..Checkout::default() };
        let payment = PaymentChoice { checkout: Some(Box::new(checkout)), ..self.next_payment() };
        let request = OrderRequest { hold: id, secret, buyer: guest_buyer("web"), payment: payment.clone() };
        let order = match self.try_apply(Command::PlaceOrder(request)) {
            Ok(Outcome::Ordered { order, .. }) => order,
            Ok(outcome) => panic!("unexpected outcome {outcome:?}"),
            Err(refusal) => {
                if refusal == PricingRefusal::TaxChanged.into() && hold.exchange.is_none() {
                    self.reached.insert("TaxChangedDuringHold");
                    let repricing =
                        Repricing { hold: id, secret, concessions: None, options: HoldOptions::default() };
                    self.apply(Command::Reprice(Box::new(repricing))).unwrap();
                    self.shop.holds.push(OpenHold { id, secret, seats, is_offer });
                } else if self.apply(Command::ReleaseHold { hold: id, secret }).is_none() {
                    self.shop.holds.push(OpenHold { id, secret, seats, is_offer });
                }
                self.reached
                    .extend(matches!(refusal, Refusal::Exchange(_)).then_some("ExchangeRejectedAtCheckout"));
                return None;
            }
        };
        self.reached.extend(is_offer.then_some("OfferOrdered"));
        self.pay_online(order, seats, &payment);
        let index = self.index_of(order);
        self.check(self.purchases[index].total() == hold.total(), Invariant::LinesAddUp, index);
        self.check_tax(index);
        Some(())
    }

    /// Checks that a new order's tickets have the current tax rate, and that its tax is rounded as configured.
    fn check_tax(&mut self, index: usize) {
        let purchase = &self.purchases[index];
        let tax = self.terms_of(purchase.performance()).rules().tax;
        let mut tickets = purchase.lines.iter().filter(|line| matches!(line.kind, LineKind::Ticket(_)));
        let mut is_right = tickets.all(|line| line.tax_rate == tax.map(|tax| tax.rate));
        let is_rounded = |rate: Option<Percent>, net: i64, tax: i64| {
            let whole = 1_000_000 + i64::from(rate.unwrap_or_default().0);
            2 * ((net + tax) * 1_000_000 - net * whole).abs() <= whole
        };
        // Below feature level 15, an exchange combines lines that were rounded in different orders.
        let priced_at_ms = purchase
            .order
            .as_ref()
            .and_then(|order| order.pricing.as_ref())
            .map(|pricing| pricing.priced_at_ms);
        let is_current = self.has_transactions() && priced_at_ms >= Some(self.upgraded_at_ms);
        if let Some(tax) = tax.filter(|_tax| purchase.replaces.is_none() || is_current) {
            self.reached.insert(if tax.is_included { "TaxIncluded" } else { "TaxExcluded" });
            is_right &= match tax.rounding {
                TaxRounding::Line => {
                    self.reached.insert("TaxRoundedPerLine");
                    purchase.lines.iter().all(|line| is_rounded(line.tax_rate, line.net, line.tax))
                }
                TaxRounding::Total => {
                    self.reached.insert("TaxRoundedPerOrder");
                    tax_totals(&purchase.lines).iter().all(|sum| is_rounded(sum.rate, sum.net, sum.tax))
                }
            };
        }
        self.check(is_right, Invariant::LinesAddUp, index);
    }
}

pub(super) fn pick_tax(rng: &mut fastrand::Rng) -> Option<Tax> {
    let rate = [0, 70_000, 88_750, 190_000].get(rng.usize(..5)).copied().map(Percent)?;
    let rounding = if rng.bool() { TaxRounding::Line } else { TaxRounding::Total };
    Some(Tax { rate, is_included: rng.bool(), rounding })
}
