//! Tiers by quantity and add-on stock. `Blind` takes 4.00 off, and `Early` 2.00. Each has two tickets.

use marquee_ledger::checkout::comps::CompRequest;
use marquee_ledger::checkout::input::{HoldOptions, Repricing};
use marquee_ledger::command::PaymentResult;
use marquee_ledger::pricing::{
    AddOn, GroupDiscount, Percent, PricingRefusal, QuantityLimits, Reduction, Tier, TierEnd,
};
use marquee_ledger::{Command, Request};

use super::*;

const PARKING: &str = "parking";

pub(super) fn tier_rules() -> SalesRules {
    let tier =
        |name: &str, ends, off| Tier { name: name.to_owned(), ends, reduction: Reduction::Amount(off) };
    let key = PARKING.to_owned();
    let name = "Parking".to_owned();
    SalesRules {
        tiers: vec![tier("Blind", TierEnd::NEVER, 400), tier("Early", TierEnd::BeforeStart(1), 200)],
        add_ons: vec![AddOn { key, name, amount: 100, tax_rate: None, max_per_order: 9 }],
        ..exchange_rules()
    }
}

pub(super) fn parking(quantity: u16) -> HoldOptions {
    HoldOptions { add_ons: vec![(PARKING.to_owned(), quantity)], ..HoldOptions::default() }
}

pub(super) fn parking_left(max: u16) -> Refusal {
    PricingRefusal::TooManyAddOns { key: PARKING.to_owned(), max }.into()
}

fn prices(held: &PlacedHold) -> Vec<i64> {
    held.places.iter().map(|seat| seat.price).collect()
}

impl Theater {
    pub(super) fn with_stock(mut self) -> Self {
        self.0.level = levels::QUANTITY_LIMITS;
        self.amend(terms_with(tier_rules()));
        self.limit(PERFORMANCE, Some(2));
        self
    }

    /// Returns the held and sold units of `Blind`, `Early` and parking.
    pub(super) fn counts(&self) -> [(u32, u32); 3] {
        let stock = self.0.read(|reader| reader.stock(PERFORMANCE)).unwrap().unwrap();
        [stock.tier("Blind"), stock.tier("Early"), stock.add_on(PARKING)]
            .map(|count| (count.held, count.sold))
    }

    fn limit(&mut self, performance: PerformanceId, quantity: Option<u32>) {
        let mut limits = QuantityLimits::default();
        limits.set_tier("Blind", quantity);
        limits.set_tier("Early", quantity);
        limits.set_add_on(PARKING, quantity);
        self.0.submit(None, &Command::LimitQuantities { performance, limits }).unwrap();
        self.0.audit();
    }

    fn try_hold(&mut self, command: Command) -> Result<PlacedHold, Refusal> {
        let Outcome::Held(held) = self.apply(command)? else { panic!("the command placed no hold") };
        Ok(held)
    }

    fn hold_with_parking(&mut self, seats: &[u32], quantity: u16) -> Result<PlacedHold, Refusal> {
        let options = parking(quantity).boxed();
        self.try_hold(Command::Hold(HoldRequest { options, ..fixture::hold_seats("ann", seats) }))
    }

    fn change_parking(&mut self, held: &PlacedHold, quantity: u16) -> Result<PlacedHold, Refusal> {
        let hold = held.hold;
        let secret = fixture::secret_for("ann");
        let options = parking(quantity);
        self.try_hold(Command::Reprice(Box::new(Repricing { hold, secret, concessions: None, options })))
    }

    fn order_as_ann(&mut self, held: &PlacedHold) -> OrderId {
        let secret = fixture::secret_for("ann");
        let buyer = fixture::guest_buyer("ann");
        let request = OrderRequest { hold: held.hold, secret, buyer, payment: fixture::sandbox_payment() };
        let outcome = self.apply(Command::PlaceOrder(request));
        let Ok(Outcome::Ordered { order, .. }) = outcome else { panic!("{outcome:?}") };
        order
    }

    pub(super) fn buy_with_parking(&mut self, seats: &[u32], quantity: u16) -> OrderId {
        let held = self.hold_with_parking(seats, quantity).unwrap();
        let order = self.order_as_ann(&held);
        assert_eq!(self.capture(order), OrderStatus::Booked);
        order
    }
}

