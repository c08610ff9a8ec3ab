//! Input forms, seat map drawings, and import and export formats for the catalog.
//!
//! | format | import | export |
//! |---|---|---|
//! | pretix seating plans ([`pretix`]) | halls | halls |
//! | schema.org JSON-LD ([`jsonld`]) | events and performances | events with their performances |
//! | CSV ([`csv_table`]) | performances | performances |
//! | `.xlsx` workbooks, read as CSV ([`import::ImportInput`]) | performances | |
//! | other ticket shops' CSV and `.xlsx` (`order_file`) | sold tickets | |
//! | CSV and `.xlsx` (`card_file`) | gift cards and passes | |
//! | iCalendar ([`calendar`]) | performances of one event | performances |
//! | accounting programs (`daily_summary`) | | the journal's daily sums |
//!
//! Each parser returns either validated catalog data or all errors with their positions. Parsers never write
//! to the catalog: the command line applies whole documents through [`import`], and the HTTP API applies
//! single objects. Both use the [`forms`] for events, venues and sale terms, and [`drawing`]s for halls.
//!
//! Files, web pages and the API share the parsers for typed input: [`datetime`] for dates and times,
//! [`forms::amount`] for money and [`numbers`] for integers.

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
pub mod pretix;
mod sale_status;
pub mod table;
mod time_zones;
pub mod timestamps;
pub mod workbook;
