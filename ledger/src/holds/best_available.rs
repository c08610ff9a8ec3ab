//! Best-available seat selection.
//!
//! A request for `n` seats gets a *window*: `n` adjacent seats in one row, with no aisle or gap between them.
//! The window is chosen as follows:
//!
//! 1. Seats must match the request: free, in the requested section and category, and priced for every
//!    requested concession. Seats with a *restricted view* are used only if the party cannot be seated
//!    otherwise.
//! 2. *Wheelchair spaces and their companion seats* are offered only on request. An accessible request gets a
//!    window with at least one wheelchair space, and the rest of the party sits next to it.
//! 3. *The orphan rule*: a window must not leave a single vacant seat enclosed by taken seats, a row end, an
//!    aisle or a wheelchair space. Free seats of other categories count as vacant, because they can still be
//!    sold. The rule is relaxed only if no row in the hall can satisfy it, so a party gets a worse row before
//!    it leaves an orphan.
//! 4. The best row wins: lowest rank first, then layout order.
//! 5. Within the row, an accessible request prefers the fewest wheelchair spaces and then the fewest standard
//!    seats, so that companions get companion seats. After that, the window nearest the row's center wins,
//!    and then the one nearer the row's start.
//!
//! If the hall has a *focal point*, distance to it replaces both row rank and distance to the row's center.
//! The nearest window among the first [`MAX_ROWS_COMPARED`] rows that can seat the party wins, so the middle of
//! the second row beats the end of the first. A row with exactly one seat more than the party is then exempt
//! from the orphan rule, so a party of three can get a table for four.
//!
//! **Performance**: each row has a bit set of the lengths of its vacant runs. Skipping a row that cannot seat
//! the party costs one `AND`; only the remaining rows are scanned seat by seat.

use crate::catalog::compiled_layout::CompiledRow;
use crate::catalog::layout::{SeatIndex, SeatKind};
use crate::holds::inventory::Inventory;

/// Maximum number of rows compared, which bounds the cost of a hold. Around a stadium's focal point, hundreds
/// of rows are partly sold at once. All replicas and the seat map (`proposal.js`) must use the same value.
const MAX_ROWS_COMPARED: usize = 8;

/// Search criteria for best-available selection.
pub(crate) struct SeatCriteria<'a> {
    pub(crate) quantity: u32,
    pub(crate) section: Option<u16>,
    /// Whether each price category is acceptable, by category index.
    pub(crate) categories: &'a [bool],
    pub(crate) accessible: bool,
}

/// Returns the first of the best adjacent seats that match the criteria, or `None` if there are none.
pub(crate) fn find_best_seats(inventory: &Inventory, wish: &SeatCriteria<'_>) -> Option<SeatIndex> {
    let with_view = |clear_only| run_search(&SeatSearch { inventory, wish, clear_only });
    inventory.plan.has_restricted.then(|| with_view(true)).flatten().or_else(|| with_view(false))
}

fn run_search(search: &SeatSearch<'_>) -> Option<SeatIndex> {
    let SeatSearch { inventory, wish, clear_only } = *search;
    if wish.accessible {
        let rows = || inventory.plan.accessible_rows.iter().map(|position| *position as usize);
        search
            .best_in_rows(rows(), OrphanSeatPolicy::Avoid)
            .or_else(|| search.best_in_rows(rows(), OrphanSeatPolicy::Accept))
    } else {
        let lengths = fitting_run_mask(wish.quantity);
        let no_orphan = lengths & !run_length_bit(wish.quantity + 1);
        let start = inventory.first_vacant_row();
        let has_view = move |row: &usize| !clear_only || inventory.clear_view_run_mask(*row) & lengths != 0;
        let rows = |lengths: u64| {
            let fits = move |run: &&u64| **run & lengths != 0;
            let runs = inventory.vacant_run_masks()[start..].iter();
            runs.zip(start..).filter(move |(run, _row)| fits(run)).map(|(_run, row)| row).filter(has_view)
        };
        let tidy = if inventory.plan.remoteness.is_empty() {
            search.best_in_rows(rows(no_orphan), OrphanSeatPolicy::Avoid)
        } else {
            let may_be_tidy = |row: &usize| {
                inventory.vacant_run_masks()[*row] & no_orphan != 0
                    || search.allows_orphan(&inventory.plan.rows[*row])
            };
            search.best_in_rows(rows(lengths).filter(may_be_tidy), OrphanSeatPolicy::Avoid)
        };
        tidy.or_else(|| search.best_in_rows(rows(lengths), OrphanSeatPolicy::Accept))
    }
}

