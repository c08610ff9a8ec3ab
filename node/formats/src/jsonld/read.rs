//! Imports JSON-LD.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use jiff::Timestamp;
use jiff::civil::{DateTime, Time};
use jiff::tz::TimeZone;
use marquee_ledger::PerformanceId;
use marquee_search::fold::fold;
use marquee_state::catalog::EventKind;
use marquee_state::catalog::entity::{Aid, EventDetails, PriceCategory};
use marquee_state::catalog::validation::{self, FieldFault, FieldFaults};
use marquee_state::quoted::QuotedText;

use super::super::csv_table::parse_prices;
use super::super::json_node::JsonNode;
use super::html::{extract_json_ld, is_html_page};
use super::write::accessibility_feature;
use super::{event_details, schedule};
use crate::amount::parse_minor_units;
use crate::datetime;
use crate::forms::TermsForm;
use crate::forms::amount::normalize_currency_code;
use crate::forms::terms::PriceForm;
use crate::import::builder::{
    FilePosition, ImportBuilder, ImportContext, ParsedPerformance, format_local_time,
};
use crate::import::images::extract_image_url;
use crate::import::patch::{PriceScope, TermsPatch};
use crate::import::{CheckedImport, Diagnostic, pointer_line_column};
use crate::json_document::{JsonDocument, JsonLimits};
use crate::sale_status::SkipReason;

/// Maximum length of an event key, in characters.
const KEY_CHARS_MAX: usize = 200;

/// Import parameters that supplement the file.
#[derive(Debug, Clone, Default)]
pub struct JsonLdParams {
    /// Key or id of the hall to use for all performances.
    pub hall: Option<String>,
    /// Default currency for prices that specify none.
    pub currency: Option<String>,
    /// Sale terms for performances without offers.
    pub terms: Option<TermsForm>,
}

/// Parses events and their performances.
///
/// # Errors
/// Returns all errors, each with its line and JSON pointer.
pub fn read(
    text: &str,
    file: &str,
    given: &JsonLdParams,
    reader: ImportContext<'_>,
) -> Result<CheckedImport, Vec<Diagnostic>> {
    read_into(text, given, ImportBuilder::new(reader, file))
}

pub(crate) fn read_into(
    text: &str,
    given: &JsonLdParams,
    mut intake: ImportBuilder<'_>,
) -> Result<CheckedImport, Vec<Diagnostic>> {
    let limits = JsonLimits::for_text(text, intake.is_upload());
    let data = is_html_page(text).then(|| extract_json_ld(text));
    let Some(text) = data.as_ref().map_or(Some(text), Option::as_deref) else {
        let words = "this page has no structured event data (a script of type application/ld+json)";
        intake.add_error(&FilePosition { line: 1, column: 1, field: String::new() }, words);
        return intake.finish();
    };
    let document = match JsonDocument::parse(text, limits) {
        Ok(document) => document,
        Err(error) => {
            let spot = FilePosition { line: error.line(), column: error.column(), field: String::new() };
            let detail =
                if error.is_data() { format!("{error}: split it") } else { format!("invalid JSON: {error}") };
            intake.add_error(&spot, detail);
            return intake.finish();
        }
    };
    let root = JsonNode::root(&document);
    let nodes: Vec<_> = root.one_or_many().into_iter().flat_map(top_level_objects).collect();
    let events: Vec<_> = nodes.iter().filter_map(|node| Some((node, event_kind(node)?))).collect();
    for node in nodes.iter().filter(|node| event_kind(node).is_none()) {
        note_unknown_type(text, node, &mut intake);
    }
    let keys = event_keys(&events);
    let mut faults = FieldFaults::default();
    if events.is_empty() {
        faults.add(
            "",
            "no schema.org event found: expected an object with \"@type\": \"Event\" or one of its subtypes",
        );
    }
    for ((node, kind), key) in events.into_iter().zip(keys) {
        read_event(text, node, (kind, key), given, &mut intake, &mut faults);
        if intake.should_stop() {
            break;
        }
    }
    if let Err(list) = faults.finish() {
        list.into_iter().for_each(|fault| report_error(text, &fault, &mut intake));
    }
    intake.finish()
}

