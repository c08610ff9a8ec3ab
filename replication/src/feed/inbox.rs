//! The inbox of the feed task. Callers never block and nothing is dropped. Only the newest version of each
//! object is queued, so the inbox is bounded by the number of objects.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::object::{EphemeralObject, FeedKey, FeedObject, FeedSink, FeedState, FeedVersion};
use crate::identity::GroupId;

/// A group's published changes that have not been stored yet.
#[derive(Debug, Default)]
pub(super) struct PendingPublication {
    /// The group's complete set of objects, which replaces the stored set before the newer `objects` are
    /// stored.
    pub(super) replace: Option<FeedState>,
    pub(super) objects: BTreeMap<FeedKey, FeedObject>,
    /// The replica's log position as of these changes.
    pub(super) head: FeedVersion,
}

#[derive(Default)]
pub(super) struct InboxContents {
    /// Groups whose state was replaced. Their pending publications are newer than the replacement.
    pub(super) reopened: BTreeSet<GroupId>,
    pub(super) publications: BTreeMap<GroupId, PendingPublication>,
    pub(super) fleeting: BTreeMap<(GroupId, FeedKey), EphemeralObject>,
    /// For each locally replicated group, whether this node is its leader.
    pub(super) homes: BTreeMap<GroupId, bool>,
    pub(super) sinks: Vec<Arc<dyn FeedSink>>,
}

#[derive(Default)]
pub(super) struct FeedInbox {
    papers: Mutex<InboxContents>,
    pub(super) woken: Notify,
}

impl FeedInbox {
    pub(super) fn publish(&self, group: GroupId, head: FeedVersion, objects: Vec<FeedObject>, is_home: bool) {
        self.update_and_notify(|papers| {
            papers.homes.insert(group, is_home);
            if objects.is_empty() {
                return;
            }
            let publication = papers.publications.entry(group).or_default();
            publication.head = publication.head.max(head);
            for object in objects {
                insert_if_newer(&mut publication.objects, object);
            }
        });
    }

    pub(super) fn replace_all(&self, group: GroupId, state: FeedState, is_home: bool) {
        self.update_and_notify(|papers| {
            papers.homes.insert(group, is_home);
            let publication = papers.publications.entry(group).or_default();
            publication.head = publication.head.max(state.head);
            // Drop pending objects that are not newer than the full state, which already includes them.
            publication.objects.retain(|_key, object| object.version.index > state.head.index);
            publication.replace = Some(state);
        });
    }

    pub(super) fn mark_state_replaced(&self, group: GroupId) {
        self.update_and_notify(|papers| {
            papers.reopened.insert(group);
            if let Some(publication) = papers.publications.get_mut(&group) {
                publication.replace = None;
            }
        });
    }

    pub(super) fn publish_ephemeral(&self, group: GroupId, key: FeedKey, seq: (u64, u64), body: Bytes) {
        self.update_and_notify(|papers| {
            let object = EphemeralObject { group, key: key.clone(), seq, body };
            let waiting = papers.fleeting.entry((group, key)).or_insert_with(|| object.clone());
            if object.seq > waiting.seq {
                *waiting = object;
            }
        });
    }

    pub(super) fn set_leader(&self, group: GroupId, is_home: bool) {
        self.update_and_notify(|papers| {
            papers.homes.insert(group, is_home);
        });
    }

    pub(super) fn subscribe(&self, sink: Arc<dyn FeedSink>) {
        self.update_and_notify(|papers| papers.sinks.push(sink));
    }

    /// Requeues a publication that could not be stored. Anything queued in the meantime is newer.
    pub(super) fn requeue(&self, group: GroupId, publication: PendingPublication) {
        let mut papers = self.papers.lock();
        match papers.publications.get_mut(&group) {
            None => {
                papers.publications.insert(group, publication);
            }
            Some(waiting) if waiting.replace.is_none() => {
                waiting.replace = publication.replace;
                waiting.head = waiting.head.max(publication.head);
                for object in publication.objects.into_values() {
                    insert_if_newer(&mut waiting.objects, object);
                }
            }
            // A pending full state supersedes earlier publications.
            Some(_) => {}
        }
    }

    pub(super) fn drain(&self) -> InboxContents {
        std::mem::take(&mut *self.papers.lock())
    }

    fn update_and_notify(&self, leave: impl FnOnce(&mut InboxContents)) {
        leave(&mut self.papers.lock());
        self.woken.notify_one();
    }
}

fn insert_if_newer(objects: &mut BTreeMap<FeedKey, FeedObject>, object: FeedObject) {
    let is_newer = objects.get(&object.key).is_none_or(|waiting| object.version >= waiting.version);
    if is_newer {
        objects.insert(object.key.clone(), object);
    }
}
