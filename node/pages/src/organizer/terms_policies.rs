//! The fields for cancellation, exchanges and limits, in every form that has them. A blank one is inherited.

use marquee_formats::forms::PartialTermsForm;
use marquee_services::catalog::terms::{PartialTerms, TermsField};

use super::form::{Field, FieldErrors, FieldGroup, FieldOption, FormValues};
use super::localizer::Localizer;
use super::terms_editor::TermsEditor;
use super::terms_groups::field_title;

/// Each policy with its field name and the message key of its label.
const POLICIES: [(TermsField, &str, &str); 7] = [
    (TermsField::RefundDeadline, "refund_until_hours_before", "org-refund-hours"),
    (TermsField::RefundShare, "fee_percent", "org-fee"),
    (TermsField::AllowsExchange, "allows_exchange", "rules-exchanges"),
    (TermsField::TicketLimit, "ticket_limit", "org-ticket-limit"),
    (TermsField::Hold, "hold_minutes", "org-hold-minutes"),
    (TermsField::Extension, "extension_minutes", "org-extension-minutes"),
    (TermsField::Payment, "payment_minutes", "org-payment-minutes"),
];
const HINTS: [(TermsField, &str); 4] = [
    (TermsField::RefundDeadline, "org-refund-hours-hint"),
    (TermsField::RefundShare, "org-fee-hint"),
    (TermsField::TicketLimit, "org-ticket-limit-hint"),
    (TermsField::Hold, "org-hold-minutes-hint"),
];
/// The index of the first limit in [`POLICIES`].
const FIRST_LIMIT: usize = 3;

/// Returns the field values in the order of [`POLICIES`].
fn field_values(terms: &PartialTerms) -> [String; 7] {
    let form = PartialTermsForm::from_terms(terms);
    let text = |number: Option<u32>| number.map(|number| number.to_string()).unwrap_or_default();
    [
        text(form.refund_until_hours_before),
        text(form.refund_share_percent.map(|share| 100_u32.saturating_sub(u32::from(share)))),
        form.allows_exchange.map_or("", |allows| if allows { "yes" } else { "no" }).to_owned(),
        text(form.ticket_limit.map(u32::from)),
        text(form.hold_minutes),
        text(form.extension_minutes),
        text(form.payment_minutes),
    ]
}

fn describe_value(localizer: &Localizer, value: &str) -> String {
    match value {
        "yes" => localizer.t("rules-exchanges-allowed"),
        "no" => localizer.t("rules-exchanges-refused"),
        "" => localizer.t("rules-inherit"),
        number => number.to_owned(),
    }
}

/// Builds the input for a numeric policy.
pub(super) fn number_field(localizer: &Localizer, name: &str, policy: TermsField) -> Field {
    let hint = HINTS.iter().find(|(field, _key)| *field == policy).map(|(_field, key)| localizer.t(key));
    Field::number(name, field_title(localizer, policy).unwrap_or_default())
        .with_hint(hint.unwrap_or_default())
}

/// Reads the numeric policies into `form`. The released forms differ in the name of the cancellation deadline.
pub(super) fn parse_numbers(
    fields: &FormValues,
    deadline_name: &str,
    form: &mut PartialTermsForm,
    errors: &mut FieldErrors,
) {
    let fee = fields.parse_number::<u16>("fee_percent", errors);
    if fee.is_some_and(|fee| fee > 100) {
        errors.add("fee_percent", "must be between 0 and 100");
    }
    form.refund_share_percent = fee.map(|fee| 100_u16.saturating_sub(fee));
    form.refund_until_hours_before = fields.parse_number(deadline_name, errors);
    form.ticket_limit = fields.parse_number("ticket_limit", errors);
    form.hold_minutes = fields.parse_number("hold_minutes", errors);
    form.extension_minutes = fields.parse_number("extension_minutes", errors);
    form.payment_minutes = fields.parse_number("payment_minutes", errors);
}

pub(super) fn push_fields(terms: &PartialTerms, fields: &mut FormValues) {
    for ((_field, name, _label), value) in POLICIES.into_iter().zip(field_values(terms)) {
        fields.push(name, value);
    }
}

/// Returns a line with the old and new value of each policy that differs.
pub(super) fn describe_changes(
    localizer: &Localizer,
    before: &PartialTerms,
    after: &PartialTerms,
) -> Vec<String> {
    let mut lines = Vec::new();
    for ((policy, old), new) in POLICIES.iter().zip(field_values(before)).zip(field_values(after)) {
        if old != new {
            let (old, new) = (describe_value(localizer, &old), describe_value(localizer, &new));
            lines.push(format!("{}: {old} → {new}", localizer.t(policy.2)));
        }
    }
    lines
}

impl TermsEditor {
    pub(super) fn policy_groups(&self) -> Vec<FieldGroup> {
        let (localizer, mut inputs) = (&self.localizer, Vec::new());
        for ((field, name, label), inherited) in POLICIES.into_iter().zip(field_values(&self.inherited.terms))
        {
            let input = if field == TermsField::AllowsExchange {
                let options =
                    ["", "yes", "no"].map(|value| FieldOption::new(value, describe_value(localizer, value)));
                Field::select(name, localizer.t(label), Vec::from(options))
                    .with_hint(localizer.t("rules-exchanges-hint"))
            } else {
                number_field(localizer, name, field)
            };
            let source = self.source_name(self.inherited.source(field));
            inputs.push(input.with_source(format!("{source}: {}", describe_value(localizer, &inherited))));
        }
        let group = |legend: &str, inputs: Vec<Field>, fields: &[TermsField]| {
            let group =
                FieldGroup::new(localizer.t(legend), inputs).with_hint(localizer.t("rules-blank-inherits"));
            group.with_source(self.source_note(fields)).collapsed()
        };
        let (limits, fields) = (inputs.split_off(FIRST_LIMIT), POLICIES.map(|policy| policy.0));
        vec![
            group("rules-cancellation", inputs, &fields[..FIRST_LIMIT]),
            group("org-limits", limits, &fields[FIRST_LIMIT..]),
        ]
    }

    /// Adds the edited policies to `form`, and returns the others as stored, because their fields are rounded.
    pub(super) fn parse_policies(
        &self,
        fields: &FormValues,
        form: &mut PartialTermsForm,
        errors: &mut FieldErrors,
    ) -> PartialTerms {
        let (mut edited, mut unchanged) = (FormValues::default(), Vec::new());
        let allows_exchange = self.resolved.terms.sales_rules(None).allows_exchange;
        for ((field, name, _label), stored) in POLICIES.into_iter().zip(field_values(&self.own)) {
            if fields.contains(name) && fields.get(name) != stored {
                edited.push(name, fields.get(name));
            } else if !fields.contains(name) && field == TermsField::AllowsExchange && allows_exchange {
                // Older clients submit this field as a checkbox.
                edited.push(name, "no");
            } else {
                unchanged.push(field);
            }
        }
        parse_numbers(&edited, "refund_until_hours_before", form, errors);
        form.allows_exchange = edited.get_non_empty("allows_exchange").map(|value| value != "no");
        let mut terms = self.own.clone();
        terms.retain(&|field| unchanged.contains(&field));
        terms
    }
}
