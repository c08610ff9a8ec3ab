//! Tests of the derive, with one record at two stages of its evolution.

use marquee_schema::{Level, Stored};
use serde::{Deserialize, Serialize};

/// The record as an older node knows it.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct OldOrder {
    total: u64,
}

/// The record after two fields were added. Both have the same type, so decoding one in the other's position
/// would raise no error and only a test can detect it.
#[derive(Debug, Clone, Copy, PartialEq, Stored, Deserialize)]
#[stored(since = 1, fields = 1)]
struct Order {
    total: u64,
    #[stored(since = 2)]
    #[serde(default)]
    fee: u64,
    #[stored(since = 4)]
    #[serde(default, rename = "vat")]
    tax: u64,
}

#[derive(Debug, PartialEq, Stored, Deserialize)]
enum Command {
    #[stored(since = 0, fields = 1)]
    Place {
        total: u64,
        #[stored(since = 2)]
        #[serde(default)]
        fee: u64,
        #[stored(since = 4)]
        #[serde(default)]
        tax: u64,
    },
    #[stored(since = 3)]
    Import(Vec<Option<Box<Order>>>),
    #[stored(since = 0)]
    #[serde(rename = "Flag")]
    SetFlags(#[stored(level = level_of_flags)] u8),
}

fn level_of_flags(flags: &u8) -> Level {
    if *flags > 1 { Level(5) } else { Level::FIRST }
}

#[test]
fn every_combination_of_two_added_fields_survives_a_round_trip() {
    for (fee, tax, bytes, level) in [
        (0, 0, &[0x91, 9][..], 0),
        (5, 0, &[0x92, 9, 5], 2),
        (0, 7, &[0x93, 9, 0, 7], 4),
        (5, 7, &[0x93, 9, 5, 7], 4),
    ] {
        let order = Order { total: 9, fee, tax };
        assert_eq!(rmp_serde::to_vec(&order).unwrap(), bytes);
        assert_eq!(rmp_serde::from_slice::<Order>(bytes).unwrap(), order);
        assert_eq!(rmp_serde::from_slice::<Order>(&rmp_serde::to_vec_named(&order).unwrap()).unwrap(), order);
        assert_eq!(serde_json::from_slice::<Order>(&serde_json::to_vec(&order).unwrap()).unwrap(), order);
        assert_eq!(order.required_level(), Level(level.max(1)));

        let command = Command::Place { total: 9, fee, tax };
        let bytes = [b"\x81\xa5Place", bytes].concat();
        assert_eq!(rmp_serde::to_vec(&command).unwrap(), bytes);
        assert_eq!(rmp_serde::from_slice::<Command>(&bytes).unwrap(), command);
        assert_eq!(command.required_level(), Level(level));
    }
}

#[test]
fn an_older_node_reads_a_record_unless_an_added_field_is_set() {
    let read = |fee| {
        rmp_serde::from_slice::<OldOrder>(&rmp_serde::to_vec(&Order { total: 9, fee, tax: 0 }).unwrap())
    };
    assert_eq!(read(0).unwrap(), OldOrder { total: 9 });
    assert!(read(5).is_err());
}

#[test]
fn a_value_requires_the_highest_level_of_its_contents() {
    let order = |fee, tax| Some(Box::new(Order { total: 9, fee, tax }));
    assert_eq!(Command::Import(vec![order(5, 0), None]).required_level(), Level(3));
    assert_eq!(Command::Import(vec![order(5, 0), order(0, 7), None]).required_level(), Level(4));
    assert_eq!(Command::SetFlags(1).required_level(), Level::FIRST);
    assert_eq!(Command::SetFlags(2).required_level(), Level(5));
}

#[test]
fn renamed_fields_and_variants_keep_their_stored_names() {
    let order = Order { total: 9, fee: 0, tax: 7 };
    assert_eq!(serde_json::to_string(&order).unwrap(), r#"{"total":9,"fee":0,"vat":7}"#);
    assert_eq!(serde_json::to_string(&Command::SetFlags(1)).unwrap(), r#"{"Flag":1}"#);
}
