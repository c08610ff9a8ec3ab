//! Generates bowls: the sections of one tier around a field.
//!
//! The front row follows a rounded rectangle. The sides are straight blocks. The corners are wedges, whose
//! rows get longer toward the back.

use marquee_state::catalog::checks::Faults;

use super::bounds::{
    AISLE, BOWL_RANK_MAX, CORNER, CORNER_PARTS, DISTANCE, FIELD, FIRST_NUMBER_MAX, GAP, GROUP_PLACE,
    SIDE_PARTS,
};
use super::draw::{PlacedRow, floats, in_range};
use super::form::{BlockForm, BowlForm, SectionForm};
use super::labels::labels;

/// How much the best-available rank increases with each section away from the center of a side. Corner
/// sections get a fixed increase of `CORNER_RANK`.
const RANK_STEP: u32 = 1;
const CORNER_RANK: u32 = 20;

/// Generates the sections of a bowl, clockwise from the upper left. Errors are added to `faults` under
/// `pointer`.
pub(super) fn sections(form: &BowlForm, pointer: &str, faults: &mut Faults) -> Vec<SectionForm> {
    let Some(without) = check(form, pointer, faults) else { return Vec::new() };
    let corner = form.corner.unwrap_or(form.distance);
    let straight = form.field.map(|length| length + 2.0 * form.distance - 2.0 * corner);
    let shortest = straight[0].min(straight[1]);
    if shortest <= 0.0 {
        faults.add(format!("{pointer}/corner"), "must be smaller: the corners leave no room for the sides");
        return Vec::new();
    }
    let mut blocks = Vec::new();
    for (quarter, outward) in [0.0, 90.0, 180.0, 270.0].into_iter().enumerate() {
        let side = usize::from(quarter % 2 == 1);
        let price = if side == 0 { &form.price_long } else { &form.price_short };
        for part in 0..form.sides[side] {
            let far = middle_distance(part, form.sides[side]);
            blocks.push((side_block(form, outward, straight, corner, part), price, far * RANK_STEP));
        }
        for part in 0..form.corners {
            let block = corner_block(form, outward, straight, corner, part);
            blocks.push((block, &form.price_corner, CORNER_RANK));
        }
    }
    let mut sections = Vec::new();
    for (number, (block, price, rank)) in (form.first_number..).zip(blocks) {
        if without.contains(&number.to_string()) {
            continue;
        }
        sections.push(SectionForm {
            key: format!("s{number}"),
            name: format!("{}{number}", form.name),
            rank: form.rank + rank,
            price_category: Some(price.clone()),
            blocks: vec![block],
            ..SectionForm::default()
        });
    }
    sections
}

/// Marks an accessible seat and a companion seat at both ends of each accessible row.
pub(super) fn mark_accessible(form: &BowlForm, pointer: &str, rows: &mut [PlacedRow], faults: &mut Faults) {
    use marquee_ledger::layout::SeatKind::{Accessible, Companion};
    if form.accessible_rows.is_empty() {
        return;
    }
    let Some(names) = faults.take(&format!("{pointer}/accessible_rows"), labels(&form.accessible_rows))
    else {
        return;
    };
    for row in rows.iter_mut().filter(|row| names.contains(&row.label)) {
        if let [first, second, .., before_last, last] = row.seats.as_mut_slice() {
            (first.kind, second.kind, before_last.kind, last.kind) =
                (Accessible, Companion, Companion, Accessible);
        }
    }
}

