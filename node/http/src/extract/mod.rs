//! Request extractors. Each rejects a bad request with a [`Problem`](marquee_services::problem::Problem).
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
pub mod campaigns;
mod conditional;
mod context;
mod draft_access;
pub mod headers;
mod idempotency;
mod json_size;
mod page_caller;
mod pagination;
mod path;
mod shop;
mod storefront;

pub(crate) use access::acting_organization;
pub use access::{Access, ORGANIZATION_COOKIE, selected_organization};
pub use body::{BatchJson, Json, RawBody, parse_json};
pub(crate) use body::{UploadLimit, read_body};
pub use caller::{Caller, ClientIp, VerifiedClaims};
pub use conditional::{ETag, IfMatch, IfNoneMatch};
pub use draft_access::DraftAccess;
pub use idempotency::{IdempotencyKey, KEY_BYTES_MAX};
pub use page_caller::PageCaller;
pub use pagination::{PAGE_SIZE_RANGE, PagedList, Pagination, Query, encode_cursor};
pub use path::{Id, PreferHeader, ResourceId};
pub use storefront::{CanonicalUrl, StorefrontUrl};
