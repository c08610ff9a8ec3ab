//! Converts a drawing to the stored seat map.

use std::collections::{BTreeSet, HashSet};
use std::ops::RangeInclusive;

use marquee_ledger::catalog::layout::{SEATS_MAX, SeatKind};
use marquee_state::catalog::best_seats::BestSeatsRule;
use marquee_state::catalog::entity::PriceCategory;
use marquee_state::catalog::seat_map::{
    MapRow, SeatColumns, SeatFlags, SeatMap, Section, Stage, StandingArea,
};
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::quoted::{QuotedText, abbreviate};

use super::block::{self, SectionDefaults};
use super::bounds::{
    AREA_CAPACITY_RANGE, AREAS_MAX, CATEGORY_COUNT_RANGE, COORDINATE_RANGE, KEY_CHARS_MAX, LABEL_CHARS_MAX,
    OUTLINE_POINTS_RANGE, ROW_LABEL_CHARS_MAX, ROW_SEATS_RANGE, ROWS_MAX, SECTION_RANK_MAX, SECTIONS_MAX,
    SIZE_RANGE,
};
use super::form::{AreaForm, Drawing, RowForm, SectionForm};
use super::{overlap, part_limit, stadium_bowl, tables};

/// Margin around a drawing that has no explicit size.
const MARGIN: f64 = 2.0;
/// Factor that converts a section's best-available rank to the rank of its first row, leaving room to rank
/// its other rows.
const RANKS_PER_SECTION: u32 = 1_000;
/// Maximum size of a source drawing that is stored with its seat map.
const STORED_DRAWING_BYTES_MAX: usize = 64 * 1024;

/// A row whose seats have coordinates.
pub(super) struct PlacedRow {
    pub(super) label: String,
    pub(super) rank: u32,
    pub(super) seats: Vec<PlacedSeat>,
}

/// A seat with its coordinates.
pub(super) struct PlacedSeat {
    pub(super) number: String,
    pub(super) x: f64,
    pub(super) y: f64,
    pub(super) category: u8,
    pub(super) kind: SeatKind,
    pub(super) is_restricted: bool,
    pub(super) apart: bool,
}

/// Remaining number of seats and rows allowed in the hall.
pub(super) struct SeatBudget {
    seats: usize,
    rows: usize,
    is_spent: bool,
}

/// Keys of the price categories, in index order.
pub(super) struct PriceCategoryKeys(Vec<String>);

/// Builds a seat map from a drawing. On failure, adds the errors to `faults` under `pointer` and returns
/// `None`.
pub fn build_seat_map(form: &Drawing, pointer: &str, faults: &mut FieldFaults) -> Option<SeatMap> {
    let mut own = FieldFaults::default();
    let map = lay_out_drawing(form, pointer, &mut own);
    match own.finish() {
        Ok(()) => map,
        Err(list) => {
            list.into_iter().for_each(|fault| faults.add(fault.pointer, fault.detail));
            None
        }
    }
}

