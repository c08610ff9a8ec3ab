//! Queries for customers, their contact details, audiences and withdrawn consent. A group's leader answers them.

pub mod audiences;
pub mod candidates;
pub mod contacts;
pub mod customer_list;
pub mod customer_lookup;
pub mod customers;
pub mod email_records;
pub mod listed_details;
pub mod listed_people;
pub mod people;
pub mod person_sales;
mod shared_emails;
pub mod withdrawals;
