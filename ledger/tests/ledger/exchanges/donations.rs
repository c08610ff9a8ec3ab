//! A donation of 300.00 in exchanges and cancellations, and in the figures of its performance.

use marquee_ledger::Command;
use marquee_ledger::checkout::input::HoldOptions;
use marquee_ledger::pricing::Donation;
use marquee_ledger::refunds::command::RefundCommand;
use marquee_schema::Level;

use super::*;

const GIFT: i64 = 30_000;
const RELEASED: Level = Level(21);

/// Returns an order with one ticket for 10.00 and the donation.
pub(super) fn order_with_donation(level: Level) -> (Theater, OrderId) {
    let donation = Some(Donation { name: "Roof".to_owned(), suggested: Vec::new() });
    let mut theater = Theater::with_terms(terms_with(SalesRules { donation, ..exchange_rules() }));
    theater.0.level = level;
    let order = theater.buy_with_donation(0);
    (theater, order)
}

impl Theater {
    pub(super) fn buy_with_donation(&mut self, seat: u32) -> OrderId {
        let options = Some(HoldOptions { donation: GIFT, ..HoldOptions::default() }.into());
        let hold = HoldRequest { options, ..fixture::hold_seats("ann", &[seat]) };
        let buy =
            Command::Buy { hold, buyer: fixture::guest_buyer("ann"), payment: fixture::sandbox_payment() };
        let Ok(Outcome::Ordered { order, .. }) = self.apply(buy) else { panic!("the purchase failed") };
        self.capture(order);
        order
    }

    /// Returns the order and the amount of each journal row that changes a donation.
    fn donations(&self) -> Vec<(OrderId, i64)> {
        let rows = (1..).map_while(|number| self.0.read(|reader| reader.journal_row(VENUE, number)).ok());
        rows.filter_map(|row| Some((row.order()?.id, row.donation_change()?.amount))).collect()
    }

    fn revenue_by_performance(&self) -> [i64; 2] {
        [PERFORMANCE, LATER].map(|id| {
            let totals = self.0.read(|reader| reader.sales_totals(id)).unwrap().unwrap();
            totals.sales.values().map(|sales| sales.sums.net).sum()
        })
    }

    fn previewed_refunds(&self, performances: &[PerformanceId]) -> Vec<i64> {
        let level = self.0.level;
        let now_ms = self.0.now_ms;
        let refunds = self.0.read(|reader| reader.preview_performance_refunds(performances, level, now_ms));
        refunds.unwrap().iter().map(|amounts| amounts.values().sum()).collect()
    }
}

#[test]
fn a_donation_stays_with_its_order_and_is_refunded_with_the_last_ticket() {
    for party in [CancellingParty::Buyer, CancellingParty::Seller] {
        let (mut theater, first) = order_with_donation(levels::DONATIONS);
        let second = theater.exchange(request(first, PERFORMANCE, &[1]));
        let third = theater.exchange(request(second, LATER, &[0]));
        assert_eq!((theater.order(third).total, theater.order(third).amount_due()), (3_000, 2_000));
        assert_eq!(theater.donations(), [(first, GIFT)]);
        assert_eq!(theater.revenue_by_performance(), [0, 3_000 + GIFT]);
        assert_eq!(theater.previewed_refunds(&[PERFORMANCE, LATER]), [0, 3_000 + GIFT]);

        theater.cancel(third, &[], party);
        assert_eq!(theater.donations(), [(first, GIFT), (first, -GIFT)]);
        if party == CancellingParty::Seller {
            assert_eq!(theater.sent([first, third]), [1_000 + GIFT, 2_000]);
            assert_eq!(theater.revenue_by_performance(), [0, 0]);
        }
    }
}

#[test]
fn staff_refund_a_donation_on_its_order_after_an_exchange() {
    let (mut theater, order) = order_with_donation(levels::DONATIONS);
    let new = theater.exchange(request(order, LATER, &[0]));
    for amount in [Some(5_000), None] {
        let command =
            RefundCommand::Lines { order, lines: vec![1], amount, reason: String::new(), by: SUPPORT };
        theater.0.submit(None, &Command::Refund(Box::new(command))).unwrap();
        theater.0.audit();
    }
    assert_eq!(theater.donations(), [(order, GIFT), (order, -5_000), (order, -25_000)]);
    assert_eq!(theater.sent([order, new]), [GIFT, 0]);
    assert_eq!(theater.revenue_by_performance(), [0, 3_000]);
}

#[test]
fn an_exchange_that_was_quoted_before_the_upgrade_still_moves_the_donation() {
    // The upgrade ends after the quote, after the order, or not at all.
    for levels in [[levels::DONATIONS; 2], [RELEASED, levels::DONATIONS], [RELEASED; 2]] {
        let (mut theater, old) = order_with_donation(RELEASED);
        let held = theater.hold(request(old, LATER, &[0])).unwrap();
        theater.0.level = levels[0];
        let new = theater.place(&held, fixture::sandbox_payment()).unwrap();
        theater.0.level = levels[1];
        assert_eq!(theater.capture(new), OrderStatus::Booked);
        assert_eq!(theater.donations(), [(old, GIFT), (old, -GIFT), (new, GIFT)]);
        assert_eq!(theater.sent([old, new]), [0, 0]);
    }
}
