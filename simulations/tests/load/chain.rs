//! The chain generator's own record must agree with the ledger that it fills.

use marquee_ledger::audit::audit;
use marquee_simulations::chain::{ChainOptions, generate};
use marquee_simulations::pipeline::Pipeline;
use marquee_simulations::test_directory::TestDirectory;

#[tokio::test]
async fn generated_chain_matches_its_truth_and_shares_recent_days_with_a_shorter_one() {
    let directory = TestDirectory::create().unwrap();
    let data = directory.path().join("long");
    let long = generate(&data, ChainOptions::new(2, 2, 12)).await.unwrap();
    let short = generate(&directory.path().join("short"), ChainOptions::new(2, 1, 12)).await.unwrap();
    assert!(long.chain.days.values().rev().take(7).eq(short.chain.days.values().rev().take(7)));
    assert_eq!((long.chain.samples.len(), long.guest.samples.len(), long.performances), (15, 15, 45));
    assert_eq!((long.chain.open_disputes.len(), long.chain.open_transfers.len()), (1, 1));
    let error = generate(&data, ChainOptions::new(1, 1, 1)).await.unwrap_err();
    assert!(error.to_string().ends_with("is not empty"), "{error}");

    let pipeline = Pipeline::open(&data).await.unwrap();
    {
        let replica = pipeline.replica();
        let report =
            audit(&replica.group().snapshot().unwrap(), &replica.id().table_prefix(), &mut |_progress| {})
                .unwrap();
        assert!(report.is_clean(), "{:?}", report.violations);
        let snapshot = replica.snapshot().unwrap();
        let ledger = snapshot.ledger().unwrap();
        assert!(ledger.tasks(0, 1).unwrap().is_empty());
        let mut stored = Vec::new();
        for performance in ledger.performances(None, 100).unwrap() {
            let totals = ledger.sales_totals(performance).unwrap().unwrap();
            assert!(totals.is_complete());
            stored.extend(
                totals
                    .sales
                    .values()
                    .flat_map(|sales| sales.days.values())
                    .map(|day| [day.tickets, day.sold, day.cancelled, day.refunded]),
            );
        }
        let days = long.chain.days.values().chain(long.guest.days.values());
        let counted: Vec<_> = days.map(|day| [day.tickets, day.sold, day.canceled, day.refunded]).collect();
        assert_eq!(column_sums(&stored), column_sums(&counted));
        assert!(!column_sums(&counted).contains(&0));
    }
    pipeline.close().await.unwrap();
}

fn column_sums(rows: &[[i64; 4]]) -> [i64; 4] {
    std::array::from_fn(|column| rows.iter().map(|row| row[column]).sum())
}
