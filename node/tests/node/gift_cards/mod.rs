//! Gift cards, credit and passes.

mod corrections;
mod holders;
pub(crate) mod sales;
pub(crate) mod spending;
