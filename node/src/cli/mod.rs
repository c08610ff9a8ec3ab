//! The `marquee` command line.
//!
//! `main` passes its arguments to [`run`], and each command has its own module. Results go to standard
//! output, as text or, with `--json`, as JSON. Logs and progress go to standard error.
//!
//! Exit status:
//!
//! - 0: success.
//! - 1: the command failed, or the cluster is degraded (`cluster status`).
//! - 2: invalid arguments or configuration.
//! - 3: a check found problems (`doctor`, `ledger verify`, `languages check`, `mail check`, `backup`).
//! - 4: a backup lacks a group, or has a copy that may be outdated.

mod account;
mod allocator;
mod backup;
mod clock;
mod cluster;
mod deadline;
mod default_config;
mod demo;
mod discarded;
mod doctor;
mod edge;
mod export;
mod gateway;
mod go_live;
mod import;
mod keys;
mod languages;
mod ledger;
mod logging;
mod lost_payments;
mod mail;
mod man;
mod onsale;
mod output;
mod payment_rehearsal;
mod payments;
mod prompt;
mod restore;
mod search;
mod seller_export;
mod serve;
mod setup;
mod signals;
mod storage;

use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{ArgMatches, Args, CommandFactory, FromArgMatches, Parser, Subcommand};
use clap_complete::Shell;
use marquee_cluster::settings::{SettingsError, SettingsFile};
use marquee_config::{ListenAddress, NotAListenAddress, Settings, SettingsSource};
use marquee_formats::file_format::ImportFormat;
use marquee_formats::import::Encoding;
use marquee_outbound::trust;
use marquee_server::generated_files::Handover;
use marquee_state::secret_files::SecretFiles;

use self::cluster::printed_commands::ConnectionOptions;
pub use self::doctor::run_setup_check;

