//! Which rows are tables.
//!
//! A table is sold like a row, and a seat map keeps single seats only. So a table is known by its label or by how its chairs
//! stand, which also holds for halls that were imported or written down seat by seat.

/// What a table's label may begin with. Readers get the word of their own language instead.
const WORDS: [&str; 5] = ["table", "tisch", "mesa", "tavolo", "tafel"];
/// By how much the lengths in a ring of chairs may differ.
const TOLERANCE: f64 = 1.1;
/// Chairs that are nearer than this to their middle leave no room for a table; in hundredths of a seat's width.
const RADIUS_MIN: f64 = 80.0;

/// Whether the row with this label, whose seats stand at these places, is a table.
pub(super) fn is_table(label: &str, x: &[u32], y: &[u32]) -> bool {
    number(label) != label || is_ring(x, y)
}

/// `1` of `Table 1`; the whole label if it has no such word.
pub(super) fn number(label: &str) -> &str {
    let (word, rest) = label.split_at(label.find(|letter: char| !letter.is_alphabetic()).unwrap_or(0));
    let rest = rest.trim_start_matches([' ', '-', '#']);
    if !rest.is_empty() && WORDS.iter().any(|known| known.eq_ignore_ascii_case(word)) { rest } else { label }
}

/// Whether chairs stand evenly all around a middle. A longer ring is a row around an arena.
fn is_ring(x: &[u32], y: &[u32]) -> bool {
    let count = x.len();
    if !(3..=24).contains(&count) {
        return false;
    }
    let mean = |column: &[u32]| column.iter().copied().map(f64::from).sum::<f64>() / count as f64;
    let middle = (mean(x), mean(y));
    let chair = |nth: usize| (f64::from(x[nth % count]), f64::from(y[nth % count]));
    let apart = |one: (f64, f64), other: (f64, f64)| (one.0 - other.0).hypot(one.1 - other.1);
    let is_like = |one: f64, other: f64| one.max(other) <= TOLERANCE * one.min(other);
    let (radius, side) = (apart(chair(0), middle), apart(chair(0), chair(1)));
    radius >= RADIUS_MIN
        && (1..count).all(|nth| {
            is_like(apart(chair(nth), middle), radius) && is_like(apart(chair(nth), chair(nth + 1)), side)
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tables_are_known_by_their_label_or_their_chairs() {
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
            assert_eq!(is_table(label, &x, &y).then(|| number(label)), table, "{label}");
        }
    }
}
