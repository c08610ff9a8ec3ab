//! Showing and changing a storefront's URL.

use marquee_cluster::audit_notes;
use marquee_compile_once::compile_once;
use marquee_ledger::{OrganizationId, RequestKey};
use marquee_state::accounts::Role;
use marquee_state::organizations::{Capability, Command, Edit, Permission, Refusal, SLUGS_MAX};
use marquee_state::slugs::{SLUG_CHARS, is_well_formed};
use serde::Serialize;
use utoipa::ToSchema;

use super::storefronts::Shop;
use super::use_cases::load;
use super::{Error, await_outcome};
use crate::{Problem, RequestContext, kinds};

/// An organization's own shop.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Storefront)]
pub struct StorefrontSettings {
    /// The storefront's name in `/s/{slug}`.
    #[schema(example = "riverside-players")]
    pub slug: String,
    /// The URL to share. It is on the organization's own host name, if it has one.
    pub url: String,
    /// Earlier slugs, which keep working.
    pub former_slugs: Vec<String>,
    /// Whether the URL works, which requires an approved organization.
    pub is_public: bool,
}

/// Returns an organization's storefront. `base_url` is the platform's.
///
/// # Errors
/// If the caller may not edit the organization's profile.
#[compile_once]
pub async fn read_settings(
    context: &RequestContext,
    id: OrganizationId,
    base_url: &str,
) -> Result<StorefrontSettings, Problem> {
    load(context, id, Permission::EditProfile).await?;
    let shop = Shop::of_seller(context.replica(), id);
    let catalog = context.replica().catalog_cache().read();
    let mut former_slugs = catalog.organizations().supplement(id).slugs.clone();
    former_slugs.pop();
    Ok(StorefrontSettings {
        slug: catalog.storefront_slug(id),
        url: shop.canonical_url(context.replica(), base_url, &shop.path("/")),
        former_slugs,
        is_public: catalog.has_storefront(id),
    })
}

/// Changes a storefront's slug. An applicant cannot, because a slug stays reserved forever.
///
/// # Errors
/// If the caller may not edit the profile and publish, the slug is malformed or taken, or there are too many.
#[compile_once]
pub async fn set_slug(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrganizationId,
    slug: &str,
) -> Result<(), Problem> {
    let record = load(context, id, Permission::EditProfile).await?;
    context.require_capability(Capability::Publish, id)?;
    let replica = context.replica();
    let caller = context.account()?;
    let is_unchanged_derived = {
        let catalog = replica.catalog_cache().read();
        catalog.organizations().supplement(id).slugs.is_empty() && catalog.storefront_slug(id) == slug
    };
    if is_unchanged_derived {
        return Ok(());
    }
    if !is_well_formed(slug) {
        let (least, most) = SLUG_CHARS.into_inner();
        let detail = format!("must have {least} to {most} characters: a-z, 0-9 and hyphens between words");
        return Err(Problem::invalid("/slug", &detail));
    }
    let command = Command::Change {
        organization: id,
        implicit_name: (record.version == 0).then(|| record.profile.name.clone()),
        by: (!caller.roles.contains(Role::Operator)).then_some(caller.account),
        edit: Box::new(Edit::Slug(slug.to_owned())),
    };
    let conflict =
        |detail: &str| Problem::new(kinds::ORGANIZATION_CONFLICT).with_field_error("/slug", detail);
    let outcome = match replica.submit(key, command).await? {
        Ok(outcome) => outcome,
        Err(Refusal::SlugTaken) => return Err(conflict("is reserved for another storefront")),
        Err(Refusal::TooManySlugs) => {
            return Err(conflict(&format!(
                "must be a former slug: a storefront can have at most {SLUGS_MAX}"
            )));
        }
        Err(refusal) => return Err(Error::Refused(refusal).into()),
    };
    audit_notes::note_change(Some(id), format!("storefront slug={slug}"));
    await_outcome(replica, &outcome).await;
    Ok(())
}
