//! Constraints on seat map drawings, by schema and field.

use marquee_formats::drawing::bounds::{
    AISLE_WIDTH_RANGE, ANGLE_RANGE, AREA_CAPACITY_RANGE, AREAS_MAX, BLOCK_COORDINATE_RANGE, BOWL_RANK_MAX,
    CATEGORY_COUNT_RANGE, COORDINATE_RANGE, CORNER_RADIUS_RANGE, CORNER_SECTIONS_RANGE, CURVE_RADIUS_RANGE,
    FIELD_DISTANCE_RANGE, FIELD_SIZE_RANGE, FIRST_SECTION_NUMBER_MAX, KEY_CHARS_MAX, LABEL_CHARS_MAX,
    OUTLINE_POINTS_RANGE, RANK_MAX, ROW_GROWTH_RANGE, ROW_LABEL_CHARS_MAX, ROW_SEATS_RANGE, SECTION_RANK_MAX,
    SECTIONS_MAX, SIDE_SECTIONS_RANGE, SIZE_RANGE, SPACING_RANGE, TABLE_CHAIRS_RANGE, TABLE_COLUMNS_RANGE,
    WEDGE_ANGLE_RANGE,
};
use marquee_state::catalog::validation::TEXT_CHARS_MAX;
use serde_json::{Value, json};

use super::{
    array_of, at_most, combine_constraints, length_range, matching_pattern, non_blank_line, number_range,
    optional_line, optional_text,
};

/// Returns the constraints of every drawing schema.
pub(super) fn drawing_constraints() -> Vec<(&'static str, Value)> {
    let key = || non_blank_line(KEY_CHARS_MAX);
    let name = || non_blank_line(TEXT_CHARS_MAX);
    let color = || matching_pattern("#[0-9A-Fa-f]{6}", "#b8860b");
    let labels = || matching_pattern("[^,]+(,[^,]+)*", "A-C");
    let labels_or_none = || matching_pattern("([^,]+(,[^,]+)*)?", "");
    let pair = |each: Value| array_of(2..=2, each);
    let outline = || array_of(OUTLINE_POINTS_RANGE, pair(number_range(COORDINATE_RANGE)));
    let seats = || number_range(ROW_SEATS_RANGE);
    vec![
        (
            "Drawing",
            json!({
                "size": pair(number_range(SIZE_RANGE)), "price_categories": array_of(CATEGORY_COUNT_RANGE, json!({})),
                "sections": {"maxItems": SECTIONS_MAX}, "bowls": {"maxItems": SECTIONS_MAX},
                "focal_point": pair(number_range(COORDINATE_RANGE)),
            }),
        ),
        (
            "StageForm",
            json!({
                "shape": optional_text(KEY_CHARS_MAX), "label": optional_line(TEXT_CHARS_MAX), "outline": outline(),
            }),
        ),
        ("CategoryForm", json!({"key": key(), "name": name(), "color": color()})),
        (
            "SectionForm",
            json!({
                "key": key(), "name": name(), "rank": at_most(SECTION_RANK_MAX), "color": color(),
                "areas": {"maxItems": AREAS_MAX},
            }),
        ),
        (
            "BlockForm",
            json!({
                "rows": labels(), "seats": seats(), "growth": number_range(ROW_GROWTH_RANGE), "seats_by_row": {"items": seats()},
                "wedge": number_range(WEDGE_ANGLE_RANGE), "at": pair(number_range(BLOCK_COORDINATE_RANGE)), "facing": number_range(ANGLE_RANGE),
                "curve": number_range(CURVE_RADIUS_RANGE), "turn": number_range(ANGLE_RANGE), "row_gap": number_range(SPACING_RANGE), "seat_gap": number_range(SPACING_RANGE),
                "aisle": number_range(AISLE_WIDTH_RANGE), "rank": at_most(RANK_MAX),
            }),
        ),
        ("PriceRowsForm", json!({"rows": labels()})),
        ("PriceSeatsForm", json!({"rows": labels(), "seats": labels()})),
        ("SeatsForm", json!({"rows": labels(), "seats": labels()})),
        (
            "TablesForm",
            json!({
                "labels": labels(), "prefix": optional_text(LABEL_CHARS_MAX), "chairs": number_range(TABLE_CHAIRS_RANGE),
                "at": pair(number_range(BLOCK_COORDINATE_RANGE)), "columns": number_range(TABLE_COLUMNS_RANGE), "gap": pair(number_range(SPACING_RANGE)),
                "radius": number_range(SPACING_RANGE), "accessible": labels_or_none(), "rank": at_most(RANK_MAX),
            }),
        ),
        (
            "RowForm",
            json!({"label": combine_constraints(optional_text(ROW_LABEL_CHARS_MAX), json!({"minLength": 1})), "seats": array_of(ROW_SEATS_RANGE, json!({}))}),
        ),
        (
            "SeatForm",
            json!({"number": length_range(1..=LABEL_CHARS_MAX), "x": number_range(COORDINATE_RANGE), "y": number_range(COORDINATE_RANGE)}),
        ),
        (
            "AreaForm",
            json!({"key": key(), "name": name(), "capacity": number_range(AREA_CAPACITY_RANGE), "outline": outline()}),
        ),
        (
            "BowlForm",
            json!({
                "name": optional_line(TEXT_CHARS_MAX), "first_number": at_most(FIRST_SECTION_NUMBER_MAX),
                "at": pair(number_range(BLOCK_COORDINATE_RANGE)), "field": pair(number_range(FIELD_SIZE_RANGE)), "distance": number_range(FIELD_DISTANCE_RANGE),
                "corner": number_range(CORNER_RADIUS_RANGE), "rows": labels(), "row_gap": number_range(SPACING_RANGE), "sides": pair(number_range(SIDE_SECTIONS_RANGE)),
                "corners": number_range(CORNER_SECTIONS_RANGE), "without": labels_or_none(), "aisle": number_range(AISLE_WIDTH_RANGE),
                "accessible_rows": labels_or_none(), "rank": at_most(BOWL_RANK_MAX),
            }),
        ),
    ]
}
