//! Sells out a venue from both sides of a network partition, half of it through a branch, while tickets are
//! scanned.
//!
//! Every seat is sold, so any seat sold by the wrong side shows up as a double sale. Two gates query the
//! venue's leader. The third is offline and uploads its scans after the partition ends.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use futures_util::future::try_join_all;
use serde::Serialize;
use serde_json::{Value, json};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::time::{Instant, sleep_until, timeout};

use super::client::Client;
use super::venue::{SalesChannel, TestVenue, Ticket, check_in};
use super::{BOX_OFFICE, MEMBERS, OTHER_REGIONAL_NODE, REGIONAL_NODE, VenueLocation};
use crate::fleet::{Fleet, poll_until};
use crate::load::audit::Findings;

/// Every `DUPLICATE_SCAN_EVERY`th scan repeats an admitted ticket. It is not a multiple of three, so every gate gets
/// some repeats.
const DUPLICATE_SCAN_EVERY: u32 = 10;
const SCANS_PER_BATCH: usize = 100;
/// Timeout for one attempt to check that a node shows all results.
const CHECK_TIMEOUT: Duration = Duration::from_secs(2);

/// The size of a run.
#[derive(Debug, Clone, Copy)]
pub struct RunSize {
    /// Total number of single-seat sales on both sides.
    pub sales: u32,
    /// Total number of scans at all gates. Must not exceed `sales`.
    pub scans: u32,
    /// Period over which sales and scans are spread. The partition lasts until all are done.
    pub cut: Duration,
}

/// Results of a run.
#[derive(Debug, Serialize)]
pub struct Report {
    /// Where the venue was hosted.
    pub venue_at: VenueLocation,
    /// Duration of the partition.
    pub cut_seconds: f64,
    /// Sales that the venue acknowledged during the partition.
    pub sold_by_venue: usize,
    /// Sales that the branch acknowledged during the partition.
    pub sold_by_branch: usize,
    /// Acknowledged sales whose seat was also sold to someone else.
    pub double: usize,
    /// Discrepancies found when reading every booking and seat back.
    pub findings: Findings,
    /// Scans that the offline gate uploaded afterward.
    pub reported_late: usize,
    /// Number of those scans that repeated a ticket admitted at another gate.
    pub duplicates_planted: usize,
    /// Number of duplicates that the venue lists with both entries.
    pub duplicates_listed: usize,
    /// Scans that got the wrong result.
    pub misjudged: usize,
    /// Time from the end of the partition until every node showed all seats as booked and counted all
    /// visitors, or `None` on timeout.
    pub visible_seconds: Option<f64>,
}

impl Report {
    /// Returns whether all results are correct, regardless of timing.
    #[must_use]
    pub fn is_correct(&self) -> bool {
        self.double + self.misjudged == 0
            && self.findings.is_clean()
            && self.duplicates_listed == self.duplicates_planted
            && self.visible_seconds.is_some()
    }
}

/// Sells and scans during one partition, on a cluster created by [`start`](super::start). Fails if links
/// cannot be cut or a sale is rejected.
pub async fn sell_during_partition(
    fleet: &Fleet,
    venue_at: VenueLocation,
    sizes: RunSize,
) -> anyhow::Result<Report> {
    ensure!(sizes.scans <= sizes.sales, "there are more scans than tickets");
    let (home, away) = match venue_at {
        VenueLocation::BoxOffice => (BOX_OFFICE, OTHER_REGIONAL_NODE),
        VenueLocation::Region => (REGIONAL_NODE, BOX_OFFICE),
    };
    let mut house = TestVenue::build(fleet, &format!("{venue_at:?}"), sizes.sales, home).await?;
    let (branch, allotted) = house.allot_half(fleet, away).await?;
    let at = fleet.address(home);
    let connected = [house.set_up_scanner("North", at).await?, house.set_up_scanner("South", at).await?];
    let alone = house.set_up_scanner("Garden", at).await?;
    let mut gates = Gates { connected, alone, unreported: Vec::new(), visitors: 0, misjudged: 0 };

    fleet.isolate(BOX_OFFICE)?;
    let span = WorkPeriod { began: Instant::now(), lasts: sizes.cut };
    let own = match venue_at {
        VenueLocation::BoxOffice => SalesChannel::open_till(at, &house.venue).await?,
        VenueLocation::Region => SalesChannel::Web(Client::new(fleet.address(OTHER_REGIONAL_NODE))),
    };
    let other = SalesChannel::open_till(fleet.address(away), &branch).await?;
    let performance = &house.performance;
    let (audience, queue) = unbounded_channel();
    let (mut tickets, of_branch, ()) = tokio::try_join!(
        sell_all(own, performance, sizes.sales - allotted, span, &audience),
        sell_all(other, performance, allotted, span, &audience),
        gates.admit(performance, queue, sizes.scans, span),
    )?;
    let known = gates.alone.get(&format!("/v1/performances/{performance}/door/count")).await?;
    ensure!(
        known["sold"] == tickets.len(),
        "the venue sold {} tickets, but its count during the partition is {known}",
        tickets.len()
    );

    let healed = Instant::now();
    fleet.heal()?;
    gates.upload_offline_scans().await?;
    let looks = MEMBERS.map(|member| {
        wait_until_visible(gates.alone.for_node(fleet.address(member)), performance, gates.visitors)
    });
    let visible_seconds = try_join_all(looks).await.ok().map(|_all| healed.elapsed().as_secs_f64());
    // Upload again, as a scanner would if it missed the response.
    gates.upload_offline_scans().await?;

    let sold_by_venue = tickets.len();
    let sold_by_branch = of_branch.len();
    tickets.extend(of_branch);
    Ok(Report {
        venue_at,
        cut_seconds: (healed - span.began).as_secs_f64(),
        sold_by_venue,
        sold_by_branch,
        double: tickets.len() - tickets.iter().map(|ticket| &ticket.seat).collect::<BTreeSet<_>>().len(),
        findings: house.audit(fleet, tickets).await?,
        reported_late: gates.unreported.len(),
        duplicates_planted: gates.unreported.iter().filter(|(_scan, due)| *due == "used").count(),
        duplicates_listed: count_duplicate_entries(fleet, performance).await?,
        misjudged: gates.misjudged,
        visible_seconds,
    })
}

