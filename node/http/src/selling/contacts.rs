//! A customer's phone number, postal address and staff note.

use axum::extract::Path;
use marquee_ledger::OrderId;
use marquee_ledger::contact::{ContactDetails, ContactInput};
use marquee_ledger::contact_records::CustomerRecord;
use marquee_services::RequestContext;
use marquee_services::selling::contacts::{self, CustomerProfile};
use marquee_state::organizations::Permission;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::extract::{Id, Json};
use crate::problem::Problem;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::BOOKING_CUSTOMER, routes!(read_customer))
        .api_route(&routes::BOOKING_CUSTOMER_PATCH, routes!(correct_customer))
        .api_route(&routes::RENEWAL_CUSTOMER_PATCH, routes!(correct_subscriber))
}

/// Contact details to store. An omitted field keeps the known value, and an empty one clears it.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ContactDetailsForm {
    /// A phone number in any notation.
    phone: Option<String>,
    /// The postal address, which may have several lines.
    address: Option<String>,
    /// A note for staff.
    note: Option<String>,
}

/// A customer's contact details. An unknown one is empty.
#[derive(Debug, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = ContactDetails)]
pub(crate) struct ContactBody {
    /// The phone number.
    phone: String,
    /// The postal address.
    address: String,
    /// The note for staff.
    note: String,
}

/// A customer with their newest contact details.
#[derive(Debug, Serialize, ToSchema)]
struct CustomerContact {
    /// The name on the booking or renewal; may be empty.
    name: String,
    /// The e-mail address; may be empty.
    email: String,
    contact: ContactBody,
    /// Whether newer details may be missing, because a venue could not be reached or is still being indexed.
    incomplete: bool,
}

impl ContactDetailsForm {
    pub(crate) fn to_input(&self) -> Result<ContactInput, Problem> {
        contacts::parse_contact(self.phone.as_deref(), self.address.as_deref(), self.note.as_deref())
    }
}

impl From<ContactDetails> for ContactBody {
    fn from(contact: ContactDetails) -> Self {
        Self { phone: contact.phone.text, address: contact.address.text, note: contact.note.text }
    }
}

impl From<CustomerProfile> for CustomerContact {
    fn from(customer: CustomerProfile) -> Self {
        Self {
            contact: customer.records.contact().into(),
            incomplete: !customer.gaps.is_empty(),
            name: customer.buyer.name,
            email: customer.buyer.email,
        }
    }
}

/// Get a booking's customer
///
/// Returns the newest details that staff or an import entered for the buyer's e-mail address. Without an e-mail address,
/// the details belong to the purchase and its renewal.
#[utoipa::path(
    get, operation_id = "read_customer", path = routes::BOOKING_CUSTOMER.path, tag = "organizing",
    params(("id" = String, Path, description = "The booking's id")),
    responses((status = 200, description = "The customer", body = CustomerContact)),
)]
async fn read_customer(
    Id(id): Id<OrderId>,
    context: RequestContext,
) -> Result<axum::Json<CustomerContact>, Problem> {
    let customer =
        contacts::load_customer(&context, CustomerRecord::Order(id), Permission::ViewOrders).await?;
    Ok(axum::Json(customer.into()))
}

/// Correct a customer's contact details
///
/// The change applies to all of the customer's bookings and renewals.
#[utoipa::path(
    patch, operation_id = "correct_customer", path = routes::BOOKING_CUSTOMER_PATCH.path, tag = "organizing",
    params(("id" = String, Path, description = "The booking's id")),
    request_body = ContactDetailsForm,
    responses((status = 200, description = "The customer", body = CustomerContact)),
)]
async fn correct_customer(
    Id(id): Id<OrderId>,
    context: RequestContext,
    Json(form): Json<ContactDetailsForm>,
) -> Result<axum::Json<CustomerContact>, Problem> {
    let customer = contacts::correct_contact(&context, CustomerRecord::Order(id), form.to_input()?).await?;
    Ok(axum::Json(customer.into()))
}

/// Correct a subscriber's contact details
///
/// This also reaches an imported subscriber, who has no booking yet.
#[utoipa::path(
    patch, operation_id = "correct_subscriber", path = routes::RENEWAL_CUSTOMER_PATCH.path, tag = "organizing",
    params(("id" = String, Path, description = "The package"), ("renewal" = String, Path, description = "The renewal")),
    request_body = ContactDetailsForm,
    responses((status = 200, description = "The customer", body = CustomerContact)),
)]
async fn correct_subscriber(
    Path((id, renewal)): Path<(String, String)>,
    context: RequestContext,
    Json(form): Json<ContactDetailsForm>,
) -> Result<axum::Json<CustomerContact>, Problem> {
    let (Ok(id), Ok(renewal)) = (id.parse(), renewal.parse()) else {
        return Err(Problem::not_found("renewal"));
    };
    let customer =
        contacts::correct_contact(&context, CustomerRecord::Renewal(id, renewal), form.to_input()?).await?;
    Ok(axum::Json(customer.into()))
}
