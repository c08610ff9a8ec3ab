//! Gift cards, credit and passes in words and in PDFs.

pub(crate) mod refund_text;
pub mod sold_cards;
pub mod wording;
