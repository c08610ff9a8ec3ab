use marquee_formats::import::EncodingHints;
use marquee_ledger::command::SeatOrArea::{self, Area, Seat};
use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::packages::{PackagePrice, Subscriber};
use marquee_state::catalog::example::small_map;
use marquee_state::catalog::seat_map::SeatMap;
use serde_json::{Value, json};

use super::mapping::ValueList;
use super::seats::SeatFinder;
use super::*;

pub(super) fn interactive(values: Value) -> ReadOptions {
    let values = serde_json::from_value(values).unwrap();
    ReadOptions { values, is_interactive: true, ..ReadOptions::default() }
}

pub(super) fn read_subscribers(text: &str, options: &ReadOptions) -> (Vec<Subscriber>, OrderFile) {
    let prices =
        ["adult", "student"].map(|name| PackagePrice::new("best".to_owned(), name.to_owned(), 9_000));
    let (mut found, file) =
        subscribers::read_with_options(text.as_bytes(), options, &small_map(), "Fridays", &prices).unwrap();
    found.sort_by_key(|(line, _subscriber)| *line);
    (found.into_iter().map(|(_line, subscriber)| subscriber).collect(), file)
}

fn undecided(file: &OrderFile) -> Vec<&str> {
    file.values.iter().filter(|value| value.target.is_none()).map(|value| value.value.as_str()).collect()
}

/// Returns the places of each row, or `None` if it is not imported.
fn expand(map: &SeatMap, rows: &str, options: &ReadOptions) -> Vec<Option<Vec<SeatOrArea>>> {
    let text = format!("row|seat|quantity\n{rows}");
    let table = Table::<Field>::open(text.as_bytes(), EncodingHints::default(), &BTreeMap::new()).unwrap();
    let finder = SeatFinder::new(map);
    let mut list = ValueList::new(options);
    let expanded = table.rows().map(|row| {
        let mut places = list.places(&row, &finder).ok()?;
        list.apply_quantity(&row, &mut places).ok().map(|()| places)
    });
    expanded.collect()
}

#[test]
fn quantities_and_seat_ranges_are_expanded_only_for_a_person() {
    let mut map = small_map();
    let options = interactive(json!({}));
    let all = Some(vec![Seat(0), Seat(1), Seat(2)]);
    let rows = "A|1-3|\nA|1, 2 & 3|3\n|A1–A3|\nA|3 - 1|\n";
    assert_eq!(expand(&map, rows, &options), vec![all.clone(); 4]);
    assert_eq!(expand(&map, "||2\n", &options), [Some(vec![Area(0); 2])]);
    assert_eq!(expand(&map, "A|1-3|\n||2\n", &ReadOptions::default()), [None, None]);
    let invalid = "A|1-4|\nA|1-2|3\nA|1|2\nA|1,1|\n||0\n||1001\n||1.5\n";
    assert_eq!(expand(&map, invalid, &options), vec![None; 7]);
    let crowd = expand(&map, &"||1000\n".repeat(101), &options);
    assert!(crowd[99].is_some() && crowd[100].is_none());

    map.seats.labels[..3].clone_from_slice(&["2", "1", "3"].map(str::to_owned));
    assert_eq!(expand(&map, "A|1-3|\n", &options), [Some(vec![Seat(1), Seat(2)])], "odd seats on one side");
    map.seats.labels[..3].clone_from_slice(&["12", "14", "15"].map(str::to_owned));
    assert_eq!(expand(&map, "A|12-15|\n", &options), [all]);
    map.seats.labels[..3].clone_from_slice(&["1", "2", "26"].map(str::to_owned));
    assert_eq!(expand(&map, "A|1/2/26|\n", &options), [None], "a spreadsheet turned 1-2 into a date");
}

#[test]
fn the_seller_decides_series_statuses_sections_and_ticket_types() {
    let text = "Name,Section,Row,Seat,Ticket type,Status,Series\nAda,Orch,A,1-2,Adult,Current,FRIDAYS\n\
        Bo,Stalls,A,3,Rate 2,Current,Fridays\nCy,Stalls,B,1,Adult,Moved away,Fridays\nDi,Stalls,A,1,Adult,Current,Sundays\n";
    let (found, file) = read_subscribers(text, &interactive(json!({})));
    assert_eq!(undecided(&file), ["Current", "Moved away", "Rate 2", "Orch", "Sundays"]);
    assert_eq!((found.len(), file.undecided_rows), (0, 4));
    let values = json!({
        "status": {"Current": "import", "Moved away": ""}, "product": {"Rate 2": "student"},
        "section": {"Orch": "Stalls"}, "series": {"Sundays": ""},
    });
    let (_found, file) = read_subscribers(text, &interactive(values));
    let rows =
        file.sample.iter().map(|row| ["name", "seat", "ticket_type"].map(|field| row.cells[field].as_str()));
    assert!(rows.eq([["Ada", "Stalls A 1, A 2", "adult, adult"], ["Bo", "Stalls A 3", "student"]]));
    assert_eq!((file.report.error_count, file.report.tickets.skipped), (0, 2));
}

#[test]
fn subscribers_keep_their_own_seats_and_contact_details() {
    let text = format!(
        "Customer no,Name,Email,Row,Seat,Status,Phone,Address,City,Note\n7,Kim,kim@example.org,A,1,Current,,Elm St 2,Leeds,\n\
         ,Kim,,A,2,Current,0113 496 0000,,,Aisle\n8,Kim,,A,3,Current,{},,,\n9,Lee,none,B,1,Current,,,,\n\
         10,Max,max@example.org; eve@example.org,B,2,Current,,,,\n",
        "1".repeat(51)
    );
    let (found, file) = read_subscribers(&text, &interactive(json!({"status": {"Current": "import"}})));
    let people: Vec<_> = found.iter().map(|one| (one.buyer.email.as_str(), one.seats.len())).collect();
    assert_eq!(people, [("kim@example.org", 2), ("", 1), ("", 1), ("max@example.org", 1)]);
    let expected = ContactInput::filled("0113 496 0000", "Elm St 2\nLeeds", "Aisle");
    assert_eq!((&found[0].contact, found[1].contact.is_empty()), (&expected, true));
    assert!(file.notes.iter().map(|note| note.line).eq([4, 5, 6].map(Some)));

    // A client that makes no decisions learns which columns it would have to choose.
    let (found, file) = read_subscribers(&text, &ReadOptions::default());
    assert_eq!((found.len(), found[0].seats.len(), file.report.error_count), (1, 3, 2));
    assert!(file.notes[0].detail.ends_with(r#""Customer no""#));
    assert!(file.sample.is_empty());
}
