//! The rules for a storefront's stored [slugs](crate::slugs). A slug belongs to one organization forever.

use marquee_ledger::{FatalError, OrganizationId};

use super::command::Refusal;
use super::entity::{Organization, OrganizationProfile};
use super::supplement::OrganizationSupplement;
use super::tables::Tables;
use crate::slugs::{self, SlugCode};

/// The number of slugs that one organization can reserve, including its former ones.
pub const SLUGS_MAX: usize = 10;

impl Organization {
    /// Returns the name, unless it is empty or may be private: an organizer's own organization is named after the
    /// person until its profile is filled in.
    #[must_use]
    pub fn public_name(&self) -> Option<&str> {
        let name = &self.profile.name;
        let name_only = OrganizationProfile { name: name.clone(), ..OrganizationProfile::default() };
        (!name.is_empty() && (self.is_signed_up() || self.profile != name_only)).then_some(name.as_str())
    }
}

impl OrganizationSupplement {
    /// Makes a well-formed slug the current one, or returns the refusal. Storing the supplement reserves it.
    pub(super) fn set_slug(
        &mut self,
        tables: &Tables<'_>,
        id: OrganizationId,
        slug: &str,
    ) -> Result<Option<Refusal>, FatalError> {
        if SlugCode::parse(slug).is_some() || tables.slug_owner(slug)?.is_some_and(|owner| owner != id) {
            return Ok(Some(Refusal::SlugTaken));
        }
        self.slugs.retain(|former| former != slug);
        if self.slugs.len() >= SLUGS_MAX {
            return Ok(Some(Refusal::TooManySlugs));
        }
        self.slugs.push(slug.to_owned());
        Ok(None)
    }

    /// Gives an approved organization its name as its first slug. If that is taken, it keeps its derived slug.
    pub(super) fn set_first_slug(
        &mut self,
        tables: &Tables<'_>,
        record: &Organization,
    ) -> Result<(), FatalError> {
        if self.slugs.is_empty()
            && record.status.is_approved()
            && let Some(slug) = record.public_name().and_then(slugs::from_name)
        {
            self.set_slug(tables, record.id, &slug)?;
        }
        Ok(())
    }
}
