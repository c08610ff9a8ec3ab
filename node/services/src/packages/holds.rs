//! Holding a set, under each performance's waiting room and unpaid-seat limit.

use marquee_compile_once::compile_once;
use marquee_ledger::checkout::basket::BasketRefusal;
use marquee_ledger::command::{HoldRequest, PlacedHold, Secret, Selection};
use marquee_ledger::packages::{MAX_FIXED_PACKAGE_DATES, PackageAction, PackageHoldRequest, PackageRefusal};
use marquee_ledger::{Outcome, PackageId, PerformanceId, RenewalId, RequestKey};

use super::{command, public_package};
use crate::holds::unpaid_limit::CountedRequest;
use crate::holds::use_cases::seat_problem;
use crate::sales::SalesError;
use crate::waiting_room::queue::admit_hold;
use crate::{Problem, RequestContext};

/// A buyer's choices for a package.
#[derive(Default)]
pub struct PackageHoldInput {
    /// See [`PackageHoldRequest::dates`].
    pub dates: Vec<(PerformanceId, Selection)>,
    /// Unverified waiting room passes.
    pub passes: Vec<(PerformanceId, String)>,
    /// See [`PackageHoldRequest::renewal`].
    pub renewal: Option<(RenewalId, Secret)>,
}

/// Holds a complete set or nothing, on the venue's leader. All holds get `secret`.
///
/// # Errors
/// If the caller must wait or is over a limit, or the ledger rejects the set.
#[compile_once]
pub async fn hold_package(
    context: &RequestContext,
    key: Option<RequestKey>,
    secret: Secret,
    id: PackageId,
    input: PackageHoldInput,
) -> Result<Vec<(PerformanceId, PlacedHold)>, Problem> {
    let selling = context.selling();
    let offer = public_package(context.node(), id).await?;
    let (first, selection) = input.dates.first().cloned().ok_or(PackageRefusal::Incomplete)?;
    if input.dates.len() > MAX_FIXED_PACKAGE_DATES {
        return Err(BasketRefusal::HoldCount.into());
    }
    let mut dates = offer.dates;
    dates
        .retain(|date| offer.package.is_fixed() || input.dates.iter().any(|(chosen, _seats)| chosen == date));
    context.check_website_sells(first)?;
    for date in &dates {
        selling.check_on_sale(key, *date).await?;
    }
    if input.renewal.is_some() {
        // The seats are off sale anyway, so neither the waiting room nor the unpaid-seat limit applies.
        dates.clear();
    }
    let holder = context.hold_owner(secret);
    let mut request = PackageHoldRequest::new(holder, secret, input.dates);
    request.renewal = input.renewal;
    for date in &dates {
        // A waiting room issues no passes before single tickets go on sale.
        if selling.performance(*date).is_some_and(|known| context.now_ms() < known.schedule.on_sale_from_ms) {
            continue;
        }
        let pass = input.passes.iter().find(|(id, _pass)| id == date).map(|(_id, pass)| pass.as_str());
        let admitted = admit_hold(context, pass, *date, key).await;
        let pass = admitted.map_err(|problem| problem.with_extension("performance_id", date.to_string()))?;
        request.passes.extend(pass.map(|pass| (*date, pass)));
    }
    // A complete set has the same number of seats at each performance.
    let counted = count_seats(
        context,
        key,
        &dates,
        HoldRequest { performance: first, holder, selection, secret, options: None },
    )?;
    let answer = context.replica().submit(key, command(id, PackageAction::Hold(request))).await;
    let result = answer.map(|answer| answer.result).map_err(SalesError::from);
    if result.as_ref().map_or_else(|error| !error.may_have_applied(), Result::is_err) {
        uncount_seats(context, &counted);
    }
    let holds = match result? {
        Ok(Outcome::PackageHeld(holds)) => holds,
        Ok(other) => return Err(Problem::unexpected(&other)),
        Err(refusal) => return Err(seat_problem(selling, first, refusal.into())),
    };
    context.replica().context().rooms.record_hold();
    for (date, seats) in &counted {
        if let Some((_date, held)) = holds.iter().find(|(id, _held)| id == date) {
            selling.0.unpaid.record_grant(seats, held.hold.0, held.expires_at_ms, context.replica().now_ms());
        }
    }
    Ok(holds)
}

/// Counts the seats of `request` toward the unpaid-seat limits of all `dates`, or of none.
fn count_seats(
    context: &RequestContext,
    key: Option<RequestKey>,
    dates: &[PerformanceId],
    mut request: HoldRequest,
) -> Result<Vec<(PerformanceId, CountedRequest)>, SalesError> {
    let mut counted = Vec::new();
    for date in dates {
        request.performance = *date;
        let seats = context.selling().count_unpaid_seats(context.seat_limit_network(*date), key, &request);
        let seats = seats.inspect_err(|_over_limit| uncount_seats(context, &counted))?;
        counted.extend(seats.map(|seats| (*date, seats)));
    }
    Ok(counted)
}

fn uncount_seats(context: &RequestContext, counted: &[(PerformanceId, CountedRequest)]) {
    for (_date, seats) in counted {
        context.selling().0.unpaid.record_rejection(seats);
    }
}
