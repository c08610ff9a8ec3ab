//! A sample seat map for tests and examples.

use marquee_ledger::catalog::layout::SeatKind;

use super::entity::PriceCategory;
use super::seat_map::{MapRow, SeatColumns, SeatFlags, SeatMap, Section, Stage, StandingArea};

/// Returns a map with a row of three seats split by an aisle, a row of two, and a standing area for 100.
#[must_use]
pub fn small_map() -> SeatMap {
    let category = |key: &str, name: &str| PriceCategory {
        key: key.to_owned(),
        name: name.to_owned(),
        color: "#336699".to_owned(),
    };
    let row = |label: &str, rank, seats| MapRow { section: 0, label: label.to_owned(), rank, seats };
    SeatMap {
        width: 1_000,
        height: 800,
        stage: Some(Stage {
            shape: "stage".to_owned(),
            label: "Stage".to_owned(),
            outline: vec![(200, 0), (800, 0), (800, 100), (200, 100)],
        }),
        categories: vec![category("best", "Best"), category("floor", "Floor")],
        sections: vec![Section { key: "stalls".to_owned(), name: "Stalls".to_owned(), rank: 0, color: None }],
        rows: vec![row("A", 0, 3), row("B", 1, 2)],
        seats: SeatColumns {
            x: vec![100, 200, 400, 100, 200],
            y: vec![300, 300, 300, 400, 400],
            labels: ["1", "2", "3", "1", "2"].map(str::to_owned).to_vec(),
            categories: vec![0; 5],
            flags: vec![
                SeatFlags::new(SeatKind::Accessible, false),
                SeatFlags::new(SeatKind::Companion, false),
                SeatFlags::new(SeatKind::Standard, true),
                SeatFlags::default(),
                SeatFlags::default(),
            ],
        },
        areas: vec![StandingArea {
            key: "floor".to_owned(),
            name: "Floor".to_owned(),
            section: 0,
            category: 1,
            capacity: 100,
            outline: vec![(100, 500), (900, 500), (900, 700)],
        }],
        drawing: None,
        best: None,
    }
}
