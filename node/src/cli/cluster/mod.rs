//! `marquee cluster …`: create, join, inspect and change a cluster.
//!
//! `init`, `join` and `recover` without `--lost` work on the data directory of a stopped node, and `drill chaos` starts its
//! own nodes. The other commands call the operator API of any running node.

mod assignments;
pub(super) mod bootstrap;
mod box_office_status;
mod changes;
mod chaos;
pub(super) mod client;
mod drain;
mod drill;
mod edge_credentials;
pub(super) mod help;
mod limits;
mod missing_orders;
mod online_recovery;
pub(super) mod paused_sales;
pub(super) mod printed_commands;
mod rebalance;
mod recovery;
pub(super) mod recovery_steps;
pub(super) mod reenrollment;
mod removal;
pub(super) mod rollback_report;
mod scale;
mod self_repair;
mod settings;
mod show;
pub(super) mod table;
pub(super) mod takeover;
mod venue_move;
mod watch;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, Subcommand};
use client::OperatorClient;
use marquee_cluster::membership::identity::ClusterMembership;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::{CliError, build_runtime, load_file_settings, load_settings, output};

const QUERY_EXAMPLES: &str = "Examples:\n  marquee cluster status --email ops@example.com\n  \
    MARQUEE_EMAIL=ops@example.com MARQUEE_PASSWORD=… marquee cluster nodes --node https://london-1.example.com --json";
const CHANGE_EXAMPLES: &str = "Examples:\n  marquee cluster drain london-1 --plan --email ops@example.com\n  \
    marquee cluster drain n2 --email ops@example.com";

