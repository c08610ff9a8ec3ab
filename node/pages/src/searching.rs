//! `/search`: search results and filters.

use askama::Template;
use axum::response::Response;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};
use marquee_http::extract::{Client, Query};
use marquee_http::search::answer;
use marquee_http::search::asked::{Asked, Asker, Sought};
use marquee_http::search::body::{FoundBody, MarkedBody, SearchBody, UnderstoodBody, search_path};
use marquee_http::{Problem, kinds::UNKNOWN_ZIP, places};
use marquee_search::document::Currency;
use marquee_search::query::{RADIUS_KM_DEFAULT, RADIUS_KM_MAX};
use marquee_state::catalog::copy::CatalogIndex;
use marquee_state::catalog::entity::Aid;
use marquee_texts::{Texts, When};
use serde::Deserialize;

use super::articles;
use super::figure::Figure;
use super::problems::{ProblemView, UNKNOWN_PLACE};
use super::visit::{Frame, Here, Visit};

#[derive(Template)]
#[template(path = "search.html")]
struct SearchPage {
    frame: Frame,
    /// The query as entered.
    typed: String,
    /// The form, with filters parsed from the query moved into their fields.
    asked: Form,
    radii: Vec<Radius>,
    /// Other locations with the same name or postal code.
    elsewhere: Vec<Link>,
    is_approximate: bool,
    farther: Option<Link>,
    heading: String,
    kinds: Vec<Choice>,
    sorts: Vec<Choice>,
    aids: Vec<Choice>,
    problem: Option<ProblemView>,
    understood: Vec<String>,
    meant: Option<Link>,
    near_zips: Option<NearZips>,
    /// Matching help articles.
    help: Vec<Link>,
    cards: Vec<Card>,
    next: Option<String>,
}

/// The search parameters as entered.
#[derive(Debug, Default, Clone, Deserialize)]
#[serde(default)]
pub(super) struct Form {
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
    cursor: String,
}

struct Choice {
    key: &'static str,
    name: String,
    count: Option<usize>,
}

struct Radius {
    km: f64,
    name: String,
    is_chosen: bool,
}

struct Link {
    text: String,
    href: String,
}

struct NearZips {
    zip: String,
    others: Vec<Link>,
}

struct Card {
    picture: Option<Figure>,
    is_promoted: bool,
    class: &'static str,
    href: String,
    kind: String,
    title: Vec<Part>,
    people: String,
    when: Option<When>,
    place: String,
    distance: Option<String>,
    snippet: Vec<Part>,
    from: Option<String>,
    note: String,
    is_sold_out: bool,
    stars: Option<u64>,
}

/// A span of text, which may be highlighted.
struct Part {
    text: String,
    is_marked: bool,
}

/// Options of the kind filter.
const KINDS: [&str; 14] = [
    "concert", "movie", "theatre", "musical", "opera", "dance", "sport", "comedy", "family", "festival",
    "talk", "other", "venue", "person",
];

/// Maximum number of help articles listed.
const ARTICLES_MAX: usize = 2;

/// Search radius options, in kilometers. The first list has round numbers of kilometers, the second of miles.
const RADII_KM: [f64; 6] = [10.0, RADIUS_KM_DEFAULT, 100.0, 250.0, 500.0, RADIUS_KM_MAX];
const RADII_OF_MILES_KM: [f64; 6] = [16.1, RADIUS_KM_DEFAULT, 80.0, 161.0, 402.0, RADIUS_KM_MAX];

/// Subtracted from the end of a date range before display. A search for "tonight" extends past midnight, but
/// should be shown as one day.
const SMALL_HOURS: SignedDuration = SignedDuration::from_hours(6);

const SORTS: [&str; 5] = ["relevance", "date", "distance", "price", "rating"];

/// Shows the search results.
pub(super) async fn search(
    visit: Visit,
    Client(address): Client,
    Query(form): Query<Form>,
) -> Result<Response, Problem> {
    let account = visit.caller.signed().map(|signed| signed.account);
    let asker =
        Asker::find(&visit.app, account, address).await.in_country(places::reader(visit.texts()).country);
    let found = form.find(&visit, &asker).await;
    let now_ms = visit.app.now_ms();
    let frame = visit.frame(Here::Elsewhere);
    let page = match found {
        Ok(found) => SearchPage {
            farther: form.farther(&visit, &asker, &found).await,
            ..form.page(&visit, frame, found, now_ms)
        },
        Err(problem) if problem.code() == UNKNOWN_ZIP.code => {
            form.refused(frame, &Problem::invalid("/place", UNKNOWN_PLACE))
        }
        Err(problem) => form.refused(frame, &problem),
    };
    visit.show(&page)
}

