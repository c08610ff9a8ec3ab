//! Reports that self-repair is paused or blocked. Only the directory's leader does, because it runs the controller.

use marquee_cluster::placement::self_repair::RepairReportQuery;
use marquee_cluster::queries::ReadQuery;
use marquee_cluster::replica::{Failure, Replica};
use marquee_http::App;
use marquee_services::NodeServices;
use marquee_services::operations::{Condition, ConditionKind};
use marquee_state::directory::DIRECTORY_GROUP;

pub(super) fn report_obstacles(app: &App, led: &[Replica]) -> Result<(), Failure> {
    let context = app.replica.context();
    let mut paused = Vec::new();
    let mut blocked = Vec::new();
    if context.settings().cluster.repair.enabled
        && let Some(directory) = led.iter().find(|replica| replica.id() == DIRECTORY_GROUP)
    {
        let report = RepairReportQuery.read(directory, &directory.snapshot()?)?;
        let condition = |kind| Condition::new(kind, app.now_ms());
        if report.is_paused() {
            paused.push(condition(ConditionKind::RepairPaused));
        }
        for code in report.blocking_codes(&context.views.current()) {
            blocked.push(condition(ConditionKind::RepairBlocked).with_subject(code));
        }
    }
    app.health().report(ConditionKind::RepairPaused, paused);
    app.health().report(ConditionKind::RepairBlocked, blocked);
    Ok(())
}
