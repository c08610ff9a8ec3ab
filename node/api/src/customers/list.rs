//! The customer list of an organization, and the withdrawals of marketing consent.

use axum::extract::State;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Access, Pagination, Query, encode_cursor};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::OrderId;
use marquee_ledger::customers::marketing::MarketingChoice;
use marquee_services::customers::audiences::{AudienceParams, WithdrawalParams};
use marquee_services::customers::queries::customers::Customer;
use marquee_services::customers::queries::listed_details::ListedDetails;
use marquee_services::customers::queries::withdrawals::Withdrawal;
use marquee_services::problem::Problem;
use marquee_views::customers::bodies::{ContactBody, truncate_search};
use marquee_views::references::MoneyBody;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::CUSTOMERS, api_handler!(list_customers))
        .api_route(&routes::CONSENT_WITHDRAWALS, api_handler!(list_withdrawals))
        .merge(super::people::router(app))
}

#[derive(Deserialize)]
struct CustomerQuery {
    #[serde(default)]
    q: String,
    #[serde(default)]
    prefix: bool,
    marketing_consent: Option<bool>,
}

/// The purchases of one e-mail address.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Customer)]
struct CustomerBody {
    /// The e-mail address, in lowercase.
    email: String,
    /// The name on the latest purchase.
    name: String,
    /// Number of purchases, including canceled ones. An exchange or a seat move is not a purchase.
    orders: u32,
    /// Number of valid tickets, including those transferred to others.
    tickets: u32,
    /// The amount spent after refunds, per currency.
    net_spend: Vec<MoneyBody>,
    /// Time of the latest purchase.
    last_purchase_at: Option<String>,
    /// The order of the latest purchase.
    #[schema(value_type = Option<String>)]
    last_booking_id: Option<OrderId>,
    /// Whether the organization may send marketing e-mail.
    marketing_consent: bool,
    /// Time at which the consent was last given or withdrawn; null if it never was, or was imported without a time.
    marketing_consent_at: Option<String>,
    /// The booking with which the consent was last given; null without consent. Store it with a mailing list's contact,
    /// because the withdrawal of an erased customer has no e-mail address.
    #[schema(value_type = Option<String>)]
    consent_booking_id: Option<OrderId>,
    /// The buyer's name on that booking. It differs from `name` if people share the e-mail address.
    consent_name: Option<String>,
    contact: ContactBody,
}

impl CustomerBody {
    fn new(customer: &Customer, details: ListedDetails) -> Self {
        let spend = customer.net_spend.iter().map(|(currency, amount)| MoneyBody::new(*amount, *currency));
        Self {
            email: customer.email.clone(),
            name: customer.name.clone(),
            orders: customer.orders,
            tickets: customer.tickets,
            net_spend: spend.collect(),
            last_purchase_at: customer.last_purchase.map(|(at_ms, _order)| format_timestamp(at_ms)),
            last_booking_id: customer.last_purchase.map(|(_at_ms, order)| order),
            marketing_consent: customer.has_consent(),
            marketing_consent_at: customer
                .marketing
                .and_then(MarketingChoice::known_at_ms)
                .map(format_timestamp),
            consent_booking_id: details.consent_order(customer),
            consent_name: details.consent_name(customer),
            contact: details.contact.into(),
        }
    }
}

/// A page of customers.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = CustomerList)]
struct CustomerListBody {
    /// The customers of this page.
    items: Vec<CustomerBody>,
    /// The `cursor` of the next page; null on the last page. A page may be short or empty although others follow.
    next: Option<String>,
    /// Whether orders are missing, because a venue could not be reached or is still being indexed. Totals and consent
    /// may then be out of date.
    incomplete: bool,
}

