//! The columns `capacity` and `withheld`, which have a number for each general admission area: `floor=600; terrace=80`.
//!
//! `withheld` includes the tickets that comps have taken, so that importing a file again withholds no further ones.

use marquee_ledger::OrganizationId;
use marquee_ledger::catalog::capacity::{AreaChange, CAPACITY_MAX};
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::store::tables::AreaCount;
use marquee_state::catalog::command::PerformanceSetup;
use marquee_state::catalog::validation::FieldFault;
use marquee_state::catalog::{CatalogSource, Performance, SeatMap};
use marquee_state::organizations::Resource;
use marquee_state::quoted::QuotedText;

use crate::import::check::CheckedHall;
use crate::import::fields::ImportField;
use crate::numbers::parse_integer;

pub(crate) const CAPACITY_COLUMN: &str = "capacity";
pub(crate) const WITHHELD_COLUMN: &str = "withheld";

/// The cells of one performance, as written. An empty one states nothing.
#[derive(Debug, Clone, Default)]
pub struct CapacityPatch {
    pub(crate) capacity: String,
    pub(crate) withheld: String,
}

/// The numbers that differ from a performance's, or for a new one from its hall's.
#[derive(Debug, Default)]
pub struct PatchedCapacity {
    /// The changes for the ledger.
    pub setup: PerformanceSetup,
    /// The changes for the preview.
    pub fields: Vec<ImportField>,
}

impl CapacityPatch {
    pub(crate) const fn is_empty(&self) -> bool {
        self.capacity.is_empty() && self.withheld.is_empty()
    }

    /// Compares the cells with the `stored` performance, or else with the hall. If this node cannot read the stored
    /// numbers, all stated ones count as changed.
    ///
    /// # Errors
    /// If a cell is invalid, or a number does not fit the sales or the limit of a shared hall.
    pub fn apply(
        &self,
        source: &dyn CatalogSource,
        seller: OrganizationId,
        hall: &CheckedHall,
        stored: Option<&Performance>,
    ) -> Result<PatchedCapacity, FieldFault> {
        let mut patched = PatchedCapacity::default();
        if self.is_empty() || stored.is_some_and(|stored| stored.status != PerformanceStatus::Scheduled) {
            return Ok(patched);
        }
        let catalog = source.catalog().read();
        let Some(known) = hall.known.and_then(|id| catalog.hall(id)) else { return Ok(patched) };
        let unreadable = |detail: String| fault(CAPACITY_COLUMN, detail);
        let version = stored.map_or_else(|| known.latest_map_version(), |stored| stored.seat_map_version);
        let older = if version == known.latest_map_version() {
            None
        } else {
            let map = source.stored_seat_map(known.id, version).map_err(unreadable)?;
            Some(map.ok_or_else(|| unreadable("the seat map is unavailable: try again".to_owned()))?)
        };
        let map = older.as_ref().unwrap_or(&*hall.map);
        let counts = match stored {
            Some(stored) => source.stored_area_counts(stored.id).map_err(unreadable)?.unwrap_or_default(),
            None => map.areas.iter().map(|area| AreaCount::with_capacity(area.capacity)).collect(),
        };
        // An upload's copy of the map has no seats.
        let has_seats = known.map_summary(version).is_some_and(|summary| summary.seats > 0);
        let capacities = parse_cell(CAPACITY_COLUMN, &self.capacity, map, has_seats)?;
        let withheld = parse_cell(WITHHELD_COLUMN, &self.withheld, map, has_seats)?;
        // A guest in a shared hall must not admit more people than the host does.
        let owns_hall = Resource::Hall(known.id).organization(&catalog) == Some(seller);
        patched.setup.seat_map_version = version;
        for (index, area) in (0..=u16::MAX).zip(&map.areas) {
            let nth = usize::from(index);
            let count = counts.get(nth).copied();
            let mut keep_if_changed = |column: &str, stated: Option<u32>, current: Option<u32>| {
                let number = stated.filter(|_stated| stated != current)?;
                let name =
                    if map.areas.len() > 1 { format!("{column}/{}", area.key) } else { column.to_owned() };
                let previous = current.map(|current| current.to_string()).unwrap_or_default();
                let mut field = ImportField::changed(&name, previous, number.to_string());
                field.previous.take_if(|_previous| stored.is_none());
                patched.fields.push(field);
                Some(number)
            };
            let change = AreaChange::new(
                index,
                keep_if_changed(CAPACITY_COLUMN, capacities[nth], count.map(|count| count.capacity)),
                keep_if_changed(WITHHELD_COLUMN, withheld[nth], count.map(AreaCount::withheld_with_comps)),
            );
            if change.capacity.is_some() || change.withheld.is_some() {
                let max = if owns_hall { CAPACITY_MAX } else { area.capacity };
                patched.setup.areas.push(fit_to_sales(change, count, max)?);
            }
        }
        Ok(patched)
    }
}

