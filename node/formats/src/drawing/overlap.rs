//! Detects overlapping seats.

use std::collections::HashMap;

use marquee_state::catalog::seat_map::Section;
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::quoted::QuotedText;

use super::map_builder::PlacedRow;

/// Minimum distance between two seats, as a fraction of the normal seat spacing.
const SEAT_DISTANCE_MIN: f64 = 0.4;
/// Maximum number of overlapping pairs reported.
const REPORTED_OVERLAPS_MAX: usize = 20;

/// Reports overlapping seats. A spatial grid keeps the check fast for stadiums.
///
/// The first `drawn` sections are listed in the drawing, so an error in one of them has the JSON pointer of
/// that section. The other sections were generated from `bowls`, so their errors point there.
pub(super) fn check(
    sections: &[Section],
    drawn: usize,
    rows: &[(u16, PlacedRow)],
    pointer: &str,
    faults: &mut FieldFaults,
) {
    let mut grid: HashMap<(i64, i64), Vec<(usize, usize)>> = HashMap::new();
    let mut reported = 0;
    for (row, (section, placed)) in rows.iter().enumerate() {
        for (seat, own) in placed.seats.iter().enumerate() {
            let column = (own.x / SEAT_DISTANCE_MIN).floor() as i64;
            let line = (own.y / SEAT_DISTANCE_MIN).floor() as i64;
            let near = (-1..=1)
                .flat_map(|dx| (-1..=1).map(move |dy| (column.saturating_add(dx), line.saturating_add(dy))));
            let other = near.filter_map(|cell| grid.get(&cell)).flatten().find(|(row, seat)| {
                let other = &rows[*row].1.seats[*seat];
                (other.x - own.x).hypot(other.y - own.y) < SEAT_DISTANCE_MIN
            });
            if let Some((other_row, other_seat)) = other
                && reported < REPORTED_OVERLAPS_MAX
            {
                reported += 1;
                let detail = format!(
                    "{} overlaps {}: move one of them",
                    describe_seat(sections, rows, row, seat),
                    describe_seat(sections, rows, *other_row, *other_seat)
                );
                let place = match usize::from(*section) {
                    section if section < drawn => format!("{pointer}/sections/{section}"),
                    _of_a_bowl => format!("{pointer}/bowls"),
                };
                faults.add(place, detail);
            }
            grid.entry((column, line)).or_default().push((row, seat));
        }
    }
}

fn describe_seat(sections: &[Section], rows: &[(u16, PlacedRow)], row: usize, seat: usize) -> String {
    let (section, row) = &rows[row];
    let section = sections.get(usize::from(*section)).map_or("", |section| &section.name);
    format!("seat {} of row {} in {}", row.seats[seat].number, row.label, QuotedText(section))
}