/// Cluster administration commands.
#[derive(Debug, Subcommand)]
pub(super) enum ClusterCommand {
    /// Create a cluster with this node as its first member.
    ///
    /// Generates the cluster's certificate authority in the data directory. A node that ran standalone keeps
    /// its data.
    #[command(after_help = "Example:\n  marquee cluster init --config node.toml --name stage")]
    Init {
        /// The node's configuration file. It must have a `[network]` section.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// Name of the cluster.
        #[arg(long)]
        name: String,
        /// Print the result as JSON.
        #[arg(long)]
        json: bool,
    },
    /// Join a node that already has a configuration file to a cluster, through any of its members.
    ///
    /// For a new node, use `marquee join`, which also writes the configuration.
    ///
    /// After a restore, this re-enrolls a stopped confined box office with its data. It then exits with 3 if any
    /// sales are left out.
    #[command(
        after_help = "Examples:\n  marquee cluster join london-1.example.com:7400 --token mqt1… --config node.toml\n  \
    marquee cluster join london-1.example.com:7400 --token mqt1… --config box-office.toml --solo"
    )]
    Join {
        /// Host and cluster port of an existing member.
        #[arg(value_name = "ADDRESS")]
        address: String,
        /// Join token from `marquee cluster token`.
        #[arg(long, env = "MARQUEE_JOIN_TOKEN", hide_env_values = true)]
        token: String,
        /// The node's configuration file. It must have a `[network]` section.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// Join as a box office, which keeps selling offline and does not fail over automatically. Same as
        /// group = "solo" in the configuration.
        #[arg(long)]
        solo: bool,
        /// Print the result as JSON.
        #[arg(long)]
        json: bool,
    },
    /// Create a single-use, expiring token that lets one node join.
    #[command(after_help = "Example:\n  marquee cluster token --email ops@example.com")]
    Token {
        /// Lifetime of the token in seconds. Default: `cluster.trust.token_lifetime`.
        #[arg(long, value_name = "SECONDS")]
        lifetime: Option<u64>,
        /// Create a token for a confined box office: a node that keeps selling its own venues offline and
        /// receives none of the cluster's secret keys.
        #[arg(long)]
        box_office: bool,
        /// After a restore, confirm that the re-enrolling box office got these venues, or branches of them, after the
        /// backup. `marquee cluster join` prints the numbers.
        #[arg(long, value_name = "NUMBERS", value_delimiter = ',', requires = "box_office")]
        venues: Vec<u32>,
        /// Show what would be created, without creating it.
        #[arg(long)]
        plan: bool,
        #[command(flatten)]
        asking: ConnectionArgs,
    },
    /// Show, change, compare and adopt the settings that all nodes share.
    #[command(subcommand)]
    Settings(settings::SettingsCommand),
    /// Create, list and revoke the credentials of edge nodes.
    #[command(subcommand)]
    EdgeCredential(edge_credentials::EdgeCredentialCommand),
    /// Run a program whenever a region needs another number of edge nodes.
    ///
    /// The number is the region's wanted nodes minus its full nodes, and at most --max. The program also runs once at
    /// the start. It must be safe to repeat, because a failed run is retried. The command runs until it is stopped, and
    /// then leaves the edge nodes as they are.
    #[command(
        after_help = "Example:\n  marquee cluster scale eu-west --max 8 --config node.toml -- docker service scale edge={count}"
    )]
    Scale(scale::ScaleArgs),
    /// Show cluster health. Exits with 1 if the cluster is degraded.
    #[command(after_help = QUERY_EXAMPLES)]
    Status {
        #[command(flatten)]
        asking: ConnectionArgs,
    },
    /// List the nodes.
    #[command(after_help = QUERY_EXAMPLES)]
    Nodes {
        #[command(flatten)]
        asking: ConnectionArgs,
    },
    /// List the Raft groups with their leaders, replicas, log positions and feed lag.
    #[command(after_help = QUERY_EXAMPLES)]
    Groups {
        #[command(flatten)]
        asking: ConnectionArgs,
    },
    /// List the venues and their home nodes.
    #[command(after_help = QUERY_EXAMPLES)]
    Venues {
        /// List only the venues of this group.
        #[arg(long, value_name = "GROUP")]
        group: Option<String>,
        #[command(flatten)]
        asking: ConnectionArgs,
    },
    /// List the venues and account shards that each group owns, and any moves in progress.
    #[command(after_help = QUERY_EXAMPLES)]
    Placements {
        #[command(flatten)]
        asking: ConnectionArgs,
    },
    /// Move leadership away from a node so that it can be stopped.
    ///
    /// Waits until the other nodes lead its groups. Exits with 1 after a minute without progress.
    #[command(after_help = CHANGE_EXAMPLES)]
    Drain {
        /// Node id or name.
        of: String,
        #[command(flatten)]
        change: ChangeArgs,
    },
    /// Return a drained node to service.
    #[command(after_help = CHANGE_EXAMPLES)]
    Rejoin {
        /// Node id or name.
        of: String,
        #[command(flatten)]
        change: ChangeArgs,
    },
    /// Permanently remove a node that leaves or is lost.
    ///
    /// Drains a running node, moves or takes over a box office's venues, rebuilds the node's replicas elsewhere, and
    /// retires its group. The command shows these steps and asks for confirmation. If it is interrupted, run it
    /// again with the node's id.
    ///
    /// Without a terminal, it needs --yes. The exception is a stopped node without venues or allotments, which is then
    /// removed at once, while the other steps are only listed.
    #[command(
        after_help = "Examples:\n  marquee cluster remove n3 --plan\n  marquee cluster remove london-1 --yes\n  marquee cluster remove box-office-1 --accept-loss"
    )]
    Remove(removal::RemoveArgs),
    /// Set the nodes that hold a group's replicas. The first is the preferred leader.
    #[command(after_help = "Example:\n  marquee cluster replicas g2 london-1 paris-1 new-york-1 --plan")]
    Replicas {
        /// Group id.
        of: String,
        /// Node ids or names.
        #[arg(required = true, value_name = "NODE")]
        nodes: Vec<String>,
        #[command(flatten)]
        change: ChangeArgs,
    },
    /// Even out account shards and venues, and retire the groups of removed nodes. Exits with 1 if a step fails.
    ///
    /// Venues stay in their region. Venues of box offices and venues with an active waiting room never move.
    /// If the command is interrupted, run it again.
    #[command(after_help = "Examples:\n  marquee cluster rebalance --plan\n  marquee cluster rebalance")]
    Rebalance {
        #[command(flatten)]
        change: ChangeArgs,
    },
    /// List the decisions of self-repair with their reasons, or pause or resume it.
    ///
    /// Self-repair replaces the replicas of dead nodes, and spreads data over new nodes. A pause lasts until you
    /// resume; changes that have already started still complete.
    #[command(after_help = "Examples:\n  marquee cluster repair --json\n  marquee cluster repair pause")]
    Repair {
        /// The action to take.
        #[arg(value_enum, default_value = "list")]
        action: self_repair::RepairAction,
        #[command(flatten)]
        connection: ConnectionArgs,
    },
    /// Set where the replicas of a region's groups belong. Without arguments, list the rules.
    #[command(
        after_help = "Rules:\n  local    all replicas within the region, for latency and data residency\n  \
        spread   replicas in as many regions as possible, to survive the loss of one\n  \
        default  new replicas go to other regions first, and existing ones stay\n\n\
        Examples:\n  marquee cluster placement-rule eu-west local --plan\n  marquee cluster placement-rule"
    )]
    PlacementRule {
        /// Region name.
        #[arg(requires = "rule")]
        region: Option<String>,
        /// The region's new rule.
        #[arg(value_parser = ["local", "spread", "default"])]
        rule: Option<String>,
        #[command(flatten)]
        change: ChangeArgs,
    },
    /// Choose which replica is correct when a group's replicas have diverged and no majority agrees.
    ///
    /// The other replicas set their own state aside and copy it from the chosen node. Buyers whose orders
    /// exist only on another replica get their seats or a refund. Choose a node on healthy hardware; if all
    /// are healthy, choose the last leader.
    #[command(
        after_help = "Examples:\n  marquee cluster reconcile g2 --right london-1 --plan\n  marquee cluster reconcile g1 --right n2 --config node.toml"
    )]
    Reconcile {
        /// Group id.
        of: String,
        /// Id or name of the node with the correct state.
        #[arg(long, value_name = "NODE")]
        right: String,
        #[command(flatten)]
        change: ChangeArgs,
    },
    /// Give up a group whose replicas are all lost. This cannot be undone.
    ///
    /// Its venues leave the catalog, with their orders. Its accounts are lost, and their owners can sign up
    /// again. The command fails while the group has a leader, or a reachable node has its data.
    #[command(
        after_help = "Examples:\n  marquee cluster write-off g4 --plan\n  marquee cluster write-off g4 --accept-loss"
    )]
    WriteOff {
        /// Group id.
        of: String,
        /// Confirm that the group's venues, orders and accounts are given up.
        #[arg(long, required_unless_present = "plan")]
        accept_loss: bool,
        #[command(flatten)]
        change: ChangeArgs,
    },
    /// Change cluster-wide limits. The values in the configuration file apply only when a cluster is created.
    #[command(after_help = "Settings:\n  places_per_hold  maximum seats in one hold, from 1 to 1000\n  \
        holds_per_buyer  maximum concurrent holds per buyer, 0 for no limit\n\n\
        Examples:\n  marquee cluster set places_per_hold=20 --plan\n  marquee cluster set places_per_hold=20 holds_per_buyer=3")]
    Set {
        /// Settings to change, each as NAME=NUMBER.
        #[arg(required = true, value_name = "NAME=NUMBER", value_parser = limits::parse_setting)]
        settings: Vec<(String, u32)>,
        #[command(flatten)]
        change: ChangeArgs,
    },
    /// Reopen the online sales that a restore, recovery or promotion has paused. Exits with 1 if a group does not
    /// respond.
    ///
    /// The seats of lost sales can then be sold again. First follow the steps that
    /// `marquee payments reconcile --plan` prints.
    #[command(
        after_help = "Examples:\n  marquee cluster reopen-sales --email ops@example.com\n  marquee cluster reopen-sales \"Globe Theatre\""
    )]
    ReopenSales {
        /// Venue number, id or unique name. Default: all venues.
        venue: Option<String>,
        #[command(flatten)]
        asking: ConnectionArgs,
    },
    /// Move a venue to another node's group while it keeps selling.
    ///
    /// Sales pause during the final handover, for longer with more orders. The cluster resumes the move
    /// after a failure, or cancels it after a timeout; this command only starts it and shows its progress.
    ///
    /// To cancel a move, move the venue to its current group.
    #[command(
        after_help = "Examples:\n  marquee cluster move \"Globe Theatre\" --to london-1 --plan\n  marquee cluster move 7 8 --to n2"
    )]
    Move {
        /// Venue number, id or unique name. Several venues move in turn, and --json prints one document for each.
        #[arg(required = true, value_name = "VENUE")]
        venues: Vec<String>,
        /// Id or name of the node whose group receives the venue.
        #[arg(long, value_name = "NODE")]
        to: String,
        /// When canceling a move, take the venue over if an offline box office may already be selling it.
        #[arg(long)]
        accept_loss: bool,
        #[command(flatten)]
        change: ChangeArgs,
    },
    /// Assign a venue to a box office, so that it sells offline there while the box office is open.
    ///
    /// The venue moves to the box office when a till opens, three hours before a performance, or when a manager opens it.
    /// It returns when a manager closes it. A move, promotion, restore or removal suspends this until you assign the venue
    /// again.
    #[command(
        after_help = "Example:\n  marquee cluster assign \"Globe Theatre\" --to box-office-1 --staff-url https://door.example.com"
    )]
    Assign {
        /// Venue number, id or unique name. Omit it to set only the staff URL, as for a box office that runs a branch.
        #[arg(required_unless_present = "staff_url")]
        venue: Option<String>,
        /// Id or name of the box office.
        #[arg(long, value_name = "NODE")]
        to: String,
        /// The URL at which the venue's staff reach the box office. Required for its first venue.
        #[arg(long, value_name = "URL")]
        staff_url: Option<String>,
        #[command(flatten)]
        asking: ConnectionArgs,
    },
    /// End a venue's assignment. The venue stays where it is.
    #[command(after_help = "Example:\n  marquee cluster unassign \"Globe Theatre\"")]
    Unassign {
        /// Venue number, id or unique name.
        venue: String,
        #[command(flatten)]
        asking: ConnectionArgs,
    },
    /// List the venues that are assigned to box offices, and whether those are open and connected.
    #[command(after_help = "Example:\n  marquee cluster assignments")]
    Assignments(ConnectionArgs),
    /// Take over one or all venues of a box office that is lost or offline.
    ///
    /// Another node continues selling from its replica. Sales that had not reached that replica are merged
    /// when the box office returns, and are lost if it never does. If the box office is reachable,
    /// move the venue instead.
    ///
    /// Prints a reconciliation report and the next steps. Online sales stay paused until you run `marquee cluster reopen-sales`.
    #[command(
        after_help = "Examples:\n  marquee cluster promote box-office-1 --plan\n  marquee cluster promote \"Globe Theatre\" --to london-1 --accept-loss"
    )]
    Promote {
        /// Venue number, id or name; or the box office's node name or id (such as n3).
        #[arg(value_name = "VENUE|NODE")]
        of: String,
        /// The node whose replica to use. Default: the most up-to-date one.
        #[arg(long, value_name = "NODE")]
        to: Option<String>,
        /// Confirm that sales that never reached the replica may cause conflicts or be lost.
        #[arg(long)]
        accept_loss: bool,
        #[command(flatten)]
        change: ChangeArgs,
    },
    /// List and resolve the sales that a box office made after a takeover. Exits with 1 while any are
    /// unresolved.
    #[command(
        after_help = "Examples:\n  marquee cluster conflicts\n  marquee cluster conflicts \"Globe Theatre\"\n  marquee cluster conflicts 7 --keep ord_01… --refund ord_02…"
    )]
    Conflicts {
        /// Venue number, id or name. If omitted, lists all takeovers, their open conflicts and
        /// the changes that a restore discarded.
        venue: Option<String>,
        /// Keep the order valid by copying it to the group that took over the venue. Its seats must be
        /// available there.
        #[arg(long, value_name = "ORDER")]
        keep: Vec<String>,
        /// Cancel and refund the order.
        #[arg(long, value_name = "ORDER")]
        refund: Vec<String>,
        /// Dismiss the box office's changes to an order that existed before the takeover.
        #[arg(long, visible_alias = "dismiss", value_name = "ORDER")]
        leave: Vec<String>,
        /// Dismiss the changes that are listed but not merged, such as till receipts and catalog edits. No order may
        /// be in conflict.
        #[arg(long, visible_alias = "dismiss-rest", requires = "venue")]
        settle: bool,
        /// With --json and no venue, print the open conflicts and discarded changes too, instead of only the takeovers.
        #[arg(long, conflicts_with = "venue")]
        all: bool,
        #[command(flatten)]
        asking: ConnectionArgs,
    },
    /// Simulate an emergency on a copy, without changing the cluster. Exits with 1 if the drill fails.
    #[command(subcommand)]
    Drill(DrillCommand),
    /// Repair the groups that have no quorum because nodes are permanently lost.
    ///
    /// With --lost, run it on any full node while all survivors are running. Each group without a quorum
    /// continues from its most advanced replica, and the other groups keep selling.
    ///
    /// Without --lost, this stopped node becomes the only voter of its groups, and all other full nodes count
    /// as lost. Confined box offices stay in the cluster.
    ///
    /// Lost nodes are permanently locked out and stop if restarted; join new nodes to replace them.
    #[command(
        after_help = "Examples:\n  marquee cluster recover --config node.toml --lost n2 paris-1   # shows what would happen\n  marquee cluster recover --config node.toml --lost n2 paris-1 --accept-loss"
    )]
    Recover {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// Ids or names of the nodes that will never return.
        #[arg(long, value_name = "NODE", num_args = 1..)]
        lost: Vec<String>,
        /// Confirm that data held only by the lost nodes is given up. Without this flag, nothing is changed.
        #[arg(long)]
        accept_loss: bool,
        /// Print the result as JSON.
        #[arg(long)]
        json: bool,
    },
    /// List the sales on a stopped node that are missing from the cluster, because the cluster was recovered
    /// or restored without that node. Exits with 1 if there are any.
    ///
    /// For a confined box office, also specify --email or --access-token.
    #[command(
        after_help = "Example:\n  marquee cluster missing --config old.toml --node https://london-1.example.com"
    )]
    Missing {
        /// Read this directory instead of `storage.data_dir`, such as the old files of a re-enrolled box office.
        #[arg(long, value_name = "DIR")]
        data_dir: Option<PathBuf>,
        /// Check every order. By default, the check ends after 200 consecutive orders that the cluster has.
        #[arg(long)]
        all: bool,
        #[command(flatten)]
        asking: ConnectionArgs,
    },
    /// Show nodes and groups, refreshing every second until Ctrl-C.
    #[command(after_help = "Example:\n  marquee cluster watch --email ops@example.com")]
    Watch {
        #[command(flatten)]
        asking: ConnectionArgs,
    },
}

