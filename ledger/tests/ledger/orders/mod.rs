//! Tests of orders after their sale.

mod booking_numbers;
mod buyer_corrections;
