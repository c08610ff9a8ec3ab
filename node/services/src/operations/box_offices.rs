//! The findings about the box offices that venues are assigned to.

use marquee_cluster::box_office::assignments::{Assignments, BoxOfficeState, suggested_staff_url};
use marquee_formats::timestamps::format_timestamp;
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::DirectoryView;

use super::health_checks::new_finding;
use super::status_types::{ClusterStatusBody, HealthFinding};
use crate::NodeServices;

/// An open box office is offline, so its venue does not sell online.
pub(super) const OFFLINE: &str = "box-office-offline";
/// An opening is due, and has not finished.
pub(super) const NOT_OPEN: &str = "box-office-not-open";
/// A box office without venues is switched off, as it may be every night.
pub(super) const SWITCHED_OFF: &str = "box-office-off";

/// Adds the findings about assigned venues. A box office that may be off causes one notice instead of the findings about an
/// absent node, so that the cluster stays healthy.
pub(super) fn check_box_offices(
    services: &dyn NodeServices,
    view: &DirectoryView,
    cluster: &ClusterStatusBody,
    findings: &mut Vec<HealthFinding>,
) {
    let assignments = services.replica().context().assignments();
    for venue in assignments.venues() {
        let Some(status) = assignments.status(view, venue) else { continue };
        let catalog = services.replica().catalog_cache().read();
        let Some(name) = catalog.venue_by_number(venue).map(|venue| &venue.facts.name) else { continue };
        let node = status.node.to_string();
        let named = [("node", node.as_str()), ("venue", &venue.to_string()), ("name", name)];
        let about_venue = |code, key| HealthFinding { venue: Some(venue), ..new_finding(code, key, &named) };
        if cluster.is_down(&node) && matches!(status.state, BoxOfficeState::Open | BoxOfficeState::Closing) {
            let finding = about_venue(OFFLINE, "finding-box-office-offline");
            findings.push(HealthFinding { node: Some(node.clone()), ..finding });
        }
        if let Some(since_ms) = status.due_since_ms {
            let finding = about_venue(NOT_OPEN, "finding-box-office-not-open");
            findings.push(HealthFinding { since: Some(format_timestamp(since_ms)), ..finding });
        }
        if status.is_suspended {
            let options = assign_options(view, &assignments, status.node);
            let named = [&named[..], &[("options", &options)]].concat();
            let finding = new_finding("assignment-suspended", "finding-assignment-suspended", &named);
            findings.push(HealthFinding { venue: Some(venue), ..finding });
        }
    }
    for office in assignments.closed_offices(view) {
        let node = office.to_string();
        if !cluster.is_down(&node) {
            continue;
        }
        let group = Some(GroupId(office.0).to_string());
        findings.retain(|finding| match finding.code.as_str() {
            "node-down" | "node-replaced" => finding.node.as_ref() != Some(&node),
            "no-home" | "no-quorum" | "home-silent" | "news-old" | "too-few-replicas" | "replica-lags"
            | "limits-differ" => finding.group != group,
            _other => true,
        });
        let name = view.nodes().get(&office).map_or("", |office| &office.facts.name);
        let finding = new_finding(SWITCHED_OFF, "finding-box-office-off", &[("id", &node), ("name", name)]);
        findings.push(HealthFinding { node: Some(node), ..finding });
    }
}

/// Returns the options of `marquee cluster assign` that resume an assignment to `office`. If that has been removed, they
/// name its replacement, which is the only box office without a staff URL.
fn assign_options(view: &DirectoryView, assignments: &Assignments, office: NodeId) -> String {
    let with_url = |node: NodeId| format!("--to {node} --staff-url {}", suggested_staff_url(view, node));
    if view.members().any(|node| node.id == office) {
        return assignments
            .staff_url(office)
            .map_or_else(|| with_url(office), |_url| format!("--to {office}"));
    }
    let is_new = |node: &NodeId| view.is_box_office(*node) && assignments.staff_url(*node).is_none();
    match view.members().map(|node| node.id).filter(is_new).collect::<Vec<_>>()[..] {
        [node] => with_url(node),
        _ => "--to NODE --staff-url URL".to_owned(),
    }
}
