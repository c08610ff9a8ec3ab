//! The reference model's hall: rows of seats, with gaps for aisles.

use marquee_ledger::change::SeatStatus;

use super::ModelSeat;

pub(crate) const ADULT_PRICE: i64 = 1_000;
const CHILD_PRICE: i64 = 500;
const PREMIUM_PRICE: i64 = 2_000;

/// A seat, represented by its character in the `stage::hall` notation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SeatSymbol(char);

pub(crate) struct ModelHall {
    pub(crate) seats: Vec<SeatSymbol>,
    /// The cells of each row: a seat index, or `None` for an aisle.
    rows: Vec<Vec<Option<u32>>>,
    pub(crate) area_capacity: u32,
}

impl SeatSymbol {
    /// Returns the seat's price. Child tickets exist only in the first category.
    pub(crate) fn price(self, child: bool) -> Option<i64> {
        match (self.0, child) {
            (',', true) => None,
            (',', false) => Some(PREMIUM_PRICE),
            (_, true) => Some(CHILD_PRICE),
            (_, false) => Some(ADULT_PRICE),
        }
    }
}

impl ModelHall {
    pub(crate) fn new(text: &str) -> Self {
        let mut hall = Self { seats: Vec::new(), rows: Vec::new(), area_capacity: 0 };
        for word in text.split_whitespace() {
            if let Some(capacity) = word.strip_prefix("area:") {
                hall.area_capacity = capacity.parse().unwrap();
                continue;
            }
            let mut row = Vec::new();
            for letter in word.chars() {
                row.push((letter != '|').then_some(hall.seats.len() as u32));
                if letter != '|' {
                    hall.seats.push(SeatSymbol(letter));
                }
            }
            hall.rows.push(row);
        }
        hall
    }

    /// Finds the best seats by brute force. Windows are ranked by whether they create an orphan, then by row,
    /// then (for an accessible request) by the wheelchair spaces and standard seats they use, then by
    /// distance from the row's center, and finally by position.
    pub(crate) fn find_best_seats(
        &self,
        now: &[SeatStatus],
        quantity: usize,
        accessible: bool,
        category: Option<u8>,
        children: bool,
    ) -> Option<Vec<(ModelSeat, i64)>> {
        let mut tried = Vec::new();
        for (row_number, row) in self.rows.iter().enumerate() {
            let numbers: Vec<u32> = row.iter().flatten().copied().collect();
            for start in 0..row.len().saturating_sub(quantity - 1) {
                let window: Option<Vec<u32>> = row[start..start + quantity].iter().copied().collect();
                let Some(window) = window else { continue };
                let fits = |seat: &u32| {
                    let letter = self.seats[*seat as usize].0;
                    now[*seat as usize] == SeatStatus::Free
                        && (accessible || matches!(letter, '.' | ','))
                        && category.is_none_or(|wanted| (letter == ',') == (wanted == 1))
                        && self.seats[*seat as usize].price(children).is_some()
                };
                let count = |wanted: &[char]| {
                    window.iter().filter(|seat| wanted.contains(&self.seats[**seat as usize].0)).count()
                };
                if !window.iter().all(fits) || (accessible && count(&['@']) == 0) {
                    continue;
                }
                let waste = if accessible { (count(&['@']), count(&['.', ','])) } else { (0, 0) };
                let centre = numbers[0] + numbers[numbers.len() - 1];
                let off_centre = (window[0] + window[quantity - 1]).abs_diff(centre);
                let before = self.orphan_seats(now, row, &[]);
                let orphan = self.orphan_seats(now, row, &window).iter().any(|seat| !before.contains(seat));
                tried.push(((orphan, row_number, waste, off_centre), window));
            }
        }
        let (_cost, window) = tried.into_iter().min()?;
        let priced = |seat: u32| (ModelSeat::Seat(seat), self.seats[seat as usize].price(children).unwrap());
        Some(window.into_iter().map(priced).collect())
    }

    /// Returns the vacant seats of a row that would be isolated if `taken` were also occupied.
    fn orphan_seats(&self, now: &[SeatStatus], row: &[Option<u32>], taken: &[u32]) -> Vec<u32> {
        let vacant = |cell: &Option<u32>| {
            cell.is_some_and(|seat| {
                now[seat as usize] == SeatStatus::Free
                    && matches!(self.seats[seat as usize].0, '.' | ',')
                    && !taken.contains(&seat)
            })
        };
        let runs = row.split(|cell| !vacant(cell));
        runs.filter(|run| run.len() == 1).filter_map(|run| run[0]).collect()
    }
}
