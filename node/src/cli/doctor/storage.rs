//! Checks of the data directory and its disk.

use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::path::Path;
use std::time::{Duration, Instant};

use marquee_config::Encryption;
use marquee_replication::{FileMismatch, StoreError, check_storage_key};
use marquee_server::node::{OpenError, load_membership, store_options};
use marquee_server::workers::health_monitor::DISK_FREE_BYTES_WANTED;
use marquee_state::keys::{KeyError, KeyFolder, random_bytes};
use marquee_state::secret_files::SecretFiles;

use super::Target;
use super::files::nearest_existing;
use super::report::Finding;
use crate::cli::format_error_chain;

const MIB: u64 = 1 << 20;
/// Less free space than this is a failure.
const FREE_BYTES_MIN: u64 = 64 * MIB;
/// A slower median is a warning. SSDs stay below it; rotating disks usually do not.
const FSYNC_TIME_WANTED: Duration = Duration::from_millis(10);
const FSYNC_SAMPLES: usize = 21;
/// A slow disk gets fewer samples, so that the measurement ends after this time.
const FSYNC_BUDGET: Duration = Duration::from_secs(2);
/// The file system type that `statfs` reports for tmpfs on Linux.
const TMPFS_MAGIC: i128 = 0x0102_1994;

/// Checks the conditions under which a node refuses to open its data directory.
pub(super) fn check_data(target: &Target) -> Vec<Finding> {
    let settings = &target.settings;
    let data_dir = target.data_dir();
    let path = data_dir.display();
    if nearest_existing(data_dir).is_file() {
        return vec![Finding::failed(format!("{path} is not a directory"), "correct storage.data_dir")];
    }
    let has_data = ["log.redb", "state.redb"].iter().any(|file| data_dir.join(file).exists());
    let files = SecretFiles::from_settings(&settings.storage);
    let mut findings = vec![match load_membership(settings, &files) {
        Ok(Some(member)) => {
            Finding::ok(format!("{path} belongs to {} of cluster {}", member.node(), member.cluster_name()))
        }
        Ok(None) if has_data => Finding::ok(format!("{path} belongs to a standalone node")),
        Ok(None) => Finding::ok(format!("{path} has no data yet; the first start creates it")),
        Err(error) if !files.is_usable() => {
            Finding::skipped(format!("cannot check the cluster membership: {}", format_error_chain(&error)))
        }
        Err(error) => Finding::failed(
            format_error_chain(&error),
            "check storage.data_dir and the [network] section; the node does not start like this",
        ),
    }];
    if has_data && let Err(error) = require_ticket_key(data_dir) {
        findings.push(Finding::failed(error.to_string(), "restore keys/, and let the node's user read it"));
    }
    let key_fix = "set storage.encryption to the key that the data was written with";
    let encrypt_fix = "stop the node and run `marquee storage encrypt`, or remove storage.encryption";
    match store_options(settings).map(|options| check_storage_key(&options)) {
        Ok(Ok(())) if settings.storage.encryption == Encryption::Off => findings.push(Finding::warning(
            "the data is not encrypted at rest",
            "use full-disk encryption, or stop the node, set storage.encryption and run \
             `marquee storage encrypt`; see \"Encrypting an existing node\" in storage.md",
        )),
        Ok(Ok(())) if has_data => findings.push(match files.check_all(data_dir, &files) {
            Ok(()) => Finding::ok("the storage key matches the data"),
            Err(error) => {
                Finding::failed(error.to_string(), "restore that file, and let the node's user read it")
            }
        }),
        Ok(Ok(())) => {}
        Ok(Err(error @ StoreError::Refused { refusal: FileMismatch::NotEncrypted, .. })) => {
            findings.push(Finding::failed(error.to_string(), encrypt_fix));
        }
        Ok(Err(error)) => findings.push(Finding::failed(format_error_chain(&error), key_fix)),
        Err(OpenError::StorageKey(_error)) => {
            findings.push(Finding::skipped(
                "the storage key is unavailable, so it is not compared with the data",
            ));
        }
        Err(error) => findings.push(Finding::failed(format_error_chain(&error), key_fix)),
    }
    findings
}

