//! Detects which rows are tables.
//!
//! A table is sold like a row, and seat maps store only individual seats. A table is therefore recognized by
//! its label or by the arrangement of its chairs, which also works for halls that were imported or entered
//! seat by seat.

/// The words with which a table's label may start. They are displayed in the reader's language.
const TABLE_LABEL_PREFIXES: [&str; 5] = ["table", "tisch", "mesa", "tavolo", "tafel"];
/// The maximum ratio between distances in a ring of chairs.
const MAX_SPACING_RATIO: f64 = 1.1;
/// The minimum radius that leaves room for a table, in hundredths of a seat's width.
const MIN_TABLE_RADIUS: f64 = 80.0;

/// Returns whether a row is a table, given its label and its seats' coordinates.
pub(super) fn is_table(label: &str, x: &[u32], y: &[u32]) -> bool {
    table_number(label) != label || is_ring(x, y)
}

/// Returns `1` for `Table 1`, or the whole label if it does not start with a word for table.
pub(super) fn table_number(label: &str) -> &str {
    let (word, rest) = label.split_at(label.find(|letter: char| !letter.is_alphabetic()).unwrap_or(0));
    let rest = rest.trim_start_matches([' ', '-', '#']);
    if !rest.is_empty() && TABLE_LABEL_PREFIXES.iter().any(|known| known.eq_ignore_ascii_case(word)) {
        rest
    } else {
        label
    }
}

/// Returns whether 3 to 24 chairs are evenly spaced around a center. A larger ring is a row around an arena.
fn is_ring(x: &[u32], y: &[u32]) -> bool {
    let count = x.len();
    if !(3..=24).contains(&count) {
        return false;
    }
    let mean = |column: &[u32]| column.iter().copied().map(f64::from).sum::<f64>() / count as f64;
    let middle = (mean(x), mean(y));
    let chair = |nth: usize| (f64::from(x[nth % count]), f64::from(y[nth % count]));
    let apart = |one: (f64, f64), other: (f64, f64)| (one.0 - other.0).hypot(one.1 - other.1);
    let is_like = |one: f64, other: f64| one.max(other) <= MAX_SPACING_RATIO * one.min(other);
    let radius = apart(chair(0), middle);
    let side = apart(chair(0), chair(1));
    radius >= MIN_TABLE_RADIUS
        && (1..count).all(|nth| {
            is_like(apart(chair(nth), middle), radius) && is_like(apart(chair(nth), chair(nth + 1)), side)
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tables_are_detected_by_label_or_chair_layout() {
        let line = ([0, 100, 200, 300], [0, 0, 0, 0]);
        let ring = ([130, 260, 130, 0], [0, 130, 260, 130]);
        let loge = ([0, 100, 100, 0], [0, 0, 100, 100]);
        for (label, (x, y), table) in [
            ("Table 1", ring, Some("1")),
            ("TISCH-12", line, Some("12")),
            ("T3", ring, Some("T3")),
            ("Tableau 1", line, None),
            ("Table", line, None),
            ("A", line, None),
            ("Box 2", loge, None),
        ] {
            assert_eq!(is_table(label, &x, &y).then(|| table_number(label)), table, "{label}");
        }
    }
}
