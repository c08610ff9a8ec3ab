//! `/search` and `/s/{slug}/search`: search results and filters.

mod conditions;
mod products;
mod result_card;

use askama::Template;
use axum::http::HeaderMap;
use axum::response::Response;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};
use marquee_http::extract::Query;
use marquee_search::document::Currency;
use marquee_search::fold::fold;
use marquee_search::query::{RADIUS_KM_DEFAULT, RADIUS_KM_MAX};
use marquee_services::organizations::storefronts::Shop;
use marquee_services::problem::Problem;
use marquee_services::problem::kinds::UNKNOWN_ZIP;
use marquee_services::search::help::related_articles;
use marquee_services::search::use_cases;
use marquee_texts::Texts;
use marquee_views::search::body::{
    ConditionsBody, ParsedQueryBody, SearchOutcomeBody, SearchResultsBody, search_path,
};
use marquee_views::search::locations;
use marquee_views::search::params::{CallerLocation, SearchParams, SearchRequest};
use marquee_views::search::results::search_with_alternatives;
use serde::Deserialize;

use self::products::Products;
use self::result_card::{CardOptions, ResultCard};
use super::catalog::visitor_location::VisitorLocation;
use super::site::error_pages::{ProblemView, UNKNOWN_LOCATION_MESSAGE};
use super::site::page_context::{NavItem, PageContext, PageLayout};

#[derive(Template)]
#[template(path = "search/search.html")]
struct SearchPage {
    frame: PageLayout,
    /// The query as entered.
    typed: String,
    /// The form, with filters parsed from the query moved into their fields.
    asked: SearchForm,
    radii: Vec<RadiusOption>,
    /// Other locations with the same name or postal code.
    elsewhere: Vec<TextLink>,
    is_approximate: bool,
    farther: Option<TextLink>,
    heading: String,
    kinds: Vec<FilterOption>,
    sorts: Vec<FilterOption>,
    aids: Vec<conditions::ConditionOption>,
    audiences: Vec<conditions::ConditionOption>,
    times: Vec<conditions::ConditionOption>,
    /// Whether the search needs the visitor's location, which is unknown.
    asks_location: bool,
    /// Set if the results match only a part of the query.
    dropped_notice: Option<String>,
    problem: Option<ProblemView>,
    understood: Vec<String>,
    meant: Option<TextLink>,
    near_zips: Option<NearbyZipCodes>,
    /// Matching help articles.
    help: Vec<TextLink>,
    has_only_help: bool,
    /// Whether the query is a result's title. The articles then follow the results.
    has_exact_title: bool,
    products: Products,
    /// Set if `cards` are alternatives, because the words matched nothing.
    alternatives_notice: Option<String>,
    cards: Vec<ResultCard>,
    next: Option<String>,
}

/// The search parameters as entered.
#[derive(Debug, Default, Clone, Deserialize)]
#[serde(default)]
pub(super) struct SearchForm {
    q: String,
    kind: String,
    place: String,
    radius_km: String,
    from: String,
    to: String,
    price_max: String,
    sort: String,
    available: String,
    accessibility: String,
    audience: String,
    time_of_day: String,
    cursor: String,
    #[serde(skip)]
    shop: Shop,
}

struct FilterOption {
    key: &'static str,
    name: String,
    count: Option<usize>,
}

struct RadiusOption {
    km: f64,
    name: String,
    is_chosen: bool,
}

struct TextLink {
    text: String,
    href: String,
}

struct NearbyZipCodes {
    zip: String,
    others: Vec<TextLink>,
}

/// Options of the kind filter.
const KIND_OPTIONS: [&str; 14] = [
    "concert", "movie", "theatre", "musical", "opera", "dance", "sport", "comedy", "family", "festival",
    "talk", "other", "venue", "person",
];

/// Maximum number of help articles listed.
const ARTICLES_MAX: usize = 2;

/// Search radius options, in kilometers. The first list has round numbers of kilometers, the second of miles.
const METRIC_RADII_KM: [f64; 6] = [10.0, RADIUS_KM_DEFAULT, 100.0, 250.0, 500.0, RADIUS_KM_MAX];
const IMPERIAL_RADII_KM: [f64; 6] = [16.1, RADIUS_KM_DEFAULT, 80.0, 161.0, 402.0, RADIUS_KM_MAX];