/// A ticketing platform in one binary.
///
/// Storage, search and web pages are built in, so there is nothing else to install. Try it with
/// `marquee demo`.
#[derive(Debug, Parser)]
#[command(name = "marquee", version, max_term_width = 100, arg_required_else_help = true)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
    /// Also trust the CA certificates in this PEM file.
    #[arg(long, global = true, env = "MARQUEE_CA_FILE", value_name = "FILE", display_order = 900)]
    ca_file: Option<PathBuf>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run three nodes and a box office, with a demo catalog and a test payment gateway.
    ///
    /// The nodes run as separate processes in us-east, eu-west and ap-south. If you kill one, the others keep
    /// selling its venues. The cinema's box office is a fourth process on a free port, which the page /demo can
    /// disconnect. Only a first start without `--empty` adds it. `--single` runs one node in this process instead.
    ///
    /// All data is stored in the data directory, so a restarted demo resumes where it stopped. URLs and
    /// logins are printed once it is ready. The nodes of a cluster encrypt their data, with keys in the same directory.
    #[command(
        after_help = "Examples:\n  marquee demo\n  marquee demo --listen 127.0.0.1:9000 --data /tmp/demo --json"
    )]
    Demo(DemoArguments),
    /// Set up the first node: its configuration file, encrypted data directory, keys and first operator.
    ///
    /// On a terminal, it asks for the public URL, the certificate, the city and the operator, unless options give
    /// them. Without a terminal, it needs --public-url, --operator and the password.
    ///
    /// The node becomes the first member of a new cluster, which others can join. The command never overwrites
    /// a configuration or a node's data, and removes its files if it fails.
    #[command(
        after_help = "Examples:\n  marquee init\n  marquee init --name london-1 --city London --public-url https://tickets.example.com --acme --operator ops@example.com"
    )]
    Init(Box<setup::InitArgs>),
    /// Set up a further node and join it to a cluster.
    ///
    /// Creates the configuration file and the encrypted data directory. The cluster settings, their secrets
    /// and the legal pages come from the member. For a node that already has a configuration file, use
    /// `marquee cluster join`.
    ///
    /// On a terminal, it asks for the public URL, the certificate and the city, unless options give them. Without a
    /// terminal, it needs --public-url.
    #[command(
        after_help = "Example:\n  marquee join london-1.example.com:7400 --token mqt1… --name paris-1 --city Paris --region eu-west --public-url https://tickets.example.com"
    )]
    Join(Box<setup::JoinArgs>),
    /// Delete the sandbox sales of a stopped node, so that it can use live payment keys.
    ///
    /// Without --delete-orders or --keep-sales, prints a preview. On a terminal, it then asks for confirmation. If the
    /// node still has test keys, it also asks for the live ones, and makes a backup before it deletes anything.
    ///
    /// Venues, halls, events, price lists and accounts stay. The command rejects an installation that may have used a
    /// live key, and a cluster of several nodes. If it is interrupted, run it again.
    ///
    /// It requires a working archive for continuous backup, and tests that by writing and deleting one object.
    #[command(
        after_help = "Examples:\n  marquee go-live\n  marquee go-live --config node.toml --delete-orders 12"
    )]
    GoLive(go_live::GoLiveArgs),
    /// Run a node.
    #[command(after_help = "Example:\n  marquee serve --config config/node.toml")]
    Serve {
        /// The configuration file. See config/node.toml in the source tree for all settings.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// Validate the configuration, warn about files that are missing, and exit.
        #[arg(long)]
        check: bool,
        /// Stop when standard input closes, which means that the parent process has exited.
        #[arg(long, hide = true)]
        stop_with_input: bool,
        /// Run as a node of `marquee demo`, whose mail catcher has this URL. `/demo` then shows the demo's logins.
        #[arg(long, hide = true, value_name = "URL")]
        demo_mail: Option<String>,
    },
    /// Run an edge node: a stateless server that caches public responses and forwards all other requests.
    ///
    /// It needs no data directory. Create its credential with `marquee cluster edge-credential create`.
    #[command(
        after_help = "Example:\n  marquee edge --node london-1.example.com:7400,london-2.example.com:7400 --credential-file credential --config edge.toml"
    )]
    Edge(edge::EdgeArgs),
    /// Import venues, events and performances into a stopped node.
    ///
    /// Supported formats are a Marquee catalog document, a pretix seating plan (with `--venue`, and `--hall`
    /// for its name), schema.org events as JSON-LD or in a web page, a CSV or .xlsx table of performances, and an
    /// iCalendar file of one event's performances (with `--event` and `--hall`). Prices missing from the file
    /// come from `--currency` and `--prices`, or from the event's most recent prices.
    ///
    /// A CSV file has a header row and one row per performance. Its columns are event, hall, `starts_at` (or
    /// date and time), currency, prices (`stalls=45.00; stalls/child=20.00`, or a single price), and any
    /// other column that an export has. `--event` and `--hall` supply values that the file omits.
    ///
    /// Entries whose key already exists are left unchanged, so you can import a file again after adding to
    /// it.
    #[command(
        after_help = "Examples:\n  marquee import config/demo --data data/demo --owner organizer@marquee.example --dry-run\n  marquee import catalog.json --config node.toml --owner me@example.com\n  marquee import plan.json --data data/demo --owner me@example.com --venue fox --hall 'Main hall'\n  marquee import dates.ics --data data/demo --owner me@example.com --event hamlet --hall fox-hall --currency USD --prices 'stalls=45.00; stalls/child=20.00'"
    )]
    Import {
        /// The file to import, or a directory of catalog documents.
        file: PathBuf,
        /// File format: catalog, pretix, jsonld, csv, xlsx or ics. Default: detected from the name and content.
        #[arg(long, value_name = "FORMAT")]
        format: Option<ImportFormat>,
        /// Text encoding, such as windows-1252. Default: detected automatically.
        #[arg(long, value_name = "NAME")]
        encoding: Option<Encoding>,
        #[command(flatten)]
        given: import::ImportParamArgs,
        #[command(flatten)]
        folder: DataDirArgs,
        /// Organization id, or e-mail address of the organizer account, that will own the imported entries.
        #[arg(long, value_name = "EMAIL")]
        owner: String,
        /// Update existing entries that differ, instead of leaving them unchanged.
        #[arg(long)]
        update: bool,
        /// When a calendar series has changed, also move its performances that have sales.
        #[arg(long, requires = "update")]
        move_sold: bool,
        /// Create the events as drafts, to be published from the organizer's pages.
        #[arg(long)]
        draft: bool,
        /// Validate the input and show what would be imported, including each parsed date and price.
        #[arg(long)]
        dry_run: bool,
        /// Print the result as JSON.
        #[arg(long)]
        json: bool,
    },
    /// Export a stopped node's catalog in third-party formats, or all of a seller's data from a backup.
    #[command(subcommand)]
    Export(export::ExportCommand),
    /// Back up the whole cluster through a running or stopped node.
    ///
    /// The backup has every group, confirmed as current by its leader, with the keys and images. It is
    /// encrypted, and read back after writing. Without `--key`, a key is generated next to the backup
    /// directory; store it separately.
    ///
    /// Exits with 3 if the data is inconsistent, and with 4 if a group is missing or its copy may be outdated.
    #[command(
        args_conflicts_with_subcommands = true,
        subcommand_negates_reqs = true,
        after_help = "Example:\n  marquee backup --to /backups/monday --key /root/backup.key --config node.toml"
    )]
    Backup {
        #[command(subcommand)]
        command: Option<BackupCommand>,
        /// A new directory for the backup.
        #[arg(long, value_name = "FOLDER", required = true)]
        to: Option<PathBuf>,
        /// The encryption key file, generated if it does not exist. Default: FOLDER.key.
        #[arg(long, value_name = "FILE")]
        key: Option<PathBuf>,
        #[command(flatten)]
        folder: DataDirArgs,
        /// Print the result as JSON.
        #[arg(long)]
        json: bool,
    },
    /// Restore a node's data directory from a backup or from the archive.
    ///
    /// The restored node runs standalone or starts a new cluster; it never rejoins nodes that have newer
    /// data. To replace a node in a working cluster, remove it and join it again instead.
    ///
    /// The node sends no payment, refund, message, webhook or wallet update, and does not write to the archive, until you
    /// confirm that it replaces the old cluster. On a terminal, the command asks.
    #[command(
        args_conflicts_with_subcommands = true,
        subcommand_negates_reqs = true,
        after_help = "Examples:\n  marquee restore --recovery-file marquee-recovery.toml\n  marquee restore --from /backups/monday --key /root/backup.key --config node.toml\n  marquee restore --until 2027-01-04T09:30:00Z --replace-cluster --config node.toml"
    )]
    Restore {
        #[command(subcommand)]
        command: Option<RestoreCommand>,
        #[command(flatten)]
        arguments: restore::RestoreArgs,
    },
    /// Check a node and its machine, and explain how to fix each problem.
    ///
    /// Checks files, permissions, data directory, disk, fsync speed, ports, clock, file limit, certificates,
    /// peers, payment gateway, SMTP servers, the archive's directory, backups and a box office's DNS. Run it as the node's user; the node may be
    /// running or stopped. It changes nothing, sends no e-mail and takes at most ten seconds. Exits with 3 if a check
    /// fails.
    #[command(
        after_help = "Example:\n  runuser -u marquee -- marquee doctor --config /etc/marquee/node.toml"
    )]
    Doctor(doctor::DoctorArgs),
    /// Confirm the system time after a clock warning.
    #[command(subcommand)]
    Clock(ClockCommand),
    /// Verify the ledger of a stopped node.
    #[command(subcommand)]
    Ledger(LedgerCommand),
    /// Encrypt or compact the data of a stopped node.
    #[command(subcommand)]
    Storage(storage::StorageCommand),
    /// List, rotate and retire keys.
    #[command(subcommand)]
    Keys(keys::KeysCommand),
    /// Create and recover accounts on a stopped node.
    #[command(subcommand)]
    Account(AccountCommand),
    /// Create, join, inspect and change a cluster.
    #[command(subcommand)]
    Cluster(cluster::ClusterCommand),
    /// List pending payments, settle failed refunds, and reconcile the ledger with the gateway.
    #[command(subcommand)]
    Payments(payments::PaymentsCommand),
    /// Generate a DKIM key and check e-mail delivery.
    #[command(subcommand)]
    Mail(mail::MailCommand),
    /// Check an operator's language files, and print the built-in texts.
    #[command(subcommand)]
    Languages(languages::LanguagesCommand),
    /// Verify the draw of a waiting room.
    #[command(subcommand)]
    Onsale(onsale::OnsaleCommand),
    /// Inspect or rebuild the search index, and import place names.
    #[command(subcommand)]
    Search(search::SearchCommand),
    /// Run the sandbox payment gateway on its own.
    ///
    /// It accepts test cards, keeps all data in memory and moves no money.
    Gateway {
        /// Listen address.
        #[arg(long, default_value = "127.0.0.1:8081", value_name = "ADDRESS", value_parser = parse_listen_address)]
        listen: SocketAddr,
        /// URL of the node that receives the gateway's webhooks.
        #[arg(long, value_name = "URL")]
        node: Option<String>,
        /// The URL that browsers use, if it differs from the listen address.
        #[arg(long, value_name = "URL")]
        public_url: Option<String>,
    },
    /// Print a shell completion script.
    #[command(after_help = "Example:\n  marquee completions bash > /etc/bash_completion.d/marquee")]
    Completions {
        /// The shell to generate the script for.
        shell: Shell,
    },
    /// Write a man page for each command.
    #[command(after_help = "Example:\n  marquee man /usr/local/share/man/man1")]
    Man {
        /// The directory to write the pages to. It is created if necessary.
        directory: PathBuf,
    },
}

