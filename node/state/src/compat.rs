//! Former names of public items, so that programs written for earlier releases still compile. Do not use them in
//! new code.

#![doc(hidden)]

pub(crate) mod accounts {
    pub use crate::accounts::{
        AccessTokens as Tokens, EmailState as AddressState, FollowTarget as Followed,
        PasswordHasher as Passwords, PendingDeletion as Deletion, personal_data as person,
        refresh_token as refresh, user_agent as agent,
    };

    pub mod address {
        pub use crate::accounts::email_state::*;
        pub use crate::accounts::email_state::{
            EmailState as AddressState, PreviousEmail as Left, REVERT_WINDOW_MS as RETURN_MS,
        };
    }

    pub(crate) mod command {
        pub use crate::accounts::command::{
            CreateAccount as Create, DELETION_BATCH_MAX as ORDERS_MAX, SessionGrant as Continued,
            TokenLifetimes as Lifetimes, UpdateAccount as Update,
        };
    }

    pub(crate) mod follows {
        pub use crate::accounts::follows::{FollowTarget as Followed, InvalidPerformerName as NoPerformer};
    }

    pub mod lists {
        pub use crate::accounts::event_lists::*;
        pub use crate::accounts::event_lists::{LIST_EVENTS_MAX as LISTED_MAX, WATCHLIST_NAME as WATCHLIST};
    }

    pub(crate) mod passwords {
        pub use crate::accounts::passwords::{
            InvalidPassword as UnfitPassword, PasswordCheck as Checked, PasswordHasher as Passwords,
        };
    }

    pub(crate) mod tokens {
        pub use crate::accounts::tokens::{AccessTokens as Tokens, InvalidSessionId as NotASession};
    }
}

pub(crate) mod catalog {
    pub use crate::catalog::{
        Actor as By, CatalogCache as CatalogCopy, CreatedEntity as Created, LedgerAccess as Sales,
    };

    pub(crate) mod best_seats {
        pub use crate::catalog::best_seats::BestSeatsRule as BestSeats;
    }

    pub mod checks {
        pub use crate::catalog::validation::*;
        pub use crate::catalog::validation::{
            DURATION_MINUTES_RANGE as DURATION_MIN, FieldFault as Fault, FieldFaults as Faults,
            LIST_ITEMS_MAX as NAMES_MAX, REFUND_PERCENT_MAX as SHARE_PERCENT_MAX,
            REMINDER_HOURS_RANGE as REMINDER_HOURS, YEAR_RANGE as YEARS, parse_instant as instant,
            parse_start_time as time_of_day, validate_event as event, validate_offer as offer,
            validate_schedule as schedule, validate_terms as terms, validate_trailer as trailer,
            validate_venue as venue,
        };
    }

    pub(crate) mod command {
        pub use crate::catalog::command::{
            Actor as By, CreatedEntity as Created, EVENT_BATCH_MAX as EVENTS_MAX, PerformanceOffer as Offer,
        };
    }

    pub mod copy {
        pub use crate::catalog::cache::*;
        pub use crate::catalog::cache::{CatalogCache as CatalogCopy, DirtyEntities as Dirty};
    }

    pub(crate) mod entity {
        pub use crate::catalog::entity::{
            EntityMetadata as Stamp, EventDetails as EventFacts, HoldTimeouts as Pace,
            PriceCategory as Category, SeatMapSummary as MapSummary, TermsOfSale as Sale,
            UnknownVariant as UnknownWord, VenueDetails as VenueFacts,
        };
    }

    pub(crate) mod migration {
        pub use crate::catalog::migration::{
            CatalogMigrationStep as Step, CatalogRecord as Item, ChangedRecord as ChangedItem,
            RecordId as ItemName, RecordKind as ItemKind, hash_record as hash_of,
        };
    }

    pub mod pictures {
        pub use crate::catalog::images::*;
        pub use crate::catalog::images::{
            IMAGES_MAX as PICTURES_MAX, ImageEdit as PictureEdit, ImageIndex as PictureIndex,
            ImageMetadataEdit as Caption, ImageOwner as Pictured, InvalidImageHash as NoHash,
        };
    }

    pub mod programme {
        pub use crate::catalog::publication::*;
        pub use crate::catalog::publication::{
            DraftState as Draft, PROMOTED_EVENTS_MAX as PROMOTED_MAX, PublicationAction as Act,
        };
    }

    pub(crate) mod query {
        pub use crate::catalog::query::{
            CursorPosition as After, LocationFilter as PlaceFilter, PostalCodeArea as NearZip,
            TimeBound as Moment,
        };
    }

    pub(crate) mod seat_map {
        pub use crate::catalog::seat_map::{StandingArea as MapArea, to_ledger_layout as layout_of};
    }

