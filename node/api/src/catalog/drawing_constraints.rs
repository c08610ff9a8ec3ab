//! Constraints on the parts of a seat map drawing, whose forms are in [`marquee_formats::drawing`].

use marquee_formats::drawing::bounds::{
    AISLE_WIDTH_RANGE, ANGLE_RANGE, AREA_CAPACITY_RANGE, AREAS_MAX, BLOCK_COORDINATE_RANGE, BOWL_RANK_MAX,
    CATEGORY_COUNT_RANGE, COORDINATE_RANGE, CORNER_RADIUS_RANGE, CORNER_SECTIONS_RANGE, CURVE_RADIUS_RANGE,
    FIELD_DISTANCE_RANGE, FIELD_SIZE_RANGE, FIRST_SECTION_NUMBER_MAX, KEY_CHARS_MAX, LABEL_CHARS_MAX,
    OUTLINE_POINTS_RANGE, RANK_MAX, ROW_GROWTH_RANGE, ROW_LABEL_CHARS_MAX, ROW_SEATS_RANGE, SECTION_RANK_MAX,
    SECTIONS_MAX, SIDE_SECTIONS_RANGE, SIZE_RANGE, SPACING_RANGE, TABLE_CHAIRS_RANGE, TABLE_COLUMNS_RANGE,
    WEDGE_ANGLE_RANGE,
};
use marquee_formats::drawing::form::{
    AreaForm, BlockForm, BowlForm, CategoryForm, Drawing, PriceRowsForm, PriceSeatsForm, RowForm, SeatForm,
    SeatsForm, SectionForm, StageForm, TablesForm,
};
use marquee_state::catalog::validation::TEXT_CHARS_MAX;
use serde_json::{Value, json};

use crate::constraints::constraints;
use crate::constraints::values::{array_of, matching_pattern, number_range};

constraints!(Drawing {
    size: pair(number_range(SIZE_RANGE)),
    price_categories: item_count(CATEGORY_COUNT_RANGE),
    sections: max_items(SECTIONS_MAX),
    bowls: max_items(SECTIONS_MAX),
    focal_point: pair(number_range(COORDINATE_RANGE))
});

constraints!(StageForm {
    shape: optional_text(KEY_CHARS_MAX),
    label: optional_line(TEXT_CHARS_MAX),
    outline: outline()
});

constraints!(CategoryForm {
    key: non_blank_line(KEY_CHARS_MAX),
    name: non_blank_line(TEXT_CHARS_MAX),
    color: color()
});

constraints!(SectionForm {
    key: non_blank_line(KEY_CHARS_MAX),
    name: non_blank_line(TEXT_CHARS_MAX),
    rank: at_most(SECTION_RANK_MAX),
    color: color(),
    areas: max_items(AREAS_MAX)
});

constraints!(BlockForm {
    rows: labels(),
    seats: number_range(ROW_SEATS_RANGE),
    growth: number_range(ROW_GROWTH_RANGE),
    seats_by_row: each_item(number_range(ROW_SEATS_RANGE)),
    wedge: number_range(WEDGE_ANGLE_RANGE),
    at: pair(number_range(BLOCK_COORDINATE_RANGE)),
    facing: number_range(ANGLE_RANGE),
    curve: number_range(CURVE_RADIUS_RANGE),
    turn: number_range(ANGLE_RANGE),
    row_gap: number_range(SPACING_RANGE),
    seat_gap: number_range(SPACING_RANGE),
    aisle: number_range(AISLE_WIDTH_RANGE),
    rank: at_most(RANK_MAX)
});

constraints!(PriceRowsForm { rows: labels() });
constraints!(PriceSeatsForm { rows: labels(), seats: labels() });
constraints!(SeatsForm { rows: labels(), seats: labels() });

constraints!(TablesForm {
    labels: labels(),
    prefix: optional_text(LABEL_CHARS_MAX),
    chairs: number_range(TABLE_CHAIRS_RANGE),
    at: pair(number_range(BLOCK_COORDINATE_RANGE)),
    columns: number_range(TABLE_COLUMNS_RANGE),
    gap: pair(number_range(SPACING_RANGE)),
    radius: number_range(SPACING_RANGE),
    accessible: labels_or_none(),
    rank: at_most(RANK_MAX)
});

constraints!(RowForm {
    label: combine_constraints(optional_text(ROW_LABEL_CHARS_MAX), json!({"minLength": 1})),
    seats: item_count(ROW_SEATS_RANGE)
});

constraints!(SeatForm {
    number: length_range(1..=LABEL_CHARS_MAX),
    x: number_range(COORDINATE_RANGE),
    y: number_range(COORDINATE_RANGE)
});

constraints!(AreaForm {
    key: non_blank_line(KEY_CHARS_MAX),
    name: non_blank_line(TEXT_CHARS_MAX),
    capacity: number_range(AREA_CAPACITY_RANGE),
    outline: outline()
});

constraints!(BowlForm {
    name: optional_line(TEXT_CHARS_MAX),
    first_number: at_most(FIRST_SECTION_NUMBER_MAX),
    at: pair(number_range(BLOCK_COORDINATE_RANGE)),
    field: pair(number_range(FIELD_SIZE_RANGE)),
    distance: number_range(FIELD_DISTANCE_RANGE),
    corner: number_range(CORNER_RADIUS_RANGE),
    rows: labels(),
    row_gap: number_range(SPACING_RANGE),
    sides: pair(number_range(SIDE_SECTIONS_RANGE)),
    corners: number_range(CORNER_SECTIONS_RANGE),
    without: labels_or_none(),
    aisle: number_range(AISLE_WIDTH_RANGE),
    accessible_rows: labels_or_none(),
    rank: at_most(BOWL_RANK_MAX)
});

fn color() -> Value {
    matching_pattern("#[0-9A-Fa-f]{6}", "#b8860b")
}

fn labels() -> Value {
    matching_pattern("[^,]+(,[^,]+)*", "A-C")
}

fn labels_or_none() -> Value {
    matching_pattern("([^,]+(,[^,]+)*)?", "")
}

fn pair(each: Value) -> Value {
    array_of(2..=2, each)
}

fn outline() -> Value {
    array_of(OUTLINE_POINTS_RANGE, pair(number_range(COORDINATE_RANGE)))
}
