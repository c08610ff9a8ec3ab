//! Classifies why an e-mail was rejected, for both SMTP replies and bounces.
//!
//! Servers reply 550 to an unknown mailbox, but also to an exhausted quota, a failed SPF check or a blocked IP
//! address. A hard bounce loses the e-mail and suppresses its recipient, so it requires evidence about the
//! recipient: a specific enhanced status code (RFC 3463), or a text that calls the mailbox unknown.

/// Reply codes about the server's state or our authentication, independent of the e-mail.
const SERVER_FAULT_CODES: [u16; 7] = [421, 432, 454, 530, 534, 535, 538];

/// Phrases about our sending quota, sender or `EHLO` name, which are the same for every e-mail.
#[rustfmt::skip]
const SENDER_PHRASES: &[&str] = &[
    "sending limit", "sending quota", "relay limit", "message quota", "daily limit", "daily quota",
    "submissionquotaexceededexception",
    "sender address", "sender rejected", "sender identity", "from address", "helo", "ehlo",
];

/// Phrases that name a cause other than a missing mailbox. They override the status code, because some servers
/// report every failure as 5.1.1.
#[rustfmt::skip]
const OTHER_CAUSE_PHRASES: &[&str] = &[
    "sender", "mail from", "spf", "dkim", "dmarc", "spam", "virus", "policy", "reputation",
    "blocked", "block list", "blocklist", "blacklist", "blacklisted", "dnsbl", "rbl",
    "full", "quota", "rate", "too many", "temporarily",
];

/// Phrases that identify a missing mailbox when there is no specific status code. "Mailbox unavailable" is
/// absent because it is the default text of any 550, and "unknown address" because Amazon SES puts it before
/// any reply that it quotes.
#[rustfmt::skip]
const NO_MAILBOX_PHRASES: &[&str] = &[
    "no such user", "no such mailbox", "no such recipient", "no such address", "no such account",
    "unknown user", "unknown mailbox", "unknown recipient", "user unknown", "mailbox unknown", "recipient unknown",
    "user not found", "mailbox not found", "recipient not found",
    "user does not exist", "mailbox does not exist", "recipient does not exist", "address does not exist",
    "account does not exist", "invalid recipient", "invalid mailbox", "no mailbox here", "unrouteable address",
    "account is disabled", "account has been disabled", "mailbox is disabled",
];

/// The cause of a rejection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RejectionCause {
    /// The recipient's mailbox or domain does not exist: a hard bounce.
    NoMailbox,
    /// The server would reject any e-mail from us, for example because our quota is used up.
    Server,
    /// Any other or unknown cause. A later attempt or another server may succeed.
    Other,
}

impl RejectionCause {
    /// Classifies a server's reply or a bounce's diagnostic. `code` is the SMTP reply code, if it is known.
    pub(crate) fn classify(code: Option<u16>, text: &str) -> Self {
        let words = Words::new(text);
        // A relay may put a generic status such as 5.1.0 before the specific one that it received.
        let specific = enhanced_statuses(text).find(|&(_class, subject, detail)| detail != 0 || subject == 7);
        let status = specific.or_else(|| enhanced_statuses(text).next());
        if code.is_some_and(|code| SERVER_FAULT_CODES.contains(&code)) || words.contains_any(SENDER_PHRASES) {
            return Self::Server;
        }
        let is_temporary = code.is_some_and(|code| code < 500) || matches!(status, Some((4, _, _)));
        let is_about_recipient = match specific {
            // An unknown, malformed or moved mailbox, a disabled one, or a domain without a mail server.
            Some(status) => matches!(status, (5, 1, 1 | 2 | 3 | 6 | 10) | (5, 2, 1) | (5, 4, 4)),
            None => words.contains_any(NO_MAILBOX_PHRASES),
        };
        if is_about_recipient && !is_temporary && !words.contains_any(OTHER_CAUSE_PHRASES) {
            return Self::NoMailbox;
        }
        match status {
            // This e-mail is too large.
            Some((_, 3, 4)) => Self::Other,
            // The mail system's state, congestion (which Gmail reports for its daily quota), or our sender.
            Some((_, 3, _) | (_, 4, 5) | (5, 1, 7 | 8)) => Self::Server,
            Some(_) | None => Self::Other,
        }
    }
}

