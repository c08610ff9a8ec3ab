//! Tests of performances, layouts and capacity.

mod capacity;
mod category_renumbering;
mod hall_overlaps;
mod occupancy_rules;