/// Returns the top-level objects that have a type, flattening `@graph` and item lists.
fn top_level_objects(node: JsonNode<'_>) -> impl Iterator<Item = JsonNode<'_>> {
    let nodes = node.get("@graph").unwrap_or(node).one_or_many().into_iter();
    nodes.flat_map(|node| flatten_item_list(&node)).filter(|node| node.value.get("@type").is_some())
}

/// Returns the items of an `ItemList`, or else the node itself.
fn flatten_item_list<'v>(node: &JsonNode<'v>) -> Vec<JsonNode<'v>> {
    let Some(list) = node.get("itemListElement") else { return vec![node.clone()] };
    list.one_or_many().into_iter().map(|element| element.get("item").unwrap_or(element)).collect()
}

/// Adds a note if the node is skipped because it has an unknown event type.
fn note_unknown_type(text: &str, node: &JsonNode<'_>, intake: &mut ImportBuilder<'_>) {
    let types = node.get("@type").map_or_else(Vec::new, |types| types.one_or_many());
    let mut types = types.iter().filter_map(|node| node.value.as_str());
    if let Some(name) = types.rfind(|name| name.ends_with("Event")) {
        add_note(text, node, format!("{name} is not a known event type and was skipped"), intake);
    }
}

fn add_note(text: &str, node: &JsonNode<'_>, words: String, intake: &mut ImportBuilder<'_>) {
    // Locating a pointer scans the whole text, so skip it once the note limit is reached.
    let (line, column) =
        if intake.has_room_for_notes() { pointer_line_column(text, &node.pointer) } else { (1, 1) };
    intake.add_note(&FilePosition { line, column, field: node.pointer.clone() }, words);
}

/// Returns the key of each event: its identifier, or else its name. If events with different names share an
/// identifier, such as the URL of a season's listing, the key combines both.
fn event_keys(events: &[(&JsonNode<'_>, EventKind)]) -> Vec<String> {
    let name = |node: &JsonNode<'_>| {
        node.get("name").and_then(|name| name.value.as_str()).map(event_details::decode_html_entities)
    };
    let named = |node: &JsonNode<'_>| {
        let names = ["identifier", "@id", "url"].into_iter();
        let said = names.filter_map(|name| node.get(name)?.value.as_str().map(|text| text.trim().to_owned()));
        let mut said = said.filter(|said| (1..=KEY_CHARS_MAX).contains(&said.chars().count()));
        said.next()
    };
    let mut titles: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for (node, _kind) in events {
        if let (Some(key), Some(name)) = (named(node), name(node)) {
            titles.entry(key).or_default().insert(SkipReason::strip_from_title(&name));
        }
    }
    let key = |node: &JsonNode<'_>| {
        let name = name(node).unwrap_or_default();
        let whole = match named(node) {
            Some(key) if titles.get(&key).is_some_and(|titles| titles.len() > 1) => format!("{name} {key}"),
            Some(key) => key,
            None => name,
        };
        whole.chars().take(KEY_CHARS_MAX).collect::<String>().trim_end().to_owned()
    };
    events.iter().map(|(node, _kind)| key(node)).collect()
}

fn report_error(text: &str, fault: &FieldFault, intake: &mut ImportBuilder<'_>) {
    // Locating a pointer scans the whole text, so skip it once the error limit is reached.
    if intake.is_at_error_limit() {
        return;
    }
    let (line, column) = pointer_line_column(text, &fault.pointer);
    intake.add_error(&FilePosition { line, column, field: fault.pointer.clone() }, &*fault.detail);
}

