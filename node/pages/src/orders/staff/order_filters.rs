//! The filter form of the Orders tab, whose event filter the customer list shares.
//!
//! An organization can have thousands of events, so the form takes a part of a title instead of listing them all. Links
//! carry the event's id.

use marquee_ledger::EventId;
use marquee_search::fold::fold;
use marquee_services::orders::seller_list::{
    OrderListParams, STATUSES, SellerOrders, channel_names, visible_venues,
};
use marquee_services::orders::view::order_status_name;
use marquee_services::problem::Problem;
use marquee_services::reports::params::non_empty_param;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Event;
use marquee_state::organizations::Grant;

use super::order_list::status_badge;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldOption};

/// The form suggests the titles of events with a performance in the future or within this time in the past.
const RECENT_MS: u64 = 30 * 86_400_000;
const SUGGESTIONS_MAX: usize = 200;
const EVENT_CHOICES_MAX: usize = 50;

#[derive(Default)]
pub(crate) struct OrderFilterForm {
    /// Empty in the order list of an event or performance.
    pub(crate) fields: Vec<Field>,
    /// The selected event, which stays selected while its title is unchanged.
    pub(crate) event_id: String,
    /// The newest matching events, unless exactly one matches. Each value is a query string.
    pub(crate) event_choices: Option<Vec<FieldOption>>,
    pub(crate) has_more_events: bool,
}

impl OrderFilterForm {
    /// Builds the form. If a `title` was submitted, it decides the event in `params`.
    pub(crate) fn new(
        organizer: &OrganizerContext,
        params: &mut OrderListParams,
        title: Option<&str>,
    ) -> Self {
        let mut event_id = params.event_id.take();
        let mut form = Self::for_event(organizer, &mut event_id, title, &encode_params(params));
        params.event_id = event_id;
        let fields = filter_fields(organizer, &organizer.app.replica.catalog_cache().read());
        let values: Vec<(&str, &str)> = named_values(params).collect();
        form.add_fields(fields, &values);
        form
    }

    /// Builds a form with only the event's field. If a `title` was submitted, it decides `event_id`. `query` has the
    /// other filters, with `&` after each.
    pub(crate) fn for_event(
        organizer: &OrganizerContext,
        event_id: &mut Option<String>,
        title: Option<&str>,
        query: &str,
    ) -> Self {
        let catalog = organizer.app.replica.catalog_cache().read();
        let mut form = Self::default();
        let selected = non_empty_param(event_id)
            .and_then(|id| catalog.event_or_draft(id.parse::<EventId>().ok()?))
            .filter(|event| organizer.can_access(event.stamp.owner));
        let selected_title = selected.map_or("", |event| event.facts.title.as_str());
        let title = match title.map(str::trim) {
            Some("") => {
                *event_id = None;
                ""
            }
            Some(typed) if typed != selected_title => {
                let events = matching_events(&catalog, &organizer.grant, typed);
                if let [event] = events[..] {
                    *event_id = Some(event.id.to_string());
                    event.facts.title.as_str()
                } else {
                    *event_id = None;
                    let newest = events.iter().take(EVENT_CHOICES_MAX);
                    form.event_choices =
                        Some(newest.map(|event| event_choice(organizer, &catalog, event, query)).collect());
                    form.has_more_events = events.len() > EVENT_CHOICES_MAX;
                    typed
                }
            }
            Some(_) | None => selected_title,
        };
        form.event_id = event_id.clone().unwrap_or_default();
        form.add_fields(vec![title_field(organizer, &catalog)], &[("title", title)]);
        form
    }

    /// Appends fields, and fills them in from pairs of name and value.
    pub(crate) fn add_fields(&mut self, fields: Vec<Field>, values: &[(&str, &str)]) {
        for mut field in fields {
            let value = values.iter().find(|(name, _value)| *name == field.name);
            field.value = value.map_or_else(String::new, |(_name, value)| (*value).to_owned());
            for option in &mut field.options {
                option.is_chosen = option.value == field.value;
            }
            self.fields.push(field);
        }
    }
}

/// Selects the orders that the tab lists.
pub(crate) fn select_orders(
    organizer: &OrganizerContext,
    params: &OrderListParams,
) -> Result<SellerOrders, Problem> {
    let seller = seller_grant(organizer).map(|grant| grant.organization);
    SellerOrders::select(organizer.context(), seller, params)
}

