//! The filters of the customer list, and the withdrawals of marketing consent.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use marquee_compile_once::compile_once;
use marquee_ledger::{EventId, OrderId, PackageId};
use marquee_state::organizations::Grant;
use serde::Deserialize;

use crate::Problem;
use crate::customers::queries::audiences::{Audience, PackageNamesQuery, SeasonTicket};
use crate::customers::queries::withdrawals::{WithdrawalCursor, WithdrawalPage, withdrawals};
use crate::orders::seller_list::{parse_id, visible_venues};
use crate::reports::params::{invalid_param, non_empty_param, parse_date_param, time_of_days};
use crate::sales::SalesService;

/// The value of [`AudienceParams::package_id`] that selects the season tickets of all packages.
pub const ANY_PACKAGE: &str = "any";

/// The filters in a query string. An empty value is no filter.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub struct AudienceParams {
    /// Only customers who have a valid ticket for this event, also as part of a season ticket.
    pub event_id: Option<String>,
    /// Only customers who have a valid season ticket of this package, or of any package with the value `any`.
    pub package_id: Option<String>,
    /// The first day of the last purchase, in its venue's time zone.
    pub last_purchase_from: Option<String>,
    /// The last day of the last purchase, inclusive.
    pub last_purchase_to: Option<String>,
}

/// The start of the list of withdrawals, in a query string.
#[derive(Debug, Clone, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub struct WithdrawalParams {
    /// The earliest time in RFC 3339, or a day such as `2026-12-01`, which starts when it does at the first of your
    /// venues. Without it, all withdrawals are listed.
    pub since: Option<String>,
}

impl SalesService {
    /// Returns the audience that the filters select.
    ///
    /// # Errors
    /// `invalid-query`, or `update-unfinished` for an event or package.
    pub fn audience(&self, grant: &Grant, params: &AudienceParams) -> Result<Audience, Problem> {
        let mut audience = Audience::default();
        audience.tickets.event = parse_id::<EventId>("event_id", &params.event_id)?;
        audience.tickets.season_ticket = if non_empty_param(&params.package_id) == Some(ANY_PACKAGE) {
            Some(SeasonTicket::Any)
        } else {
            parse_id::<PackageId>("package_id", &params.package_id)?.map(SeasonTicket::Of)
        };
        let from = parse_date_param("last_purchase_from", &params.last_purchase_from)?;
        let to = parse_date_param("last_purchase_to", &params.last_purchase_to)?;
        if to.is_some() && from > to {
            return Err(invalid_param("last_purchase_to", "the last day is before the first day"));
        }
        if from.or(to).is_some() {
            for (venue, zone) in self.venue_zones(grant) {
                let start_ms = from.map_or(0, |day| time_of_days(day, day, &zone).start);
                let end_ms = to.map_or(u64::MAX, |day| time_of_days(day, day, &zone).end);
                audience.last_purchase_ms.insert(venue, start_ms..end_ms);
            }
        }
        Ok(audience)
    }

    /// Returns the ids and names of the packages to filter by, newest first. Unreachable venues are left out.
    #[compile_once]
    pub async fn audience_packages(&self, grant: &Grant) -> Vec<(PackageId, String)> {
        let (groups, _gaps) =
            self.0.replica.query_index(&self.customer_selection(grant), PackageNamesQuery).await;
        let mut packages: Vec<(PackageId, String)> = groups.into_iter().flatten().collect();
        packages.sort_by_key(|(id, _name)| std::cmp::Reverse(id.millis()));
        packages
    }

    /// Returns a page of the withdrawals at the venues that the grant covers.
    ///
    /// # Errors
    /// `invalid-query` or `update-unfinished`.
    #[compile_once]
    pub async fn withdrawals(
        &self,
        grant: &Grant,
        params: &WithdrawalParams,
        after: Option<WithdrawalCursor>,
        limit: usize,
    ) -> Result<WithdrawalPage, Problem> {
        let start = (self.parse_since(grant, params)?, OrderId(0));
        let after = after.map_or(start, |after| after.max(start));
        Ok(withdrawals(&self.0.replica, &self.customer_selection(grant), after, limit).await)
    }

    fn parse_since(&self, grant: &Grant, params: &WithdrawalParams) -> Result<u64, Problem> {
        if let Some(Ok(time)) = non_empty_param(&params.since).map(str::parse::<Timestamp>) {
            return Ok(u64::try_from(time.as_millisecond()).unwrap_or(0));
        }
        let Some(day) = parse_date_param("since", &params.since)? else { return Ok(0) };
        let zones = self.venue_zones(grant);
        Ok(zones.iter().map(|(_venue, zone)| time_of_days(day, day, zone).start).min().unwrap_or(0))
    }

    fn venue_zones(&self, grant: &Grant) -> Vec<(u32, TimeZone)> {
        let catalog = self.0.replica.catalog_cache().read();
        let venues = visible_venues(&catalog, Some(grant));
        venues.into_iter().map(|id| (id.partition(), catalog.time_zone(id))).collect()
    }
}