    pub mod showcase {
        pub use crate::catalog::presentation::*;
        pub use crate::catalog::presentation::{
            CatalogImage as Picture, CropFocus as Focus, EventPresentation as Showcase,
            IMAGE_WIDTHS as WIDTHS, ImageHash as PictureHash, ImageRole as PictureRole,
        };
    }
}

pub(crate) mod directory {
    pub use crate::directory::{
        ConfinedOffice as Office, DIRECTORY_GROUP as DIRECTORY, DirectoryView as View,
        ForcedTakeover as Seizure, JoiningNodeKey as NewcomerKey, NodeDescription as NodeFacts,
        SHARD_COUNT as SHARDS, ShardOccupancy as Residents, SharedDirectoryView as Views,
    };

    pub(crate) mod entity {
        pub use crate::directory::entity::{
            ConfinedOffice as Office, ForcedTakeover as Seizure, JoiningNodeKey as NewcomerKey,
            NodeDescription as NodeFacts, SHARD_COUNT as SHARDS,
        };
    }
}

pub(crate) mod keys {
    pub use crate::keys::{random_bytes as random, to_verifying_keys as verifying};
}

pub(crate) mod levels {
    pub use crate::levels::{
        AGENT_NOTIFICATIONS as QUESTIONS, BOX_OFFICES as OFFICES, CLOCK_CORRECTION as TIME,
        DEFERRED_GROUP_CREATION as FOUNDING, DISPUTE_NOTIFICATIONS as DISPUTES, EMAIL_BOUNCES as RETURNS,
        EMAIL_MESSAGES as MESSAGES, EMAIL_VERIFICATION as ADDRESSES, EVENT_LISTS as LISTS,
        GATEWAY_CALL_LOG as CALLS, GATEWAY_REFUNDS as GATEWAY_ENTRIES, HALL_OCCUPANCY as HALLS,
        HOLDER_NOTIFICATIONS as HOLDERS, IMAGES_AND_DRAFTS as SHOWCASE, JOIN_KEYS as NEWCOMER_KEYS,
        LEVEL_GOSSIP_KEY as KEY, ORDER_REMARKS as REMARKS, ORDER_RESTORE as RESTORING,
        ORDER_SELLERS as SELLERS, PAYMENT_QUEUE as TURNS, REFUND_ISSUERS as ACTORS,
        REPLICATED_LIMITS as LIMITS, RESTORED_PAYMENT_DAY as PAID_DAYS, SALES_TOTALS as COUNTS,
        SCHEDULED_MESSAGES as TIMED, SEAT_MAP_VIEWS as VIEWS, SMS_AND_PUSH as PHONES,
        STOP_ON_UNREADABLE as NOTHING_SKIPPED, SUPPORT_CONVERSATIONS as SUPPORT,
        announced_by_node as told_by, raise_level_command as raising, required_for_command as needed,
    };
}

pub(crate) mod machine {
    pub use crate::machine::{
        ChangePublisher as Publisher, CommitListener as Listener, GroupStateMachine as Machine,
        PublicChange as Public, PublicSnapshot as Opened, RegisteredPart as Listed, Subscribers as Audience,
        parts_journal_name as parts_journal,
    };
}

pub(crate) mod messages {
    pub use crate::messages::{
        AnnouncementContent as Announced, DeliveryFeedback as Return, HeldTickets as Held,
        MailboxId as Mailbox, MessageAudience as Readers, MessageDraft as Draft, MessageStatus as State,
        MessageSubject as About, NewNotification as Note, NotificationContent as Noted,
        OptOutScope as Chooser, OptOuts as Unwanted, ScheduledMessage as TimedMessage,
        ScheduledMessageSpec as Timed, WaitlistEntry as Wish, WaitlistMember as Wisher,
        WaitlistProgress as Calls, buyer_recipient as buyer_among, has_email as is_at,
        order_recipients as recipients_of, recipients_for_tickets as recipients_among,
        transfer_recipient as holder_of,
    };

    pub(crate) mod announcements {
        pub use crate::messages::announcements::{
            AnnouncementContent as Announced, PER_ORGANIZER_DAILY_MAX as PER_DAY_MAX,
            PER_PERFORMANCE_DAILY_MAX as PER_PERFORMANCE_MAX, RETAINED_PER_ACCOUNT_MAX as KEPT_MAX,
        };
    }

    pub mod choices {
        pub use crate::messages::opt_outs::*;
        pub use crate::messages::opt_outs::{
            MailboxId as Mailbox, OptOutScope as Chooser, OptOuts as Unwanted,
        };
    }

