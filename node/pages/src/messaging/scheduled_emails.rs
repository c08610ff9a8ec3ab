//! `/organizer/events/{id}/messages`: e-mails to ticket holders, scheduled before or after each performance.

use std::collections::BTreeMap;

use askama::Template;
use axum::response::Response;
use marquee_http::extract::{Id, Query};
use marquee_ledger::{EventId, PerformanceId};
use marquee_services::messaging::organizer_messages::{self, ScheduledMessageForm, event_price_categories};
use marquee_services::messaging::scheduled::{count_recipients, next_send};
use marquee_services::problem::Problem;
use marquee_state::catalog::entity::Event;
use marquee_state::messages::announcements::TEXT_CHARS_MAX;
use marquee_state::messages::{MessageAudience, MessageId, ScheduledMessage, ScheduledMessageSpec};
use marquee_texts::FormattedTime;
use marquee_views::messaging::bodies::{audience_name, format_time_of_day};
use serde::Deserialize;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::edits::ORIGINAL;
use crate::back_office::forms::form::{Field, FieldErrors, FieldOption, FormValues};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, random_token, redirect_to};

#[derive(Template)]
#[template(path = "messaging/staff/timed.html")]
struct ScheduledEmailsPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    lead: String,
    here: String,
    problem: Option<ProblemView>,
    is_saved: bool,
    chars_max: usize,
    form: ScheduledEmailFormView,
    written: Vec<ScheduledEmailRow>,
}

/// The current values of the form.
struct ScheduledEmailFormView {
    /// Id of the message being edited. Empty for a new one.
    id: String,
    /// Idempotency key, so that repeated clicks create only one message.
    request: String,
    original: String,
    text: String,
    reply_to: String,
    days: String,
    is_after: bool,
    time: String,
    is_for_buyers: bool,
    /// Key, name and selection state of each price category.
    categories: Vec<(String, String, bool)>,
    /// The option to send the message for one performance only: its id, its start time, and whether the
    /// option is selected.
    date: Option<(String, String, bool)>,
}

/// An existing scheduled message.
struct ScheduledEmailRow {
    id: String,
    text: String,
    /// Labels for its schedule, its audience, and the performance it is limited to.
    facts: Vec<String>,
    /// The next send time.
    next: Option<FormattedTime>,
    /// Current number of recipients for the next send. `None` if the home node does not respond.
    reach: Option<usize>,
    dates: u32,
    recipients: u32,
}

/// Query parameters of the page.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct ScheduledEmailsQuery {
    /// Id of the message to edit.
    change: String,
    /// Id of the performance that a new message can be limited to.
    performance: String,
    saved: Option<String>,
}

/// Lists the scheduled messages and shows the form.
pub(crate) async fn list_scheduled_emails(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
    Query(query): Query<ScheduledEmailsQuery>,
) -> Result<Response, Problem> {
    organizer_messages::require_email_enabled(&organizer.app)?;
    let event = organizer.load_event(id)?;
    let context = organizer.context();
    let fields = if query.change.is_empty() {
        // If the account no longer exists, the organizer has to enter a reply-to e-mail address.
        let reply_to = organizer_messages::default_reply_to(&context, id).map(|email| email.to_string());
        FormValues::from_pairs([
            ("reply_to", reply_to.unwrap_or_default()),
            ("days", "1".to_owned()),
            ("time", "10:00".to_owned()),
            ("date", query.performance.clone()),
            ("performance", query.performance),
        ])
    } else {
        let message = organizer_messages::find_message(&context, id, &query.change)?;
        FormState::for_edit(message_to_fields(&message)).fields
    };
    let page = build_page(&organizer, &event, &fields).await?;
    organizer.render(&ScheduledEmailsPage { is_saved: query.saved.is_some(), ..page })
}

