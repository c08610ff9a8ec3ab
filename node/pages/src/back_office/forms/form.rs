//! Form rendering. Input is preserved, and errors appear at their fields and in a summary above the form.
//!
//! A form is declared once as groups of fields, and the template `back_office/macros.html` renders any form.
//! Errors come from the API's validators as JSON pointers, which [`FieldErrors`] maps to fields.
//!
//! | Feature | Declare | Read |
//! |---|---|---|
//! | Collapsed group that opens for an error | [`FieldGroup::collapsed`] | |
//! | Collapsed group that also opens for a value | [`FieldGroup::is_folded`] | |
//! | One input per value, named `name[]` | [`Field::repeated`] on a text, `time`, `date` or [`Field::amount`] field | [`FormValues::get_list`]; prefill with [`FormValues::set_list`] |
//! | Origin of a value | `with_source(text)` on a field or group | |
//! | Dependence on another field | `shown_when("kind", &["movie"])` on a field or group | A hidden field is still submitted |
//! | Warnings with a "Save anyway" checkbox | | Save only if [`FormState::confirm_warnings`] returns true |
//! | Editing an object that has no version | [`FormState::for_edit`] | [`FormState::merged_with`] |
//! | Single checkbox | [`Field::checkbox`] | [`FormValues::contains`] |
//!
//! `organizer/page.js` adds inputs and hides fields. Without JavaScript, a repeated field has spare inputs and all
//! dependent fields are visible.

use std::collections::BTreeMap;

use askama::Template;
use axum::http::Uri;
use marquee_formats::numbers;
use marquee_services::problem::Problem;
use marquee_state::catalog::validation::{FieldFault, FieldFaults};
use marquee_state::sanitize::strip_invisible;
use serde::Deserialize;

use super::edits::ORIGINAL;
use super::form_json::JsonValueKind;
use super::form_state::{FormState, Warnings};
use crate::back_office::localizer::Localizer;
use crate::site::page_context::{PageLayout, random_token};

/// Form values as name and value pairs, in field order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(transparent)]
pub(crate) struct FormValues(Vec<(String, String)>);

impl FormValues {
    /// Creates a set of initial values.
    pub(crate) fn from_pairs<N: Into<String>, V: Into<String>>(
        values: impl IntoIterator<Item = (N, V)>,
    ) -> Self {
        Self(values.into_iter().map(|(name, value)| (name.into(), value.into())).collect())
    }

    /// Reads the fields of a `GET` form from the query string.
    pub(crate) fn from_query(uri: &Uri) -> Self {
        let query = form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes());
        Self::from_pairs(query.map(|(name, value)| (name.into_owned(), strip_invisible(&value))))
    }

    /// Adds a value.
    pub(crate) fn push(&mut self, name: impl Into<String>, value: impl Into<String>) {
        self.0.push((name.into(), value.into()));
    }

    /// Adds a checkbox's value if it is checked, as a browser does.
    pub(crate) fn push_checkbox(&mut self, name: &str, value: &str, is_checked: bool) {
        if is_checked {
            self.push(name, value);
        }
    }

    /// Transforms the values of a field.
    pub(crate) fn map_values(&mut self, name: &str, write: impl Fn(&str) -> String) {
        for (_, value) in self.0.iter_mut().filter(|(known, _)| known.trim_end_matches("[]") == name) {
            *value = write(value);
        }
    }

    /// Removes the fields whose names match a predicate.
    pub(crate) fn remove_matching(&mut self, is_removed: impl Fn(&str) -> bool) {
        self.0.retain(|(name, _)| !is_removed(name));
    }

    /// Returns a field's trimmed value with CRLF normalized to LF, or an empty string if it is absent.
    pub(crate) fn get(&self, name: &str) -> String {
        let found = self.0.iter().find(|(known, _)| known == name);
        found.map_or_else(String::new, |(_, value)| value.replace("\r\n", "\n").trim().to_owned())
    }

    /// Like `get`, but returns `None` for an empty value.
    pub(crate) fn get_non_empty(&self, name: &str) -> Option<String> {
        Some(self.get(name)).filter(|value| !value.is_empty())
    }

    /// Iterates over all names and values.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// Returns every value of a repeated field.
    pub(crate) fn get_all(&self, name: &str) -> Vec<String> {
        self.0.iter().filter(|(known, _)| known == name).map(|(_, value)| value.clone()).collect()
    }

    /// Returns the non-empty values of a [`Field::repeated`]. A single field with the plain name takes precedence, and
    /// is split at commas and line breaks.
    pub(crate) fn get_list(&self, name: &str) -> Vec<String> {
        self.split_list(name, JsonValueKind::List)
    }

    /// Like `get_list`, but splits [`JsonValueKind::Lines`] only at line breaks.
    pub(crate) fn split_list(&self, name: &str, kind: JsonValueKind) -> Vec<String> {
        let separators: &[char] = if kind == JsonValueKind::Lines { &['\n'] } else { &[',', '\n'] };
        let items: Vec<String> = if self.contains(name) {
            self.get(name).split(separators).map(str::to_owned).collect()
        } else {
            self.get_all(&format!("{name}[]"))
        };
        items.iter().map(|item| item.trim().to_owned()).filter(|item| !item.is_empty()).collect()
    }

    /// Replaces the values of a [`Field::repeated`].
    pub(crate) fn set_list(&mut self, name: &str, items: Vec<String>) {
        self.remove_matching(|known| known.trim_end_matches("[]") == name);
        self.0.extend(items.into_iter().map(|item| (format!("{name}[]"), item)));
    }

    /// Returns whether a field is present.
    pub(crate) fn contains(&self, name: &str) -> bool {
        self.0.iter().any(|(known, _)| known == name)
    }

    /// Parses an integer field. Returns `None` if it is empty, or if it is invalid, which also records an
    /// error.
    pub(crate) fn parse_number<T: std::str::FromStr>(
        &self,
        name: &str,
        errors: &mut FieldErrors,
    ) -> Option<T> {
        let text = self.get_non_empty(name)?;
        let number = numbers::parse_integer(&text, name);
        if number.is_none() {
            errors.add(name, "must be a whole number");
        }
        number
    }
}

