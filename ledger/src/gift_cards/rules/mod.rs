//! Gift cards, credit and passes: selling, spending and correcting them.

mod balances;
pub(crate) mod checkout;
mod corrections;
mod management;
mod products;
