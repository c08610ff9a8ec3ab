//! Maps an event's details to and from schema.org properties. Movie-only properties are not exported for
//! other kinds of event.

use jiff::{SignedDuration, Span};
use marquee_state::catalog::EventKind;
use marquee_state::catalog::entity::EventDetails;
use marquee_state::catalog::validation::FieldFaults;
use serde_json::{Value, json};

use super::read::{parse_timestamp, read_name};
use super::write::schema_type;
use crate::json_node::JsonNode;

/// Returns the schema.org property that a field is read from.
pub(super) fn property_for_field(fact: &str) -> Option<&'static str> {
    Some(match fact {
        "title" => "name",
        "description" => "description",
        "host" => "organizer",
        "performers" => "performer",
        "genres" => "keywords",
        "language" => "inLanguage",
        "subtitle_languages" => "subtitleLanguage",
        "duration_min" => "duration",
        "age_rating" | "trailer" => "workPresented",
        _other => return None,
    })
}

/// Reads an event's details from schema.org properties. Fields whose property is missing keep their values
/// from `before`.
pub(super) fn read(
    node: &JsonNode<'_>,
    (kind, title): (EventKind, String),
    before: &EventDetails,
    faults: &mut FieldFaults,
) -> EventDetails {
    let movie = node.get("workPresented");
    let rating = movie.and_then(|movie| movie.get("contentRating")?.value.as_str().map(str::to_owned));
    let mut text = |name: &str, before: &String| {
        let said = node.get(name).map(|node| read_name(&node, faults).unwrap_or_default());
        // An exported text may itself contain an entity.
        said.filter(|said| said != before).map_or_else(|| before.clone(), |said| decode_html_entities(&said))
    };
    let description = text("description", &before.description);
    let host = text("organizer", &before.host);
    let language = text("inLanguage", &before.language);
    let mut names = |name: &str, before: &Vec<String>| {
        node.get(name).map_or_else(|| before.clone(), |node| read_names(&node, before, faults))
    };
    EventDetails {
        // Several of our kinds map to one schema.org type, so keep the existing kind if it matches. A plain
        // `Event` states no kind.
        kind: if schema_type(before.kind) == schema_type(kind) || kind == EventKind::Other {
            before.kind
        } else {
            kind
        },
        title,
        description,
        host,
        language,
        performers: names("performer", &before.performers),
        genres: names("keywords", &before.genres),
        subtitle_languages: names("subtitleLanguage", &before.subtitle_languages),
        duration_min: read_duration_minutes(node, faults).or(before.duration_min),
        age_rating: rating.unwrap_or_else(|| before.age_rating.clone()),
        reminder_hours: before.reminder_hours,
        waitlist_offers: before.waitlist_offers,
        trailer: super::screening::read_trailer_url(node).unwrap_or_else(|| before.trailer.clone()),
    }
}

/// Decodes HTML entities, which many pages leave in their JSON-LD.
pub(super) fn decode_html_entities(text: &str) -> String {
    let decoded = quick_xml::escape::unescape(text);
    decoded.map_or_else(|_not_html| text.trim().to_owned(), |decoded| decoded.trim().to_owned())
}

/// Writes an event's details as schema.org properties. Most go on `event`; the age rating goes on `work`, the
/// creative work being shown.
pub(super) fn write(facts: &EventDetails, event: &mut Value, work: &mut Value) {
    event["name"] = json!(facts.title);
    if !facts.description.is_empty() {
        event["description"] = json!(facts.description);
    }
    if !facts.host.is_empty() {
        event["organizer"] = json!({"@type": "Organization", "name": facts.host});
    }
    if !facts.performers.is_empty() {
        let people = facts.performers.iter().map(|name| json!({"@type": "PerformingGroup", "name": name}));
        event["performer"] = people.collect();
    }
    if !facts.genres.is_empty() {
        event["keywords"] = json!(facts.genres);
    }
    if !facts.language.is_empty() {
        event["inLanguage"] = json!(facts.language);
    }
    if let Some(minutes) = facts.duration_min {
        event["duration"] = json!(format!("PT{minutes}M"));
    }
    if facts.kind != EventKind::Movie {
        return;
    }
    if !facts.subtitle_languages.is_empty() {
        event["subtitleLanguage"] = json!(facts.subtitle_languages);
    }
    if !facts.age_rating.is_empty() {
        work["contentRating"] = json!(facts.age_rating);
    }
}

/// Reads names from a list or a comma-separated string.
fn read_names(node: &JsonNode<'_>, before: &[String], faults: &mut FieldFaults) -> Vec<String> {
    let nodes = node.one_or_many();
    let names: Vec<String> = nodes.iter().filter_map(|node| read_name(node, faults)).collect();
    if names == before {
        return names;
    }
    let diverged = match (node.value.as_str(), names.as_slice()) {
        (Some(_), [all]) => all.split(',').map(str::to_owned).collect(),
        _others => names,
    };
    diverged.iter().map(|name| decode_html_entities(name)).filter(|name| !name.is_empty()).collect()
}

/// Returns the duration in minutes, from `duration` or else from `startDate` and `endDate`.
fn read_duration_minutes(node: &JsonNode<'_>, faults: &mut FieldFaults) -> Option<u32> {
    if let Some(node) = node.get("duration") {
        let span = node.value.as_str().and_then(|text| text.parse::<Span>().ok());
        let minutes = span.and_then(|span| SignedDuration::try_from(span).ok()).map(|span| span.as_mins());
        let minutes = minutes.and_then(|minutes| u32::try_from(minutes).ok());
        if minutes.is_none() {
            faults.add(node.pointer, "must be a duration such as PT2H30M");
        }
        return minutes;
    }
    let at = |name: &str| node.get(name).and_then(|node| parse_timestamp(node.value.as_str()?));
    let minutes = at("endDate")?.duration_since(at("startDate")?).as_mins();
    u32::try_from(minutes).ok().filter(|minutes| (1..=100_000).contains(minutes))
}
