//! Tests of organizations and their storefronts.

mod member_creators;
