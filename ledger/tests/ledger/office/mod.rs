//! Scripted tests for tills, doors and allotments.

mod allotments;
mod doors;
mod language;
mod tills;
