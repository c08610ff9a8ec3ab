//! Sequences with a limited tier and add-on. After each step, both are recounted from the prices in holds and orders.

use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::command::{Holder, PricedSeat};
use marquee_ledger::pricing::{LineKind, OrderLine, Pricing, QuantityLimits};
use marquee_ledger::store::record;
use marquee_ledger::{Command, Hold};
use redb::{ReadableTable, TableDefinition};

use super::coverage::Seeds;
use super::quotes::quote_key;
use super::rounding::WHOLE;
use super::steps::checkout::TIER_DISCOUNT;
use super::transactions::final_level;
use super::world::World;
use super::{Action, RECOVERY_ACTIONS, SEARCH_SEQUENCES_MAX, STEPS, selected_seeds, take_steps};
use crate::fixture::{NAMESPACE, PERFORMANCE};

const QUANTITY: u32 = 3;

/// The tax stays the same, so that a list price shows whether a ticket has the tier.
const ACTIONS: &[(u32, Action)] = &[
    (6, World::buy_online),
    (8, World::hold_online),
    (6, World::reprice_hold),
    (6, World::check_out),
    (8, World::start_exchange),
    (6, World::cancel_as_buyer),
    (6, World::cancel_as_seller),
    (4, World::sell_at_till),
    (4, World::return_at_till),
    (4, World::exchange_at_till),
    (3, World::finish_card_exchange),
    (2, World::order_by_transfer),
    (4, World::pay_transfer_in_parts),
    (1, World::issue_comps),
    (3, World::join_waitlist),
    (6, World::advance_gateway),
    (10, World::deliver_message),
    (1, World::move_venue_and_back),
];

/// Each array has the tier's tickets and the add-on's units.
#[derive(Debug, Default)]
struct Recount {
    held: [u32; 2],
    sold: [u32; 2],
    /// The tickets that the last step priced with the tier and without it, except in exchanges.
    new_early: u32,
    new_regular: u32,
}

impl Recount {
    const fn tickets_left(&self) -> u32 {
        QUANTITY.saturating_sub(self.held[0] + self.sold[0])
    }
}

#[test]
fn random_sequences_sell_exactly_the_limited_quantities() {
    let goals = ["TierSoldOut", "AddOnSoldOut", "Straddled", "Returned"];
    let seeds = Seeds { selected: selected_seeds(), known: &[], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&goals, |seed| std::mem::take(&mut run_sequence(seed).reached));
}

fn run_sequence(seed: u64) -> World {
    let mut world = World::new(seed, final_level(seed), true);
    let mut limits = QuantityLimits::default();
    world.seize_allotment();
    limits.set_tier("Tier", Some(QUANTITY));
    limits.set_add_on("park", Some(QUANTITY));
    world.submit(Command::LimitQuantities { performance: PERFORMANCE, limits }).unwrap();
    world.shop.has_limited_tier = true;
    let recovery = if seed % 4 == 1 { RECOVERY_ACTIONS } else { &[] };
    let mut before = Recount::default();
    for step in 0..STEPS {
        take_steps(&mut world, &[ACTIONS, recovery], step..step + 1);
        let after = world.recount_stock(&[]);
        let stock = world.ledger.read(|reader| reader.stock(PERFORMANCE)).unwrap().unwrap();
        let counts = [stock.tier("Tier"), stock.add_on("park")];
        assert_eq!(
            (counts.map(|count| count.held), counts.map(|count| count.sold)),
            (after.held, after.sold)
        );
        // A payment that a rollback lost is booked even if its units were sold again.
        assert!(!recovery.is_empty() || after.sold.iter().all(|sold| *sold <= QUANTITY), "{after:?}");
        let is_open = world.ledger.now_ms < world.terms.rules().tiers[0].ends.at_ms(world.terms.starts_at_ms);
        let had_room = is_open && after.tickets_left() > 0 && before.tickets_left() > after.new_early;
        assert!(after.new_regular == 0 || !had_room, "the tier was withheld: {before:?}, {after:?}");
        let states = [
            (after.sold[0] == QUANTITY, "TierSoldOut"),
            (after.sold[1] == QUANTITY, "AddOnSoldOut"),
            (after.new_early > 0 && after.new_regular > 0, "Straddled"),
            (before.tickets_left() == 0 && after.tickets_left() > 0, "Returned"),
        ];
        world.reached.extend(states.into_iter().filter_map(|(is_reached, name)| is_reached.then_some(name)));
        before = after;
    }
    world.deliver_everything();
    world.check_final_state();
    assert!(world.violations.is_empty(), "{:#?}", world.violations);
    world
}