/// The emergency to simulate.
#[derive(Debug, Subcommand)]
pub(super) enum DrillCommand {
    /// Simulate the loss of a box office: `promote --accept-loss`, followed by conflict resolution.
    #[command(
        after_help = "Examples:\n  marquee cluster drill box-office-lost --email ops@example.com\n  marquee cluster drill box-office-lost \"Globe Theatre\""
    )]
    BoxOfficeLost {
        /// Venue number, id or name; or the box office's node name or id (such as n3). Default: all box
        /// offices.
        #[arg(value_name = "VENUE|NODE")]
        of: Option<String>,
        #[command(flatten)]
        asking: ConnectionArgs,
    },
    /// Measure availability under faults, on a throwaway cluster on this machine.
    ///
    /// Starts three nodes on free loopback ports, and injects faults while buyers read and purchase. Reports the
    /// unavailable seconds per fault, and audits every order. It never contacts an existing node.
    ///
    /// Exits with 1 if an order, payment or e-mail is lost, a seat or payment is doubled, a catalog or search read
    /// fails at a running node, or a planned restart fails a request of a client that follows `/readyz`.
    #[command(
        after_help = "Examples:\n  marquee cluster drill chaos --duration 1800 --json\n  marquee cluster drill chaos --faults kill --interval 10 --compare ./marquee-old"
    )]
    Chaos(chaos::ChaosArgs),
}

