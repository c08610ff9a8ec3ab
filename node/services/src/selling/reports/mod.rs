//! Organizers' sales reports: order search and revenue.
//!
//! The data is [read](marquee_cluster::reports) on the leader of the group that sells each performance. The
//! ledger counts sales as they happen ([`sales_totals`](crate::selling::sales_totals)), and [`analysis`] combines those
//! counts. Totals over many performances come from the sums of the sales index.
//! [`support_search`] lets support staff find orders
//! without a booking number.

pub mod analysis;
pub mod attendance;
pub mod audiences;
pub mod customers;
pub mod extras;
pub mod order_list;
pub mod queries;
pub mod scope;
pub mod support_search;

pub use marquee_cluster::reports::{order_search, revenue};
