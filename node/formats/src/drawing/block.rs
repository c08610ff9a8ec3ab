//! Lays out blocks: consecutive rows of seats, either straight or curved around a focus.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::catalog::layout::{ROW_SEATS_MAX, SEATS_MAX, SeatKind};
use marquee_ledger::plural::counted;
use marquee_state::catalog::validation::FieldFaults;

use super::bounds::{
    AISLE_WIDTH_RANGE, ANGLE_RANGE, BLOCK_COORDINATE_RANGE, CURVE_RADIUS_RANGE, RANK_MAX, ROW_GROWTH_RANGE,
    SPACING_RANGE, WEDGE_ANGLE_RANGE,
};
use super::form::{BlockForm, SeatNumbering, SeatsForm};
use super::labels::expand_labels;
use super::map_builder::{PlacedRow, PlacedSeat, PriceCategoryKeys, SeatBudget, check_range};

/// Default values that the blocks, tables, rows and areas of a section inherit from it.
#[derive(Clone, Copy)]
pub(super) struct SectionDefaults {
    /// Default price category.
    pub(super) category: Option<u8>,
    /// Rank of the first row. Best-available selection prefers lower ranks.
    pub(super) rank: u32,
}

/// Lays out the rows of a block. Errors are added to `faults` under `pointer`.
pub(super) fn lay_out_block(
    form: &BlockForm,
    pointer: &str,
    inherited: SectionDefaults,
    palette: &PriceCategoryKeys,
    budget: &mut SeatBudget,
    faults: &mut FieldFaults,
) -> Vec<PlacedRow> {
    let at = |field: &str| format!("{pointer}/{field}");
    let Some(names) = faults.ok_or_record(&at("rows"), expand_labels(&form.rows)) else { return Vec::new() };
    let counts = seats_per_row(form, names.len(), pointer, faults);
    let category =
        palette.find_index(&at("price_category"), form.price_category.as_deref(), inherited.category, faults);
    let (Some(counts), Some(category)) = (counts, category) else { return Vec::new() };
    if lists_too_many_seats(form) {
        faults.add(pointer, format!("its lists must name at most {SEATS_MAX} seats in total"));
        return Vec::new();
    }
    let prices = BlockCategories::from_form(form, pointer, &names, category, palette, faults);
    let mut marks = SeatMarks::from_seat_kinds(form, pointer, faults);
    let mut views = SeatMarks::from_restricted_views(form, pointer, faults);
    let rank = form.rank.unwrap_or(inherited.rank);
    let mut rows = Vec::with_capacity(names.len());
    for (nth, (label, count)) in names.into_iter().zip(counts).enumerate() {
        if !budget.reserve_row(count as usize, pointer, faults) {
            return rows;
        }
        let seats = lay_out_row(form, nth, count, &label, &prices, (&mut marks, &mut views));
        // Cannot overflow: there are at most `LABELS_MAX` rows, and ranks are far below `u32::MAX`.
        rows.push(PlacedRow { label, rank: rank + nth as u32, seats });
    }
    marks.report_unknown_seats(pointer, faults);
    views.report_unknown_seats(pointer, faults);
    rows
}

/// Counts the seats in a block's lists before they are stored. A list that is too long has its own error.
fn lists_too_many_seats(form: &BlockForm) -> bool {
    let count = |labels: &str| expand_labels(labels).map_or(0, |labels| labels.len());
    let marked =
        [&form.accessible, &form.companion, &form.restricted_view, &form.without].into_iter().flatten();
    let marked = marked.map(|list| count(&list.rows) * count(&list.seats));
    let priced = form.price_seats.iter().map(|list| count(&list.rows) * count(&list.seats));
    let priced_rows = form.price_rows.iter().map(|list| count(&list.rows));
    marked
        .chain(priced)
        .chain(priced_rows)
        .try_fold(SEATS_MAX, |left, seats| left.checked_sub(seats.min(ROW_SEATS_MAX)))
        .is_none()
}

