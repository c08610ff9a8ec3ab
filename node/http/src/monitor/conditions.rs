//! Problems that only one node can observe, such as a failing payment gateway or a full disk.

use marquee_services::operations;
use marquee_services::operations::Condition;
use marquee_services::operations::setup::checks::SetupChecker;

use crate::App;

/// This node's latest observations for the cluster status.
#[derive(Debug, Default)]
pub struct HealthBoard(pub(crate) operations::HealthBoard);

impl HealthBoard {
    /// See [`operations::HealthBoard::set_setup_checker`].
    pub fn set_setup_checker(&self, checker: SetupChecker) {
        self.0.set_setup_checker(checker);
    }

    /// See [`operations::HealthBoard::publish`](marquee_services::operations::HealthBoard::publish).
    pub fn publish(&self, app: &App, conditions: Vec<Condition>, last_backup_ms: Option<u64>) {
        self.0.publish(app, conditions, last_backup_ms);
    }
}
