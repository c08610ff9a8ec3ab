//! The list of credentials on the team page.

use marquee_http::routes;
use marquee_ledger::AccountId;
use marquee_services::organizations::credentials::{self, Credential, CredentialCreator};
use marquee_services::problem::Problem;

use super::organization_forms::OrganizationContext;
use crate::back_office::localizer::Localizer;

pub(super) struct CredentialSection {
    pub(crate) rows: Vec<CredentialRow>,
    pub(crate) is_partial: bool,
}

pub(super) struct CredentialRow {
    pub(crate) name: String,
    /// The kind, venue and creator.
    pub(crate) details: String,
    pub(crate) href: String,
    pub(crate) needs_review: bool,
}

impl CredentialSection {
    /// Lists the credentials that concern a member, or else all.
    pub(crate) async fn load(
        context: &OrganizationContext,
        member: Option<AccountId>,
    ) -> Result<Self, Problem> {
        let localizer = &context.organizer.localizer;
        let record = &context.record;
        let (mut list, creators) = credentials::list(&context.caller, record.id).await?;
        list.items.retain(|credential| member.is_none_or(|member| credential.concerns(record, member)));
        list.items.sort_by_key(|credential| !credential.needs_review(record));
        let rows = list.items.iter().map(|credential| {
            let mut details = vec![localizer.texts().word("credential-kind", credential.kind)];
            details.extend(credential.venue.map(|venue| context.venue_name(venue)));
            details.push(describe_creator(localizer, creators.get(credential.creator).as_ref()));
            CredentialRow {
                name: credential.name.clone(),
                details: details.join(" · "),
                href: page_of(credential),
                needs_review: credential.needs_review(record),
            }
        });
        Ok(Self { rows: rows.collect(), is_partial: list.is_partial })
    }
}

pub(crate) fn describe_creator(localizer: &Localizer, creator: Option<&CredentialCreator>) -> String {
    match creator {
        Some(creator) => {
            localizer.with("credentials-created-by", "name", creator.name.as_ref().unwrap_or(&creator.id))
        }
        None => localizer.t("credentials-creator-unknown"),
    }
}

fn page_of(credential: &Credential) -> String {
    match (credential.venue, credential.kind) {
        (Some(venue), _) => format!("/organizer/venues/{venue}/office"),
        (None, "api_key") => routes::ORGANIZER_API_KEYS.path.to_owned(),
        (None, "webhook") => routes::ORGANIZER_WEBHOOKS.path.to_owned(),
        (None, "host_name") => routes::ORGANIZER_HOST_NAME.path.to_owned(),
        (None, _) => routes::ORGANIZER_PAYOUTS.path.to_owned(),
    }
}
