//! Reading and correcting one customer's name, e-mail address and contact details.

use axum::extract::Path;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Id, IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::OrderId;
use marquee_ledger::customers::contact::{ContactInput, MAX_ADDRESS_CHARS, MAX_NOTE_CHARS, MAX_PHONE_CHARS};
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::marketing::MarketingChoice;
use marquee_services::RequestContext;
use marquee_services::customers::actions::{CustomerEdit, NewEmail};
use marquee_services::customers::consent::{EmailConsent, read_consents};
use marquee_services::customers::contacts::CustomerProfile;
use marquee_services::customers::{actions, contacts};
use marquee_services::problem::Problem;
use marquee_services::sales::input::NAME_CHARS_MAX;
use marquee_state::organizations::Permission;
use marquee_views::customers::bodies::ContactBody;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::consent;
use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::BOOKING_CUSTOMER, api_handler!(read_customer))
        .api_route(&routes::BOOKING_CUSTOMER_PATCH, api_handler!(correct_customer))
        .api_route(&routes::RENEWAL_CUSTOMER_PATCH, api_handler!(correct_subscriber))
        .api_route(&routes::RENEWAL_CUSTOMER, api_handler!(read_subscriber))
        .api_route(&routes::CUSTOMER_CONSENT_WITHDRAWAL, api_handler!(consent::withdraw_customer_consent))
        .merge(super::actions::router(app))
        .merge(super::export::router(app))
}

/// Details to store. An omitted field keeps the known value. A sale or reservation accepts only `phone`, `address` and
/// `note`; the other fields are for correcting a customer.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ContactDetailsForm {
    /// A phone number in any notation. An empty text clears it.
    phone: Option<String>,
    /// The postal address, which may have several lines. An empty text clears it.
    address: Option<String>,
    /// A note for staff. An empty text clears it.
    note: Option<String>,
    /// The corrected name. It replaces the old one in the customer's bookings, renewals and reservations at once.
    name: Option<String>,
    /// A new e-mail address. It stays pending until its owner opens an e-mailed link and enters `pending_email.code`.
    /// It is rejected if no booking or renewal would get it, and an account has the customer's bookings.
    email: Option<String>,
    /// The bookings that get `email`, each with the rest of its purchase. Defaults to the customer's purchases that have
    /// their name and no account. A request changes at most 100 at each venue, so a customer with more needs this field.
    #[schema(value_type = Option<Vec<String>>)]
    bookings: Option<Vec<OrderId>>,
    /// Whether to delete the pending e-mail address.
    #[serde(default)]
    cancel_pending_email: bool,
}

constraints!(ContactDetailsForm {
    phone: optional_line(MAX_PHONE_CHARS),
    address: optional_text(MAX_ADDRESS_CHARS),
    note: optional_text(MAX_NOTE_CHARS),
    name: non_blank_line(NAME_CHARS_MAX),
    email: email_constraint(),
    bookings: each_item(prefixed_id(OrderId::PREFIX))
});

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
    /// The customer's name. It differs from `name` if another person has paid, or has used the same e-mail address.
    customer_name: String,
    /// The customer's current e-mail address; may be empty.
    customer_email: String,
    /// Earlier e-mail addresses that bookings still have, and those of merged customers.
    other_emails: Vec<String>,
    pending_email: Option<PendingCustomerEmail>,
    /// The marketing consent of each of the customer's e-mail addresses, starting with the current one.
    consents: Vec<CustomerEmailConsent>,
}

/// The latest choice about marketing that was made with an e-mail address.
#[derive(Debug, Serialize, ToSchema)]
struct CustomerEmailConsent {
    /// The e-mail address, in lowercase.
    email: String,
    /// Whether the organization may send marketing e-mail to it.
    marketing_consent: bool,
    /// Time at which the consent was given or withdrawn. Null without a choice, or if it was imported without a time.
    marketing_consent_at: Option<String>,
    /// The buyer who gave the consent, if that is another person with the same e-mail address.
    granted_by: Option<String>,
}

/// An e-mail address that receives nothing but its confirmation link.
#[derive(Debug, Serialize, ToSchema)]
struct PendingCustomerEmail {
    /// The new e-mail address.
    email: String,
    /// The code to give to the customer, by any means except e-mail to that address. Null unless the caller may edit orders.
    code: Option<String>,
    /// The time at which the link and the code expire.
    expires_at: String,
    /// The number of codes that the customer can still try.
    attempts_left: u8,
}

impl ContactDetailsForm {
    /// Returns the details of a sale or reservation.
    pub(crate) fn to_input(&self) -> Result<ContactInput, Problem> {
        if self.name.is_some() || self.email.is_some() || self.bookings.is_some() || self.cancel_pending_email
        {
            return Err(Problem::invalid("/contact", "must have only `phone`, `address` and `note`"));
        }
        contacts::parse_contact(self.phone.as_deref(), self.address.as_deref(), self.note.as_deref())
    }
}

