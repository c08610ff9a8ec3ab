//! A sale on real node processes during which leaders are killed, paused and partitioned.

use std::net::SocketAddr;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use clap::{Args, ValueEnum};
use futures_util::future::{LocalBoxFuture, try_join_all};
use serde::Serialize;
use tokio_util::sync::CancellationToken;

use super::browser::Checkout;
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
    pub(crate) const fn cuts_links(self) -> bool {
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

/// Options that turn the benchmark into a test.
#[derive(Debug, Clone, Copy, Default, Args)]
pub struct SaleOptions {
    /// Number of additional guests who buy through the HTML forms, and resubmit the checkout after lost responses.
    #[arg(long, default_value_t = 0)]
    browsers: usize,
    /// Use a small hall, and end each fault as soon as sales have resumed.
    #[arg(long)]
    quick: bool,
}

impl SaleOptions {
    /// Sells single seats through the followers, with `buyers` buyers at each, while injecting each fault into the leader
    /// the given number of times. Then reads every purchase back and verifies the ledgers of all nodes.
    pub fn sell<'a>(
        self,
        program: Executable,
        data: &'a Path,
        faults: &'a [(Fault, u32)],
        buyers: usize,
        progress: fn(String),
    ) -> LocalBoxFuture<'a, anyhow::Result<FailoverReport>> {
        Box::pin(sell(program, data, faults, buyers, self, progress))
    }
}