/// Connection and authentication options.
#[derive(Debug, Default, Args)]
pub(crate) struct ConnectionArgs {
    /// URL of any node in the cluster. Default: the node of --config, or else port 8080 on 127.0.0.1.
    #[arg(long, env = "MARQUEE_NODE", value_name = "URL")]
    node: Option<String>,
    /// E-mail address of an operator account.
    #[arg(long, env = "MARQUEE_EMAIL")]
    email: Option<String>,
    /// Password of that account. If omitted, you are prompted for it.
    #[arg(long, env = "MARQUEE_PASSWORD", hide_env_values = true)]
    password: Option<String>,
    /// Read the password from the first line of standard input. Overrides --password.
    #[arg(long)]
    password_stdin: bool,
    /// One-time code, if the account uses two-factor authentication. If omitted, you are prompted for it. A code works
    /// once, so repeat the option for `cluster token`, which needs one more.
    #[arg(long = "code", value_name = "CODE")]
    codes: Vec<String>,
    /// An operator's access token, used instead of signing in.
    #[arg(long, env = "MARQUEE_ACCESS_TOKEN", hide_env_values = true)]
    access_token: Option<String>,
    /// Connect to the local node that uses this configuration file, and authenticate with its keys. Works even
    /// while sign-in is unavailable. Overrides --email and --access-token.
    #[arg(long, value_name = "FILE")]
    pub(super) config: Option<PathBuf>,
    /// Print the result as JSON.
    #[arg(long)]
    pub(super) json: bool,
}

