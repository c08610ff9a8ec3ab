//! Tests of erasure.

mod erasure;
