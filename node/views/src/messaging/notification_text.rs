//! Renders notifications as localized text.

use marquee_formats::calendar::format_street_address;
use marquee_http::App;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::change::{OrderNotice, TicketNotice, VenueChange};
use marquee_ledger::orders::order::GatewayRefundState;
use marquee_ledger::{BookingNumber, OrderId, PerformanceId};
use marquee_services::messaging::subjects::DecodedSubject;
use marquee_services::sales::PerformanceDetails;
use marquee_state::accounts::UserAgent;
use marquee_state::messages::waitlist_notice::WaitlistNotice;
use marquee_state::messages::{MessageSubject, NotificationContent, RefundAlert};
use marquee_state::organizations::OrganizationStatus;
use marquee_texts::Texts;

use crate::accounts::second_factor::notice_title_key;
use crate::catalog::display_text::format_venue;
use crate::catalog::start_text::format_start;
use crate::gift_cards::sold_cards::wording;
use crate::transfers::links::ticket_page_path;
use crate::waitlist::links::entry_path;

/// A rendered notification.
pub struct RenderedNotification {
    /// Machine-readable notification type.
    pub kind: &'static str,
    /// Localized title.
    pub title: String,
    /// Lines of the body.
    pub lines: Vec<NotificationLine>,
    /// Path of the page with more details.
    pub path: Option<String>,
}

/// A line of a notification.
pub struct NotificationLine {
    /// Localized text.
    pub words: String,
    /// Path of the page that the line links to.
    pub path: Option<String>,
}

impl From<String> for NotificationLine {
    fn from(words: String) -> Self {
        Self { words, path: None }
    }
}

