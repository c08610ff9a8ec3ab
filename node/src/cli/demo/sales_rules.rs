//! The demo event with fees, extras and a promo code. Catalog files cannot contain these.

use marquee_formats::forms::{RulesForm, TermsForm};
use marquee_ledger::pricing::{Percent, Reduction};
use marquee_ledger::promo_codes::PromoCode;
use marquee_ledger::{EventId, PerformanceId};
use marquee_services::catalog::CatalogWriter;
use marquee_state::catalog::command::Action;
use marquee_state::catalog::validation::FieldFaults;

use super::ORGANIZER_EMAIL;
use crate::cli::{CliError, import};
use crate::node::Node;

pub(super) const EVENT_TITLE: &str = "Holst: The Planets";
pub(super) const PROMO_CODE: &str = "JUPITER";
/// The event's key and its number of performances in `config/demo`.
const EVENT_KEY: &str = "planets";
const PERFORMANCES: usize = 3;
const RULES: &str = include_str!("../../../../config/demo-rules.json");

/// Adds the rules to the event's upcoming performances that have no fees, and creates the code if it is missing.
pub(super) async fn apply(node: &Node) -> Result<(), CliError> {
    let app = node.app();
    let (event, performances) = find_performances(node)
        .ok_or_else(|| CliError::new(format!("{EVENT_TITLE} is not in the catalog")))?;
    let rules: RulesForm = serde_json::from_str(RULES)?;
    let owner = import::find_organizer(node, ORGANIZER_EMAIL).await?;
    let writer = CatalogWriter::new(app.replica.clone(), owner, false);
    for details in performances.into_iter().filter_map(|id| app.selling.performance_details(id)) {
        let performance = &details.performance;
        let Some(summary) = details.hall.map_summary(performance.seat_map_version) else { continue };
        if !performance.rules().fees.is_empty() {
            continue;
        }
        let mut faults = FieldFaults::default();
        let mut terms = TermsForm::from_performance(performance, summary);
        terms.rules = rules.to_changes(&terms.currency, &details.zone, &mut faults);
        let offer = terms.to_offer(performance.schedule, None, &app.settings.cluster.selling, &mut faults);
        let (Some(offer), Ok(())) = (offer, faults.finish()) else {
            return Err(CliError::new("config/demo-rules.json is invalid"));
        };
        let action = Action::UpdatePerformance { performance: performance.id, version: None, offer };
        Box::pin(writer.write(None, action)).await?;
    }
    if Box::pin(app.selling.promo_codes(event, Some(PROMO_CODE))).await?.codes.is_empty() {
        let code = PromoCode {
            code: PROMO_CODE.to_owned(),
            reduction: Some(Reduction::Percent(Percent(Percent::WHOLE.0 / 5))),
            is_active: true,
            ..PromoCode::default()
        };
        Box::pin(app.selling.create_promo_codes(None, event, code, vec![PROMO_CODE.to_owned()])).await?;
    }
    Ok(())
}

/// Returns the event and its upcoming performances, or `None` until all of them are in this node's catalog.
fn find_performances(node: &Node) -> Option<(EventId, Vec<PerformanceId>)> {
    let replica = &node.app().replica;
    let (now_ms, catalog) = (replica.now_ms(), replica.catalog_cache().read());
    let event = catalog.events_all().find(|event| event.stamp.key.as_deref() == Some(EVENT_KEY))?.id;
    let upcoming: Vec<_> =
        catalog.upcoming_for_event(event, now_ms).map(|performance| performance.id).collect();
    (catalog.performances_of(event).count() >= PERFORMANCES).then_some((event, upcoming))
}
