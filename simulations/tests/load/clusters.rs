//! Tests of the cluster simulator. They run `simulate cluster`, because each seed needs its own process.
//!
//! A test that needs a particular event uses a script. A random run only has to pass, whatever its schedule.

use std::collections::BTreeSet;
use std::process::{Command, Output};

use marquee_simulations::cluster::script::Script;
use marquee_simulations::cluster::situation::parse_report;

use crate::benchmarks::SIMULATE;

/// Defines a test for each script. A script fails unless it reaches its situations and passes the audit. The test
/// also requires the listed texts in the run's statistics.
macro_rules! scripts {
    ($($test:ident: $script:literal $(=> $expected:expr)?,)+) => {
        $(
            #[test]
            fn $test() {
                let _output = run_passing_seed("1", &["--script", $script]);
                $(for text in $expected {
                    assert!(_output.contains(text), "expected {text:?} in:\n{_output}");
                })?
            }
        )+

        #[test]
        fn every_script_has_a_test() {
            assert_eq!(Script::ALL.iter().map(Script::name).collect::<Vec<_>>(), [$($script),+]);
        }
    };
}

/// Defines a test for each injected bug. `--prove` fails unless the bug's script reports that bug's own violation.
macro_rules! injected_bugs {
    ($($test:ident: $bug:literal,)+) => {
        $(
            #[test]
            fn $test() {
                let (code, output) = run_seed("1", &["--prove", "--sabotage", $bug]);
                assert!(code == Some(0) && output.contains(concat!($bug, ": caught")), "{output}");
            }
        )+
    };
}

scripts! {
    a_deposed_leader_serves_no_stale_seat: "deposed-leader",
    a_node_that_missed_a_sale_is_not_elected: "lagging-candidate",
    sales_resume_after_a_stalled_handover: "stalled-handover",
    a_wrong_clock_does_not_reach_the_log: "wrong-clock",
    a_suspicion_from_a_member_list_ends: "secondhand-suspicion",
    halves_that_restart_apart_find_each_other: "split-restart",
    a_replica_change_survives_an_unreachable_and_drained_node: "blocked-replica-change",
    a_sale_survives_a_power_cut: "power-cut",
    feeds_agree_after_a_power_cut: "stale-feed",
    a_restart_applies_no_entry_twice: "log-replay",
    flipped_keys_are_repaired: "flipped-keys",
    a_node_with_outdated_disks_is_replaced: "outdated-disks",
    the_cluster_restarts_without_its_first_node: "first-node-lost",
    a_diverged_follower_is_repaired: "diverged-follower",
    a_diverged_leader_does_not_duplicate_a_free_order: "diverged-leader",
    no_snapshot_is_sent_while_no_state_has_a_majority: "no-majority",
    a_late_retry_returns_the_expired_hold: "late-retry",
    a_charge_follows_its_venue_through_an_interrupted_move: "interrupted-move",
    the_last_edit_of_an_entry_reaches_every_node: "batched-edits",
    the_sales_index_follows_a_power_cut_and_a_move: "indexed-sales",
    an_endpoint_removal_resumes_after_power_cuts: "endpoint-removal",
    a_price_change_finishes_after_a_venue_move: "price-change",
    a_tax_change_resumes_after_a_venue_move: "venue-tax",
    aliases_share_a_ticket_limit_through_an_upgrade_and_an_erasure: "ticket-limit",
    a_resized_hold_survives_a_power_cut: "resized-hold",
    a_corrected_answer_survives_a_move_and_a_power_cut: "corrected-answer",
    withdrawn_rights_reach_a_disconnected_node: "withdrawn-rights",
    no_seat_is_sold_twice_after_a_crash_at_any_step_of_an_allotment: "allotment-crashes" =>
        [" 1 at branches", "crashes in {Allot, Accept, Report, Relinquish, Reclaim, Settle}"],
    a_venue_does_not_sell_the_seats_of_a_disconnected_branch: "unanswered-recall" =>
        [" 1 sales, 1 at branches"],
    double_sales_after_a_promotion_are_listed_as_conflicts: "promotion" => [" 1 double sales, 1 conflicts"],
    a_promotion_refunds_only_the_performance_that_clashes: "season-promotion" => [" 11 conflicts", " 1 season refunds"],
    a_debt_that_the_new_owner_rejects_keeps_its_conflict_open: "rejected-debt" => [" 3 conflicts"],
    office_members_keep_their_creators_through_a_move: "member-creators",
    a_canceled_move_leaves_the_venue_at_its_box_office: "pending-cancellation",
    a_box_office_opens_and_closes_although_its_link_fails_at_every_step: "box-office-switches",
    thirty_box_offices_behind_routers_stay_up: "thirty-box-offices",
    buyers_reach_every_commerce_outcome: "commerce" => crate::commerce::OUTCOMES,
    repeated_imports_create_nothing_twice: "imports" => ["refunded imports", "undone imports"],
    lost_exchanges_are_rebooked_after_a_restore: "lost-exchanges" =>
        ["1 rebooked upgrades", "1 rebooked downgrades", "1 rebooked exchanges of lost orders"],
    no_document_number_is_reused_after_a_restore: "restore" =>
        [" 1 lost bookings", "documents after a rollback"],
    no_document_number_is_reused_after_a_deposed_leader_is_recovered: "recover-leader" =>
        ["documents after a rollback"],
    a_dead_node_is_replaced_after_a_pause_and_rejoins_by_itself: "dead-node",
    every_node_reports_a_leader_whose_disk_hangs: "stalled-commits",
}

