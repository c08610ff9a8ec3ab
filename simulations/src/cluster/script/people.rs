//! Scripts for the ticket limit per person and for erasure.

use std::sync::Arc;

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::checkout::input::{HoldOptions, HoldResize};
use marquee_ledger::command::{AreaRequest, CancellingParty, Secret, Selection};
use marquee_ledger::orders::answers::AnswerCorrection;
use marquee_ledger::orders::order::{Buyer, OrderStatus};
use marquee_ledger::pricing::{Question, SalesRules};
use marquee_ledger::privacy::erasure::{Erasure, ErasureScope};
use marquee_ledger::{Command, HallId, Order, OrderId, Outcome, PerformanceId, Refusal};
use marquee_replication::{GroupId, NodeId};
use marquee_services::box_office::read_ledger;
use parking_lot::Mutex;

use super::steps::{Admission, FIRST_NODE, FOLLOWER, LEADER};
use crate::cluster::admin::{OperatorAction, START_MS, organizer_identity, sale_terms};
use crate::cluster::auditor::PerformanceSpec;
use crate::cluster::customers::{SimClient, hold_request, order_command};
use crate::cluster::gateway::CARD_OK;
use crate::cluster::world::World;

const TICKET_LIMIT: u16 = 3;
/// Number of aliases that order at the same time.
const RACERS: usize = 6;
/// Holds and payments outlast every fault, so only the limit can stop a purchase.
const TIMEOUT_MS: u64 = 600_000;

/// Concurrent orders of one ticket each, by aliases of one mailbox.
struct Race {
    performance: PerformanceId,
    racers: usize,
    /// One entry per finished alias, with `None` if it got no order.
    results: Arc<Mutex<Vec<Option<OrderId>>>>,
}

/// One person's count must survive a failover, an erasure, a venue move and a power cut.
pub(super) fn race_for_ticket_limit(world: &mut World) -> Option<()> {
    world.set_up_cluster()?;
    let show = open_limited_sale(world, None)?;
    let performance = show.performance;
    let oldest = Race::start(world, &show, 1).finish(world, 1)?[0];
    world.wait_for_preferred_leader()?;

    let race = Race::start(world, &show, RACERS);
    world.wait_until("an alias has ordered", |world| {
        read_orders(world, performance).is_some_and(|orders| orders.len() > 1)
    })?;
    world.require(!race.is_over(), "the leader crashes during the race")?;
    world.crash(world.leader()?, "scripted crash");
    let erased = [oldest, race.finish(world, 2)?[0]];

    let venue = performance.partition();
    let target = GroupId(3);
    world.spawn_operator_action(OperatorAction::Move { venue, to: target });
    let erasure = Some(Erasure { scope: ErasureScope::Buyer { changes: 0 }, invoices_before_ms: 0 });
    submit(world, Command::Anonymise { orders: erased.to_vec(), account: None, erasure })?;
    world.wait_until("the venue has moved", |world| {
        world.directory_view().is_some_and(|view| view.group_of_venue(venue) == target)
    })?;
    world.cut_power(100);
    Race::start(world, &show, RACERS).finish(world, 0)?;

    cancel(world, oldest)?;
    Race::start(world, &show, RACERS).finish(world, 1)?;
    world.end_script()?;
    let orders = read_orders(world, performance)?;
    let tickets = orders.iter().flat_map(|order| order.valid_tickets()).count();
    world.require(
        tickets == usize::from(TICKET_LIMIT),
        "the person has as many tickets as the limit allows",
    )?;
    let is_exact = orders.iter().all(|order| (order.buyer == Buyer::default()) == erased.contains(&order.id));
    world.require(is_exact, "the erased orders have no buyer, and those of other aliases have one")
}

