//! Sign-ups in the shards that move, and the audit that no account is lost or duplicated.

use std::sync::Arc;

use marquee_ledger::RequestKey;
use marquee_state::accounts::command::CreateAccount;
use marquee_state::accounts::{Command, EmailAddress, Outcome, Refusal, Roles, shard_of};

use super::Scenario;
use crate::cluster::trace::note;
use crate::cluster::world::World;

/// The shards that have accounts, and that the operator never pins. They start out in different groups.
pub(super) const MOVABLE_SHARDS: [u32; 6] = [0, 20, 35, 50, 55, 63];

pub(super) fn create_command(email: EmailAddress, shard: u32) -> Command {
    // Nobody signs in, and hashing a password needs another thread.
    let salt = [0_u8; 16];
    let hash = [0_u8; 32];
    let password =
        serde_json::json!({ "memory_kib": 8, "iterations": 1, "parallelism": 1, "salt": salt, "hash": hash });
    Command::Create(CreateAccount {
        shard,
        email,
        name: "Ann Archer".parse().expect("the name is valid"),
        zip: None,
        roles: Roles::default(),
        password: serde_json::from_value(password).expect("these are the fields of a password hash"),
    })
}

impl Scenario {
    pub(super) async fn sign_up(self: Arc<Self>, shard: u32) {
        let email = self.new_email(shard);
        match self.submit_to_accounts(create_command(email.clone(), shard)).await {
            Ok(Outcome::Created(id)) => {
                note!(self.clients.trace, "{id} signed up in shard {shard}");
                self.accounts.lock().push((email, id));
            }
            other => self.fail(format!("a sign-up in shard {shard} returned {other:?}")),
        }
    }

    /// Reads an account and creates another, preferably in the shard that is moving.
    pub(super) async fn use_accounts(self: Arc<Self>) {
        let moving = self.controller.lock().view.shards().moving.map(|moving| moving.shard);
        let mut accounts = self.accounts.lock().clone();
        if let Some(shard) = moving.filter(|shard| MOVABLE_SHARDS.contains(shard)) {
            self.reach("account-used-during-shard-move");
            accounts.retain(|(_email, id)| id.partition() == shard);
        }
        let Some((_email, id)) = self.pick(&accounts) else { return };
        let read =
            self.request(move |node| async move { node.context().account(node.replica.id(), id).await });
        if read.await.is_none() {
            self.fail(format!(
                "{id} in shard {} was acknowledged, but a read did not find it",
                id.partition()
            ));
        }
        self.sign_up(id.partition()).await;
    }

    /// Retries a command with one idempotency key, whose response must move with the shard.
    pub(super) async fn submit_to_accounts(&self, command: Command) -> Result<Outcome, Refusal> {
        let id = self.rng.lock().next_u128();
        let response = self.request(move |node| {
            let command = command.clone();
            async move { node.replica.submit_accounts(Some(RequestKey { id, body: id }), command).await }
        });
        response.await
    }

    /// Checks that each account is in its shard's group and in no other. All groups must have a leader.
    pub(super) fn audit_accounts(&self, world: &World) -> Option<()> {
        let view = world.directory_view()?;
        let leaders = world.leaders();
        let accounts = self.accounts.lock().clone();
        for (email, id) in accounts {
            let mut copies = Vec::new();
            for (group, leader) in &leaders {
                let state = leader.replica.snapshot().ok()?;
                let by_email =
                    state.accounts().account_by_email(&email.folded(), leader.replica.now_ms()).ok()?;
                let by_id = state.accounts().account(id).ok()?;
                if by_email.is_some() || by_id.is_some() {
                    copies.push((*group, by_email.map(|account| account.id)));
                }
            }
            let shard = id.partition();
            let owner = view.group_of_shard(id.partition());
            let count = copies.len();
            if copies != [(owner, Some(id))] {
                self.fail(format!(
                    "{id} in shard {shard} belongs in {owner}, but has {count} copies: {copies:?}"
                ));
            }
        }
        Some(())
    }

    fn new_email(&self, shard: u32) -> EmailAddress {
        loop {
            let email: EmailAddress = format!("member-{:x}@example.org", self.random(1 << 47))
                .parse()
                .expect("the e-mail address is valid");
            if shard_of(&email) == shard {
                return email;
            }
        }
    }
}
