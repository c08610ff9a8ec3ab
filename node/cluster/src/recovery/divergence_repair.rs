//! Honors the responses that a replica gave while its state had diverged from the majority.
//!
//! A diverged replica saves its state under other table names and replaces it with the majority's. If it was
//! the leader in the meantime, buyers got responses based on the old state. This module reads that state and
//! brings the group up to date: it restores unknown orders and records unknown payments. Each buyer gets the
//! seats or a refund. Cases that need an operator are logged, and the old state is then kept. If a sale
//! cannot be restored, its seats look free, so its venue's online sales are paused.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use marquee_ledger::accounting::documents::DocumentCommand;
use marquee_ledger::command::PaymentResult;
use marquee_ledger::operations::migration::OrderImport;
use marquee_ledger::orders::order::{OrderStatus, PaymentStatus, TicketStatus};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{Command, Order, Refusal, Request, RequestKey};
use marquee_replication::gossip::Gossip;
use marquee_replication::{DivergedState, DivergenceStatus, GroupId};

use crate::replica::{Failure, Replica};
use crate::workers::Worker;

/// Interval for gossiping this replica's divergence status and checking for saved diverged states.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// Constant mixed with the order's id and secret to form the idempotency key of a restore.
const IDEMPOTENCY_KEY_SALT: u128 = 0x7265_7374_6f72_6500_0000_0000_0000_0000;

/// Returns the gossip key for the log index at which a node's replica diverged from the majority.
#[must_use]
pub fn diverged_gossip_key(group: GroupId) -> String {
    format!("parted/{group}")
}

/// Returns the gossip key for the log index since which a group's replicas differ without a majority.
#[must_use]
pub fn no_majority_gossip_key(group: GroupId) -> String {
    format!("split/{group}")
}

/// Gossips this replica's divergence status, and restores the orders and payments that it confirmed while
/// diverged. Runs until dropped.
pub async fn run_repair_worker(replica: Replica, gossip: Gossip) {
    let worker = replica.register_worker("divergence-repair");
    worker.run(|| report_and_repair(&worker, &replica, &gossip)).await;
}

