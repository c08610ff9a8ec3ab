//! Parses bounces and spam complaints.
//!
//! A bounce is a delivery status notification (RFC 3464) or a mail server's plain-text failure notice. A
//! complaint is a feedback report (RFC 5965). Anything else that reaches the bounce address, such as an
//! out-of-office reply, is ignored.

use mail_parser::{Message, MessageParser, MimeHeaders as _};

use crate::rejection::{RejectionCause, Words, enhanced_statuses, find_reply_code};

/// The local parts from which mail servers send their notices.
const DAEMON_NAMES: [&str; 3] = ["mailer-daemon", "mail-daemon", "postmaster"];
/// Headers that begin the copy of the original e-mail in a plain-text notice.
const QUOTED_HEADERS: [&str; 4] = ["Return-Path", "Received", "DKIM-Signature", "Message-ID"];
/// Phrases in the subject or text of a failure notice.
#[rustfmt::skip]
const FAILURE_PHRASES: &[&str] = &[
    "failed", "failure", "error", "undeliverable", "undelivered", "returned mail",
    "not delivered", "not be delivered", "unable to deliver",
];
/// Phrases in the text of a notice that delivery is still being attempted.
#[rustfmt::skip]
const DELAY_PHRASES: &[&str] = &[
    "delayed", "not yet been delivered", "warning only", "warning message only", "only a warning",
    "will retry", "will be retried", "will continue", "will keep trying", "still trying",
];
/// How many lines of a plain-text notice are read.
const NOTICE_LINES_MAX: usize = 200;
/// The maximum length of a diagnostic, in characters. The rest is ignored.
const DIAGNOSTIC_CHARS_MAX: usize = 1_000;

/// Feedback types that mean the recipient does not want these e-mails. Other types report, for example, "not
/// spam" or an invalid signature.
const COMPLAINT_FEEDBACK_TYPES: [&str; 4] = ["abuse", "fraud", "opt-out", "opt-out-list"];

/// A bounce or spam complaint about a sent e-mail.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BounceReport {
    /// Delivery failed and will not be retried.
    Bounced {
        /// The diagnostic from the last server.
        because: String,
        /// Whether this is a hard bounce: the mailbox or domain does not exist, so later e-mails would bounce
        /// too.
        is_lasting: bool,
    },
    /// The recipient reported the e-mail as unwanted.
    Complaint,
}

impl BounceReport {
    /// Parses a message sent to the bounce address. Returns `None` for delay and relay notices, and for
    /// anything that is not a report.
    #[must_use]
    pub fn parse(message: &[u8]) -> Option<Self> {
        let message = MessageParser::default().parse(message)?;
        if let Some(complaint) = find_report_part(&message, "feedback-report") {
            let groups = parse_field_groups(&complaint);
            let kind =
                groups.first().and_then(|fields| field_value(fields, "feedback-type"))?.to_ascii_lowercase();
            return COMPLAINT_FEEDBACK_TYPES.contains(&&*kind).then_some(Self::Complaint);
        }
        let report = find_report_part(&message, "delivery-status")
            .or_else(|| find_report_part(&message, "global-delivery-status"));
        let Some(report) = report else {
            return plain_text_diagnostic(&message).map(|diagnostic| Self::from_diagnostic("", &diagnostic));
        };
        let groups = parse_field_groups(&report);
        let failed = groups.iter().find(|fields| {
            field_value(fields, "action").is_some_and(|action| action.eq_ignore_ascii_case("failed"))
        })?;
        let status = field_value(failed, "status").unwrap_or_default();
        let said = field_value(failed, "diagnostic-code").unwrap_or_default();
        // Strip the diagnostic type from `smtp; 550 5.1.1 …`; it means nothing to a reader.
        let said = said.split_once(';').map_or(said, |(_kind, said)| said).trim();
        Some(Self::from_diagnostic(status, said))
    }

