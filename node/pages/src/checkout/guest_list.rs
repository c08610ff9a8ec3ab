//! `/organizer/performances/{id}/guests`: the guest list, and a form that adds pasted guests after a preview.

use std::collections::BTreeMap;

use askama::Template;
use axum::response::Response;
use marquee_http::extract::{Id, Query};
use marquee_ledger::checkout::guest_list::MAX_GUESTS;
use marquee_ledger::{OrderId, PerformanceId};
use marquee_search::fold::fold;
use marquee_services::checkout::guest_lines::GuestLine;
use marquee_services::checkout::guest_list;
use marquee_services::checkout::guest_list::{GuestPreview, LineStatus, ListedGuest, NewGuests};
use marquee_services::problem::Problem;
use marquee_services::sales::input::REASON_CHARS_MAX;
use marquee_state::organizations::{Permission, Resource};
use serde::Deserialize;

use super::comps::place_field;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FormValues, FormView};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Breadcrumb;
use crate::refunds::performance_cancellation::is_still_scheduled;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

/// Leaves room for untidy lines, so that a browser does not cut a pasted list that is too long without a message.
const TEXT_CHARS_MAX: usize = 500 * MAX_GUESTS;
/// The prefix of the fields that decide on doubtful lines. The line's number follows.
const DECISION_PREFIX: &str = "line-";

#[derive(Template)]
#[template(path = "checkout/staff/guest_list.html")]
struct GuestListPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    lead: String,
    here: String,
    problem: Option<ProblemView>,
    success: Option<String>,
    guests: Vec<ListedGuest>,
    tickets: usize,
    arrived: usize,
    is_canceled: bool,
    can_edit: bool,
    form: FormView,
    preview: Option<PreviewView>,
}

