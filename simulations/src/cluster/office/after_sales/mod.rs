//! The after-sales workload: sales of every channel, mixed with scans, returns, transfers, disputes and debts.
//!
//! Each [`Workload`] has a performance and a till of its own, and sends one request at a time. It therefore knows how
//! much money changed hands, while nodes crash and the venue moves. The production outbox sends its refunds to the
//! simulated gateway, and the production branch worker reports its reseller's sales. Webhooks are not simulated, so
//! the workload submits disputes and dashboard refunds itself: late, repeatedly and out of order.

mod actions;
mod audit;

use std::collections::BTreeMap;
use std::sync::Arc;

use marquee_ledger::box_office::allotment::{AllotmentCommand, AllotmentSeats};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::door::Scan;
use marquee_ledger::orders::order::GatewayRefundState;
use marquee_ledger::{Command, HallId, OrderId, PerformanceId, TillId};
use parking_lot::Mutex;

pub(super) use self::audit::check_ledger;
use super::staff::{OPENING_FLOAT, open_till};
use super::{PRICE, VenueWithBranch};
use crate::cluster::admin::{AdminClient, START_MS, sale_terms};
use crate::cluster::auditor::PerformanceSpec;
use crate::cluster::customers::SimClient;

/// Number of workloads in a run.
pub(super) const WORKLOADS: u8 = 3;
const SEAT_COUNT: u32 = 60;
/// The seats from this index on are allotted to the reseller.
const FIRST_ALLOTTED_SEAT: u32 = 48;

/// The records of the workloads that have finished.
pub(super) type FinishedRecords = Arc<Mutex<Vec<Records>>>;

/// Everything that a workload experienced. Amounts are in minor units.
pub(super) struct Records {
    performance: PerformanceId,
    till: TillId,
    drawer: i64,
    terminal: i64,
    purchases: Vec<Purchase>,
    /// The scans that let somebody in and were not undone.
    admissions: Vec<Scan>,
    /// Number of accepted actions, by name.
    pub(super) counts: BTreeMap<&'static str, u32>,
}

struct Purchase {
    id: OrderId,
    method: Method,
    /// Net amount that the till or the reseller holds. The gateway has its own records.
    collected: i64,
    transferred_in: i64,
    transferred_out: i64,
    goodwill: i64,
    debts_written_off: i64,
    /// Whether staff wrote off an unpaid invoice or chargeback.
    is_written_off: bool,
    /// Amount and current state of each dispute and dashboard refund.
    at_gateway: Vec<(i64, GatewayRefundState)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Method {
    Web,
    Cash,
    Card,
    Invoice,
    Comp,
    Reseller,
}

struct Workload {
    client: SimClient,
    house: VenueWithBranch,
    terms: Terms,
    records: Records,
    /// Gateway events and offline scans that have yet to reach the ledger.
    in_transit: Vec<Command>,
}

/// Runs the workload with the given number until the run enters its final phase. `house` must be a venue that is
/// never taken over, because a takeover may lose acknowledged commands.
pub(super) async fn run(
    director: AdminClient,
    house: VenueWithBranch,
    number: u8,
    finished: FinishedRecords,
) {
    let public = director.visitor.public.clone();
    let name = director.visitor.name.clone();
    match run_until_closing(director, house, number).await {
        Some(records) => finished.lock().push(records),
        None => public.auditor.record_violation(format!("the after-sales workload of {name} did not finish")),
    }
    public.stage.mark_idle(&name);
}

async fn run_until_closing(mut director: AdminClient, house: VenueWithBranch, number: u8) -> Option<Records> {
    let venue = house.venue();
    let counter = 10 + number;
    let performance = PerformanceId::from_parts(START_MS, venue, counter.into());
    let hall = HallId::from_parts(START_MS, venue, counter.into());
    let show = PerformanceSpec { performance, seats: SEAT_COUNT, area: 0, price: PRICE };
    director.open_performance(hall, 1, &show).await?;
    let mut client = director.visitor;
    let office = performance.office();
    let till = office.till(counter);
    open_till(&mut client, till).await?;
    let block = AllotmentSeats::Seats((FIRST_ALLOTTED_SEAT..SEAT_COUNT).collect());
    let allot = AllotmentCommand::Allot { branch: house.branch, performance, block, back_ms_before: None };
    let allotted = client.send_office_action(office, OfficeCommand::Venue(allot)).await?;
    let Ok(Some(OfficeOutcome::Allotted(allotment))) = allotted.result else { return None };

    let (purchases, admissions, counts) = Default::default();
    let records =
        Records { performance, till, drawer: OPENING_FLOAT, terminal: 0, purchases, admissions, counts };
    let terms = sale_terms(hall, 1, &show);
    let mut workload = Workload { client, house, terms, records, in_transit: Vec::new() };
    while !workload.client.public.stage.is_closing() {
        workload.client.sleep_between(5, 80).await;
        if let Some(action) = workload.perform_random_action().await {
            *workload.records.counts.entry(action).or_default() += 1;
        }
    }
    while !workload.in_transit.is_empty() {
        workload.deliver_message().await?;
    }
    // The operator's cleanup waits until the branch has reported all sales and returned the allotment.
    let recall = OfficeCommand::Venue(AllotmentCommand::Recall(allotment));
    workload.client.send_office_action(office, recall).await?;
    Some(workload.records)
}
