//! The feature levels that switch rules of the ledger. `marquee_state::levels` lists all levels and explains how to add one.

use marquee_schema::Level;

/// Sales and changes to performances are reported to webhook endpoints.
pub const WEBHOOKS: Level = Level(6);
/// Notifications reach ticket holders who are not the buyer, and buyers whose payment fails after they have left.
pub const HOLDERS: Level = Level(6);
/// Box offices have tills, doors and allotments.
pub const OFFICES: Level = Level(7);
/// Counter sales and reservations survive the end of an allotment, a change of seat map and a clock correction.
pub const COUNTER_SALES: Level = Level(8);
