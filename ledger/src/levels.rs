//! The feature levels at which rules of the ledger take effect. `marquee_state::levels` lists all levels and
//! explains how to add one.

#[doc(hidden)]
pub use crate::compat::levels::*;
use marquee_schema::Level;

/// From this feature level on, sales and changes to performances are reported to webhook endpoints.
pub const WEBHOOKS: Level = Level(6);
/// From this feature level on, notifications also go to recipients of ticket transfers, and to buyers whose
/// payment fails after they have left the checkout page.
pub const HOLDER_NOTIFICATIONS: Level = Level(6);
/// From this feature level on, box offices support tills, door scanning and allotments.
pub const OFFICES: Level = Level(7);
/// From this feature level on, a seat map cannot change while a branch may have unreported sales, and a clock
/// correction does not shift the expiry of reservations.
pub const COUNTER_SALES: Level = Level(8);
