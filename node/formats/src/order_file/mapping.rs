//! Lists each distinct performance, status and product of a file with its target, which the seller can change.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use marquee_state::quoted::abbreviate;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::CellError;
use super::columns::Field;
use super::performances::PERFORMANCES_MAX;
use super::table::Row;

/// The target of a value whose rows are not imported.
pub(super) const LEAVE_OUT: &str = "";
/// The target of a status whose rows are valid tickets.
pub(super) const IMPORT: &str = "import";
/// Maximum number of listed values of each kind except performances. Further values can still be mapped.
pub(super) const LISTED_VALUES_MAX: usize = 1_000;
/// Maximum number of choices, and of labels, for one value.
const CHOICES_MAX: usize = 50;
/// A longer cell is abbreviated in a value.
const CELL_BYTES_MAX: usize = 120;

/// The seller's targets by kind and value. An empty target leaves the value's rows out.
pub type ChosenTargets = BTreeMap<ImportValueKind, BTreeMap<String, String>>;

/// The property of a row that a value describes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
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
}

/// A distinct value in a file of sold tickets, and the target of its rows.
#[derive(Debug, Clone, Serialize, ToSchema)]
#[non_exhaustive]
pub struct ImportValue {
    /// The value's first key in the `values` parameter.
    pub kind: ImportValueKind,
    /// The text in the file, and the value's second key in the `values` parameter.
    pub value: String,
    /// Number of rows. Rows whose performance is left out count only for that performance.
    pub rows: usize,
    /// A performance's id, `import`, a ticket type or a standing area. Empty if the rows are left out, and absent if
    /// they need a decision.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub target: Option<String>,
    /// The target's name. There are several if the preselected target differs between the rows.
    pub labels: BTreeSet<String>,
    /// Up to 50 possible targets. Empty for a performance.
    pub choices: BTreeSet<String>,
}

/// The target of one row's value: `None` leaves the row out, and an error needs the seller's decision.
pub(super) type Decision<T> = Result<Option<T>, CellError>;

/// The distinct values so far, in the order of their first rows.
#[derive(Default)]
pub(super) struct ValueList {
    positions: BTreeMap<ImportValueKind, HashMap<String, usize>>,
    pub(super) values: Vec<ImportValue>,
    pub(super) is_truncated: bool,
}

impl ValueList {
    /// Counts a row. `describe` returns the target and its label.
    pub(super) fn record<T>(
        &mut self,
        kind: ImportValueKind,
        value: &str,
        decision: &Decision<T>,
        choices: &[String],
        describe: impl FnOnce(&T) -> (String, String),
    ) {
        let Some(entry) = self.entry(kind, value) else { return };
        entry.rows += 1;
        for choice in choices.iter().take(CHOICES_MAX) {
            insert_bounded(&mut entry.choices, choice);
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

impl Row<'_> {
    /// Joins the cells that are not empty.
    pub(super) fn value(&self, fields: &[Field]) -> String {
        let filled = fields.iter().filter(|field| !self.get(**field).is_empty());
        let cells = filled.map(|&field| {
            let cell = abbreviate(self.get(field), CELL_BYTES_MAX);
            // This cell may be a bare "No".
            if field == Field::OrderStatus {
                format!("{}: {cell}", self.column_name(field))
            } else {
                cell.into_owned()
            }
        });
        cells.collect::<Vec<_>>().join(" / ")
    }
}

fn insert_bounded(texts: &mut BTreeSet<String>, text: &str) {
    if texts.len() < CHOICES_MAX && !texts.contains(text) {
        texts.insert(text.to_owned());
    }
}
