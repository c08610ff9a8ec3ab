//! Writing announcements and scheduled messages to ticket holders. Call these on the organization's group.

use std::collections::BTreeSet;

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_formats::datetime;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::plural::counted;
use marquee_ledger::{AccountId, EventId, OrganizationId, PerformanceId};
use marquee_state::accounts::{Claims, EmailAddress};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::PriceCategory;
use marquee_state::messages::announcements::TEXT_CHARS_MAX;
use marquee_state::messages::scheduled::{DAY_OFFSET_RANGE, PRICE_CATEGORIES_MAX};
use marquee_state::messages::{
    Announcement, AnnouncementContent, MessageAudience, MessageId, Refusal, ScheduledMessage,
    ScheduledMessageSpec,
};
use marquee_state::organizations::{Capability, Permission, Resource};
use marquee_state::sanitize::normalize_text;
use serde::Deserialize;
use utoipa::ToSchema;

use crate::accounts::use_cases::own_account;
use crate::context::access;
use crate::messaging::{announcements, scheduled};
use crate::{NodeServices, Problem, RequestContext, kinds};

/// An announcement to send to ticket holders.
#[derive(Debug, Clone, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = AnnouncementForm)]
pub struct AnnouncementForm {
    /// Plain text.
    #[schema(example = "Doors open at 18:30.")]
    pub text: String,
    /// Reply-to e-mail address. Defaults to your account's.
    pub reply_to: Option<String>,
    /// Whether to send it to the ticket holders of all upcoming performances of the event.
    #[serde(default)]
    pub all_dates: bool,
}

/// A message to ticket holders and its schedule.
#[derive(Debug, Clone, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = TimedMessageForm)]
pub struct ScheduledMessageForm {
    /// Plain text.
    #[schema(example = "Doors open at 18:30.")]
    pub text: String,
    /// Reply-to e-mail address. Defaults to your account's.
    pub reply_to: Option<String>,
    /// Days after the performance on which to send the message; negative for days before.
    #[schema(example = -3)]
    pub days: i16,
    /// Time of day in the venue's time zone.
    #[schema(example = "10:00")]
    pub time: String,
    /// `holders` (the default) for current ticket holders, or `buyers`, even after a transfer.
    pub readers: Option<String>,
    /// Keys of the price categories whose tickets are included. Defaults to all.
    #[serde(default)]
    pub categories: Vec<String>,
    /// Send the message only for this performance. Defaults to all performances, including those added later.
    pub performance_id: Option<String>,
}

/// Sends an announcement to ticket holders. Repeating the call with the same id sends it once.
///
/// # Errors
/// `announced-enough`, or the errors of [`validate_announcement`].
#[compile_once]
pub async fn announce(
    context: &RequestContext,
    id: u128,
    performance: PerformanceId,
    form: &AnnouncementForm,
) -> Result<(), Problem> {
    let content = validate_announcement(context, performance, form)?;
    queue_announcement(context.node(), context.account()?, id, content).await
}

/// Returns the caller's announcements for a performance, newest first.
///
/// # Errors
/// If the caller may not contact the ticket holders.
pub fn list_announcements(
    context: &RequestContext,
    performance: PerformanceId,
) -> Result<Vec<Announcement>, Problem> {
    let by = authorize_existing(context, Resource::Performance(performance))?;
    Ok(load_announcements(context.node(), by, performance)?)
}

/// Returns the caller's scheduled messages for an event, in sending order.
///
/// # Errors
/// If the caller may not contact the ticket holders.
pub fn list_messages(context: &RequestContext, event: EventId) -> Result<Vec<ScheduledMessage>, Problem> {
    Ok(load_messages(context.node(), authorize_existing(context, Resource::Event(event))?, event)?)
}

/// Returns one of the caller's scheduled messages for an event.
///
/// # Errors
/// `not-found` if it does not exist.
pub fn find_message(context: &RequestContext, event: EventId, id: &str) -> Result<ScheduledMessage, Problem> {
    let unknown = || Problem::not_found("message");
    let id: MessageId = id.parse().map_err(|_no_id| unknown())?;
    list_messages(context, event)?.into_iter().find(|message| message.id == id.0).ok_or_else(unknown)
}