/// Returns the event kind for the node's `@type`, or `None` if it is not an event.
fn event_kind(node: &JsonNode<'_>) -> Option<EventKind> {
    let types = node.get("@type")?.one_or_many();
    let kinds = types.iter().filter_map(|node| node.value.as_str()).filter_map(|name| {
        let name = name.trim_start_matches("https://").trim_start_matches("http://");
        Some(match name.trim_start_matches("schema.org/").trim_start_matches("schema:") {
            "ScreeningEvent" => EventKind::Movie,
            "MusicEvent" => EventKind::Concert,
            "TheaterEvent" => EventKind::Theatre,
            "DanceEvent" => EventKind::Dance,
            "SportsEvent" => EventKind::Sport,
            "ComedyEvent" => EventKind::Comedy,
            "ChildrensEvent" => EventKind::Family,
            "Festival" => EventKind::Festival,
            "EducationEvent" | "LiteraryEvent" => EventKind::Talk,
            "Event" | "BusinessEvent" | "CourseInstance" | "ExhibitionEvent" | "FoodEvent" | "Hackathon"
            | "PublicationEvent" | "SaleEvent" | "SocialEvent" | "VisualArtsEvent" => EventKind::Other,
            _ => return None,
        })
    });
    // Prefer the most specific type.
    kinds.min_by_key(|kind| *kind == EventKind::Other)
}

fn read_event(
    text: &str,
    node: &JsonNode<'_>,
    (kind, key): (EventKind, String),
    given: &JsonLdParams,
    intake: &mut ImportBuilder<'_>,
    faults: &mut FieldFaults,
) {
    let Some(name) = node.require("name", faults).and_then(|node| node.text(faults)) else { return };
    let known = intake.resolve_event(&key).ok();
    let is_stored = known.is_some_and(|known| intake.event_facts(known).title == name);
    let name = if is_stored { name } else { event_details::decode_html_entities(&name) };
    if let Some(why) = find_status_marker(&name, known.map(|known| intake.event_facts(known))) {
        // A name with a status marker must not create an event or become an event's title.
        let title = SkipReason::strip_from_title(&name);
        let event = known.or_else(|| intake.resolve_event_by_title(&title).ok());
        let on_sale = event.and_then(|event| find_existing_performance(node, event, given, intake));
        return add_note(text, node, why.skip_message(&title, on_sale), intake);
    }
    let before = known.map_or_else(EventDetails::default, |known| intake.event_facts(known).clone());
    let mut facts = event_details::read(node, (kind, name.clone()), &before, faults);
    let mut wrong = FieldFaults::default();
    validation::validate_event(&mut facts, &mut wrong);
    if let Err(list) = wrong.finish() {
        list.into_iter().for_each(|fault| faults.add(pointer_for_field(node, &fault.pointer), fault.detail));
        return;
    }
    let event = match known {
        Some(known) => {
            intake.set_event_facts(known, facts);
            known
        }
        None => intake.add_event(&key, facts),
    };
    let image = node
        .value
        .get("image")
        .and_then(extract_image_url)
        .or_else(|| extract_image_url(node.value.get("workPresented")?.get("image")?));
    intake.add_image_url(event, &event_details::decode_html_entities(image.unwrap_or_default()));
    for part in node.get("subEvent").map_or_else(Vec::new, |parts| parts.one_or_many()) {
        let part_name = part.get("name").and_then(|name| name.value.as_str().map(str::to_owned));
        let part_name = part_name.unwrap_or_default();
        let words = format!("{} is a part of {} and was skipped", QuotedText(&part_name), QuotedText(&name));
        add_note(text, &part, words, intake);
    }
    let schedules = node.get("eventSchedule").and_then(|property| match schedule::parse(&property, node) {
        Ok(schedules) => Some(schedules),
        Err(why) => {
            add_note(text, &property, format!("the eventSchedule was skipped because {why}"), intake);
            None
        }
    });
    let Some(starts) = node.get(if schedules.is_some() { "eventSchedule" } else { "startDate" }) else {
        return;
    };
    let status = node.get("eventStatus").map(|status| status.get("@id").unwrap_or(status));
    if let Some(why) = status.and_then(|status| SkipReason::from_status(status.value.as_str()?)) {
        let words = why.skip_message(&name, find_existing_performance(node, event, given, intake));
        return add_note(text, &starts, words, intake);
    }
    let Some(hall) = resolve_hall(node, given, intake, faults) else { return };
    let Some(mut terms) = read_terms(text, node, hall, given, intake, faults) else { return };
    terms.set_formats(super::screening::read_formats(node));
    terms.set_accessibility(read_accessibility(node));
    let terms = Arc::new(terms);
    if is_sold_out(node) && find_existing_performance(node, event, given, intake).is_none() {
        add_note(
            text,
            &starts,
            format!("{} is sold out in the file, but all its seats will be on sale here", QuotedText(&name)),
            intake,
        );
    }
    let zone = intake.time_zone(hall).clone();
    let on_sale_from = node.get("offers").and_then(|offers| read_sale_start(&offers, &zone, intake.now_ms()));
    let (id, dates) = if let Some(schedules) = schedules {
        let expanded = schedule::expand(&schedules, &zone, intake.now_ms());
        let Some((dates, notes)) = faults.ok_or_record(&starts.pointer, expanded) else { return };
        notes.into_iter().for_each(|words| add_note(text, &starts, words, intake));
        (None, dates)
    } else {
        let Some(starts_at) = starts.text(faults) else { return };
        let id = exported_id(node);
        let starts_at = all_day_date(node).filter(|_day| id.is_none()).unwrap_or(starts_at);
        let id = id.or_else(|| find_rescheduled_performance(node, (event, hall), &starts_at, intake));
        (id, BTreeSet::from([starts_at]))
    };
    for starts_at in dates {
        if intake.should_stop() {
            break;
        }
        let wanted = ParsedPerformance {
            id,
            event,
            hall,
            doors_minutes: read_doors_minutes(node, &starts_at, &zone),
            starts_at,
            on_sale_from: on_sale_from.clone(),
            ..ParsedPerformance::default()
        };
        if let Err(list) = intake.add_patch(wanted, Arc::clone(&terms)) {
            list.into_iter()
                .for_each(|fault| faults.add(pointer_for_field(node, &fault.pointer), fault.detail));
            break;
        }
    }
}

