//! The `simulate` program. Each simulation or benchmark is a subcommand.

mod boxoffice;
mod capacity;
mod consensus;
mod failover;
mod onsale;
mod scale;
mod search;

use std::ffi::OsString;
use std::io::Write as _;
use std::os::unix::process::CommandExt as _;
use std::process::{Command, ExitCode};

use anyhow::Context as _;
use clap::Parser;
use marquee_simulations::consensus::member;
use marquee_simulations::node;

/// This program also runs nodes, so it uses the same allocator as the `marquee` binary.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Exit status of a run that could not finish. Status 1 means that it found a wrong result.
const UNFINISHED: u8 = 2;

/// Simulate clusters, and run benchmarks that audit their results.
#[derive(Debug, Parser)]
#[command(name = "simulate")]
enum Simulation {
    /// Simulate whole clusters on virtual time, with faults. Runs `simulate-cluster`, which must be in the same
    /// directory.
    #[command(disable_help_flag = true)]
    Cluster {
        /// Options for `simulate-cluster`. `--help` lists them.
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        options: Vec<OsString>,
    },
    Onsale(onsale::Options),
    Failover(failover::Options),
    Boxoffice(boxoffice::Options),
    Capacity(capacity::Options),
    Consensus(consensus::Options),
    Search(search::Options),
    Scale(scale::Options),
}

fn main() -> ExitCode {
    let arguments: Vec<_> = std::env::args_os().skip(1).collect();
    match arguments.as_slice() {
        [first, rest @ ..] if first == node::SUBCOMMAND => {
            marquee_node::cli::run(std::iter::once("marquee".into()).chain(rest.iter().cloned()))
        }
        [first, config] if first == member::SUBCOMMAND => exit_code(member::run(&config.to_string_lossy())),
        _simulation => match Simulation::parse() {
            Simulation::Cluster { options } => audit_exit_code(exec_cluster_simulator(&options)),
            Simulation::Onsale(options) => audit_exit_code(onsale::run(options)),
            Simulation::Failover(options) => audit_exit_code(failover::run(&options)),
            Simulation::Boxoffice(options) => audit_exit_code(boxoffice::run(options)),
            Simulation::Capacity(options) => exit_code(capacity::run(&options)),
            Simulation::Consensus(options) => exit_code(consensus::run(&options)),
            Simulation::Search(options) => exit_code(search::run(&options)),
            Simulation::Scale(options) => exit_code(scale::run(&options)),
        },
    }
}

/// Replaces this process with the cluster simulator, and returns only if that fails. The simulator is a separate
/// executable because it links `mad-turmoil`, which stops the real clock for the whole process.
fn exec_cluster_simulator(options: &[OsString]) -> anyhow::Result<bool> {
    let program = std::env::current_exe()?.with_file_name("simulate-cluster");
    Err(Command::new(&program).args(options).exec()).with_context(|| {
        format!("failed to run {}; build the package marquee-simulations", program.display())
    })
}

/// For a run that returns whether its audit passed.
fn audit_exit_code(result: anyhow::Result<bool>) -> ExitCode {
    match result {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            print_to_stderr(&format!("simulate: {error:#}"));
            ExitCode::from(UNFINISHED)
        }
    }
}

/// For a run that reports a failed audit as an error.
fn exit_code(result: anyhow::Result<()>) -> ExitCode {
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            print_to_stderr(&format!("simulate: {error:#}"));
            ExitCode::FAILURE
        }
    }
}

fn print_to_stderr(line: &str) {
    // If standard error is closed, there is nowhere to report that.
    let _written = writeln!(std::io::stderr().lock(), "{line}");
}
