//! The link on which a customer confirms an e-mail address.

use marquee_services::customers::actions::EmailToken;

/// Returns the path of the page on which a customer confirms a new e-mail address.
pub fn confirmation_path(token: EmailToken) -> String {
    format!("/confirm-email/{token}")
}
