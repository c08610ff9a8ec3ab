//! Simulates `cluster.json`, in which a node records its own restart counter and those of its peers. The
//! counters reveal a node that was started from an outdated copy of its data directory.

use std::collections::BTreeMap;
use std::sync::Arc;

use marquee_node::cluster::identity::KeptStart;
use marquee_replication::testing::Power;
use marquee_replication::{NodeId, Start};
use parking_lot::Mutex;

/// Contents of the file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Kept {
    start: Option<KeptStart>,
    met: BTreeMap<NodeId, Start>,
}

impl Kept {
    /// Returns whether this copy is outdated, because peers have seen the later start recorded in `latest`.
    #[must_use]
    pub fn is_outdated_by(&self, latest: &Self) -> bool {
        let number = |kept: &Self| kept.start.map(|kept| kept.start.number);
        latest.start.is_some_and(|latest| latest.is_known) && number(self) < number(latest)
    }
}

/// The simulated file. Writes are atomic. Clones share the same file.
#[derive(Clone, Debug)]
pub struct Belonging {
    kept: Arc<Mutex<Kept>>,
    power: Power,
}

impl Belonging {
    /// Creates a file with the given contents that is writable while `power` is on.
    #[must_use]
    pub fn new(kept: Kept, power: &Power) -> Self {
        Self { kept: Arc::new(Mutex::new(kept)), power: power.clone() }
    }

    /// Returns the file's contents.
    #[must_use]
    pub fn kept(&self) -> Kept {
        self.kept.lock().clone()
    }

    /// Assigns and stores the counter and nonce that identify the current run of the node. `nonce` must be
    /// unique.
    #[must_use]
    pub fn identify(&self, nonce: u64) -> Start {
        let next = KeptStart::after(self.kept.lock().start, 1, nonce);
        self.write(|kept| kept.start = Some(next));
        next.start
    }

    /// Records that a peer has seen the node's current restart counter.
    pub fn note_known(&self) {
        self.write(|kept| {
            if let Some(start) = &mut kept.start {
                start.is_known = true;
            }
        });
    }

    /// Returns the last restart counter seen from each peer.
    #[must_use]
    pub fn met(&self) -> BTreeMap<NodeId, Start> {
        self.kept.lock().met.clone()
    }

    /// Stores the last restart counter seen from each peer.
    pub fn remember_met(&self, met: BTreeMap<NodeId, Start>) {
        self.write(|kept| kept.met = met);
    }

    fn write(&self, change: impl FnOnce(&mut Kept)) {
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
        let power = Power::default();
        let file = Belonging::new(Kept::default(), &power);
        let first = file.identify(10);
        assert_eq!(file.identify(11), first, "a start that no peer has seen is reused");
        file.note_known();
        let copy = file.kept();
        assert!(!copy.is_outdated_by(&file.kept()));
        let second = file.identify(12);
        assert!(second.number > first.number && !copy.is_outdated_by(&file.kept()));
        power.cut();
        file.note_known();
        assert!(!copy.is_outdated_by(&file.kept()), "nothing is written without power");
        let file = Belonging::new(file.kept(), &Power::default());
        file.note_known();
        assert!(copy.is_outdated_by(&file.kept()));
    }
}
