//! `/organizer/events/{id}/messages`: e-mails to ticket holders, scheduled before or after each performance.

use std::collections::BTreeMap;

use askama::Template;
use axum::response::Response;
use marquee_http::extract::{Id, Query};
use marquee_http::timed_messages::{self, TimedMessageForm, categories_of, clock, word_of};
use marquee_http::{Problem, announcements};
use marquee_ledger::{EventId, PerformanceId};
use marquee_services::timing;
use marquee_state::catalog::entity::Event;
use marquee_state::messages::announcements::TEXT_CHARS_MAX;
use marquee_state::messages::{MessageId, Readers, Timed, TimedMessage};
use marquee_texts::When;
use serde::Deserialize;

use super::super::visit::{Frame, Here, Posted, Visit, go_to, random_text};
use super::form::{Faulty, Fields};
use super::rights::Desk;
use super::shown::Crumb;
use crate::problems::ProblemView;

#[derive(Template)]
#[template(path = "organizer/timed.html")]
struct TimedPage {
    frame: Frame,
    trail: Vec<Crumb>,
    lead: String,
    here: String,
    problem: Option<ProblemView>,
    is_saved: bool,
    chars_max: usize,
    form: FormView,
    written: Vec<Written>,
}

/// The current values of the form.
struct FormView {
    /// Id of the message being edited. Empty for a new one.
    id: String,
    /// Idempotency key, so that repeated clicks create only one message.
    request: String,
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
struct Written {
    id: String,
    text: String,
    /// Labels for its schedule, its audience, and the performance it is limited to.
    facts: Vec<String>,
    /// The next send time.
    next: Option<When>,
    /// Current number of recipients for the next send. `None` if the home node does not respond.
    reach: Option<usize>,
    dates: u32,
    recipients: u32,
}

/// Query parameters of the page.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Asked {
    /// Id of the message to edit.
    change: String,
    /// Id of the performance that a new message can be limited to.
    performance: String,
    saved: Option<String>,
}

/// Lists the scheduled messages and shows the form.
pub(super) async fn list(
    visit: Visit,
    Id(id): Id<EventId>,
    Query(asked): Query<Asked>,
) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    announcements::sends(&desk.visit.app)?;
    let event = desk.event(id)?;
    let (app, by) = (&desk.visit.app, desk.visit.caller.caller().account()?);
    let fields = if asked.change.is_empty() {
        // If the account no longer exists, the organizer has to enter a reply-to e-mail address.
        let reply_to = app.accounts().read(by, by.account).map(|account| account.email.to_string());
        Fields::of([
            ("reply_to", reply_to.unwrap_or_default()),
            ("days", "1".to_owned()),
            ("time", "10:00".to_owned()),
            ("date", asked.performance.clone()),
            ("performance", asked.performance),
        ])
    } else {
        filled(&timed_messages::one(app, by, id, &asked.change)?)
    };
    let page = page(&desk, &event, &fields).await?;
    desk.visit.show(&TimedPage { is_saved: asked.saved.is_some(), ..page })
}

/// Converts a message to field values.
fn filled(message: &TimedMessage) -> Fields {
    let Timed { performance, days, minute, readers, categories, text, reply_to, .. } = &message.timed;
    let date = performance.map_or_else(String::new, |performance| performance.to_string());
    let mut fields = Fields::of([
        ("id", MessageId(message.id).to_string()),
        ("text", text.clone()),
        ("reply_to", reply_to.to_string()),
        ("days", days.unsigned_abs().to_string()),
        ("side", if *days > 0 { "after" } else { "before" }.to_owned()),
        ("time", clock(*minute)),
        ("readers", word_of(*readers).to_owned()),
        ("date", date.clone()),
        ("performance", date),
    ]);
    categories.iter().for_each(|key| fields.push("category", key.clone()));
    fields
}

/// Saves or deletes a message.
pub(super) async fn save(
    visit: Visit,
    Id(id): Id<EventId>,
    posted: Posted<Fields>,
) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let event = desk.event(id)?;
    let secret = posted.token().0;
    match saved(&desk, id, &posted.form, secret).await {
        Ok(()) => Ok(go_to(&format!("/organizer/events/{id}/messages?saved=yes"))),
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let view = Some(ProblemView::new(&problem));
            let page = TimedPage { problem: view, ..page(&desk, &event, &posted.form).await? };
            desk.visit.show_refused(problem.status(), &page)
        }
    }
}