    pub(crate) mod command {
        pub use crate::messages::command::{
            AGENT_ALERTS_PER_DAY_MAX as QUESTIONS_PER_DAY_MAX, DeliveryFeedback as Return,
            FAILURE_REASON_BYTES_MAX as REASON_BYTES_MAX, MESSAGE_BATCH_MAX as AT_ONCE_MAX,
            PER_RECIPIENT_DAILY_MAX as ASKED_PER_DAY_MAX, SendResult as Sending,
        };
    }

    pub(crate) mod entity {
        pub use crate::messages::entity::{
            FOLLOWER_PERFORMANCES_MAX as NEWS_MAX, HeldTickets as Held, MessageDraft as Draft,
            MessageStatus as State, MessageSubject as About, RateLimitCategory as Counted,
        };
    }

    pub(crate) mod notifications {
        pub use crate::messages::notifications::{
            NewNotification as Note, NotificationContent as Noted, RETAINED_PER_ACCOUNT_MAX as KEPT_MAX,
        };
    }

    pub(crate) mod phone {
        pub use crate::messages::phone::{
            CODE_LIFETIME_MS as CODE_MS, CODE_UPPER_BOUND as CODES, PhoneState as Phone,
            VerificationCode as Challenge,
        };
    }

    pub(crate) mod preferences {
        pub use crate::messages::preferences::{NotificationKind as Kind, ReminderLeadTime as Lead};
    }

    pub(crate) mod recipients {
        pub use crate::messages::recipients::{
            buyer_recipient as buyer_among, has_email as is_at, order_recipients as recipients_of,
            recipients_for_tickets as recipients_among, transfer_recipient as holder_of,
        };
    }

    pub mod short {
        pub use crate::messages::sms_push::*;
        pub use crate::messages::sms_push::{
            PhoneMessage as ShortMessage, PhoneMessageContent as Content, PhoneMessageReader as Reader,
            PhoneProfile as Profile,
        };
    }

    pub mod timed {
        pub use crate::messages::scheduled::*;
        pub use crate::messages::scheduled::{
            DAY_OFFSET_RANGE as DAYS, MessageAudience as Readers, PER_ACCOUNT_MAX as KEPT_MAX,
            PRICE_CATEGORIES_MAX as CATEGORIES_MAX, SAME_DAY_MAX as PER_DAY_MAX,
            ScheduledMessage as TimedMessage, ScheduledMessageSpec as Timed,
        };
    }

    pub mod wishes {
        pub use crate::messages::waitlist::*;
        pub use crate::messages::waitlist::{
            WAITLIST_LENGTH_MAX as LINE_MAX, WaitlistEntry as Wish, WaitlistMember as Wisher,
            WaitlistProgress as Calls, waitlist_shard as shard_of_line,
        };
    }
}

pub(crate) mod part {
    pub use crate::part::{CommandResult as Decision, EntryContext as Entry};
}

pub(crate) mod quoted {
    pub use crate::quoted::QuotedText as Quoted;
}

pub(crate) mod reviews {
    pub use crate::reviews::RatingSummary as Summary;

    pub(crate) mod entity {
        pub use crate::reviews::entity::{
            InvalidStars as NoStars, ModerationRecord as Hidden, OrganizerReply as Answered,
            REVIEW_CHARS_MAX as TEXT_MAX, RatingSummary as Summary, STARS_RANGE as STARS,
        };
    }
}

pub(crate) mod support {
    pub use crate::support::{ConversationStatus as State, QueueCursor as Place, SupportMessage as Line};

    pub(crate) mod command {
        pub use crate::support::command::{EMAIL_BATCH_MAX as LETTERS_MAX, OpenConversation as Opening};
    }

    pub(crate) mod entity {
        pub use crate::support::entity::{
            CONVERSATION_LENGTH_MAX as LINES_MAX, CONVERSATIONS_PER_DAY_MAX as OPENED_PER_DAY_MAX,
            ConversationStatus as State, MESSAGES_PER_DAY_MAX as ASKED_PER_DAY_MAX,
            REQUESTER_MESSAGES_MAX as ASKED_MAX, SupportMessage as Line,
        };
    }
}

pub mod visible {
    pub use crate::sanitize::*;
    pub use crate::sanitize::{
        normalize_to_ascii as plain, strip_invisible as visible, strip_invisible_in_place as clear,
    };
}

pub(crate) mod webhooks {
    pub use crate::webhooks::{
        AttemptResult as Settled, DeliveryCursor as Place, DeliveryStatus as State,
        EndpointStatus as Standing, ReplayProgress as Replayed, WebhookEvent as Happening,
        WebhookEventType as Kind, WebhookEventTypes as Kinds,
    };

