//! Parses bounces (delivery status notifications, RFC 3464) and spam complaints (RFC 5965).
//!
//! Only reports in these two formats count. Anything else that reaches the bounce address, such as an
//! out-of-office reply, is ignored.

use mail_parser::{Message, MessageParser, MimeHeaders as _};

use crate::server::parse_enhanced_status;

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
            .or_else(|| find_report_part(&message, "global-delivery-status"))?;
        let groups = parse_field_groups(&report);
        let failed = groups.iter().find(|fields| {
            field_value(fields, "action").is_some_and(|action| action.eq_ignore_ascii_case("failed"))
        })?;
        let status = field_value(failed, "status").unwrap_or_default();
        let said = field_value(failed, "diagnostic-code").unwrap_or_default();
        // Strip the diagnostic type from `smtp; 550 5.1.1 …`; it means nothing to a reader.
        let said = said.split_once(';').map_or(said, |(_kind, said)| said).trim();
        let because = if said.is_empty() { format!("status {status}") } else { said.to_owned() };
        Some(Self::Bounced { because, is_lasting: is_hard_bounce(status, said) })
    }
}

/// Returns whether the bounce is a hard bounce. A full mailbox or a policy against the sender may change, so
/// neither counts.
fn is_hard_bounce(status: &str, said: &str) -> bool {
    // Some servers report only status 5.0.0 and put the specific code in the diagnostic text.
    match parse_enhanced_status(said).or_else(|| parse_enhanced_status(status)) {
        // 5.1.7 and 5.1.8 are about the sender.
        Some((5, 1, detail)) => !matches!(detail, 7 | 8),
        // The mailbox is disabled, or the domain has no mail server.
        Some((5, 2, 1) | (5, 4, 4)) => true,
        Some((5, 0, _)) | None => {
            let code = said.get(..3).unwrap_or_default();
            matches!(code, "550" | "551" | "553") && status.starts_with('5')
        }
        Some(_other) => false,
    }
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
        ] {
            assert_eq!(is_hard_bounce(status, said), is_lasting, "{status} {said}");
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
        let texts = [POSTFIX_BOUNCE, EXIM_BOUNCE, EXCHANGE_BOUNCE, SPAM_COMPLAINT]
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