fn check(form: &BowlForm, pointer: &str, faults: &mut Faults) -> Option<Vec<String>> {
    let at = |field: &str| format!("{pointer}/{field}");
    let sound = [
        in_range(&at("at"), &form.at, GROUP_PLACE, faults),
        in_range(&at("field"), &form.field, FIELD, faults),
        in_range(&at("distance"), &[form.distance], DISTANCE, faults),
        in_range(&at("corner"), &[form.corner.unwrap_or(1.0)], CORNER, faults),
        in_range(&at("row_gap"), &[form.row_gap], GAP, faults),
        in_range(&at("aisle"), &[form.aisle], AISLE, faults),
        in_range(&at("sides"), &form.sides.map(f64::from), floats(SIDE_PARTS), faults),
        in_range(&at("corners"), &[f64::from(form.corners)], floats(CORNER_PARTS), faults),
        in_range(
            &at("first_number"),
            &[f64::from(form.first_number)],
            0.0..=f64::from(FIRST_NUMBER_MAX),
            faults,
        ),
        in_range(&at("rank"), &[f64::from(form.rank)], 0.0..=f64::from(BOWL_RANK_MAX), faults),
    ];
    faults.optional_line(&at("name"), &form.name);
    faults.take(&at("rows"), labels(&form.rows))?;
    let without = if form.without.is_empty() { Ok(Vec::new()) } else { labels(&form.without) };
    let without = faults.take(&at("without"), without)?;
    (!sound.contains(&false)).then_some(without)
}

/// Returns the distance from the center of the side, in sections.
fn middle_distance(part: u32, parts: u32) -> u32 {
    (2 * part + 1).abs_diff(parts) / 2
}

fn outward(degrees: f64) -> [f64; 2] {
    let (sin, cos) = degrees.to_radians().sin_cos();
    [sin, -cos]
}

/// Builds the block of seats for one straight section on the side of the field that lies in `direction`, in
/// degrees. `part` is the index of the section on that side, from left to right as seen from the field.
fn side_block(form: &BowlForm, direction: f64, straight: [f64; 2], corner: f64, part: u32) -> BlockForm {
    let (out, along) = (outward(direction), outward(direction + 90.0));
    let is_upper_or_lower = direction % 180.0 == 0.0;
    let (length, depth, parts) = if is_upper_or_lower {
        (straight[0], straight[1], form.sides[0])
    } else {
        (straight[1], straight[0], form.sides[1])
    };
    let width = length / f64::from(parts);
    let from_middle = (f64::from(part) + 0.5) * width - length / 2.0;
    let away = depth / 2.0 + corner;
    let at = [0, 1].map(|axis: usize| form.at[axis] + out[axis] * away + along[axis] * from_middle);
    BlockForm {
        // Each seat is one unit wide, so the number of seats is the width minus the aisle.
        seats: Some((width - form.aisle).max(0.0).floor() as u32),
        facing: facing(direction),
        row_gap: form.row_gap,
        ..BlockForm::new(&form.rows, at)
    }
}

/// Builds the wedge-shaped block of seats for one corner section. The corner is the next one clockwise from
/// the side that lies in `direction`.
fn corner_block(form: &BowlForm, direction: f64, straight: [f64; 2], corner: f64, part: u32) -> BlockForm {
    let (side, next) = (outward(direction), outward(direction + 90.0));
    let focus = [0, 1].map(|axis: usize| form.at[axis] + (side[axis] + next[axis]) * straight[axis] / 2.0);
    let angle = 90.0 / f64::from(form.corners);
    let middle = direction + (f64::from(part) + 0.5) * angle;
    let out = outward(middle);
    let rows = labels(&form.rows).map_or(0, |rows| rows.len());
    let radius = |row: usize| corner + form.row_gap * row as f64;
    // Leave the same aisle width at the ends of every row.
    let seats = (0..rows).map(|row| (angle.to_radians() * radius(row) - form.aisle).max(0.0).floor() as u32);
    BlockForm {
        seats_by_row: Some(seats.collect()),
        facing: facing(middle),
        curve: corner,
        row_gap: form.row_gap,
        ..BlockForm::new(&form.rows, [0, 1].map(|axis: usize| focus[axis] + out[axis] * corner))
    }
}

/// Returns the direction that faces the field.
fn facing(outward: f64) -> f64 {
    (outward + 180.0) % 360.0
}