fn lay_out_drawing(form: &Drawing, pointer: &str, faults: &mut FieldFaults) -> Option<SeatMap> {
    faults.ok_or_record(pointer, part_limit::check_label_bytes(form))?;
    let palette = PriceCategoryKeys::from_drawing(form, pointer, faults);
    let mut sheet = SeatMapBuilder { sections: Vec::new(), rows: Vec::new(), areas: Vec::new() };
    let mut budget = SeatBudget { seats: SEATS_MAX, rows: ROWS_MAX, is_spent: false };
    for (nth, section) in form.sections.iter().take(SECTIONS_MAX).enumerate() {
        sheet.add_section(section, &format!("{pointer}/sections/{nth}"), &palette, &mut budget, faults);
    }
    for (nth, bowl) in form.bowls.iter().take(SECTIONS_MAX).enumerate() {
        if sheet.sections.len() > SECTIONS_MAX {
            break;
        }
        sheet.add_bowl(bowl, &format!("{pointer}/bowls/{nth}"), &palette, &mut budget, faults);
    }
    if sheet.sections.len().max(form.sections.len()) > SECTIONS_MAX {
        faults.add(format!("{pointer}/sections"), format!("must be at most {SECTIONS_MAX} sections"));
        return None;
    }
    if form.bowls.is_empty() && form.sections.iter().all(SectionForm::is_empty) {
        faults.add(pointer, "must have at least one seat or area");
    }
    sheet.check_unique_names(pointer, faults);
    overlap::check(&sheet.sections, form.sections.len(), &sheet.rows, pointer, faults);
    if let Some(stage) = &form.stage {
        faults.check_text(&format!("{pointer}/stage/shape"), &stage.shape, KEY_CHARS_MAX);
        faults.check_optional_line(&format!("{pointer}/stage/label"), &stage.label);
        check_outline(&format!("{pointer}/stage/outline"), &stage.outline, faults);
    }
    if let Some(point) = &form.focal_point {
        check_range(&format!("{pointer}/focal_point"), point, COORDINATE_RANGE, faults);
    }
    let frame = Canvas::fit_to_drawing(form, &sheet, pointer, faults)?;
    let map = sheet.into_map(form, &frame);
    // Clamp the focal point to the map: the seats around it may have been moved.
    let chosen = form.focal_point.map(|point| frame.to_map_point(point));
    let chosen = chosen.map(|(x, y)| BestSeatsRule::Around(x.min(map.width), y.min(map.height)));
    Some(SeatMap { best: chosen.or_else(|| BestSeatsRule::default_for(&map)), ..map })
}

impl SeatBudget {
    /// Reserves one row with `seats` seats. Reports an error only the first time the limit is exceeded.
    pub(super) fn reserve_row(&mut self, seats: usize, pointer: &str, faults: &mut FieldFaults) -> bool {
        if self.is_spent {
            return false;
        }
        match (self.seats.checked_sub(seats), self.rows.checked_sub(1)) {
            (Some(seats_left), Some(rows_left)) => (self.seats, self.rows) = (seats_left, rows_left),
            _ => {
                self.is_spent = true;
                let words = format!("exceeds the limit of {SEATS_MAX} seats in {ROWS_MAX} rows per hall");
                faults.add(pointer, words);
            }
        }
        !self.is_spent
    }
}

impl PriceCategoryKeys {
    fn from_drawing(form: &Drawing, pointer: &str, faults: &mut FieldFaults) -> Self {
        let at = format!("{pointer}/price_categories");
        if !CATEGORY_COUNT_RANGE.contains(&form.price_categories.len()) {
            faults.add(
                &*at,
                format!(
                    "must be between {} and {}",
                    CATEGORY_COUNT_RANGE.start(),
                    CATEGORY_COUNT_RANGE.end()
                ),
            );
        }
        let mut keys = Vec::new();
        for (nth, category) in form.price_categories.iter().take(*CATEGORY_COUNT_RANGE.end()).enumerate() {
            let at = format!("{at}/{nth}");
            check_key(&format!("{at}/key"), &category.key, faults);
            faults.check_line(&format!("{at}/name"), &category.name);
            check_color(&format!("{at}/color"), &category.color, faults);
            if keys.contains(&category.key) {
                faults.add(format!("{at}/key"), format!("the key {} is taken", QuotedText(&category.key)));
            }
            // Errors and generated sections copy the keys, including invalid ones.
            keys.push(abbreviate(&category.key, 4 * KEY_CHARS_MAX).into_owned());
        }
        Self(keys)
    }

    /// Returns the index of the category with `key`, or the inherited category if `key` is `None`.
    pub(super) fn find_index(
        &self,
        pointer: &str,
        key: Option<&str>,
        inherited: Option<u8>,
        faults: &mut FieldFaults,
    ) -> Option<u8> {
        let found = match key {
            None => inherited.ok_or_else(|| "is required unless the section has a price category".to_owned()),
            Some(key) => {
                let index = self.0.iter().position(|known| known == key);
                // The cast is safe: `CATEGORY_COUNT_RANGE` bounds the index.
                index.map(|index| index as u8).ok_or_else(|| {
                    format!(
                        "there is no price category {}; the categories are: {}",
                        QuotedText(key),
                        self.0.join(", ")
                    )
                })
            }
        };
        faults.ok_or_record(pointer, found)
    }
}