async fn report_and_repair(worker: &Worker, replica: &Replica, gossip: &Gossip) {
    let diverged = diverged_gossip_key(replica.id());
    let split = no_majority_gossip_key(replica.id());
    let mut seen = BTreeSet::new();
    loop {
        match replica.group().metrics().standing {
            DivergenceStatus::Diverged { since } => gossip.set(&diverged, since.to_string()),
            DivergenceStatus::NoMajority { since } => gossip.set(&split, since.to_string()),
            DivergenceStatus::Agrees { .. } => {
                gossip.remove(&diverged);
                gossip.remove(&split);
                worker.run_round(repair_all(replica, &mut seen)).await;
            }
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

/// Restores the orders and payments from every saved diverged state. `seen` collects the states that need an
/// operator, which are then skipped.
async fn repair_all(replica: &Replica, seen: &mut BTreeSet<u64>) {
    let leftovers = match replica.group().diverged_states() {
        Ok(leftovers) => leftovers,
        Err(error) => {
            return tracing::debug!(group = %replica.id(), error = error.format_chain(), "failed to list diverged states; will retry");
        }
    };
    for leftover in leftovers {
        if seen.contains(&leftover.number) {
            continue;
        }
        match repair_orders(replica, &leftover).await {
            Ok(true) => match replica.group().remove_diverged_state(leftover.number).await {
                Ok(()) => tracing::warn!(
                    group = %replica.id(), since = leftover.since,
                    "all responses from this replica's diverged state are settled; deleted that state"
                ),
                Err(error) => {
                    tracing::debug!(group = %replica.id(), %error, "failed to delete the diverged state; will retry")
                }
            },
            Ok(false) => _ = seen.insert(leftover.number),
            Err(failure) => {
                tracing::info!(group = %replica.id(), %failure, "failed to settle responses from this replica's diverged state; will retry");
            }
        }
    }
}

/// Restores the orders and payments that only one saved diverged state has. Returns `false` if an operator
/// must review something.
async fn repair_orders(replica: &Replica, leftover: &DivergedState) -> Result<bool, Failure> {
    if leftover.answered < leftover.since {
        return Ok(true);
    }
    tracing::trace!(target: "probe", diverged_replica_had_answered = true);
    restart_number_sequence(replica, leftover).await?;
    let mut is_all = has_no_office_activity(replica, leftover)?;
    let repairs = plan_repairs(replica, leftover)?;
    let lost = repairs.iter().filter(|(order, action)| is_sale_lost(order, action));
    let venues: BTreeSet<u32> = lost.map(|(order, _action)| order.id.partition()).collect();
    for venue in venues {
        pause_sales(replica, leftover, venue).await?;
    }
    for (order, owed) in repairs {
        let id = order.id;
        let status = order.status;
        let request = match owed {
            RepairAction::Nothing => continue,
            RepairAction::Order { layout_version } => {
                let body = id.0 ^ IDEMPOTENCY_KEY_SALT;
                let secret = order.secret.0;
                let key = Some(RequestKey { id: body ^ secret.rotate_left(64), body });
                let lost = OrderImport { order, layout_version, keeps_day: true };
                Request { key, command: Command::Restore(Box::new(lost)) }
            }
            RepairAction::Payment { intent } => {
                let amount = replica.snapshot()?.ledger()?.amount_due(&order)?;
                let result = PaymentResult::Captured { intent, amount };
                Request { key: None, command: Command::SettlePayment { order: id, result } }
            }
            RepairAction::Judgement | RepairAction::PartlyCanceledOrder => {
                is_all = false;
                tracing::error!(
                    group = %replica.id(), order = %id, ?status, buyer = order.buyer.email,
                    "tickets were cancelled only on this diverged replica; review the order with its buyer"
                );
                continue;
            }
        };
        match replica.submit_ledger(request).await?.result {
            Ok(outcome) => tracing::warn!(
                group = %replica.id(), order = %id, ?status, ?outcome,
                "restored an order or payment that only this diverged replica had confirmed"
            ),
            Err(Refusal::AlreadyExists) => {}
            Err(refusal) => {
                is_all = false;
                tracing::error!(
                    group = %replica.id(), order = %id, ?status, %refusal,
                    "failed to restore an order or payment that only this diverged replica had \
                     confirmed; review the order with its buyer"
                );
            }
        }
    }
    Ok(is_all)
}

/// Returns whether the buyer has valid tickets that the group lacks, and that [`Command::Restore`] cannot book.
fn is_sale_lost(order: &Order, action: &RepairAction) -> bool {
    let is_unrestorable = match action {
        RepairAction::Order { .. } => {
            let is_paid_at_till =
                order.is_paid_at_counter() && matches!(order.payment, PaymentStatus::Captured { .. });
            is_paid_at_till
                || order.is_imported()
                || order.is_partly_settled()
                || order.has_other_orders()
                || !order.refunds.is_empty()
        }
        RepairAction::PartlyCanceledOrder => true,
        RepairAction::Nothing | RepairAction::Payment { .. } | RepairAction::Judgement => false,
    };
    is_unrestorable && order.valid_tickets().next().is_some()
}

async fn pause_sales(replica: &Replica, leftover: &DivergedState, venue: u32) -> Result<(), Failure> {
    let lost_since_ms = {
        let snapshot = replica.snapshot()?;
        let aside = snapshot
            .ledger_renamed(|name| leftover.table_name(name).unwrap_or_else(|| format!("{name}.none")))?;
        diverged_at_ms(&aside, leftover)?
    };
    match replica.submit(None, Command::PauseSales { venue, lost_since_ms }).await {
        Ok(_answer) => tracing::error!(
            venue,
            "only this diverged replica has some of the venue's sales, so online sales were paused; run \
             `marquee payments reconcile --plan`, and follow the steps that it prints"
        ),
        Err(failure) => return Err(failure),
    }
    Ok(())
}

/// Returns the time of the last log entry before the divergence, in Unix milliseconds.
fn diverged_at_ms(aside: &Reader<'_>, leftover: &DivergedState) -> Result<u64, Failure> {
    Ok(aside.chain_link_up_to(leftover.since.saturating_sub(1))?.map_or(0, |link| link.now_ms))
}

/// Starts new invoice series at the venues that have documents in the saved diverged state. The epoch comes from that
/// state, so a retry starts no further series.
async fn restart_number_sequence(replica: &Replica, leftover: &DivergedState) -> Result<(), Failure> {
    let (venues, epoch) = {
        let snapshot = replica.snapshot()?;
        let aside = snapshot
            .ledger_renamed(|name| leftover.table_name(name).unwrap_or_else(|| format!("{name}.none")))?;
        let epoch = aside.chain_head()?.map_or(0, |head| head.now_ms);
        (aside.venues_with_documents()?, epoch)
    };
    for venue in venues {
        if !replica.sells_venue(venue)? {
            continue;
        }
        let command = Command::Document(DocumentCommand::RestartSequence { venue, epoch });
        if let Err(refusal) = replica.submit_ledger(Request { key: None, command }).await?.result {
            tracing::warn!(venue, %refusal, "failed to start new invoice series after a divergence; the old ones continue");
        }
    }
    Ok(())
}

/// Returns whether the saved diverged state has no receipts, scans or branch sales since the divergence.
/// These cannot be restored automatically.
fn has_no_office_activity(replica: &Replica, leftover: &DivergedState) -> Result<bool, Failure> {
    let snapshot = replica.snapshot()?;
    let aside = snapshot
        .ledger_renamed(|name| leftover.table_name(name).unwrap_or_else(|| format!("{name}.none")))?;
    let done = aside.activity_since(diverged_at_ms(&aside, leftover)?.saturating_sub(1))?;
    if !done.is_empty() {
        tracing::error!(group = %replica.id(), ?done, "this replica served box offices while diverged; compare their records with their printed \
         receipts");
    }
    Ok(done.is_empty())
}

/// The action needed to honor a diverged replica's response to a buyer.
#[derive(Debug, Clone, PartialEq, Eq)]
enum RepairAction {
    /// The group has the same or a later version of the order.
    Nothing,
    /// The group lacks the order.
    Order {
        /// The hall's layout version when the order was placed.
        layout_version: u32,
    },
    /// The group lacks the order's payment.
    Payment {
        /// The gateway's id for the payment.
        intent: String,
    },
    /// An operator must decide: the group still has tickets that the buyer saw cancelled, and they may or may
    /// not have been refunded, or it lacks a recorded bank transfer.
    Judgement,
    /// An operator must decide: the group lacks the order, and only some of its tickets are canceled.
    PartlyCanceledOrder,
}

/// Returns the repair action for an order that exists both in the diverged state (`here`) and in the group's
/// current state (`now`).
fn action_for_known_order(here: &Order, now: &Order) -> RepairAction {
    let mut tickets = here.tickets.iter().zip(&now.tickets);
    let is_given_back = tickets
        .any(|(here, now)| here.status == TicketStatus::Cancelled && now.status == TicketStatus::Valid);
    if is_given_back || (!here.refunds.is_empty() && now.refunds.is_empty()) {
        return RepairAction::Judgement;
    }
    let is_unpaid =
        matches!(now.status, OrderStatus::AwaitingPayment | OrderStatus::Expired | OrderStatus::Declined);
    match (&here.payment, &here.intent) {
        (PaymentStatus::Captured { .. }, Some(intent)) if is_unpaid => {
            RepairAction::Payment { intent: intent.clone() }
        }
        // Staff must record the bank transfer again.
        (PaymentStatus::Captured { .. }, None) if is_unpaid && here.is_paid_by_transfer() => {
            RepairAction::Judgement
        }
        _ if is_unpaid && here.invoice_payments() > now.invoice_payments() => RepairAction::Judgement,
        _ => RepairAction::Nothing,
    }
}

/// Returns the action needed for an order whose id the group does not know. `twin` is the same purchase under
/// the group's own id, since diverged replicas allocate different ids.
///
/// Only responses given by this replica need honoring. A paid order always needs action, because the payment
/// may be recorded only here. A free order needs none if the group has it, another leader responded, or the
/// buyer cancelled it.
fn action_for_missing_order(
    here: &Order,
    answered: u64,
    twin: Option<&Order>,
    layout_version: u32,
) -> RepairAction {
    let given_back = here.tickets.iter().filter(|ticket| ticket.status == TicketStatus::Cancelled).count();
    // If the order is unchanged since it was placed, `changed_at_index` is the entry that placed it.
    let is_as_placed = given_back == 0 && here.tickets.iter().all(|ticket| ticket.serial == 0);
    let is_of_another_home = is_as_placed && here.changed_at_index > answered;
    // A later entry may have been meant for another buyer's order with the same id.
    let is_given_back_here = given_back == here.tickets.len() && here.changed_at_index <= answered;
    let is_free = here.payment == PaymentStatus::Free;
    tracing::trace!(target: "probe", diverged_free_order = is_free && (twin.is_some() || is_of_another_home || is_given_back_here));
    if let Some(twin) = twin.filter(|_twin| is_free) {
        action_for_known_order(here, twin)
    } else if is_free && (is_of_another_home || is_given_back_here) {
        RepairAction::Nothing
    } else if (1..here.tickets.len()).contains(&given_back) {
        RepairAction::PartlyCanceledOrder
    } else if given_back > 0 {
        RepairAction::Judgement
    } else {
        RepairAction::Order { layout_version }
    }
}

/// Identifies a purchase regardless of its order id: the buyer's first secret, the performance and the log
/// time of the order.
fn purchase_key(order: &Order) -> (u128, u128, u64) {
    (order.original_secret().0, order.performance.0, order.placed_at_ms)
}

/// Returns the orders that the diverged replica placed or changed after it diverged, each with the action it
/// needs.
fn plan_repairs(replica: &Replica, leftover: &DivergedState) -> Result<Vec<(Order, RepairAction)>, Failure> {
    let snapshot = replica.snapshot()?;
    let now = snapshot.ledger()?;
    let aside = snapshot
        .ledger_renamed(|name| leftover.table_name(name).unwrap_or_else(|| format!("{name}.none")))?;
    let since = now.orders_since(leftover.since)?;
    let twins: BTreeMap<_, _> = since.iter().map(|order| (purchase_key(order), order)).collect();
    let mut debts = Vec::new();
    for order in aside.orders_since(leftover.since)? {
        // A different order may have been given the same id.
        let known = now.order(order.id)?.filter(|known| known.is_same_purchase(&order));
        let owed = match known {
            Some(known) => action_for_known_order(&order, &known),
            None => match layout_version_of(&aside, &order)? {
                Some(layout_version) => {
                    let twin = twins.get(&purchase_key(&order)).copied();
                    action_for_missing_order(&order, leftover.answered, twin, layout_version)
                }
                None => RepairAction::Nothing,
            },
        };
        debts.push((order, owed));
    }
    Ok(debts)
}

fn layout_version_of(ledger: &Reader<'_>, order: &Order) -> Result<Option<u32>, Failure> {
    Ok(ledger.performance(order.performance)?.map(|performance| performance.terms.layout_version))
}

#[cfg(test)]
mod tests {
    use marquee_ledger::box_office::till::COUNTER_GATEWAY;
    use marquee_ledger::catalog::terms::RefundPolicy;
    use marquee_ledger::command::{PaymentChoice, PricedSeat, SeatOrArea, Secret};
    use marquee_ledger::orders::order::{Buyer, Refund, RefundStatus, Ticket};
    use marquee_ledger::{EventId, HoldId, OrderId, PerformanceId};

    use super::*;

    /// Builds an order in a given state: `placed`, `paid` (with tickets), `back` (cancelled and refunded),
    /// `lapsed` or `declined`.
    fn order(standing: &str) -> Order {
        let (status, is_paid, ticket) = match standing {
            "placed" => (OrderStatus::AwaitingPayment, false, TicketStatus::Pending),
            "paid" => (OrderStatus::Booked, true, TicketStatus::Valid),
            "back" => (OrderStatus::Cancelled, true, TicketStatus::Cancelled),
            "lapsed" => (OrderStatus::Expired, false, TicketStatus::Pending),
            "declined" => (OrderStatus::Declined, false, TicketStatus::Pending),
            other => panic!("{other}"),
        };
        let place = PricedSeat { place: SeatOrArea::Seat(3), category: 0, concession: 0, price: 500 };
        let refund = Refund {
            amount: 500,
            reason: String::new(),
            requested_at_ms: 2,
            epoch: 0,
            status: RefundStatus::Requested,
            task: None,
            by: None,
            actor: None,
        };
        Order {
            id: OrderId(9),
            performance: PerformanceId(7),
            event: EventId(5),
            hold: HoldId(8),
            buyer: Buyer {
                account: None,
                email: "ann@example.org".to_owned(),
                name: String::new(),
                language: String::new(),
            },
            secret: Secret(1),
            placed_at_ms: 1,
            status,
            choice: PaymentChoice {
                gateway: "sandbox".to_owned(),
                method: String::new(),
                return_url: String::new(),
                seller: String::new(),
                connected: None,
                marketing: None,
                checkout: None,
            },
            payment: if is_paid { PaymentStatus::Captured { at_ms: 1 } } else { PaymentStatus::Pending },
            intent: Some("p1".to_owned()),
            currency: "USD".parse().unwrap(),
            total: 500,
            tickets: vec![Ticket::new(place, ticket)],
            refund_policy: RefundPolicy { until_ms_before: 0, share_basis_points: 0, halves_up: false },
            cancel_until_ms: 0,
            refunds: if standing == "back" { vec![refund] } else { Vec::new() },
            postings: Vec::new(),
            customers: Vec::new(),
            charge_task: None,
            changed_at_index: 1,
            whole_until_ms: 0,
            pricing: None,
            details: None,
            purchase: None,
        }
    }

    #[test]
    fn action_depends_on_both_versions_of_an_order() {
        let paid = RepairAction::Payment { intent: "p1".to_owned() };
        for (here, now, expected) in [
            ("placed", "placed", RepairAction::Nothing),
            ("placed", "lapsed", RepairAction::Nothing),
            ("placed", "paid", RepairAction::Nothing),
            ("paid", "paid", RepairAction::Nothing),
            ("paid", "back", RepairAction::Nothing),
            ("paid", "placed", paid.clone()),
            ("paid", "lapsed", paid.clone()),
            ("paid", "declined", paid),
            ("back", "back", RepairAction::Nothing),
            ("back", "paid", RepairAction::Judgement),
            ("back", "lapsed", RepairAction::Judgement),
            ("lapsed", "paid", RepairAction::Nothing),
        ] {
            assert_eq!(action_for_known_order(&order(here), &order(now)), expected, "{here} here, {now} now");
        }
    }

    #[test]
    fn only_valid_tickets_that_cannot_be_restored_pause_sales() {
        let mut till_sale = order("paid");
        let mut partly_canceled = order("paid");
        COUNTER_GATEWAY.clone_into(&mut till_sale.choice.gateway);
        partly_canceled.tickets.extend(order("back").tickets);
        assert!(!is_sale_lost(&till_sale, &action_for_known_order(&till_sale, &till_sale)));
        let pauses = [order("paid"), order("back"), till_sale, partly_canceled]
            .map(|order| is_sale_lost(&order, &action_for_missing_order(&order, 1, None, 1)));
        assert_eq!(pauses, [false, false, true, true]);
    }

    #[test]
    fn only_orders_confirmed_here_are_restored() {
        let lost = RepairAction::Order { layout_version: 1 };
        // The order was last changed by entry 1.
        for (here, is_free, answered, twin, expected) in [
            ("paid", true, 1, None, lost.clone()),
            ("paid", true, 1, Some("paid"), RepairAction::Nothing),
            ("paid", true, 1, Some("back"), RepairAction::Nothing),
            ("paid", true, 0, None, RepairAction::Nothing),
            ("back", true, 1, None, RepairAction::Nothing),
            ("back", true, 0, None, RepairAction::Judgement),
            ("back", true, 1, Some("paid"), RepairAction::Judgement),
            ("paid", false, 1, Some("paid"), lost.clone()),
            ("paid", false, 0, None, lost.clone()),
            ("placed", false, 1, Some("placed"), lost),
            ("back", false, 1, None, RepairAction::Judgement),
        ] {
            let twin = twin.map(order);
            let mut order = order(here);
            if is_free {
                order.payment = PaymentStatus::Free;
                order.total = 0;
            }
            let owed = action_for_missing_order(&order, answered, twin.as_ref(), 1);
            assert_eq!(owed, expected, "{here}, free: {is_free}, answered: {answered}, twin: {twin:?}");
        }
    }
}
