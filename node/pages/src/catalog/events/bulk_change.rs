//! One change to many performances: its effect on each of them, and its execution.
//!
//! The preview gives each performance that will change a [`Reviewed`] token. Confirming sends the commands of
//! the single edits, conditional on that token, each with its own idempotency key.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::join_all;
use marquee_cluster::replica::Failure;
use marquee_http::App;
use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::{Currency, HallId, PerformanceId, RequestKey};
use marquee_services::catalog::hall::HallMap;
use marquee_services::holds::inventory::kill_seats;
use marquee_services::holds::kill_queries::{SeatKills, SeatKillsQuery};
use marquee_services::problem::{Problem, kinds};
use marquee_services::reports::queries::revenue::RevenueTotals;
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::command::{Action, OfferedPrice, PerformanceOffer};
use marquee_state::catalog::entity::{Performance, PriceCategory};
use marquee_state::catalog::terms::PartialTerms;

use super::bulk_price_list::{ListChange, describe_overrides};
use super::bulk_seat_map;
use crate::back_office::access::OrganizerContext;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::format_amounts;
use crate::pricing::sales_rules::RulesCopy;
use crate::refunds::performance_cancellation::{find_unreachable_buyers, is_still_scheduled};

/// Number of seats that a preview names for each performance.
const SEATS_NAMED_MAX: usize = 5;

/// A validated change.
pub(super) enum Change {
    List(ListChange),
    /// New prices or policies. All other terms stay as they are.
    Terms(Box<PartialTerms>),
    Rules(RulesCopy),
    Kills(KillCopy),
    /// The hall's latest seat map.
    SeatMap,
    Cancel {
        reason: String,
    },
}

/// The kills of one performance, to be added to others.
pub(super) struct KillCopy {
    reason: String,
    /// The seats in each seat map version, or `None` if that version does not have them all.
    seats: BTreeMap<(HallId, u32), Option<Vec<SeatIndex>>>,
}

/// The state of a performance at the time of the preview.
pub(super) struct Reviewed {
    pub(crate) id: PerformanceId,
    version: u64,
    /// For kills, digests of the copied seats and of those that were free. Kills do not change the version.
    /// For rules, the version of the performance that they are copied from. For a seat map, its version.
    seats: String,
}

/// The effect of a change on one performance.
pub(super) struct Plan {
    pub(super) reviewed: Reviewed,
    /// The translated description, one line per changed value.
    pub(crate) lines: Vec<String>,
    /// The orders that a cancellation refunds.
    pub(crate) revenue: RevenueTotals,
}

/// The reason why a performance is not changed.
pub(crate) enum NotChanged {
    /// The change does not apply, with the translated reason.
    Skipped(String),
    /// A request failed. After a server error, a command may still have been applied.
    Failed(Problem),
}

impl From<Failure> for NotChanged {
    fn from(failure: Failure) -> Self {
        Self::Failed(failure.into())
    }
}

impl Reviewed {
    pub(super) fn to_token(&self) -> String {
        format!("{}.{}.{}", self.id, self.version, self.seats)
    }

    pub(super) fn from_token(token: &str) -> Option<Self> {
        let mut parts = token.splitn(3, '.');
        Some(Self {
            id: parts.next()?.parse().ok()?,
            version: parts.next()?.parse().ok()?,
            seats: parts.next()?.to_owned(),
        })
    }
}

