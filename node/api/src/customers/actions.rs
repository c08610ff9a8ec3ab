//! Routes that merge, move and erase a customer, and that confirm a customer's new e-mail address.

use axum::http::StatusCode;
use marquee_http::extract::{IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::OrderId;
use marquee_services::RequestContext;
use marquee_services::box_office::customer_picks::format_pick;
use marquee_services::customers::actions;
use marquee_services::customers::actions::{EmailConfirmation, ErasureReview, MERGE_FIELDS};
use marquee_services::problem::{Problem, kinds};
use marquee_views::customers::bodies::CustomerReference;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::constraints::constraints;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::CUSTOMER_MERGE, api_handler!(merge_customers))
        .api_route(&routes::CUSTOMER_MOVE, api_handler!(move_record))
        .api_route(&routes::CUSTOMER_ERASURE, api_handler!(review_erasure))
        .api_route(&routes::CUSTOMER_ERASURE_POST, api_handler!(erase_customer))
        .api_route(&routes::CUSTOMER_EMAIL_CONFIRMATIONS, api_handler!(confirm_email))
}

/// Two customers that are one person.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct CustomerMergeForm {
    /// The other customer, named like the path's `id`.
    customer: String,
    /// The fields in which the other customer's values win: `name`, `email` or `address`. Their values also fill the
    /// empty fields. Phone numbers and notes are joined, and `phone` or `note` puts the other customer's first.
    #[serde(default)]
    take: Vec<String>,
}

constraints!(CustomerMergeForm { take: each_item(one_of(MERGE_FIELDS.map(|field| field.0))) });

/// The customer that a booking or renewal belongs to.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct CustomerMoveForm {
    /// A customer at the same venue, named like the path's `id`. Omit it to give the buyer a record of their own, if only
    /// a shared e-mail address lists them under another name.
    customer: Option<String>,
}

/// A request to erase a customer.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct CustomerErasureForm {
    /// The review's `version`. The request then fails if the customer's records have changed. Required if the booking in
    /// the path has another payer, or another name than the customer.
    version: Option<String>,
}

/// The two secrets that confirm a customer's e-mail address.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct CustomerEmailConfirmationForm {
    /// The last segment of the e-mailed link.
    token: String,
    /// The six digits that staff gave to the customer.
    code: String,
}

/// The effects of erasing a customer.
#[derive(Debug, Serialize, ToSchema)]
struct CustomerErasureReview {
    /// Changes whenever the customer gains or loses a record.
    version: String,
    /// The customer's name; may be empty.
    name: String,
    /// The customer's e-mail address; may be empty.
    email: String,
    /// The bookings, newest first.
    bookings: Vec<ErasedBooking>,
    /// The renewals that were not completed. They are deleted.
    renewals: Vec<ErasedRenewal>,
    /// Ids of the open reservations. They are canceled, unless they are being paid.
    reservations: Vec<String>,
    /// The other names on records with the customer's e-mail address. Those records stay, unless you merge them first.
    other_names: Vec<String>,
    /// The other customers with the same name, and the same phone number or postal address. They stay, unless you first
    /// pass each as `customer` to a merge.
    duplicates: Vec<String>,
    /// Ids of the tickets that others transferred or offered to the customer. They stay valid.
    received_tickets: Vec<String>,
    /// Ids of the bookings that were handed over, and lose the customer as their donor.
    donations: Vec<String>,
    /// Ids of the support conversations. They are deleted.
    conversations: Vec<String>,
    /// Ids of the performances whose waiting lists the customer leaves.
    waitlists: Vec<String>,
    /// The number of wallet passes. They are no longer updated on Apple devices.
    wallet_passes: usize,
    /// The other names on received tickets and conversations with the customer's e-mail address. Those records stay.
    shared_names: Vec<String>,
    /// The number of tickets, conversations and waiting list entries without a name that stay, because several people
    /// share the e-mail address.
    shared_records: usize,
    /// The data that is erased later: `contact`, `invoice_recipient` or `ticket_count`.
    retained: Vec<&'static str>,
    /// Whether the caller is limited to some venues, so that the customer may remain at others.
    limited_to_venues: bool,
}

