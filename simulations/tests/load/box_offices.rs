//! Tests of simulated box offices. The tests with real processes are in `benchmarks`.

use crate::clusters::run_passing_seed;

/// The three seeds run the three variants: venue moves, a promotion and seizures.
#[test]
fn money_and_tickets_stay_right_after_the_sale_despite_faults() {
    let output = std::thread::scope(|scope| {
        let runs =
            ["3", "4", "5"].map(|seed| scope.spawn(move || run_passing_seed(seed, &["--after-sales"])));
        runs.map(|run| run.join().unwrap()).concat()
    });
    for action in
        ["web sales", "reseller sales", "returns and exchanges", "disputes", "settlements", "late messages"]
    {
        assert!(output.contains(action), "no seed completed {action}:\n{output}");
    }
}