#[derive(Debug, Args)]
struct DemoArguments {
    /// The data directory, created if it does not exist.
    #[arg(long, default_value = "data/demo", value_name = "DIR")]
    data: PathBuf,
    /// Listen address of the first node. The gateway uses the next port, and the other nodes the ports after
    /// that. Port 0 picks free ports. Default: 127.0.0.1:8080, or a higher port if that is in use.
    #[arg(long, value_name = "ADDRESS", value_parser = parse_listen_address)]
    listen: Option<SocketAddr>,
    /// Print one line of JSON when ready, with the fields `nodes`, `box_offices`, `gateway` and `accounts`.
    #[arg(long)]
    json: bool,
    /// Start with an empty catalog and no sales history.
    #[arg(long)]
    empty: bool,
    /// Omit the venue with three weeks of past sales, to start faster.
    #[arg(long)]
    no_history: bool,
    /// Run one node instead of three.
    #[arg(long)]
    single: bool,
    /// Simulate the network latency between the nodes' regions.
    #[arg(long, conflicts_with = "single")]
    wan: bool,
    /// Add a performance whose sale opens in 30 seconds, with a waiting room and 300 simulated buyers. Without
    /// --single, an edge node runs while the queue is long.
    #[arg(long)]
    rush: bool,
    /// The DNS resolver that checks sellers' host names. With port 0, the demo sends no DNS queries for them.
    #[arg(long, default_value = "127.0.0.1:0", value_name = "ADDRESS")]
    dns_resolver: SocketAddr,
    /// Try a directory of language files, as with the setting `node.languages`.
    #[arg(long, requires = "single", value_name = "DIR")]
    languages: Option<PathBuf>,
    /// Run one step of the setup, as a child of the demo.
    #[arg(long, hide = true)]
    setup_step: Option<demo::SetupStep>,
    /// Ask the running demo for this number of edge nodes, as the program of its `marquee cluster scale`.
    #[arg(long, hide = true, value_name = "COUNT")]
    edge_nodes: Option<u32>,
}

