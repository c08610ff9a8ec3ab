//! Configures the allocator on a box office node to release freed memory immediately and avoid huge pages.
//! This saves 100 MB of memory, which matters on the small machines that box offices use.
//!
//! The allocator reads its options from the environment before `main`, and has no safe API to change them.
//! The process therefore re-executes itself once with the same arguments, which preserves its process id,
//! open files and supervisor.

use std::env;
use std::os::unix::process::CommandExt;
use std::process::Command;

/// The mimalloc options that reduce memory use.
const LOW_MEMORY_OPTIONS: [(&str, &str); 2] = [("MIMALLOC_PURGE_DELAY", "0"), ("MIMALLOC_ALLOW_THP", "0")];

/// Re-executes the process with the low-memory allocator options added to its environment. Returns only if
/// the restart is unnecessary or fails.
pub(super) fn restart_with_low_memory() {
    let unset: Vec<_> =
        LOW_MEMORY_OPTIONS.into_iter().filter(|(name, _value)| env::var_os(name).is_none()).collect();
    let mut arguments = env::args_os();
    // Do not restart if the node is embedded in another executable, because that program would repeat
    // everything it has done so far.
    let is_own_process = env::args_os().any(|word| word == "serve");
    let Some(name) = arguments.next().filter(|_name| is_own_process && !unset.is_empty()) else { return };
    let error = match env::current_exe() {
        Ok(program) => Command::new(program).arg0(name).args(arguments).envs(unset).exec(),
        Err(error) => error,
    };
    tracing::warn!(%error, "failed to restart with low-memory allocator options; this node will use more memory than necessary");
}
