//! Measures how long a venue with many orders takes to move to its box office and back over a slow uplink, while a till
//! keeps selling.

use std::cell::Cell;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use futures_util::future::try_join_all;
use serde::Serialize;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::venue::{SalesChannel, TestVenue, Ticket};
use super::{BOX_OFFICE, REGIONAL_NODE};
use crate::fleet::Fleet;
use crate::load::audit::Findings;

/// The seats of each performance. One performance lasts the till for 20 minutes.
const HALL_SEATS: u32 = 5_000;
/// The number of connections that sell the earlier orders.
const HISTORY_CONNECTIONS: usize = 32;
/// The pause between two sales during a switch, and between two requests for its progress.
const INTERVAL: Duration = Duration::from_millis(250);
const SWITCH_TIMEOUT: Duration = Duration::from_secs(1_200);

/// Results of the measurement.
#[derive(Debug, Serialize)]
pub struct Report {
    /// The switches in order. The first opens the box office, and each begins as soon as the previous one has ended.
    pub switches: Vec<Switch>,
    /// Discrepancies found when reading back the sales that were made during the switches.
    pub findings: Findings,
}

/// One move of the venue.
#[derive(Debug, Serialize)]
pub struct Switch {
    /// Whether the venue moved to the box office.
    pub is_opening: bool,
    /// Time from the request until the destination sells and the directory shows it.
    pub seconds: f64,
    /// How long the venue was frozen, according to the source.
    pub frozen_ms: u64,
    /// The longest that the till waited for a sale.
    pub slowest_sale_ms: u128,
    /// The number of sales meanwhile.
    pub sales: usize,
}

/// Sells `orders` orders at a till in the region, limits the uplink of the box office in a fleet created by
/// [`start`](super::start), and moves the venue `switches` times. Fails if a move is canceled or a sale fails.
pub async fn measure(fleet: &Fleet, orders: u32, uplink_kbit: u32, switches: u32) -> anyhow::Result<Report> {
    let mut house = TestVenue::build(fleet, "switching", HALL_SEATS, REGIONAL_NODE).await?;
    let earlier = house.add_performances(fleet, orders.div_ceil(HALL_SEATS)).await?;
    let regional_till = SalesChannel::open_till(fleet.address(REGIONAL_NODE), &house.venue).await?;
    sell_history(fleet, &regional_till, &earlier, orders).await?;

    fleet.ground.limit_uplink(fleet.process(BOX_OFFICE)?.pid(), uplink_kbit)?;
    let mut till = regional_till.for_node(fleet.address(BOX_OFFICE));
    let mut tickets = Vec::new();
    let mut results = Vec::new();
    for is_opening in (0..switches).map(|number| number % 2 == 0) {
        let has_ended = Cell::new(false);
        let moving = async {
            let moved =
                move_venue(fleet, &house.venue, if is_opening { BOX_OFFICE } else { REGIONAL_NODE }).await;
            has_ended.set(true);
            moved
        };
        let selling = sell_until(&mut till, &house.performance, &has_ended);
        let ((duration, frozen_ms), (sold, slowest)) = tokio::try_join!(moving, selling)?;
        results.push(Switch {
            is_opening,
            seconds: duration.as_secs_f64(),
            frozen_ms,
            slowest_sale_ms: slowest.as_millis(),
            sales: sold.len(),
        });
        tickets.extend(sold);
    }
    Ok(Report { switches: results, findings: house.audit(fleet, tickets).await? })
}

async fn sell_history(
    fleet: &Fleet,
    till: &SalesChannel,
    performances: &[String],
    orders: u32,
) -> anyhow::Result<()> {
    let connections = (0..HISTORY_CONNECTIONS).map(|first| async move {
        let mut till = till.for_node(fleet.address(REGIONAL_NODE));
        for order in (0..orders).skip(first).step_by(HISTORY_CONNECTIONS) {
            till.sell(&performances[(order / HALL_SEATS) as usize]).await?;
        }
        anyhow::Ok(())
    });
    try_join_all(connections).await.map(drop)
}

/// Returns the tickets and the duration of the slowest sale.
async fn sell_until(
    till: &mut SalesChannel,
    performance: &str,
    has_ended: &Cell<bool>,
) -> anyhow::Result<(Vec<Ticket>, Duration)> {
    let mut tickets = Vec::new();
    let mut slowest = Duration::ZERO;
    while !has_ended.get() {
        let began = Instant::now();
        tickets.push(till.sell(performance).await?);
        slowest = slowest.max(began.elapsed());
        sleep(INTERVAL).await;
    }
    Ok((tickets, slowest))
}

/// Returns the move's duration, and how long it froze the venue in milliseconds.
async fn move_venue(fleet: &Fleet, venue: &str, member: u8) -> anyhow::Result<(Duration, u64)> {
    let mut operator = fleet.operator(REGIONAL_NODE).await?;
    let path = format!("/v1/cluster/venues/{venue}/move");
    let before: Value = operator.call("GET", &path, None).await?;
    let began = Instant::now();
    operator.create(&path, &json!({"to": format!("n{member}")})).await?;
    loop {
        sleep(INTERVAL).await;
        let Ok(status) = operator.call::<Value>("GET", &path, None).await else {
            // The access token has expired.
            operator = fleet.operator(REGIONAL_NODE).await?;
            ensure!(began.elapsed() < SWITCH_TIMEOUT, "the move's progress is unavailable");
            continue;
        };
        ensure!(began.elapsed() < SWITCH_TIMEOUT, "the move has not finished: {status}");
        if status["epoch"] != before["epoch"] && status["moving_to"].is_null() {
            ensure!(status["group"] == format!("g{member}"), "the move was canceled: {status}");
            if !status["frozen_ms"].is_null() {
                let frozen_ms = status["frozen_ms"].as_u64().context("the pause is not a number")?;
                return Ok((began.elapsed(), frozen_ms));
            }
        }
    }
}
