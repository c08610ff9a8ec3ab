//! The parts of the OpenAPI document that guide its reader: groups of tags, roles and example requests.

use marquee_http::routes;
use marquee_http::routing::{AccessRule, Route};
use serde_json::{Value, json};

/// The tags by reader, in the order in which the reference lists them. Each has its name and its title.
const TAG_GROUPS: [(&str, &[(&str, &str)]); 3] = [
    (
        "Buyers",
        &[
            ("catalog", "Events and venues"),
            ("selling", "Buying tickets"),
            ("performances", "Waiting lists"),
            ("reviews", "Reviews"),
            ("accounts", "Accounts and sessions"),
            ("support", "Support"),
        ],
    ),
    ("Sellers", &[("organizing", "Back office"), ("box office", "Box office")]),
    ("Operators", &[("cluster", "Cluster"), ("node", "Node")]),
];

pub(crate) fn add_to(document: &mut Value) {
    group_tags(document);
    for route in routes::ALL {
        let Some(operation) = find_operation(document, route) else { continue };
        let description = operation["description"].as_str().unwrap_or_default();
        operation["description"] = format!("**Role:** {}.\n\n{description}", role(route)).trim_end().into();
    }
    add_examples(document);
}

fn group_tags(document: &mut Value) {
    let mut groups = Vec::new();
    for (reader, tags) in TAG_GROUPS {
        groups.push(
            json!({"name": reader, "tags": tags.iter().map(|(name, _title)| name).collect::<Vec<_>>()}),
        );
        for tag in document["tags"].as_array_mut().into_iter().flatten() {
            if let Some((_name, title)) = tags.iter().find(|(name, _title)| tag["name"] == *name) {
                tag["x-displayName"] = json!(title);
            }
        }
    }
    document["x-tagGroups"] = groups.into();
}

fn find_operation<'d>(document: &'d mut Value, route: &Route) -> Option<&'d mut Value> {
    document["paths"].get_mut(route.path)?.get_mut(route.method.as_str().to_lowercase())
}

/// Words a route's access rule. `start.js` sorts the operations by the first word.
fn role(route: &Route) -> String {
    let role = match route.who {
        AccessRule::Anyone => "anyone",
        AccessRule::Holder => "holder of the resource's token or account",
        AccessRule::SignedIn => "signed-in user",
        AccessRule::Organizer => "organizer",
        AccessRule::Staff => "box office staff",
        AccessRule::Support => "support",
        AccessRule::Operator => "operator",
    };
    match route.permission {
        Some(permission) => {
            format!("{role}. A member or API key of the seller needs the permission `{permission:?}`")
        }
        None => role.to_owned(),
    }
}

/// Adds the requests of `introduction.md`. The viewer would otherwise fill in all fields, even those that exclude each
/// other.
fn add_examples(document: &mut Value) {
    for (route, example) in [
        (
            &routes::ACCOUNTS,
            json!({"email": "buyer@example.com", "password": "row C by the aisle", "name": "Buyer"}),
        ),
        (&routes::SESSIONS_POST, json!({"email": "buyer@example.com", "password": "row C by the aisle"})),
        (&routes::PERFORMANCE_HOLDS, json!({"best_available": {"quantity": 1}})),
        (
            &routes::BOOKINGS,
            json!({"hold_id": "hld_01kc0000000000000000000000", "payment": {"method": "card_ok"}}),
        ),
    ] {
        if let Some(operation) = find_operation(document, route) {
            operation["requestBody"]["content"]["application/json"]["example"] = example;
        }
    }
}
