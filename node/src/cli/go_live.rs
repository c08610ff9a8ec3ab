//! `marquee go-live`.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use marquee_cluster::payments::payment_mode::PaymentMode;
use marquee_config::Settings;
use marquee_http::monitor::forget_backups;
use marquee_ledger::BookingNumber;
use marquee_replication::{Store, StoreOptions};
use marquee_server::backup::probe_archive;
use marquee_server::generated_files::NodeUser;
use marquee_server::go_live::{GoLiveError, RemovalPlan, StoppedNode};
use marquee_server::node::{
    check_providers, inline_secrets, is_replicated_elsewhere, load_membership, store_options,
};
use marquee_state::secret_files::SecretFiles;

use super::{CliError, build_runtime, format_error_chain, load_settings, output};

const TOUCHED_WARNING: &str = "These imported orders were scanned or changed in Marquee, and old barcodes that stopped \
    working stay invalid. Their scans, transfers, cancellations and refunds stay. Exchanges are deleted with their \
    new tickets: the price of such an order's invalid tickets becomes an open balance, less any refund that was \
    paid. Check that these buyers have their tickets or their money:";

#[derive(Debug, Args)]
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
    let mode = with_stopped_node(&settings, async |node| preview_and_confirm(node, &settings, args).await)?;
    // Closing the store has synced the mode, so the node cannot start on partly deleted data after a crash.
    if mode == PaymentMode::GoingLive {
        with_stopped_node(&settings, async |node| Ok(node.remove_sandbox_data().await?))?;
        output::line(
            "Deleted the sandbox data. Sellers who had payout accounts must connect them again, and every door \
             scanner must be online once before it is used.",
        );
    }
    if mode != PaymentMode::Sandbox {
        // A backup from test mode does not protect real sales.
        forget_backups(data_dir)?;
        output::line("The installation is live. Start the node, and make a new backup.");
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
        let store = Store::open(StoreOptions { has_parity, ..options })?;
        let node = StoppedNode::new(&store, membership.as_deref());
        let result = work(&node).await;
        node.close().await;
        store.close().await?;
        result
    })
}

/// Prints the preview, or stores the operator's decision. Returns the resulting mode.
async fn preview_and_confirm(
    node: &StoppedNode,
    settings: &Settings,
    args: &GoLiveArgs,
) -> Result<PaymentMode, CliError> {
    require_sandbox(node.mode()?)?;
    let plan = node.plan().await?;
    // Planning has applied the rest of the log.
    let mode = node.mode()?;
    require_sandbox(mode)?;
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
        if let Some(obstacle) = find_archive_obstacle(settings, args).await {
            output::notice(&format!("Going live is not possible yet: {obstacle}."));
        }
        return Ok(mode);
    } else if args.delete_orders != Some(orders) {
        return Err(CliError::new(format!(
            "nothing was deleted: the number of orders is {orders}; run the command without --delete-orders for a preview"
        )));
    }
    let payments = &settings.cluster.payments;
    if !settings.cluster.payments.is_off() && (payments.is_test_mode() || payments.has_test_publishable_key())
    {
        return Err(CliError::usage(format!(
            "nothing was changed: first put Stripe's live keys in [cluster.payments] of {}, or gateway = \"none\" to \
             sell without online card payments",
            args.config.display()
        )));
    }
    check_providers(settings)?;
    if mode != PaymentMode::GoingLive
        && let Some(obstacle) = find_archive_obstacle(settings, args).await
    {
        return Err(CliError::new(format!("nothing was changed: {obstacle}")));
    }
    let next = if args.keep_sales { PaymentMode::Live } else { PaymentMode::GoingLive };
    node.set_mode(next).await?;
    Ok(next)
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
    Some(format!("{reason} in {}, or add --without-archive", args.config.display()))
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
         {imports}{cards}Cash and bank transfers do not pass through the gateway. Check that none of the deleted orders is real.\n\
         Nothing was changed. To go live, repeat the command with --delete-orders {}\n",
        sales.orders()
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
