//! The operator's plan for coming on-sales.

use std::collections::BTreeMap;

use axum::extract::State;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::Caller;
use marquee_http::{App, routes};
use marquee_services::operations::forecast::capacity::{nodes_needed, plan_sale};
use marquee_services::operations::forecast::{collect_forecast, list_on_sales};
use marquee_services::problem::Problem;
use marquee_state::accounts::Role;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// How far ahead the plan looks.
const LOOKAHEAD_MS: u64 = 30 * 24 * 3_600_000;

/// Forecasts and capacity estimates for coming on-sales.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = OnSalePlan)]
pub struct OnSalePlanBody {
    /// The on-sales, by opening time.
    pub on_sales: Vec<PlannedOnSaleBody>,
    /// The number of past on-sales from which the forecast has learned.
    pub outcomes: u64,
    /// The current value of the metric `marquee_nodes_wanted`, by region.
    pub nodes_wanted: BTreeMap<String, u64>,
}

/// The performances of one event at one venue whose sales open at the same time.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = PlannedOnSale)]
pub struct PlannedOnSaleBody {
    /// The start of the sale.
    pub opens_at: String,
    /// The event's id.
    pub event_id: String,
    /// The event's title.
    pub title: String,
    /// The venue's id.
    pub venue_id: String,
    /// The venue's name.
    pub venue_name: String,
    /// The number of performances.
    pub performances: u64,
    /// Their total capacity.
    pub seats: u64,
    /// Follows of the event, its performers and the venue. Null if unknown.
    pub followers: Option<u64>,
    /// Requests for a reminder when the sale opens. Null if unknown.
    pub reminders: Option<u64>,
    /// Seat map views of the event's performances that went on sale earlier. Null if there are none.
    pub views: Option<u64>,
    /// The 10th percentile of the forecast.
    pub low: OnSaleScenarioBody,
    /// The median of the forecast.
    pub expected: OnSaleScenarioBody,
    /// The 90th percentile of the forecast.
    pub high: OnSaleScenarioBody,
}

/// The estimated course of an on-sale for one number of visitors.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = OnSaleScenario)]
pub struct OnSaleScenarioBody {
    /// Visitors in the first 15 minutes.
    pub visitors: u64,
    /// The nodes that can serve them, counting full and edge nodes.
    pub nodes_needed: u64,
    /// The time until the last seat is sold. Null if seats are left after the rush.
    pub sell_out_seconds: Option<u64>,
    /// Confirmation e-mails still queued after the last purchase of the rush.
    pub email_backlog: u64,
    /// The time to send that backlog.
    pub email_drain_seconds: u64,
    /// The limit that binds: `gateway`, `admission_rate`, `leader` or `seats`. Null if everybody is served at once.
    pub limit: Option<String>,
}

/// Plan coming on-sales
///
/// Forecasts the demand for the 100 largest on-sales of the next 30 days, and estimates the nodes needed, the time to
/// sell out and the limit that binds. An unreachable group makes the forecast less precise, but causes no error.
#[utoipa::path(
    get, operation_id = "plan_on_sales", path = routes::ON_SALE_PLAN.path, tag = "cluster",
    responses((status = 200, description = "The plan", body = OnSalePlanBody)),
)]
pub(super) async fn plan_on_sales(
    State(app): State<App>,
    caller: Caller,
) -> Result<axum::Json<OnSalePlanBody>, Problem> {
    caller.require(Role::Operator)?;
    let now_ms = app.now_ms();
    let mut sales =
        list_on_sales(&app.replica.catalog_cache().read(), now_ms, now_ms + LOOKAHEAD_MS, &|_venue| true);
    sales.iter_mut().for_each(|sale| sale.use_reported_capacity(&app.replica));
    sales.sort_by_key(|sale| sale.opens_at_ms);
    let forecast = Box::pin(collect_forecast(&app.replica, &sales)).await;
    let mut on_sales = Vec::new();
    for ((sale, signals), admission_rate) in
        sales.iter().zip(&forecast.signals).zip(&forecast.admission_rates)
    {
        let scenario = |visitors: u64| {
            let plan = plan_sale(&app.settings().cluster.planning, sale.seats, visitors, *admission_rate);
            OnSaleScenarioBody {
                visitors,
                nodes_needed: nodes_needed(&app.settings(), visitors),
                sell_out_seconds: plan.sell_out_seconds,
                email_backlog: plan.email_backlog,
                email_drain_seconds: plan.email_drain_seconds,
                limit: plan.limit.map(|limit| limit.name().to_owned()),
            }
        };
        let range = forecast.model.predict(signals);
        let catalog = app.replica.catalog_cache().read();
        let (Some(event), Some(venue)) = (catalog.event(sale.event), catalog.venue(sale.venue)) else {
            continue;
        };
        on_sales.push(PlannedOnSaleBody {
            opens_at: format_timestamp(sale.opens_at_ms),
            event_id: event.id.to_string(),
            title: event.facts.title.clone(),
            venue_id: venue.id.to_string(),
            venue_name: venue.facts.name.clone(),
            performances: sale.performances.len() as u64,
            seats: sale.seats,
            followers: signals.followers,
            reminders: signals.reminders,
            views: signals.views,
            low: scenario(range.low),
            expected: scenario(range.expected),
            high: scenario(range.high),
        });
    }
    let nodes_wanted =
        app.demand.nodes_wanted(&app.settings(), &app.replica.context().views.current(), now_ms);
    Ok(axum::Json(OnSalePlanBody { on_sales, outcomes: forecast.outcomes as u64, nodes_wanted }))
}