#[test]
fn holds_in_one_entry_get_the_tiers_in_turn() {
    let mut theater = Theater::new().with_stock();
    theater.0.reopen();
    let requests = [0, 1, 2, 3, 4]
        .map(|seat| Request { key: None, command: Command::Hold(fixture::hold_seats("ann", &[seat])) });
    let totals = theater.0.apply_entry(&requests).into_iter().map(|answer| {
        let Ok(Outcome::Held(held)) = answer.result else { panic!("the hold was rejected") };
        held.total.amount
    });
    assert_eq!(totals.collect::<Vec<_>>(), [600, 600, 800, 800, 1_000]);
}

#[test]
fn a_hold_across_tiers_keeps_its_prices_until_it_is_paid() {
    let mut theater = Theater::new().with_stock();
    let held = theater.hold_with_parking(&[0, 1, 2, 3, 10], 1).unwrap();
    assert_eq!(prices(&held), [600, 800, 800, 1_000, 1_600]);
    assert_eq!(theater.hold_with_parking(&[4], 2), Err(parking_left(1)));
    theater.limit(PERFORMANCE, Some(0));
    assert_eq!(theater.change_parking(&held, 2), Err(parking_left(1)));
    assert_eq!(prices(&theater.change_parking(&held, 1).unwrap()), prices(&held));
    let order = theater.order_as_ann(&held);
    assert_eq!(theater.counts(), [(2, 0), (2, 0), (1, 0)]);
    assert_eq!((theater.capture(order), theater.order(order).total), (OrderStatus::Booked, 4_900));

    theater.cancel(order, &[1, 3], CancellingParty::Buyer);
    assert_eq!(theater.counts(), [(0, 2), (0, 1), (0, 1)]);
    theater.cancel(order, &[], CancellingParty::Seller);
    assert_eq!(theater.counts(), [(0, 0); 3]);
}

#[test]
fn a_late_payment_is_refunded_only_if_its_units_are_gone() {
    for (seats, quantity, status) in [
        (&[1][..], 1, OrderStatus::Booked),
        (&[1][..], 2, OrderStatus::Unfulfilled),
        (&[1, 2][..], 0, OrderStatus::Unfulfilled),
    ] {
        let mut theater = Theater::new().with_stock();
        let held = theater.hold_with_parking(&[0], 1).unwrap();
        let order = theater.order_as_ann(&held);
        let result = PaymentResult::Declined { code: String::new(), message: String::new() };
        theater.apply(Command::SettlePayment { order, result }).unwrap();
        assert_eq!(theater.counts(), [(1, 0), (0, 0), (1, 0)]);
        theater.0.now_ms += 3_600_000;
        theater.apply(Command::ExpireHolds { limit: 9 }).unwrap();
        assert_eq!(theater.counts(), [(0, 0); 3]);
        theater.hold_with_parking(seats, quantity).unwrap();
        assert_eq!(theater.capture(order), status);
    }
}

#[test]
fn a_dispute_that_is_won_late_restores_tickets_only_within_the_limits() {
    for (resold, valid) in [(1, 1), (2, 0)] {
        let mut theater = Theater::new().with_stock();
        let order = theater.buy_with_parking(&[0], 1);
        theater.report(order, 700, GatewayRefundState::DisputeLost);
        theater.buy_with_parking(&[1], resold);
        theater.report(order, 700, GatewayRefundState::DisputeWon);
        assert_eq!((theater.valid([order]), theater.counts()[2]), ([valid], (0, 2)));
    }
}

#[test]
fn a_later_limit_counts_earlier_sales_with_discounts_but_no_comps() {
    let group = GroupDiscount {
        name: "Pair".to_owned(),
        min_tickets: 2,
        percent: Percent(100_000),
        cheapest: 0,
        allows_partial_returns: true,
    };
    let mut theater =
        Theater::with_terms(terms_with(SalesRules { group_discounts: vec![group], ..tier_rules() }));
    theater.0.level = levels::QUANTITY_LIMITS;
    theater.buy_with_parking(&[0, 1], 3);
    theater.hold_with_parking(&[2], 1).unwrap();
    let HoldRequest { performance, selection, secret, .. } = fixture::hold_seats("critic", &[3]);
    let recipient = fixture::guest_buyer("critic");
    let reason = "Press".to_owned();
    let comps = CompRequest { performance, selection, secret, recipient, reason, by: AccountId(5) };
    theater.apply(Command::IssueComps(Box::new(comps))).unwrap();
    for _round in 0..2 {
        theater.limit(PERFORMANCE, None);
        assert_eq!(theater.0.read(|reader| reader.stock(PERFORMANCE)).unwrap(), None);
        theater.limit(PERFORMANCE, Some(4));
        assert_eq!(theater.counts(), [(1, 2), (0, 0), (1, 3)]);
    }
    assert_eq!(theater.hold_with_parking(&[4], 1), Err(parking_left(0)));
}

