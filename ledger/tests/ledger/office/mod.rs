//! Scripted tests for tills, doors and allotments.

mod allotments;
mod doors;
mod script;
mod tills;
