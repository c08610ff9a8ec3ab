//! Converts a pretix plan to a drawing.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::hash::BuildHasher;

use marquee_ledger::catalog::layout::{ROW_SEATS_MAX, SEATS_MAX};
use marquee_ledger::plural::counted;
use marquee_search::fold::fold;
use marquee_state::catalog::seat_map::SeatMap;
use marquee_state::catalog::validation::{FieldFault, FieldFaults};
use marquee_state::quoted::{MESSAGE_BYTES_MAX, QuotedText, abbreviate};
use marquee_state::sanitize::strip_invisible;
use serde::Deserialize;
use serde_json::Value;

use super::super::json_node::JsonNode;
use super::{SEAT_SPACING_PIXELS, stage_zone_id};
use crate::drawing::bounds::{CATEGORY_COUNT_RANGE, ROWS_MAX, SECTIONS_MAX};
use crate::drawing::form::{CategoryForm, RowForm, SeatForm, SectionForm, StageForm};
use crate::drawing::{Drawing, build_seat_map};
use crate::json_document::JsonDocument;

/// Maximum number of errors reported.
const FAULTS_MAX: usize = 100;
/// Maximum number of skipped elements that are listed one by one.
const LEFT_OUT_MAX: usize = 1_000;
/// Maximum lengths of seat, row and zone labels, in characters.
const SEAT_CHARS_MAX: usize = 20;
const ROW_CHARS_MAX: usize = 40;
const NAME_CHARS_MAX: usize = 300;
/// The generic words for "row" and "seat" in the supported languages.
const ROW_WORDS: [&str; 3] = ["row", "reihe", "fila"];
const SEAT_WORDS: [&str; 5] = ["seat", "platz", "sitz", "asiento", "butaca"];
/// Maximum length of a `seat_guid`.
const GUID_CHARS_MAX: usize = 200;
const CATEGORIES_MAX: usize = *CATEGORY_COUNT_RANGE.end();
/// Name and color of the default category for a plan that has none.
const DEFAULT_CATEGORY_NAME: &str = "Seats";
const DEFAULT_CATEGORY_COLOR: &str = "#cccccc";
/// Maximum cell size of the overlap detection grid, in pixels. A cell holds about forty seats.
const GRID_CELL_PIXELS_MAX: f64 = 200.0;
/// Maximum size of a plan, in pixels.
const PIXELS_MAX: f64 = 1e6;
/// Default seat radius, in pixels.
const DEFAULT_SEAT_RADIUS: f64 = 10.0;
/// Range of median seat spacing, in pixels, within which a plan keeps its scale. Other plans are rescaled.
const NORMAL_SPACING_RANGE: std::ops::RangeInclusive<f64> = 12.0..=60.0;
/// A gap counts as an aisle if it exceeds the plan's median seat spacing by this factor.
const AISLE_FACTOR: f64 = 1.6;
/// Number of points used to approximate a circle.
const CIRCLE_POINTS: u32 = 24;
/// Words that identify an area as the stage, each with the resulting stage shape.
const STAGE_KEYWORDS: [(&str, &str); 14] = [
    ("stage", "stage"),
    ("bühne", "stage"),
    ("escenario", "stage"),
    ("scène", "stage"),
    ("palco", "stage"),
    ("screen", "screen"),
    ("leinwand", "screen"),
    ("pantalla", "screen"),
    ("écran", "screen"),
    ("pitch", "pitch"),
    ("field", "pitch"),
    ("court", "pitch"),
    ("spielfeld", "pitch"),
    ("cancha", "pitch"),
];

/// An imported seating plan.
#[derive(Debug, Clone, PartialEq)]
pub struct ImportedSeatingPlan {
    /// Name of the plan. May be empty.
    pub name: String,
    /// The hall as a drawing.
    pub drawing: Drawing,
    /// The seat map built from the drawing.
    pub map: SeatMap,
    /// Elements that a seat map cannot represent, each with its JSON pointer.
    pub left_out: Vec<FieldFault>,
    /// Notes about input that was adjusted. The last one lists the information that pretix plans never
    /// contain.
    pub notes: Vec<FieldFault>,
}

