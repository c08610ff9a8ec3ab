//! Layouts compiled for seat selection: flat per-seat arrays, and rows sorted from best to worst.

use crate::catalog::layout::{Layout, ROW_SEATS_MAX, SEATS_MAX, SeatIndex, SeatKind};
use crate::refusal::Refusal;

/// Maximum number of areas in a layout.
const AREAS_MAX: usize = 1_000;
/// Maximum capacity of an area.
pub(crate) const AREA_CAPACITY_MAX: u32 = 1_000_000;

/// A compiled layout. Shared by all performances that use it.
#[derive(Debug)]
pub(crate) struct CompiledLayout {
    pub(crate) seats: Vec<CompiledSeat>,
    /// Rows, best first: sorted by distance to the focal point (if any), then by rank, then by layout order.
    pub(crate) rows: Vec<CompiledRow>,
    /// For each seat, the position of its row in `rows`.
    pub(crate) row_of: Vec<u32>,
    /// Positions of the rows that have wheelchair spaces.
    pub(crate) accessible_rows: Vec<u32>,
    /// Squared distance of each seat from the hall's focal point, copied from
    /// [`Sightlines::remoteness`](crate::catalog::layout::Sightlines::remoteness).
    pub(crate) remoteness: Vec<u32>,
    pub(crate) has_restricted: bool,
    pub(crate) areas: Vec<CompiledArea>,
    pub(crate) sections: u16,
    pub(crate) categories: u16,
    /// Keys of the price categories. Door rules refer to categories by key.
    pub(crate) category_keys: Vec<String>,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct CompiledSeat {
    pub(crate) category: u8,
    pub(crate) kind: SeatKind,
    /// Whether an aisle or gap separates the seat from the previous one. Always true for a row's first seat,
    /// so that seats in different rows never count as adjacent.
    pub(crate) apart: bool,
    pub(crate) is_restricted: bool,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct CompiledRow {
    pub(crate) first: SeatIndex,
    pub(crate) len: u32,
    pub(crate) section: u16,
    /// The category shared by all seats in the row, or `None` if they differ.
    pub(crate) category: Option<u8>,
    /// Squared distance from the hall's focal point to the row's nearest seat, or 0 if the hall has no focal
    /// point.
    pub(crate) nearest: u32,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct CompiledArea {
    pub(crate) category: u8,
    pub(crate) capacity: u32,
}

impl CompiledRow {
    /// Returns the index range of the row's seats.
    pub(crate) const fn seats(&self) -> std::ops::Range<SeatIndex> {
        self.first..self.first + self.len
    }
}

impl CompiledLayout {
    /// Compiles a layout that has passed [`validate_layout`].
    pub(crate) fn new(layout: &Layout) -> Self {
        let mut seats = Vec::with_capacity(layout.seat_count());
        let mut ranked = Vec::with_capacity(layout.rows.len());
        let remoteness = layout.sight.as_ref().map(|sight| sight.remoteness.clone()).unwrap_or_default();
        for row in &layout.rows {
            // The cast is safe: there are at most `SEATS_MAX` seats.
            let first = seats.len() as SeatIndex;
            for (nth, seat) in row.seats.iter().enumerate() {
                let apart = seat.apart || nth == 0;
                seats.push(CompiledSeat {
                    category: seat.category,
                    kind: seat.kind,
                    apart,
                    is_restricted: false,
                });
            }
            let category = row.seats.first().map(|seat| seat.category);
            let category = category.filter(|first| row.seats.iter().all(|seat| seat.category == *first));
            let of_row = remoteness.get(first as usize..seats.len()).unwrap_or_default();
            let nearest = of_row.iter().copied().min().unwrap_or(0);
            ranked.push((
                row.rank,
                CompiledRow { first, len: row.seats.len() as u32, section: row.section, category, nearest },
            ));
        }
        for seat in layout.sight.iter().flat_map(|sight| &sight.restricted) {
            seats[*seat as usize].is_restricted = true;
        }
        // The sort is stable, so tied rows stay in layout order.
        ranked.sort_by_key(|(rank, row)| (row.nearest, *rank));
        let rows: Vec<CompiledRow> = ranked.into_iter().map(|(_rank, row)| row).collect();
        let mut row_of = vec![0; seats.len()];
        let mut accessible_rows = Vec::new();
        for (position, row) in (0u32..).zip(&rows) {
            let range = row.first as usize..(row.first + row.len) as usize;
            row_of[range.clone()].fill(position);
            if seats[range].iter().any(|seat| seat.kind == SeatKind::Accessible) {
                accessible_rows.push(position);
            }
        }
        let areas = layout.areas.iter();
        Self {
            has_restricted: seats.iter().any(|seat| seat.is_restricted),
            remoteness,
            seats,
            rows,
            row_of,
            accessible_rows,
            areas: areas
                .map(|area| CompiledArea { category: area.category, capacity: area.capacity })
                .collect(),
            sections: layout.sections.len() as u16,
            category_keys: layout.categories.clone(),
            categories: layout.categories.len() as u16,
        }
    }
}

/// Validates a layout's size limits and internal references.
pub(crate) fn validate_layout(layout: &Layout) -> Result<(), Refusal> {
    let wrong = |what: String| Err(Refusal::Invalid(what));
    if layout.sections.len() > usize::from(u16::MAX) || layout.categories.len() > 1 + usize::from(u8::MAX) {
        return wrong("a layout has at most 65,535 sections and 256 categories".to_owned());
    }
    if layout.areas.len() > AREAS_MAX || layout.seat_count() > SEATS_MAX {
        return wrong(format!("a layout has at most {SEATS_MAX} seats and {AREAS_MAX} areas"));
    }
    if let Some(sight) = &layout.sight {
        let count = layout.seat_count();
        if ![0, count].contains(&sight.remoteness.len())
            || sight.restricted.iter().any(|seat| *seat as usize >= count)
        {
            return wrong("the layout describes the view from other seats than it has".to_owned());
        }
    }
    for row in &layout.rows {
        if usize::from(row.section) >= layout.sections.len() {
            return wrong(format!("row {:?} is in section {}, which does not exist", row.label, row.section));
        }
        if row.seats.len() > ROW_SEATS_MAX {
            return wrong(format!("row {:?} has more than {ROW_SEATS_MAX} seats", row.label));
        }
        if let Some(seat) =
            row.seats.iter().find(|seat| usize::from(seat.category) >= layout.categories.len())
        {
            let row = &row.label;
            let category = seat.category;
            let seat = &seat.label;
            return wrong(format!(
                "seat {seat:?} of row {row:?} has category {category}, which does not exist"
            ));
        }
    }
    for area in &layout.areas {
        if usize::from(area.section) >= layout.sections.len()
            || usize::from(area.category) >= layout.categories.len()
        {
            return wrong(format!("area {:?} has a section or category that does not exist", area.name));
        }
        if area.capacity > AREA_CAPACITY_MAX {
            return wrong(format!("area {:?} admits more than {AREA_CAPACITY_MAX}", area.name));
        }
    }
    Ok(())
}
