//! `/organizer/performances/{id}/waiting-room`: schedule, watch, pause and remove a waiting room.

use askama::Template;
use axum::response::Response;
use marquee_cluster::waiting_room::publish_status;
use marquee_cluster::waiting_room::queue::{RoomMode, RoomStatus};
use marquee_http::extract::Id;
use marquee_http::waiting_room::passes::room_state;
use marquee_ledger::PerformanceId;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::waiting_room::{ADMISSIONS_PER_MINUTE_RANGE, MESSAGE_CHARS_MAX};
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::PerformanceDetails;
use marquee_services::waiting_room::settings::{
    WaitingRoomForm, WaitingRoomPatch, close_room, control_room, schedule_room,
};
use marquee_texts::Texts;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldOption, FormValues};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::forms::validation_messages::translate_error;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageContext, PageLayout, PostedForm, redirect_to};
use crate::waiting_room::queue::STATE_MESSAGES;

/// The number of earlier and of later performances that the form offers for sharing the room.
const NEIGHBORS_MAX: usize = 50;

#[derive(Template)]
#[template(path = "waiting_room/staff/waiting_room.html")]
struct RoomPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    id: String,
    lead: String,
    problem: Option<ProblemView>,
    room: Option<LiveRoom>,
    rate: String,
    rate_max: u32,
    require_account: bool,
    message: String,
    message_max: usize,
    original_settings: String,
    original_message: String,
    others: Vec<OtherPerformance>,
}

struct LiveRoom {
    state: String,
    is_paused: bool,
    waiting: String,
    per_minute: String,
    available: String,
    held: String,
}

struct OtherPerformance {
    id: String,
    label: String,
    is_shared: bool,
}

/// Shows the room, or the form that schedules one.
pub(crate) async fn show_room(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
) -> Result<Response, Problem> {
    organizer.render(&build_page(&organizer, id)?)
}

/// Applies the form that its `action` field names.
pub(crate) async fn change_room(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let localizer = &organizer.localizer;
    let details = organizer.load_performance(id)?;
    let status = scheduled_status(&organizer, id)?;
    let current = match posted.form.get("action").as_str() {
        "save" => stored_settings(&organizer, id, status.as_ref()),
        _other => stored_message(status.as_ref()),
    };
    let form = FormState::from_submission(&posted).merged_with(&current);
    let mut result = form.check_conflicts(localizer, || {
        let others = other_performances(&organizer, &details, status.as_ref());
        let options = others.into_iter().map(|other| FieldOption::new(other.id, other.label)).collect();
        vec![
            Field::text("message", localizer.t("org-room-message")),
            Field::text("rate", localizer.t("org-room-rate")),
            Field { options, ..Field::with_kind("checks", "performance", localizer.t("org-room-shared")) },
        ]
    });
    if result.is_ok() {
        result = apply_form(&organizer.page_context, id, &form.fields).await;
    }
    match result {
        Ok(()) => Ok(redirect_to(&format!("/organizer/performances/{id}/waiting-room"))),
        Err(problem) => organizer.reject(problem, |problem| {
            let mut page = build_page(&organizer, id)?;
            page.problem = Some(translate_problem(organizer.texts(), &problem));
            page.restore_input(&form.fields);
            Ok(page)
        }),
    }
}

fn scheduled_status(organizer: &OrganizerContext, id: PerformanceId) -> Result<Option<RoomStatus>, Problem> {
    Ok(publish_status(&organizer.app.replica, id)?.filter(|status| status.mode == RoomMode::Scheduled))
}

/// Returns the room's settings, or the defaults of a new room.
fn stored_settings(
    organizer: &OrganizerContext,
    id: PerformanceId,
    status: Option<&RoomStatus>,
) -> FormValues {
    let rate = status.and_then(|status| status.settings.admissions_per_minute);
    let mut values =
        FormValues::from_pairs([("rate", rate.map(|rate| rate.to_string()).unwrap_or_default())]);
    // Without a mail server, nobody can confirm an e-mail address.
    let can_confirm = organizer.app.settings().cluster.mail.is_enabled();
    let requires_account = status.map_or(can_confirm, |status| status.settings.require_account);
    values.push_checkbox("require_account", "yes", requires_account);
    for other in status.iter().flat_map(|status| &status.performances).filter(|other| **other != id) {
        values.push("performance", other.to_string());
    }
    values
}

fn stored_message(status: Option<&RoomStatus>) -> FormValues {
    FormValues::from_pairs(status.map(|status| ("message", status.message.clone())))
}

/// Explains a rejected form in the organizer's language. A field error starts with the label of its field.
fn translate_problem(texts: Texts, problem: &Problem) -> ProblemView {
    if problem.code() == kinds::ALREADY_EXISTS.code {
        return ProblemView::with_words(problem, texts.t("org-room-taken").into_owned());
    }
    let Some(error) = problem.errors().first() else { return ProblemView::new(problem) };
    let label = match error.pointer.as_str() {
        "/admissions_per_minute" => texts.t("org-room-rate"),
        "/message" => texts.t("org-room-message"),
        _performances => texts.t("org-room-shared"),
    };
    ProblemView::with_words(problem, format!("{label}: {}", translate_error(texts, &error.detail)))
}

