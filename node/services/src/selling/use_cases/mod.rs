//! The use cases of buying and after-sales, which the API and the pages share.

mod access;
mod after_sales;
mod attendees;
mod balances;
mod baskets;
mod checkout;
mod compat;
mod documents;
mod erasure;
mod gift_card_sales;
mod held_checkout;
mod holds;
mod input;
mod inventory;
mod queue;
mod remaining_dates;
mod seat_moves;
mod transfers;
mod waitlist;
mod wallet_passes;

pub use access::*;
pub use after_sales::*;
pub use attendees::*;
pub use balances::*;
pub use baskets::*;
pub use checkout::*;
#[doc(hidden)]
pub use compat::*;
pub use documents::*;
pub use erasure::*;
pub use gift_card_sales::*;
pub use holds::*;
pub use input::*;
pub use inventory::*;
pub use queue::*;
pub use remaining_dates::*;
pub use seat_moves::*;
pub use transfers::*;
pub use waitlist::*;
pub use wallet_passes::*;
