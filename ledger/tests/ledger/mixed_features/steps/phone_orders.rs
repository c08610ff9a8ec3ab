//! Sequences in which payment links race tills, deadlines and late captures.

use std::collections::BTreeSet;

use marquee_ledger::box_office::OfficeOutcome;
use marquee_ledger::box_office::member::ClerkPermissions;
use marquee_ledger::box_office::till::{Operation, RequestedSeats, Sale};
use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::change::SeatStatus;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::pricing::SaleKind;
use marquee_ledger::{Command, levels};

use super::checkout::OpenHold;
use super::counter::sale;
use crate::checkout::phone_orders::{link_command, reserve_command};
use crate::fixture::{NEWEST_LEVEL, PERFORMANCE, hold_seats, secret_for};
use crate::mixed_features::coverage::Seeds;
use crate::mixed_features::quotes::quote_key;
use crate::mixed_features::world::{Method, World};
use crate::mixed_features::{Action, SEARCH_SEQUENCES_MAX, selected_seeds, take_steps};

const ACTIONS: &[(u32, Action)] = &[
    (10, World::order_by_phone),
    (8, World::check_out),
    (5, World::collect_reservation),
    (4, World::outwait_payments),
    (2, World::buy_online),
    (2, World::start_exchange),
    (3, World::cancel_as_buyer),
    (4, World::cancel_as_seller),
    (3, World::advance_gateway),
    (3, World::deliver_message),
];

/// The actions that odd seeds add. They run at the newest feature level.
const NEWEST_ACTIONS: &[(u32, Action)] = &[(6, World::change_reservation)];

#[test]
fn random_sequences_sell_each_phone_order_at_most_once() {
    let goals = [
        "PaidByLink",
        "Collected",
        "TillWaitedForLink",
        "LinkPaymentRefunded",
        "SeatAdded",
        "ReservedSeatFreed",
    ];
    let seeds = Seeds { selected: selected_seeds(), known: &[], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&goals, |seed| {
        let level = if seed.is_multiple_of(2) { levels::ORDER_SUPPLEMENTS } else { NEWEST_LEVEL };
        let mut world = World::new(seed, level, true);
        let added = if level == NEWEST_LEVEL { NEWEST_ACTIONS } else { &[] };
        take_steps(&mut world, &[ACTIONS, added], 0..40);
        world.deliver_everything();
        world.check_final_state();
        world.check_holds_sold_once();
        assert!(world.violations.is_empty(), "{:#?}", world.violations);
        std::mem::take(&mut world.reached)
    });
}

impl World {
    fn order_by_phone(&mut self) -> Option<()> {
        let seats = self.pick_seats(false)?;
        let selection = hold_seats("caller", &seats).selection;
        let outcome = self.apply_at(PERFORMANCE.office(), reserve_command(selection.clone()))?;
        let OfficeOutcome::Reserved(id) = outcome else { panic!("{outcome:?}") };
        self.quote_sale(Some(PERFORMANCE), &selection, SaleKind::Counter, None);
        let minutes = self.rng.u32(1..60);
        self.submit(link_command(id, "caller", minutes)).unwrap();
        self.shop.holds.push(OpenHold { id, secret: secret_for("caller"), seats, is_offer: false });
        Some(())
    }

    fn collect_reservation(&mut self) -> Option<()> {
        let open = self.ledger.read(|reader| reader.reservations(PERFORMANCE)).unwrap();
        let (id, _customer, hold) = self.pick(open)?;
        let seats: Vec<_> = hold.places.iter().map(|seat| quote_key(PERFORMANCE, *seat).1).collect();
        self.sell_reservation(RequestedSeats::Reserved(id), seats, hold.order.is_some())
    }

    /// Sells some seats of a reservation together with some free ones. Its other seats must go back on sale.
    fn change_reservation(&mut self) -> Option<()> {
        // Picking seats can expire reservations, so it comes first.
        let mut seats = self.pick_seats(false).unwrap_or_default();
        let before = self.seat_statuses();
        seats.retain(|seat| before[*seat as usize] == SeatStatus::Free && self.chance(50));
        let adds_seat = !seats.is_empty();
        let open = self.ledger.read(|reader| reader.reservations(PERFORMANCE)).unwrap();
        let (id, _customer, hold) = self.pick(open)?;
        let reserved = hold.places.iter().map(|seat| quote_key(PERFORMANCE, *seat).1);
        let (kept, dropped): (Vec<SeatIndex>, Vec<SeatIndex>) = reserved.partition(|_seat| self.chance(60));
        seats.extend(kept);
        if seats.is_empty() {
            return None;
        }
        seats.sort_unstable();
        let selection = hold_seats("caller", &seats).selection;
        if hold.order.is_none() {
            self.quote_changed_reservation(quote_key(PERFORMANCE, hold.places[0]), &selection);
        }
        self.sell_reservation(RequestedSeats::Changed(id, selection), seats, hold.order.is_some())?;
        let after = self.seat_statuses();
        assert!(dropped.iter().all(|seat| after[*seat as usize] == SeatStatus::Free), "{}", self.trace());
        self.reached.extend(adds_seat.then_some("SeatAdded"));
        self.reached.extend((!dropped.is_empty()).then_some("ReservedSeatFreed"));
        Some(())
    }

    /// Sells a reservation at a till. That must fail exactly while its link is being paid.
    fn sell_reservation(
        &mut self,
        places: RequestedSeats,
        seats: Vec<SeatIndex>,
        is_being_paid: bool,
    ) -> Option<()> {
        let reserved = Sale { places, ..sale(&seats) };
        let sold = self.ring_up(
            Operation::Transact,
            0,
            Method::Cash,
            Some((reserved, seats)),
            None,
            ClerkPermissions::default(),
        );
        assert_eq!(sold.is_none(), is_being_paid, "{}", self.trace());
        self.reached.insert(if sold.is_some() { "Collected" } else { "TillWaitedForLink" });
        sold
    }

    fn outwait_payments(&mut self) -> Option<()> {
        self.ledger.now_ms += self.terms.payment_ms;
        self.apply(Command::ExpireHolds { limit: 9 }).map(drop)
    }

    fn check_holds_sold_once(&mut self) {
        let mut sold = BTreeSet::new();
        for order in self.all_orders() {
            let is_booked = matches!(order.status, OrderStatus::Booked | OrderStatus::Cancelled);
            assert!(!is_booked || sold.insert(order.hold), "{}", self.trace());
            if order.secret == secret_for("caller") {
                self.reached.extend(is_booked.then_some("PaidByLink"));
                self.reached
                    .extend((order.status == OrderStatus::Unfulfilled).then_some("LinkPaymentRefunded"));
            }
        }
    }
}
