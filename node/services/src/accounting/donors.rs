//! Finding and erasing the [donors](marquee_ledger::accounting::donors) of orders that were handed over. No search of
//! orders finds them.

use std::collections::BTreeSet;

use marquee_cluster::queries::indexed::{IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Snapshot};
use marquee_compile_once::compile_once;
use marquee_ledger::accounting::donors::Donor;
use marquee_ledger::privacy::erasure::Erasure;
use marquee_ledger::{Command, levels};
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::has_email;
use marquee_state::sales_index::SalesIndex;
use serde::{Deserialize, Serialize};

use crate::sales::{SalesError, SalesService};

/// Fetches the donors who have an e-mail address.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct DonorsQuery(EmailAddress);

remote_query!(Donors(Indexed<DonorsQuery>));

impl IndexQuery for DonorsQuery {
    type Answer = Vec<Donor>;

    fn read(
        self,
        selection: &Selection,
        _index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut donors = Vec::new();
        for venue in &selection.venues {
            donors.extend(ledger.donors(*venue)?);
        }
        donors.retain(|donor| {
            (selection.seller.is_none() || donor.seller == selection.seller)
                && has_email(&donor.person, &self.0)
        });
        Ok(donors)
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.iter().all(|donor| venues.contains(&donor.order.partition()))
    }
}

impl SalesService {
    /// Returns the donors who have an e-mail address, and the venues that did not respond.
    #[compile_once]
    pub(crate) async fn find_donors(
        &self,
        selection: &Selection,
        email: &EmailAddress,
    ) -> (Vec<Donor>, BTreeSet<u32>) {
        let replica = &self.0.replica;
        // During an upgrade, another group's leader may lack the query.
        if replica.feature_level() < levels::HANDOVERS {
            return (Vec::new(), BTreeSet::new());
        }
        let (groups, gaps) = replica.query_index(selection, DonorsQuery(email.clone())).await;
        (groups.into_iter().flatten().collect(), gaps.unreachable)
    }

    /// Erases a donor. The order's current buyer is not affected.
    #[compile_once]
    pub(crate) async fn erase_donor(&self, donor: &Donor) -> Result<(), SalesError> {
        let erasure = Some(Erasure { scope: donor.erasure_scope(), invoices_before_ms: 0 });
        self.submit(None, Command::Anonymise { orders: vec![donor.order], account: None, erasure }).await?;
        Ok(())
    }
}