    pub(crate) mod command {
        pub use crate::webhooks::command::{
            AttemptResult as Settled, DELIVERY_BATCH_MAX as AT_ONCE_MAX,
            RESPONSE_BYTES_MAX as SAID_BYTES_MAX, RETAINED_ATTEMPTS_MAX as ATTEMPTS_KEPT,
            RETAINED_DELIVERIES_MAX as KEPT_MAX, ReplayProgress as Replayed,
        };
    }

    pub(crate) mod entity {
        pub use crate::webhooks::entity::{
            DeliveryStatus as State, EndpointStatus as Standing, WebhookEvent as Happening,
            WebhookEventType as Kind, WebhookEventTypes as Kinds,
        };
    }
}

mod methods {
    use std::collections::BTreeSet;
    use std::path::Path;
    use std::sync::Arc;
    use std::sync::atomic::AtomicU64;
    use std::time::Duration;

    use bytes::Bytes;
    use jiff::tz::TimeZone;
    use marquee_ledger::{AccountId, ConversationId, EventId, FatalError, OrderId, PerformanceId, VenueId};
    use marquee_replication::{GroupId, Level, NodeId};
    use marquee_search::places::{PlaceResolver, Point, UnknownPlace};
    use tokio::sync::watch;

    use crate::accounts::email::NotAnEmailAddress;
    use crate::accounts::passwords::InvalidPassword;
    use crate::accounts::{
        AccessTokens, EmailAddress, EmailState, Password, RefreshToken, Revocations, UserAgent,
    };
    use crate::catalog::best_seats::BestSeatsRule;
    use crate::catalog::cache::{CatalogIndex, DirtyEntities};
    use crate::catalog::entity::{EventKind, Schedule, SeatMapSummary, VenueDetails};
    use crate::catalog::images::{ImageIndex, ImageOwner};
    use crate::catalog::migration::RecordId;
    use crate::catalog::presentation::{EventPresentation, ImageHash};
    use crate::catalog::query::{ListedEvent, LocationFilter};
    use crate::catalog::seat_map::SeatFlags;
    use crate::catalog::validation::FieldFaults;
    use crate::catalog::{Catalog, CatalogCache, EntityKind, Event, Hall, Performance, SeatMap};
    use crate::directory::{
        ConfinedOffice, DirectoryView, ForcedTakeover, GroupKind, Placement, SharedDirectoryView,
    };
    use crate::keys::{KeyError, KeyFolder, PublicKeys, SecretKey};
    use crate::machine::{Command, GroupStateMachine, Subscribers};
    use crate::messages::entity::RateLimitCategory;
    use crate::messages::phone::{PhoneNumber, PhoneState, VerificationCode};
    use crate::messages::preferences::{Channel, NotificationKind};
    use crate::messages::sms_push::{PhoneMessage, PhoneMessageReader, PhoneProfile};
    use crate::messages::{
        Announcement, MailboxId, Message, MessageDraft, MessageId, MessageSubject, NewNotification,
        Notification, NotificationContent, OptOuts, ScheduledMessage, StoredMessage, WaitlistEntry,
        WaitlistProgress,
    };
    use crate::partition::Partition;
    use crate::reviews::command::Change;
    use crate::reviews::{RatingSummary, Stars};
    use crate::support::{Conversation, ConversationStatus, QueueCursor, SupportMessage};
    use crate::wallets::{PassId, Registration, RegistrationKey, Wallets};
    use crate::webhooks::entity::{DeliveryId, EndpointId};
    use crate::webhooks::{
        Delivery, DeliveryCursor, Endpoint, Snapshot, WebhookEventType, WebhookEventTypes,
    };

    impl AccessTokens {
        pub fn checking(keys: &PublicKeys, lifetime: Duration, revocations: Arc<Revocations>) -> Self {
            Self::verify_only(keys, lifetime, revocations)
        }
        pub fn account_in(&self, token: &str) -> Option<AccountId> {
            self.unverified_account(token)
        }
    }

    impl BestSeatsRule {
        pub fn usual(map: &SeatMap) -> Option<Self> {
            Self::default_for(map)
        }
        pub const fn chosen(self) -> Option<(u32, u32)> {
            self.explicit_focal_point()
        }
    }

    impl Catalog {
        pub fn away(&self) -> BTreeSet<u32> {
            self.venues_elsewhere()
        }
        pub const fn news_lead(&self) -> u64 {
            self.change_stamp_offset()
        }
    }

    impl CatalogCache {
        pub fn may_have(&self, id: u128) -> bool {
            self.may_contain(id)
        }
        pub fn drain(&self) -> DirtyEntities {
            self.drain_dirty()
        }
    }

