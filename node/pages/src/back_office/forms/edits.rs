//! Keeps an edit form that was opened earlier from undoing newer changes, for objects without a version.
//!
//! The form carries a digest of each stored value in the hidden field `original`. Before a submission is parsed, each
//! of its fields is compared with that digest and with the current value:
//!
//! | Changed by the user | Changed meanwhile | Result |
//! |---|---|---|
//! | Either | No | The submitted value |
//! | No | Yes | The current value |
//! | Yes | Yes, to another value | A conflict. The form is shown again, and its next submission saves. |
//!
//! ```text
//! let form = FormState::for_edit(stored_values(&object));                                // GET
//! let form = FormState::from_submission(&posted).merged_with(&stored_values(&object));   // POST
//! if !form.has_conflict() { /* parse and save `form.fields` */ }
//! ```
//!
//! The stored values must be those that an untouched form submits: an unchecked checkbox has none. Other fields, such
//! as a reason or a one-time code, have no digest and stay as submitted. A `FormView` renders `original` and the
//! conflicts. Any other template needs the hidden field, and its handler calls [`FormState::check_conflicts`].
//!
//! The comparison and the write are two steps, so this does not order two submissions that arrive at the same moment.

use std::collections::{BTreeMap, BTreeSet};

use marquee_services::problem::{Problem, kinds};

use super::form::{Field, FieldGroup, FormValues, FormView};
use super::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::site::error_pages::TRANSLATED_WORDS;

/// The name of the hidden field.
pub(crate) const ORIGINAL: &str = "original";
const DIGEST_CHARS: usize = 12;

/// The non-empty names and values of one unit. See [`unit_of`].
type UnitValues<'f> = Vec<(&'f str, String)>;

impl FormValues {
    /// Returns the value of the hidden field for these stored values.
    pub(crate) fn original(&self) -> String {
        let units = group_by_unit(self);
        let entries =
            units.iter().map(|(unit, values)| format!("{}-{}", digest(unit), digest_values(values)));
        entries.collect::<Vec<_>>().join(".")
    }

    fn copy_unit(&mut self, unit: &str, source: &Self) {
        self.remove_matching(|name| unit_of(name) == unit);
        for (name, value) in source.iter().filter(|(name, _value)| unit_of(name) == unit) {
            self.push(name, value);
        }
    }
}

impl FormState {
    /// Creates the form that edits the `stored` values.
    pub(crate) fn for_edit(mut stored: FormValues) -> Self {
        stored.push(ORIGINAL, stored.original());
        Self::from_fields(stored)
    }

    /// Gives the fields that the user did not change their `current` values, and records any conflict. A submission
    /// without original values stays as it is. If the form is shown again, its original values are the current ones.
    pub(crate) fn merged_with(self, current: &FormValues) -> Self {
        self.merged_except(current, &[])
    }

    /// Like [`merged_with`](Self::merged_with), but a newer value of a `pinned` field conflicts even if the user did not
    /// change that field.
    pub(crate) fn merged_except(mut self, current: &FormValues, pinned: &[&str]) -> Self {
        let conflicts = merge(&mut self.fields, current, pinned);
        self.fields.remove_matching(|name| name == ORIGINAL);
        self.fields.push(ORIGINAL, current.original());
        if !conflicts.is_empty() {
            let mut by_now = self.fields.clone();
            for unit in &conflicts {
                by_now.copy_unit(unit, current);
            }
            self.by_now = Some(by_now);
            self.problem = Some(Problem::new(kinds::PRECONDITION_FAILED));
        }
        self
    }

    /// Replaces the submitted values, but not the original ones.
    pub(crate) fn replace_fields(&mut self, mut fields: FormValues) {
        fields.copy_unit(ORIGINAL, &self.fields);
        self.fields = fields;
    }

    pub(crate) const fn has_conflict(&self) -> bool {
        self.by_now.is_some()
    }

    /// Reports the conflicts of a form that is no `FormView`. `fields` supplies the labels. It can omit single
    /// checkboxes, which never conflict.
    ///
    /// # Errors
    /// `precondition-failed`, with a text that names each conflicting field and its current value.
    pub(crate) fn check_conflicts(
        &self,
        localizer: &Localizer,
        fields: impl FnOnce() -> Vec<Field>,
    ) -> Result<(), Problem> {
        if !self.has_conflict() {
            return Ok(());
        }
        let groups = vec![FieldGroup::new(String::new(), fields())];
        let faults = FormView::new(localizer, String::new(), groups, self).faults;
        let lines: Vec<String> =
            faults.iter().map(|item| format!("{}: {}", item.label, item.detail)).collect();
        Err(Problem::new(kinds::PRECONDITION_FAILED).with_extension(TRANSLATED_WORDS, lines.join(" · ")))
    }
}

/// Updates the units that were only changed by somebody else, and returns those that conflict.
fn merge(fields: &mut FormValues, current: &FormValues, pinned: &[&str]) -> Vec<String> {
    let mut conflicts = Vec::new();
    if !fields.contains(ORIGINAL) {
        return conflicts;
    }
    let original = fields.get(ORIGINAL);
    let digests: BTreeMap<&str, &str> =
        original.split('.').filter_map(|entry| entry.split_once('-')).collect();
    let is_original = |unit: &str, values: Option<&UnitValues<'_>>| {
        digests.get(digest(unit).as_str()).copied() == values.map(digest_values).as_deref()
    };
    let submitted = fields.clone();
    let typed_units = group_by_unit(&submitted);
    let current_units = group_by_unit(current);
    let units: BTreeSet<&str> = typed_units.keys().chain(current_units.keys()).copied().collect();
    for unit in units {
        let typed = typed_units.get(unit);
        let stored = current_units.get(unit);
        if is_original(unit, stored) {
            continue;
        }
        if is_original(unit, typed) && !pinned.contains(&unit) {
            fields.copy_unit(unit, current);
        } else if typed.map(with_two_decimals) != stored.map(with_two_decimals) {
            conflicts.push(unit.to_owned());
        }
    }
    conflicts
}