/// Validation errors by field name.
#[derive(Debug, Clone, Default)]
pub(crate) struct FieldErrors(Vec<(String, String)>);

impl FieldErrors {
    pub(crate) fn add(&mut self, field: impl Into<String>, detail: impl Into<String>) {
        self.0.push((field.into(), detail.into()));
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the names of the invalid fields.
    #[cfg(test)]
    pub(super) fn field_names(&self) -> Vec<&str> {
        self.0.iter().map(|(field, _detail)| field.as_str()).collect()
    }

    /// Adds the errors from validating a document. `field` maps a JSON pointer, without its leading slash, to
    /// a field name.
    pub(crate) fn add_faults(&mut self, faults: FieldFaults, field: impl Fn(&str) -> String) {
        self.add_fault_list(faults.finish().err().unwrap_or_default(), field);
    }

    fn add_fault_list(&mut self, faults: Vec<FieldFault>, field: impl Fn(&str) -> String) {
        for FieldFault { pointer, detail } in faults {
            self.add(field(pointer.trim_start_matches('/')), detail);
        }
    }

    /// Adds a problem's field errors. Returns the problem itself if it has none.
    pub(crate) fn add_from_problem(
        &mut self,
        problem: Problem,
        field: impl Fn(&str) -> String,
    ) -> Option<Problem> {
        if problem.errors().is_empty() {
            return Some(problem);
        }
        for error in problem.errors() {
            self.add(field(error.pointer.trim_start_matches('/')), error.detail.clone());
        }
        None
    }

    /// Returns a field's errors, translated and joined.
    pub(crate) fn message_for(&self, field: &str, localizer: &Localizer) -> Option<String> {
        let messages: Vec<String> = self
            .0
            .iter()
            .filter(|(name, _)| name == field)
            .map(|(_, detail)| localizer.translate_error(detail))
            .collect();
        (!messages.is_empty()).then(|| messages.join(" "))
    }
}

/// Returns the first segment of a JSON pointer, which is the field name in most cases.
pub(crate) fn first_pointer_segment(pointer: &str) -> String {
    pointer.split('/').next().unwrap_or_default().to_owned()
}

/// View model of a form.
pub(crate) struct FormView {
    pub(crate) action: String,
    pub(crate) hidden: Vec<(String, String)>,
    pub(crate) groups: Vec<FieldGroup>,
    /// The error summary, with a link to each field.
    pub(crate) faults: Vec<ErrorSummaryItem>,
    pub(crate) warnings: Option<Warnings>,
    /// Idempotency key of this submission.
    pub(crate) request: String,
    pub(crate) submit: String,
    /// Target of the cancel link.
    pub(crate) back: String,
}

/// A template of its own, because a macro would be compiled into every page.
#[derive(Template)]
#[template(path = "back_office/form_groups.html")]
pub(crate) struct GroupsTemplate<'a> {
    frame: &'a PageLayout,
    form: &'a FormView,
}

