//! Finds renewals by e-mail address, for exports and erasures. No order leads to an imported subscriber.

use std::collections::BTreeSet;

use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::packages::{Package, PackageAction, Renewal};
use marquee_state::accounts::EmailAddress;

use crate::packages::queries::SubscriberQuery;

/// The renewals of one e-mail address.
#[derive(Default)]
pub struct SubscriberData {
    /// Each renewal with its package.
    pub renewals: Vec<(Package, Renewal)>,
    /// The numbers of the venues that did not respond.
    pub unavailable: BTreeSet<u32>,
}

impl SubscriberData {
    #[compile_once]
    pub(crate) async fn find(replica: &Replica, selection: &Selection, email: &EmailAddress) -> Self {
        let (groups, gaps) = replica.query_index(selection, SubscriberQuery::new(email.clone())).await;
        Self { renewals: groups.into_iter().flatten().collect(), unavailable: gaps.unreachable }
    }

    /// Deletes the renewals and releases their seats. Returns the venues at which the erasure must be repeated.
    pub(crate) async fn erase(self, replica: &Replica) -> BTreeSet<u32> {
        let mut unfinished = self.unavailable;
        for (package, renewal) in self.renewals {
            if super::submit(replica, None, package.id, PackageAction::Erase(renewal.id)).await.is_err() {
                unfinished.insert(package.id.partition());
            }
        }
        unfinished
    }
}
