//! `/account/notifications`: the visitor's notifications and e-mail preferences.

use askama::Template;
use axum::response::Response;
use marquee_http::extract::{Pagination, encode_cursor};
use marquee_services::messaging::inbox::{self, NotificationCursor};
use marquee_services::messaging::preferences;
use marquee_services::messaging::seller_opt_outs::load_seller_opt_outs;
use marquee_services::problem::{Problem, kinds};
use marquee_state::messages::{MessageId, OptOuts, Topic};
use marquee_texts::Texts;
use marquee_views::messaging::notification_text::{RenderedNotification, render_notification};
use serde::Deserialize;

use crate::back_office::forms::form::FormValues;
use crate::back_office::forms::form_state::FormState;
use crate::site::page_context::{NavItem, PageContext, PageLayout, PostedForm, format_age, redirect_to};

/// Notifications per page.
const PAGE_SIZE: usize = 30;

#[derive(Template)]
#[template(path = "messaging/notifications.html")]
struct NotificationsPage {
    frame: PageLayout,
    saved: bool,
    unread: usize,
    /// Id of the newest notification on the page. Later ones must not be marked as read.
    latest: String,
    items: Vec<NotificationItem>,
    next: Option<String>,
    choices: Vec<TopicCheckbox>,
    original: String,
    stopped_sellers: Vec<StoppedSeller>,
}

/// A seller whose optional e-mails the visitor has stopped.
struct StoppedSeller {
    name: String,
    /// The page that changes the opt-out.
    path: String,
}

struct NotificationItem {
    rendered: RenderedNotification,
    age: String,
    is_read: bool,
}

/// A checkbox for one optional e-mail topic.
pub(crate) struct TopicCheckbox {
    pub(crate) name: &'static str,
    pub(crate) words: String,
    pub(crate) is_wanted: bool,
}

/// Returns the checkbox for every topic, with its current state.
pub(crate) fn topic_checkboxes(texts: Texts, unwanted: OptOuts) -> Vec<TopicCheckbox> {
    let choice = |topic: Topic| TopicCheckbox {
        name: topic.name(),
        words: topic_label(texts, topic),
        is_wanted: !unwanted.has(topic),
    };
    Topic::ALL.into_iter().map(choice).collect()
}

/// Returns the label of an e-mail topic.
pub(crate) fn topic_label(texts: Texts, topic: Topic) -> String {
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
pub(crate) struct SavedFlagQuery {
    pub(crate) saved: Option<String>,
}

/// Shows the visitor's notifications.
pub(crate) async fn list_notifications(
    page_context: PageContext,
    page: Pagination,
    marquee_http::extract::Query(SavedFlagQuery { saved }): marquee_http::extract::Query<SavedFlagQuery>,
) -> Result<Response, Problem> {
    let by = *page_context.caller.caller().account()?;
    let app = &page_context.app;
    let texts = page_context.texts();
    let opt_outs = load_seller_opt_outs(&page_context.context()).await?;
    let unwanted = preferences::load_email_opt_outs(&page_context.context()).await?;
    let stopped_sellers: Vec<StoppedSeller> = opt_outs
        .into_iter()
        .map(|opt_out| StoppedSeller {
            path: format!("/letters/{}~{}", opt_out.link.token(&app.request_secret), opt_out.seller),
            name: opt_out.name,
        })
        .collect();
    let (shown, last) =
        inbox::load_page(app, by.account, page.decode_cursor::<NotificationCursor>()?, PAGE_SIZE)?;
    let items = shown.iter().map(|notification| NotificationItem {
        rendered: render_notification(app, texts, &notification.noted),
        age: format_age(
            texts,
            std::time::Duration::from_millis(app.now_ms().saturating_sub(notification.at_ms)),
        ),
        is_read: notification.is_read,
    });
    page_context.render(&NotificationsPage {
        frame: page_context.layout(NavItem::Notifications),
        saved: saved.is_some(),
        unread: inbox::unread_count(app, by.account)?,
        latest: shown.first().map_or_else(String::new, |latest| latest.id.to_string()),
        items: items.collect(),
        next: last.and_then(encode_cursor).map(|cursor| format!("/account/notifications?cursor={cursor}")),
        choices: topic_checkboxes(texts, unwanted),
        original: topic_values(unwanted).original(),
        stopped_sellers,
    })
}

/// Form that marks notifications as read.
#[derive(Deserialize)]
pub(crate) struct MarkReadForm {
    up_to: String,
}

/// Marks the displayed notifications as read.
pub(crate) async fn mark_read(
    page_context: PageContext,
    posted: PostedForm<MarkReadForm>,
) -> Result<Response, Problem> {
    let id: MessageId = posted.form.up_to.parse().map_err(|_no_id| Problem::new(kinds::INVALID))?;
    inbox::mark_read_up_to(&page_context.context(), Some(id)).await?;
    Ok(redirect_to("/account/notifications"))
}

/// Returns the values of the form with the e-mail preferences.
pub(crate) fn topic_values(unwanted: OptOuts) -> FormValues {
    let wanted = Topic::ALL.into_iter().filter(|topic| !unwanted.has(*topic));
    FormValues::from_pairs(wanted.map(|topic| (topic.name(), "on")))
}

/// Applies the changes in the submitted e-mail preferences to the `current` opt-outs.
pub(crate) fn read_opt_outs(submitted: FormValues, current: OptOuts) -> OptOuts {
    let fields = FormState::from_fields(submitted).merged_with(&topic_values(current)).fields;
    let none = OptOuts::default();
    Topic::ALL.into_iter().fold(none, |unwanted, topic| unwanted.with(topic, !fields.contains(topic.name())))
}

/// Saves the e-mail preferences.
pub(crate) async fn save_email_preferences(
    page_context: PageContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = page_context.context();
    let current = preferences::load_email_opt_outs(&context).await?;
    preferences::save_email_opt_outs(&context, read_opt_outs(posted.form, current)).await?;
    Ok(redirect_to("/account/notifications?saved=yes#letters"))
}
