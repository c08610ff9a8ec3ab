//! The kinds of fault, their seeded order, and their injection.

use std::path::Path;
use std::time::Duration;

use clap::ValueEnum;
use rustix::process::Signal;
use tokio::time::{Instant, sleep};

use super::api::ApiRequest;
use super::cluster::{Cluster, NODE_COUNT};
use super::host;
use super::node::{Service, node_name};
use crate::cli::CliError;

const CLOCK_SKEW_HOURS: u8 = 12;
/// Time for a node to notice a write that failed just before its disk had space again.
const DISK_FAILURE_DELAY: Duration = Duration::from_secs(1);

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum FaultKind {
    /// Kill a node with SIGKILL, and start it again.
    Kill,
    /// Freeze a node with SIGSTOP, and resume it.
    Pause,
    /// Restart a node with SIGTERM.
    Restart,
    /// Stop the payment gateway.
    Gateway,
    /// Stop the mail server.
    Mail,
    /// Cut a node off from the others. Needs Linux namespaces and nftables.
    Partition,
    /// Fill a node's disk. Needs Linux namespaces, and keeps the data of all nodes in memory.
    FillDisk,
    /// Restart a node with its clock 12 hours ahead. Needs libfaketime.
    SkewClock,
    /// Inject nothing, to measure the undisturbed cluster.
    #[value(name = "none")]
    Nothing,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PlannedFault<'p> {
    /// A fault at the node that comes `offset` places after the venue's leader.
    Fault {
        kind: FaultKind,
        offset: usize,
    },
    Upgrade {
        node: usize,
        binary: &'p Path,
    },
}

/// A fault that has begun.
pub(super) struct InjectedFault {
    /// `None` for an upgrade.
    pub(super) kind: Option<FaultKind>,
    pub(super) name: String,
    pub(super) node: Option<String>,
    /// Whether the node led the venue's group.
    pub(super) is_leader: bool,
    pub(super) began: Instant,
    pub(super) at_seconds: f64,
}

impl InjectedFault {
    pub(super) fn target(&self) -> String {
        let role = if self.is_leader { "leader" } else { "follower" };
        self.node.as_ref().map(|node| format!("{node} ({role})")).unwrap_or_default()
    }
}

/// Plans `count` faults, or more if an upgrade needs them. The upgrade comes first. Each round then has every kind
/// once, in random order. The first round hits the venue's leader, and later ones do so two times out of three.
pub(super) fn plan<'p>(
    seed: u64,
    kinds: &[FaultKind],
    upgrade: Option<&'p Path>,
    count: u64,
) -> Vec<PlannedFault<'p>> {
    let mut stream = blake3::Hasher::new().update(&seed.to_be_bytes()).finalize_xof();
    let mut random_below = |bound: usize| {
        let mut bytes = [0; 2];
        stream.fill(&mut bytes);
        usize::from(u16::from_be_bytes(bytes)) % bound
    };
    let mut planned = Vec::new();
    if let Some(binary) = upgrade {
        planned.extend((0..NODE_COUNT).map(|node| PlannedFault::Upgrade { node, binary }));
    }
    let upgrades = planned.len();
    let mut round = Vec::new();
    while (planned.len() as u64) < count && !kinds.is_empty() {
        if round.is_empty() {
            round.extend_from_slice(kinds);
        }
        let kind = round.swap_remove(random_below(round.len()));
        let hits_leader = planned.len() - upgrades < kinds.len() || random_below(3) > 0;
        let offset = if hits_leader { 0 } else { 1 + random_below(NODE_COUNT - 1) };
        planned.push(PlannedFault::Fault { kind, offset });
    }
    planned
}