/// Returns the filters as the start of a query string, with `&` after each.
pub(super) fn encode_params(params: &OrderListParams) -> String {
    named_values(params).map(|(name, value)| encode_param(name, value)).collect()
}

pub(crate) fn encode_param(name: &str, value: &str) -> String {
    format!("{name}={}&", form_urlencoded::byte_serialize(value.as_bytes()).collect::<String>())
}

/// Returns `None` for an operator, who sees the orders of all sellers.
fn seller_grant(organizer: &OrganizerContext) -> Option<&Grant> {
    (!organizer.grant.is_operator()).then_some(&organizer.grant)
}

fn named_values(params: &OrderListParams) -> impl Iterator<Item = (&str, &str)> {
    let all = [
        ("q", &params.q),
        ("event_id", &params.event_id),
        ("venue_id", &params.venue_id),
        ("status", &params.status),
        ("channel", &params.channel),
        ("from", &params.from),
        ("to", &params.to),
    ];
    all.into_iter().filter_map(|(name, value)| Some((name, non_empty_param(value)?)))
}

/// Returns the events with this title, or else those whose title contains all its words, newest first.
fn matching_events<'c>(catalog: &'c CatalogIndex, grant: &Grant, title: &str) -> Vec<&'c Event> {
    let typed = fold(title);
    let mut exact = Vec::new();
    let mut partial = Vec::new();
    for event in catalog.events_in(grant.event_scope(), None).rev() {
        let folded = fold(&event.facts.title);
        if folded == typed {
            exact.push(&**event);
        } else if typed.split_whitespace().all(|word| folded.contains(word)) {
            partial.push(&**event);
        }
    }
    if exact.is_empty() { partial } else { exact }
}

/// The first performance distinguishes events with the same title.
fn event_choice(
    organizer: &OrganizerContext,
    catalog: &CatalogIndex,
    event: &Event,
    query: &str,
) -> FieldOption {
    let mut label = event.facts.title.clone();
    if let Some(first) = catalog.event_schedule(event.id, 0..u64::MAX).next() {
        let start =
            organizer.localizer.format_time(first.schedule.starts_at_ms, &catalog.time_zone(first.venue));
        label = format!("{label} · {}", start.text);
    }
    FieldOption::new(format!("{query}event_id={}", event.id), label)
}

fn title_field(organizer: &OrganizerContext, catalog: &CatalogIndex) -> Field {
    let localizer = &organizer.localizer;
    let recent =
        catalog.current_events(organizer.grant.event_scope(), localizer.now_ms().saturating_sub(RECENT_MS));
    let mut titles: Vec<&str> =
        recent.take(SUGGESTIONS_MAX).map(|event| event.facts.title.as_str()).collect();
    titles.sort_unstable();
    titles.dedup();
    Field::text("title", localizer.t("orders-filter-event"))
        .with_hint(localizer.t("orders-filter-event-hint"))
        .with_suggestions(titles.into_iter().map(|title| FieldOption::new(title, "")).collect())
}

fn filter_fields(organizer: &OrganizerContext, catalog: &CatalogIndex) -> Vec<Field> {
    let localizer = &organizer.localizer;
    let select = |name: &str, label: &str, mut options: Vec<FieldOption>| {
        options.insert(0, FieldOption::new("", localizer.t("orders-filter-all")));
        Field::select(name, localizer.t(label), options)
    };
    let venues =
        visible_venues(catalog, seller_grant(organizer)).into_iter().filter_map(|id| catalog.venue(id));
    let mut venues: Vec<FieldOption> =
        venues.map(|venue| FieldOption::new(venue.id.to_string(), venue.facts.name.as_str())).collect();
    venues.sort_unstable_by(|first, second| first.label.cmp(&second.label));
    let statuses = STATUSES
        .map(|status| FieldOption::new(order_status_name(status), status_badge(localizer, status).name));
    let channels = channel_names()
        .into_iter()
        .map(|name| FieldOption::new(name, localizer.texts().word("accounting-channel", name)));
    vec![
        select("venue_id", "orders-filter-venue", venues),
        select("status", "org-status", statuses.into()),
        select("channel", "report-column-channel", channels.collect()),
        Field::with_kind("date", "from", localizer.t("orders-filter-from")),
        Field::with_kind("date", "to", localizer.t("orders-filter-to"))
            .with_hint(localizer.t("orders-filter-to-hint")),
    ]
}
