//! A sale on real node processes during which leaders are killed, paused and partitioned.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use clap::ValueEnum;
use serde::Serialize;

use super::buyer::{Buyers, PurchaseLog};
use super::{Executable, Fleet, poll_until};
use crate::load::audit::{Findings, read_back};
use crate::load::customer::{AcquiredSeats, CustomerTask, PurchaseParams};
use crate::venue_setup::LoadTestVenue;

const NODE_COUNT: u8 = 3;
/// How long buyers continue after the fault has ended or a new leader has taken over.
const TIME_AFTER_FAULT: Duration = Duration::from_secs(1);

/// A fault injected into the leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Fault {
    /// Kill the leader with SIGKILL.
    Kill,
    /// Suspend the leader with SIGSTOP for ten seconds.
    Pause,
    /// Block all traffic between the leader and the other nodes for five seconds.
    Cut,
    /// Block traffic from the other nodes to the leader for five seconds.
    Deaf,
}

impl Fault {
    /// Returns the fault's duration, or `None` if it has no fixed duration.
    #[must_use]
    pub const fn duration(self) -> Option<Duration> {
        match self {
            Self::Kill => None,
            Self::Pause => Some(Duration::from_secs(10)),
            Self::Cut | Self::Deaf => Some(Duration::from_secs(5)),
        }
    }

    /// Returns whether the fault requires links that can be cut.
    #[must_use]
    pub const fn cuts_links(self) -> bool {
        matches!(self, Self::Cut | Self::Deaf)
    }
}

/// Outage times for one kind of fault.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Outage {
    /// The kind of fault.
    pub fault: Fault,
    /// Time from the fault to the first hold requested after it, in milliseconds, in ascending order.
    pub held_ms: Vec<u64>,
    /// Time from the fault to the first complete purchase started after it, in milliseconds, in ascending
    /// order.
    pub booked_ms: Vec<u64>,
}

/// Results of the sale.
#[derive(Debug, Serialize)]
pub struct FailoverReport {
    /// Whether links could be cut. If not, the network faults were skipped.
    pub has_links: bool,
    /// Outage times for each kind of fault.
    pub outages: Vec<Outage>,
    /// Number of acknowledged purchases.
    pub bought: usize,
    /// Number of retries after a lost, late or inconclusive response.
    pub asked_again: u64,
    /// Definite rejections. There should be none.
    pub refused: Vec<String>,
    /// Discrepancies found when reading everything back.
    pub findings: Findings,
}

impl FailoverReport {
    /// Returns whether all acknowledged sales are intact and no buyer was rejected.
    #[must_use]
    pub fn is_correct(&self) -> bool {
        self.findings.is_clean() && self.refused.is_empty()
    }
}

/// Sells single seats through the followers, with `buyers` buyers at each, while injecting each fault into
/// the leader the given number of times. Then reads every purchase back and verifies the ledgers of all
/// nodes. `tell` receives progress messages.
///
/// # Errors
/// Fails if the cluster does not form, sales do not resume, or a ledger fails verification.
pub async fn sell_with_faults(
    program: Executable,
    data: &Path,
    faults: &[(Fault, u32)],
    buyers: usize,
    mut tell: impl FnMut(String),
) -> anyhow::Result<FailoverReport> {
    let fleet = Fleet::start(program, NODE_COUNT, data).await?;
    let mut organizer = fleet.organizer(1).await?;
    let mut stage = LoadTestVenue::build(&mut organizer, "failover").await?;
    let hall = stage.add_hall(&mut organizer, 100_000).await?;
    let performances = stage.add_performances(&mut organizer, &hall, 1).await?;
    let group = fleet.group_of(1, stage.venue()).await?;
    let home = fleet.groups(1).await?.get(&group).and_then(|view| view.home);
    let preferred = home.context("the venue's group has no leader")?;
    let performance = performances.first().context("no performance was created")?.clone();
    let mut sale =
        FailoverRun { fleet, group, preferred, performance, buyers, rounds: 0, book: PurchaseLog::default() };
    let mut outages = Vec::new();
    for (fault, times) in faults {
        if fault.cuts_links() && !sale.fleet.network().can_cut_links() {
            tell(format!("{fault:?}: skipped, because cutting links requires network namespaces and nft"));
            continue;
        }
        let mut outage = Outage { fault: *fault, held_ms: Vec::new(), booked_ms: Vec::new() };
        for round in 1..=*times {
            let after = sale.measure_outage(*fault).await.with_context(|| format!("{fault:?} {round}"))?;
            let [held, booked] = after.map(|after| u64::try_from(after.as_millis()).unwrap_or(u64::MAX));
            tell(format!(
                "{fault:?} {round}/{times}: first hold after {held} ms, first booking after {booked} ms"
            ));
            outage.held_ms.push(held);
            outage.booked_ms.push(booked);
        }
        outage.held_ms.sort_unstable();
        outage.booked_ms.sort_unstable();
        outages.push(outage);
    }
    sale.finish(outages, performances).await
}

