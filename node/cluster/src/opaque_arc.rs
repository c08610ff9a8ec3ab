//! A shared pointer whose contents the compiler does not inspect.

use std::borrow::Borrow;
use std::ops::Deref;
use std::sync::Arc;

/// An [`Arc`] for state that most futures refer to.
///
/// To prove that a future is `Send`, the compiler visits every type that the future can reach, which for a node's
/// state is thousands. It stops at a trait object. The price is an indirect call for each access.
pub struct OpaqueArc<T>(Arc<dyn Borrow<T> + Send + Sync>);

impl<T: Send + Sync + 'static> OpaqueArc<T> {
    /// Moves `value` to the heap.
    #[must_use]
    pub fn new(value: T) -> Self {
        Self(Arc::new(value))
    }
}

impl<T> Clone for OpaqueArc<T> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<T> Deref for OpaqueArc<T> {
    type Target = T;

    fn deref(&self) -> &T {
        (*self.0).borrow()
    }
}
