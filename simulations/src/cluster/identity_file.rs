//! Simulates `cluster.json`, in which a node records its own restart counter and those of its peers. The
//! counters reveal a node that was started from an outdated copy of its data directory.

use std::collections::BTreeMap;
use std::sync::Arc;

use marquee_cluster::membership::identity::StartRecord;
use marquee_replication::testing::PowerSupply;
use marquee_replication::{NodeId, NodeStart};
use parking_lot::Mutex;

/// Contents of the file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct StartRecords {
    start: Option<StartRecord>,
    met: BTreeMap<NodeId, NodeStart>,
}

impl StartRecords {
    /// Returns whether this copy is outdated, because peers have seen the later start recorded in `latest`.
    #[must_use]
    pub(crate) fn is_outdated_by(&self, latest: &Self) -> bool {
        let number = |kept: &Self| kept.start.map(|kept| kept.start.number);
        latest.start.is_some_and(|latest| latest.is_known) && number(self) < number(latest)
    }
}

/// The simulated file. Writes are atomic. Clones share the same file.
#[derive(Clone, Debug)]
pub(crate) struct IdentityFile {
    kept: Arc<Mutex<StartRecords>>,
    power: PowerSupply,
}

impl IdentityFile {
    /// Creates a file with the given contents that is writable while `power` is on.
    #[must_use]
    pub(crate) fn new(kept: StartRecords, power: &PowerSupply) -> Self {
        Self { kept: Arc::new(Mutex::new(kept)), power: power.clone() }
    }

    /// Returns the file's contents.
    #[must_use]
    pub(crate) fn contents(&self) -> StartRecords {
        self.kept.lock().clone()
    }

    /// Assigns and stores the counter and nonce that identify the current run of the node. `nonce` must be
    /// unique.
    #[must_use]
    pub(crate) fn record_start(&self, nonce: u64) -> NodeStart {
        let next = StartRecord::next_after(self.kept.lock().start, 1, nonce);
        self.write(|kept| kept.start = Some(next));
        next.start
    }

    /// Records that a peer has seen the node's current restart counter.
    pub(crate) fn mark_start_known(&self) {
        self.write(|kept| {
            if let Some(start) = &mut kept.start {
                start.is_known = true;
            }
        });
    }

    /// Returns the last restart counter seen from each peer.
    #[must_use]
    pub(crate) fn peer_starts(&self) -> BTreeMap<NodeId, NodeStart> {
        self.kept.lock().met.clone()
    }

    /// Stores the last restart counter seen from each peer.
    pub(crate) fn store_peer_starts(&self, met: BTreeMap<NodeId, NodeStart>) {
        self.write(|kept| kept.met = met);
    }

    fn write(&self, change: impl FnOnce(&mut StartRecords)) {
        if !self.power.is_off() {
            change(&mut self.kept.lock());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_is_outdated_once_a_peer_has_met_a_later_start() {
        let power = PowerSupply::default();
        let file = IdentityFile::new(StartRecords::default(), &power);
        let first = file.record_start(10);
        assert_eq!(file.record_start(11), first, "a start that no peer has seen is reused");
        file.mark_start_known();
        let copy = file.contents();
        assert!(!copy.is_outdated_by(&file.contents()));
        let second = file.record_start(12);
        assert!(second.number > first.number && !copy.is_outdated_by(&file.contents()));
        power.cut();
        file.mark_start_known();
        assert!(!copy.is_outdated_by(&file.contents()), "nothing is written without power");
        let file = IdentityFile::new(file.contents(), &PowerSupply::default());
        file.mark_start_known();
        assert!(copy.is_outdated_by(&file.contents()));
    }
}