/// Shows a field or group only while another field has one of some values.
pub(crate) struct Condition {
    field: String,
    values: Vec<String>,
    is_hidden: bool,
}

impl Condition {
    fn new(field: &str, values: &[&str]) -> Self {
        let values = values.iter().map(|value| (*value).to_owned()).collect();
        Self { field: field.to_owned(), values, is_hidden: false }
    }

    fn is_met(&self, fields: &FormValues) -> bool {
        self.values.contains(&fields.get(&self.field))
            || fields.get_all(&self.field).iter().any(|value| self.values.contains(value))
    }
}

/// A group of related fields.
#[derive(Default)]
pub(crate) struct FieldGroup {
    pub(crate) legend: String,
    pub(crate) hint: String,
    pub(crate) fields: Vec<Field>,
    /// Whether the group is collapsed to its legend unless it has a value or an error.
    pub(crate) is_folded: bool,
    /// Whether the group is collapsed to its legend unless it has an error.
    pub(crate) is_collapsed: bool,
    /// Where the values come from. Visible even while the group is collapsed.
    pub(crate) source: String,
    pub(crate) condition: Option<Condition>,
}

/// An entry in the error summary.
pub(crate) struct ErrorSummaryItem {
    pub(crate) id: String,
    pub(crate) label: String,
    pub(crate) detail: String,
}

/// A form field.
#[derive(Default)]
pub(crate) struct Field {
    pub(crate) name: String,
    pub(crate) label: String,
    pub(crate) hint: String,
    pub(crate) value: String,
    pub(crate) fault: Option<String>,
    /// The current stored value, if it differs after a version conflict.
    pub(crate) by_now: Option<String>,
    /// How the input was interpreted. `None` for fields that do not show this.
    pub(crate) understood: Option<String>,
    /// `text`, `textarea`, `select`, `checks`, `prices`, or an HTML input type.
    pub(crate) kind: &'static str,
    pub(crate) is_required: bool,
    /// Whether either this field or another is required, so that neither is labeled optional.
    pub(crate) is_alternative: bool,
    /// Whether the field spans the full width.
    pub(crate) is_wide: bool,
    pub(crate) options: Vec<FieldOption>,
    /// Autocomplete suggestions.
    pub(crate) suggestions: Vec<FieldOption>,
    pub(crate) autocomplete: &'static str,
    pub(crate) inputmode: &'static str,
    pub(crate) chars_max: usize,
    pub(crate) holds: JsonValueKind,
    pub(crate) grid: Option<PriceGrid>,
    /// The values of a repeated field, with an empty one if it has none.
    pub(crate) items: Option<Vec<String>>,
    /// The value that applies while the field is empty.
    pub(crate) placeholder: String,
    /// Where the value comes from.
    pub(crate) source: String,
    pub(crate) condition: Option<Condition>,
}

/// An option of a select, checkbox group or suggestion list.
pub(crate) struct FieldOption {
    pub(crate) value: String,
    pub(crate) label: String,
    pub(crate) is_chosen: bool,
}

/// The price table, by price category and concession.
pub(crate) struct PriceGrid {
    pub(crate) columns: Vec<String>,
    pub(crate) rows: Vec<PriceGridRow>,
}

pub(crate) struct PriceGridRow {
    pub(crate) label: String,
    pub(crate) color: String,
    pub(crate) cells: Vec<PriceCell>,
}

#[derive(Default)]
pub(crate) struct PriceCell {
    /// The inherited price.
    pub(crate) placeholder: String,
    pub(crate) name: String,
    pub(crate) label: String,
    pub(crate) value: String,
    pub(crate) fault: Option<String>,
    pub(crate) by_now: Option<String>,
    pub(crate) understood: String,
}

impl Field {
    /// Creates a single-line text field.
    pub(crate) fn text(name: &str, label: String) -> Self {
        Self::with_kind("text", name, label)
    }

    /// Creates a field of the given kind.
    pub(crate) fn with_kind(kind: &'static str, name: &str, label: String) -> Self {
        Self { kind, name: name.to_owned(), label, autocomplete: "off", chars_max: 300, ..Self::default() }
    }