impl Form {
    async fn find(&self, visit: &Visit, asker: &Asker) -> Result<SearchBody, Problem> {
        let sought = Sought::read(&visit.app, &self.asked(), asker)?.with_price(&self.price_max)?;
        answer(&visit.app, sought).await
    }

    /// If nothing was found nearby, returns a link with the smallest radius that has a result.
    async fn farther(&self, visit: &Visit, asker: &Asker, found: &SearchBody) -> Option<Link> {
        let place = found.understood.place.as_ref().filter(|_| found.total == 0)?;
        let widest =
            Self { radius_km: RADIUS_KM_MAX.to_string(), sort: "distance".to_owned(), ..self.clone() };
        let nearest = widest.find(visit, asker).await.ok()?.items.into_iter().next()?;
        let (texts, km, country) =
            (visit.texts(), nearest.distance_km?, place.country.as_deref().unwrap_or_default());
        let radius_km = offered_km(texts, country).into_iter().find(|radius_km| *radius_km > km)?;
        Some(Link {
            text: texts.with2(
                "search-nearest",
                "place",
                nearest.venue?.words(),
                "distance",
                texts.distance(km, country),
            ),
            href: widest.address(|form| form.radius_km = radius_km.to_string()),
        })
    }

    /// Moves the location, dates and price from the query text into their fields, where they can be edited or
    /// cleared.
    fn spelled_out(&self, told: &UnderstoodBody) -> Self {
        let mut form = self.clone();
        let has_place = told.place.is_some() && self.place.trim().is_empty();
        if has_place || told.from.is_some() || told.price_max.is_some() {
            form.q.clone_from(&told.text);
        }
        match &told.place {
            Some(place) if place.label.is_empty() => form.q = format!("{} nearby", form.q).trim().to_owned(),
            Some(place) => form.place.clone_from(&place.label),
            None => {}
        }
        if let Some((zone, days)) = days(told) {
            [form.from, form.to] = days.map(|at| zone.to_datetime(at).date().to_string());
        }
        if let Some(most) = &told.price_max {
            let digits = Currency::new(&most.currency).map_or(0, Currency::minor_digits);
            let unit = 10_u64.pow(digits);
            let shown = if most.amount.is_multiple_of(unit) { 0 } else { digits as usize };
            form.price_max = format!("{:.shown$} {}", most.amount as f64 / unit as f64, most.currency);
        }
        form
    }

    /// Counts the active filters.
    fn filters(&self) -> usize {
        let days = if self.from.is_empty() { &self.to } else { &self.from };
        [&self.kind, &self.place, days, &self.price_max, &self.available, &self.accessibility]
            .iter()
            .filter(|field| !field.is_empty())
            .count()
    }

    fn radii(&self, texts: Texts, country: &str) -> Vec<Radius> {
        let chosen = self
            .radius_km
            .parse()
            .ok()
            .filter(|km| (0.0..=RADIUS_KM_MAX).contains(km))
            .unwrap_or(RADIUS_KM_DEFAULT);
        let mut all = [&offered_km(texts, country)[..], &[chosen]].concat();
        all.sort_by(f64::total_cmp);
        all.dedup();
        let name = |km| {
            if km < RADIUS_KM_MAX {
                texts.distance(km, country)
            } else {
                texts.t("any-distance").into_owned()
            }
        };
        all.into_iter().map(|km| Radius { km, name: name(km), is_chosen: km == chosen }).collect()
    }

    fn asked(&self) -> Asked {
        let said = |text: &str| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
        Asked {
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
            ..Asked::default()
        }
    }

    /// Builds the URL of this search with `change` applied.
    fn address(&self, change: impl FnOnce(&mut Self)) -> String {
        let mut other = Self { cursor: String::new(), ..self.clone() };
        change(&mut other);
        let mut query = form_urlencoded::Serializer::new(String::new());
        for (name, value) in [
            ("q", &other.q),
            ("kind", &other.kind),
            ("place", &other.place),
            ("radius_km", &other.radius_km),
            ("from", &other.from),
            ("to", &other.to),
            ("price_max", &other.price_max),
            ("sort", &other.sort),
            ("available", &other.available),
            ("accessibility", &other.accessibility),
            ("cursor", &other.cursor),
        ] {
            if !value.is_empty() {
                query.append_pair(name, value);
            }
        }
        format!("/search?{}", query.finish())
    }

