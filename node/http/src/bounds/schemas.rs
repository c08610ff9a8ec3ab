//! Constraints on request bodies, by schema and field.

use marquee_formats::forms::terms::{PACE_MINUTES_MAX, REFUND_HOURS_MAX};
use marquee_ledger::ids::{EventId, HallId, HoldId, OrderId, PerformanceId, TICKETS_PER_ORDER_MAX, TicketId};
use marquee_services::catalog::REASON_CHARS_MAX;
use marquee_state::accounts::passwords::{CHARS_MAX as PASSWORD_CHARS_MAX, CHARS_MIN as PASSWORD_CHARS_MIN};
use marquee_state::accounts::person::{NAME_CHARS_MAX, ZIP_CHARS_MAX};
use marquee_state::catalog::checks::{
    CONCESSIONS_MAX, DESCRIPTION_CHARS_MAX, DURATION_MIN, KEY_CHARS_MAX, NAMES_MAX, PRICE_MAX, PRICES_MAX,
    REMINDER_HOURS, SHARE_PERCENT_MAX, TEXT_CHARS_MAX, TRAILER_CHARS_MAX,
};
use marquee_state::catalog::command::EVENTS_MAX;
use marquee_state::catalog::entity::{Aid, Format};
use marquee_state::catalog::pictures::PICTURES_MAX;
use marquee_state::catalog::{EventKind, VenueKind};
use marquee_state::messages::announcements::TEXT_CHARS_MAX as ANNOUNCEMENT_CHARS_MAX;
use marquee_state::messages::preferences::{self, Lead};
use marquee_state::messages::timed::{CATEGORIES_MAX, DAYS};
use marquee_state::reviews::entity::{STARS, TEXT_MAX};
use marquee_state::support::State;
use marquee_state::support::entity::{SUBJECT_CHARS_MAX, TEXT_CHARS_MAX as MESSAGE_CHARS_MAX};
use marquee_state::webhooks::Kind;
use marquee_state::webhooks::command::URL_BYTES_MAX;
use serde_json::{Value, json};

use super::{
    at_most, chars, email, id, like, line, line_or_none, lines, lines_or_none, list, number, one_of, token,
    with,
};
use crate::bookings::{self, METHOD_BYTES_MAX};
use crate::cluster::{PLACES_PER_HOLD, TOKEN_SECONDS};
use crate::pictures::ROLES;

/// A local date and time, optionally with a UTC offset.
const MOMENT: &str = concat!(
    "(19[7-9][0-9]|2[01][0-9]{2}|2200)-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])",
    "T([01][0-9]|2[0-3]):[0-5][0-9](:[0-5][0-9])?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])?",
);

/// An HTTP or HTTPS URL, or an empty string.
const WEB_ADDRESS: &str = " *(https?://[A-Za-z0-9.:-]+([/?#][!-~]*)?)?";

