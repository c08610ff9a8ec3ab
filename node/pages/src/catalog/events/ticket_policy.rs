//! The event form's fields for names on tickets and for transfers.

use marquee_state::catalog::terms::TicketPolicy;

use crate::back_office::forms::form::{Field, FieldGroup, FieldOption, FormValues};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;

const NAMES_FIELD: &str = "attendee_names";
const DEADLINE_FIELD: &str = "name_deadline_hours";
const TRANSFERS_FIELD: &str = "transfers";

pub(super) fn policy_group(localizer: &Localizer) -> FieldGroup {
    let option = |value: &str, key| FieldOption::new(value, localizer.t(key));
    let names = vec![option("false", "policy-names-buyer"), option("true", "policy-names-each")];
    let transfers = vec![option("true", "policy-transfers-on"), option("false", "policy-transfers-off")];
    let fields = vec![
        Field::select(NAMES_FIELD, localizer.t("policy-names"), names)
            .with_hint(localizer.t("policy-names-hint")),
        Field::number(DEADLINE_FIELD, localizer.t("policy-deadline"))
            .with_hint(localizer.t("policy-deadline-hint"))
            .shown_when(NAMES_FIELD, &["true"]),
        Field::select(TRANSFERS_FIELD, localizer.t("policy-transfers"), transfers)
            .with_hint(localizer.t("policy-transfers-hint")),
    ];
    FieldGroup::new(localizer.t("policy-title"), fields).collapsed()
}

pub(super) fn push_policy(fields: &mut FormValues, policy: TicketPolicy) {
    fields.push(NAMES_FIELD, policy.asks_for_names.to_string());
    fields.push(DEADLINE_FIELD, policy.name_deadline_hours.to_string());
    fields.push(TRANSFERS_FIELD, (!policy.forbids_transfers).to_string());
}

pub(super) fn parse_policy(form_state: &mut FormState) -> TicketPolicy {
    let FormState { fields, errors, .. } = form_state;
    let mut policy = TicketPolicy {
        asks_for_names: fields.get(NAMES_FIELD) == "true",
        forbids_transfers: fields.get(TRANSFERS_FIELD) == "false",
        ..TicketPolicy::default()
    };
    let hours: i64 = fields.parse_number(DEADLINE_FIELD, errors).unwrap_or(0);
    // Validation then states the range.
    policy.name_deadline_hours = u16::try_from(hours).unwrap_or(u16::MAX);
    policy
}
