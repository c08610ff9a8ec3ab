//! Joining a waitlist, answering an offer, and the seller's list of parties.

pub(crate) mod offers;
pub(crate) mod parties;
pub(crate) mod party_form;
