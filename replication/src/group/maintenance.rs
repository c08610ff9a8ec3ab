//! Runs a state machine's local work on the state thread, between log entries.

use std::sync::Arc;

use parking_lot::Mutex;
use redb::WriteTransaction;
use tokio::sync::oneshot;

use super::Group;
use super::state::{RunningMachine, mark_erased_tables};
use crate::identity::GroupId;
use crate::machine::{Machine, MachineError};
use crate::store::StoreError;
use crate::store::state::{GroupProgress, StateJob};

impl<M: Machine> Group<M> {
    /// Runs [`Machine::maintain`] once, and returns its result. A closed group does nothing.
    ///
    /// # Errors
    /// Fails if the store is closed or has failed.
    pub async fn maintain(&self) -> Result<bool, StoreError> {
        let lasting = &self.inner.lasting;
        let engine = self.inner.engine.load_full();
        let Ok(_write) = engine.gate.admit_write().await else { return Ok(false) };
        let (done, result) = oneshot::channel();
        let group = lasting.receiver.group;
        let running = Arc::clone(&lasting.receiver.running);
        lasting.store.submit_state_job(Box::new(MaintenanceJob {
            group,
            running,
            has_advanced: false,
            done,
        }))?;
        result.await.map_err(|_dropped| lasting.store.stopped_error())
    }
}

struct MaintenanceJob {
    group: GroupId,
    running: Arc<Mutex<RunningMachine>>,
    has_advanced: bool,
    done: oneshot::Sender<bool>,
}

impl StateJob for MaintenanceJob {
    fn apply(&mut self, state: &WriteTransaction) -> Result<GroupProgress, MachineError> {
        let mut running = self.running.lock();
        self.has_advanced = running.machine.maintain(state)?;
        Ok(GroupProgress { group: self.group.0, progress: running.progress.clone() })
    }

    fn mark_erasures(&self, state: &WriteTransaction) -> Result<(), redb::Error> {
        mark_erased_tables(&self.running, self.group, state)
    }

    fn committed(self: Box<Self>) {
        // The caller may have stopped waiting.
        let _ = self.done.send(self.has_advanced);
    }
}
