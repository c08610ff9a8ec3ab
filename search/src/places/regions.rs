//! Regions that the tables store as codes: US and Australian states, and Canadian provinces.

use super::{Country, Locality, state_name};
use crate::fold::fold;

/// Country, folded region code and folded region name.
const REGION_NAMES: [(&str, &str, &str); 21] = [
    ("CA", "ab", "alberta"),
    ("CA", "bc", "british columbia"),
    ("CA", "mb", "manitoba"),
    ("CA", "nb", "new brunswick"),
    ("CA", "nl", "newfoundland and labrador"),
    ("CA", "ns", "nova scotia"),
    ("CA", "nt", "northwest territories"),
    ("CA", "nu", "nunavut"),
    ("CA", "on", "ontario"),
    ("CA", "pe", "prince edward island"),
    ("CA", "qc", "quebec"),
    ("CA", "sk", "saskatchewan"),
    ("CA", "yt", "yukon"),
    ("AU", "act", "australian capital territory"),
    ("AU", "nsw", "new south wales"),
    ("AU", "nt", "northern territory"),
    ("AU", "qld", "queensland"),
    ("AU", "sa", "south australia"),
    ("AU", "tas", "tasmania"),
    ("AU", "vic", "victoria"),
    ("AU", "wa", "western australia"),
];

/// Returns whether the folded text `said` and `region` are the same Canadian or Australian region. Each may
/// be a code or a name.
pub(super) fn is_same_region(said: &str, region: &str, country: Country) -> bool {
    canonical_name(said, country).is_some_and(|said| canonical_name(&fold(region), country) == Some(said))
}

/// Returns whether the folded text `said` could be the place's region. If the region's name is known, this
/// accepts abbreviations (`Tex.`, `N.H.`), text that contains the name, and counties. Other regions have too
/// many names to check, so any text is accepted unless the place is a village.
pub(super) fn could_be_region_of(said: &str, place: &Locality) -> bool {
    let state = state_name(&place.region).filter(|_name| place.country == Country::US).map(fold);
    let code = fold(&place.region);
    let Some(name) = state.as_deref().or_else(|| canonical_name(&code, place.country)) else {
        return place.has_known_population() || place.is_in_region_or_country(said);
    };
    let mut letters = name.chars();
    let is_short = said.chars().next() == name.chars().next()
        && said.chars().all(|letter| letter == ' ' || letters.any(|other| other == letter));
    is_short
        || said.contains(name)
        || said.split(' ').any(|word| word == code || matches!(word, "county" | "parish"))
        || place.is_in_region_or_country(said)
}

fn canonical_name(folded: &str, country: Country) -> Option<&'static str> {
    let found = REGION_NAMES
        .iter()
        .find(|(of, code, name)| *of == country.code() && [*code, *name].contains(&folded));
    found.map(|(_of, _code, name)| *name)
}
