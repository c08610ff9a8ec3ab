//! Passes the announcements about a venue's box office on to the venue's owners.

use marquee_ledger::OrganizationId;
use marquee_state::messages::{BoxOfficeNotice, DirectSubject};

use super::tracker::Announcement;
use crate::NodeServices;
use crate::operations::box_offices::{NOT_OPEN, OFFLINE};
use crate::organizations::owner_notices::notify_owners;

/// Queues one e-mail for each owner, if the announcement concerns them.
pub(super) async fn notify_venue_owners(services: &dyn NodeServices, announcement: &Announcement) {
    let (problem, has_ended, at_ms) = match announcement {
        Announcement::Begun { problem, since_ms } => (problem, false, since_ms),
        Announcement::Ended { problem, ended_ms, .. } => (problem, true, ended_ms),
    };
    let notice = match (problem.code.as_str(), has_ended) {
        (OFFLINE, false) => BoxOfficeNotice::Offline,
        (OFFLINE, true) => BoxOfficeNotice::OfflineEnded,
        (NOT_OPEN, false) => BoxOfficeNotice::Overdue,
        (NOT_OPEN, true) => BoxOfficeNotice::OverdueEnded,
        _other => return,
    };
    let catalog = services.replica().catalog_cache();
    let Some(venue) = problem.venue.and_then(|number| catalog.read().venue_by_number(number).cloned()) else {
        return;
    };
    let cause = format!("{} {} {at_ms}", venue.id, notice.name());
    let about = DirectSubject::BoxOffice(venue.id, notice);
    notify_owners(services, OrganizationId::from_owner(venue.stamp.owner), about, &cause).await;
}
