//! Balances of the [books](crate::accounting::books) at one time: deferred revenue, and the money that sellers are
//! owed.

use std::collections::BTreeMap;

use jiff::civil::Date;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::{Currency, OrganizationId, PerformanceId};
use marquee_state::accounts::Role;
use marquee_state::sales_index::views::books::SLOT_MS;
use serde::Deserialize;

use crate::accounting::books::{Books, VenueBooks};
use crate::accounting::queries::book_sums::{BookBalances, Debt, Sides};
use crate::accounting::queries::books::BooksReport;
use crate::accounting::settlement::{local_date, open_books, select_period};
use crate::reports::params::{ReportPeriod, parse_date_param};
use crate::{Problem, RequestContext};

/// The day of a report of balances.
#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub struct BalanceDay {
    /// The balances are those at the end of this day in the venue's time zone, such as `2026-11-30`. Defaults to today.
    pub as_of: Option<String>,
}

/// The balances at the end of a day or a closed period.
#[derive(Debug)]
pub struct BalanceReport {
    /// The day, or the period's last day.
    pub as_of: Date,
    /// The revenue of later performances, by their day.
    pub deferred: Vec<DeferredRevenue>,
    /// See [`BookBalances::debts`].
    pub debts: BTreeMap<Debt, Sides>,
    /// See [`BookBalances::card_liability`].
    pub card_liability: BTreeMap<Currency, i64>,
    /// The venues that did not respond. All figures omit them.
    pub unreachable: Vec<(VenueBooks, Failure)>,
}

/// The advance sales of one performance.
#[derive(Debug)]
pub struct DeferredRevenue {
    /// The day on which the performance starts, in the venue's time zone.
    pub day: Date,
    /// The performance that earns the revenue.
    pub performance: PerformanceId,
    /// Currency of the amount.
    pub currency: Currency,
    /// Minor units, without tax and donations.
    pub net: i64,
}

impl BalanceReport {
    /// Reads an organization's balances at one venue or at all. A closed `period` replaces the day.
    ///
    /// # Errors
    /// If the caller may not view sales, or a parameter is invalid.
    #[compile_once]
    pub async fn for_seller(
        context: &RequestContext,
        organization: OrganizationId,
        venue_id: &Option<String>,
        period: &Option<String>,
        day: BalanceDay,
    ) -> Result<Self, Problem> {
        let books = open_books(context, organization, venue_id)?;
        Self::load(books, period, day, BooksReport::Balances).await
    }

    /// Reads the balances of `books` at the end of a closed `period`, or else of `day`.
    ///
    /// # Errors
    /// See [`select_period`].
    #[compile_once]
    pub async fn at_end_of(books: Books, period: &Option<String>, day: Date) -> Result<Self, Problem> {
        Self::load(books, period, BalanceDay { as_of: Some(day.to_string()) }, BooksReport::Balances).await
    }

    /// Reads the money that the operator owes to all sellers without a gateway account of their own.
    ///
    /// # Errors
    /// If the caller is not an operator, or the day is invalid.
    #[compile_once]
    pub async fn for_operator(context: &RequestContext, day: BalanceDay) -> Result<Self, Problem> {
        let operator = OrganizationId::from_owner(context.require(Role::Operator)?.account);
        let books = Books::of_all_venues(context.replica(), operator);
        Self::load(books, &None, day, BooksReport::OperatorDebts).await
    }

    /// Returns the deferred revenue in each currency.
    #[must_use]
    pub fn deferred_totals(&self) -> BTreeMap<Currency, i64> {
        let mut totals = BTreeMap::<Currency, i64>::new();
        for deferred in &self.deferred {
            let total = totals.entry(deferred.currency).or_default();
            *total = total.saturating_add(deferred.net);
        }
        totals
    }

    async fn load(
        mut books: Books,
        period: &Option<String>,
        day: BalanceDay,
        report: BooksReport,
    ) -> Result<Self, Problem> {
        let day = parse_date_param("as_of", &day.as_of)?;
        let days = ReportPeriod { from: None, to: day.map(|day| day.to_string()) };
        let (_from, as_of) = select_period(&mut books, period, &days).await?;
        let now_ms = books.replica.now_ms();
        let mut deferred_from_ms = BTreeMap::new();
        for venue in &mut books.venues {
            venue.time.start = 0;
            match &mut venue.period {
                Some(period) => period.first_entry = 0,
                // Today in the first venue's time zone can already be over at this venue.
                None if day.is_none() => venue.time.end = venue.time.end.max(now_ms.saturating_add(1)),
                None => {}
            }
            deferred_from_ms.insert(venue.id, venue.time.end);
            // The index has sums up to slot boundaries. Midnight is one, and no entry is later than now.
            venue.time.end = venue.time.end.checked_next_multiple_of(SLOT_MS).unwrap_or(u64::MAX);
        }
        let mut deferred = Vec::new();
        let mut balances = BookBalances::default();
        let mut unreachable = Vec::new();
        let same_report = |_venue: &VenueBooks| report.clone();
        for (venue, result) in books.read_venues(&same_report).await {
            let page = match result {
                Ok(page) => page,
                Err(failure) => {
                    unreachable.push((venue.clone(), failure));
                    continue;
                }
            };
            for (&(performance, currency), &net) in &page.balances.performances {
                let from_ms = deferred_from_ms[&venue.id];
                // A canceled performance has nothing left to earn.
                if let Some(&start_ms) = page.starts.get(&performance)
                    && start_ms >= from_ms
                    && page.cancellations.get(&performance).is_none_or(|at_ms| *at_ms >= from_ms)
                    && net != 0
                {
                    deferred.push(DeferredRevenue {
                        day: local_date(start_ms, &venue.zone),
                        performance,
                        currency,
                        net,
                    });
                }
            }
            balances.merge(page.balances);
        }
        deferred.sort_by_key(|deferred| (deferred.day, deferred.performance));
        Ok(Self {
            as_of,
            deferred,
            debts: balances.debts,
            card_liability: balances.card_liability,
            unreachable,
        })
    }
}