/// Returns the name under which a field is compared. Numbered rows such as `taxes-0-name` are one unit, because
/// removing a row renumbers the others.
fn unit_of(name: &str) -> &str {
    match name.splitn(3, '-').collect::<Vec<_>>()[..] {
        [list, row, _column] if list.chars().all(char::is_alphabetic) && row.parse::<usize>().is_ok() => list,
        _ => name,
    }
}

/// Omits empty values. Only the order of a repeated field is significant.
fn group_by_unit(fields: &FormValues) -> BTreeMap<&str, UnitValues<'_>> {
    let mut units: BTreeMap<&str, UnitValues<'_>> = BTreeMap::new();
    for (name, value) in fields.iter().filter(|(_name, value)| !value.trim().is_empty()) {
        units.entry(unit_of(name)).or_default().push((name, value.trim().replace("\r\n", "\n")));
    }
    for (unit, values) in &mut units {
        if !unit.ends_with("[]") {
            values.sort();
        }
    }
    units
}

fn digest(text: &str) -> String {
    blake3::hash(text.as_bytes()).to_string()[..DIGEST_CHARS].to_owned()
}

fn digest_values(values: &UnitValues<'_>) -> String {
    digest(&form_urlencoded::Serializer::new(String::new()).extend_pairs(values).finish())
}

/// Writes plain numbers with two decimals, as saving an amount does. Otherwise a form with `12,5` that is submitted twice
/// would conflict with its own `12.50`. Any other difference is a conflict.
fn with_two_decimals<'f>(values: &UnitValues<'f>) -> UnitValues<'f> {
    let pad = |value: &str| {
        let (whole, fraction) = value.split_once(['.', ',']).unwrap_or((value, ""));
        let is_number =
            fraction.len() <= 2 && whole.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit());
        if is_number { format!("{whole}.{fraction:0<2}") } else { value.to_owned() }
    };
    values.iter().map(|(name, value)| (*name, pad(value))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn values(query: &str) -> FormValues {
        serde_urlencoded::from_str(query).unwrap()
    }

    fn submit(original: &str, typed: &str, current: &str) -> FormState {
        let mut fields = values(typed);
        fields.push(ORIGINAL, values(original).original());
        FormState::from_fields(fields).merged_with(&values(current))
    }

    #[test]
    fn changes_to_different_fields_are_merged() {
        for (original, typed, current, merged) in [
            ("a=1&b=1", "a=2&b=1&code=7", "a=1&b=3", "a=2&b=3&code=7"),
            ("a=on", "a=on&b=on", "c=on", "b=on&c=on"),
            ("a=x%0Ay", "a=x%0D%0Ay+&b=", "b=1", "b=1"),
            ("a=1&a=2", "a=2&a=1", "a=3", "a=3"),
            ("a[]=1&a[]=2", "a[]=1&a[]=2&a[]=", "a[]=2&a[]=1", "a[]=2&a[]=1"),
            ("t-0-x=1&t-1-x=2", "t-0-x=1&t-1-x=2&t-2-x=", "t-0-x=2", "t-0-x=2"),
            ("a=70.00&b=1.00", "a=80,5&b=2", "a=80.50&b=2.00", "a=80,5&b=2"),
        ] {
            let mut form = submit(original, typed, current);
            assert!(!form.has_conflict(), "{typed}");
            form.fields.remove_matching(|name| name == ORIGINAL);
            assert_eq!(group_by_unit(&form.fields), group_by_unit(&values(merged)), "{typed}");
        }
    }

    #[test]
    fn changes_to_the_same_field_conflict_once() {
        for (original, typed, current) in [
            ("a=1", "a=", "a=3"),
            ("", "a=7.50", "a=75.0"),
            ("a=1", "a=10", "a=100"),
            ("a=1", "a=1050", "a=10.50"),
            ("a=1", "a=1,050", "a=1.05"),
            ("a=Eve", "a=ada", "a=Ada"),
            ("", "a=ann-lee@example.com", "a=annlee@example.com"),
            ("t-0-x=1&t-1-x=2", "t-0-x=1&t-1-x=2&t-1-y=5", "t-0-x=2"),
        ] {
            let form = submit(original, typed, current);
            assert!(form.has_conflict(), "{typed}");
            let mut again = FormState::from_fields(form.fields).merged_with(&values(current));
            assert!(!again.has_conflict(), "{typed}");
            again.fields.remove_matching(|name| name == ORIGINAL);
            assert_eq!(again.fields, values(typed));
        }
    }

    #[test]
    fn a_submission_without_original_values_is_not_merged() {
        let form = FormState::from_fields(values("a=2")).merged_with(&values("a=3&b=3"));
        assert!(!form.has_conflict() && !form.fields.contains("b"));
        assert_eq!(form.fields.get("a"), "2");
    }
}
