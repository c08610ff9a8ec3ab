//! The caches of seat maps and seat statuses.

pub mod remote_seat_maps;
pub mod seat_map_cache;
pub mod seat_map_json;
pub mod seat_source;
pub mod status_cache;