    /// Builds a bounce from a report's status and diagnostic, either of which may be empty.
    fn from_diagnostic(status: &str, diagnostic: &str) -> Self {
        let because = if diagnostic.is_empty() { format!("status {status}") } else { diagnostic.to_owned() };
        let because: String = because.chars().take(DIAGNOSTIC_CHARS_MAX).collect();
        // The diagnostic comes first, because it is the reply of the recipient's own server.
        let cause = RejectionCause::classify(find_reply_code(&because), &format!("{because} {status}"));
        Self::Bounced { because, is_lasting: cause == RejectionCause::NoMailbox }
    }
}

/// Returns the paragraph that explains the failure, if `message` is a mail server's plain-text failure notice.
fn plain_text_diagnostic(message: &Message<'_>) -> Option<String> {
    let names_recipients =
        message.headers().iter().any(|header| header.name().eq_ignore_ascii_case("X-Failed-Recipients"));
    if !names_recipients && !is_from_daemon(message) {
        return None;
    }
    let paragraphs = notice_paragraphs(&message.body_text(0)?);
    let words = Words::new(&paragraphs.join(" "));
    let subject = Words::new(message.subject().unwrap_or_default());
    let has_failed = words.contains_any(FAILURE_PHRASES) || subject.contains_any(FAILURE_PHRASES);
    if !names_recipients && (!has_failed || words.contains_any(DELAY_PHRASES)) {
        return None;
    }
    let has_code = |text: &str| find_reply_code(text).is_some() || enhanced_statuses(text).next().is_some();
    let with_code = paragraphs.iter().find(|text| has_code(text));
    with_code
        .or_else(|| paragraphs.iter().find(|text| text.contains('@')))
        .or_else(|| paragraphs.first())
        .cloned()
}

fn is_from_daemon(message: &Message<'_>) -> bool {
    // Some servers write a bare `MAILER-DAEMON`, which is parsed as a display name.
    let from = message.from().and_then(|from| from.first());
    let from = from.and_then(|from| from.address().or_else(|| from.name())).unwrap_or_default();
    let local_part = from.split('@').next().unwrap_or_default();
    DAEMON_NAMES.iter().any(|name| name.eq_ignore_ascii_case(local_part))
}

/// Returns the paragraphs before the copy of the original e-mail, each as one line.
fn notice_paragraphs(body: &str) -> Vec<String> {
    let is_quoted = |line: &str| {
        line.split_once(':').is_some_and(|(name, _value)| {
            QUOTED_HEADERS.iter().any(|header| header.eq_ignore_ascii_case(name))
        })
    };
    let lines: Vec<&str> =
        body.lines().take(NOTICE_LINES_MAX).map(str::trim).take_while(|line| !is_quoted(line)).collect();
    lines
        .split(|line| line.is_empty())
        .filter(|lines| !lines.is_empty())
        .map(|lines| lines.join(" "))
        .collect()
}

/// Returns a top-level `message/*` part of the report. Parts of attached e-mails are ignored.
fn find_report_part(message: &Message<'_>, subtype: &str) -> Option<String> {
    let part = message.parts.iter().find(|part| {
        part.content_type().is_some_and(|kind| {
            kind.ctype().eq_ignore_ascii_case("message")
                && kind.subtype().is_some_and(|known| known.eq_ignore_ascii_case(subtype))
        })
    })?;
    Some(String::from_utf8_lossy(part.contents()).into_owned())
}

/// Parses groups of fields separated by empty lines. Field names are lowercased.
fn parse_field_groups(text: &str) -> Vec<Vec<(String, String)>> {
    let mut groups: Vec<Vec<(String, String)>> = vec![Vec::new()];
    for line in text.lines() {
        let Some(group) = groups.last_mut() else { break };
        if line.trim().is_empty() {
            if !group.is_empty() {
                groups.push(Vec::new());
            }
        } else if line.starts_with([' ', '\t']) {
            if let Some((_name, value)) = group.last_mut() {
                value.push(' ');
                value.push_str(line.trim());
            }
        } else if let Some((name, value)) = line.split_once(':') {
            group.push((name.trim().to_ascii_lowercase(), value.trim().to_owned()));
        }
    }
    groups
}

