//! Sequences in which staff correct contact details. The oracle checks that a correction changes no money and no ticket.

use std::collections::BTreeMap;

use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::customers::contact_records::{ContactCorrection, CustomerRecord};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::privacy::erasure::{Erasure, ErasureScope};
use marquee_ledger::{Command, Order, OrderId, levels};

use super::staff::SELLER;
use crate::fixture::VENUE;
use crate::mixed_features::world::World;
use crate::mixed_features::{Action, take_steps};

const ACTIONS: &[(u32, Action)] = &[
    (8, World::buy_online),
    (8, World::start_exchange),
    (6, World::check_out),
    (3, World::cancel_as_buyer),
    (3, World::sell_at_till),
    (3, World::transfer_ticket),
    (4, World::advance_gateway),
    (12, World::deliver_message),
    (1, World::move_venue_and_back),
];

/// The phone number, postal address and note of each corrected chain of exchanges, by its first order.
type Expected = BTreeMap<OrderId, [&'static str; 3]>;

#[test]
fn random_sequences_keep_contact_details_until_their_erasure() {
    let inherited: usize = crate::mixed_features::selected_seeds().take(8).map(run_sequence).sum();
    assert!(inherited > 0, "no exchange had contact details");
}

/// Returns the number of exchanges that have details.
fn run_sequence(seed: u64) -> usize {
    let mut world = World::new(seed, [levels::CUSTOMERS, levels::CONTACT_DETAILS][seed as usize % 2], true);
    let events = vec![(world.terms.event, SELLER)];
    world.ledger.submit(None, &Command::RecordSellers { venue: VENUE, venue_owner: SELLER, events }).unwrap();
    let mut expected = Expected::new();
    world.seize_allotment();
    for step in 0..40 {
        take_steps(&mut world, &[ACTIONS], step..step + 1);
        if step.is_multiple_of(2) {
            world.correct_contact(&mut expected);
        }
        world.check_contacts(&expected);
    }
    world.deliver_everything();
    world.check_final_state();
    assert!(world.violations.is_empty(), "{:#?}", world.violations);
    world.check_contacts(&expected);

    let erasure = Some(Erasure { scope: ErasureScope::Expired, invoices_before_ms: 0 });
    let orders = world.purchases.iter().map(|purchase| purchase.id).collect();
    world.ledger.apply_command(Command::Anonymise { orders, account: None, erasure }).unwrap();
    world.check_contacts(&Expected::new());
    let exchanges = world.purchases.iter().filter(|purchase| purchase.replaces.is_some());
    exchanges.filter(|purchase| expected.contains_key(&purchase.first_order)).count()
}

impl World {
    fn correct_contact(&mut self, expected: &mut Expected) -> Option<()> {
        let index = self.pick_purchase(|purchase| purchase.order.is_some())?;
        let order = self.purchases[index].order.clone()?;
        let fields = [(); 3].map(|()| [None, Some(""), Some("One"), Some("Two\nlines")][self.rng.usize(..4)]);
        let input = ContactInput::new(fields[0], fields[1], fields[2]);
        let records = vec![CustomerRecord::Order(order.id)];
        let correction =
            ContactCorrection::new(order.id.partition(), records, order.buyer.email.clone(), input);
        let is_allowed = fields[0] != Some("Two\nlines") && order.buyer != Buyer::default();
        assert_eq!(self.submit(Command::CorrectContact(Box::new(correction))).is_ok(), is_allowed);
        if is_allowed {
            let first = self.purchases[index].first_order;
            // The corrected chains of one person share a customer.
            let mut chains = vec![first];
            if self.ledger.level >= levels::CUSTOMERS && !order.buyer.email.is_empty() {
                let is_same_person = |other: &Order| {
                    (&other.buyer.email, &other.buyer.name) == (&order.buyer.email, &order.buyer.name)
                };
                let same =
                    self.purchases.iter().filter(|other| other.order.as_ref().is_some_and(is_same_person));
                chains.extend(same.map(|other| other.first_order).filter(|id| expected.contains_key(id)));
            }
            let known = chains.iter().find_map(|id| expected.get(id)).copied().unwrap_or_default();
            let corrected = std::array::from_fn(|field| fields[field].unwrap_or(known[field]));
            expected.extend(chains.into_iter().map(|id| (id, corrected)));
        }
        Some(())
    }

    fn check_contacts(&self, expected: &Expected) {
        for purchase in self.purchases.iter().filter(|purchase| purchase.order.is_some()) {
            let stored = self.ledger.read(|reader| reader.order_supplement(purchase.id)).unwrap().contact;
            assert_eq!(stored.texts(), expected.get(&purchase.first_order).copied().unwrap_or_default());
        }
    }
}