    /// Creates an integer field.
    pub(crate) fn number(name: &str, label: String) -> Self {
        Self {
            inputmode: "numeric",
            chars_max: 9,
            holds: JsonValueKind::Number,
            ..Self::with_kind("text", name, label)
        }
    }

    /// Creates a field for an amount of money or another decimal number.
    pub(crate) fn amount(name: &str, label: String) -> Self {
        Self { inputmode: "decimal", chars_max: 20, ..Self::text(name, label) }
    }

    /// Creates a single checkbox, which submits `true`.
    pub(crate) fn checkbox(name: &str, label: String) -> Self {
        let options = vec![FieldOption::new("true", label.clone())];
        Self { options, holds: JsonValueKind::Flag, ..Self::with_kind("checks", name, label) }
    }

    /// Shows one input per value.
    pub(crate) fn repeated(mut self) -> Self {
        self.items = Some(Vec::new());
        self
    }

    pub(crate) fn with_source(mut self, source: String) -> Self {
        self.source = source;
        self
    }

    /// Shows the field only while `field` has one of `values`. An unchecked checkbox has the empty value.
    pub(crate) fn shown_when(mut self, field: &str, values: &[&str]) -> Self {
        self.condition = Some(Condition::new(field, values));
        self
    }

    /// Creates a drop-down field.
    pub(crate) fn select(name: &str, label: String, options: Vec<FieldOption>) -> Self {
        Self { options, ..Self::with_kind("select", name, label) }
    }

    pub(crate) fn with_hint(mut self, hint: String) -> Self {
        self.hint = hint;
        self
    }

    pub(crate) const fn required(mut self) -> Self {
        self.is_required = true;
        self
    }

    pub(crate) const fn full_width(mut self) -> Self {
        self.is_wide = true;
        self
    }

    pub(crate) const fn with_max_chars(mut self, chars_max: usize) -> Self {
        self.chars_max = chars_max;
        self
    }

    /// Sets how the field's text maps to a JSON value.
    pub(crate) const fn with_json_kind(mut self, holds: JsonValueKind) -> Self {
        self.holds = holds;
        self
    }

    pub(crate) const fn autocomplete(mut self, completed_by: &'static str) -> Self {
        self.autocomplete = completed_by;
        self
    }

    pub(crate) fn with_suggestions(mut self, suggestions: Vec<FieldOption>) -> Self {
        self.suggestions = suggestions;
        self
    }

    /// Returns the HTML element id.
    pub(crate) fn id(&self) -> String {
        element_id(&self.name)
    }

    /// Returns the height of a text area, which grows with a long text.
    pub(crate) fn rows(&self) -> usize {
        self.value.lines().count().clamp(5, 20)
    }

    /// Returns the `aria-describedby` value: the ids of the hint, the source, the stored value and the error.
    pub(crate) fn described_by(&self) -> String {
        let hint = (!self.hint.is_empty()).then(|| format!("hint-{}", self.name));
        let fault = self.fault.as_ref().map(|_fault| format!("fault-{}", self.name));
        let by_now = self.by_now.as_ref().map(|_other| format!("by-now-{}", self.name));
        let source = (!self.source.is_empty()).then(|| format!("source-{}", self.name));
        hint.into_iter().chain(source).chain(by_now).chain(fault).collect::<Vec<_>>().join(" ")
    }

    /// Returns whether the field has an error or a conflicting change.
    fn needs_attention(&self) -> bool {
        let mut cells = self.grid.iter().flat_map(|grid| &grid.rows).flat_map(|row| &row.cells);
        self.fault.is_some()
            || self.by_now.is_some()
            || cells.any(|cell| cell.fault.is_some() || cell.by_now.is_some())
    }

    fn is_labeled_by_option(&self) -> bool {
        matches!(self.options.as_slice(), [only] if only.label == self.label)
    }

    fn fill_items(&mut self, form_state: &FormState, localizer: &Localizer) {
        let mut items = form_state.fields.split_list(&self.name, self.holds);
        let stored = form_state.by_now.as_ref().map(|fields| fields.split_list(&self.name, self.holds));
        self.by_now = stored
            .filter(|stored| *stored != items)
            .map(|stored| localizer.current_value_note(&stored.join(", ")));
        self.value = items.join(", ");
        // A date or time picker would drop a value that it cannot hold.
        let fits = |item: &String| match self.kind {
            "date" => item.len() == "2026-12-05".len() && item.parse::<jiff::civil::Date>().is_ok(),
            "time" => item.len() == "19:30".len() && item.parse::<jiff::civil::Time>().is_ok(),
            _other => true,
        };
        if !items.iter().all(fits) {
            self.kind = "text";
        }
        if items.is_empty() {
            items.push(String::new());
        }
        self.items = Some(items);
    }

