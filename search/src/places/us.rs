//! US ZIP codes and the city names that the US Postal Service uses.
//!
//! The table is embedded in the binary (see `build.rs`) and has about 43,000 ZIP codes and 40,000 city names.
//! It is parsed on first use, within milliseconds.

use std::fmt;
use std::str::FromStr;
use std::sync::LazyLock;

use super::{Country, Locality, Point};

/// Number of similar codes suggested for an unknown ZIP code.
const SUGGESTED_ZIPS: usize = 4;

/// A five-digit US ZIP code.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Zip(u32);

/// Error for text that is not a ZIP code.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("not a zip code: write five digits, such as 94612")]
pub struct NotAZip;

impl FromStr for Zip {
    type Err = NotAZip;

    /// Parses `94612` or `94612-1234`. The last four digits are discarded.
    fn from_str(text: &str) -> Result<Self, NotAZip> {
        let text = text.trim();
        let (zip, plus_four) = text.split_once('-').unwrap_or((text, "0000"));
        let is_digits = |part: &str, count| part.len() == count && part.bytes().all(|b| b.is_ascii_digit());
        if is_digits(zip, 5) && is_digits(plus_four, 4) {
            zip.parse().map(Self).map_err(|_digits| NotAZip)
        } else {
            Err(NotAZip)
        }
    }
}

impl fmt::Display for Zip {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:05}", self.0)
    }
}

impl fmt::Debug for Zip {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Error for a ZIP code that does not exist.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("there is no zip code {zip}; similar codes are {}", .near.iter().map(Zip::to_string).collect::<Vec<_>>().join(", "))]
pub struct UnknownZip {
    /// The requested ZIP code.
    pub zip: Zip,
    /// The numerically closest codes, sorted. They are usually also geographically close.
    pub near: Vec<Zip>,
}

/// A US city.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct City {
    /// Name of the city in its original spelling.
    pub name: &'static str,
    /// Two-letter code of its state or territory.
    pub state: &'static str,
    /// Mean position of its ZIP codes. `None` for military post offices.
    pub point: Option<Point>,
    /// Number of ZIP codes, used as a measure of size.
    pub zips: u32,
}

/// Location of a ZIP code.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct ZipLocation {
    /// The ZIP code.
    pub zip: Zip,
    /// The city that the ZIP code belongs to.
    pub city: City,
    /// Coordinates. `None` for military post offices.
    pub point: Option<Point>,
}

/// Looks up a ZIP code.
///
/// # Errors
/// Returns [`UnknownZip`] with similar codes if it does not exist.
pub fn by_zip(zip: Zip) -> Result<ZipLocation, UnknownZip> {
    let table = &*ZIP_TABLE;
    let at = table.zips.partition_point(|row| row.zip < zip);
    match table.zips.get(at) {
        Some(row) if row.zip == zip => {
            Ok(ZipLocation { zip, city: table.cities[row.city].city, point: row.point })
        }
        Some(_) | None => Err(UnknownZip { zip, near: table.similar_zips(at, zip) }),
    }
}

/// Returns a state's two-letter code, given its code or name in any case.
#[must_use]
pub(crate) fn state_code(text: &str) -> Option<&'static str> {
    let text = text.trim();
    let is_it =
        |(code, name): &&(&str, &str)| text.eq_ignore_ascii_case(code) || text.eq_ignore_ascii_case(name);
    STATES.iter().find(is_it).map(|(code, _)| *code)
}

/// Returns a state's name, given its two-letter code.
#[must_use]
pub(crate) fn state_name(code: &str) -> Option<&'static str> {
    STATES.iter().find(|(known, _)| known.eq_ignore_ascii_case(code)).map(|(_, name)| *name)
}

