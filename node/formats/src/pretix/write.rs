//! Converts a seat map to a pretix plan.

use std::borrow::Cow;
use std::fmt;
use std::ops::Range;

use marquee_ledger::catalog::layout::SeatKind;
use marquee_ledger::plural::counted;
use marquee_state::catalog::SeatMap;
use marquee_state::catalog::seat_map::{MapRow, Section};
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use super::{SEAT_SPACING_PIXELS, stage_zone_id};

/// Areas have a pale fill and a border.
const AREA_COLOR: &str = "#eeeeee";
const AREA_BORDER_COLOR: &str = "#888888";
const TEXT_COLOR: &str = "#333333";

/// Counts of the seat map features that a pretix plan cannot represent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct LostFeatures {
    /// Wheelchair spaces, which are exported as ordinary seats.
    pub accessible: usize,
    /// Companion seats.
    pub companion: usize,
    /// Seats with a restricted view.
    pub restricted_view: usize,
    /// Total capacity of general-admission areas, which are exported as decorative areas.
    pub standing: u32,
}

impl LostFeatures {
    /// Counts the features that exporting `map` would lose.
    #[must_use]
    pub fn from_seat_map(map: &SeatMap) -> Self {
        let count = |kind: SeatKind| map.seats.flags.iter().filter(|flags| flags.kind() == kind).count();
        Self {
            accessible: count(SeatKind::Accessible),
            companion: count(SeatKind::Companion),
            restricted_view: map.seats.flags.iter().filter(|flags| flags.is_restricted()).count(),
            standing: map.summary().standing,
        }
    }

    /// Returns the non-zero counts with their API names.
    #[must_use]
    pub fn counts(&self) -> Vec<(&'static str, usize)> {
        let all = [
            ("accessible", self.accessible),
            ("companion", self.companion),
            ("restricted_view", self.restricted_view),
            ("standing", self.standing as usize),
        ];
        all.into_iter().filter(|(_name, count)| *count > 0).collect()
    }
}

impl fmt::Display for LostFeatures {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (nth, (name, count)) in self.counts().into_iter().enumerate() {
            let words = match name {
                "accessible" => counted(count, "wheelchair space", "wheelchair spaces"),
                "companion" => counted(count, "companion seat", "companion seats"),
                "restricted_view" => {
                    counted(count, "seat with a restricted view", "seats with a restricted view")
                }
                _standing => counted(count, "standing place", "standing places"),
            };
            write!(f, "{}{words}", if nth == 0 { "" } else { ", " })?;
        }
        Ok(())
    }
}

/// Converts a seat map to a plan called `name`. Zones and rows are placed at the origin, so all positions are
/// absolute. Rows are generated during serialization, because a whole stadium plan would take about 100 MB of
/// memory.
pub fn write<'m>(name: &'m str, map: &'m SeatMap) -> impl Serialize + 'm {
    let mut zones: Vec<ExportedZone<'m>> =
        map.sections.iter().map(|section| ExportedZone::from_section(map, section)).collect();
    let mut next = 0;
    for row in &map.rows {
        let seats = next..next + row.seats as usize;
        next = seats.end;
        let Some(zone) = zones.get_mut(usize::from(row.section)) else { continue };
        zone.rows.rows.push((row, seats));
    }
    for area in &map.areas {
        let Some(zone) = zones.get_mut(usize::from(area.section)) else { continue };
        let color = map.categories.get(usize::from(area.category)).map_or(AREA_COLOR, |known| &known.color);
        zone.areas.push(polygon_area_json(&area.name, &area.outline, color));
    }
    if let Some(stage) = &map.stage {
        let label = if stage.label.is_empty() { &stage.shape } else { &stage.label };
        // The stage belongs to no section, so it gets its own zone.
        zones.push(ExportedZone {
            areas: vec![polygon_area_json(label, &stage.outline, AREA_COLOR)],
            name: label,
            position: OriginPoint::default(),
            rows: ExportedRows { map, section: label, rows: Vec::new() },
            zone_id: Cow::Owned(stage_zone_id(&stage.shape)),
        });
    }
    let categories = map.categories.iter();
    ExportedPlan {
        categories: categories.map(|known| json!({"name": known.name, "color": known.color})).collect(),
        name,
        // The schema requires integers here.
        size: json!({"width": to_pixels(map.width).ceil() as u64, "height": to_pixels(map.height).ceil() as u64}),
        zones,
    }
}

#[derive(Serialize)]
struct ExportedPlan<'m> {
    categories: Vec<Value>,
    name: &'m str,
    size: Value,
    zones: Vec<ExportedZone<'m>>,
}

#[derive(Serialize)]
struct ExportedZone<'m> {
    areas: Vec<Value>,
    name: &'m str,
    position: OriginPoint,
    rows: ExportedRows<'m>,
    zone_id: Cow<'m, str>,
}

/// The origin of the plan.
#[derive(Default, Serialize)]
struct OriginPoint {
    x: u8,
    y: u8,
}

/// A zone's rows, each with its seats.
struct ExportedRows<'m> {
    map: &'m SeatMap,
    section: &'m str,
    rows: Vec<(&'m MapRow, Range<usize>)>,
}

impl<'m> ExportedZone<'m> {
    fn from_section(map: &'m SeatMap, section: &'m Section) -> Self {
        Self {
            areas: Vec::new(),
            name: &section.name,
            position: OriginPoint::default(),
            rows: ExportedRows { map, section: &section.name, rows: Vec::new() },
            zone_id: Cow::Borrowed(&section.key),
        }
    }
}

impl Serialize for ExportedRows<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { map, section, rows } = self;
        serializer.collect_seq(rows.iter().map(|(row, seats)| {
            let seats = seats.clone().map(|seat| {
                let number = &map.seats.labels[seat];
                json!({
                    "seat_guid": format!("{section}-{}-{number}", row.label),
                    "seat_number": number,
                    "position": position_json((map.seats.x[seat], map.seats.y[seat])),
                    "category": category_name(map, map.seats.categories[seat]),
                })
            });
            json!({
                "row_number": row.label,
                "row_number_position": "both",
                "position": {"x": 0, "y": 0},
                "seats": seats.collect::<Vec<_>>(),
            })
        }))
    }
}

fn category_name(map: &SeatMap, index: u8) -> &str {
    map.categories.get(usize::from(index)).map_or("", |category| &category.name)
}

fn to_pixels(hundredths: u32) -> f64 {
    f64::from(hundredths) * SEAT_SPACING_PIXELS / 100.0
}

fn position_json((x, y): (u32, u32)) -> Value {
    json!({"x": to_pixels(x), "y": to_pixels(y)})
}

/// Builds an area with its label at the center. The area is placed at the plan's origin, so its points are
/// absolute.
fn polygon_area_json(text: &str, outline: &[(u32, u32)], color: &str) -> Value {
    let count = outline.len().max(1) as f64;
    let sum = outline
        .iter()
        .fold((0.0, 0.0), |sum, point| (sum.0 + to_pixels(point.0), sum.1 + to_pixels(point.1)));
    json!({
        "shape": "polygon",
        "color": color,
        "border_color": AREA_BORDER_COLOR,
        "rotation": 0,
        "position": {"x": 0, "y": 0},
        "polygon": {"points": outline.iter().copied().map(position_json).collect::<Vec<_>>()},
        "text": {
            "text": text,
            "color": TEXT_COLOR,
            "position": {"x": (sum.0 / count).round(), "y": (sum.1 / count).round()},
        },
    })
}