/// Options for commands that change the cluster.
#[derive(Debug, Args)]
pub(crate) struct ChangeArgs {
    /// Show what would happen, without changing anything.
    #[arg(long)]
    plan: bool,
    #[command(flatten)]
    asking: ConnectionArgs,
}

pub(super) fn run(command: ClusterCommand) -> Result<ExitCode, CliError> {
    match command {
        ClusterCommand::Init { config, name, json } => bootstrap::init(&config, &name, json),
        ClusterCommand::Join { address, token, config, solo, json } => {
            bootstrap::join(&config, (&address, &token), solo, json)
        }
        ClusterCommand::Token { lifetime, box_office, venues, plan, asking } => {
            with_client(&asking, async |client| {
                changes::create_token(client, lifetime, box_office, &venues, plan, asking.json).await
            })
        }
        ClusterCommand::Settings(command) => settings::run(command),
        ClusterCommand::EdgeCredential(command) => edge_credentials::run(command),
        ClusterCommand::Scale(arguments) => scale::run(&arguments),
        ClusterCommand::Status { asking } => print_status(&asking),
        ClusterCommand::Nodes { asking } => print_status_view(&asking, 0, show::render_nodes),
        ClusterCommand::Groups { asking } => print_status_view(&asking, 0, show::render_groups),
        ClusterCommand::Venues { group, asking } => {
            print_status_view(&asking, show::ALL_VENUES_LIMIT, |cluster| {
                show::render_venues(cluster, group.as_deref())
            })
        }
        ClusterCommand::Placements { asking } => {
            print_status_view(&asking, show::ALL_VENUES_LIMIT, show::render_placements)
        }
        ClusterCommand::Drain { of, change: ChangeArgs { plan, asking } } => {
            with_client(&asking, async |client| drain::drain(client, &of, plan, asking.json).await)
        }
        ClusterCommand::Rejoin { of, change } => {
            run_change(&change, "POST", &format!("nodes/{}/rejoin", encode_path_segment(&of)), None)
        }
        ClusterCommand::Remove(args) => removal::run(&args),
        ClusterCommand::Replicas { of, nodes, change } => {
            let body = json!({"nodes": nodes});
            run_change(&change, "PUT", &format!("groups/{}/replicas", encode_path_segment(&of)), Some(&body))
        }
        ClusterCommand::Rebalance { change: ChangeArgs { plan, asking } } => {
            with_client(&asking, async |client| rebalance::rebalance(client, plan, asking.json).await)
        }
        ClusterCommand::Repair { action, connection } => self_repair::run(action, &connection),
        ClusterCommand::PlacementRule { region: Some(region), rule, change } => {
            run_change(&change, "PUT", "placement-rules", Some(&json!({"region": region, "rule": rule})))
        }
        ClusterCommand::PlacementRule { region: None, change: ChangeArgs { asking, .. }, .. } => {
            with_client(&asking, async |client| rebalance::list_rules(client, asking.json).await)
        }
        ClusterCommand::Reconcile { of, right, change } => {
            let body = json!({"right": right});
            run_change(
                &change,
                "POST",
                &format!("groups/{}/reconciliation", encode_path_segment(&of)),
                Some(&body),
            )
        }
        ClusterCommand::WriteOff { of, accept_loss, change } => {
            let body = json!({"accept_loss": accept_loss});
            run_change(
                &change,
                "POST",
                &format!("groups/{}/write-off", encode_path_segment(&of)),
                Some(&body),
            )
        }
        ClusterCommand::Set { settings, change: ChangeArgs { plan, asking } } => {
            with_client(&asking, async |client| limits::set(client, &settings, plan, asking.json).await)
        }
        ClusterCommand::ReopenSales { venue, asking } => with_client(&asking, async |client| {
            paused_sales::reopen(client, venue.as_deref(), asking.json).await
        }),
        ClusterCommand::Move { venues, to, accept_loss, change: ChangeArgs { plan, asking } } => {
            with_client(&asking, async |client| {
                venue_move::move_venues(client, &venues, &to, accept_loss, plan, asking.json).await
            })
        }
        ClusterCommand::Assign { venue, to, staff_url, asking } => {
            assignments::assign(&asking, venue.as_deref(), &to, staff_url.as_deref())
        }
        ClusterCommand::Unassign { venue, asking } => assignments::unassign(&asking, &venue),
        ClusterCommand::Assignments(asking) => assignments::list(&asking),
        ClusterCommand::Promote { of, to, accept_loss, change: ChangeArgs { plan, asking } } => {
            with_client(&asking, async |client| {
                let asked = takeover::PromoteArgs { of: of.clone(), to: to.clone(), accept_loss, plan };
                takeover::promote(client, &asked, asking.json).await
            })
        }
        ClusterCommand::Conflicts { venue, keep, refund, leave, settle, all, asking } => {
            let verdicts = takeover::ConflictVerdicts { keep, refund, leave, settle };
            with_client(&asking, async |client| {
                takeover::resolve_conflicts(client, venue.as_deref(), &verdicts, all, asking.json).await
            })
        }
        ClusterCommand::Drill(DrillCommand::BoxOfficeLost { of, asking }) => {
            with_client(&asking, async |client| {
                drill::simulate_box_office_loss(client, of.as_deref(), asking.json).await
            })
        }
        ClusterCommand::Drill(DrillCommand::Chaos(arguments)) => chaos::run(&arguments),
        ClusterCommand::Recover { config, lost, accept_loss, json } if !lost.is_empty() => {
            online_recovery::recover(&config, &lost, accept_loss, json)
        }
        ClusterCommand::Recover { config, accept_loss, json, .. } => {
            recovery::recover(&config, accept_loss, json)
        }
        ClusterCommand::Missing { data_dir, all, mut asking } => {
            // The node of --config is stopped, so it cannot answer for the cluster.
            asking.node = asking.node.or_else(|| Some(client::DEFAULT_NODE_URL.to_owned()));
            let config = asking.config.clone().ok_or_else(|| {
                CliError::usage(
                    "--config is required: specify the configuration file of the node whose sales to check"
                        .to_owned(),
                )
            })?;
            // A confined box office's keys cannot authenticate an operator, so --email or --access-token must.
            if ClusterMembership::is_confined_directory(&load_settings(&config)?.storage.data_dir)? {
                asking.config = None;
            }
            with_client(&asking, async |client| {
                missing_orders::list_missing_orders(client, &config, data_dir.as_deref(), all, asking.json)
                    .await
            })
        }
        ClusterCommand::Watch { asking } => {
            with_client(&asking, async |client| watch::watch(client, asking.json).await)
        }
    }
}

