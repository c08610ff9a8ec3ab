//! Routes for deferred revenue and for the money that sellers are owed.

use marquee_http::extract::{Access, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{Currency, OrganizationId, PerformanceId};
use marquee_services::RequestContext;
use marquee_services::accounting::balances::{BalanceDay, BalanceReport};
use marquee_services::problem::Problem;
use marquee_views::accounting::params::{PeriodChoice, VenueChoice};
use serde::Serialize;
use utoipa::ToSchema;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ACCOUNTING_BALANCES, api_handler!(read_accounting_balances))
        .api_route(&routes::SELLER_BALANCES, api_handler!(read_seller_balances))
}

/// The balances at the end of a day or a closed period. Amounts are in minor units, such as cents.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = AccountingBalances)]
struct BalancesBody {
    /// The day, or the period's last day.
    as_of: String,
    /// The advance sales of each later performance. Empty in the operator's report.
    deferred_revenue: Vec<DeferredRevenueBody>,
    /// The money that the operator or a host collected for a seller.
    owed: Vec<SellerBalanceBody>,
    /// The unspent balances of gift cards, credit and passes. Empty in the operator's report.
    gift_cards: Vec<CardLiabilityBody>,
    /// Ids of the venues that did not respond. All figures omit them.
    unavailable_venues: Vec<String>,
}

/// The advance sales of one performance.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = DeferredRevenue)]
struct DeferredRevenueBody {
    /// The performance that earns the revenue.
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// The performance's day in the venue's time zone.
    performance_date: String,
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// Revenue without tax and donations.
    net: i64,
}

/// The amount that a seller owes to the holders of its cards in one currency.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = GiftCardLiability)]
struct CardLiabilityBody {
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// The sum of the balances.
    owed: i64,
}

/// The money that one party collected for one seller.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SellerBalance)]
struct SellerBalanceBody {
    /// The organization that is owed the money.
    #[schema(value_type = String)]
    seller_id: OrganizationId,
    /// `operator`, or the id of the host's organization.
    owed_by: String,
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// Buyers' payments minus refunds and chargebacks.
    collected: i64,
    /// The recorded payments to the seller.
    paid: i64,
    /// `collected` minus `paid`. If it is negative, the seller owes it.
    owed: i64,
}

/// Get deferred revenue and amounts owed
///
/// Returns the organization's advance sales by performance, the money that the operator and its hosts owe it, and the
/// money that it owes its guests.
#[utoipa::path(
    get, operation_id = "read_accounting_balances", path = routes::ACCOUNTING_BALANCES.path, tag = "organizing",
    params(VenueChoice, PeriodChoice, BalanceDay),
    responses((status = 200, description = "The balances", body = BalancesBody)),
)]
async fn read_accounting_balances(
    context: RequestContext,
    Access(grant): Access,
    Query(venue): Query<VenueChoice>,
    Query(period): Query<PeriodChoice>,
    Query(day): Query<BalanceDay>,
) -> Result<axum::Json<BalancesBody>, Problem> {
    let report =
        BalanceReport::for_seller(&context, grant.organization, &venue.venue_id, &period.period, day).await?;
    Ok(axum::Json(report.into()))
}

/// Get the amounts owed to sellers
///
/// Returns the money that the operator's gateway account collected for each seller without a connected account.
#[utoipa::path(
    get, operation_id = "read_seller_balances", path = routes::SELLER_BALANCES.path, tag = "organizing",
    params(BalanceDay),
    responses((status = 200, description = "The balances", body = BalancesBody)),
)]
async fn read_seller_balances(
    context: RequestContext,
    Query(day): Query<BalanceDay>,
) -> Result<axum::Json<BalancesBody>, Problem> {
    Ok(axum::Json(BalanceReport::for_operator(&context, day).await?.into()))
}

impl From<BalanceReport> for BalancesBody {
    fn from(report: BalanceReport) -> Self {
        let deferred = report.deferred.iter().map(|deferred| DeferredRevenueBody {
            performance_id: deferred.performance,
            performance_date: deferred.day.to_string(),
            currency: deferred.currency,
            net: deferred.net,
        });
        let owed = report.debts.iter().map(|(debt, sides)| SellerBalanceBody {
            seller_id: debt.seller,
            owed_by: debt.host.map_or_else(|| "operator".to_owned(), |host| host.to_string()),
            currency: debt.currency,
            collected: sides.debit,
            paid: sides.credit,
            owed: sides.balance(),
        });
        Self {
            as_of: report.as_of.to_string(),
            deferred_revenue: deferred.collect(),
            owed: owed.collect(),
            gift_cards: report
                .card_liability
                .iter()
                .map(|(&currency, &owed)| CardLiabilityBody { currency, owed })
                .collect(),
            unavailable_venues: report
                .unreachable
                .iter()
                .map(|(venue, _failure)| venue.id.to_string())
                .collect(),
        }
    }
}
