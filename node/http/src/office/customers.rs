//! The customers that a venue's own box office knows. It reads only this node's data, so it works offline.

use axum::extract::State;
use marquee_cluster::queries::ReadQuery as _;
use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::queries::lookup::LookupQuery;
use marquee_cluster::queries::order_list::OrderFilter;
use marquee_ledger::contact_records::CustomerRecord;
use marquee_ledger::office::OfficeRefusal;
use marquee_ledger::order::Buyer;
use marquee_ledger::{OfficeId, Order, OrganizationId};
use marquee_services::office::read_ledger;
use marquee_services::office::search::{find_by_phone, find_purchases};
use marquee_services::office::staff::office_venue;
use marquee_services::selling::contacts::read_local_contact;
use marquee_state::organizations::Resource;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::staff::{OfficePathId, StaffCredentials, StaffPermission};
use crate::catalog::halls::run_blocking;
use crate::extract::{Id, Query};
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::selling::contacts::ContactBody;
use crate::selling::customers::truncate_search;
use crate::{App, Problem, routes};

const CUSTOMERS_MAX: usize = 10;
/// The exact matches that are read. Many of them belong to the same few regulars.
const PURCHASES_MAX: usize = 100;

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
    /// May be empty.
    name: String,
    /// May be empty.
    email: String,
    contact: ContactBody,
    /// Whether the name only resembles the search.
    is_similar: bool,
}

/// Find known customers
///
/// Searches the buyers and subscribers of the venue's owner, but not those of its guests. Available only at a venue's own
/// box office.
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
    who.authorize(&app, office, StaffPermission::Counter)?;
    let owner = venue_owner(&app, office)
        .filter(|_owner| office.is_venue_office())
        .ok_or(OfficeRefusal::OtherOffice)?;
    let text = truncate_search(search.q.as_deref().unwrap_or_default().trim());
    let items = if text.is_empty() {
        Vec::new()
    } else {
        run_blocking(move || list_customers(&app, office, owner, &text)).await?
    };
    Ok(axum::Json(KnownCustomers { items }))
}

fn list_customers(
    app: &App,
    office: OfficeId,
    owner: OrganizationId,
    text: &str,
) -> Result<Vec<KnownCustomer>, Problem> {
    let (mut exact, next) = find_purchases(&app.replica, office, None, text, None, PURCHASES_MAX)?;
    exact.orders.extend(find_by_phone(&app.replica, office, text)?);
    exact.orders.retain(|order| {
        Resource::sale(order).organization(&app.replica.catalog_cache().read()) == Some(owner)
    });
    let listed = next.is_none().then(|| exact.orders.iter().map(Order::purchase_id).collect());
    let query =
        LookupQuery::new(Selection::new(Some(owner), [office.venue()]), OrderFilter::matching(text), listed);
    let lookup = query.read(&app.replica, &app.replica.snapshot()?)?;

    let mut matches = Vec::new();
    for (_rank, found) in lookup.subscribers {
        matches.push((
            found.is_similar,
            CustomerRecord::Renewal(found.package.id, found.renewal.id),
            found.renewal.buyer,
        ));
    }
    let similar = lookup.orders.into_iter().map(|(_rank, order)| (true, order));
    for (is_similar, order) in exact.orders.into_iter().map(|order| (false, order)).chain(similar) {
        if !read_ledger(&app.replica, |ledger| ledger.is_erasure_requested(&order))? {
            matches.push((is_similar, CustomerRecord::Order(order.id), order.buyer));
        }
    }
    matches.sort_by_key(|(is_similar, ..)| *is_similar);
    let mut customers = Vec::<KnownCustomer>::new();
    for (is_similar, record, mut buyer) in matches {
        buyer.email = buyer.email.to_lowercase();
        let is_listed = !buyer.email.is_empty() && customers.iter().any(|known| known.email == buyer.email);
        if is_listed || (buyer.name.is_empty() && buyer.email.is_empty()) || customers.len() == CUSTOMERS_MAX
        {
            continue;
        }
        let contact = contact_for_clerk(app, owner, record, &buyer)?;
        // Rows that look the same would fill a sale in the same way. Their records stay apart.
        if !customers
            .iter()
            .any(|known| (&known.name, &known.email, &known.contact) == (&buyer.name, &buyer.email, &contact))
        {
            customers.push(KnownCustomer { name: buyer.name, email: buyer.email, contact, is_similar });
        }
    }
    Ok(customers)
}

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