#[derive(Debug, Subcommand)]
enum BackupCommand {
    /// Restore a backup or the archive into a temporary directory and check it.
    ///
    /// Audits every ledger, and checks that each venue and account shard is in exactly one group, as the
    /// directory says. Exits with 3 if a check fails, and with 4 if a group is missing or its copy may be
    /// outdated.
    #[command(after_help = "Example:\n  marquee backup verify --from /backups/monday --key /root/backup.key")]
    Verify {
        #[command(flatten)]
        source: backup::SourceArgs,
        /// A node's configuration file, for the archive's location, key and credentials.
        #[arg(long, value_name = "FILE")]
        config: Option<PathBuf>,
        /// A directory with room for the restored data. Default: the system's temporary directory.
        #[arg(long, value_name = "DIR")]
        temp_dir: Option<PathBuf>,
        /// Print the result as JSON.
        #[arg(long)]
        json: bool,
    },
}

#[derive(Debug, Subcommand)]
enum ClockCommand {
    /// Confirm that this machine's clock is currently correct.
    ///
    /// A standalone or offline node stops selling if its clock is far ahead of its last log entry, until you run this
    /// command. An offline node also ignores a change of its clock until then. The command also resets the time of the groups that this node leads, which fixes sales ending
    /// early after a clock ran fast.
    #[command(after_help = "Example:\n  date && marquee clock confirm --config node.toml")]
    Confirm {
        #[command(flatten)]
        folder: DataDirArgs,
        /// Print the result as JSON.
        #[arg(long)]
        json: bool,
    },
}

