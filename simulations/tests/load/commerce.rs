//! Tests of the simulator's commerce scenario.

use crate::clusters::run_passing_seed;

#[test]
fn lines_codes_exchanges_offers_and_books_stay_right_despite_faults() {
    let output = std::thread::scope(|scope| {
        let calm = scope.spawn(|| run_passing_seed("1", &["--commerce", "--nodes", "3", "--calm"]));
        run_passing_seed("2", &["--commerce", "--nodes", "3"]) + &calm.join().unwrap()
    });
    // The summary lists only the outcomes that occurred.
    for outcome in [
        "sales with tax and fees",
        "early-bird sales",
        "sales with add-ons",
        "sales with codes",
        "used-up codes",
        "repriced holds",
        "completed exchanges",
        "exchanges lost to a cancellation",
        "accepted offers",
        "declined offers",
        "expired offers",
        "receipts",
        "invoices",
        "credit notes",
        "closed periods",
    ] {
        assert!(output.contains(outcome), "no seed had {outcome}:\n{output}");
    }
}

#[test]
fn no_document_number_is_reused_after_a_restore() {
    let output = run_passing_seed("3", &["--commerce", "--recovery", "--calm"]);
    assert!(output.contains("documents after a rollback"), "{output}");
}
