//! Tests of taking over the venue of a lost box office.

pub(crate) mod venue_takeover;
