//! Decides when a problem and its end are announced. It depends only on the status and the time that it is given.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::operations::backups::{OLD_BACKUP, is_backup_finding};
use crate::operations::box_offices::{NOT_OPEN, SWITCHED_OFF};
use crate::operations::health_checks::NOTICE;
use crate::operations::status_types::{ClusterStatusBody, HealthFinding};

/// A box office may be switched off over a long weekend.
const BOX_OFFICE_DELAY_MS: u64 = 72 * 3_600_000;
/// Nothing else breaks while backups are missing, so their e-mail is repeated.
const BACKUP_REMINDER_MS: u64 = 7 * 24 * 3_600_000;
/// An opening is overdue after this many times the usual delay. It takes minutes, and the computer may be switched on late.
const OVERDUE_FACTOR: u64 = 6;
/// A problem that is announced again within this time of its end is flapping. It then ends only after this long an
/// absence.
const FLAPPING_MS: u64 = 3_600_000;
/// The longest absence that interrupts no problem, unless the delay itself is shorter.
const GAP_MS_MAX: u64 = 60_000;

/// The problems that this node is timing or has announced. All times are Unix milliseconds.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ProblemTracker {
    open: BTreeMap<ProblemKey, OpenProblem>,
    ended_ms: BTreeMap<ProblemKey, u64>,
}

/// The beginning or the end of a problem.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Announcement {
    Begun {
        problem: ProblemKey,
        /// The time at which the problem was first observed.
        since_ms: u64,
    },
    Ended {
        problem: ProblemKey,
        /// The problem's description when it was announced.
        words: String,
        /// The time at which the problem disappeared.
        ended_ms: u64,
    },
}

impl Announcement {
    pub(super) const fn problem(&self) -> &ProblemKey {
        let (Self::Begun { problem, .. } | Self::Ended { problem, .. }) = self;
        problem
    }
}

/// Identifies a problem, regardless of the details that change while it lasts.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct ProblemKey {
    pub(super) code: String,
    node: Option<String>,
    pub(super) venue: Option<u32>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct OpenProblem {
    since_ms: u64,
    absent_since_ms: Option<u64>,
    /// The description, once it has been announced.
    announced: Option<String>,
    #[serde(default)]
    announced_ms: u64,
    is_flapping: bool,
    is_box_office: bool,
}

impl ProblemTracker {
    pub(super) fn is_idle(&self) -> bool {
        self.open.is_empty()
    }

    /// Restarts the short delays, because a problem from before a restart may not have lasted while the node was down.
    pub(super) fn resume(&mut self) {
        self.open.retain(|_key, problem| problem.announced.is_some() || problem.is_box_office);
    }

