//! The form fields for tax, fees and the other sales rules.
//!
//! Each [`Section`] describes one member of the API's [`PartialTermsForm`], so pages and API share their validation. A
//! field's name is its JSON pointer with hyphens, such as `fees-0-amount`. A list has its rows plus a blank one.

use jiff::tz::TimeZone;
use marquee_formats::datetime::parse_instant_ms;
use marquee_formats::forms::PartialTermsForm;
use marquee_formats::forms::amount::{format_for_input, parse_amount};
use marquee_formats::forms::deserialize::deserialize_form;
use marquee_formats::forms::recurrence::format_local_minute;
use marquee_formats::forms::rules::TaxForm;
use marquee_ledger::Currency;
use marquee_ledger::pricing::{MAX_RULES, MAX_TEXT_CHARS, Tax};
use marquee_state::catalog::rules::INSTRUCTIONS_CHARS_MAX;
use marquee_state::catalog::terms::{PartialTerms, TermsField};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use crate::back_office::forms::form::{Field, FieldErrors, FieldGroup, FieldOption, FormValues};
use crate::back_office::forms::form_json::JsonValueKind;
use crate::back_office::localizer::Localizer;

/// Maximum length of a key that is derived from a name.
const DERIVED_KEY_CHARS_MAX: usize = 40;
/// The one field that the API has beside its rule, as `donation_note`.
const DONATION_NOTE: &str = "donation-note";
/// An integer that the API stores in 16 bits.
const COUNT: InputKind = InputKind::Number(u16::MAX as u32);

/// A rule, or a list of rules of one kind. Its texts are message keys.
pub(super) struct Section {
    pub(crate) field: TermsField,
    pub(crate) title: &'static str,
    hint: &'static str,
    /// The heading of the blank row. `None` unless the section is a list.
    add: Option<&'static str>,
    /// In a list, the first input is the row's name.
    inputs: &'static [Input],
}

/// One field of a rule. Its texts are message keys.
struct Input {
    name: &'static str,
    label: &'static str,
    kind: InputKind,
    hint: Option<&'static str>,
    is_required: bool,
}