fn field_value<'f>(fields: &'f [(String, String)], name: &str) -> Option<&'f str> {
    fields.iter().find(|(known, _value)| known == name).map(|(_name, value)| value.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A bounce in the format of Postfix.
    const POSTFIX_BOUNCE: &str = r#"Return-Path: <>
From: MAILER-DAEMON@mx.example.com (Mail Delivery System)
Subject: Undelivered Mail Returned to Sender
To: bounces+abc@example.com
Auto-Submitted: auto-replied
MIME-Version: 1.0
Content-Type: multipart/report; report-type=delivery-status;
	boundary="4XyZ.1700000000/mx.example.com"

This is a MIME-encapsulated message.

--4XyZ.1700000000/mx.example.com
Content-Description: Notification
Content-Type: text/plain; charset=us-ascii

<ann@example.org>: host mx.example.org[192.0.2.7] said: 550 5.1.1
    <ann@example.org>: Recipient address rejected: User unknown

--4XyZ.1700000000/mx.example.com
Content-Description: Delivery report
Content-Type: message/delivery-status

Reporting-MTA: dns; mx.example.com
X-Postfix-Queue-ID: 4XyZ
Arrival-Date: Tue, 14 Nov 2023 22:13:20 +0000 (UTC)

Final-Recipient: rfc822; ann@example.org
Original-Recipient: rfc822;ann@example.org
Action: failed
Status: 5.1.1
Remote-MTA: dns; mx.example.org
Diagnostic-Code: smtp; 550 5.1.1 <ann@example.org>: Recipient address
    rejected: User unknown

--4XyZ.1700000000/mx.example.com
Content-Description: Undelivered Message Headers
Content-Type: text/rfc822-headers

From: Marquee <tickets@example.com>
To: ann@example.org

--4XyZ.1700000000/mx.example.com--
"#;

    /// A bounce in the format of Exim: the status is generic and the reason is in the diagnostic text.
    const EXIM_BOUNCE: &str = r#"From: Mail Delivery System <Mailer-Daemon@mail.example.com>
To: bounces+abc@example.com
X-Failed-Recipients: ann@example.org
Auto-Submitted: auto-replied
Content-Type: multipart/report; report-type=delivery-status; boundary=1700000000-eximdsn-42
MIME-Version: 1.0
Subject: Mail delivery failed: returning message to sender

--1700000000-eximdsn-42
Content-type: text/plain; charset=us-ascii

This message was created automatically by mail delivery software.

--1700000000-eximdsn-42
Content-type: message/delivery-status

Reporting-MTA: dns; mail.example.com

Action: failed
Final-Recipient: rfc822;ann@example.org
Status: 5.0.0
Remote-MTA: dns; mx.example.org
Diagnostic-Code: smtp; 550 no such user here

--1700000000-eximdsn-42
Content-type: message/rfc822

From: Marquee <tickets@example.com>
Subject: Your tickets

Hello
--1700000000-eximdsn-42--
"#;

    /// A bounce in the format of Exchange: nested text and HTML parts, and no space after the diagnostic
    /// type.
    const EXCHANGE_BOUNCE: &str = r#"From: <postmaster@example.org>
To: <bounces+abc@example.com>
MIME-Version: 1.0
Content-Type: multipart/report; report-type=delivery-status;
	boundary="59b9a0c5-0000"
Subject: Undeliverable: Your tickets
Auto-Submitted: auto-replied

--59b9a0c5-0000
Content-Type: multipart/alternative; differences=Content-Type;
	boundary="77c1-0000"

--77c1-0000
Content-Type: text/plain; charset="us-ascii"
Content-Transfer-Encoding: quoted-printable

Your message couldn't be delivered.=20

--77c1-0000
Content-Type: text/html; charset="us-ascii"

<p>Your message couldn't be delivered.</p>

--77c1-0000--

--59b9a0c5-0000
Content-Type: message/delivery-status

Reporting-MTA: dns;mail.example.org
Received-From-MTA: dns;mx.example.com
Arrival-Date: Tue, 14 Nov 2023 22:13:20 +0000

Original-Recipient: rfc822;ann@example.org
Final-Recipient: rfc822;ann@example.org
Action: failed
Status: 5.1.10
Diagnostic-Code: smtp;550 5.1.10 RESOLVER.ADR.RecipientNotFound; Recipient not found by SMTP address lookup

--59b9a0c5-0000
Content-Type: message/rfc822

From: Marquee <tickets@example.com>

--59b9a0c5-0000--
"#;

    const SPAM_COMPLAINT: &str = r#"From: <feedback@example.org>
To: <abuse@example.com>
Subject: FW: News
MIME-Version: 1.0
Content-Type: multipart/report; report-type=feedback-report; boundary="part"

--part
Content-Type: text/plain; charset="US-ASCII"

This is an email abuse report.

--part
Content-Type: message/feedback-report

Feedback-Type: abuse
User-Agent: SomeGenerator/1.0
Version: 1

--part
Content-Type: message/rfc822

From: <tickets@example.com>
Subject: News

Hello
--part--
"#;

    fn parse_report(message: &str) -> Option<BounceReport> {
        let read = BounceReport::parse(message.as_bytes());
        assert_eq!(
            BounceReport::parse(message.replace('\n', "\r\n").as_bytes()),
            read,
            "LF and CRLF should parse alike"
        );
        read
    }

    fn expected_bounce(because: &str, is_lasting: bool) -> Option<BounceReport> {
        Some(BounceReport::Bounced { because: because.to_owned(), is_lasting })
    }

    #[test]
    fn bounces_from_common_servers_are_parsed() {
        let words = "550 5.1.1 <ann@example.org>: Recipient address rejected: User unknown";
        assert_eq!(parse_report(POSTFIX_BOUNCE), expected_bounce(words, true));
        assert_eq!(parse_report(EXIM_BOUNCE), expected_bounce("550 no such user here", true));
        let words = "550 5.1.10 RESOLVER.ADR.RecipientNotFound; Recipient not found by SMTP address lookup";
        assert_eq!(parse_report(EXCHANGE_BOUNCE), expected_bounce(words, true));
    }

    #[test]
    fn only_nonexistent_address_is_hard_bounce() {
        for (status, said, is_lasting) in [
            ("5.2.2", "552 5.2.2 Mailbox full", false),
            ("5.7.1", "550 5.7.1 Message rejected due to policy", false),
            ("4.4.1", "", false),
            ("5.4.4", "Host or domain name not found", true),
            ("5.2.1", "550 5.2.1 The account is disabled", true),
            ("5.0.0", "550 5.7.26 Unauthenticated mail", false),
            ("5.0.0", "554 refused", false),
            ("5.1.8", "553 5.1.8 Sender's domain does not exist", false),
            ("5.0.0", "550 Your host has a poor reputation", false),
            ("5.1.0", "550 Not accepted", false),
            ("5.1.1", "550 5.2.2 No space left", false),
            ("5.1.1", "550 Not accepted", true),
            ("5.1.1", "", true),
        ] {
            let report = BounceReport::from_diagnostic(status, said);
            let is_hard = matches!(report, BounceReport::Bounced { is_lasting: true, .. });
            assert_eq!(is_hard, is_lasting, "{status} {said}");
        }
    }

    /// Builds a plain-text notice. The quoted e-mail has phrases that must not affect the result.
    fn plain_notice(headers: &str, text: &str) -> String {
        format!(
            "{headers}\nTo: bounces+abc@example.com\n\nA notice from mx.example.com.\n\n{text}\n\n\
             Received: from shop.example.com\nSubject: Your tickets\n\nDelayed: 550 5.1.1 No Such User, live\n"
        )
    }

    #[test]
    fn plain_text_failure_notices_are_bounces() {
        let daemon = "From: MAILER-DAEMON@mx.example.com\nSubject: Delivery failure";
        let with_header = "From: robot@mx.example.com\nX-Failed-Recipients: ann@example.org";
        for (headers, text, is_lasting) in [
            (daemon, "<ann@example.org>:\nNobody has this name (#5.1.1)", true),
            (daemon, "mx.example.org replied:\n554 Your IP address is on a block list", false),
            (daemon, "ann@example.org\nThe connection timed out", false),
            (with_header, "ann@example.org\nUnknown user", true),
            (with_header, "Reply to MAIL FROM:<bounces+abc@example.com>:\n550 Unknown user", false),
        ] {
            let expected = expected_bounce(&text.replace('\n', " "), is_lasting);
            assert_eq!(parse_report(&plain_notice(headers, text)), expected, "{text}");
        }
    }

    #[test]
    fn other_plain_text_messages_are_not_bounces() {
        for (from, text) in [
            ("MAILER-DAEMON@mx.example.com", "The first attempt failed. We will keep trying for two days."),
            ("postmaster@example.org", "I am away until Monday."),
            ("ann@example.org", "My payment failed with 550 5.1.1 user unknown."),
        ] {
            assert_eq!(parse_report(&plain_notice(&format!("From: {from}"), text)), None, "{text}");
        }
    }

    #[test]
    fn delay_notices_and_replies_are_not_bounces() {
        for action in ["delayed", "relayed", "delivered", "expanded"] {
            assert_eq!(
                parse_report(&POSTFIX_BOUNCE.replace("Action: failed", &format!("Action: {action}"))),
                None,
                "{action}"
            );
        }
        let away = "From: Ann <ann@example.org>\nTo: bounces+abc@example.com\nSubject: Automatic reply: Your tickets\n\
            Auto-Submitted: auto-replied\nX-Auto-Response-Suppress: All\n\nI am away until Monday. Action: failed\n";
        assert_eq!(parse_report(away), None);
        let forwarded = format!(
            "From: ann@example.org\nMIME-Version: 1.0\nContent-Type: multipart/mixed; boundary=x\n\n--x\n\
             Content-Type: message/rfc822\n\n{POSTFIX_BOUNCE}\n--x--\n"
        );
        assert_eq!(parse_report(&forwarded), None, "a forwarded report is about a different e-mail");
    }

    #[test]
    fn only_abuse_feedback_is_a_complaint() {
        assert_eq!(parse_report(SPAM_COMPLAINT), Some(BounceReport::Complaint));
        for other in ["not-spam", "auth-failure", "virus"] {
            assert_eq!(
                parse_report(&SPAM_COMPLAINT.replace("Type: abuse", &format!("Type: {other}"))),
                None,
                "{other}"
            );
        }
    }

    #[test]
    fn mutated_input_never_panics() {
        let mut state = 0x9e37_79b9_7f4a_7c15_u64;
        let mut random = move |below: usize| {
            // xorshift64 with a fixed seed, so that every run is the same.
            state ^= state << 13;
            state ^= state >> 7;
            state ^= state << 17;
            usize::try_from(state % below as u64).unwrap()
        };
        let plain =
            plain_notice("From: postmaster@example.org", &"Failed: 550 5.1.1 unknown user\n".repeat(10));
        let texts = [POSTFIX_BOUNCE, EXIM_BOUNCE, EXCHANGE_BOUNCE, SPAM_COMPLAINT, plain.as_str()]
            .map(|text| text.replace('\n', "\r\n").into_bytes());
        let tokens: [&[u8]; 9] = [
            b"--",
            b"\r\n\r\n",
            b"\"",
            b"=?utf-8?Q?=",
            b"Content-Type: ",
            b"boundary=",
            b":",
            b"\xff\xfe",
            b"",
        ];
        for _nth in 0..20_000 {
            let mut bytes = texts[random(texts.len())].clone();
            for _change in 0..=random(8) {
                let from = random(bytes.len() + 1);
                let to = (from + random(40)).min(bytes.len());
                match random(4) {
                    0 => bytes.truncate(from),
                    1 => _ = bytes.splice(from..to, tokens[random(tokens.len())].iter().copied()),
                    2 => {
                        _ = bytes
                            .splice(from..from, texts[random(texts.len())][..random(400)].iter().copied())
                    }
                    _ => {
                        bytes[from..to].iter_mut().for_each(|byte| *byte = u8::try_from(random(256)).unwrap())
                    }
                }
            }
            _ = BounceReport::parse(&bytes);
        }
    }
}