/// Parses a plan.
///
/// # Errors
/// Returns up to 100 errors, each with its JSON pointer.
pub fn read(plan: &Value) -> Result<ImportedSeatingPlan, Vec<FieldFault>> {
    let document = PlanDocument::deserialize(plan);
    document.map_err(|error| vec![FieldFault { pointer: String::new(), detail: error.to_string() }])?.read()
}

/// The unvalidated JSON of a plan. It takes a fraction of the memory of a [`Value`].
#[derive(Debug, Deserialize)]
#[serde(transparent)]
pub struct PlanDocument(JsonDocument);

impl PlanDocument {
    /// Validates and converts the plan.
    ///
    /// # Errors
    /// Returns up to 100 errors, each with its JSON pointer.
    pub fn read(self) -> Result<ImportedSeatingPlan, Vec<FieldFault>> {
        let mut faults = FieldFaults::default();
        let read = read_plan(self.0, &mut faults);
        faults.finish().map_err(|mut list| {
            list.truncate(FAULTS_MAX);
            list
        })?;
        read.ok_or_else(|| {
            vec![FieldFault { pointer: String::new(), detail: "is not a seating plan".to_owned() }]
        })
    }
}

fn read_plan(document: JsonDocument, faults: &mut FieldFaults) -> Option<ImportedSeatingPlan> {
    let root = JsonNode::root(&document);
    if !root.value.is_object() {
        faults.add("", "a seating plan is an object with \"name\", \"categories\" and \"zones\"");
        return None;
    }
    let name = root.require("name", faults).and_then(|node| read_single_line(&node, NAME_CHARS_MAX, faults));
    let categories = Categories::read(&root, faults);
    let mut reader = PlanParser { categories, ..PlanParser::default() };
    if let Some(zones) = root.require("zones", faults) {
        for (nth, zone) in zones.items(faults).iter().enumerate() {
            reader.read_zone(nth, zone, faults);
        }
    }
    let size = root.get("size").and_then(|size| read_size(&size, faults));
    drop(document);
    if reader.seats.is_empty() && faults.is_empty() {
        let words = "must have at least one seat: areas in a pretix plan are decorative and have no capacity. Create \
         a general-admission hall in the editor, or import it as a drawing";
        faults.add("/zones", words);
    }
    reader.check_overlaps(faults);
    if !faults.is_empty() {
        return None;
    }
    let origins = std::mem::take(&mut reader.origins);
    let left_out = std::mem::take(&mut reader.left_out);
    let notes = reader.take_notes();
    let drawing = reader.finish(size);
    let mut own = FieldFaults::default();
    let map = build_seat_map(&drawing, "", &mut own);
    if let Err(list) = own.finish() {
        // Map errors in the drawing back to their positions in the plan.
        list.into_iter().for_each(|fault| faults.add(origins.to_plan_pointer(&fault.pointer), fault.detail));
    }
    Some(ImportedSeatingPlan { name: name.unwrap_or_default(), drawing, map: map?, left_out, notes })
}

/// Reads the width and height, in pixels.
fn read_size(size: &JsonNode<'_>, faults: &mut FieldFaults) -> Option<[f64; 2]> {
    let mut side = |name: &str| {
        let node = size.require(name, faults)?;
        let side = node.number(faults)?;
        if !(1.0..=PIXELS_MAX).contains(&side) {
            faults.add(node.pointer, format!("must be between 1 and {PIXELS_MAX} pixels"));
            return None;
        }
        Some(side)
    };
    let width = side("width");
    let height = side("height");
    Some([width?, height?])
}

fn read_position(node: &JsonNode<'_>, faults: &mut FieldFaults) -> Option<[f64; 2]> {
    let mut axis = |name: &str| {
        let node = node.require(name, faults)?;
        let length = node.number(faults)?;
        if length.abs() > PIXELS_MAX {
            faults.add(node.pointer, format!("must be within {PIXELS_MAX} pixels"));
            return None;
        }
        Some(length)
    };
    let x = axis("x");
    let y = axis("y");
    Some([x?, y?])
}

