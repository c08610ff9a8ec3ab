//! Moves a venue between nodes under load, and kills the source leader during the moves.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use serde::Serialize;
use serde_json::{Value, json};

use super::buyer::{Buyers, PurchaseLog};
use super::{Executable, Fleet, poll_until};
use crate::load::audit::{Findings, read_back};
use crate::load::customer::{AcquiredSeats, CustomerTask, PurchaseParams};
use crate::venue_setup::LoadTestVenue;

const NODE_COUNT: u8 = 3;
const SEAT_COUNT: u32 = 50_000;
/// Delays between requesting a move and killing the source leader. They roughly hit four phases: before the
/// start, copying, the ownership change and cleanup.
const KILL_DELAYS_MS: [u64; 4] = [0, 40, 120, 400];

/// Results of the moves.
#[derive(Debug, Serialize)]
pub struct MoveReport {
    /// How long sales were frozen in each undisturbed move, in milliseconds.
    pub frozen_ms: Vec<u64>,
    /// Time from each leader kill to the first purchase after it, in milliseconds.
    pub outages_ms: Vec<u64>,
    /// Number of acknowledged purchases.
    pub bought: usize,
    /// Number of retries after a lost, late or inconclusive response.
    pub asked_again: u64,
    /// Definite rejections. There should be none.
    pub refused: Vec<String>,
    /// Discrepancies found when reading everything back.
    pub findings: Findings,
}

impl MoveReport {
    /// Returns whether all acknowledged sales are intact and no buyer was rejected.
    #[must_use]
    pub fn is_correct(&self) -> bool {
        self.findings.is_clean() && self.refused.is_empty()
    }
}

/// Moves a venue of 50,000 seats `calm` times undisturbed, then once for each kill delay, with `buyers`
/// buyers at each surviving node. Finally reads every purchase back and verifies all ledgers.
///
/// # Errors
/// Fails if a move does not finish, sales do not resume, or a ledger fails verification.
pub async fn run_moves(
    program: Executable,
    data: &Path,
    calm: u32,
    buyers: usize,
    mut notify: impl FnMut(String),
) -> anyhow::Result<MoveReport> {
    let fleet = Fleet::start(program, NODE_COUNT, data).await?;
    let mut organizer = fleet.organizer(1).await?;
    let mut stage = LoadTestVenue::build(&mut organizer, "moving").await?;
    let hall = stage.add_hall(&mut organizer, SEAT_COUNT).await?;
    let performances = stage.add_performances(&mut organizer, &hall, 1).await?;
    let group = fleet.group_of(1, stage.venue()).await?;
    let owner = group.trim_start_matches('g').parse().context("unexpected group id")?;
    let venue = stage.venue().to_owned();
    let performance = performances.first().context("no performance was created")?.clone();
    let book = PurchaseLog::default();
    let mut tour = MoveRun { fleet, venue, owner, performance, buyers, rounds: 0, book };
    let mut frozen_ms = Vec::new();
    let mut outages_ms = Vec::new();
    for _move in 0..calm {
        let frozen = tour.move_undisturbed().await?;
        notify(format!("moved: sales were frozen for {frozen} ms"));
        frozen_ms.push(frozen);
    }
    for after in KILL_DELAYS_MS.map(Duration::from_millis) {
        let outage = tour.move_and_kill(after).await.with_context(|| format!("killed after {after:?}"))?;
        let outage = u64::try_from(outage.as_millis()).unwrap_or(u64::MAX);
        notify(format!("leader killed after {after:?}: sales resumed after {outage} ms"));
        outages_ms.push(outage);
    }
    tour.finish(frozen_ms, outages_ms, performances).await
}

struct MoveRun {
    fleet: Fleet,
    venue: String,
    /// The member whose group owns the venue.
    owner: u8,
    performance: String,
    buyers: usize,
    rounds: u32,
    book: PurchaseLog,
}

impl MoveRun {
    const fn next_owner(&self) -> u8 {
        self.owner % NODE_COUNT + 1
    }

    /// Starts buyers at the given members and waits for their first purchases.
    async fn start_buyers(&mut self, members: &[u8]) -> anyhow::Result<Buyers> {
        self.rounds += 1;
        let nodes: Vec<_> = members.iter().map(|member| self.fleet.address(*member)).collect();
        let buyers = Buyers::start(&nodes, self.buyers, &self.performance, &format!("move{}", self.rounds));
        let warm = 10 * self.buyers;
        poll_until("the first purchases", async || (buyers.purchase_count() >= warm).then_some(())).await?;
        Ok(buyers)
    }