#[test]
fn counts_survive_reordering_renaming_and_new_prices() {
    let mut theater = Theater::new().with_stock();
    let held = theater.hold_with_parking(&[0, 1, 2], 0).unwrap();
    let mut rules = tier_rules();
    rules.tiers.reverse();
    rules.tiers[0].reduction = Reduction::Amount(100);
    rules.tiers[1].name = "First".to_owned();
    theater.amend(terms_with(rules));
    let order = theater.order_as_ann(&held);
    theater.capture(order);
    assert_eq!(prices(&theater.hold_with_parking(&[3, 4], 0).unwrap()), [900, 1_000]);
    theater.cancel(order, &[0], CancellingParty::Seller);
    assert_eq!(prices(&theater.hold_with_parking(&[5, 6], 0).unwrap()), [600, 1_000]);
}

#[test]
fn an_exchange_keeps_its_units_within_the_performance_and_needs_stock_elsewhere() {
    let mut theater = Theater::new().with_stock();
    let mut order = theater.buy_with_parking(&[0, 1], 2);
    for (seats, total) in [([2, 3], 1_400), ([10, 11], 3_400)] {
        order = theater.exchange(request(order, PERFORMANCE, &seats));
        assert_eq!((theater.order(order).total, theater.counts()), (total, [(0, 2), (0, 0), (0, 2)]));
    }
    let third = theater.open_third(terms_with(tier_rules()));
    theater.limit(third, Some(1));
    assert_eq!(theater.hold(request(order, third, &[10, 11])), Err(parking_left(1)));
    theater.limit(third, Some(2));
    theater.exchange(request(order, third, &[10, 11]));
    assert_eq!(theater.counts(), [(0, 0); 3]);
    let stock = theater.0.read(|reader| reader.stock(third)).unwrap().unwrap();
    assert_eq!((stock.tier("Blind").remaining, stock.add_on(PARKING).remaining), (Some(0), Some(0)));
}

#[test]
fn an_add_on_counts_until_the_last_ticket_of_its_purchase_ends() {
    let mut theater = Theater::new().with_stock();
    let order = theater.buy_with_parking(&[0, 1], 2);
    let reseated = theater.exchange(request_one(order, 0, PERFORMANCE, 2));
    theater.cancel(order, &[1], CancellingParty::Seller);
    assert_eq!(theater.hold_with_parking(&[4], 1), Err(parking_left(0)));
    theater.limit(PERFORMANCE, None);
    theater.limit(PERFORMANCE, Some(2));
    assert_eq!(theater.counts(), [(0, 1), (0, 0), (0, 2)]);
    theater.cancel(reseated, &[], CancellingParty::Seller);
    assert_eq!(theater.counts(), [(0, 0); 3]);
}

#[test]
fn an_exchange_refunds_another_orders_add_on_that_it_leaves_without_a_ticket() {
    for (level, refunds, sold) in
        [(levels::QUANTITY_LIMITS, [0, 0], 2), (levels::STRANDED_ADD_ONS, [160, 200], 0)]
    {
        // The buyer pays a difference and gets the policy's share. Staff waive the difference and refund all.
        for (waives_difference, refunded) in [false, true].into_iter().zip(refunds) {
            let mut theater = Theater::new().with_stock();
            theater.0.level = level;
            let mut terms = terms_with(tier_rules());
            terms.refund.share_basis_points = 8_000;
            theater.amend(terms);
            let order = theater.buy_with_parking(&[0, 1], 2);
            let reseated = theater.exchange(request_one(order, 0, PERFORMANCE, 2));
            theater.cancel(order, &[1], CancellingParty::Seller);
            let cost = theater.cost(order);
            let by = SUPPORT.filter(|_staff| waives_difference);
            let moved =
                theater.exchange(ExchangeRequest { by, waives_difference, ..request(reseated, LATER, &[0]) });
            assert_eq!(cost + theater.order(moved).amount_due() - theater.cost(order), refunded);
            assert_eq!((theater.valid([moved]), theater.counts()[2]), ([1], (0, sold)));
        }
    }
}

