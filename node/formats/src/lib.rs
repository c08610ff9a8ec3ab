//! What organizers write down, what others do, and how we write for them.
//!
//! | format | read | written |
//! |---|---|---|
//! | seating plans of pretix ([`pretix`]) | halls | halls |
//! | JSON-LD in the words of schema.org ([`jsonld`]) | events and performances | events with their performances |
//! | CSV ([`table`]) | performances | performances |
//! | iCalendar ([`calendar`]) | performances of an event | performances |
//!
//! Reading gives what the catalog understands, or everything that is wrong, each with its place. Nothing of that writes to the
//! catalog: documents go through [`import`], for the command line, and single things through the HTTP API. Both are made of
//! [`forms`] of events, venues and terms, and of [`drawing`]s of halls.
//!
//! What people type is read in one place for files, pages and the API: days and times in [`moments`], money in [`forms::amount`],
//! whole numbers in [`counts`].

pub mod amount;
pub mod calendar;
pub mod cells;
pub mod counts;
pub mod drawing;
pub mod forms;
pub mod import;
pub mod jsonld;
pub mod moments;
mod node;
pub mod pretix;
pub mod reading;
mod status;
pub mod table;
mod zones;