/// Schedules a message, or replaces the one with this id.
///
/// # Errors
/// `messages-enough`; `invalid` with a pointer to the field; `forbidden`; `not-found` if e-mail is disabled.
#[compile_once]
pub async fn schedule_message(
    context: &RequestContext,
    event: EventId,
    id: u128,
    form: &ScheduledMessageForm,
) -> Result<ScheduledMessage, Problem> {
    save_message(context.node(), context.account()?, id, validate_message(context, event, form)?).await?;
    find_message(context, event, &MessageId(id).to_string())
}

/// Deletes a scheduled message. Messages already sent are unaffected.
///
/// # Errors
/// See [`find_message`].
#[compile_once]
pub async fn delete_message(context: &RequestContext, event: EventId, id: &str) -> Result<(), Problem> {
    remove_message(context.node(), context.account()?, &find_message(context, event, id)?).await
}

/// Checks that sending e-mail is configured.
///
/// # Errors
/// `not-found` if it is not.
pub fn require_email_enabled(node: &dyn NodeServices) -> Result<(), Problem> {
    let nobody = || Problem::new(kinds::NOT_FOUND).detail("e-mail is disabled: no mail server is configured");
    node.settings().cluster.mail.is_enabled().then_some(()).ok_or_else(nobody)
}

/// Checks that the caller owns the performance's event, and validates the announcement.
///
/// # Errors
/// `forbidden` for other organizers; `invalid` with a pointer to the field; the errors of [`require_email_enabled`].
pub fn validate_announcement(
    context: &RequestContext,
    performance: PerformanceId,
    form: &AnnouncementForm,
) -> Result<AnnouncementContent, Problem> {
    require_email_enabled(context.node())?;
    let details = context
        .selling()
        .performance_details(performance)
        .ok_or_else(|| Problem::not_found("performance"))?;
    let event = &details.event;
    let resource =
        if form.all_dates { Resource::Event(event.id) } else { Resource::Performance(performance) };
    authorize_sending(context, resource)?;
    let text = validate_text(&form.text)?;
    let reply_to = reply_to(context, event.id, form.reply_to.as_deref())?;
    let mut performances = vec![performance];
    if form.all_dates {
        performances.extend(
            upcoming_performances(context, event.id).into_iter().filter(|other| *other != performance),
        );
    }
    Ok(AnnouncementContent { event: event.id, performances, text, reply_to })
}

/// Validates a scheduled message, and checks that the caller owns the event.
pub(crate) fn validate_message(
    context: &RequestContext,
    event: EventId,
    form: &ScheduledMessageForm,
) -> Result<ScheduledMessageSpec, Problem> {
    require_email_enabled(context.node())?;
    context
        .replica()
        .catalog_cache()
        .read()
        .event_or_draft(event)
        .ok_or_else(|| Problem::not_found("event"))?;
    authorize_sending(context, Resource::Event(event))?;
    let text = validate_text(&form.text)?;
    if !DAY_OFFSET_RANGE.contains(&form.days) {
        let before = -DAY_OFFSET_RANGE.start();
        let after = DAY_OFFSET_RANGE.end();
        let detail = format!(
            "must be from {} before to {} after the performance",
            counted(before, "day", "days"),
            counted(after, "day", "days")
        );
        return Err(Problem::invalid("/days", &detail));
    }
    let minute = parse_time_of_day(&form.time).map_err(|words| Problem::invalid("/time", &words))?;
    let readers = match form.readers.as_deref() {
        None | Some("holders") => MessageAudience::Holders,
        Some("buyers") => MessageAudience::Buyers,
        Some(_other) => return Err(Problem::invalid("/readers", "must be holders or buyers")),
    };
    let reply_to = reply_to(context, event, form.reply_to.as_deref())?;
    let performance = form.performance_id.as_deref().map(str::parse::<PerformanceId>).transpose();
    let performance = performance.map_err(|error| Problem::invalid("/performance_id", &error.to_string()))?;
    let catalog = context.replica().catalog_cache().read();
    let is_ours = |id| catalog.performance_or_draft(id).is_some_and(|performance| performance.event == event);
    if !performance.is_none_or(is_ours) {
        return Err(Problem::not_found("performance"));
    }
    if form.categories.len() > PRICE_CATEGORIES_MAX {
        return Err(Problem::invalid("/categories", &format!("must be at most {PRICE_CATEGORIES_MAX}")));
    }
    let known = event_price_categories(&catalog, event);
    let unknown = form.categories.iter().position(|key| known.iter().all(|known| known.key != *key));
    if let Some(nth) = unknown {
        let detail = "is not a price category of the event's performances";
        return Err(Problem::invalid(&format!("/categories/{nth}"), detail));
    }
    let days = form.days;
    let categories = form.categories.clone();
    Ok(ScheduledMessageSpec { event, performance, days, minute, readers, categories, text, reply_to })
}

