//! Measures the resources that a box office node needs. Its venue is sold out and scanned, and the node is
//! then restarted under increasingly bad conditions.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use futures_util::future::try_join_all;
use serde::Serialize;
use tokio::time::{Instant, sleep_until};

use super::client::Client;
use super::venue::{SalesChannel, TestVenue, Ticket, check_in};
use super::{BOX_OFFICE, REGIONAL_NODE};
use crate::fleet::{Executable, Fleet};
use crate::load::audit::Findings;

/// Number of connections used for scans.
const SCAN_CONNECTIONS: usize = 16;
/// Label and clock error in hours for each restart. All restarts but the first follow a SIGKILL and happen
/// while the box office is offline.
const RESTART_CASES: [(&str, i8); 5] = [
    ("graceful stop", 0),
    ("killed, offline", 0),
    ("offline, clock -5 h", -5),
    ("offline, clock +5 h", 5),
    ("offline, clock correct", 0),
];

/// Results of the measurement.
#[derive(Debug, Serialize)]
pub struct Report {
    /// Number of timed scans.
    pub scans: usize,
    /// Latency from a scan's scheduled time to its result: median, 99th percentile and maximum.
    pub check_in_ms: [f64; 3],
    /// Peak resident memory of any of the node's processes, in millions of bytes.
    pub resident_mb_max: f64,
    /// Peak resident memory after joining, and after the clerk signed in.
    pub resident_mb_before: [f64; 2],
    /// Results of the restarts. Those with a wrong clock are skipped without libfaketime.
    pub restarts: Vec<RestartResult>,
    /// Discrepancies found when reading every booking and seat back.
    pub findings: Findings,
}

/// A restart after which the node sold a ticket, admitted it, and recognized the previous ticket as used.
#[derive(Debug, Serialize)]
pub struct RestartResult {
    /// The conditions of the restart.
    pub after: &'static str,
    /// Time from process start to the first `/health` response.
    pub answer_ms: u128,
    /// Time from process start to the first sale.
    pub sale_ms: u128,
    /// How far the time that the node reports to scanners was ahead of real time.
    pub ahead_minutes: i64,
}

/// Measures the box office of a fleet created by [`start`](super::start). Fails if links cannot be cut or a
/// sale or scan goes wrong.
pub async fn measure(fleet: &mut Fleet, seats: u32, scans_per_second: u32) -> anyhow::Result<Report> {
    ensure!(seats as usize > RESTART_CASES.len(), "each restart needs a seat to sell");
    let joined_mb = resident_mb_peak(fleet)?;
    let environment = read_proc_file(fleet, "environ")?;
    ensure!(
        environment.contains("MIMALLOC_PURGE_DELAY="),
        "the box office process does not have MIMALLOC_PURGE_DELAY set"
    );
    let at = fleet.address(BOX_OFFICE);
    let mut house = TestVenue::build(fleet, "machine", seats, BOX_OFFICE).await?;
    let mut scanner = house.set_up_scanner("North", at).await?;
    let mut till = SalesChannel::open_till(at, &house.venue).await?;
    let resident_mb_before = [joined_mb, resident_mb_peak(fleet)?];
    let mut tickets = Vec::new();
    for _sale in RESTART_CASES.len()..seats as usize {
        tickets.push(till.sell(&house.performance).await?);
    }
    let lanes = std::array::from_fn(|_lane| scanner.for_node(at));
    let waits =
        scan_all(lanes, &house.performance, &tickets, Duration::from_secs(1) / scans_per_second).await?;
    let check_in_ms =
        [50, 99, 100].map(|percent| waits[(waits.len() * percent).div_ceil(100) - 1].as_secs_f64() * 1e3);

    let office = format!("/v1/offices/{}", house.venue);
    let mut resident_mb_max = resident_mb_peak(fleet)?;
    let mut restarts = Vec::new();
    for (after, hours) in RESTART_CASES {
        let Some(program) = with_clock_offset(&fleet.program, hours) else { continue };
        if restarts.is_empty() {
            fleet.stop(BOX_OFFICE).await?;
        } else {
            // The node's firewall rules vanish with its namespace, but the peers' rules remain and still
            // block all connections.
            fleet.isolate(BOX_OFFICE)?;
            let pid = fleet.members.get(&BOX_OFFICE).context("the box office is not running")?.pid();
            fleet.kill(BOX_OFFICE)?;
            for name in ["faketime_shm", "sem.faketime_sem"] {
                // Remove the files that libfaketime leaves behind, if the process used it.
                let _none = std::fs::remove_file(format!("/dev/shm/{name}_{pid}"));
            }
        }
        fleet.start_member_as(BOX_OFFICE, &program)?;
        let began = Instant::now();
        fleet.wait_until_ready(BOX_OFFICE).await.context(after)?;
        let answer_ms = began.elapsed().as_millis();
        tickets.push(till.sell(&house.performance).await.context(after)?);
        let sale_ms = began.elapsed().as_millis();
        for (ticket, due) in tickets.iter().rev().zip(["admitted", "used"]) {
            let said = check_in(&mut scanner, &house.performance, &ticket.code).await.context(after)?;
            ensure!(said == due, "{after}: a scan returned {said} instead of {due}");
        }
        let queued_ms =
            scanner.get(&office).await?["now_ms"].as_f64().context("the office response has no time")?;
        let ahead_minutes =
            ((queued_ms - jiff::Timestamp::now().as_millisecond() as f64) / 60e3).round() as i64;
        ensure!(ahead_minutes >= i64::from(hours) * 60 - 1, "{after}: the fake clock had no effect");
        resident_mb_max = resident_mb_max.max(resident_mb_peak(fleet)?);
        restarts.push(RestartResult { after, answer_ms, sale_ms, ahead_minutes });
    }
    fleet.heal()?;
    scanner
        .for_node(fleet.address(REGIONAL_NODE))
        .get(&office)
        .await
        .context("the box office is unreachable after the partition")?;
    let findings = house.audit(fleet, tickets).await?;
    Ok(Report { scans: waits.len(), check_in_ms, resident_mb_max, resident_mb_before, restarts, findings })
}