/// Formats a cell with one number for each area of `map`.
pub(crate) fn format_cell(map: &SeatMap, counts: &[AreaCount], number: fn(AreaCount) -> u32) -> String {
    let is_one_area = map.areas.len() == 1 && map.seats.is_empty();
    let items = map.areas.iter().zip(counts).map(|(area, count)| {
        if is_one_area { number(*count).to_string() } else { format!("{}={}", area.key, number(*count)) }
    });
    items.collect::<Vec<_>>().join("; ")
}

/// Returns the stated number of each area of `map`. A hall without areas ignores the cell.
fn parse_cell(
    column: &str,
    text: &str,
    map: &SeatMap,
    has_seats: bool,
) -> Result<Vec<Option<u32>>, FieldFault> {
    let mut numbers = vec![None; map.areas.len()];
    let Some(first) = map.areas.first() else { return Ok(numbers) };
    for item in text.split([';', '\n', '\r']).map(str::trim).filter(|item| !item.is_empty()) {
        let (nth, number) = match item.rsplit_once('=') {
            Some((name, number)) => {
                let by_key = map.areas.iter().position(|area| area.key == name.trim());
                let by_name =
                    || map.areas.iter().position(|area| area.name.eq_ignore_ascii_case(name.trim()));
                (by_key.or_else(by_name), number.trim())
            }
            // Beside seats or other areas, a single number could mean the whole hall.
            None => ((map.areas.len() == 1 && !has_seats).then_some(0), item),
        };
        let item = QuotedText(item);
        let nth = nth.ok_or_else(|| {
            fault(
                column,
                format!("{item} names no general admission area of the hall: write {}=100", first.key),
            )
        })?;
        let number = parse_integer::<u32>(number, column)
            .ok_or_else(|| fault(column, format!("{item} is not a whole number")))?;
        if numbers[nth].replace(number).is_some() {
            return Err(fault(column, format!("{item} is the second number for its area")));
        }
    }
    Ok(numbers)
}

/// Checks a change against an area's sales, and subtracts its comps from the withheld tickets.
fn fit_to_sales(
    mut change: AreaChange,
    count: Option<AreaCount>,
    max: u32,
) -> Result<AreaChange, FieldFault> {
    if change.capacity.is_some_and(|capacity| !(1..=max).contains(&capacity)) {
        return Err(fault(CAPACITY_COLUMN, format!("must be between 1 and {max}")));
    }
    let Some(count) = count else { return Ok(change) };
    let comps = count.withheld_with_comps() - count.withheld;
    if change.withheld.is_some_and(|withheld| (1..=comps).contains(&withheld)) {
        let detail = format!("must be 0 or above {comps}, the number that complimentary tickets have taken");
        return Err(fault(WITHHELD_COLUMN, detail));
    }
    change.withheld = change.withheld.map(|withheld| withheld.saturating_sub(comps));
    let taken = count.taken();
    let Some(left) = change.capacity.unwrap_or(count.capacity).checked_sub(taken) else {
        return Err(fault(
            CAPACITY_COLUMN,
            format!("must be at least {taken}, the number of sold and held tickets"),
        ));
    };
    if change.withheld.unwrap_or(count.withheld) > left {
        return Err(fault(WITHHELD_COLUMN, format!("must be at most {} at this capacity", left + comps)));
    }
    Ok(change)
}

fn fault(column: &str, detail: String) -> FieldFault {
    FieldFault { pointer: format!("/{column}"), detail }
}
