//! Reading, listing, searching and correcting orders, and the permission to do so.

pub mod access;
pub mod account_lists;
pub mod after_sales;
pub mod buyer_change;
pub(crate) mod guest_linking;
pub mod history;
pub mod lifecycle;
mod member_links;
pub mod permissions;
pub mod purchases;
pub mod queries;
pub mod remote_records;
pub mod search;
pub mod seller_list;
pub(crate) mod shown_number;
pub mod staff_search;
pub mod view;