injected_bugs! {
    lost_writes_are_caught_if_the_log_is_not_synced: "log-unsynced",
    a_replayed_entry_is_caught_if_progress_is_not_written: "progress-unwritten",
    entries_that_are_applied_twice_are_caught: "applied-twice",
    a_lost_sale_is_caught_if_nodes_grant_every_vote: "term-ignored",
    a_stale_read_is_caught_if_leadership_is_not_confirmed: "epoch-unchecked",
    a_diverged_replica_is_caught_if_replicas_do_not_compare_states: "uncompared",
    a_wrong_clock_is_caught_if_nodes_do_not_compare_clocks: "clock-uncompared",
    outdated_disks_are_caught_if_nodes_do_not_compare_starts: "starts-uncompared",
    a_corrupted_key_is_caught_if_nodes_do_not_verify_checksums: "pages-unchecked",
    lost_bookings_are_caught_if_a_backup_copies_stale_replicas: "stale-backup",
    a_reused_refund_key_is_caught: "refund-key-reused",
    a_lost_venue_is_caught_if_a_restore_mixes_two_backups: "backups-mixed",
    a_healthy_status_during_a_stall_is_caught: "stall-unreported",
    a_replica_that_is_removed_before_its_replacement_is_caught: "removed-first",
    a_ban_of_a_dead_node_is_caught: "dead-node-banned",
    a_decision_during_a_pause_is_caught: "pause-forgotten",
    a_move_in_a_stable_cluster_is_caught: "needless-move",
    a_lost_account_is_caught: "account-lost",
    a_duplicated_account_is_caught: "account-duplicated",
    a_lost_change_of_settings_is_caught: "setting-overwritten",
    a_partly_applied_invalid_change_is_caught: "invalid-half-applied",
}

#[test]
fn a_double_sale_is_caught_if_a_venue_seizes_an_allotment_after_a_timeout() {
    let (code, output) = run_seed("1", &["--sabotage", "seized-by-timeout"]);
    assert!(code == Some(1) && output.contains("a seat was sold twice"), "{output}");
    assert!(output.contains("--first-seed 1 --trace --sabotage seized-by-timeout"), "{output}");
}

#[test]
fn aliases_share_a_ticket_limit_with_another_schedule() {
    run_passing_seed("2", &["--script", "ticket-limit"]);
}

#[test]
fn a_run_without_faults_reaches_no_situation() {
    let output = run_passing_seed("7305", &["--calm"]);
    assert_eq!(parse_report(&output), Some(BTreeSet::new()), "{output}");
}

#[test]
fn two_runs_of_a_seed_print_the_same_trace() {
    assert_same_trace("14269", &["--trace"], 100);
}

/// Runs a passing seed twice. `flags` must include `--trace`.
pub(crate) fn assert_same_trace(seed: &str, flags: &[&str], lines_min: usize) {
    let trace = || {
        let output = run_passing_seed(seed, flags);
        // The last line contains the elapsed real time.
        output.trim_end().rsplit_once('\n').unwrap().0.to_owned()
    };
    let (first, second) = std::thread::scope(|scope| {
        let second = scope.spawn(trace);
        (trace(), second.join().unwrap())
    });
    assert!(first.lines().count() > lines_min, "{first}");
    assert_eq!(first, second);
}

/// Runs one seed, asserts that it finds no violation, and returns its output.
pub(crate) fn run_passing_seed(seed: &str, flags: &[&str]) -> String {
    let (code, output) = run_seed(seed, flags);
    assert!(code == Some(0) && output.contains(": ok"), "{output}");
    output
}

/// Runs one seed and returns its exit code, and its standard output followed by its standard error.
fn run_seed(seed: &str, flags: &[&str]) -> (Option<i32>, String) {
    let mut command = Command::new(SIMULATE);
    command.arg("cluster");
    let Output { status, stdout, stderr } =
        command.args(["--seeds", "1", "--first-seed", seed]).args(flags).output().unwrap();
    (status.code(), String::from_utf8([stdout, stderr].concat()).unwrap())
}