    /// Announces the `causes` that have lasted for `delay_ms`, and the end of the announced problems that `status` no
    /// longer has.
    pub(super) fn update(
        &mut self,
        status: &ClusterStatusBody,
        causes: &[HealthFinding],
        delay_ms: u64,
        now_ms: u64,
    ) -> Vec<Announcement> {
        let mut due = Vec::new();
        self.ended_ms.retain(|_key, ended_ms| now_ms.saturating_sub(*ended_ms) < FLAPPING_MS);
        for cause in causes.iter().filter(|cause| is_announced(cause)) {
            let key = ProblemKey::of(cause);
            let is_box_office =
                key.code == "node-down" && key.node.as_deref().is_some_and(|node| status.is_box_office(node));
            let delay_ms = match key.code.as_str() {
                NOT_OPEN => delay_ms.saturating_mul(OVERDUE_FACTOR),
                _ if is_box_office => delay_ms.max(BOX_OFFICE_DELAY_MS),
                _ => delay_ms,
            };
            let is_flapping = self.ended_ms.contains_key(&key);
            let new = OpenProblem { since_ms: now_ms, is_box_office, ..OpenProblem::default() };
            let problem = self.open.entry(key.clone()).or_insert(new);
            let is_due = if problem.announced.is_none() {
                now_ms.saturating_sub(problem.since_ms) >= delay_ms
            } else {
                key.code == OLD_BACKUP && now_ms.saturating_sub(problem.announced_ms) >= BACKUP_REMINDER_MS
            };
            if is_due {
                problem.announced = Some(cause.words.clone());
                problem.announced_ms = now_ms;
                problem.is_flapping = is_flapping;
                due.push(Announcement::Begun { problem: key, since_ms: problem.since_ms });
            }
        }
        self.open.retain(|key, problem| {
            let is_cause = causes.iter().any(|cause| is_announced(cause) && ProblemKey::of(cause) == *key);
            if is_cause || (problem.announced.is_some() && key.may_persist(status)) {
                problem.absent_since_ms = None;
                return true;
            }
            let absent_since_ms = *problem.absent_since_ms.get_or_insert(now_ms);
            let gap_ms = if problem.is_flapping { FLAPPING_MS } else { GAP_MS_MAX.min(delay_ms) };
            if now_ms.saturating_sub(absent_since_ms) < gap_ms {
                return true;
            }
            if let Some(words) = problem.announced.take() {
                due.push(Announcement::Ended { problem: key.clone(), words, ended_ms: absent_since_ms });
                self.ended_ms.insert(key.clone(), now_ms);
            }
            false
        });
        due
    }
}

/// Returns whether operators are e-mailed about a finding.
pub(super) fn is_announced(finding: &HealthFinding) -> bool {
    finding.severity != NOTICE
        || is_backup_finding(&finding.code)
        || matches!(
            finding.code.as_str(),
            "disk-filling" | "node-replaced" | "second-factor-missing" | NOT_OPEN | SWITCHED_OFF
        )
}

impl ProblemKey {
    pub(super) fn of(finding: &HealthFinding) -> Self {
        let (code, node) = match finding.code.as_str() {
            "node-replaced" | "solo-away" | SWITCHED_OFF => ("node-down", finding.node.clone()),
            // Any node that happens to lead a group reports these.
            code @ ("gateway-down" | "gateway-slow" | "payments-rejected" | "email-down"
            | "repair-blocked" | "news-old" | "commits-stalled") => (code, None),
            code if is_backup_finding(code) => (OLD_BACKUP, None),
            code => (code, finding.node.clone()),
        };
        Self { code: code.to_owned(), node, venue: finding.venue }
    }

