//! The commerce scenario: buyers use taxes, fees, promo codes, exchanges, a waitlist and documents during faults.
//!
//! 1. One venue sells two performances with different sales rules, and a third one that is usually sold out.
//!    Staff handle the money of a guest's two performances. Some runs include a rolling upgrade.
//! 2. The faults end, and the buyers continue until the rare outcomes have occurred.
//! 3. All nodes lose power for longer than a waitlist offer lasts. Virtual time skips the outage.
//!
//! | Module | Contents |
//! |---|---|
//! | `venue` | The performances, their sales rules and the promo codes |
//! | `buyers` | Purchases, exchanges, cancellations, documents and period closings |
//! | `parties` | Parties that join the waitlist |
//! | `cases`, `till`, `imports` | Disputes, refunds, bank transfers, till sessions and imports whose results are known exactly |
//! | `baskets`, `gift_cards`, `packages` | Such cases for baskets, gift cards, passes, series and renewals |
//! | `bookkeeper` | Sellers, statement items and each seller's periods |
//! | `stock` | The quantities of a tier and an add-on |
//! | `audit` | Checks of every leader's ledger |
//! | `order_checks`, `books` | The audit's checks of lines, documents and codes, and of the journal |
//!
//! The scenario has no disk corruption, diverged replicas or wrong clocks, and no bank transfer reaches its due date.
//! The simulator itself reports disputes, starts the deadlines of offers and copies unlimited codes to the venue,
//! because it delivers no webhooks or e-mail and its performances are not in the catalog.

mod audit;
mod baskets;
mod bookkeeper;
mod books;
mod buyers;
mod cases;
mod gift_cards;
mod imports;
mod order_checks;
mod packages;
mod parties;
mod stock;
mod till;
mod venue;

use marquee_replication::NodeId;
use marquee_replication::testing::SeededRng;

pub(super) use self::audit::CommerceAudit;
pub(crate) use self::audit::CommerceStats;
use self::buyers::Shopper;
pub(super) use self::buyers::request_document;
use self::cases::{STAFF, select_cases};
use self::venue::Venue;
use super::convergence;
use super::plan::{Fault, Plan};
use super::trace::note;
use super::waits::STEP_TIMEOUT_MS;
use super::world::{CONVERGENCE_TIMEOUT_MS, World};

const BUYERS: u64 = 6;
/// Number of parties that accept or decline their offers. One more ignores its offer.
const RESPONSIVE_PARTIES: u64 = 5;
/// The outcomes for which buyers continue after the faults, and the time limit for that in milliseconds.
const AWAITED_OUTCOMES: [&str; 17] = [
    "sales with add-ons",
    "sales with codes",
    "repriced holds",
    "completed exchanges",
    "receipts",
    "invoices",
    "used-up codes",
    "exchanges lost to a cancellation",
    "accepted offers",
    "declined offers",
    "ignored offers",
    "credit notes",
    "closed periods",
    "host periods",
    "guest periods",
    "repeated statements",
    "reversed statements",
];
const OVERTIME_MS_MAX: u64 = 10_000;
/// Time between the upgrades of two nodes, in milliseconds.
const UPGRADE_INTERVAL_MS: u64 = 600;
/// The time to accept an offer for a performance that starts within two hours, in milliseconds.
const OFFER_WINDOW_MS: u64 = 30 * 60_000;
/// Length of the final outage, in milliseconds. The extra minute covers clock skew.
const OUTAGE_MS: u64 = OFFER_WINDOW_MS + 60_000;

/// Adapts a seed's plan to this scenario. Adds venue moves, and removes the faults that damage a node's state or
/// clock, because the audit trusts every leader's committed state.
pub(super) fn adapt_plan(mut plan: Plan, seed: u64) -> Plan {
    plan.faults.retain(|(_at_ms, fault)| {
        !matches!(
            fault,
            Fault::Rot { .. } | Fault::PutBack { .. } | Fault::WrongClock { .. } | Fault::Replace { .. }
        )
    });
    let mut dice = SeededRng::new(seed ^ 0xc033_e2ce);
    for _move in 0..plan.faults.len().min(2) {
        let fault = Fault::Move { venue: dice.next_below(1_000), to: dice.next_below(1_000) };
        plan.faults.push((dice.next_below(plan.storm_ms), fault));
    }
    plan.faults.sort_by_key(|(at_ms, _fault)| *at_ms);
    // The scenario needs the latest feature level before it opens its venue.
    Plan { customers: BUYERS, begins_earlier: false, keys_rot: false, mutant: None, ..plan }
}

