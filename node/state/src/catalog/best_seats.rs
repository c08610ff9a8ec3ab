//! Where a hall's best seats are, and what the ledger is told of it.
//!
//! Whoever draws a map decides it ([`BestSeats::usual`]), and the map keeps the result. Replicas only turn it into whole
//! numbers by seat, so a map that was stored without it sells as it always did.

use marquee_ledger::layout::Sight;
use marquee_schema::Stored;
use serde::Deserialize;

use super::seat_map::SeatMap;

/// How far back, from the front row to the last, a cinema's best seats are.
const CINEMA_DEPTH: f64 = 2.0 / 3.0;
/// A cinema whose best-ranked row is farther back than this was ranked by its owner, who has the last word.
const FRONT_DEPTH: f64 = 0.25;

/// Which seats are offered first. Under each of these, seats with a restricted view come last. Points are in the map's lengths.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum BestSeats {
    /// Those of the lowest rank.
    #[stored(since = 8)]
    ByRank,
    /// Those near this point, two thirds back from a screen. It is found anew whenever the hall is drawn.
    #[stored(since = 8, fields = 2)]
    BeforeScreen(u32, u32),
    /// Those near the focal point that the hall's author set.
    #[stored(since = 8, fields = 2)]
    Around(u32, u32),
}

impl BestSeats {
    /// For a consistent map whose author set no focal point; none if the ranks say all.
    #[must_use]
    pub fn usual(map: &SeatMap) -> Option<Self> {
        let has_restricted = map.seats.flags.iter().any(|flags| flags.is_restricted());
        two_thirds_back(map).or(has_restricted.then_some(Self::ByRank))
    }

    /// The focal point, if the author set it.
    #[must_use]
    pub const fn chosen(self) -> Option<(u32, u32)> {
        match self {
            Self::Around(x, y) => Some((x, y)),
            Self::ByRank | Self::BeforeScreen(..) => None,
        }
    }
}

impl SeatMap {
    /// The point that the best seats are nearest to, whoever found it.
    #[must_use]
    pub fn focal_point(&self) -> Option<(u32, u32)> {
        match self.best? {
            BestSeats::BeforeScreen(x, y) | BestSeats::Around(x, y) => Some((x, y)),
            BestSeats::ByRank => None,
        }
    }

    /// The square of a seat's distance from the focal point, in hundredths of a seat's width squared; none if there is no such
    /// seat or point. Stored layouts hold it and the seat map (`hall.js`) computes the same, so the formula stays.
    #[must_use]
    pub fn remoteness(&self, seat: usize) -> Option<u32> {
        let (x, y) = self.focal_point()?;
        let square = |one: u32, other: u32| u128::from(one.abs_diff(other)).pow(2);
        let sum = square(*self.seats.x.get(seat)?, x) + square(*self.seats.y.get(seat)?, y);
        Some(u32::try_from(sum / 100).unwrap_or(u32::MAX))
    }
}

pub(super) fn sight_of(map: &SeatMap) -> Option<Sight> {
    let restricted = (0..).zip(&map.seats.flags).filter(|(_seat, flags)| flags.is_restricted());
    map.best.map(|_best| Sight {
        remoteness: (0..map.seats.len()).filter_map(|seat| map.remoteness(seat)).collect(),
        restricted: restricted.map(|(seat, _flags)| seat).collect(),
    })
}

/// On the line from the middle of the screen through the middle of the seats.
fn two_thirds_back(map: &SeatMap) -> Option<BestSeats> {
    let screen = map.stage.as_ref().filter(|stage| stage.shape == "screen")?;
    let seats = || map.seats.x.iter().copied().zip(map.seats.y.iter().copied());
    let (from, through) = (middle(screen.outline.iter().copied())?, middle(seats())?);
    let length = (through.0 - from.0).hypot(through.1 - from.1);
    if length < 1.0 {
        return None;
    }
    let axis = ((through.0 - from.0) / length, (through.1 - from.1) / length);
    let depths = || seats().map(|(x, y)| (f64::from(x) - from.0) * axis.0 + (f64::from(y) - from.1) * axis.1);
    let (front, back) = (depths().reduce(f64::min)?, depths().reduce(f64::max)?);
    let ranks = map.rows.iter().flat_map(|row| std::iter::repeat_n(row.rank, row.seats as usize));
    let best_rank = ranks.clone().min()?;
    let mut best_ranked = ranks.zip(depths()).filter(|(rank, _depth)| *rank == best_rank);
    if best_ranked.all(|(_rank, depth)| depth - front > FRONT_DEPTH * (back - front)) {
        return None;
    }
    let depth = front + CINEMA_DEPTH * (back - front);
    let along = |from: f64, axis: f64| (from + axis * depth).round() as u32;
    Some(BestSeats::BeforeScreen(along(from.0, axis.0), along(from.1, axis.1)))
}

fn middle(points: impl ExactSizeIterator<Item = (u32, u32)>) -> Option<(f64, f64)> {
    let count = points.len() as f64;
    let points = points.map(|(x, y)| (f64::from(x), f64::from(y)));
    let (x, y) = points.reduce(|sum, point| (sum.0 + point.0, sum.1 + point.1))?;
    Some((x / count, y / count))
}
