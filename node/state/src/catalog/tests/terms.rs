//! Tests of the resolver and of stored inheritance.

use marquee_config::SalesDefaults;
use marquee_ledger::pricing::{Fee, FeeScope, LineRefund};
use marquee_ledger::{OrganizationId, PriceListId};

use super::*;
use crate::catalog::entity::Format;
use crate::catalog::rules::RuleChange;
use crate::catalog::terms::layers::PRICE_LISTS_MAX;
use crate::catalog::terms::{
    ListChoice, ListConditions, PartialTerms, ResolvedTerms, Resolver, TermsField, TermsLayer, TermsPrice,
    TermsRefusal, TermsRequest, TermsScope, TermsSource, check_layer_change,
};
use crate::catalog::validation::FieldFaults;
use crate::catalog::{Command, Outcome};
use crate::machine::PublicSupplements;
use crate::organizations::{Organization, OrganizationSupplement};

impl Fixture {
    pub(super) fn submit(&mut self, command: &Command) -> Outcome {
        let write = self.state.begin_write().unwrap();
        let mut changes = Vec::new();
        let mut entry = EntryContext {
            state: &write,
            at: LogPosition { index: 1, now_ms: NOW_MS },
            level: crate::levels::PRICE_LISTS,
            sales: &mut self.ledger,
            residents: &NoDependencies,
        };
        let outcome = self.part.apply(&mut entry, command, &mut changes).unwrap().unwrap();
        write.commit().unwrap();
        self.copy.publish_with_supplements(changes, &self.part.take_supplements());
        outcome
    }

    fn set_layers(&self, layers: Vec<(TermsScope, TermsLayer)>) {
        let record = Organization::implicit(OrganizationId::from_owner(OWNER.account), String::new());
        let mut supplement = OrganizationSupplement::default();
        let mut supplements = PublicSupplements::default();
        supplement.terms.extend(layers.into_iter().map(|(scope, layer)| (scope, Arc::new(layer))));
        supplements.set_organization(&record, supplement);
        self.copy.publish_with_supplements([Change::Organization(Arc::new(record))], &supplements);
    }

    fn request(&self, event: EventId, hall: HallId, in_hours: u64) -> TermsRequest {
        TermsRequest::new(&self.copy.read(), event, hall, NOW_MS + in_hours * HOUR_MS).unwrap()
    }

    fn resolve(&self, request: &TermsRequest) -> ResolvedTerms {
        Resolver::new(&self.copy.read(), &SalesDefaults::default()).resolve(request)
    }

    fn create_resolved(&mut self, request: &TermsRequest) -> PerformanceId {
        let resolved = self.resolve(request);
        let schedule = schedule_in_hours((request.starts_at_ms - NOW_MS) / HOUR_MS);
        let offer = resolved.to_offer(schedule, &mut FieldFaults::default()).unwrap();
        let event = request.event.unwrap();
        let hall = request.hall.unwrap();
        let action = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
        let command = Box::new(ActionRequest { by: OWNER, action });
        let supplement = Box::new(resolved.supplement());
        let Outcome::Created(created) = self.submit(&Command::WithTerms { command, supplement }) else {
            panic!()
        };
        created[0].performance().unwrap()
    }

    /// Reopens the catalog from its tables, and returns a performance's stored and resolved terms.
    fn reload(&mut self, id: PerformanceId) -> (PartialTerms, ResolvedTerms) {
        let write = self.state.begin_write().unwrap();
        let mut all = Vec::new();
        self.part.open(&write, &mut all).unwrap();
        self.copy.publish_with_supplements(all, &self.part.take_supplements());
        let catalog = self.copy.read();
        let performance = catalog.performance(id).unwrap();
        let request = TermsRequest::for_performance(&catalog, performance).unwrap();
        (catalog.current_terms(performance), self.resolve(&request))
    }
}

fn priced(currency: &str, amount: i64) -> PartialTerms {
    PartialTerms {
        currency: currency.parse().ok(),
        prices: vec![TermsPrice::new(None, None, Some(amount))],
        ..PartialTerms::default()
    }
}

fn fee(fixed: i64) -> RuleChange {
    RuleChange::Fees(vec![Fee {
        name: "Booking".to_owned(),
        scope: FeeScope::Ticket,
        fixed,
        percent: Percent(0),
        is_grossed_up: false,
        tax_rate: None,
        refund: LineRefund::ByPolicy,
        is_online_only: false,
    }])
}

fn list(id: u128, conditions: ListConditions, terms: PartialTerms) -> (TermsScope, TermsLayer) {
    let layer =
        TermsLayer { name: format!("List {id}"), is_automatic: true, conditions, ..TermsLayer::new(terms) };
    (TermsScope::List(PriceListId(id)), layer)
}

