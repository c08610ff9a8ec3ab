//! How sales went, for organizers.

use std::sync::Arc;

use axum::extract::State;
use jiff::civil::Date;
use marquee_cluster::books::sales::Period;
use marquee_formats::moments::{self, Unclear};
use marquee_ledger::turnover::{Day, DaySales};
use marquee_ledger::{AccountId, Currency, EventId};
use marquee_services::selling::books::analysis::{Analysis, add_days, date_of, day_of};
use marquee_state::accounts::Role;
use marquee_state::catalog::copy::CatalogIndex;
use marquee_state::catalog::entity::Performance;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::extract::{Caller, Query};
use super::problem::Problem;
use super::routing::Routes;
use super::venues::{said, strange};
use super::{App, kinds, routes};

/// How many events are told; those that sold most.
const EVENTS_MAX: usize = 200;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app).api(&routes::ANALYTICS, routes!(read))
}

/// How sales went. All amounts are minor units, such as cents; days are those of the venue.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Analytics)]
struct AnalyticsBody {
    /// The first day that was asked for.
    from: Option<String>,
    /// The last day that was asked for.
    to: Option<String>,
    /// What was sold in each currency.
    currencies: Vec<CurrencyBody>,
    /// What became of holds, whenever they were made.
    conversion: ConversionBody,
    /// How many performances' sales are missing here: for a while after an update they are counted, or their venue cannot be reached.
    uncounted_performances: u64,
}

/// What was sold in a currency.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = CurrencyAnalytics)]
struct CurrencyBody {
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// All days together.
    #[serde(flatten)]
    total: SalesBody,
    /// The days on which something was sold or given back.
    days: Vec<DayBody>,
    /// By event: the 200 that sold most.
    events: Vec<EventSalesBody>,
    /// Tickets that are valid now, whenever they were sold, by price category and concession.
    types: Vec<TypeBody>,
}

/// What was sold.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SalesFigures)]
struct SalesBody {
    /// Tickets that were sold.
    tickets: i64,
    /// Those of them that were cancelled, then or later.
    tickets_cancelled: i64,
    /// What was paid.
    sold: i64,
    /// What was given back, for tickets of whatever day.
    refunded: i64,
    /// What was paid less what was given back.
    net: i64,
}

/// What was sold on a day.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = DaySales)]
struct DayBody {
    /// The day.
    #[schema(example = "2026-12-05")]
    date: String,
    #[serde(flatten)]
    sales: SalesBody,
}

/// What was sold of an event.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = EventSales)]
struct EventSalesBody {
    /// The event's id.
    id: String,
    /// Its title.
    title: String,
    #[serde(flatten)]
    sales: SalesBody,
}

/// Valid tickets of a kind.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TicketTypeSales)]
struct TypeBody {
    /// The price category's name.
    category: String,
    /// The concession's key.
    #[schema(example = "adult")]
    concession: String,
    /// How many there are.
    tickets: i64,
    /// Their prices.
    amount: i64,
}

/// From seen to held to bought, whenever that was.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Conversion)]
struct ConversionBody {
    /// How often the page with a seat map was opened in a browser, since that is counted.
    views: u64,
    /// How often somebody had places held, since that is counted.
    holds: u64,
    /// How often they bought them.
    bought: u64,
}

/// Which sales.
#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct AnalyticsQuery {
    /// Only this event.
    event: Option<String>,
    /// From this day on, such as `2026-12-01`.
    from: Option<String>,
    /// Until this day, with it.
    to: Option<String>,
    /// Only this currency.
    currency: Option<String>,
    /// For operators: only what this account organizes. Without it, they see all.
    organizer: Option<String>,
}

/// Whose sales somebody may see.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Whose {
    /// Everybody's.
    All,
    /// Those of the events that an account has.
    Of(AccountId),
}

impl Whose {
    /// The performances of these events, in the order of the events; all of them, or one event's.
    #[must_use]
    pub fn performances(self, catalog: &CatalogIndex, event: Option<EventId>) -> Vec<Arc<Performance>> {
        let is_theirs = |owner| self == Self::All || self == Self::Of(owner);
        if let Some(event) = event {
            let known = catalog.event_or_draft(event).is_some_and(|event| is_theirs(event.stamp.owner));
            return if known { catalog.performances_of(event).cloned().collect() } else { Vec::new() };
        }
        let events = catalog.events_all().filter(|event| is_theirs(event.stamp.owner));
        events.flat_map(|event| catalog.performances_of(event.id)).cloned().collect()
    }
}

