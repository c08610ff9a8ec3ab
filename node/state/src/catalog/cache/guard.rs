//! A reentrant read guard for the in-memory catalog. With a writer-preferring lock, a second read on the same
//! thread could otherwise deadlock.

use std::cell::RefCell;
use std::ops::Deref;

use parking_lot::{RwLock, RwLockReadGuard};

use super::CatalogIndex;

thread_local! {
    /// The memory addresses of the locks that this thread holds, with one entry per guard. Guards cannot move
    /// between threads.
    static HELD: RefCell<Vec<usize>> = const { RefCell::new(Vec::new()) };
}

/// A read guard on the index, which cannot change while the guard exists.
pub struct CatalogGuard<'c>(RwLockReadGuard<'c, CatalogIndex>);

impl<'c> CatalogGuard<'c> {
    /// Acquires the lock by calling `first`, or recursively without waiting if this thread already holds it.
    pub(super) fn acquire(
        lock: &'c RwLock<CatalogIndex>,
        first: impl FnOnce() -> RwLockReadGuard<'c, CatalogIndex>,
    ) -> Self {
        let is_held = HELD.with_borrow(|held| held.contains(&lock_address(lock)));
        let guard = if is_held { lock.read_recursive() } else { first() };
        HELD.with_borrow_mut(|held| held.push(lock_address(lock)));
        Self(guard)
    }
}

impl Deref for CatalogGuard<'_> {
    type Target = CatalogIndex;

    fn deref(&self) -> &CatalogIndex {
        &self.0
    }
}

impl Drop for CatalogGuard<'_> {
    fn drop(&mut self) {
        let own = lock_address(RwLockReadGuard::rwlock(&self.0));
        HELD.with_borrow_mut(|held| held.iter().position(|lock| *lock == own).map(|at| held.swap_remove(at)));
    }
}

fn lock_address(lock: &RwLock<CatalogIndex>) -> usize {
    std::ptr::from_ref(lock).addr()
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;
    use std::time::Duration;

    use marquee_ledger::EventId;

    use crate::catalog::cache::CatalogCache;
    use crate::catalog::command::Change;

    #[test]
    fn nested_read_sees_the_same_state_and_does_not_block() {
        let (publish, reported) = mpsc::channel();
        std::thread::spawn(move || {
            let copy = CatalogCache::default();
            let first = copy.read();
            copy.publish([Change::EventGone(EventId(1))]);
            let second = copy.read();
            let during = [first.generation(), second.generation()];
            drop((first, second));
            publish.send((during, copy.read().generation())).unwrap();
        });
        assert_eq!(reported.recv_timeout(Duration::from_secs(30)), Ok(([0, 0], 1)));
    }
}