/// All placed sections, rows and areas, in drawing coordinates.
struct SeatMapBuilder<'f> {
    sections: Vec<Section>,
    rows: Vec<(u16, PlacedRow)>,
    areas: Vec<(u16, u8, &'f AreaForm)>,
}

impl<'f> SeatMapBuilder<'f> {
    fn add_section(
        &mut self,
        form: &'f SectionForm,
        pointer: &str,
        palette: &PriceCategoryKeys,
        budget: &mut SeatBudget,
        faults: &mut FieldFaults,
    ) {
        let Some((index, inherited)) = self.begin_section(form, pointer, palette, faults) else { return };
        let mut rows = Vec::new();
        for (nth, block) in form.blocks.iter().enumerate() {
            rows.extend(block::lay_out_block(
                block,
                &format!("{pointer}/blocks/{nth}"),
                inherited,
                palette,
                budget,
                faults,
            ));
        }
        for (nth, group) in form.tables.iter().enumerate() {
            rows.extend(tables::lay_out_tables(
                group,
                &format!("{pointer}/tables/{nth}"),
                inherited,
                palette,
                budget,
                faults,
            ));
        }
        for (nth, row) in form.rows.iter().enumerate() {
            let nth_rank = SectionDefaults { rank: inherited.rank.saturating_add(nth as u32), ..inherited };
            rows.extend(lay_out_row(
                row,
                &format!("{pointer}/rows/{nth}"),
                nth_rank,
                palette,
                budget,
                faults,
            ));
        }
        for (nth, area) in form.areas.iter().enumerate() {
            self.add_area(area, &format!("{pointer}/areas/{nth}"), (index, inherited), palette, faults);
        }
        self.add_rows(index, rows, pointer, faults);
    }

    fn begin_section(
        &mut self,
        form: &SectionForm,
        pointer: &str,
        palette: &PriceCategoryKeys,
        faults: &mut FieldFaults,
    ) -> Option<(u16, SectionDefaults)> {
        check_key(&format!("{pointer}/key"), &form.key, faults);
        faults.check_line(&format!("{pointer}/name"), &form.name);
        if form.rank > SECTION_RANK_MAX {
            faults.add(format!("{pointer}/rank"), format!("must be at most {SECTION_RANK_MAX}"));
            return None;
        }
        let category = match &form.price_category {
            None => None,
            key => Some(palette.find_index(
                &format!("{pointer}/price_category"),
                key.as_deref(),
                None,
                faults,
            )?),
        };
        if let Some(color) = &form.color {
            check_color(&format!("{pointer}/color"), color, faults);
        }
        let index = u16::try_from(self.sections.len()).ok()?;
        self.sections.push(Section {
            key: form.key.clone(),
            name: form.name.clone(),
            rank: form.rank,
            color: form.color.clone(),
        });
        Some((index, SectionDefaults { category, rank: form.rank * RANKS_PER_SECTION }))
    }

    /// Adds the rows of a section after checking that each pair of row label and seat number is unique.
    fn add_rows(&mut self, section: u16, rows: Vec<PlacedRow>, pointer: &str, faults: &mut FieldFaults) {
        let mut names = HashSet::new();
        for row in &rows {
            for seat in &row.seats {
                if !names.insert((row.label.as_str(), seat.number.as_str())) {
                    faults.add(pointer, format!("there are two seats {} {}", row.label, seat.number));
                    return;
                }
            }
        }
        self.rows.extend(rows.into_iter().map(|row| (section, row)));
    }

