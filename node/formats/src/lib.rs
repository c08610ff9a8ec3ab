//! Input forms, seat map drawings, and import and export formats for the catalog.
//!
//! | format | import | export |
//! |---|---|---|
//! | pretix seating plans ([`pretix`]) | halls | halls |
//! | schema.org JSON-LD ([`jsonld`]) | events and performances | events with their performances |
//! | CSV ([`table`]) | performances | performances |
//! | iCalendar ([`calendar`]) | performances of one event | performances |
//!
//! Each parser returns either validated catalog data or all errors with their positions. Parsers never write
//! to the catalog: the command line applies whole documents through [`import`], and the HTTP API applies
//! single objects. Both use the [`forms`] for events, venues and sale terms, and [`drawing`]s for halls.
//!
//! Files, web pages and the API share the parsers for typed input: [`moments`] for dates and times,
//! [`forms::amount`] for money and [`counts`] for integers.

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