/// Counts the free seats that match the criteria, adjacent or not. For an accessible request, counts only
/// wheelchair spaces.
pub(crate) fn count_matching_seats(inventory: &Inventory, wish: &SeatCriteria<'_>) -> u32 {
    let search = SeatSearch { inventory, wish, clear_only: false };
    let plan = &inventory.plan;
    let rows = plan.rows.iter().enumerate().filter(|(_position, row)| search.row_fits(row));
    rows.map(|(position, row)| match row.category {
        Some(_) if !wish.accessible => inventory.vacant_in_row(position),
        Some(_) | None => {
            let fits = |seat: &SeatIndex| {
                search.seat_fits(*seat)
                    && (!wish.accessible || plan.seats[*seat as usize].kind == SeatKind::Accessible)
            };
            row.seats().filter(fits).count() as u32
        }
    })
    .sum()
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum OrphanSeatPolicy {
    Avoid,
    Accept,
}

/// Returns a bit mask in which bit `n` is set if a run of `n` adjacent vacant seats can seat a party of
/// `quantity`.
const fn fitting_run_mask(quantity: u32) -> u64 {
    u64::MAX << if quantity < 63 { quantity } else { 63 }
}

/// Returns the mask bit for a run of exactly `length` adjacent vacant seats. Returns 0 for lengths of 63 and
/// more, which share one bit.
const fn run_length_bit(length: u32) -> u64 {
    if length < 63 { 1 << length } else { 0 }
}

struct SeatSearch<'a> {
    inventory: &'a Inventory,
    wish: &'a SeatCriteria<'a>,
    /// Whether to skip seats with a restricted view.
    clear_only: bool,
}

