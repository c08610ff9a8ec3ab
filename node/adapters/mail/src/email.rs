//! An outgoing e-mail and its MIME encoding.

use std::time::SystemTime;

use lettre::Message;
use lettre::message::header::{ContentType, ContentTypeErr, HeaderName, HeaderValue};
use lettre::message::{Attachment as Part, Mailbox, MultiPart, SinglePart};

use super::mailer::SendError;

/// Marks the e-mail as automated, which suppresses out-of-office replies (RFC 3834).
const AUTO_SUBMITTED: HeaderName = HeaderName::new_from_ascii_str("Auto-Submitted");

/// The unsubscribe URL, for which mail clients show a button (RFC 2369).
const LIST_UNSUBSCRIBE: HeaderName = HeaderName::new_from_ascii_str("List-Unsubscribe");
/// The body that a mail client posts to the unsubscribe URL for one-click unsubscribe (RFC 8058).
const LIST_UNSUBSCRIBE_POST: HeaderName = HeaderName::new_from_ascii_str("List-Unsubscribe-Post");

/// Repeats the bounce address in a header, because spam complaints often include only the headers.
const BOUNCE_ADDRESS_HEADER: HeaderName = HeaderName::new_from_ascii_str("X-Returns-To");

/// An outgoing e-mail.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Email {
    /// The recipient's e-mail address.
    pub to: String,
    /// The local part of the `Message-ID`, in alphanumerics and punctuation. It stays the same on a retry, so
    /// mail clients show the e-mail once.
    pub id: String,
    /// The subject. Line breaks are replaced with spaces.
    pub subject: String,
    /// The plain-text body.
    pub text: String,
    /// The HTML body.
    pub html: String,
    /// The attached files. One that the HTML body shows with `src="cid:NAME"` is embedded instead.
    pub attachments: Vec<Attachment>,
    /// The `Reply-To` address, if replies should not go to the sender. An invalid one is omitted.
    pub reply_to: Option<String>,
    /// The unsubscribe URL, if the recipient can opt out of this kind of e-mail.
    pub unsubscribe: Option<String>,
    /// The envelope sender, which receives bounces. Defaults to the `From` address.
    pub returns_to: Option<String>,
}

/// A file attached to an e-mail.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Attachment {
    /// The file name.
    pub name: String,
    /// The media type, such as `application/pdf`.
    pub media_type: &'static str,
    /// The file's contents.
    pub content: Vec<u8>,
}

impl Email {
    /// Builds the MIME message. No field value can inject additional headers.
    pub(super) fn to_mime(&self, from: &Mailbox) -> Result<Message, SendError> {
        let invalid = |error: &dyn std::error::Error| SendError::Never { because: error.to_string() };
        let to = self.to.parse().map_err(|error: lettre::address::AddressError| invalid(&error))?;
        let mut message = Message::builder();
        // A mistyped reply address must not keep buyers from getting their tickets.
        if let Some(reply_to) = self.reply_to.as_ref().and_then(|email| email.parse::<lettre::Address>().ok())
        {
            message = message.reply_to(Mailbox::new(None, reply_to));
        }
        if let Some(address) = self.returns_to.as_deref().filter(|address| is_header_safe(address)) {
            message = message.raw_header(HeaderValue::new(BOUNCE_ADDRESS_HEADER, address.to_owned()));
        }
        if let Some(address) = self.unsubscribe.as_deref().filter(|address| is_header_safe(address)) {
            message = message
                .raw_header(HeaderValue::new(LIST_UNSUBSCRIBE, format!("<{address}>")))
                .raw_header(HeaderValue::new(LIST_UNSUBSCRIBE_POST, "List-Unsubscribe=One-Click".to_owned()));
        }
        message
            .from(from.clone())
            .to(Mailbox::new(None, to))
            .subject(self.subject.replace(['\r', '\n'], " "))
            .message_id(Some(format!("<{}@{}>", self.id, from.email.domain())))
            .date(SystemTime::now())
            .raw_header(HeaderValue::new(AUTO_SUBMITTED, "auto-generated".to_owned()))
            .multipart(self.body().map_err(|error| invalid(&error))?)
            .map_err(|error| invalid(&error))
    }

    fn body(&self) -> Result<MultiPart, ContentTypeErr> {
        let mut images = Vec::new();
        let mut files = Vec::new();
        for Attachment { name, media_type, content } in &self.attachments {
            let media_type = ContentType::parse(media_type)?;
            if self.html.contains(&format!("src=\"cid:{name}\"")) {
                images.push(Part::new_inline(name.clone()).body(content.clone(), media_type));
            } else {
                files.push(Part::new(name.clone()).body(content.clone(), media_type));
            }
        }
        let html = SinglePart::html(self.html.clone());
        let texts = MultiPart::alternative().singlepart(SinglePart::plain(self.text.clone()));
        let texts = if images.is_empty() {
            texts.singlepart(html)
        } else {
            texts.multipart(
                images.into_iter().fold(MultiPart::related().singlepart(html), MultiPart::singlepart),
            )
        };
        Ok(files.into_iter().fold(MultiPart::mixed().multipart(texts), MultiPart::singlepart))
    }
}

/// Returns whether an e-mail address or URL can be put in a header without escaping.
fn is_header_safe(address: &str) -> bool {
    address.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'<' && byte != b'>')
}
