//! `/organizer/venues`: venues and their halls.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use marquee_formats::forms::VenueForm;
use marquee_formats::forms::venue::{CoordinatesForm, fill_in_location};
use marquee_formats::forms::warnings::{WarningContext, terms_warnings};
use marquee_http::extract::{Id, Pagination, encode_cursor};
use marquee_ledger::VenueId;
use marquee_ledger::pricing::Tax;
use marquee_search::places::{Country, LocalitySource};
use marquee_services::gift_cards::products::has_cards;
use marquee_services::problem::Problem;
use marquee_state::catalog::VenueKind;
use marquee_state::catalog::command::{Action, CreatedEntity};
use marquee_state::catalog::entity::{Point, Venue, VenueDetails};
use marquee_state::catalog::terms::PartialTerms;
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::sanitize::normalize_decimal;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{
    Field, FieldErrors, FieldGroup, FieldOption, FormValues, FormView, first_pointer_segment,
};
use crate::back_office::forms::form_json;
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Breadcrumb;
use crate::catalog::embed::embed_snippet;
use crate::pricing::rules_form;
use crate::site::error_pages::ProblemView;
use crate::site::formatting::type_label;
use crate::site::page_context::{EmptyForm, NavItem, PageLayout, PostedForm, redirect_to};

/// Venues per page.
const PAGE_SIZE: usize = 50;
/// The checkbox with which a new time zone changes the local times of performances.
const CONVERT_TIMES_FIELD: &str = "convert_times";

#[derive(Template)]
#[template(path = "catalog/staff/venues.html")]
struct VenuesPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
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
#[template(path = "catalog/staff/venue.html")]
struct VenuePage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    form: FormView,
    /// `None` for a new venue.
    known: Option<ExistingVenueView>,
}

/// Data shown only for an existing venue.
struct ExistingVenueView {
    public_href: String,
    hall_new_href: String,
    office_href: String,
    deletion: String,
    is_in_use: bool,
    embed_line: String,
    has_seats: bool,
    halls: Vec<HallRow>,
}

struct HallRow {
    href: String,
    name: String,
    seats: String,
    standing: String,
    has_areas: bool,
    capacity: String,
    categories: Vec<(String, String)>,
}

/// Lists the organizer's venues.
pub(crate) async fn list_venues(organizer: OrganizerContext, page: Pagination) -> Result<Response, Problem> {
    let skip = page.decode_cursor::<usize>()?.unwrap_or(0);
    let localizer = organizer.localizer;
    let (venues, more) = {
        let catalog = organizer.app.replica.catalog_cache().read();
        let own = organizer.grant.venues(&catalog).skip(skip);
        let own: Vec<_> = own.take(PAGE_SIZE + 1).collect();
        let cards = own.iter().take(PAGE_SIZE).map(|venue| {
            let maps = catalog.halls_of(venue.id).map(|hall| hall.map_summary(hall.latest_map_version()));
            let capacities: Vec<u64> = maps.map(|map| map.map_or(0, |map| map.capacity())).collect();
            VenueCard {
                href: format!("/organizer/venues/{}", venue.id),
                name: venue.facts.name.clone(),
                kind: type_label(localizer.texts(), "venue", venue.facts.kind.word()),
                place: format_street_address(&venue.facts),
                halls: localizer.count("org-halls", capacities.len() as u64),
                capacity: localizer.count("org-places", capacities.iter().sum()),
            }
        });
        (cards.collect(), own.len() > PAGE_SIZE)
    };
    let next = more.then_some(skip + PAGE_SIZE).and_then(encode_cursor);
    organizer.render(&VenuesPage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(&localizer)],
        venues,
        next: next.map(|cursor| format!("/organizer/venues?cursor={cursor}")),
    })
}

pub(crate) fn format_street_address(facts: &VenueDetails) -> String {
    let parts = [&facts.address, &facts.city, &facts.region, &facts.country];
    let parts: Vec<&str> = parts.into_iter().map(String::as_str).filter(|part| !part.is_empty()).collect();
    parts.join(", ")
}

/// Shows the form for a new venue. The query can prefill fields, which the page uses to preview what is
/// inferred from a street address.
pub(crate) async fn show_new_venue(organizer: OrganizerContext, uri: Uri) -> Result<Response, Problem> {
    let mut fields = FormValues::from_query(&uri);
    if !fields.contains("kind") {
        fields.push("kind", "theater");
    }
    let form_state = FormState::from_fields(fields);
    organizer.render(&build_new_page(&organizer, &form_state))
}

