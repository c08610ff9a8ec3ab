//! File lock methods that every storage layer forwards unchanged.

/// Implements the lock methods of a [`StorageBackend`](redb::StorageBackend) by delegating to its `inner`
/// field.
macro_rules! delegate_locks {
    () => {
        $crate::store::locks::delegate_locks! {
            try_lock_range -> bool,
            try_lock_shared_range -> bool,
            lock_range -> (),
            lock_shared_range -> (),
            unlock_range -> (),
            query_lock_range -> bool,
        }
    };
    ($($name:ident -> $answer:ty,)+) => {
        $(fn $name(
            &self,
            start: std::ops::Bound<u64>,
            end: std::ops::Bound<u64>,
        ) -> Result<$answer, redb::BackendError> {
            self.inner.$name(start, end)
        })+
    };
}

pub(super) use delegate_locks;
