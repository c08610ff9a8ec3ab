//! Checks of the machine: ports, clock and the limit on open files.

use std::io::{self, ErrorKind};
use std::net::{TcpListener, UdpSocket};
use std::os::fd::OwnedFd;
use std::time::{Duration, SystemTime};

use marquee_cluster::timekeeper::MAX_CLOCK_JUMP_MS;
use marquee_ledger::plural::counted;
use marquee_server::diagnostics::{Diagnostics, Listener, configured_listeners, open_files_max};

use super::report::Finding;
use super::systemd::Unit;
use super::{Process, Target};

/// File descriptors for databases, the search index and outgoing connections.
const SPARE_FILES: u64 = 1_000;
/// How far in the future a file's time may be, which allows for a file server with its own clock.
const FILE_TIME_TOLERANCE: Duration = Duration::from_secs(60);
const ENABLE_NTP: &str = "set the clock and turn on NTP (`timedatectl set-ntp true`)";

pub(super) fn check_ports(target: &Target) -> Vec<Finding> {
    // The sockets stay bound until the end, which reveals two settings with the same port.
    let mut bound = Vec::new();
    let mut findings = Vec::new();
    for listener in configured_listeners(&target.settings) {
        let protocol = if listener.is_udp { "UDP" } else { "TCP" };
        let name = format!("{}: {} ({protocol})", listener.setting, listener.address);
        findings.push(match target.process() {
            Process::Running(node) if node.listeners.contains(&listener) => {
                Finding::ok(format!("{name} is in use by this node"))
            }
            Process::Running(_node) => Finding::warning(
                format!("{name} is not in the configuration that the node started with"),
                "restart the node to apply the change",
            ),
            Process::Unknown(_reason) => Finding::skipped(format!("{name} may be in use by this node")),
            Process::Stopped => match bind(&listener) {
                Ok(socket) => {
                    bound.push(socket);
                    Finding::ok(format!("{name} is free"))
                }
                Err(error) => explain_bind_error(target, &name, &listener, &error),
            },
        });
    }
    findings
}

fn bind(listener: &Listener) -> io::Result<OwnedFd> {
    if listener.is_udp {
        UdpSocket::bind(listener.address).map(OwnedFd::from)
    } else {
        TcpListener::bind(listener.address).map(OwnedFd::from)
    }
}

fn explain_bind_error(target: &Target, name: &str, listener: &Listener, error: &io::Error) -> Finding {
    let setting = &listener.setting;
    let port = listener.address.port();
    if error.kind() == ErrorKind::PermissionDenied {
        if target.unit().is_some_and(Unit::can_bind_privileged_ports) {
            return Finding::ok(format!("{name} is a privileged port, which marquee.service may bind"));
        }
        // Another service may have the capability that this shell lacks.
        let fix = "make sure that the service has AmbientCapabilities=CAP_NET_BIND_SERVICE";
        Finding::warning(format!("{name} is a privileged port, which this shell cannot bind"), fix)
    } else if error.kind() == ErrorKind::AddrInUse {
        let fix = format!(
            "stop the process that `ss -tulpn 'sport = :{port}'` shows, or change {setting}; if the node is \
             starting, run this command again"
        );
        Finding::failed(format!("{name} is already in use"), fix)
    } else {
        let fix = format!("set {setting} to an IP address of this machine");
        Finding::failed(format!("{name} cannot be bound: {error}"), fix)
    }
}

pub(super) fn check_clock(target: &Target) -> Vec<Finding> {
    let last_write = std::fs::metadata(target.data_dir().join("log.redb")).and_then(|log| log.modified());
    let is_standalone = target.settings.network.is_none();
    vec![judge_clock(target.running(), last_write.ok(), is_standalone, SystemTime::now())]
}

fn judge_clock(
    node: Option<&Diagnostics>,
    last_write: Option<SystemTime>,
    is_standalone: bool,
    now: SystemTime,
) -> Finding {
    let confirm = "if `date` is correct, run `marquee clock confirm`; otherwise set the clock and restart";
    if let Some(node) = node {
        if node.clock_needs_confirmation {
            return Finding::failed(
                "sales are paused: the clock is far ahead of the last log entry",
                confirm,
            );
        }
        if node.clock_correction_ms != 0 {
            let side = if node.clock_correction_ms > 0 { "behind" } else { "ahead of" };
            let seconds = node.clock_correction_ms.unsigned_abs() / 1_000;
            return Finding::failed(format!("the clock is {seconds} s {side} the other nodes"), ENABLE_NTP);
        }
        if !node.live_peers.is_empty() {
            return Finding::ok("the node reports no difference from the cluster's time");
        }
    }
    let Some(last_write) = last_write else {
        return Finding::skipped("there is no peer or data to compare the clock with");
    };
    match now.duration_since(last_write) {
        Err(behind) if behind.duration() > FILE_TIME_TOLERANCE => {
            let seconds = behind.duration().as_secs();
            Finding::failed(format!("the clock is {seconds} s behind the last write to the log"), ENABLE_NTP)
        }
        Ok(idle) if node.is_none() && is_standalone && idle > Duration::from_millis(MAX_CLOCK_JUMP_MS) => {
            let days = idle.as_secs() / 86_400;
            let detail = format!(
                "the log was last written {} ago, so sales will start paused",
                counted(days, "day", "days")
            );
            Finding::warning(detail, confirm)
        }
        Ok(_) | Err(_) => Finding::ok("consistent with the last write to the log; no peer to compare with"),
    }
}

pub(super) fn check_file_limit(target: &Target) -> Vec<Finding> {
    let (process, limit) = match target.running() {
        Some(node) => ("the node", node.open_files_max),
        None => match target.unit() {
            Some(unit) => ("marquee.service", unit.open_files_max()),
            None => ("this shell", open_files_max()),
        },
    };
    let connections = target.settings.limits.connections;
    let wanted = u64::from(connections) + SPARE_FILES;
    vec![match limit {
        Some(limit) if limit < wanted => Finding::warning(
            format!("{process} may open {limit} files, too few for limits.connections = {connections}"),
            format!("give the service LimitNOFILE={wanted} or more (`ulimit -n` in a shell)"),
        ),
        Some(limit) => Finding::ok(format!("{process} may open {limit} files")),
        None => Finding::ok(format!("{process} may open any number of files")),
    }]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::doctor::report::Status;

    #[test]
    fn the_clock_is_compared_with_peers_and_with_the_last_write() {
        let now = SystemTime::now();
        let day = Duration::from_secs(86_400);
        let stopped = |last_write: SystemTime| judge_clock(None, Some(last_write), true, now).status;
        assert_eq!(stopped(now - day), Status::Ok);
        assert_eq!(stopped(now - day * 40), Status::Warning);
        assert_eq!(stopped(now + day), Status::Failed);

        let skewed = Diagnostics { clock_correction_ms: -90_000, ..Diagnostics::default() };
        assert!(judge_clock(Some(&skewed), Some(now), false, now).detail.contains("90 s ahead"));
        let paused = Diagnostics { clock_needs_confirmation: true, ..Diagnostics::default() };
        assert_eq!(judge_clock(Some(&paused), Some(now), true, now).status, Status::Failed);
    }
}
