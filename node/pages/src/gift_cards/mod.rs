//! Gift cards, credit and passes: their shop and balance page, and the organizer pages for products and issued cards.

pub(crate) mod balance;
pub(crate) mod card;
pub(crate) mod list;
pub(crate) mod lookup;
pub(crate) mod products;
pub(crate) mod shop;