/// Creates a venue.
pub(crate) async fn create_venue(
    organizer: OrganizerContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let mut form_state = FormState::from_submission(&posted);
    let key = form_state.fields.get_non_empty("key");
    let action = parse_venue_form(&organizer.localizer, &mut form_state, None)
        .map(|facts| Action::CreateVenue { number: None, key, facts });
    match organizer
        .submit_create_action(&posted, &mut form_state, action, field_for_pointer, CreatedEntity::venue)
        .await?
    {
        Some(id) => Ok(redirect_to(&format!("/organizer/venues/{id}"))),
        None => organizer.show_rejected_form(&form_state, &build_new_page(&organizer, &form_state)),
    }
}

fn build_new_page(organizer: &OrganizerContext, form_state: &FormState) -> VenuePage {
    let localizer = &organizer.localizer;
    let form = FormView::new(
        localizer,
        "/organizer/venues/new".to_owned(),
        visible_groups(localizer, true, &form_state.fields),
        form_state,
    );
    VenuePage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![
            Breadcrumb::dashboard(localizer),
            Breadcrumb::new("/organizer/venues", localizer.t("org-venues")),
        ],
        heading: localizer.t("org-venue-new"),
        problem: form_state.problem_view(),
        form: form.with_submit_label(localizer.t("org-venue-make")).with_cancel_link("/organizer/venues"),
        known: None,
    }
}

/// Shows a venue.
pub(crate) async fn show_venue(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
) -> Result<Response, Problem> {
    let venue = organizer.load_venue(id)?;
    organizer.render(&build_edit_page(
        &organizer,
        &venue,
        &FormState::from_fields(venue_to_fields(&organizer.localizer, &venue)),
    ))
}

/// Updates a venue.
pub(crate) async fn update_venue(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let venue = organizer.load_venue(id)?;
    let mut form_state = FormState::from_submission(&posted);
    let version = form_state.version();
    let facts = parse_venue_form(&organizer.localizer, &mut form_state, venue.facts.tax());
    if let Some(facts) = facts.filter(|_facts| form_state.errors.is_empty()) {
        let key = posted.idempotency_key();
        let result = if form_state.fields.contains(CONVERT_TIMES_FIELD) {
            organizer.writer.write(key, Action::UpdateVenue { venue: id, version, facts }).await
        } else {
            organizer.writer.update_venue_keeping_local_times(key, &venue, version, facts).await
        };
        if form_state.record_result(result, field_for_pointer)?.is_some() {
            return Ok(redirect_to(&format!("/organizer/venues/{id}")));
        }
    }
    form_state.refresh_after_conflict(venue_to_fields(&organizer.localizer, &venue));
    organizer.show_rejected_form(&form_state, &build_edit_page(&organizer, &venue, &form_state))
}

/// Deletes a venue and its halls.
pub(crate) async fn delete_venue(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
    posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    let venue = organizer.load_venue(id)?;
    let mut form_state = FormState::from_fields(venue_to_fields(&organizer.localizer, &venue));
    let action = Action::DeleteVenue { venue: id, version: None };
    match organizer.submit_action(&posted, &mut form_state, Some(action), field_for_pointer).await? {
        Some(_gone) => Ok(redirect_to("/organizer/venues")),
        None => organizer.show_rejected_form(&form_state, &build_edit_page(&organizer, &venue, &form_state)),
    }
}

fn build_edit_page(organizer: &OrganizerContext, venue: &Venue, form_state: &FormState) -> VenuePage {
    let localizer = &organizer.localizer;
    let here = format!("/organizer/venues/{}", venue.id);
    let has_seats = organizer.venue_has_seats(venue.id);
    let catalog = organizer.app.replica.catalog_cache().read();
    let halls = catalog.halls_of(venue.id).map(|hall| {
        let map = hall.map_summary(hall.latest_map_version());
        let number = |number: u32| localizer.format_number(number.into());
        HallRow {
            href: format!("/organizer/halls/{}", hall.id),
            name: hall.name.clone(),
            seats: number(map.map_or(0, |map| map.seats)),
            has_areas: map.is_some_and(|map| map.standing > 0),
            standing: number(map.map_or(0, |map| map.standing)),
            capacity: localizer.format_number(map.map_or(0, |map| map.capacity())),
            categories: map
                .into_iter()
                .flat_map(|map| &map.categories)
                .map(|category| (category.name.clone(), category.color.clone()))
                .collect(),
        }
    });
    let known = ExistingVenueView {
        public_href: format!("/venues/{}", venue.id),
        hall_new_href: format!("{here}/halls/new"),
        office_href: format!("{here}/office"),
        deletion: format!("{here}/deletion"),
        is_in_use: catalog.has_performances(venue.id)
            || has_cards(&organizer.app.replica, venue.id).unwrap_or(true),
        embed_line: embed_snippet(&organizer.page_context, venue.id),
        has_seats,
        halls: halls.collect(),
    };
    let mut groups = visible_groups(localizer, false, &form_state.fields);
    let has_zone = |group: &&mut FieldGroup| group.fields.iter().any(|field| field.name == "time_zone");
    if catalog.has_performances(venue.id)
        && let Some(group) = groups.iter_mut().find(has_zone)
    {
        let convert = Field::checkbox(CONVERT_TIMES_FIELD, localizer.t("org-convert-times"));
        group.fields.push(convert.with_hint(localizer.t("org-convert-times-hint")).full_width());
    }
    let form = FormView::new(localizer, here, groups, form_state);
    VenuePage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![
            Breadcrumb::dashboard(localizer),
            Breadcrumb::new("/organizer/venues", localizer.t("org-venues")),
        ],
        heading: venue.facts.name.clone(),
        problem: form_state.problem_view(),
        form: form.with_hidden_field("version", form_state.fields.get("version")),
        known: Some(known),
    }
}