/// Returns the status marker in an entry's name, such as "CANCELLED". The word is not a marker if the
/// existing event (`known`) has it in its title, or if it is the whole name of a new event.
pub(super) fn find_status_marker(name: &str, known: Option<&EventDetails>) -> Option<SkipReason> {
    SkipReason::find_in_title(name).filter(|why| match known {
        Some(known) => SkipReason::find_in_title(&known.title) != Some(*why),
        None => !SkipReason::strip_from_title(name).is_empty(),
    })
}

/// Returns the first date of an entry that runs from 00:00 to 23:59, which is how calendar plugins export
/// all-day entries.
pub(super) fn all_day_date(node: &JsonNode<'_>) -> Option<String> {
    let written = |name: &str| {
        let text = datetime::normalize_date_time(node.get(name)?.value.as_str()?, None);
        text.trim_end_matches('Z').parse::<DateTime>().ok()
    };
    let start = written("startDate")?;
    let end = written("endDate")?;
    (start.time() == Time::midnight() && (end.hour(), end.minute()) == (23, 59))
        .then(|| start.date().to_string())
}

/// Finds the existing performance for an entry, by id or by hall and start.
fn find_existing_performance(
    node: &JsonNode<'_>,
    event: usize,
    given: &JsonLdParams,
    intake: &mut ImportBuilder<'_>,
) -> Option<PerformanceId> {
    let by_id = node
        .get("@id")
        .and_then(|id| intake.find_scheduled_performance(id.value.as_str()?.rsplit('/').next()?));
    by_id.or_else(|| {
        let hall = resolve_hall(node, given, intake, &mut FieldFaults::default())?;
        intake.performance_at(event, hall, node.get("startDate")?.value.as_str()?)
    })
}

/// In our own exports, `@id` ends with the performance id.
fn exported_id(node: &JsonNode<'_>) -> Option<PerformanceId> {
    node.get("@id")?.value.as_str()?.rsplit('/').next()?.parse().ok()
}

