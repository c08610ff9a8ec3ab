//! Tests of caches, idempotency, limits and integrity.

mod caches;
mod idempotency;
mod limits;
mod tampering;