const STATES: &[(&str, &str)] = &[
    ("AL", "Alabama"),
    ("AK", "Alaska"),
    ("AZ", "Arizona"),
    ("AR", "Arkansas"),
    ("CA", "California"),
    ("CO", "Colorado"),
    ("CT", "Connecticut"),
    ("DC", "District of Columbia"),
    ("DE", "Delaware"),
    ("FL", "Florida"),
    ("GA", "Georgia"),
    ("HI", "Hawaii"),
    ("IA", "Iowa"),
    ("ID", "Idaho"),
    ("IL", "Illinois"),
    ("IN", "Indiana"),
    ("KS", "Kansas"),
    ("KY", "Kentucky"),
    ("LA", "Louisiana"),
    ("MA", "Massachusetts"),
    ("MD", "Maryland"),
    ("ME", "Maine"),
    ("MI", "Michigan"),
    ("MN", "Minnesota"),
    ("MO", "Missouri"),
    ("MS", "Mississippi"),
    ("MT", "Montana"),
    ("NC", "North Carolina"),
    ("ND", "North Dakota"),
    ("NE", "Nebraska"),
    ("NH", "New Hampshire"),
    ("NJ", "New Jersey"),
    ("NM", "New Mexico"),
    ("NV", "Nevada"),
    ("NY", "New York"),
    ("OH", "Ohio"),
    ("OK", "Oklahoma"),
    ("OR", "Oregon"),
    ("PA", "Pennsylvania"),
    ("PR", "Puerto Rico"),
    ("RI", "Rhode Island"),
    ("SC", "South Carolina"),
    ("SD", "South Dakota"),
    ("TN", "Tennessee"),
    ("TX", "Texas"),
    ("UT", "Utah"),
    ("VA", "Virginia"),
    ("VT", "Vermont"),
    ("WA", "Washington"),
    ("WI", "Wisconsin"),
    ("WV", "West Virginia"),
    ("WY", "Wyoming"),
];

/// Returns all ZIP codes with their locations, in ascending order.
pub fn all_zips() -> impl Iterator<Item = ZipLocation> {
    let table = &*ZIP_TABLE;
    table.zips.iter().map(|row| ZipLocation {
        zip: row.zip,
        city: table.cities[row.city].city,
        point: row.point,
    })
}

pub(super) fn zip_locality(zip: Zip) -> Option<Locality> {
    let row = &ZIP_TABLE.zips[ZIP_TABLE.zips.binary_search_by_key(&zip, |row| row.zip).ok()?];
    Some(Locality { point: row.point, ..ZIP_TABLE.cities[row.city].locality() })
}

/// Returns the cities with this folded name that have coordinates.
pub(super) fn city_localities(folded: &str) -> impl Iterator<Item = Locality> {
    let from = ZIP_TABLE.cities.partition_point(|row| row.folded < folded);
    let named = ZIP_TABLE.cities[from..].iter().take_while(move |row| row.folded == folded);
    named.filter(|row| row.city.point.is_some()).map(CityRow::locality)
}

struct ZipTable {
    /// Sorted by ZIP code.
    zips: Vec<ZipRow>,
    /// Sorted by folded name and state.
    cities: Vec<CityRow>,
}

struct ZipRow {
    zip: Zip,
    /// Index into [`ZipTable::cities`].
    city: usize,
    point: Option<Point>,
}

struct CityRow {
    folded: &'static str,
    city: City,
    /// Empty if unknown.
    zone: &'static str,
}

impl CityRow {
    fn locality(&self) -> Locality {
        let City { name, state, point, .. } = self.city;
        let zone = (!self.zone.is_empty()).then(|| self.zone.to_owned());
        Locality { zone, ..Locality::new(name, state, Country::US, point) }
    }
}

static ZIP_TABLE: LazyLock<ZipTable> = LazyLock::new(|| {
    let table = ZipTable::parse(
        include_str!(concat!(env!("OUT_DIR"), "/zips.tsv")),
        include_str!(concat!(env!("OUT_DIR"), "/cities.tsv")),
    );
    // Cannot fail: `build.rs` generates the text, and a test parses it.
    table.expect("the table of places is well formed")
});