/// List customers
///
/// Returns one item for each e-mail address that has bought from your organization, latest purchase first. A member who is
/// limited to venues sees only the purchases there. Erased buyers are not listed. A customer must match all filters. If
/// people share an e-mail address, `name` and `contact` are those of the latest buyer. For one item per person, use
/// `GET /v1/people`.
#[utoipa::path(
    get, operation_id = "list_customers", path = routes::CUSTOMERS.path, tag = "organizing",
    params(
        ("q" = Option<String>, Query, description = "Words that the name or e-mail address must contain"),
        ("prefix" = Option<bool>, Query, description = "Match `q` only at the start of the e-mail address or of words in the name. This uses an index instead of reading all orders."),
        ("marketing_consent" = Option<bool>, Query, description = "Only customers with, or without, marketing consent"),
        AudienceParams,
        Pagination,
    ),
    responses((status = 200, description = "A page of customers", body = CustomerListBody)),
)]
async fn list_customers(
    State(app): State<App>,
    Access(grant): Access,
    Query(query): Query<CustomerQuery>,
    Query(filters): Query<AudienceParams>,
    page: Pagination,
) -> Result<axum::Json<CustomerListBody>, Problem> {
    let after = page.decode_cursor()?;
    let search = truncate_search(&query.q);
    let audience = app.selling.audience(&grant, &filters)?;
    let mut scan = app.selling.scan_customers(&grant, &search, query.marketing_consent).within(audience);
    if !query.prefix {
        scan = scan.matching_substrings();
    }
    let list = scan.page(after, page.limit).await;
    let details = scan.details(&list.customers).await;
    let rows = list.customers.iter().zip(details);
    Ok(axum::Json(CustomerListBody {
        items: rows.map(|(customer, details)| CustomerBody::new(customer, details)).collect(),
        next: list.next.and_then(encode_cursor),
        incomplete: !scan.gaps().is_empty(),
    }))
}

/// The end of a marketing consent.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ConsentWithdrawal)]
struct WithdrawalBody {
    /// The e-mail address to remove from mailing lists, in lowercase. If it is null, remove the contact whose
    /// `consent_booking_id` is `booking_id`.
    email: Option<String>,
    /// The booking that stored the choice.
    #[schema(value_type = String)]
    booking_id: OrderId,
    /// `withdrawn`; `email_changed` if the customer has a new e-mail address; or `removed` if the buyer was erased or
    /// replaced, or their import was undone.
    reason: &'static str,
    /// Time at which the consent ended.
    at: String,
}

impl From<Withdrawal> for WithdrawalBody {
    fn from(withdrawal: Withdrawal) -> Self {
        Self {
            email: Some(withdrawal.email).filter(|email| !email.is_empty()),
            booking_id: withdrawal.order,
            reason: withdrawal.reason.name(),
            at: format_timestamp(withdrawal.at_ms),
        }
    }
}

/// A page of withdrawals.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ConsentWithdrawalList)]
struct WithdrawalListBody {
    /// The withdrawals of this page.
    items: Vec<WithdrawalBody>,
    /// The `cursor` of the next page; null on the last page. A page may be short or empty although others follow.
    next: Option<String>,
    /// Whether withdrawals may be missing, because a venue could not be reached or is still being indexed. Repeat the
    /// request later with the same `since`.
    incomplete: bool,
}

/// List withdrawals of marketing consent
///
/// Returns the consents that have ended, oldest first, so that a mailing tool can remove them. An e-mail address that has
/// consent again is not listed. A member who is limited to venues sees only the withdrawals there.
#[utoipa::path(
    get, operation_id = "list_consent_withdrawals", path = routes::CONSENT_WITHDRAWALS.path, tag = "organizing",
    params(WithdrawalParams, Pagination),
    responses((status = 200, description = "A page of withdrawals", body = WithdrawalListBody)),
)]
async fn list_withdrawals(
    State(app): State<App>,
    Access(grant): Access,
    Query(params): Query<WithdrawalParams>,
    page: Pagination,
) -> Result<axum::Json<WithdrawalListBody>, Problem> {
    let after = page.decode_cursor()?;
    let list = app.selling.withdrawals(&grant, &params, after, page.limit).await?;
    Ok(axum::Json(WithdrawalListBody {
        items: list.withdrawals.into_iter().map(WithdrawalBody::from).collect(),
        next: list.next.and_then(encode_cursor),
        incomplete: !list.gaps.is_empty(),
    }))
}