/// Reads an optional position, which defaults to the origin.
fn read_offset(node: &JsonNode<'_>, faults: &mut FieldFaults) -> [f64; 2] {
    node.get("position").and_then(|node| read_position(&node, faults)).unwrap_or_default()
}

fn read_single_line(node: &JsonNode<'_>, chars_max: usize, faults: &mut FieldFaults) -> Option<String> {
    let text = strip_invisible(&node.text(faults)?);
    faults.check_text(&node.pointer, &text, chars_max);
    if text.contains('\n') {
        faults.add(&*node.pointer, "must be one line");
    }
    Some(text.trim().chars().take(chars_max).collect())
}

/// Reads a row or seat label template, in which `%s` is the number. Returns `None` for generic templates such
/// as `Row %s`.
fn read_label_template<'v>(
    row: &JsonNode<'v>,
    name: &str,
    default: &[&str],
    faults: &mut FieldFaults,
) -> Option<(JsonNode<'v>, String)> {
    let node = row.get(name)?;
    let words = read_single_line(&node, NAME_CHARS_MAX, faults)?;
    let rest = words.replacen("%s", "", 1).trim().to_lowercase();
    (words.contains("%s") && !rest.is_empty() && !default.contains(&&*rest)).then_some((node, words))
}

fn add_points([x, y]: [f64; 2], [dx, dy]: [f64; 2]) -> [f64; 2] {
    [x + dx, y + dy]
}

/// The plan's categories, and their keys by name.
#[derive(Default)]
struct Categories {
    forms: Vec<CategoryForm>,
    keys: BTreeMap<String, String>,
    /// Whether the plan defines no categories, so that they are collected from its seats.
    are_named_by_seats: bool,
}

impl Categories {
    fn read(root: &JsonNode<'_>, faults: &mut FieldFaults) -> Self {
        let mut read = Self::default();
        let Some(list) = root.require("categories", faults) else { return read };
        let items = list.items(faults);
        if items.len() > CATEGORIES_MAX {
            faults.add(list.pointer, format!("must be at most {CATEGORIES_MAX}"));
        }
        read.are_named_by_seats = items.is_empty();
        let mut taken = BTreeSet::new();
        for item in items.iter().take(CATEGORIES_MAX) {
            let name = item.require("name", faults).and_then(|node| {
                let name = read_single_line(&node, NAME_CHARS_MAX, faults)?;
                if name.is_empty() {
                    faults.add(&*node.pointer, "must not be empty");
                }
                Some(name)
            });
            let color = item.get("color").map_or(Some(DEFAULT_CATEGORY_COLOR.to_owned()), |node| {
                let written = normalize_color(&node.text(faults)?);
                if written.is_none() {
                    faults.add(node.pointer, "must be a color such as #b8860b");
                }
                written
            });
            let Some(name) = name else { continue };
            // Keep a category with an invalid color, so that its seats are not reported too.
            let color = color.unwrap_or_default();
            let key = make_unique(slugify(&name, "category"), &mut taken);
            if read.keys.insert(name.clone(), key.clone()).is_some() {
                faults.add(
                    format!("{}/name", item.pointer),
                    format!("there is another category {}", QuotedText(&name)),
                );
            }
            read.forms.push(CategoryForm { key, name, color });
        }
        read
    }

    /// Returns the key for a category name, or `None` if it is unknown. If the plan defines no categories,
    /// new names are added.
    fn key_for_name(&mut self, name: &str) -> Option<String> {
        let name = if self.are_named_by_seats && name.is_empty() { DEFAULT_CATEGORY_NAME } else { name };
        let known = self.keys.get(name).cloned();
        if known.is_some() || !self.are_named_by_seats || self.forms.len() >= CATEGORIES_MAX {
            return known;
        }
        let mut taken = self.forms.iter().map(|form| form.key.clone()).collect();
        let key = make_unique(slugify(name, "category"), &mut taken);
        self.keys.insert(name.to_owned(), key.clone());
        let form = CategoryForm {
            key: key.clone(),
            name: name.to_owned(),
            color: DEFAULT_CATEGORY_COLOR.to_owned(),
        };
        self.forms.push(form);
        Some(key)
    }
}

