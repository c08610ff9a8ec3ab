//! `marquee go-live`.

mod payments;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;
use marquee_cluster::payments::payment_mode::PaymentMode;
use marquee_cluster::settings::{OfflineChange, SettingsFile};
use marquee_config::{Payments, Settings};
use marquee_http::monitor::forget_backups;
use marquee_ledger::BookingNumber;
use marquee_replication::{Store, StoreError, StoreOptions};
use marquee_server::backup::probe_archive;
use marquee_server::generated_files::NodeUser;
use marquee_server::go_live::{GoLiveError, RemovalPlan, StoppedNode};
use marquee_server::node::{
    check_providers, inline_secrets, is_replicated_elsewhere, load_membership, store_options,
};
use marquee_state::secret_files::SecretFiles;

use self::payments::LivePayments;
use super::{CliError, backup, build_runtime, format_error_chain, load_settings, output, prompt};

const PACKAGE_DATA_DIR: &str = "/var/lib/marquee";
const PACKAGE_BACKUP_DIR: &str = "/var/backups/marquee";
const NODE_RUNNING: &str = "nothing was changed, because the node is running. Stop it, for example with \
    `systemctl stop marquee`, and run this command again";
const TOUCHED_WARNING: &str = "These imported orders were scanned or changed in Marquee, and old barcodes that stopped \
    working stay invalid. Their scans, transfers, cancellations and refunds stay. Exchanges are deleted with their \
    new tickets: the price of such an order's invalid tickets becomes an open balance, less any refund that was \
    paid. Check that these buyers have their tickets or their money:";

#[derive(Debug, Clone, Args)]
pub(super) struct GoLiveArgs {
    /// The node's configuration file.
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// Delete the sandbox data. COUNT must be the number of orders in the preview.
    #[arg(long, value_name = "COUNT")]
    delete_orders: Option<u64>,
    /// Delete nothing, because the till, bank transfer, imported and free orders are real.
    #[arg(long, conflicts_with = "delete_orders")]
    keep_sales: bool,
    /// Go live without continuous backup. Schedule `marquee backup` instead.
    #[arg(long)]
    without_archive: bool,
}

pub(super) fn run(args: &GoLiveArgs) -> Result<ExitCode, CliError> {
    let mut settings = load_settings(&args.config)?;
    if !settings.cluster.payments.is_off() {
        inline_secrets(&mut settings.cluster.payments.api_key)?;
    }
    let data_dir = &settings.storage.data_dir;
    if !data_dir.join("state.redb").exists() {
        return Err(CliError::usage(format!("{} has no node's data", data_dir.display())));
    }
    if prompt::is_interactive() { run_interactively(&settings, args) } else { go_live(&settings, args, None) }
}

/// Asks for the live payment settings, and for the confirmation unless an option gives it.
fn run_interactively(settings: &Settings, args: &GoLiveArgs) -> Result<ExitCode, CliError> {
    let is_confirmed = args.keep_sales || args.delete_orders.is_some();
    let previewed = with_stopped_node(settings, async |node| {
        let (mode, plan) = plan_removal(node).await?;
        if is_confirmed
            || mode == PaymentMode::GoingLive
            || plan.has_lost_history
            || find_archive_obstacle(settings, args).await.is_some()
        {
            return Ok(None);
        }
        output::text(&preview(&plan));
        Ok(Some(plan.data.sales.orders()))
    })?;
    if !is_confirmed && previewed.is_none() {
        // This prints the obstacle, and changes nothing.
        return go_live(settings, args, None);
    }
    let payments = &settings.cluster.payments;
    let mut live_payments = None;
    if has_test_keys(payments) {
        if !SettingsFile::exists(&settings.storage.data_dir) {
            return Err(live_keys_missing(&args.config));
        }
        let answers = LivePayments::ask(payments)?;
        let planned = answers.plan(settings, &args.config)?;
        build_runtime()?.block_on(async { check_providers(&planned.settings) })?;
        live_payments = Some(answers);
    }
    if let Some(orders) = previewed {
        // A node with live settings does not open sandbox data.
        let folder = payments.is_test_mode().then(|| backup_folder(&settings.storage.data_dir));
        let backup_note = match &folder {
            Some(folder) => format!("after a backup to {}", folder.display()),
            None => "without making a backup".to_owned(),
        };
        if !prompt::ask(&format!("Delete the sandbox data (orders: {orders}) {backup_note}, and go live?"))? {
            output::line("Nothing was changed.");
            return Ok(ExitCode::SUCCESS);
        }
        if let Some(folder) = folder
            && backup::back_up(settings.clone(), &folder, None, false)? != ExitCode::SUCCESS
        {
            return Err(CliError::new(format!(
                "nothing was deleted, because the backup has problems; to go live anyway, add --delete-orders {orders}"
            )));
        }
    }
    let args = GoLiveArgs { delete_orders: previewed.or(args.delete_orders), ..args.clone() };
    // The backup has opened the node, which may have updated its copy of the settings.
    let change = live_payments.map(|answers| answers.plan(settings, &args.config)).transpose()?;
    let live_settings = change.as_ref().map_or(settings, |change| &change.settings).clone();
    go_live(&live_settings, &args, change)
}

