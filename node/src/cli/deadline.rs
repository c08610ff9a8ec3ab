//! Bounds a command's wait, and shows on standard error what it is waiting for.

use std::pin::pin;
use std::time::Duration;

use tokio::time::{Instant, timeout};

use super::{CliError, output};

const NOTICE_INTERVAL: Duration = Duration::from_secs(15);
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// A deadline that progress postpones.
pub(super) struct Deadline {
    subject: String,
    limit: Duration,
    advice: &'static str,
    progress: u64,
    progressed_at: Instant,
    noticed_at: Instant,
}

impl Deadline {
    /// Starts a wait for `subject`, which fails with `advice` after `limit` without progress.
    pub(super) fn new(subject: impl Into<String>, limit: Duration, advice: &'static str) -> Self {
        let now = Instant::now();
        Self { subject: subject.into(), limit, advice, progress: 0, progressed_at: now, noticed_at: now }
    }

    /// Records one poll, whose result `state` describes. Only a new maximum of `progress` postpones the deadline, so
    /// work that keeps starting over also runs out of time.
    pub(super) fn check(&mut self, progress: u64, state: &str) -> Result<(), CliError> {
        let now = Instant::now();
        let state = state.trim_end_matches(['.', '\n']);
        if progress > self.progress {
            self.progress = progress;
            self.progressed_at = now;
        }
        let subject = &self.subject;
        let seconds = self.limit.as_secs();
        let advice = self.advice;
        if now >= self.progressed_at + self.limit {
            return Err(CliError::new(format!(
                "{subject} has made no progress for {seconds} seconds ({state}). {advice}"
            )));
        }
        if now >= self.noticed_at + NOTICE_INTERVAL {
            output::notice(&format!("Waiting for {subject}: {state}."));
            self.noticed_at = now;
        }
        Ok(())
    }

    /// Awaits `work`, and meanwhile passes the results of `poll` to [`check`](Self::check).
    pub(super) async fn run<T>(
        mut self,
        work: impl Future<Output = T>,
        poll: impl Fn() -> (u64, String),
    ) -> Result<T, CliError> {
        let mut work = pin!(work);
        loop {
            if let Ok(result) = timeout(CHECK_INTERVAL, work.as_mut()).await {
                return Ok(result);
            }
            let (progress, state) = poll();
            self.check(progress, &state)?;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_new_progress_postpones_the_deadline() {
        let deadline = || Deadline::new("the copy", Duration::from_secs(5), "Check the disk");
        let work = || tokio::time::sleep(Duration::from_secs(12));
        let start = Instant::now();
        deadline().run(work(), || (start.elapsed().as_secs(), String::new())).await.unwrap();
        let restarting = || (start.elapsed().as_secs() % 3, "no leader.\n".to_owned());
        assert_eq!(
            deadline().run(work(), restarting).await.unwrap_err().words,
            "the copy has made no progress for 5 seconds (no leader). Check the disk"
        );
    }
}
