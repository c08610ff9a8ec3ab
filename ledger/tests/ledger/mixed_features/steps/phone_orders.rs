//! Sequences in which payment links race tills, deadlines and late captures.

use std::collections::BTreeSet;

use marquee_ledger::box_office::OfficeOutcome;
use marquee_ledger::box_office::member::ClerkPermissions;
use marquee_ledger::box_office::till::{Operation, RequestedSeats, Sale};
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::pricing::SaleKind;
use marquee_ledger::{Command, levels};

use super::checkout::OpenHold;
use super::counter::sale;
use crate::checkout::phone_orders::{link_command, reserve_command};
use crate::fixture::{PERFORMANCE, hold_seats, secret_for};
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

#[test]
fn random_sequences_sell_each_phone_order_at_most_once() {
    let goals = ["PaidByLink", "Collected", "TillWaitedForLink", "LinkPaymentRefunded"];
    let seeds = Seeds { selected: selected_seeds(), known: &[], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&goals, |seed| {
        let mut world = World::new(seed, levels::ORDER_SUPPLEMENTS, true);
        take_steps(&mut world, &[ACTIONS], 0..40);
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

    /// Sells any reservation at a till. That must fail exactly while its link is being paid.
    fn collect_reservation(&mut self) -> Option<()> {
        let open = self.ledger.read(|reader| reader.reservations(PERFORMANCE)).unwrap();
        let (id, _customer, hold) = self.pick(open)?;
        let seats: Vec<_> = hold.places.iter().map(|seat| quote_key(PERFORMANCE, *seat).1).collect();
        let reserved = Sale { places: RequestedSeats::Reserved(id), ..sale(&seats) };
        let sold = self.ring_up(
            Operation::Transact,
            0,
            Method::Cash,
            Some((reserved, seats)),
            None,
            ClerkPermissions::default(),
        );
        assert_eq!(sold.is_some(), hold.order.is_none(), "{}", self.trace());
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
