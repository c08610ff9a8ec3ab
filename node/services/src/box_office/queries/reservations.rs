//! Finds open reservations for the till, the back office and support.

use std::collections::BTreeSet;

use marquee_cluster::queries::indexed::{IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Snapshot};
use marquee_ledger::box_office::till::Reservation;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{Hold, HoldId, PerformanceId};
use marquee_state::sales_index::SalesIndex;
use serde::{Deserialize, Serialize};

use crate::orders::search::keywords::Keywords;

/// Searches names, phone numbers and the e-mail addresses of payment links. It ignores the selection's seller,
/// whom only the catalog knows before a sale.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ReservationQuery(Keywords);

/// An open reservation that matches a search.
#[derive(Debug, Serialize, Deserialize)]
pub struct ReservationMatch {
    /// The performance whose seats are reserved.
    pub performance: PerformanceId,
    /// The customer's name.
    pub name: String,
    /// The customer's phone number. May be empty.
    pub phone: String,
    /// The number of reserved tickets.
    pub tickets: usize,
    /// The time at which the seats go back on sale, in Unix milliseconds.
    pub expires_at_ms: u64,
}

impl ReservationMatch {
    /// Describes a reservation and its hold.
    #[must_use]
    pub fn new(customer: &Reservation, hold: &Hold) -> Self {
        Self {
            performance: hold.performance,
            name: customer.name.clone(),
            phone: customer.phone.clone(),
            tickets: hold.places.len(),
            expires_at_ms: hold.expires_at_ms,
        }
    }
}

impl ReservationQuery {
    /// Creates the query for a text as it was typed.
    #[must_use]
    pub fn new(text: &str) -> Self {
        Self(Keywords::new(text))
    }

    /// Returns the matching reservations of one performance. It needs no index.
    ///
    /// # Errors
    /// If reading the state fails.
    pub fn in_performance(
        &self,
        ledger: &Reader<'_>,
        performance: PerformanceId,
    ) -> Result<Vec<(HoldId, Reservation, Hold)>, Failure> {
        let mut matches = Vec::new();
        for (id, customer, hold) in ledger.reservations(performance)? {
            if self.0.matches_contact(&customer.name, &customer.phone)
                || ledger
                    .payment_link(performance, id)?
                    .is_some_and(|link| self.0.matches_contact(&link.email, ""))
            {
                matches.push((id, customer, hold));
            }
        }
        Ok(matches)
    }

    pub(crate) fn in_venues(
        &self,
        selection: &Selection,
        index: &SalesIndex,
        ledger: &Reader<'_>,
    ) -> Result<Vec<(HoldId, Reservation, Hold)>, Failure> {
        let mut performances = BTreeSet::<PerformanceId>::new();
        for id in index.reserved_holds(&selection.venues)? {
            performances.extend(ledger.hold(id)?.map(|hold| hold.performance));
        }
        let mut matches = Vec::new();
        for performance in performances {
            matches.extend(self.in_performance(ledger, performance)?);
        }
        Ok(matches)
    }
}

remote_query!(ReservationSearch(Indexed<ReservationQuery>));

impl IndexQuery for ReservationQuery {
    type Answer = Vec<ReservationMatch>;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let matches = self.in_venues(selection, index, &state.ledger()?)?;
        Ok(matches.iter().map(|(_id, customer, hold)| ReservationMatch::new(customer, hold)).collect())
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.iter().all(|found| venues.contains(&found.performance.partition()))
    }
}