/// Subtracted from the end of a date range before display. A search for "tonight" extends past midnight, but
/// should be shown as one day.
const PAST_MIDNIGHT_MARGIN: SignedDuration = SignedDuration::from_hours(12);

const SORT_OPTIONS: [&str; 5] = ["relevance", "date", "distance", "price", "rating"];

/// Shows the search results.
pub(super) async fn show_search_results(
    page_context: PageContext,
    shop: Shop,
    headers: HeaderMap,
    Query(form): Query<SearchForm>,
) -> Result<Response, Problem> {
    let form = SearchForm { shop, ..form };
    let location = match VisitorLocation::remembered(&page_context, &headers) {
        Some(location) => CallerLocation::at(location.point),
        None => CallerLocation::from(use_cases::locate_caller(&page_context.context()).await),
    };
    let location = location.with_country(locations::location_parser(page_context.texts()).country);
    let found = form.run_search(&page_context, &location).await;
    let mut frame = page_context.shop_layout(NavItem::Elsewhere, &form.shop, &form.shop.path("/search"));
    frame.search_words.clone_from(&form.q);
    let page = match found {
        Ok(found) => {
            let products = Products::find(&page_context, &form, &found.results).await;
            SearchPage {
                farther: form.wider_radius_link(&page_context, &location, &found.results).await,
                ..form.into_results_page(&page_context, frame, found, products, &location)
            }
        }
        Err(problem) if problem.code() == UNKNOWN_ZIP.code => {
            form.into_error_page(frame, &Problem::invalid("/place", UNKNOWN_LOCATION_MESSAGE))
        }
        Err(problem) => form.into_error_page(frame, &problem),
    };
    page_context.render(&page)
}

impl SearchForm {
    async fn run_search(
        &self,
        page_context: &PageContext,
        location: &CallerLocation,
    ) -> Result<SearchOutcomeBody, Problem> {
        let request = SearchRequest::from_params(&page_context.app, &self.to_search_params(), location)?
            .with_max_price(&self.price_max)?
            .with_conditions(&self.audience, &self.time_of_day)?
            .in_language(page_context.texts().tag())
            .with_prices_left();
        search_with_alternatives(&page_context.app, &self.shop, request).await
    }

    /// If nothing was found nearby, returns a link with the smallest radius that has a result.
    async fn wider_radius_link(
        &self,
        page_context: &PageContext,
        location: &CallerLocation,
        found: &SearchResultsBody,
    ) -> Option<TextLink> {
        let place = found.understood.place.as_ref().filter(|_| found.total == 0)?;
        let widest =
            Self { radius_km: RADIUS_KM_MAX.to_string(), sort: "distance".to_owned(), ..self.clone() };
        let nearest =
            widest.run_search(page_context, location).await.ok()?.results.items.into_iter().next()?;
        let texts = page_context.texts();
        let km = nearest.distance_km?;
        let country = place.country.as_deref().unwrap_or_default();
        let radius_km = radius_steps_km(texts, country).into_iter().find(|radius_km| *radius_km > km)?;
        Some(TextLink {
            text: texts.with2(
                "search-nearest",
                "place",
                nearest.venue?.display_name(),
                "distance",
                texts.distance(km, country),
            ),
            href: widest.build_url(|form| form.radius_km = radius_km.to_string()),
        })
    }

    /// Moves the conditions from the query text into their fields, where they can be edited or cleared.
    fn with_parsed_filters(&self, parsed: &ParsedQueryBody, conditions: &ConditionsBody) -> Self {
        let mut form = self.clone();
        let has_place = parsed.place.is_some() && self.place.trim().is_empty();
        let has_condition = conditions.audience.is_some()
            || conditions.time_of_day.is_some()
            || conditions.accessibility.is_some()
            || conditions.available;
        if has_place
            || parsed.from.is_some()
            || parsed.price_max.is_some()
            || has_condition
            || conditions.needs_location
        {
            form.q.clone_from(&parsed.text);
        }
        form.audience = conditions.audience.clone().unwrap_or(form.audience);
        form.time_of_day = conditions.time_of_day.clone().unwrap_or(form.time_of_day);
        if let Some(features) = &conditions.accessibility {
            let is_other =
                |word: &&str| !word.is_empty() && !features.split(',').any(|feature| feature == *word);
            let all: Vec<&str> =
                self.accessibility.split(',').filter(is_other).chain([features.as_str()]).collect();
            form.accessibility = all.join(",");
        }
        if conditions.available {
            form.available = "true".to_owned();
        }
        match &parsed.place {
            Some(place) if place.label.is_empty() => form.q = format!("{} nearby", form.q).trim().to_owned(),
            Some(place) => form.place.clone_from(&place.label),
            None => {}
        }
        if let Some((zone, days)) = parsed_date_range(parsed) {
            [form.from, form.to] = days.map(|at| zone.to_datetime(at).date().to_string());
        }
        if let Some(most) = &parsed.price_max {
            let digits = Currency::new(&most.currency).map_or(0, Currency::minor_digits);
            let unit = 10_u64.pow(digits);
            let shown = if most.amount.is_multiple_of(unit) { 0 } else { digits as usize };
            form.price_max = format!("{:.shown$} {}", most.amount as f64 / unit as f64, most.currency);
        }
        form
    }

