//! Requires that every worker and every kind of command is either measured or listed in `unmeasured.txt`.

use std::collections::BTreeSet;

use super::Report;
use crate::decisions::read_sections;

const TABLE: &str = "unmeasured.txt";

/// Returns the changes that the table needs.
pub(super) fn check(small: &Report, large: &Report) -> Vec<String> {
    let mut known = command_kinds();
    known.extend(large.costs.keys().filter(|name| name.starts_with("worker ")).cloned());
    // An idle worker is polled too, so only its rows prove that it ran a round.
    let is_measured = |name: &str| {
        if name.starts_with("worker ") {
            large.cost(name).rows > 0
        } else {
            small.cost(name).size > 0 && large.cost(name).size > 0
        }
    };
    let unmeasured = listed_names("unmeasured");
    let intermittent = listed_names("intermittent");
    let listed = &unmeasured | &intermittent;

    let missing = known.difference(&listed).filter(|name| !is_measured(name.as_str()));
    let obsolete =
        listed.difference(&known).chain(unmeasured.iter().filter(|name| is_measured(name.as_str())));
    let unknown = large.costs.keys().filter(|name| {
        name.starts_with("command ") && !name.starts_with("command log ") && !known.contains(name.as_str())
    });
    let failures = [
        describe(&format!("exercise these in rows.txt, or add the lines to {TABLE} under a reason"), missing),
        describe(&format!("remove these lines from {TABLE}"), obsolete),
        describe("these commands ran, but `command_kinds` does not return them", unknown),
    ];
    failures.into_iter().flatten().collect()
}

fn describe<'n>(heading: &str, names: impl Iterator<Item = &'n String>) -> Option<String> {
    let lines: Vec<&str> = names.map(String::as_str).collect();
    (!lines.is_empty()).then(|| format!("{heading}:\n  {}", lines.join("\n  ")))
}

fn listed_names(keyword: &str) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for section in read_sections(TABLE, keyword) {
        assert!(!section.title.is_empty(), "{TABLE} gives no reason for {:?}", section.lines);
        names.extend(section.lines);
    }
    names
}

/// Returns the names under which the state machine counts commands. The golden files list every stored variant.
fn command_kinds() -> BTreeSet<String> {
    let files = ["../ledger/golden.txt", "state/golden.txt"];
    let golden = files.map(|file| std::fs::read_to_string(file).unwrap()).join("\n");
    let mut kinds = BTreeSet::from(["command Sandbox Rows".to_owned()]);
    let mut add = |scope: &str, command_type: &str| {
        for name in variants(&golden, command_type) {
            kinds.insert(format!("command {scope} {name}"));
        }
    };
    for part in variants(&golden, "machine::components::Command") {
        match part {
            "Ledger" => add(part, "command::Command"),
            "Catalog" => {
                add(part, "catalog::command::Action");
                add(part, "catalog::command::Command");
            }
            "Sandbox" => {}
            "Shards" => add(part, "shards::command::Step"),
            "Audit" => add(part, "audit::component::Command"),
            _ => add(part, &format!("{}::command::Command", part.to_lowercase())),
        }
    }
    for scope in variants(&golden, "box_office::OfficeCommand") {
        match scope {
            "Desk" => add(scope, "box_office::till::DeskCommand"),
            "Venue" => add(scope, "box_office::allotment::AllotmentCommand"),
            "Door" => add(scope, "door::DoorCommand"),
            "Branch" => add(scope, "box_office::allotment::BranchCommand"),
            _ => add(scope, &format!("box_office::{}::{scope}Command", scope.to_lowercase())),
        }
    }
    // A box office's commands and the catalog's actions count under their own names.
    kinds.remove("command Ledger Office");
    for carrier in ["Act", "WithSetup", "WithTerms", "WithTicketPolicies", "WithVisitorNotes"] {
        kinds.remove(&format!("command Catalog {carrier}"));
    }
    kinds
}

/// Reads an enum's variants from lines of the form `PATH.VARIANT/LENGTH ...`.
fn variants<'g>(golden: &'g str, path: &str) -> BTreeSet<&'g str> {
    let lines = golden.lines().filter_map(|line| line.strip_prefix(path)?.strip_prefix('.'));
    let names: BTreeSet<&str> = lines.filter_map(|rest| rest.split('/').next()).collect();
    assert!(!names.is_empty(), "no golden file has the enum {path}: update `command_kinds`");
    names
}
