//! The findings about the box offices that venues are assigned to.

use marquee_cluster::assignments::BoxOfficeState;
use marquee_replication::GroupId;
use marquee_state::directory::DirectoryView;

use super::health_checks::new_finding;
use super::status_types::{ClusterStatusBody, HealthFinding};
use crate::NodeServices;
use crate::timestamps::format_timestamp;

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
            findings.push(about_venue("assignment-suspended", "finding-assignment-suspended"));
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
