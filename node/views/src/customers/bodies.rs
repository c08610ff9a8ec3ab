//! The JSON forms of a customer's details, and the parameters that find a customer.

use axum::extract::{FromRequestParts, Path};
use axum::http::request::Parts;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::App;
use marquee_ledger::customers::CustomerRef;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::marketing::MarketingChoice;
use marquee_services::customers::actions;
use marquee_services::problem::Problem;
use serde::Serialize;
use utoipa::ToSchema;

/// A customer's contact details. An unknown one is empty.
#[derive(Debug, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = ContactDetails)]
pub struct ContactBody {
    /// The phone number.
    pub phone: String,
    /// The postal address.
    pub address: String,
    /// The note for staff.
    pub note: String,
}

impl From<ContactDetails> for ContactBody {
    fn from(contact: ContactDetails) -> Self {
        Self { phone: contact.phone.text, address: contact.address.text, note: contact.note.text }
    }
}

/// The order or renewal that names the customer in `/customers/{id}`.
#[derive(Debug, Clone, Copy)]
pub struct CustomerReference {
    /// An order or a renewal.
    pub record: CustomerRecord,
}

impl FromRequestParts<App> for CustomerReference {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let path = Path::<String>::from_request_parts(parts, app).await.ok();
        let Some(CustomerRef::Record(record)) = path.and_then(|Path(id)| actions::parse_reference(&id))
        else {
            return Err(Problem::not_found("customer"));
        };
        Ok(Self { record })
    }
}

/// Longer search texts are cut to this number of characters.
const SEARCH_CHARS_MAX: usize = 300;

/// Returns the part of a search text that is used.
#[must_use]
pub fn truncate_search(text: &str) -> String {
    text.chars().take(SEARCH_CHARS_MAX).collect()
}

/// A grant or withdrawal of consent to marketing e-mail from the organization.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = MarketingConsent)]
pub struct MarketingConsentBody {
    /// False if the consent was withdrawn.
    granted: bool,
    /// Time at which the consent was given or withdrawn. If it was imported without one, the time of the order.
    at: String,
}

impl MarketingConsentBody {
    /// Describes a choice. The order's time, `placed_at_ms`, is used if the choice has no time of its own.
    pub fn new(choice: MarketingChoice, placed_at_ms: u64) -> Self {
        Self {
            granted: choice.is_granted,
            at: format_timestamp(choice.known_at_ms().unwrap_or(placed_at_ms)),
        }
    }
}
