//! Measures how continuous backup changes the purchase rate of one node.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use serde::Serialize;

use super::buyer::Buyers;
use super::{Executable, Fleet};
use crate::venue_setup::LoadTestVenue;

/// Seats in each measurement's performance. It must not sell out.
const SEATS: u32 = 100_000;
const WARM_UP: Duration = Duration::from_secs(2);
const MEASUREMENT: Duration = Duration::from_secs(5);

/// Purchases per second in each round.
#[derive(Debug, Default, Serialize)]
pub struct ArchiveCost {
    /// The rates without an archive.
    pub without_archive: Vec<f64>,
    /// The rates with an archive in a directory on the same disk.
    pub with_archive: Vec<f64>,
    /// The mean rate with an archive, divided by the mean rate without.
    pub ratio: f64,
}

/// Restarts one node with and without an archive, `rounds` times each, and lets `buyers` buy as fast as they can.
///
/// # Errors
/// Fails if the node fails, rejects a buyer or archives nothing.
pub async fn measure(
    program: Executable,
    data: &Path,
    rounds: u32,
    buyers: usize,
) -> anyhow::Result<ArchiveCost> {
    let archive = data.join("archive");
    let key = data.join("archive.key");
    std::fs::write(&key, "5a".repeat(32))?;
    let settings = format!("\n[cluster.archive]\nlocation = {archive:?}\nkey_file = {key:?}\n");
    let mut fleet = Fleet::start(program, 1, data).await?;
    let mut organizer = fleet.organizer(1).await?;
    let mut venue = LoadTestVenue::build(&mut organizer, "archive").await?;
    let hall = venue.add_hall(&mut organizer, SEATS).await?;
    let performances = venue.add_performances(&mut organizer, &hall, rounds * 2).await?;
    let mut cost = ArchiveCost::default();
    // The order is off, on, on, off, so the growing ledger slows both sides equally.
    for (performance, is_archived) in performances.iter().zip([false, true, true, false].into_iter().cycle())
    {
        fleet.stop(1).await?;
        fleet.write_selling_settings(1, if is_archived { &settings } else { "" })?;
        fleet.restart(1).await?;
        let crowd = Buyers::start(&[fleet.address(1)], buyers, performance, performance);
        tokio::time::sleep(WARM_UP).await;
        let before = crowd.purchase_count();
        let began = Instant::now();
        tokio::time::sleep(MEASUREMENT).await;
        let rate = (crowd.purchase_count() - before) as f64 / began.elapsed().as_secs_f64();
        let refused = crowd.stop().await.refused;
        ensure!(refused.is_empty(), "a buyer was rejected: {:?}", refused.first());
        let rates = if is_archived { &mut cost.with_archive } else { &mut cost.without_archive };
        rates.push(rate.round());
    }
    fleet.stop_all().await?;
    std::fs::read_dir(&archive).context("the node archived nothing")?;
    cost.ratio = cost.with_archive.iter().sum::<f64>() / cost.without_archive.iter().sum::<f64>();
    Ok(cost)
}