#[derive(Debug, Subcommand)]
enum LedgerCommand {
    /// Verify that every seat has one owner, all amounts balance and the hash chain is intact.
    ///
    /// Lists any violations and exits with 3 if there are some.
    Verify {
        #[command(flatten)]
        folder: DataDirArgs,
        /// Print the report as JSON.
        #[arg(long)]
        json: bool,
    },
}

#[derive(Debug, Subcommand)]
enum AccountCommand {
    /// Create an account with roles, such as the first operator.
    ///
    /// The password is read from the terminal, or from standard input with --password-stdin.
    #[command(
        after_help = "Example:\n  marquee account create --config node.toml --email ops@example.com --name Ops --role operator"
    )]
    Create {
        #[command(flatten)]
        folder: DataDirArgs,
        /// E-mail address to sign in with.
        #[arg(long)]
        email: String,
        /// The account holder's name.
        #[arg(long)]
        name: String,
        /// Role to grant: organizer, `box_office`, support or operator. Can be repeated.
        #[arg(long = "role", value_name = "ROLE")]
        roles: Vec<marquee_state::accounts::Role>,
        /// Read the password from the first line of standard input.
        #[arg(long)]
        password_stdin: bool,
        /// Print the account as JSON.
        #[arg(long)]
        json: bool,
    },
    /// Remove an account's second factor after its device and recovery codes were lost, and end its sessions.
    #[command(
        after_help = "Example:\n  marquee account reset-two-factor --config node.toml --email ops@example.com"
    )]
    ResetTwoFactor {
        #[command(flatten)]
        folder: DataDirArgs,
        /// E-mail address of the account.
        #[arg(long)]
        email: String,
    },
}

#[derive(Debug, Subcommand)]
enum RestoreCommand {
    /// Confirm that a restored node replaces the old cluster.
    ///
    /// The node, which may be running or stopped, then carries out the work that it has held back. Stop the old
    /// cluster's full nodes first, and never confirm a rehearsal.
    #[command(after_help = "Example:\n  marquee restore confirm --config node.toml")]
    Confirm {
        #[command(flatten)]
        folder: DataDirArgs,
    },
}

/// A node's data directory, given directly or through its configuration file.
#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
struct DataDirArgs {
    /// The node's configuration file.
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// The data directory, with default values for all other settings.
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
}

impl DataDirArgs {
    fn settings(&self) -> Result<Settings, CliError> {
        if let Some(file) = &self.config {
            return load_settings(file);
        }
        let settings = self.settings_for_new_dir()?;
        // Do not create a data directory for a mistyped path.
        if !settings.storage.data_dir.join("state.redb").is_file() {
            let folder = settings.storage.data_dir.display();
            return Err(CliError::usage(format!(
                "{folder} is not a node's data directory: it has no state.redb. A multi-node demo has \
                 one subdirectory per node; for a cluster member, use --config"
            )));
        }
        Ok(settings)
    }

    /// Like `settings`, but the data directory need not exist.
    fn settings_for_new_dir(&self) -> Result<Settings, CliError> {
        if let Some(file) = &self.config {
            return load_settings(file);
        }
        let mut settings = Settings::default();
        settings.storage.data_dir = self.data.clone().unwrap_or_default();
        Ok(settings)
    }
}

/// Parses a listen address as the configuration does, so `8080` and `localhost:8080` are accepted.
fn parse_listen_address(text: &str) -> Result<SocketAddr, NotAListenAddress> {
    text.parse().map(ListenAddress::socket_addr)
}

/// Loads the settings with which the node would start, including the replicated ones in its data directory.
fn load_settings(file: &std::path::Path) -> Result<Settings, CliError> {
    let configured = load_file_settings(file)?;
    let storage = &configured.storage;
    if !SettingsFile::exists(&storage.data_dir) {
        return Ok(configured);
    }
    let copy = SettingsFile::new(&storage.data_dir, &SecretFiles::from_settings(storage));
    match copy.apply_to(configured.clone(), SettingsSource::load(file).as_ref()) {
        Err(SettingsError::File(error)) => {
            output::notice(&format!("warning: ignoring the replicated settings: {error}"));
            Ok(configured)
        }
        result => result.map_err(|error| {
            CliError::usage(format!("{} conflicts with the replicated settings: {error}", file.display()))
        }),
    }
}

