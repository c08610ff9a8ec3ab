//! The parameters and results of a search.

pub mod body;
pub mod coordinates_and_times;
pub mod locations;
pub mod params;
pub mod results;
