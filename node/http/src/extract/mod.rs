//! What handlers take out of requests. Each extractor refuses with a [`Problem`](super::Problem).
//!
//! | extractor | gives |
//! |---|---|
//! | [`Id<T>`] | the id in the path |
//! | [`Query<T>`] | the query string |
//! | [`Page`] | `limit` and `cursor` of a list |
//! | [`Json<T>`], [`RawBody`] | the body |
//! | [`Caller`] | who asks |
//! | [`PageCaller`] | who looks at a page |
//! | `Idempotency` | the key that makes repeating the request harmless |
//! | [`IfMatch`] | the version that a change is for |
//! | [`Prefer`] | how long the client wants to wait |
//! | [`Storefront`] | the node that the customer came to |
//! | [`Client`] | the address that the request comes from |

mod body;
mod caller;
mod conditional;
mod idempotency;
mod own_draft;
mod page;
mod page_caller;
mod path;
mod storefront;

pub use body::{Json, RawBody, parse};
pub(crate) use body::{Upload, read};
pub use caller::{Caller, Client, Signed};
pub use conditional::{ETag, IfMatch, IfNoneMatch};
pub(crate) use idempotency::{Idempotency, KEY_BYTES_MAX};
pub(crate) use own_draft::OwnDraft;
pub(crate) use page::PAGE_ITEMS;
pub use page::{List, Page, Query, cursor_of};
pub use page_caller::PageCaller;
pub use path::{Id, Prefer};
pub use storefront::Storefront;