struct FailoverRun {
    fleet: Fleet,
    group: String,
    /// The member that leads the group when there is no fault.
    preferred: u8,
    performance: String,
    buyers: usize,
    rounds: u32,
    book: PurchaseLog,
}

impl FailoverRun {
    /// Injects one fault and waits for full recovery. Returns the times to the first hold and the first
    /// booking.
    async fn measure_outage(&mut self, fault: Fault) -> anyhow::Result<[Duration; 2]> {
        self.rounds += 1;
        let replica = self.preferred;
        self.fleet.wait_for_leader(&self.group, replica).await?;
        let others: Vec<_> = self.fleet.running().filter(|member| *member != replica).collect();
        let nodes: Vec<_> = others.iter().map(|member| self.fleet.address(*member)).collect();
        let run = format!("{:?}{}", fault, self.rounds).to_lowercase();
        let buyers = Buyers::start(&nodes, self.buyers, &self.performance, &run);
        let warm = 20 * self.buyers;
        poll_until("the first purchases", async || (buyers.purchase_count() >= warm).then_some(())).await?;

        let began = Instant::now();
        match fault {
            Fault::Kill => self.fleet.kill(replica)?,
            Fault::Pause => self.fleet.pause(replica)?,
            Fault::Cut => self.fleet.isolate(replica)?,
            Fault::Deaf => others.iter().try_for_each(|other| self.fleet.cut_link(*other, replica))?,
        }
        let applied = Instant::now();
        poll_until("a purchase after the fault", async || buyers.has_bought_since(applied).then_some(()))
            .await?;
        if let Some(lasts) = fault.duration() {
            tokio::time::sleep_until((began + lasts).into()).await;
        }
        match fault {
            Fault::Kill => self.fleet.start_member(replica)?,
            Fault::Pause => self.fleet.resume(replica)?,
            Fault::Cut | Fault::Deaf => self.fleet.heal()?,
        }
        tokio::time::sleep(TIME_AFTER_FAULT).await;
        let mut book = buyers.stop().await;
        let afterwards = || book.bought.iter().filter(|bought| bought.asked_at > applied);
        let held = afterwards().map(|bought| bought.held_at).min().context("nothing was held")?;
        let booked = afterwards().map(|bought| bought.booked_at).min().context("nothing was bought")?;
        self.book.bought.append(&mut book.bought);
        self.book.refused.append(&mut book.refused);
        self.book.asked_again += book.asked_again;
        self.fleet.wait_until_ready(replica).await?;
        self.fleet.wait_until_replicated(NODE_COUNT.into()).await?;
        Ok([held - began, booked - began])
    }

    async fn finish(
        mut self,
        outages: Vec<Outage>,
        performances: Vec<String>,
    ) -> anyhow::Result<FailoverReport> {
        let PurchaseLog { bought, refused, asked_again } = self.book;
        let possessions: Vec<AcquiredSeats> = bought.into_iter().map(|bought| bought.possession).collect();
        let bought = possessions.len();
        let wish =
            PurchaseParams { performances, tickets: 1, card: "card_ok".to_owned(), run: String::new() };
        let mut organizer = self.fleet.organizer(self.preferred).await?;
        let findings =
            read_back(&mut organizer, &wish, CustomerTask::Purchase, possessions, |_read| {}).await?;
        let has_links = self.fleet.network().can_cut_links();
        self.fleet.stop_all().await?;
        for member in 1..=NODE_COUNT {
            let report = self.fleet.verify(member)?;
            ensure!(report["whole"] == true, "a ledger of member {member} failed verification: {report}");
        }
        Ok(FailoverReport { has_links, outages, bought, asked_again, refused, findings })
    }
}