/// Renders a notification. An event that is no longer in the catalog gets a placeholder title.
#[must_use]
pub fn render_notification(app: &App, texts: Texts, noted: &NotificationContent) -> RenderedNotification {
    if let DecodedSubject::PaymentProblem(notice) = DecodedSubject::from_subject(&noted.about) {
        return RenderedNotification {
            kind: "organization",
            title: texts.word("owner-notice-title", notice.name()),
            lines: vec![texts.word("owner-notice-text", notice.name()).into()],
            path: Some(notice.link().1.to_owned()),
        };
    }
    let showing = noted.performance.and_then(|performance| {
        let undated =
            || app.selling.performance_details_or_draft(performance).filter(PerformanceDetails::is_undated);
        app.selling.performance_details(performance).or_else(undated)
    });
    // A notice about several dates of a purchase names no performance.
    let purchase = noted.about.order().filter(|_order| noted.performance.is_none());
    let title = match (&showing, purchase) {
        (Some(showing), _) => showing.event.facts.title.clone(),
        (None, Some(order)) => texts.with("notification-booking", "number", BookingNumber::from(order)),
        (None, None) => texts.t("notification-gone").into_owned(),
    };
    let is_card_sale = showing.as_ref().is_some_and(PerformanceDetails::is_undated);
    let says = |key: &str| vec![NotificationLine::from(texts.t(wording(key, is_card_sale)).into_owned())];
    let place = || {
        showing
            .iter()
            .map(|showing| format_time_and_venue(app, texts, showing).into())
            .collect::<Vec<NotificationLine>>()
    };
    let of = |kind, key: &str, lines, path: String| RenderedNotification {
        kind,
        title: texts.with(wording(key, is_card_sale), "title", &title),
        lines,
        path: Some(path),
    };
    match &noted.about {
        MessageSubject::Order { order, notice } => {
            let (kind, key) = kind_and_title_key(*notice, showing.as_ref());
            let path = match notice {
                OrderNotice::Ticket { ticket, .. } => format!("/tickets/{}", order.ticket(*ticket)),
                OrderNotice::Booked
                | OrderNotice::Unfulfilled
                | OrderNotice::Cancelled { .. }
                | OrderNotice::Refunded { .. }
                | OrderNotice::Moved { .. }
                | OrderNotice::VenueChanged(_)
                | OrderNotice::RefundFailed { .. }
                | OrderNotice::RefundSent { .. }
                | OrderNotice::PaymentDue
                | OrderNotice::Expired
                | OrderNotice::ChargedBack
                | OrderNotice::Reissued
                | OrderNotice::Exchanged
                | OrderNotice::Declined => booking_page_path(*order),
            };
            let lines = match notice {
                OrderNotice::Booked | OrderNotice::Exchanged => place(),
                OrderNotice::Unfulfilled => says("letter-unfulfilled-words"),
                OrderNotice::Declined => says("letter-unpaid-words"),
                OrderNotice::PaymentDue => says("bank-transfer-see-booking"),
                OrderNotice::Expired => says("bank-transfer-ended-words"),
                OrderNotice::Cancelled { .. }
                | OrderNotice::Refunded { .. }
                | OrderNotice::RefundSent { .. } => place(),
                OrderNotice::RefundFailed { .. } => says("letter-refund-still-owed"),
                OrderNotice::ChargedBack => says("letter-charged-back-words"),
                OrderNotice::Reissued => says("letter-reissued-words"),
                OrderNotice::Ticket { what: TicketNotice::Blocked, .. } => says("letter-blocked-words"),
                OrderNotice::Ticket { what: TicketNotice::ValidAgain, .. } => {
                    says("letter-valid-again-words")
                }
                OrderNotice::Ticket { what: TicketNotice::Cancelled, .. } => {
                    says("letter-holder-cancelled-words")
                }
                OrderNotice::Ticket { what: TicketNotice::Offered | TicketNotice::Accepted, .. } => place(),
                OrderNotice::VenueChanged(change)
                | OrderNotice::Ticket { what: TicketNotice::VenueChanged(change), .. } => {
                    let changes =
                        showing.iter().flat_map(|showing| describe_venue_change(texts, showing, *change));
                    changes.map(NotificationLine::from).chain(place()).collect()
                }
                OrderNotice::Moved { from_ms }
                | OrderNotice::Ticket { what: TicketNotice::Moved { from_ms }, .. } => {
                    let moved = showing.iter().map(|showing| {
                        let before = texts.format_time(*from_ms, &showing.zone, app.now_ms()).text;
                        let moved = texts.with("letter-moved-words", "before", before);
                        NotificationLine::from(format!("{moved} {}", texts.t("notification-moved-valid")))
                    });
                    place().into_iter().chain(moved).collect()
                }
            };
            of(kind, key, lines, path)
        }
        MessageSubject::Reminder(held) => {
            of("reminder", "notification-reminder", place(), ticket_page_path(held))
        }
        MessageSubject::Announcement { held, text, .. } => {
            let lines = text.lines().filter(|line| !line.is_empty()).map(|line| line.to_owned().into());
            of("announcement", "letter-announcement", lines.collect(), ticket_page_path(held))
        }
        MessageSubject::News { performances } => RenderedNotification {
            kind: "news",
            title: texts.t("letter-news").into_owned(),
            lines: performances
                .iter()
                .filter_map(|date| render_performance_line(app, texts, *date))
                .collect(),
            path: None,
        },
        MessageSubject::Returned => RenderedNotification {
            kind: "returned",
            title: texts.with("letter-returned", "title", &title),
            lines: place(),
            path: noted.performance.map(|performance| format!("/performances/{performance}")),
        },
        MessageSubject::Waitlist(notice) => {
            let (key, token) = match notice {
                WaitlistNotice::Confirm { .. } => ("email-waitlist-confirm", None),
                WaitlistNotice::Joined(token) => ("email-waitlist-joined", Some(*token)),
                WaitlistNotice::Offer(token) => ("email-waitlist-offer", Some(*token)),
            };
            let path =
                noted.performance.zip(token).map(|(performance, token)| entry_path(performance, token));
            RenderedNotification {
                kind: "waitlist",
                title: texts.with(key, "title", &title),
                lines: place(),
                path,
            }
        }
        MessageSubject::WaitlistCancelled => RenderedNotification {
            kind: "cancelled",
            title: texts.with("letter-off", "title", &title),
            lines: place(),
            path: noted.performance.map(|performance| format!("/performances/{performance}")),
        },
        MessageSubject::Conversation { conversation, line } => {
            let key = if *line == 1 { "notification-asked" } else { "notification-answered" };
            RenderedNotification {
                kind: "conversation",
                title: texts.t(key).into_owned(),
                lines: Vec::new(),
                path: Some(format!("/conversations/{conversation}")),
            }
        }
        MessageSubject::Dispute { order, act, .. } => {
            let key = match act {
                GatewayRefundState::DisputeWon => "letter-dispute-won",
                GatewayRefundState::DisputeLost => "letter-dispute-lost",
                GatewayRefundState::Disputed
                | GatewayRefundState::Refunded
                | GatewayRefundState::RefundFailed => "letter-disputed",
            };
            of("dispute", key, place(), format!("/organizer/orders/{order}"))
        }
        MessageSubject::RefundAlert { order, alert } => {
            of("refund_alert", refund_alert_title_key(*alert), place(), format!("/organizer/orders/{order}"))
        }
        MessageSubject::Question { conversation, .. } => RenderedNotification {
            kind: "question",
            title: texts.t("letter-question").into_owned(),
            lines: Vec::new(),
            path: Some(format!("/support/{conversation}")),
        },
        MessageSubject::Password { .. } => RenderedNotification {
            kind: "password",
            title: texts.t("letter-password").into_owned(),
            lines: says("letter-password-foot"),
            path: None,
        },
        MessageSubject::Bookings => RenderedNotification {
            kind: "bookings",
            title: texts.t("letter-bookings").into_owned(),
            lines: Vec::new(),
            path: Some("/bookings".to_owned()),
        },
        MessageSubject::OrganizationDecision { organization, status: OrganizationStatus::Pending } => {
            RenderedNotification {
                kind: "organization",
                title: texts.t("application-title").into_owned(),
                lines: says("application-text"),
                path: Some(format!("/operator/organizations?q={organization}")),
            }
        }
        MessageSubject::OrganizationDecision { status, .. } => RenderedNotification {
            kind: "organization",
            title: texts.word("decision-title", status.name()),
            lines: says(&format!("decision-text-{}", status.name())),
            path: Some("/organizer/setup".to_owned()),
        },
        MessageSubject::Invitation { .. } => RenderedNotification {
            kind: "invitation",
            title: texts.t("email-invitation").into_owned(),
            lines: Vec::new(),
            path: None,
        },
        MessageSubject::Address { .. } => RenderedNotification {
            kind: "address",
            title: texts.t("letter-address").into_owned(),
            lines: says("letter-address-sent"),
            path: Some("/account#address".to_owned()),
        },
        MessageSubject::AddressChange { .. } => RenderedNotification {
            kind: "address_change",
            title: texts.t("letter-address-change").into_owned(),
            lines: Vec::new(),
            path: Some("/account#address".to_owned()),
        },
        MessageSubject::SecondFactor(notice) => RenderedNotification {
            kind: "two_factor",
            title: texts.t(notice_title_key(*notice)).into_owned(),
            lines: Vec::new(),
            path: Some("/account/two-factor".to_owned()),
        },
        MessageSubject::SignIn { agent } => RenderedNotification {
            kind: "sign_in",
            title: texts.t("letter-sign-in").into_owned(),
            lines: vec![describe_device(texts, agent).into()],
            path: Some("/account#sessions".to_owned()),
        },
    }
}