    /// Counts the active filters.
    fn active_filter_count(&self) -> usize {
        let days = if self.from.is_empty() { &self.to } else { &self.from };
        [
            &self.kind,
            &self.place,
            days,
            &self.price_max,
            &self.available,
            &self.accessibility,
            &self.audience,
            &self.time_of_day,
        ]
        .iter()
        .filter(|field| !field.is_empty())
        .count()
    }

    /// Returns whether a filter can match only some of an event's performances.
    fn selects_performances(&self) -> bool {
        let fields = [&self.from, &self.to, &self.time_of_day, &self.price_max, &self.accessibility];
        fields.iter().any(|field| !field.is_empty())
    }

    fn radius_options(&self, texts: Texts, country: &str) -> Vec<RadiusOption> {
        let chosen = self
            .radius_km
            .parse()
            .ok()
            .filter(|km| (0.0..=RADIUS_KM_MAX).contains(km))
            .unwrap_or(RADIUS_KM_DEFAULT);
        let mut all = [&radius_steps_km(texts, country)[..], &[chosen]].concat();
        all.sort_by(f64::total_cmp);
        all.dedup();
        let name = |km| {
            if km < RADIUS_KM_MAX {
                texts.distance(km, country)
            } else {
                texts.t("any-distance").into_owned()
            }
        };
        all.into_iter().map(|km| RadiusOption { km, name: name(km), is_chosen: km == chosen }).collect()
    }

    fn to_search_params(&self) -> SearchParams {
        let said = |text: &str| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
        SearchParams {
            q: said(&self.q),
            place: said(&self.place),
            radius_km: said(&self.radius_km),
            kind: said(&self.kind),
            from: said(&self.from),
            to: said(&self.to),
            sort: said(&self.sort),
            available: said(&self.available),
            accessibility: said(&self.accessibility),
            facets: Some("true".to_owned()),
            cursor: said(&self.cursor),
            ..SearchParams::default()
        }
    }

    /// Builds the URL of this search with `change` applied.
    fn build_url(&self, change: impl FnOnce(&mut Self)) -> String {
        let mut other = Self { cursor: String::new(), ..self.clone() };
        change(&mut other);
        let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(other.parameters()).finish();
        format!("{}?{query}", self.shop.path("/search"))
    }

    /// Returns the parameters that are set.
    fn parameters(&self) -> Vec<(&'static str, &String)> {
        let all = [
            ("q", &self.q),
            ("kind", &self.kind),
            ("place", &self.place),
            ("radius_km", &self.radius_km),
            ("from", &self.from),
            ("to", &self.to),
            ("time_of_day", &self.time_of_day),
            ("audience", &self.audience),
            ("price_max", &self.price_max),
            ("sort", &self.sort),
            ("available", &self.available),
            ("accessibility", &self.accessibility),
            ("cursor", &self.cursor),
        ];
        all.into_iter().filter(|(_name, value)| !value.is_empty()).collect()
    }

    /// Returns the parameters that the form for the visitor's location passes on.
    fn parameters_beside_place(&self) -> Vec<(&'static str, &String)> {
        self.parameters().into_iter().filter(|(name, _value)| !matches!(*name, "place" | "cursor")).collect()
    }

