//! `marquee cluster promote` and `marquee cluster conflicts`.

use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;
use std::time::Duration;

use marquee_api::operations::status_types::{CatalogChange, ChangePlanBody, ConflictBody, ConflictsBody};
use marquee_formats::amount::format_decimal;
use marquee_services::operations::status_types::{ClusterStatusBody, TakeoverBody};
use serde_json::{Value, json};

use super::changes::format_change;
use super::client::OperatorClient;
use super::encode_path_segment;
use super::recovery_steps::{FIRST_STEP, decision_word};
use super::rollback_report::RollbackReport;
use super::table::Table;
use crate::cli::deadline::Deadline;
use crate::cli::discarded::DiscardedReport;
use crate::cli::{CliError, output};

/// How long `promote` waits for its takeovers, and `conflicts --settle` for the list to close.
const TAKEOVER_WAIT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(200);
const DOOR_NOTICE: &str = "The offline box office will not know the tickets that are sold after the promotion. \
    At its doors, each phone then decides alone on them, so two phones can admit the same ticket. \
    Keep the door page open on those phones until the box office has reconnected and their scans are synced.\n";

/// Arguments of `promote`.
pub(super) struct PromoteArgs {
    pub(super) of: String,
    pub(super) to: Option<String>,
    pub(super) accept_loss: bool,
    pub(super) plan: bool,
}

/// The operator's decisions on the orders in conflict after a takeover, as lists of order ids.
#[derive(Default)]
pub(super) struct ConflictVerdicts {
    pub(super) keep: Vec<String>,
    pub(super) refund: Vec<String>,
    pub(super) leave: Vec<String>,
    /// Whether to mark the box office's remaining catalog changes as reviewed.
    pub(super) settle: bool,
}

/// Takes over one or all venues of a box office, or prints the plan.
pub(super) async fn promote(
    client: &mut OperatorClient,
    args: &PromoteArgs,
    json: bool,
) -> Result<ExitCode, CliError> {
    let cluster = client.fetch_status(0).await?;
    let kind = if is_node(&cluster, &args.of) { "nodes" } else { "venues" };
    let path = format!("/v1/cluster/{kind}/{}/promotion?plan={}", encode_path_segment(&args.of), args.plan);
    let mut form = json!({ "accept_loss": args.accept_loss });
    if let Some(to) = &args.to {
        form["to"] = to.clone().into();
    }
    let change: ChangePlanBody = client.request_json("POST", &path, Some(&form)).await?;
    let mut result = json!(change);
    print_text(json, &client.options.complete(&format_change(&change)));
    let started = change.steps.iter().filter(|step| step.kind == "venue-taken-over").count();
    if started > 0 {
        print_text(json, DOOR_NOTICE);
    }
    if change.decided && started > 0 {
        output::notice("Waiting for the takeover, and comparing the ledger with the payment gateway.");
        let takeovers = await_takeovers(client, &cluster.takeovers, started);
        if tokio::time::timeout(TAKEOVER_WAIT, takeovers).await.is_ok() {
            let report = RollbackReport::fetch(client).await;
            print_text(json, &client.options.complete(&report.to_text()));
            result["report"] = json!(report);
        } else {
            let text = format!("The takeover continues in the background. Wait until it ends.\n{FIRST_STEP}");
            output::notice(client.options.complete(&text).trim_end());
        }
    }
    if json {
        output::json(&result);
    }
    Ok(ExitCode::SUCCESS)
}

