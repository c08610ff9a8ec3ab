//! The cluster's status and health, for operators.

mod alerts;
mod backups;
mod box_offices;
mod causes;
mod condition_kinds;
mod conditions;
pub mod consistency_check;
pub mod forecast;
mod health_checks;
mod ledger_counts;
mod operator_accounts;
pub mod queries;
mod quorums;
pub mod recovery_file;
mod removal_loss;
mod self_repair;
pub mod setup;
mod status_collection;
pub mod status_types;

pub use alerts::run_alerts;
pub use backups::{check_backup_age, require_confirmed_restore};
pub use condition_kinds::{Condition, ConditionKind};
pub use conditions::HealthBoard;
pub use health_checks::rule_finding;
pub use ledger_counts::{has_orders, oldest_task_age_ms, record_counts};
pub use operator_accounts::operators_without_second_factor;
pub use quorums::check_removal;
pub use removal_loss::{UnreplicatedSales, find_unreplicated_sales};
pub use self_repair::{RepairBody, read_repair, set_repair_paused};
pub use status_collection::{
    DETECTION_TIME, LEADER_TIMEOUT, box_office_findings, check_group_commits, collect_cluster_status,
    describe_takeover, read_status, waiting_cancellations,
};

/// Gossip key under which a node reports how many seconds its clock is ahead of the other nodes'.
pub const CLOCK_OFFSET_GOSSIP_KEY: &str = "clock";
