//! The network of a test cluster: network namespaces joined by a bridge, or loopback IP addresses.
//!
//! A member's namespace belongs to its process, so a killed member leaves nothing behind. The bridge is in
//! this process's namespace and is removed when the `FleetNetwork` is dropped.

use std::net::{Ipv4Addr, SocketAddrV4, TcpListener};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};

use super::settings::GATEWAY_PORT;

/// Timeout for a process to get its own network namespace.
const NAMESPACE_TIMEOUT: Duration = Duration::from_secs(10);
/// TCP port used as a lock: the process that listens on it at a subnet's host IP address owns that subnet.
const SUBNET_LOCK_PORT: u16 = 8_082;

/// The network that connects the members of a fleet.
#[derive(Debug)]
pub enum FleetNetwork {
    /// Every member has its own network namespace.
    Namespaces {
        /// Third octet of all IP addresses. It is also part of the bridge's name.
        subnet: u8,
    },
    /// Every member has a loopback IP address. Links cannot be cut.
    Loopback {
        /// Third octet of all IP addresses.
        subnet: u8,
        /// Listener that reserves the subnet for this fleet.
        claim: TcpListener,
    },
}

impl FleetNetwork {
    /// Uses network namespaces if this process can create them, and loopback IP addresses otherwise.
    ///
    /// # Errors
    /// Fails if no subnet is free.
    pub(crate) fn choose() -> anyhow::Result<Self> {
        // Several fleets may run at once, so take the first free subnet.
        let first = std::process::id() as u8;
        if !rustix::process::geteuid().is_root()
            || !["ip", "nft", "nsenter", "sysctl", "unshare"].into_iter().all(is_installed)
        {
            return Self::loopback(first);
        }
        for step in 0..8 {
            let subnet = first.wrapping_add(step);
            let bridge = bridge_name(subnet);
            // Give the bridge a fixed MAC address. Otherwise it changes with the attached devices and members
            // cannot reach it.
            if run_ip(&format!("link add {bridge} address 02:4d:51:{subnet:02x}:01:01 type bridge")).is_ok() {
                let ground = Self::Namespaces { subnet };
                run_ip(&format!("addr add {}/24 dev {bridge}", ground.host()))?;
                run_ip(&format!("link set {bridge} up"))?;
                return Ok(ground);
            }
        }
        Self::loopback(first)
    }

    fn loopback(first: u8) -> anyhow::Result<Self> {
        let claimed = (0..=u8::MAX).find_map(|step| {
            let subnet = first.wrapping_add(step);
            let claim = TcpListener::bind((loopback_address(subnet, 1), SUBNET_LOCK_PORT)).ok()?;
            Some(Self::Loopback { subnet, claim })
        });
        claimed.context("no loopback subnet is free")
    }

    /// Returns whether links can be cut.
    #[must_use]
    pub const fn can_cut_links(&self) -> bool {
        matches!(self, Self::Namespaces { .. })
    }

    /// Returns a member's IP address.
    #[must_use]
    pub const fn address(&self, member: u8) -> Ipv4Addr {
        match self {
            Self::Namespaces { subnet } => Ipv4Addr::new(10, 77, *subnet, 10 + member),
            Self::Loopback { subnet, .. } => loopback_address(*subnet, 10 + member),
        }
    }

    /// Returns the IP address at which members reach this process.
    #[must_use]
    pub const fn host(&self) -> Ipv4Addr {
        match self {
            Self::Namespaces { subnet } => Ipv4Addr::new(10, 77, *subnet, 1),
            Self::Loopback { subnet, .. } => loopback_address(*subnet, 1),
        }
    }

    /// Returns the socket address at which members reach the payment gateway.
    pub(super) fn gateway(&self) -> SocketAddrV4 {
        let at = match self {
            Self::Namespaces { .. } => Ipv4Addr::LOCALHOST,
            Self::Loopback { .. } => self.host(),
        };
        SocketAddrV4::new(at, GATEWAY_PORT)
    }

    /// Builds a command that waits for a line on standard input and then executes its arguments.
    pub(super) fn deferred_command(&self) -> Command {
        const WAIT: [&str; 4] = ["sh", "-c", "read -r go && exec \"$@\"", "sh"];
        let (program, arguments) = match self {
            Self::Namespaces { .. } => ("unshare", [&["--net", "--"], &WAIT[..]].concat()),
            Self::Loopback { .. } => ("sh", WAIT[1..].to_vec()),
        };
        let mut command = Command::new(program);
        command.args(arguments);
        command
    }

