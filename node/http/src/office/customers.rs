//! The customers that a venue's own box office knows. It reads only this node's data, so it works offline.

use marquee_cluster::queries::indexed::Selection;
use marquee_ledger::contact_records::CustomerRecord;
use marquee_ledger::order::Buyer;
use marquee_ledger::{OfficeId, OrganizationId};
use marquee_services::office::staff::office_venue;
use marquee_services::selling::contacts::read_local_contact;

use crate::selling::contacts::ContactBody;
use crate::{App, Problem};

/// Returns the details that `seller` has at the record's venue. The notes of a guest organization are not for its clerks.
pub(super) fn contact_for_clerk(
    app: &App,
    seller: OrganizationId,
    record: CustomerRecord,
    buyer: &Buyer,
) -> Result<ContactBody, Problem> {
    let venue = record.partition();
    let mut contact =
        read_local_contact(&app.replica, &Selection::new(Some(seller), [venue]), record, buyer)?;
    if venue_owner(app, OfficeId::for_venue(venue)) != Some(seller) {
        contact.note.text.clear();
    }
    Ok(contact.into())
}

fn venue_owner(app: &App, office: OfficeId) -> Option<OrganizationId> {
    office_venue(&app.replica, office).map(|venue| OrganizationId::from_owner(venue.stamp.owner))
}
