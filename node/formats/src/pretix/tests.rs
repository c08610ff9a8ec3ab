//! Round-trip and error tests for pretix plans.

use marquee_state::catalog::SeatMap;
use marquee_state::catalog::seat_map::{SeatFlags, StandingArea};
use serde_json::{Value, json};

use super::{LostFeatures, read};
use crate::import::{SourceFile, check};

/// Returns a plan as pretix's editor writes it: two zones, rows with their own positions, a stage and a bar.
fn sample_plan() -> Value {
    let seat = |guid: &str, number: &str, x: f64, y: f64, category: &str| {
        json!({"seat_guid": guid, "seat_number": number, "uuid": "b1", "radius": 10, "start_direction": null,
               "position": {"x": x, "y": y}, "category": category})
    };
    json!({
        "name": "Theatre <b>“Ü”</b> 🎭",
        "size": {"width": 800, "height": 610},
        "categories": [{"name": "Stalls", "color": "#7F4A91"}, {"name": "Reduced <view>", "color": "#3c9"}],
        "zones": [
            {"name": "Ground floor", "zone_id": "ground", "uuid": "a1", "position": {"x": 100, "y": 150},
             "rows": [
                {"row_number": "A", "row_label": null, "row_number_position": "both", "position": {"x": 0, "y": 0.5},
                 "seats": [seat("g-1", "1", 0.0, 0.0, "Stalls"), seat("g-2", "2", 25.0, 0.0, "Stalls"),
                           seat("g-3", "3", 90.0, 0.25, "Reduced <view>")]},
                {"row_number": "B", "position": {"x": 12.5, "y": 27.0},
                 "seats": [seat("g-4", "1", 0.0, 0.0, "Stalls"), seat("g-5", "2", 25.0, 1.75, "Stalls")]}],
             "areas": [{"shape": "rectangle", "color": "#cccccc", "border_color": "#000000", "rotation": 0,
                        "position": {"x": 0, "y": -120}, "rectangle": {"width": 300, "height": 60},
                        "text": {"text": "Stage", "position": {"x": 150, "y": 30}, "size": 16}},
                       {"shape": "circle", "position": {"x": 500, "y": 0}, "circle": {"radius": 30},
                        "text": {"text": "Bar", "position": {"x": 0, "y": 0}}}]},
            {"name": "Balcony", "position": {"x": 100, "y": 450}, "areas": [],
             "rows": [{"row_number": "1", "seats": [seat("b-1", "12a", 0.0, 0.0, "Stalls")]}]},
        ],
    })
}

/// Extracts the parts of a plan that a round trip preserves. See the module documentation.
fn round_trip_fields(plan: &Value) -> Value {
    let list = |value: &Value, name: &str| value[name].as_array().cloned().unwrap_or_default();
    let at = |value: &Value, axis: &str| value["position"][axis].as_f64().unwrap_or_default();
    let zones = list(plan, "zones").into_iter().filter(|zone| !list(zone, "rows").is_empty());
    let zones = zones.map(|zone| {
        let rows = list(&zone, "rows").into_iter().map(|row| {
            let seats = list(&row, "seats").into_iter().map(|seat| {
                let place = |axis| ((at(&zone, axis) + at(&row, axis) + at(&seat, axis)) * 4.0).round();
                json!([seat["seat_number"], seat["category"], place("x"), place("y")])
            });
            json!([row["row_number"], seats.collect::<Vec<_>>()])
        });
        json!([zone["name"], rows.collect::<Vec<_>>()])
    });
    let wide = |color: &Value| {
        let digits = color.as_str().unwrap().trim_start_matches('#').to_lowercase();
        if digits.len() == 3 { digits.chars().flat_map(|digit| [digit, digit]).collect() } else { digits }
    };
    let categories = list(plan, "categories").into_iter();
    let categories = categories.map(|category| json!([category["name"], wide(&category["color"])]));
    json!([plan["name"], plan["size"], categories.collect::<Vec<_>>(), zones.collect::<Vec<_>>()])
}