/// Returns the field constraints of each request schema, by schema name. An empty field name means the schema
/// itself.
pub(super) fn all() -> Vec<(&'static str, Value)> {
    let password = || chars(PASSWORD_CHARS_MIN..=PASSWORD_CHARS_MAX);
    let zip = || with(chars(1..=ZIP_CHARS_MAX), like("[A-Za-z0-9-]([A-Za-z0-9 -]*[A-Za-z0-9-])?", "94612"));
    let person = || line(NAME_CHARS_MAX);
    let holder = || line_or_none(bookings::NAME_CHARS_MAX);
    let reason = || line_or_none(bookings::REASON_CHARS_MAX);
    let key = || line(KEY_CHARS_MAX);
    let fact = || line_or_none(TEXT_CHARS_MAX);
    let names = || list(0..=NAMES_MAX, line(TEXT_CHARS_MAX));
    let moment = || like(MOMENT, "2099-12-05T19:30");
    let currency = || like("[A-Z]{3}", "USD");
    let places = || number(1..=TICKETS_PER_ORDER_MAX);
    let minutes = |least: u32| number(least..=PACE_MINUTES_MAX);
    let some = |each: Value| list(1..=TICKETS_PER_ORDER_MAX, each);
    let seat = || like("[0-9a-z]{4}-[0-9]{1,6}", "k7m2-118");
    let happenings = || list(1..=Kind::ALL.len(), one_of(Kind::ALL.map(Kind::word)));
    let aids = || json!({"items": one_of(Aid::ALL.iter().map(|aid| aid.word()))});
    let notifications = || json!({"items": one_of(preferences::Kind::ALL.map(preferences::Kind::name))});
    vec![
        // Accounts.
        ("SignUp", json!({"email": email(), "password": password(), "name": person(), "zip": zip()})),
        ("AccountPatch", json!({"email": email(), "password": password(), "name": person(), "zip": zip()})),
        ("ReadForm", json!({"up_to": like("msg_[0-9a-f]{32}", "msg_8f0000000000000000000000000000a1")})),
        ("AnnouncementForm", json!({"text": lines(ANNOUNCEMENT_CHARS_MAX), "reply_to": email()})),
        (
            "TimedMessageForm",
            json!({
                "text": lines(ANNOUNCEMENT_CHARS_MAX), "reply_to": email(), "days": number(DAYS),
                "time": like("([01][0-9]|2[0-3]):[0-5][0-9]", "10:00"), "readers": one_of(["holders", "buyers"]),
                "categories": list(0..=CATEGORIES_MAX, line(TEXT_CHARS_MAX)),
                "performance_id": id(PerformanceId::PREFIX),
            }),
        ),
        (
            "NotificationPreferences",
            json!({"sms": notifications(), "push": notifications(), "reminders": {"items": one_of(Lead::ALL.map(Lead::name))}}),
        ),
        ("PhoneForm", json!({"number": like("[+][1-9][0-9]{6,14}", "+12025550143")})),
        ("PhoneProof", json!({"code": like("[0-9]{6}", "204816")})),
        ("ReturnsForm", json!({"email": email()})),
        ("WebhookEndpointForm", json!({"url": {"maxLength": URL_BYTES_MAX}, "kinds": happenings()})),
        ("WebhookEndpointPatch", json!({"url": {"maxLength": URL_BYTES_MAX}, "kinds": happenings()})),
        ("WebhookReplayForm", json!({"since": {"format": "date-time"}})),
        // The catalog.
        (
            "VenueForm",
            json!({
                "key": key(), "kind": one_of(VenueKind::ALL.iter().map(|kind| kind.word())),
                "name": line(TEXT_CHARS_MAX), "address": fact(), "city": fact(), "region": fact(),
                "country": fact(), "zip": fact(),
                "time_zone": like("([A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*)?", "America/Los_Angeles"),
            }),
        ),
        ("PointForm", json!({"lat": number(-90..=90), "lon": number(-180..=180)})),
        ("PictureFocus", json!({"x": at_most(100), "y": at_most(100)})),
        ("PicturePatch", json!({"role": one_of(ROLES), "alt": fact()})),
        ("PictureImport", json!({"role": one_of(ROLES), "alt": fact()})),
        ("PictureOrder", json!({"hashes": {"maxItems": PICTURES_MAX}})),
        ("HallForm", json!({"key": key(), "name": line(TEXT_CHARS_MAX)})),
        ("HallName", json!({"name": line(TEXT_CHARS_MAX)})),
        (
            "EventForm",
            json!({
                "key": key(), "kind": one_of(EventKind::ALL.iter().map(|kind| kind.word())),
                "title": line(TEXT_CHARS_MAX), "description": lines_or_none(DESCRIPTION_CHARS_MAX), "host": fact(),
                "performers": names(), "genres": names(), "language": fact(), "subtitle_languages": names(),
                "duration_min": number(DURATION_MIN), "age_rating": fact(),
                "reminder_hours": number(0..=*REMINDER_HOURS.end()),
                "trailer": with(chars(0..=TRAILER_CHARS_MAX), like(WEB_ADDRESS, "https://example.com/trailer")),
            }),
        ),
        (
            "PublicationForm",
            json!({
                "events": list(1..=EVENTS_MAX, id(EventId::PREFIX)),
                "at": {"format": "date-time", "examples": ["2099-12-01T10:00:00-05:00"]},
            }),
        ),
        ("EventBatch", json!({"events": {"minItems": 1, "maxItems": EVENTS_MAX}})),
        (
            "PerformanceForm",
            json!({
                "key": key(), "event_id": id(EventId::PREFIX), "hall_id": id(HallId::PREFIX),
                "starts_at": moment(), "doors_at": moment(), "on_sale_from": moment(), "on_sale_until": moment(),
                "currency": currency(),
                "concessions": with(list(0..=CONCESSIONS_MAX, line(TEXT_CHARS_MAX)), json!({"uniqueItems": true})),
                "prices": {"minItems": 1, "maxItems": PRICES_MAX}, "ticket_limit": at_most(u16::MAX),
                "hold_minutes": minutes(1), "extension_minutes": minutes(0), "payment_minutes": minutes(1),
                "accessibility": aids(), "formats": {"items": one_of(Format::ALL.iter().map(|format| format.word()))},
            }),
        ),
        ("PriceForm", json!({"amount": number(0..=PRICE_MAX)})),
        (
            "RefundPolicyForm",
            json!({"until_hours_before": at_most(REFUND_HOURS_MAX), "share_percent": at_most(SHARE_PERCENT_MAX)}),
        ),
        (
            "TimesForm",
            json!({"starts_at": moment(), "doors_at": moment(), "on_sale_from": moment(), "on_sale_until": moment()}),
        ),
        ("CancellationForm", json!({"reason": lines(REASON_CHARS_MAX)})),
        (
            "BuyerChange",
            json!({"email": email(), "name": holder(), "reason": line(bookings::REASON_CHARS_MAX)}),
        ),
        (
            "KillForm",
            json!({"seats": {"items": seat()}, "reason": with(chars(1..=REASON_CHARS_MAX), json!({"pattern": r"\S"}))}),
        ),
        ("ReviveForm", json!({"seats": {"items": seat()}})),
        // Selling.
        (
            "Selection",
            json!({"": {"minProperties": 1, "maxProperties": 1}, "seats": some(json!({})), "areas": some(json!({}))}),
        ),
        ("BestWish", json!({"quantity": places(), "concessions": some(json!({}))})),
        ("AreaPlaces", json!({"quantity": places()})),
        (
            "Booking",
            json!({"hold_id": id(HoldId::PREFIX), "hold_token": token(), "email": email(), "name": holder()}),
        ),
        (
            "Purchase",
            json!({
                "performance_id": id(PerformanceId::PREFIX), "seats": some(json!({})), "areas": some(json!({})),
                "email": email(), "name": holder(),
            }),
        ),
        ("PaymentWish", json!({"method": with(chars(1..=METHOD_BYTES_MAX), like("[!-~]+", "card_ok"))})),
        ("Cancellation", json!({"tickets": some(id(TicketId::PREFIX)), "reason": reason()})),
        ("RefundWish", json!({"amount": {"minimum": 1}, "reason": reason()})),
        ("Transfer", json!({"email": email(), "name": holder()})),
        ("Acceptance", json!({"token": token(), "email": email(), "name": holder()})),
        // Reviews.
        ("ReviewForm", json!({"stars": number(STARS), "text": lines_or_none(TEXT_MAX)})),
        ("AnswerForm", json!({"text": lines(TEXT_MAX)})),
        ("HideForm", json!({"because": lines(TEXT_MAX)})),
        // Support.
        (
            "QuestionForm",
            json!({
                "subject": line(SUBJECT_CHARS_MAX), "message": lines(MESSAGE_CHARS_MAX), "order_id": id(OrderId::PREFIX),
                "email": email(), "name": holder(),
            }),
        ),
        ("MessageForm", json!({"message": lines(MESSAGE_CHARS_MAX), "seen": at_most(u16::MAX)})),
        (
            "ChangeForm",
            json!({
                "state": one_of(State::ALL.iter().map(|state| state.word())), "seen": at_most(u16::MAX),
                "assignee": one_of(["me", "nobody"]),
            }),
        ),
        // The cluster.
        ("TokenForm", json!({"lifetime_seconds": number(TOKEN_SECONDS)})),
        ("LimitsForm", json!({"places_per_hold": number(PLACES_PER_HOLD)})),
    ]
}
