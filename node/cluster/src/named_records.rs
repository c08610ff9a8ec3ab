//! Reads and writes the directory's [named records](NamedRecord) from any full node.
//!
//! A confined box office can only read the site's brand, and add erased people. A replica of the directory's group can also
//! read its own, possibly stale, copy with [`Snapshot::directory`].

use crate::queries::ConfinedAccess;
use crate::remote_query;
use crate::settings::standalone_brand;
use bytes::Bytes;
use marquee_compile_once::compile_once;
use marquee_state::directory::{Command, DIRECTORY_GROUP, NamedRecord};
use marquee_state::partition::Partition;
use serde::{Deserialize, Serialize};

use crate::context::NodeContext;
use crate::queries::ReadQuery;
use crate::replica::{Failure, Replica, Snapshot};

/// Fetches the record with this name.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct NamedRecordQuery(pub(crate) String);

remote_query!(NamedRecord(NamedRecordQuery));

impl ReadQuery for NamedRecordQuery {
    type Answer = NamedRecord;

    const CONFINED_ACCESS: ConfinedAccess<Self> =
        Some(|query, _sender| query.0 == standalone_brand::RECORD_NAME);

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.directory().named_record(&self.0)?)
    }
}

impl NodeContext {
    /// Fetches a record from the directory's leader. A record that does not exist has version 0.
    ///
    /// # Errors
    /// If the request fails or times out.
    #[compile_once]
    pub async fn named_record(&self, name: &str) -> Result<NamedRecord, Failure> {
        self.query_owner(DIRECTORY_GROUP, Partition::Directory, NamedRecordQuery(name.to_owned())).await
    }
}

impl Replica {
    /// Replaces a record in the directory. Returns `false` if it does not have `expected_version`.
    ///
    /// # Errors
    /// If there is no response.
    #[compile_once]
    pub async fn put_named_record(
        &self,
        name: &str,
        expected_version: u64,
        value: Bytes,
    ) -> Result<bool, Failure> {
        let command = Command::PutRecord { name: name.to_owned(), expected_version, value };
        Ok(self.submit(None, command).await?.is_ok())
    }
}
