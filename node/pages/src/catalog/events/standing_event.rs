//! `/organizer/events/new-standing`: publishes an event without seats from one form, with its venue if that is new.

use std::sync::Arc;

use askama::Template;
use axum::response::Response;
use jiff::tz::TimeZone;
use marquee_formats::forms::VenueForm;
use marquee_ledger::OrganizationId;
use marquee_services::catalog::standing::{
    StandingEvent, StandingPlace, check_capacity, publish_standing_event, standing_capacity,
};
use marquee_services::pricing::terms::move_first_terms_to_event;
use marquee_services::problem::Problem;
use marquee_state::catalog::VenueKind;
use marquee_state::catalog::entity::{Hall, PriceCategory, Venue, VenueDetails};
use marquee_state::catalog::rules::TaxSetting;
use marquee_state::catalog::terms::TermsRequest;
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::organizations::{Capability, Permission, Resource};
use marquee_views::catalog::display_text::format_venue_and_hall;

use super::event_form;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{
    Field, FieldGroup, FieldOption, FormValues, FormView, first_pointer_segment,
};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::catalog::performances::performance_form::{parse_schedule, sale_group, time_field};
use crate::catalog::venues::venue_pages;
use crate::pricing::terms_editor::performance_input;
use crate::pricing::terms_editor::performance_input::EnteredTerms;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

/// The value of `place` for a new venue.
const NEW_VENUE: &str = "new";
/// The field for a new venue's type, since `kind` is the event's.
const VENUE_KIND: &str = "venue_kind";

#[derive(Template)]
#[template(path = "catalog/staff/standing_event.html")]
struct StandingEventPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    form: FormView,
}

/// One of the caller's standing halls, or a venue that has none.
struct KnownPlace {
    venue: Arc<Venue>,
    /// The hall with its capacity.
    hall: Option<(Arc<Hall>, u32)>,
}

/// The form's place and terms, which may be invalid.
struct StandingForm {
    known: Vec<KnownPlace>,
    place: StandingPlace,
    /// The capacity of an existing hall.
    default_capacity: Option<u32>,
    terms: Box<EnteredTerms>,
}

/// Shows the form, with a notice if the organization may not publish.
pub(crate) async fn show_form(organizer: OrganizerContext) -> Result<Response, Problem> {
    let known = known_places(&organizer);
    let mut state = FormState::from_fields(performance_input::blank_fields());
    state.fields.push("kind", event_form::default_kind(&organizer).word());
    state.fields.push(VENUE_KIND, VenueKind::Other.word());
    state.fields.push("place", known.first().map_or_else(|| NEW_VENUE.to_owned(), KnownPlace::id));
    let form = StandingForm::read(&organizer, known, &mut state)?;
    organizer.render(&form.build_page(&organizer, &state.without_errors()))
}

/// Validates the whole form, then creates and publishes the event.
pub(crate) async fn submit_form(
    organizer: OrganizerContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let mut state = FormState::from_submission(&posted);
    let form = StandingForm::read(&organizer, known_places(&organizer), &mut state)?;
    if performance_input::is_refresh(&state.fields) {
        return organizer.render(&form.build_page(&organizer, &state.without_errors()));
    }
    if let Some(event) = form.to_event(&organizer, &mut state) {
        let result = publish_standing_event(&organizer.writer, posted.idempotency_key(), event).await;
        if let Some(id) = state.record_result(result, performance_input::field_for_pointer)? {
            move_first_terms_to_event(&organizer.context(), id, None).await;
            let next = if state.fields.contains("repeat") { "/series" } else { "?made=1" };
            return Ok(redirect_to(&format!("/organizer/events/{id}{next}")));
        }
    }
    organizer.show_rejected_form(&state, &form.build_page(&organizer, &state))
}

/// Lists the standing halls first.
fn known_places(organizer: &OrganizerContext) -> Vec<KnownPlace> {
    let replica = organizer.writer.replica();
    let mut places = Vec::new();
    let venues: Vec<(Arc<Venue>, Vec<Arc<Hall>>)> = {
        let catalog = replica.catalog_cache().read();
        organizer
            .grant
            .venues(&catalog)
            .map(|venue| (Arc::clone(venue), catalog.halls_of(venue.id).cloned().collect()))
            .collect()
    };
    for (venue, halls) in venues {
        let count = places.len();
        for hall in halls {
            if let Some(capacity) = standing_capacity(replica, &hall, hall.latest_map_version()) {
                places.push(KnownPlace { venue: Arc::clone(&venue), hall: Some((hall, capacity)) });
            }
        }
        if places.len() == count {
            places.push(KnownPlace { venue, hall: None });
        }
    }
    let (mut standing, others): (Vec<_>, Vec<_>) = places.into_iter().partition(|place| place.hall.is_some());
    standing.extend(others);
    standing
}

