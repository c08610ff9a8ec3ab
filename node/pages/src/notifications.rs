//! `/account/notifications`: the visitor's notifications and e-mail preferences.

use askama::Template;
use axum::response::Response;
use marquee_http::extract::{Page, cursor_of};
use marquee_http::notifications::{self, Position};
use marquee_http::told::{Told, told};
use marquee_http::{Problem, kinds};
use marquee_state::messages::{MessageId, Topic, Unwanted};
use marquee_texts::Texts;
use serde::Deserialize;

use super::visit::{Frame, Here, Posted, Visit, age_words, go_to};

/// Notifications per page.
const SHOWN: usize = 30;

#[derive(Template)]
#[template(path = "notifications.html")]
struct NotificationsPage {
    frame: Frame,
    saved: bool,
    unread: usize,
    /// Id of the newest notification on the page. Later ones must not be marked as read.
    latest: String,
    items: Vec<Item>,
    next: Option<String>,
    choices: Vec<Choice>,
}

struct Item {
    told: Told,
    age: String,
    is_read: bool,
}

/// A checkbox for one optional e-mail topic.
pub(super) struct Choice {
    pub(super) name: &'static str,
    pub(super) words: String,
    pub(super) is_wanted: bool,
}

/// Returns the checkbox for every topic, with its current state.
pub(super) fn choices(texts: Texts, unwanted: Unwanted) -> Vec<Choice> {
    let choice = |topic: Topic| Choice {
        name: topic.name(),
        words: topic_words(texts, topic),
        is_wanted: !unwanted.has(topic),
    };
    Topic::ALL.into_iter().map(choice).collect()
}

/// Returns the label of an e-mail topic.
pub(super) fn topic_words(texts: Texts, topic: Topic) -> String {
    let key = match topic {
        Topic::Reminders => "letters-reminders",
        Topic::News => "letters-news",
        Topic::Announcements => "letters-announcements",
        Topic::Returns => "letters-returns",
    };
    texts.t(key).into_owned()
}

/// Query flag that is set by the redirect after a save.
#[derive(Debug, Deserialize)]
pub(super) struct Saved {
    pub(super) saved: Option<String>,
}

/// Shows the visitor's notifications.
pub(super) async fn list(
    visit: Visit,
    page: Page,
    marquee_http::extract::Query(Saved { saved }): marquee_http::extract::Query<Saved>,
) -> Result<Response, Problem> {
    let by = *visit.caller.caller().account()?;
    let (app, texts) = (&visit.app, visit.texts());
    let (shown, last) = notifications::page_of(app, by.account, page.position::<Position>()?, SHOWN)?;
    let items = shown.iter().map(|notification| Item {
        told: told(app, texts, &notification.noted),
        age: age_words(
            texts,
            std::time::Duration::from_millis(app.now_ms().saturating_sub(notification.at_ms)),
        ),
        is_read: notification.is_read,
    });
    visit.show(&NotificationsPage {
        frame: visit.frame(Here::Notifications),
        saved: saved.is_some(),
        unread: notifications::unread(app, by.account)?,
        latest: shown.first().map_or_else(String::new, |latest| latest.id.to_string()),
        items: items.collect(),
        next: last.and_then(cursor_of).map(|cursor| format!("/account/notifications?cursor={cursor}")),
        choices: choices(texts, notifications::unwanted(app, &by).await?),
    })
}

/// Form that marks notifications as read.
#[derive(Deserialize)]
pub(super) struct ReadForm {
    up_to: String,
}

/// Marks the displayed notifications as read.
pub(super) async fn read(visit: Visit, posted: Posted<ReadForm>) -> Result<Response, Problem> {
    let by = visit.caller.caller().account()?.account;
    let id: MessageId = posted.form.up_to.parse().map_err(|_no_id| Problem::new(kinds::INVALID))?;
    notifications::read_up_to(&visit.app, by, Some(id)).await?;
    Ok(go_to("/account/notifications"))
}

/// Form with the e-mail preferences. Unchecked topics are absent.
#[derive(Deserialize)]
pub(super) struct ChoicesForm {
    reminders: Option<String>,
    news: Option<String>,
    announcements: Option<String>,
    returns: Option<String>,
}

impl ChoicesForm {
    pub(super) fn unwanted(&self) -> Unwanted {
        let all = [
            (Topic::Reminders, &self.reminders),
            (Topic::News, &self.news),
            (Topic::Announcements, &self.announcements),
            (Topic::Returns, &self.returns),
        ];
        let none = Unwanted::default();
        all.into_iter().fold(none, |unwanted, (topic, ticked)| unwanted.with(topic, ticked.is_none()))
    }
}

/// Saves the e-mail preferences.
pub(super) async fn choose(visit: Visit, posted: Posted<ChoicesForm>) -> Result<Response, Problem> {
    let by = *visit.caller.caller().account()?;
    notifications::want(&visit.app, &by, posted.form.unwanted()).await?;
    Ok(go_to("/account/notifications?saved=yes#letters"))
}
