//! The cinema's box office node, and its simulated internet outage.

use std::net::{SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use marquee_cluster::box_office::assignments;
use marquee_cluster::box_office::assignments::BoxOfficeState;
use marquee_cluster::membership::net::ClusterNetwork;
use marquee_launcher::ReservedPort;
use marquee_pages::operations::demo;
use marquee_pages::operations::demo::{CINEMA_KEY, venue_by_key};
use marquee_replication::{GroupId, NodeId};
use marquee_server::node::Node;
use marquee_state::directory;

use super::three_nodes::POLL_INTERVAL;
use crate::cli::CliError;

pub(super) const NAME: &str = "box-office";

/// The demo has a box office if this file exists.
pub(super) fn config_file(data: &Path) -> PathBuf {
    data.join(NAME).join("node.toml")
}

/// The box office is disconnected while this file exists.
pub(super) fn outage_file(data: &Path) -> PathBuf {
    data.join(format!("{NAME}.disconnected"))
}

/// Prefers the number of the cluster port, which never changes, so that a till keeps its URL across restarts.
pub(super) fn choose_http_address(cluster: SocketAddr) -> Result<SocketAddr, CliError> {
    if TcpListener::bind(cluster).is_ok() {
        return Ok(cluster);
    }
    Ok(ReservedPort::find_at(cluster.ip())?.keep())
}

/// Puts this node behind a simulated router, whose link `/demo` can cut. Does nothing unless this process is the box office of a demo.
pub(in crate::cli) fn simulate_router(net: &ClusterNetwork) {
    let Some(file) = demo::outage_file().filter(|_file| net.belonging.is_confined()) else {
        return;
    };
    let transport = Arc::clone(&net.quic);
    transport.simulate_router();
    net.spawn(async move {
        loop {
            transport.simulate_outage(file.exists());
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    });
}

/// Assigns the cinema to the box office, and asks that to open.
pub(super) async fn assign_cinema(full_node: &Node, box_office: &Node) -> Result<(), CliError> {
    let replica = &full_node.app().replica;
    let office = node_id(box_office);
    // `/demo` reads a ticket of the cinema from the local replica, so every full node becomes a standby.
    let view = replica.context().views.current();
    let others = view.members().map(|node| node.id).filter(|node| *node != office);
    let replicas = std::iter::once(office).chain(others).collect();
    replica
        .submit_directory(None, directory::Command::SetReplicas { group: GroupId(office.0), replicas })
        .await??;
    let cinema = cinema_number(full_node).ok_or_else(|| CliError::new("the catalog has no cinema"))?;
    assignments::assign(replica, office, Some(&staff_url(box_office)), Some(cinema)).await?;
    Ok(assignments::open(replica, cinema).await?)
}

/// Points the cinema's links at the box office's current port.
pub(super) async fn update_staff_url(full_node: &Node, box_office: &Node) -> Result<(), CliError> {
    let url = staff_url(box_office);
    Ok(assignments::assign(&full_node.app().replica, node_id(box_office), Some(&url), None).await?)
}

/// Returns whether `node` knows that the cinema's move to the box office has ended.
pub(super) fn has_cinema_moved(node: &Node) -> bool {
    let context = node.app().replica.context();
    let status =
        cinema_number(node).and_then(|venue| context.assignments().status(&context.views.current(), venue));
    status.is_some_and(|status| status.last_switch.is_some() && status.state == BoxOfficeState::Open)
}

fn cinema_number(node: &Node) -> Option<u32> {
    venue_by_key(&node.app().replica.catalog_cache().read(), CINEMA_KEY).map(|venue| venue.id.partition())
}

fn node_id(node: &Node) -> NodeId {
    node.app().geo.local_node_id()
}

fn staff_url(box_office: &Node) -> String {
    format!("http://{}", box_office.app().settings.http.listen)
}
