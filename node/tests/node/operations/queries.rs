//! The registry of the queries that nodes send each other. This program links every crate that adds to it.

use std::collections::{BTreeMap, BTreeSet};

use marquee_cluster::queries::accounts::{AccountByEmail, AccountOrdersQuery};
use marquee_cluster::queries::registry::Registration;
use marquee_cluster::queries::{Query, RemoteQuery};
use marquee_cluster::rpc::{RpcRequest, encode_message};
use marquee_ledger::AccountId;
use serde::de::IgnoredAny;
use serde_json::{Value, json};

#[test]
fn query_names_and_the_access_of_box_offices_are_as_listed() {
    let describe = |query: &Registration| {
        let result = query.result_name.map(|name| format!(" -> {name}")).unwrap_or_default();
        let access = if query.has_confined_access { " confined" } else { "" };
        format!("{}{result}{access}", query.name)
    };
    let is_listed = |query: &&Registration| query.result_name.is_some() || query.has_confined_access;
    let registered: BTreeSet<String> = Registration::all().filter(is_listed).map(describe).collect();
    let lines = include_str!("queries.txt").lines().filter(|line| !line.starts_with('#'));
    assert_eq!(registered, lines.map(str::to_owned).collect());
}

#[test]
fn no_two_queries_have_the_same_name() {
    let mut names = BTreeSet::new();
    for query in Registration::all() {
        assert!(names.insert(query.name), "{} is registered twice", query.name);
    }
    assert!(names.contains("SalesReport"), "the queries of the services are missing");
}

#[test]
fn query_wire_names_match_earlier_versions() {
    let sent = |request: RpcRequest| encode_message(&request).slice(1..);
    let email = sent(AccountByEmail("ann@example.org".to_owned()).to_request());
    let email: Value = rmp_serde::from_slice(&email).unwrap();
    assert_eq!(email, json!({"Query": {"AccountByEmail": "ann@example.org"}}));
    let orders = sent(AccountOrdersQuery { account: AccountId(7), before: None, limit: 20 }.to_request());
    let orders: BTreeMap<String, BTreeMap<String, BTreeMap<String, IgnoredAny>>> =
        rmp_serde::from_slice(&orders).unwrap();
    assert!(orders["Query"]["OrdersOf"].keys().eq(["account", "before", "limit"]));
    let unit: Value = rmp_serde::from_slice(&sent(RpcRequest::Query(Query::COPY_STATUS))).unwrap();
    assert_eq!(unit, json!({"Query": "CopyStatus"}));
}
