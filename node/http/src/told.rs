//! Renders notifications as localized text.

use marquee_ledger::change::{Notice, TicketNotice};
use marquee_ledger::order::GatewayAct;
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{OrderId, PerformanceId};
use marquee_services::selling::Showing;
use marquee_state::accounts::UserAgent;
use marquee_state::messages::{About, Noted};
use marquee_texts::Texts;

use super::App;
use super::notifications::page_of_held;
use super::wording::venue_words;

/// A rendered notification.
pub struct Told {
    /// Machine-readable notification type.
    pub kind: &'static str,
    /// Localized title.
    pub title: String,
    /// Lines of the body.
    pub lines: Vec<ToldLine>,
    /// Path of the page with more details.
    pub path: Option<String>,
}

/// A line of a notification.
pub struct ToldLine {
    /// Localized text.
    pub words: String,
    /// Path of the page that the line links to.
    pub path: Option<String>,
}

impl From<String> for ToldLine {
    fn from(words: String) -> Self {
        Self { words, path: None }
    }
}

/// Renders a notification. An event that is no longer in the catalog gets a placeholder title.
#[must_use]
pub fn told(app: &App, texts: Texts, noted: &Noted) -> Told {
    let showing = noted.performance.and_then(|performance| app.selling.showing(performance));
    let title = match &showing {
        Some(showing) => showing.event.facts.title.clone(),
        None => texts.t("notification-gone").into_owned(),
    };
    let says = |key: &str| vec![ToldLine::from(texts.t(key).into_owned())];
    let place =
        || showing.iter().map(|showing| place_of(app, texts, showing).into()).collect::<Vec<ToldLine>>();
    let of = |kind, key: &str, lines, path: String| Told {
        kind,
        title: texts.with(key, "title", &title),
        lines,
        path: Some(path),
    };
    match &noted.about {
        About::Order { order, notice } => {
            let (kind, key) = kind_of(*notice, showing.as_ref());
            let path = match notice {
                Notice::Ticket { ticket, .. } => format!("/tickets/{}", order.ticket(*ticket)),
                Notice::Booked
                | Notice::Unfulfilled
                | Notice::Cancelled { .. }
                | Notice::Refunded { .. }
                | Notice::Moved { .. }
                | Notice::Declined => page_of_order(*order),
            };
            let lines = match notice {
                Notice::Booked => place(),
                Notice::Unfulfilled => says("letter-unfulfilled-words"),
                Notice::Declined => says("letter-unpaid-words"),
                Notice::Cancelled { .. } | Notice::Refunded { .. } => Vec::new(),
                Notice::Ticket { what: TicketNotice::Cancelled, .. } => says("given-ticket-cancelled"),
                Notice::Ticket { what: TicketNotice::Offered | TicketNotice::Accepted, .. } => place(),
                Notice::Moved { from_ms } | Notice::Ticket { what: TicketNotice::Moved { from_ms }, .. } => {
                    let moved = showing.iter().map(|showing| {
                        let before = texts.when(*from_ms, &showing.zone, app.now_ms()).text;
                        ToldLine::from(texts.with("letter-moved-words", "before", before))
                    });
                    place().into_iter().chain(moved).collect()
                }
            };
            of(kind, key, lines, path)
        }
        About::Reminder(held) => of("reminder", "notification-reminder", place(), page_of_held(held)),
        About::Announcement { held, text, .. } => {
            let lines = text.lines().filter(|line| !line.is_empty()).map(|line| line.to_owned().into());
            of("announcement", "letter-announcement", lines.collect(), page_of_held(held))
        }
        About::News { performances } => Told {
            kind: "news",
            title: texts.t("letter-news").into_owned(),
            lines: performances.iter().filter_map(|date| date_of(app, texts, *date)).collect(),
            path: None,
        },
        About::Returned => Told {
            kind: "returned",
            title: texts.with("letter-returned", "title", &title),
            lines: place(),
            path: noted.performance.map(|performance| format!("/performances/{performance}")),
        },
        About::Conversation { conversation, line } => {
            let key = if *line == 1 { "notification-asked" } else { "notification-answered" };
            Told {
                kind: "conversation",
                title: texts.t(key).into_owned(),
                lines: Vec::new(),
                path: Some(format!("/conversations/{conversation}")),
            }
        }
        About::Dispute { order, act, .. } => {
            let key = match act {
                GatewayAct::DisputeWon => "letter-dispute-won",
                GatewayAct::DisputeLost => "letter-dispute-lost",
                GatewayAct::Disputed | GatewayAct::Refunded | GatewayAct::RefundFailed => "letter-disputed",
            };
            of("dispute", key, place(), format!("/organizer/orders/{order}"))
        }
        About::Question { conversation, .. } => Told {
            kind: "question",
            title: texts.t("letter-question").into_owned(),
            lines: Vec::new(),
            path: Some(format!("/support/{conversation}")),
        },
        About::Password { .. } => Told {
            kind: "password",
            title: texts.t("letter-password").into_owned(),
            lines: says("letter-password-foot"),
            path: None,
        },
        About::Bookings => Told {
            kind: "bookings",
            title: texts.t("letter-bookings").into_owned(),
            lines: Vec::new(),
            path: Some("/bookings".to_owned()),
        },
        About::Address { .. } => Told {
            kind: "address",
            title: texts.t("letter-address").into_owned(),
            lines: says("letter-address-sent"),
            path: Some("/account#address".to_owned()),
        },
        About::AddressChange { .. } => Told {
            kind: "address_change",
            title: texts.t("letter-address-change").into_owned(),
            lines: Vec::new(),
            path: Some("/account#address".to_owned()),
        },
        About::SignIn { agent } => Told {
            kind: "sign_in",
            title: texts.t("letter-sign-in").into_owned(),
            lines: vec![device_words(texts, agent).into()],
            path: Some("/account#sessions".to_owned()),
        },
    }
}

