//! Tests of simulated backups and disasters.

use crate::clusters::run_passing_seed;

/// The three seeds run the three disasters: a restore, two restores of one backup, and `recover`.
#[test]
fn buyers_hold_what_they_paid_for_after_a_restore_or_recover() {
    let outputs = ["3", "4", "5"].map(|seed| run_passing_seed(seed, &["--recovery"]));
    for (output, rollbacks) in outputs.iter().zip([1, 2, 1]) {
        assert!(output.contains(&format!(" {rollbacks} rollbacks")), "{output}");
    }
    assert!(!outputs[0].contains(" 0 adopted purchases"), "{}", outputs[0]);
}

/// The two seeds run two restores of one backup, and a promotion.
#[test]
fn no_receipt_number_is_issued_twice_after_a_box_office_is_lost() {
    for seed in ["4", "5"] {
        run_passing_seed(seed, &["--recovery", "--box-office"]);
    }
}

#[test]
fn journal_entries_and_document_numbers_survive_a_forced_recovery() {
    run_passing_seed("52728332", &["--commerce", "--recovery"]);
}
