//! Routes for the journal's entries from the statement of a bank, gateway or reseller.

use axum::http::StatusCode;
use marquee_http::extract::{Access, IdempotencyKey, Json, PagedList, Pagination, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::accounting::statement::StatementItemKind;
use marquee_ledger::{Currency, OrganizationId, VenueId};
use marquee_services::RequestContext;
use marquee_services::accounting::statements;
use marquee_services::accounting::statements::{ListedStatement, StatementForm, StatementReversalForm};
use marquee_services::problem::Problem;
use marquee_services::reports::params::ReportPeriod;
use marquee_views::accounting::params::VenueChoice;
use serde::Serialize;
use utoipa::ToSchema;

use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::STATEMENT_ENTRIES, api_handler!(list_statement_entries))
        .api_route(&routes::STATEMENT_ENTRIES_POST, api_handler!(record_statement_entry))
        .api_route(&routes::STATEMENT_REVERSALS_POST, api_handler!(reverse_statement_entry))
}

constraints!(StatementForm {
    venue_id: prefixed_id(VenueId::PREFIX),
    kind: one_of(statements::manual_kinds(OrganizationId(0), "").iter().map(StatementItemKind::name))
});

constraints!(StatementReversalForm { venue_id: prefixed_id(VenueId::PREFIX) });

/// The amounts that were recorded under one reference.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = StatementEntry)]
struct StatementEntryBody {
    /// The venue whose journal has the entry.
    venue_id: String,
    /// The seller. For a host's payment, this is the guest.
    seller_id: String,
    /// Identifies the entry among the seller's entries at the venue.
    reference: String,
    /// The day on the statement.
    value_date: String,
    /// Only an imported entry has more than one.
    amounts: Vec<StatementAmountBody>,
    /// Whether the journal also has the opposite amounts.
    is_reversed: bool,
}

/// One amount of a statement entry.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = StatementAmount)]
struct StatementAmountBody {
    /// A kind that can be recorded, or the imported `conversion` or `gateway_adjustment`.
    kind: String,
    /// Minor units, such as cents.
    amount: i64,
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// The name of the reseller that paid or kept the amount, or null.
    reseller: Option<String>,
}

/// List statement entries
///
/// Returns the recorded and imported payouts, deposits, payments and fees, with the latest value date first. `from` and
/// `to` select value dates. Fails if a venue does not respond.
#[utoipa::path(
    get, operation_id = "list_statement_entries", path = routes::STATEMENT_ENTRIES.path, tag = "organizing",
    params(VenueChoice, ReportPeriod, Pagination),
    responses((status = 200, description = "A page of entries", body = PagedList<StatementEntryBody>)),
)]
async fn list_statement_entries(
    context: RequestContext,
    Access(grant): Access,
    Query(venue): Query<VenueChoice>,
    Query(days): Query<ReportPeriod>,
    page: Pagination,
) -> Result<axum::Json<PagedList<StatementEntryBody>>, Problem> {
    let cursor: Option<statements::StatementPosition> = page.decode_cursor()?;
    let mut list =
        statements::list_entries(&context, grant.organization, &venue.venue_id, &days, cursor, page.limit)
            .await?;
    if let Some((_venue, failure)) = list.unreachable.pop() {
        return Err(failure.into());
    }
    let items = list.entries.iter().map(StatementEntryBody::new).collect();
    Ok(axum::Json(PagedList::new(items, list.next)))
}

/// Record a statement entry
///
/// Adds a deposit, payment or fee to the open period. Only the venue's owner records the money of tills and resellers,
/// and its payments to guests. Only an operator records the kinds that start with `operator_`, with the seller in
/// `Marquee-Organization`. Repeating a request changes nothing; other content under the same reference fails with
/// `reference-in-use`.
#[utoipa::path(
    post, operation_id = "record_statement_entry", path = routes::STATEMENT_ENTRIES_POST.path, tag = "organizing",
    request_body = StatementForm,
    responses((status = 204, description = "The entry is in the journal")),
)]
async fn record_statement_entry(
    context: RequestContext,
    Access(grant): Access,
    idempotency: IdempotencyKey,
    Json(form): Json<StatementForm>,
) -> Result<StatusCode, Problem> {
    statements::record_entry(&context, idempotency.key(), grant.organization, &form).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Reverse a statement entry
///
/// Adds the opposite amounts to the open period, with the same value date. The reference cannot be used again.
/// Repeating a request changes nothing.
#[utoipa::path(
    post, operation_id = "reverse_statement_entry", path = routes::STATEMENT_REVERSALS_POST.path, tag = "organizing",
    request_body = StatementReversalForm,
    responses((status = 204, description = "The entry is reversed")),
)]
async fn reverse_statement_entry(
    context: RequestContext,
    Access(grant): Access,
    idempotency: IdempotencyKey,
    Json(form): Json<StatementReversalForm>,
) -> Result<StatusCode, Problem> {
    statements::reverse_entry(&context, idempotency.key(), grant.organization, &form).await?;
    Ok(StatusCode::NO_CONTENT)
}

impl StatementEntryBody {
    fn new(listed: &ListedStatement) -> Self {
        let amounts = listed.entry.items.iter().map(|item| StatementAmountBody {
            kind: item.kind.name().to_owned(),
            amount: item.money.amount,
            currency: item.money.currency,
            reseller: item.kind.reseller().map(str::to_owned),
        });
        Self {
            venue_id: listed.venue.to_string(),
            seller_id: listed.entry.seller.to_string(),
            reference: listed.entry.reference.clone(),
            value_date: listed.value_date.to_string(),
            amounts: amounts.collect(),
            is_reversed: listed.entry.is_reversed,
        }
    }
}