    fn page(self, visit: &Visit, frame: Frame, mut found: SearchBody, now_ms: u64) -> SearchPage {
        // The index has help articles in one language only. They are listed separately, in the visitor's
        // language.
        let count_before = found.items.len();
        found.items.retain(|item| item.class != "help");
        found.total = found.total.saturating_sub(count_before - found.items.len());
        let count = |key: &str| Some(found.facets.as_ref()?.kinds.get(key).copied().unwrap_or(0));
        let near_zips = found.understood.unknown_zip.as_ref().map(|unknown| NearZips {
            zip: unknown.zip.clone(),
            others: unknown
                .near
                .iter()
                .map(|zip| Link { text: zip.clone(), href: search_path(&self.q.replace(&unknown.zip, zip)) })
                .collect(),
        });
        let texts = frame.texts();
        let heading = match found.total {
            0 => texts.with("search-found-nothing", "words", &self.q),
            total => texts.count_with("search-found", total, "words", &self.q),
        };
        let (asked, place) = (self.spelled_out(&found.understood), found.understood.place.as_ref());
        let elsewhere = |label: &String| Link {
            text: label.clone(),
            href: asked.address(|form| form.place.clone_from(label)),
        };
        SearchPage {
            frame,
            heading,
            radii: self.radii(texts, place.and_then(|place| place.country.as_deref()).unwrap_or_default()),
            elsewhere: place.iter().flat_map(|place| &place.others).map(elsewhere).collect(),
            is_approximate: place.is_some_and(|place| place.approximate),
            farther: None,
            kinds: kinds(texts, count),
            sorts: sorts(texts),
            aids: aids(texts),
            problem: None,
            understood: understood(texts, &found.understood, now_ms),
            meant: found
                .did_you_mean
                .clone()
                .map(|text| Link { href: self.address(|form| form.q.clone_from(&text)), text }),
            near_zips,
            help: asked.articles(texts),
            next: found.next.clone().map(|cursor| self.address(|form| form.cursor = cursor)),
            cards: found
                .items
                .into_iter()
                .map(|item| Card::new(&visit.app.replica.catalog_copy().read(), texts, item, now_ms))
                .collect(),
            asked,
            typed: self.q,
        }
    }

    /// Returns the matching help articles, on the first page only.
    fn articles(&self, texts: Texts) -> Vec<Link> {
        if !self.cursor.is_empty() {
            return Vec::new();
        }
        let found = articles::find(texts, &self.q).into_iter().take(ARTICLES_MAX);
        found
            .map(|article| Link { text: article.title(texts), href: format!("/help/{}", article.name) })
            .collect()
    }

    fn refused(self, frame: Frame, problem: &Problem) -> SearchPage {
        let texts = frame.texts();
        SearchPage {
            frame,
            heading: texts.t("search").into_owned(),
            kinds: kinds(texts, |_kind| None),
            sorts: sorts(texts),
            aids: aids(texts),
            problem: Some(ProblemView::of_search(problem)),
            understood: Vec::new(),
            meant: None,
            near_zips: None,
            help: Vec::new(),
            cards: Vec::new(),
            next: None,
            radii: self.radii(texts, ""),
            elsewhere: Vec::new(),
            is_approximate: false,
            farther: None,
            typed: self.q.clone(),
            asked: self,
        }
    }
}

fn kinds(texts: Texts, count: impl Fn(&str) -> Option<usize>) -> Vec<Choice> {
    KINDS.iter().map(|key| Choice { key, name: texts.word("kinds", key), count: count(key) }).collect()
}

fn sorts(texts: Texts) -> Vec<Choice> {
    SORTS.iter().map(|key| Choice { key, name: texts.word("sort", key), count: None }).collect()
}

/// Returns the options of the accessibility filter.
fn aids(texts: Texts) -> Vec<Choice> {
    let of_performances = Aid::ALL.iter().map(|aid| aid.word());
    let all = std::iter::once("wheelchair").chain(of_performances);
    all.map(|key| Choice { key, name: texts.word("aid", key), count: None }).collect()
}

fn offered_km(texts: Texts, country: &str) -> [f64; 6] {
    if texts.counts_miles(country) { RADII_OF_MILES_KM } else { RADII_KM }
}

/// Returns the time zone of the parsed date range, and an instant on its first and last day.
fn days(told: &UnderstoodBody) -> Option<(TimeZone, [Timestamp; 2])> {
    let zone = told.zone.as_ref().and_then(|name| TimeZone::get(name).ok()).unwrap_or(TimeZone::UTC);
    let (from, to): (Timestamp, Timestamp) =
        (told.from.as_ref()?.parse().ok()?, told.to.as_ref()?.parse().ok()?);
    Some((zone, [from, to.checked_sub(SMALL_HOURS).ok()?.max(from)]))
}

