//! Sequences in which a series gains and loses a date, while its subscribers and single buyers compete for five seats
//! on it. The model predicts every seat, price and status on that date.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::box_office::till::DeskCommand;
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::checkout::basket::PlacedBasket;
use marquee_ledger::command::{CancellingParty, SeatOrArea};
use marquee_ledger::packages::{AddedDateStatus, PackageAction};
use marquee_ledger::{Command, HoldId, OrderId, Outcome};

use crate::checkout::baskets::{Shop, basket, performance, seat_request};
use crate::checkout::phone_orders::link_command;
use crate::fixture::NEWEST_LEVEL;
use crate::mixed_features::coverage::Seeds;
use crate::mixed_features::{SEARCH_SEQUENCES_MAX, selected_seeds};
use crate::packages::added_dates::{ADDED, ADDED_SHARE};
use crate::packages::remaining_dates::remaining;
use crate::packages::{SERIES, request};
use crate::pricing::order_lines::sale::cancel;

const STEPS: usize = 32;
const ADDITION_STEP: usize = 9;
/// From this step on, the date can be removed again.
const REMOVAL_STEP: usize = 28;
const SEATS: u32 = 5;

type Action = fn(&mut Model) -> Option<()>;

const ACTIONS: &[(usize, Action)] = &[
    (7, Model::order_series),
    (7, Model::pay_series),
    (2, Model::buy_single),
    (4, Model::take),
    (3, Model::pay_reservation),
    (1, Model::cancel_reservation),
    (2, Model::refund_ticket),
    (1, Model::release),
    (2, Model::end_subscription),
    (1, Model::move_venue),
];

struct Model {
    shop: Shop,
    rng: fastrand::Rng,
    subscribers: Vec<Subscriber>,
    single_seats: BTreeSet<u32>,
    is_added: bool,
    is_released: bool,
    epoch: u64,
    reached: BTreeSet<&'static str>,
}

#[derive(Debug)]
struct Subscriber {
    placed: PlacedBasket,
    seat: u32,
    /// Whether the series had the date at the sale.
    has_date: bool,
    is_paid: bool,
    is_ended: bool,
    is_released: bool,
    added: AddedSeat,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum AddedSeat {
    None,
    Kept,
    Reserved(HoldId),
    Booked(OrderId),
}

#[test]
fn random_sequences_keep_a_seat_exactly_while_its_subscriber_can_take_it() {
    let goals =
        ["Conflict", "PaidLate", "Given", "Sold", "KeptAgain", "EndedWhileKept", "Released", "Removed"];
    let actions: Vec<Action> =
        ACTIONS.iter().flat_map(|(weight, action)| std::iter::repeat_n(*action, *weight)).collect();
    let seeds = Seeds { selected: selected_seeds(), known: &[], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&goals, |seed| {
        let mut model = Model {
            shop: Shop::with_seasons(),
            rng: fastrand::Rng::with_seed(seed),
            subscribers: Vec::new(),
            single_seats: BTreeSet::new(),
            is_added: false,
            is_released: false,
            epoch: 0,
            reached: BTreeSet::new(),
        };
        model.shop.0.level = NEWEST_LEVEL;
        for step in 0..STEPS {
            if step == ADDITION_STEP {
                model.set_date(true);
            } else if step >= REMOVAL_STEP && model.is_added && model.rng.u8(..4) == 0 {
                model.set_date(false);
            }
            let action = actions[model.rng.usize(..actions.len())];
            _ = action(&mut model);
            model.check();
        }
        model.reached
    });
}

impl Subscriber {
    const fn is_active(&self) -> bool {
        self.is_paid && !self.is_ended
    }

    const fn lacks_date(&self) -> bool {
        self.is_active() && !self.has_date
    }
}

impl Model {
    fn set_date(&mut self, is_added: bool) {
        self.shop.set_added_date(is_added).unwrap();
        self.is_added = is_added;
        let is_removed = !is_added && self.subscribers.iter().any(|known| known.added == AddedSeat::Kept);
        self.reached.extend(is_removed.then_some("Removed"));
        (0..self.subscribers.len()).for_each(|index| self.keep(index));
    }