#[test]
fn an_add_on_moves_with_the_last_ticket_if_tickets_are_exchanged_one_by_one() {
    let mut theater = Theater::new().with_stock();
    theater.0.level = levels::STRANDED_ADD_ONS;
    let order = theater.buy_with_parking(&[0, 1], 2);
    let first = theater.exchange(request_one(order, 0, LATER, 0));
    assert_eq!((theater.order(first).extras(), theater.counts()[2]), (0, (0, 2)));
    let second = theater.exchange(request_one(order, 1, LATER, 1));
    assert_eq!((theater.order(second).extras(), theater.counts()[2]), (200, (0, 0)));
    assert_eq!(theater.sent([order, first, second]), [0; 3]);
}

#[test]
fn a_canceled_performance_refunds_an_add_on_whose_last_ticket_has_moved_away() {
    for (level, refunded) in [(levels::QUANTITY_LIMITS, 0), (levels::STRANDED_ADD_ONS, 200)] {
        let mut theater = Theater::new().with_stock();
        let order = theater.buy_with_parking(&[0, 1], 2);
        let reseated = theater.exchange(request_one(order, 0, PERFORMANCE, 2));
        theater.cancel(order, &[1], CancellingParty::Seller);
        let moved = theater.exchange(request(reseated, LATER, &[0]));
        theater.0.level = level;
        let cost = theater.cost(order);
        let performance = PERFORMANCE;
        theater.apply(Command::CancelPerformance { performance, reason: "Snow".to_owned() }).unwrap();
        theater.apply(Command::CancelOrders { performance, limit: 9 }).unwrap();
        assert_eq!((cost - theater.cost(order), theater.valid([moved])), (refunded, [1]));
    }
}

#[test]
fn a_late_win_needs_stock_for_an_add_on_that_outlived_its_tickets() {
    for (resold, valid) in [(1, 1), (2, 0)] {
        let mut theater = Theater::new().with_stock();
        let order = theater.buy_with_parking(&[0, 1], 1);
        let reseated = theater.exchange(request_one(order, 0, PERFORMANCE, 2));
        theater.cancel(order, &[1], CancellingParty::Seller);
        theater.report(order, 1_300, GatewayRefundState::DisputeLost);
        theater.buy_with_parking(&[4], resold);
        theater.report(order, 1_300, GatewayRefundState::DisputeWon);
        assert_eq!((theater.valid([reseated]), theater.counts()[2]), ([valid], (0, 2)));
    }
}

#[test]
fn a_branch_gets_no_limited_tier_or_add_on() {
    let theater = Theater::new().with_stock();
    let terms = theater.0.read(|reader| reader.branch_terms(PERFORMANCE, &terms_with(tier_rules())));
    assert_eq!(*terms.unwrap().rules(), exchange_rules());
}

#[test]
fn a_first_limit_counts_many_orders_in_batches() {
    let mut theater = Theater::with_terms(terms_with(tier_rules()));
    theater.0.level = levels::QUANTITY_LIMITS;
    // Unpaid orders fill the first batch. An audit after each would be slow.
    for _order in 0..200 {
        let hold = fixture::hold_seats("bob", &[0]);
        let buyer = fixture::guest_buyer("bob");
        theater.0.apply_command(Command::Buy { hold, buyer, payment: fixture::sandbox_payment() }).unwrap();
        theater.0.now_ms += 1_000_000;
        theater.0.apply_command(Command::ExpireHolds { limit: 9 }).unwrap();
    }
    let exchanged = theater.buy(&[0]);
    let canceled = theater.buy_with_parking(&[1, 2], 1);
    theater.limit(PERFORMANCE, Some(3));
    assert_eq!(theater.counts(), [(0, 0); 3]);
    assert_eq!(theater.hold_with_parking(&[4], 1), Err(parking_left(0)));
    theater.exchange(request(exchanged, PERFORMANCE, &[3]));
    theater.cancel(canceled, &[0], CancellingParty::Seller);
    for count in [2, 1, 0] {
        let batch =
            Command::CountTurnover { performance: PERFORMANCE, clock: UtcOffsets::default(), limit: 2 };
        assert_eq!(theater.apply(batch), Ok(Outcome::Treated { count }));
    }
    assert_eq!(theater.counts(), [(0, 2), (0, 0), (0, 1)]);
    assert_eq!(prices(&theater.hold_with_parking(&[4, 5], 2).unwrap()), [600, 800]);
}
