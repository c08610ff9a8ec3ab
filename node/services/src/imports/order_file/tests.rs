use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;
use marquee_formats::import::EncodingHints;
use marquee_ledger::command::SeatOrArea::{self, Area, Seat};
use marquee_state::catalog::example::small_map;

use super::buyers::read_attendee;
use super::seats::SeatFinder;
use super::table::Row;
use super::values::Status::{self, CheckedIn, Paid, Void};
use super::*;

fn open(file: impl AsRef<[u8]>) -> Table {
    Table::open(file.as_ref(), EncodingHints::default(), &BTreeMap::new()).unwrap()
}

fn status_of(row: &Row<'_>) -> Option<Status> {
    row.status_with_flags(row.stated_status().ok()?).ok()
}

fn statuses(table: &Table) -> Vec<Option<Status>> {
    table.rows().map(|row| status_of(&row)).collect()
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

fn describe(row: &Row<'_>) -> String {
    let [order, barcode] = [Field::Order, Field::Barcode].map(|field| row.code(field).unwrap());
    let status = status_of(row).unwrap();
    let price = row.price("EUR").unwrap();
    format!("{order} {status:?} {price} {} {barcode}", OrderFile::default().read_buyer(row).unwrap().name)
}

#[test]
fn ordinary_variants_give_the_same_rows() {
    let plain = "order,status,price,name,barcode\nA1,paid,12.50,Zoë Roth,007\n";
    let marked = format!("\u{feff}{plain}");
    let texts = [
        plain.to_owned(),
        marked.clone(),
        plain.replace('\n', "\r\n"),
        plain.replace('\n', "\r"),
        plain.replace(',', ";").replace('.', ","),
        plain.replace(',', "\t"),
        plain
            .replace(',', ";")
            .replace("barcode", "barcode;\"Remarks (cast, crew, doors, bar, ushers, parking, other)\""),
        format!("sep=;\n{}", plain.replace(',', ";")),
        plain.replace('\n', "\n\n,,,,\n"),
        plain.replace("007", "=\"007\""),
        format!("Tickets, spring\n\n{plain}Total,,12.50,,\n"),
        " BARCODE ,Last Name,first_name,Price (EUR),Status,Order #\n007,Roth,Zoë,€12.5, PAID ,A1".to_owned(),
    ];
    let encoded: [Vec<u8>; 3] = [
        marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        encoding_rs::WINDOWS_1252.encode(plain).0.into_owned(),
        gzip(plain.as_bytes()),
    ];
    for file in texts.map(String::into_bytes).into_iter().chain(encoded) {
        let rows: Vec<String> = open(&file).rows().map(|row| describe(&row)).collect();
        assert_eq!(rows, ["A1 Paid 1250 Zoë Roth 007"], "{}", String::from_utf8_lossy(&file));
    }
}

#[test]
fn pretix_exports_are_recognized() {
    let positions = open(
        "Order code,Position ID,Status,Date,Start date,Price,Ticket secret,Blocked\n\
         Q7,1,paid,Gala,2030-05-03 19:30:00,9,k2,\nQ7,2,canceled\nQ8,1,pending\nQ9,1,expired\nR1,1,paid,,,,,Yes\n",
    );
    assert_eq!(statuses(&positions), [Some(Paid), Some(Void), None, Some(Void), Some(Void)]);
    let first = positions.rows().next().unwrap();
    let cells = [Field::Event, Field::Date, Field::StartsAt, Field::Barcode].map(|field| first.get(field));
    assert_eq!(cells, ["Gala", "", "2030-05-03 19:30:00", "k2"]);

    let header = "Order code,Price,Start date,Checked in,Automatically checked in";
    assert!(missing_columns(&open(header).columns, &ReadOptions::default()).is_empty());
    let list = open(format!("{header},Paid\nQ7,9,,,No,Yes\nQ7,9,,2030-05-03 19:02,No,Yes\nQ8,9,,,No,No\n"));
    assert_eq!(statuses(&list), [Some(Paid), Some(CheckedIn), None]);
    let spanish = open("Código del pedido,Precio,Secreto,Registro automático,Estado\nQ7,9,k2,No,Jalisco\n");
    assert_eq!(statuses(&spanish), [Some(Paid)]);
}

#[test]
fn eventbrite_attendees_need_a_paid_order() {
    let table = open(
        "Order #,Attendee Status,Order Type,Ticket Type\n1,Attending,Eventbrite Completed\n2,Checked In,Free Order\n\
         3,Not Attending,Free Order\n4,Attending,Unpaid\n5,Attending,Partially Refunded\n",
    );
    assert_eq!(statuses(&table), [Some(Paid), Some(CheckedIn), Some(Void), None, Some(Paid)]);
}

#[test]
fn the_attendee_is_read_beside_the_buyer() {
    for (header, cells, buyer, attendee) in [
        ("Attendee name,Invoice address name", "Ben Roth,Ada King", "Ada King", "Ben Roth"),
        ("Attendee name,Invoice address name", "Ben Roth,", "Ben Roth", "Ben Roth"),
        ("name,attendee", "Ada King,Ben Roth", "Ada King", "Ben Roth"),
        ("name,attendee", "Ada King,", "Ada King", ""),
        ("name,billing_name", "Ben Roth,Acme", "Acme", "Ben Roth"),
        ("Buyer,Attendee first name,Attendee last name", "Ada King,Ben,Roth", "Ada King", "Ben Roth"),
        (
            "Attendee #,Attendee Status,Ticket Type,First Name,Last Name,Buyer First Name,Buyer Last Name",
            "4711,Attending,Adult,Ben,Roth,Ada,King",
            "Ada King",
            "Ben Roth",
        ),
    ] {
        let table = open(format!("order,price,{header}\n1,9,{cells}\n"));
        let row = table.rows().next().unwrap();
        assert_eq!(OrderFile::default().read_buyer(&row).unwrap().name, buyer, "{header}");
        assert_eq!(read_attendee(&row).unwrap(), attendee, "{header}");
    }
}

#[test]
fn eventbrite_report_without_a_status_is_recognized() {
    let table = open(
        "Order ID,Ticket type,Seating location 1,Seating location 2,Seating location 3,Barcode number,Scanned in\n\
         31,Adult,Stalls,B,2,0031,Yes\nTOTALS,,,,,,\n",
    );
    assert_eq!(OrderFile::new(&table, &ReadOptions::default()).source, Some("Eventbrite"));
    assert_eq!(statuses(&table), [Some(CheckedIn)]);
    assert_eq!(SeatFinder::new(&small_map()).find(&table.rows().next().unwrap()), Ok(Seat(4)));
}

#[test]
fn order_times_are_local_unless_they_have_an_offset() {
    let zone = jiff::tz::TimeZone::get("Europe/Berlin").unwrap();
    let conventions = marquee_formats::datetime::ConventionDetector::default().conventions("DE");
    for (text, utc) in [
        ("2024-03-01 10:15:00", "2024-03-01T09:15:00Z"),
        ("2024-03-01 10:15:00-05:00", "2024-03-01T15:15:00Z"),
        ("1/3/2024 7:30", "2024-02-29T23:00:00Z"),
        // This hour occurs twice.
        ("27.10.2024 02:30", "2024-10-27T00:30:00Z"),
    ] {
        let expected = utc.parse::<jiff::Timestamp>().unwrap().as_millisecond().unsigned_abs();
        assert_eq!(values::parse_past_ms(text, conventions, &zone), Some(expected), "{text}");
    }
}

#[test]
fn payment_and_consent_are_never_guessed() {
    let table = open("order,status,consent\n1,on hold,maybe\n2,,\n3,1,no\n4,partially refunded,Yes\n");
    assert_eq!(statuses(&table), [None; 4]);
    assert!(table.rows().map(|row| row.has_consent()).eq([false, false, false, true]));
    let missing = missing_columns(&open("order,price,start,Zustand").columns, &ReadOptions::default());
    assert!(matches!(missing.as_slice(), [(Field::Status, _)]));
}

#[test]
fn rounded_barcodes_are_errors_on_their_lines() {
    let table =
        open("Spring\norder;status;barcode\n1;;1.23E+17\n\n2;;1,23E+17\n3;;1e+17\n4;;123E17\n5;;a+e.1\n");
    assert!(table.rows().filter(|row| row.code(Field::Barcode).is_err()).map(|row| row.line).eq([3, 5, 6]));
}

#[test]
fn chosen_columns_replace_detected_ones() {
    let barcode = |field: &str, column: &str| {
        let chosen = BTreeMap::from([(field.to_owned(), column.to_owned())]);
        let table =
            Table::<Field>::open(b"Spring\nbarcode,Key,Key\na,b,c\n", EncodingHints::default(), &chosen)
                .ok()?;
        table.rows().next().map(|row| row.get(Field::Barcode).to_owned())
    };
    assert_eq!([" KEY", "Key (3)", ""].map(|column| barcode("barcode", column).unwrap()), ["b", "c", ""]);
    assert_eq!((barcode("barcode", "Other"), barcode("color", "Key")), (None, None));
}

#[test]
fn seats_and_areas_are_found_by_their_labels() {
    let finder = SeatFinder::new(&small_map());
    let find = |file: &str| -> Vec<Option<SeatOrArea>> {
        open(file).rows().map(|row| finder.find(&row).ok()).collect()
    };
    let known = find("order,section,row,seat\n1,STALLS,Row b,02\n2,,,A-3\n3,Floor,,\n4,,,\n");
    assert_eq!(known, [Seat(4), Seat(2), Area(0), Area(0)].map(Some));
    assert_eq!(find("section,row,seat,area\nCircle,A,1,\n,B,3,\n,A,,\n,,,Pit\n"), [None; 4]);
    assert_eq!(find("order,price,product\n1,9,Floor\n2,9,Regular\n"), [Some(Area(0)), None]);
}

#[test]
fn oversized_files_are_rejected() {
    let error =
        |file: &[u8]| Table::<Field>::open(file, EncodingHints::default(), &BTreeMap::new()).err().unwrap();
    assert!(error(&gzip(&vec![b'a'; 1 << 20]).repeat(41)).contains("40 MiB"));
    assert!(error(format!("order\n{}", "1\n".repeat(ROWS_MAX + 1)).as_bytes()).contains("150000 rows"));
}