    fn fill_from_state(&mut self, form_state: &FormState, localizer: &Localizer) {
        let FormState { fields, errors, by_now, .. } = form_state;
        self.fault = errors.message_for(&self.name, localizer);
        match self.kind {
            "checks" => {
                let chosen = fields.get_all(&self.name);
                self.options.iter_mut().for_each(|option| {
                    option.is_chosen = chosen.contains(&option.value);
                });
                let others = by_now.as_ref().map(|fields| fields.get_all(&self.name));
                let is_other = |others: &Vec<String>| {
                    self.options.iter().any(|option| option.is_chosen != others.contains(&option.value))
                };
                self.by_now = others.filter(is_other).map(|others| {
                    let ticked = self.options.iter().filter(|option| others.contains(&option.value));
                    localizer.current_value_note(
                        &ticked.map(|option| &*option.label).collect::<Vec<_>>().join(", "),
                    )
                });
            }
            "prices" => {
                let cells =
                    self.grid.iter_mut().flat_map(|grid| &mut grid.rows).flat_map(|row| &mut row.cells);
                for cell in cells {
                    cell.value = fields.get(&cell.name);
                    cell.fault = errors.message_for(&cell.name, localizer);
                    let other = by_now.as_ref().map(|fields| fields.get(&cell.name));
                    cell.by_now = other
                        .filter(|other| *other != cell.value)
                        .map(|other| localizer.current_value_note(&other));
                }
            }
            _repeated if self.items.is_some() => self.fill_items(form_state, localizer),
            _one_value => {
                self.value = fields.get(&self.name);
                let value = &self.value;
                self.options.iter_mut().for_each(|option| option.is_chosen = option.value == *value);
                let other =
                    by_now.as_ref().map(|fields| fields.get(&self.name)).filter(|other| other != value);
                self.by_now = other.map(|other| {
                    let option = self.options.iter().find(|option| option.value == other);
                    localizer.current_value_note(option.map_or(&other, |option| &option.label))
                });
                // Fall back to a text input for values that a date picker cannot hold, such as the UTC offset
                // needed when daylight saving time repeats an hour.
                let is_plain = self.value.is_empty()
                    || self.value.len() == "2026-12-05T19:30".len() && self.value.contains('T');
                if self.kind == "datetime-local" && (!is_plain || self.fault.is_some()) {
                    self.kind = "text";
                }
            }
        }
    }
}

impl FieldOption {
    pub(crate) fn new(value: impl Into<String>, label: impl Into<String>) -> Self {
        Self { value: value.into(), label: label.into(), is_chosen: false }
    }
}

impl FieldGroup {
    pub(crate) fn new(legend: String, fields: Vec<Field>) -> Self {
        Self { legend, fields, ..Self::default() }
    }

    /// Collapses the group to its legend unless it has an error.
    pub(crate) const fn collapsed(mut self) -> Self {
        self.is_collapsed = true;
        self
    }

    pub(crate) fn with_source(mut self, source: String) -> Self {
        self.source = source;
        self
    }

    /// See [`Field::shown_when`].
    pub(crate) fn shown_when(mut self, field: &str, values: &[&str]) -> Self {
        self.condition = Some(Condition::new(field, values));
        self
    }

    fn is_open(&self) -> bool {
        self.fields.iter().any(|field| field.needs_attention() || self.is_folded && !field.value.is_empty())
    }

    fn fill_from_state(&mut self, form_state: &FormState, localizer: &Localizer) {
        for field in &mut self.fields {
            field.fill_from_state(form_state, localizer);
        }
        let of_fields = self.fields.iter_mut().filter_map(|field| field.condition.as_mut());
        for condition in of_fields.chain(&mut self.condition) {
            condition.is_hidden = !condition.is_met(&form_state.fields);
        }
    }

    pub(crate) fn with_hint(mut self, hint: String) -> Self {
        self.hint = hint;
        self
    }
}