impl Change {
    /// Describes the effect on each performance, without changing any.
    pub(super) async fn plan_all(
        &self,
        organizer: &OrganizerContext,
        performances: &[PerformanceDetails],
    ) -> Result<Vec<Result<Plan, NotChanged>>, Failure> {
        let mut requests = Vec::new();
        for details in performances {
            requests.push(self.plan(organizer, details));
        }
        let mut plans = join_all(requests).await;
        if !matches!(self, Self::Cancel { .. }) {
            return Ok(plans);
        }
        // A purchase's fee and donation are refunded with its last performance, so the amounts depend on each other.
        let canceled: Vec<PerformanceId> = plans.iter().flatten().map(|plan| plan.reviewed.id).collect();
        let refunds = organizer.app.selling.cancellation_refunds(&canceled).await?;
        for (details, plan) in performances.iter().zip(&mut plans) {
            if let (Ok(plan), Some(refunds)) = (plan, refunds.get(&details.performance.id)) {
                plan.revenue.set_refunds(refunds);
                let currency = Some(details.performance.sale.currency);
                plan.lines[0] = describe_refunds(&organizer.localizer, &plan.revenue, currency);
            }
        }
        Ok(plans)
    }

    async fn plan(
        &self,
        organizer: &OrganizerContext,
        details: &PerformanceDetails,
    ) -> Result<Plan, NotChanged> {
        let localizer = &organizer.localizer;
        let app = &organizer.app;
        let performance = &details.performance;
        check_upcoming(localizer, details)?;
        let mut seats = String::new();
        let mut revenue = RevenueTotals::default();
        let lines = match self {
            Self::List(change) => change.describe(organizer, details)?,
            Self::SeatMap => {
                seats = details.hall.latest_map_version().to_string();
                bulk_seat_map::describe(organizer, details)?
            }
            Self::Terms(terms) => {
                changed_offer(localizer, details, terms)?;
                describe_overrides(organizer, details, terms)?
            }
            Self::Rules(copy) => {
                seats = copy.source_version();
                describe_overrides(organizer, details, &copy.to_terms(organizer, details)?)?
            }
            Self::Kills(copy) => {
                let (wanted, found) = copy.read_target(organizer, performance).await?;
                seats = digest_seats(wanted) + &digest_seats(&found.free);
                let map = app.selling.seat_map(performance)?;
                let count = found.free.len() as u64;
                let names = name_seats(&map, &found.free);
                let line = localizer.texts().count_with("bulk-kills-seats", count, "seats", names);
                if count == 0 { Vec::new() } else { vec![line] }
            }
            Self::Cancel { .. } => {
                revenue = app.selling.uncached_revenue(performance.id).await?;
                let mut lines = vec![describe_refunds(localizer, &revenue, Some(performance.sale.currency))];
                let unreachable =
                    find_unreachable_buyers(organizer, performance.id).await.map_err(NotChanged::Failed)?;
                if unreachable.count > 0 {
                    lines.push(localizer.count("org-call-off-unreachable", unreachable.count as u64));
                    lines.extend(unreachable.named.into_iter().map(|(_order, name)| name));
                }
                lines
            }
        };
        if lines.is_empty() {
            return Err(NotChanged::Skipped(localizer.t("bulk-skip-same")));
        }
        let reviewed = Reviewed { id: performance.id, version: performance.stamp.version, seats };
        Ok(Plan { reviewed, lines, revenue })
    }

    /// Returns the change as an action if it can affect a package. The other kinds remove no price.
    pub(super) fn action_for_packages(
        &self,
        organizer: &OrganizerContext,
        details: &PerformanceDetails,
    ) -> Option<Action> {
        let performance = details.performance.id;
        match self {
            Self::List(change) => {
                let (offer, _resolved) = change.resolve(organizer, details).ok()?;
                Some(Action::UpdatePerformance { performance, version: None, offer })
            }
            Self::SeatMap => {
                let (offer, _resolved) = bulk_seat_map::resolve(organizer, details).ok()?;
                Some(Action::UpdatePerformance { performance, version: None, offer })
            }
            Self::Cancel { reason } => {
                Some(Action::CancelPerformance { performance, version: None, reason: reason.clone() })
            }
            Self::Terms(_) | Self::Rules(_) | Self::Kills(_) => None,
        }
    }

