//! Drawings: the declarative format that defines a hall's seat map.
//!
//! A [`Drawing`] fits on a page, whatever the size of the hall. Its sections contain *blocks* of rows
//! (straight, or curved around a focus), *tables* with chairs, rows defined seat by seat, and
//! general-admission areas. A *bowl* generates the sections of one stadium tier around a field.
//! [`build_seat_map`] converts a drawing to the stored [`SeatMap`] or reports all errors. [`to_drawing`]
//! converts a stored map back to a drawing, seat by seat, so that a client can edit and resubmit it.
//!
//! The unit of length is the distance between two adjacent seats. `x` increases to the right and `y`
//! downward. The origin is arbitrary unless the drawing has a `size`. *Facing* is the direction in which the
//! audience looks, in degrees: 0 is up, 90 is right. Left and right are from the audience's point of view.
//!
//! Reading order: [`form`] (the schema), `labels`, `block` and `tables` (seat placement), `stadium_bowl`
//! (section generation), `map_builder` with `overlap`, and `from_seat_map`.
//!
//! [`SeatMap`]: marquee_state::catalog::SeatMap

mod block;
pub mod bounds;
pub mod form;
mod from_seat_map;
mod labels;
mod map_builder;
mod overlap;
mod part_limit;
mod stadium_bowl;
mod tables;

pub use form::Drawing;
pub use from_seat_map::to_drawing;
pub use map_builder::build_seat_map;
