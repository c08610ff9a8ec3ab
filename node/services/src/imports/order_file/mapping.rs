//! Lists the distinct values of a file, such as its statuses, each with a target that the seller can change.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use marquee_search::fold::fold;
use marquee_state::quoted::{QuotedText, abbreviate};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::columns::{Field, SheetField};
use super::performances::PERFORMANCES_MAX;
use super::table::Row;
use super::{OrderFile, ReadOptions};

/// The choices of a value whose targets cannot be listed.
pub(crate) const NO_CHOICES: &[&str] = &[];
/// The target of a value whose rows are not imported.
pub(crate) const LEAVE_OUT: &str = "";
/// The target of a status or series whose rows are imported.
pub(crate) const IMPORT: &str = "import";
/// Maximum number of listed values of each kind except performances. Further values can still be mapped.
const LISTED_VALUES_MAX: usize = 1_000;
/// Further undecided rows are only counted, so that they cannot push other errors out of the report.
const LISTED_UNDECIDED_MAX: usize = 100;
/// Maximum number of choices, and of labels, for one value.
const CHOICES_MAX: usize = 500;
/// A longer cell is abbreviated in a value.
pub(super) const CELL_BYTES_MAX: usize = 120;

/// The seller's targets by kind and value. An empty target leaves the value's rows out.
pub(crate) type ChosenTargets = BTreeMap<ImportValueKind, BTreeMap<String, String>>;

/// The property of a row that a value describes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ImportValueKind {
    /// The target is a performance's id or key.
    Performance,
    /// The target is `import`.
    Status,
    /// The target is a ticket type.
    Product,
    /// A product that was sold as part of another one. The target is a ticket type.
    AddOn,
    /// A ticket that names neither a seat nor a known standing area. The target is a standing area.
    Area,
    /// A section that the hall does not have. The target is a section's name.
    Section,
    /// The price column, if a row has several tickets. The target is `per_ticket` or `per_row`.
    Price,
    /// A subscriber's series. The target is `import`.
    Series,
    /// A card's expiry that is not a date. The target is `never`.
    Expiry,
    /// The expiry column, if day and month could be swapped. The target is `day_first` or `month_first`.
    DateOrder,
    /// A pass whose row does not determine the value of a visit. The target is an amount.
    VisitValue,
}

/// A distinct value in an imported file, and the target of its rows.
#[derive(Debug, Clone, Serialize, ToSchema)]
pub struct ImportValue {
    /// The value's first key in the `values` parameter.
    pub kind: ImportValueKind,
    /// The text in the file, and the value's second key in the `values` parameter.
    pub value: String,
    /// Number of rows. Rows whose performance is left out count only for that performance.
    pub rows: usize,
    /// Its meaning depends on the kind. Empty if the rows are left out, and absent if
    /// they need a decision.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub target: Option<String>,
    /// The target's name. There are several if the preselected target differs between the rows.
    pub labels: BTreeSet<String>,
    /// Up to 500 possible targets. Empty for a performance and for the value of a visit.
    pub choices: BTreeSet<String>,
}

/// The target of one row's value: `None` leaves the row out, and an error needs the seller's decision.
pub(crate) type Decision<T, F = Field> = Result<Option<T>, (F, String)>;

/// The reason why a row is not imported.
pub(crate) enum Omission<F = Field> {
    LeftOut,
    Undecided(F, String),
    Invalid(F, String),
}

/// Applies the seller's targets, and collects the distinct values in the order of their first rows.
pub(crate) struct ValueList<'a> {
    pub(crate) options: &'a ReadOptions,
    positions: BTreeMap<ImportValueKind, HashMap<String, usize>>,
    values: Vec<ImportValue>,
    is_truncated: bool,
    /// The tickets that quantities and seat ranges have added so far.
    pub(super) added_tickets: usize,
}

impl<F> From<(F, String)> for Omission<F> {
    fn from((field, detail): (F, String)) -> Self {
        Self::Invalid(field, detail)
    }
}

/// Returns the target without which a row cannot be imported.
pub(crate) fn require<T, F>(decision: Decision<T, F>) -> Result<T, Omission<F>> {
    decision.map_err(|(field, detail)| Omission::Undecided(field, detail))?.ok_or(Omission::LeftOut)
}

impl OrderFile {
    pub(crate) fn count_omission<F: SheetField>(&mut self, line: usize, omission: Omission<F>) {
        self.undecided_rows += usize::from(matches!(omission, Omission::Undecided(..)));
        match omission {
            Omission::LeftOut => self.report.tickets.skipped += 1,
            Omission::Undecided(..)
                if self.undecided_rows > LISTED_UNDECIDED_MAX && !self.lists_all_undecided =>
            {
                self.report.error_count += 1;
            }
            Omission::Undecided(field, detail) | Omission::Invalid(field, detail) => {
                self.report.add_error(line, field.api_name(), detail);
            }
        }
    }
}