/// Sends a request, and prints the response as JSON or with `print`.
pub(super) fn request_and_print<T: Serialize + DeserializeOwned>(
    asking: &ConnectionArgs,
    method: &str,
    path: &str,
    body: Option<&Value>,
    print: impl FnOnce(T),
) -> Result<ExitCode, CliError> {
    with_client(asking, async |client| {
        let response: T = client.request_json(method, path, body).await?;
        if asking.json {
            output::json(&response);
        } else {
            print(response);
        }
        Ok(ExitCode::SUCCESS)
    })
}

/// Runs `work` with an operator client, then signs out.
pub(super) fn with_client(
    asking: &ConnectionArgs,
    work: impl AsyncFnOnce(&mut OperatorClient) -> Result<ExitCode, CliError>,
) -> Result<ExitCode, CliError> {
    let mut client = OperatorClient::new(asking)?;
    build_runtime()?.block_on(async {
        let done = work(&mut client).await;
        client.sign_out().await;
        done
    })
}

fn print_status(asking: &ConnectionArgs) -> Result<ExitCode, CliError> {
    if let Some(config) = asking.config.as_deref().filter(|_config| asking.node.is_none()) {
        let data_dir = load_file_settings(config)?.storage.data_dir;
        if ClusterMembership::is_confined_directory(&data_dir).unwrap_or(false) {
            return box_office_status::print(&data_dir, asking.json);
        }
    }
    print_status_view(asking, 0, show::render_status)
}

