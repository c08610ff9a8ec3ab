//! Sequences in which baskets compete for a few seats while payments fail or come late, and performances are canceled.
//!
//! The model predicts every seat and amount, and reads only ids from the ledger.

use std::collections::BTreeSet;

use marquee_ledger::basket::{BasketRefusal, PlacedBasket};
use marquee_ledger::order::{GatewayRefundState, RefundId};
use marquee_ledger::{Command, ExtendedRefusal, HoldId, Order, OrderId, Refusal};

use super::coverage::Seeds;
use super::{SEARCH_SEQUENCES_MAX, selected_seeds};
use crate::baskets::{MINUTE_MS, PRICES, Shop, basket, by_transfer, performance, seat_request};
use crate::fixture::guest_buyer;

const STEPS: usize = 50;
const SEATS: u32 = 5;

type Action = fn(&mut Model) -> Option<()>;

const ACTIONS: &[(usize, Action)] = &[
    (10, Model::fill),
    (14, Model::order),
    (9, Model::pay),
    (3, Model::abandon_payment),
    (3, Model::expire),
    (6, Model::cancel_ticket),
    (4, Model::change_seat),
    (1, Model::cancel_performance),
    (2, Model::charge_back),
    (1, Model::move_venue),
];

struct Model {
    shop: Shop,
    rng: fastrand::Rng,
    baskets: Vec<Basket>,
    canceled: BTreeSet<usize>,
    epoch: u64,
    reached: BTreeSet<&'static str>,
}

#[derive(Debug, Default)]
struct Basket {
    lines: Vec<Line>,
    placed: Option<PlacedBasket>,
    is_transfer: bool,
    is_paid: bool,
}

#[derive(Debug, Clone, Copy)]
struct Line {
    performance: usize,
    seat: u32,
    hold: HoldId,
    order: Option<OrderId>,
    /// Whether the seat is held, or booked once the basket is paid.
    has_seat: bool,
}

#[test]
fn random_sequences_book_each_basket_completely_or_refund_it() {
    let goals = [
        "LineLost",
        "Free",
        "Declined",
        "Withdrawn",
        "Booked",
        "BookedLate",
        "Refunded",
        "TransferBookedLate",
        "TransferRefunded",
        "CanceledDuringPayment",
        "Exchanged",
        "ChargedBack",
        "Moved",
    ];
    let actions: Vec<Action> =
        ACTIONS.iter().flat_map(|(weight, action)| std::iter::repeat_n(*action, *weight)).collect();
    let seeds = Seeds { selected: selected_seeds(), known: &[], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&goals, |seed| {
        let mut model = Model {
            shop: Shop::new(),
            rng: fastrand::Rng::with_seed(seed),
            baskets: Vec::new(),
            canceled: BTreeSet::new(),
            epoch: 0,
            reached: BTreeSet::new(),
        };
        for _step in 0..STEPS {
            let action = actions[model.rng.usize(..actions.len())];
            if action(&mut model).is_some() {
                model.check();
            }
            if model.rng.u8(..8) == 0 {
                model.shop.0.reopen();
            }
        }
        model.reached
    });
}

impl Basket {
    fn awaits_payment(&self) -> bool {
        self.placed.is_some() && !self.is_paid
    }

    fn has_tickets(&self) -> bool {
        self.is_paid && self.lines.iter().any(|line| line.has_seat)
    }

    fn set_seats(&mut self, has_seat: bool) {
        self.lines.iter_mut().for_each(|line| line.has_seat = has_seat);
    }

    /// Returns the price of the remaining seats. The order fee stays while there is one.
    fn worth(&self) -> i64 {
        let tickets: i64 = self.lines.iter().map(|line| PRICES[line.performance]).sum();
        let fee =
            self.lines.iter().map(|line| [100, tickets / 10, 0, 0][line.performance]).max().unwrap_or(0);
        let kept: Vec<i64> =
            self.lines.iter().filter(|line| line.has_seat).map(|line| PRICES[line.performance]).collect();
        if kept.is_empty() { 0 } else { kept.iter().sum::<i64>() + fee }
    }
}

