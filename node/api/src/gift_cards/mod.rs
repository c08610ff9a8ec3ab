//! Routes for gift cards, credit and passes.

pub(crate) mod cards;
pub(crate) mod imports;
pub(crate) mod products;
