//! Tests of door scanning.

mod old_barcodes;
mod scans;
mod sync;
