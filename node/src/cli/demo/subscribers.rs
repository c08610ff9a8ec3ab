//! The subscribers of the concert hall's series. Some have renewed, and the others' seats are still kept.

use futures_util::future::try_join_all;
use marquee_ledger::checkout::basket::{BasketHold, BasketOrder};
use marquee_ledger::command::{Holder, SeatOrArea};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::packages::{PackageAction, PackageHoldRequest, Renewal, RenewalStatus, Subscriber};
use marquee_ledger::{Command, Outcome, PerformanceId, RequestKey};
use marquee_pages::operations::demo::{CONCERT_HALL_KEY, venue_by_key};
use marquee_server::node::Node;
use marquee_services::{Problem, RequestContext, packages};

use super::ORGANIZER_EMAIL;
use super::customer::test_card;
use super::history::{named_guest, random_secret};
use super::staff::claims_for;
use crate::cli::CliError;

const RENEWED: [&str; 5] = ["Helen Ito", "Ivan Jensen", "Julia Kim", "Kofi Lewis", "Lena Moreno"];
const UNDECIDED: [&str; 4] = ["Marco Novak", "Nina Okafor", "Oscar Patel", "Priya Quinn"];
/// The index of the first subscriber's seat. Each subscriber has two.
const FIRST_SEAT: u32 = 100;

/// Adds them to the series that is open for renewals. Repeating the setup adds nothing.
pub(super) async fn add(node: &Node) -> Result<(), CliError> {
    let context = RequestContext::new(node.app().clone(), Some(claims_for(node, ORGANIZER_EMAIL).await?));
    import_and_renew(node, &context).await.map_err(|problem| CliError::new(problem.message()))
}

async fn import_and_renew(node: &Node, context: &RequestContext) -> Result<(), Problem> {
    let venue =
        venue_by_key(&context.replica().catalog_cache().read(), CONCERT_HALL_KEY).map(|venue| venue.id);
    let venue = venue.ok_or_else(|| Problem::not_found("venue"))?;
    let offers = packages::managed_packages(context, venue.partition()).await?;
    let series = offers.iter().find(|offer| {
        offer.package.definition.name == super::season::SERIES_NAME
            && offer.package.accepts_renewals(context.now_ms())
    });
    let Some((series, date)) = series.and_then(|offer| Some((&offer.package, *offer.dates.first()?))) else {
        return Ok(());
    };
    if series.renewal_count == 0 {
        let subscribers =
            RENEWED.iter().chain(&UNDECIDED).zip((FIRST_SEAT..).step_by(2)).map(|(name, seat)| {
                let seats = [seat, seat + 1].map(|seat| (SeatOrArea::Seat(seat), "adult".to_owned()));
                Subscriber::new(Buyer { language: "en".to_owned(), ..named_guest(name) }, seats.into())
            });
        packages::import_subscribers(context, series.id, subscribers.collect()).await?;
    }
    let mut due = packages::list_renewals(context, series.id).await?;
    due.retain(|renewal| {
        renewal.status == RenewalStatus::Open && RENEWED.contains(&renewal.buyer.name.as_str())
    });
    try_join_all(due.iter().map(|renewal| Box::pin(renew(node, renewal, date)))).await.map(drop)
}

async fn renew(node: &Node, renewal: &Renewal, date: PerformanceId) -> Result<(), Problem> {
    let replica = &node.app().replica;
    // A renewal stays open while its payment is pending, so a repeated setup must replay both commands.
    let key = |step: u128| Some(RequestKey { id: renewal.id.0 ^ step, body: 0 });
    let holder = Holder::Guest(random_secret().0);
    let mut request = PackageHoldRequest::new(holder, renewal.secret, vec![(date, renewal.selection(&[]))]);
    request.renewal = Some((renewal.id, renewal.secret));
    let outcome = packages::submit(replica, key(0), renewal.package, PackageAction::Hold(request)).await?;
    let Outcome::PackageHeld(holds) = outcome else { return Err(Problem::unexpected(&outcome)) };
    let holds = holds.iter().map(|(_date, held)| BasketHold::new(held.hold, renewal.secret)).collect();
    let basket = BasketOrder::new(holds, named_guest(&renewal.buyer.name), test_card(node));
    let answer = replica.submit(key(1), Command::OrderHolds(Box::new(basket))).await?;
    answer.result.map(drop).map_err(|refusal| Problem::unexpected(&refusal))
}