#[test]
fn late_show_gets_the_list_of_its_program_day_only_if_the_list_opts_in() {
    let (fixture, _venue, hall, event, _performance) = oakland_fixture();
    let calendar_day = ListConditions { weekdays: [1].into(), ..ListConditions::default() };
    let program_day = ListConditions { uses_program_day: true, ..calendar_day.clone() };
    // Tuesday begins in Oakland after eight hours.
    for (conditions, expected) in [(calendar_day, 8..32), (program_day, 14..38)] {
        let (scope, layer) = list(1, conditions, priced("USD", 500));
        for hours in 0..48 {
            let request = fixture.request(event, hall, hours);
            let catalog = fixture.copy.read();
            let resolver = Resolver::new(&catalog, &SalesDefaults::default()).assuming(scope, Some(&layer));
            assert_eq!(resolver.price_list(&request).is_some(), expected.contains(&hours), "{hours}");
        }
    }
}

#[test]
fn most_specific_list_applies_by_local_time_also_across_midnight() {
    let (fixture, _venue, hall, event, _performance) = oakland_fixture();
    let tuesday = ListConditions { weekdays: [1].into(), ..ListConditions::default() };
    fixture.set_layers(vec![
        list(1, ListConditions::default(), priced("USD", 100)),
        list(2, tuesday.clone(), priced("USD", 200)),
        list(3, ListConditions { minutes: Some((22 * 60, 2 * 60)), ..tuesday }, priced("USD", 300)),
        list(
            4,
            ListConditions { formats: [Format::Imax].into(), ..ListConditions::default() },
            priced("USD", 400),
        ),
        list(5, ListConditions::default(), priced("USD", 500)),
        list(
            6,
            ListConditions { venues: [VenueId(9)].into(), ..ListConditions::default() },
            priced("USD", 600),
        ),
    ]);
    let price = |request: &TermsRequest| fixture.resolve(request).terms.price("best", "adult");
    // Tuesday begins in Oakland after eight hours.
    for (hours, expected) in [(7, 100), (9, 200), (29, 200), (30, 300), (33, 300), (34, 100)] {
        assert_eq!(price(&fixture.request(event, hall, hours)), Some(expected), "after {hours} hours");
    }
    let mut request = fixture.request(event, hall, 20);
    request.formats = [Format::Imax, Format::Dubbed].into();
    assert_eq!(price(&request), Some(400));
    assert_eq!(price(&request.clone().with_list(ListChoice::List(PriceListId(3)))), Some(300));
    assert_eq!(price(&request.clone().with_list(ListChoice::NoList)), None);
    let elsewhere = fixture.resolve(&request.with_list(ListChoice::List(PriceListId(6))));
    assert_eq!(elsewhere.to_offer(Schedule::PLACEHOLDER, &mut FieldFaults::default()), None);
}

#[test]
fn amounts_never_cross_currencies() {
    let (fixture, venue, hall, event, _performance) = oakland_fixture();
    let in_euros = PartialTerms { rules: vec![fee(150)], ticket_limit: Some(4), ..priced("EUR", 900) };
    fixture.set_layers(vec![
        (TermsScope::Organization, TermsLayer::new(in_euros)),
        (TermsScope::Venue(venue), TermsLayer::new(priced("USD", 1_000))),
        list(1, ListConditions::default(), priced("EUR", 500)),
    ]);
    let resolved = fixture.resolve(&fixture.request(event, hall, 40));
    assert_eq!((resolved.terms.price("best", "adult"), resolved.terms.ticket_limit), (Some(1_000), Some(4)));
    assert_eq!(resolved.buyer_price(1_000, NOW_MS), 1_000);
    assert_eq!(resolved.skipped(), [(TermsField::Fees, TermsSource::Organization)]);
}

#[test]
fn fallback_takes_rules_from_any_hall_and_prices_from_the_same_hall() {
    let (mut fixture, venue, first_hall, event, performance) = oakland_fixture();
    let offer = PerformanceOffer { rules: vec![fee(150)], ..offer_in_hours(20) };
    fixture.apply_command(OWNER, Action::UpdatePerformance { performance, version: None, offer }).unwrap();
    let second_hall = fixture.create_hall(venue);
    let second = fixture.request(event, second_hall, 40).or_last_performance();
    assert!(fixture.resolve(&second).terms.prices.is_empty());
    fixture.create_resolved(&second.with_values(priced("USD", 700)));

    let third = fixture.request(event, first_hall, 60);
    assert!(fixture.resolve(&third).terms.prices.is_empty(), "the API has no fallback");
    let third = third.or_last_performance();
    let resolved = fixture.resolve(&third);
    assert_eq!(
        (resolved.terms.price("floor", "adult"), resolved.terms.price("best", "adult")),
        (Some(1_500), None)
    );
    assert_eq!(resolved.buyer_price(1_500, NOW_MS), 1_650);
    assert_eq!(resolved.source(TermsField::Fees), TermsSource::LastPerformance);
    fixture.set_layers(vec![list(1, ListConditions::default(), priced("USD", 500))]);
    assert_eq!(fixture.resolve(&third).source(TermsField::Fees), TermsSource::Default);
}