/// Describes the browser and operating system of a sign-in: `Firefox, Linux`.
#[must_use]
pub fn describe_device(texts: Texts, agent: &UserAgent) -> String {
    let known =
        [agent.client_name(), agent.operating_system()].into_iter().flatten().collect::<Vec<_>>().join(", ");
    if known.is_empty() { texts.t("session-unknown").into_owned() } else { known }
}

/// Describes a venue change to a ticket holder, with one paragraph for each changed detail.
#[must_use]
pub(crate) fn describe_venue_change(
    texts: Texts,
    showing: &PerformanceDetails,
    change: VenueChange,
) -> Vec<String> {
    let address = change
        .street_address
        .then(|| texts.with("letter-venue-address", "address", format_street_address(&showing.venue.facts)));
    let time_zone = change.time_zone.then(|| {
        let starts = format_start(texts, showing.performance.schedule.starts_at_ms, &showing.zone, 0);
        texts.with("letter-venue-time-zone", "when", starts.text)
    });
    address.into_iter().chain(time_zone).collect()
}

/// Returns the key of the title of an organizer's refund alert. The text takes the argument `title`.
#[must_use]
pub(crate) const fn refund_alert_title_key(alert: RefundAlert) -> &'static str {
    match alert {
        RefundAlert::Failed(_) => "letter-alert-failed",
        RefundAlert::TicketsStillValid => "letter-alert-still-valid",
    }
}