    fn into_results_page(
        self,
        page_context: &PageContext,
        frame: PageLayout,
        outcome: SearchOutcomeBody,
        products: Products,
        location: &CallerLocation,
    ) -> SearchPage {
        let now_ms = page_context.app.now_ms();
        let conditions = outcome.conditions;
        let mut found = outcome.results;
        let alternatives = if products.count() == 0 { outcome.alternatives } else { Vec::new() };
        // The index has help articles in one language only. They are listed separately, in the visitor's
        // language.
        let count_before = found.items.len();
        found.items.retain(|item| item.class != "help");
        let count = |key: &str| Some(found.facets.as_ref()?.kinds.get(key).copied().unwrap_or(0));
        let articles = count("help").unwrap_or(0).max(count_before - found.items.len());
        found.total = found.total.saturating_sub(articles);
        let has_more = !self.cursor.is_empty() || found.items.len() < found.total;
        let near_zips = found.understood.unknown_zip.as_ref().map(|unknown| NearbyZipCodes {
            zip: unknown.zip.clone(),
            others: unknown
                .near
                .iter()
                .map(|zip| TextLink {
                    text: zip.clone(),
                    href: self.shop.path(&search_path(&self.q.replace(&unknown.zip, zip))),
                })
                .collect(),
        });
        let texts = frame.texts();
        let asked = self.with_parsed_filters(&found.understood, &conditions);
        let place = found.understood.place.as_ref();
        let has_origin = location.is_known() || !asked.place.trim().is_empty();
        let card_options =
            CardOptions { has_origin, is_for_performance: asked.selects_performances(), now_ms };
        // The words for an accessibility feature also find the article about it.
        let question = if conditions.accessibility.is_some() { &self } else { &asked };
        let help = if place.is_some() { Vec::new() } else { question.help_article_links(texts) };
        let has_exact_title = !help.is_empty()
            && found
                .items
                .iter()
                .any(|item| [&self.q, &asked.q].iter().any(|text| fold(text) == fold(&item.title.text)));
        let has_only_help = !help.is_empty() && found.total + products.count() + alternatives.len() == 0;
        let heading = match found.total + products.count() {
            0 if has_only_help => texts.count_with("search-found", help.len(), "words", &self.q),
            0 => texts.with("search-found-nothing", "words", &self.q),
            total => texts.count_with("search-found", total, "words", &self.q),
        };
        let elsewhere = |label: &String| TextLink {
            text: label.clone(),
            href: asked.build_url(|form| form.place.clone_from(label)),
        };
        SearchPage {
            frame,
            heading,
            radii: self
                .radius_options(texts, place.and_then(|place| place.country.as_deref()).unwrap_or_default()),
            elsewhere: place.iter().flat_map(|place| &place.others).map(elsewhere).collect(),
            is_approximate: place.is_some_and(|place| place.approximate),
            farther: None,
            kinds: kind_options(texts, count),
            sorts: sort_options(texts),
            aids: conditions::accessibility_options(texts, &asked.accessibility),
            audiences: conditions::audience_options(texts, &asked.audience),
            times: conditions::time_options(texts, &asked.time_of_day),
            asks_location: conditions.needs_location || self.sort == "distance" && !has_origin,
            dropped_notice: conditions::dropped_notice(texts, &conditions),
            problem: None,
            understood: [
                parsed_filter_labels(texts, &found.understood, now_ms),
                conditions::labels(texts, &conditions),
            ]
            .concat(),
            meant: found
                .did_you_mean
                .clone()
                .map(|text| TextLink { href: self.build_url(|form| form.q.clone_from(&text)), text }),
            near_zips,
            help,
            has_only_help,
            has_exact_title,
            next: found
                .next
                .clone()
                .filter(|_cursor| has_more)
                .map(|cursor| self.build_url(|form| form.cursor = cursor)),
            products,
            alternatives_notice: (!alternatives.is_empty())
                .then(|| alternatives_notice(texts, &found.understood, &conditions)),
            cards: found
                .items
                .into_iter()
                .chain(alternatives)
                .map(|item| {
                    ResultCard::new(
                        &page_context.app,
                        &page_context.app.replica.catalog_cache().read(),
                        texts,
                        item,
                        card_options,
                    )
                })
                .collect(),
            asked,
            typed: self.q,
        }
    }

    /// Returns the matching help articles, on the first page only.
    fn help_article_links(&self, texts: Texts) -> Vec<TextLink> {
        if !self.cursor.is_empty() {
            return Vec::new();
        }
        let found = related_articles(&self.q).into_iter().take(ARTICLES_MAX);
        found
            .map(|article| TextLink { text: article.title(texts), href: article.path().to_owned() })
            .collect()
    }