/// A text's lowercase words, each between spaces. E-mail addresses and URLs are left out, so that a recipient's
/// name cannot match a phrase.
pub(crate) struct Words(String);

impl Words {
    pub(crate) fn new(text: &str) -> Self {
        let tokens = text.split(|char: char| char.is_whitespace() || matches!(char, '<' | '>'));
        let words: Vec<&str> = tokens
            .filter(|token| !token.contains('@') && !token.contains("://"))
            .flat_map(|token| token.split(|char: char| !char.is_alphanumeric()))
            .filter(|word| !word.is_empty())
            .collect();
        Self(format!(" {} ", words.join(" ").to_ascii_lowercase()))
    }

    /// Returns whether any of the lowercase phrases occurs as whole words.
    pub(crate) fn contains_any(&self, phrases: &[&str]) -> bool {
        phrases.iter().any(|phrase| self.0.contains(&format!(" {phrase} ")))
    }
}

/// Returns the first SMTP failure code in `text`, such as 550.
pub(crate) fn find_reply_code(text: &str) -> Option<u16> {
    text.split_whitespace().find_map(|token| {
        let (digits, rest) = token.split_at_checked(3)?;
        let code: u16 = digits.parse().ok()?;
        let is_code =
            matches!(code, 420..=459 | 500..=579) && (rest.is_empty() || rest.starts_with(['-', ':']));
        is_code.then_some(code)
    })
}

/// Returns the enhanced failure codes in `text`, such as `5.1.1`, as class, subject and detail.
pub(crate) fn enhanced_statuses(text: &str) -> impl Iterator<Item = (u16, u16, u16)> {
    text.split(|char: char| !(char.is_ascii_digit() || char == '.')).filter_map(|word| {
        let mut numbers = word.trim_end_matches('.').split('.').map(|number| number.parse::<u16>().ok());
        let status = (numbers.next()??, numbers.next()??, numbers.next()??);
        // IP addresses and most version numbers do not match.
        (matches!(status, (4 | 5, 0..=7, 0..=999)) && numbers.next().is_none()).then_some(status)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(expected: RejectionCause, replies: &[&str]) {
        for reply in replies {
            assert_eq!(RejectionCause::classify(find_reply_code(reply), reply), expected, "{reply}");
        }
    }

    #[test]
    fn evidence_about_the_recipient_is_a_hard_bounce() {
        let replies = [
            "550 5.1.1 <spam.sender@example.org> is not here",
            "550 5.1.1 User unknown in relay recipient table",
            "550-5.2.1 This account was closed",
            "550 Mailbox <ann@example.org> does not exist",
            "553 5.3.0 <ann@example.org>... No such user",
            "5.1.0 - Unknown address error 550-'5.1.1 who?'",
            "host 4.2.2.1 running version 4.96.2 said: 550 unknown user",
        ];
        check(RejectionCause::NoMailbox, &replies);
    }

    #[test]
    fn quota_and_sender_problems_affect_the_whole_server() {
        let replies = [
            "550 5.4.5 Come back tomorrow",
            "550 You have reached your daily limit",
            "454 Throttled",
            "535 User not found",
            "550 5.1.1 <tickets@example.com>: Sender address rejected: User unknown",
            "553 5.1.8 Domain does not resolve",
            "550 Bad EHLO argument",
            "452 4.3.1 Disk space is low",
        ];
        check(RejectionCause::Server, &replies);
    }

    #[test]
    fn ambiguous_and_temporary_replies_are_soft_bounces() {
        let replies = [
            "550",
            "550 Mailbox unavailable",
            "550 We do not relay",
            "550 SPF check failed",
            "550 5.1.1 192.0.2.1 is blocked",
            "550 5.7.1 Invalid recipient for this list",
            "550 5.2.1 This user receives e-mail at too high a rate",
            "552 5.2.2 Mailbox quota exceeded",
            "552 5.3.4 Message too large",
            "450 User unknown",
            "450 4.1.1 User unknown",
            "5.1.0 - Unknown address error 550-'go away'",
            "5.1.0 - Unknown address error 550-'5.2.2 no space'",
        ];
        check(RejectionCause::Other, &replies);
    }
}
