//! Tests of waiting rooms.

mod on_sales;
mod rooms;