impl PlannedFault<'_> {
    pub(super) const fn is_upgrade(self) -> bool {
        matches!(self, Self::Upgrade { .. })
    }

    const fn node(self, leader: usize) -> usize {
        match self {
            Self::Fault { offset, .. } => (leader + offset) % NODE_COUNT,
            Self::Upgrade { node, .. } => node,
        }
    }

    /// Describes the fault as beginning now, in a drill that began at `start`.
    pub(super) fn begin(self, leader: usize, start: Instant) -> InjectedFault {
        let kind = match self {
            Self::Fault { kind, .. } => Some(kind),
            Self::Upgrade { .. } => None,
        };
        let value = kind.and_then(|kind| kind.to_possible_value());
        let has_node = !matches!(kind, Some(FaultKind::Gateway | FaultKind::Mail | FaultKind::Nothing));
        InjectedFault {
            kind,
            name: value.map_or_else(|| "upgrade".to_owned(), |value| value.get_name().to_owned()),
            node: has_node.then(|| node_name(self.node(leader))),
            is_leader: has_node && self.node(leader) == leader,
            began: Instant::now(),
            at_seconds: start.elapsed().as_secs_f64().round(),
        }
    }

    /// Injects the fault, and ends it after `duration`. The cluster may need longer to recover.
    pub(super) async fn inject(
        self,
        cluster: &mut Cluster,
        leader: usize,
        duration: Duration,
    ) -> Result<(), CliError> {
        let node = &mut cluster.nodes[self.node(leader)];
        let api = &cluster.api;
        let kind = match self {
            Self::Fault { kind, .. } => kind,
            Self::Upgrade { binary, .. } => {
                node.stop().await?;
                node.binary = binary.to_path_buf();
                return node.start().await;
            }
        };
        match kind {
            FaultKind::Kill => {
                node.kill();
                sleep(duration).await;
                node.start().await?;
            }
            FaultKind::Pause => {
                node.endpoint.set_service(Service::Nothing);
                node.signal(Signal::STOP)?;
                sleep(duration).await;
                node.signal(Signal::CONT)?;
                node.endpoint.set_service(Service::Reads);
            }
            FaultKind::Restart => {
                node.stop().await?;
                node.start().await?;
            }
            FaultKind::Gateway | FaultKind::Mail => {
                let proxy =
                    if kind == FaultKind::Mail { &cluster.mail_proxy } else { &cluster.gateway_proxy };
                proxy.set_up(false);
                sleep(duration).await;
                proxy.set_up(true);
            }
            FaultKind::Partition => {
                node.endpoint.set_service(Service::Reads);
                host::partition(node.endpoint.address.port())?;
                sleep(duration).await;
                host::heal_partition()?;
            }
            FaultKind::FillDisk => {
                let Some(disk) = &node.disk else { return Err(CliError::new("the node has no tmpfs")) };
                node.endpoint.set_service(Service::Nothing);
                disk.fill()?;
                sleep(duration).await;
                disk.free()?;
                sleep(DISK_FAILURE_DELAY).await;
                // A node exits when a write fails, and its service manager restarts it.
                if api.send(node.endpoint.address, &ApiRequest::get("/health")).await.is_err() {
                    node.process()?.wait_for_exit().await?;
                    node.start().await?;
                }
            }
            FaultKind::SkewClock => {
                node.stop().await?;
                node.clock_skew_hours = CLOCK_SKEW_HOURS;
                node.start().await?;
                node.endpoint.set_service(Service::Reads);
                sleep(duration).await;
                node.stop().await?;
                node.clock_skew_hours = 0;
                node.start().await?;
            }
            FaultKind::Nothing => {}
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KINDS: [FaultKind; 3] = [FaultKind::Kill, FaultKind::Pause, FaultKind::Mail];

    #[test]
    fn the_seed_determines_the_plan_and_each_round_has_every_kind() {
        let planned = plan(7, &KINDS, None, 60);
        assert_eq!((planned.len(), &planned), (60, &plan(7, &KINDS, None, 60)));
        assert_ne!(planned, plan(8, &KINDS, None, 60));
        let start = Instant::now();
        let faults: Vec<_> = planned.iter().map(|fault| fault.begin(2, start)).collect();
        for round in faults.chunks(KINDS.len()) {
            assert!(KINDS.iter().all(|kind| round.iter().any(|fault| fault.kind == Some(*kind))));
        }
        assert!(faults[..3].iter().all(|fault| fault.is_leader == (fault.name != "mail")));
        assert!(faults.iter().any(|fault| fault.target() == "n1 (follower)"));
    }

    #[test]
    fn an_upgrade_comes_first_and_covers_every_node() {
        let nodes = |count| -> Vec<_> {
            let planned = plan(7, &KINDS, Some(Path::new("new")), count);
            planned.iter().map(|fault| fault.is_upgrade().then(|| fault.node(0))).collect()
        };
        assert_eq!(nodes(1), [Some(0), Some(1), Some(2)]);
        assert_eq!(nodes(4), [Some(0), Some(1), Some(2), None]);
    }
}
