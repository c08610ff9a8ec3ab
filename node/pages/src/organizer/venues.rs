//! `/organizer/venues`: venues and their halls.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use marquee_formats::forms::VenueForm;
use marquee_formats::forms::venue::{PointForm, complete};
use marquee_http::Problem;
use marquee_http::extract::{Id, Page, cursor_of};
use marquee_ledger::VenueId;
use marquee_search::places::Country;
use marquee_state::catalog::VenueKind;
use marquee_state::catalog::checks::Faults;
use marquee_state::catalog::command::{Action, Created};
use marquee_state::catalog::entity::{Point, Venue, VenueFacts};

use super::super::problems::ProblemView;
use super::super::visit::{Frame, Here, NoFields, Posted, Visit, go_to};
use super::document;
use super::filled::Filled;
use super::form::{Choice, Faulty, Field, Fields, FormView, Group, first_part};
use super::rights::Desk;
use super::say::Say;
use super::shown::Crumb;

/// Venues per page.
const VENUES: usize = 50;

#[derive(Template)]
#[template(path = "organizer/venues.html")]
struct VenuesPage {
    frame: Frame,
    trail: Vec<Crumb>,
    venues: Vec<VenueCard>,
    next: Option<String>,
}

struct VenueCard {
    href: String,
    name: String,
    kind: String,
    place: String,
    halls: String,
    capacity: String,
}

#[derive(Template)]
#[template(path = "organizer/venue.html")]
struct VenuePage {
    frame: Frame,
    trail: Vec<Crumb>,
    heading: String,
    problem: Option<ProblemView>,
    form: FormView,
    /// `None` for a new venue.
    known: Option<Known>,
}

/// Data shown only for an existing venue.
struct Known {
    public_href: String,
    hall_new_href: String,
    office_href: String,
    deletion: String,
    has_performances: bool,
    embed_line: String,
    halls: Vec<HallLine>,
}

struct HallLine {
    href: String,
    name: String,
    seats: String,
    standing: String,
    capacity: String,
    categories: Vec<(String, String)>,
}

/// Lists the organizer's venues.
pub(super) async fn list(visit: Visit, page: Page) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let skip = page.position::<usize>()?.unwrap_or(0);
    let say = desk.say;
    let (venues, more) = {
        let catalog = desk.visit.app.replica.catalog_copy().read();
        let own = catalog.venues_all().filter(|venue| desk.is_shown(venue.stamp.owner)).skip(skip);
        let own: Vec<_> = own.take(VENUES + 1).collect();
        let cards = own.iter().take(VENUES).map(|venue| {
            let maps = catalog.halls_of(venue.id).map(|hall| hall.map(hall.latest_map()));
            let capacities: Vec<u64> = maps.map(|map| map.map_or(0, |map| map.capacity())).collect();
            VenueCard {
                href: format!("/organizer/venues/{}", venue.id),
                name: venue.facts.name.clone(),
                kind: say.venue_kind(venue.facts.kind),
                place: place_words(&venue.facts),
                halls: say.count("org-halls", capacities.len() as u64),
                capacity: say.count("org-places", capacities.iter().sum()),
            }
        });
        (cards.collect(), own.len() > VENUES)
    };
    let next = more.then_some(skip + VENUES).and_then(cursor_of);
    desk.visit.show(&VenuesPage {
        frame: desk.visit.frame(Here::Organize),
        trail: vec![Crumb::desk(&say)],
        venues,
        next: next.map(|cursor| format!("/organizer/venues?cursor={cursor}")),
    })
}

pub(super) fn place_words(facts: &VenueFacts) -> String {
    let parts = [&facts.address, &facts.city, &facts.region, &facts.country];
    let parts: Vec<&str> = parts.into_iter().map(String::as_str).filter(|part| !part.is_empty()).collect();
    parts.join(", ")
}

/// Shows the form for a new venue. The query can prefill fields, which the page uses to preview what is
/// inferred from a street address.
pub(super) async fn blank(visit: Visit, uri: Uri) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let mut fields = Fields::asked(&uri);
    if !fields.has("kind") {
        fields.push("kind", "theater");
    }
    let filled = Filled::with(fields);
    desk.visit.show(&new_page(&desk, &filled))
}

/// Creates a venue.
pub(super) async fn create(visit: Visit, posted: Posted<Fields>) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let mut filled = Filled::sent(&posted);
    let key = filled.fields.some("key");
    let action = read(&desk.say, &mut filled).map(|facts| Action::CreateVenue { number: None, key, facts });
    match desk.create(&posted, &mut filled, action, field_of, Created::venue).await? {
        Some(id) => Ok(go_to(&format!("/organizer/venues/{id}"))),
        None => desk.refuse(&filled, &new_page(&desk, &filled)),
    }
}