/// Returns a notice's machine-readable type and the key of its title. The text takes the argument `title`.
#[must_use]
pub(crate) fn kind_and_title_key(
    notice: OrderNotice,
    showing: Option<&PerformanceDetails>,
) -> (&'static str, &'static str) {
    let is_off = showing.is_some_and(|showing| showing.performance.status == PerformanceStatus::Cancelled);
    match notice {
        OrderNotice::Booked => ("booked", "letter-booked"),
        OrderNotice::Unfulfilled => ("unfulfilled", "letter-unfulfilled"),
        OrderNotice::Cancelled { .. } if is_off => ("cancelled", "letter-off"),
        OrderNotice::Cancelled { .. } => ("cancelled", "letter-cancelled"),
        OrderNotice::Refunded { .. } => ("refunded", "letter-refunded"),
        OrderNotice::RefundFailed { .. } => ("refund_failed", "letter-refund-failed"),
        OrderNotice::RefundSent { .. } => ("refund_sent", "letter-refund-sent"),
        OrderNotice::ChargedBack => ("charged_back", "letter-charged-back"),
        OrderNotice::Reissued => ("reissued", "letter-reissued"),
        OrderNotice::Exchanged => ("exchanged", "email-exchanged"),
        OrderNotice::Moved { .. } => ("moved", "letter-moved"),
        OrderNotice::VenueChanged(_) => ("venue_changed", "letter-venue-changed"),
        OrderNotice::Declined => ("unpaid", "letter-unpaid"),
        OrderNotice::PaymentDue => ("payment_due", "email-payment-due"),
        OrderNotice::Expired => ("expired", "email-order-expired"),
        OrderNotice::Ticket { what, .. } => match what {
            TicketNotice::Offered => ("offered", "letter-offered"),
            TicketNotice::Accepted => ("given", "letter-given"),
            TicketNotice::Cancelled if is_off => ("cancelled", "letter-off"),
            TicketNotice::Cancelled => ("cancelled", "letter-cancelled"),
            TicketNotice::Blocked => ("blocked", "letter-blocked"),
            TicketNotice::ValidAgain => ("valid_again", "letter-valid-again"),
            TicketNotice::Moved { .. } => ("moved", "letter-moved"),
            TicketNotice::VenueChanged(_) => ("venue_changed", "letter-venue-changed"),
        },
    }
}

fn booking_page_path(order: OrderId) -> String {
    format!("/bookings/{order}")
}

/// Formats the time and venue: `Sat, Dec 5, 7:30 PM EST, Music Hall, Cleveland`.
fn format_time_and_venue(app: &App, texts: Texts, showing: &PerformanceDetails) -> String {
    let when = format_start(texts, showing.performance.schedule.starts_at_ms, &showing.zone, app.now_ms());
    format!("{}, {}", when.text, format_venue(showing))
}

/// Renders one performance for a follower notification. Returns `None` if it is cancelled or unknown.
#[must_use]
pub(crate) fn render_performance_line(
    app: &App,
    texts: Texts,
    performance: PerformanceId,
) -> Option<NotificationLine> {
    let showing = app.selling.performance_details(performance)?;
    let takes_place = showing.performance.status == PerformanceStatus::Scheduled;
    let words = format!("{}, {}", showing.event.facts.title, format_time_and_venue(app, texts, &showing));
    takes_place.then(|| NotificationLine { words, path: Some(format!("/events/{}", showing.event.id)) })
}