    impl CatalogIndex {
        pub fn shown_in(
            &self,
            venue: VenueId,
            kind: EventKind,
            now_ms: u64,
            limit: usize,
        ) -> Vec<ListedEvent> {
            self.upcoming_events_at(venue, kind, now_ms, limit)
        }
        pub fn around(
            &self,
            text: &str,
            reader: PlaceResolver,
            radius_km: f64,
        ) -> Result<LocationFilter, UnknownPlace> {
            self.location_filter(text, reader, radius_km)
        }
        pub fn zone(&self, id: VenueId) -> TimeZone {
            self.time_zone(id)
        }
        pub const fn pictures(&self) -> &ImageIndex {
            self.images()
        }
        pub fn ahead_of(&self, event: EventId, from_ms: u64) -> impl Iterator<Item = &Arc<Performance>> {
            self.upcoming_for_event(event, from_ms)
        }
        pub fn starting(&self, from_ms: u64, until_ms: u64) -> impl Iterator<Item = &Arc<Performance>> {
            self.performances_between(from_ms, until_ms)
        }
        pub fn made_since(&self, from_ms: u64) -> impl Iterator<Item = &Arc<Performance>> {
            self.performances_created_since(from_ms)
        }
        pub fn ahead_at(&self, venue: VenueId, from_ms: u64) -> impl Iterator<Item = &Arc<Performance>> {
            self.upcoming_at_venue(venue, from_ms)
        }
        pub fn featuring(&self, name: &str) -> impl Iterator<Item = &Arc<Event>> {
            self.events_by_performer(name)
        }
        pub fn count_ahead(&self, venue: VenueId, from_ms: u64) -> usize {
            self.count_upcoming(venue, from_ms)
        }
        pub fn in_hall(
            &self,
            hall: &Hall,
            but: Option<PerformanceId>,
            from_ms: u64,
            until_ms: u64,
        ) -> Option<&Arc<Performance>> {
            self.find_hall_conflict(hall, but, from_ms, until_ms)
        }
        pub fn next_of(&self, event: EventId, now_ms: u64) -> Option<&Arc<Performance>> {
            self.next_performance(event, now_ms)
        }
        pub fn keyed(&self, owner: AccountId, kind: EntityKind, key: &str) -> Option<u128> {
            self.id_by_external_key(owner, kind, key)
        }
        pub fn publications(&self) -> impl Iterator<Item = (u64, EventId)> {
            self.scheduled_publications()
        }
    }

    impl ConfinedOffice {
        pub const MARK: u32 = Self::PARTITION_FLAG;
        pub const fn number_of(node: NodeId) -> u32 {
            Self::partition_for_node(node)
        }
        pub fn has(&self, partition: u32) -> bool {
            self.covers_partition(partition)
        }
    }

