//! Fault injection for testing the sandbox's callers. Faults are set only through the options or the control
//! endpoint.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// Faults to inject into the next calls to `/v1`. Each call decrements the first nonzero counter, in field
/// order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Faults {
    /// The number of calls that get a 503 and are not executed.
    pub unavailable_next: u32,
    /// The number of calls that get a 429 with `Retry-After: 1` and are not executed.
    pub rate_limited_next: u32,
    /// The number of calls that are executed but get a 503, so the caller cannot know the outcome.
    pub answer_lost_next: u32,
    /// The number of calls that are executed but get no response, so the caller times out.
    pub hang_next: u32,
    /// The delay before every call, in milliseconds.
    pub latency_ms: u64,
}

/// The fault injected into one call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    None,
    Unavailable,
    RateLimited,
    AnswerLost,
    Hang,
}

impl Faults {
    pub(super) fn latency(&self) -> Duration {
        Duration::from_millis(self.latency_ms)
    }

    /// Returns the next call's fault and decrements its counter.
    pub(super) fn take_next(&mut self) -> Fault {
        for (counter, fault) in [
            (&mut self.unavailable_next, Fault::Unavailable),
            (&mut self.rate_limited_next, Fault::RateLimited),
            (&mut self.answer_lost_next, Fault::AnswerLost),
            (&mut self.hang_next, Fault::Hang),
        ] {
            if *counter > 0 {
                *counter -= 1;
                return fault;
            }
        }
        Fault::None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counters_are_consumed_in_field_order() {
        let mut faults = Faults { unavailable_next: 1, answer_lost_next: 2, ..Faults::default() };
        let taken: Vec<_> = (0..4).map(|_| faults.take_next()).collect();
        assert_eq!(taken, [Fault::Unavailable, Fault::AnswerLost, Fault::AnswerLost, Fault::None]);
    }
}