/// Returns the number of seats in each row.
fn seats_per_row(form: &BlockForm, rows: usize, pointer: &str, faults: &mut FieldFaults) -> Option<Vec<u32>> {
    let at = |field: &str| format!("{pointer}/{field}");
    let sound = [
        check_range(&at("at"), &form.at, BLOCK_COORDINATE_RANGE, faults),
        check_range(&at("facing"), &[form.facing], ANGLE_RANGE, faults),
        check_range(&at("curve"), &[form.curve], CURVE_RADIUS_RANGE, faults),
        check_range(&at("turn"), &[form.turn], ANGLE_RANGE, faults),
        check_range(&at("row_gap"), &[form.row_gap], SPACING_RANGE, faults),
        check_range(&at("seat_gap"), &[form.seat_gap], SPACING_RANGE, faults),
        check_range(&at("aisle"), &[form.aisle], AISLE_WIDTH_RANGE, faults),
        check_range(&at("growth"), &[form.growth], ROW_GROWTH_RANGE, faults),
        check_range(&at("rank"), &[f64::from(form.rank.unwrap_or(0))], 0.0..=f64::from(RANK_MAX), faults),
    ];
    if sound.contains(&false) {
        return None;
    }
    let counts: Vec<f64> = match (form.seats, &form.seats_by_row, form.wedge) {
        (Some(seats), None, None) => {
            (0..rows).map(|row| (f64::from(seats) + form.growth * row as f64).floor()).collect()
        }
        (None, Some(counts), None) if counts.len() == rows => counts.iter().copied().map(f64::from).collect(),
        (None, Some(counts), None) => {
            let words = format!(
                "must have one number for each of the {}, but has {}",
                counted(rows, "row", "rows"),
                counts.len()
            );
            faults.add(at("seats_by_row"), words);
            return None;
        }
        (None, None, Some(_)) if form.curve == 0.0 => {
            faults.add(at("wedge"), "needs a \"curve\": straight rows have no angle to fill");
            return None;
        }
        (None, None, Some(angle)) => {
            if !check_range(&at("wedge"), &[angle], WEDGE_ANGLE_RANGE, faults) {
                return None;
            }
            let aisles = form.aisle_after.len() as f64 * form.aisle;
            let room = |row: usize| angle.to_radians() * (form.curve + form.row_gap * row as f64) - aisles;
            (0..rows).map(|row| (room(row) / form.seat_gap).floor()).collect()
        }
        _ => {
            faults.add(pointer, "must have exactly one of \"seats\", \"seats_by_row\" and \"wedge\"");
            return None;
        }
    };
    let most = ROW_SEATS_MAX as f64;
    match counts.iter().position(|count| !(1.0..=most).contains(count)) {
        Some(row) => {
            let words = format!("row {} must have 1 to {most} seats, but has {}", row + 1, counts[row]);
            faults.add(pointer, words);
            None
        }
        None => Some(counts.into_iter().map(|count| count as u32).collect()),
    }
}

/// Price categories of a block: the default, and overrides by row and by seat.
struct BlockCategories {
    default: u8,
    by_row: BTreeMap<String, u8>,
    by_seat: BTreeMap<(String, String), u8>,
}

impl BlockCategories {
    fn from_form(
        form: &BlockForm,
        pointer: &str,
        names: &[String],
        default: u8,
        palette: &PriceCategoryKeys,
        faults: &mut FieldFaults,
    ) -> Self {
        let mut by_row = BTreeMap::new();
        let mut by_seat = BTreeMap::new();
        for (nth, priced) in form.price_rows.iter().enumerate() {
            let at = format!("{pointer}/price_rows/{nth}");
            let category = find_category(&at, &priced.price_category, default, palette, faults);
            for row in expand_row_labels(&at, &priced.rows, names, faults) {
                by_row.insert(row, category);
            }
        }
        for (nth, priced) in form.price_seats.iter().enumerate() {
            let at = format!("{pointer}/price_seats/{nth}");
            let category = find_category(&at, &priced.price_category, default, palette, faults);
            let rows = expand_row_labels(&at, &priced.rows, names, faults);
            let seats =
                faults.ok_or_record(&format!("{at}/seats"), expand_labels(&priced.seats)).unwrap_or_default();
            if rows.len() * seats.len() > ROW_SEATS_MAX {
                faults.add(at, format!("must be at most {ROW_SEATS_MAX} seats"));
                continue;
            }
            for row in rows {
                by_seat.extend(seats.iter().map(|seat| ((row.clone(), seat.clone()), category)));
            }
        }
        Self { default, by_row, by_seat }
    }

