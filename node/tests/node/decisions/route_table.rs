//! Reads `routes.txt`, which has one row for each route.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use marquee_http::routes;
use marquee_http::routing::Route;

use super::{Section, read_sections, split_word};

pub(crate) const TABLE: &str = "routes.txt";

/// Every row, in the order of the file.
pub(crate) static ROWS: LazyLock<Vec<RouteRow>> =
    LazyLock::new(|| read_sections(TABLE, "route").iter().map(RouteRow::parse).collect());

/// A route's row and the lines below it. The top of the file explains them.
pub(crate) struct RouteRow {
    pub(crate) route: &'static Route,
    /// Each is `AUDIENCE` or `AUDIENCE | REQUEST`.
    pub(super) admissions: Vec<String>,
    pub(crate) policy: Option<String>,
    pub(super) is_unavailable: bool,
    pub(crate) replay: Option<Replay>,
    pub(super) pairs: Vec<Section>,
    is_late: bool,
    pub(super) is_unpaired: bool,
    pub(super) is_action: bool,
    /// The text of each `edit` line.
    pub(super) edits: Vec<String>,
}

/// Whether a repeated submission of a form must get the first outcome.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Replay {
    Required,
    Never,
}

impl RouteRow {
    pub(crate) fn name(&self) -> String {
        route_name(self.route)
    }

    fn parse(section: &Section) -> Self {
        let title = &section.title;
        let (name, admission) = title.split_once(" | ").unwrap_or_else(|| panic!("{title} has no audience"));
        let route = routes::ALL.iter().find(|route| split_word(name) == (route.method.as_str(), route.path));
        let mut row = Self {
            route: route.unwrap_or_else(|| panic!("{TABLE} lists {name}, which is no route")),
            admissions: vec![admission.to_owned()],
            policy: None,
            is_unavailable: false,
            replay: None,
            pairs: Vec::new(),
            is_late: false,
            is_unpaired: false,
            is_action: false,
            edits: Vec::new(),
        };
        for line in &section.lines {
            row.add_line(line);
        }
        row
    }

    fn add_line(&mut self, line: &str) {
        let (keyword, text) = split_word(line);
        let has_reason = !text.is_empty();
        match keyword {
            "admit" => self.admissions.push(text.to_owned()),
            "policy" => self.policy = Some(text.to_owned()),
            "unavailable" if has_reason => self.is_unavailable = true,
            "replay" if ["tested", "untested"].contains(&text) => self.replay = Some(Replay::Required),
            "replay" if text.starts_with("never ") => self.replay = Some(Replay::Never),
            "action" if text.is_empty() => self.is_action = true,
            "edit" => self.edits.push(text.to_owned()),
            "pair" => self.pairs.push(Section { title: text.to_owned(), lines: Vec::new() }),
            "late" if has_reason => self.is_late = true,
            "unpaired" if has_reason => self.is_unpaired = true,
            _ => match self.pairs.last_mut() {
                Some(pair) => pair.lines.push(line.to_owned()),
                None => panic!("{} has an invalid line: {line}", route_name(self.route)),
            },
        }
    }
}

/// Returns the pairs of all forms, in the order in which they run.
pub(super) fn pairs() -> impl Iterator<Item = &'static Section> {
    let mut rows: Vec<&RouteRow> = ROWS.iter().collect();
    rows.sort_by_key(|row| row.is_late);
    rows.into_iter().flat_map(|row| &row.pairs)
}

fn route_name(route: &Route) -> String {
    format!("{} {}", route.method, route.path)
}

#[test]
fn every_route_has_one_row() {
    let mut listed = BTreeSet::new();
    for row in ROWS.iter() {
        assert!(listed.insert(row.route.index), "{TABLE} lists {} twice", row.name());
    }
    let missing = routes::ALL.iter().filter(|route| !listed.contains(&route.index));
    let missing: Vec<String> = missing.map(|route| route_name(route)).collect();
    assert!(missing.is_empty(), "add these routes to {TABLE}: {missing:#?}");
}
