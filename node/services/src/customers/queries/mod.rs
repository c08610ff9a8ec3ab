//! The queries of this feature, which a group's leader answers.

pub mod audiences;
pub mod contacts;
pub mod customer_list;
pub mod customer_lookup;
pub mod customers;
pub mod email_records;
pub mod listed_details;
pub mod people;
pub mod withdrawals;