impl FormView {
    /// Builds a form with its values and errors.
    pub(crate) fn new(
        localizer: &Localizer,
        action: String,
        mut groups: Vec<FieldGroup>,
        form_state: &FormState,
    ) -> Self {
        let errors = &form_state.errors;
        for group in &mut groups {
            group.fill_from_state(form_state, localizer);
        }
        let labels = labels_by_field(&groups);
        let faults = errors.0.iter().map(|(name, detail)| ErrorSummaryItem {
            id: element_id(name),
            label: labels.get(name).cloned().unwrap_or_default(),
            detail: localizer.translate_error(detail),
        });
        let mut faults: Vec<ErrorSummaryItem> = faults.collect();
        let mut hidden = Vec::new();
        if form_state.fields.contains(ORIGINAL) {
            hidden.push((ORIGINAL.to_owned(), form_state.fields.get(ORIGINAL)));
            faults.extend(summarize_conflicts(localizer, &groups));
        }
        Self {
            action,
            hidden,
            faults,
            warnings: form_state.warnings.clone(),
            groups,
            request: random_token(),
            submit: localizer.t("org-save"),
            back: String::new(),
        }
    }

    pub(crate) const fn groups_template<'a>(&'a self, frame: &'a PageLayout) -> GroupsTemplate<'a> {
        GroupsTemplate { frame, form: self }
    }

    /// Empties the field for the one-time code, which works only once.
    pub(crate) fn without_code(mut self) -> Self {
        let fields = self.groups.iter_mut().flat_map(|group| &mut group.fields);
        fields.filter(|field| field.name == "code").for_each(|field| field.value.clear());
        self
    }

    pub(crate) fn with_submit_label(mut self, label: String) -> Self {
        self.submit = label;
        self
    }

    pub(crate) fn with_cancel_link(mut self, address: impl Into<String>) -> Self {
        self.back = address.into();
        self
    }

    pub(crate) fn with_hidden_field(mut self, name: &str, value: impl Into<String>) -> Self {
        self.hidden.push((name.to_owned(), value.into()));
        self
    }
}

fn labels_by_field(groups: &[FieldGroup]) -> BTreeMap<String, String> {
    let mut labels = BTreeMap::new();
    for field in groups.iter().flat_map(|group| &group.fields) {
        labels.insert(field.name.clone(), field.label.clone());
        for cell in field.grid.iter().flat_map(|grid| &grid.rows).flat_map(|row| &row.cells) {
            labels.insert(cell.name.clone(), cell.label.clone());
        }
    }
    labels
}

fn summarize_conflicts(localizer: &Localizer, groups: &[FieldGroup]) -> Vec<ErrorSummaryItem> {
    let summarize = |name: &str, label: &str, note: Option<&str>| {
        note.map(|note| ErrorSummaryItem {
            id: element_id(name),
            label: label.to_owned(),
            detail: format!("{} {note}", localizer.t("org-by-now-conflict")),
        })
    };
    let mut items = Vec::new();
    for field in groups.iter().flat_map(|group| &group.fields) {
        items.extend(summarize(&field.name, &field.label, field.by_now.as_deref()));
        for cell in field.grid.iter().flat_map(|grid| &grid.rows).flat_map(|row| &row.cells) {
            items.extend(summarize(&cell.name, &cell.label, cell.by_now.as_deref()));
        }
    }
    items
}

fn element_id(name: &str) -> String {
    format!("field-{name}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_are_read_from_repeated_inputs_or_one_field() {
        let fields =
            FormValues::from_pairs([("a[]", " 12,50"), ("a[]", ""), ("a[]", "8"), ("b", "x, y\r\nz,")]);
        assert_eq!(fields.get_list("a"), ["12,50", "8"]);
        assert_eq!(fields.get_list("b"), ["x", "y", "z"]);
    }

    #[test]
    fn collapsed_group_opens_for_an_error_but_not_for_a_value() {
        let field = Field { value: "10".to_owned(), ..Field::number("minutes", String::new()) };
        let mut group = FieldGroup::new(String::new(), vec![field]).collapsed();
        assert!(!group.is_open());
        group.fields[0].fault = Some("Too long.".to_owned());
        assert!(group.is_open());
    }

    #[test]
    fn confirmation_covers_only_the_warnings_that_were_shown() {
        let mut state = FormState::default();
        assert!(state.confirm_warnings(Vec::new()));
        assert!(!state.confirm_warnings(vec!["The fee is $150.".to_owned()]));
        let digest = state.warnings.clone().unwrap().digest;
        state.fields.push("confirmed_warnings", digest);
        assert!(state.confirm_warnings(vec!["The fee is $150.".to_owned()]));
        assert!(!state.confirm_warnings(vec!["The fee is $1,500.".to_owned()]));
    }
}
