//! Advancing time until a condition holds or a client finishes. Every wait ends at the first violation.

use std::sync::Arc;

use marquee_state::levels;
use parking_lot::Mutex;

use super::trace::note;
use super::world::World;

/// Timeout for each wait, in milliseconds.
pub(super) const STEP_TIMEOUT_MS: u64 = 60_000;

impl World {
    /// Advances time until `condition` holds. Returns `None` if there is a violation, which includes a timeout.
    pub(super) fn wait_until(&mut self, what: &str, condition: impl Fn(&Self) -> bool) -> Option<()> {
        if !self
            .run_while(STEP_TIMEOUT_MS, |world| world.auditor.violations().is_empty() && !condition(world))
        {
            self.auditor
                .record_violation(format!("timed out waiting until {what}; {}", self.describe_stall()));
        }
        note!(self.trace, "waited until {what}");
        self.auditor.violations().is_empty().then_some(())
    }

    /// Waits until every node's group has its leader and replicas, and the latest feature level.
    pub(super) fn wait_until_ready(&mut self) -> Option<()> {
        self.wait_until("the cluster is ready", |world| {
            // A new node leads its group before the directory lists it.
            world.leaders().len() as u64 >= world.plan.nodes
                && world.directory_view().is_some_and(|view| view.groups().len() as u64 >= world.plan.nodes)
                && world.why_unsettled().is_none()
                && world.leaders().values().all(|leader| leader.replica.group().level() == levels::LATEST)
        })
    }

    /// Runs a client task to its end. Returns `None` if it fails or times out.
    pub(super) fn wait_for<T: Send + 'static>(
        &mut self,
        work: impl Future<Output = Option<T>> + Send + 'static,
    ) -> Option<T> {
        let result = Arc::new(Mutex::new(None));
        let slot = Arc::clone(&result);
        self.outside.spawn(async move {
            let output = work.await;
            *slot.lock() = Some(output);
        });
        self.run_while(STEP_TIMEOUT_MS, |world| {
            world.auditor.violations().is_empty() && result.lock().is_none()
        });
        result.lock().take()?
    }

    pub(super) fn describe_stall(&self) -> String {
        let state = self.self_repair.as_ref().map(|scenario| scenario.describe(self)).unwrap_or_default();
        format!(
            "busy clients: {:?}; unsettled: {:?}{state}",
            self.public.stage.busy_clients(),
            self.why_unsettled()
        )
    }
}
