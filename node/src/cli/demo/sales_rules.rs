//! The demo's price lists, sales rules and promo code. Catalog files cannot contain these.
//!
//! Each step adds only what is missing, so it can be repeated and keeps the organizer's edits.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::try_join_all;
use jiff::tz::TimeZone;
use marquee_formats::forms::PartialTermsForm;
use marquee_ledger::pricing::promo_codes::PromoCode;
use marquee_ledger::pricing::{Percent, Reduction};
use marquee_ledger::{OrganizationId, PriceListId, VenueId};
use marquee_pages::operations::demo::{EVENT_KEY, PROMO_CODE};
use marquee_server::node::Node;
use marquee_services::RequestContext;
use marquee_services::catalog::CatalogWriter;
use marquee_services::pricing::terms::{LayerChange, save_change};
use marquee_state::catalog::command::Action;
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::rules::RuleChange;
use marquee_state::catalog::terms::{Resolver, TermsField, TermsLayer, TermsRequest, TermsScope};
use marquee_state::catalog::validation::FieldFaults;

use super::ORGANIZER_EMAIL;
use super::staff::{claims_for, enroll_clerk};
use crate::cli::CliError;

pub(super) const EVENT_TITLE: &str = "Holst: The Planets";
/// Terms by event key.
const EVENT_TERMS: &str = include_str!("../../../../config/demo-rules.json");
/// The cinema's lists: the name, the local times in minutes, and the key of a film that has the list's prices.
const PRICE_LISTS: [(&str, (u16, u16), &str); 2] =
    [("Matinee", (6 * 60, 16 * 60), "tiny-dragons"), ("Evening", (16 * 60, 6 * 60), "orbit-nine")];
const LIST_FIELDS: [TermsField; 4] =
    [TermsField::Concessions, TermsField::Prices, TermsField::RefundDeadline, TermsField::TicketLimit];

/// Allows exchanges throughout an account's organization. Call it before the import, so that no performance is written twice.
pub(super) async fn allow_exchanges(node: &Node, email: &str) -> Result<(), CliError> {
    let mut layer = TermsLayer::default();
    layer.terms.rules.push(RuleChange::AllowsExchange(true));
    DemoSeller::new(node, email).await?.add_layer(TermsScope::Organization, layer).await
}

/// Adds the events' terms, the promo code, and the cinema's price lists, cards and clerk to the imported catalog.
pub(super) async fn apply(node: &Node) -> Result<(), CliError> {
    let seller = DemoSeller::new(node, ORGANIZER_EMAIL).await?;
    let forms: BTreeMap<String, PartialTermsForm> = serde_json::from_str(EVENT_TERMS)?;
    for (key, form) in forms {
        let mut faults = FieldFaults::default();
        let layer = TermsLayer::new(form.to_terms(None, &TimeZone::UTC, &mut faults));
        faults.finish().map_err(|_faults| CliError::new("config/demo-rules.json is invalid"))?;
        seller.add_layer(TermsScope::Event(seller.first_performance(&key)?.event), layer).await?;
    }
    let matinee = seller.first_performance(PRICE_LISTS[0].2)?;
    let cinema = matinee.venue;
    for (number, (name, minutes, film)) in (1..).zip(PRICE_LISTS) {
        let performance = seller.first_performance(film)?;
        let mut list = TermsLayer::new(node.app().replica.catalog_cache().read().current_terms(&performance));
        list.terms.retain(&|field| LIST_FIELDS.contains(&field));
        list.name = name.to_owned();
        list.is_automatic = true;
        list.conditions.minutes = Some(minutes);
        list.conditions.venues.insert(cinema);
        seller.add_layer(TermsScope::List(PriceListId(number)), list).await?;
    }
    seller.remove_redundant_overrides(cinema).await?;
    Box::pin(enroll_clerk(node, cinema)).await?;
    Box::pin(super::gift_cards::add(&seller.context, seller.organization, &matinee)).await?;
    let concert_hall = seller.first_performance(EVENT_KEY)?.venue;
    Box::pin(super::season::add(&seller.context, concert_hall))
        .await
        .map_err(|problem| CliError::new(problem.message()))?;
    let selling = &node.app().selling;
    let event = seller.first_performance(EVENT_KEY)?.event;
    if Box::pin(selling.promo_codes(event, Some(PROMO_CODE))).await?.codes.is_empty() {
        let code = PromoCode {
            code: PROMO_CODE.to_owned(),
            reduction: Some(Reduction::Percent(Percent(Percent::WHOLE.0 / 5))),
            is_active: true,
            ..PromoCode::default()
        };
        Box::pin(selling.create_promo_codes(None, event, code, vec![PROMO_CODE.to_owned()])).await?;
    }
    Ok(())
}

struct DemoSeller {
    context: RequestContext,
    organization: OrganizationId,
}

impl DemoSeller {
    async fn new(node: &Node, email: &str) -> Result<Self, CliError> {
        let claims = claims_for(node, email).await?;
        let context = RequestContext::new(node.app().clone(), Some(claims));
        Ok(Self { context, organization: OrganizationId::from_owner(claims.account) })
    }

    fn first_performance(&self, event_key: &str) -> Result<Arc<Performance>, CliError> {
        let catalog = self.context.replica().catalog_cache().read();
        let event = catalog.events_all().find(|event| event.stamp.key.as_deref() == Some(event_key));
        let first = event.and_then(|event| catalog.performances_of(event.id).next().cloned());
        first.ok_or_else(|| CliError::new(format!("the catalog has no performance of {event_key}")))
    }

    async fn add_layer(&self, scope: TermsScope, layer: TermsLayer) -> Result<(), CliError> {
        let exists =
            self.context.replica().catalog_cache().read().terms_layer(self.organization, scope).is_some();
        if !exists {
            let change = LayerChange::new(self.organization, scope, None, Some(layer));
            save_change(&self.context, None, &change)
                .await
                .map_err(|problem| CliError::new(problem.message()))?;
        }
        Ok(())
    }

    /// Makes the performances whose imported terms equal their list's inherit them.
    async fn remove_redundant_overrides(&self, venue: VenueId) -> Result<(), CliError> {
        let replica = self.context.replica();
        let settings = self.context.settings();
        let now_ms = self.context.now_ms();
        let writer = CatalogWriter::new(replica.clone(), self.organization.owner(), false);
        let mut updates = Vec::new();
        {
            let catalog = replica.catalog_cache().read();
            let resolver = Resolver::new(&catalog, &settings.cluster.selling);
            for performance in catalog.venue_schedule(venue, now_ms..u64::MAX) {
                let request = TermsRequest::for_performance(&catalog, performance);
                let Some(request) = request.filter(|request| !request.inheritance.overrides.is_empty())
                else {
                    continue;
                };
                let inherited = resolver.resolve(&request.without_overrides());
                if !inherited.differs_from(&catalog.current_terms(performance))
                    && let Some(offer) = inherited.to_offer(performance.schedule, &mut FieldFaults::default())
                {
                    let action =
                        Action::UpdatePerformance { performance: performance.id, version: None, offer };
                    updates.push(writer.write_with_terms(None, action, inherited.supplement()));
                }
            }
        }
        try_join_all(updates).await?;
        Ok(())
    }
}
