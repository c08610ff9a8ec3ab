//! Generates bowls: the sections of one tier around a field.
//!
//! The front row follows a rounded rectangle. The sides are straight blocks. The corners are wedges, whose
//! rows get longer toward the back.

use marquee_state::catalog::validation::{FieldFaults, TEXT_CHARS_MAX};

use super::bounds::{
    AISLE_WIDTH_RANGE, BLOCK_COORDINATE_RANGE, BOWL_RANK_MAX, CORNER_RADIUS_RANGE, CORNER_SECTIONS_RANGE,
    FIELD_DISTANCE_RANGE, FIELD_SIZE_RANGE, FIRST_SECTION_NUMBER_MAX, SIDE_SECTIONS_RANGE, SPACING_RANGE,
};
use super::form::{BlockForm, BowlForm, SectionForm};
use super::labels::expand_labels;
use super::map_builder::{PlacedRow, check_range, to_float_range};

/// How much the best-available rank increases with each section away from the center of a side. Corner
/// sections get a fixed increase of `CORNER_RANK`.
const RANK_STEP: u32 = 1;
const CORNER_RANK: u32 = 20;
/// Maximum size of the list of rows, which each section copies.
const ROW_LIST_BYTES_MAX: usize = 10_000;

/// Generates the sections of a bowl, clockwise from the upper left. Errors are added to `faults` under
/// `pointer`.
pub(super) fn generate_sections(
    form: &BowlForm,
    pointer: &str,
    faults: &mut FieldFaults,
) -> Vec<SectionForm> {
    let Some(without) = validate_bowl(form, pointer, faults) else { return Vec::new() };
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
            let far = distance_from_center(part, form.sides[side]);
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
pub(super) fn mark_accessible(
    form: &BowlForm,
    pointer: &str,
    rows: &mut [PlacedRow],
    faults: &mut FieldFaults,
) {
    use marquee_ledger::catalog::layout::SeatKind::{Accessible, Companion};
    if form.accessible_rows.is_empty() {
        return;
    }
    let Some(names) =
        faults.ok_or_record(&format!("{pointer}/accessible_rows"), expand_labels(&form.accessible_rows))
    else {
        return;
    };
    for row in rows.iter_mut().filter(|row| names.contains(&row.label)) {
        if let [first, second, .., before_last, last] = row.seats.as_mut_slice() {
            first.kind = Accessible;
            second.kind = Companion;
            before_last.kind = Companion;
            last.kind = Accessible;
        }
    }
}

fn validate_bowl(form: &BowlForm, pointer: &str, faults: &mut FieldFaults) -> Option<Vec<String>> {
    let at = |field: &str| format!("{pointer}/{field}");
    let sound = [
        check_range(&at("at"), &form.at, BLOCK_COORDINATE_RANGE, faults),
        check_range(&at("field"), &form.field, FIELD_SIZE_RANGE, faults),
        check_range(&at("distance"), &[form.distance], FIELD_DISTANCE_RANGE, faults),
        check_range(&at("corner"), &[form.corner.unwrap_or(1.0)], CORNER_RADIUS_RANGE, faults),
        check_range(&at("row_gap"), &[form.row_gap], SPACING_RANGE, faults),
        check_range(&at("aisle"), &[form.aisle], AISLE_WIDTH_RANGE, faults),
        check_range(&at("sides"), &form.sides.map(f64::from), to_float_range(SIDE_SECTIONS_RANGE), faults),
        check_range(
            &at("corners"),
            &[f64::from(form.corners)],
            to_float_range(CORNER_SECTIONS_RANGE),
            faults,
        ),
        check_range(
            &at("first_number"),
            &[f64::from(form.first_number)],
            0.0..=f64::from(FIRST_SECTION_NUMBER_MAX),
            faults,
        ),
        check_range(&at("rank"), &[f64::from(form.rank)], 0.0..=f64::from(BOWL_RANK_MAX), faults),
        form.name.chars().count() <= TEXT_CHARS_MAX,
    ];
    faults.check_optional_line(&at("name"), &form.name);
    if form.rows.len() > ROW_LIST_BYTES_MAX {
        faults.add(
            at("rows"),
            format!("must have at most {ROW_LIST_BYTES_MAX} bytes: use ranges such as 1-40"),
        );
        return None;
    }
    faults.ok_or_record(&at("rows"), expand_labels(&form.rows))?;
    let without = if form.without.is_empty() { Ok(Vec::new()) } else { expand_labels(&form.without) };
    let without = faults.ok_or_record(&at("without"), without)?;
    (!sound.contains(&false)).then_some(without)
}

/// Returns the distance from the center of the side, in sections.
fn distance_from_center(part: u32, parts: u32) -> u32 {
    (2 * part + 1).abs_diff(parts) / 2
}

fn direction_vector(degrees: f64) -> [f64; 2] {
    let (sin, cos) = degrees.to_radians().sin_cos();
    [sin, -cos]
}

/// Builds the block of seats for one straight section on the side of the field that lies in `direction`, in
/// degrees. `part` is the index of the section on that side, from left to right as seen from the field.
fn side_block(form: &BowlForm, direction: f64, straight: [f64; 2], corner: f64, part: u32) -> BlockForm {
    let out = direction_vector(direction);
    let along = direction_vector(direction + 90.0);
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
        facing: angle_toward_field(direction),
        row_gap: form.row_gap,
        ..BlockForm::new(&form.rows, at)
    }
}

/// Builds the wedge-shaped block of seats for one corner section. The corner is the next one clockwise from
/// the side that lies in `direction`.
fn corner_block(form: &BowlForm, direction: f64, straight: [f64; 2], corner: f64, part: u32) -> BlockForm {
    let side = direction_vector(direction);
    let next = direction_vector(direction + 90.0);
    let focus = [0, 1].map(|axis: usize| form.at[axis] + (side[axis] + next[axis]) * straight[axis] / 2.0);
    let angle = 90.0 / f64::from(form.corners);
    let middle = direction + (f64::from(part) + 0.5) * angle;
    let out = direction_vector(middle);
    let rows = expand_labels(&form.rows).map_or(0, |rows| rows.len());
    let radius = |row: usize| corner + form.row_gap * row as f64;
    // Leave the same aisle width at the ends of every row.
    let seats = (0..rows).map(|row| (angle.to_radians() * radius(row) - form.aisle).max(0.0).floor() as u32);
    BlockForm {
        seats_by_row: Some(seats.collect()),
        facing: angle_toward_field(middle),
        curve: corner,
        row_gap: form.row_gap,
        ..BlockForm::new(&form.rows, [0, 1].map(|axis: usize| focus[axis] + out[axis] * corner))
    }
}

/// Returns the direction that faces the field.
fn angle_toward_field(outward: f64) -> f64 {
    (outward + 180.0) % 360.0
}
