//! Amending a performance must not renumber price categories or concessions, because orders refer to them by
//! index.

use marquee_ledger::catalog::layout::Layout;
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::{Command, Outcome, Refusal};

use crate::fixture::{self, HALL, PERFORMANCE, TestLedger};

fn to_strings(names: &[&str]) -> Vec<String> {
    names.iter().map(|name| (*name).to_owned()).collect()
}

fn amend_performance(stage: &mut TestLedger, terms: Terms) -> Result<Outcome, Refusal> {
    stage.apply_command(Command::AmendPerformance { performance: PERFORMANCE, terms, keeps_kinds: true })
}

#[test]
fn categories_and_concessions_cannot_be_renumbered_once_in_use() {
    for (taken, concessions, categories, is_fine) in [
        ("", &["child", "adult"][..], &["B", "A"][..], true),
        ("held", &["child", "adult"], &["A", "B"], false),
        ("sold", &["adult", "child", "student"], &["A", "B", "C"], true),
        ("sold", &["child", "adult"], &["A", "B"], false),
        ("sold", &["adult", "senior"], &["A", "B"], false),
        ("sold", &["adult", "child"], &["B", "A"], false),
        ("sold", &["adult", "child"], &["A", "C", "B"], false),
    ] {
        let mut stage = TestLedger::new();
        let layout = fixture::parse_layout("....");
        let other = Layout { categories: to_strings(categories), ..layout.clone() };
        stage.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
        stage.apply_command(Command::DefineLayout { hall: HALL, version: 2, layout: other }).unwrap();
        stage
            .apply_command(Command::OpenPerformance {
                performance: PERFORMANCE,
                terms: fixture::default_terms(),
            })
            .unwrap();
        let hold = fixture::hold_seats("ann", &[0]);
        let buyer = fixture::guest_buyer("ann");
        match taken {
            "held" => _ = stage.apply_command(Command::Hold(hold)).unwrap(),
            "sold" => {
                _ = stage
                    .apply_command(Command::Buy { hold, buyer, payment: fixture::sandbox_payment() })
                    .unwrap()
            }
            _nothing => {}
        }
        let terms =
            Terms { concessions: to_strings(concessions), layout_version: 2, ..fixture::default_terms() };
        let done = amend_performance(&mut stage, terms);
        assert_eq!(done.is_ok(), is_fine, "{taken} {concessions:?} {categories:?}: {done:?}");
        stage.audit();
    }
}