/// Normalizes colors such as `#ccc` and `#CCCCCC` to `#cccccc`.
fn normalize_color(text: &str) -> Option<String> {
    let digits = text.trim().strip_prefix('#')?.to_ascii_lowercase();
    if !digits.bytes().all(|digit| digit.is_ascii_hexdigit()) {
        return None;
    }
    match digits.len() {
        3 => Some(digits.chars().fold("#".to_owned(), |written, digit| format!("{written}{digit}{digit}"))),
        6 => Some(format!("#{digits}")),
        _ => None,
    }
}

/// Derives a key of letters, digits and hyphens from a name.
fn slugify(name: &str, otherwise: &str) -> String {
    let mut slug = String::new();
    for letter in name.to_lowercase().chars() {
        if letter.is_alphanumeric() {
            slug.push(letter);
        } else if !slug.ends_with('-') {
            slug.push('-');
        }
    }
    let slug: String = slug.trim_matches('-').chars().take(40).collect();
    if slug.is_empty() { otherwise.to_owned() } else { slug }
}

/// Returns `word`, with a number appended if it is already taken.
fn make_unique(word: String, taken: &mut BTreeSet<String>) -> String {
    let numbered = (2..).map(|number| format!("{word} {number}"));
    let free = std::iter::once(word.clone()).chain(numbered).find(|word| !taken.contains(word));
    let free = free.unwrap_or(word);
    taken.insert(free.clone());
    free
}

/// A seat's position on the plan, in pixels.
struct SeatCircle {
    at: [f64; 2],
    radius: f64,
    pointer: String,
}

/// The seats of a zone so far. Each row label is stored once.
#[derive(Default)]
struct SeatNames {
    row_ids: BTreeMap<String, usize>,
    seats: BTreeSet<(usize, Box<str>)>,
}

/// Maps the drawing's sections and rows to the plan's zones and rows.
#[derive(Default)]
struct SourcePointerMap(Vec<(usize, Vec<usize>)>);

impl SourcePointerMap {
    /// Translates a JSON pointer into the drawing to a pointer into the plan.
    fn to_plan_pointer(&self, pointer: &str) -> String {
        let mut segments = pointer.split('/').skip(1);
        let mut index = |name: &str| {
            if segments.next()? != name {
                return None;
            }
            segments.next()?.parse::<usize>().ok()
        };
        let Some((zone, rows)) = index("sections").and_then(|section| self.0.get(section)) else {
            return if pointer.starts_with("/price_categories") { "/categories" } else { "/zones" }
                .to_owned();
        };
        let Some(row) = index("rows").and_then(|row| rows.get(row)) else { return format!("/zones/{zone}") };
        match index("seats") {
            Some(seat) => format!("/zones/{zone}/rows/{row}/seats/{seat}"),
            None => format!("/zones/{zone}/rows/{row}"),
        }
    }
}

