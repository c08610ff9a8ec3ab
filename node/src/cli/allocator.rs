//! A box office's node gives freed memory back at once and takes no huge pages, which saves its small machine 100 MB.
//!
//! The allocator reads its options from the environment before `main`, and has no safe call to change them. So the process
//! replaces itself, once, with the same program and arguments: its id, its files and its supervisor stay.

use std::env;
use std::os::unix::process::CommandExt;
use std::process::Command;

/// Options of mimalloc, and their frugal values.
const FRUGAL: [(&str, &str); 2] = [("MIMALLOC_PURGE_DELAY", "0"), ("MIMALLOC_ALLOW_THP", "0")];

/// Starts the program again with those options that its environment does not set. Returns if there is none, or if it cannot.
pub(super) fn restart_frugal() {
    let unset: Vec<_> = FRUGAL.into_iter().filter(|(name, _value)| env::var_os(name).is_none()).collect();
    let mut arguments = env::args_os();
    // A program that runs a node as a library, under a command line of its own, would do everything else twice.
    let is_own_process = env::args_os().any(|word| word == "serve");
    let Some(name) = arguments.next().filter(|_name| is_own_process && !unset.is_empty()) else { return };
    let error = match env::current_exe() {
        Ok(program) => Command::new(program).arg0(name).args(arguments).envs(unset).exec(),
        Err(error) => error,
    };
    tracing::warn!(%error, "the allocator keeps its usual options, and this node takes more memory than it needs");
}