    fn add_area(
        &mut self,
        form: &'f AreaForm,
        pointer: &str,
        (section, inherited): (u16, SectionDefaults),
        palette: &PriceCategoryKeys,
        faults: &mut FieldFaults,
    ) {
        check_key(&format!("{pointer}/key"), &form.key, faults);
        faults.check_line(&format!("{pointer}/name"), &form.name);
        if !AREA_CAPACITY_RANGE.contains(&form.capacity) {
            let words =
                format!("must be between {} and {}", AREA_CAPACITY_RANGE.start(), AREA_CAPACITY_RANGE.end());
            faults.add(format!("{pointer}/capacity"), words);
        }
        check_outline(&format!("{pointer}/outline"), &form.outline, faults);
        let at = format!("{pointer}/price_category");
        let category = palette.find_index(&at, form.price_category.as_deref(), inherited.category, faults);
        if self.areas.len() >= AREAS_MAX {
            faults.add(pointer, format!("a hall has at most {AREAS_MAX} areas"));
        } else if let Some(category) = category {
            self.areas.push((section, category, form));
        }
    }

    fn add_bowl(
        &mut self,
        form: &super::form::BowlForm,
        pointer: &str,
        palette: &PriceCategoryKeys,
        budget: &mut SeatBudget,
        faults: &mut FieldFaults,
    ) {
        let prices = [
            ("price_long", &form.price_long),
            ("price_short", &form.price_short),
            ("price_corner", &form.price_corner),
        ];
        let found = prices
            .map(|(field, key)| palette.find_index(&format!("{pointer}/{field}"), Some(key), None, faults));
        if found.contains(&None) {
            return;
        }
        for section in stadium_bowl::generate_sections(form, pointer, faults) {
            let Some((index, inherited)) = self.begin_section(&section, pointer, palette, faults) else {
                return;
            };
            let mut wrong = FieldFaults::default();
            let mut rows = Vec::new();
            for block in &section.blocks {
                rows.extend(block::lay_out_block(block, pointer, inherited, palette, budget, &mut wrong));
            }
            stadium_bowl::mark_accessible(form, pointer, &mut rows, &mut wrong);
            self.add_rows(index, rows, pointer, &mut wrong);
            // An error in one section usually affects all of them, so stop at the first.
            if let Err(list) = wrong.finish() {
                list.into_iter().for_each(|fault| {
                    faults.add(fault.pointer, format!("{}: {}", section.name, fault.detail));
                });
                return;
            }
        }
    }

    fn check_unique_names(&self, pointer: &str, faults: &mut FieldFaults) {
        let mut seen = BTreeSet::new();
        for section in &self.sections {
            for (what, word) in [("key", &section.key), ("name", &section.name)] {
                if !seen.insert((what, word)) {
                    let words = format!("two sections have the {what} {}", QuotedText(word));
                    faults.add(format!("{pointer}/sections"), words);
                }
            }
        }
        let mut seen = BTreeSet::new();
        for (_section, _category, area) in &self.areas {
            if !seen.insert(&area.key) {
                let words = format!("two areas have the key {}", QuotedText(&area.key));
                faults.add(format!("{pointer}/sections"), words);
            }
        }
    }

    fn points<'a>(&'a self, form: &'a Drawing) -> impl Iterator<Item = [f64; 2]> + 'a {
        let seats =
            self.rows.iter().flat_map(|(_section, row)| row.seats.iter().map(|seat| [seat.x, seat.y]));
        let areas = self.areas.iter().flat_map(|(_section, _category, area)| area.outline.iter().copied());
        let stage = form.stage.iter().flat_map(|stage| stage.outline.iter().copied());
        seats.chain(areas).chain(stage)
    }