impl World {
    /// Notes how many tickets the tier has left for the next quote. It precedes the holds of the `unquoted` seats.
    pub(super) fn count_tier_room(&mut self, unquoted: &[SeatIndex]) {
        self.shop.tier_room =
            self.shop.has_limited_tier.then(|| self.recount_stock(unquoted).tickets_left() as usize);
    }

    fn recount_stock(&self, except: &[SeatIndex]) -> Recount {
        let mut recount = Recount::default();
        let mut add = |line: &OrderLine, seats: &[PricedSeat], is_sold: bool, is_new: bool| {
            let counts = if is_sold { &mut recount.sold } else { &mut recount.held };
            counts[1] += line.add_on().map_or(0, |(_key, units)| u32::from(units));
            if let LineKind::Ticket(index) = line.kind
                && !is_comp(line)
            {
                let is_early = self.has_tier_price(line, seats[usize::from(index)]);
                counts[0] += u32::from(is_early);
                recount.new_early += u32::from(is_new && is_early);
                recount.new_regular += u32::from(is_new && !is_early);
            }
        };
        let is_new = |pricing: &Pricing| pricing.priced_at_ms == self.ledger.now_ms;
        for hold in self
            .open_holds()
            .into_iter()
            .filter(|hold| !except.contains(&quote_key(PERFORMANCE, hold.places[0]).1))
        {
            let pricing = hold.pricing.as_deref().unwrap();
            // The hold of a till's pending exchange does not name the replaced tickets.
            let is_new = is_new(pricing) && hold.exchange.is_none() && hold.holder != Holder::Guest(0);
            pricing.lines.iter().for_each(|line| add(line, &hold.places, false, is_new));
        }
        for order in
            self.ledger.read(|reader| reader.performance_orders(PERFORMANCE, None, usize::MAX)).unwrap()
        {
            let seats: Vec<_> = order.tickets.iter().map(|ticket| ticket.place).collect();
            let is_new = order.pricing.as_deref().is_some_and(is_new) && order.replacement().is_none();
            order.live_lines().for_each(|line| add(line, &seats, true, is_new));
            if order.has_exchanges() && order.valid_tickets().next().is_none() {
                // Tickets from an exchange can keep the order's add-ons sold.
                let account = self.ledger.read(|reader| reader.order_account(&order)).unwrap();
                for (line, _state) in order.lines().iter().zip(&account.lines).filter(|pair| pair.1.is_sold) {
                    add(line, &seats, true, false);
                }
            }
        }
        recount
    }

    fn open_holds(&self) -> Vec<Hold> {
        let name = format!("{NAMESPACE}/ledger_holds");
        let table =
            self.ledger.snapshot().open_table(TableDefinition::<&[u8; 16], &[u8]>::new(&name)).unwrap();
        table.iter().unwrap().map(|row| record::decode(row.unwrap().1.value()).unwrap()).collect()
    }

    fn has_tier_price(&self, line: &OrderLine, seat: PricedSeat) -> bool {
        let mut prices = self.terms.prices.iter();
        let price =
            prices.find(|price| (price.category, price.concession) == (seat.category, seat.concession));
        let added = self.terms.rules().tax.filter(|tax| !tax.is_included);
        let regular = price.unwrap().amount * (WHOLE + added.map_or(0, |tax| i64::from(tax.rate.0))) / WHOLE;
        line.list_price < regular - TIER_DISCOUNT / 2
    }
}

pub(super) fn is_comp(line: &OrderLine) -> bool {
    line.amount() == 0 && ["", "Tier"].contains(&line.name.as_str())
}
