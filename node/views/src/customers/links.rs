//! The link on which a customer confirms an e-mail address.

use marquee_services::customers::actions::EmailToken;

pub fn confirmation_path(token: EmailToken) -> String {
    format!("/confirm-email/{token}")
}
