//! Recovering orders and money after a restore or from a diverged replica.

mod discarded;
mod lost_exchanges;
pub(super) mod lost_payments;
mod order_recovery;
mod rollbacks;
pub(super) mod seat_check;
