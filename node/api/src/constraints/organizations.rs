//! Constraints on the request bodies of organizations.

use marquee_ledger::accounting::statement::StatementItemKind;
use marquee_ledger::{OrganizationId, VenueId};
use marquee_services::accounting::statements::manual_kinds;
use marquee_services::organizations::account_mapping::RATES_MAX;
use marquee_services::organizations::invoicing::{
    COMPONENTS_MAX, NOTE_CHARS_MAX, PAYMENT_DAYS_MAX, TAXES_MAX,
};
use marquee_services::organizations::{FEE_BASIS_POINTS_MAX, SESSION_MINUTES_RANGE};
use marquee_state::catalog::validation::{DESCRIPTION_CHARS_MAX, TEXT_CHARS_MAX};
use marquee_state::organizations::command::MEMBER_VENUES_MAX;
use marquee_state::organizations::{AccountingProgram, MemberRole};
use marquee_state::slugs::SLUG_CHARS;
use serde_json::{Value, json};

use super::{
    array_of, at_most, combine_constraints, email_constraint, length_range, matching_pattern, non_blank_line,
    number_range, one_of, optional_line, optional_text, prefixed_id,
};

/// Returns the field constraints of each schema, by schema name.
pub(super) fn organization_constraints() -> Vec<(&'static str, Value)> {
    let name = || non_blank_line(TEXT_CHARS_MAX);
    let line = || optional_line(TEXT_CHARS_MAX);
    let role = || one_of(MemberRole::ALL.map(MemberRole::name));
    let venues = || array_of(0..=MEMBER_VENUES_MAX, prefixed_id(VenueId::PREFIX));
    let program = one_of(AccountingProgram::ALL.iter().map(|program| program.name()));
    let statement_kind = one_of(manual_kinds(OrganizationId(0), "").iter().map(StatementItemKind::name));
    let slug = matching_pattern("[a-z0-9]+(-[a-z0-9]+)*", "riverside-players");
    vec![
        ("OrganizationForm", json!({"name": name()})),
        (
            "OrganizationPatch",
            json!({
                "name": name(), "legal_name": line(), "tax_number": line(),
                "street_address": optional_text(TEXT_CHARS_MAX),
                "contact_email": line(), "contact_phone": line(), "terms": optional_text(DESCRIPTION_CHARS_MAX),
                "color": matching_pattern("(#[0-9A-Fa-f]{6})?", "#1a2b3c"),
            }),
        ),
        (
            "InvoiceSettings",
            json!({
                "payment_days": at_most(PAYMENT_DAYS_MAX), "taxes": {"maxItems": TAXES_MAX}, "note": optional_text(NOTE_CHARS_MAX),
            }),
        ),
        ("StorefrontForm", json!({"slug": combine_constraints(length_range(SLUG_CHARS), slug)})),
        ("BankDetails", json!({"holder": name()})),
        (
            "TaxDescription",
            json!({"name": line(), "exemption": line(), "components": {"maxItems": COMPONENTS_MAX}}),
        ),
        ("TaxComponent", json!({"name": name()})),
        ("AccountMapping", json!({"program": program, "rates": {"maxItems": RATES_MAX}})),
        ("StatementForm", json!({"venue_id": prefixed_id(VenueId::PREFIX), "kind": statement_kind})),
        ("StatementReversalForm", json!({"venue_id": prefixed_id(VenueId::PREFIX)})),
        ("PayoutImportRequest", json!({"venue_id": prefixed_id(VenueId::PREFIX)})),
        ("OrganizationPolicy", json!({"session_max_minutes": number_range(SESSION_MINUTES_RANGE)})),
        (
            "OrganizationFee",
            json!({"basis_points": at_most(FEE_BASIS_POINTS_MAX), "fixed": at_most(u32::MAX)}),
        ),
        (
            "OrganizationShare",
            json!({"venue_id": prefixed_id(VenueId::PREFIX), "organization_id": prefixed_id(OrganizationId::PREFIX)}),
        ),
        (
            "OrganizationControls",
            json!({"catalog_bytes_max": at_most(u64::MAX), "imported_emails_max": at_most(u64::MAX)}),
        ),
        ("OrganizationStatusForm", json!({"status": one_of(["active", "suspended", "declined"])})),
        ("MembershipForm", json!({"role": role(), "venues": venues()})),
        ("InvitationForm", json!({"email": email_constraint(), "role": role(), "venues": venues()})),
        (
            "ApiKeyForm",
            json!({"name": name(), "role": role(), "venues": venues(), "expires_at": {"format": "date-time"}}),
        ),
    ]
}