fn new_page(desk: &Desk, filled: &Filled) -> VenuePage {
    let say = &desk.say;
    let form = FormView::new(
        say,
        "/organizer/venues/new".to_owned(),
        groups(say, true, understood(say, &filled.fields)),
        filled,
    );
    VenuePage {
        frame: desk.visit.frame(Here::Organize),
        trail: vec![Crumb::desk(say), Crumb::new("/organizer/venues", say.t("org-venues"))],
        heading: say.t("org-venue-new"),
        problem: filled.told(),
        form: form.submit(say.t("org-venue-make")).back("/organizer/venues"),
        known: None,
    }
}

/// Shows a venue.
pub(super) async fn venue(visit: Visit, Id(id): Id<VenueId>) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let venue = desk.venue(id)?;
    desk.visit.show(&page(&desk, &venue, &Filled::with(written(&desk.say, &venue))))
}

/// Updates a venue.
pub(super) async fn save(
    visit: Visit,
    Id(id): Id<VenueId>,
    posted: Posted<Fields>,
) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let venue = desk.venue(id)?;
    let mut filled = Filled::sent(&posted);
    let version = filled.version();
    let action = read(&desk.say, &mut filled).map(|facts| Action::UpdateVenue { venue: id, version, facts });
    match desk.write(&posted, &mut filled, action, field_of).await? {
        Some(_written) => Ok(go_to(&format!("/organizer/venues/{id}"))),
        None => {
            filled.catch_up(written(&desk.say, &venue));
            desk.refuse(&filled, &page(&desk, &venue, &filled))
        }
    }
}

/// Deletes a venue and its halls.
pub(super) async fn delete(
    visit: Visit,
    Id(id): Id<VenueId>,
    posted: Posted<NoFields>,
) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let venue = desk.venue(id)?;
    let mut filled = Filled::with(written(&desk.say, &venue));
    let action = Action::DeleteVenue { venue: id, version: None };
    match desk.write(&posted, &mut filled, Some(action), field_of).await? {
        Some(_gone) => Ok(go_to("/organizer/venues")),
        None => desk.refuse(&filled, &page(&desk, &venue, &filled)),
    }
}

fn page(desk: &Desk, venue: &Venue, filled: &Filled) -> VenuePage {
    let say = &desk.say;
    let here = format!("/organizer/venues/{}", venue.id);
    let catalog = desk.visit.app.replica.catalog_copy().read();
    let halls = catalog.halls_of(venue.id).map(|hall| {
        let map = hall.map(hall.latest_map());
        let number = |number: u32| say.number(number.into());
        HallLine {
            href: format!("/organizer/halls/{}", hall.id),
            name: hall.name.clone(),
            seats: number(map.map_or(0, |map| map.seats)),
            standing: number(map.map_or(0, |map| map.standing)),
            capacity: say.number(map.map_or(0, |map| map.capacity())),
            categories: map
                .into_iter()
                .flat_map(|map| &map.categories)
                .map(|category| (category.name.clone(), category.color.clone()))
                .collect(),
        }
    });
    let known = Known {
        public_href: format!("/venues/{}", venue.id),
        hall_new_href: format!("{here}/halls/new"),
        office_href: format!("{here}/office"),
        deletion: format!("{here}/deletion"),
        has_performances: catalog.has_performances(venue.id),
        embed_line: crate::embedding::line(&desk.visit, venue.id),
        halls: halls.collect(),
    };
    let form = FormView::new(say, here, groups(say, false, understood(say, &filled.fields)), filled);
    VenuePage {
        frame: desk.visit.frame(Here::Organize),
        trail: vec![Crumb::desk(say), Crumb::new("/organizer/venues", say.t("org-venues"))],
        heading: venue.facts.name.clone(),
        problem: filled.told(),
        form: form.hide("version", filled.fields.get("version")),
        known: Some(known),
    }
}

fn written(say: &Say, venue: &Venue) -> Fields {
    let mut fields = document::written(&groups(say, false, String::new()), &VenueForm::of(venue));
    // Leave inferred fields empty, so that they are inferred again when the street address changes.
    let mut bare = VenueFacts { country: String::new(), time_zone: String::new(), ..venue.facts.clone() };
    if complete(&mut bare).is_ok() && bare == venue.facts {
        fields.remove(|name| ["country", "time_zone"].contains(&name));
    }
    fields.push("version", venue.stamp.version.to_string());
    if let Some(point) = venue.facts.point {
        fields.push("lat", point.lat().to_string());
        fields.push("lon", point.lon().to_string());
    }
    fields
}

