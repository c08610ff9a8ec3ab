//! Recovering orders and money after a restore or from a diverged replica.

mod discarded;
mod lost_exchanges;
pub(crate) mod lost_payments;
mod order_recovery;
pub(crate) mod purchase_import;
mod rollbacks;
pub(crate) mod seat_check;