impl ZipTable {
    /// Parses the two files described in `build.rs`. Returns `None` if they are malformed.
    fn parse(zips: &'static str, cities: &'static str) -> Option<Self> {
        let point = |lat: &str, lon: &str| Point::new(lat.parse().ok()?, lon.parse().ok()?);
        let cities: Option<Vec<CityRow>> = cities
            .lines()
            .map(|line| {
                let mut fields = line.split('\t');
                let mut next = || fields.next();
                let folded = next()?;
                let name = next()?;
                let state = next()?;
                let lat = next()?;
                let lon = next()?;
                let zips = next()?.parse().ok()?;
                Some(CityRow {
                    folded,
                    city: City { name, state, point: point(lat, lon), zips },
                    zone: next()?,
                })
            })
            .collect();
        let cities = cities?;
        let zips: Option<Vec<ZipRow>> = zips
            .lines()
            .map(|line| {
                let mut fields = line.split('\t');
                let mut next = || fields.next();
                let zip = next()?.parse().ok()?;
                let city = next()?.parse().ok()?;
                let lat = next()?;
                let lon = next()?;
                (city < cities.len()).then_some(ZipRow { zip, city, point: point(lat, lon) })
            })
            .collect();
        Some(Self { zips: zips?, cities })
    }

    /// Returns the codes numerically closest to `zip`, whose insertion index is `at`.
    fn similar_zips(&self, at: usize, zip: Zip) -> Vec<Zip> {
        let around = at.saturating_sub(SUGGESTED_ZIPS)..(at + SUGGESTED_ZIPS).min(self.zips.len());
        let mut near: Vec<Zip> = self.zips[around].iter().map(|row| row.zip).collect();
        near.sort_by_key(|other| other.0.abs_diff(zip.0));
        near.truncate(SUGGESTED_ZIPS);
        near.sort_unstable();
        near
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_zip(text: &str) -> Zip {
        text.parse().unwrap()
    }

    #[test]
    fn zip_codes_are_five_digits() {
        assert_eq!(parse_zip("00501").to_string(), "00501");
        assert_eq!(parse_zip(" 94612-1234 "), parse_zip("94612"));
        for text in ["", "9461", "946122", "9461a", "94612-", "94612-12", "+9461", "９４６１２"] {
            assert_eq!(text.parse::<Zip>(), Err(NotAZip), "for {text:?}");
        }
    }

    #[test]
    fn a_zip_code_has_a_city_and_a_point() {
        let oakland = by_zip(parse_zip("94612")).unwrap();
        assert_eq!((oakland.city.name, oakland.city.state), ("Oakland", "CA"));
        let fox_theatre = Point::new(37.8080, -122.2700).unwrap();
        assert!(oakland.point.unwrap().distance_km(fox_theatre) < 2.0);
        // A military post office has no coordinates, rather than 0°, 0°.
        assert_eq!(by_zip(parse_zip("09002")).unwrap().point, None);
    }

    #[test]
    fn unknown_zip_code_suggests_similar_codes() {
        let unknown = by_zip(parse_zip("94600")).unwrap_err();
        assert_eq!(unknown.near.len(), SUGGESTED_ZIPS);
        assert!(unknown.near.is_sorted());
        assert!(unknown.near.contains(&parse_zip("94601")), "{unknown}");
        assert!(unknown.to_string().starts_with("there is no zip code 94600; similar codes are 94"));
        assert_eq!(by_zip(parse_zip("00000")).unwrap_err().near.len(), SUGGESTED_ZIPS);
        assert_eq!(by_zip(parse_zip("99999")).unwrap_err().near.len(), SUGGESTED_ZIPS);
    }

    #[test]
    fn states_resolve_by_code_or_name() {
        assert_eq!(state_code("new york"), Some("NY"));
        assert_eq!(state_code(" me "), Some("ME"));
        assert_eq!(state_code("ontario"), None);
        assert_eq!(state_name("il"), Some("Illinois"));
    }

    #[test]
    fn all_zip_codes_are_listed() {
        assert_eq!(all_zips().count(), ZIP_TABLE.zips.len());
    }

    #[test]
    fn table_is_sorted_for_binary_search() {
        assert!(ZIP_TABLE.zips.len() > 40_000);
        assert!(ZIP_TABLE.zips.is_sorted_by(|a, b| a.zip < b.zip));
        assert!(ZIP_TABLE.cities.is_sorted_by_key(|row| row.folded));
    }
}
