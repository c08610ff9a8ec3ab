//! End-to-end tests. This library is empty: the Rust tests are in `tests/` and the browser tests in
//! `browser/`.
