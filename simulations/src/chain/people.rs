//! Names, accounts and organizations.

use std::collections::BTreeMap;

use anyhow::{Context as _, bail};
use marquee_cluster::replica::Replica;
use marquee_ledger::orders::order::Buyer;
use marquee_state::accounts::command::CreateAccount;
use marquee_state::accounts::passwords::PasswordHash;
use marquee_state::accounts::{self, EmailAddress, Role, Roles, shard_of};
use marquee_state::organizations::{self, OrganizationStatus, ProfileField};

use super::{Login, PASSWORD, SellerTruth, Truth};

/// Customers whose number is a multiple of this have a hyphenated surname.
pub(super) const HYPHENATED_EVERY: u64 = 5;
pub(super) const SAMPLE_CUSTOMER_NAME: &str = "Maëlle Quintero-Voß";
pub(super) const STREET_ADDRESS: &str = "1 Main Street, Denver, CO 80204";
pub(super) const TAX_NUMBER: &str = "84-1234567";

const GIVEN_NAMES: &str = "Anna José Zoë Liam Chloé Jürgen Mei Omar Priya Søren Inés Noah Fatima Łukasz Emma André \
    Olivia Kenji Amara Björn Lucía David Renée Mateo Hannah Ömer Grace Jean-Luc Sofia Daniel Mary-Kate Tomáš";
const COMMON_SURNAMES: &str = "Smith García Müller Nguyen O'Brien Johnson Hernández Kim Patel Dubois Novák Brown Peña Williams Chen Rossi";
/// A rare surname has one syllable from each list.
const SYLLABLES: [&str; 3] = [
    "Ash Bär Cal Dun Eck Fal Gár Hol Ing Jan Kov Lind Mor Nor Öst Pem Ros Sand Thor Ul Val Wex Yar Zim",
    "a en er i o el in an é ing ar ov",
    "berg by dez field ford gren ham ley mann nez quist sen ski ström ton wood",
];

/// Returns the customer with this number, as a guest.
pub(super) fn customer(number: u64) -> Buyer {
    let hash = blake3::hash(&number.to_le_bytes());
    let [given, common, first, second, third, style, ..] = *hash.as_bytes();
    let rare = [pick(SYLLABLES[0], first), pick(SYLLABLES[1], second), pick(SYLLABLES[2], third)].concat();
    let given = pick(GIVEN_NAMES, given);
    let common = pick(COMMON_SURNAMES, common);
    let name = if number.is_multiple_of(HYPHENATED_EVERY) {
        format!("{given} {rare}-{common}")
    } else if style < 80 {
        format!("{given} {common}")
    } else {
        format!("{given} {rare}")
    };
    let mut mailbox = name.to_lowercase().replace(' ', ".");
    mailbox.retain(|letter| letter.is_ascii_lowercase() || letter == '.');
    let email = format!("{mailbox}{number}@{}.example", pick("mail inbox campus work", style));
    Buyer { account: None, email, name, language: "en".to_owned() }
}

fn pick(words: &str, choice: u8) -> &str {
    words.split(' ').nth(usize::from(choice) % words.split(' ').count()).unwrap_or_default()
}

pub(super) const fn seller_name(is_guest: bool) -> &'static str {
    if is_guest { "Denver Film Society" } else { "Starlight Cinemas" }
}

/// Creates the logins and both organizations, and returns a record without venues or sales.
pub(super) async fn create_sellers(replica: &Replica, password: &PasswordHash) -> anyhow::Result<Truth> {
    let login = |email: &'static str, name: &'static str, role: Role| {
        create_account(replica, password, email, name, role)
    };
    let owner = login("owner@chain.example", "Chain Owner", Role::Customer).await?;
    let guest = login("guest@chain.example", "Guest Seller", Role::Customer).await?;
    Ok(Truth {
        today: String::new(),
        password: PASSWORD.to_owned(),
        operator: login("operator@chain.example", "Platform Operator", Role::Operator).await?,
        support: login("support@chain.example", "Support Agent", Role::Support).await?,
        customer: login("customer@chain.example", SAMPLE_CUSTOMER_NAME, Role::Customer).await?,
        chain: create_organization(replica, owner, seller_name(false)).await?,
        guest: create_organization(replica, guest, seller_name(true)).await?,
        venues: Vec::new(),
        performances: 0,
        scans: 0,
    })
}

async fn create_organization(replica: &Replica, owner: Login, name: &str) -> anyhow::Result<SellerTruth> {
    let profile = vec![
        ProfileField::Name(name.to_owned()),
        ProfileField::LegalName(name.to_owned()),
        ProfileField::StreetAddress(STREET_ADDRESS.to_owned()),
        ProfileField::TaxNumber(TAX_NUMBER.to_owned()),
        ProfileField::ContactEmail(owner.email.clone()),
    ];
    let command =
        organizations::Command::Create { owner: owner.account, status: OrganizationStatus::Active, profile };
    let outcome = replica.submit(None, command).await??;
    Ok(SellerTruth {
        organization: outcome.versions.first().context("no organization was created")?.0,
        owner,
        days: BTreeMap::new(),
        customers: BTreeMap::new(),
        samples: Vec::new(),
        open_disputes: Vec::new(),
        open_transfers: Vec::new(),
    })
}

pub(super) async fn create_account(
    replica: &Replica,
    password: &PasswordHash,
    email: &str,
    name: &str,
    role: Role,
) -> anyhow::Result<Login> {
    let parsed: EmailAddress = email.parse()?;
    let request = CreateAccount {
        shard: shard_of(&parsed),
        email: parsed.clone(),
        name: name.parse()?,
        zip: None,
        roles: Roles::default().with(role),
        password: password.clone(),
    };
    let accounts::Outcome::Created(account) = submit(replica, accounts::Command::Create(request)).await?
    else {
        bail!("no account was created for {email}");
    };
    submit(replica, accounts::Command::ProveAddress { account, email: parsed }).await?;
    Ok(Login { account, email: email.to_owned() })
}

pub(super) async fn submit(
    replica: &Replica,
    command: accounts::Command,
) -> anyhow::Result<accounts::Outcome> {
    Ok(replica.submit_accounts(None, command).await??)
}
