//! Simulated box offices. The tests with real processes are in `benchmarks`.

use crate::clusters::{cluster, text};

/// What the program says of a seed that finds nothing wrong.
fn passes(seed: &str) -> String {
    let output = cluster(&["--box-office", "--seeds", "1", "--first-seed", seed]);
    assert!(output.status.success(), "{}", text(&output));
    text(&output)
}

#[test]
fn no_seat_is_sold_twice_whichever_step_of_an_allotment_crashes() {
    let said = passes("6");
    assert!(said.contains("crashes in {Allot, Accept, Report, Relinquish, Reclaim, Settle}"), "{said}");
    assert!(said.contains(" 0 double sales") && !said.contains(" 0 at branches"), "{said}");
}

#[test]
fn what_is_sold_twice_after_a_promotion_is_listed() {
    let said = passes("7");
    assert!(!said.contains(" 0 double sales") && !said.contains(" 0 conflicts"), "{said}");
}

#[test]
fn seizing_by_a_timeout_is_found() {
    let said = text(&cluster(&["--seeds", "1", "--first-seed", "6", "--sabotage", "seized-by-timeout"]));
    assert!(said.contains("a seat is acknowledged twice"), "{said}");
}