fn errors_after_change(change: impl FnOnce(&mut Value)) -> Vec<(String, String)> {
    let mut plan = sample_plan();
    change(&mut plan);
    read(&plan).unwrap_err().into_iter().map(|fault| (fault.pointer, fault.detail)).collect()
}

#[track_caller]
fn assert_single_error(pointer: &str, words: &str, change: impl FnOnce(&mut Value)) {
    let found = errors_after_change(change);
    assert!(
        found.len() == 1 && found[0].0 == pointer && found[0].1.contains(words),
        "{pointer} {words}: {found:?}"
    );
}

fn export_plan(name: &str, map: &SeatMap) -> Value {
    serde_json::to_value(super::write(name, map)).unwrap()
}

#[test]
fn plan_round_trips() {
    let plan = sample_plan();
    let read_once = read(&plan).unwrap();
    let written = export_plan(&read_once.name, &read_once.map);
    assert_eq!(round_trip_fields(&written), round_trip_fields(&plan));
    let stage = read_once.map.stage.as_ref().unwrap();
    assert_eq!((stage.shape.as_str(), stage.label.as_str()), ("stage", "Stage"));
    assert_eq!(stage.outline, [(400, 120), (1_600, 120), (1_600, 360), (400, 360)]);
    // The third seat of row A is behind an aisle.
    let apart: Vec<bool> = read_once.map.seats.flags.iter().map(|flags| flags.has_gap_before()).collect();
    assert_eq!(apart, [false, false, true, false, false, false]);
    let left_out: Vec<_> = read_once.left_out.iter().map(|fault| fault.pointer.as_str()).collect();
    assert_eq!(left_out, ["/zones/0/areas/1"]);
    // A second round trip is exact.
    let read_again = read(&written).unwrap();
    assert_eq!((&read_again.map, read_again.left_out.len()), (&SeatMap { ..read_once.map }, 0));
    assert_eq!(export_plan(&read_again.name, &read_again.map), written);
}

#[test]
fn row_label_templates_are_applied() {
    let mut plan = sample_plan();
    let rows = plan["zones"][0]["rows"].as_array_mut().unwrap();
    rows[0]["row_label"] = json!("Table %s");
    rows[0]["seat_label"] = json!("Chair %s");
    rows[1]["row_label"] = json!("Row %s");
    rows[1]["seat_label"] = json!("Platz %s");
    let read = read(&plan).unwrap();
    let labels: Vec<_> = read.map.rows.iter().map(|row| row.label.as_str()).collect();
    assert_eq!(labels, ["Table A", "B", "1"]);
    let left_out: Vec<_> = read.left_out.iter().map(|fault| fault.pointer.as_str()).collect();
    assert_eq!(left_out, ["/zones/0/rows/0/seat_label", "/zones/0/areas/1"]);
}

#[test]
fn unusual_scale_is_normalized() {
    let mut plan = sample_plan();
    let scale = |value: &mut Value| *value = json!(value.as_f64().unwrap() * 3.0);
    fn each(value: &mut Value, scale: &dyn Fn(&mut Value)) {
        match value {
            Value::Object(members) => members.iter_mut().for_each(|(name, value)| {
                if ["x", "y", "width", "height", "radius"].contains(&name.as_str()) && value.is_number() {
                    scale(value);
                } else {
                    each(value, scale);
                }
            }),
            Value::Array(items) => items.iter_mut().for_each(|item| each(item, scale)),
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
        }
    }
    let default = read(&plan).unwrap();
    each(&mut plan, &scale);
    let large = read(&plan).unwrap();
    // The large plan's median spacing, just over 75 pixels, becomes the unit of length.
    assert_eq!(large.map.seats.labels, default.map.seats.labels);
    for (large, default) in large.map.seats.x.iter().zip(&default.map.seats.x) {
        assert!(large.abs_diff(*default) <= 5, "{large} {default}");
    }
}

