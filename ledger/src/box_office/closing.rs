//! The default closing time of a performance, which doors, tills, branches and wallet passes share.

use marquee_schema::Level;

use super::till::LATE_SALE_WINDOW_MS;
use crate::catalog::terms::{HallOccupancy, Terms};
use crate::levels;

/// Time between a performance's end and its default closing, in milliseconds. It allows for overruns.
pub(crate) const CLOSING_AFTER_END_MS: u64 = 2 * 3_600_000;

/// Returns the last moment at which a performance is sold at a till and, unless its admission rules set
/// another time, admitted at the door. `level` is the feature level of the group that decides.
#[must_use]
pub const fn default_closing_ms(starts_at_ms: u64, occupancy: Option<HallOccupancy>, level: Level) -> u64 {
    match occupancy {
        Some(HallOccupancy { until_ms, ends_sale: true, .. }) if level.0 >= levels::END_BASED_WINDOWS.0 => {
            until_ms.saturating_add(CLOSING_AFTER_END_MS)
        }
        Some(_) | None => starts_at_ms.saturating_add(LATE_SALE_WINDOW_MS),
    }
}

impl Terms {
    /// Returns the [`default_closing_ms`] of the performance.
    #[must_use]
    pub const fn default_closing_ms(&self, level: Level) -> u64 {
        default_closing_ms(self.starts_at_ms, self.occupancy, level)
    }
}