/// Converts a message to field values.
fn message_to_fields(message: &ScheduledMessage) -> FormValues {
    let ScheduledMessageSpec { performance, days, minute, readers, categories, text, reply_to, .. } =
        &message.timed;
    let date = performance.map_or_else(String::new, |performance| performance.to_string());
    let mut fields = FormValues::from_pairs([
        ("id", MessageId(message.id).to_string()),
        ("text", text.clone()),
        ("reply_to", reply_to.to_string()),
        ("days", days.unsigned_abs().to_string()),
        ("side", if *days > 0 { "after" } else { "before" }.to_owned()),
        ("time", format_time_of_day(*minute)),
        ("readers", audience_name(*readers).to_owned()),
        ("date", date.clone()),
        ("performance", date),
    ]);
    categories.iter().for_each(|key| fields.push("category", key.clone()));
    fields
}

/// Saves or deletes a message.
pub(crate) async fn submit_scheduled_email(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let event = organizer.load_event(id)?;
    let secret = posted.derive_token().0;
    let mut form = FormState::from_submission(&posted);
    if let Ok(message) = organizer_messages::find_message(&organizer.context(), id, &posted.form.get("id")) {
        form = form.merged_with(&message_to_fields(&message));
    }
    let mut result = form.check_conflicts(&organizer.localizer, || labeled_fields(&organizer, id));
    if result.is_ok() {
        result = save_or_delete(&organizer, id, &form.fields, secret).await;
    }
    match result {
        Ok(()) => Ok(redirect_to(&format!("/organizer/events/{id}/messages?saved=yes"))),
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let view = Some(ProblemView::new(&problem));
            let page =
                ScheduledEmailsPage { problem: view, ..build_page(&organizer, &event, &form.fields).await? };
            organizer.render_with_status(problem.status(), &page)
        }
    }
}

/// Returns the fields that can conflict. The others have only two values.
fn labeled_fields(organizer: &OrganizerContext, event: EventId) -> Vec<Field> {
    let localizer = &organizer.localizer;
    let categories = event_price_categories(&organizer.app.replica.catalog_cache().read(), event);
    let options =
        categories.into_iter().map(|category| FieldOption::new(category.key, category.name)).collect();
    vec![
        Field::text("text", localizer.t("org-announcement-text")),
        Field::text("reply_to", localizer.t("org-announcement-reply")),
        Field::text("days", localizer.t("org-timed-days")),
        Field::text("time", localizer.t("org-timed-time")),
        Field { options, ..Field::with_kind("checks", "category", localizer.t("org-timed-categories")) },
    ]
}

async fn save_or_delete(
    organizer: &OrganizerContext,
    event: EventId,
    fields: &FormValues,
    secret: u128,
) -> Result<(), Problem> {
    let context = organizer.context();
    let id = match fields.get_non_empty("id") {
        Some(id) if fields.get("step") == "delete" => {
            return organizer_messages::delete_message(&context, event, &id).await;
        }
        Some(id) => organizer_messages::find_message(&context, event, &id)?.id,
        None => secret,
    };
    let mut errors = FieldErrors::default();
    let days = fields.parse_number::<i16>("days", &mut errors).filter(|days| *days >= 0);
    let days = days.ok_or_else(|| Problem::invalid("/days", "must be a number of days"))?;
    let form = ScheduledMessageForm {
        text: fields.get("text"),
        reply_to: fields.get_non_empty("reply_to"),
        days: if fields.get("side") == "after" { days } else { -days },
        time: fields.get("time"),
        readers: fields.get_non_empty("readers"),
        categories: fields.get_all("category"),
        performance_id: fields.get_non_empty("date"),
    };
    organizer_messages::schedule_message(&context, event, id, &form).await.map(drop)
}

