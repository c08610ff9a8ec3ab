//! A box office and its performances: the data that a till or scanner loads first.

use std::ops::Range;
use std::sync::Arc;

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::box_office::till::{LATE_SALE_WINDOW_MS, Till};
use marquee_ledger::door::AdmissionRules;
use marquee_ledger::pricing::{QuantityLimits, SalesRules};
use marquee_ledger::{OfficeId, PerformanceId, TillId};
use marquee_state::catalog::entity::{Performance, Venue};

use super::staff_access::{AuthorizedStaff, StaffPermission, authorize, require_venue};
use super::{Parsed, office_level, read_ledger, run_blocking};
use crate::catalog::hall::HallMap;
use crate::door::{admission_period, scanning};
use crate::sales::PerformanceDetails;
use crate::{NodeServices, Problem, RequestContext};

/// Maximum duration of a door rule, reservation or allotment in minutes: one year.
pub const MINUTES_MAX: u32 = 366 * 24 * 60;
const MINUTE_MS: u64 = 60_000;

/// A box office as shown to its staff.
pub struct OfficeOverview {
    /// The caller.
    pub staff: AuthorizedStaff,
    /// The venue that the box office sells for.
    pub venue: Arc<Venue>,
    /// The name of the branch, if the box office is one.
    pub branch: Option<String>,
    /// Every till that was ever opened, plus the next unused one.
    pub tills: Vec<(TillId, Till)>,
}

/// A performance with the terms on which a box office sells and admits.
pub struct OfferedPerformance {
    /// The catalog's records.
    pub details: PerformanceDetails,
    /// The performance's seat map.
    pub map: Arc<HallMap>,
    /// The sales rules, without the tiers and add-ons that the box office cannot sell.
    pub rules: SalesRules,
    /// The remaining quantities of limited tiers and add-ons.
    pub remaining: QuantityLimits,
    /// The door rules in effect.
    pub admission: AdmissionRules,
    /// The [admission period](admission_period), in Unix milliseconds.
    pub period: Range<u64>,
    /// The number of tickets that the venue's tills can still sell. `None` at a branch.
    pub free: Option<u32>,
}

/// A performance's position in a box office's list: its start in Unix milliseconds, then its id.
pub type PerformancePosition = (u64, PerformanceId);

/// Returns a box office to any of its staff.
pub fn read_office(context: &RequestContext, id: OfficeId) -> Result<OfficeOverview, Problem> {
    let staff = authorize(context, id, StaffPermission::Look)?;
    let (mut tills, branches) = read_ledger(context.replica(), |ledger| {
        Ok((ledger.tills(id)?, ledger.hosted_branches(id.group().unwrap_or(0))?))
    })?;
    let branch = branches.into_iter().find_map(|(branch, name)| (branch == id).then_some(name));
    if branch.is_none() && !id.is_venue_office() {
        return Err(Problem::not_found("office"));
    }
    let next = (1..=u8::MAX)
        .map(|number| id.till(number))
        .find(|next| tills.iter().all(|(known, _till)| known != next));
    tills.extend(next.map(|next| (next, Till::default())));
    Ok(OfficeOverview { staff, venue: require_venue(context.replica(), id)?, branch, tills })
}

/// Returns a page of the [`current_performances`], and the position of its last one if it is full.
#[compile_once]
pub async fn list_performances(
    context: &RequestContext,
    office: OfficeId,
    after: Parsed<Option<PerformancePosition>>,
    limit: usize,
) -> Result<(Vec<OfferedPerformance>, Option<PerformancePosition>), Problem> {
    authorize(context, office, StaffPermission::Look)?;
    let after = after?;
    let listed = run_blocking(context, move |node| current_performances(node, office, after, limit)).await?;
    let mut offered = Vec::with_capacity(listed.len());
    for details in listed.iter().filter_map(|(_starts_at_ms, id)| context.selling().performance_details(*id))
    {
        let performance = &details.performance;
        let map = context.selling().seat_map(performance)?;
        let (rules, remaining) = offered_at(context.node(), office, performance)?;
        let admission = scanning::rules(context.replica(), office, Some(performance.id))?;
        let period = admission_period::for_rules(context.replica(), performance, &admission);
        let free = if office.is_venue_office() { free_tickets(context.node(), performance) } else { None };
        offered.push(OfferedPerformance { details, map, rules, remaining, admission, period, free });
    }
    Ok((offered, listed.last().copied().filter(|_last| listed.len() == limit)))
}

