//! `/organizer/gift-cards`: a venue's cards, their download, and the write-off of the expired ones. Searches are posted,
//! so that no URL has a code.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use futures_util::stream::{self, StreamExt};
use jiff::tz::TimeZone;
use marquee_http::extract::Id;
use marquee_ledger::gift_cards::CardState;
use marquee_ledger::ids::CardId;
use marquee_ledger::{Money, VenueId};
use marquee_services::RequestContext;
use marquee_services::gift_cards::queries::cards::CardFilter;
use marquee_services::gift_cards::{VenueCards, format_sums};
use marquee_services::problem::Problem;
use marquee_state::organizations::{Permission, Resource};

use super::card::{CardPage, empty_page, selling_venues, time_zone, venue_name};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{
    Field, FieldGroup, FieldOption, FormValues, FormView, first_pointer_segment,
};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::spreadsheet::{Cell, Format, ROW_BATCH_SIZE, Row, Spreadsheet};
use crate::gift_cards::balance::CardView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

const PAGE_SIZE: usize = 50;
const STATUSES: &[&str] = &["", "active", "empty", "expired", "blocked", "pending", "frozen", "canceled"];
const KINDS: &[&str] = &["", "sold", "credit", "issued", "imported", "pass"];
pub(crate) const EXPORT: Spreadsheet = Spreadsheet {
    name: "gift-cards",
    columns: &[
        "card_id",
        "suffix",
        "origin",
        "status",
        "issued_at",
        "valid_until",
        "balance",
        "reserved",
        "currency",
        "visits_left",
        "booking_id",
    ],
};

#[derive(Template)]
#[template(path = "gift_cards/staff/gift_cards.html")]
struct CardListPage {
    frame: PageLayout,
    /// The chosen venue comes first.
    venues: Vec<FieldOption>,
    statuses: Vec<FieldOption>,
    kinds: Vec<FieldOption>,
    chosen: CardFilter,
    can_sell: bool,
    search: String,
    /// Each card with a line about its origin and dates.
    cards: Vec<(CardView, String)>,
    next: Option<CardId>,
}

pub(crate) async fn show_cards(organizer: OrganizerContext, uri: Uri) -> Result<Response, Problem> {
    render_list(organizer, &FormValues::from_query(&uri), String::new()).await
}

pub(crate) async fn search_cards(
    organizer: OrganizerContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    render_list(organizer, &posted.form, posted.form.get("code")).await
}

pub(crate) async fn export_cards(
    organizer: OrganizerContext,
    uri: Uri,
    Id(id): Id<VenueId>,
) -> Result<Response, Problem> {
    let context = organizer.context();
    let export = Export {
        cards: VenueCards::new(&context, organizer.grant.organization, id)?,
        filter: parse_filter(&FormValues::from_query(&uri))?,
        zone: time_zone(&organizer, id.partition()),
        context,
        before: None,
    };
    EXPORT.start(Format::from_uri(&uri), stream::try_unfold(Some(export), next_batch).boxed()).await
}

pub(crate) async fn show_write_off(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
) -> Result<Response, Problem> {
    organizer.render(&write_off_page(&organizer, id, &FormState::default()).await?)
}

pub(crate) async fn submit_write_off(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = organizer.context();
    let cards = VenueCards::new(&context, organizer.grant.organization, id)?;
    let result = cards.write_off_expired(&context, &posted.form.get("reason")).await;
    let mut form_state = FormState::from_submission(&posted);
    match form_state.record_result(result, first_pointer_segment)? {
        // The page shows the cards that remain, if any.
        Some(_counts) => Ok(redirect_to(&write_off_path(id))),
        None => {
            organizer.show_rejected_form(&form_state, &write_off_page(&organizer, id, &form_state).await?)
        }
    }
}