fn backup_folder(data_dir: &Path) -> PathBuf {
    let name = format!("before-go-live-{}", jiff::Timestamp::now().strftime("%Y%m%dT%H%M%SZ"));
    let backups = Path::new(PACKAGE_BACKUP_DIR);
    if data_dir == Path::new(PACKAGE_DATA_DIR) && backups.is_dir() {
        backups.join(name)
    } else {
        data_dir.with_file_name(name)
    }
}

/// `settings` already include `change`, which is stored only if all checks pass.
fn go_live(
    settings: &Settings,
    args: &GoLiveArgs,
    change: Option<OfflineChange>,
) -> Result<ExitCode, CliError> {
    let mode = with_stopped_node(settings, async move |node| {
        preview_and_confirm(node, settings, args, change).await
    })?;
    // Closing the store has synced the mode, so the node cannot start on partly deleted data after a crash.
    if mode == PaymentMode::GoingLive {
        with_stopped_node(settings, async |node| Ok(node.remove_sandbox_data().await?))?;
        output::line(
            "Deleted the sandbox data. Sellers who had payout accounts must connect them again, and every door \
             scanner must be online once before it is used.",
        );
    }
    if mode != PaymentMode::Sandbox {
        // A backup from test mode does not protect real sales.
        forget_backups(&settings.storage.data_dir)?;
        output::line(if settings.cluster.archive.location.is_some() {
            "The installation is live. Start the node, and check its setup page."
        } else {
            "The installation is live. Start the node, and make a new backup."
        });
    }
    Ok(ExitCode::SUCCESS)
}

fn with_stopped_node<T>(
    settings: &Settings,
    work: impl AsyncFnOnce(&StoppedNode) -> Result<T, CliError>,
) -> Result<T, CliError> {
    let options = store_options(settings)?;
    let membership = load_membership(settings, &SecretFiles::new(options.key.as_ref()))?;
    let has_parity = !is_replicated_elsewhere(settings, membership.as_deref());
    build_runtime()?.block_on(async {
        let store = match Store::open(StoreOptions { has_parity, ..options }) {
            Err(StoreError::InUse { .. }) => return Err(CliError::new(NODE_RUNNING)),
            opened => opened?,
        };
        let node = StoppedNode::new(&store, membership.as_deref());
        let result = work(&node).await;
        node.close().await;
        store.close().await?;
        result
    })
}

async fn plan_removal(node: &StoppedNode) -> Result<(PaymentMode, RemovalPlan), CliError> {
    require_sandbox(node.mode()?)?;
    let plan = node.plan().await?;
    // Planning has applied the rest of the log.
    let mode = node.mode()?;
    require_sandbox(mode)?;
    Ok((mode, plan))
}

/// Prints the preview, or stores the operator's decision. Returns the resulting mode.
async fn preview_and_confirm(
    node: &StoppedNode,
    settings: &Settings,
    args: &GoLiveArgs,
    change: Option<OfflineChange>,
) -> Result<PaymentMode, CliError> {
    let (mode, plan) = plan_removal(node).await?;
    let data = plan.data;
    let orders = plan.data.sales.orders();
    if mode == PaymentMode::GoingLive {
        args.delete_orders.ok_or(GoLiveError::Interrupted)?;
    } else if args.keep_sales {
        if !plan.has_lost_history && data.sales.gateway_orders + data.connected_accounts > 0 {
            return Err(CliError::new(
                "nothing was changed: the sales cannot be kept, because they include test payments or connected \
                 test accounts",
            ));
        }
    } else if plan.has_lost_history {
        return Err(CliError::new(
            "nothing was deleted: this data was restored or recovered, so it may have real sales from a later time. \
             Use --keep-sales to go live with all orders, or start over with `marquee init`",
        ));
    } else if args.delete_orders.is_none() {
        output::text(&preview(&plan));
        output::line(&format!(
            "Nothing was changed. To go live, repeat the command with --delete-orders {orders}"
        ));
        if let Some(obstacle) = find_archive_obstacle(settings, args).await {
            output::notice(&format!("Going live is not possible yet: {obstacle}."));
        }
        return Ok(mode);
    } else if args.delete_orders != Some(orders) {
        return Err(CliError::new(format!(
            "nothing was deleted: the number of orders is {orders}; run the command without --delete-orders for a preview"
        )));
    }
    if has_test_keys(&settings.cluster.payments) {
        return Err(live_keys_missing(&args.config));
    }
    check_providers(settings)?;
    if mode != PaymentMode::GoingLive
        && let Some(obstacle) = find_archive_obstacle(settings, args).await
    {
        return Err(CliError::new(format!("nothing was changed: {obstacle}")));
    }
    // The settings come first, because a live installation with test keys could neither start nor go live again.
    if let Some(change) = change {
        change.store(&node.settings_record()?)?;
    }
    let next = if args.keep_sales { PaymentMode::Live } else { PaymentMode::GoingLive };
    node.set_mode(next).await?;
    Ok(next)
}