/// Read how sales went
///
/// For organizers, of their own events. Totals by currency, by day, by event and by kind of ticket. What was sold a moment ago is in it.
#[utoipa::path(
    operation_id = "read_analytics",
    get, path = routes::ANALYTICS.path, tag = "organizing", params(AnalyticsQuery),
    responses((status = 200, description = "How sales went", body = AnalyticsBody)),
)]
async fn read(
    State(app): State<App>,
    caller: Caller,
    Query(query): Query<AnalyticsQuery>,
) -> Result<axum::Json<AnalyticsBody>, Problem> {
    let signed = caller.require(Role::Organizer)?;
    let is_operator = signed.roles.contains(Role::Operator);
    let whose = match said(&query.organizer) {
        Some(text) => {
            let named: AccountId = text.parse().map_err(|wrong| strange("organizer", &format!("{wrong}")))?;
            if !is_operator && named != signed.account {
                return Err(Problem::forbidden("only operators see the sales of other organizers"));
            }
            Whose::Of(named)
        }
        None if is_operator => Whose::All,
        None => Whose::Of(signed.account),
    };
    let event = said(&query.event).map(str::parse::<EventId>).transpose();
    let event = event.map_err(|wrong| strange("event", &format!("{wrong}")))?;
    let (from, to) = (day("from", &query.from)?, day("to", &query.to)?);
    let period = Period { from: from.map_or(0, day_of), until: to.map_or(Day::MAX, day_of) };
    if period.from > period.until {
        return Err(strange("to", "the last day comes before the first"));
    }
    let currency = said(&query.currency).map(|code| code.to_uppercase().parse::<Currency>()).transpose();
    let currency = currency.map_err(|wrong| strange("currency", &format!("{wrong}")))?;
    let performances = {
        let catalog = app.replica.catalog_copy().read();
        if let Some(event) = event {
            let known = catalog.event_or_draft(event).ok_or_else(|| Problem::new(kinds::UNKNOWN_EVENT))?;
            if whose != Whose::All && whose != Whose::Of(known.stamp.owner) {
                return Err(Problem::forbidden("this event belongs to another organizer"));
            }
        }
        whose.performances(&catalog, event)
    };
    let analysis = app.selling.analysis(&performances, period).await?;
    let wanted = |known: &Currency| currency.is_none_or(|wanted| wanted == *known);
    let currencies = analysis.total.sales.keys().copied().filter(wanted);
    Ok(axum::Json(AnalyticsBody {
        currencies: currencies.map(|currency| CurrencyBody::new(&app, &analysis, currency)).collect(),
        from: from.map(|day| day.to_string()),
        to: to.map(|day| day.to_string()),
        conversion: ConversionBody {
            views: analysis.total.views,
            holds: analysis.total.holds,
            bought: analysis.total.holds_bought,
        },
        uncounted_performances: analysis.total.uncounted,
    }))
}

fn day(parameter: &str, text: &Option<String>) -> Result<Option<Date>, Problem> {
    let Some(text) = said(text) else { return Ok(None) };
    match moments::read_day(text, None) {
        Ok(day) => Ok(Some(day)),
        Err(Unclear::NoDay(_)) => Err(strange(parameter, "write a day such as 2026-12-01")),
        Err(unclear) => Err(strange(parameter, &unclear.to_string())),
    }
}

impl CurrencyBody {
    fn new(app: &App, analysis: &Analysis, currency: Currency) -> Self {
        let days = analysis.total.sales.get(&currency).map(|sales| &sales.days);
        let mut total = DaySales::default();
        add_days(&mut total, days.into_iter().flatten().map(|(_day, sold)| sold));
        let catalog = app.replica.catalog_copy().read();
        let title =
            |event| catalog.event_or_draft(event).map(|event| event.facts.title.clone()).unwrap_or_default();
        let events = analysis.events.get(&currency).into_iter().flatten().take(EVENTS_MAX);
        let types = analysis.types.get(&currency).into_iter().flatten();
        Self {
            currency,
            total: total.into(),
            days: days
                .into_iter()
                .flatten()
                .map(|(day, sold)| DayBody { date: date_of(*day).to_string(), sales: (*sold).into() })
                .collect(),
            events: events
                .map(|(event, sold)| EventSalesBody {
                    id: event.to_string(),
                    title: title(*event),
                    sales: (*sold).into(),
                })
                .collect(),
            types: types
                .map(|(kind, sold)| TypeBody {
                    category: kind.category.clone(),
                    concession: kind.concession.clone(),
                    tickets: sold.tickets,
                    amount: sold.amount,
                })
                .collect(),
        }
    }
}

impl From<DaySales> for SalesBody {
    fn from(DaySales { tickets, cancelled, sold, refunded }: DaySales) -> Self {
        Self { tickets, tickets_cancelled: cancelled, sold, refunded, net: sold - refunded }
    }
}
