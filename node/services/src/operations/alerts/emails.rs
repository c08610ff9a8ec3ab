//! Writes the alert e-mails, and retries them until an SMTP server accepts them.
//!
//! Each attempt writes its e-mail from the current status, so a delayed one gives no outdated advice.

use std::collections::BTreeSet;
use std::mem::discriminant;
use std::time::Duration;

use marquee_formats::timestamps::format_timestamp;
use marquee_mail::{Email, Mailer, SendError};
use marquee_retry::Backoff;
use serde::{Deserialize, Serialize};

use super::tracker::{Announcement, ProblemKey, is_announced};
use crate::operations::status_types::{ClusterStatusBody, HealthFinding};

const RETRY_BACKOFF: Backoff = Backoff::exponential(Duration::from_secs(15), Duration::from_secs(300));
const SUBJECT_CHARS_MAX: usize = 150;

/// The announcements that some operator has not been sent yet, oldest first. An operator waits for at most one
/// beginning and one end of each problem.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct AlertQueue {
    pending: Vec<PendingAnnouncement>,
    failures: u32,
    retry_at_ms: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct PendingAnnouncement {
    announcement: Announcement,
    /// The e-mail addresses of the operators who have not been sent it.
    recipients: BTreeSet<String>,
}

/// The ways to get the current status from the sending node.
#[derive(Clone, Copy)]
pub(super) struct Sender<'a> {
    pub(super) url: &'a str,
    /// The value of `--config` on that node.
    pub(super) config: &'a str,
}

/// One attempt to empty the queue.
struct Attempt<'a> {
    mailer: &'a Mailer,
    /// The current problems.
    causes: &'a [HealthFinding],
    /// The id of the sending node.
    node: &'a str,
    sender: Sender<'a>,
    now_ms: u64,
}

#[derive(Clone, Copy)]
enum Layout {
    /// All of an operator's announcements, followed by the other open problems.
    Combined,
    /// Only the announcement at this position in the queue.
    Separate(usize),
}

/// The contents of one e-mail.
#[derive(Default)]
struct Alert<'a> {
    /// Each problem with the time at which it was first observed.
    begun: Vec<(&'a HealthFinding, u64)>,
    /// Each problem's description, with the time at which it disappeared.
    ended: Vec<(&'a str, u64)>,
}

impl AlertQueue {
    pub(super) const fn is_empty(&self) -> bool {
        self.pending.is_empty()
    }

    /// Queues an announcement. A problem's start and end cancel out for an operator who was not yet sent the earlier one.
    pub(super) fn push(&mut self, announcement: Announcement, operators: &BTreeSet<String>) {
        let mut recipients = operators.clone();
        let is_earlier =
            |pending: &PendingAnnouncement| pending.announcement.problem() == announcement.problem();
        if let Some(index) = self.pending.iter().position(is_earlier) {
            let earlier = self.pending.remove(index);
            // A reminder replaces the earlier announcement instead.
            if discriminant(&earlier.announcement) != discriminant(&announcement) {
                recipients = &recipients - &earlier.recipients;
            }
            if let Announcement::Ended { words, .. } = &announcement {
                tracing::warn!(problem = words, "dropped an unsent alert, because its problem has ended");
            }
        }
        self.pending.push(PendingAnnouncement { announcement, recipients });
        self.retry_at_ms = 0;
    }

    /// Sends each operator one e-mail with their announcements, or one for each if that fails. A problem that `status`
    /// lacks waits until it returns or ends.
    pub(super) async fn send(
        &mut self,
        mailer: &Mailer,
        operators: &BTreeSet<String>,
        status: &ClusterStatusBody,
        sender: Sender<'_>,
        now_ms: u64,
    ) {
        if now_ms < self.retry_at_ms {
            return;
        }
        let mut causes = status.causes();
        causes.retain(is_announced);
        let attempt = Attempt { mailer, causes: &causes, node: &status.answered_by, sender, now_ms };
        let mut has_failed = false;
        for operator in operators {
            if attempt.send(operator, &mut self.pending, Layout::Combined).await {
                continue;
            }
            if self.pending.len() == 1 || mailer.is_down() {
                has_failed = true;
                continue;
            }
            // The server may object to the text of one announcement, which must not hold back the others.
            for (index, pending) in self.pending.chunks_mut(1).enumerate() {
                has_failed |= !attempt.send(operator, pending, Layout::Separate(index)).await;
            }
        }
        self.pending.retain(|pending| !pending.recipients.is_disjoint(operators));
        if has_failed {
            self.retry_at_ms = now_ms + RETRY_BACKOFF.delay_ms(self.failures);
            self.failures += 1;
        } else {
            self.failures = 0;
        }
    }
}

impl Attempt<'_> {
    /// Sends one e-mail with those of `pending` that the operator lacks. Returns false if it must be retried.
    async fn send(&self, operator: &str, pending: &mut [PendingAnnouncement], layout: Layout) -> bool {
        let mut alert = Alert::default();
        let mut included = Vec::new();
        for PendingAnnouncement { announcement, recipients } in pending {
            if recipients.contains(operator) && alert.add(announcement, self.causes) {
                included.push(recipients);
            }
        }
        let Some(email) = alert.to_email(operator, self, layout) else { return true };
        match self.mailer.send_alert(&email).await {
            Ok(()) => tracing::info!(subject = email.subject, "e-mailed an alert to an operator"),
            Err(SendError::Now { because }) => {
                tracing::warn!(because, "failed to e-mail an alert to an operator; will retry");
                return false;
            }
            Err(SendError::Never { because } | SendError::NoMailbox { because }) => {
                tracing::error!(because, "failed to e-mail an alert; check the operator's e-mail address");
            }
        }
        for recipients in included {
            recipients.remove(operator);
        }
        true
    }
}