#[test]
fn demo_halls_round_trip() {
    let checked = check(&SourceFile::demo(), &marquee_config::SalesDefaults::default()).unwrap();
    let mut count = 0;
    for (name, map) in checked.halls() {
        let written = export_plan(name, map);
        match read(&written) {
            Ok(plan) => {
                assert_eq!(
                    round_trip_fields(&export_plan(name, &plan.map)),
                    round_trip_fields(&written),
                    "{name}"
                );
                assert_eq!(
                    (plan.map.width, plan.map.height),
                    (map.width.next_multiple_of(4), map.height.next_multiple_of(4)),
                    "{name}"
                );
                count += 1;
            }
            // A plan cannot represent a hall without seats.
            Err(faults) => assert!(map.seats.is_empty(), "{name}: {faults:?}"),
        }
    }
    assert!(count > 8, "{count}");
}

#[test]
fn errors_have_json_pointers() {
    let seat = "/zones/0/rows/0/seats/1";
    assert_single_error(
        &format!("{seat}/position"),
        "overlaps the seat at /zones/0/rows/0/seats/0",
        |plan| {
            plan["zones"][0]["rows"][0]["seats"][1]["position"]["x"] = json!(3);
        },
    );
    assert_single_error(
        &format!("{seat}/category"),
        "there is no category \"VIP\"; the categories are: Reduced <view>, Stalls",
        |plan| {
            plan["zones"][0]["rows"][0]["seats"][1]["category"] = json!("VIP");
        },
    );
    assert_single_error(&format!("{seat}/seat_number"), "there is another seat 1 in row A", |plan| {
        plan["zones"][0]["rows"][0]["seats"][1]["seat_number"] = json!("1");
    });
    assert_single_error(&format!("{seat}/seat_number"), "at most 20 characters", |plan| {
        plan["zones"][0]["rows"][0]["seats"][1]["seat_number"] = json!("🎭".repeat(21));
    });
    assert_single_error(&format!("{seat}/position/x"), "must be a number", |plan| {
        plan["zones"][0]["rows"][0]["seats"][1]["position"]["x"] = json!("3");
    });
    assert_single_error(&format!("{seat}/radius"), "more than 0", |plan| {
        plan["zones"][0]["rows"][0]["seats"][1]["radius"] = json!(-10);
    });
    assert_single_error("/size/width", "between 1 and", |plan| plan["size"]["width"] = json!(-800));
    assert_single_error("/zones/0/areas/0/rectangle/height", "more than 0", |plan| {
        plan["zones"][0]["areas"][0]["rectangle"]["height"] = json!(-1);
    });
    assert_single_error("/categories/0/color", "must be a color", |plan| {
        plan["categories"][0]["color"] = json!("red")
    });
    assert_single_error("/categories/1/name", "another category \"Stalls\"", |plan| {
        plan["categories"][1]["name"] = json!("Stalls");
        plan["zones"][0]["rows"][0]["seats"][2]["category"] = json!("Stalls");
    });
    assert_single_error("/zones", "at least one seat", |plan| plan["zones"] = json!([]));
    assert_single_error("/zones/1", "must have \"rows\"", |plan| {
        _ = plan["zones"][1].as_object_mut().unwrap().remove("rows")
    });
    assert_single_error("", "a seating plan is an object", |plan| *plan = json!([]));
    assert_single_error("/name", "at most 300 characters", |plan| plan["name"] = json!("x".repeat(301)));
    let many = errors_after_change(|plan| plan["categories"] = json!(vec![json!({"name": "Stalls"}); 51]));
    assert!(
        many.iter().any(|(pointer, words)| pointer == "/categories" && words.contains("at most 50")),
        "{many:?}"
    );
    // Two rows with the same name produce one error that explains the fix.
    assert_single_error(
        "/zones/0/rows/1/seats/0/seat_number",
        "and 1 more such seats: two tickets would show",
        |plan| {
            plan["zones"][0]["rows"][1]["row_number"] = json!("A");
        },
    );
}