#[derive(Default)]
struct PlanParser {
    categories: Categories,
    sections: Vec<SectionForm>,
    origins: SourcePointerMap,
    keys: BTreeSet<String>,
    names: BTreeSet<String>,
    seats: Vec<SeatCircle>,
    /// Hashes of the `seat_guid`s, which only serve to count duplicates for a note.
    guids: HashSet<u64>,
    /// Pointer of the first duplicate `seat_guid`, and the number of duplicates.
    guids_again: Option<(String, usize)>,
    /// Notes about zones that were renamed because of a duplicate name.
    renamed: Vec<FieldFault>,
    stage: Option<(&'static str, String, Vec<[f64; 2]>)>,
    left_out: Vec<FieldFault>,
    /// Number of rows that have seats.
    rows: usize,
    is_full: bool,
}

impl PlanParser {
    fn read_zone(&mut self, nth: usize, zone: &JsonNode<'_>, faults: &mut FieldFaults) {
        if self.sections.len() > SECTIONS_MAX {
            // The section limit is reported later, so skip the remaining zones.
            return;
        }
        let name = zone.get("name").and_then(|node| read_single_line(&node, NAME_CHARS_MAX, faults));
        let name = name.filter(|name| !name.is_empty()).unwrap_or_else(|| format!("Zone {}", nth + 1));
        let origin = read_offset(zone, faults);
        let mut section = SectionForm { rank: nth.try_into().unwrap_or(u32::MAX), ..SectionForm::default() };
        let mut rows = Vec::new();
        let mut named = SeatNames::default();
        let list = zone.require("rows", faults).map_or_else(Vec::new, |list| list.items(faults));
        for (nth, row) in list.iter().enumerate() {
            if let Some(form) = self.read_row(nth, row, origin, &mut named, faults) {
                section.rows.push(form);
                rows.push(nth);
            }
        }
        // Stages can have any label, so our exports mark the stage by its zone id.
        let id = zone.get("zone_id").and_then(|node| node.value.as_str().map(str::to_owned));
        let shape = id.and_then(|id| {
            STAGE_KEYWORDS.iter().map(|(_word, shape)| *shape).find(|shape| id == stage_zone_id(shape))
        });
        for area in zone.get("areas").map_or_else(Vec::new, |areas| areas.items(faults)) {
            self.read_area(&area, origin, shape, faults);
        }
        // A zone with only areas has nothing to sell and does not become a section.
        if section.rows.is_empty() {
            return;
        }
        section.key = make_unique(slugify(&name, "zone"), &mut self.keys);
        section.name = make_unique(name.clone(), &mut self.names);
        if section.name != name {
            let words = format!(
                "there is another zone {}: this one is renamed to {}, which will appear on its tickets",
                QuotedText(&name),
                QuotedText(&section.name)
            );
            self.renamed.push(FieldFault { pointer: format!("{}/name", zone.pointer), detail: words });
        }
        self.sections.push(section);
        self.origins.0.push((nth, rows));
    }

    fn read_row(
        &mut self,
        nth: usize,
        row: &JsonNode<'_>,
        origin: [f64; 2],
        named: &mut SeatNames,
        faults: &mut FieldFaults,
    ) -> Option<RowForm> {
        let label =
            row.require("row_number", faults).and_then(|node| read_single_line(&node, ROW_CHARS_MAX, faults));
        let label = label.filter(|label| !label.is_empty()).unwrap_or_else(|| (nth + 1).to_string());
        // Apply a custom template such as `Table %s` to the row label.
        let label = read_label_template(row, "row_label", &ROW_WORDS, faults)
            .map_or_else(|| label.clone(), |(_node, words)| words.replace("%s", &label));
        if let Some((node, words)) = read_label_template(row, "seat_label", &SEAT_WORDS, faults) {
            let detail = format!("the seat label {words:?} is ignored: seats are identified by number only");
            if self.left_out.len() < FAULTS_MAX && self.left_out.iter().all(|known| known.detail != detail) {
                self.left_out.push(FieldFault { pointer: node.pointer, detail });
            }
        }
        let origin = add_points(origin, read_offset(row, faults));
        let list = row.require("seats", faults)?;
        let items = list.items(faults);
        if items.len() > ROW_SEATS_MAX {
            faults.add(list.pointer, format!("must be at most {ROW_SEATS_MAX} seats"));
            return None;
        }
        if items.is_empty() {
            return None;
        }
        if label.chars().count() > ROW_CHARS_MAX {
            faults.add(&*row.pointer, format!("its label must have at most {ROW_CHARS_MAX} characters"));
            return None;
        }
        self.rows += 1;
        if self.rows > ROWS_MAX {
            if !std::mem::replace(&mut self.is_full, true) {
                faults.add(&*row.pointer, format!("a hall has at most {ROWS_MAX} rows"));
            }
            return None;
        }
        let next_id = named.row_ids.len();
        let row_id = *named.row_ids.entry(label.clone()).or_insert(next_id);
        let mut seats = Vec::with_capacity(items.len());
        let mut again: Vec<(String, String)> = Vec::new();
        for item in &items {
            if self.seats.len() >= SEATS_MAX {
                if !self.is_full {
                    faults.add(&*item.pointer, format!("a hall has at most {SEATS_MAX} seats"));
                }
                self.is_full = true;
                return None;
            }
            let Some(seat) = self.read_seat(item, origin, faults) else { continue };
            if !named.seats.insert((row_id, seat.number.as_str().into())) {
                again.push((format!("{}/seat_number", item.pointer), seat.number.clone()));
            }
            seats.push(seat);
        }
        if let [(pointer, number), others @ ..] = again.as_slice() {
            let more = if others.is_empty() {
                String::new()
            } else {
                format!(", and {} more such seats", others.len())
            };
            let words = format!(
                "there is another seat {number} in row {label} of this zone{more}: two tickets would \
                 show the same seat. Rename one of the rows, or move it to its own zone"
            );
            faults.add(&**pointer, words);
        }
        // Invalid seats count toward no limit, so they must not keep their space.
        seats.shrink_to_fit();
        (!seats.is_empty()).then_some(RowForm { label, rank: None, seats })
    }

