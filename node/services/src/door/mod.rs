//! Door rules, scans, attendance, and the lists with which scanners work offline.

pub mod admission_period;
pub mod admission_window;
pub mod attendance;
pub mod check_ins;
pub mod lists;
pub mod names;
pub mod old_barcodes;
pub mod order_status;
pub mod queries;
pub mod scan_reset;
pub mod scanning;
pub mod snapshot;
pub mod summary;
pub mod tickets;
