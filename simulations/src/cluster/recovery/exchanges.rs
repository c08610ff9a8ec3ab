//! Exchanges that a rollback loses. They have two performances and their seats to themselves, so each can be rebooked.

use std::collections::BTreeMap;
use std::sync::Arc;

use marquee_ledger::command::Selection;
use marquee_ledger::exchanges::ExchangeRequest;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::pricing::SalesRules;
use marquee_ledger::{Command, HallId, Order, OrderId, PerformanceId};

use super::buyers::Shopper;
use super::{PRICE, RecoveryRun};
use crate::cluster::admin::{START_MS, sale_terms};
use crate::cluster::auditor::PerformanceSpec;
use crate::cluster::customers::hold_request;

/// For each purchase, the index of its first performance, and the name of its rebooked exchange in a run's statistics.
/// The last purchase is made after the backup.
const PURCHASES: [(usize, &str); 3] =
    [(0, "rebooked upgrades"), (1, "rebooked downgrades"), (0, "rebooked exchanges of lost orders")];

/// Empty unless the run has the commerce audit.
#[derive(Default)]
pub(super) struct Exchanges {
    /// A cheap and an expensive performance at the first venue.
    pub(super) shows: Vec<PerformanceSpec>,
    /// The first order of each purchase that precedes the backup.
    originals: Vec<Option<OrderId>>,
    /// The new order of each confirmed exchange, with its name from [`PURCHASES`].
    confirmed: Vec<(OrderId, &'static str)>,
}

impl RecoveryRun<'_> {
    /// Opens the performances, and makes the purchases that survive.
    pub(super) fn prepare_exchanges(&mut self) -> Option<()> {
        let Some(audit) = self.world.commerce.clone() else { return Some(()) };
        let venue = self.shows[0].performance.partition();
        for (counter, price) in [(3, PRICE), (4, PRICE + 700)] {
            let performance = PerformanceId::from_parts(START_MS, venue, counter);
            let show = PerformanceSpec { performance, seats: 6, area: 0, price };
            let mut terms = sale_terms(HallId::from_parts(START_MS, venue, counter), 1, &show);
            terms.rules = Some(Arc::new(SalesRules { allows_exchange: true, ..SalesRules::default() }));
            self.exchanges.shows.push(show.clone());
            let mut admin = self.world.new_admin_client();
            self.world.wait_for(async move {
                admin.open_with_terms(&show, terms).await?;
                admin.visitor.public.stage.mark_idle(&admin.visitor.name);
                Some(())
            })?;
            audit.watch([performance], false);
        }
        let mut shopper = self.new_shopper();
        let shows = self.exchanges.shows.clone();
        self.exchanges.originals = self.world.wait_for(async move {
            let originals =
                vec![shopper.buy_original(&shows, 0).await, shopper.buy_original(&shows, 1).await];
            shopper.mark_idle();
            Some(originals)
        })?;
        Some(())
    }

    /// Exchanges one ticket of each purchase. A hold may expire while its buyer looks for a node that responds.
    pub(super) fn exchange_tickets(&mut self) -> Option<()> {
        if self.exchanges.shows.is_empty() {
            return Some(());
        }
        let mut shopper = self.new_shopper();
        let shows = self.exchanges.shows.clone();
        let mut originals = self.exchanges.originals.clone();
        self.exchanges.confirmed = self.world.wait_for(async move {
            originals.push(shopper.buy_original(&shows, 2).await);
            let mut confirmed = Vec::new();
            for (purchase, original) in originals.into_iter().enumerate() {
                let Some(old) = original else { continue };
                let new = shopper.exchange(&shows, purchase, old).await;
                confirmed.extend(new.map(|new| (new, PURCHASES[purchase].1)));
            }
            shopper.mark_idle();
            Some(confirmed)
        })?;
        Some(())
    }

    /// Forgets the exchanges that are among the `orders` that survived a rollback.
    pub(super) fn forget_surviving_exchanges(&mut self, orders: &BTreeMap<OrderId, Order>) {
        self.exchanges.confirmed.retain(|(id, _name)| !orders.contains_key(id));
    }

    /// Checks that each surviving purchase still has two tickets, and counts the results of the lost exchanges.
    pub(super) fn check_exchanges(&self, orders: &BTreeMap<OrderId, Order>) {
        let Some(audit) = &self.world.commerce else { return };
        for id in self.exchanges.originals.iter().flatten() {
            let purchase = orders.values().filter(|order| order.purchase_id() == *id);
            let tickets: usize = purchase.map(|order| order.valid_tickets().count()).sum();
            if tickets != 2 {
                self.world
                    .auditor
                    .record_violation(format!("the purchase of {id} has {tickets} of its 2 tickets"));
            }
        }
        for &(id, name) in &self.exchanges.confirmed {
            let is_rebooked = orders.get(&id).is_some_and(|order| order.status == OrderStatus::Booked);
            audit.count(if is_rebooked { name } else { "undone exchanges" });
        }
    }
}

impl Shopper {
    async fn buy_original(&mut self, shows: &[PerformanceSpec], purchase: usize) -> Option<OrderId> {
        let show = &shows[PURCHASES[purchase].0];
        let seat = 2 * purchase as u32;
        let claim = self.client.dice.next_u128();
        let hold = hold_request(show, claim, Selection::Seats(vec![(seat, 0), (seat + 1, 0)]));
        self.hold_and_pay(show, Command::Hold(hold), claim).await
    }

    async fn exchange(
        &mut self,
        shows: &[PerformanceSpec],
        purchase: usize,
        order: OrderId,
    ) -> Option<OrderId> {
        let show = &shows[1 - PURCHASES[purchase].0];
        let claim = self.client.dice.next_u128();
        let hold = hold_request(show, claim, Selection::Seats(vec![(2 * purchase as u32, 0)]));
        let tickets = vec![order.ticket(0)];
        let request =
            ExchangeRequest { order, tickets, hold, pass: None, by: None, waives_difference: false };
        self.hold_and_pay(show, Command::Exchange(Box::new(request)), claim).await
    }
}
