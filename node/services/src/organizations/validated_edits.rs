//! Submits edits that their use cases have validated, and that they describe for the audit log themselves.

use marquee_cluster::audit_notes;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::{OrganizationId, RequestKey};
use marquee_state::accounts::{Account, Claims, Role};
use marquee_state::catalog::cache::CatalogUsage;
use marquee_state::organizations::{Command, Edit, Outcome};

use super::{Error, OrganizationService, await_outcome};

impl OrganizationService<'_> {
    /// Applies a validated edit, and waits for it to reach this node's catalog copy. `detail` goes to the audit log.
    #[compile_once]
    pub(super) async fn apply_validated(
        &self,
        key: Option<RequestKey>,
        by: &Claims,
        id: OrganizationId,
        edit: Edit,
        detail: String,
    ) -> Result<Outcome, Error> {
        let outcome = self.submit_validated(key, Some(by), id, edit).await?;
        audit_notes::note_change(Some(id), detail);
        await_outcome(self.replica, &outcome).await;
        Ok(outcome)
    }

    /// Submits an edit. `by` is `None` if the node itself acts.
    pub(super) async fn submit_validated(
        &self,
        key: Option<RequestKey>,
        by: Option<&Claims>,
        id: OrganizationId,
        edit: Edit,
    ) -> Result<Outcome, Error> {
        let record = self.find(by, id).await?;
        let command = Command::Change {
            organization: id,
            implicit_name: (record.version == 0).then(|| record.profile.name.clone()),
            by: by.filter(|by| !by.roles.contains(Role::Operator)).map(|by| by.account),
            edit: Box::new(edit),
        };
        Ok(self.replica.submit(key, command).await??)
    }
}

/// Ends the clerk passwords and booking links that a former organizer has in the account's own organization, if any.
pub(crate) async fn end_founder_sign_ins(replica: &Replica, account: &Account) -> Result<(), Failure> {
    let organization = OrganizationId::from_owner(account.id);
    if replica.catalog_cache().read().usage(account.id) == CatalogUsage::default() {
        return Ok(());
    }
    let command = Command::Change {
        organization,
        implicit_name: Some(account.name.as_str().to_owned()),
        by: None,
        edit: Box::new(Edit::EndSignIns(account.id)),
    };
    if let Ok(outcome) = replica.submit(None, command).await? {
        await_outcome(replica, &outcome).await;
    }
    Ok(())
}