    /// The rule: a subscriber without a ticket or reservation keeps their seat if it is free.
    fn keep(&mut self, index: usize) {
        if !matches!(self.subscribers[index].added, AddedSeat::None | AddedSeat::Kept) {
            return;
        }
        self.subscribers[index].added = AddedSeat::None;
        let known = &self.subscribers[index];
        if self.is_added && !self.is_released && known.lacks_date() && !known.is_released {
            if self.letter(known.seat) == '.' {
                self.subscribers[index].added = AddedSeat::Kept;
            } else {
                self.reached.insert("Conflict");
            }
        }
    }

    fn order_series(&mut self) -> Option<()> {
        let seat = self.rng.u32(..SEATS);
        let is_free = self.subscribers.iter().all(|known| known.is_ended || known.seat != seat)
            && (!self.is_added || self.letter(seat) == '.');
        let held = self.shop.hold_set(SERIES, request(&[0], &[seat]));
        assert_eq!(held.is_ok(), is_free, "{held:?}");
        let placed = self.shop.place(basket(&held.ok()?)).unwrap();
        assert_eq!(placed.total.amount, 5_000);
        self.subscribers.push(Subscriber {
            placed,
            seat,
            has_date: self.is_added,
            is_paid: false,
            is_ended: false,
            is_released: false,
            added: AddedSeat::None,
        });
        Some(())
    }

    fn pay_series(&mut self) -> Option<()> {
        let index = self.pick(|known| !known.is_paid)?;
        self.shop.capture(&self.subscribers[index].placed);
        self.subscribers[index].is_paid = true;
        self.keep(index);
        self.reached.extend((self.subscribers[index].added == AddedSeat::Kept).then_some("PaidLate"));
        Some(())
    }

    fn buy_single(&mut self) -> Option<()> {
        let seat = self.rng.u32(..SEATS);
        let is_free = self.letter(seat) == '.';
        let held = self.shop.hold(seat_request(ADDED, seat));
        assert_eq!(held.is_ok(), is_free, "{held:?}");
        let placed = self.shop.place(basket(&[held.ok()?])).unwrap();
        self.shop.capture(&placed);
        self.single_seats.insert(seat);
        Some(())
    }

    fn take(&mut self) -> Option<()> {
        let index = self.pick(|_any| true)?;
        let known = &self.subscribers[index];
        let has_seat = known.added == AddedSeat::Kept
            || (known.added == AddedSeat::None && self.letter(known.seat) == '.');
        let taken = self.shop.take_added_date(known.placed.first_order, self.rng.u8(..3) == 0);
        assert_eq!(taken.is_ok(), self.is_added && known.lacks_date() && has_seat, "{taken:?} {known:?}");
        let outcome = taken.ok()?;
        let known = &mut self.subscribers[index];
        known.is_released = false;
        if let Outcome::Ordered { order, total, .. } = outcome {
            assert_eq!(total.amount, 0);
            known.added = AddedSeat::Booked(order);
            return self.reach("Given");
        }
        let Outcome::Office(outcome) = outcome else { panic!("{outcome:?}") };
        let OfficeOutcome::Reserved(hold) = *outcome else { panic!("{outcome:?}") };
        known.added = AddedSeat::Reserved(hold);
        Some(())
    }

    fn pay_reservation(&mut self) -> Option<()> {
        let (index, hold) = self.pick_reservation()?;
        self.shop.submit(&link_command(hold, "ann", 60)).unwrap();
        let placed = self.shop.place(basket(&[hold])).unwrap();
        assert_eq!(placed.total.amount, ADDED_SHARE);
        self.shop.capture(&placed);
        self.subscribers[index].added = AddedSeat::Booked(placed.first_order);
        self.reach("Sold")
    }

    fn cancel_reservation(&mut self) -> Option<()> {
        let (index, hold) = self.pick_reservation()?;
        let release = OfficeCommand::Desk(DeskCommand::Release(hold));
        self.shop.apply(Command::Office(performance(ADDED).office(), Box::new(release))).unwrap();
        self.lose_seat(index)
    }

    fn refund_ticket(&mut self) -> Option<()> {
        let index = self.pick(|known| matches!(known.added, AddedSeat::Booked(_)))?;
        let AddedSeat::Booked(order) = self.subscribers[index].added else { return None };
        cancel(&mut self.shop.0, order, &[], CancellingParty::Seller).unwrap();
        self.lose_seat(index)
    }