impl Model {
    fn fill(&mut self) -> Option<()> {
        let mut performances: Vec<usize> = (0..PRICES.len()).collect();
        self.rng.shuffle(&mut performances);
        performances.truncate(self.rng.usize(1..=PRICES.len()));
        let mut lines = Vec::new();
        for performance in performances {
            let seat = self.rng.u32(..SEATS);
            let held = self.shop.hold(seat_request(performance, seat));
            assert_eq!(held.is_ok(), self.is_free(performance, seat), "{held:?}");
            lines.extend(held.ok().map(|hold| Line { performance, seat, hold, order: None, has_seat: true }));
        }
        let holds: Vec<HoldId> = lines.iter().map(|line| line.hold).collect();
        assert_eq!(self.shop.join(&holds, false).is_err(), holds.is_empty());
        self.baskets.push(Basket { lines, ..Basket::default() });
        Some(())
    }

    fn order(&mut self) -> Option<()> {
        let index = self.pick(|open| open.placed.is_none() && !open.lines.is_empty())?;
        let open = &mut self.baskets[index];
        let mut request = basket(&open.lines.iter().map(|line| line.hold).collect::<Vec<_>>());
        request.buyer = guest_buyer(&format!("buyer{index}"));
        let is_transfer = self.rng.u8(..3) == 0;
        let result = self.shop.place(if is_transfer { by_transfer(request) } else { request });
        if let Some(lost) = open.lines.iter().find(|line| !line.has_seat) {
            let refusal = BasketRefusal::Hold { hold: lost.hold, refusal: Refusal::UnknownHold };
            assert_eq!(result, Err(ExtendedRefusal::Basket(refusal)));
            open.lines.retain(|line| line.has_seat);
            return self.reach("LineLost");
        }
        let placed = result.unwrap();
        assert_eq!(placed.total.amount, open.worth(), "{open:?}");
        open.lines.iter_mut().zip(&placed.orders).for_each(|(line, order)| line.order = Some(*order));
        open.placed = Some(placed);
        open.is_transfer = is_transfer;
        open.is_paid = open.worth() == 0;
        self.reached.extend(open.is_paid.then_some("Free"));
        Some(())
    }

    fn pay(&mut self) -> Option<()> {
        let index = self.pick(Basket::awaits_payment)?;
        let lines = &self.baskets[index].lines;
        let is_late = lines.iter().any(|line| !line.has_seat);
        let is_bookable = lines.iter().all(|line| line.has_seat || self.is_free(line.performance, line.seat));
        let paid = &mut self.baskets[index];
        let placed = paid.placed.as_ref()?;
        if paid.is_transfer {
            self.shop.record_transfer(placed.orders[self.rng.usize(..placed.orders.len())], None);
        } else {
            // Gateways report a capture more than once.
            self.shop.capture(placed);
            self.shop.capture(placed);
        }
        paid.is_paid = true;
        paid.set_seats(is_bookable);
        let state = match (is_late, is_bookable, paid.is_transfer) {
            (false, _, _) => "Booked",
            (true, true, false) => "BookedLate",
            (true, true, true) => "TransferBookedLate",
            (true, false, false) => "Refunded",
            (true, false, true) => "TransferRefunded",
        };
        self.reach(state)
    }

    /// Declines a card, which keeps the seats, or withdraws a bank transfer, which frees them.
    fn abandon_payment(&mut self) -> Option<()> {
        let index = self.pick(Basket::awaits_payment)?;
        let unpaid = &mut self.baskets[index];
        if unpaid.is_transfer {
            assert_eq!(self.shop.cancel(unpaid.lines.last().filter(|line| line.has_seat)?.order?), 0);
            unpaid.set_seats(false);
            return self.reach("Withdrawn");
        }
        self.shop.decline(unpaid.placed.take()?.first_order);
        self.reach("Declined")
    }

    fn expire(&mut self) -> Option<()> {
        self.shop.wait(30 * MINUTE_MS);
        for expired in self.baskets.iter_mut().filter(|open| !open.is_paid && !open.is_transfer) {
            expired.set_seats(false);
        }
        Some(())
    }

    fn cancel_ticket(&mut self) -> Option<()> {
        let (index, line) = self.pick_ticket()?;
        let paid = &mut self.baskets[index];
        let before = paid.worth();
        paid.lines[line].has_seat = false;
        assert_eq!(self.shop.cancel(paid.lines[line].order?), before - paid.worth(), "{paid:?}");
        Some(())
    }