impl<'a> Alert<'a> {
    /// Adds an announcement, or returns false if its problem is not among the current `causes`.
    fn add(&mut self, announcement: &'a Announcement, causes: &'a [HealthFinding]) -> bool {
        match announcement {
            Announcement::Begun { problem, since_ms } => {
                let Some(cause) = causes.iter().find(|cause| ProblemKey::of(cause) == *problem) else {
                    return false;
                };
                self.begun.push((cause, *since_ms));
            }
            Announcement::Ended { words, ended_ms, .. } => self.ended.push((words, *ended_ms)),
        }
        true
    }

    /// Returns `None` if there is nothing to announce.
    fn to_email(&self, to: &str, attempt: &Attempt<'_>, layout: Layout) -> Option<Email> {
        let Attempt { causes, node, sender: Sender { url, config }, now_ms, .. } = *attempt;
        let (label, headline) = match self.begun.first() {
            Some((cause, _since_ms)) => ("Problem", cause.words.as_str()),
            None => ("Resolved", self.ended.first()?.0),
        };
        let host = url.split_once("://").map_or(url, |(_scheme, host)| host);
        let sentence = headline.split_once(". ").map_or(headline, |(first, _rest)| first);
        let subject = format!("{label} at {host}: {}", sentence.trim_end_matches('.'));

        let mut paragraphs = Vec::new();
        for (cause, since_ms) in &self.begun {
            let since = format_timestamp(*since_ms);
            paragraphs.push(format!(
                "Problem since {since} ({}, {}):\n{}",
                cause.severity, cause.code, cause.words
            ));
            paragraphs.push(format!("What to do:\n{}", cause.action));
        }
        for (words, ended_ms) in &self.ended {
            paragraphs.push(format!(
                "This problem ended at {}. It was reported as:\n{words}",
                format_timestamp(*ended_ms)
            ));
        }
        let mut others =
            causes.iter().filter(|other| self.begun.iter().all(|(cause, _since_ms)| cause != other));
        let id = match layout {
            Layout::Combined => {
                paragraphs
                    .extend(others.map(|other| format!("Still open:\n{}\n{}", other.words, other.action)));
                format!("alert.{node}.{now_ms}")
            }
            Layout::Separate(index) => {
                paragraphs.extend(others.next().map(|_other| "Other problems are still open.".to_owned()));
                format!("alert.{node}.{now_ms}.{index}")
            }
        };
        if causes.is_empty() {
            paragraphs.push("The cluster is healthy.".to_owned());
        }
        paragraphs.push(format!(
            "For the current status, open {url}/operator or run this command on node {node}:\n\
             marquee cluster status --config {config}\n\
             The other commands need the same --config option."
        ));
        paragraphs.push(format!("Marquee node {node} sent this e-mail to all operators.\n"));
        let text = paragraphs.join("\n\n");
        let escaped = text.replace('&', "&amp;").replace('<', "&lt;");
        Some(Email {
            to: to.to_owned(),
            id,
            subject: subject.chars().take(SUBJECT_CHARS_MAX).collect(),
            text,
            html: format!("<p>{}</p>", escaped.replace('\n', "<br>\n")),
            ..Email::default()
        })
    }
}

#[cfg(test)]
mod tests {
    use marquee_mail::mock_smtp::MockSmtpServer;
    use marquee_mail::{MailerOptions, ServerOptions};

    use super::*;
    use crate::operations::causes::tests::status_without;

    const SENDER: Sender<'static> = Sender { url: "https://tickets.example.com", config: "/srv/node.toml" };

    /// A queue for two operators. Its SMTP server accepts the first e-mail, and then asks for retries.
    struct Fixture {
        server: MockSmtpServer,
        mailer: Mailer,
        operators: BTreeSet<String>,
        queue: AlertQueue,
    }