/// A booking of a customer who is to be erased.
#[derive(Debug, Serialize, ToSchema)]
struct ErasedBooking {
    /// The booking.
    #[schema(value_type = String)]
    id: OrderId,
    /// The buyer's name; may be empty.
    name: String,
    /// Whether another person has paid. The booking then keeps its buyer, and only loses its link to the customer.
    paid_by_other: bool,
    /// The number of valid tickets for a performance that has not started. They stay valid.
    upcoming_tickets: usize,
}

/// A renewal of a customer who is to be erased.
#[derive(Debug, Serialize, ToSchema)]
struct ErasedRenewal {
    /// The renewal.
    id: String,
    /// The series.
    package_id: String,
    /// The number of kept seats that go on sale.
    #[serde(rename = "kept_seats")]
    reserved_seats: usize,
}

/// Merge two customers
///
/// For owners and managers. The customer gets the other's bookings, renewals, reservations, e-mail addresses, phone numbers
/// and note. Buyers and attendees with the rejected name get the chosen one. Nothing is sent, and each booking keeps its
/// e-mail address. A merge cannot be undone. It fails with `customer-conflict` if the joined note would be too long.
#[utoipa::path(
    post, operation_id = "merge_customers", path = routes::CUSTOMER_MERGE.path, tag = "organizing",
    params(("id" = String, Path, description = "One of the customer's bookings, or a package's id, a dot and a renewal's id")),
    request_body = CustomerMergeForm,
    responses((status = 204, description = "The customers were merged")),
)]
async fn merge_customers(
    path: CustomerReference,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<CustomerMergeForm>,
) -> Result<StatusCode, Problem> {
    let mut takes = Vec::new();
    for (index, name) in form.take.iter().enumerate() {
        let known = MERGE_FIELDS.into_iter().find(|field| field.0 == name.as_str());
        let unknown = || Problem::invalid(&format!("/take/{index}"), "must be one of the listed values");
        let (_name, field) = known.ok_or_else(unknown)?;
        if !takes.contains(&field) {
            takes.push(field);
        }
    }
    actions::merge_customers(&context, idempotency.key(), path.record, &form.customer, &takes).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Move a booking or renewal to another customer
///
/// For owners and managers. The rest of its purchase and subscription follows. Its buyer, links and barcodes stay the same.
#[utoipa::path(
    post, operation_id = "move_customer_record", path = routes::CUSTOMER_MOVE.path, tag = "organizing",
    params(("id" = String, Path, description = "The booking, or a package's id, a dot and a renewal's id")),
    request_body = CustomerMoveForm,
    responses((status = 204, description = "The record was moved")),
)]
async fn move_record(
    path: CustomerReference,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<CustomerMoveForm>,
) -> Result<StatusCode, Problem> {
    actions::move_record(&context, idempotency.key(), path.record, form.customer.as_deref()).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Review a customer's erasure
///
/// For owners and managers. Lists the records that an erasure would change, at all venues that the caller covers.
#[utoipa::path(
    get, operation_id = "review_customer_erasure", path = routes::CUSTOMER_ERASURE.path, tag = "organizing",
    params(("id" = String, Path, description = "One of the customer's bookings, or a package's id, a dot and a renewal's id")),
    responses((status = 200, description = "The effects", body = CustomerErasureReview)),
)]
async fn review_erasure(
    path: CustomerReference,
    context: RequestContext,
) -> Result<axum::Json<CustomerErasureReview>, Problem> {
    let ErasureReview { customer, data, shared, duplicates, version, upcoming, retained } =
        actions::review_erasure(&context, path.record).await?;
    let listed = &customer.records.history.orders;
    let attempts = data.orders.iter().filter(|order| order.is_unpaid_attempt() && !listed.contains(order));
    let bookings = listed.iter().chain(attempts).map(|order| ErasedBooking {
        id: order.id,
        name: order.buyer.name.clone(),
        paid_by_other: customer.is_paid_by_other(order.id),
        upcoming_tickets: upcoming.get(&order.id).copied().unwrap_or(0),
    });
    let renewals = customer.records.renewals.iter().map(|(_name, renewal)| ErasedRenewal {
        id: renewal.id.to_string(),
        package_id: renewal.package.to_string(),
        reserved_seats: ErasureReview::reserved_seats(renewal),
    });
    Ok(axum::Json(CustomerErasureReview {
        version,
        name: customer.name.clone(),
        email: customer.email.clone(),
        bookings: bookings.collect(),
        renewals: renewals.collect(),
        reservations: customer.reservations().map(|(_performance, id)| id.to_string()).collect(),
        other_names: customer.other_names().map(|other| other.1.clone()).collect(),
        duplicates: duplicates.iter().map(|found| format_pick(found.customer)).collect(),
        received_tickets: data
            .received_tickets
            .iter()
            .map(|held| held.order.id.ticket(held.index).to_string())
            .collect(),
        donations: data.donations.iter().map(|donor| donor.order.to_string()).collect(),
        conversations: data.conversations.iter().map(|thread| thread.conversation.id.to_string()).collect(),
        waitlists: data
            .waitlist_entries
            .iter()
            .map(|(performance, _entry)| performance.to_string())
            .collect(),
        wallet_passes: data.wallet_passes.len(),
        shared_names: shared.names.into_iter().collect(),
        shared_records: shared.unnamed,
        retained: retained.names(),
        limited_to_venues: customer.is_limited_to_venues(),
    }))
}

