//! A map of catalog entities that reports each visited entry to [`rows_read`](marquee_ledger::store::rows_read).

use std::collections::BTreeMap;

use marquee_ledger::store::rows_read;

pub(in crate::catalog) struct EntityMap<K, V>(BTreeMap<K, V>);

impl<K, V> Default for EntityMap<K, V> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<K: Ord, V> EntityMap<K, V> {
    pub(in crate::catalog) fn get(&self, id: &K) -> Option<&V> {
        count_visit();
        self.0.get(id)
    }

    pub(in crate::catalog) fn values(&self) -> impl DoubleEndedIterator<Item = &V> {
        self.0.values().inspect(|_entity| count_visit())
    }

    pub(in crate::catalog) fn len(&self) -> usize {
        self.0.len()
    }

    pub(super) fn insert(&mut self, id: K, entity: V) {
        self.0.insert(id, entity);
    }

    pub(super) fn remove(&mut self, id: &K) -> Option<V> {
        self.0.remove(id)
    }
}

fn count_visit() {
    rows_read::count(1);
}