    fn read_seat(
        &mut self,
        seat: &JsonNode<'_>,
        origin: [f64; 2],
        faults: &mut FieldFaults,
    ) -> Option<SeatForm> {
        let number = seat.require("seat_number", faults).and_then(|node| {
            let number = read_single_line(&node, SEAT_CHARS_MAX, faults)?;
            if number.is_empty() {
                faults.add(&*node.pointer, "must not be empty");
            }
            Some(number)
        });
        if let Some(node) = seat.require("seat_guid", faults)
            && let Some(guid) = read_single_line(&node, GUID_CHARS_MAX, faults)
            && !self.guids.insert(self.guids.hasher().hash_one(guid))
        {
            self.guids_again.get_or_insert((node.pointer, 0)).1 += 1;
        }
        let is_of_none = self.categories.are_named_by_seats && seat.get("category").is_none();
        let category = if is_of_none { None } else { seat.require("category", faults) };
        let category = category.and_then(|node| {
            let name = node.text(faults)?;
            let key = self.categories.key_for_name(&abbreviate(name.trim(), MESSAGE_BYTES_MAX));
            if key.is_none() {
                let known: Vec<_> = self.categories.keys.keys().map(String::as_str).collect();
                faults.add(
                    node.pointer,
                    format!(
                        "there is no category {}; the categories are: {}",
                        QuotedText(&name),
                        known.join(", ")
                    ),
                );
            }
            key
        });
        let category = if is_of_none { self.categories.key_for_name("") } else { category };
        let radius = seat.get("radius").and_then(|node| {
            let radius = node.number(faults)?;
            if radius <= 0.0 {
                faults.add(node.pointer, "must be more than 0 pixels");
            }
            Some(radius)
        });
        let at = seat
            .require("position", faults)
            .and_then(|node| read_position(&node, faults))
            .map(|at| add_points(origin, at));
        let number = number?;
        let category = category?;
        let at = at?;
        let radius = radius.unwrap_or(DEFAULT_SEAT_RADIUS);
        self.seats.push(SeatCircle { at, radius, pointer: seat.pointer.clone() });
        Some(SeatForm {
            number,
            x: at[0],
            y: at[1],
            price_category: Some(category),
            accessible: false,
            companion: false,
            restricted_view: false,
            apart: false,
        })
    }