fn require_ticket_key(data_dir: &Path) -> Result<(), KeyError> {
    let path = data_dir.join("keys");
    // Opening a missing directory would create it.
    if !path.is_dir() {
        return Err(KeyError::Lost { path });
    }
    KeyFolder::open(data_dir)?.require_key("ticket")
}

pub(super) fn check_disk(target: &Target) -> Vec<Finding> {
    let directory = nearest_existing(target.data_dir());
    let state_bytes = fs::metadata(target.data_dir().join("state.redb")).map_or(0, |file| file.len());
    let mut findings = vec![match rustix::fs::statvfs(directory) {
        Ok(disk) => judge_free_space(disk.f_bavail.saturating_mul(disk.f_frsize), state_bytes),
        Err(error) => Finding::skipped(format!("cannot measure the free space: {error}")),
    }];
    if rustix::fs::statfs(directory).is_ok_and(|disk| i128::from(disk.f_type) == TMPFS_MAGIC) {
        let detail = "the data directory is in memory (tmpfs), so a reboot erases it";
        findings.push(Finding::warning(detail, "move storage.data_dir to a local SSD"));
    }
    findings
}

fn judge_free_space(free_bytes: u64, state_bytes: u64) -> Finding {
    // `state.redb` doubles in size when it needs more space.
    let wanted = state_bytes.max(DISK_FREE_BYTES_WANTED);
    let detail = format!("{} MiB free", free_bytes / MIB);
    let fix =
        format!("enlarge the disk or move other files off it, until {} MiB are free", wanted.div_ceil(MIB));
    if free_bytes < FREE_BYTES_MIN {
        Finding::failed(detail, fix)
    } else if free_bytes < wanted {
        Finding::warning(detail, fix)
    } else {
        Finding::ok(detail)
    }
}

pub(super) fn check_fsync(target: &Target) -> Vec<Finding> {
    let directory = nearest_existing(target.data_dir());
    vec![match measure_fsync(directory) {
        Ok(median) => judge_fsync(median),
        Err(error) => Finding::failed(
            format!("cannot write and sync a file in {}: {error}", directory.display()),
            "check the permissions, the free space and the kernel log (`dmesg`)",
        ),
    }]
}

/// Returns the median time to append and sync one page.
fn measure_fsync(directory: &Path) -> io::Result<Duration> {
    let path = directory.join(format!(".doctor-{:x}", u64::from_be_bytes(random_bytes())));
    let mut file = OpenOptions::new().write(true).create_new(true).open(&path)?;
    // Unlink it first, so that an interrupted measurement leaves nothing behind.
    fs::remove_file(&path)?;
    let began = Instant::now();
    let mut times = Vec::new();
    while times.is_empty() || (times.len() < FSYNC_SAMPLES && began.elapsed() < FSYNC_BUDGET) {
        let start = Instant::now();
        file.write_all(&[0x5a; 4_096])?;
        file.sync_data()?;
        times.push(start.elapsed());
    }
    times.sort_unstable();
    Ok(times[times.len() / 2])
}

fn judge_fsync(median: Duration) -> Finding {
    let detail = format!("a synced write takes {:.1} ms (median)", median.as_secs_f64() * 1e3);
    if median <= FSYNC_TIME_WANTED {
        return Finding::ok(detail);
    }
    Finding::warning(detail, "move storage.data_dir to a local SSD; every sale waits for the disk")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::doctor::report::Status;

    #[test]
    fn the_disk_needs_room_for_the_state_to_double_and_fast_syncs() {
        let status = |free_mib: u64, state_mib: u64| judge_free_space(free_mib * MIB, state_mib * MIB).status;
        assert_eq!([status(10, 1), status(500, 1)], [Status::Failed, Status::Warning]);
        assert_eq!([status(5_000, 6_000), status(5_000, 4_000)], [Status::Warning, Status::Ok]);
        let statuses = [1, 30].map(|ms| judge_fsync(Duration::from_millis(ms)).status);
        assert_eq!(statuses, [Status::Ok, Status::Warning]);
    }
}
