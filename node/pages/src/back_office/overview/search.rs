//! `/organizer/search`: the first matching events, customers and purchases, each with a link to the full list.

use askama::Template;
use axum::response::Response;
use marquee_cluster::queries::indexed::Gaps;
use marquee_http::extract::{Query, encode_cursor};
use marquee_search::fold::fold;
use marquee_services::orders::seller_list::OrderListParams;
use marquee_services::problem::Problem;
use marquee_views::customers::bodies::truncate_search;
use serde::Deserialize;

use super::lookup_hits::{LookupHits, ROOT};
use crate::back_office::access::OrganizerContext;
use crate::catalog::events::event_list;
use crate::customers::list;
use crate::orders::staff::order_filters::{encode_param, select_orders};
use crate::orders::staff::order_list;
use crate::orders::staff::purchase_rows::PurchaseRow;
use crate::site::page_context::{NavItem, PageLayout, redirect_to};
use crate::support::reservations::ReservationHit;

const HITS_PER_KIND: usize = 5;

/// The search text of a list.
#[derive(Deserialize)]
pub(crate) struct SearchQuery {
    #[serde(default)]
    q: String,
}

impl SearchQuery {
    pub(crate) fn text(&self) -> String {
        truncate_search(self.q.trim())
    }

    pub(crate) fn filter(&self) -> WordFilter {
        WordFilter(fold(&self.text()))
    }

    /// Returns the URL of the list at `path` without its first `skip` matches.
    pub(crate) fn page_link(&self, path: &str, skip: usize) -> String {
        format!(
            "{path}?{}cursor={}",
            encode_param("q", &self.text()),
            encode_cursor(skip).unwrap_or_default()
        )
    }
}

/// Matches texts that contain all of some words, ignoring case and accents.
pub(crate) struct WordFilter(String);

impl WordFilter {
    pub(crate) fn longest_word(&self) -> Option<&str> {
        self.0.split_whitespace().max_by_key(|word| word.len())
    }

    pub(crate) fn matches(&self, text: &str) -> bool {
        let folded = fold(text);
        self.0.split_whitespace().all(|word| folded.contains(word))
    }
}

pub(crate) struct SearchHit {
    pub(crate) href: String,
    pub(crate) title: String,
    pub(crate) detail: String,
}

struct HitGroup {
    /// The last segment of the full list's path.
    list: &'static str,
    title_key: &'static str,
    hits: Vec<SearchHit>,
    has_more: bool,
}

#[derive(Template)]
#[template(path = "back_office/search.html")]
pub(crate) struct SearchPage {
    frame: PageLayout,
    reservations: Vec<ReservationHit>,
    words: String,
    groups: Vec<HitGroup>,
    lookup: LookupHits,
    gaps: Gaps,
}

impl SearchPage {
    /// Creates the page without results.
    pub(crate) fn new(organizer: &OrganizerContext, words: String) -> Self {
        Self {
            frame: organizer.layout(NavItem::Organize),
            reservations: Vec::new(),
            words,
            groups: Vec::new(),
            lookup: LookupHits::default(),
            gaps: Gaps::default(),
        }
    }
}

/// Shows the matches. An order's number opens that order.
pub(crate) async fn show_results(
    organizer: OrganizerContext,
    Query(mut params): Query<OrderListParams>,
) -> Result<Response, Problem> {
    let query = SearchQuery { q: params.q.take().unwrap_or_default() };
    let words = query.text();
    let mut groups = Vec::new();
    let mut gaps = Gaps::default();
    if let Ok(Some(order)) = order_list::resolve_order_number(&organizer, &words).await {
        return Ok(redirect_to(&organizer.order_path(order)));
    }
    let mut reservations = Vec::new();
    let mut lookup = LookupHits::default();
    if !words.is_empty() {
        groups.push(event_hits(&organizer, &query));

        let mut scan = organizer.app.selling.scan_customers(&organizer.grant, &words, None).of_people();
        let found = Box::pin(scan.page(None, HITS_PER_KIND)).await;
        let hits = found.customers.iter().map(|customer| list::search_hit(&organizer, customer)).collect();
        groups.push(HitGroup {
            list: "customers",
            title_key: "customers-title",
            hits,
            has_more: found.next.is_some(),
        });
        gaps.merge(found.gaps);

        params.q = Some(words.clone());
        let selected = select_orders(&organizer, &params)?.per_purchase();
        let (found, reserved) = tokio::join!(selected.page(None, HITS_PER_KIND), selected.reservations());
        reservations = ReservationHit::list(&organizer.page_context, &reserved);
        lookup = LookupHits::load(&organizer.page_context, selected.look_up(&found).await, ROOT).await?;
        let rows = PurchaseRow::list(&organizer.page_context, &found.orders, &mut gaps).await?;
        let hits = rows.into_iter().map(|row| order_list::search_hit(ROOT, row)).collect();
        groups.push(HitGroup {
            list: "orders",
            title_key: "org-orders",
            hits,
            has_more: found.next.is_some(),
        });
        gaps.merge(found.gaps);
    }
    groups.retain(|group| group.has_more || !group.hits.is_empty());
    let frame = organizer.layout(NavItem::Organize);
    organizer.render(&SearchPage { frame, reservations, words, groups, lookup, gaps })
}

fn event_hits(organizer: &OrganizerContext, query: &SearchQuery) -> HitGroup {
    let (events, has_more) = event_list::find_events(organizer, query, 0, HITS_PER_KIND);
    let hits = events.into_iter().map(|overview| SearchHit {
        href: format!("/organizer/events/{}", overview.event.id),
        title: overview.event.facts.title.clone(),
        detail: overview.summary,
    });
    HitGroup { list: "events", title_key: "staff-events", hits: hits.collect(), has_more }
}