    fn read_area(
        &mut self,
        area: &JsonNode<'_>,
        origin: [f64; 2],
        shape: Option<&'static str>,
        faults: &mut FieldFaults,
    ) {
        // Older plans store the text directly as a string.
        let text = area
            .get("text")
            .and_then(|text| if text.value.is_object() { text.get("text") } else { Some(text) });
        let text = text.and_then(|text| read_single_line(&text, NAME_CHARS_MAX, faults)).unwrap_or_default();
        let outline = read_outline(area, add_points(origin, read_offset(area, faults)), faults);
        let folded = fold(&text);
        let named =
            STAGE_KEYWORDS.iter().find(|(word, _shape)| !folded.is_empty() && folded.contains(&fold(word)));
        let named = named.map(|(_word, shape)| *shape);
        let shape = shape.or(named);
        match (shape, outline) {
            (Some(shape), Some(outline)) if self.stage.is_none() => self.stage = Some((shape, text, outline)),
            _ if self.left_out.len() > LEFT_OUT_MAX => {}
            _ if self.left_out.len() == LEFT_OUT_MAX => {
                let detail = "this and all further decorative areas were skipped".to_owned();
                self.left_out.push(FieldFault { pointer: area.pointer.clone(), detail });
            }
            _ => {
                let what = if text.is_empty() {
                    "an area".to_owned()
                } else {
                    format!("the area {}", QuotedText(&text))
                };
                let detail = format!("{what} is decorative and was skipped");
                self.left_out.push(FieldFault { pointer: area.pointer.clone(), detail });
            }
        }
    }

    /// Returns the notes about adjusted and missing information.
    fn take_notes(&mut self) -> Vec<FieldFault> {
        let mut notes = std::mem::take(&mut self.renamed);
        if self.categories.are_named_by_seats {
            let names: Vec<_> = self.categories.forms.iter().map(|form| form.name.as_str()).collect();
            let detail = format!("the plan has no categories, so these were created: {}", names.join(", "));
            notes.push(FieldFault { pointer: "/categories".to_owned(), detail });
        }
        if let Some((pointer, count)) = self.guids_again.take() {
            let detail = format!(
                "{} a duplicate seat_guid: this is harmless because it is not stored",
                counted(count, "seat has", "seats have")
            );
            notes.push(FieldFault { pointer, detail });
        }
        let detail = "pretix plans do not mark spaces for wheelchairs, companion seats or restricted views: mark them \
         in the hall editor";
        notes.push(FieldFault { pointer: String::new(), detail: detail.to_owned() });
        notes
    }

    /// Reports seats whose center lies inside another seat. A spatial grid keeps the check fast for stadiums.
    fn check_overlaps(&self, faults: &mut FieldFaults) {
        let cell = self.seats.iter().map(|seat| seat.radius).fold(1.0, f64::max).min(GRID_CELL_PIXELS_MAX);
        let cell_of = |[x, y]: [f64; 2]| ((x / cell).floor() as i64, (y / cell).floor() as i64);
        let mut grid: HashMap<(i64, i64), Vec<usize>> = HashMap::new();
        let mut reported = 0;
        for (index, seat) in self.seats.iter().enumerate() {
            let (column, row) = cell_of(seat.at);
            let near = (-1..=1).flat_map(|dx| (-1..=1).map(move |dy| (column + dx, row + dy)));
            let mut others =
                near.filter_map(|cell| grid.get(&cell)).flatten().map(|other| &self.seats[*other]);
            let over = others.find(|other| distance(other.at, seat.at) < other.radius.min(seat.radius));
            if let Some(other) = over
                && reported < FAULTS_MAX
            {
                reported += 1;
                faults.add(
                    format!("{}/position", seat.pointer),
                    format!("overlaps the seat at {}", other.pointer),
                );
            }
            grid.entry((column, row)).or_default().push(index);
        }
    }