/// Scans at a fixed rate without waiting for responses. Returns each scan's latency from its scheduled time,
/// in ascending order.
async fn scan_all(
    lanes: [Client; SCAN_CONNECTIONS],
    performance: &str,
    tickets: &[Ticket],
    every: Duration,
) -> anyhow::Result<Vec<Duration>> {
    let began = Instant::now();
    let lanes = lanes.into_iter().enumerate().map(|(lane, mut scanner)| async move {
        let mut waits = Vec::new();
        for (nth, ticket) in (0_u32..).zip(tickets).skip(lane).step_by(SCAN_CONNECTIONS) {
            let due = began + every * nth;
            sleep_until(due).await;
            let said = check_in(&mut scanner, performance, &ticket.code).await?;
            ensure!(said == "admitted", "scanning a valid ticket returned {said}");
            waits.push(due.elapsed());
        }
        Ok(waits)
    });
    let mut waits = try_join_all(lanes).await?.concat();
    waits.sort_unstable();
    Ok(waits)
}

/// Returns the box office's peak resident memory: `VmHWM` in `proc_pid_status(5)`.
fn resident_mb_peak(fleet: &Fleet) -> anyhow::Result<f64> {
    let status = read_proc_file(fleet, "status")?;
    let kib = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.strip_suffix("kB"));
    Ok(kib.context("the process status has no VmHWM")?.trim().parse::<f64>()? * 1_024.0 / 1e6)
}

/// Reads a `proc(5)` file of the box office's process.
fn read_proc_file(fleet: &Fleet, file: &str) -> anyhow::Result<String> {
    let pid = fleet.members.get(&BOX_OFFICE).context("the box office is not running")?.pid();
    Ok(String::from_utf8_lossy(&std::fs::read(format!("/proc/{pid}/{file}"))?).into_owned())
}

/// Wraps the program so that its clock is `hours` ahead. Returns `None` if that needs libfaketime and it is
/// not installed.
fn with_clock_offset(program: &Executable, hours: i8) -> Option<Executable> {
    if hours == 0 {
        return Some(program.clone());
    }
    let folders = std::fs::read_dir("/usr/lib").ok()?.flatten();
    let library =
        folders.map(|folder| folder.path().join("faketime/libfaketimeMT.so.1")).find(|file| file.exists())?;
    let mut before: Vec<OsString> = vec![
        format!("LD_PRELOAD={}", library.display()).into(),
        format!("FAKETIME={hours:+}h").into(),
        "FAKETIME_DONT_FAKE_MONOTONIC=1".into(),
        program.file.clone().into(),
    ];
    before.extend_from_slice(&program.before);
    Some(Executable { file: PathBuf::from("env"), before })
}
