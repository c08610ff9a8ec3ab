//! The JSON forms of notifications, announcements and scheduled messages.

use marquee_formats::timestamps::format_timestamp;
use marquee_http::App;
use marquee_ledger::OrderId;
use marquee_services::messaging::scheduled;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::messages::{
    Announcement, MessageAudience, MessageId, MessageSubject, Notification, ScheduledMessage,
    ScheduledMessageSpec,
};
use marquee_texts::Texts;
use serde::Serialize;
use utoipa::ToSchema;

use crate::messaging::notification_text::{RenderedNotification, render_notification};

/// An announcement that you sent.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Announcement)]
pub struct AnnouncementBody {
    /// Time at which it was submitted.
    at: String,
    /// Text of the announcement.
    text: String,
    /// Reply-to e-mail address.
    reply_to: String,
    /// Number of performances whose ticket holders receive it.
    dates: usize,
    /// Number of recipients; null while the announcement is being sent.
    recipients: Option<u32>,
}

impl From<Announcement> for AnnouncementBody {
    fn from(Announcement { at_ms, announced, recipients, .. }: Announcement) -> Self {
        Self {
            at: format_timestamp(at_ms),
            text: announced.text,
            reply_to: announced.reply_to.to_string(),
            dates: announced.performances.len(),
            recipients,
        }
    }
}

/// A notification.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Notification)]
pub struct NotificationBody {
    /// Unique id of the notification.
    #[schema(example = "msg_8f0000000000000000000000000000a1")]
    id: String,
    /// Time of the notification.
    at: String,
    /// Whether you have read it.
    read: bool,
    /// `booked`, `unfulfilled`, `unpaid`, `cancelled`, `refunded`, `moved`, `offered`, `given`, `reminder`, `announcement`, `news`,
    /// `returned`, `waitlist`, `payment_due`, `expired`,
    /// `venue_changed`, `refund_failed`, `refund_sent`, `charged_back`, `reissued`, `blocked`, `valid_again`,
    /// `exchanged`, `dispute`, `refund_alert`, `conversation`, `question` or `password`.
    #[schema(example = "reminder")]
    kind: &'static str,
    /// Title, in the first supported language of `Accept-Language`.
    #[schema(example = "Reminder: Nosferatu")]
    title: String,
    /// Lines of the body.
    words: Vec<String>,
    /// The related order, if any.
    booking_id: Option<String>,
    /// The related performance, if any.
    performance_id: Option<String>,
}

impl NotificationBody {
    /// Renders a notification from current data, in the language of `texts`.
    pub fn new(app: &App, texts: Texts, notification: &Notification) -> Self {
        let RenderedNotification { kind, title, lines, .. } =
            render_notification(app, texts, &notification.noted);
        let about = &notification.noted.about;
        let order = if let MessageSubject::Dispute { order, .. } | MessageSubject::RefundAlert { order, .. } =
            about
        {
            Some(*order)
        } else {
            about.order()
        };
        Self {
            id: notification.id.to_string(),
            at: format_timestamp(notification.at_ms),
            read: notification.is_read,
            kind,
            title,
            words: lines.into_iter().map(|line| line.words).collect(),
            booking_id: order.map(|order: OrderId| order.to_string()),
            performance_id: notification.noted.performance.map(|performance| performance.to_string()),
        }
    }
}

/// A scheduled message.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TimedMessage)]
pub struct ScheduledMessageBody {
    /// Unique id of the message.
    #[schema(example = "msg_8f0000000000000000000000000000a1")]
    pub id: String,
    /// Text of the message.
    text: String,
    /// Reply-to e-mail address.
    reply_to: String,
    /// Days after the performance on which the message is sent; negative for days before.
    days: i16,
    /// Time of day in the venue's time zone.
    time: String,
    /// `holders` or `buyers`.
    readers: &'static str,
    /// Keys of the price categories whose tickets are included; empty for all.
    categories: Vec<String>,
    /// The only performance for which the message is sent; null for all.
    performance_id: Option<String>,
    /// Time at which the message is next sent; null if no performance remains.
    next_at: Option<String>,
    /// The performance for which the message is next sent.
    next_performance_id: Option<String>,
    /// Number of performances for which the message has been sent.
    dates: u32,
    /// Number of recipients, counting each person once per performance.
    recipients: u32,
}

impl ScheduledMessageBody {
    /// Describes a scheduled message, with the next time after `now_ms` at which it is sent.
    pub fn new(catalog: &CatalogIndex, message: &ScheduledMessage, now_ms: u64) -> Self {
        let ScheduledMessageSpec { text, reply_to, days, minute, readers, categories, performance, .. } =
            &message.timed;
        let next = scheduled::next_send(catalog, message, now_ms);
        Self {
            id: MessageId(message.id).to_string(),
            text: text.clone(),
            reply_to: reply_to.to_string(),
            days: *days,
            time: format_time_of_day(*minute),
            readers: audience_name(*readers),
            categories: categories.clone(),
            performance_id: performance.map(|performance| performance.to_string()),
            next_at: next.map(|(_performance, at_ms)| format_timestamp(at_ms)),
            next_performance_id: next.map(|(performance, _at_ms)| performance.to_string()),
            dates: message.dates,
            recipients: message.recipients,
        }
    }
}

/// Formats a minute of the day as `09:30`.
#[must_use]
pub fn format_time_of_day(minute: u16) -> String {
    format!("{:02}:{:02}", minute / 60, minute % 60)
}

/// Returns the API name of a message's audience.
#[must_use]
pub const fn audience_name(readers: MessageAudience) -> &'static str {
    match readers {
        MessageAudience::Holders => "holders",
        MessageAudience::Buyers => "buyers",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_of_day_has_two_digits_in_each_part() {
        assert_eq!([0, 605, 1_439].map(format_time_of_day), ["00:00", "10:05", "23:59"]);
    }
}
