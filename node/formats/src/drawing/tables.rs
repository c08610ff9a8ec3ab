//! Tables with chairs around them, in a grid.

use std::f64::consts::TAU;

use marquee_ledger::catalog::layout::SeatKind;
use marquee_state::catalog::validation::FieldFaults;

use super::block::SectionDefaults;
use super::bounds::{
    BLOCK_COORDINATE_RANGE, LABEL_CHARS_MAX, RANK_MAX, SPACING_RANGE, TABLE_CHAIRS_RANGE, TABLE_COLUMNS_RANGE,
};
use super::form::TablesForm;
use super::labels::expand_labels;
use super::map_builder::{PlacedRow, PlacedSeat, PriceCategoryKeys, SeatBudget, check_range, to_float_range};

/// Lays out the tables. Each table becomes a row.
pub(super) fn lay_out_tables(
    form: &TablesForm,
    pointer: &str,
    inherited: SectionDefaults,
    palette: &PriceCategoryKeys,
    budget: &mut SeatBudget,
    faults: &mut FieldFaults,
) -> Vec<PlacedRow> {
    let at = |field: &str| format!("{pointer}/{field}");
    let sound = [
        check_range(&at("at"), &form.at, BLOCK_COORDINATE_RANGE, faults),
        check_range(&at("gap"), &form.gap, SPACING_RANGE, faults),
        check_range(&at("radius"), &[form.radius], SPACING_RANGE, faults),
        check_range(&at("chairs"), &[f64::from(form.chairs)], to_float_range(TABLE_CHAIRS_RANGE), faults),
        check_range(&at("columns"), &[f64::from(form.columns)], to_float_range(TABLE_COLUMNS_RANGE), faults),
        check_range(&at("rank"), &[f64::from(form.rank.unwrap_or(0))], 0.0..=f64::from(RANK_MAX), faults),
        form.prefix.chars().count() <= LABEL_CHARS_MAX,
    ];
    faults.check_text(&at("prefix"), &form.prefix, LABEL_CHARS_MAX);
    let names = faults.ok_or_record(&at("labels"), expand_labels(&form.labels));
    let category =
        palette.find_index(&at("price_category"), form.price_category.as_deref(), inherited.category, faults);
    let (Some(names), Some(category), false) = (names, category, sound.contains(&false)) else {
        return Vec::new();
    };
    let accessible =
        if form.accessible.is_empty() { Ok(Vec::new()) } else { expand_labels(&form.accessible) };
    let accessible = faults.ok_or_record(&at("accessible"), accessible).unwrap_or_default();
    if let Some(missing) = accessible.iter().find(|label| !names.contains(label)) {
        faults.add(at("accessible"), format!("there is no table {missing}"));
    }
    let mut rows = Vec::with_capacity(names.len());
    for (nth, name) in names.iter().enumerate() {
        if !budget.reserve_row(form.chairs as usize, pointer, faults) {
            return rows;
        }
        // There are at most `LABELS_MAX` tables.
        let column = nth as u32 % form.columns;
        let line = nth as u32 / form.columns;
        let x = form.at[0] + form.gap[0] * f64::from(column);
        let y = form.at[1] + form.gap[1] * f64::from(line);
        let chair = |chair: u32| {
            let (sin, cos) = (TAU * f64::from(chair) / f64::from(form.chairs)).sin_cos();
            let kind = match chair {
                0 if accessible.contains(name) => SeatKind::Accessible,
                1 if accessible.contains(name) => SeatKind::Companion,
                _ => SeatKind::Standard,
            };
            let x = x + form.radius * sin;
            let y = y - form.radius * cos;
            PlacedSeat {
                number: (chair + 1).to_string(),
                x,
                y,
                category,
                kind,
                is_restricted: false,
                apart: false,
            }
        };
        let rank = form.rank.unwrap_or(inherited.rank) + line;
        let label = format!("{}{name}", form.prefix);
        rows.push(PlacedRow { label, rank, seats: (0..form.chairs).map(chair).collect() });
    }
    rows
}
