//! A seller's filtered orders, for the Orders tab, its exports and the API.

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

use futures_util::future::join_all;
use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_compile_once::compile_once;
use marquee_ledger::orders::eligibility::Channel;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::{OrganizationId, VenueId};
use marquee_state::accounts::Role;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::organizations::{Grant, Permission, Resource};
use serde::Deserialize;

use crate::box_office::queries::reservations::ReservationMatch;
use crate::orders::queries::lookup::{Lookup, LookupQuery, look_up};
use crate::orders::queries::order_list::{OrderFilter, OrderListCursor, OrderListPage, OrderListQuery};
use crate::orders::view::order_status_name;
use crate::reports::params::{invalid_param, non_empty_param, parse_date_param, time_of_days};
use crate::reports::queries::extras::ExtrasQuery;
use crate::{Problem, RequestContext, kinds};

/// The maximum length of a search text.
pub const SEARCH_CHARS_MAX: usize = 300;
/// The statuses that a list can be filtered by, in display order.
pub const STATUSES: [OrderStatus; 6] = [
    OrderStatus::Booked,
    OrderStatus::AwaitingPayment,
    OrderStatus::Cancelled,
    OrderStatus::Declined,
    OrderStatus::Expired,
    OrderStatus::Unfulfilled,
];
/// The sales channels, in display order.
pub(crate) const CHANNELS: [Channel; 3] = [Channel::Online, Channel::Counter, Channel::Reseller];
/// The name that takes the place of a channel for imported orders.
pub const IMPORT_CHANNEL: &str = "import";

/// The filters in a query string. An empty value is no filter.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub struct OrderListParams {
    /// A name, e-mail address, booking number, invoice number, transfer reference, or an imported order's number or barcode.
    pub q: Option<String>,
    /// Only the orders of this event.
    pub event_id: Option<String>,
    /// Only the orders at this venue.
    pub venue_id: Option<String>,
    /// Only orders with this status. `cancelled` includes exchanged orders.
    pub status: Option<String>,
    /// Only the orders of this sales channel. `box_office` includes branches.
    pub channel: Option<String>,
    /// The first day of sale, in each venue's time zone.
    pub from: Option<String>,
    /// The last day of sale, inclusive.
    pub to: Option<String>,
}

/// The orders that a caller has selected and may see.
pub struct SellerOrders {
    context: RequestContext,
    /// One part for each set of venues at which the selected days begin and end at the same times.
    parts: Vec<(Selection, OrderFilter)>,
}

impl SellerOrders {
    /// Selects the orders of `seller`, within the caller's venue limit. Only an operator may pass `None`, for all sellers.
    ///
    /// # Errors
    /// `invalid-query`, or if the caller may not view these orders.
    pub fn select(
        context: RequestContext,
        seller: Option<OrganizationId>,
        params: &OrderListParams,
    ) -> Result<Self, Problem> {
        let grant = match seller {
            Some(seller) => Some(context.authorize(Permission::ViewOrders, Resource::AnyVenueOf(seller))?),
            None => context.require(Role::Operator).map(|_claims| None)?,
        };
        let filter = params.to_filter()?;
        let venue = parse_id::<VenueId>("venue_id", &params.venue_id)?;
        let from = parse_date_param("from", &params.from)?;
        let to = parse_date_param("to", &params.to)?;
        if to.is_some() && from > to {
            return Err(invalid_param("to", "the last day is before the first day"));
        }
        let catalog = context.replica().catalog_cache().read();
        let mut periods = BTreeMap::<_, Vec<u32>>::new();
        for id in visible_venues(&catalog, grant.as_ref()) {
            if venue.is_none_or(|venue| venue == id) {
                let time_of = |day| time_of_days(day, day, &catalog.time_zone(id));
                let period = (from.map(|day| time_of(day).start), to.map(|day| time_of(day).end));
                periods.entry(period).or_default().push(id.partition());
            }
        }
        drop(catalog);
        let parts = periods.into_iter().map(|(period, venues)| {
            let mut filter = filter.clone();
            (filter.from_ms, filter.until_ms) = period;
            (Selection::new(seller, venues), filter)
        });
        Ok(Self { context, parts: parts.collect() })
    }

    /// Lists one order of each purchase that has a selected order.
    #[must_use]
    pub fn per_purchase(mut self) -> Self {
        for (_selection, filter) in &mut self.parts {
            filter.is_per_purchase = true;
        }
        self
    }

