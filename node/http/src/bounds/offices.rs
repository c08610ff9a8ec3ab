//! Constraints on box office request bodies.

use marquee_ledger::terms::PRICE_MAX;
use marquee_ledger::{AllotmentId, HoldId, OfficeId, OrderId, PerformanceId, TicketId};
use marquee_state::accounts::passwords::{CHARS_MAX, CHARS_MIN};
use serde_json::{Value, json};

use super::{at_most, chars, email, id, like, line, line_or_none, number};
use crate::office::allotments::DAYS_AHEAD;
use crate::office::checkins::SCANS_MAX;
use crate::office::fields::{MINUTES_MAX, NAME_CHARS_MAX, TEXT_CHARS_MAX};
use crate::office::rules::GATES_MAX;

pub(super) fn all() -> Vec<(&'static str, Value)> {
    let (name, name_or_none) = (line(NAME_CHARS_MAX), line_or_none(NAME_CHARS_MAX));
    let (text, text_or_none) = (line(TEXT_CHARS_MAX), line_or_none(TEXT_CHARS_MAX));
    let (minutes, cash) = (at_most(MINUTES_MAX), number(0..=PRICE_MAX));
    let [booking, ticket, performance] = [OrderId::PREFIX, TicketId::PREFIX, PerformanceId::PREFIX].map(id);
    let password = chars(CHARS_MIN..=CHARS_MAX);
    vec![
        ("MemberForm", json!({"name": name, "password": password, "email": email(), "gate": name})),
        ("ShiftForm", json!({"name": name})),
        ("NoteForm", json!({"note": text_or_none})),
        ("ReservationForm", json!({"name": name, "phone": name_or_none, "until_minutes_before": minutes})),
        ("OpeningForm", json!({"currency": like("[A-Z]{3}", "USD"), "float": cash})),
        ("MovementForm", json!({"amount": number(-PRICE_MAX..=PRICE_MAX), "reason": text})),
        ("ClosingForm", json!({"counted": cash})),
        ("HandoutForm", json!({"booking_id": booking})),
        ("TradeForm", json!({"given": cash, "note": text_or_none})),
        ("SaleForm", json!({"performance_id": performance, "reservation_id": id(HoldId::PREFIX)})),
        ("SaleForm", json!({"name": name_or_none, "email": email()})),
        ("ReturnForm", json!({"booking_id": booking, "ticket_ids": {"items": ticket}, "reason": text})),
        (
            "ScanForm",
            json!({"ticket_id": ticket, "gate": name_or_none, "performance_ids": {"items": performance}}),
        ),
        ("ScanBatch", json!({"scans": {"maxItems": SCANS_MAX}})),
        ("DoorRules", json!({"opens_minutes_before": minutes, "closes_minutes_after": minutes})),
        ("DoorRules", json!({"entries": number(1..=u16::MAX), "gates": {"maxItems": GATES_MAX}})),
        ("GateRule", json!({"name": name, "price_categories": {"maxItems": GATES_MAX}})),
        ("BranchForm", json!({"name": name, "limit": at_most(u32::MAX)})),
        ("BranchRule", json!({"days_ahead": number(DAYS_AHEAD), "back_minutes_before": minutes})),
        ("RowShare", json!({"percent": number(1..=100), "rows": text_or_none, "section": text})),
        ("AllotmentForm", json!({"branch_id": id(OfficeId::PREFIX), "back_minutes_before": minutes})),
        ("RelinquishmentForm", json!({"allotment_id": id(AllotmentId::PREFIX)})),
        ("VoidForm", json!({"booking_id": booking})),
    ]
}