async fn build_page(
    organizer: &OrganizerContext,
    event: &Event,
    fields: &FormValues,
) -> Result<ScheduledEmailsPage, Problem> {
    let app = &organizer.app;
    let localizer = &organizer.localizer;
    let messages = organizer_messages::list_messages(&organizer.context(), event.id)?;
    let written = build_rows(organizer, event, &messages).await;
    let catalog = app.replica.catalog_cache().read();
    let chosen = fields.get_all("category");
    let categories = event_price_categories(&catalog, event.id).into_iter().map(|category| {
        let is_meant = chosen.contains(&category.key);
        (category.key, category.name, is_meant)
    });
    let performance = fields.get("performance").parse::<PerformanceId>().ok();
    let date =
        performance.and_then(|id| catalog.performance_or_draft(id)).filter(|date| date.event == event.id);
    let date = date.map(|date| {
        let when = localizer.format_time(date.schedule.starts_at_ms, &catalog.time_zone(date.venue)).text;
        (date.id.to_string(), when, !fields.get("date").is_empty())
    });
    let here = format!("/organizer/events/{}", event.id);
    Ok(ScheduledEmailsPage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![
            Breadcrumb::dashboard(localizer),
            Breadcrumb::new(here.clone(), event.facts.title.clone()),
        ],
        lead: event.facts.title.clone(),
        here,
        problem: None,
        is_saved: false,
        chars_max: TEXT_CHARS_MAX,
        form: ScheduledEmailFormView {
            id: fields.get("id"),
            request: random_token(),
            original: fields.get(ORIGINAL),
            text: fields.get("text"),
            reply_to: fields.get("reply_to"),
            days: fields.get("days"),
            is_after: fields.get("side") == "after",
            time: fields.get("time"),
            is_for_buyers: fields.get("readers") == "buyers",
            categories: categories.collect(),
            date,
        },
        written,
    })
}

/// Builds the list of messages with their next send times and recipient counts.
async fn build_rows(
    organizer: &OrganizerContext,
    event: &Event,
    messages: &[ScheduledMessage],
) -> Vec<ScheduledEmailRow> {
    let app = &organizer.app;
    let localizer = &organizer.localizer;
    let mut shown = Vec::new();
    let mut by_date = BTreeMap::<PerformanceId, Vec<usize>>::new();
    {
        let catalog = app.replica.catalog_cache().read();
        let names = event_price_categories(&catalog, event.id);
        for (nth, message) in messages.iter().enumerate() {
            let timed = &message.timed;
            let next = next_send(&catalog, message, localizer.now_ms());
            let zone_of = |id| catalog.performance_or_draft(id).map(|date| catalog.time_zone(date.venue));
            let next_when =
                next.and_then(|(date, at_ms)| Some(localizer.format_time(at_ms, &zone_of(date)?)));
            let days = u64::from(timed.days.unsigned_abs());
            let day = match timed.days {
                0 => localizer.t("org-timed-same-day"),
                1.. => localizer.count("org-timed-days-after", days),
                _ => localizer.count("org-timed-days-before", days),
            };
            let readers = match timed.readers {
                MessageAudience::Holders => localizer.t("org-timed-holders"),
                MessageAudience::Buyers => localizer.t("org-timed-buyers"),
            };
            let name = |key: &String| {
                names
                    .iter()
                    .find(|known| known.key == *key)
                    .map_or_else(|| key.clone(), |known| known.name.clone())
            };
            let categories = timed.categories.iter().map(name).collect::<Vec<_>>().join(", ");
            let only = timed.performance.and_then(|id| catalog.performance_or_draft(id));
            let only = only.map(|date| {
                localizer.format_time(date.schedule.starts_at_ms, &catalog.time_zone(date.venue)).text
            });
            let facts = [
                Some(format!("{day}, {}", format_time_of_day(timed.minute))),
                only,
                Some(readers),
                Some(categories),
            ];
            if let Some((date, _at_ms)) = next {
                by_date.entry(date).or_default().push(nth);
            }
            shown.push(ScheduledEmailRow {
                id: MessageId(message.id).to_string(),
                text: timed.text.clone(),
                facts: facts.into_iter().flatten().filter(|fact| !fact.is_empty()).collect(),
                next: next_when,
                reach: None,
                dates: message.dates,
                recipients: message.recipients,
            });
        }
    }
    for (date, places) in by_date {
        let meant: Vec<&ScheduledMessageSpec> = places.iter().map(|nth| &messages[*nth].timed).collect();
        // On failure, show the page without the counts.
        if let Ok(reach) = count_recipients(&app.replica, date, &meant).await {
            places.into_iter().zip(reach).for_each(|(nth, people)| shown[nth].reach = Some(people));
        }
    }
    shown
}