fn is_sold_out(node: &JsonNode<'_>) -> bool {
    let offers = node.get("offers").map_or_else(Vec::new, |offers| offers.one_or_many());
    let says = |offer: &JsonNode<'_>| SkipReason::from_status(offer.get("availability")?.value.as_str()?);
    !offers.is_empty() && offers.iter().all(|offer| says(offer) == Some(SkipReason::SoldOut))
}

/// Finds the performance at the entry's `previousStartDate`, unless one already exists at the new start.
fn find_rescheduled_performance(
    node: &JsonNode<'_>,
    (event, hall): (usize, usize),
    starts_at: &str,
    intake: &ImportBuilder<'_>,
) -> Option<PerformanceId> {
    let before = node.get("previousStartDate")?.one_or_many();
    let mut before = before.iter().filter_map(|node| node.value.as_str());
    if intake.performance_at(event, hall, starts_at).is_some() {
        return None;
    }
    before.find_map(|before| intake.performance_at(event, hall, before))
}

/// Reads the work's `accessibilityFeature` list, if present. Unknown features are ignored.
fn read_accessibility(node: &JsonNode<'_>) -> Option<Vec<String>> {
    let work = node.get("workPerformed").or_else(|| node.get("workPresented"))?;
    let named = work.get("accessibilityFeature")?.one_or_many();
    let known = |named: &JsonNode<'_>| {
        Aid::ALL.iter().find(|aid| named.value.as_str() == Some(accessibility_feature(**aid)))
    };
    Some(named.iter().filter_map(known).map(|aid| aid.word().to_owned()).collect())
}

/// Returns the node's `name`, or the node itself if it is a string.
pub(super) fn read_name(node: &JsonNode<'_>, faults: &mut FieldFaults) -> Option<String> {
    match node.get("name") {
        Some(name) => name.text(faults),
        None => node.one_or_many().first()?.text(faults),
    }
}

/// Maps a catalog field to the JSON pointer of its source property.
fn pointer_for_field(node: &JsonNode<'_>, field: &str) -> String {
    let name = match field.split('/').nth(1).unwrap_or_default() {
        "" => return node.pointer.clone(),
        "key" => "name",
        "starts_at" | "doors_at" => "startDate",
        "id" => "@id",
        fact_or_terms => event_details::property_for_field(fact_or_terms).unwrap_or("offers"),
    };
    // A missing property is reported on the enclosing object.
    if node.get(name).is_some() { format!("{}/{name}", node.pointer) } else { node.pointer.clone() }
}

/// Parses a timestamp. A local time is treated as UTC, which is sufficient for computing durations.
pub(super) fn parse_timestamp(text: &str) -> Option<Timestamp> {
    let text = datetime::normalize_date_time(text, None);
    let local = || text.parse::<DateTime>().ok()?.in_tz("UTC").ok().map(|zoned| zoned.timestamp());
    text.parse().ok().or_else(local)
}

/// Returns the earliest `validFrom` of the offers if it is in the future. An unparsable value is returned
/// too, so that validation rejects it instead of starting the sale immediately.
fn read_sale_start(offers: &JsonNode<'_>, zone: &TimeZone, now_ms: u64) -> Option<String> {
    let each = offers.one_or_many().into_iter();
    let from = each
        .filter_map(|offer| offer.get("validFrom")?.value.as_str())
        .filter(|text| !text.trim().is_empty());
    // Some calendar plugins write the Unix epoch to mean "always on sale". A time zone can shift it to before
    // 1970, which validation rejects, so treat it as zero.
    let read = |text: &str| {
        datetime::parse_instant_ms(text, zone)
            .ok()
            .or_else(|| parse_timestamp(text).filter(|at| at.as_second() < 86_400).map(|_early| 0))
    };
    let (at_ms, text) = from.map(|text| (read(text), text)).min()?;
    at_ms.is_none_or(|at_ms| at_ms > now_ms).then(|| text.to_owned())
}