async fn saved(desk: &Desk, event: EventId, fields: &Fields, secret: u128) -> Result<(), Problem> {
    let (app, by) = (&desk.visit.app, desk.visit.caller.caller().account()?);
    let known = fields.some("id").map(|id| timed_messages::one(app, by, event, &id)).transpose()?;
    if let Some(message) = known.as_ref().filter(|_known| fields.get("step") == "delete") {
        return timed_messages::remove(app, by, message).await;
    }
    let mut faulty = Faulty::default();
    let days = fields.number::<i16>("days", &mut faulty).filter(|days| *days >= 0);
    let days = days.ok_or_else(|| Problem::invalid("/days", "must be a number of days"))?;
    let form = TimedMessageForm {
        text: fields.get("text"),
        reply_to: fields.some("reply_to"),
        days: if fields.get("side") == "after" { days } else { -days },
        time: fields.get("time"),
        readers: fields.some("readers"),
        categories: fields.all("category"),
        performance_id: fields.some("date"),
    };
    let timed = timed_messages::timed(app, by, event, &form)?;
    timed_messages::put(app, by, known.map_or(secret, |known| known.id), timed).await
}

async fn page(desk: &Desk, event: &Event, fields: &Fields) -> Result<TimedPage, Problem> {
    let (app, by, say) = (&desk.visit.app, desk.visit.caller.caller().account()?, &desk.say);
    let messages = timed_messages::written(app, by, event.id)?;
    let written = written(desk, event, &messages).await;
    let catalog = app.replica.catalog_copy().read();
    let chosen = fields.all("category");
    let categories = categories_of(&catalog, event.id).into_iter().map(|category| {
        let is_meant = chosen.contains(&category.key);
        (category.key, category.name, is_meant)
    });
    let performance = fields.get("performance").parse::<PerformanceId>().ok();
    let date =
        performance.and_then(|id| catalog.performance_or_draft(id)).filter(|date| date.event == event.id);
    let date = date.map(|date| {
        let when = say.when(date.schedule.starts_at_ms, &catalog.zone(date.venue)).text;
        (date.id.to_string(), when, !fields.get("date").is_empty())
    });
    let here = format!("/organizer/events/{}", event.id);
    Ok(TimedPage {
        frame: desk.visit.frame(Here::Organize),
        trail: vec![Crumb::desk(say), Crumb::new(here.clone(), event.facts.title.clone())],
        lead: event.facts.title.clone(),
        here,
        problem: None,
        is_saved: false,
        chars_max: TEXT_CHARS_MAX,
        form: FormView {
            id: fields.get("id"),
            request: random_text(),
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
async fn written(desk: &Desk, event: &Event, messages: &[TimedMessage]) -> Vec<Written> {
    let (app, say) = (&desk.visit.app, &desk.say);
    let (mut shown, mut by_date) = (Vec::new(), BTreeMap::<PerformanceId, Vec<usize>>::new());
    {
        let catalog = app.replica.catalog_copy().read();
        let names = categories_of(&catalog, event.id);
        for (nth, message) in messages.iter().enumerate() {
            let timed = &message.timed;
            let next = timing::next(&catalog, message, say.now_ms());
            let zone_of = |id| catalog.performance_or_draft(id).map(|date| catalog.zone(date.venue));
            let next_when = next.and_then(|(date, at_ms)| Some(say.when(at_ms, &zone_of(date)?)));
            let days = u64::from(timed.days.unsigned_abs());
            let day = match timed.days {
                0 => say.t("org-timed-same-day"),
                1.. => say.count("org-timed-days-after", days),
                _ => say.count("org-timed-days-before", days),
            };
            let readers = match timed.readers {
                Readers::Holders => say.t("org-timed-holders"),
                Readers::Buyers => say.t("org-timed-buyers"),
            };
            let name = |key: &String| {
                names
                    .iter()
                    .find(|known| known.key == *key)
                    .map_or_else(|| key.clone(), |known| known.name.clone())
            };
            let categories = timed.categories.iter().map(name).collect::<Vec<_>>().join(", ");
            let only = timed.performance.and_then(|id| catalog.performance_or_draft(id));
            let only = only.map(|date| say.when(date.schedule.starts_at_ms, &catalog.zone(date.venue)).text);
            let facts =
                [Some(format!("{day}, {}", clock(timed.minute))), only, Some(readers), Some(categories)];
            if let Some((date, _at_ms)) = next {
                by_date.entry(date).or_default().push(nth);
            }
            shown.push(Written {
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
        let meant: Vec<&Timed> = places.iter().map(|nth| &messages[*nth].timed).collect();
        // On failure, show the page without the counts.
        if let Ok(reach) = timing::reach(&app.replica, date, &meant).await {
            places.into_iter().zip(reach).for_each(|(nth, people)| shown[nth].reach = Some(people));
        }
    }
    shown
}