async fn apply_form(
    page_context: &PageContext,
    id: PerformanceId,
    fields: &FormValues,
) -> Result<(), Problem> {
    let context = page_context.context();
    let (paused, message) = match fields.get("action").as_str() {
        "save" => return schedule_room(&context, id, parse_settings(fields)?).await.map(drop),
        "remove" => return close_room(&context, id, None).await,
        "pause" => (Some(true), None),
        "resume" => (Some(false), None),
        "message" => (None, fields.contains("message").then(|| fields.get("message"))),
        _unknown => return Err(Problem::new(kinds::INVALID_BODY)),
    };
    control_room(&context, id, WaitingRoomPatch { paused, message }).await.map(drop)
}

fn parse_settings(fields: &FormValues) -> Result<WaitingRoomForm, Problem> {
    let rate = fields.get_non_empty("rate").map(|rate| rate.parse::<u32>()).transpose();
    let others: Result<Vec<PerformanceId>, _> =
        fields.get_all("performance").iter().map(|id| id.parse()).collect();
    Ok(WaitingRoomForm {
        admissions_per_minute: rate
            .map_err(|_invalid| Problem::invalid("/admissions_per_minute", "must be a whole number"))?,
        require_account: Some(fields.contains("require_account")),
        performance_ids: Some(others.map_err(|_invalid| Problem::not_found("performance"))?),
    })
}

impl RoomPage {
    /// Returns whether the list may have reached its limit. This performance takes one of the places.
    const fn may_omit_performances(&self) -> bool {
        self.others.len() + 1 >= NEIGHBORS_MAX
    }

    /// Shows the values of a rejected form again.
    fn restore_input(&mut self, fields: &FormValues) {
        if fields.contains("message") {
            self.message = fields.get("message");
        }
        if fields.contains("rate") {
            self.rate = fields.get("rate");
            self.require_account = fields.contains("require_account");
            let shared = fields.get_all("performance");
            for other in &mut self.others {
                other.is_shared = shared.contains(&other.id);
            }
        }
    }
}

fn build_page(organizer: &OrganizerContext, id: PerformanceId) -> Result<RoomPage, Problem> {
    let localizer = &organizer.localizer;
    let details = organizer.load_performance(id)?;
    let status = scheduled_status(organizer, id)?;
    let status = status.as_ref();
    let schedule = details.performance.schedule;
    let opens_at_ms = status.map_or(schedule.on_sale_from_ms, |status| status.sale.opens_at_ms);
    let when = localizer.format_time(schedule.starts_at_ms, &details.zone);
    let settings = stored_settings(organizer, id, status);
    Ok(RoomPage {
        frame: organizer.layout(NavItem::Organize),
        trail: Breadcrumb::performance_trail(localizer, &details, &when),
        id: id.to_string(),
        lead: localizer.with("sale-begins", "when", &localizer.format_time(opens_at_ms, &details.zone).text),
        problem: None,
        room: status.map(|status| LiveRoom::new(organizer, status)),
        rate: settings.get("rate"),
        rate_max: *ADMISSIONS_PER_MINUTE_RANGE.end(),
        require_account: settings.contains("require_account"),
        message: status.map_or_else(String::new, |status| status.message.clone()),
        message_max: MESSAGE_CHARS_MAX,
        original_settings: settings.original(),
        original_message: stored_message(status).original(),
        others: other_performances(organizer, &details, status),
    })
}

impl LiveRoom {
    fn new(organizer: &OrganizerContext, status: &RoomStatus) -> Self {
        let localizer = &organizer.localizer;
        let state = room_state(status, localizer.now_ms());
        let message = STATE_MESSAGES.into_iter().find(|(name, _key)| *name == state);
        Self {
            state: message.map_or_else(String::new, |(_name, key)| localizer.t(key)),
            is_paused: status.is_paused,
            waiting: localizer.format_number(status.waiting),
            per_minute: localizer.format_number(status.per_minute.into()),
            available: localizer.format_number(status.sale.free_seats),
            held: localizer.format_number(status.sale.held_seats),
        }
    }
}

/// Lists the room's other performances, and then the event's upcoming ones at the same venue that are closest to this one.
fn other_performances(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
    status: Option<&RoomStatus>,
) -> Vec<OtherPerformance> {
    let app = &organizer.app;
    let own = &details.performance;
    let shared = status.map_or_else(Vec::new, |status| status.performances.clone());
    let mut ids = shared.clone();
    {
        let catalog = app.replica.catalog_cache().read();
        let now_ms = organizer.localizer.now_ms();
        let own_ms = own.schedule.starts_at_ms.max(now_ms);
        let candidates = |starts_ms| {
            catalog
                .run_schedule(own.event, own.venue, starts_ms)
                .filter(|other| other.status == PerformanceStatus::Scheduled && !shared.contains(&other.id))
                .map(|other| other.id)
        };
        let earlier: Vec<_> = candidates(now_ms..own_ms).rev().take(NEIGHBORS_MAX).collect();
        ids.extend(earlier.into_iter().rev().chain(candidates(own_ms..u64::MAX).take(NEIGHBORS_MAX)));
    }
    let describe = |id: PerformanceId| {
        let other = app.selling.performance_details_or_draft(id)?;
        let when = organizer.localizer.format_time(other.performance.schedule.starts_at_ms, &other.zone);
        let label = format!("{}, {}", other.event.facts.title, when.text);
        Some(OtherPerformance { id: id.to_string(), label, is_shared: shared.contains(&id) })
    };
    ids.into_iter().filter(|id| *id != own.id).filter_map(describe).collect()
}