/// Loads a configuration file and trusts its extra CA. An unusable CA file is only a warning here, because many
/// commands use no TLS. A node refuses to start with it.
fn load_file_settings(file: &std::path::Path) -> Result<Settings, CliError> {
    let settings = Settings::load(file).map_err(|error| CliError::usage(format_error_chain(&error)))?;
    if let Some(Err(error)) = settings.node.extra_ca_file.as_deref().map(trust::add_ca_file) {
        output::notice(&format!("warning: node.extra_ca_file: {error}"));
    }
    Ok(settings)
}

/// A command's error message and exit status.
#[derive(Debug)]
pub(crate) struct CliError {
    words: String,
    status: u8,
}

impl CliError {
    /// Creates an error for invalid arguments or configuration (exit status 2).
    const fn usage(words: String) -> Self {
        Self { words, status: 2 }
    }

    /// Creates an error for a failed operation (exit status 1).
    fn from_error(error: &dyn std::error::Error) -> Self {
        Self { words: format_error_chain(error), status: 1 }
    }

    fn new(words: impl Into<String>) -> Self {
        Self { words: words.into(), status: 1 }
    }
}

impl<E: std::error::Error> From<E> for CliError {
    fn from(error: E) -> Self {
        Self::from_error(&error)
    }
}

/// Formats an error and its causes on one line.
fn format_error_chain(error: &dyn std::error::Error) -> String {
    let mut words = error.to_string();
    let causes = std::iter::successors(error.source(), |cause| cause.source());
    for cause in causes {
        let cause = cause.to_string();
        // Skip a cause that the message already includes.
        if !words.ends_with(&cause) {
            words.push_str(": ");
            words.push_str(&cause);
        }
    }
    words
}

/// Runs the command in `arguments`. The first argument is the executable's name.
#[must_use]
pub fn run(arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    let arguments = default_config::add(arguments.into_iter().collect());
    let command = Arguments::command().mut_subcommand("cluster", cluster::help::group_commands);
    let matches = command.try_get_matches_from(arguments);
    let parsed = matches.and_then(|matches| Ok((Arguments::from_arg_matches(&matches)?, matches)));
    let (arguments, matches) = match parsed {
        Ok(parsed) => parsed,
        Err(error) => {
            // This includes `--help` and `--version`; clap picks the right stream and exit code.
            _ = error.print();
            return ExitCode::from(u8::try_from(error.exit_code()).unwrap_or(2));
        }
    };
    if let Some(Err(error)) = arguments.ca_file.as_deref().map(trust::add_ca_file) {
        output::error(&format!("--ca-file: {error}"));
        return ExitCode::from(2);
    }
    match execute_for_node_user(arguments.command, &matches) {
        Ok(status) => status,
        Err(failed) => {
            output::error(&ConnectionOptions::of_command(&matches).complete(&failed.words));
            ExitCode::from(failed.status)
        }
    }
}

/// Executes a command. If root runs it on another user's node, that user gets the files that it leaves in the data
/// directory, even after a failure.
fn execute_for_node_user(command: Command, matches: &ArgMatches) -> Result<ExitCode, CliError> {
    let may_write_as_root = rustix::process::geteuid().is_root() && !matches!(command, Command::Doctor(_));
    let data_dir = may_write_as_root.then(|| find_data_dir(matches)).flatten();
    let handover = data_dir.as_deref().and_then(Handover::begin);
    let result = execute(command);
    if let Some(Err(error)) = handover.map(Handover::finish) {
        output::notice(&format!(
            "warning: cannot give the new files in the data directory to its owner: {error}; run `marquee doctor`"
        ));
    }
    result
}

/// Returns the data directory that a command's `--config` or `--data` names.
fn find_data_dir(matches: &ArgMatches) -> Option<PathBuf> {
    if let Some((_name, subcommand)) = matches.subcommand() {
        return find_data_dir(subcommand);
    }
    let path = |id: &str| matches.try_get_one::<PathBuf>(id).ok().flatten();
    // A pipe can be read only once.
    match path("config").filter(|file| file.is_file()) {
        Some(file) => Some(Settings::load(file).ok()?.storage.data_dir),
        None => path("data").cloned(),
    }
}

