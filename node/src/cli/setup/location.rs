//! The value of `--city`, which gives a new node its coordinates.

use std::fmt;
use std::str::FromStr;

use marquee_search::places::{Locality, PlaceResolver, Point};

/// A node's location, from the built-in table of places or from coordinates.
#[derive(Debug, Clone)]
pub(super) struct NodeLocation {
    point: Point,
    /// `None` if coordinates were given.
    label: Option<String>,
    /// The labels of other places with the same name.
    alternatives: Vec<String>,
}

impl NodeLocation {
    /// Returns the line of the configuration file's `[node]` section.
    pub(super) fn to_setting(&self) -> String {
        let comment = self.label.as_ref().map(|label| format!(" # {label}")).unwrap_or_default();
        let lat = self.point.lat_deg();
        let lon = self.point.lon_deg();
        format!("location = {{ lat = {lat:.2}, lon = {lon:.2} }}{comment}")
    }
}

impl FromStr for NodeLocation {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let degrees = |text: &str| text.trim().parse::<f64>().ok();
        if let Some((lat, lon)) = text.split_once(',').and_then(|(lat, lon)| degrees(lat).zip(degrees(lon))) {
            let point = Point::new(lat, lon)
                .ok_or("the latitude must be from -90 to 90, and the longitude from -180 to 180")?;
            return Ok(Self { point, label: None, alternatives: Vec::new() });
        }
        let resolved = PlaceResolver::default().resolve(text, &()).map_err(|_unknown| unknown_place(text))?;
        Ok(Self {
            point: resolved.place.point.ok_or_else(|| unknown_place(text))?,
            label: Some(resolved.place.label()),
            alternatives: resolved.others.iter().map(Locality::label).collect(),
        })
    }
}

fn unknown_place(text: &str) -> String {
    format!(
        "{text:?} is not a known city or postal code. Check the spelling, or enter a larger city nearby (Munich), a \
         postal code with its country (10115 DE), or the latitude and longitude (48.14,11.58)"
    )
}

impl fmt::Display for NodeLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(label) = &self.label {
            write!(f, "{label} at ")?;
        }
        write!(f, "{:.2}, {:.2}", self.point.lat_deg(), self.point.lon_deg())?;
        if !self.alternatives.is_empty() {
            write!(f, " (not {})", self.alternatives.join(" or "))?;
        }
        Ok(())
    }
}
