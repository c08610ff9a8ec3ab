//! The location of a hall's best seats, and the ranking data derived from it for the ledger.
//!
//! The focal point is chosen when a seat map is drawn ([`BestSeatsRule::default_for`]) and stored in the map. Replicas
//! only compute each seat's distance from that point. A map stored without a focal point is ranked by its
//! rows alone.

use marquee_ledger::catalog::layout::Sightlines;
use marquee_schema::Stored;
use serde::Deserialize;

use super::seat_map::SeatMap;

/// The position of a cinema's best seats, as a fraction of the distance from the front row to the last.
const CINEMA_FOCAL_DEPTH: f64 = 2.0 / 3.0;
/// The front of a cinema, as a fraction of its depth. If all best-ranked rows lie behind it, the owner has
/// ranked the rows deliberately, and no focal point is computed.
const FRONT_ROWS_FRACTION: f64 = 0.25;

/// The rule for which seats are offered first. Seats with a restricted view always come last. Points are in
/// seat map units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum BestSeatsRule {
    /// Seats with the lowest rank come first.
    #[stored(since = 8)]
    ByRank,
    /// Seats near this point come first. It lies two thirds of the way back from a screen, and is recomputed
    /// whenever the hall is redrawn.
    #[stored(since = 8, fields = 2)]
    BeforeScreen(u32, u32),
    /// Seats near this focal point, set by the map's author, come first.
    #[stored(since = 8, fields = 2)]
    Around(u32, u32),
}

impl BestSeatsRule {
    /// Returns the default rule for a consistent map without an explicit focal point, or `None` if row ranks
    /// alone are enough.
    #[must_use]
    pub fn default_for(map: &SeatMap) -> Option<Self> {
        let has_restricted = map.seats.flags.iter().any(|flags| flags.is_restricted());
        cinema_focal_point(map).or(has_restricted.then_some(Self::ByRank))
    }

    /// Returns the focal point, if the map's author set it.
    #[must_use]
    pub const fn explicit_focal_point(self) -> Option<(u32, u32)> {
        match self {
            Self::Around(x, y) => Some((x, y)),
            Self::ByRank | Self::BeforeScreen(..) => None,
        }
    }
}

impl SeatMap {
    /// Returns the focal point, whether explicit or computed.
    #[must_use]
    pub fn focal_point(&self) -> Option<(u32, u32)> {
        match self.best? {
            BestSeatsRule::BeforeScreen(x, y) | BestSeatsRule::Around(x, y) => Some((x, y)),
            BestSeatsRule::ByRank => None,
        }
    }

    /// Returns a seat's squared distance from the focal point, in hundredths of a squared seat width. Returns
    /// `None` if the seat or the point does not exist.
    ///
    /// The formula must not change: stored layouts contain its results, and the seat map script (`hall.js`)
    /// computes the same values.
    #[must_use]
    pub fn squared_focal_distance(&self, seat: usize) -> Option<u32> {
        let (x, y) = self.focal_point()?;
        let square = |one: u32, other: u32| u128::from(one.abs_diff(other)).pow(2);
        let sum = square(*self.seats.x.get(seat)?, x) + square(*self.seats.y.get(seat)?, y);
        Some(u32::try_from(sum / 100).unwrap_or(u32::MAX))
    }
}

pub(super) fn sight_from_map(map: &SeatMap) -> Option<Sightlines> {
    let restricted = (0..).zip(&map.seats.flags).filter(|(_seat, flags)| flags.is_restricted());
    map.best.map(|_best| Sightlines {
        remoteness: (0..map.seats.len()).filter_map(|seat| map.squared_focal_distance(seat)).collect(),
        restricted: restricted.map(|(seat, _flags)| seat).collect(),
    })
}

/// Computes a cinema's focal point, on the line from the center of the screen through the center of the
/// seats.
fn cinema_focal_point(map: &SeatMap) -> Option<BestSeatsRule> {
    let screen = map.stage.as_ref().filter(|stage| stage.shape == "screen")?;
    let seats = || map.seats.x.iter().copied().zip(map.seats.y.iter().copied());
    let from = centroid(screen.outline.iter().copied())?;
    let through = centroid(seats())?;
    let length = (through.0 - from.0).hypot(through.1 - from.1);
    if length < 1.0 {
        return None;
    }
    let axis = ((through.0 - from.0) / length, (through.1 - from.1) / length);
    let depths = || seats().map(|(x, y)| (f64::from(x) - from.0) * axis.0 + (f64::from(y) - from.1) * axis.1);
    let front = depths().reduce(f64::min)?;
    let back = depths().reduce(f64::max)?;
    let ranks = map.rows.iter().flat_map(|row| std::iter::repeat_n(row.rank, row.seats as usize));
    let best_rank = ranks.clone().min()?;
    let mut best_ranked = ranks.zip(depths()).filter(|(rank, _depth)| *rank == best_rank);
    if best_ranked.all(|(_rank, depth)| depth - front > FRONT_ROWS_FRACTION * (back - front)) {
        return None;
    }
    let depth = front + CINEMA_FOCAL_DEPTH * (back - front);
    let along = |from: f64, axis: f64| (from + axis * depth).round() as u32;
    Some(BestSeatsRule::BeforeScreen(along(from.0, axis.0), along(from.1, axis.1)))
}

fn centroid(points: impl ExactSizeIterator<Item = (u32, u32)>) -> Option<(f64, f64)> {
    let count = points.len() as f64;
    let points = points.map(|(x, y)| (f64::from(x), f64::from(y)));
    let (x, y) = points.reduce(|sum, point| (sum.0 + point.0, sum.1 + point.1))?;
    Some((x / count, y / count))
}