impl KnownPlace {
    fn id(&self) -> String {
        self.hall.as_ref().map_or_else(|| self.venue.id.to_string(), |(hall, _capacity)| hall.id.to_string())
    }

    fn to_option(&self) -> FieldOption {
        let venue = &self.venue.facts;
        let hall = self.hall.as_ref().map_or(&venue.name, |(hall, _capacity)| &hall.name);
        FieldOption::new(self.id(), format!("{}, {}", format_venue_and_hall(&venue.name, hall), venue.city))
    }
}

impl StandingForm {
    fn read(
        organizer: &OrganizerContext,
        known: Vec<KnownPlace>,
        state: &mut FormState,
    ) -> Result<Self, Problem> {
        let localizer = &organizer.localizer;
        let id = state.fields.get("place");
        state.problem = organizer.writer.require(Capability::Publish).err().map(Problem::from);
        // A venue may have got its standing hall since the form was loaded.
        let chosen = known.iter().find(|place| place.id() == id || place.venue.id.to_string() == id);
        let details = match chosen {
            Some(place) => {
                state.fields.map_values("place", |_submitted| place.id());
                place.venue.facts.clone()
            }
            None if id.is_empty() || id == NEW_VENUE => parse_venue(state),
            None => return Err(Problem::not_found("venue")),
        };
        let hall = chosen.and_then(|place| place.hall.clone());
        let category = hall
            .as_ref()
            .and_then(|(hall, _capacity)| hall.categories(hall.latest_map_version()).first().cloned());
        let category = category.unwrap_or_else(|| PriceCategory {
            key: "standard".to_owned(),
            name: localizer.t("form-standing-area"),
            color: "#2f6fed".to_owned(),
        });
        let zone = TimeZone::get(&details.time_zone).unwrap_or(TimeZone::UTC);
        localizer.normalize_time_fields(&details.country, &mut state.fields);
        let schedule = parse_schedule(organizer, &zone, None, state);
        // The request names no hall, so that the entered price survives a change of the place.
        let seller = OrganizationId::from_owner(organizer.writer.actor().account);
        let mut request = TermsRequest::unsaved(seller, vec![category.clone()], zone, localizer.now_ms());
        request.venue = chosen.map(|place| place.venue.id);
        let terms = EnteredTerms::read(organizer, request, schedule, &details.country, state);
        let default_capacity = hall.as_ref().map(|(_hall, capacity)| *capacity);
        let place = match (hall, terms.request.venue) {
            (Some((hall, _capacity)), _) => StandingPlace::Hall(hall),
            (None, Some(venue)) => StandingPlace::NewHall(venue, category),
            (None, None) => {
                // Later nights inherit the tax from the venue.
                let tax = terms.editor.resolved.overrides().sales_rules(None).tax.map(TaxSetting::Set);
                StandingPlace::NewVenue(Box::new(VenueDetails { tax, ..details }), category)
            }
        };
        Ok(Self { known, place, default_capacity, terms })
    }

    /// Returns `None` after recording errors or unconfirmed warnings.
    fn to_event(&self, organizer: &OrganizerContext, state: &mut FormState) -> Option<Box<StandingEvent>> {
        let localizer = &organizer.localizer;
        let terms = &self.terms;
        let details = event_form::parse_event_form(localizer, state);
        let capacity = if state.fields.get("capacity").is_empty() {
            self.default_capacity.or(Some(0))
        } else {
            state.fields.parse_number("capacity", &mut state.errors)
        };
        if let Some(Err(detail)) = capacity.map(check_capacity) {
            state.errors.add("capacity", detail);
        }
        let offer = terms.confirmed_offer(localizer, &terms.editor.inherited.terms, state)?;
        Some(Box::new(StandingEvent::new(
            details?,
            self.place.clone(),
            capacity?,
            offer,
            terms.editor.resolved.supplement(),
        )))
    }

