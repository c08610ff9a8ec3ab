//! The customers that a venue's own box office knows. It reads only this node's data, so it works offline.

use axum::extract::State;
use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::reports::known_customers::suggest_customers;
use marquee_ledger::contact::ContactDetails;
use marquee_ledger::contact_records::CustomerRecord;
use marquee_ledger::office::OfficeRefusal;
use marquee_ledger::order::Buyer;
use marquee_ledger::{OfficeId, OrganizationId};
use marquee_services::office::customer_picks::{format_pick, venue_owner};
use marquee_services::selling::contacts::read_local_contact;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::staff::{AuthorizedStaff, OfficePathId, StaffCredentials, StaffPermission};
use crate::catalog::halls::run_blocking;
use crate::extract::{Id, Query};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::selling::contacts::ContactBody;
use crate::selling::customers::truncate_search;
use crate::{App, Problem, routes};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::OFFICE_CUSTOMERS, routes!(find_customers))
}

#[derive(Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct CustomerSearch {
    /// A name, the start of an e-mail address, or a phone number.
    q: Option<String>,
}

/// The customers that match a search.
#[derive(Serialize, ToSchema)]
struct KnownCustomers {
    /// Up to ten customers, exact matches first.
    items: Vec<KnownCustomer>,
}

/// A person who has bought at the venue, or subscribes there.
#[derive(Serialize, ToSchema)]
struct KnownCustomer {
    /// Names the person in a sale or reservation. Treat it as opaque. It can change with their next sale.
    customer: String,
    /// May be empty.
    name: String,
    /// May be empty.
    email: String,
    contact: ContactBody,
    /// Whether the name only resembles the search.
    is_similar: bool,
}

/// Decides which contact details one response shows to counter staff.
pub(super) struct DetailsGuard {
    office: OfficeId,
    /// `None` for the venue's manager, whose reads are in the audit log.
    clerk: Option<String>,
    /// Whether the request is a search or opens one record.
    is_search: bool,
}

/// Find known customers
///
/// Searches the buyers and subscribers of the venue's owner, but not those of its guests. Available only at a venue's own
/// box office. A clerk can read the postal addresses and notes of 1,000 customers in ten minutes.
#[utoipa::path(
    get, operation_id = "find_customers_at_office", path = routes::OFFICE_CUSTOMERS.path, tag = "box office",
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office"), CustomerSearch),
    responses((status = 200, description = "The matching customers", body = KnownCustomers)),
)]
async fn find_customers(
    State(app): State<App>,
    Id(OfficePathId(office)): Id<OfficePathId>,
    who: StaffCredentials,
    Query(search): Query<CustomerSearch>,
) -> Result<axum::Json<KnownCustomers>, Problem> {
    let guard = DetailsGuard::new(&who.authorize(&app, office, StaffPermission::Counter)?, office, true);
    let owner = venue_owner(&app.replica, office)
        .filter(|_owner| office.is_venue_office())
        .ok_or(OfficeRefusal::OtherOffice)?;
    let text = truncate_search(search.q.as_deref().unwrap_or_default().trim());
    let list = move || -> Result<Vec<KnownCustomer>, Problem> {
        let mut items = Vec::new();
        for found in suggest_customers(&app.replica.snapshot()?, owner, office.venue(), &text)? {
            items.push(KnownCustomer {
                customer: format_pick(found.customer),
                name: found.name,
                email: found.email,
                contact: guard.show(&app, found.contact)?,
                is_similar: found.is_similar,
            });
        }
        Ok(items)
    };
    Ok(axum::Json(KnownCustomers { items: run_blocking(list).await? }))
}

impl DetailsGuard {
    pub(super) fn new(staff: &AuthorizedStaff, office: OfficeId, is_search: bool) -> Self {
        Self { office, clerk: staff.duty.as_ref().map(|_duty| staff.name.clone()), is_search }
    }

    /// A clerk gets a postal address and note only for a search, and only up to a rate limit.
    pub(super) fn show(&self, app: &App, contact: ContactDetails) -> Result<ContactBody, Problem> {
        match &self.clerk {
            Some(_clerk) if !self.is_search => return Ok(phone_only(contact)),
            Some(clerk) => app.selling.count_detail_view(self.office.venue(), clerk, &contact)?,
            None => {}
        }
        Ok(contact.into())
    }

    /// Shows the details that `seller` has of a record's buyer. The notes of a guest organization are not for clerks.
    pub(super) fn show_buyer(
        &self,
        app: &App,
        seller: OrganizationId,
        record: CustomerRecord,
        buyer: &Buyer,
    ) -> Result<ContactBody, Problem> {
        let selection = Selection::new(Some(seller), [record.partition()]);
        let mut contact = read_local_contact(&app.replica, &selection, record, buyer)?;
        if venue_owner(&app.replica, self.office) != Some(seller) {
            contact.note.text.clear();
        }
        self.show(app, contact)
    }
}

pub(super) fn phone_only(mut contact: ContactDetails) -> ContactBody {
    contact.address.text.clear();
    contact.note.text.clear();
    contact.into()
}