/// Waits until `count` takeovers have ended that had not ended in `before`. Retries failed requests.
async fn await_takeovers(client: &mut OperatorClient, before: &[TakeoverBody], count: usize) {
    let ended = |takeovers: &[TakeoverBody]| -> BTreeSet<_> {
        takeovers
            .iter()
            .filter(|takeover| takeover.state != "under-way")
            .map(|takeover| takeover.venue)
            .collect()
    };
    let before = ended(before);
    while !client
        .fetch_status(0)
        .await
        .is_ok_and(|now| ended(&now.takeovers).difference(&before).count() >= count)
    {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn print_text(json: bool, text: &str) {
    if !json {
        output::text(text);
    }
}

/// Returns whether `called` is the id or name of a node. A plain number identifies a venue, not a node.
fn is_node(cluster: &ClusterStatusBody, called: &str) -> bool {
    // A removed box office is no longer in the node list, but its group still names it as the preferred
    // leader.
    cluster.nodes.iter().any(|node| node.id == called || node.name == called)
        || cluster.groups.iter().any(|group| group.preferred == called)
}

/// Submits the operator's decisions on conflicting orders, if any. Then lists the venue's conflicts, or all
/// takeovers if no venue is given.
pub(super) async fn resolve_conflicts(
    client: &mut OperatorClient,
    venue: Option<&str>,
    verdicts: &ConflictVerdicts,
    all: bool,
    json: bool,
) -> Result<ExitCode, CliError> {
    let ConflictVerdicts { keep, refund, leave, .. } = verdicts;
    for (verdict, orders) in [("keep", keep), ("refund", refund), ("leave", leave)] {
        for order in orders {
            let path = format!("/v1/cluster/conflicts/{}/verdict", encode_path_segment(order));
            client.send_ignoring_body("POST", &path, &json!({ "verdict": verdict })).await?;
        }
    }
    let (words, value, is_settled) = match venue {
        None if all || !json => return print_unresolved(client, json).await,
        None => {
            let takeovers = client.fetch_status(0).await?.takeovers;
            (String::new(), json!(takeovers), takeovers.is_empty())
        }
        Some(venue) => {
            if verdicts.settle {
                let path = format!("/v1/cluster/venues/{}/conflicts/settlement", encode_path_segment(venue));
                client.send_ignoring_body("POST", &path, &json!({})).await?;
                let advice = "It continues in the background; check `marquee cluster conflicts`";
                let mut deadline = Deadline::new("the settlement", TAKEOVER_WAIT, advice);
                while fetch_all_conflicts(client, venue).await?.takeover.is_some() {
                    deadline.check(0, "the box office is deleting its copy of the venue")?;
                    tokio::time::sleep(POLL_INTERVAL).await;
                }
            }
            let output = fetch_all_conflicts(client, venue).await?;
            let text = format_conflicts(&output, &fetch_titles(client, performance_ids(&output)).await);
            (text, json!(output), output.takeover.is_none())
        }
    };
    print(json, &client.options.complete(&words), &value);
    Ok(if is_settled { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Prints everything that waits for an operator: the open conflicts of all takeovers, and the discarded changes.
async fn print_unresolved(client: &mut OperatorClient, json: bool) -> Result<ExitCode, CliError> {
    let takeovers = client.fetch_status(0).await?.takeovers;
    let mut text = format_takeovers(&takeovers);
    let mut venues = Vec::new();
    for takeover in &takeovers {
        let mut list = fetch_all_conflicts(client, &takeover.venue.to_string()).await?;
        list.conflicts.retain(|conflict| conflict.end.is_none());
        if !list.conflicts.is_empty() || !list.changes.is_empty() {
            let titles = fetch_titles(client, performance_ids(&list)).await;
            text.push_str(&format!("\n{}", format_conflicts(&list, &titles)));
        }
        venues.push(list);
    }
    let discarded = DiscardedReport::list_open(client).await?;
    text.push_str(&discarded.format());
    if discarded.has_open_changes() {
        text.push_str(FIRST_STEP);
    }
    print(json, &client.options.complete(&text), &json!({ "venues": venues, "discarded": discarded }));
    Ok(if takeovers.is_empty() && !discarded.has_open_changes() {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// Fetches all pages of a venue's conflicts.
async fn fetch_all_conflicts(client: &mut OperatorClient, venue: &str) -> Result<ConflictsBody, CliError> {
    let path = format!("/v1/cluster/venues/{}/conflicts", encode_path_segment(venue));
    let mut output: ConflictsBody = client.request_json("GET", &path, None).await?;
    while let Some(after) = output.next.take() {
        let more: ConflictsBody = client.request_json("GET", &format!("{path}?after={after}"), None).await?;
        output.conflicts.extend(more.conflicts);
        output.next = more.next;
    }
    Ok(output)
}

/// Returns the title and local start time of each of these performances that the catalog has, by id.
pub(in crate::cli) async fn fetch_titles(
    client: &mut OperatorClient,
    ids: BTreeSet<String>,
) -> BTreeMap<String, String> {
    let mut titles = BTreeMap::new();
    for id in ids {
        let path = format!("/v1/performances/{}", encode_path_segment(&id));
        let body: Value = client.request_json("GET", &path, None).await.unwrap_or_default();
        if let Some((title, start)) = body["event"]["title"].as_str().zip(body["local_starts_at"].as_str()) {
            titles.insert(id, format!("{title}, {}", start.replace('T', " ")));
        }
    }
    titles
}

fn performance_ids(list: &ConflictsBody) -> BTreeSet<String> {
    list.conflicts.iter().map(|conflict| conflict.performance.clone()).collect()
}

fn print(json: bool, words: &str, value: &Value) {
    if json {
        output::json(value);
    } else {
        output::text(words);
    }
}

fn format_takeovers(takeovers: &[TakeoverBody]) -> String {
    if takeovers.is_empty() {
        return "No venue has been taken over from a box office.\n".to_owned();
    }
    let mut table =
        Table::new(&["venue#", "name", "from", "to", "copy of", "as of", "state", "in conflict#"]);
    for takeover in takeovers {
        table.add_row([
            takeover.venue.to_string(),
            takeover.name.clone(),
            takeover.from.clone(),
            takeover.to.clone(),
            takeover.by.clone(),
            takeover.base_at.clone().unwrap_or_else(|| "–".to_owned()),
            takeover.state.clone(),
            takeover.open.map_or_else(|| "?".to_owned(), |open| open.to_string()),
        ]);
    }
    table.render()
}

fn format_conflicts(output: &ConflictsBody, titles: &BTreeMap<String, String>) -> String {
    let Some(takeover) = &output.takeover else {
        return "The venue has no open conflicts. `marquee payments list` shows the refunds that you owe. Run \
                `marquee payments reconcile`, which prints any remaining steps.\n"
            .to_owned();
    };
    let TakeoverBody { venue, name, from, to, base_at, state, .. } = takeover;
    let since = base_at.as_deref().unwrap_or("–");
    let mut words = match state.as_str() {
        "under-way" => return format!("{name} is being taken over from {from} by {to}.\n"),
        "unheard" => {
            return format!("{from} has not yet reported its sales for {name} since {since}.\n");
        }
        _listed if output.conflicts.is_empty() && output.changes.is_empty() => {
            return format!("{from} made no sales for {name} after {since}.\n");
        }
        _listed if output.conflicts.is_empty() => format!("No order of {name} needs a decision.\n"),
        _listed => {
            format!(
                "Sales by {from} for {name} after {since}:\n{}",
                conflicts_table(&output.conflicts, titles)
            )
        }
    };
    for change in &output.changes {
        let CatalogChange { kind, id, name, updated_at } = change;
        words.push_str(&format!(
            "Changed at the box office at {updated_at}, but not in {to}: {kind} {id} {name}\n"
        ));
    }
    words + &format_decisions(output, *venue)
}

/// Prints the usual decision for each order that needs one, or else the command that ends the takeover.
fn format_decisions(output: &ConflictsBody, venue: u32) -> String {
    let command = format!("marquee cluster conflicts {venue}");
    let open: Vec<_> = output.conflicts.iter().filter(|conflict| conflict.end.is_none()).collect();
    let mut text = String::new();
    for ConflictBody { order, origin, status, refunding, objection, .. } in
        open.iter().filter(|open| open.verdict.is_none())
    {
        if origin == "changed" {
            text.push_str(&format!("Repeat its change if needed, then run `{command} --dismiss {order}`.\n"));
        } else if objection.is_some() && status != "booked" && *refunding > 0 {
            text.push_str(&format!("Repay its buyer yourself, then run `{command} --dismiss {order}`.\n"));
        } else if objection.is_some() {
            text.push_str(&format!("Free its seats to keep it, or run `{command} --refund {order}`.\n"));
        }
    }
    if !text.is_empty() && open.iter().any(|open| open.verdict.as_deref() == Some("keep")) {
        text.push_str(
            "Decide before the doors open: a \"keep, in progress\" order that was bought together with an \
             undecided order does not admit until you do.\n",
        );
    }
    if !open.is_empty() {
        text + &format!(
            "Orders that are still being paid or merged need no decision. Check them with `{command}`.\n"
        )
    } else if output.changes.is_empty() {
        format!("The takeover is ending. Check it with `{command}`.\n")
    } else {
        format!(
            "Repeat these changes if needed, but not the sales and returns on the receipts, which are merged as orders.\n\
             Then run `{command} --dismiss-rest`.\n"
        )
    }
}

/// A performance that `titles` lacks is shown by its id.
pub(super) fn conflicts_table(conflicts: &[ConflictBody], titles: &BTreeMap<String, String>) -> String {
    let mut table = Table::new(&[
        "order",
        "performance",
        "placed",
        "buyer",
        "total#",
        "status",
        "seats at new owner",
        "resolution",
    ]);
    for conflict in conflicts {
        table.add_row([
            conflict.order.clone(),
            titles.get(&conflict.performance).unwrap_or(&conflict.performance).clone(),
            conflict.placed_at.clone(),
            format_buyer(conflict),
            format_money(conflict.total, &conflict.currency),
            conflict.status.clone(),
            format_seats(conflict),
            format_resolution(conflict),
        ]);
    }
    table.render()
}

fn format_money(minor_units: i64, code: &str) -> String {
    match code.parse() {
        Ok(currency) => format!("{} {code}", format_decimal(minor_units, currency)),
        Err(_invalid) => format!("{minor_units} minor units of {code}"),
    }
}

fn format_buyer(conflict: &ConflictBody) -> String {
    match (conflict.name.as_str(), conflict.email.as_str()) {
        ("", "") => "(anonymous)".to_owned(),
        ("", only) | (only, "") => only.to_owned(),
        (name, email) => format!("{name} <{email}>"),
    }
}

fn format_seats(conflict: &ConflictBody) -> String {
    let places = conflict.places.iter().map(|place| match &place.order {
        Some(order) => format!("{}: {} by {order}", place.place, place.there),
        // The merge protects the free seats of a waiting order by killing them.
        None if place.there == "killed" => format!("{}: not on sale", place.place),
        None => format!("{}: {}", place.place, place.there),
    });
    let places: Vec<_> = places.collect();
    if places.is_empty() { "–".to_owned() } else { places.join("; ") }
}

fn format_resolution(conflict: &ConflictBody) -> String {
    match (&conflict.end, conflict.verdict.as_deref().map(decision_word), &conflict.objection) {
        (Some(end), _, _) => decision_word(end),
        (None, Some(verdict), _) if conflict.refunding > 0 => {
            format!(
                "{verdict}, in progress; {} still owed",
                format_money(conflict.refunding, &conflict.currency)
            )
        }
        (None, Some(verdict), _) => format!("{verdict}, in progress"),
        (None, None, Some(objection)) => format!("undecided; the last attempt failed: {objection}"),
        (None, None, None) if conflict.origin == "changed" => {
            "undecided; the new owner has an earlier version".to_owned()
        }
        (None, None, None) if conflict.refunding > 0 => {
            format!("undecided; {} still owed", format_money(conflict.refunding, &conflict.currency))
        }
        (None, None, None) => "undecided".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use marquee_api::operations::status_types::ConflictSeat;
    use marquee_services::operations::status_types::NodeStatusBody;

    use super::*;

    fn sample_takeover(state: &str, open: Option<u64>) -> TakeoverBody {
        TakeoverBody {
            venue: 7,
            name: "Globe".to_owned(),
            from: "g3".to_owned(),
            to: "g2".to_owned(),
            by: "n2".to_owned(),
            base_at: Some("2026-12-05T19:30:00Z".to_owned()),
            state: state.to_owned(),
            open,
            ..TakeoverBody::default()
        }
    }

    #[test]
    fn bare_number_means_a_venue_not_a_node() {
        let node =
            NodeStatusBody { id: "n3".to_owned(), name: "counter".to_owned(), ..NodeStatusBody::default() };
        let cluster = ClusterStatusBody { nodes: vec![node], ..ClusterStatusBody::default() };
        let called: Vec<_> = ["n3", "counter", "3", "Globe"].map(|called| is_node(&cluster, called)).into();
        assert_eq!(called, [true, true, false, false]);
    }

    #[test]
    fn takeovers_render_as_a_table() {
        assert_eq!(
            format_takeovers(&[sample_takeover("listed", Some(2)), sample_takeover("unheard", None)]),
            "VENUE  NAME   FROM  TO  COPY OF  AS OF                 STATE    IN CONFLICT\n    \
             7  Globe  g3    g2  n2       2026-12-05T19:30:00Z  listed             2\n    \
             7  Globe  g3    g2  n2       2026-12-05T19:30:00Z  unheard            ?\n"
        );
        assert!(format_takeovers(&[]).starts_with("No venue"));
    }

    #[test]
    fn till_buyers_need_neither_name_nor_email() {
        for (name, expected) in [("", "(anonymous)"), ("Ada", "Ada")] {
            assert_eq!(
                format_buyer(&ConflictBody { name: name.to_owned(), ..ConflictBody::default() }),
                expected
            );
        }
    }

    #[test]
    fn owed_amounts_use_the_decimals_of_their_currency() {
        let owed = |currency: &str, verdict: Option<&str>| {
            format_resolution(&ConflictBody {
                currency: currency.to_owned(),
                refunding: 4_500,
                verdict: verdict.map(str::to_owned),
                ..ConflictBody::default()
            })
        };
        assert_eq!(owed("USD", None), "undecided; 45.00 USD still owed");
        assert_eq!(owed("KWD", Some("refund")), "refund, in progress; 4.500 KWD still owed");
        assert_eq!(owed("JPY", None), "undecided; 4500 JPY still owed");
    }

    #[test]
    fn conflict_output_shows_who_holds_the_seats() {
        let titles = BTreeMap::from([("prf_1".to_owned(), "Hamlet, 2026-12-06 19:30:00".to_owned())]);
        let format_conflicts = |list: &ConflictsBody| format_conflicts(list, &titles);
        let unheard =
            ConflictsBody { takeover: Some(sample_takeover("unheard", None)), ..ConflictsBody::default() };
        assert_eq!(
            format_conflicts(&unheard),
            "g3 has not yet reported its sales for Globe since 2026-12-05T19:30:00Z.\n"
        );
        let place = ConflictSeat {
            place: "Stalls, row C, seat 12".to_owned(),
            there: "booked".to_owned(),
            order: Some("ord_2".to_owned()),
        };
        let late = ConflictBody {
            order: "ord_1".to_owned(),
            origin: "late".to_owned(),
            status: "booked".to_owned(),
            placed_at: "2026-12-05T19:31:00Z".to_owned(),
            email: "ada@example.com".to_owned(),
            name: "Ada".to_owned(),
            currency: "USD".to_owned(),
            performance: "prf_1".to_owned(),
            total: 4_500,
            places: vec![place],
            ..ConflictBody::default()
        };
        let kept = ConflictBody { end: Some("kept".to_owned()), places: Vec::new(), ..late.clone() };
        let mut output = ConflictsBody {
            takeover: Some(sample_takeover("listed", Some(1))),
            conflicts: vec![late, kept],
            ..ConflictsBody::default()
        };
        let words = format_conflicts(&output);
        assert!(words.starts_with("Sales by g3 for Globe after 2026-12-05T19:30:00Z:\nORDER"), "{words}");
        assert!(words.contains("Ada <ada@example.com>  45.00 USD  booked"), "{words}");
        assert!(words.contains("Stalls, row C, seat 12: booked by ord_2  undecided\n"), "{words}");
        assert!(words.contains("–                                        kept\n"), "{words}");
        assert!(words.contains("ord_1  Hamlet, 2026-12-06 19:30:00"), "{words}");
        assert!(!words.contains("--refund"), "the order can still be merged: {words}");
        output.conflicts[0].objection = Some("1 of the seats are taken".to_owned());
        assert!(format_conflicts(&output).contains("`marquee cluster conflicts 7 --refund ord_1`"));
        assert!(!format_conflicts(&output).contains("not admit"));
        output.conflicts[1].end = None;
        output.conflicts[1].verdict = Some("keep".to_owned());
        assert!(format_conflicts(&output).contains("does not admit until you do"));
        output.conflicts[0].origin = "changed".to_owned();
        assert!(format_conflicts(&output).contains("`marquee cluster conflicts 7 --dismiss ord_1`"));
        output.conflicts.clear();
        assert!(format_conflicts(&output).starts_with("g3 made no sales for Globe"));
        output.changes.push(CatalogChange {
            kind: "hall".to_owned(),
            id: "hal_1".to_owned(),
            name: "Main".to_owned(),
            updated_at: "2026-12-05T19:31:00Z".to_owned(),
        });
        let words = format_conflicts(&output);
        assert!(words.contains("at 2026-12-05T19:31:00Z, but not in g2: hall hal_1 Main\n"), "{words}");
        assert!(words.ends_with("`marquee cluster conflicts 7 --dismiss-rest`.\n"), "{words}");
    }
}
