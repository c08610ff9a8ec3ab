//! Movie-only schema.org properties: the `trailer` of a `Movie` and the `videoFormat` of a `ScreeningEvent`.

use std::collections::BTreeSet;

use marquee_state::catalog::entity::{EventDetails, Format, Performance};
use marquee_state::catalog::validation::{self, FieldFaults};
use serde_json::{Value, json};

use crate::json_node::JsonNode;

/// Returns the first valid trailer URL. Invalid ones are ignored so that they never fail an import.
pub(super) fn read_trailer_url(screening: &JsonNode<'_>) -> Option<String> {
    let trailer = screening.get("workPresented")?.get("trailer")?.one_or_many().first()?.value;
    let named = [Some(trailer), trailer.get("url"), trailer.get("embedUrl"), trailer.get("contentUrl")];
    named.into_iter().filter_map(|value| value?.as_str()).find_map(|address| {
        let mut address = address.to_owned();
        let mut faults = FieldFaults::default();
        validation::validate_trailer(&mut address, &mut faults);
        (faults.finish().is_ok() && !address.is_empty()).then_some(address)
    })
}

/// Extracts the known formats from free text such as `IMAX 3D`. Returns `None` if `videoFormat` is missing.
pub(super) fn read_formats(screening: &JsonNode<'_>) -> Option<Vec<String>> {
    let named = screening.get("videoFormat")?.one_or_many();
    let texts = named.iter().filter_map(|node| node.value.as_str());
    let words = texts.flat_map(|text| text.split(|letter: char| !letter.is_alphanumeric()));
    let mut seen = BTreeSet::new();
    Some(
        words
            .map(str::to_lowercase)
            .filter(|word| word.parse::<Format>().is_ok() && seen.insert(word.clone()))
            .collect(),
    )
}

pub(super) fn write(
    facts: &EventDetails,
    performance: &Performance,
    screening: &mut Value,
    movie: &mut Value,
) {
    if !facts.trailer.is_empty() {
        movie["trailer"] = json!({"@type": "VideoObject", "name": facts.title, "url": facts.trailer});
    }
    if !performance.formats.is_empty() {
        screening["videoFormat"] =
            performance.formats.iter().map(|format| format.word().to_uppercase()).collect();
    }
}