fn groups(say: &Say, is_new: bool, understood: String) -> Vec<Group> {
    let kinds = VenueKind::ALL.iter().map(|kind| Choice::new(kind.word(), say.venue_kind(*kind)));
    let countries =
        Country::all().map(|country| Choice::new(country.code(), country.name(say.texts().language().tag())));
    let zones = jiff::tz::db().available().filter(|name| name.as_str().contains('/'));
    let zones = zones.map(|name| Choice::new(name.as_str(), ""));
    let mut about = vec![
        Field::text("name", say.t("org-venue-name")).required(),
        Field::select("kind", say.t("org-kind"), kinds.collect()).required(),
    ];
    if is_new {
        let key = Field::text("key", say.t("org-key")).chars(200);
        about.push(key.hint(say.t("org-key-hint")).wide());
    }
    let place = vec![
        Field::text("address", say.t("org-address")).autocomplete("street-address").wide(),
        Field::text("city", say.t("org-city")).autocomplete("address-level2"),
        Field::text("zip", say.t("org-zip")).autocomplete("postal-code"),
        Field::text("region", say.t("org-region")).autocomplete("address-level1"),
    ];
    let by_hand = vec![
        Field::text("country", say.t("org-country"))
            .hint(say.t("org-country-hint"))
            .suggest(countries.collect()),
        Field::text("time_zone", say.t("org-time-zone"))
            .hint(say.t("org-time-zone-hint"))
            .suggest(zones.collect()),
        Field { inputmode: "text", ..Field::text("lat", say.t("org-latitude")).chars(20) },
        Field { inputmode: "text", ..Field::text("lon", say.t("org-longitude")).chars(20) },
    ];
    vec![
        Group::new(say.t("org-venue-about"), about),
        Group::new(say.t("org-venue-place"), place).hint(understood),
        Group {
            is_folded: true,
            ..Group::new(say.t("org-place-by-hand"), by_hand).hint(say.t("org-place-by-hand-hint"))
        },
    ]
}

/// Describes the location and time zone that would be saved.
fn understood(say: &Say, fields: &Fields) -> String {
    let [city, region, country, zip, time_zone] =
        ["city", "region", "country", "zip", "time_zone"].map(|name| fields.get(name));
    if city.is_empty() && zip.is_empty() {
        return say.t("org-place-follows");
    }
    let point =
        point(fields, &mut Faulty::default()).and_then(|point| Point::from_degrees(point.lat, point.lon));
    let mut facts = VenueFacts { city, region, country, zip, point, time_zone, ..VenueFacts::default() };
    if let Err(unsure) = complete(&mut facts) {
        return say.fault(&unsure.to_string());
    }
    if let Some(country) = Country::new(&facts.country) {
        country.name(say.texts().language().tag()).clone_into(&mut facts.country);
    }
    say.with2("org-place-understood", "place", &place_words(&facts), "zone", &facts.time_zone)
}

fn field_of(pointer: &str) -> String {
    if pointer == "point" { "lat".to_owned() } else { first_part(pointer) }
}

fn read(say: &Say, filled: &mut Filled) -> Option<VenueFacts> {
    let Filled { fields, faulty, .. } = filled;
    let mut groups = groups(say, true, String::new());
    // Latitude and longitude are two form fields but one JSON value, so they are parsed separately.
    groups.iter_mut().for_each(|group| group.fields.retain(|field| !["lat", "lon"].contains(&&*field.name)));
    let mut form: VenueForm = document::read(&groups, fields, faulty)?;
    form.point = point(fields, faulty);
    let mut faults = Faults::default();
    let facts = form.facts(&mut faults);
    faulty.take(faults, field_of);
    facts
}

fn point(fields: &Fields, faulty: &mut Faulty) -> Option<PointForm> {
    let mut degrees = |name: &str| {
        let text = fields.some(name)?;
        let degrees = text.replace(',', ".").parse::<f64>().ok().filter(|degrees| degrees.is_finite());
        if degrees.is_none() {
            faulty.add(name, "must be a number of degrees such as 37.8083");
        }
        Some(degrees)
    };
    match (degrees("lat"), degrees("lon")) {
        (None, None) => None,
        (Some(lat), Some(lon)) => Some(PointForm { lat: lat?, lon: lon? }),
        (Some(_), None) => {
            faulty.add("lon", "must be there if the latitude is");
            None
        }
        (None, Some(_)) => {
            faulty.add("lat", "must be there if the longitude is");
            None
        }
    }
}
