//! The list of credentials on the team page.

use marquee_http::{Problem, routes};
use marquee_ledger::AccountId;
use marquee_services::organizations::credentials::{self, Credential, CredentialCreator};

use super::organization_forms::OrganizationContext;
use crate::organizer::localizer::Localizer;

pub(in crate::organizer) struct CredentialSection {
    pub(in crate::organizer) rows: Vec<CredentialRow>,
    pub(in crate::organizer) is_partial: bool,
}

pub(in crate::organizer) struct CredentialRow {
    pub(in crate::organizer) name: String,
    /// The kind, venue and creator.
    pub(in crate::organizer) details: String,
    pub(in crate::organizer) href: String,
    pub(in crate::organizer) needs_review: bool,
}

impl CredentialSection {
    /// Lists the credentials that concern a member, or else all.
    pub(in crate::organizer) async fn load(
        context: &OrganizationContext,
        member: Option<AccountId>,
    ) -> Result<Self, Problem> {
        let (localizer, record) = (&context.organizer.localizer, &context.record);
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

pub(in crate::organizer) fn describe_creator(
    localizer: &Localizer,
    creator: Option<&CredentialCreator>,
) -> String {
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
