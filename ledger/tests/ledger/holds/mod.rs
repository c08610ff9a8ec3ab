//! Tests of holds and the choice of seats.

mod hold_previews;
mod hold_resizing;
mod people;