    /// Changes a performance if it is still as it was reviewed. Repeating the call with the same key succeeds
    /// without a further change.
    pub(crate) async fn apply(
        &self,
        organizer: &OrganizerContext,
        details: &PerformanceDetails,
        reviewed: &Reviewed,
        key: Option<RequestKey>,
    ) -> Result<(), NotChanged> {
        let localizer = &organizer.localizer;
        let current = details.performance.stamp.version;
        let changed = || NotChanged::Skipped(localizer.t("bulk-skip-changed"));
        if current < reviewed.version {
            // This node's catalog lags behind the preview. An offer built from it would undo a later edit.
            return Err(changed());
        }
        // A newer version may be the result of this very form. The command is then sent without checks: the
        // catalog either repeats its first response or rejects the old version.
        if current == reviewed.version {
            check_upcoming(localizer, details)?;
        }
        let performance = reviewed.id;
        let version = Some(reviewed.version);
        let mut supplement = None;
        let action = match self {
            Self::List(change) => {
                let (offer, resolved) = change.resolve(organizer, details)?;
                supplement = Some(resolved.supplement());
                Action::UpdatePerformance { performance, version, offer }
            }
            Self::SeatMap => {
                if details.hall.latest_map_version().to_string() != reviewed.seats {
                    return Err(changed());
                }
                let (offer, resolved) = bulk_seat_map::resolve(organizer, details)?;
                supplement = Some(resolved.supplement());
                Action::UpdatePerformance { performance, version, offer }
            }
            Self::Terms(terms) => {
                let offer = changed_offer(localizer, details, terms)?;
                Action::UpdatePerformance { performance, version, offer }
            }
            Self::Rules(copy) => {
                if copy.source_version() != reviewed.seats {
                    return Err(changed());
                }
                let offer = changed_offer(localizer, details, &copy.to_terms(organizer, details)?)?;
                Action::UpdatePerformance { performance, version, offer }
            }
            Self::Cancel { reason } => {
                Action::CancelPerformance { performance, version, reason: reason.clone() }
            }
            Self::Kills(copy) => {
                let (wanted, found) = copy.read_target(organizer, &details.performance).await?;
                let free_digest = reviewed.seats.strip_prefix(&digest_seats(wanted)).ok_or_else(changed)?;
                if found.free.is_empty() {
                    return Ok(());
                }
                if current != reviewed.version || free_digest != digest_seats(&found.free) {
                    return Err(changed());
                }
                let context = organizer.context();
                let kill = kill_seats(&context, key, performance, found.free, copy.reason.clone());
                return kill.await.map_err(NotChanged::Failed);
            }
        };
        let result = if let Some(supplement) = supplement {
            organizer.writer.write_with_terms(key, action, supplement).await
        } else if let Self::Rules(copy) = self {
            let stated = copy.to_terms(organizer, details)?;
            organizer.writer.write_with_rules(key, action, &stated).await
        } else {
            organizer.writer.write(key, action).await
        };
        match result.map_err(Problem::from) {
            Ok(_outcome) => Ok(()),
            Err(problem) if problem.code() == kinds::PRECONDITION_FAILED.code => Err(changed()),
            Err(problem) => Err(NotChanged::Failed(problem)),
        }
    }
}

/// Rejects a performance that is canceled or has started.
pub(crate) fn check_upcoming(localizer: &Localizer, details: &PerformanceDetails) -> Result<(), NotChanged> {
    if !is_still_scheduled(details) {
        return Err(NotChanged::Skipped(localizer.t("bulk-skip-canceled")));
    }
    if details.performance.schedule.starts_at_ms <= localizer.now_ms() {
        return Err(NotChanged::Skipped(localizer.t("bulk-skip-past")));
    }
    Ok(())
}

/// Describes the orders and the amounts that a cancellation refunds.
pub(super) fn describe_refunds(
    localizer: &Localizer,
    revenue: &RevenueTotals,
    currency: Option<Currency>,
) -> String {
    let amount = format_amounts(localizer, revenue, currency, |sums| sums.at_stake);
    let orders = localizer.format_number(revenue.booked);
    let tickets = localizer.format_number(revenue.tickets);
    localizer
        .texts()
        .with_all("bulk-refunds", &[("orders", orders), ("tickets", tickets), ("amount", amount)])
}

