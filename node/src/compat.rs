//! Former names of public items, so that programs written for earlier releases still compile. Do not use them in
//! new code.

#![doc(hidden)]

pub use marquee_services::{finding, news, reminding};

pub(crate) mod accounts {
    pub use crate::accounts::AccountService as Service;
}

pub(crate) mod backup {
    pub use crate::backup::{
        BackupManifest as Description, BackupPreamble as Beginning, BackupRecord as Piece,
        BackupSource as Source, BackupSummary as Contents, BackupWriter as Writer, FORMAT_VERSION as FORMAT,
        GroupAudit as Found, GroupAudits as FoundAll, RestoreBackupError as RestoreFailed,
        RestoreSummary as Restored, read_manifest as describe, read_records as read, start_backup as copy,
    };
}

pub(crate) mod control {
    pub use crate::control::{
        BACKUP_ROUTE as BACKUP, CONFIRM_CLOCK_ROUTE as CLOCK, SocketGuard as Listening, send_request as ask,
    };
}

pub(crate) mod dns {
    pub use crate::dns::DnsTransport as Carrier;
}

pub(crate) mod groups {
    pub use crate::groups::{
        AvailabilityChanges as Dirty, GroupResources as Resources, groups_to_open as held,
        run_availability_feed as tell_free, run_leadership_worker as live_on,
        run_state_feed as keep_published, should_open_group as is_ours, voter_groups as votes,
    };
}

pub(crate) mod node {
    pub use crate::node::{
        ClockCorrection as TimeSet, describe_node as facts, follow_leader_hints as follow_hints,
        register_node as introduce,
    };
}

mod methods {
    use std::path::PathBuf;
    use std::sync::Arc;

    use marquee_cluster::net::ClusterNetwork;
    use marquee_cluster::timekeeper::Timekeeper;
    use marquee_http::web::group_servers::GroupServer;
    use marquee_replication::GroupId;

    use crate::backup::{BackupWriter, FolderError, KeyFile};
    use crate::groups::{BuildError, GroupManager};
    use crate::node::Node;

    impl BackupWriter {
        pub fn take(&mut self, bytes: &[u8]) -> Result<(), FolderError> {
            self.write_chunk(bytes)
        }
        pub fn give_up(self) {
            self.abort()
        }
    }

    impl GroupManager {
        pub async fn build(
            &self,
            group: GroupId,
            founds: bool,
            net: Option<&Arc<ClusterNetwork>>,
        ) -> Result<GroupServer, BuildError> {
            self.open_group(group, founds, net).await
        }
        pub fn follow(self: &Arc<Self>, net: &Arc<ClusterNetwork>) {
            self.watch_assignments(net)
        }
    }

    impl KeyFile {
        pub fn read_or_make(path: PathBuf) -> Result<(Self, bool), FolderError> {
            Self::read_or_generate(path)
        }
    }

    impl Node {
        pub const fn keeper(&self) -> &Arc<Timekeeper> {
            self.timekeeper()
        }
    }
}
