//! `/cluster/setup`: the checklist that leads a new operator to real sales.

use askama::Template;
use axum::response::Response;
use marquee_cluster::payments::payment_mode::PaymentMode;
use marquee_cluster::recovery::paused_sales::restore_point_ms;
use marquee_config::GatewayKind;
use marquee_http::monitor::last_backup_time;
use marquee_http::{App, routes};
use marquee_services::operations::setup::email::server_failure;
use marquee_services::operations::{has_orders, operators_without_second_factor};
use marquee_services::organizations::branding::{Branding, single_seller};
use marquee_services::problem::Problem;
use marquee_state::accounts::{Role, Roles};
use marquee_state::sandbox::PAYMENT_MODE_RECORD;

use super::recovery_file::RecoveryStep;
use super::setup_forms::unfinished_labels;
use crate::back_office::localizer::Localizer;
use crate::site::page_context::{NavItem, PageContext, PageLayout, ok_within_timeout};

#[derive(Template)]
#[template(path = "operations/operator_setup.html")]
struct SetupPage {
    frame: PageLayout,
    steps: Vec<SetupStep>,
    recovery: RecoveryStep,
    /// Whether online sales are paused after a restore.
    has_paused_sales: bool,
}

struct SetupStep {
    /// Message key of the heading. It also identifies the step in tests.
    title: &'static str,
    /// Message key of the instructions.
    text: &'static str,
    is_done: bool,
    /// The missing items, the error or the command for this step. May be empty.
    code: String,
    /// The URL and label key of the page for this step.
    link: Option<(&'static str, &'static str)>,
}

/// Returns the checklist's path for an operator of an installation without venues.
pub(crate) fn landing_page(app: &App, roles: Roles) -> Option<&'static str> {
    let is_new =
        roles.contains(Role::Operator) && app.replica.catalog_cache().read().venues_all().next().is_none();
    is_new.then_some(routes::OPERATOR_SETUP.path)
}

pub(crate) async fn show_checklist(page_context: PageContext) -> Result<Response, Problem> {
    page_context.context().require(Role::Operator)?;
    let record = page_context.app.replica.context().named_record(PAYMENT_MODE_RECORD).await?;
    let unprotected =
        ok_within_timeout(operators_without_second_factor(page_context.app.replica.context())).await;
    let mail_failure = server_failure(&page_context.context()).await?;
    let mode = PaymentMode::from_record(&record);
    let steps = build_steps(&page_context, mode, unprotected.as_deref(), mail_failure.as_deref())?;
    let recovery = RecoveryStep::load(&page_context).await?;
    let restore_point = ok_within_timeout(Box::pin(restore_point_ms(&page_context.app.replica))).await;
    let has_paused_sales = restore_point.flatten().is_some();
    let frame = page_context.layout(NavItem::Cluster);
    page_context.render(&SetupPage { frame, steps, recovery, has_paused_sales })
}

/// `unprotected` lists the operators without a second factor, if that is known.
fn build_steps(
    page_context: &PageContext,
    mode: PaymentMode,
    unprotected: Option<&[String]>,
    mail_failure: Option<&str>,
) -> Result<Vec<SetupStep>, Problem> {
    let app = &page_context.app;
    let settings = app.settings();
    let context = app.replica.context();
    let cluster = &settings.cluster;
    let is_live = !context.has_test_payments();
    let (has_seller, has_performance) = {
        let catalog = app.replica.catalog_cache().read();
        let has_approved = catalog.organizations().all().any(|record| record.status.is_approved());
        (
            has_approved || catalog.venues_all().next().is_some(),
            catalog.performances_created_since(0).next().is_some(),
        )
    };
    let missing = unfinished_labels(&Localizer::new(page_context), &cluster.seller);
    let has_second_factors = unprotected.is_some_and(<[String]>::is_empty);
    let has_chosen_gateway = cluster.payments.gateway == GatewayKind::Stripe || !context.has_gateway();
    let has_backup =
        cluster.archive.location.is_some() || last_backup_time(&settings.storage.data_dir).is_some();
    let step = |title, text, is_done, code: &str| SetupStep {
        title,
        text,
        is_done,
        code: code.to_owned(),
        link: None,
    };
    let form_step = |title, text, is_done, code: &str, path: &'static str| SetupStep {
        link: Some((path, "launch-open")),
        ..step(title, text, is_done, code)
    };
    let mut steps = vec![
        form_step(
            "launch-second-factor",
            "launch-second-factor-text",
            has_second_factors,
            &unprotected.unwrap_or_default().join(", "),
            routes::PAGE_TWO_FACTOR.path,
        ),
        SetupStep {
            link: Some((routes::OPERATOR_SITE.path, "site-brand")),
            ..step(
                "launch-brand",
                "launch-brand-text",
                Branding::for_site(&app.selling).custom_name().is_some(),
                "",
            )
        },
        form_step(
            "launch-legal",
            "launch-legal-text",
            missing.is_empty(),
            &missing.join(", "),
            routes::SETUP_COMPANY.path,
        ),
        form_step(
            "launch-mail",
            if mail_failure.is_some() { "launch-mail-failed-text" } else { "launch-mail-text" },
            cluster.mail.is_enabled() && mail_failure.is_none(),
            mail_failure.unwrap_or_default(),
            routes::SETUP_EMAIL.path,
        ),
        form_step(
            "launch-gateway",
            "launch-gateway-text",
            has_chosen_gateway,
            "",
            routes::SETUP_PAYMENTS.path,
        ),
        SetupStep {
            link: Some((routes::SETUP_SELLER.path, "launch-own-events")),
            ..step(
                "launch-seller",
                "launch-seller-text",
                has_seller || single_seller(&app.replica).is_some(),
                "",
            )
        },
        SetupStep {
            link: Some(("/organizer/setup", "dashboard-setup-open")),
            ..step("launch-event", "launch-event-text", has_performance, "")
        },
    ];
    if !is_live {
        steps.push(SetupStep {
            link: has_performance.then_some(("/", "events")),
            ..step("launch-purchase", "launch-purchase-text", has_orders(&app.replica)?, "")
        });
    }
    let command =
        format!("marquee backup --key KEY_FILE --to NEW_DIRECTORY --config {}", context.config_argument());
    steps.push(form_step(
        "launch-backup",
        "launch-backup-text",
        has_backup,
        &command,
        routes::SETUP_ARCHIVE.path,
    ));
    steps.push(if !has_second_factors {
        step("launch-live", "launch-live-blocked-text", is_live, "")
    } else if mode == PaymentMode::Sandbox {
        let command = format!("marquee go-live --config {}", context.config_argument());
        step("launch-live", "launch-live-text", is_live, &command)
    } else {
        step("launch-live", "launch-live-permanent-text", is_live, "")
    });
    Ok(steps)
}