    fn into_error_page(self, frame: PageLayout, problem: &Problem) -> SearchPage {
        let texts = frame.texts();
        SearchPage {
            frame,
            heading: texts.t("search").into_owned(),
            kinds: kind_options(texts, |_kind| None),
            sorts: sort_options(texts),
            aids: conditions::accessibility_options(texts, &self.accessibility),
            audiences: conditions::audience_options(texts, &self.audience),
            times: conditions::time_options(texts, &self.time_of_day),
            asks_location: false,
            dropped_notice: None,
            problem: Some(ProblemView::for_search(problem)),
            understood: Vec::new(),
            meant: None,
            near_zips: None,
            help: Vec::new(),
            has_only_help: false,
            has_exact_title: false,
            products: Products::default(),
            alternatives_notice: None,
            cards: Vec::new(),
            next: None,
            radii: self.radius_options(texts, ""),
            elsewhere: Vec::new(),
            is_approximate: false,
            farther: None,
            typed: self.q.clone(),
            asked: self,
        }
    }
}

fn alternatives_notice(texts: Texts, understood: &ParsedQueryBody, conditions: &ConditionsBody) -> String {
    match &understood.place {
        _ if conditions.audience.is_some() => {
            texts.with("search-instead-for-audience", "words", &understood.text)
        }
        Some(place) if place.label.is_empty() => {
            texts.with("search-instead-near-you", "words", &understood.text)
        }
        Some(place) => texts.with2("search-instead-there", "words", &understood.text, "place", &place.label),
        None => texts.with("search-instead-then", "words", &understood.text),
    }
}

fn kind_options(texts: Texts, count: impl Fn(&str) -> Option<usize>) -> Vec<FilterOption> {
    KIND_OPTIONS
        .iter()
        .map(|key| FilterOption { key, name: texts.word("kinds", key), count: count(key) })
        .collect()
}

fn sort_options(texts: Texts) -> Vec<FilterOption> {
    SORT_OPTIONS.iter().map(|key| FilterOption { key, name: texts.word("sort", key), count: None }).collect()
}

fn radius_steps_km(texts: Texts, country: &str) -> [f64; 6] {
    if texts.prefers_miles(country) { IMPERIAL_RADII_KM } else { METRIC_RADII_KM }
}

/// Returns the time zone of the parsed date range, and an instant on its first and last day.
fn parsed_date_range(parsed: &ParsedQueryBody) -> Option<(TimeZone, [Timestamp; 2])> {
    let zone = parsed.zone.as_ref().and_then(|name| TimeZone::get(name).ok()).unwrap_or(TimeZone::UTC);
    let from: Timestamp = parsed.from.as_ref()?.parse().ok()?;
    let to: Timestamp = parsed.to.as_ref()?.parse().ok()?;
    Some((zone, [from, to.checked_sub(PAST_MIDNIGHT_MARGIN).ok()?.max(from)]))
}

/// Returns a short label for each filter parsed from the query.
fn parsed_filter_labels(texts: Texts, parsed: &ParsedQueryBody, now_ms: u64) -> Vec<String> {
    let mut words = Vec::new();
    if let Some(place) = &parsed.place {
        let near_you = texts.t("near-you");
        let label = if place.label.is_empty() { &*near_you } else { &place.label };
        let distance = texts.distance(place.radius_km, place.country.as_deref().unwrap_or_default());
        words.push(if place.radius_km < RADIUS_KM_MAX {
            texts.with2("within", "place", label, "distance", distance)
        } else {
            label.to_owned()
        });
    }
    if let Some((zone, days)) = parsed_date_range(parsed) {
        let [from, to] = days
            .map(|at| texts.format_time(u64::try_from(at.as_millisecond()).unwrap_or(0), &zone, now_ms).date);
        words.push(if from == to { from } else { texts.with2("day-to-day", "from", from, "to", to) });
    }
    if let Some(most) = &parsed.price_max
        && let Ok(currency) = most.currency.parse()
    {
        let amount = i64::try_from(most.amount).unwrap_or(i64::MAX);
        words.push(if amount == 0 {
            texts.t("free-of-charge").into_owned()
        } else {
            texts.with("up-to-price", "price", texts.money(amount, currency))
        });
    }
    words
}