    /// Builds the drawing, converting pixels to seat spacings.
    fn finish(mut self, size: Option<[f64; 2]>) -> Drawing {
        let gap = self.median_seat_spacing();
        let scale = if NORMAL_SPACING_RANGE.contains(&gap) { SEAT_SPACING_PIXELS } else { gap };
        let stage_points = self.stage.iter().flat_map(|(_shape, _label, outline)| outline.iter().copied());
        let mut points = self.seats.iter().map(|seat| seat.at).chain(stage_points);
        let size = size
            .filter(|size| points.all(|[x, y]| (0.0..=size[0]).contains(&x) && (0.0..=size[1]).contains(&y)));
        let scaled = |[x, y]: [f64; 2]| [x / scale, y / scale];
        for section in &mut self.sections {
            for row in &mut section.rows {
                let mut before: Option<[f64; 2]> = None;
                for seat in &mut row.seats {
                    let at = [seat.x, seat.y];
                    seat.apart = before.is_some_and(|before| distance(before, at) > AISLE_FACTOR * gap);
                    before = Some(at);
                    [seat.x, seat.y] = scaled(at);
                }
            }
        }
        let stage = self.stage.map(|(shape, label, outline)| StageForm {
            shape: shape.to_owned(),
            label,
            outline: outline.into_iter().map(scaled).collect(),
        });
        Drawing {
            size: size.map(scaled),
            stage,
            focal_point: None,
            price_categories: self.categories.forms,
            sections: self.sections,
            bowls: Vec::new(),
        }
    }

    /// Returns the median distance between adjacent seats in a row, in pixels.
    fn median_seat_spacing(&self) -> f64 {
        let rows = self.sections.iter().flat_map(|section| &section.rows);
        let pairs = rows.flat_map(|row| row.seats.windows(2));
        let mut gaps: Vec<f64> =
            pairs.map(|pair| distance([pair[0].x, pair[0].y], [pair[1].x, pair[1].y])).collect();
        let middle = gaps.len() / 2;
        if gaps.is_empty() {
            return SEAT_SPACING_PIXELS;
        }
        let (_below, gap, _above) = gaps.select_nth_unstable_by(middle, f64::total_cmp);
        gap.max(1.0)
    }
}

fn distance([x, y]: [f64; 2], [to_x, to_y]: [f64; 2]) -> f64 {
    (x - to_x).hypot(y - to_y)
}

/// Returns the outline of an area in plan pixels, or `None` if the area is only text.
fn read_outline(area: &JsonNode<'_>, origin: [f64; 2], faults: &mut FieldFaults) -> Option<Vec<[f64; 2]>> {
    let mut length = |node: &JsonNode<'_>, name: &str| {
        let node = node.require(name, faults)?;
        let length = node.number(faults)?;
        if !(0.0..=PIXELS_MAX).contains(&length) || length == 0.0 {
            faults.add(node.pointer, "must be more than 0 pixels");
            return None;
        }
        Some(length)
    };
    let points = if let Some(polygon) = area.get("polygon") {
        let points = polygon.require("points", faults)?.items(faults);
        points.iter().map(|point| read_position(point, faults)).collect::<Option<Vec<_>>>()?
    } else if let Some(circle) = area.get("circle") {
        let radius = length(&circle, "radius")?;
        ellipse_points([radius, radius])
    } else if let Some(of) = area.get("ellipse") {
        let radius = of.require("radius", faults)?;
        ellipse_points(read_position(&radius, faults)?.map(f64::abs))
    } else {
        // Older plans store width and height directly on the area.
        let of = area.get("rectangle").or_else(|| area.get("width").map(|_sides| area.clone()))?;
        let width = length(&of, "width");
        let height = length(&of, "height");
        let width = width?;
        let height = height?;
        vec![[0.0, 0.0], [width, 0.0], [width, height], [0.0, height]]
    };
    let turn = area.get("rotation").and_then(|node| node.number(faults)).unwrap_or_default().to_radians();
    let (sin, cos) = turn.sin_cos();
    let turned = points.into_iter().map(|[x, y]| add_points(origin, [x * cos - y * sin, x * sin + y * cos]));
    Some(turned.collect())
}

fn ellipse_points([across, down]: [f64; 2]) -> Vec<[f64; 2]> {
    let angle = |nth: u32| std::f64::consts::TAU * f64::from(nth) / f64::from(CIRCLE_POINTS);
    (0..CIRCLE_POINTS).map(|nth| [across * angle(nth).cos(), down * angle(nth).sin()]).collect()
}
