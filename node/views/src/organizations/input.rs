//! Parses the fields of an organization that the API and the pages both accept.

use marquee_ledger::VenueId;
use marquee_services::problem::Problem;
use marquee_state::organizations::{MemberRole, Membership};

/// Parses a color such as `#1a2b3c`. An empty text means no color.
///
/// # Errors
/// `invalid` for any other text.
pub fn parse_color(text: &str) -> Result<Option<u32>, Problem> {
    if text.is_empty() {
        return Ok(None);
    }
    let digits = text
        .strip_prefix('#')
        .filter(|digits| digits.len() == 6 && digits.bytes().all(|byte| byte.is_ascii_hexdigit()));
    let color = digits.and_then(|digits| u32::from_str_radix(digits, 16).ok());
    color.map(Some).ok_or_else(|| Problem::invalid("/color", "must be a color such as #1a2b3c"))
}

/// Parses a role's name. Without venues, the role applies to the whole organization.
///
/// # Errors
/// `invalid` for an unknown role.
pub fn parse_membership(role: &str, venues: Option<Vec<VenueId>>) -> Result<Membership, Problem> {
    let role = role.parse::<MemberRole>().map_err(|reason| Problem::invalid("/role", reason))?;
    Ok(Membership { role, venues: venues.unwrap_or_default() })
}