fn venue_to_fields(localizer: &Localizer, venue: &Venue) -> FormValues {
    let mut fields = form_json::document_to_fields(
        &field_groups(localizer, false, String::new()),
        &VenueForm::from_venue(venue),
    );
    // Leave inferred fields empty, so that they are inferred again when the street address changes.
    let mut bare = VenueDetails { country: String::new(), time_zone: String::new(), ..venue.facts.clone() };
    if fill_in_location(&mut bare).is_ok() && bare == venue.facts {
        fields.remove_matching(|name| ["country", "time_zone"].contains(&name));
    }
    rules_form::push_tax_fields(venue.facts.tax(), &mut fields);
    fields.push("version", venue.stamp.version.to_string());
    if let Some(point) = venue.facts.point {
        fields.push("lat", point.lat().to_string());
        fields.push("lon", point.lon().to_string());
    }
    fields
}

pub(crate) fn visible_groups(localizer: &Localizer, is_new: bool, fields: &FormValues) -> Vec<FieldGroup> {
    let mut groups = field_groups(localizer, is_new, describe_inferred_location(localizer, fields));
    let mut inputs = groups.iter_mut().flat_map(|group| &mut group.fields);
    if let Some(choice) = country_choice(localizer, fields)
        && let Some(country) = inputs.find(|field| field.name == "country")
    {
        *country = choice;
    }
    let tax = FieldGroup {
        is_collapsed: fields.get("tax-rate_percent").is_empty(),
        ..rules_form::tax_group(localizer)
    };
    groups.insert(groups.len() - usize::from(is_new), tax);
    groups
}

/// Returns a list of places to choose from, if only a postal code was entered and several countries have it.
fn country_choice(localizer: &Localizer, fields: &FormValues) -> Option<Field> {
    if !fields.get("city").is_empty() || !fields.get("country").is_empty() {
        return None;
    }
    let facts = VenueDetails { zip: fields.get_non_empty("zip")?, ..VenueDetails::default() };
    let places = facts.postal_address().candidate_localities();
    let mut options = vec![FieldOption::new("", "–")];
    for place in &places {
        let country = place.country.name(localizer.texts().tag());
        // A prefix identifies only a nearby town.
        let label = if place.source == LocalitySource::Prefix {
            country.to_owned()
        } else {
            format!("{country} ({})", place.city)
        };
        options.push(FieldOption::new(place.country.code(), label));
    }
    (places.len() > 1).then(|| Field::select("country", localizer.t("org-country"), options))
}

