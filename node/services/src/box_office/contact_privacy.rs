//! Decides which contact details of customers counter staff see, and finds the customers that a venue's box office knows.

use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::box_office::OfficeRefusal;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{OfficeId, OrganizationId, PerformanceId};
use marquee_state::organizations::Resource;

use super::customer_picks::venue_owner;
use super::run_blocking;
use super::staff_access::{AuthorizedStaff, StaffPermission, authorize};
use crate::box_office::queries::known_customers::{Suggestion, suggest_customers};
use crate::customers::contacts::read_local_contact;
use crate::{NodeServices, Problem, RequestContext};

/// Decides which contact details one response shows to counter staff.
pub(crate) struct DetailsGuard {
    office: OfficeId,
    /// `None` for the venue's manager, whose reads are in the audit log.
    clerk: Option<String>,
    /// Whether the request is a search or opens one record.
    is_search: bool,
}

/// Searches the buyers and subscribers of the venue's owner, but not those of its guests.
#[compile_once]
pub async fn find_customers(
    context: &RequestContext,
    office: OfficeId,
    text: String,
) -> Result<Vec<Suggestion>, Problem> {
    let guard = DetailsGuard::new(&authorize(context, office, StaffPermission::Counter)?, office, true);
    let owner = venue_owner(context.replica(), office)
        .filter(|_owner| office.is_venue_office())
        .ok_or(OfficeRefusal::OtherOffice)?;
    run_blocking(context, move |node| {
        let found = suggest_customers(&node.replica().snapshot()?, owner, office.venue(), &text)?;
        let show = |found: Suggestion| Ok(Suggestion { contact: guard.show(node, found.contact)?, ..found });
        found.into_iter().map(show).collect()
    })
    .await
}

impl DetailsGuard {
    pub(crate) fn new(staff: &AuthorizedStaff, office: OfficeId, is_search: bool) -> Self {
        Self { office, clerk: staff.role.as_ref().map(|_role| staff.name.clone()), is_search }
    }

    /// A clerk gets a postal address and note only for a search, and only up to a rate limit.
    pub(super) fn show(
        &self,
        node: &dyn NodeServices,
        contact: ContactDetails,
    ) -> Result<ContactDetails, Problem> {
        match &self.clerk {
            Some(_clerk) if !self.is_search => return Ok(phone_only(contact)),
            Some(clerk) => node.selling().count_detail_view(self.office.venue(), clerk, &contact)?,
            None => {}
        }
        Ok(contact)
    }

    /// Shows the details that `seller` has of a record's buyer. The notes of a guest organization are not for clerks.
    pub(super) fn show_buyer(
        &self,
        node: &dyn NodeServices,
        seller: OrganizationId,
        record: CustomerRecord,
        buyer: &Buyer,
    ) -> Result<ContactDetails, Problem> {
        let selection = Selection::new(Some(seller), [record.partition()]);
        let mut contact = read_local_contact(node.replica(), &selection, record, buyer)?;
        if venue_owner(node.replica(), self.office) != Some(seller) {
            contact.note.text.clear();
        }
        self.show(node, contact)
    }
}

pub(super) fn phone_only(mut contact: ContactDetails) -> ContactDetails {
    contact.address.text.clear();
    contact.note.text.clear();
    contact
}

/// Returns whether a performance is sold by a guest organization, whose notes on customers are not for clerks.
pub(super) fn has_guest_seller(replica: &Replica, performance: PerformanceId) -> bool {
    let seller = Resource::Performance(performance).organization(&replica.catalog_cache().read());
    seller != venue_owner(replica, performance.office())
}