/// Returns a short label for each filter parsed from the query.
fn understood(texts: Texts, told: &UnderstoodBody, now_ms: u64) -> Vec<String> {
    let mut words = Vec::new();
    if let Some(place) = &told.place {
        let near_you = texts.t("near-you");
        let label = if place.label.is_empty() { &*near_you } else { &place.label };
        let distance = texts.distance(place.radius_km, place.country.as_deref().unwrap_or_default());
        words.push(if place.radius_km < RADIUS_KM_MAX {
            texts.with2("within", "place", label, "distance", distance)
        } else {
            label.to_owned()
        });
    }
    if let Some((zone, days)) = days(told) {
        let [from, to] =
            days.map(|at| texts.when(u64::try_from(at.as_millisecond()).unwrap_or(0), &zone, now_ms).date);
        words.push(if from == to { from } else { texts.with2("day-to-day", "from", from, "to", to) });
    }
    if let Some(most) = &told.price_max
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

impl Card {
    fn new(catalog: &CatalogIndex, texts: Texts, item: FoundBody, now_ms: u64) -> Self {
        let picture = match item.class {
            "event" => item.id.parse().ok().and_then(|id| Some(Figure::poster(catalog.event(id)?))),
            "venue" => item.id.parse().ok().and_then(|id| Some(Figure::of_venue(catalog.venue(id)?))),
            _other => None,
        };
        let zone = item.venue.as_ref().map(|venue| venue.zone());
        let when = item.performance.as_ref().zip(zone);
        let when = when.map(|(shown, zone)| texts.when(shown.starts_at_ms, &zone, now_ms));
        let free = item.performance.as_ref().and_then(|shown| shown.free);
        let note = match (item.class, free) {
            ("event", _) if when.is_none() => texts.t("no-dates-yet").into_owned(),
            (_, Some(0)) => texts.t("sold-out").into_owned(),
            (_, Some(free)) if free <= 20 => texts.count("places-left", free),
            _other => String::new(),
        };
        let from = item.prices.as_ref().and_then(|prices| {
            Some(texts.money(i64::try_from(prices.min).ok()?, prices.currency.parse().ok()?))
        });
        let country = item.venue.as_ref().map_or("", |venue| venue.country());
        let rating = item.rating.as_ref().and_then(|rating| rating.mean);
        Self {
            class: item.class,
            picture,
            is_promoted: item.is_promoted,
            kind: texts.word("kind", item.kind),
            title: parts(item.title),
            people: texts.list(&item.performers),
            place: item.venue.as_ref().map_or_else(String::new, |venue| venue.words()),
            distance: item.distance_km.map(|km| texts.distance(km, country)),
            snippet: item.snippet.map(parts).unwrap_or_default(),
            is_sold_out: free == Some(0),
            stars: rating.map(|mean| (mean * 10.0).round() as u64),
            href: item.path,
            when,
            from,
            note,
        }
    }
}

/// Splits a text into highlighted and plain spans.
fn parts(marked: MarkedBody) -> Vec<Part> {
    let MarkedBody { text, marks } = marked;
    let mut parts = Vec::new();
    let mut add = |text: Option<&str>, is_marked| {
        if let Some(text) = text.filter(|text| !text.is_empty()) {
            parts.push(Part { text: text.to_owned(), is_marked });
        }
    };
    let mut at = 0;
    for [from, to] in marks {
        add(text.get(at..from), false);
        add(text.get(from..to), true);
        at = to;
    }
    add(text.get(at..), false);
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_split_at_its_highlights() {
        let cut = |text: &str, marks: &[[usize; 2]]| {
            let parts = parts(MarkedBody { text: text.to_owned(), marks: marks.to_vec() });
            let shown = parts.iter().map(|part| match part.is_marked {
                true => format!("[{}]", part.text),
                false => part.text.clone(),
            });
            shown.collect::<String>()
        };
        assert_eq!(cut("Midnight Jazz", &[[9, 13]]), "Midnight [Jazz]");
        assert_eq!(cut("Jazz, jazz", &[[0, 4], [6, 10]]), "[Jazz], [jazz]");
        assert_eq!(cut("Motörhead", &[[0, 10]]), "[Motörhead]");
        assert_eq!(cut("", &[]), "");
    }
}