/// Returns the minutes from `doorTime` to the start. `doorTime` may omit the date.
fn read_doors_minutes(node: &JsonNode<'_>, starts_at: &str, zone: &TimeZone) -> Option<u32> {
    let text = node.get("doorTime")?.value.as_str()?;
    let starts_ms = datetime::parse_instant_ms(starts_at, zone).ok()?;
    let (day, _has_time) = datetime::leading_date(&format_local_time(starts_ms, zone))?;
    let doors_ms = datetime::parse_start_time_ms(text, zone)
        .or_else(|_no_day| datetime::parse_start_time_ms(&format!("{day} {text}"), zone));
    u32::try_from(starts_ms.checked_sub(doors_ms.ok()?)? / 60_000).ok()
}

fn resolve_hall(
    node: &JsonNode<'_>,
    given: &JsonLdParams,
    intake: &mut ImportBuilder<'_>,
    faults: &mut FieldFaults,
) -> Option<usize> {
    if given.hall.is_some()
        && let Some(hall) = exported_id(node).and_then(|id| intake.resolve_hall_of(id))
    {
        // The caller's hall does not apply to an exported performance.
        return Some(hall);
    }
    if let Some(word) = &given.hall {
        return faults.ok_or_record(&node.pointer, intake.resolve_hall(word));
    }
    let location = node.require("location", faults)?;
    let location = location.one_or_many().into_iter().next()?;
    if let Some(word) = location.get("identifier").and_then(|node| node.value.as_str())
        && let Ok(hall) = intake.resolve_hall(word)
    {
        return Some(hall);
    }
    let name = read_name(&location, faults)?;
    faults.ok_or_record(&location.pointer, intake.resolve_hall_by_venue(&name))
}

/// Returns the sale terms from the offers. Falls back to the caller's terms if the offers are missing or
/// unusable.
fn read_terms(
    text: &str,
    node: &JsonNode<'_>,
    hall: usize,
    given: &JsonLdParams,
    intake: &mut ImportBuilder<'_>,
    faults: &mut FieldFaults,
) -> Option<TermsPatch> {
    let Some(offers) = node.get("offers").filter(|offers| !offers.one_or_many().is_empty()) else {
        return Some(TermsPatch::from_params(given.terms.as_ref()));
    };
    let mut wrong = FieldFaults::default();
    let said = offers_to_terms(&offers, &intake.seat_map(hall).categories, given, &mut wrong);
    let Err(list) = wrong.finish() else {
        return said.map(|form| TermsPatch::from_form(&form, PriceScope::Listed));
    };
    if let Some(given) = &given.terms {
        let why = list.first().map_or("", |fault| fault.detail.as_str());
        add_note(
            text,
            &offers,
            format!("the offers were ignored and the specified prices are used instead: {why}"),
            intake,
        );
        return Some(TermsPatch::from_params(Some(given)));
    }
    for FieldFault { pointer, detail } in list {
        faults.add(pointer, detail);
    }
    None
}

