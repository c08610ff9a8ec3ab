//! Tests of previewing and resizing holds, and of the ticket limit per person.

mod hold_previews;
mod hold_resizing;
mod people;
