//! Raises a group's [feature level](levels), and keeps commands that need a higher one out of its log.

use marquee_compile_once::compile_once;
use marquee_ledger::Limits;
use marquee_replication::Level;
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::levels;

use super::failure::from_propose_error;
use super::{Failure, Replica};

impl Replica {
    /// Returns the highest feature level that this node supports.
    #[must_use]
    pub fn max_feature_level(&self) -> Level {
        self.0.level_max
    }

    /// Raises the group to this node's feature level, if it is lower. Call this on the leader once every replica
    /// supports the level.
    ///
    /// # Errors
    /// If there is no response.
    pub async fn raise_feature_level(&self) -> Result<(), Failure> {
        self.raise_to(self.0.level_max).await
    }

    /// Raises the group to [`levels::OLDEST_SERVED`], if it is lower. A replica that lacks that level stops at the entry,
    /// and continues once it is upgraded.
    pub(crate) async fn raise_to_served_level(&self) -> Result<(), Failure> {
        if self.group().level() >= levels::OLDEST_SERVED {
            return Ok(());
        }
        self.raise_to(levels::OLDEST_SERVED).await
    }

    /// Every command passes this barrier on the leader, so the rules of older levels only replay.
    pub(super) async fn require_level(&self, required: Level) -> Result<(), Failure> {
        self.raise_to_served_level().await?;
        let level = self.group().level();
        if required > level {
            return Err(Failure::TooNew { group: self.id(), level });
        }
        Ok(())
    }

    #[compile_once]
    async fn raise_to(&self, level: Level) -> Result<(), Failure> {
        let _raising = self.0.raising.lock().await;
        if self.group().level() >= level {
            return Ok(());
        }
        // The entry repeats the limits, and the unapplied end of the log may change them.
        self.group().read_barrier().await.map_err(|error| from_propose_error(self.id(), error))?;
        let stored = self.snapshot()?.ledger()?.limits()?;
        let limits = match stored {
            Some(limits) => limits,
            None => self.first_limits().await?,
        };
        let raised = self.group().raise_level(level, levels::raise_level_command(limits).encode()).await;
        raised.map_err(|error| from_propose_error(self.id(), error))?;
        tracing::info!(group = %self.id(), %level, ?limits, "raised the group's feature level");
        Ok(())
    }

    /// Returns the sales limits of a new group. Later groups inherit them from the cluster's first group.
    async fn first_limits(&self) -> Result<Limits, Failure> {
        if self.id() == DIRECTORY_GROUP || self.context().home_client.is_standalone() {
            return Ok(self.initial_limits());
        }
        let first = self.fetch_group_status(DIRECTORY_GROUP).await?;
        let limits = first.limits.ok_or(Failure::TooNew { group: DIRECTORY_GROUP, level: first.level })?;
        Ok(Limits { ahead_ms: 0, ..limits })
    }
}