/// A [script](super::script) in which buyers shop until every outcome has occurred.
pub(super) fn reach_every_outcome(world: &mut World) -> Option<()> {
    run_script(world, false)
}

/// Like [`reach_every_outcome`], but staff also import orders.
pub(super) fn import_orders(world: &mut World) -> Option<()> {
    run_script(world, true)
}

/// Runs the scenario with random faults. `audit` must be the world's. Odd seeds also import orders.
pub(super) fn run_seed(world: &mut World, audit: &CommerceAudit, seed: u64) -> Option<()> {
    run_scenario(world, audit, OVERTIME_MS_MAX, !seed.is_multiple_of(2))
}

fn run_script(world: &mut World, has_imports: bool) -> Option<()> {
    let audit = CommerceAudit::new(world.auditor.clone());
    world.plan.customers = BUYERS;
    world.commerce = Some(audit.clone());
    run_scenario(world, &audit, STEP_TIMEOUT_MS, has_imports)
}

/// After the faults, buyers continue for up to `overtime_ms`.
fn run_scenario(world: &mut World, audit: &CommerceAudit, overtime_ms: u64, has_imports: bool) -> Option<()> {
    let venue = set_up_cluster(world)?;
    audit.watch(venue.performances(), true);
    spawn_clients(world, venue, audit, has_imports);
    world.schedule_upgrades(world.plan.storm_ms / 3, UPGRADE_INTERVAL_MS);
    world.run_fault_phase();
    world.heal();
    let is_fine = |world: &World| world.auditor.violations().is_empty();
    let cases = select_cases(has_imports);
    world.run_while(overtime_ms, |world| {
        let mut awaited = AWAITED_OUTCOMES.into_iter().chain(cases.iter().map(|(name, _case)| *name));
        is_fine(world) && !awaited.all(|outcome| audit.has_counted(outcome))
    });
    if is_fine(world) && audit.has_counted("ignored offers") {
        cut_power_until_offers_expire(world);
        let is_waiting = |world: &World| is_fine(world) && !audit.has_counted("expired offers");
        if !world.run_while(CONVERGENCE_TIMEOUT_MS, is_waiting) {
            world
                .auditor
                .record_violation("timed out waiting for sales to resume after the outage".to_owned());
        }
    }
    convergence::converge_and_check(world);
    if is_fine(world) {
        audit.check_final_state(world);
    }
    Some(())
}

fn set_up_cluster(world: &mut World) -> Option<Venue> {
    world.add_node(NodeId(1));
    let mut admin = world.new_admin_client();
    let nodes = world.plan.nodes;
    world.wait_for(async move {
        admin.grow_cluster(nodes).await?;
        admin.visitor.public.stage.mark_idle(&admin.visitor.name);
        Some(())
    })?;
    world.wait_until_ready()?;
    let admin = world.new_admin_client();
    world.wait_for(Venue::open(admin))
}

fn spawn_clients(world: &mut World, venue: Venue, audit: &CommerceAudit, has_imports: bool) {
    let new_shopper = |world: &mut World, name: String| {
        let mut client = world.new_admin_client().visitor;
        client.name = name;
        Shopper { client, venue, audit: audit.clone() }
    };
    for number in 0..world.plan.customers {
        let buyer = new_shopper(world, format!("buyer {number}"));
        let seller = new_shopper(world, format!("seller {number}"));
        world.outside.spawn(buyer.shop(seller));
    }
    for number in 0..RESPONSIVE_PARTIES {
        let party = new_shopper(world, format!("party {number}"));
        world.outside.spawn(party.compete_for_seats());
    }
    let party = new_shopper(world, "absent party".to_owned());
    world.outside.spawn(party.ignore_offer());
    for number in 0..STAFF {
        let staff = new_shopper(world, format!("staff {number}"));
        world.outside.spawn(staff.handle_cases(number, has_imports));
    }
    let bookkeeper = new_shopper(world, "bookkeeper".to_owned());
    world.outside.spawn(bookkeeper.keep_books());
}

/// Stops all nodes and advances the clock past the outage. The nodes start in the next step.
fn cut_power_until_offers_expire(world: &mut World) {
    note!(world.trace, "fault: all nodes lose power for {OUTAGE_MS} ms");
    for node in world.sites.keys().copied().collect::<Vec<_>>() {
        world.crash(node, "outage");
    }
    world.now_ms += OUTAGE_MS;
    // The clients must spend the outage now. Otherwise their retries would queue up at the restarted nodes.
    world.outside.run_until(world.now_ms);
}
