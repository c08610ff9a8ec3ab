//! Amending a performance must not renumber price categories or concessions, because orders refer to them by
//! index.

use marquee_ledger::layout::Layout;
use marquee_ledger::terms::Terms;
use marquee_ledger::{Command, Outcome, Refusal};

use crate::stage::{self, HALL, PERFORMANCE, Stage};

fn named(names: &[&str]) -> Vec<String> {
    names.iter().map(|name| (*name).to_owned()).collect()
}

fn amend(stage: &mut Stage, terms: Terms) -> Result<Outcome, Refusal> {
    stage.command(Command::AmendPerformance { performance: PERFORMANCE, terms, keeps_kinds: true })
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
        let mut stage = Stage::new();
        let layout = stage::hall("....");
        let other = Layout { categories: named(categories), ..layout.clone() };
        stage.command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
        stage.command(Command::DefineLayout { hall: HALL, version: 2, layout: other }).unwrap();
        stage.command(Command::OpenPerformance { performance: PERFORMANCE, terms: stage::terms() }).unwrap();
        let (hold, buyer) = (stage::hold_seats("ann", &[0]), stage::buyer("ann"));
        match taken {
            "held" => _ = stage.command(Command::Hold(hold)).unwrap(),
            "sold" => _ = stage.command(Command::Buy { hold, buyer, payment: stage::choice() }).unwrap(),
            _nothing => {}
        }
        let terms = Terms { concessions: named(concessions), layout_version: 2, ..stage::terms() };
        let done = amend(&mut stage, terms);
        assert_eq!(done.is_ok(), is_fine, "{taken} {concessions:?} {categories:?}: {done:?}");
        stage.audit();
    }
}