fn execute(command: Command) -> Result<ExitCode, CliError> {
    match command {
        Command::Demo(arguments) => demo::run(&arguments),
        Command::Init(arguments) => setup::init(&arguments),
        Command::Join(arguments) => setup::join(&arguments),
        Command::GoLive(arguments) => go_live::run(&arguments),
        Command::Serve { config, check, stop_with_input, demo_mail } => {
            if let Some(mail) = demo_mail {
                demo::enable_tour(&config, mail)?;
            }
            serve::run(&config, check, stop_with_input)
        }
        Command::Edge(arguments) => edge::run(arguments),
        Command::Import {
            file,
            format,
            encoding,
            given,
            folder,
            owner,
            update,
            move_sold,
            draft,
            dry_run,
            json,
        } => {
            let given = given.into_params()?;
            let wanted = import::ImportArgs {
                file,
                format,
                encoding,
                given,
                owner,
                update,
                move_sold,
                draft,
                dry_run,
                json,
            };
            let settings = folder.settings()?;
            import::run(settings, &wanted)
        }
        Command::Backup {
            command: Some(BackupCommand::Verify { source, config, temp_dir, json }), ..
        } => {
            let settings = config.as_deref().map(load_settings).transpose()?.unwrap_or_default();
            backup::verify(&settings, source, temp_dir, json)
        }
        Command::Backup { command: None, to, key, folder, json } => {
            let to =
                to.ok_or_else(|| CliError::usage("specify the backup directory with --to".to_owned()))?;
            backup::back_up(folder.settings()?, &to, key, json)
        }
        Command::Restore { command: Some(RestoreCommand::Confirm { folder }), .. } => {
            restore::confirm(&folder.settings()?)
        }
        Command::Restore { command: None, arguments } => restore::run(arguments),
        Command::Doctor(arguments) => doctor::run(&arguments),
        Command::Clock(ClockCommand::Confirm { folder, json }) => clock::confirm(folder.settings()?, json),
        Command::Export(command) => export::run(command),
        Command::Ledger(LedgerCommand::Verify { folder, json }) => ledger::verify(&folder.settings()?, json),
        Command::Account(AccountCommand::Create { folder, email, name, roles, password_stdin, json }) => {
            account::create(
                folder.settings()?,
                &account::CreateAccountArgs { email, name, roles },
                password_stdin,
                json,
            )
        }
        Command::Account(AccountCommand::ResetTwoFactor { folder, email }) => {
            account::reset_two_factor(folder.settings()?, &email)
        }
        Command::Storage(command) => storage::run(&command),
        Command::Keys(command) => keys::run(command),
        Command::Cluster(command) => cluster::run(command),
        Command::Payments(command) => payments::run(command),
        Command::Mail(command) => mail::run(command),
        Command::Languages(command) => languages::run(command),
        Command::Onsale(command) => onsale::run(command),
        Command::Search(command) => search::run(command),
        Command::Gateway { listen, node, public_url } => gateway::run(listen, node, public_url),
        Command::Man { directory } => man::run(&directory),
        Command::Completions { shell } => {
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut Arguments::command(), "marquee", &mut script);
            output::text(&String::from_utf8_lossy(&script));
            Ok(ExitCode::SUCCESS)
        }
    }
}

/// Builds the Tokio runtime for commands that serve or open a node.
fn build_runtime() -> Result<tokio::runtime::Runtime, CliError> {
    Ok(tokio::runtime::Builder::new_multi_thread().enable_all().build()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_arguments_are_consistent() {
        Arguments::command().debug_assert();
    }

    #[test]
    fn backup_needs_a_target_and_a_node_unless_it_verifies() {
        let is_valid = |line: &str| Arguments::try_parse_from(line.split(' ')).is_ok();
        assert!(is_valid("marquee backup --to a --data b") && is_valid("marquee backup verify --from a"));
        assert!(!is_valid("marquee backup --data b") && !is_valid("marquee backup --to a"));
    }

    #[test]
    fn error_message_includes_each_cause_once() {
        #[derive(Debug, thiserror::Error)]
        #[error("outer")]
        struct Outer(#[source] Inner);
        #[derive(Debug, thiserror::Error)]
        #[error("inner")]
        struct Inner;
        #[derive(Debug, thiserror::Error)]
        #[error(transparent)]
        struct Wrapped(Outer);
        assert_eq!(format_error_chain(&Wrapped(Outer(Inner))), "outer: inner");
    }
}