fn print_status_view(
    asking: &ConnectionArgs,
    venues: usize,
    show: impl Fn(&show::ClusterStatus) -> show::CommandOutput,
) -> Result<ExitCode, CliError> {
    with_client(asking, async |client| {
        let cluster = client.fetch_status(venues).await?;
        let mut view = show(&cluster);
        view.words = client.options.complete(&view.words);
        Ok(view.print(asking.json))
    })
}

fn run_change(
    change: &ChangeArgs,
    method: &str,
    path: &str,
    body: Option<&Value>,
) -> Result<ExitCode, CliError> {
    let ChangeArgs { plan, asking } = change;
    with_client(asking, async |client| {
        changes::submit_change(client, (method, path), body, *plan, asking.json).await
    })
}

/// Percent-encodes a URL path segment.
fn encode_path_segment(text: &str) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>().replace('+', "%20")
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct TestCli {
        #[command(subcommand)]
        command: ClusterCommand,
    }

    fn parse_command(line: &str) -> Result<ClusterCommand, clap::Error> {
        TestCli::try_parse_from(std::iter::once("cluster").chain(line.split(' '))).map(|line| line.command)
    }

    #[test]
    fn promote_requires_a_target_and_accepts_a_successor() {
        let Ok(ClusterCommand::Promote { of, to, accept_loss, change }) =
            parse_command("promote n3 --accept-loss")
        else {
            panic!()
        };
        assert_eq!((of.as_str(), to, accept_loss, change.plan), ("n3", None, true, false));
        let Ok(ClusterCommand::Promote { to, accept_loss, change, .. }) =
            parse_command("promote 7 --to n2 --plan --json")
        else {
            panic!()
        };
        assert_eq!(
            (to.as_deref(), accept_loss, change.plan, change.asking.json),
            (Some("n2"), false, true, true)
        );
        assert!(parse_command("promote").is_err(), "the venue or node is required");
    }

    #[test]
    fn conflicts_accepts_verdicts_per_order() {
        let Ok(ClusterCommand::Conflicts { venue: None, keep, refund, leave, .. }) =
            parse_command("conflicts")
        else {
            panic!()
        };
        assert!(keep.is_empty() && refund.is_empty() && leave.is_empty());
        let line = "conflicts 7 --keep ord_1 --refund ord_2 --refund ord_3 --leave ord_4 --dismiss ord_5";
        let Ok(ClusterCommand::Conflicts { venue, keep, refund, leave, .. }) = parse_command(line) else {
            panic!()
        };
        assert_eq!((venue.as_deref(), keep.len(), refund.len(), leave.len()), (Some("7"), 1, 2, 2));
        for line in ["conflicts 7 --settle", "conflicts 7 --dismiss-rest"] {
            assert!(matches!(parse_command(line), Ok(ClusterCommand::Conflicts { settle: true, .. })));
        }
        assert!(parse_command("conflicts --settle").is_err(), "--settle requires a venue");
    }

    #[test]
    fn set_parses_name_and_number_pairs() {
        let Ok(ClusterCommand::Set { settings, change }) =
            parse_command("set places_per_hold=20 holds_per_buyer=0 --plan")
        else {
            panic!()
        };
        assert_eq!(settings, [("places_per_hold".to_owned(), 20), ("holds_per_buyer".to_owned(), 0)]);
        assert!(change.plan);
        for (line, words) in [
            ("set", "NAME=NUMBER"),
            ("set places_per_hold", "NAME=NUMBER"),
            ("set places_per_hold=many", "a whole number"),
            ("set ticket_limit=3", "places_per_hold"),
        ] {
            let refused = parse_command(line).unwrap_err().to_string();
            assert!(refused.contains(words), "{refused}");
        }
    }

    #[test]
    fn join_accepts_the_solo_flag() {
        let line = "join london:7400 --token t --config node.toml";
        assert!(matches!(parse_command(line), Ok(ClusterCommand::Join { solo: false, .. })));
        assert!(matches!(
            parse_command(&format!("{line} --solo")),
            Ok(ClusterCommand::Join { solo: true, .. })
        ));
    }
}