/// The period over which work is spread.
#[derive(Clone, Copy)]
struct WorkPeriod {
    began: Instant,
    lasts: Duration,
}

impl WorkPeriod {
    async fn wait_for_turn(self, nth: u32, of: u32) {
        sleep_until(self.began + self.lasts * nth / of).await;
    }
}

struct Gates {
    connected: [Client; 2],
    alone: Client,
    /// Scans made by the offline gate, each with its expected result.
    unreported: Vec<(Value, &'static str)>,
    /// Number of distinct tickets admitted.
    visitors: u32,
    misjudged: usize,
}

impl Gates {
    async fn admit(
        &mut self,
        performance: &str,
        mut queue: UnboundedReceiver<String>,
        scans: u32,
        span: WorkPeriod,
    ) -> anyhow::Result<()> {
        let mut inside = String::new();
        for nth in 1..=scans {
            span.wait_for_turn(nth, scans).await;
            let (code, due) = if nth.is_multiple_of(DUPLICATE_SCAN_EVERY) {
                (inside.clone(), "used")
            } else {
                self.visitors += 1;
                (queue.recv().await.context("no tickets left to scan")?, "admitted")
            };
            if let Some(scanner) = self.connected.get_mut(nth as usize % 3) {
                self.misjudged += usize::from(check_in(scanner, performance, &code).await? != due);
                inside = code;
            } else {
                let at = jiff::Timestamp::now().to_string();
                self.unreported.push((json!({"code": code, "key": nth.to_string(), "at": at}), due));
            }
        }
        Ok(())
    }

    async fn upload_offline_scans(&mut self) -> anyhow::Result<()> {
        for batch in self.unreported.chunks(SCANS_PER_BATCH) {
            let scans: Vec<_> = batch.iter().map(|(scan, _due)| scan).collect();
            let verdicts = self.alone.post("/v1/checkins/batch", &json!({"scans": scans})).await?;
            self.misjudged +=
                (0..batch.len()).filter(|nth| verdicts["items"][nth]["result"] != batch[*nth].1).count();
        }
        Ok(())
    }
}

async fn sell_all(
    mut outlet: SalesChannel,
    performance: &str,
    count: u32,
    span: WorkPeriod,
    audience: &UnboundedSender<String>,
) -> anyhow::Result<Vec<Ticket>> {
    let mut tickets = Vec::new();
    for nth in 1..=count {
        span.wait_for_turn(nth, count).await;
        let ticket = outlet.sell(performance).await.with_context(|| format!("sale {nth} of {count}"))?;
        // Ignore errors: the gates may have finished scanning.
        let _queued = audience.send(ticket.code.clone());
        tickets.push(ticket);
    }
    Ok(tickets)
}

/// Waits until a node's door count, seat map and catalog all show the venue sold out, with `visitors`
/// admitted.
async fn wait_until_visible(mut scanner: Client, performance: &str, visitors: u32) -> anyhow::Result<()> {
    let path = format!("/v1/performances/{performance}");
    let mut guest = scanner.guest();
    let mut look = async || {
        let listed = guest.get(&path).await.ok()?["availability"].take();
        let count = scanner.get(&format!("{path}/door/count")).await.ok()?;
        (listed["free"] == 0 && count["admitted"] == visitors && count["sold"] == listed["capacity"])
            .then_some(())?;
        let map = guest.get(&format!("{path}/seats")).await.ok()?;
        map["seats"].as_array()?.iter().all(|seat| seat["status"] == "booked").then_some(())
    };
    poll_until("all sales and scans at a node", async || timeout(CHECK_TIMEOUT, look()).await.ok()?).await
}

/// Counts the tickets that the venue lists as having entered at two gates.
async fn count_duplicate_entries(fleet: &Fleet, performance: &str) -> anyhow::Result<usize> {
    let path = format!("/v1/performances/{performance}/door/objections");
    let listed: Value = fleet.organizer(REGIONAL_NODE).await?.call("GET", &path, None).await?;
    let passages =
        listed["items"].as_array().into_iter().flatten().filter_map(|item| item["passages"].as_array());
    Ok(passages.filter(|both| both.len() == 2 && both[0]["gate"] != both[1]["gate"]).count())
}