/// Converts offers to sale terms.
fn offers_to_terms(
    offers: &JsonNode<'_>,
    categories: &[PriceCategory],
    given: &JsonLdParams,
    faults: &mut FieldFaults,
) -> Option<TermsForm> {
    let each: Vec<JsonNode<'_>> = offers
        .one_or_many()
        .into_iter()
        .flat_map(|offer| offer.get("offers").map_or_else(|| vec![offer.clone()], |of| of.one_or_many()))
        .take(validation::PRICES_MAX + 1)
        .collect();
    if each.len() > validation::PRICES_MAX {
        faults.add(&*offers.pointer, format!("must be at most {}", validation::PRICES_MAX));
        return None;
    }
    let mut terms = given.terms.clone().unwrap_or_default();
    terms.prices.clear();
    let mut currencies: BTreeSet<String> = BTreeSet::new();
    for offer in &each {
        let said = offer.get("priceCurrency").or_else(|| offers.get("priceCurrency"));
        let currency = match &said {
            Some(currency) => currency.text(faults),
            None => {
                given.currency.clone().or_else(|| given.terms.as_ref().map(|terms| terms.currency.clone()))
            }
        };
        let Some(currency) = currency else {
            if said.is_none() {
                faults.add(&*offer.pointer, "must have \"priceCurrency\" unless you specify a currency");
            }
            continue;
        };
        terms.currency = normalize_currency_code(&currency);
        currencies.insert(terms.currency.clone());
        if currencies.len() > 1 {
            faults.add(
                said.map_or_else(|| offer.pointer.clone(), |said| said.pointer),
                "must match the currency of the other offers: a performance has a single currency",
            );
            return None;
        }
        let Some((at, amount)) = read_price(offer, categories.len() == 1, faults) else { continue };
        let Some(amount) = faults.ok_or_record(&at, parse_minor_units(&amount, &terms.currency)) else {
            continue;
        };
        match read_offer_category(offer, categories) {
            None if each.len() == 1 => {
                terms.prices.extend(categories.iter().map(|category| PriceForm {
                    category: category.key.clone(),
                    concession: None,
                    amount,
                }));
            }
            None => {
                let keys: Vec<_> = categories.iter().map(|category| category.key.as_str()).collect();
                let words = "must have the key of a price category as its \"category\"";
                faults
                    .add(&*offer.pointer, format!("{words} ({}) unless you specify prices", keys.join(", ")));
            }
            Some((category, concession)) => {
                terms.prices.push(PriceForm { category, concession, amount });
            }
        }
    }
    Some(terms)
}

/// Returns an offer's price category key and concession. Display names are accepted for keys. The category
/// `primary`, which other systems use, is not a price category and is ignored.
fn read_offer_category(
    offer: &JsonNode<'_>,
    categories: &[PriceCategory],
) -> Option<(String, Option<String>)> {
    let text = |name: &str| offer.get(name).and_then(|node| node.value.as_str().map(str::to_owned));
    let named = |word: &str| {
        let found = categories.iter().find(|known| known.key == word);
        let found = found.or_else(|| categories.iter().find(|known| fold(&known.name) == fold(word)));
        found.map(|found| found.key.clone())
    };
    let Some(word) = text("category").filter(|word| word != "primary") else {
        return text("name").and_then(|name| named(&name)).map(|key| (key, None));
    };
    if let Some(key) = named(&word) {
        return Some((key, None));
    }
    Some(match word.rsplit_once('/') {
        Some((key, concession)) => (key.to_owned(), Some(concession.to_owned())),
        None => (word, None),
    })
}

/// Returns the JSON pointer and text of an offer's price. `lowPrice` alone is accepted if the hall has only
/// one category (`is_only`).
fn read_price(offer: &JsonNode<'_>, is_only: bool, faults: &mut FieldFaults) -> Option<(String, String)> {
    if let Some(node) = offer.get("price") {
        return Some((node.pointer.clone(), node.text(faults)?));
    }
    let low = offer.get("lowPrice");
    let high = offer.get("highPrice");
    match (low, high) {
        (Some(low), None) if is_only => Some((low.pointer.clone(), low.text(faults)?)),
        (Some(low), Some(high)) if low.value == high.value => Some((low.pointer.clone(), low.text(faults)?)),
        (Some(low), _higher) => {
            faults.add(
                low.pointer,
                "a price range cannot be mapped to price categories: add an offer for each price",
            );
            None
        }
        (None, _) => {
            faults.add(&*offer.pointer, "must have \"price\"");
            None
        }
    }
}

/// Parses sale terms supplied with a file: a currency, and prices in the syntax of the CSV column.
///
/// # Errors
/// Returns a message if the prices are invalid.
pub fn parse_terms(currency: &str, text: &str) -> Result<TermsForm, String> {
    let currency = normalize_currency_code(currency);
    let (concessions, prices) = parse_prices(text, &currency)?;
    Ok(TermsForm { currency, concessions, prices, ..TermsForm::default() })
}