fn has_test_keys(payments: &Payments) -> bool {
    !payments.is_off() && (payments.is_test_mode() || payments.has_test_publishable_key())
}

fn live_keys_missing(config: &Path) -> CliError {
    CliError::usage(format!(
        "nothing was changed: first put Stripe's live keys in [cluster.payments] of {}, or gateway = \"none\" to \
         sell without online card payments",
        config.display()
    ))
}

/// Returns the reason why continuous backup would not protect the first real sales.
async fn find_archive_obstacle(settings: &Settings, args: &GoLiveArgs) -> Option<String> {
    if args.without_archive {
        return None;
    }
    let archive = &settings.cluster.archive;
    let reason = if archive.location.is_none() {
        "there is no continuous backup, so one failed disk could lose every sale. Configure [cluster.archive]"
            .to_owned()
    } else {
        let user = NodeUser::of(&settings.storage.data_dir);
        let error =
            probe_archive(archive, settings.cluster.archive.session_token.as_ref(), user).await.err()?;
        format!("the archive does not work: {}. Correct [cluster.archive]", format_error_chain(&error))
    };
    Some(format!("{reason} on the setup page or in {}, or add --without-archive", args.config.display()))
}

fn require_sandbox(mode: PaymentMode) -> Result<(), CliError> {
    if matches!(mode, PaymentMode::Sandbox | PaymentMode::GoingLive) {
        return Ok(());
    }
    Err(CliError::new(if matches!(mode, PaymentMode::Live | PaymentMode::WithoutGateway) {
        "nothing was deleted: this installation is already live"
    } else {
        "nothing was deleted: this node has no record that the installation has only used test payments, so its \
         sales may be real. In a cluster, run the command on the first node. Otherwise, start over with `marquee init`"
    }))
}

fn preview(plan: &RemovalPlan) -> String {
    let sales = &plan.data.sales;
    let counts = [
        ("Orders through the test gateway", sales.gateway_orders),
        ("Orders of tills and resellers", sales.counter_orders),
        ("Orders by bank transfer", sales.transfer_orders),
        ("Orders of undone imports", sales.undone_orders),
        ("Free orders", sales.free_orders),
        ("Sales recorded at branches", sales.branch_sales),
        ("Gift cards, credit and passes", sales.cards),
        ("Till receipts", sales.receipts),
        ("Accounting transactions", sales.transactions),
        ("Invoices and other documents", sales.documents),
        ("Connected payout accounts", plan.data.connected_accounts),
    ];
    let lines = counts.map(|(name, count)| format!("  {name}: {count}\n")).concat();
    let imports = preview_imports(plan);
    let cards = match sales.kept_cards {
        0 => String::new(),
        kept => format!("Imported cards that stay, with their imported balances: {kept}\n\n"),
    };
    format!(
        "Going live permanently deletes:\n{lines}  \
         The tickets and scans of these orders\n  \
         All holds, allotments, reports, waiting lists, wallet passes and queued messages\n\n\
         It keeps venues, halls, events, performances, price lists, promo codes, killed seats, accounts and teams.\n\n\
         {imports}{cards}Cash and bank transfers do not pass through the gateway. Check that none of the deleted orders is real.\n"
    )
}

fn preview_imports(plan: &RemovalPlan) -> String {
    let kept = plan.data.sales.kept_orders;
    if kept == 0 {
        return String::new();
    }
    let mut lines = vec![format!("Imported orders that stay, with new accounting transactions: {kept}")];
    if !plan.touched_orders.is_empty() {
        lines.push(TOUCHED_WARNING.to_owned());
    }
    lines.extend(plan.touched_orders.iter().map(|order| {
        format!(
            "  {} (imported as {:?}), valid tickets: {} of {}",
            BookingNumber::from(order.id),
            order.intent.as_deref().unwrap_or_default(),
            order.valid_tickets().count(),
            order.tickets.len()
        )
    }));
    format!("{}\n\n", lines.join("\n"))
}