    fn release(&mut self) -> Option<()> {
        let index = self.pick(Subscriber::lacks_date).filter(|_index| self.is_added)?;
        let subscription = self.rng.bool().then_some(self.subscribers[index].placed.first_order);
        let action = PackageAction::ReleaseAddedDate { performance: performance(ADDED), subscription };
        let released = self.shop.change_package(SERIES, action);
        let has_ticket = matches!(self.subscribers[index].added, AddedSeat::Booked(_));
        assert_eq!(released.is_err(), subscription.is_some() && has_ticket, "{released:?}");
        released.ok()?;
        if subscription.is_some() {
            self.subscribers[index].is_released = true;
            self.subscribers[index].added = AddedSeat::None;
        } else {
            self.is_released = true;
            (0..self.subscribers.len()).for_each(|index| self.keep(index));
        }
        self.reach("Released")
    }

    /// A ticket for the added date is a purchase of its own, and stays valid.
    fn end_subscription(&mut self) -> Option<()> {
        let index = self.pick(Subscriber::is_active)?;
        let known = &mut self.subscribers[index];
        let refund = remaining(known.placed.first_order);
        self.shop.submit(&Command::Refund(Box::new(refund))).unwrap();
        known.is_ended = true;
        self.reached.extend((known.added == AddedSeat::Kept).then_some("EndedWhileKept"));
        if known.added == AddedSeat::Kept || (self.is_added && matches!(known.added, AddedSeat::Reserved(_)))
        {
            known.added = AddedSeat::None;
        }
        Some(())
    }

    fn move_venue(&mut self) -> Option<()> {
        self.subscribers.first()?;
        self.epoch += 2;
        self.shop.move_to_new_group(self.epoch);
        Some(())
    }

    fn lose_seat(&mut self, index: usize) -> Option<()> {
        self.subscribers[index].added = AddedSeat::None;
        self.keep(index);
        (self.subscribers[index].added == AddedSeat::Kept).then(|| self.reach("KeptAgain"))?
    }

    fn check(&self) {
        let expected: String = (0..SEATS).map(|seat| self.letter(seat)).collect();
        assert_eq!(self.shop.seat_letters(ADDED), expected, "{:#?}", self.subscribers);
        let listed = self.shop.series_subscriptions().into_iter();
        let listed: BTreeMap<_, _> =
            listed.map(|mut found| (found.first_order, found.added_dates.pop().map(|date| date.1))).collect();
        let active = self.subscribers.iter().filter(|known| known.is_active());
        let expected: BTreeMap<_, _> =
            active.map(|known| (known.placed.first_order, self.status(known))).collect();
        assert_eq!(listed, expected);
    }

    fn status(&self, known: &Subscriber) -> Option<AddedDateStatus> {
        (self.is_added && !known.has_date).then(|| match known.added {
            AddedSeat::Booked(order) => AddedDateStatus::Booked(order),
            AddedSeat::Reserved(_) => AddedDateStatus::Reserved,
            AddedSeat::Kept => AddedDateStatus::Kept(Vec::new()),
            AddedSeat::None if known.is_released || self.is_released => AddedDateStatus::Released,
            AddedSeat::None => AddedDateStatus::Kept(vec![SeatOrArea::Seat(known.seat)]),
        })
    }

    /// Predicts a letter of `Shop::seat_letters` on the added date.
    fn letter(&self, seat: u32) -> char {
        let mut own = self.subscribers.iter().filter(|known| known.seat == seat);
        let taken = own.find_map(|known| match known.added {
            AddedSeat::Kept => Some('k'),
            AddedSeat::Reserved(_) => Some('h'),
            AddedSeat::Booked(_) => Some('b'),
            AddedSeat::None => {
                (known.has_date && !known.is_ended).then_some(if known.is_paid { 'b' } else { 'h' })
            }
        });
        taken.unwrap_or(if self.single_seats.contains(&seat) { 'b' } else { '.' })
    }

    fn pick(&mut self, fits: impl Fn(&Subscriber) -> bool) -> Option<usize> {
        let indices: Vec<usize> =
            (0..self.subscribers.len()).filter(|index| fits(&self.subscribers[*index])).collect();
        self.rng.choice(indices)
    }

    fn pick_reservation(&mut self) -> Option<(usize, HoldId)> {
        let index = self.pick(|known| matches!(known.added, AddedSeat::Reserved(_)))?;
        let AddedSeat::Reserved(hold) = self.subscribers[index].added else { return None };
        Some((index, hold))
    }

    #[allow(clippy::unnecessary_wraps, reason = "actions return its result")]
    fn reach(&mut self, state: &'static str) -> Option<()> {
        self.reached.insert(state);
        Some(())
    }
}