/// A resized hold must count toward the limit with its new size, also after a power cut.
pub(super) fn resize_hold(world: &mut World) -> Option<()> {
    world.begin_script()?;
    let show = open_limited_sale(world, None)?;
    let mut client = world.new_admin_client().visitor;
    let secret = client.dice.next_u128();
    world.auditor.record_request(secret, show.performance, TICKET_LIMIT.into(), true);
    let selection = Selection::Areas(vec![AreaRequest { area: 0, concession: 0, quantity: 1 }]);
    let command = Command::Hold(hold_request(&show, secret, selection));
    let holds = world.wait_for(async move {
        let mut holds = Vec::new();
        for command in [command.clone(), command] {
            let Ok(Outcome::Held(held)) = client.send_command(command).await?.1 else { return None };
            holds.push(held.hold);
        }
        client.public.stage.mark_idle(&client.name);
        Some(holds)
    })?;
    for (index, size, fits) in [(0, 2, true), (1, 2, false), (0, 1, true), (1, 2, true)] {
        let resize =
            HoldResize::new(holds[index], Secret(secret), vec![(0, 0); size], HoldOptions::default());
        let mut client = world.new_admin_client().visitor;
        let result = world.wait_for(async move {
            let result = client.submit(Command::ResizeHold(Box::new(resize))).await;
            client.public.stage.mark_idle(&client.name);
            result
        })?;
        world.require(result.is_ok() == fits, "a hold grows only within the ticket limit")?;
        if index == 0 {
            world.cut_power(100);
        }
    }
    world.end_script()
}

/// A corrected answer and its history must survive a power cut and a venue move.
pub(super) fn correct_answer(world: &mut World) -> Option<()> {
    world.begin_script()?;
    let key = "diet".to_owned();
    let label = "Diet".to_owned();
    let question = Question { key, label, choices: Vec::new(), is_required: false, is_shown_at_door: false };
    let rules = SalesRules { questions: vec![question], ..SalesRules::default() };
    let show = open_limited_sale(world, Some(Arc::new(rules)))?;
    let order = Race::start(world, &show, 1).finish(world, 1)?[0];
    let venue = show.performance.partition();
    let target = GroupId(3);
    send_answer(world, order, "Fish")?;
    world.spawn_operator_action(OperatorAction::Move { venue, to: target });
    send_answer(world, order, "Vegan")?;
    world.wait_until("the venue has moved", |world| {
        world.directory_view().is_some_and(|view| view.group_of_venue(venue) == target)
    })?;
    world.cut_power(100);
    send_answer(world, order, "Vegan")?;
    world.end_script()?;
    let leader = world.leaders().remove(&target)?.replica;
    let changes = read_ledger(&leader, |ledger| ledger.answer_changes(order)).ok()?;
    let is_corrected = read_orders(world, show.performance)?.first()?.answer("diet") == "Vegan";
    world.require(is_corrected && changes.len() == 2, "the order has the last answer, and each change once")
}

fn send_answer(world: &mut World, order: OrderId, answer: &str) -> Option<()> {
    let answers = vec![("diet".to_owned(), answer.to_owned())];
    let correction = AnswerCorrection::new(order, answers, String::new(), organizer_identity().account);
    let mut client = world.new_admin_client().visitor;
    world.wait_for(async move {
        client.submit(Command::CorrectAnswers(Box::new(correction))).await?.ok()?;
        client.public.stage.mark_idle(&client.name);
        Some(())
    })
}

impl Race {
    /// Spreads the aliases evenly over the nodes.
    fn start(world: &mut World, show: &PerformanceSpec, racers: usize) -> Self {
        let race = Self { performance: show.performance, racers, results: Arc::default() };
        let routes: [fn(&NodeId) -> bool; 3] =
            [|node| *node == FIRST_NODE, |node| *node == LEADER, |node| *node == FOLLOWER];
        for route in routes.into_iter().cycle().take(racers) {
            let mut client = world.new_admin_client().visitor;
            client.reaches = route;
            let show = show.clone();
            let results = Arc::clone(&race.results);
            world.outside.spawn(async move {
                let order = order_as_alias(&mut client, &show).await;
                client.public.stage.mark_idle(&client.name);
                results.lock().push(order);
            });
        }
        race
    }

    fn is_over(&self) -> bool {
        self.results.lock().len() == self.racers
    }

