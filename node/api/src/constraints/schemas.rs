//! Constraints on request bodies, by schema and field.

use marquee_formats::forms::recurrence::{INTERVAL_MINUTES, WEEKDAYS};
use marquee_formats::forms::terms::{REFUND_HOURS_MAX, TIMEOUT_MINUTES_MAX};
use marquee_ledger::catalog::capacity::CAPACITY_MAX;
use marquee_ledger::checkout::basket::MAX_HOLDS;
use marquee_ledger::checkout::input::MAX_ANSWER_CHARS;
use marquee_ledger::ids::{
    EventId, HallId, HoldId, OrderId, PerformanceId, TICKETS_PER_ORDER_MAX, TicketId, VenueId,
};
use marquee_ledger::reports::campaigns::{CAMPAIGN_CHARS_MAX, CAMPAIGN_PARAMETERS};
use marquee_ledger::{packages, waiting_room};
use marquee_services::catalog::{REASON_CHARS_MAX, capacity};
use marquee_services::checkout::use_cases::PAYMENT_METHOD_BYTES_MAX;
use marquee_services::door::admission_window::WINDOW_MINUTES_MAX;
use marquee_services::sales::input;
use marquee_state::accounts::passwords::{CHARS_MAX as PASSWORD_CHARS_MAX, CHARS_MIN as PASSWORD_CHARS_MIN};
use marquee_state::accounts::personal_data::{NAME_CHARS_MAX, ZIP_CHARS_MAX};
use marquee_state::catalog::command::EVENT_BATCH_MAX;
use marquee_state::catalog::entity::{Aid, Format};
use marquee_state::catalog::images::IMAGES_MAX;
use marquee_state::catalog::validation::{
    CONCESSIONS_MAX, DESCRIPTION_CHARS_MAX, DURATION_MINUTES_RANGE, KEY_CHARS_MAX, LIST_ITEMS_MAX, PRICE_MAX,
    PRICES_MAX, REFUND_PERCENT_MAX, REMINDER_HOURS_RANGE, TEXT_CHARS_MAX, TRAILER_CHARS_MAX,
    VISITOR_NOTE_CHARS_MAX,
};
use marquee_state::catalog::{EventKind, VenueKind};
use marquee_state::directory::KeyKind;
use marquee_state::messages::announcements::TEXT_CHARS_MAX as ANNOUNCEMENT_CHARS_MAX;
use marquee_state::messages::preferences::{self, ReminderLeadTime};
use marquee_state::messages::scheduled::{DAY_OFFSET_RANGE, PRICE_CATEGORIES_MAX};
use marquee_state::reviews::entity::{REVIEW_CHARS_MAX, STARS_RANGE};
use marquee_state::support::ConversationStatus;
use marquee_state::support::entity::{SUBJECT_CHARS_MAX, TEXT_CHARS_MAX as MESSAGE_CHARS_MAX};
use marquee_state::webhooks::WebhookEventType;
use marquee_state::webhooks::command::URL_BYTES_MAX;
use marquee_views::checkout::input::ENTERED_CODE_CHARS_MAX;
use serde_json::{Value, json};

use super::{
    array_of, at_most, combine_constraints, email_constraint, length_range, matching_pattern, non_blank_line,
    non_blank_text, number_range, one_of, optional_line, optional_text, prefixed_id, token_constraint,
};
use crate::catalog::images::IMAGE_ROLES;
use crate::operations::edge_credentials::EDGE_NAME_CHARS_MAX;
use crate::operations::signing_keys::KEY_DELAY_SECONDS;
use crate::operations::{SEATS_PER_HOLD_RANGE, TOKEN_LIFETIME_SECONDS};

/// A local date and time, optionally with a UTC offset.
const DATE_TIME_PATTERN: &str = concat!(
    "(19[7-9][0-9]|2[01][0-9]{2}|2200)-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])",
    "T([01][0-9]|2[0-3]):[0-5][0-9](:[0-5][0-9])?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])?",
);

