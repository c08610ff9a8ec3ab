//! The scenario's venue, with its performances and promo codes.

use std::sync::Arc;

use marquee_ledger::pricing::promo_codes::{PromoAction, PromoCode, PromoCommand, UnlimitedCodes};
use marquee_ledger::pricing::{
    AddOn, Fee, FeeScope, LineRefund, PayLater, Percent, Reduction, SalesRules, Tax, TaxRounding, Tier,
    TierEnd,
};
use marquee_ledger::{Command, EventId, HallId, OrganizationId, PerformanceId, VenueId};
use marquee_replication::GroupId;

use super::OFFER_WINDOW_MS;
use crate::cluster::admin::{AdminClient, START_MS, sale_terms};
use crate::cluster::auditor::PerformanceSpec;
use crate::cluster::trace::now_ms;

/// The venue's owner, who sells to the buyers and parties.
pub(super) const HOST: OrganizationId = OrganizationId::from_parts(START_MS, 0, 1);
pub(super) const HOST_EVENT: EventId = EventId::from_parts(START_MS, 0, 1);
/// The seller in the [cases](super::cases).
pub(super) const GUEST: OrganizationId = OrganizationId::from_parts(START_MS, 0, 2);
pub(super) const GUEST_EVENT: EventId = EventId::from_parts(START_MS, 0, 2);
pub(super) const GUEST_SEATS: u32 = 240;
pub(super) const ADD_ON: &str = "program";
pub(super) const TIER: &str = "Early bird";
pub(super) const UNLIMITED_CODE: &str = "FRIEND";
/// The common prefix of the limited codes.
pub(super) const LIMITED_PREFIX: &str = "RUSH";
/// Number of tickets that each limited code covers.
pub(super) const USES_PER_CODE: u32 = 3;
const LIMITED_CODES: u64 = 16;
/// The time for which all buyers enter the same limited code, in milliseconds.
const CODE_TURN_MS: u64 = 2_000;
/// The time for which the early-bird tier applies, in milliseconds.
const TIER_MS: u64 = 4_000;

#[derive(Clone, Copy)]
pub(super) struct Venue {
    pub(super) id: VenueId,
    /// Two performances with plenty of seats. Their prices differ, so an exchange can go either way.
    pub(super) large: [PerformanceId; 2],
    /// The performance that parties wait for.
    pub(super) small: PerformanceId,
    /// A cheap and an expensive performance of the guest.
    pub(super) guest: [PerformanceId; 2],
}

impl Venue {
    /// Creates the venue, puts its performances on sale and creates its codes.
    pub(super) async fn open(mut admin: AdminClient) -> Option<Self> {
        let number = admin.place_venue(GroupId(2)).await?;
        let performance = |counter| PerformanceId::from_parts(START_MS, number, counter);
        let venue = Self {
            id: VenueId::from_parts(START_MS, number, 0),
            large: [performance(1), performance(2)],
            small: performance(3),
            guest: [performance(4), performance(5)],
        };
        let added = Tax { rate: Percent(88_750), is_included: false, rounding: TaxRounding::Line };
        let included = Tax { rate: Percent(190_000), is_included: true, rounding: TaxRounding::Total };
        let shows = [(1, 60, 1_250, added), (2, 60, 2_399, included), (3, 6, 999, included)];
        for (counter, seats, price, tax) in shows {
            let show = PerformanceSpec { performance: performance(counter), seats, area: 0, price };
            let mut terms = sale_terms(HallId::from_parts(START_MS, number, counter), 1, &show);
            terms.rules = Some(Arc::new(sales_rules(tax)));
            // An offer lasts a quarter of the time until the start.
            terms.starts_at_ms = START_MS + 4 * OFFER_WINDOW_MS;
            terms.on_sale_until_ms = terms.starts_at_ms;
            admin.open_with_terms(&show, terms).await?;
            admin.visitor.public.auditor.record_on_sale(show);
        }
        // The general auditor knows only gateway money, so it does not watch these. A series needs them in one hall.
        for (counter, price, tax) in [(4, 1_999, added), (5, 4_500, included)] {
            let show =
                PerformanceSpec { performance: performance(counter), seats: GUEST_SEATS, area: 0, price };
            let mut terms = sale_terms(HallId::from_parts(START_MS, number, 4), 1, &show);
            let pay_later =
                PayLater { days: 7, max_tickets: GUEST_SEATS, instructions: "Account 12345".to_owned() };
            let mut rules = SalesRules { pay_later: Some(pay_later), ..sales_rules(tax) };
            // With two rates, a document can be right in total and wrong by rate.
            rules.fees[0].tax_rate = Some(Percent(70_000));
            terms.event = GUEST_EVENT;
            terms.rules = Some(Arc::new(rules));
            admin.open_with_terms(&show, terms).await?;
        }
        for command in venue.code_commands() {
            if let (request, Err(refusal)) = admin.visitor.send_command(command).await? {
                admin.visitor.public.auditor.record_violation(format!("{request:?} was rejected: {refusal}"));
            }
        }
        admin.visitor.public.stage.mark_idle(&admin.visitor.name);
        Some(venue)
    }

