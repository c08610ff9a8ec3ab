use marquee_formats::import::EncodingHints;
use marquee_ledger::customers::contact::ContactInput;

use super::decision_tests::{interactive, read_subscribers};
use super::*;

/// Returns the details of a file's first row, and the texts of its notes.
fn read_row(text: &str, country: &str, chosen: &[(&str, &str)]) -> (ContactInput, String) {
    let chosen = chosen.iter().map(|(field, column)| ((*field).to_owned(), (*column).to_owned())).collect();
    let table = Table::<Field>::open(text.as_bytes(), EncodingHints::default(), &chosen).unwrap();
    let mut file = OrderFile::default();
    let contact = file.read_contact(&table.rows().next().unwrap(), country);
    (contact, file.notes.into_iter().map(|note| note.detail).collect())
}

#[test]
fn postal_addresses_have_the_order_of_their_country() {
    let american = "Address,Address 2,City,State,Zip,Country\n9 Elm St,Apt 12B,Springfield,MA,01103,USA";
    let german = "Straße;Hausnummer;PLZ;Ort\nLindenweg;4a;'01067;Dresden";
    for (text, country, expected) in [
        (american, "US", "9 Elm St\nApt 12B\nSpringfield, MA 01103"),
        (american, "DE", "9 Elm St\nApt 12B\nSpringfield, MA 01103\nUSA"),
        (german, "DE", "Lindenweg 4a\n01067 Dresden"),
        ("House no,Street,Town,Postcode\n12,High St,Leeds,LS1 4AP", "GB", "12 High St\nLeeds\nLS1 4AP"),
        (
            "Dirección,CP,Localidad,Provincia\nMayor 3,28901,Getafe,Madrid",
            "ES",
            "Mayor 3\n28901 Getafe\nMadrid",
        ),
        ("Address,ZIP code,City,Country\nRing 1,1010,Wien,AT", "DE", "Ring 1\n1010 Wien\nAustria"),
        (
            "Billing city,Home address 1,Home city,Home zip\nReno,1 Oak St,Troy,12180",
            "US",
            "1 Oak St\nTroy 12180",
        ),
        ("Address,City,Country\n,,France", "DE", ""),
    ] {
        assert_eq!(read_row(text, country, &[]), (ContactInput::filled("", expected, ""), String::new()));
    }
}

#[test]
fn further_columns_are_joined_unless_the_seller_chose_otherwise() {
    let text = "Home Phone,Cell Phone,Work phone,Notes,Comments\n555-0100,555-0101,555 0100,Aisle,Donor";
    let read = |chosen| read_row(text, "US", chosen).0;
    assert_eq!(read(&[]), ContactInput::filled("555-0100, 555-0101", "", "Aisle\nDonor"));
    let chosen = [("phone", ""), ("note", "Comments"), ("note_2", "")];
    assert_eq!(read(&chosen), ContactInput::filled("", "", "Donor"));
    assert_eq!(read_row("Home Phone,Cell Phone\n,555-0101", "US", &[]).0.phone.unwrap(), "555-0101");
    let british = read_row("Home Tel,Mobile Tel,Work Tel\n555-0100,555-0101,555-0102", "US", &[]).0;
    assert_eq!(british.phone.unwrap(), "555-0100, 555-0101, 555-0102");
}

#[test]
fn damaged_details_are_repaired_or_noted() {
    for (cells, phone, address, note) in [
        ("3.12555E+09;;;", "", "", "changed by a spreadsheet"),
        ("#NAME?;;;", "", "", "changed by a spreadsheet"),
        ("1715550123;;;", "1715550123", "", "no leading zero"),
        ("n/a;;;1067", "", "1067", "too short"),
        ("555123.0;;;10.115", "555123", "10115", ""),
        (";Weg;04.06.2027;", "", "Weg 04.06.2027", "looks like a date"),
        ("030 555 0123;Weg;4-6;", "030 555 0123", "Weg 4-6", ""),
    ] {
        let (contact, notes) = read_row(&format!("Telefon;Straße;Hausnummer;PLZ\n{cells}"), "DE", &[]);
        assert_eq!(contact, ContactInput::filled(phone, address, ""), "{cells}");
        assert!(notes.contains(note) && notes.is_empty() == note.is_empty(), "{cells}: {notes}");
    }
}

#[test]
fn rows_are_one_subscriber_unless_their_details_contradict() {
    for (first, second, is_same) in [
        (",555 0100,9 Elm St", ",(312) 555-0100,9 ELM ST.", true),
        (",555 0100,", ",,9 Elm St", true),
        (",555 0100,", ",555 0199,", false),
        (",,9 Elm St", ",,44 Lake Rd", false),
        ("jo@example.org,555 0100,", "jo@example.org,555 0199,", true),
        ("jo@example.org,555 0100,", ",555 0199,", false),
        ("jo@example.org,,9 Elm St", "jo@example.org,,44 Lake Rd", false),
    ] {
        let text =
            format!("Name,Row,Seat,Note,Email,Phone,Address\nJo,A,1,Aisle,{first}\nJo,A,2,Donor,{second}");
        let (found, file) = read_subscribers(&text, &interactive(serde_json::json!({})));
        let notes: Vec<&str> = found.iter().filter_map(|one| one.contact.note.as_deref()).collect();
        let expected: &[&str] = if is_same { &["Aisle\nDonor"] } else { &["Aisle", "Donor"] };
        assert_eq!((notes.as_slice(), file.notes.is_empty()), (expected, is_same), "{text}");
    }
}

#[test]
fn ditto_marks_and_line_breaks_do_not_change_whose_seat_it_is() {
    let text = "Name,Row,Seat\n\"Ada\r\nKing\",A,1\n\"\"\"\",ditto,2\nBo,B,1\n\"\"\"\",B,2\n";
    let (found, file) = read_subscribers(text, &interactive(serde_json::json!({})));
    let people: Vec<_> = found.iter().map(|one| (one.buyer.name.as_str(), one.seats.len())).collect();
    assert_eq!(people, [("Ada King", 2), ("Bo", 2)]);
    assert!(file.notes[0].detail.contains("ditto"));
}