#[test]
fn missing_data_gets_defaults_and_notes() {
    let reported = |change: &dyn Fn(&mut Value)| {
        let mut plan = sample_plan();
        change(&mut plan);
        let read = read(&plan).unwrap();
        let notes: Vec<_> =
            read.notes.iter().map(|note| format!("{} {}", note.pointer, note.detail)).collect();
        (read.map.categories.iter().map(|category| category.name.clone()).collect::<Vec<_>>(), notes)
    };
    let (_categories, always) = reported(&|_same| ());
    assert!(always.len() == 1 && always[0].contains("for wheelchairs"), "{always:?}");
    let (_categories, notes) = reported(&|plan| {
        plan["zones"][0]["rows"][0]["seats"][1]["seat_guid"] = json!("g-1");
        plan["zones"][1]["name"] = json!("Ground floor");
    });
    assert!(notes[0].starts_with("/zones/1/name there is another zone \"Ground floor\""), "{notes:?}");
    assert!(notes[1].starts_with("/zones/0/rows/0/seats/1/seat_guid 1 seat has"), "{notes:?}");
    // Categories are collected from the seats, or a single default is used.
    let none = |plan: &mut Value| plan["categories"] = json!([]);
    assert_eq!(reported(&none).0, ["Stalls", "Reduced <view>"]);
    let (categories, notes) = reported(&|plan| {
        none(plan);
        for zone in plan["zones"].as_array_mut().unwrap() {
            for row in zone["rows"].as_array_mut().unwrap() {
                for seat in row["seats"].as_array_mut().unwrap() {
                    seat["category"] = Value::Null;
                }
            }
        }
    });
    assert_eq!(categories, ["Seats"]);
    assert!(notes[0].contains("the plan has no categories"), "{notes:?}");
}

#[test]
fn features_lost_in_export_are_counted() {
    let mut map = read(&sample_plan()).unwrap().map;
    assert_eq!(LostFeatures::from_seat_map(&map), LostFeatures::default());
    map.seats.flags[0].0 |= SeatFlags::ACCESSIBLE;
    map.seats.flags[1].0 |= SeatFlags::COMPANION | SeatFlags::RESTRICTED_VIEW;
    let outline = vec![(0, 0), (100, 0), (100, 100)];
    let floor = StandingArea {
        key: "f".into(),
        name: "Floor".into(),
        section: 0,
        category: 0,
        capacity: 900,
        outline,
    };
    map.areas.push(floor);
    let lost = LostFeatures::from_seat_map(&map);
    assert_eq!(
        lost.counts(),
        [("accessible", 1), ("companion", 1), ("restricted_view", 1), ("standing", 900)]
    );
    assert!(lost.to_string().ends_with("1 seat with a restricted view, 900 standing places"), "{lost}");
    // The stage is recognized whatever its label.
    map.stage.as_mut().unwrap().label = "Orchestra".to_owned();
    let back = read(&export_plan("Hall", &map)).unwrap();
    assert_eq!(back.map.stage.map(|stage| stage.label).as_deref(), Some("Orchestra"));
    assert_eq!(back.left_out.len(), 1, "the floor");
}

#[test]
fn out_of_bounds_seats_and_duplicate_zone_names_are_accepted() {
    let mut plan = sample_plan();
    plan["size"] = json!({"width": 50, "height": 50});
    plan["zones"][1]["name"] = json!("Ground floor");
    let read = read(&plan).unwrap();
    let names: Vec<_> = read.map.sections.iter().map(|section| section.name.as_str()).collect();
    assert_eq!(names, ["Ground floor", "Ground floor 2"]);
    assert!(read.map.width > 200);
}