    fn change_seat(&mut self) -> Option<()> {
        let (index, line) = self.pick_ticket()?;
        let old = self.baskets[index].lines[line];
        let seat = (0..SEATS).find(|seat| self.is_free(old.performance, *seat))?;
        let order = Some(self.shop.exchange(old.order?, seat_request(old.performance, seat)));
        self.baskets[index].lines[line] = Line { seat, order, ..old };
        self.reach("Exchanged")
    }

    fn cancel_performance(&mut self) -> Option<()> {
        let canceled = self.rng.usize(..PRICES.len());
        self.canceled.insert(canceled);
        self.shop.cancel_performance(canceled);
        for affected in &mut self.baskets {
            let Some(line) = affected.lines.iter_mut().find(|line| line.performance == canceled) else {
                continue;
            };
            line.has_seat = false;
            if affected.awaits_payment() {
                self.reached.insert("CanceledDuringPayment");
                if affected.is_transfer {
                    affected.set_seats(false);
                }
            }
        }
        Some(())
    }

    /// Pays the pending refunds, and then loses a dispute over the rest of the payment.
    fn charge_back(&mut self) -> Option<()> {
        let index = self.pick(|paid| paid.has_tickets() && !paid.is_transfer && paid.worth() > 0)?;
        let paid = &mut self.baskets[index];
        let order = paid.placed.as_ref()?.first_order;
        for refund in (0..=u16::MAX).take(self.shop.order(order).refunds.len()).map(RefundId) {
            self.shop.apply(Command::SettleRefund { order, refund, result: Ok(()) }).unwrap();
        }
        self.shop.report(order, paid.worth(), GatewayRefundState::DisputeLost);
        paid.set_seats(false);
        self.reach("ChargedBack")
    }

    fn move_venue(&mut self) -> Option<()> {
        self.epoch += 2;
        self.shop.move_to_new_group(self.epoch);
        self.reach("Moved")
    }

    fn check(&self) {
        for index in 0..PRICES.len() {
            let count = |is_paid: bool| {
                let lines = self
                    .baskets
                    .iter()
                    .filter(|known| known.is_paid == is_paid)
                    .flat_map(|known| &known.lines);
                lines.filter(|line| line.has_seat && line.performance == index).count() as u32
            };
            let seats =
                self.shop.0.read(|reader| reader.performance(performance(index))).unwrap().unwrap().seats;
            assert_eq!((seats.held, seats.booked), (count(false), count(true)), "{:#?}", self.baskets);
        }
        for known in &self.baskets {
            let Some(placed) = &known.placed else { continue };
            let orders =
                self.shop.0.read(|reader| reader.purchase(placed.first_order)).unwrap().unwrap().orders;
            let valid = orders.iter().filter(|order| order.valid_tickets().next().is_some());
            let expected = known.lines.iter().filter(|line| known.is_paid && line.has_seat);
            assert_eq!(
                valid.map(|order| order.id).collect::<BTreeSet<_>>(),
                expected.filter_map(|line| line.order).collect::<BTreeSet<_>>(),
                "{known:?}"
            );
            let revenue = if known.is_paid || known.is_transfer { known.worth() } else { 0 };
            assert_eq!(orders.iter().map(Order::net_revenue).sum::<i64>(), revenue, "{known:?}");
            let returned = if known.is_paid { placed.total.amount - revenue } else { 0 };
            assert_eq!(self.shop.returned(placed.first_order), returned, "{known:?}");
        }
    }

    fn is_free(&self, performance: usize, seat: u32) -> bool {
        let mut lines = self.baskets.iter().flat_map(|known| &known.lines);
        !self.canceled.contains(&performance)
            && !lines.any(|line| line.has_seat && (line.performance, line.seat) == (performance, seat))
    }

    fn pick(&mut self, fits: impl Fn(&Basket) -> bool) -> Option<usize> {
        let indices: Vec<usize> =
            (0..self.baskets.len()).filter(|index| fits(&self.baskets[*index])).collect();
        self.rng.choice(indices)
    }

    /// Returns the index of a paid basket, and of one of its lines with a valid ticket.
    fn pick_ticket(&mut self) -> Option<(usize, usize)> {
        let index = self.pick(Basket::has_tickets)?;
        let lines = &self.baskets[index].lines;
        let valid: Vec<usize> = (0..lines.len()).filter(|line| lines[*line].has_seat).collect();
        Some((index, self.rng.choice(valid)?))
    }

    fn reach(&mut self, state: &'static str) -> Option<()> {
        self.reached.insert(state);
        Some(())
    }
}