    fn build_page(&self, organizer: &OrganizerContext, state: &FormState) -> StandingEventPage {
        let localizer = &organizer.localizer;
        let terms = &self.terms;
        let mut event_fields = all_fields(event_form::field_groups(localizer, false));
        let mut venue_fields = all_fields(venue_pages::visible_groups(localizer, false, &state.fields));
        let mut about = take_fields(&mut event_fields, &["title", "kind"]);
        about.push(time_field("starts_at", localizer.t("org-starts-at")).required());
        let mut venue = FieldGroup::new(
            localizer.t("org-venue-new"),
            take_fields(&mut venue_fields, &["name", "address", "city", "zip"]),
        )
        .with_hint(venue_pages::describe_inferred_location(localizer, &state.fields));
        let mut location_fields = take_fields(&mut venue_fields, &["region", "country", "time_zone"]);
        let kinds = VenueKind::ALL
            .iter()
            .map(|kind| FieldOption::new(kind.word(), localizer.venue_kind_label(*kind)));
        let venue_kind = Field::select(VENUE_KIND, localizer.t("form-standing-venue-type"), kinds.collect());
        location_fields.insert(0, venue_kind.required());
        let mut location =
            FieldGroup::new(localizer.t("form-standing-location"), location_fields).collapsed();
        if !self.known.is_empty() {
            let mut options: Vec<_> = self.known.iter().map(KnownPlace::to_option).collect();
            if organizer
                .is_allowed(Permission::EditCatalog, Resource::Organization(organizer.grant.organization))
            {
                options.push(FieldOption::new(NEW_VENUE, localizer.t("org-venue-new")));
            }
            about.push(Field::select("place", localizer.t("org-where"), options).required().full_width());
            venue = venue.shown_when("place", &[NEW_VENUE]);
            location = location.shown_when("place", &[NEW_VENUE]);
        }
        let mut tickets = terms.price_group(organizer, &state.fields, false);
        let types_and_tax =
            take_fields(&mut tickets.fields, &["concessions", performance_input::TAX_RATE, "tax-included"]);
        let placeholder = self.default_capacity.map(|capacity| capacity.to_string()).unwrap_or_default();
        tickets.fields.insert(
            0,
            Field { placeholder, ..Field::number("capacity", localizer.t("org-capacity")).required() },
        );
        tickets.legend = localizer.t("org-tickets-word");
        let details = take_fields(
            &mut event_fields,
            &["duration_min", "description", "performers", "genres", "age_rating"],
        );
        let mut groups = vec![
            FieldGroup::new(localizer.t("org-event-about"), about),
            venue,
            tickets,
            FieldGroup::new(localizer.t("form-standing-types"), types_and_tax).collapsed(),
            FieldGroup::new(localizer.t("form-standing-details"), details).collapsed(),
            location,
            sale_group(localizer),
        ];
        groups.extend(terms.collapsed_groups(localizer));
        let form = terms.form_view(localizer, "/organizer/events/new-standing".to_owned(), groups, state);
        StandingEventPage {
            frame: organizer.layout(NavItem::Organize),
            trail: vec![Breadcrumb::dashboard(localizer)],
            heading: localizer.t("org-event-new"),
            problem: state.problem_view(),
            form: form
                .with_submit_label(localizer.t("form-standing-publish"))
                .with_cancel_link("/organizer/events"),
        }
    }
}

fn parse_venue(state: &mut FormState) -> VenueDetails {
    let [name, address, city, zip, region, country, time_zone] =
        ["name", "address", "city", "zip", "region", "country", "time_zone"]
            .map(|name| state.fields.get(name));
    let form = VenueForm {
        kind: state.fields.get_non_empty(VENUE_KIND).unwrap_or_else(|| VenueKind::Other.word().to_owned()),
        name,
        address,
        city,
        zip,
        region,
        country,
        time_zone,
        ..VenueForm::default()
    };
    let mut faults = FieldFaults::default();
    let details = form.validate(&mut faults);
    state.errors.add_faults(faults, |pointer| match first_pointer_segment(pointer) {
        field if field == "kind" => VENUE_KIND.to_owned(),
        field => field,
    });
    details.unwrap_or_default()
}

fn all_fields(groups: Vec<FieldGroup>) -> Vec<Field> {
    groups.into_iter().flat_map(|group| group.fields).collect()
}

fn take_fields(fields: &mut Vec<Field>, names: &[&str]) -> Vec<Field> {
    fields.extract_if(.., |field| names.contains(&field.name.as_str())).collect()
}
