//! Scripted tests for tills, doors and allotments.

mod after_sales;
mod allotments;
mod doors;
mod prices;
mod rollbacks;
mod script;
mod tills;
