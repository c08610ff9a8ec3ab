//! The results of the checks, as text and as JSON.

use serde::Serialize;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Status {
    Ok,
    /// The check does not apply, or depends on something that another finding reports.
    Skipped,
    /// The node can work, but is at risk.
    Warning,
    /// The node cannot start, or a configured feature cannot work.
    Failed,
}

/// One result of a check.
#[derive(Debug, Clone, Serialize)]
pub(super) struct Finding {
    pub(super) status: Status,
    pub(super) detail: String,
    /// Instructions for the operator. Present exactly for warnings and failures.
    pub(super) fix: Option<String>,
    /// The configuration keys that `fix` concerns. The report appends them to it, and the setup forms omit them.
    #[serde(skip)]
    keys: Option<String>,
}

impl Finding {
    pub(super) fn ok(detail: impl Into<String>) -> Self {
        Self { status: Status::Ok, detail: detail.into(), fix: None, keys: None }
    }

    pub(super) fn skipped(detail: impl Into<String>) -> Self {
        Self { status: Status::Skipped, detail: detail.into(), fix: None, keys: None }
    }

    pub(super) fn warning(detail: impl Into<String>, fix: impl Into<String>) -> Self {
        Self::problem(Status::Warning, detail, fix)
    }

    pub(super) fn failed(detail: impl Into<String>, fix: impl Into<String>) -> Self {
        Self::problem(Status::Failed, detail, fix)
    }

    pub(super) fn problem(status: Status, detail: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { status, detail: detail.into(), fix: Some(fix.into()), keys: None }
    }

    pub(super) fn with_keys(self, keys: impl Into<String>) -> Self {
        Self { keys: Some(keys.into()), ..self }
    }
}

#[derive(Debug, Serialize)]
pub(super) struct Report {
    /// Whether no check failed. Warnings do not count.
    pub(super) passed: bool,
    pub(super) checks: Vec<Row>,
}

#[derive(Debug, Serialize)]
pub(super) struct Row {
    check: &'static str,
    #[serde(flatten)]
    pub(super) finding: Finding,
}

impl Report {
    pub(super) const fn new() -> Self {
        Self { passed: true, checks: Vec::new() }
    }

    pub(super) fn add(&mut self, check: &'static str, findings: Vec<Finding>) {
        self.passed &= findings.iter().all(|finding| finding.status != Status::Failed);
        for mut finding in findings {
            if let (Some(fix), Some(keys)) = (&mut finding.fix, &finding.keys) {
                *fix = format!("{fix} ({keys})");
            }
            self.checks.push(Row { check, finding });
        }
    }

    pub(super) fn render(&self) -> String {
        let mut text = String::new();
        for Row { check, finding: Finding { status, detail, fix, .. } } in &self.checks {
            let status = match status {
                Status::Ok => "ok",
                Status::Skipped => "skipped",
                Status::Warning => "warning",
                Status::Failed => "FAILED",
            };
            text.push_str(&format!("{status:9}{check:14}{detail}\n"));
            if let Some(fix) = fix {
                text.push_str(&format!("{:23}fix: {fix}\n", ""));
            }
        }
        let count = |status: Status| self.checks.iter().filter(|row| row.finding.status == status).count();
        format!("{text}\nFailures: {}. Warnings: {}.\n", count(Status::Failed), count(Status::Warning))
    }
}