/// Returns the reply-to e-mail address for a message that names none: an organizer's own, or for other members
/// the organization's contact.
///
/// # Errors
/// `invalid` if the organization has no contact e-mail address.
pub fn default_reply_to(context: &RequestContext, event: EventId) -> Result<EmailAddress, Problem> {
    let owner = message_owner(context.node(), context.account()?, Resource::Event(event));
    if owner == context.account()?.account {
        return Ok(own_account(context)?.email);
    }
    let record = context
        .replica()
        .catalog_cache()
        .read()
        .organizations()
        .get(OrganizationId::from_owner(owner))
        .cloned();
    record.and_then(|record| record.profile.contact_email.parse().ok()).ok_or_else(|| {
        Problem::invalid("/reply_to", "is required, because the organization has no contact e-mail address")
    })
}

/// Returns the distinct price categories of an event's performances.
#[must_use]
pub fn event_price_categories(catalog: &CatalogIndex, event: EventId) -> Vec<PriceCategory> {
    let mut keys = BTreeSet::new();
    let mut found = Vec::new();
    for (hall, version, _performances) in catalog.event_seat_maps(event) {
        if let Some(map) = catalog.hall(hall).and_then(|hall| hall.map_summary(version)) {
            found.extend(map.categories.iter().filter(|category| keys.insert(category.key.clone())).cloned());
        }
    }
    found
}

/// Returns an event's upcoming scheduled performances, earliest first.
#[must_use]
pub fn upcoming_performances(context: &RequestContext, event: EventId) -> Vec<PerformanceId> {
    let catalog = context.replica().catalog_cache().read();
    let ahead = catalog.upcoming_for_event(event, context.now_ms());
    ahead.filter(|date| date.status == PerformanceStatus::Scheduled).map(|date| date.id).collect()
}

/// Queues the announcement. Repeating the call with the same id sends it only once.
#[compile_once]
pub(crate) async fn queue_announcement(
    node: &dyn NodeServices,
    by: &Claims,
    id: u128,
    announced: AnnouncementContent,
) -> Result<(), Problem> {
    let owner = message_owner(node, by, Resource::Event(announced.event));
    announcements::announce(node.replica(), owner, id, announced).await?.map_err(|refusal| match refusal {
        Refusal::EnoughToday => Problem::new(kinds::ANNOUNCED_ENOUGH).detail(refusal.to_string()),
        Refusal::TooMany
        | Refusal::TooLong
        | Refusal::BeyondBounds
        | Refusal::EnoughTimed
        | Refusal::EnoughCodes
        | Refusal::OverQuota { .. }
        | Refusal::LongLine => Problem::new(kinds::INVALID).detail(refusal.to_string()),
    })
}

/// Returns the caller's announcements for a performance, newest first.
pub(crate) fn load_announcements(
    node: &dyn NodeServices,
    by: &Claims,
    performance: PerformanceId,
) -> Result<Vec<Announcement>, Failure> {
    let owner = message_owner(node, by, Resource::Performance(performance));
    let mut written = node.replica().snapshot()?.messages().announcements(owner)?;
    written.retain(|announcement| announcement.announced.performances.contains(&performance));
    Ok(written)
}