async fn render_list(
    organizer: OrganizerContext,
    fields: &FormValues,
    search: String,
) -> Result<Response, Problem> {
    let texts = organizer.localizer.texts();
    let mut venues = selling_venues(&organizer);
    venues.sort_by_cached_key(|(_name, id)| id.to_string() != fields.get("venue"));
    let options = |field: &str, names: &[&str], label: &dyn Fn(&str) -> String| -> Vec<FieldOption> {
        let option = |name: &&str| {
            let text = if name.is_empty() { texts.t("cards-filter-all").into_owned() } else { label(name) };
            FieldOption { is_chosen: fields.get(field) == *name, ..FieldOption::new(*name, text) }
        };
        names.iter().map(option).collect()
    };
    let mut page = CardListPage {
        frame: organizer.layout(NavItem::Organize),
        venues: venues.iter().map(|(name, id)| FieldOption::new(id.to_string(), name)).collect(),
        statuses: options("status", STATUSES, &|name| texts.word("cards-status", name)),
        kinds: options("kind", KINDS, &|name| texts.word("cards-origin", name)),
        chosen: parse_filter(fields)?,
        can_sell: false,
        search,
        cards: Vec::new(),
        next: None,
    };
    if let Some((_name, venue)) = venues.first() {
        let context = organizer.context();
        let cards = VenueCards::new(&context, organizer.grant.organization, *venue)?;
        let before = fields.get("before").parse::<CardId>().ok();
        let (found, next) = cards.find_with(&context, &page.search, &page.chosen, before, PAGE_SIZE).await?;
        let zone = time_zone(&organizer, venue.partition());
        let day = |at_ms: u64| organizer.localizer.format_time(at_ms, &zone).date;
        for state in &found {
            let card = &state.card;
            let mut facts = vec![texts.word("cards-origin", card.origin.name()), day(card.id.millis())];
            let last_day = card.expires_at_ms.map(|at_ms| day(at_ms.saturating_sub(1)));
            facts.extend(last_day.map(|date| texts.with("cards-valid-until", "date", date)));
            page.cards.push((CardView::new(&organizer.page_context, state), facts.join(" · ")));
        }
        page.next = next;
        page.can_sell = organizer.is_allowed(Permission::EditCatalog, Resource::Venue(*venue));
    }
    organizer.render(&page)
}

fn parse_filter(fields: &FormValues) -> Result<CardFilter, Problem> {
    let choice = |field: &str, names: &[&str]| {
        let name = Some(fields.get(field)).filter(|name| names.contains(&name.as_str()));
        name.ok_or_else(|| Problem::invalid(&format!("/{field}"), &format!("is not a known {field}")))
    };
    Ok(CardFilter::new(choice("status", STATUSES)?, choice("kind", KINDS)?))
}

/// The state of a download between two batches.
struct Export {
    context: RequestContext,
    cards: VenueCards,
    filter: CardFilter,
    zone: TimeZone,
    before: Option<CardId>,
}

async fn next_batch(export: Option<Export>) -> Result<Option<(Vec<Row>, Option<Export>)>, Problem> {
    let Some(export) = export else { return Ok(None) };
    let (found, next) =
        export.cards.list(&export.context, &export.filter, export.before, ROW_BATCH_SIZE).await?;
    let rows = found.iter().map(|state| export_row(state, &export.zone)).collect();
    Ok(Some((rows, next.is_some().then(|| Export { before: next, ..export }))))
}

pub(crate) fn export_row(state: &CardState, zone: &TimeZone) -> Row {
    let card = &state.card;
    // Only whole minutes are written without an offset, which spreadsheet programs cannot read.
    let time = |at_ms: u64| Cell::LocalTime(at_ms - at_ms % 60_000, zone.clone());
    vec![
        Cell::Text(card.id.to_string()),
        Cell::text(card.suffix()),
        Cell::text(card.origin.name()),
        Cell::text(state.status.name()),
        time(card.id.millis()),
        card.expires_at_ms.map_or(Cell::Empty, |at_ms| time(at_ms.saturating_sub(1))),
        Cell::Money(card.balance, card.currency),
        Cell::Money(card.balance - state.available, card.currency),
        Cell::text(card.currency.code()),
        state.visits_left().map_or(Cell::Empty, Cell::Integer),
        card.order.map_or(Cell::Empty, |order| Cell::Text(order.to_string())),
    ]
}

async fn write_off_page(
    organizer: &OrganizerContext,
    venue: VenueId,
    form_state: &FormState,
) -> Result<CardPage, Problem> {
    let localizer = &organizer.localizer;
    let context = organizer.context();
    let expired = VenueCards::new(&context, organizer.grant.organization, venue)?.expired(&context).await?;
    let mut page = empty_page(organizer, localizer.t("cards-write-off-expired"), form_state);
    if expired.is_empty() {
        page.note = Some(localizer.t("cards-write-off-none"));
        return Ok(page);
    }
    let balances: Vec<Money> = expired.into_iter().map(|(_id, balance)| balance).collect();
    let count = localizer.count("cards-write-off-count", balances.len() as u64);
    let sums = format_sums(localizer.texts(), &balances);
    page.note = Some(format!("{count} {}", localizer.with("cards-write-off-sum", "amount", &sums)));
    let fields = vec![Field::text("reason", localizer.t("org-reason")).required()];
    let group =
        FieldGroup::new(venue_name(organizer, venue)?, fields).with_hint(localizer.t("cards-write-off-hint"));
    let form = FormView::new(localizer, write_off_path(venue), vec![group], form_state);
    page.form = Some(form.with_submit_label(localizer.t("cards-write-off-expired")));
    Ok(page)
}

fn write_off_path(venue: VenueId) -> String {
    format!("/organizer/venues/{venue}/gift-cards/write-off")
}