impl<'a> ValueList<'a> {
    pub(crate) const fn new(options: &'a ReadOptions) -> Self {
        Self {
            options,
            positions: BTreeMap::new(),
            values: Vec::new(),
            is_truncated: false,
            added_tickets: 0,
        }
    }

    pub(crate) fn chosen(&self, kind: ImportValueKind, value: &str) -> Option<&'a str> {
        self.options.values.get(&kind)?.get(value).map(String::as_str)
    }

    /// Counts a row, and returns the position in `choices` of the seller's target, or else `preselected`.
    pub(crate) fn choose<F>(
        &mut self,
        kind: ImportValueKind,
        field: F,
        value: &str,
        choices: &[impl AsRef<str>],
        preselected: Decision<usize, F>,
    ) -> Decision<usize, F> {
        let names = || choices.iter().map(AsRef::<str>::as_ref);
        let decision = match self.chosen(kind, value) {
            None => preselected,
            Some(LEAVE_OUT) => Ok(None),
            Some(target) => {
                let exact = names().position(|name| name == target);
                exact.or_else(|| names().position(|name| fold(name) == fold(target))).map(Some).ok_or_else(
                    || {
                        let names = names().collect::<Vec<_>>().join(", ");
                        let names = abbreviate(&names, CELL_BYTES_MAX);
                        (field, format!("the target {} must be empty or one of: {names}", QuotedText(target)))
                    },
                )
            }
        };
        self.record(kind, value, &decision, choices, |index| labeled(choices[*index].as_ref()));
        decision
    }

    pub(crate) fn finish(self, file: &mut OrderFile, header_line: usize) {
        if self.is_truncated {
            let detail = format!("only the first {LISTED_VALUES_MAX} values of each kind are listed");
            file.add_note(header_line, "", detail);
        }
        file.values = self.values;
        file.values.sort_by_key(|value| value.kind);
    }

    /// Counts a row. `describe` returns the target and its label.
    pub(crate) fn record<T, F>(
        &mut self,
        kind: ImportValueKind,
        value: &str,
        decision: &Decision<T, F>,
        choices: &[impl AsRef<str>],
        describe: impl FnOnce(&T) -> (String, String),
    ) {
        let Some(entry) = self.entry(kind, value) else { return };
        entry.rows += 1;
        // A stadium has hundreds of sections, which would be slow to add for every row.
        let has_sections = kind == ImportValueKind::Section
            && choices.last().is_some_and(|last| entry.choices.contains::<str>(last.as_ref()));
        if !has_sections {
            for choice in choices.iter().take(CHOICES_MAX) {
                insert_bounded(&mut entry.choices, choice.as_ref());
            }
        }
        let target = match decision {
            Ok(Some(found)) => {
                let (target, label) = describe(found);
                insert_bounded(&mut entry.labels, &label);
                Some(target)
            }
            Ok(None) => Some(LEAVE_OUT.to_owned()),
            Err(_undecided) => None,
        };
        if entry.rows == 1 || target.is_none() {
            entry.target = target;
        }
    }

    fn entry(&mut self, kind: ImportValueKind, value: &str) -> Option<&mut ImportValue> {
        let positions = self.positions.entry(kind).or_default();
        if let Some(position) = positions.get(value) {
            return self.values.get_mut(*position);
        }
        let max = if kind == ImportValueKind::Performance { PERFORMANCES_MAX } else { LISTED_VALUES_MAX };
        if positions.len() == max {
            self.is_truncated = true;
            return None;
        }
        positions.insert(value.to_owned(), self.values.len());
        self.values.push(ImportValue {
            kind,
            value: value.to_owned(),
            rows: 0,
            target: None,
            labels: BTreeSet::new(),
            choices: BTreeSet::new(),
        });
        self.values.last_mut()
    }
}

impl<F: SheetField> Row<'_, F> {
    /// Joins the cells that are not empty.
    pub(crate) fn value(&self, fields: &[F]) -> String {
        let filled = fields.iter().filter(|field| !self.get(**field).is_empty());
        let cells = filled.map(|&field| {
            let cell = abbreviate(self.get(field), CELL_BYTES_MAX);
            if F::NAMED_IN_VALUES.contains(&field) {
                format!("{}: {cell}", self.column_name(field))
            } else {
                cell.into_owned()
            }
        });
        cells.collect::<Vec<_>>().join(" / ")
    }
}

/// Describes a target that is its own label.
pub(crate) fn labeled(target: &str) -> (String, String) {
    (target.to_owned(), target.to_owned())
}

fn insert_bounded(texts: &mut BTreeSet<String>, text: &str) {
    if texts.len() < CHOICES_MAX && !texts.contains(text) {
        texts.insert(text.to_owned());
    }
}
