//! Parsers and writers: input forms, seat map drawings, tables, and the catalog's import and export formats.
//!
//! | format | import | export |
//! |---|---|---|
//! | pretix seating plans ([`pretix`]) | halls | halls |
//! | schema.org JSON-LD ([`jsonld`]) | events and performances | events with their performances |
//! | CSV ([`csv_table`]) | performances | performances |
//! | `.xlsx` workbooks, read as CSV ([`workbook`]) | performances | |
//! | iCalendar ([`calendar`]) | performances of one event | performances |
//!
//! Each parser returns either validated catalog data or all errors with their positions. Whole documents
//! ([`import`]) and the API's single objects both use the [`forms`] for events, venues and sale terms, and
//! [`drawing`]s for halls.
//!
//! Files, web pages and the API share the parsers for typed input: [`datetime`] for dates and times,
//! [`forms::amount`] for money and [`numbers`] for integers. Other features read their CSV files with [`table`] and
//! write them with [`csv_writer`].
//!
//! **Architecture invariant**: this crate calls no service and submits no command. The importers, including those for
//! orders and gift cards, are in `marquee_services::imports`.

pub mod amount;
pub mod calendar;
pub mod csv_escape;
pub mod csv_table;
pub mod csv_writer;
pub mod datetime;
pub mod drawing;
pub mod file_format;
pub mod forms;
pub mod import;
mod json_document;
mod json_node;
pub mod jsonld;
pub mod numbers;
pub mod performance_end;
pub mod pretix;
mod sale_status;
pub mod table;
mod time_zones;
pub mod timestamps;
pub mod workbook;
