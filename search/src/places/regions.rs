//! The regions that the tables have by their codes: the states of the United States and of Australia, and Canada's provinces.

use super::{Country, Locality, state_name};
use crate::fold::fold;

/// Country, code and name, the last two folded.
const NAMES: [(&str, &str, &str); 21] = [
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

/// Whether what was said, folded, is a region of Canada or Australia, each by its code or its name.
pub(super) fn is_same(said: &str, region: &str, country: Country) -> bool {
    name(said, country).is_some_and(|said| name(&fold(region), country) == Some(said))
}

/// Whether what was said, folded, may be where a place is. A region whose name is known is not ruled out by what may be short for
/// it (`Tex.`, `N.H.`), has it within, or is a county. Other regions have too many names: any may be meant, unless the place is a
/// village.
pub(super) fn may_hold(said: &str, place: &Locality) -> bool {
    let state = state_name(&place.region).filter(|_name| place.country == Country::US).map(fold);
    let code = fold(&place.region);
    let Some(name) = state.as_deref().or_else(|| name(&code, place.country)) else {
        return place.is_counted() || place.is_in(said);
    };
    let mut letters = name.chars();
    let is_short = said.chars().next() == name.chars().next()
        && said.chars().all(|letter| letter == ' ' || letters.any(|other| other == letter));
    is_short
        || said.contains(name)
        || said.split(' ').any(|word| word == code || matches!(word, "county" | "parish"))
        || place.is_in(said)
}

fn name(folded: &str, country: Country) -> Option<&'static str> {
    let found =
        NAMES.iter().find(|(of, code, name)| *of == country.code() && [*code, *name].contains(&folded));
    found.map(|(_of, _code, name)| *name)
}
