//! [Scripts](crate::cluster::script) that lose history. Buyers request documents in all of them.

use marquee_replication::GroupId;

use super::{RecoveryRun, Scenario, owner, run_steps};
use crate::cluster::admin::OperatorAction;
use crate::cluster::commerce::CommerceAudit;
use crate::cluster::world::World;

/// A sale and a venue move come between two backups. Another sale follows, and the second backup is restored.
pub(in crate::cluster) fn restore_after_move(world: &mut World) -> Option<()> {
    run_script(world, |run| {
        let order = run.buy_scripted_order()?;
        run.take_backup()?;
        run.buy_scripted_order()?;
        let show = run.shows[1].clone();
        let to = GroupId(2);
        run.world.spawn_operator_action(OperatorAction::Move { venue: show.performance.partition(), to });
        run.world.wait_until("the venue has moved", |world| {
            world.why_unsettled().is_none() && owner(world, &show).is_some_and(|replica| replica.id() == to)
        })?;
        run.take_backup()?;
        run.buy_scripted_order()?;
        run.restore(order, 1)?;
        run.run_final_audit()
    })
}

/// A restore loses an upgrade, a downgrade, and a purchase with its exchange. The operator rebooks all of them.
pub(in crate::cluster) fn rebook_exchanges(world: &mut World) -> Option<()> {
    run_script(world, |run| {
        run.rebooks_per_mille = 1_000;
        let order = run.buy_scripted_order()?;
        run.prepare_exchanges()?;
        run.take_backup()?;
        run.restore(order, 1)?;
        run.run_final_audit()
    })
}

/// The leader is disconnected and logs a return that never commits. Its successor uses the next journal entry and
/// credit note for another return. Then only the old leader survives.
pub(in crate::cluster) fn recover_deposed_leader(world: &mut World) -> Option<()> {
    run_script(world, |run| {
        let order = run.buy_scripted_order()?;
        let leader = run.world.leaders().get(&owner(run.world, &run.shows[0])?.id())?.node;
        if run.recover(order, leader)? == 0 {
            run.world.auditor.record_violation("the deposed leader had no uncommitted entry".to_owned());
        }
        run.run_final_audit()
    })
}

fn run_script(world: &mut World, steps: fn(&mut RecoveryRun<'_>) -> Option<()>) -> Option<()> {
    world.commerce = Some(CommerceAudit::new(world.auditor.clone()));
    let bug = world.options.recovery.and_then(|scenario| scenario.bug);
    run_steps(world, Scenario { has_box_office: false, bug }, steps)
}
