//! Account security e-mails: e-mail address verification and changes, and sign-in alerts.

use jiff::tz::TimeZone;
use marquee_http::told::device_words;
use marquee_services::links::{AccountLink, Right};
use marquee_state::accounts::UserAgent;
use marquee_state::messages::{About, Message};
use marquee_texts::Texts;

use super::letters::{Fact, Letters, Words};

impl Letters {
    /// Composes an account e-mail. Returns `None` for other kinds of message, or if the link has expired.
    pub(super) fn about_account(&self, texts: Texts, message: &Message) -> Option<Words> {
        let (account, right, path, [title, words, does, foot]) = match &message.draft.about {
            About::Address { account } => (
                account,
                Right::ProveAddress,
                "account/address/proof",
                ["letter-address", "letter-address-words", "prove-address", "letter-address-foot"],
            ),
            About::AddressChange { account } => (
                account,
                Right::KeepAddress,
                "keep-address",
                [
                    "letter-address-change",
                    "letter-address-change-words",
                    "keep-address",
                    "letter-address-change-foot",
                ],
            ),
            About::SignIn { agent } => return Some(self.signed_in(texts, agent, message.written_ms)),
            About::Order { .. }
            | About::Password { .. }
            | About::Bookings
            | About::Conversation { .. }
            | About::Reminder(_)
            | About::Announcement { .. }
            | About::News { .. }
            | About::Dispute { .. }
            | About::Returned
            | About::Question { .. } => return None,
        };
        let link = AccountLink::new(*account, right, &message.draft.to, message.written_ms);
        let page = format!("{}/{path}?token={}", self.0.public_url, link.token(&self.0.request_secret));
        (self.0.now_ms() < link.until_ms).then(|| Words {
            paragraphs: vec![texts.t(words).into_owned()],
            action: Some((texts.t(does).into_owned(), page)),
            foot: texts.t(foot).into_owned(),
            ..Words::titled(texts, texts.t(title).into_owned())
        })
    }

    /// Composes a sign-in alert with the time, the device, and links to end the session.
    fn signed_in(&self, texts: Texts, agent: &UserAgent, at_ms: u64) -> Words {
        let when = texts.when(at_ms, &TimeZone::UTC, 0).text;
        let page = |path: &str| Some(format!("{}/{path}", self.0.public_url));
        let sessions =
            Fact { words: texts.t("sessions-heading").into_owned(), link: page("account#sessions") };
        Words {
            paragraphs: vec![texts.t("letter-sign-in-words").into_owned()],
            facts: vec![device_words(texts, agent).into(), when.into(), sessions],
            action: page("forgotten-password").map(|page| (texts.t("choose-password").into_owned(), page)),
            foot: texts.t("letter-sign-in-foot").into_owned(),
            ..Words::titled(texts, texts.t("letter-sign-in").into_owned())
        }
    }
}