    fn into_map(self, form: &Drawing, frame: &Canvas) -> SeatMap {
        let outline = |points: &[[f64; 2]]| points.iter().map(|point| frame.to_map_point(*point)).collect();
        let mut seats = SeatColumns::default();
        let mut rows = Vec::with_capacity(self.rows.len());
        for (section, row) in self.rows {
            // The cast is safe: `ROW_SEATS_RANGE` bounds the length.
            let count = row.seats.len() as u32;
            rows.push(MapRow { section, label: row.label, rank: row.rank, seats: count });
            for seat in row.seats {
                let (x, y) = frame.to_map_point([seat.x, seat.y]);
                seats.x.push(x);
                seats.y.push(y);
                seats.labels.push(seat.number);
                seats.categories.push(seat.category);
                seats
                    .flags
                    .push(SeatFlags::new(seat.kind, seat.apart).with_restricted_view(seat.is_restricted));
            }
        }
        let areas = self.areas.into_iter().map(|(section, category, area)| StandingArea {
            key: area.key.clone(),
            name: area.name.clone(),
            section,
            category,
            capacity: area.capacity,
            outline: outline(&area.outline),
        });
        let (width, height) = frame.size;
        SeatMap {
            width,
            height,
            stage: form.stage.as_ref().map(|stage| Stage {
                shape: stage.shape.clone(),
                label: stage.label.clone(),
                outline: outline(&stage.outline),
            }),
            categories: form
                .price_categories
                .iter()
                .map(|category| PriceCategory {
                    key: category.key.clone(),
                    name: category.name.clone(),
                    color: category.color.clone(),
                })
                .collect(),
            sections: self.sections,
            rows,
            seats,
            areas: areas.collect(),
            drawing: serialize_for_storage(form),
            best: None,
        }
    }
}

/// Serializes the drawing for storage if it has blocks or tables, which cannot be recovered from the seats.
/// Returns `None` if it has bowls or is too large.
fn serialize_for_storage(form: &Drawing) -> Option<String> {
    let has_groups =
        form.sections.iter().any(|section| !(section.blocks.is_empty() && section.tables.is_empty()));
    if !has_groups || !form.bowls.is_empty() {
        return None;
    }
    let mut buffer = vec![0_u8; STORED_DRAWING_BYTES_MAX];
    let mut unused = buffer.as_mut_slice();
    serde_json::to_writer(&mut unused, form).ok()?;
    let length = STORED_DRAWING_BYTES_MAX - unused.len();
    str::from_utf8(&buffer[..length]).ok().map(str::to_owned)
}

impl SectionForm {
    const fn is_empty(&self) -> bool {
        self.blocks.is_empty() && self.tables.is_empty() && self.rows.is_empty() && self.areas.is_empty()
    }
}

fn lay_out_row(
    form: &RowForm,
    pointer: &str,
    inherited: SectionDefaults,
    palette: &PriceCategoryKeys,
    budget: &mut SeatBudget,
    faults: &mut FieldFaults,
) -> Option<PlacedRow> {
    faults.check_text(&format!("{pointer}/label"), &form.label, ROW_LABEL_CHARS_MAX);
    if form.label.is_empty() {
        faults.add(format!("{pointer}/label"), "must not be empty");
    }
    if !ROW_SEATS_RANGE.contains(&form.seats.len()) {
        let words = format!("must be between {} and {}", ROW_SEATS_RANGE.start(), ROW_SEATS_RANGE.end());
        faults.add(format!("{pointer}/seats"), words);
        return None;
    }
    if !budget.reserve_row(form.seats.len(), pointer, faults) {
        return None;
    }
    let mut seats = Vec::with_capacity(form.seats.len());
    for (nth, seat) in form.seats.iter().enumerate() {
        let at = format!("{pointer}/seats/{nth}");
        if seat.number.is_empty() || seat.number.chars().count() > LABEL_CHARS_MAX {
            faults.add(format!("{at}/number"), format!("must have 1 to {LABEL_CHARS_MAX} characters"));
        }
        if seat.accessible && seat.companion {
            faults.add(format!("{at}/companion"), "a seat cannot be both accessible and a companion seat");
        }
        check_range(&at, &[seat.x, seat.y], COORDINATE_RANGE, faults);
        let at = format!("{at}/price_category");
        let category = palette.find_index(&at, seat.price_category.as_deref(), inherited.category, faults);
        let kind = match (seat.accessible, seat.companion) {
            (true, _) => SeatKind::Accessible,
            (false, true) => SeatKind::Companion,
            (false, false) => SeatKind::Standard,
        };
        let number = seat.number.clone();
        let category = category.unwrap_or(0);
        seats.push(PlacedSeat {
            number,
            x: seat.x,
            y: seat.y,
            category,
            kind,
            is_restricted: seat.restricted_view,
            apart: seat.apart && nth > 0,
        });
    }
    Some(PlacedRow { label: form.label.clone(), rank: form.rank.unwrap_or(inherited.rank), seats })
}