    impl ConversationStatus {
        pub const fn word(self) -> &'static str {
            self.as_str()
        }
    }

    impl DeliveryId {
        pub fn of(cause: &[&[u8]]) -> Self {
            Self::from_cause(cause)
        }
    }

    impl DirectoryView {
        pub fn seizures(&self) -> impl Iterator<Item = &Placement> {
            self.takeovers()
        }
        pub fn may_hold(&self, node: NodeId, group: GroupId) -> bool {
            self.may_hold_replica(node, group)
        }
        pub fn with(&self, change: &crate::directory::Change) -> Self {
            self.with_change(change)
        }
    }

    impl EmailAddress {
        pub fn known_as(text: &str) -> Result<Vec<Self>, NotAnEmailAddress> {
            Self::lookup_forms(text)
        }
        pub fn readable(&self) -> Option<Self> {
            self.with_unicode_domain()
        }
    }

    impl EmailState {
        pub fn returns_to(&self, now_ms: u64) -> Option<&EmailAddress> {
            self.revertible_email(now_ms)
        }
    }

    impl EventPresentation {
        pub fn is_plain(&self) -> bool {
            self.is_default()
        }
    }

    impl FieldFaults {
        pub fn take<T, E: std::fmt::Display>(&mut self, pointer: &str, value: Result<T, E>) -> Option<T> {
            self.ok_or_record(pointer, value)
        }
        pub fn line(&mut self, pointer: &str, text: &str) {
            self.check_line(pointer, text)
        }
        pub fn optional_line(&mut self, pointer: &str, text: &str) {
            self.check_optional_line(pointer, text)
        }
        pub fn text(&mut self, pointer: &str, text: &str, chars_max: usize) {
            self.check_text(pointer, text, chars_max)
        }
        pub fn key(&mut self, key: Option<&str>) {
            self.check_external_key(key)
        }
        pub fn within<T>(&mut self, pointer: &str, check: impl FnOnce(&mut Self) -> T) -> T {
            self.with_prefix(pointer, check)
        }
    }

    impl GroupKind {
        pub const fn is_usual(&self) -> bool {
            self.is_default()
        }
    }

    impl GroupStateMachine {
        pub fn ahead_ms(&self) -> Arc<AtomicU64> {
            self.clock_offset_ms()
        }
        pub fn knowing(self, level_max: Level) -> Self {
            self.with_max_level(level_max)
        }
    }

    impl Hall {
        pub fn latest_map(&self) -> u32 {
            self.latest_map_version()
        }
        pub fn map(&self, version: u32) -> Option<&SeatMapSummary> {
            self.map_summary(version)
        }
    }

    impl ImageHash {
        pub fn of(file: &[u8]) -> Self {
            Self::from_content(file)
        }
    }

    impl ImageIndex {
        pub fn uses(&self) -> impl Iterator<Item = (ImageHash, ImageOwner)> {
            self.references()
        }
        pub fn users(&self, hash: ImageHash) -> impl Iterator<Item = ImageOwner> {
            self.owners(hash)
        }
    }

    impl KeyFolder {
        pub fn named(data_dir: &Path, name: &str) -> Result<Self, KeyError> {
            Self::open_named(data_dir, name)
        }
        pub fn must_have(&self, name: &str) -> Result<(), KeyError> {
            self.require_key(name)
        }
        pub fn numbered(&self, name: &str) -> Result<Vec<(u32, SecretKey)>, KeyError> {
            self.numbered_secrets(name)
        }
        pub fn public(&self, name: &str) -> Result<PublicKeys, KeyError> {
            self.public_keys(name)
        }
        pub fn shared(&self) -> Result<Vec<(String, Bytes)>, KeyError> {
            self.export_secrets()
        }
        pub fn adopt(&self, shared: &[(String, Bytes)]) -> Result<(), KeyError> {
            self.import_secrets(shared)
        }
    }

    impl MailboxId {
        pub fn of(address: &EmailAddress) -> Self {
            Self::from_email(address)
        }
    }

    impl MessageId {
        pub fn of(to: &EmailAddress, cause: &[&[u8]]) -> Self {
            Self::from_cause(to, cause)
        }
    }

    impl MessageSubject {
        pub const fn counted(&self) -> Option<RateLimitCategory> {
            self.rate_limit_category()
        }
        pub const fn is_awaited(&self) -> bool {
            self.is_expected_by_recipient()
        }
        pub const fn is_expected_by_recipient(&self) -> bool {
            self.bypasses_suppression(crate::levels::EMAIL_BOUNCES)
        }
        pub const fn is_for_buyers(&self) -> bool {
            self.is_storable_at_level_5()
        }
    }

    impl NewNotification {
        pub fn of(draft: &MessageDraft) -> Option<Self> {
            Self::from_draft(draft)
        }
    }

    impl NotificationKind {
        pub const fn of(about: &MessageSubject) -> Option<Self> {
            Self::from_subject(about)
        }
    }

    impl Partition {
        pub fn of(command: &Command) -> Self {
            Self::from_command(command)
        }
    }

    impl PassId {
        pub fn read(text: &str) -> Option<Self> {
            Self::parse(text)
        }
    }

    impl Password {
        pub fn fits(&self, email: &EmailAddress) -> Result<(), InvalidPassword> {
            self.validate_for_email(email)
        }
        pub fn fits_name(&self, name: &str) -> Result<(), InvalidPassword> {
            self.validate_for_username(name)
        }
    }

    impl PhoneMessageReader<'_> {
        pub fn written(&self, account: AccountId) -> Result<Vec<PhoneMessage>, FatalError> {
            self.messages(account)
        }
        pub fn due(&self, now_ms: u64, limit: usize) -> Result<(Vec<PhoneMessage>, Option<u64>), FatalError> {
            self.due_messages(now_ms, limit)
        }
    }

    impl PhoneProfile {
        pub fn wants(&self, channel: Channel, noted: &NotificationContent) -> bool {
            self.is_enabled(channel, noted)
        }
    }

    impl PhoneState {
        pub fn pending(&self, now_ms: u64) -> Option<&VerificationCode> {
            self.pending_code(now_ms)
        }
        pub fn unproved(&self) -> Option<&PhoneNumber> {
            self.unverified_number()
        }
    }

    impl Placement {
        pub const fn first(venue: u32, group: GroupId) -> Self {
            Self::initial(venue, group)
        }
        pub fn under_seizure(&self) -> Option<ForcedTakeover> {
            self.takeover_in_progress()
        }
        pub fn seized(&self) -> Option<ForcedTakeover> {
            self.unreconciled_takeover()
        }
    }

    impl RatingSummary {
        pub fn stars(&self) -> u64 {
            self.total_stars()
        }
        pub fn take(&mut self, stars: Stars) {
            self.remove(stars)
        }
        pub fn and(self, other: &Self) -> Self {
            self.merged_with(other)
        }
    }

    impl RefreshToken {
        pub fn text(&self) -> String {
            self.encode()
        }
    }

    impl Revocations {
        pub fn follow<'c>(
            &self,
            changes: impl IntoIterator<Item = &'c crate::accounts::Change>,
            now_ms: u64,
        ) {
            self.apply_changes(changes, now_ms)
        }
    }

    impl Schedule {
        pub const NOMINAL: Self = Self::PLACEHOLDER;
        pub fn hall_until_ms(&self) -> u64 {
            self.occupied_until_ms()
        }
    }

    impl SeatFlags {
        pub const APART: u8 = Self::GAP_BEFORE;
        pub const RESTRICTED: u8 = Self::RESTRICTED_VIEW;
        pub const fn with_view(self, is_restricted: bool) -> Self {
            self.with_restricted_view(is_restricted)
        }
        pub const fn apart(self) -> bool {
            self.has_gap_before()
        }
    }

    impl SeatMap {
        pub fn remoteness(&self, seat: usize) -> Option<u32> {
            self.squared_focal_distance(seat)
        }
    }

    impl SharedDirectoryView {
        pub fn now(&self) -> Arc<DirectoryView> {
            self.current()
        }
        pub fn changes(&self) -> watch::Receiver<u64> {
            self.subscribe()
        }
        pub fn take(&self, changes: &[crate::directory::Change]) {
            self.apply_changes(changes)
        }
    }

    impl Subscribers {
        pub fn nobody() -> Self {
            Self::empty()
        }
    }

    impl UserAgent {
        pub fn is_person(&self) -> bool {
            self.is_human()
        }
        pub fn program(&self) -> Option<&str> {
            self.client_name()
        }
        pub fn system(&self) -> Option<&'static str> {
            self.operating_system()
        }
    }

    impl VenueDetails {
        pub fn on_the_map(&self) -> Option<Point> {
            self.coordinates()
        }
    }

    impl Wallets {
        pub const OWNER: Partition = Self::PARTITION;
    }

    impl WebhookEventType {
        pub const fn word(self) -> &'static str {
            self.as_str()
        }
        pub fn by_word(word: &str) -> Option<Self> {
            Self::from_name(word)
        }
    }

    impl WebhookEventTypes {
        pub const fn are_none(self) -> bool {
            self.is_empty()
        }
    }

    impl<'s> crate::wallets::Snapshot<'s> {
        pub fn of_performance(
            &self,
            id: PerformanceId,
            after: Option<&RegistrationKey>,
            limit: usize,
        ) -> Result<Vec<Registration>, FatalError> {
            self.performance_registrations(id, after, limit)
        }
        pub fn on_device(&self, device: &str) -> Result<Vec<(String, u64)>, FatalError> {
            self.passes_on_device(device)
        }
    }

    impl<'t> Snapshot<'t> {
        pub fn waiting(&self) -> Result<Vec<(Endpoint, u64)>, FatalError> {
            self.endpoints_with_pending()
        }
        pub fn due(
            &self,
            endpoint: EndpointId,
            now_ms: u64,
            limit: usize,
        ) -> Result<(Vec<Delivery>, Option<u64>), FatalError> {
            self.due_deliveries(endpoint, now_ms, limit)
        }
        pub fn log(
            &self,
            endpoint: EndpointId,
            before: Option<DeliveryCursor>,
            limit: usize,
        ) -> Result<Vec<Delivery>, FatalError> {
            self.delivery_log(endpoint, before, limit)
        }
    }

    impl<'t> crate::accounts::Snapshot<'t> {
        pub fn reviewed(&self, account: AccountId, limit: usize) -> Result<Vec<EventId>, FatalError> {
            self.reviewed_events(account, limit)
        }
    }

    impl<'t> crate::catalog::Snapshot<'t> {
        pub fn item(&self, name: RecordId) -> Result<Option<Vec<u8>>, FatalError> {
            self.raw_record(name)
        }
        pub fn news_lead(&self) -> Result<u64, FatalError> {
            self.change_stamp_offset()
        }
        pub fn counter(&self) -> Result<u64, FatalError> {
            self.last_id_counter()
        }
        pub fn all(&self) -> Result<Vec<crate::catalog::Change>, FatalError> {
            self.all_as_changes()
        }
        pub fn away(&self) -> Result<BTreeSet<u32>, FatalError> {
            self.venues_elsewhere()
        }
    }

    impl<'t> crate::directory::Snapshot<'t> {
        pub fn all(&self) -> Result<Vec<crate::directory::Change>, FatalError> {
            self.all_as_changes()
        }
    }

    impl<'t> crate::messages::Snapshot<'t> {
        pub fn due_messages(
            &self,
            now_ms: u64,
            limit: usize,
        ) -> Result<(Vec<Message>, Option<u64>), FatalError> {
            let (due, next_ms) = self.due_emails(now_ms, limit)?;
            Ok((due.into_iter().filter_map(StoredMessage::into_base).collect(), next_ms))
        }
        pub fn for_each_pending(&self, inspect: &mut dyn FnMut(&Message)) -> Result<(), FatalError> {
            self.for_each_pending_email(&mut |message| {
                if let Some(base) = message.base() {
                    inspect(base);
                }
            })
        }
        pub fn due(&self, now_ms: u64, limit: usize) -> Result<(Vec<Message>, Option<u64>), FatalError> {
            self.due_messages(now_ms, limit)
        }
        pub const fn short(&self) -> PhoneMessageReader<'_> {
            self.phone_messages()
        }
        pub fn waiting(&self) -> Result<u64, FatalError> {
            self.pending_count()
        }
        pub fn language_of(&self, to: &EmailAddress) -> Result<Option<String>, FatalError> {
            self.recipient_language(to)
        }
        pub fn about(&self, to: &EmailAddress, order: OrderId) -> Result<Vec<Message>, FatalError> {
            self.messages_about_order(to, order)
        }
        pub fn told(
            &self,
            account: AccountId,
            before: Option<(u64, u128)>,
            limit: usize,
        ) -> Result<Vec<Notification>, FatalError> {
            self.notifications(account, before, limit)
        }
        pub fn unread(&self, account: AccountId) -> Result<usize, FatalError> {
            self.unread_count(account)
        }
        pub fn unwanted(&self, at: MailboxId, account: Option<AccountId>) -> Result<OptOuts, FatalError> {
            self.opt_outs(at, account)
        }
        pub fn announcing(&self, limit: usize) -> Result<Vec<Announcement>, FatalError> {
            self.pending_announcements(limit)
        }
        pub fn timed(&self, by: AccountId) -> Result<Vec<ScheduledMessage>, FatalError> {
            self.scheduled_messages(by)
        }
        pub fn timed_all(
            &self,
            after: Option<(AccountId, u128)>,
            limit: usize,
        ) -> Result<Vec<ScheduledMessage>, FatalError> {
            self.all_scheduled_messages(after, limit)
        }
        pub fn timed_sent(
            &self,
            message: &ScheduledMessage,
            performance: PerformanceId,
        ) -> Result<Option<u32>, FatalError> {
            self.scheduled_recipient_count(message, performance)
        }
        pub fn wished(
            &self,
            after: Option<PerformanceId>,
            limit: usize,
        ) -> Result<Vec<PerformanceId>, FatalError> {
            self.performances_with_waitlist(after, limit)
        }
        pub fn wishes(
            &self,
            performance: PerformanceId,
            behind: u64,
            limit: usize,
        ) -> Result<Vec<(u64, WaitlistEntry)>, FatalError> {
            self.waitlist_entries(performance, behind, limit)
        }
        pub fn calls(&self, performance: PerformanceId) -> Result<WaitlistProgress, FatalError> {
            self.waitlist_progress(performance)
        }
    }

    impl<'t> crate::reviews::Snapshot<'t> {
        pub fn all(&self) -> Result<Vec<Change>, FatalError> {
            self.all_summaries()
        }
    }

    impl<'t> crate::support::Snapshot<'t> {
        pub fn lines(&self, id: ConversationId) -> Result<Vec<SupportMessage>, FatalError> {
            self.conversation_messages(id)
        }
        pub fn line(&self, id: ConversationId, number: u16) -> Result<Option<SupportMessage>, FatalError> {
            self.conversation_message(id, number)
        }
        pub fn of_account(
            &self,
            account: AccountId,
            before: Option<ConversationId>,
            limit: usize,
        ) -> Result<Vec<Conversation>, FatalError> {
            self.account_conversations(account, before, limit)
        }
        pub fn queue(
            &self,
            state: ConversationStatus,
            after: Option<QueueCursor>,
            limit: usize,
        ) -> Result<Vec<Conversation>, FatalError> {
            self.conversations_by_status(state, after, limit)
        }
        pub fn letters(&self, limit: usize) -> Result<Vec<(Conversation, u16)>, FatalError> {
            self.pending_emails(limit)
        }
    }
}