    pub(super) const fn performances(self) -> [PerformanceId; 5] {
        [self.large[0], self.large[1], self.small, self.guest[0], self.guest[1]]
    }

    /// The performances are not in the catalog, so the copy worker cannot find the venue. The last command does its job.
    fn code_commands(self) -> [Command; 3] {
        let unlimited = PromoCode {
            code: UNLIMITED_CODE.to_owned(),
            reduction: Some(Reduction::Percent(Percent(150_000))),
            is_active: true,
            ..PromoCode::default()
        };
        let limited = PromoCode {
            reduction: Some(Reduction::Percent(Percent(333_333))),
            max_uses: Some(USES_PER_CODE),
            venue: Some(self.id),
            is_active: true,
            ..PromoCode::default()
        };
        let texts = (0..LIMITED_CODES).map(|number| format!("{LIMITED_PREFIX}{number}")).collect();
        let venue = self.id.partition();
        let event = HOST_EVENT;
        [
            (venue, PromoAction::Create(Box::new(limited), texts)),
            (0, PromoAction::Create(Box::new(unlimited.clone()), vec![UNLIMITED_CODE.to_owned()])),
            (venue, PromoAction::Copy(UnlimitedCodes { revision: 1, codes: vec![unlimited] })),
        ]
        .map(|(partition, action)| Command::Promo(Box::new(PromoCommand { partition, event, action })))
    }
}

/// Returns the limited code that all buyers currently race for.
pub(super) fn current_limited_code() -> String {
    format!("{LIMITED_PREFIX}{}", now_ms() / CODE_TURN_MS % LIMITED_CODES)
}

fn sales_rules(tax: Tax) -> SalesRules {
    let ticket_fee = Fee {
        name: "Service fee".to_owned(),
        scope: FeeScope::Ticket,
        fixed: 49,
        percent: Percent(25_000),
        is_grossed_up: false,
        tax_rate: None,
        refund: LineRefund::ByPolicy,
        is_online_only: false,
    };
    let order_fee = Fee {
        name: "Order fee".to_owned(),
        scope: FeeScope::Order,
        is_grossed_up: true,
        refund: LineRefund::Retained,
        ..ticket_fee
    };
    let tier = Tier {
        name: TIER.to_owned(),
        ends: TierEnd::At(START_MS + now_ms() + TIER_MS),
        reduction: Reduction::Amount(201),
    };
    let add_on = AddOn {
        key: ADD_ON.to_owned(),
        name: "Program".to_owned(),
        amount: 333,
        tax_rate: Some(Percent(70_000)),
        max_per_order: 2,
    };
    SalesRules {
        tax: Some(tax),
        fees: vec![ticket_fee, order_fee],
        tiers: vec![tier],
        add_ons: vec![add_on],
        allows_exchange: true,
        ..SalesRules::default()
    }
}
