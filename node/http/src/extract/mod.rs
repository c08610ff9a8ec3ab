//! Request extractors. Each rejects a bad request with a [`Problem`](super::Problem).
//!
//! | extractor | provides |
//! |---|---|
//! | [`Id<T>`] | the id in the path |
//! | [`Query<T>`] | the query string |
//! | [`Page`] | `limit` and `cursor` of a list |
//! | [`Json<T>`], [`RawBody`] | the body |
//! | [`Caller`] | the caller of an API route |
//! | [`PageCaller`] | the visitor of a web page |
//! | `Idempotency` | the key that makes a retry safe |
//! | [`IfMatch`] | the version that a write applies to |
//! | [`Prefer`] | how long the client is willing to wait |
//! | [`Storefront`] | the URL of the node that the customer connected to |
//! | [`Client`] | the client's IP address |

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