/// Origin and size of the seat map's canvas.
struct Canvas {
    origin: [f64; 2],
    size: (u32, u32),
}

impl Canvas {
    fn fit_to_drawing(
        form: &Drawing,
        sheet: &SeatMapBuilder<'_>,
        pointer: &str,
        faults: &mut FieldFaults,
    ) -> Option<Self> {
        let mut low = [f64::INFINITY; 2];
        let mut high = [f64::NEG_INFINITY; 2];
        for point in sheet.points(form) {
            for axis in [0, 1] {
                low[axis] = low[axis].min(point[axis]);
                high[axis] = high[axis].max(point[axis]);
            }
        }
        if let Some(size) = form.size {
            let is_sound = check_range(&format!("{pointer}/size"), &size, SIZE_RANGE, faults);
            let fits = |axis: usize| low[axis] >= 0.0 && high[axis] <= size[axis];
            if is_sound && !(fits(0) && fits(1)) {
                faults.add(
                    format!("{pointer}/size"),
                    "part of the drawing lies outside this size; omit the size to fit it automatically",
                );
            }
            return Some(Self { origin: [0.0; 2], size: (to_hundredths(size[0]), to_hundredths(size[1])) });
        }
        if !(low[0].is_finite() && high[1].is_finite()) {
            return None;
        }
        let length = |axis: usize| to_hundredths(high[axis] - low[axis] + 2.0 * MARGIN);
        Some(Self { origin: [low[0] - MARGIN, low[1] - MARGIN], size: (length(0), length(1)) })
    }

    fn to_map_point(&self, point: [f64; 2]) -> (u32, u32) {
        (to_hundredths(point[0] - self.origin[0]), to_hundredths(point[1] - self.origin[1]))
    }
}

/// Converts a length in seat spacings to the seat map's unit, hundredths of a seat spacing. Validated lengths
/// cannot overflow, and the cast clamps negative ones to zero.
fn to_hundredths(length: f64) -> u32 {
    (length * 100.0).round() as u32
}

/// Converts an integer range for use with `check_range`.
pub(super) fn to_float_range(range: RangeInclusive<u32>) -> RangeInclusive<f64> {
    f64::from(*range.start())..=f64::from(*range.end())
}

/// Returns whether all numbers are in the range, and records an error if not.
pub(super) fn check_range(
    pointer: &str,
    numbers: &[f64],
    range: RangeInclusive<f64>,
    faults: &mut FieldFaults,
) -> bool {
    let is_sound = numbers.iter().all(|number| range.contains(number));
    if !is_sound {
        faults.add(pointer, format!("must be between {} and {}", range.start(), range.end()));
    }
    is_sound
}

fn check_key(pointer: &str, key: &str, faults: &mut FieldFaults) {
    faults.check_line(pointer, key);
    if key.chars().count() > KEY_CHARS_MAX {
        faults.add(pointer, format!("must have at most {KEY_CHARS_MAX} characters"));
    }
}

fn check_color(pointer: &str, color: &str, faults: &mut FieldFaults) {
    let digits = color.strip_prefix('#').unwrap_or_default();
    if digits.len() != 6 || !digits.bytes().all(|digit| digit.is_ascii_hexdigit()) {
        faults.add(pointer, "must be a color such as #b8860b");
    }
}

fn check_outline(pointer: &str, outline: &[[f64; 2]], faults: &mut FieldFaults) {
    let least = *OUTLINE_POINTS_RANGE.start();
    let most = *OUTLINE_POINTS_RANGE.end();
    if !OUTLINE_POINTS_RANGE.contains(&outline.len()) {
        faults.add(pointer, format!("must have {least} to {most} points"));
    }
    for point in outline.iter().take(most) {
        if !check_range(pointer, point, COORDINATE_RANGE, faults) {
            return;
        }
    }
}

#[cfg(test)]
mod tests;