/// Erase a customer
///
/// For owners and managers. Deletes the customer's details, renewals, reservations, conversations and waiting list entries,
/// and removes their name and e-mail address from their bookings and received tickets. Tickets stay valid. Invoices and open
/// debts defer a part, as the review's `retained` states.
/// If a venue does not respond, the request fails with `result-incomplete` and changes nothing.
#[utoipa::path(
    post, operation_id = "erase_customer", path = routes::CUSTOMER_ERASURE_POST.path, tag = "organizing",
    params(("id" = String, Path, description = "One of the customer's bookings, or a package's id, a dot and a renewal's id")),
    request_body = CustomerErasureForm,
    responses((status = 204, description = "The customer was erased")),
)]
async fn erase_customer(
    path: CustomerReference,
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<CustomerErasureForm>,
) -> Result<StatusCode, Problem> {
    actions::erase_customer(&context, idempotency.key(), path.record, form.version.as_deref()).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Confirm a customer's e-mail address
///
/// A wrong code fails with `invalid` and the member `attempts_left`. The fifth ends the request with `email-change-ended`.
/// `customer-conflict` means that one of several venues has kept the old e-mail address.
#[utoipa::path(
    post, operation_id = "confirm_customer_email", path = routes::CUSTOMER_EMAIL_CONFIRMATIONS.path, tag = "selling",
    request_body = CustomerEmailConfirmationForm,
    responses((status = 204, description = "The customer has the new e-mail address")),
)]
async fn confirm_email(
    context: RequestContext,
    idempotency: IdempotencyKey,
    Json(form): Json<CustomerEmailConfirmationForm>,
) -> Result<StatusCode, Problem> {
    let result = actions::confirm_email(&context, idempotency.key(), form.token.parse()?, &form.code).await?;
    if let EmailConfirmation::WrongCode(left) = result {
        return Err(Problem::invalid("/code", "is incorrect").with_extension("attempts_left", left));
    }
    if result == EmailConfirmation::Partial {
        let detail = "the code is correct, but a venue failed to change its bookings; staff must enter the e-mail address again";
        return Err(Problem::new(kinds::CUSTOMER_CONFLICT).detail(detail));
    }
    Ok(StatusCode::NO_CONTENT)
}