impl From<EmailConsent> for CustomerEmailConsent {
    fn from(consent: EmailConsent) -> Self {
        Self {
            marketing_consent: consent.is_granted(),
            marketing_consent_at: consent.choice.and_then(MarketingChoice::known_at_ms).map(format_timestamp),
            email: consent.email,
            granted_by: consent.granted_by,
        }
    }
}

impl CustomerContact {
    async fn load(context: &RequestContext, mut customer: CustomerProfile) -> Self {
        let consents = read_consents(context, &mut customer).await;
        let pending_email = customer.pending_email(context.now_ms()).map(|pending| PendingCustomerEmail {
            email: pending.request.email.clone(),
            code: customer.grant.has(Permission::EditOrders).then(|| pending.request.code.clone()),
            expires_at: format_timestamp(pending.expires_at_ms),
            attempts_left: pending.attempts_left,
        });
        Self {
            contact: customer.records.contact().into(),
            incomplete: !customer.gaps.is_empty(),
            other_emails: customer.other_emails(),
            pending_email,
            consents: consents.into_iter().map(Into::into).collect(),
            name: customer.buyer.name,
            email: customer.buyer.email,
            customer_name: customer.name,
            customer_email: customer.email,
        }
    }
}

/// Get a booking's customer
///
/// Returns the customer that the booking belongs to, with the newest details at all venues that the caller covers.
#[utoipa::path(
    get, operation_id = "read_customer", path = routes::BOOKING_CUSTOMER.path, tag = "organizing",
    params(("id" = String, Path, description = "The booking's id")),
    responses((status = 200, description = "The customer", body = CustomerContact)),
)]
async fn read_customer(
    Id(id): Id<OrderId>,
    context: RequestContext,
) -> Result<axum::Json<CustomerContact>, Problem> {
    read(&context, CustomerRecord::Order(id)).await
}

/// Get a renewal's customer
///
/// This also reaches an imported subscriber, who has no booking yet.
#[utoipa::path(
    get, operation_id = "read_subscriber", path = routes::RENEWAL_CUSTOMER.path, tag = "organizing",
    params(("id" = String, Path, description = "The package"), ("renewal" = String, Path, description = "The renewal")),
    responses((status = 200, description = "The customer", body = CustomerContact)),
)]
async fn read_subscriber(
    Path((id, renewal)): Path<(String, String)>,
    context: RequestContext,
) -> Result<axum::Json<CustomerContact>, Problem> {
    read(&context, parse_renewal(&id, &renewal)?).await
}

/// Correct a customer
///
/// The change applies to the customer at all venues that the caller covers. Barcodes and links stay valid. To hand a
/// booking to another person, change the booking instead. If only a shared e-mail address lists the booking with a customer
/// of another name, a request with `name` or `email` changes the booking's buyer, who becomes a separate customer.
#[utoipa::path(
    patch, operation_id = "correct_customer", path = routes::BOOKING_CUSTOMER_PATCH.path, tag = "organizing",
    params(("id" = String, Path, description = "The booking's id")),
    request_body = ContactDetailsForm,
    responses((status = 200, description = "The customer", body = CustomerContact)),
)]
async fn correct_customer(
    Id(id): Id<OrderId>,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<ContactDetailsForm>,
) -> Result<axum::Json<CustomerContact>, Problem> {
    correct(&context, &idempotency, CustomerRecord::Order(id), form).await
}

/// Correct a subscriber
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
    idempotency: IdempotencyKey,
    Json(form): Json<ContactDetailsForm>,
) -> Result<axum::Json<CustomerContact>, Problem> {
    correct(&context, &idempotency, parse_renewal(&id, &renewal)?, form).await
}

fn parse_renewal(package: &str, renewal: &str) -> Result<CustomerRecord, Problem> {
    let (Ok(package), Ok(renewal)) = (package.parse(), renewal.parse()) else {
        return Err(Problem::not_found("renewal"));
    };
    Ok(CustomerRecord::Renewal(package, renewal))
}

async fn read(
    context: &RequestContext,
    record: CustomerRecord,
) -> Result<axum::Json<CustomerContact>, Problem> {
    let customer = contacts::load_customer(context, record, Permission::ViewOrders).await?;
    Ok(axum::Json(CustomerContact::load(context, customer).await))
}

async fn correct(
    context: &RequestContext,
    idempotency: &IdempotencyKey,
    record: CustomerRecord,
    form: ContactDetailsForm,
) -> Result<axum::Json<CustomerContact>, Problem> {
    let ContactDetailsForm { name, email, bookings, cancel_pending_email, phone, address, note } = form;
    if email.is_none() && bookings.is_some() {
        return Err(Problem::invalid("/email", "is required"));
    }
    let edit = CustomerEdit {
        is_for_buyer: true,
        name,
        contact: contacts::parse_contact(phone.as_deref(), address.as_deref(), note.as_deref())?,
        email: email
            .map(|email| NewEmail::new(email, bookings, idempotency.derive_secret("customer e-mail"))),
        cancels_email: cancel_pending_email,
    };
    let customer = actions::edit_customer(context, idempotency.key(), record, edit).await?;
    Ok(axum::Json(CustomerContact::load(context, customer).await))
}
