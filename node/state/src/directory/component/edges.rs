//! Directory commands for the credentials of edge nodes.

use std::sync::Arc;

use super::{ApplyContext, ApplyError};
use crate::directory::{Change, EdgeCredentialRecord, Outcome, Refusal, TokenHash};

impl ApplyContext<'_, '_> {
    pub(super) fn issue_edge_credential(
        &mut self,
        hash: &TokenHash,
        name: &str,
    ) -> Result<Outcome, ApplyError> {
        // A repeated command must not reinstate a revoked credential.
        if self.tables.edges.get::<EdgeCredentialRecord>(EdgeCredentialRecord::id_for(hash))?.is_some() {
            return Ok(Outcome::Done);
        }
        let name = name.to_owned();
        let created_ms = self.now_ms;
        self.put_edge_credential(EdgeCredentialRecord { hash: *hash, name, created_ms, revoked_ms: None })
    }

    pub(super) fn revoke_edge_credential(&mut self, id: u64) -> Result<Outcome, ApplyError> {
        let record = self.tables.edges.get::<EdgeCredentialRecord>(id)?.ok_or(Refusal::UnknownToken)?;
        if record.revoked_ms.is_some() {
            return Ok(Outcome::Done);
        }
        self.put_edge_credential(EdgeCredentialRecord { revoked_ms: Some(self.now_ms), ..record })
    }

    fn put_edge_credential(&mut self, record: EdgeCredentialRecord) -> Result<Outcome, ApplyError> {
        self.tables.edges.put(record.id(), &record)?;
        self.changes.push(Change::EdgeCredential(Arc::new(record)));
        Ok(Outcome::Done)
    }
}