    /// Requires exactly `expected` orders, and returns them once they are paid.
    fn finish(self, world: &mut World, expected: usize) -> Option<Vec<OrderId>> {
        world.wait_until("every alias has a response", |_world| self.is_over())?;
        let placed: Vec<OrderId> = self.results.lock().iter().flatten().copied().collect();
        let count = placed.len();
        world.require(count == expected, &format!("{expected} aliases get a ticket, but {count} did"))?;
        world.wait_until("the orders are paid", |world| {
            let orders = read_orders(world, self.performance).unwrap_or_default();
            let paid = orders
                .iter()
                .filter(|order| order.status == OrderStatus::Booked && order.erasure_obstacle(0).is_none());
            paid.filter(|order| placed.contains(&order.id)).count() == expected
        })?;
        placed.iter().for_each(|order| world.auditor.record_booking(*order));
        Some(placed)
    }
}

/// Orders a ticket as a new guest with a new alias. Any rejection other than the ticket limit is a violation.
async fn order_as_alias(client: &mut SimClient, show: &PerformanceSpec) -> Option<OrderId> {
    let secret = client.dice.next_u128();
    let auditor = client.public.auditor.clone();
    auditor.record_request(secret, show.performance, 1, true);
    let selection = Selection::Areas(vec![AreaRequest { area: 0, concession: 0, quantity: 1 }]);
    let held = match client.send_command(Command::Hold(hold_request(show, secret, selection))).await?.1 {
        Ok(Outcome::Held(held)) => held,
        other => {
            auditor.record_violation(format!("unexpected result of an alias's hold: {other:?}"));
            return None;
        }
    };
    auditor.record_hold(held.hold, show.performance, &held.places);
    let mut command = order_command(held.hold, secret, CARD_OK);
    if let Command::PlaceOrder(request) = &mut command {
        let email = format!("ann+{secret:x}@example.org");
        request.buyer = Buyer { email, name: "Ann".to_owned(), ..Buyer::default() };
    }
    match client.send_command(command).await?.1 {
        Ok(Outcome::Ordered { order, .. }) => {
            auditor.record_order(order, held.hold);
            return Some(order);
        }
        Err(Refusal::TicketLimit { limit: TICKET_LIMIT }) => {}
        other => auditor.record_violation(format!("unexpected result of an alias's order: {other:?}")),
    }
    None
}

fn open_limited_sale(world: &mut World, rules: Option<Arc<SalesRules>>) -> Option<PerformanceSpec> {
    let paid = world.performance(Admission::Paid)?;
    let venue = paid.performance.partition();
    let show =
        PerformanceSpec { performance: PerformanceId::from_parts(START_MS, venue, 4), area: 30, ..paid };
    let terms = Terms {
        ticket_limit: TICKET_LIMIT,
        hold_ms: TIMEOUT_MS,
        payment_ms: TIMEOUT_MS,
        rules,
        ..sale_terms(HallId::from_parts(START_MS, venue, 5), 1, &show)
    };
    let mut admin = world.new_admin_client();
    world.wait_for(async move {
        admin.open_with_terms(&show, terms).await?;
        admin.visitor.public.auditor.record_on_sale(show.clone());
        admin.visitor.public.stage.mark_idle(&admin.visitor.name);
        Some(show)
    })
}

fn cancel(world: &mut World, order: OrderId) -> Option<()> {
    let ground = CancellingParty::Seller;
    let reason = "returned".to_owned();
    world.auditor.record_cancel_request(order);
    submit(world, Command::CancelTickets { order, tickets: Vec::new(), ground, reason, by: None })?;
    world.auditor.record_cancel_result(order, true);
    Some(())
}

/// Sends a command that must succeed.
fn submit(world: &mut World, command: Command) -> Option<()> {
    let mut client = world.new_admin_client().visitor;
    world.wait_for(async move {
        client.send_command(command).await?.1.ok()?;
        client.public.stage.mark_idle(&client.name);
        Some(())
    })
}

/// Reads a performance's orders at the leader of the group that owns it.
fn read_orders(world: &World, performance: PerformanceId) -> Option<Vec<Order>> {
    let group = world.directory_view()?.group_of_venue(performance.partition());
    let leader = world.leaders().remove(&group)?.replica;
    read_ledger(&leader, |ledger| ledger.performance_orders(performance, None, usize::MAX)).ok()
}
