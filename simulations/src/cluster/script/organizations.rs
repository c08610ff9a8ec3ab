//! A script for an organization's status, share terms and credentials, which each node enforces from its catalog copy.

use marquee_ledger::{AccountId, EventId, OrganizationId};
use marquee_replication::{GroupId, NodeId};
use marquee_state::accounts::EmailAddress;
use marquee_state::organizations::{
    Capability, Command, Edit, Membership, OrganizationStatus, Resource, TillConsent, VenueShare, share_terms,
};

use super::steps::{FIRST_NODE, FOLLOWER, LEADER};
use crate::cluster::admin::{START_MS, organizer_identity};
use crate::cluster::world::World;

const MEMBER: AccountId = AccountId::from_parts(START_MS, 0, 2);
const GUEST: OrganizationId = OrganizationId::from_owner(AccountId::from_parts(START_MS, 0, 3));
const EVENT: EventId = EventId::from_parts(START_MS, 0, 1);

/// A node is disconnected while rights are withdrawn, and then all nodes lose power. No node may keep a right.
pub(super) fn withdraw_rights_during_partition(world: &mut World) -> Option<()> {
    world.begin_script()?;
    world.wait_until("the first node leads the directory", |world| {
        world.leaders().get(&GroupId(1)).is_some_and(|leader| leader.node == FIRST_NODE)
    })?;
    let venue = world.replica(LEADER)?.catalog_cache().read().venues_all().next()?.id;
    let share = VenueShare { venue, guest: GUEST };
    let all_nodes_grant = |world: &World, is_granted: bool| {
        world.sites.keys().all(|node| rights(world, *node, share) == Some([is_granted; 5]))
    };
    add_member_with_key(world)?;
    submit(world, change_host(None, Edit::Share(share)))?;
    set_share_terms(world, share, true)?;
    world.wait_until("every node grants the rights", |world| all_nodes_grant(world, true))?;

    world.partition(&[FOLLOWER], &[FIRST_NODE, LEADER]);
    submit(world, change_host(None, Edit::Status(OrganizationStatus::Suspended)))?;
    submit_edit(world, host(), Edit::RevokeAccess(MEMBER, None))?;
    submit_edit(world, host(), Edit::Takedown(EVENT, true))?;
    set_share_terms(world, share, false)?;
    world
        .require(rights(world, FOLLOWER, share)? == [true; 5], "the disconnected node misses the changes")?;
    world.cut_power(100);
    world.network.heal();
    world.wait_until("every node denies the rights", |world| all_nodes_grant(world, false))?;
    world.end_script()?;
    world.require(all_nodes_grant(world, false), "the rights stay withdrawn")
}

/// Returns whether a node grants each of the rights that the script withdraws.
fn rights(world: &World, node: NodeId, share: VenueShare) -> Option<[bool; 5]> {
    let context = world.node(node)?.seen.context()?;
    let catalog = context.copy.read();
    let terms = share_terms(&catalog, share);
    Some([
        catalog.allows(Capability::Sell, Resource::Organization(host())),
        !catalog.organizations().get(host())?.api_keys.is_empty(),
        !catalog.organizations().supplement(host()).taken_down.contains(&EVENT),
        terms.allows_overlap,
        terms.consent.refunds,
    ])
}

fn host() -> OrganizationId {
    OrganizationId::from_owner(organizer_identity().account)
}

fn add_member_with_key(world: &mut World) -> Option<()> {
    let email = "member@example.org".parse::<EmailAddress>().ok()?;
    let hash = [1; 32];
    let invite = Edit::Invite { id: 1, hash, email: email.clone(), membership: Membership::OWNER };
    submit(world, change_host(None, invite))?;
    submit(world, Command::Accept { organization: host(), hash, account: MEMBER, email })?;
    let key = Edit::CreateApiKey {
        name: "CRM".to_owned(),
        hash,
        membership: Membership::OWNER,
        expires_ms: None,
        return_origins: Vec::new(),
    };
    submit(world, change_host(Some(MEMBER), key))
}

fn set_share_terms(world: &mut World, share: VenueShare, allows: bool) -> Option<()> {
    submit_edit(world, host(), Edit::AllowOverlap(share, allows))?;
    submit_edit(world, GUEST, Edit::TillConsent(share.venue, TillConsent::new(allows, allows)))
}

fn change_host(by: Option<AccountId>, edit: Edit) -> Command {
    Command::Change {
        organization: host(),
        implicit_name: Some("Seller".to_owned()),
        by,
        edit: Box::new(edit),
    }
}

fn submit(world: &mut World, command: Command) -> Option<()> {
    let replica = world.replica(FIRST_NODE)?;
    world.run_on_first_node(async move { replica.submit(None, command).await.ok()?.ok().map(drop) })
}

pub(super) fn submit_edit(world: &mut World, organization: OrganizationId, edit: Edit) -> Option<()> {
    let implicit_name = Some("Seller".to_owned());
    submit(world, Command::Change { organization, implicit_name, by: None, edit: Box::new(edit) })
}
