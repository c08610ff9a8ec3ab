//! Request extractors. Each rejects a bad request with a [`Problem`](super::Problem).
//!
//! | extractor | provides |
//! |---|---|
//! | [`Id<T>`] | the id in the path |
//! | [`Query<T>`] | the query string |
//! | [`Pagination`] | `limit` and `cursor` of a list |
//! | [`Json<T>`], [`RawBody`] | the body |
//! | [`Caller`] | the caller of an API route |
//! | [`RequestContext`](marquee_services::RequestContext) | the first argument of a use case |
//! | [`Access`] | the authorization of an organization's member |
//! | [`PageCaller`] | the visitor of a web page |
//! | `IdempotencyKey` | the key that makes a retry safe |
//! | [`IfMatch`] | the version that a write applies to |
//! | [`PreferHeader`] | how long the client is willing to wait |
//! | [`StorefrontUrl`] | the URL that the customer connected to |
//! | [`CanonicalUrl`] | the URL for links that are stored or passed on |
//! | [`ClientIp`] | the client's IP address |

mod access;
mod body;
mod caller;
mod conditional;
mod context;
mod draft_access;
mod idempotency;
mod json_size;
mod page_caller;
mod pagination;
mod path;
mod shop;
mod storefront;

pub(crate) use access::acting_organization;
pub use access::{Access, ORGANIZATION_COOKIE, selected_organization};
pub(crate) use body::parse_json;
pub(crate) use body::{BatchJson, UploadLimit, read_body};
pub use body::{Json, RawBody};
pub(crate) use caller::VerifiedClaims;
pub use caller::{Caller, ClientIp};
pub(crate) use conditional::IfMatch;
pub use conditional::{ETag, IfNoneMatch};
pub(crate) use draft_access::DraftAccess;
pub(crate) use idempotency::{IdempotencyKey, KEY_BYTES_MAX};
pub use page_caller::PageCaller;
pub(crate) use pagination::PAGE_SIZE_RANGE;
pub(crate) use pagination::PagedList;
pub use pagination::{Pagination, Query, encode_cursor};
pub use path::Id;
pub(crate) use path::PreferHeader;
pub(crate) use path::ResourceId;
pub use storefront::{CanonicalUrl, StorefrontUrl};
