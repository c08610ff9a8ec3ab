//! Writes the alert e-mails, and retries them until an SMTP server accepts them.

use std::collections::BTreeSet;
use std::time::Duration;

use marquee_mail::{Email, Mailer, SendError};
use marquee_retry::Backoff;
use serde::{Deserialize, Serialize};

use super::tracker::{Announcements, is_announced};
use crate::cluster::status_types::ClusterStatusBody;
use crate::timestamps::format_timestamp;

const RETRY_BACKOFF: Backoff = Backoff::exponential(Duration::from_secs(15), Duration::from_secs(300));
/// Beyond this number of unsent alerts, the oldest is dropped.
const UNSENT_MAX: usize = 20;
const SUBJECT_CHARS_MAX: usize = 150;

/// The alerts that some operator has not been sent yet, oldest first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct AlertQueue {
    unsent: Vec<Alert>,
    failures: u32,
    retry_at_ms: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Alert {
    id: String,
    subject: String,
    text: String,
    sent_to: BTreeSet<String>,
}

impl Alert {
    /// Writes one e-mail about all announcements, or returns `None` if there are none.
    pub(super) fn write(
        due: &Announcements,
        status: &ClusterStatusBody,
        url: &str,
        now_ms: u64,
    ) -> Option<Self> {
        let (label, headline) = match due.begun.first() {
            Some((cause, _since_ms)) => ("Problem", &cause.words),
            None => ("Resolved", &due.ended.first()?.0),
        };
        let host = url.split_once("://").map_or(url, |(_scheme, host)| host);
        let sentence = headline.split_once(". ").map_or(headline.as_str(), |(first, _rest)| first);
        let subject = format!("{label} at {host}: {}", sentence.trim_end_matches('.'));

        let mut paragraphs = Vec::new();
        for (cause, since_ms) in &due.begun {
            let since = format_timestamp(*since_ms);
            paragraphs.push(format!(
                "Problem since {since} ({}, {}):\n{}",
                cause.severity, cause.code, cause.words
            ));
            paragraphs.push(format!("What to do:\n{}", cause.action));
        }
        for (words, ended_ms) in &due.ended {
            paragraphs.push(format!(
                "This problem ended at {}. It was reported as:\n{words}",
                format_timestamp(*ended_ms)
            ));
        }
        let mut others = status.causes();
        others
            .retain(|other| is_announced(other) && due.begun.iter().all(|(cause, _since_ms)| cause != other));
        paragraphs
            .extend(others.iter().map(|other| format!("Still open:\n{}\n{}", other.words, other.action)));
        if others.is_empty() && due.begun.is_empty() {
            paragraphs.push("The cluster is healthy.".to_owned());
        }
        paragraphs.push(format!(
            "For the current status, open {url}/operator or run this command on a node:\n\
             marquee cluster status --config /etc/marquee/node.toml\n\
             The other commands need the same --config option."
        ));
        let node = &status.answered_by;
        paragraphs.push(format!("Marquee node {node} sent this e-mail to all operators.\n"));
        Some(Self {
            id: format!("alert.{node}.{now_ms}"),
            subject: subject.chars().take(SUBJECT_CHARS_MAX).collect(),
            text: paragraphs.join("\n\n"),
            sent_to: BTreeSet::new(),
        })
    }

    fn to_email(&self, to: &str) -> Email {
        let escaped = self.text.replace('&', "&amp;").replace('<', "&lt;");
        Email {
            to: to.to_owned(),
            id: self.id.clone(),
            subject: self.subject.clone(),
            text: self.text.clone(),
            html: format!("<p>{}</p>", escaped.replace('\n', "<br>\n")),
            ..Email::default()
        }
    }
}

impl AlertQueue {
    pub(super) fn push(&mut self, alert: Alert) {
        if self.unsent.len() == UNSENT_MAX {
            self.unsent.remove(0);
        }
        self.unsent.push(alert);
        self.retry_at_ms = 0;
    }

    /// Sends each operator the alerts in order, up to the first one that must be retried.
    pub(super) async fn send(&mut self, mailer: &Mailer, operators: &BTreeSet<String>, now_ms: u64) {
        if self.unsent.is_empty() || now_ms < self.retry_at_ms {
            return;
        }
        for operator in operators {
            for alert in &mut self.unsent {
                if alert.sent_to.contains(operator) {
                    continue;
                }
                match mailer.send_alert(&alert.to_email(operator)).await {
                    Ok(()) => tracing::info!(subject = alert.subject, "e-mailed an alert to an operator"),
                    Err(SendError::Now { because }) => {
                        tracing::warn!(because, "failed to e-mail an alert to an operator; will retry");
                        break;
                    }
                    Err(SendError::Never { because } | SendError::NoMailbox { because }) => {
                        tracing::error!(
                            because,
                            "failed to e-mail an alert; check the operator's e-mail address"
                        );
                    }
                }
                alert.sent_to.insert(operator.clone());
            }
        }
        self.unsent.retain(|alert| !operators.is_subset(&alert.sent_to));
        self.retry_at_ms = now_ms + RETRY_BACKOFF.delay_ms(self.failures);
        self.failures = if self.unsent.is_empty() { 0 } else { self.failures + 1 };
    }
}

#[cfg(test)]
mod tests {
    use marquee_mail::mock_smtp::MockSmtpServer;
    use marquee_mail::{MailerOptions, ServerOptions};

    use super::*;
    use crate::cluster::causes::tests::status_without;

    fn end_of(words: &str, status: &ClusterStatusBody) -> Alert {
        let due = Announcements { begun: Vec::new(), ended: vec![(words.to_owned(), 0)] };
        Alert::write(&due, status, "https://tickets.example.com", 0).unwrap()
    }

    #[test]
    fn the_end_of_a_problem_lists_what_is_still_open() {
        let alert = end_of("A <b> is down. More.", &status_without(&["n3"]));
        assert_eq!(alert.subject, "Resolved at tickets.example.com: A <b> is down");
        assert!(alert.text.contains("Still open:\nn3 (node-n3) is not responding."), "{}", alert.text);
        assert!(!alert.text.contains("healthy") && !alert.to_email("ops@example.org").html.contains("<b>"));
        assert!(end_of("Down.", &status_without(&[])).text.contains("The cluster is healthy."));
    }

    #[tokio::test]
    async fn a_failed_alert_is_retried_only_for_the_operators_who_lack_it() {
        let server = MockSmtpServer::start(1).await;
        server.reject_with("451 4.7.1 Try again later");
        let options = MailerOptions {
            from: "tickets@example.com".to_owned(),
            servers: vec![ServerOptions { url: server.url.clone(), credentials: None, per_second: None }],
            timeout: Duration::from_secs(30),
            connections: 1,
            dkim: None,
        };
        let mailer = Mailer::new(&options).unwrap();
        let operators = BTreeSet::from(["ann@example.org".to_owned(), "bob@example.org".to_owned()]);
        let mut queue = AlertQueue::default();
        queue.push(end_of("Down.", &status_without(&[])));
        queue.send(&mailer, &operators, 0).await;
        server.accept_next(9);
        for (now_ms, sent) in [(14_999, 1), (15_000, 2), (900_000, 2)] {
            queue.send(&mailer, &operators, now_ms).await;
            assert_eq!(server.taken.lock().len(), sent, "at {now_ms}");
        }
        assert!(String::from_utf8_lossy(&server.taken.lock()[1].1).contains("To: bob@example.org"));
    }
}
