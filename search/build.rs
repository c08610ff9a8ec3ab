//! Converts the ZIP codes of the `zipcodes` crate (megabytes of JSON) into two small sorted tables, so that
//! the binary embeds only the data that `places` needs.
//!
//! - `cities.tsv`: folded name, name, state, latitude, longitude, number of ZIP codes, time zone. Sorted by
//!   folded name and state.
//! - `zips.tsv`: ZIP code, zero-based line of its city in `cities.tsv`, latitude, longitude. Sorted by ZIP
//!   code.
//!
//! Latitude and longitude are empty if the location is unknown.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;

#[path = "src/fold.rs"]
#[expect(unreachable_pub, reason = "it is public in the crate that shares it")]
mod fold;

/// Totals for one city. The coordinate sums cover its `located` ZIP codes.
#[derive(Default)]
struct CityTotals {
    zips: u32,
    located: u32,
    lat_sum: f64,
    lon_sum: f64,
    zone: String,
}

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rerun-if-changed=src/fold.rs");

    let mut zips = zipcodes::similar_to("", None);
    zips.sort_by(|a, b| a.zip_code.cmp(&b.zip_code));

    // Index a city under its primary name and the alternatives that the postal service accepts.
    let mut cities: BTreeMap<(String, String, String), CityTotals> = BTreeMap::new();
    for zip in &zips {
        for name in std::iter::once(&zip.city).chain(&zip.acceptable_cities) {
            let city = cities.entry((fold::fold(name), zip.state.clone(), name.clone())).or_default();
            city.zips += 1;
            if city.zone.is_empty() {
                city.zone.clone_from(&zip.timezone);
            }
            if let Some((lat, lon)) = zip_coordinates(zip) {
                city.located += 1;
                city.lat_sum += lat;
                city.lon_sum += lon;
            }
        }
    }

    let mut cities_tsv = String::new();
    for ((folded, state, name), city) in &cities {
        let (lat, lon) = match f64::from(city.located) {
            0.0 => (String::new(), String::new()),
            n => (format!("{:.4}", city.lat_sum / n), format!("{:.4}", city.lon_sum / n)),
        };
        writeln!(cities_tsv, "{folded}\t{name}\t{state}\t{lat}\t{lon}\t{}\t{}", city.zips, city.zone)
            .expect("writing to a String cannot fail");
    }

    let lines: BTreeMap<_, usize> =
        cities.keys().enumerate().map(|(line, key)| (key.clone(), line)).collect();
    let mut zips_tsv = String::new();
    for zip in &zips {
        let line = lines[&(fold::fold(&zip.city), zip.state.clone(), zip.city.clone())];
        let (lat, lon) = match zip_coordinates(zip) {
            Some((lat, lon)) => (lat.to_string(), lon.to_string()),
            None => (String::new(), String::new()),
        };
        writeln!(zips_tsv, "{}\t{line}\t{lat}\t{lon}", zip.zip_code)
            .expect("writing to a String cannot fail");
    }

    // Cargo always sets the variable for a build script.
    let folder = std::env::var("OUT_DIR").expect("cargo sets OUT_DIR");
    for (name, text) in [("cities.tsv", cities_tsv), ("zips.tsv", zips_tsv)] {
        std::fs::write(Path::new(&folder).join(name), text).expect("the build folder is writable");
    }
}

/// Returns a ZIP code's coordinates. The data uses 0, 0 for codes without a location, such as military ones.
fn zip_coordinates(zip: &zipcodes::Zipcode) -> Option<(f64, f64)> {
    let lat = zip.lat.parse().ok()?;
    let lon = zip.long.parse().ok()?;
    (lat != 0.0 || lon != 0.0).then_some((lat, lon))
}
