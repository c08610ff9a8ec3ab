//! Constraints on seat map drawings, by schema and field.

use marquee_formats::drawing::bounds::{
    AISLE, ANGLE, AREA_CAPACITY, AREAS_MAX, BOWL_RANK_MAX, CATEGORIES, CHAIRS, COLUMNS, CORNER, CORNER_PARTS,
    CURVE, DISTANCE, FIELD, FIRST_NUMBER_MAX, GAP, GROUP_PLACE, GROWTH, KEY_CHARS_MAX, LABEL_CHARS_MAX,
    OUTLINE_POINTS, PLACE, RANK_MAX, ROW_LABEL_CHARS_MAX, ROW_SEATS, SECTION_RANK_MAX, SECTIONS_MAX,
    SIDE_PARTS, SIZE, WEDGE,
};
use marquee_state::catalog::checks::TEXT_CHARS_MAX;
use serde_json::{Value, json};

use super::{at_most, chars, like, line, line_or_none, lines_or_none, list, number, with};

/// Returns the constraints of every drawing schema.
pub(super) fn all() -> Vec<(&'static str, Value)> {
    let key = || line(KEY_CHARS_MAX);
    let name = || line(TEXT_CHARS_MAX);
    let color = || like("#[0-9A-Fa-f]{6}", "#b8860b");
    let labels = || like("[^,]+(,[^,]+)*", "A-C");
    let labels_or_none = || like("([^,]+(,[^,]+)*)?", "");
    let pair = |each: Value| list(2..=2, each);
    let outline = || list(OUTLINE_POINTS, pair(number(PLACE)));
    let seats = || number(ROW_SEATS);
    vec![
        (
            "Drawing",
            json!({
                "size": pair(number(SIZE)), "price_categories": list(CATEGORIES, json!({})),
                "sections": {"maxItems": SECTIONS_MAX}, "bowls": {"maxItems": SECTIONS_MAX},
                "focal_point": pair(number(PLACE)),
            }),
        ),
        (
            "StageForm",
            json!({
                "shape": lines_or_none(KEY_CHARS_MAX), "label": line_or_none(TEXT_CHARS_MAX), "outline": outline(),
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
                "rows": labels(), "seats": seats(), "growth": number(GROWTH), "seats_by_row": {"items": seats()},
                "wedge": number(WEDGE), "at": pair(number(GROUP_PLACE)), "facing": number(ANGLE),
                "curve": number(CURVE), "turn": number(ANGLE), "row_gap": number(GAP), "seat_gap": number(GAP),
                "aisle": number(AISLE), "rank": at_most(RANK_MAX),
            }),
        ),
        ("PriceRowsForm", json!({"rows": labels()})),
        ("PriceSeatsForm", json!({"rows": labels(), "seats": labels()})),
        ("SeatsForm", json!({"rows": labels(), "seats": labels()})),
        (
            "TablesForm",
            json!({
                "labels": labels(), "prefix": lines_or_none(LABEL_CHARS_MAX), "chairs": number(CHAIRS),
                "at": pair(number(GROUP_PLACE)), "columns": number(COLUMNS), "gap": pair(number(GAP)),
                "radius": number(GAP), "accessible": labels_or_none(), "rank": at_most(RANK_MAX),
            }),
        ),
        (
            "RowForm",
            json!({"label": with(lines_or_none(ROW_LABEL_CHARS_MAX), json!({"minLength": 1})), "seats": list(ROW_SEATS, json!({}))}),
        ),
        ("SeatForm", json!({"number": chars(1..=LABEL_CHARS_MAX), "x": number(PLACE), "y": number(PLACE)})),
        (
            "AreaForm",
            json!({"key": key(), "name": name(), "capacity": number(AREA_CAPACITY), "outline": outline()}),
        ),
        (
            "BowlForm",
            json!({
                "name": line_or_none(TEXT_CHARS_MAX), "first_number": at_most(FIRST_NUMBER_MAX),
                "at": pair(number(GROUP_PLACE)), "field": pair(number(FIELD)), "distance": number(DISTANCE),
                "corner": number(CORNER), "rows": labels(), "row_gap": number(GAP), "sides": pair(number(SIDE_PARTS)),
                "corners": number(CORNER_PARTS), "without": labels_or_none(), "aisle": number(AISLE),
                "accessible_rows": labels_or_none(), "rank": at_most(BOWL_RANK_MAX),
            }),
        ),
    ]
}
