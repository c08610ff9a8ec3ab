//! Creating, updating and undoing imported orders.

mod after_going_live;
mod imported_orders;