    /// Connects a member's namespace to the bridge.
    pub(super) fn connect(&self, member: u8, pid: u32) -> anyhow::Result<()> {
        let Self::Namespaces { subnet } = self else { return Ok(()) };
        wait_for_namespace(pid)?;
        let bridge = bridge_name(*subnet);
        let link = format!("mq{subnet}v{member}");
        // Use a stable MAC address, so that the other members' ARP entries stay valid across restarts.
        let hardware = format!("02:4d:51:{subnet:02x}:00:{member:02x}");
        // A namespace can outlive its process by minutes while a connection has unacknowledged data, for
        // example if the peer was killed too. So delete the previous process's device if it still exists.
        let begun = Instant::now();
        let add = format!("link add {link} type veth peer name eth0 address {hardware} netns {pid}");
        while let Err(error) = run_ip(&add) {
            ensure!(begun.elapsed() < NAMESPACE_TIMEOUT, "{error:#}");
            // Ignore errors: the device may be disappearing on its own.
            let _removed = run_ip(&format!("link del {link}"));
            std::thread::sleep(Duration::from_millis(2));
        }
        run_ip(&format!("link set {link} master {bridge} up"))?;
        run_in_namespace(pid, "ip", "link set lo up")?;
        run_in_namespace(pid, "ip", &format!("addr add {}/24 dev eth0", self.address(member)))?;
        run_in_namespace(pid, "ip", "link set eth0 up")?;
        self.forward_gateway_port(pid)
    }

    /// Forwards the gateway's port on the namespace's loopback to the host, because nodes use plain HTTP only
    /// for local gateways.
    fn forward_gateway_port(&self, pid: u32) -> anyhow::Result<()> {
        for device in ["all", "eth0"] {
            run_in_namespace(pid, "sysctl", &format!("-q -w net.ipv4.conf.{device}.route_localnet=1"))?;
        }
        let gateway = SocketAddrV4::new(self.host(), GATEWAY_PORT);
        for rule in [
            "add table ip gateway".to_owned(),
            "add chain ip gateway out { type nat hook output priority -100 ; }".to_owned(),
            "add chain ip gateway back { type nat hook postrouting priority 100 ; }".to_owned(),
            format!("add rule ip gateway out ip daddr 127.0.0.1 tcp dport {GATEWAY_PORT} dnat to {gateway}"),
            "add rule ip gateway back ip saddr 127.0.0.1 oifname eth0 masquerade".to_owned(),
        ] {
            run_in_namespace(pid, "nft", &rule)?;
        }
        Ok(())
    }

    /// Drops all packets from member `from` to the namespace of process `pid`.
    pub(super) fn cut_link(&self, from: u8, pid: u32) -> anyhow::Result<()> {
        ensure!(self.can_cut_links(), "cannot cut links without network namespaces");
        let from = self.address(from);
        run_in_namespace(pid, "nft", "add table ip cut")?;
        run_in_namespace(pid, "nft", "add chain ip cut lost { type filter hook input priority 0 ; }")?;
        run_in_namespace(pid, "nft", &format!("add rule ip cut lost ip saddr {from} drop"))
    }

    /// Limits what the namespace of process `pid` sends, like a router that queues packets for up to 100 ms.
    pub(super) fn limit_uplink(&self, pid: u32, kbit_per_second: u32) -> anyhow::Result<()> {
        ensure!(self.can_cut_links(), "cannot limit a link without network namespaces");
        let queue =
            format!("qdisc add dev eth0 root tbf rate {kbit_per_second}kbit burst 16kb latency 100ms");
        run_in_namespace(pid, "tc", &queue)
    }

    /// Stops dropping packets to the namespace of process `pid`.
    pub(super) fn heal(&self, pid: u32) -> anyhow::Result<()> {
        if !self.can_cut_links() {
            return Ok(());
        }
        // Add the table first, because deleting a missing table fails.
        run_in_namespace(pid, "nft", "add table ip cut")?;
        run_in_namespace(pid, "nft", "delete table ip cut")
    }
}

impl Drop for FleetNetwork {
    fn drop(&mut self) {
        if let Self::Namespaces { subnet } = self {
            // Nothing can be done if the bridge cannot be removed.
            let _removed = run_ip(&format!("link del {}", bridge_name(*subnet)));
        }
    }
}

const fn loopback_address(subnet: u8, host: u8) -> Ipv4Addr {
    Ipv4Addr::new(127, 77, subnet, host)
}

fn bridge_name(subnet: u8) -> String {
    format!("mq{subnet}br")
}

fn is_installed(program: &str) -> bool {
    let found = Command::new(program).arg("--version").stdout(Stdio::null()).stderr(Stdio::null()).status();
    found.is_ok()
}

/// Waits until the process is in a different network namespace than this one.
fn wait_for_namespace(pid: u32) -> anyhow::Result<()> {
    let own = std::fs::read_link("/proc/self/ns/net")?;
    let begun = Instant::now();
    loop {
        let its = std::fs::read_link(format!("/proc/{pid}/ns/net")).context("the process has exited")?;
        if its != own {
            return Ok(());
        }
        if begun.elapsed() > NAMESPACE_TIMEOUT {
            bail!("timed out waiting for the process's network namespace");
        }
        std::thread::sleep(Duration::from_millis(1));
    }
}

fn run_ip(arguments: &str) -> anyhow::Result<()> {
    run_checked(Command::new("ip").args(arguments.split_whitespace()))
}

/// Runs a command in the network namespace of a process.
fn run_in_namespace(pid: u32, program: &str, arguments: &str) -> anyhow::Result<()> {
    let pid = pid.to_string();
    run_checked(Command::new("nsenter").args(["-t", &pid, "-n", program]).args(arguments.split_whitespace()))
}

fn run_checked(command: &mut Command) -> anyhow::Result<()> {
    let output = command.stdin(Stdio::null()).output().with_context(|| format!("{command:?}"))?;
    ensure!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(())
}