/// Returns the price categories of the seat map version that a performance sells.
pub(crate) fn price_categories(details: &PerformanceDetails) -> &[PriceCategory] {
    details.hall.map_summary(details.performance.seat_map_version).map_or(&[], |map| &map.categories)
}

/// Returns a performance's offer with the prices, policies and rules of a bulk edit.
fn changed_offer(
    localizer: &Localizer,
    details: &PerformanceDetails,
    change: &PartialTerms,
) -> Result<PerformanceOffer, NotChanged> {
    let mut offer = PerformanceOffer { rules: change.rules.clone(), ..current_offer(details) };
    if change.currency.is_some_and(|entered| entered != offer.currency) {
        let code = offer.currency.code();
        return Err(NotChanged::Skipped(localizer.with("bulk-skip-currency", "currency", code)));
    }
    for price in change.prices.iter().cloned() {
        let (Some(category), Some(concession), Some(amount)) =
            (price.category, price.concession, price.amount)
        else {
            continue;
        };
        if price_categories(details).iter().all(|known| known.key != category) {
            return Err(NotChanged::Skipped(localizer.with("bulk-skip-category", "name", &category)));
        }
        if !offer.concessions.contains(&concession) {
            let label = localizer.concession_label(&concession);
            return Err(NotChanged::Skipped(localizer.with("bulk-skip-concession", "name", &label)));
        }
        match offer.prices.iter().position(|old| old.category == category && old.concession == concession) {
            Some(index) => offer.prices[index].amount = amount,
            None => offer.prices.push(OfferedPrice { category, concession, amount }),
        }
    }
    let refund = &mut offer.refund;
    refund.until_ms_before = change.refund_until_ms_before.unwrap_or(refund.until_ms_before);
    refund.share_basis_points = change.refund_share_basis_points.unwrap_or(refund.share_basis_points);
    offer.ticket_limit = change.ticket_limit.unwrap_or(offer.ticket_limit);
    Ok(offer)
}

/// Returns the offer that leaves a performance as it is. `TermsForm` would round durations and percentages.
pub(super) fn current_offer(details: &PerformanceDetails) -> PerformanceOffer {
    let performance = &details.performance;
    let categories = price_categories(details);
    let sale = &performance.sale;
    let prices = sale.prices.iter().filter_map(|price| {
        Some(OfferedPrice {
            category: categories.get(usize::from(price.category))?.key.clone(),
            concession: sale.concessions.get(usize::from(price.concession))?.clone(),
            amount: price.amount,
        })
    });
    PerformanceOffer {
        seat_map_version: None,
        schedule: performance.schedule,
        currency: sale.currency,
        concessions: sale.concessions.clone(),
        prices: prices.collect(),
        refund: sale.refund,
        ticket_limit: sale.ticket_limit,
        pace: sale.pace,
        accessibility: performance.accessibility.clone(),
        formats: None,
        rules: Vec::new(),
    }
}

/// Reads a performance's kills from its venue's home node.
pub(super) async fn read_kills(
    app: &App,
    performance: PerformanceId,
    seats: Option<Vec<SeatIndex>>,
) -> Result<SeatKills, Failure> {
    let group = app.replica.id();
    let query = SeatKillsQuery { performance, seats };
    Box::pin(app.replica.context().query_performances(group, performance, &query)).await
}

impl KillCopy {
    /// Finds the `killed` seats of `source` in the seat maps of the `targets`.
    pub(crate) fn new(
        app: &App,
        source: &Performance,
        killed: &[SeatIndex],
        targets: &[PerformanceDetails],
        reason: String,
    ) -> Result<Self, Failure> {
        let source_map = app.selling.seat_map(source)?;
        let mut seats = BTreeMap::from([((source.hall, source.seat_map_version), Some(killed.to_vec()))]);
        for target in targets {
            let version = (target.performance.hall, target.performance.seat_map_version);
            if let std::collections::btree_map::Entry::Vacant(entry) = seats.entry(version) {
                let map = app.selling.seat_map(&target.performance)?;
                entry.insert(match_seats(&source_map, killed, &map));
            }
        }
        Ok(Self { reason, seats })
    }