struct PreviewView {
    rows: Vec<PreviewRow>,
    summary: String,
    /// The reason why the guests cannot be added.
    obstacle: Option<String>,
    has_other_quantities: bool,
    has_doubts: bool,
    /// A notice that lists the parts of a table that were not read.
    ignored: Option<String>,
    /// The previewed values, which the confirmation submits. Empty if there is nothing to confirm.
    fields: Vec<(&'static str, String)>,
}

struct PreviewRow {
    number: usize,
    name: String,
    email: String,
    quantity: String,
    status: String,
    tag: &'static str,
    /// A warning that the new guest may be listed in another spelling.
    similar: Option<String>,
    decision: Option<DecisionView>,
    /// The reason why the line needs a decision.
    doubt: Option<String>,
    /// A note that lists the parts of the line that were not read.
    unread: Option<String>,
}

/// The choice between adding a doubtful line and leaving it out.
struct DecisionView {
    field: String,
    is_added: bool,
    is_left_out: bool,
}

impl DecisionView {
    fn new(form: &FormValues, line: usize) -> Self {
        let field = format!("{DECISION_PREFIX}{line}");
        let value = form.get(&field);
        Self { field, is_added: value == "add", is_left_out: value == "skip" }
    }
}

/// Query parameters that a redirect sets, to show a success message.
#[derive(Debug, Deserialize)]
pub(crate) struct GuestListQuery {
    added: Option<u64>,
    removed: Option<String>,
}

/// The form that removes a guest.
#[derive(Debug, Deserialize)]
pub(crate) struct RemovalForm {
    booking: OrderId,
}

/// Shows the guest list.
pub(crate) async fn show_guest_list(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    Query(query): Query<GuestListQuery>,
) -> Result<Response, Problem> {
    let context = organizer.context();
    let guests = if is_still_scheduled(&organizer.load_performance(id)?) {
        guest_list::list(&context, id).await?
    } else {
        guest_list::list_canceled(&context, id).await?
    };
    let mut page = build_page(&organizer, id, guests, &FormState::default())?;
    let added = query.added.map(|count| organizer.localizer.count("guests-added", count));
    page.success = added.or_else(|| query.removed.map(|_yes| organizer.localizer.t("guests-removed")));
    organizer.render(&page)
}

/// Previews the pasted guests, or adds them if the form confirms a preview.
pub(crate) async fn submit_guests(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = organizer.context();
    let mut form_state = FormState::from_submission(&posted);
    let field_of = |pointer: &str| match pointer {
        "area" | "section" => "place".to_owned(),
        other => other.to_owned(),
    };
    let place = posted.form.get("place");
    let mut new = NewGuests::from_text(&pasted_text(&posted.form), posted.form.get("reason"));
    let numbers = new.lines.iter().map(|line| line.number);
    new.left_out = numbers.filter(|line| DecisionView::new(&posted.form, *line).is_left_out).collect();
    new.area = place.strip_prefix("area:").map(str::to_owned);
    new.section = place.strip_prefix("section:").map(str::to_owned);
    let mut preview = form_state.record_result(guest_list::preview(&context, id, new).await, field_of)?;
    if let Some(preview) = &preview {
        let is_confirmed = posted.form.contains("confirm");
        let is_decided = preview.doubtful_lines().all(|line| DecisionView::new(&posted.form, line).is_added);
        if preview.lines.iter().any(|(_line, status)| status.is_invalid()) {
            form_state.errors.add("guests", organizer.localizer.t("guests-fault-lines"));
        } else if is_confirmed && !is_decided {
            form_state.errors.add("guests", organizer.localizer.t("guests-fault-undecided"));
        } else if is_confirmed {
            let added =
                guest_list::add(&context, posted.idempotency_key(), posted.derive_token(), id, preview);
            if let Some(orders) = form_state.record_result(added.await, field_of)? {
                return Ok(redirect_to(&format!(
                    "/organizer/performances/{id}/guests?added={}",
                    orders.len()
                )));
            }
        }
    }
    let guests = match &mut preview {
        Some(preview) => preview.take_list(&context, id)?,
        None => guest_list::list(&context, id).await?,
    };
    let mut page = build_page(&organizer, id, guests, &form_state)?;
    page.preview =
        preview.map(|preview| PreviewView::new(&organizer.localizer, preview, &page.guests, &posted.form));
    if form_state.errors.is_empty() && form_state.problem.is_none() {
        organizer.render(&page)
    } else {
        organizer.show_rejected_form(&form_state, &page)
    }
}

/// Cancels the tickets of a guest that have not been checked in.
pub(crate) async fn remove_guest(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    posted: PostedForm<RemovalForm>,
) -> Result<Response, Problem> {
    guest_list::remove(&organizer.context(), posted.idempotency_key(), id, posted.form.booking).await?;
    Ok(redirect_to(&format!("/organizer/performances/{id}/guests?removed=yes")))
}

/// The text is not trimmed, because a leading tab is the empty first cell of a header row.
fn pasted_text(form: &FormValues) -> String {
    form.get_all("guests").into_iter().next().unwrap_or_default()
}

fn build_page(
    organizer: &OrganizerContext,
    id: PerformanceId,
    guests: Vec<ListedGuest>,
    form_state: &FormState,
) -> Result<GuestListPage, Problem> {
    let localizer = &organizer.localizer;
    let details = organizer.load_performance(id)?;
    let hall = organizer.app.selling.seat_map(&details.performance)?;
    let lines = Field::with_kind("textarea", "guests", localizer.t("guests-lines"));
    let lines = lines.with_hint(localizer.t("guests-lines-hint")).with_max_chars(TEXT_CHARS_MAX);
    let reason =
        Field::text("reason", localizer.t("guests-note")).with_hint(localizer.t("comps-reason-hint"));
    let mut fields = vec![lines.required().full_width()];
    fields.extend(place_field(localizer, &hall));
    fields.push(reason.with_max_chars(REASON_CHARS_MAX));
    let here = format!("/organizer/performances/{id}");
    let groups = vec![FieldGroup::new(localizer.t("guests-add"), fields)];
    let form = FormView::new(localizer, format!("{here}/guests"), groups, form_state);
    let when = localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
    Ok(GuestListPage {
        frame: organizer.layout(NavItem::Organize),
        trail: Breadcrumb::performance_trail(localizer, &details, &when),
        heading: localizer.t("guests-title"),
        lead: format!("{}, {}", details.event.facts.title, when.text),
        here,
        problem: form_state.problem_view(),
        success: None,
        tickets: guests.iter().map(|guest| guest.tickets).sum(),
        arrived: guests.iter().map(ListedGuest::arrived).sum(),
        guests,
        is_canceled: !is_still_scheduled(&details),
        can_edit: is_still_scheduled(&details)
            && organizer.is_allowed(Permission::EditOrders, Resource::Performance(id)),
        form: form.with_submit_label(localizer.t("guests-preview")),
        preview: None,
    })
}

/// Returns, by line number, the listed or earlier name that differs from a new guest's only in accents or punctuation.
fn find_similar_names(preview: &GuestPreview, listed: &[ListedGuest]) -> BTreeMap<usize, String> {
    let mut known: BTreeMap<String, &str> =
        listed.iter().map(|guest| (fold(&guest.order.buyer.name), guest.order.buyer.name.as_str())).collect();
    let mut similar = BTreeMap::new();
    for (line, _status) in preview.lines.iter().filter(|(_line, status)| *status == LineStatus::New) {
        let other = *known.entry(fold(&line.name)).or_insert(line.name.as_str());
        if other.to_lowercase() != line.name.to_lowercase() {
            similar.insert(line.number, other.to_owned());
        }
    }
    similar
}

impl PreviewView {
    fn new(localizer: &Localizer, preview: GuestPreview, listed: &[ListedGuest], form: &FormValues) -> Self {
        let similar = find_similar_names(&preview, listed);
        let guests = preview.lines.iter().filter(|(_line, status)| *status == LineStatus::New).count();
        let obstacle = (preview.tickets > preview.available)
            .then(|| localizer.count("guests-too-few-tickets", preview.available.into()));
        let needs_decision = |line: &GuestLine, status: LineStatus| {
            status == LineStatus::LeftOut || (line.doubt.is_some() && status == LineStatus::New)
        };
        let has_doubts = preview.lines.iter().any(|(line, status)| needs_decision(line, *status));
        // Leaving lines out can make the list fit.
        let is_ready = (has_doubts || (guests > 0 && obstacle.is_none()))
            && !preview.lines.iter().any(|(_line, status)| status.is_invalid());
        let rows = preview.lines.into_iter().map(|(line, status)| PreviewRow {
            number: line.number,
            decision: needs_decision(&line, status).then(|| DecisionView::new(form, line.number)),
            similar: similar.get(&line.number).map(|name| localizer.with("guests-similar", "name", name)),
            doubt: line.doubt.map(|doubt| localizer.texts().word("guests-doubt", doubt.name())),
            unread: (!line.unread.is_empty())
                .then(|| localizer.with("guests-unread", "parts", &line.unread.join(" · "))),
            name: line.name,
            email: line.email,
            quantity: line
                .quantity
                .map_or_else(|| "?".to_owned(), |count| localizer.format_number(count.into())),
            status: preview.listed_quantities.get(&line.number).map_or_else(
                || localizer.texts().word("guests-status", status.name()),
                |count| {
                    localizer.with(
                        "guests-listed-with",
                        "tickets",
                        &localizer.count("summary-tickets", *count as u64),
                    )
                },
            ),
            tag: if status == LineStatus::New {
                "good"
            } else if status.is_invalid() {
                "bad"
            } else {
                ""
            },
        });
        let fields =
            [("guests", pasted_text(form)), ("place", form.get("place")), ("reason", form.get("reason"))];
        Self {
            rows: rows.collect(),
            summary: format!(
                "{} · {}",
                localizer.count("guests-new", guests as u64),
                localizer.count("summary-tickets", preview.tickets.into())
            ),
            obstacle,
            has_other_quantities: !preview.listed_quantities.is_empty(),
            has_doubts,
            ignored: (!preview.ignored.is_empty())
                .then(|| localizer.with("guests-ignored", "parts", &preview.ignored.join(" · "))),
            fields: if is_ready { fields.into() } else { Vec::new() },
        }
    }
}