#[test]
fn number_of_lists_is_limited_and_names_are_unique() {
    let empty = |id: usize| list(id as u128, ListConditions::default(), PartialTerms::default());
    let layers = (0..PRICE_LISTS_MAX).map(empty).map(|(scope, layer)| (scope, Arc::new(layer))).collect();
    let first = empty(0);
    let added = empty(PRICE_LISTS_MAX);
    assert_eq!(check_layer_change(&layers, first.0, &first.1), Ok(()));
    assert_eq!(check_layer_change(&layers, first.0, &empty(1).1), Err(TermsRefusal::NameTaken));
    assert_eq!(check_layer_change(&layers, added.0, &added.1), Err(TermsRefusal::TooManyLists));
}

/// The values come from small ranges, so that layers often agree.
fn random_terms(seed: u8, layer: u8) -> PartialTerms {
    let random = *blake3::hash(&[seed, layer]).as_bytes();
    let value = |nth: usize| (random[nth] < 110).then_some(random[nth] % 3);
    let mut terms = PartialTerms {
        currency: "USD".parse().ok(),
        ticket_limit: value(0).map(u16::from),
        ..PartialTerms::default()
    };
    terms.rules.extend(value(1).map(|value| fee(100 + i64::from(value))));
    for (nth, category) in [(2, Some("best")), (3, None), (4, Some("floor"))] {
        let amount = value(nth).map(|value| (value > 0).then_some(i64::from(value) * 100));
        terms.prices.extend(amount.map(|amount| TermsPrice::new(category, Some("adult"), amount)));
    }
    terms
}

#[test]
fn random_layers_resolve_to_the_highest_value_and_survive_storage_and_released_updates() {
    use crate::catalog::terms::TermsSource as Source;
    let (mut fixture, venue, hall, _event, _performance) = oakland_fixture();
    let mut stored = 0;
    for seed in 0..80_u8 {
        let layers = [Source::Own, Source::List, Source::Event, Source::Venue, Source::Organization]
            .map(|source| (source, random_terms(seed, source as u8)));
        let [own, of_list, of_event, of_venue, of_organization] = layers.clone().map(|layer| layer.1);
        fixture.set_layers(vec![
            (TermsScope::Organization, TermsLayer::new(of_organization)),
            (TermsScope::Venue(venue), TermsLayer::new(of_venue)),
            list(1, ListConditions::default(), of_list),
        ]);
        let event = fixture.create_event(EventKind::Movie, "Film");
        let layer = Some(Arc::new(TermsLayer::new(of_event)));
        fixture.submit(&Command::SetEventTerms { by: OWNER, event, version: 0, layer });
        let request = fixture.request(event, hall, 40).with_overrides(own.clone());
        let resolved = fixture.resolve(&request);

        let limit = layers.iter().find_map(|(source, terms)| Some((terms.ticket_limit?, *source)));
        let actual = (resolved.terms.ticket_limit.unwrap(), resolved.source(TermsField::TicketLimit));
        assert_eq!(actual, limit.unwrap_or((10, Source::Default)), "seed {seed}");
        let fees = layers.iter().find_map(|(_source, terms)| terms.rules.first().cloned());
        assert!(resolved.terms.rules.contains(&fees.unwrap_or(RuleChange::Fees(Vec::new()))), "seed {seed}");
        for category in [Some("best"), Some("floor")] {
            let expected = layers.iter().find_map(|(source, terms)| {
                let named = terms.prices.iter().find(|price| price.category.as_deref() == category);
                let price = named.or_else(|| terms.prices.iter().find(|price| price.category.is_none()))?;
                Some(price.amount.zip(Some(*source)))
            });
            let actual = resolved.prices().find(|(price, _source)| price.category.as_deref() == category);
            assert_eq!(
                actual.map(|(price, source)| (price.amount.unwrap(), source)),
                expected.flatten(),
                "seed {seed}"
            );
        }
        assert_eq!(fixture.resolve(&request.clone().with_values(own)).terms, resolved.terms, "seed {seed}");
        let inherited = fixture.resolve(&fixture.request(event, hall, 40)).terms;
        assert!(
            fixture.resolve(&request.clone().with_values(inherited)).overrides().is_empty(),
            "seed {seed}"
        );
        if resolved.terms.prices.is_empty() {
            continue;
        }

        stored += 1;
        let performance = fixture.create_resolved(&request);
        let (current, again) = fixture.reload(performance);
        assert_eq!((&current, &again.terms), (&resolved.terms, &resolved.terms), "seed {seed}");
        let update = Action::UpdatePerformance { performance, version: None, offer: offer_in_hours(40) };
        fixture.apply_command(OWNER, update).unwrap();
        let (current, again) = fixture.reload(performance);
        assert_eq!(again.terms, current, "seed {seed}");
        assert_eq!(again.source(TermsField::TicketLimit), Source::Own, "seed {seed}");
        assert_eq!(again.source(TermsField::Fees), resolved.source(TermsField::Fees), "seed {seed}");
    }
    assert!(stored > 40, "{stored}");
}
