//! Gift cards, credit and passes: the products on sale and the issued cards.

pub(super) mod gift_card;
pub(super) mod gift_card_list;
pub(super) mod gift_card_lookup;
pub(super) mod gift_card_products;