    impl Fixture {
        /// Announces that `n3` is down, which reaches only Ann.
        async fn after_first_attempt() -> Self {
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
            queue.push(Announcement::Begun { problem: node_down(), since_ms: 0 }, &operators);
            let mut fixture = Self { server, mailer, operators, queue };
            assert_eq!(fixture.send(&["n3"], 0).await, ["ann Problem"]);
            fixture.server.accept_next(9);
            fixture
        }

        /// Returns the recipient and the subject's first word of each e-mail that the attempt delivers.
        async fn send(&mut self, down: &[&str], now_ms: u64) -> Vec<String> {
            let before = self.server.taken.lock().len();
            self.queue.send(&self.mailer, &self.operators, &status_without(down), SENDER, now_ms).await;
            let mut delivered = Vec::new();
            for email in &self.server.taken.lock()[before..] {
                let text = String::from_utf8_lossy(&email.1);
                let word = |header| {
                    text.lines().find_map(|line| line.strip_prefix(header)?.split([' ', '@']).next())
                };
                delivered.push(format!("{} {}", word("To: ").unwrap(), word("Subject: ").unwrap()));
            }
            delivered
        }
    }

    fn node_down() -> ProblemKey {
        ProblemKey::of(&status_without(&["n3"]).causes()[0])
    }

    #[tokio::test]
    async fn the_end_of_a_problem_lists_what_is_still_open() {
        let fixture = Fixture::after_first_attempt().await;
        let alert = Alert { begun: Vec::new(), ended: vec![("A <b> is down. More.", 0)] };
        let write = |down: &[&str]| {
            let causes = status_without(down).causes();
            let attempt =
                Attempt { mailer: &fixture.mailer, causes: &causes, node: "n1", sender: SENDER, now_ms: 0 };
            alert.to_email("ops@example.org", &attempt, Layout::Combined).unwrap()
        };
        let email = write(&["n3"]);
        assert_eq!(email.subject, "Resolved at tickets.example.com: A <b> is down");
        assert!(email.text.contains("Still open:\nn3 (node-n3) is not responding."), "{}", email.text);
        assert!(email.text.contains("on node n1:\nmarquee cluster status --config /srv/node.toml\n"));
        assert!(!email.text.contains("healthy") && !email.html.contains("<b>"));
        assert!(write(&[]).text.contains("The cluster is healthy."));
    }

    #[tokio::test]
    async fn a_failed_alert_is_retried_only_for_the_operators_who_lack_it() {
        let mut fixture = Fixture::after_first_attempt().await;
        assert!(fixture.send(&["n3"], 14_999).await.is_empty());
        assert_eq!(fixture.send(&["n3"], 15_000).await, ["bob Problem"]);
        assert!(fixture.queue.is_empty());
    }

    #[tokio::test]
    async fn a_rejected_alert_does_not_hold_back_later_ones() {
        let mut fixture = Fixture::after_first_attempt().await;
        fixture.server.reject_content("node-n3");
        let problem = ProblemKey::of(&status_without(&["n4"]).causes()[0]);
        let end = Announcement::Ended { problem, words: "Offline.".to_owned(), ended_ms: 1 };
        fixture.queue.push(end, &fixture.operators);
        assert_eq!(fixture.send(&["n3"], 2).await, ["ann Resolved", "bob Resolved"]);

        fixture.server.reject_content("another text");
        assert_eq!(fixture.send(&["n3"], 60_000).await, ["bob Problem"]);
        assert!(fixture.queue.is_empty());
    }

    #[tokio::test]
    async fn an_unsent_alert_waits_while_its_problem_is_absent() {
        let mut fixture = Fixture::after_first_attempt().await;
        assert!(fixture.send(&[], 15_000).await.is_empty());
        assert_eq!(fixture.send(&["n3"], 15_001).await, ["bob Problem"]);
    }

    #[tokio::test]
    async fn only_operators_who_were_sent_a_problem_are_sent_its_end() {
        let mut fixture = Fixture::after_first_attempt().await;
        let end = Announcement::Ended { problem: node_down(), words: "Down.".to_owned(), ended_ms: 1 };
        fixture.queue.push(end, &fixture.operators);
        assert_eq!(fixture.send(&[], 2).await, ["ann Resolved"]);
        assert!(fixture.queue.is_empty());
    }

    #[tokio::test]
    async fn an_unsent_end_is_dropped_when_its_problem_returns() {
        let mut fixture = Fixture::after_first_attempt().await;
        let end = Announcement::Ended { problem: node_down(), words: "Down.".to_owned(), ended_ms: 1 };
        fixture.queue.push(end, &fixture.operators);
        fixture.queue.push(Announcement::Begun { problem: node_down(), since_ms: 2 }, &fixture.operators);
        assert_eq!(fixture.send(&["n3"], 3).await, ["bob Problem"]);
        assert!(fixture.queue.is_empty());
    }
}