/// An HTTP or HTTPS URL, or an empty string.
const URL_PATTERN: &str = " *(https?://[A-Za-z0-9.:-]+([/?#][!-~]*)?)?";

/// Returns the field constraints of each request schema, by schema name. An empty field name means the schema
/// itself.
pub(super) fn schema_constraints() -> Vec<(&'static str, Value)> {
    let password = || length_range(PASSWORD_CHARS_MIN..=PASSWORD_CHARS_MAX);
    let zip = || {
        combine_constraints(
            length_range(1..=ZIP_CHARS_MAX),
            matching_pattern("[A-Za-z0-9-]([A-Za-z0-9 -]*[A-Za-z0-9-])?", "94612"),
        )
    };
    let person = || non_blank_line(NAME_CHARS_MAX);
    let holder = || optional_line(input::NAME_CHARS_MAX);
    let attendees = || json!({"attendees": array_of(0..=TICKETS_PER_ORDER_MAX, holder())});
    let hold_options = || {
        json!({
            "promo_code": optional_line(ENTERED_CODE_CHARS_MAX), "add_ons": {"maxItems": marquee_ledger::pricing::MAX_RULES},
            "donation": {"minimum": 0},
        })
    };
    let checkout = || {
        json!({
            "expected_total": {"minimum": 0}, "answers": {"maxProperties": marquee_ledger::pricing::MAX_RULES},
            "billing_address": optional_text(MAX_ANSWER_CHARS),
        })
    };
    let reason = || optional_line(input::REASON_CHARS_MAX);
    let key = || non_blank_line(KEY_CHARS_MAX);
    let fact = || optional_line(TEXT_CHARS_MAX);
    let names = || array_of(0..=LIST_ITEMS_MAX, non_blank_line(TEXT_CHARS_MAX));
    let moment = || matching_pattern(DATE_TIME_PATTERN, "2099-12-05T19:30");
    let currency = || matching_pattern("[A-Z]{3}", "USD");
    let places = || number_range(1..=TICKETS_PER_ORDER_MAX);
    let minutes = |least: u32| number_range(least..=TIMEOUT_MINUTES_MAX);
    let some = |each: Value| array_of(1..=TICKETS_PER_ORDER_MAX, each);
    let seat = || matching_pattern("[0-9a-z]{4}-[0-9]{1,6}", "k7m2-118");
    let happenings = || {
        array_of(
            1..=WebhookEventType::ALL.len(),
            one_of(WebhookEventType::ALL.into_iter().map(WebhookEventType::as_str)),
        )
    };
    let aids = || json!({"items": one_of(Aid::ALL.iter().map(|aid| aid.word()))});
    let notifications = || json!({"items": one_of(preferences::NotificationKind::ALL.map(preferences::NotificationKind::name))});
    vec![
        // Accounts.
        (
            "SignUp",
            json!({"email": email_constraint(), "password": password(), "name": person(), "zip": zip()}),
        ),
        (
            "AccountPatch",
            json!({"email": email_constraint(), "password": password(), "name": person(), "zip": zip()}),
        ),
        (
            "ReadForm",
            json!({"up_to": matching_pattern("msg_[0-9a-f]{32}", "msg_8f0000000000000000000000000000a1")}),
        ),
        (
            "AnnouncementForm",
            json!({"text": non_blank_text(ANNOUNCEMENT_CHARS_MAX), "reply_to": email_constraint()}),
        ),
        (
            "TimedMessageForm",
            json!({
                "text": non_blank_text(ANNOUNCEMENT_CHARS_MAX), "reply_to": email_constraint(), "days": number_range(DAY_OFFSET_RANGE),
                "time": matching_pattern("([01][0-9]|2[0-3]):[0-5][0-9]", "10:00"), "readers": one_of(["holders", "buyers"]),
                "categories": array_of(0..=PRICE_CATEGORIES_MAX, non_blank_line(TEXT_CHARS_MAX)),
                "performance_id": prefixed_id(PerformanceId::PREFIX),
            }),
        ),
        (
            "NotificationPreferences",
            json!({"sms": notifications(), "push": notifications(), "reminders": {"items": one_of(ReminderLeadTime::ALL.map(ReminderLeadTime::name))}}),
        ),
        ("PhoneForm", json!({"number": matching_pattern("[+][1-9][0-9]{6,14}", "+12025550143")})),
        ("PhoneProof", json!({"code": matching_pattern("[0-9]{6}", "204816")})),
        ("ReturnsForm", json!({"email": email_constraint()})),
        (
            "WaitlistPartyForm",
            json!({
                "quantity": number_range(1..=marquee_ledger::waitlist::PARTY_SIZE_MAX),
                "price_category": non_blank_line(KEY_CHARS_MAX), "email": email_constraint(),
            }),
        ),
        ("GuestErasureForm", json!({"email": email_constraint(), "attendee_name": holder()})),
        ("WebhookEndpointForm", json!({"url": {"maxLength": URL_BYTES_MAX}, "kinds": happenings()})),
        ("WebhookEndpointPatch", json!({"url": {"maxLength": URL_BYTES_MAX}, "kinds": happenings()})),
        ("WebhookReplayForm", json!({"since": {"format": "date-time"}})),
        // The catalog.
        (
            "VenueForm",
            json!({
                "key": key(), "kind": one_of(VenueKind::ALL.iter().map(|kind| kind.word())),
                "name": non_blank_line(TEXT_CHARS_MAX), "address": optional_text(TEXT_CHARS_MAX), "city": fact(), "region": fact(),
                "country": fact(), "zip": fact(),
                "time_zone": matching_pattern("([A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*)?", "America/Los_Angeles"),
            }),
        ),
        ("PointForm", json!({"lat": number_range(-90..=90), "lon": number_range(-180..=180)})),
        ("PictureFocus", json!({"x": at_most(100), "y": at_most(100)})),
        ("PicturePatch", json!({"role": one_of(IMAGE_ROLES), "alt": fact()})),
        ("PictureImport", json!({"role": one_of(IMAGE_ROLES), "alt": fact()})),
        ("PictureOrder", json!({"hashes": {"maxItems": IMAGES_MAX}})),
        ("HallForm", json!({"key": key(), "name": non_blank_line(TEXT_CHARS_MAX)})),
        ("HallName", json!({"name": non_blank_line(TEXT_CHARS_MAX)})),
        (
            "EventForm",
            json!({
                "key": key(), "kind": one_of(EventKind::ALL.iter().map(|kind| kind.word())),
                "title": non_blank_line(TEXT_CHARS_MAX), "description": optional_text(DESCRIPTION_CHARS_MAX), "host": fact(),
                "performers": names(), "genres": names(), "language": fact(), "subtitle_languages": names(),
                "duration_min": number_range(DURATION_MINUTES_RANGE), "age_rating": fact(),
                "reminder_hours": number_range(0..=*REMINDER_HOURS_RANGE.end()),
                "visitor_note": optional_text(VISITOR_NOTE_CHARS_MAX),
                "trailer": combine_constraints(length_range(0..=TRAILER_CHARS_MAX), matching_pattern(URL_PATTERN, "https://example.com/trailer")),
            }),
        ),
        (
            "PublicationForm",
            json!({
                "events": array_of(1..=EVENT_BATCH_MAX, prefixed_id(EventId::PREFIX)),
                "at": {"format": "date-time", "examples": ["2099-12-01T10:00:00-05:00"]},
            }),
        ),
        ("EventBatch", json!({"events": {"minItems": 1, "maxItems": EVENT_BATCH_MAX}})),
        (
            "PerformanceForm",
            json!({
                "key": key(), "event_id": prefixed_id(EventId::PREFIX), "hall_id": prefixed_id(HallId::PREFIX),
                "starts_at": moment(), "doors_at": moment(), "on_sale_from": moment(), "on_sale_until": moment(),
                "currency": currency(),
                "concessions": {"minItems": 0, "maxItems": CONCESSIONS_MAX, "uniqueItems": true},
                "prices": {"minItems": 1, "maxItems": PRICES_MAX}, "ticket_limit": at_most(u16::MAX),
                "hold_minutes": minutes(1), "extension_minutes": minutes(0), "payment_minutes": minutes(1),
                "accessibility": aids(), "formats": {"items": one_of(Format::ALL.iter().map(|format| format.word()))},
            }),
        ),
        (
            "RepetitionForm",
            json!({
                "from": {"format": "date"}, "until": {"format": "date"}, "except": {"items": {"format": "date"}},
                "weekdays": {"items": one_of(WEEKDAYS.iter().map(|(word, _day)| *word))},
                "opens_minutes_before": at_most(WINDOW_MINUTES_MAX), "closes_minutes_after": at_most(WINDOW_MINUTES_MAX),
            }),
        ),
        ("RepetitionInterval", json!({"every_minutes": number_range(INTERVAL_MINUTES)})),
        ("PriceForm", json!({"amount": number_range(0..=PRICE_MAX)})),
        (
            "RefundPolicyForm",
            json!({"until_hours_before": at_most(REFUND_HOURS_MAX), "share_percent": at_most(REFUND_PERCENT_MAX)}),
        ),
        (
            "TimesForm",
            json!({"starts_at": moment(), "doors_at": moment(), "on_sale_from": moment(), "on_sale_until": moment()}),
        ),
        ("CancellationForm", json!({"reason": non_blank_text(REASON_CHARS_MAX)})),
        (
            "BuyerChange",
            json!({
                "email": email_constraint(), "name": holder(), "reason": non_blank_line(input::REASON_CHARS_MAX),
                "answers": {"maxProperties": marquee_ledger::pricing::MAX_RULES},
            }),
        ),
        (
            "KillForm",
            json!({"seats": {"items": seat()}, "reason": combine_constraints(length_range(1..=REASON_CHARS_MAX), json!({"pattern": r"\S"}))}),
        ),
        (
            "CapacityForm",
            json!({"capacity": number_range(1..=CAPACITY_MAX), "withheld": number_range(0..=CAPACITY_MAX)}),
        ),
        (
            "EventCapacityForm",
            json!({
                "capacity": number_range(1..=CAPACITY_MAX), "withheld": number_range(0..=CAPACITY_MAX),
                "hall_id": prefixed_id(HallId::PREFIX),
                "performance_ids": array_of(0..=capacity::PERFORMANCES_MAX, prefixed_id(PerformanceId::PREFIX)),
            }),
        ),
        ("ReviveForm", json!({"seats": {"items": seat()}})),
        (
            "WaitingRoomForm",
            json!({
                "admissions_per_minute": number_range(waiting_room::ADMISSIONS_PER_MINUTE_RANGE),
                "performance_ids": array_of(0..=waiting_room::SHARING_PERFORMANCES_MAX, prefixed_id(PerformanceId::PREFIX)),
            }),
        ),
        ("WaitingRoomPatch", json!({"message": optional_line(waiting_room::MESSAGE_CHARS_MAX)})),
        // Selling.
        (
            "Selection",
            json!({"": {"minProperties": 1, "maxProperties": 1}, "seats": some(json!({})), "areas": some(json!({}))}),
        ),
        ("HoldForm", json!({"seats": some(json!({})), "areas": some(json!({}))})),
        ("HoldForm", hold_options()),
        ("HoldPatch", hold_options()),
        ("Purchase", hold_options()),
        ("Purchase", checkout()),
        ("Booking", checkout()),
        ("Booking", attendees()),
        ("Purchase", attendees()),
        ("BasketHold", attendees()),
        ("AttendeeNames", json!({"names": {"maxProperties": TICKETS_PER_ORDER_MAX}})),
        ("JoinHoldsForm", json!({"holds": array_of(1..=MAX_HOLDS, json!({}))})),
        ("Basket", checkout()),
        (
            "Basket",
            json!({"holds": array_of(1..=MAX_HOLDS, json!({})), "email": email_constraint(), "name": holder()}),
        ),
        (
            "BasketHold",
            json!({"hold_id": prefixed_id(HoldId::PREFIX), "hold_token": token_constraint(), "answers": checkout()["answers"]}),
        ),
        (
            "AddOnChoice",
            json!({"key": {"maxLength": marquee_ledger::pricing::MAX_TEXT_CHARS}, "quantity": at_most(u16::MAX)}),
        ),
        (
            "PackageForm",
            json!({
                "name": non_blank_line(packages::MAX_NAME_CHARS),
                "description": length_range(0..=packages::MAX_DESCRIPTION_CHARS),
                "performance_ids": array_of(2..=packages::MAX_CHOICE_DATES, prefixed_id(PerformanceId::PREFIX)),
                "min_events": number_range(2..=packages::MAX_FIXED_PACKAGE_DATES),
                "prices": array_of(1..=packages::MAX_PRICES, json!({})),
            }),
        ),
        (
            "PackageHoldForm",
            json!({"performances": array_of(1..=packages::MAX_FIXED_PACKAGE_DATES, json!({}))}),
        ),
        ("PackageSeats", json!({"performance_id": prefixed_id(PerformanceId::PREFIX)})),
        ("BestWish", json!({"quantity": places(), "concessions": some(json!({}))})),
        ("AreaPlaces", json!({"quantity": places()})),
        (
            "Booking",
            json!({"hold_id": prefixed_id(HoldId::PREFIX), "hold_token": token_constraint(), "email": email_constraint(), "name": holder()}),
        ),
        (
            "Purchase",
            json!({
                "performance_id": prefixed_id(PerformanceId::PREFIX), "seats": some(json!({})), "areas": some(json!({})),
                "email": email_constraint(), "name": holder(),
            }),
        ),
        (
            "Campaign",
            Value::from_iter(CAMPAIGN_PARAMETERS.map(|name| (name, optional_line(CAMPAIGN_CHARS_MAX)))),
        ),
        (
            "PaymentWish",
            json!({"method": combine_constraints(length_range(1..=PAYMENT_METHOD_BYTES_MAX), matching_pattern("[!-~]+", "card_ok"))}),
        ),
        ("Cancellation", json!({"tickets": some(prefixed_id(TicketId::PREFIX)), "reason": reason()})),
        (
            "ExchangeForm",
            json!({"tickets": some(prefixed_id(TicketId::PREFIX)), "performance_id": prefixed_id(PerformanceId::PREFIX)}),
        ),
        ("SeatMoveForm", json!({"seats": {"minItems": 1, "maxItems": TICKETS_PER_ORDER_MAX}})),
        ("PurchaseCancellation", json!({"reason": reason()})),
        ("RefundWish", json!({"lines": {"minItems": 1, "items": at_most(u16::MAX)}})),
        (
            "RefundWish",
            json!({"amount": {"minimum": 1}, "tickets": {"items": prefixed_id(TicketId::PREFIX)}, "reason": reason()}),
        ),
        ("GiftCardForm", json!({"currency": currency(), "venue_id": prefixed_id(VenueId::PREFIX)})),
        (
            "GiftCardForm",
            json!({"amount": {"minimum": 1}, "reason": non_blank_line(input::REASON_CHARS_MAX)}),
        ),
        ("GiftCardWriteOffForm", json!({"reason": non_blank_line(input::REASON_CHARS_MAX)})),
        ("GiftCardChangeForm", json!({"reason": non_blank_line(input::REASON_CHARS_MAX)})),
        ("PromoCodePatch", json!({"currency": currency(), "venue_id": prefixed_id(VenueId::PREFIX)})),
        ("PaymentRecoveryForm", json!({"account": matching_pattern("acct_[A-Za-z0-9_]+", "acct_1A2b3C")})),
        ("RefundSettlement", json!({"reason": reason()})),
        (
            "RefundsPayment",
            json!({"amount": {"minimum": 1}, "reason": non_blank_line(input::REASON_CHARS_MAX)}),
        ),
        (
            "PaymentReversal",
            json!({"amount": {"minimum": 1}, "reason": non_blank_line(input::REASON_CHARS_MAX)}),
        ),
        (
            "InvoicePayment",
            json!({"amount": {"minimum": 1}, "reason": non_blank_line(input::REASON_CHARS_MAX)}),
        ),
        (
            "CompForm",
            json!({
                "seats": some(json!({})), "areas": some(json!({})), "email": email_constraint(), "name": holder(),
                "reason": non_blank_line(input::REASON_CHARS_MAX),
            }),
        ),
        (
            "GuestListForm",
            json!({
                "guests": array_of(1..=marquee_ledger::checkout::guest_list::MAX_GUESTS, json!({})),
                "reason": optional_line(input::REASON_CHARS_MAX),
            }),
        ),
        (
            "GuestForm",
            json!({"name": non_blank_text(input::NAME_CHARS_MAX), "quantity": places(), "email": email_constraint()}),
        ),
        ("InvoiceWriteOff", json!({"reason": non_blank_line(input::REASON_CHARS_MAX)})),
        ("BillingDocumentRequest", json!({"billing_address": optional_text(MAX_ANSWER_CHARS)})),
        ("Transfer", json!({"email": email_constraint(), "name": holder()})),
        ("Acceptance", json!({"token": token_constraint(), "email": email_constraint(), "name": holder()})),
        // Reviews.
        ("ReviewForm", json!({"stars": number_range(STARS_RANGE), "text": optional_text(REVIEW_CHARS_MAX)})),
        ("AnswerForm", json!({"text": non_blank_text(REVIEW_CHARS_MAX)})),
        ("HideForm", json!({"because": non_blank_text(REVIEW_CHARS_MAX)})),
        // Support.
        (
            "QuestionForm",
            json!({
                "subject": non_blank_line(SUBJECT_CHARS_MAX), "message": non_blank_text(MESSAGE_CHARS_MAX), "order_id": prefixed_id(OrderId::PREFIX),
                "email": email_constraint(), "name": holder(),
            }),
        ),
        ("MessageForm", json!({"message": non_blank_text(MESSAGE_CHARS_MAX), "seen": at_most(u16::MAX)})),
        (
            "ChangeForm",
            json!({
                "state": one_of(ConversationStatus::ALL.iter().map(|state| state.as_str())), "seen": at_most(u16::MAX),
                "assignee": one_of(["me", "nobody"]),
            }),
        ),
        // The cluster.
        ("TokenForm", json!({"lifetime_seconds": number_range(TOKEN_LIFETIME_SECONDS)})),
        ("EdgeCredentialForm", json!({"name": non_blank_line(EDGE_NAME_CHARS_MAX)})),
        (
            "KeyRotationForm",
            json!({"kind": one_of(KeyKind::ALL.map(KeyKind::name)), "delay_seconds": number_range(KEY_DELAY_SECONDS)}),
        ),
        (
            "KeyRetirementForm",
            json!({"kind": one_of(KeyKind::ALL.map(KeyKind::name)), "number": at_most(u32::MAX)}),
        ),
        ("LimitsForm", json!({"places_per_hold": number_range(SEATS_PER_HOLD_RANGE)})),
    ]
}
