//! The business rules, specified as transcripts of commands and expected output.

mod best_available;
mod buyers;
mod cancelling;
mod counting;
mod joining;
mod language;
mod moving;
mod paying;
mod performances;
mod selling;
mod writing;
