//! The fields for cancellation, exchanges and limits, in every form that has them. A blank one is inherited.

use marquee_formats::forms::PartialTermsForm;
use marquee_state::catalog::terms::{PartialTerms, TermsField};

use super::TermsEditor;
use super::table::NameScheme;
use crate::back_office::forms::form::{Field, FieldErrors, FieldGroup, FieldOption, FormValues};
use crate::back_office::localizer::Localizer;

/// Each policy with its field name and the message keys of its label and hint.
const POLICIES: [(TermsField, &str, &str, Option<&str>); 7] = [
    (
        TermsField::RefundDeadline,
        "refund_until_hours_before",
        "org-refund-hours",
        Some("org-refund-hours-hint"),
    ),
    (TermsField::RefundShare, "fee_percent", "org-fee", Some("org-fee-hint")),
    (TermsField::AllowsExchange, "allows_exchange", "rules-exchanges", Some("rules-exchanges-hint")),
    (TermsField::TicketLimit, "ticket_limit", "org-ticket-limit", Some("org-ticket-limit-hint")),
    (TermsField::Hold, "hold_minutes", "org-hold-minutes", Some("org-hold-minutes-hint")),
    (TermsField::Extension, "extension_minutes", "org-extension-minutes", None),
    (TermsField::Payment, "payment_minutes", "org-payment-minutes", None),
];

/// Returns the name of a policy's input, if the form has one.
pub(super) fn input_name(names: NameScheme, field: TermsField) -> Option<&'static str> {
    match (names, field) {
        (NameScheme::ByPosition, TermsField::RefundDeadline) => Some("refund_hours"),
        (NameScheme::ByPosition, TermsField::AllowsExchange) => None,
        _ => POLICIES.iter().find(|policy| policy.0 == field).map(|policy| policy.1),
    }
}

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

/// Builds a policy's input, if the form has one.
pub(super) fn input(localizer: &Localizer, names: NameScheme, field: TermsField) -> Option<Field> {
    let (_field, _name, label, hint) = POLICIES.into_iter().find(|policy| policy.0 == field)?;
    let name = input_name(names, field)?;
    let input = if field == TermsField::AllowsExchange {
        let options =
            ["", "yes", "no"].map(|value| FieldOption::new(value, describe_value(localizer, value)));
        Field::select(name, localizer.t(label), Vec::from(options))
    } else {
        Field::number(name, localizer.t(label))
    };
    Some(input.with_hint(hint.map(|key| localizer.t(key)).unwrap_or_default()))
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

/// Replaces the values of the policies' inputs. They are rounded down to whole units.
pub(super) fn set_fields(terms: &PartialTerms, names: NameScheme, fields: &mut FormValues) {
    for ((field, ..), value) in POLICIES.into_iter().zip(field_values(terms)) {
        if let Some(name) = input_name(names, field) {
            fields.remove_matching(|known| known == name);
            fields.push(name, value);
        }
    }
}

/// Summarizes the cancellation deadline and fee.
pub(super) fn describe_cancellation(localizer: &Localizer, terms: &PartialTerms) -> String {
    let [hours, fee, ..] = field_values(terms);
    localizer.with2("form-refund-summary", "hours", &hours, "fee", &fee)
}

/// Returns a line with the old and new value of each policy that differs.
pub(crate) fn describe_changes(
    localizer: &Localizer,
    before: &PartialTerms,
    after: &PartialTerms,
) -> Vec<String> {
    let mut lines = Vec::new();
    for ((policy, old), new) in POLICIES.iter().zip(field_values(before)).zip(field_values(after)) {
        if old != new {
            let old = describe_value(localizer, &old);
            let new = describe_value(localizer, &new);
            lines.push(format!("{}: {old} → {new}", localizer.t(policy.2)));
        }
    }
    lines
}

impl TermsEditor {
    /// Builds the collapsed groups for cancellation and for limits.
    pub(super) fn policy_groups(&self) -> [FieldGroup; 2] {
        let localizer = &self.localizer;
        let fields = POLICIES.map(|policy| policy.0);
        let inherited = field_values(&self.inherited.terms);
        [("rules-cancellation", 0..3), ("org-limits", 3..POLICIES.len())].map(|(legend, range)| {
            let inputs = range.clone().filter_map(|nth: usize| {
                let source = self.source_name(self.inherited.source(fields[nth]));
                let source = format!("{source}: {}", describe_value(localizer, &inherited[nth]));
                Some(Field {
                    placeholder: inherited[nth].clone(),
                    source,
                    ..input(localizer, self.names, fields[nth])?
                })
            });
            FieldGroup::new(localizer.t(legend), inputs.collect())
                .with_hint(localizer.t("rules-blank-inherits"))
                .with_source(self.source_note(&fields[range]))
                .collapsed()
        })
    }

    /// Adds the edited policies to `form`, and returns the others as stored, because their fields are rounded.
    pub(super) fn parse_policies(
        &self,
        fields: &FormValues,
        form: &mut PartialTermsForm,
        errors: &mut FieldErrors,
    ) -> PartialTerms {
        let mut edited = FormValues::default();
        let mut unchanged = Vec::new();
        for ((field, name, ..), stored) in POLICIES.into_iter().zip(field_values(&self.own)) {
            if fields.contains(name) && fields.get(name) != stored {
                edited.push(name, fields.get(name));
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
