//! Problems that only one node can observe, such as a failing payment gateway or a full disk.

use marquee_services::cluster;
pub use marquee_services::cluster::{Condition, ConditionKind};

use crate::App;

/// This node's latest observations for the cluster status.
#[derive(Debug, Default)]
pub struct HealthBoard(pub(crate) cluster::HealthBoard);

impl HealthBoard {
    /// See [`cluster::HealthBoard::publish`].
    pub fn publish(&self, app: &App, conditions: Vec<Condition>, last_backup_ms: Option<u64>) {
        self.0.publish(app, conditions, last_backup_ms);
    }
}