impl SeatSearch<'_> {
    fn best_in_rows(
        &self,
        rows: impl Iterator<Item = usize>,
        orphans: OrphanSeatPolicy,
    ) -> Option<SeatIndex> {
        let mut best: Option<(u64, SeatIndex)> = None;
        let mut compared = 0;
        for row in rows.map(|position| &self.inventory.plan.rows[position]) {
            // Rows are sorted by their nearest seat, so no later row can have seats closer to the focal
            // point.
            if best.is_some_and(|(least, _first)| least <= 2 * u64::from(row.nearest)) {
                break;
            }
            let Some(first) = self.row_fits(row).then(|| self.best_in_row(row, orphans)).flatten() else {
                continue;
            };
            let Some(cost) = self.focal_distance(first, first + self.wish.quantity - 1) else {
                return Some(first);
            };
            if best.is_none_or(|(least, _first)| cost < least) {
                best = Some((cost, first));
            }
            compared += 1;
            if compared == MAX_ROWS_COMPARED {
                break;
            }
        }
        best.map(|(_cost, first)| first)
    }

    /// Returns the sum of the squared distances from the focal point to the seats `first` and `last`. The sum
    /// grows with the distance to the point midway between them. Returns `None` if the hall has no focal
    /// point.
    fn focal_distance(&self, first: SeatIndex, last: SeatIndex) -> Option<u64> {
        let of = |seat: SeatIndex| self.inventory.plan.remoteness.get(seat as usize).copied().map(u64::from);
        Some(of(first)? + of(last)?)
    }

    /// Returns whether the party may leave a single empty seat in this row. That is allowed if the hall has a
    /// focal point and the row has exactly one seat more than the party, like three guests at a table for
    /// four.
    fn allows_orphan(&self, row: &CompiledRow) -> bool {
        row.len == self.wish.quantity + 1 && !self.inventory.plan.remoteness.is_empty()
    }

    fn row_fits(&self, row: &CompiledRow) -> bool {
        self.wish.section.is_none_or(|section| section == row.section)
            && row.category.is_none_or(|category| self.wish.categories[usize::from(category)])
    }

    fn seat_fits(&self, seat: SeatIndex) -> bool {
        let open =
            if self.wish.accessible { self.inventory.is_free(seat) } else { self.inventory.is_vacant(seat) };
        let seat = &self.inventory.plan.seats[seat as usize];
        open && self.wish.categories[usize::from(seat.category)] && !(self.clear_only && seat.is_restricted)
    }

    /// Returns the first of the best adjacent seats in a row.
    fn best_in_row(&self, row: &CompiledRow, orphans: OrphanSeatPolicy) -> Option<SeatIndex> {
        let quantity = self.wish.quantity;
        let orphans = if self.allows_orphan(row) { OrphanSeatPolicy::Accept } else { orphans };
        // Double the positions of the row's center and the party's center, so that both are integers.
        let row_centre = 2 * row.first + row.len - 1;
        let mut best = None;
        let mut run = 0;
        for seat in row.seats() {
            if !self.seat_fits(seat) {
                run = 0;
                continue;
            }
            run = if self.inventory.plan.seats[seat as usize].apart { 1 } else { run + 1 };
            if run < quantity {
                continue;
            }
            let first = seat + 1 - quantity;
            if orphans == OrphanSeatPolicy::Avoid && self.leaves_orphan(first, seat) {
                continue;
            }
            let Some(waste) = self.accessible_seat_cost(first, seat) else { continue };
            let off_centre = u64::from((first + seat).abs_diff(row_centre));
            let cost = (waste, self.focal_distance(first, seat).unwrap_or(off_centre));
            if best.is_none_or(|(least, _first)| cost < least) {
                best = Some((cost, first));
            }
        }
        best.map(|(_cost, first)| first)
    }

    /// For an accessible request, returns the number of wheelchair spaces and of standard seats in
    /// `first..=last`, or `None` if there is no wheelchair space. Lower counts are better. Returns zeros for
    /// any other request.
    fn accessible_seat_cost(&self, first: SeatIndex, last: SeatIndex) -> Option<(usize, usize)> {
        if !self.wish.accessible {
            return Some((0, 0));
        }
        let seats = &self.inventory.plan.seats[first as usize..=last as usize];
        let of_kind = |kind| seats.iter().filter(|seat| seat.kind == kind).count();
        let accessible = of_kind(SeatKind::Accessible);
        (accessible > 0).then(|| (accessible, of_kind(SeatKind::Standard)))
    }

    /// Returns whether taking the seats `first..=last` would leave a single vacant seat isolated next to
    /// them. An end that is a wheelchair space or companion seat isolates nothing, because those seats never
    /// count as vacant.
    fn leaves_orphan(&self, first: SeatIndex, last: SeatIndex) -> bool {
        let before = self.vacant_before(first).filter(|_seat| self.inventory.is_vacant(first));
        let after = self.vacant_after(last).filter(|_seat| self.inventory.is_vacant(last));
        before.is_some_and(|seat| self.vacant_before(seat).is_none())
            || after.is_some_and(|seat| self.vacant_after(seat).is_none())
    }

    fn vacant_before(&self, seat: SeatIndex) -> Option<SeatIndex> {
        let diverged = self.inventory.plan.seats[seat as usize].apart;
        (!diverged).then(|| seat - 1).filter(|seat| self.inventory.is_vacant(*seat))
    }

    fn vacant_after(&self, seat: SeatIndex) -> Option<SeatIndex> {
        let next = self.inventory.plan.seats.get(seat as usize + 1);
        next.filter(|next| !next.apart).map(|_next| seat + 1).filter(|seat| self.inventory.is_vacant(*seat))
    }
}