    async fn request_move(&self, through: u8) -> anyhow::Result<()> {
        let mut operator = self.fleet.operator(through).await?;
        let path = format!("/v1/cluster/venues/{}/move", self.venue);
        let form = json!({ "to": format!("n{}", self.next_owner()) });
        let reported: Value = operator.call("POST", &path, Some(&form)).await?;
        ensure!(reported["decided"] == true, "the move was not started: {reported}");
        Ok(())
    }

    /// Waits until a member reports the move as complete and, for an undisturbed move, reports the freeze
    /// time.
    async fn wait_for_move(&self, through: u8, is_calm: bool) -> anyhow::Result<Value> {
        let mut operator = self.fleet.operator(through).await?;
        let path = format!("/v1/cluster/venues/{}/move", self.venue);
        let to = format!("g{}", self.next_owner());
        let looked = poll_until("the venue's move", async || {
            let look: Value = operator.call("GET", &path, None).await.ok()?;
            let prints_trace = !is_calm || look["frozen_ms"].is_u64();
            (look["group"] == to.as_str() && look["moving_to"].is_null() && prints_trace).then_some(look)
        });
        looked.await
    }

    /// Performs one undisturbed move and returns how long sales were frozen, in milliseconds.
    async fn move_undisturbed(&mut self) -> anyhow::Result<u64> {
        let all: Vec<_> = self.fleet.running().collect();
        let buyers = self.start_buyers(&all).await?;
        self.request_move(self.owner).await?;
        let look = self.wait_for_move(self.owner, true).await?;
        let moved = Instant::now();
        poll_until("a purchase after the move", async || buyers.has_bought_since(moved).then_some(()))
            .await?;
        self.owner = self.next_owner();
        self.record_purchases(buyers.stop().await);
        look["frozen_ms"].as_u64().context("the move status has no freeze time")
    }

    /// Performs one move and kills the source leader after the given delay. Returns the time until the next
    /// purchase.
    async fn move_and_kill(&mut self, after: Duration) -> anyhow::Result<Duration> {
        let replica = self.owner;
        self.fleet.wait_for_leader(&format!("g{replica}"), replica).await?;
        let others: Vec<_> = self.fleet.running().filter(|member| *member != replica).collect();
        let through = *others.first().context("no other member is running")?;
        let buyers = self.start_buyers(&others).await?;
        self.request_move(through).await?;
        tokio::time::sleep(after).await;
        self.fleet.kill(replica)?;
        let killed = Instant::now();
        poll_until("a purchase after the kill", async || buyers.has_bought_since(killed).then_some(()))
            .await?;
        self.wait_for_move(through, false).await?;
        let moved = Instant::now();
        poll_until("a purchase after the move", async || buyers.has_bought_since(moved).then_some(()))
            .await?;
        let book = buyers.stop().await;
        let later = book.bought.iter().filter(|bought| bought.asked_at > killed);
        let first = later.map(|bought| bought.booked_at).min().context("nothing was bought")?;
        self.record_purchases(book);
        self.owner = self.next_owner();
        self.fleet.restart(replica).await?;
        self.fleet.wait_until_replicated(NODE_COUNT.into()).await?;
        Ok(first - killed)
    }

    fn record_purchases(&mut self, mut book: PurchaseLog) {
        self.book.bought.append(&mut book.bought);
        self.book.refused.append(&mut book.refused);
        self.book.asked_again += book.asked_again;
    }

    async fn finish(
        mut self,
        frozen_ms: Vec<u64>,
        outages_ms: Vec<u64>,
        performances: Vec<String>,
    ) -> anyhow::Result<MoveReport> {
        let PurchaseLog { bought, refused, asked_again } = self.book;
        let possessions: Vec<AcquiredSeats> = bought.into_iter().map(|bought| bought.possession).collect();
        let bought = possessions.len();
        let wish =
            PurchaseParams { performances, tickets: 1, card: "card_ok".to_owned(), run: String::new() };
        let mut organizer = self.fleet.organizer(1).await?;
        let findings =
            read_back(&mut organizer, &wish, CustomerTask::Purchase, possessions, |_read| {}).await?;
        self.fleet.stop_all().await?;
        for member in 1..=NODE_COUNT {
            let report = self.fleet.verify(member)?;
            ensure!(report["whole"] == true, "a ledger of member {member} failed verification: {report}");
        }
        Ok(MoveReport { frozen_ms, outages_ms, bought, asked_again, refused, findings })
    }
}