    /// Returns the keys of the questions that were answered for the selected event, or else around the selected days.
    ///
    /// # Errors
    /// `result-incomplete`.
    #[compile_once]
    pub async fn question_keys(&self) -> Result<Vec<String>, Problem> {
        let mut keys = BTreeSet::new();
        for (selection, filter) in &self.parts {
            let query = ExtrasQuery::Questions(filter.clone());
            let (groups, gaps) = self.context.replica().query_index(selection, query).await;
            if !gaps.is_empty() {
                return Err(Problem::new(kinds::RESULT_INCOMPLETE));
            }
            keys.extend(groups.into_iter().flat_map(|extras| extras.questions));
        }
        Ok(keys.into_iter().collect())
    }

    /// Returns the open reservations that match the search text, event and venue.
    #[compile_once]
    pub async fn reservations(&self) -> Vec<ReservationMatch> {
        let mut found = Vec::new();
        for (selection, filter) in &self.parts {
            found.extend(self.context.selling().find_reservations(selection, filter).await);
        }
        found
    }

    /// Returns the subscribers and similar names that complement the `first` page.
    #[compile_once]
    pub async fn look_up(&self, first: &OrderListPage) -> Lookup {
        let mut queries = Vec::new();
        for (selection, filter) in &self.parts {
            queries.push(LookupQuery::beside(first, selection.clone(), filter.clone()));
        }
        look_up(self.context.replica(), queries).await
    }

    /// Returns the page behind `cursor`.
    #[compile_once]
    pub async fn page(&self, cursor: Option<OrderListCursor>, limit: usize) -> OrderListPage {
        if let [(selection, filter)] = self.parts.as_slice() {
            return self.context.selling().list_orders(selection, filter, cursor, limit).await;
        }
        let mut requests = Vec::new();
        for (selection, filter) in &self.parts {
            let query = OrderListQuery::new(filter.clone(), cursor.clone(), limit);
            requests.push(self.context.replica().query_index(selection, query));
        }
        let mut groups = Vec::new();
        let mut gaps = Gaps::default();
        for (answers, missing) in join_all(requests).await {
            groups.extend(answers);
            gaps.merge(missing);
        }
        OrderListQuery::new(OrderFilter::default(), cursor, limit).merge(groups, gaps)
    }
}

/// Returns the venues at which the grant's organization sells, within the venue limit. `None` stands for all sellers.
#[must_use]
pub fn visible_venues(catalog: &CatalogIndex, grant: Option<&Grant>) -> Vec<VenueId> {
    let Some(grant) = grant else { return catalog.venues_all().map(|venue| venue.id).collect() };
    let ids = catalog.seller_venues(grant.organization).map(|venue| venue.id);
    ids.filter(|id| grant.covers(grant.organization.owner(), Some(id.partition()))).collect()
}

/// Returns the API name of a sales channel.
#[must_use]
pub const fn channel_name(channel: Channel) -> &'static str {
    match channel {
        Channel::Online => "online",
        Channel::Counter => "box_office",
        Channel::Reseller => "reseller",
    }
}

/// Returns the values of the `channel` filter: the names of the `CHANNELS`, then [`IMPORT_CHANNEL`].
#[must_use]
pub fn channel_names() -> Vec<&'static str> {
    CHANNELS.into_iter().map(channel_name).chain([IMPORT_CHANNEL]).collect()
}

impl OrderListParams {
    /// Returns the conditions that are the same at all venues.
    fn to_filter(&self) -> Result<OrderFilter, Problem> {
        let mut filter = OrderFilter::matching(non_empty_param(&self.q).unwrap_or_default());
        if filter.words.chars().count() > SEARCH_CHARS_MAX {
            return Err(invalid_param("q", &format!("enter at most {SEARCH_CHARS_MAX} characters")));
        }
        filter.event = parse_id("event_id", &self.event_id)?;
        filter.status = parse_choice("status", &self.status, &STATUSES.map(order_status_name))?
            .map(|index| STATUSES[index]);
        if let Some(index) = parse_choice("channel", &self.channel, &channel_names())? {
            filter.channel = CHANNELS.get(index).copied();
            filter.is_imported = filter.channel.is_none();
        }
        Ok(filter)
    }
}

pub(crate) fn parse_id<T: FromStr>(parameter: &str, text: &Option<String>) -> Result<Option<T>, Problem> {
    let id = non_empty_param(text).map(str::parse::<T>).transpose();
    id.map_err(|_malformed| invalid_param(parameter, "enter a valid id"))
}

/// Returns the position of the parameter's value in `names`.
fn parse_choice(parameter: &str, text: &Option<String>, names: &[&str]) -> Result<Option<usize>, Problem> {
    let Some(text) = non_empty_param(text) else { return Ok(None) };
    let index = names.iter().position(|name| *name == text);
    index.map(Some).ok_or_else(|| invalid_param(parameter, &format!("enter one of {}", names.join(", "))))
}
