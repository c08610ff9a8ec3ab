//! Socket addresses and settings files of a fleet's nodes.

use std::fmt::Write as _;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use super::network::FleetNetwork;

const HTTP_PORT: u16 = 8_080;
const MONITOR_PORT: u16 = 9_090;
const QUIC_PORT: u16 = 7_400;
/// Port of the payment gateway.
pub(super) const GATEWAY_PORT: u16 = 8_081;

pub(super) fn http_address(ground: &FleetNetwork, member: u8) -> SocketAddr {
    (ground.address(member), HTTP_PORT).into()
}

pub(super) fn monitor_address(ground: &FleetNetwork, member: u8) -> SocketAddr {
    (ground.address(member), MONITOR_PORT).into()
}

pub(super) fn quic_address(ground: &FleetNetwork, member: u8) -> SocketAddr {
    (ground.address(member), QUIC_PORT).into()
}

pub(super) fn gateway_address(ground: &FleetNetwork) -> SocketAddr {
    (ground.host(), GATEWAY_PORT).into()
}

pub(super) fn member_data_dir(folder: &Path, member: u8) -> PathBuf {
    folder.join(member.to_string())
}

pub(super) fn file_path(folder: &Path, member: u8) -> PathBuf {
    folder.join(format!("{member}.toml"))
}

/// Writes a member's settings, with `selling` under `[cluster.selling]`. Returns the file's path.
pub(super) fn write(
    ground: &FleetNetwork,
    folder: &Path,
    member: u8,
    is_box_office: bool,
    selling: &str,
) -> anyhow::Result<String> {
    let http = http_address(ground, member);
    let monitor = monitor_address(ground, member);
    let quic = quic_address(ground, member);
    let data = member_data_dir(folder, member).display().to_string();
    // As behind a venue's router, no peer can connect to a box office: nothing listens on the UDP port of its HTTP address.
    let advertised = if is_box_office { http } else { quic };
    let mut text = format!(
        "[node]\nname = \"node-{member}\"\nzone = \"zone-{member}\"\n\n[http]\nlisten = \"{http}\"\nmonitor = \"{monitor}\"\n\n\
         [network]\nlisten = \"{quic}\"\nadvertise = \"{advertised}\"\n\n[storage]\ndata_dir = {data:?}\n\n[logging]\nfilter = \"info\"\n\n\
         [limits]\nloopback_exempt = true\n"
    );
    // Raise the rate limits, because all buyers come from one IP address.
    for rate in ["per_address", "per_account", "sign_in"] {
        writeln!(text, "{rate} = {{ per_minute = 100_000_000, burst = 1_000_000 }}")?;
    }
    writeln!(text, "\n[cluster.selling]\n{selling}")?;
    writeln!(text, "\n[cluster.payments]\ngateway = \"sandbox\"\nurl = \"http://{}\"", ground.gateway())?;
    let file = file_path(folder, member);
    std::fs::write(&file, text)?;
    Ok(file.display().to_string())
}
