//! Constraints on box office request bodies.

use marquee_ledger::box_office::member::ClerkPermission;
use marquee_ledger::box_office::payments::MAX_CASH_INCREMENT;
use marquee_ledger::box_office::phone_orders::LINK_MINUTES_MAX;
use marquee_ledger::catalog::terms::PRICE_MAX;
use marquee_ledger::customers::contact::{MAX_ADDRESS_CHARS, MAX_NOTE_CHARS, MAX_PHONE_CHARS};
use marquee_ledger::ids::{PackageId, RenewalId, TICKETS_PER_ORDER_MAX};
use marquee_ledger::pricing::{MAX_RULES, MAX_TEXT_CHARS};
use marquee_ledger::{AllotmentId, HoldId, OfficeId, OrderId, PerformanceId, TicketId};
use marquee_services::box_office::office_overview::MINUTES_MAX;
use marquee_services::box_office::staff_access::NAME_CHARS_MAX;
use marquee_services::customers::actions::MERGE_FIELDS;
use marquee_services::sales::input;
use marquee_state::accounts::passwords::{CHARS_MAX, CHARS_MIN};
use serde_json::{Value, json};

use super::{
    at_most, email_constraint, length_range, matching_pattern, non_blank_line, number_range, optional_line,
    optional_text, prefixed_id,
};
use crate::box_office::allotments::LEAD_DAYS_RANGE;
use crate::box_office::fields::TEXT_CHARS_MAX;
use crate::door::checkins::BATCH_SCANS_MAX;
use crate::door::rules::GATES_MAX;

