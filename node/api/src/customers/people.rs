//! The customer list with one item for each person.

use axum::extract::State;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Access, Pagination, Query, encode_cursor};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::OrderId;
use marquee_ledger::customers::marketing::MarketingChoice;
use marquee_services::customers::audiences::AudienceParams;
use marquee_services::customers::queries::customers::Customer;
use marquee_services::customers::queries::listed_details::ListedDetails;
use marquee_services::problem::{Problem, kinds};
use marquee_views::customers::bodies::{ContactBody, truncate_search};
use marquee_views::references::MoneyBody;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::PEOPLE, api_handler!(list_people))
}

#[derive(Deserialize)]
struct PeopleQuery {
    #[serde(default)]
    q: String,
    marketing_consent: Option<bool>,
}

/// A customer with their purchases under all e-mail addresses.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ListedPerson)]
struct PersonBody {
    /// The booking that names the person in `/v1/customers/{id}`; null if they have only paid for other customers.
    #[schema(value_type = Option<String>)]
    booking_id: Option<OrderId>,
    /// The person's name; may be empty.
    name: String,
    /// The person's e-mail addresses, starting with the current one. Other people may share them.
    emails: Vec<EmailBody>,
    /// Number of purchases, including canceled ones. An exchange or a seat move is not a purchase.
    orders: u32,
    /// Number of valid tickets, including those transferred to others.
    tickets: u32,
    /// The amount spent after refunds, per currency.
    net_spend: Vec<MoneyBody>,
    /// Time of the latest purchase, also if another person paid for it.
    last_purchase_at: Option<String>,
    contact: ContactBody,
}

/// An e-mail address with its marketing consent.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ListedEmail)]
struct EmailBody {
    /// The e-mail address, in lowercase.
    email: String,
    /// Whether the organization may send marketing e-mail to it.
    marketing_consent: bool,
    /// Time at which the consent was last given or withdrawn; null if it never was, or was imported without a time.
    marketing_consent_at: Option<String>,
    /// The booking with which the consent was last given; null without consent.
    #[schema(value_type = Option<String>)]
    consent_booking_id: Option<OrderId>,
    /// The name of that booking's buyer, who may be a relative.
    consent_name: Option<String>,
}

/// A page of people.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PeopleList)]
struct PeopleListBody {
    /// The people of this page. It has one more than `limit` if it ends with a customer and the person who paid for them.
    items: Vec<PersonBody>,
    /// The `cursor` of the next page; null on the last page. A page may be short or empty although others follow.
    next: Option<String>,
    /// Whether orders are missing, because a venue could not be reached or is still being indexed. Totals and consent
    /// may then be out of date.
    incomplete: bool,
}

impl PersonBody {
    fn new(row: Customer, emails: Vec<EmailBody>) -> Self {
        let spend = row.net_spend.iter().map(|(currency, amount)| MoneyBody::new(*amount, *currency));
        Self {
            booking_id: row.person.as_ref().and_then(|person| person.page),
            name: row.name,
            emails,
            orders: row.orders,
            tickets: row.tickets,
            net_spend: spend.collect(),
            last_purchase_at: row.last_purchase.map(|(at_ms, _order)| format_timestamp(at_ms)),
            contact: row.person.map(|person| person.contact).unwrap_or_default().into(),
        }
    }
}

impl EmailBody {
    fn new(row: Customer, details: &ListedDetails) -> Self {
        Self {
            marketing_consent: row.has_consent(),
            marketing_consent_at: row.marketing.and_then(MarketingChoice::known_at_ms).map(format_timestamp),
            consent_booking_id: details.consent_order(&row),
            consent_name: details.consent_name(&row),
            email: row.email,
        }
    }
}

/// List people
///
/// Returns one item for each person who has a booking, latest purchase first. Merged customers are one item, and
/// customers who share an e-mail address are several. A buyer without an e-mail address needs a customer record. A member
/// who is limited to venues sees only the purchases there. A person must match all filters, with any of their bookings.
#[utoipa::path(
    get, operation_id = "list_people", path = routes::PEOPLE.path, tag = "organizing",
    params(
        ("q" = Option<String>, Query, description = "The start of the e-mail address, or of words in the name, on any of the person's bookings"),
        ("marketing_consent" = Option<bool>, Query, description = "Only people who have marketing consent on any e-mail address, or on none"),
        AudienceParams,
        Pagination,
    ),
    responses((status = 200, description = "A page of people", body = PeopleListBody)),
)]
async fn list_people(
    State(app): State<App>,
    Access(grant): Access,
    Query(query): Query<PeopleQuery>,
    Query(filters): Query<AudienceParams>,
    page: Pagination,
) -> Result<axum::Json<PeopleListBody>, Problem> {
    let after = page.decode_cursor()?;
    let search = truncate_search(&query.q);
    let audience = app.selling.audience(&grant, &filters)?;
    let mut scan =
        app.selling.scan_customers(&grant, &search, query.marketing_consent).of_people().within(audience);
    if !scan.lists_people() {
        return Err(Problem::new(kinds::UPDATE_UNFINISHED));
    }
    let list = scan.page(after, page.limit).await;
    let per_email: Vec<Customer> = list.customers.iter().flat_map(Customer::per_email).collect();
    let mut details = scan.details(&per_email).await.into_iter();
    let items = list.customers.into_iter().map(|row| {
        let emails = row.per_email().zip(&mut details).map(|(row, details)| EmailBody::new(row, &details));
        let emails = emails.collect();
        PersonBody::new(row, emails)
    });
    Ok(axum::Json(PeopleListBody {
        items: items.collect(),
        next: list.next.and_then(encode_cursor),
        incomplete: !scan.gaps().is_empty(),
    }))
}