    fn row_category(&self, row: &str) -> u8 {
        self.by_row.get(row).copied().unwrap_or(self.default)
    }

    fn seat_category(&self, row: &str, number: &str) -> Option<u8> {
        if self.by_seat.is_empty() {
            return None;
        }
        self.by_seat.get(&(row.to_owned(), number.to_owned())).copied()
    }
}

fn find_category(
    pointer: &str,
    key: &str,
    default: u8,
    palette: &PriceCategoryKeys,
    faults: &mut FieldFaults,
) -> u8 {
    let found = palette.find_index(&format!("{pointer}/price_category"), Some(key), Some(default), faults);
    found.unwrap_or(default)
}

/// Expands a list of row labels and reports those that are not in the block.
fn expand_row_labels(pointer: &str, list: &str, names: &[String], faults: &mut FieldFaults) -> Vec<String> {
    let at = format!("{pointer}/rows");
    let rows = faults.ok_or_record(&at, expand_labels(list)).unwrap_or_default();
    for row in rows.iter().filter(|row| !names.contains(row)) {
        faults.add(&*at, format!("the block has no row {row}"));
    }
    rows
}

fn lay_out_row(
    form: &BlockForm,
    nth: usize,
    count: u32,
    label: &str,
    prices: &BlockCategories,
    (marks, views): (&mut SeatMarks, &mut SeatMarks),
) -> Vec<PlacedSeat> {
    let aisles: BTreeSet<i64> = form
        .aisle_after
        .iter()
        .map(|after| if *after < 0 { i64::from(count) + i64::from(*after) } else { i64::from(*after) })
        .filter(|after| (1..i64::from(count)).contains(after))
        .collect();
    let width = f64::from(count - 1) * form.seat_gap + aisles.len() as f64 * form.aisle;
    let mut seats = Vec::with_capacity(count as usize);
    let default = prices.row_category(label);
    let mut along = -width / 2.0;
    let mut gap_before = false;
    for place in 0..count {
        if aisles.contains(&i64::from(place)) {
            along += form.aisle;
            gap_before = true;
        }
        let number = seat_number(form, place, count).to_string();
        let mark = marks.look_up(label, &number);
        let is_restricted = views.look_up(label, &number).is_some();
        if mark == Some(SeatMark::Without) {
            gap_before = true;
        } else {
            let (x, y) = seat_position(form, nth, along);
            let kind = match mark {
                Some(SeatMark::Accessible) => SeatKind::Accessible,
                Some(SeatMark::Companion) => SeatKind::Companion,
                Some(SeatMark::Without | SeatMark::Restricted) | None => SeatKind::Standard,
            };
            // A gap before the first seat does not separate two seats.
            let apart = gap_before && !seats.is_empty();
            let category = prices.seat_category(label, &number).unwrap_or(default);
            seats.push(PlacedSeat { number, x, y, category, kind, is_restricted, apart });
            gap_before = false;
        }
        along += form.seat_gap;
    }
    seats
}

fn seat_number(form: &BlockForm, place: u32, count: u32) -> u32 {
    let (default, step, nth) = match form.numbering {
        SeatNumbering::Left => (1, 1, place),
        SeatNumbering::Right => (1, 1, count - 1 - place),
        SeatNumbering::Odd => (1, 2, count - 1 - place),
        SeatNumbering::Even => (2, 2, place),
        SeatNumbering::Center => {
            let middle = count.div_ceil(2);
            // Seat 1 is just left of the center, and seat 2 is just right of it.
            if place < middle { (1, 2, middle - 1 - place) } else { (1, 2, place - middle) }
        }
    };
    let right_half = form.numbering == SeatNumbering::Center && place >= count.div_ceil(2);
    form.first_number.unwrap_or(default).saturating_add(step * nth + u32::from(right_half))
}

