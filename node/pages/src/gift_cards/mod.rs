//! Gift cards, credit and passes: the products on sale and the issued cards.

pub(crate) mod balance;
pub(crate) mod card;
pub(crate) mod list;
pub(crate) mod lookup;
pub(crate) mod products;
pub(crate) mod shop;
