//! Validation of names, e-mail addresses, reasons and lists of tickets.

use marquee_ledger::TicketId;
use marquee_ledger::checkout::input::MAX_ANSWER_CHARS;
use marquee_ledger::orders::order::Buyer;
use marquee_state::accounts::{EmailAddress, PersonName};
use marquee_state::sanitize::{normalize_text, strip_invisible};

use crate::{Problem, RequestContext, kinds};

/// Maximum length of the name on a ticket.
pub const NAME_CHARS_MAX: usize = 200;

/// Maximum length of a reason shown to the buyer.
pub const REASON_CHARS_MAX: usize = 500;

/// The unvalidated e-mail address and name of a buyer or ticket holder.
#[derive(Default)]
pub struct Contact {
    pub(crate) email: Option<String>,
    name: Option<String>,
    is_from_page: bool,
}

impl Contact {
    /// Takes the optional fields of an API request.
    #[must_use]
    pub const fn new(email: Option<String>, name: Option<String>) -> Self {
        Self { email, name, is_from_page: false }
    }

    /// Takes the fields of a page's form, which requires both. A signed-in caller may leave them empty.
    #[must_use]
    pub fn from_page(email: &str, name: &str) -> Self {
        Self { email: Some(email.to_owned()), name: Some(name.to_owned()), is_from_page: true }
    }

    /// Returns the caller as a buyer. Without an e-mail address, the account's details are used.
    ///
    /// # Errors
    /// `invalid` with a pointer to the field.
    pub(crate) async fn into_caller(self, context: &RequestContext) -> Result<Buyer, Problem> {
        let account = context.account_id();
        // A form cannot tell an empty field from a missing one.
        let has_email = self.email.as_deref().is_some_and(|email| !(self.is_from_page && email.is_empty()));
        let Some(id) = account.filter(|_id| !has_email) else {
            return Ok(Buyer { account, ..self.into_recipient(context)? });
        };
        let name = self.name.filter(|name| !(self.is_from_page && name.is_empty()));
        let name = name.map(|name| validate_line(&name, "/name", NAME_CHARS_MAX)).transpose()?;
        let buyer = context.selling().default_buyer(id, name).await?;
        if self.is_from_page && buyer.email.is_empty() {
            return Err(marquee_state::accounts::Refusal::UnknownAccount.into());
        }
        Ok(Buyer { language: context.locale().tag().to_owned(), ..buyer })
    }

    /// Returns a person without an account, who is e-mailed in the caller's language.
    pub(crate) fn into_recipient(self, context: &RequestContext) -> Result<Buyer, Problem> {
        let missing = || Problem::invalid("/email", "guests need an e-mail address for their tickets");
        let email = self.email.ok_or_else(missing)?;
        if self.is_from_page
            && let Err(error) = self.name.as_deref().unwrap_or_default().parse::<PersonName>()
        {
            return validate_contact(&email, None).and(Err(Problem::invalid("/name", &error.to_string())));
        }
        let language = context.locale().tag().to_owned();
        Ok(Buyer { language, ..validate_contact(&email, self.name)? })
    }
}

/// Validates the e-mail address and name of a ticket holder.
///
/// # Errors
/// `invalid` with a pointer to the field.
pub fn validate_contact(email: &str, name: Option<String>) -> Result<Buyer, Problem> {
    let email =
        email.parse::<EmailAddress>().map_err(|error| Problem::invalid("/email", &error.to_string()))?;
    let name = validate_line(&name.unwrap_or_default(), "/name", NAME_CHARS_MAX)?;
    Ok(Buyer { account: None, email: email.as_str().to_owned(), name, language: String::new() })
}

/// Validates a single-line text, such as a name or a reason, and returns it normalized.
///
/// # Errors
/// `invalid` at `pointer`.
pub fn validate_line(text: &str, pointer: &str, chars_max: usize) -> Result<String, Problem> {
    let text = normalize_text(text);
    let is_fit = text.chars().take(chars_max + 1).count() <= chars_max && !text.contains('\n');
    let words = || format!("must be one line of at most {chars_max} characters");
    if is_fit { Ok(text) } else { Err(Problem::invalid(pointer, &words())) }
}

/// Validates an answer or a billing address, and removes invisible characters.
///
/// # Errors
/// `invalid` at `pointer`.
pub fn validate_text(text: &str, pointer: &str) -> Result<String, Problem> {
    let text = strip_invisible(text);
    if text.chars().count() > MAX_ANSWER_CHARS {
        return Err(Problem::invalid(pointer, &format!("at most {MAX_ANSWER_CHARS} characters")));
    }
    Ok(text)
}

/// Validates and trims a `reason`, which may be empty.
///
/// # Errors
/// `invalid` at `/reason`.
pub fn validate_reason(reason: &str) -> Result<String, Problem> {
    validate_line(reason, "/reason", REASON_CHARS_MAX)
}

/// Validates the `reason` of an action that staff must justify.
pub(crate) fn validate_required_reason(reason: &str) -> Result<String, Problem> {
    let reason = validate_reason(reason)?;
    if reason.is_empty() { Err(Problem::invalid("/reason", "must not be empty")) } else { Ok(reason) }
}

/// Converts a list of tickets for the ledger, which reads an empty list as all tickets.
pub(crate) fn selected_tickets(tickets: Option<Vec<TicketId>>) -> Result<Vec<TicketId>, Problem> {
    if tickets.as_ref().is_some_and(Vec::is_empty) {
        return Err(
            Problem::new(kinds::EMPTY_SELECTION).with_field_error("/tickets", "select at least one ticket")
        );
    }
    Ok(tickets.unwrap_or_default())
}