/// Describes the browser and operating system of a sign-in: `Firefox, Linux`.
#[must_use]
pub fn device_words(texts: Texts, agent: &UserAgent) -> String {
    let known = [agent.program(), agent.system()].into_iter().flatten().collect::<Vec<_>>().join(", ");
    if known.is_empty() { texts.t("session-unknown").into_owned() } else { known }
}

fn kind_of(notice: Notice, showing: Option<&Showing>) -> (&'static str, &'static str) {
    let is_off = showing.is_some_and(|showing| showing.performance.status == PerformanceStatus::Cancelled);
    match notice {
        Notice::Booked => ("booked", "letter-booked"),
        Notice::Unfulfilled => ("unfulfilled", "letter-unfulfilled"),
        Notice::Cancelled { .. } if is_off => ("cancelled", "letter-off"),
        Notice::Cancelled { .. } => ("cancelled", "letter-cancelled"),
        Notice::Refunded { .. } => ("refunded", "letter-refunded"),
        Notice::Moved { .. } => ("moved", "letter-moved"),
        Notice::Declined => ("unpaid", "letter-unpaid"),
        Notice::Ticket { what, .. } => match what {
            TicketNotice::Offered => ("offered", "letter-offered"),
            TicketNotice::Accepted => ("given", "letter-given"),
            TicketNotice::Cancelled if is_off => ("cancelled", "letter-off"),
            TicketNotice::Cancelled => ("cancelled", "letter-cancelled"),
            TicketNotice::Moved { .. } => ("moved", "letter-moved"),
        },
    }
}

fn page_of_order(order: OrderId) -> String {
    format!("/bookings/{order}")
}

/// Formats the time and venue: `Sat, Dec 5, 7:30 PM EST, Music Hall, Cleveland`.
fn place_of(app: &App, texts: Texts, showing: &Showing) -> String {
    let when = texts.when(showing.performance.schedule.starts_at_ms, &showing.zone, app.now_ms());
    format!("{}, {}", when.text, venue_words(showing))
}

/// Renders one performance for a follower notification. Returns `None` if it is cancelled or unknown.
#[must_use]
pub fn date_of(app: &App, texts: Texts, performance: PerformanceId) -> Option<ToldLine> {
    let showing = app.selling.showing(performance)?;
    let takes_place = showing.performance.status == PerformanceStatus::Scheduled;
    let words = format!("{}, {}", showing.event.facts.title, place_of(app, texts, &showing));
    takes_place.then(|| ToldLine { words, path: Some(format!("/events/{}", showing.event.id)) })
}
