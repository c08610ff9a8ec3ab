//! The parts of a waiting room that full nodes, edge nodes and the page cache share.

pub mod passes;