    /// Returns the copied seats in a performance and their state. Skips it unless each is free or killed.
    async fn read_target(
        &self,
        organizer: &OrganizerContext,
        performance: &Performance,
    ) -> Result<(&[SeatIndex], SeatKills), NotChanged> {
        let localizer = &organizer.localizer;
        let app = &organizer.app;
        let Some(Some(wanted)) = self.seats.get(&(performance.hall, performance.seat_map_version)) else {
            return Err(NotChanged::Skipped(localizer.t("bulk-skip-hall")));
        };
        let found = read_kills(app, performance.id, Some(wanted.clone())).await?;
        let usable: BTreeSet<SeatIndex> = found.free.iter().chain(&found.killed).copied().collect();
        let taken: Vec<SeatIndex> = wanted.iter().copied().filter(|seat| !usable.contains(seat)).collect();
        if !taken.is_empty() {
            let map = app.selling.seat_map(performance)?;
            return Err(NotChanged::Skipped(localizer.with(
                "bulk-skip-taken",
                "seats",
                &name_seats(&map, &taken),
            )));
        }
        Ok((wanted.as_slice(), found))
    }
}

fn seat_name(map: &HallMap, seat: SeatIndex) -> Option<[&str; 3]> {
    map.seat(seat).map(|label| [label.section, label.row, label.number])
}

/// Finds seats in another map by section, row and number. Returns `None` if one is missing or ambiguous.
fn match_seats(source: &HallMap, seats: &[SeatIndex], target: &HallMap) -> Option<Vec<SeatIndex>> {
    let names: BTreeSet<[&str; 3]> = seats.iter().filter_map(|seat| seat_name(source, *seat)).collect();
    let mut matched = BTreeMap::new();
    for seat in 0..target.map.seats.len() as SeatIndex {
        let name = seat_name(target, seat)?;
        if names.contains(&name) && matched.insert(name, seat).is_some() {
            return None;
        }
    }
    (matched.len() == seats.len()).then(|| matched.into_values().collect())
}

/// Lists the first few seats by section, row and number.
fn name_seats(map: &HallMap, seats: &[SeatIndex]) -> String {
    let named = seats.iter().take(SEATS_NAMED_MAX).filter_map(|seat| seat_name(map, *seat));
    let names = named.map(|name| name.join(" ")).collect::<Vec<_>>().join(", ");
    if seats.len() > SEATS_NAMED_MAX { format!("{names}, …") } else { names }
}

fn digest_seats(seats: &[SeatIndex]) -> String {
    let bytes: Vec<u8> = seats.iter().flat_map(|seat| seat.to_le_bytes()).collect();
    blake3::hash(&bytes).to_hex().as_str()[..16].to_owned()
}

#[cfg(test)]
mod tests {
    use marquee_state::catalog::example::small_map;

    use super::*;

    #[test]
    fn seats_are_matched_by_name_instead_of_position() {
        let with_rows = |labels: [&str; 2]| {
            let mut map = small_map();
            map.rows.iter_mut().zip(labels).for_each(|(row, label)| row.label = label.to_owned());
            HallMap::new(HallId(1), 1, map).unwrap()
        };
        // The first row has three seats, and the second has two.
        let source = with_rows(["A", "B"]);
        assert_eq!(match_seats(&source, &[0, 4], &with_rows(["B", "A"])), Some(vec![3, 1]));
        assert_eq!(match_seats(&source, &[2], &with_rows(["B", "A"])), None, "A 3 is missing");
        assert_eq!(match_seats(&source, &[0], &with_rows(["A", "A"])), None, "A 1 is ambiguous");
    }
}
