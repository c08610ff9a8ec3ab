//! Tests of the record of who created each member of a box office.

mod member_creators;