#[derive(Clone, Copy)]
enum InputKind {
    Text,
    /// An identifier that defaults to one derived from the row's name.
    Key,
    Paragraph,
    /// Several texts.
    Lines,
    Percent,
    Amount,
    /// Several amounts.
    Amounts,
    /// An integer with its maximum.
    Number(u32),
    Time,
    /// Values and their labels. The first is the default, and `true` and `false` are booleans.
    Choice(&'static [(&'static str, &'static str)]),
    /// Boolean members of the rule and their labels.
    Flags(&'static [(&'static str, &'static str)]),
}

const TAX: Section = Section {
    field: TermsField::Tax,
    title: "rules-tax",
    hint: "rules-tax-venue-hint",
    add: None,
    inputs: &[
        Input::new("rate_percent", "rules-tax-rate", InputKind::Percent),
        Input::new(
            "included",
            "rules-tax-mode",
            InputKind::Choice(&[("true", "rules-tax-included"), ("false", "rules-tax-added")]),
        )
        .required(),
        Input::new(
            "rounding",
            "rules-rounding",
            InputKind::Choice(&[("line", "rules-rounding-line"), ("total", "rules-rounding-total")]),
        )
        .hinted("rules-rounding-hint")
        .required(),
    ],
};

const NAME: Input = Input::new("name", "rules-name", InputKind::Text).required();
const KEY: Input = Input::new("key", "rules-key", InputKind::Key).hinted("rules-key-hint");
const OWN_TAX_RATE: Input =
    Input::new("tax_rate_percent", "rules-tax-rate", InputKind::Percent).hinted("rules-own-rate-hint");

pub(super) const SECTIONS: &[Section] = &[
    TAX,
    Section {
        field: TermsField::Fees,
        title: "rules-fees",
        hint: "rules-fees-hint",
        add: Some("rules-fees-add"),
        inputs: &[
            NAME,
            Input::new(
                "per",
                "rules-per",
                InputKind::Choice(&[("ticket", "rules-per-ticket"), ("order", "rules-per-order")]),
            )
            .required(),
            Input::new("amount", "rules-fixed-amount", InputKind::Amount),
            Input::new("percent", "rules-fee-percent", InputKind::Percent),
            OWN_TAX_RATE,
            Input::new(
                "refund",
                "rules-refund",
                InputKind::Choice(&[
                    ("policy", "rules-refund-policy"),
                    ("always", "rules-refund-always"),
                    ("never", "rules-refund-never"),
                ]),
            )
            .required(),
            Input::flags(&[("online_only", "rules-online-only"), ("grossed_up", "rules-grossed-up")]),
        ],
    },
    Section {
        field: TermsField::Tiers,
        title: "rules-tiers",
        hint: "rules-tiers-hint",
        add: Some("rules-tiers-add"),
        inputs: &[
            NAME,
            Input::new("until", "rules-until", InputKind::Time),
            Input::new("hours_before", "rules-hours-before", InputKind::Number(u32::MAX)),
            Input::new("quantity", "rules-quantity", InputKind::Number(u32::MAX))
                .hinted("rules-quantity-hint"),
            Input::new("percent_off", "rules-percent-off", InputKind::Percent),
            Input::new("amount_off", "rules-amount-off", InputKind::Amount),
            Input::new("price", "rules-set-price", InputKind::Amount),
        ],
    },
    Section {
        field: TermsField::GroupDiscounts,
        title: "rules-groups",
        hint: "rules-groups-hint",
        add: Some("rules-groups-add"),
        inputs: &[
            NAME,
            Input::new("min_tickets", "rules-min-tickets", COUNT).required(),
            Input::new("percent_off", "rules-percent-off", InputKind::Percent).required(),
            Input::new("cheapest", "rules-cheapest", COUNT).hinted("rules-cheapest-hint"),
            Input::flags(&[("allows_partial_returns", "rules-partial-returns")]),
        ],
    },
    Section {
        field: TermsField::AddOns,
        title: "rules-add-ons",
        hint: "rules-add-ons-hint",
        add: Some("rules-add-ons-add"),
        inputs: &[
            NAME,
            Input::new("amount", "rules-unit-price", InputKind::Amount).required(),
            OWN_TAX_RATE,
            Input::new("max_per_order", "rules-max-per-order", COUNT).hinted("rules-max-per-order-hint"),
            Input::new("stock", "rules-stock", InputKind::Number(u32::MAX)).hinted("rules-quantity-hint"),
            KEY,
        ],
    },
    Section {
        field: TermsField::Donation,
        title: "rules-donation",
        hint: "rules-donation-hint",
        add: None,
        inputs: &[
            Input::new("name", "rules-cause", InputKind::Text).required(),
            Input::new("suggested_amounts", "rules-suggested", InputKind::Amounts),
            Input::new("note", "rules-donation-note", InputKind::Paragraph)
                .hinted("rules-donation-note-hint"),
        ],
    },
    Section {
        field: TermsField::Questions,
        title: "rules-questions",
        hint: "rules-questions-hint",
        add: Some("rules-questions-add"),
        inputs: &[
            Input::new("label", "rules-question", InputKind::Text).required(),
            KEY,
            Input::new("choices", "rules-choices", InputKind::Lines).hinted("rules-choices-hint"),
            Input::flags(&[("required", "rules-answer-required"), ("shown_at_door", "rules-shown-at-door")]),
        ],
    },
    Section {
        field: TermsField::PayLater,
        title: "rules-transfer",
        hint: "rules-transfer-hint",
        add: None,
        inputs: &[
            Input::new("days", "rules-transfer-days", COUNT).required(),
            Input::new("max_tickets", "rules-transfer-tickets", InputKind::Number(u32::MAX)).required(),
            Input::new("instructions", "rules-transfer-details", InputKind::Paragraph).required(),
        ],
    },
];

/// Converts the rules that are set to field values.
pub(super) fn rules_to_fields(
    terms: &PartialTerms,
    currency: Option<Currency>,
    zone: &TimeZone,
) -> FormValues {
    // Serializing strings and numbers cannot fail.
    let document = serde_json::to_value(PartialTermsForm::from_terms(terms)).unwrap_or_default();
    let mut fields = FormValues::default();
    for section in SECTIONS {
        let value = &document[section.field.name()];
        let rules = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        for (row, rule) in rules.iter().enumerate() {
            section.push_fields(row, rule, currency, &mut fields);
        }
    }
    if !terms.donation_note.is_empty() {
        fields.push(DONATION_NOTE, terms.donation_note.as_str());
    }
    for row in 0..MAX_RULES {
        fields.map_values(&format!("tiers-{row}-until"), |until| {
            let Ok(at_ms) = parse_instant_ms(until, zone) else { return until.to_owned() };
            let local = format_local_minute(at_ms, zone);
            // A time with seconds, or in an hour that the clocks repeat, keeps its exact form.
            if parse_instant_ms(&local, zone) == Ok(at_ms) { local } else { until.to_owned() }
        });
    }
    fields
}

/// Returns a line with the old and new values for each row that differs.
pub(super) fn describe_changes(
    localizer: &Localizer,
    before: &FormValues,
    after: &FormValues,
) -> Vec<String> {
    let mut lines = Vec::new();
    for section in SECTIONS {
        for row in 0..section.row_count(before).max(section.row_count(after)).max(1) {
            let mut title = localizer.t(section.title);
            let mut changes = Vec::new();
            for (position, input) in section.inputs.iter().enumerate() {
                let name = section.field_name(row, input.name);
                let [old, new] =
                    [before, after].map(|fields| input.describe(localizer, &fields.get_all(&name)));
                if old != new {
                    changes.push(format!("{} {old} → {new}", localizer.t(input.label)));
                } else if position == 0 && section.add.is_some() {
                    title = format!("{title}, {new}");
                }
            }
            if !changes.is_empty() {
                lines.push(format!("{title}: {}", changes.join("; ")));
            }
        }
    }
    lines
}

/// Removes the rows whose name was cleared, and renumbers the others. A new row that has values but no name stays,
/// so that validation asks for the name.
pub(super) fn remove_unnamed_rows(fields: &mut FormValues) {
    for section in SECTIONS.iter().filter(|section| section.add.is_some()) {
        let submitted = fields.clone();
        let count = section.row_count(fields);
        let is_new = |row: usize| row + 1 == count && row < MAX_RULES && section.has_text(row, &submitted);
        let kept = (0..count).filter(|row| section.is_named(*row, &submitted) || is_new(*row));
        let prefix = format!("{}-", section.field.name());
        fields.remove_matching(|name| name.starts_with(&prefix));
        for (to, from) in kept.enumerate() {
            for input in section.inputs {
                for name in [input.name.to_owned(), format!("{}[]", input.name)] {
                    for value in submitted.get_all(&section.field_name(from, &name)) {
                        fields.push(section.field_name(to, &name), value);
                    }
                }
            }
        }
    }
}

/// Parses all rules. Malformed amounts and numbers are reported here, and everything else with the offer.
pub(super) fn parse_rules(
    fields: &FormValues,
    currency: Currency,
    errors: &mut FieldErrors,
) -> Option<PartialTermsForm> {
    let mut document = Map::new();
    for section in SECTIONS {
        document.insert(section.field.name().to_owned(), section.parse(fields, Some(currency), errors));
    }
    let note =
        document.get_mut("donation").and_then(Value::as_object_mut).and_then(|rule| rule.remove("note"));
    document.extend(note.map(|note| ("donation_note".to_owned(), note)));
    deserialize(Value::Object(document), errors)
}

/// Builds the tax fields of a venue.
pub(crate) fn tax_group(localizer: &Localizer) -> FieldGroup {
    TAX.field_group(localizer, 0, None)
}

/// Adds the field values of a venue's tax.
pub(crate) fn push_tax_fields(tax: Option<Tax>, fields: &mut FormValues) {
    TAX.push_fields(0, &serde_json::to_value(tax.map(TaxForm::from)).unwrap_or_default(), None, fields);
}

/// Parses a venue's tax. Returns `None` if the submission lacks the fields, and `Some(None)` if the rate is blank.
pub(crate) fn parse_tax(fields: &FormValues, errors: &mut FieldErrors) -> Option<Option<TaxForm>> {
    if !fields.contains("tax-rate_percent") {
        return None;
    }
    let tax = TAX.parse(fields, None, errors);
    deserialize(tax, errors)
}

/// Maps a JSON pointer, without its leading slash, to a field name.
pub(crate) fn field_for_pointer(pointer: &str) -> String {
    if pointer == "donation_note" {
        return DONATION_NOTE.to_owned();
    }
    let segments: Vec<&str> = pointer.split('/').collect();
    match SECTIONS.iter().find(|section| section.field.name() == segments[0] && section.add.is_some()) {
        // The list is too long.
        Some(list) if segments.len() == 1 => list.field_name(MAX_RULES, list.inputs[0].name),
        Some(_list) => segments[..segments.len().min(3)].join("-"),
        None => segments[..segments.len().min(2)].join("-"),
    }
}

fn deserialize<T: DeserializeOwned>(document: Value, errors: &mut FieldErrors) -> Option<T> {
    deserialize_form(document)
        .map_err(|fault| errors.add(field_for_pointer(fault.pointer.trim_start_matches('/')), fault.detail))
        .ok()
}

impl Section {
    fn field_name(&self, row: usize, input: &str) -> String {
        if self.add.is_some() {
            format!("{}-{row}-{input}", self.field.name())
        } else {
            format!("{}-{input}", self.field.name())
        }
    }

    /// Counts a list's rows, up to one more than the limit. Returns 0 for other sections.
    fn row_count(&self, fields: &FormValues) -> usize {
        let exists =
            |row: &usize| self.add.is_some() && fields.contains(&self.field_name(*row, self.inputs[0].name));
        (0..=MAX_RULES).take_while(exists).count()
    }

    pub(super) fn is_named(&self, row: usize, fields: &FormValues) -> bool {
        !fields.get(&self.field_name(row, self.inputs[0].name)).is_empty()
    }

    /// Returns whether anything was typed into a row. Browsers submit drop-downs even if they are untouched.
    fn has_text(&self, row: usize, fields: &FormValues) -> bool {
        self.inputs.iter().any(|input| {
            !matches!(input.kind, InputKind::Choice(_))
                && !fields.split_list(&self.field_name(row, input.name), JsonValueKind::Lines).is_empty()
        })
    }

    /// Builds a group for each row in `fields`, and one for a new row.
    pub(crate) fn field_groups(&self, localizer: &Localizer, fields: &FormValues) -> Vec<FieldGroup> {
        let currency = fields.get("currency").parse::<Currency>().ok();
        let mut groups = Vec::new();
        let named = (0..self.row_count(fields)).take_while(|row| self.is_named(*row, fields)).count();
        for row in 0..named {
            let mut group = self.field_group(localizer, row, currency);
            group.legend =
                format!("{}: {}", group.legend, fields.get(&self.field_name(row, self.inputs[0].name)));
            group.hint = format!("{} {}", group.hint, localizer.t("rules-remove-hint"));
            groups.push(group);
        }
        if named <= MAX_RULES {
            let legend = localizer.t(self.add.unwrap_or(self.title));
            groups.push(FieldGroup { legend, ..self.field_group(localizer, named, currency) });
        }
        groups
    }

    fn field_group(&self, localizer: &Localizer, row: usize, currency: Option<Currency>) -> FieldGroup {
        let fields = self
            .inputs
            .iter()
            .map(|input| input.field(localizer, &self.field_name(row, input.name), currency));
        FieldGroup::new(localizer.t(self.title), fields.collect()).with_hint(localizer.t(self.hint))
    }

    fn push_fields(&self, row: usize, rule: &Value, currency: Option<Currency>, fields: &mut FormValues) {
        for input in self.inputs {
            let name = self.field_name(row, input.name);
            let value = &rule[input.name];
            if let InputKind::Flags(flags) = input.kind {
                for (flag, _label) in flags.iter().filter(|(flag, _label)| rule[*flag] == Value::Bool(true)) {
                    fields.push(name.as_str(), *flag);
                }
            } else if !value.is_null() {
                let is_money = matches!(input.kind, InputKind::Amount | InputKind::Amounts);
                let text = |item: &Value| match (item.as_i64(), currency) {
                    (Some(amount), Some(currency)) if is_money => format_for_input(amount, currency),
                    _other => item.as_str().map_or_else(|| item.to_string(), str::to_owned),
                };
                let items = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
                fields.push(name, items.iter().map(text).collect::<Vec<_>>().join("\n"));
            }
        }
    }

    /// Returns an array for a list. Any other section is an object, or `null` if it is blank.
    fn parse(&self, fields: &FormValues, currency: Option<Currency>, errors: &mut FieldErrors) -> Value {
        if self.add.is_some() {
            (0..self.row_count(fields)).map(|row| self.parse_row(row, fields, currency, errors)).collect()
        } else if self.has_text(0, fields) {
            self.parse_row(0, fields, currency, errors)
        } else {
            Value::Null
        }
    }

    /// Derives a row's key from its name, and numbers it if a row with another name has that key.
    fn unused_key(&self, row: usize, key_input: &str, fields: &FormValues) -> String {
        let name = |index| fields.get(&self.field_name(index, self.inputs[0].name));
        let rows = self.row_count(fields);
        let taken: Vec<String> = (0..rows)
            .filter(|other| name(*other) != name(row))
            .filter_map(|other| {
                let entered = fields.get_non_empty(&self.field_name(other, key_input));
                entered.or_else(|| (other < row).then(|| derive_key(&name(other), other)))
            })
            .collect();
        let stem = derive_key(&name(row), row);
        let mut key = stem.clone();
        let mut number = row + 1;
        while taken.contains(&key) {
            key = format!("{stem}-{number}");
            // No two rows try the same number.
            number += rows;
        }
        key
    }

    /// Replaces missing and malformed values with valid ones, so that the other fields are validated too.
    fn parse_row(
        &self,
        row: usize,
        fields: &FormValues,
        currency: Option<Currency>,
        errors: &mut FieldErrors,
    ) -> Value {
        let mut rule = Map::new();
        for input in self.inputs {
            let name = self.field_name(row, input.name);
            let is_repeated = matches!(input.kind, InputKind::Lines | InputKind::Amounts);
            let text = if is_repeated {
                fields.split_list(&name, JsonValueKind::Lines).join("\n")
            } else {
                fields.get(&name)
            };
            let lines = text.lines().map(str::trim).filter(|line| !line.is_empty()).take(MAX_RULES + 1);
            let value = match input.kind {
                InputKind::Flags(flags) => {
                    let checked = fields.get_all(&name);
                    for (flag, _label) in flags {
                        rule.insert(
                            (*flag).to_owned(),
                            Value::from(checked.iter().any(|value| value == flag)),
                        );
                    }
                    continue;
                }
                InputKind::Choice(options) => {
                    let chosen = if text.is_empty() { options[0].0 } else { text.as_str() };
                    chosen.parse::<bool>().map_or_else(|_not_boolean| Value::from(chosen), Value::from)
                }
                InputKind::Key if text.is_empty() => Value::from(self.unused_key(row, input.name, fields)),
                _ if text.is_empty() && !input.is_required => continue,
                InputKind::Percent | InputKind::Amount | InputKind::Number(_) if text.is_empty() => {
                    errors.add(name.as_str(), "must not be empty");
                    Value::from(1_u8)
                }
                InputKind::Text
                | InputKind::Key
                | InputKind::Paragraph
                | InputKind::Time
                | InputKind::Percent => Value::from(text.as_str()),
                InputKind::Lines => lines.map(Value::from).collect(),
                InputKind::Amount => parse_money(&name, &text, currency, errors),
                InputKind::Amounts => lines.map(|line| parse_money(&name, line, currency, errors)).collect(),
                InputKind::Number(max) => {
                    let number = fields.parse_number::<u32>(&name, errors).unwrap_or(1);
                    if number > max {
                        errors.add(name.as_str(), format!("must be at most {max}"));
                    }
                    Value::from(if number > max { 1 } else { number })
                }
            };
            rule.insert(input.name.to_owned(), value);
        }
        Value::Object(rule)
    }
}

impl Input {
    const fn new(name: &'static str, label: &'static str, kind: InputKind) -> Self {
        Self { name, label, kind, hint: None, is_required: false }
    }

    const fn flags(flags: &'static [(&'static str, &'static str)]) -> Self {
        Self::new("options", "rules-options", InputKind::Flags(flags))
    }

    const fn required(mut self) -> Self {
        self.is_required = true;
        self
    }

    const fn hinted(mut self, hint: &'static str) -> Self {
        self.hint = Some(hint);
        self
    }

    /// Formats the values of this input's field for reading.
    fn describe(&self, localizer: &Localizer, values: &[String]) -> String {
        let options: &[(&str, &str)] =
            if let InputKind::Choice(options) | InputKind::Flags(options) = self.kind {
                options
            } else {
                &[]
            };
        let words = values.iter().flat_map(|value| value.lines()).map(|value| {
            let option = options.iter().find(|option| option.0 == value);
            option.map_or_else(|| value.to_owned(), |option| localizer.t(option.1))
        });
        let text = words.collect::<Vec<_>>().join(" / ");
        if text.is_empty() { "–".to_owned() } else { text }
    }

    fn field(&self, localizer: &Localizer, name: &str, currency: Option<Currency>) -> Field {
        let mut label = localizer.t(self.label);
        if let (InputKind::Amount | InputKind::Amounts, Some(currency)) = (self.kind, currency) {
            label = format!("{label} ({currency})");
        }
        let translate = |options: &[(&str, &str)]| -> Vec<FieldOption> {
            options.iter().map(|(value, key)| FieldOption::new(*value, localizer.t(key))).collect()
        };
        let field = match self.kind {
            InputKind::Text | InputKind::Key => Field::text(name, label).with_max_chars(MAX_TEXT_CHARS),
            InputKind::Paragraph => {
                Field::with_kind("textarea", name, label).with_max_chars(INSTRUCTIONS_CHARS_MAX).full_width()
            }
            InputKind::Lines => Field::text(name, label)
                .with_max_chars(MAX_TEXT_CHARS)
                .with_json_kind(JsonValueKind::Lines)
                .repeated(),
            InputKind::Amounts => Field::amount(name, label).with_json_kind(JsonValueKind::Lines).repeated(),
            InputKind::Percent | InputKind::Amount => Field::amount(name, label),
            InputKind::Number(_) => Field::number(name, label),
            InputKind::Time => Field::with_kind("datetime-local", name, label).with_max_chars(40),
            InputKind::Choice(options) => Field::select(name, label, translate(options)),
            InputKind::Flags(flags) => {
                Field { options: translate(flags), ..Field::with_kind("checks", name, label) }
            }
        };
        let hint = self.hint.map(|key| localizer.t(key)).unwrap_or_default();
        Field { hint, is_required: self.is_required, ..field }
    }
}

fn parse_money(name: &str, text: &str, currency: Option<Currency>, errors: &mut FieldErrors) -> Value {
    let amount = currency.map_or(Ok(0), |currency| parse_amount(text, currency));
    Value::from(amount.unwrap_or_else(|error| {
        errors.add(name, error.to_string());
        0
    }))
}

/// Derives a key such as `parking-pass` from a name, or from the row if the name has no letters or digits.
fn derive_key(name: &str, row: usize) -> String {
    let words: Vec<&str> =
        name.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty()).collect();
    let key: String = words.join("-").to_lowercase().chars().take(DERIVED_KEY_CHARS_MAX).collect();
    if key.is_empty() { (row + 1).to_string() } else { key }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn questions_that_begin_alike_get_different_keys() {
        let stem = "x".repeat(DERIVED_KEY_CHARS_MAX);
        let mut fields = FormValues::default();
        for row in 0..3 {
            fields.push(format!("questions-{row}-label"), format!("{stem} {row}"));
        }
        fields.push("questions-2-key", format!("{stem}-2"));
        let section = SECTIONS.iter().find(|section| section.field.name() == "questions").unwrap();
        assert_eq!(section.unused_key(0, "key", &fields), stem);
        assert_eq!(section.unused_key(1, "key", &fields), format!("{stem}-5"));
    }
}