pub(super) fn box_office_constraints() -> Vec<(&'static str, Value)> {
    let name = non_blank_line(NAME_CHARS_MAX);
    let name_or_none = optional_line(NAME_CHARS_MAX);
    let text = non_blank_line(TEXT_CHARS_MAX);
    let text_or_none = optional_line(TEXT_CHARS_MAX);
    let minutes = at_most(MINUTES_MAX);
    let cash = number_range(0..=PRICE_MAX);
    let [booking, ticket, performance] =
        [OrderId::PREFIX, TicketId::PREFIX, PerformanceId::PREFIX].map(prefixed_id);
    let password = length_range(CHARS_MIN..=CHARS_MAX);
    let permissions = json!({"items": {"enum": ClerkPermission::ALL.map(ClerkPermission::name)}});
    let options = json!({"promo_code": optional_line(MAX_TEXT_CHARS), "add_ons": {"maxItems": MAX_RULES}, "donation": cash});
    vec![
        (
            "MemberForm",
            json!({"name": name, "password": password, "email": email_constraint(), "gate": name}),
        ),
        ("MemberForm", json!({"permissions": permissions})),
        ("PermissionsForm", json!({"permissions": permissions})),
        ("ShiftForm", json!({"name": name})),
        ("ContactDetailsForm", json!({"phone": optional_line(MAX_PHONE_CHARS)})),
        (
            "ContactDetailsForm",
            json!({"address": optional_text(MAX_ADDRESS_CHARS), "note": optional_text(MAX_NOTE_CHARS)}),
        ),
        (
            "ContactDetailsForm",
            json!({"name": non_blank_line(input::NAME_CHARS_MAX), "email": email_constraint(), "bookings": {"items": booking}}),
        ),
        ("CustomerMergeForm", json!({"take": {"items": {"enum": MERGE_FIELDS.map(|field| field.0)}}})),
        ("NoteForm", json!({"note": text_or_none})),
        ("ReservationForm", json!({"name": name, "phone": name_or_none, "until_minutes_before": minutes})),
        ("PaymentLinkForm", json!({"email": email_constraint()})),
        ("PaymentLinkForm", json!({"expires_in_minutes": number_range(1..=LINK_MINUTES_MAX)})),
        ("TillPaymentLinkForm", json!({"expires_in_minutes": number_range(1..=LINK_MINUTES_MAX)})),
        ("TillPaymentLinkForm", json!({"until_minutes_before": minutes})),
        ("TillRenewalLinkForm", json!({"package_id": prefixed_id(PackageId::PREFIX)})),
        ("TillRenewalLinkForm", json!({"renewal_id": prefixed_id(RenewalId::PREFIX)})),
        ("OpeningForm", json!({"currency": matching_pattern("[A-Z]{3}", "USD"), "float": cash})),
        ("OpeningForm", json!({"cash_increment": number_range(1..=MAX_CASH_INCREMENT)})),
        ("MovementForm", json!({"amount": number_range(-PRICE_MAX..=PRICE_MAX), "reason": text})),
        ("ClosingForm", json!({"counted": cash})),
        ("HandoutForm", json!({"booking_id": booking})),
        ("TradeForm", json!({"given": cash, "card": cash, "note": text_or_none})),
        ("TillSettlementForm", json!({"booking_id": booking, "given": cash})),
        ("TillQuoteForm", json!({"card": cash})),
        (
            "QuotedSaleForm",
            json!({"performance_id": performance, "reservation_id": prefixed_id(HoldId::PREFIX)}),
        ),
        ("QuotedSaleForm", json!({"tickets": {"maxItems": TICKETS_PER_ORDER_MAX}})),
        ("QuotedSaleForm", options.clone()),
        ("QuotedReturnForm", json!({"booking_id": booking, "ticket_ids": {"items": ticket}})),
        ("TillAddOnForm", json!({"key": optional_line(MAX_TEXT_CHARS), "quantity": at_most(u16::MAX)})),
        ("TillBasketSaleForm", json!({"name": name_or_none, "email": email_constraint()})),
        ("TillBasketVoidForm", json!({"reason": text})),
        (
            "TillPackageForm",
            json!({"package_id": prefixed_id(PackageId::PREFIX), "renewal_id": prefixed_id(RenewalId::PREFIX)}),
        ),
        ("TillCardSaleForm", json!({"code": matching_pattern("([ -]?[A-Za-z0-9]){4,64}", "7731-0042")})),
        ("TillCardSaleForm", json!({"product_id": performance, "amount": cash})),
        ("SaleForm", options),
        ("SaleForm", json!({"performance_id": performance, "reservation_id": prefixed_id(HoldId::PREFIX)})),
        ("SaleForm", json!({"name": name_or_none, "email": email_constraint()})),
        ("ReturnForm", json!({"booking_id": booking, "ticket_ids": {"items": ticket}, "reason": text})),
        (
            "ScanForm",
            json!({"ticket_id": ticket, "companion_id": ticket, "gate": name_or_none, "performance_ids": {"items": performance}}),
        ),
        ("UndoScanForm", json!({"ticket_id": ticket})),
        ("ScanBatch", json!({"scans": {"maxItems": BATCH_SCANS_MAX}})),
        ("DoorRules", json!({"opens_minutes_before": minutes, "closes_minutes_after": minutes})),
        ("DoorRules", json!({"entries": number_range(1..=u16::MAX), "gates": {"maxItems": GATES_MAX}})),
        ("GateRule", json!({"name": name, "price_categories": {"maxItems": GATES_MAX}})),
        ("BranchForm", json!({"name": name, "limit": at_most(u32::MAX)})),
        ("BranchRule", json!({"days_ahead": number_range(LEAD_DAYS_RANGE), "back_minutes_before": minutes})),
        ("RowShare", json!({"percent": number_range(1..=100), "rows": text_or_none, "section": text})),
        (
            "AllotmentForm",
            json!({"branch_id": prefixed_id(OfficeId::PREFIX), "back_minutes_before": minutes}),
        ),
        ("RelinquishmentForm", json!({"allotment_id": prefixed_id(AllotmentId::PREFIX)})),
        ("VoidForm", json!({"booking_id": booking})),
    ]
}