    /// Returns whether the problem is still reported, has become worse, or cannot be observed now.
    fn may_persist(&self, status: &ClusterStatusBody) -> bool {
        status.all_findings().any(|finding| Self::of(finding) == *self)
            || (self.code == "https-expiring" && status.has_finding("https-expired"))
            || status.has_finding("no-quorum")
            || self.node.as_deref().is_some_and(|node| status.is_down(node))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::operations::causes::tests::status_without;
    use crate::operations::health_checks::classify;

    /// Observes the status once a minute, and notes each announcement with its minute.
    #[derive(Default)]
    struct Timeline {
        tracker: ProblemTracker,
        minute: u64,
        announced: Vec<String>,
    }

    impl Timeline {
        fn pass(&mut self, minutes: u64, status: &ClusterStatusBody) -> &mut Self {
            let causes = status.causes();
            for minute in self.minute..self.minute + minutes {
                for due in self.tracker.update(status, &causes, 300_000, minute * 60_000) {
                    let label = match due {
                        Announcement::Begun { problem, .. } => {
                            &causes.iter().find(|cause| ProblemKey::of(cause) == problem).unwrap().code
                        }
                        Announcement::Ended { .. } => "end",
                    };
                    self.announced.push(format!("{minute} {label}"));
                }
            }
            self.minute += minutes;
            self
        }
    }

    fn status_with(code: &str, node: &str, words: &str) -> ClusterStatusBody {
        let finding = HealthFinding {
            code: code.to_owned(),
            severity: classify(code).0.to_owned(),
            node: Some(node.to_owned()),
            words: words.to_owned(),
            ..HealthFinding::default()
        };
        ClusterStatusBody { findings: vec![finding], ..status_without(&[]) }
    }

    #[test]
    fn a_problem_is_announced_after_five_minutes_and_at_its_end() {
        let healthy = status_without(&[]);
        let down = status_without(&["n3"]);
        let mut timeline = Timeline::default();
        timeline.pass(5, &down).pass(5, &healthy).pass(600, &down).pass(600, &healthy);
        assert_eq!(timeline.announced, ["15 node-down", "611 end"]);
        assert!(timeline.tracker.is_idle());
    }

    #[test]
    fn an_absent_box_office_counts_after_72_hours() {
        let healthy = status_without(&[]);
        let away = status_without(&["n4"]);
        let mut timeline = Timeline::default();
        timeline.pass(71 * 60, &away).pass(60, &healthy).pass(73 * 60, &away).pass(5, &healthy);
        assert_eq!(timeline.announced, ["8640 solo-away", "8701 end"]);
    }

    #[test]
    fn a_restart_keeps_announced_problems_and_the_absence_of_a_box_office() {
        let mut timeline = Timeline::default();
        for minutes in [4, 10, 72 * 60] {
            timeline.pass(minutes, &status_without(&["n3", "n4"]));
            let stored = rmp_serde::to_vec_named(&timeline.tracker).unwrap();
            timeline.tracker = rmp_serde::from_slice(&stored).unwrap();
            timeline.tracker.resume();
        }
        assert_eq!(timeline.announced, ["9 node-down", "4320 solo-away"]);
    }

    #[test]
    fn flapping_causes_four_emails() {
        let healthy = status_without(&[]);
        let down = status_without(&["n3"]);
        let mut timeline = Timeline::default();
        for _cycle in 0..50 {
            timeline.pass(10, &down).pass(10, &healthy);
        }
        timeline.pass(60, &healthy);
        assert_eq!(timeline.announced, ["5 node-down", "11 end", "25 node-down", "1050 end"]);
    }

    #[test]
    fn changing_details_and_reporters_are_one_problem() {
        let mut timeline = Timeline::default();
        for minute in 0..30 {
            timeline.pass(1, &status_with("email-down", ["n1", "n2"][minute % 2], &minute.to_string()));
        }
        assert_eq!(timeline.announced, ["5 email-down"]);
    }

    #[test]
    fn a_problem_that_is_hidden_or_has_become_worse_does_not_end() {
        let mut timeline = Timeline::default();
        timeline.pass(10, &status_with("https-expiring", "n3", ""));
        timeline.pass(10, &status_with("https-expired", "n3", ""));
        timeline.pass(10, &status_without(&["n3"])).pass(10, &status_without(&["n2", "n3"]));
        assert_eq!(
            timeline.announced,
            ["5 https-expiring", "15 https-expired", "25 node-down", "35 no-quorum"]
        );
        timeline.pass(10, &status_without(&["n3"]));
        assert_eq!(timeline.announced[4..], ["41 end"]);
    }

    #[test]
    fn a_missing_backup_is_announced_every_week() {
        let week = 7 * 24 * 60;
        let mut timeline = Timeline::default();
        timeline.pass(week, &status_with("backup-none", "n1", ""));
        timeline.tracker.resume();
        timeline.pass(week + 10, &status_with("backup-old", "n1", "")).pass(5, &status_without(&[]));
        assert_eq!(
            timeline.announced,
            ["5 backup-none", "10085 backup-old", "20165 backup-old", "20171 end"]
        );
    }

    #[test]
    fn the_notices_about_a_disk_and_a_dead_node_are_announced_but_not_others() {
        let mut timeline = Timeline::default();
        for code in ["disputes-open", "archive-none", "disk-filling", "node-replaced"] {
            timeline.pass(10, &status_with(code, "n1", ""));
        }
        assert_eq!(timeline.announced, ["25 disk-filling", "31 end", "35 node-replaced"]);
    }
}
