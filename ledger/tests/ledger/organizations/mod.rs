//! Tests of the stored creator of each box office member.

mod member_creators;