/// Returns the starts and ids of up to `limit` performances that an office lists, following `after`. It can
/// read the door rules of a year of past performances, so call it on a blocking thread. The caller authorizes the request.
pub fn current_performances(
    node: &dyn NodeServices,
    office: OfficeId,
    after: Option<PerformancePosition>,
    limit: usize,
) -> Result<Vec<PerformancePosition>, Problem> {
    let now_ms = node.replica().now_ms();
    let level = office_level(node.replica(), office);
    let venue = require_venue(node.replica(), office)?.id;
    let longest_ms = node
        .replica()
        .snapshot()?
        .sales_index()?
        .longest_admission_ms(office.venue())
        .map_err(Failure::from)?;
    // Until the index is built, assume the longest rule that can be set.
    let longest_ms = longest_ms.unwrap_or(u64::from(MINUTES_MAX) * MINUTE_MS);
    // The unfinished performances already include those of the day before.
    let since_ms = now_ms.saturating_sub(longest_ms.saturating_sub(LATE_SALE_WINDOW_MS));
    let candidates: Vec<_> = {
        let catalog = node.replica().catalog_cache().read();
        catalog
            .unfinished_at_venue(venue, since_ms)
            .filter(|performance| Some((performance.schedule.starts_at_ms, performance.id)) > after)
            .filter(|performance| catalog.is_published(performance))
            .map(|performance| (performance.id, performance.schedule))
            .collect()
    };
    Ok(read_ledger(node.replica(), |ledger| {
        let mut listed = Vec::new();
        for (id, schedule) in &candidates {
            let starts_at_ms = schedule.starts_at_ms;
            // A closed performance stays for a day, so that staff can review its attendance and conflicts.
            let listed_until_ms = schedule.default_closing_ms(level).max(starts_at_ms + LATE_SALE_WINDOW_MS);
            if now_ms <= listed_until_ms
                || now_ms
                    <= starts_at_ms.saturating_add(ledger.door_rules(office, Some(*id))?.closes_ms_after)
            {
                listed.push((starts_at_ms, *id));
            }
            if listed.len() == limit {
                break;
            }
        }
        Ok(listed)
    })?)
}

/// Counts hidden ticket types and wheelchair spaces too, because a till sells them.
fn free_tickets(node: &dyn NodeServices, performance: &Performance) -> Option<u32> {
    let hidden = &performance.rules().hidden_concessions;
    let available = node.replica().availability_with_code(performance, hidden, node.replica().now_ms());
    Some(available.left()?.saturating_add(available.wheelchair_spaces()))
}

/// Returns the rules by which an office sells now, and the remaining quantities.
fn offered_at(
    node: &dyn NodeServices,
    office: OfficeId,
    performance: &Performance,
) -> Result<(SalesRules, QuantityLimits), Failure> {
    let limits = node.replica().catalog_cache().read().quantity_limits(performance.id).clone();
    if limits.is_empty() || !office.is_venue_office() {
        return Ok((limits.branch_rules(performance.rules()), QuantityLimits::default()));
    }
    let stock = read_ledger(node.replica(), |ledger| ledger.stock(performance.id))?;
    let mut rules = performance.rules().clone();
    let remaining = stock.unwrap_or_default().remaining();
    rules.tiers.retain(|tier| remaining.tier(&tier.name) != Some(0));
    Ok((rules, remaining))
}
