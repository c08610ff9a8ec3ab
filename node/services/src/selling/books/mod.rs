//! Organizers' sales reports: order search and revenue.
//!
//! The data is [read](marquee_cluster::books) on the leader of the group that sells each performance. The
//! ledger counts sales as they happen ([`counting`](crate::counting)), and [`analysis`] combines those
//! counts. Revenue totals are cached briefly; for a performance that the ledger has not counted yet, they are
//! computed from its orders in the background ([`counted`]). [`seeking`] lets support staff find orders
//! without a booking number.

pub mod analysis;
pub mod asking;
pub mod counted;
pub mod seeking;

pub use marquee_cluster::books::{LOOKED_MAX, finding, minutes, takings};
