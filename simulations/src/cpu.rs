//! CPU time used by a process.

use std::time::Duration;

/// Returns the total user and kernel CPU time of all threads of a process, or `None` if the process or
/// `/proc` does not exist.
#[must_use]
pub fn time_used(pid: u32) -> Option<Duration> {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let ticks = parse_cpu_ticks(&stat)?;
    Some(Duration::from_secs_f64(ticks as f64 / rustix::param::clock_ticks_per_second() as f64))
}

/// Sums fields 14 and 15 of `proc_pid_stat(5)`. The second field, the executable's name, may contain any
/// character.
fn parse_cpu_ticks(stat: &str) -> Option<u64> {
    let (_name, fields) = stat.rsplit_once(") ")?;
    let mut fields = fields.split(' ').skip(11);
    let user: u64 = fields.next()?.parse().ok()?;
    let system: u64 = fields.next()?.parse().ok()?;
    Some(user + system)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn executable_name_does_not_break_parsing() {
        let stat = "42 (a) S b (c) R 1 42 42 0 -1 4194304 1 0 0 0 120 30 0 0 20 0 1 0 5 6 7";
        assert_eq!(parse_cpu_ticks(stat), Some(150));
    }

    #[test]
    fn cpu_time_is_available_only_for_existing_processes() {
        assert!(time_used(std::process::id()).is_some());
        assert_eq!(time_used(u32::MAX), None);
    }
}
