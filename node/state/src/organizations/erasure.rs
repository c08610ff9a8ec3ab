//! Decides whether a change to an organization leaves old bytes that a node must overwrite.

use super::{Organization, OrganizationProfile, OrganizationSupplement};

/// Returns whether the second version of an organization lacks personal data or a secret that the first one has.
#[must_use]
pub fn erases_data(
    (old, old_supplement): (&Organization, &OrganizationSupplement),
    (new, new_extension): (&Organization, &OrganizationSupplement),
) -> bool {
    let payout_account = |record: &Organization| record.payout_account.clone().map(|payout| payout.account);
    texts(&old.profile).into_iter().zip(texts(&new.profile)).any(|(old, new)| is_replaced(old, new))
        || old.members.iter().any(|member| new.member(member.account).is_none())
        || old.api_keys.iter().any(|key| new.api_keys.iter().all(|kept| kept.id != key.id))
        || is_replaced(&payout_account(old), &payout_account(new))
        || is_replaced(&old_supplement.invoicing, &new_extension.invoicing)
        || is_replaced(&old_supplement.account_mapping, &new_extension.account_mapping)
}

const fn texts(profile: &OrganizationProfile) -> [&String; 7] {
    let OrganizationProfile {
        name,
        legal_name,
        tax_number,
        street_address,
        contact_email,
        contact_phone,
        terms,
        ..
    } = profile;
    [name, legal_name, tax_number, street_address, contact_email, contact_phone, terms]
}

fn is_replaced<T: Default + PartialEq>(old: &T, new: &T) -> bool {
    old != new && *old != T::default()
}

#[cfg(test)]
mod tests {
    use marquee_ledger::OrganizationId;

    use super::*;

    #[test]
    fn only_removing_a_detail_erases_data() {
        let plain = Organization::implicit(OrganizationId(1), "Ada".to_owned());
        let supplement = OrganizationSupplement::default();
        let mut detailed = plain.clone();
        detailed.profile.contact_phone.push_str("555 0100");
        assert!(!erases_data((&plain, &supplement), (&detailed, &supplement)));
        assert!(erases_data((&detailed, &supplement), (&plain, &supplement)));
    }
}
