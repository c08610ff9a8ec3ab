//! `/cluster/setup`: the checklist that leads a new operator to real sales.

use askama::Template;
use axum::response::Response;
use marquee_cluster::payments::payment_mode::PaymentMode;
use marquee_cluster::settings::SettingsFile;
use marquee_config::GatewayKind;
use marquee_http::monitor::last_backup_time;
use marquee_http::{App, routes};
use marquee_services::operations::has_orders;
use marquee_services::organizations::branding::Branding;
use marquee_services::problem::Problem;
use marquee_state::accounts::{Role, Roles};
use marquee_state::sandbox::PAYMENT_MODE_RECORD;

use super::recovery_file::RecoveryStep;
use crate::site::legal::{missing_settings, settings_command};
use crate::site::page_context::{NavItem, PageContext, PageLayout};

#[derive(Template)]
#[template(path = "operations/operator_setup.html")]
struct SetupPage {
    frame: PageLayout,
    steps: Vec<SetupStep>,
    recovery: RecoveryStep,
}

struct SetupStep {
    /// Message key of the heading. It also identifies the step in tests.
    title: &'static str,
    /// Message key of the instructions.
    text: &'static str,
    is_done: bool,
    /// The settings or the command for this step, which are not translated. May be empty.
    code: String,
    /// The message key and the command of a second instruction.
    note: Option<(&'static str, String)>,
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
    let steps = build_steps(&page_context.app, PaymentMode::from_record(&record))?;
    let recovery = RecoveryStep::load(&page_context).await?;
    page_context.render(&SetupPage { frame: page_context.layout(NavItem::Cluster), steps, recovery })
}

fn build_steps(app: &App, mode: PaymentMode) -> Result<Vec<SetupStep>, Problem> {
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
    let missing = missing_settings(&cluster.seller);
    let legal_note = SettingsFile::exists(&settings.storage.data_dir).then(|| {
        (
            "launch-legal-apply",
            format!("{} --config {}", settings_command(&missing), context.config_argument()),
        )
    });
    let has_chosen_gateway = cluster.payments.gateway == GatewayKind::Stripe || !context.has_gateway();
    let has_backup =
        cluster.archive.location.is_some() || last_backup_time(&settings.storage.data_dir).is_some();
    let step = |title, text, is_done, code: &str| SetupStep {
        title,
        text,
        is_done,
        code: code.to_owned(),
        note: None,
        link: None,
    };
    let mut steps = vec![
        SetupStep {
            link: Some((routes::OPERATOR_SITE.path, "site-brand")),
            ..step(
                "launch-brand",
                "launch-brand-text",
                Branding::for_site(&app.selling).custom_name().is_some(),
                "",
            )
        },
        SetupStep {
            note: legal_note,
            ..step("launch-legal", "launch-legal-text", missing.is_empty(), &missing.join(", "))
        },
        step("launch-mail", "launch-mail-text", cluster.mail.is_enabled(), "[cluster.mail]"),
        step("launch-gateway", "launch-gateway-text", has_chosen_gateway, "[cluster.payments]"),
        SetupStep {
            link: Some((routes::OPERATOR_ORGANIZATIONS.path, "operator-organizations")),
            ..step("launch-seller", "launch-seller-text", has_seller, "")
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
    steps.push(step("launch-backup", "launch-backup-text", has_backup, &command));
    steps.push(if mode == PaymentMode::Sandbox {
        let command = format!("marquee go-live --config {}", context.config_argument());
        step("launch-live", "launch-live-text", is_live, &command)
    } else {
        step("launch-live", "launch-live-permanent-text", is_live, "")
    });
    Ok(steps)
}