/// Returns the coordinates of the seat at distance `along` to the right of its row's center.
fn seat_position(form: &BlockForm, row: usize, along: f64) -> (f64, f64) {
    let facing = form.facing.to_radians();
    let ahead = (facing.sin(), -facing.cos());
    let right = (facing.cos(), facing.sin());
    let back = form.row_gap * row as f64;
    let [x, y] = form.at;
    if form.curve == 0.0 {
        return (x - ahead.0 * back + right.0 * along, y - ahead.1 * back + right.1 * along);
    }
    let focus = (x + ahead.0 * form.curve, y + ahead.1 * form.curve);
    let radius = form.curve + back;
    let angle = form.turn.to_radians() + along / radius;
    let (sin, cos) = angle.sin_cos();
    (focus.0 + radius * (right.0 * sin - ahead.0 * cos), focus.1 + radius * (right.1 * sin - ahead.1 * cos))
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum SeatMark {
    Accessible,
    Companion,
    Without,
    Restricted,
}

/// One list of special seats in a block: the name of its form field, the attribute that it sets, and the
/// seats.
type SeatMarkList<'f> = (&'static str, SeatMark, &'f [SeatsForm]);

/// Special seat attributes, such as accessible or restricted view, by row label and seat number. Each entry
/// also has the form field that listed the seat, and whether the seat was found in the block.
struct SeatMarks(BTreeMap<(String, String), (SeatMark, &'static str, bool)>);

impl SeatMarks {
    /// Reads the seat kinds, which are mutually exclusive.
    fn from_seat_kinds(form: &BlockForm, pointer: &str, faults: &mut FieldFaults) -> Self {
        let lists: [SeatMarkList<'_>; 3] = [
            ("accessible", SeatMark::Accessible, &form.accessible),
            ("companion", SeatMark::Companion, &form.companion),
            ("without", SeatMark::Without, &form.without),
        ];
        Self::from_lists(&lists, pointer, faults)
    }

    /// Reads the restricted-view marks, which are independent of the seat kind.
    fn from_restricted_views(form: &BlockForm, pointer: &str, faults: &mut FieldFaults) -> Self {
        Self::from_lists(&[("restricted_view", SeatMark::Restricted, &form.restricted_view)], pointer, faults)
    }

    fn from_lists(lists: &[SeatMarkList<'_>], pointer: &str, faults: &mut FieldFaults) -> Self {
        let mut marks = BTreeMap::new();
        for &(field, mark, list) in lists {
            for (nth, some) in list.iter().enumerate() {
                let at = format!("{pointer}/{field}/{nth}");
                let rows = faults.ok_or_record(&format!("{at}/rows"), expand_labels(&some.rows));
                let seats = faults.ok_or_record(&format!("{at}/seats"), expand_labels(&some.seats));
                let (Some(rows), Some(seats)) = (rows, seats) else { continue };
                if rows.len() * seats.len() > ROW_SEATS_MAX {
                    faults.add(at, format!("must be at most {ROW_SEATS_MAX} seats"));
                    continue;
                }
                for row in rows {
                    for seat in &seats {
                        let before = marks.insert((row.clone(), seat.clone()), (mark, field, false));
                        if before.is_some() {
                            faults.add(at.clone(), format!("seat {row} {seat} is listed twice"));
                        }
                    }
                }
            }
        }
        Self(marks)
    }

    fn look_up(&mut self, row: &str, number: &str) -> Option<SeatMark> {
        if self.0.is_empty() {
            return None;
        }
        let (mark, _field, found) = self.0.get_mut(&(row.to_owned(), number.to_owned()))?;
        *found = true;
        Some(*mark)
    }

    fn report_unknown_seats(&self, pointer: &str, faults: &mut FieldFaults) {
        for ((row, seat), (_mark, field, found)) in &self.0 {
            if !found {
                faults.add(format!("{pointer}/{field}"), format!("the block has no seat {row} {seat}"));
            }
        }
    }
}
