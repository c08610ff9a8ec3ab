//! The customers that a venue's own box office knows. It reads only this node's data, so it works offline.

use marquee_http::extract::{Id, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_services::RequestContext;
use marquee_services::box_office::contact_privacy;
use marquee_services::box_office::customer_picks::format_pick;
use marquee_services::problem::Problem;
use marquee_views::customers::bodies::{ContactBody, truncate_search};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::staff::OfficePathId;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::OFFICE_CUSTOMERS, api_handler!(find_customers))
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
    Id(OfficePathId(office)): Id<OfficePathId>,
    context: RequestContext,
    Query(search): Query<CustomerSearch>,
) -> Result<axum::Json<KnownCustomers>, Problem> {
    let text = truncate_search(search.q.as_deref().unwrap_or_default().trim());
    let found = contact_privacy::find_customers(&context, office, text).await?;
    let items = found.into_iter().map(|found| KnownCustomer {
        customer: format_pick(found.customer),
        name: found.name,
        email: found.email,
        contact: found.contact.into(),
        is_similar: found.is_similar,
    });
    Ok(axum::Json(KnownCustomers { items: items.collect() }))
}