async fn sell(
    program: Executable,
    data: &Path,
    faults: &[(Fault, u32)],
    buyers: usize,
    options: SaleOptions,
    mut notify: impl FnMut(String),
) -> anyhow::Result<FailoverReport> {
    let fleet = Fleet::start(program, NODE_COUNT, data).await?;
    let mut organizer = fleet.organizer(1).await?;
    let mut stage = LoadTestVenue::build(&mut organizer, "failover").await?;
    let hall = stage.add_hall(&mut organizer, if options.quick { 10_000 } else { 100_000 }).await?;
    let performances = stage.add_performances(&mut organizer, &hall, 1).await?;
    let performance = performances.first().context("no performance was created")?.clone();
    fleet.wait_for_performance(&performance).await?;
    let group = fleet.group_of(1, stage.venue()).await?;
    // A group has the number of its founding node, to which its leadership returns.
    let preferred = group.trim_start_matches('g').parse()?;
    let (book, browser_orders) = Default::default();
    let mut sale = FailoverRun {
        fleet,
        group,
        preferred,
        performance,
        buyers,
        options,
        rounds: 0,
        book,
        browser_orders,
    };
    let mut outages = Vec::new();
    for (fault, times) in faults {
        if fault.cuts_links() && !sale.fleet.network().can_cut_links() {
            notify(format!("{fault:?}: skipped, because cutting links requires network namespaces and nft"));
            continue;
        }
        let mut outage = Outage { fault: *fault, held_ms: Vec::new(), booked_ms: Vec::new() };
        for round in 1..=*times {
            let after = sale.measure_outage(*fault).await.with_context(|| format!("{fault:?} {round}"))?;
            let [held, booked] = after.map(|after| u64::try_from(after.as_millis()).unwrap_or(u64::MAX));
            notify(format!(
                "{fault:?} {round}/{times}: first hold after {held} ms, first booking after {booked} ms"
            ));
            outage.held_ms.push(held);
            outage.booked_ms.push(booked);
        }
        outage.held_ms.sort_unstable();
        outage.booked_ms.sort_unstable();
        outages.push(outage);
    }
    if options.browsers > 0 {
        notify(format!("{} browsers reached their booking page", sale.browser_orders.len()));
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
    options: SaleOptions,
    rounds: u32,
    book: PurchaseLog,
    browser_orders: Vec<AcquiredSeats>,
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
        let warm = if self.options.quick { 2 } else { 20 } * self.buyers;
        wait_for_buyers("the first purchases", &buyers, || buyers.purchase_count() >= warm).await?;

        // These guests pay at the old leader, and resubmit at the new one.
        let mut unanswered = Vec::new();
        for nth in 0..self.options.browsers {
            let mut checkout =
                Checkout::open(&nodes, &self.performance, &format!("{run}-early-{nth}")).await?;
            checkout.submit_and_lose_response().await?;
            unanswered.push(checkout);
        }
        let performance = self.performance.clone();
        let stop = CancellationToken::new();
        let browse = |nth| buy_in_browsers(&nodes, &performance, format!("{run}-browser-{nth}"), &stop);
        let browsing = try_join_all((0..self.options.browsers).map(browse));
        let injecting = async {
            let _stops_browsers = stop.drop_guard_ref();
            self.inject(fault, &others, &buyers, unanswered).await
        };
        let (orders, [began, applied]) = tokio::try_join!(browsing, injecting)?;
        self.browser_orders.extend(orders.into_iter().flatten());
        let mut book = buyers.stop().await;
        let afterwards = || book.bought.iter().filter(|bought| bought.asked_at > applied);
        let held = afterwards().map(|bought| bought.held_at).min().context("nothing was held")?;
        let booked = afterwards().map(|bought| bought.booked_at).min().context("nothing was bought")?;
        self.book.bought.append(&mut book.bought);
        self.book.refused.append(&mut book.refused);
        self.book.asked_again += book.asked_again;
        self.fleet.wait_until_replicated(NODE_COUNT.into()).await?;
        Ok([held - began, booked - began])
    }

    /// Injects a fault, and ends it after sales have resumed. Returns the times before and after the injection.
    async fn inject(
        &mut self,
        fault: Fault,
        others: &[u8],
        buyers: &Buyers,
        unanswered: Vec<Checkout>,
    ) -> anyhow::Result<[Instant; 2]> {
        let replica = self.preferred;
        // On a busy machine, the first purchases can cause an election.
        self.fleet.wait_for_leader(&self.group, replica).await?;
        let began = Instant::now();
        match fault {
            Fault::Kill => self.fleet.kill(replica)?,
            Fault::Pause => self.fleet.pause(replica)?,
            Fault::Cut => self.fleet.isolate(replica)?,
            Fault::Deaf => others.iter().try_for_each(|other| self.fleet.cut_link(*other, replica))?,
        }
        let applied = Instant::now();
        wait_for_buyers("a purchase during the fault", buyers, || buyers.has_bought_since(applied)).await?;
        self.browser_orders.extend(try_join_all(unanswered.into_iter().map(Checkout::submit)).await?);
        if let Some(lasts) = fault.duration().filter(|_lasts| !self.options.quick) {
            tokio::time::sleep_until((began + lasts).into()).await;
        }
        match fault {
            Fault::Kill => self.fleet.restart(replica).await?,
            Fault::Pause => self.fleet.resume(replica)?,
            Fault::Cut | Fault::Deaf => self.fleet.heal()?,
        }
        let ended = Instant::now() + if self.options.quick { Duration::ZERO } else { TIME_AFTER_FAULT };
        wait_for_buyers("a purchase after the fault", buyers, || buyers.has_bought_since(ended)).await?;
        Ok([began, applied])
    }

    async fn finish(
        mut self,
        outages: Vec<Outage>,
        performances: Vec<String>,
    ) -> anyhow::Result<FailoverReport> {
        let PurchaseLog { bought, refused, asked_again } = self.book;
        let possessions: Vec<AcquiredSeats> =
            bought.into_iter().map(|bought| bought.possession).chain(self.browser_orders).collect();
        let bought = possessions.len();
        let wish =
            PurchaseParams { performances, tickets: 1, card: "card_ok".to_owned(), run: String::new() };
        self.fleet.wait_for_leader(&self.group, self.preferred).await?;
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

async fn wait_for_buyers(what: &str, buyers: &Buyers, is_done: impl Fn() -> bool) -> anyhow::Result<()> {
    let waited = poll_until(what, async || is_done().then_some(())).await;
    waited.with_context(|| format!("first rejection of a buyer: {:?}", buyers.first_rejection()))
}

/// Buys as one new guest after another. Every second guest loses the first response to the checkout form.
async fn buy_in_browsers(
    nodes: &[SocketAddr],
    performance: &str,
    name: String,
    stop: &CancellationToken,
) -> anyhow::Result<Vec<AcquiredSeats>> {
    let mut orders = Vec::new();
    while !stop.is_cancelled() {
        let mut checkout = Checkout::open(nodes, performance, &format!("{name}-{}", orders.len())).await?;
        if orders.len() % 2 == 1 {
            checkout.submit_and_lose_response().await?;
        }
        orders.push(checkout.submit().await?);
    }
    Ok(orders)
}
