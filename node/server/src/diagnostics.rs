//! The facts that only a running node knows, which it reports to local commands over the control socket.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use marquee_cluster::timekeeper::Timekeeper;
use marquee_config::{ListenAddress, Settings};
use marquee_http::App;
use marquee_replication::ClockStatus;
use marquee_services::NodeServices;
use marquee_services::operations::box_office_findings;
use marquee_services::operations::status_types::HealthFinding;
use rustix::process::{Resource, getrlimit};
use serde::{Deserialize, Serialize};

/// A running node's report. The node and the command may be different versions, so every field is optional.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Diagnostics {
    /// The version of the running binary, which may differ from the installed one.
    pub version: String,
    /// The listeners in the configuration that the node started with.
    pub listeners: Vec<Listener>,
    /// `None` if unlimited.
    pub open_files_max: Option<u64>,
    /// How far the peers' clocks are ahead of this machine's, or 0 if they agree.
    pub clock_correction_ms: i64,
    /// Whether the node is read-only until an operator confirms the system time.
    pub clock_needs_confirmation: bool,
    /// Ids of the peers that the node considers alive.
    pub live_peers: Vec<u64>,
    /// Whether the node's own or inherited settings turn the payment gateway off.
    pub has_no_gateway: bool,
    /// The time of the newest backup on any node, in Unix milliseconds.
    pub last_backup_ms: Option<u64>,
    /// For how long continuous backup has been behind.
    pub archive_lag: Duration,
    /// `None` unless the node is a confined box office.
    pub box_office: Option<BoxOfficeStatus>,
}

/// A confined box office's view of itself.
#[derive(Debug, Serialize, Deserialize)]
pub struct BoxOfficeStatus {
    /// Whether it reaches a full node.
    pub is_connected: bool,
    /// The names of the venues that it sells, by number.
    pub venues: BTreeMap<u32, String>,
    /// Its own problems, including notices.
    #[serde(default)]
    pub findings: Vec<HealthFinding>,
    /// Whether it has yet to check its clock and conditions, so that `findings` is incomplete.
    #[serde(default)]
    pub is_starting: bool,
}

/// A socket that a node listens on.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Listener {
    /// The setting that configures it, such as `http.listen`.
    pub setting: String,
    /// The configured IP address and port.
    pub address: SocketAddr,
    /// False for TCP. The DNS server has one listener for each protocol.
    pub is_udp: bool,
}

impl Diagnostics {
    /// Reads only local state, so that a node without a quorum still responds.
    pub fn collect(app: &App, keeper: &Timekeeper) -> Self {
        let live_peers = app.net.iter().flat_map(|net| net.live_peers()).map(|peer| peer.0).collect();
        Self {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            listeners: configured_listeners(&app.settings),
            open_files_max: open_files_max(),
            clock_correction_ms: keeper.correction_ms(),
            clock_needs_confirmation: keeper.needs_confirmation(),
            live_peers,
            has_no_gateway: app.replica.context().is_gateway_turned_off(),
            last_backup_ms: app.health().last_backup_ms(),
            archive_lag: app.archive.lag(),
            box_office: app.is_confined_box_office().then(|| BoxOfficeStatus::collect(app, keeper)),
        }
    }
}

impl BoxOfficeStatus {
    fn collect(app: &App, keeper: &Timekeeper) -> Self {
        let is_starting =
            !app.health().is_published() || *keeper.watch_status().borrow() == ClockStatus::Comparing;
        let findings = box_office_findings(app, keeper);
        let view = app.replica.context().views.current();
        let catalog = app.replica.catalog_cache().read();
        let venues = catalog.venues_all().map(|venue| (venue.id.partition(), venue.facts.name.clone()));
        Self {
            is_connected: app
                .net
                .iter()
                .flat_map(|net| net.live_peers())
                .any(|peer| !view.is_box_office(peer)),
            venues: venues.filter(|(venue, _name)| view.group_of_venue(*venue) == app.replica.id()).collect(),
            findings,
            is_starting,
        }
    }
}

/// Returns this process's soft limit on open files, or `None` if there is none.
pub fn open_files_max() -> Option<u64> {
    getrlimit(Resource::Nofile).current
}

/// Lists the sockets that a node with these settings listens on.
pub fn configured_listeners(settings: &Settings) -> Vec<Listener> {
    let dns = settings.dns.zone.is_some().then_some(settings.dns.listen);
    let all: [(&str, Option<ListenAddress>, bool); 5] = [
        ("http.listen", Some(settings.http.listen), false),
        ("http.monitor", settings.http.monitor, false),
        ("network.listen", settings.network.as_ref().map(|network| network.listen), true),
        ("dns.listen", dns, false),
        ("dns.listen", dns, true),
    ];
    all.into_iter()
        .filter_map(|(setting, address, is_udp)| {
            Some(Listener { setting: setting.to_owned(), address: address?.socket_addr(), is_udp })
        })
        .collect()
}