fn field_groups(localizer: &Localizer, is_new: bool, understood: String) -> Vec<FieldGroup> {
    let kinds =
        VenueKind::ALL.iter().map(|kind| FieldOption::new(kind.word(), localizer.venue_kind_label(*kind)));
    let countries =
        Country::all().map(|country| FieldOption::new(country.code(), country.name(localizer.texts().tag())));
    let zones = jiff::tz::db().available().filter(|name| name.as_str().contains('/'));
    let zones = zones.map(|name| FieldOption::new(name.as_str(), ""));
    let about = vec![
        Field::text("name", localizer.t("org-venue-name")).required(),
        Field::select("kind", localizer.t("org-kind"), kinds.collect()).required(),
    ];
    let place = vec![
        Field::text("address", localizer.t("org-address")).autocomplete("street-address").full_width(),
        Field {
            is_alternative: true,
            ..Field::text("city", localizer.t("org-city")).autocomplete("address-level2")
        },
        Field {
            is_alternative: true,
            ..Field::text("zip", localizer.t("org-zip")).autocomplete("postal-code")
        },
        Field::text("region", localizer.t("org-region")).autocomplete("address-level1"),
    ];
    let by_hand = vec![
        Field::text("country", localizer.t("org-country"))
            .with_hint(localizer.t("org-country-hint"))
            .with_suggestions(countries.collect()),
        Field::text("time_zone", localizer.t("org-time-zone"))
            .with_hint(localizer.t("org-time-zone-hint"))
            .with_suggestions(zones.collect()),
        Field { inputmode: "text", ..Field::text("lat", localizer.t("org-latitude")).with_max_chars(20) },
        Field { inputmode: "text", ..Field::text("lon", localizer.t("org-longitude")).with_max_chars(20) },
    ];
    let mut groups = vec![
        FieldGroup::new(localizer.t("org-venue-about"), about),
        FieldGroup::new(localizer.t("org-venue-place"), place).with_hint(understood),
        FieldGroup {
            is_folded: true,
            ..FieldGroup::new(localizer.t("org-place-by-hand"), by_hand)
                .with_hint(localizer.t("org-place-by-hand-hint"))
        },
    ];
    if is_new {
        let key = Field::text("key", localizer.t("org-key"))
            .with_max_chars(200)
            .with_hint(localizer.t("org-key-hint"));
        groups.push(FieldGroup::new(localizer.t("form-more"), vec![key]).collapsed());
    }
    groups
}

/// Describes the location and time zone that would be saved.
pub(crate) fn describe_inferred_location(localizer: &Localizer, fields: &FormValues) -> String {
    let [city, region, country, zip, time_zone] =
        ["city", "region", "country", "zip", "time_zone"].map(|name| fields.get(name));
    if city.is_empty() && zip.is_empty() {
        return localizer.t("org-place-follows");
    }
    let point = parse_coordinates(fields, &mut FieldErrors::default())
        .and_then(|point| Point::from_degrees(point.lat, point.lon));
    let mut facts = VenueDetails { city, region, country, zip, point, time_zone, ..VenueDetails::default() };
    if let Err(unsure) = fill_in_location(&mut facts) {
        return localizer.translate_error(&unsure.to_string());
    }
    if let Some(country) = Country::new(&facts.country) {
        country.name(localizer.texts().tag()).clone_into(&mut facts.country);
    }
    localizer.with2("org-place-understood", "place", &format_street_address(&facts), "zone", &facts.time_zone)
}

fn field_for_pointer(pointer: &str) -> String {
    match pointer {
        "point" => "lat".to_owned(),
        "tax/rate_percent" => rules_form::field_for_pointer(pointer),
        _other => first_pointer_segment(pointer),
    }
}

fn parse_venue_form(
    localizer: &Localizer,
    form_state: &mut FormState,
    stored_tax: Option<Tax>,
) -> Option<VenueDetails> {
    let FormState { fields, errors, .. } = form_state;
    let mut groups = field_groups(localizer, true, String::new());
    // Latitude and longitude are two form fields but one JSON value, so they are parsed separately.
    groups.iter_mut().for_each(|group| group.fields.retain(|field| !["lat", "lon"].contains(&&*field.name)));
    let mut form: VenueForm = form_json::fields_to_document(&groups, fields, errors)?;
    form.point = parse_coordinates(fields, errors);
    form.tax = rules_form::parse_tax(fields, errors);
    let mut faults = FieldFaults::default();
    let facts = form.validate(&mut faults);
    errors.add_faults(faults, field_for_pointer);
    let [before, after] = [stored_tax, facts.as_ref()?.tax()].map(PartialTerms::from_tax);
    let context = WarningContext::new(localizer.texts(), localizer.now_ms()).replacing(&before);
    let messages = terms_warnings(&after, &context).into_iter().map(|warning| warning.message).collect();
    if form_state.confirm_warnings(messages) { facts } else { None }
}

fn parse_coordinates(fields: &FormValues, errors: &mut FieldErrors) -> Option<CoordinatesForm> {
    let mut degrees = |name: &str| {
        let text = fields.get_non_empty(name)?;
        let degrees = normalize_decimal(&text).parse::<f64>().ok().filter(|degrees| degrees.is_finite());
        if degrees.is_none() {
            errors.add(name, "must be a number of degrees such as 37.8083");
        }
        Some(degrees)
    };
    match (degrees("lat"), degrees("lon")) {
        (None, None) => None,
        (Some(lat), Some(lon)) => Some(CoordinatesForm { lat: lat?, lon: lon? }),
        (Some(_), None) => {
            errors.add("lon", "must be there if the latitude is");
            None
        }
        (None, Some(_)) => {
            errors.add("lat", "must be there if the longitude is");
            None
        }
    }
}