/// Creates or replaces the scheduled message with this id.
#[compile_once]
pub(crate) async fn save_message(
    node: &dyn NodeServices,
    by: &Claims,
    id: u128,
    timed: ScheduledMessageSpec,
) -> Result<(), Problem> {
    let owner = message_owner(node, by, Resource::Event(timed.event));
    scheduled::save_scheduled_message(node.replica(), owner, id, timed).await?.map_err(
        |refusal| match refusal {
            Refusal::EnoughTimed => Problem::new(kinds::MESSAGES_ENOUGH).detail(refusal.to_string()),
            Refusal::TooMany
            | Refusal::TooLong
            | Refusal::EnoughToday
            | Refusal::BeyondBounds
            | Refusal::EnoughCodes
            | Refusal::OverQuota { .. }
            | Refusal::LongLine => Problem::new(kinds::INVALID).detail(refusal.to_string()),
        },
    )
}

/// Returns the caller's scheduled messages for an event, in sending order.
pub(crate) fn load_messages(
    node: &dyn NodeServices,
    by: &Claims,
    event: EventId,
) -> Result<Vec<ScheduledMessage>, Failure> {
    let owner = message_owner(node, by, Resource::Event(event));
    let mut written = node.replica().snapshot()?.messages().scheduled_messages(owner)?;
    written.retain(|message| message.timed.event == event);
    written.sort_by_key(|message| (message.timed.days, message.timed.minute, message.id));
    Ok(written)
}

/// Deletes a scheduled message. Messages already sent are unaffected.
pub(crate) async fn remove_message(
    node: &dyn NodeServices,
    by: &Claims,
    message: &ScheduledMessage,
) -> Result<(), Problem> {
    let owner = message_owner(node, by, Resource::Event(message.timed.event));
    Ok(scheduled::delete_scheduled_message(node.replica(), owner, message.id).await?)
}

/// Returns the owner under which the caller's messages about a resource are stored.
fn message_owner(node: &dyn NodeServices, by: &Claims, about: Resource) -> AccountId {
    about.message_owner(&node.replica().catalog_cache().read(), by.account)
}

fn parse_time_of_day(text: &str) -> Result<u16, String> {
    let time = datetime::parse_time(text).map_err(|unclear| unclear.to_string())?;
    if time.second() != 0 {
        return Err("must be a whole minute, such as 10:00".to_owned());
    }
    Ok(u16::from(time.hour().unsigned_abs()) * 60 + u16::from(time.minute().unsigned_abs()))
}

fn authorize_sending(context: &RequestContext, about: Resource) -> Result<(), Problem> {
    context.authorize(Permission::ContactCustomers, about)?;
    access::require_capability_for(context.replica(), context.account()?, Capability::Announce, about)
}

/// Authorizes access to stored messages. The caller's own stay accessible after their event is deleted.
fn authorize_existing(context: &RequestContext, about: Resource) -> Result<&Claims, Problem> {
    let exists = about.organization(&context.replica().catalog_cache().read()).is_some();
    if exists {
        context.authorize(Permission::ContactCustomers, about)?;
    }
    context.account()
}

fn validate_text(text: &str) -> Result<String, Problem> {
    let text = normalize_text(text);
    if !(1..=TEXT_CHARS_MAX).contains(&text.chars().count()) {
        return Err(Problem::invalid("/text", &format!("must have 1 to {TEXT_CHARS_MAX} characters")));
    }
    Ok(text)
}

fn reply_to(context: &RequestContext, event: EventId, typed: Option<&str>) -> Result<EmailAddress, Problem> {
    match typed.map(str::trim).filter(|email| !email.is_empty()) {
        Some(email) => email.parse().map_err(|error| Problem::invalid("/reply_to", &format!("{error}"))),
        None => default_reply_to(context, event),
    }
}

#[cfg(test)]
mod tests {
    use super::parse_time_of_day;

    #[test]
    fn a_time_of_day_is_parsed_to_minutes() {
        for (time, minute) in [("00:00", 0), ("10:05", 605), ("23:59", 1_439), ("7:30 PM", 1_170)] {
            assert_eq!(parse_time_of_day(time), Ok(minute));
        }
        for wrong in ["", "10", "24:00", "10:60", "1:30", "+1:30", "10:00:30"] {
            assert_eq!(parse_time_of_day(wrong).ok(), None, "{wrong}");
        }
    }
}
