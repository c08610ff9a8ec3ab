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

pub mod campaigns;
pub mod headers;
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
pub use body::parse_json;
pub use body::BatchJson;
pub(crate) use body::UploadLimit;
pub(crate) use body::read_body;
pub use body::{Json, RawBody};
pub use caller::VerifiedClaims;
pub use caller::{Caller, ClientIp};
pub use conditional::IfMatch;
pub use conditional::{ETag, IfNoneMatch};
pub use draft_access::DraftAccess;
pub use idempotency::IdempotencyKey;
pub use idempotency::KEY_BYTES_MAX;
pub use page_caller::PageCaller;
pub use pagination::PAGE_SIZE_RANGE;
pub use pagination::PagedList;
pub use pagination::{Pagination, Query, encode_cursor};
pub use path::Id;
pub use path::PreferHeader;
pub use path::ResourceId;
pub use storefront::{CanonicalUrl, StorefrontUrl};
