//! Former names of public items, so that programs written for earlier releases still compile. Do not use them in
//! new code.

#![doc(hidden)]

pub(crate) mod accounts {
    pub use crate::accounts::{AccountPatch as Patch, AccountService as Service, SessionTokens as SignedIn};
}

pub mod addresses {
    pub use crate::accounts::email_change::send_verification_email as ask_for_proof;
    pub use crate::accounts::email_change::*;
}

pub mod announcing {
    pub use crate::messaging::announcements::*;
    pub use crate::messaging::announcements::{
        count_recipients as reach, run_announcement_worker as bring_all,
    };
}

pub mod bouncing {
    pub use crate::messaging::bounces::*;
    pub use crate::messaging::bounces::{BounceToken as SentLetter, record_bounce as take_back};
}

pub(crate) mod catalog {
    pub use crate::catalog::{
        CatalogWriter as Writer, downgrade_seat_map as fit_to_level,
        full_refund_deadline_ms as whole_until_ms,
    };
}

pub mod choices {
    pub use crate::messaging::email_preferences::*;
    pub use crate::messaging::email_preferences::{
        UnsubscribeLink as LetterLink, fetch_opt_outs as unwanted, set_opt_outs as choose,
        unsubscribe as refuse,
    };
}

pub mod counting {
    pub use crate::selling::sales_totals::*;
    pub use crate::selling::sales_totals::{
        ChangedPerformances as Arrivals, run_sales_count_worker as count_all,
    };
}

pub mod devices {
    pub use crate::accounts::new_device_alerts::notify_new_device as tell_of_sign_in;
    pub use crate::accounts::new_device_alerts::*;
}

pub mod finding {
    pub use crate::search::*;
    pub use crate::search::{
        IndexStatus as Standing, IndexingProgress as Progress, SearchError as Unfound,
        SearchService as Finder,
    };

    pub mod documents {
        pub use crate::search::documents::*;
        pub use crate::search::documents::{
            SoldSeatsLookup as Sold, accessibility_flag_for as searched, event_documents as of_event,
            performer_document as of_person, performer_key as person_key, timestamp_from_ms as instant,
            venue_coordinates as point_of, venue_document as of_venue,
        };
    }

    pub mod indexer {
        pub use crate::search::indexer::*;
        pub use crate::search::indexer::{
            run_indexer as follow, run_supervised_indexer as follow_supervised,
        };
    }

    pub mod nearby {
        pub use crate::search::nearby::*;
        pub use crate::search::nearby::{
            GridCell as Spot, GridSquare as Degree, NearbyCache as Nearby, grid_square_of as degree_of,
        };
    }

    pub mod shelves {
        pub use crate::search::themed_lists::*;
        pub use crate::search::themed_lists::{
            MAX_EVENTS_PER_LIST as SHELF_EVENTS, MAX_PERFORMANCES_PER_VENUE as DATES_EACH_MAX,
            ThemedLists as Shelves, is_nearly_sold_out as has_few,
        };
    }

    pub mod taste {
        pub use crate::search::recommendations::*;
        pub use crate::search::recommendations::{
            Recommendation as Picked, RecommendationReason as Because, SearchArea as Whereabouts,
            TasteProfile as Taste,
        };
    }
}

pub mod links {
    pub use crate::accounts::signed_links::LinkAction as Right;
    pub use crate::accounts::signed_links::*;
}

pub mod news {
    pub use crate::messaging::follower_notifications::*;
    pub use crate::messaging::follower_notifications::{
        notify_followers as tell_news, run_follower_worker as tell_all,
    };
}

pub(crate) mod office {
    pub use crate::office::{read_ledger as read, submit_action as act};

    pub(crate) mod branches {
        pub use crate::office::branches::{
            return_allotment_action as giving_back, run_branch_sync_worker as tend_all,
        };
    }

    pub(crate) mod door {
        pub use crate::office::door::{
            admits_performance as is_for, encrypt_for_ticket as seal, submit_scan as decide,
            verify_ticket_code as read,
        };
    }

    pub(crate) mod printer {
        pub use crate::office::printer::PrinterFault as Fault;
    }

    /// These searches leave out the orders that await a bank transfer.
    pub(crate) mod search {
        use marquee_cluster::replica::{Failure, Replica};
        use marquee_ledger::layout::SeatIndex;
        use marquee_ledger::{OfficeId, OrderId, PerformanceId};

        use crate::office::search::{
            Matches, VenueCursor, find_by_number, find_by_seat, find_in_performance, find_in_venue,
        };

        pub fn by_number(
            replica: &Replica,
            office: OfficeId,
            text: &str,
        ) -> Result<Option<Matches>, Failure> {
            Ok(find_by_number(replica, office, text)?.map(paid))
        }
        pub fn by_seat(
            replica: &Replica,
            performance: PerformanceId,
            seat: SeatIndex,
        ) -> Result<Matches, Failure> {
            find_by_seat(replica, performance, seat).map(paid)
        }
        pub fn in_performance(
            replica: &Replica,
            performance: PerformanceId,
            text: &str,
            after: Option<OrderId>,
            limit: usize,
        ) -> Result<(Matches, Option<OrderId>), Failure> {
            let (found, next) = find_in_performance(replica, performance, text, after, limit)?;
            Ok((paid(found), next))
        }
        pub fn in_venue(
            replica: &Replica,
            office: OfficeId,
            preferred: Option<PerformanceId>,
            text: &str,
            cursor: Option<VenueCursor>,
            limit: usize,
        ) -> Result<(Matches, Option<VenueCursor>), Failure> {
            let (found, next) = find_in_venue(replica, office, preferred, text, cursor, limit)?;
            Ok((paid(found), next))
        }

        fn paid(mut found: Matches) -> Matches {
            found.orders.retain(|order| !order.awaits_transfer());
            found
        }
    }

    pub(crate) mod staff {
        pub use crate::office::staff::{
            clerk_by_account as by_account, clerk_by_password as by_password, encode_password_hash as kept,
            hash_secret as hash_of, may_manage_offices as manages, member_by_key as by_key,
            office_venue as venue_of,
        };
    }

    pub(crate) mod terminal {
        pub use crate::office::terminal::request_payment as ask;
    }
}

pub(crate) mod outbox {
    pub use crate::outbox::{
        Discrepancy as Difference, DiscrepancyKind as Told, GatewayWebhookError as WebhookRefused,
        ReconciliationPage as Compared, TaskChannel as Door,
    };
}

pub mod patrolling {
    pub use crate::selling::consistency_check::run_consistency_worker as patrol_all;
    pub use crate::selling::consistency_check::*;
}

pub mod pictures {
    pub use crate::catalog::images::*;
    pub use crate::catalog::images::{
        AddImageError as AddError, ImageService as Pictures, InvalidImage as Unfit,
        MAX_CONCURRENT_UPLOADS as UPLOADS_MAX, RenditionCache as Renditions,
    };
}

pub mod posting {
    pub use crate::messaging::email_delivery::*;
    pub use crate::messaging::email_delivery::{
        ComposeError as Uncomposed, EmailComposer as Composer, MessageSignal as Slot,
        STOPPED_REASON as STOPPED, cancel_email as stop, emails_for_order as written_about,
        resend_email as write_again, resend_tickets as write_tickets, run_email_worker as post_all,
    };
}

pub mod publishing {
    pub use crate::catalog::publishing::run_publishing_worker as publish_all;
    pub use crate::catalog::publishing::*;
}

pub mod recovery {
    pub use crate::accounts::recovery::*;
    pub use crate::accounts::recovery::{
        send_booking_list as find_bookings, send_password_reset as forgot_password,
    };
}

pub mod relaying {
    pub use crate::messaging::sms_and_push::*;
    pub use crate::messaging::sms_and_push::{
        SmsPushComposer as ShortComposer, run_sms_push_worker as relay_all,
    };
}

pub mod reminding {
    pub use crate::messaging::reminders::*;
    pub use crate::messaging::reminders::{
        ReminderProgress as Reminded, queue_due_reminders as remind_now, run_reminder_worker as remind_all,
    };
}

pub mod reviews {
    pub use crate::catalog::reviews::set_reply as answer;
    pub use crate::catalog::reviews::*;
}

pub(crate) mod selling {
    pub use crate::selling::{
        PerformanceDetails as Showing, SalesError as NotDone, SalesService as Selling,
        SeatMapState as SeatsNow, availability_of as free_of,
    };

    pub mod books {
        pub use marquee_cluster::books::{finding, minutes, takings};

        pub use crate::selling::reports::MAX_SCANNED_ORDERS as LOOKED_MAX;
        pub use crate::selling::reports::*;

        pub mod analysis {
            pub use crate::selling::reports::analysis::*;
            pub use crate::selling::reports::analysis::{
                SalesAnalysis as Analysis, add_daily_sales as add_days, date_to_day as day_of,
                day_to_date as date_of,
            };
        }

        pub mod asking {
            pub use crate::selling::reports::queries::SeatStatusCounts as PlaceCounts;
            pub use crate::selling::reports::queries::*;
        }

        pub mod counted {
            pub use crate::selling::reports::revenue_cache::*;
            pub use crate::selling::reports::revenue_cache::{RevenueCache as Counts, RevenueScope as Of};
        }

        pub mod seeking {
            pub use crate::selling::reports::support_search::*;
            pub use crate::selling::reports::support_search::{
                MAX_RESULTS as FOUND_MAX, OrderMatches as Sought,
            };
        }
    }

    pub(crate) mod codes {
        pub use crate::selling::codes::code_expiry_ms as admits_until_ms;
    }

    pub(crate) mod hall {
        pub use crate::selling::hall::{SeatIdPrefix as Tag, SeatOrAreaId as PlaceId};
    }

    pub(crate) mod live {
        pub use crate::selling::live::{LiveUpdates as Live, SeatSnapshot as Base, SeatStreamItem as News};
    }

    pub(crate) mod mirror {
        pub use crate::selling::mirror::SeatMirror as Mirror;
    }

    pub(crate) mod orders {
        pub use crate::selling::orders::OrderWithReceipt as Proved;
    }

    mod placement {
        use marquee_ledger::command::{HoldRequest, OrderRequest, PaymentChoice, PlacedHold};
        use marquee_ledger::order::Buyer;
        use marquee_ledger::placement::{OrderPlacement, OrderSeats};
        use marquee_ledger::waiting_room::RoomPass;
        use marquee_ledger::{OrderId, RequestKey};

        use crate::selling::unpaid_limit::ClientNetwork;
        use crate::selling::{SalesError, SalesService};

        impl SalesService {
            pub async fn place_order(
                &self,
                key: Option<RequestKey>,
                request: OrderRequest,
            ) -> Result<OrderId, SalesError> {
                self.submit_order(None, key, request.into()).await
            }
            pub async fn buy(
                &self,
                from: Option<ClientNetwork>,
                key: Option<RequestKey>,
                hold: HoldRequest,
                buyer: Buyer,
                payment: PaymentChoice,
            ) -> Result<OrderId, SalesError> {
                self.buy_with_pass(from, key, hold, buyer, payment, None).await
            }
            pub async fn buy_with_pass(
                &self,
                from: Option<ClientNetwork>,
                key: Option<RequestKey>,
                hold: HoldRequest,
                buyer: Buyer,
                payment: PaymentChoice,
                pass: Option<RoomPass>,
            ) -> Result<OrderId, SalesError> {
                let seats = OrderSeats::New { request: Box::new(hold), pass };
                self.submit_order(from, key, OrderPlacement::new(seats, buyer, payment)).await
            }
            pub async fn place_hold_with_pass(
                &self,
                from: Option<ClientNetwork>,
                key: Option<RequestKey>,
                request: HoldRequest,
                pass: Option<RoomPass>,
            ) -> Result<PlacedHold, SalesError> {
                self.hold_seats(from, key, request, pass).await
            }
        }
    }

    pub mod rights {
        pub use crate::selling::permissions::*;
        pub use crate::selling::permissions::{
            CallerCredentials as Asker, OrderRole as Standing, TicketRole as Hand,
            transfer_token as invitation,
        };
    }

    pub(crate) mod tickets {
        pub use crate::selling::tickets::tickets_transferred_to as given;
    }

    pub mod unpaid {
        pub use crate::selling::unpaid_limit::*;
        pub use crate::selling::unpaid_limit::{
            ClientNetwork as Network, UnpaidLimitExceeded as TooMuchUnpaid, UnpaidSeatLimiter as Unpaid,
        };
    }
}

pub(crate) mod support {
    pub use crate::support::{
        AgentScope as Reach, NewSupportMessage as Saying, SupportQueuePage as Listed, add_message as say,
        list_for_agent as list_to_help, list_for_requester as list_own, open_conversation as open,
        parse_order_reference as order_named, read_as_agent as read_to_help, read_as_requester as read_own,
        requester_email as address_of, set_state as mark,
    };

    pub mod letters {
        pub use crate::support::emails::*;
        pub use crate::support::emails::{
            SupportEmailSignal as Answers, run_support_email_worker as write_all,
        };
    }

    pub mod waiting {
        pub use crate::support::open_count::*;
        pub use crate::support::open_count::{MAX_COUNT as COUNTED_MAX, OpenCountCache as Waiting};
    }
}

pub mod telling {
    pub use crate::messaging::queueing::*;
    pub use crate::messaging::queueing::{
        delete_account_messages as forget, mark_notifications_read as read, queue_messages as tell,
    };
}

pub mod timing {
    pub use crate::messaging::scheduled::*;
    pub use crate::messaging::scheduled::{
        FanoutProgress as Writing, count_recipients as reach, delete_scheduled_message as remove,
        next_send as next, queue_due_messages as write_due, run_scheduled_message_worker as write_all,
        save_scheduled_message as put,
    };
}

pub mod viewing {
    pub use crate::selling::view_counts::*;
    pub use crate::selling::view_counts::{ViewCounter as Views, run_view_count_worker as count_all};
}

pub mod waiting {
    pub use crate::selling::waitlist::*;
    pub use crate::selling::waitlist::{
        join_waitlist as wish, leave_waitlist as unwish, notify_due_waitlists as call_now,
        run_waitlist_worker as call_all,
    };
}

pub mod wallets {
    pub use crate::selling::wallets::*;
    pub use crate::selling::wallets::{
        PassComposer as Composer, fetch_orders as orders, pass_auth_token as token, pass_ticket_code as code,
        timestamp_from_ms as timestamp,
    };

    pub mod updating {
        pub use crate::selling::wallets::pass_updates::run_pass_update_worker as update_all;
        pub use crate::selling::wallets::pass_updates::*;
    }
}

pub(crate) mod webhooks {
    pub use crate::webhooks::{
        EndpointPatch as Changes, WebhookEndpoints as Webhooks, delete_account_endpoints as forget,
    };

    pub mod delivering {
        pub use crate::webhooks::delivery::*;
        pub use crate::webhooks::delivery::{WebhookSignal as Slot, run_webhook_worker as deliver_all};
    }
}

mod datetime_methods {
    use marquee_texts::Language;

    use crate::datetime::{ConventionDetector, DateTimeConventions, DayMonthOrder};

    impl ConventionDetector {
        pub fn look_at(&mut self, text: &str) {
            self.add_sample(text)
        }
        pub fn habits(self, country: &str) -> DateTimeConventions {
            self.conventions(country)
        }
        pub fn order(self, country: &str) -> Option<DayMonthOrder> {
            self.day_month_order(country)
        }
    }

    impl DayMonthOrder {
        pub fn of_country(country: &str) -> Option<Self> {
            Self::for_country(country)
        }
        pub fn of_reader(language: Language, country: &str) -> Option<Self> {
            Self::for_locale(language, country)
        }
    }
}

mod methods {
    use std::collections::BTreeSet;
    use std::net::{IpAddr, SocketAddr};
    use std::sync::Arc;
    use std::time::Duration;

    use bytes::Bytes;
    use http::HeaderMap;
    use jiff::tz::TimeZone;
    use marquee_cluster::public_cache::SeatAvailability;
    use marquee_cluster::replica::{Failure, Replica};
    use marquee_cluster::reports::sales::{DayRange, SalesSummary, SeatSalesCounts};
    use marquee_ledger::command::{CancellingParty, HoldRequest, OrderRequest, PlacedHold};
    use marquee_ledger::layout::SeatIndex;
    use marquee_ledger::order::Buyer;
    use marquee_ledger::read::Availability;
    use marquee_ledger::{
        AccountId, BookingNumber, Hold, HoldId, Money, Order, OrderId, PerformanceId, RequestKey, TicketId,
        read,
    };
    use marquee_payments::PaymentForm;
    use marquee_pictures::MasterImage;
    use marquee_search::feed::{Candidate, Interests};
    use marquee_search::index::Index;
    use marquee_search::places::Point;
    use marquee_state::accounts::{Account, Claims, EmailAddress, Password, Roles};
    use marquee_state::catalog::cache::CatalogIndex;
    use marquee_state::catalog::command::Actor;
    use marquee_state::catalog::entity::Performance;
    use marquee_state::catalog::images::ImageMetadataEdit;
    use marquee_state::catalog::presentation::{CatalogImage, ImageHash};
    use marquee_state::directory::SharedDirectoryView;
    use marquee_state::keys::{PublicKeys, SecretKey};
    use marquee_state::messages::MessageDraft;
    use marquee_state::webhooks::{Delivery, DeliveryCursor, DeliveryId, Endpoint, EndpointId, Secret};
    use tokio::sync::watch;

    use crate::accounts::AccountService;
    use crate::accounts::signed_links::{AccountLink, LinkAction};
    use crate::catalog::images::{Album, Encoding, ImageService, InvalidImage, RenditionCache};
    use crate::catalog::{CatalogWriter, WriteError};
    use crate::messaging::bounces::BounceToken;
    use crate::messaging::email_preferences::UnsubscribeLink;
    use crate::office::printer::{Printer, PrinterFault};
    use crate::outbox::{GatewayWebhookError, Outbox};
    use crate::search::nearby::{GridCell, GridSquare, NearbyCache};
    use crate::search::recommendations::{Recommendation, SearchArea, TasteProfile};
    use crate::search::themed_lists::ThemedLists;
    use crate::search::{IndexStatus, SearchError, SearchService};
    use crate::selling::codes::{TicketClaims, TicketKeys};
    use crate::selling::hall::{HallMap, SeatIdPrefix, SeatOrAreaId};
    use crate::selling::live::{LiveUpdates, SeatSnapshot, SeatWatch};
    use crate::selling::mirror::SeatMirror;
    use crate::selling::orders::OrderWithReceipt;
    use crate::selling::permissions::{CallerCredentials, OrderRole, TicketRole};
    use crate::selling::reports::analysis::SalesAnalysis;
    use crate::selling::reports::queries::SeatStatusCounts;
    use crate::selling::reports::revenue::RevenueTotals;
    use crate::selling::reports::revenue_cache::RevenueScope;
    use crate::selling::reports::support_search::OrderMatches;
    use crate::selling::unpaid_limit::ClientNetwork;
    use crate::selling::view_counts::ViewCounter;
    use crate::selling::{PerformanceDetails, SalesError, SalesService, SeatMapState};
    use crate::support::AgentScope;
    use crate::webhooks::WebhookEndpoints;

    impl AccountLink {
        pub fn is_for(&self, address: &EmailAddress) -> bool {
            self.was_sent_to(address)
        }
        pub fn account_in(token: &str) -> Option<AccountId> {
            Self::unverified_account_id(token)
        }
        pub fn read_password(token: &str, secret: &SecretKey, now_ms: u64) -> Option<Self> {
            Self::parse_reset_token(token, secret, now_ms)
        }
        pub fn read_address(token: &str, right: LinkAction, secret: &SecretKey, now_ms: u64) -> Option<Self> {
            Self::parse_email_token(token, right, secret, now_ms)
        }
    }

    impl AccountService<'_> {
        pub async fn prove_address(
            &self,
            by: &Claims,
            link: Option<AccountLink>,
        ) -> Result<Account, crate::accounts::Error> {
            self.verify_email(by, link).await
        }
        pub async fn keep_address(
            &self,
            link: Option<AccountLink>,
            password: Password,
        ) -> Result<EmailAddress, crate::accounts::Error> {
            self.revert_email_change(link, password).await
        }
    }

    impl AgentScope {
        pub fn of(account: AccountId, roles: Roles) -> Option<Self> {
            Self::from_roles(account, roles)
        }
    }

    impl Album {
        pub fn pictures(&self) -> &[CatalogImage] {
            self.images()
        }
        pub fn picture(&self, hash: ImageHash) -> Option<&CatalogImage> {
            self.image(hash)
        }
        pub async fn describe(
            &mut self,
            key: Option<RequestKey>,
            hash: ImageHash,
            caption: ImageMetadataEdit,
        ) -> Result<(), WriteError> {
            self.update_caption(key, hash, caption).await
        }
        pub async fn order(
            &mut self,
            key: Option<RequestKey>,
            hashes: Vec<ImageHash>,
        ) -> Result<(), WriteError> {
            self.reorder(key, hashes).await
        }
    }

    impl BounceToken {
        pub fn of(draft: &MessageDraft) -> Self {
            Self::from_draft(draft)
        }
        pub fn address(self, returns: &str, secret: &SecretKey) -> Option<String> {
            self.bounce_address(returns, secret)
        }
        pub fn named_in(message: &[u8], secret: &SecretKey) -> Option<Self> {
            Self::find_in(message, secret)
        }
    }

    impl crate::Problem {
        pub fn error(self, pointer: impl Into<String>, detail: impl Into<String>) -> Self {
            self.with_field_error(pointer, detail)
        }
        pub fn error_at(self, line: usize, pointer: impl Into<String>, detail: impl Into<String>) -> Self {
            self.with_field_error_at(line, pointer, detail)
        }
        pub fn with(self, member: &str, value: impl Into<serde_json::Value>) -> Self {
            self.with_extension(member, value)
        }
        pub fn faulty(faults: Vec<marquee_state::catalog::validation::FieldFault>) -> Self {
            Self::invalid_fields(faults)
        }
        pub fn hold_lapsed() -> Self {
            Self::hold_expired()
        }
        pub fn too_many_places() -> Self {
            Self::too_many_seats()
        }
        pub fn words(&self) -> String {
            self.message()
        }
        pub fn member(&self, name: &str) -> Option<&serde_json::Value> {
            self.extension(name)
        }
    }

    impl CallerCredentials {
        pub const fn signed(claims: &Claims) -> Self {
            Self::from_claims(claims)
        }
    }

    impl CatalogWriter {
        pub const fn by(&self) -> Actor {
            self.actor()
        }
        pub const fn home(&self) -> &Replica {
            self.replica()
        }
    }

    impl ClientNetwork {
        pub fn of(address: IpAddr) -> Self {
            Self::from_ip(address)
        }
        pub fn site(self) -> Option<(Self, Self)> {
            self.ipv6_site_range()
        }
    }

    impl GridCell {
        pub fn around(point: Point, radius_km: f64) -> Option<Self> {
            Self::containing(point, radius_km)
        }
    }

    impl HallMap {
        pub const fn tag(&self) -> SeatIdPrefix {
            self.id_prefix()
        }
    }

    impl crate::cluster::status_types::HealthFinding {
        pub fn told(&self, texts: marquee_texts::Texts) -> String {
            self.localized_text(texts)
        }
    }

    impl ImageService {
        pub async fn receive<E: From<InvalidImage>>(
            &self,
            upload: impl Future<Output = Result<Bytes, E>>,
        ) -> Result<MasterImage, E> {
            self.receive_upload(upload).await
        }
    }

    impl LiveUpdates {
        pub fn begin_anew(&self, performance: PerformanceId) {
            self.reset_watchers(performance)
        }
    }

    impl NearbyCache {
        pub fn note(&self, degrees: impl IntoIterator<Item = GridSquare>, commit: u64) {
            self.invalidate(degrees, commit)
        }
    }

    impl Outbox {
        pub fn begin(&self) {
            self.launch()
        }
        pub fn form(&self, gateway: &str, amount: Money) -> Option<PaymentForm> {
            self.payment_form(gateway, amount)
        }
        pub fn under_way(&self) -> usize {
            self.running_tasks()
        }
        pub async fn rest(&self) {
            self.stop().await
        }
        pub async fn webhook(
            &self,
            gateway: &str,
            headers: &HeaderMap,
            body: &[u8],
        ) -> Result<(), GatewayWebhookError> {
            self.handle_webhook(gateway, headers, body).await
        }
        pub fn anonymise_soon(&self) {
            self.trigger_anonymization()
        }
        pub fn write_to_organizers(&self) {
            self.enable_dispute_emails()
        }
    }

    impl Printer {
        pub async fn ready(address: SocketAddr) -> Result<Self, PrinterFault> {
            Self::connect(address).await
        }
    }

    impl RenditionCache {
        pub async fn file(&self, hash: ImageHash, width: u32, encoding: Encoding) -> Option<Bytes> {
            self.get_or_render(hash, width, encoding).await
        }
    }

    impl SalesService {
        pub fn language(&self, tag: &str) -> String {
            self.order_language(tag)
        }
        pub fn seller(&self) -> String {
            self.seller_name()
        }
        pub fn gateway(&self) -> &'static str {
            self.gateway_name()
        }
        pub fn places_max(&self) -> u32 {
            self.max_seats_per_hold()
        }
        pub fn keys(&self) -> &TicketKeys {
            self.ticket_keys()
        }
        pub fn showing(&self, id: PerformanceId) -> Option<PerformanceDetails> {
            self.performance_details(id)
        }
        pub fn showing_or_draft(&self, id: PerformanceId) -> Option<PerformanceDetails> {
            self.performance_details_or_draft(id)
        }
        pub fn map_of(&self, performance: &Performance) -> Result<Arc<HallMap>, Failure> {
            self.seat_map(performance)
        }
        pub fn seats_now(&self, id: PerformanceId) -> Result<Option<SeatMapState>, Failure> {
            self.current_seats(id)
        }
        pub fn sold(&self, id: PerformanceId) -> Result<Option<read::Performance>, Failure> {
            self.ledger_performance(id)
        }
        pub fn free(&self, ids: &[PerformanceId]) -> Result<Vec<Option<SeatAvailability>>, Failure> {
            self.availability(ids)
        }
        pub fn full(
            &self,
            ids: impl IntoIterator<Item = PerformanceId>,
        ) -> Result<BTreeSet<PerformanceId>, Failure> {
            self.sold_out_performances(ids)
        }
        pub async fn begin_watch(
            &self,
            id: PerformanceId,
            watch: &mut SeatWatch,
        ) -> Result<Option<Arc<SeatSnapshot>>, Failure> {
            self.begin_seat_watch(id, watch).await
        }
        pub fn code(
            &self,
            order: &Order,
            index: u8,
            performance: &Performance,
            asker: &CallerCredentials,
        ) -> Option<String> {
            self.ticket_code(order, index, performance, asker)
        }
        pub async fn transfer(
            &self,
            key: Option<RequestKey>,
            ticket: TicketId,
            to: Buyer,
        ) -> Result<(), SalesError> {
            self.transfer_ticket(key, ticket, to).await
        }
        pub async fn accept(
            &self,
            key: Option<RequestKey>,
            argument_1: (TicketId, u32),
            holder: Buyer,
            secret: marquee_ledger::command::Secret,
        ) -> Result<(), SalesError> {
            self.accept_transfer(key, argument_1, holder, secret).await
        }
        pub async fn call_back(&self, key: Option<RequestKey>, ticket: TicketId) -> Result<(), SalesError> {
            self.cancel_transfer(key, ticket).await
        }
        pub async fn given_to(
            &self,
            account: AccountId,
            before: Option<OrderId>,
            limit: usize,
        ) -> Result<Vec<OrderWithReceipt>, Failure> {
            self.orders_transferred_to(account, before, limit).await
        }
        pub async fn bought_by(
            &self,
            account: AccountId,
            before: Option<OrderId>,
            limit: usize,
        ) -> Result<Vec<OrderWithReceipt>, Failure> {
            self.orders_bought_by(account, before, limit).await
        }
        pub async fn concerning(
            &self,
            account: AccountId,
            before: Option<OrderId>,
            limit: usize,
        ) -> Result<Vec<OrderWithReceipt>, Failure> {
            self.orders_involving(account, before, limit).await
        }
        pub fn standing(&self, order: &Order, asker: &CallerCredentials) -> Option<OrderRole> {
            self.order_role(order, asker)
        }
        pub fn hand(&self, order: &Order, index: u8, asker: &CallerCredentials) -> Option<TicketRole> {
            self.ticket_role(order, index, asker)
        }
        pub async fn order(
            &self,
            key: Option<RequestKey>,
            request: OrderRequest,
        ) -> Result<OrderId, SalesError> {
            self.place_order(key, request).await
        }
        pub async fn settled(
            &self,
            id: OrderId,
            wait: Duration,
        ) -> Result<Option<OrderWithReceipt>, Failure> {
            self.await_payment(id, wait).await
        }
        pub fn proved(&self, id: OrderId) -> Result<Option<OrderWithReceipt>, Failure> {
            self.order_with_receipt(id)
        }
        pub async fn orders_of(
            &self,
            account: AccountId,
            before: Option<OrderId>,
            limit: usize,
        ) -> Result<Vec<OrderWithReceipt>, Failure> {
            self.account_orders(account, before, limit).await
        }
        pub async fn numbered(&self, number: BookingNumber) -> Result<Option<OrderId>, Failure> {
            self.find_by_booking_number(number).await
        }
        pub async fn buyer_of(&self, account: AccountId, name: Option<String>) -> Result<Buyer, Failure> {
            self.default_buyer(account, name).await
        }
        pub async fn cancel(
            &self,
            key: Option<RequestKey>,
            order: OrderId,
            tickets: Vec<TicketId>,
            ground: CancellingParty,
            reason: String,
            by: Option<AccountId>,
        ) -> Result<(), SalesError> {
            self.cancel_tickets(key, order, tickets, ground, reason, by).await
        }
        pub async fn note_coming(&self, order: OrderId) -> Result<(), SalesError> {
            self.confirm_attendance(order).await
        }
        pub async fn hold(
            &self,
            from: Option<ClientNetwork>,
            key: Option<RequestKey>,
            request: HoldRequest,
        ) -> Result<PlacedHold, SalesError> {
            self.place_hold(from, key, request).await
        }
        pub fn hold_for(
            &self,
            id: HoldId,
            secret: Option<marquee_ledger::command::Secret>,
            account: Option<AccountId>,
            now_ms: u64,
        ) -> Result<Hold, SalesError> {
            self.authorized_hold(id, secret, account, now_ms)
        }
        pub fn secret_of(
            &self,
            id: HoldId,
            account: AccountId,
        ) -> Result<Option<marquee_ledger::command::Secret>, Failure> {
            self.hold_secret(id, account)
        }
        pub async fn release(
            &self,
            key: Option<RequestKey>,
            hold: HoldId,
            secret: marquee_ledger::command::Secret,
        ) -> Result<(), SalesError> {
            self.release_hold(key, hold, secret).await
        }
        pub async fn extend(
            &self,
            key: Option<RequestKey>,
            hold: HoldId,
            secret: marquee_ledger::command::Secret,
        ) -> Result<u64, SalesError> {
            self.extend_hold(key, hold, secret).await
        }
        pub async fn seek(&self, text: &str, seller: Option<AccountId>) -> OrderMatches {
            self.search_orders(text, seller).await
        }
        pub async fn bought_at(&self, address: &EmailAddress, seller: Option<AccountId>) -> OrderMatches {
            self.orders_by_email(address, seller).await
        }
        pub fn place_counts(&self, ids: &[PerformanceId]) -> Result<Vec<Option<SeatStatusCounts>>, Failure> {
            self.seat_counts(ids)
        }
        pub async fn takings(&self, of: RevenueScope, wait: Duration) -> Option<Arc<RevenueTotals>> {
            self.revenue(of, wait).await
        }
        pub async fn takings_now(&self, performance: PerformanceId) -> Result<RevenueTotals, Failure> {
            self.uncached_revenue(performance).await
        }
        pub fn is_removable(&self, performance: PerformanceId) -> Result<bool, Failure> {
            self.is_performance_deletable(performance)
        }
        pub async fn analysis(
            &self,
            performances: &[Arc<Performance>],
            period: DayRange,
        ) -> Result<SalesAnalysis, Failure> {
            self.analyze_sales(performances, period).await
        }
        pub async fn sales_of_each(
            &self,
            performances: &[Arc<Performance>],
        ) -> Result<Vec<SalesSummary>, Failure> {
            self.sales_per_performance(performances).await
        }
        pub async fn sold_places(
            &self,
            performances: Vec<PerformanceId>,
        ) -> Result<SeatSalesCounts, Failure> {
            self.seat_sales_counts(performances).await
        }
    }

    impl SearchService {
        pub async fn shelves(self: &Arc<Self>, near: Option<Point>, now_ms: u64) -> Arc<ThemedLists> {
            self.themed_lists(near, now_ms).await
        }
        pub fn commits(&self) -> watch::Receiver<u64> {
            self.watch_commits()
        }
        pub fn standing(&self) -> IndexStatus {
            self.status()
        }
        pub fn zone_near(&self, point: Option<Point>) -> TimeZone {
            self.time_zone_near(point)
        }
        pub async fn candidates(
            self: &Arc<Self>,
            interests: Interests,
        ) -> Result<Arc<Vec<Candidate>>, Arc<SearchError>> {
            self.feed_candidates(interests).await
        }
        pub async fn run<T: Send + 'static>(
            self: &Arc<Self>,
            search: impl FnOnce(&Index) -> T + Send + 'static,
        ) -> Option<T> {
            self.run_search(search).await
        }
    }

    impl SeatIdPrefix {
        pub const fn seat(self, index: SeatIndex) -> SeatOrAreaId {
            self.seat_id(index)
        }
        pub fn area(self, index: u16) -> SeatOrAreaId {
            self.area_id(index)
        }
    }

    impl SeatMirror {
        pub fn subscriptions(&self) -> usize {
            self.subscription_count()
        }
        pub async fn current(&self, performance: PerformanceId) -> Result<Option<u64>, Failure> {
            self.current_seq(performance).await
        }
    }

    impl SeatStatusCounts {
        pub fn of(sold: &read::Performance) -> Self {
            Self::from_performance(sold)
        }
    }

    impl SeatWatch {
        pub async fn begin<E>(
            &mut self,
            build: impl AsyncFnOnce() -> Result<Option<Availability>, E>,
        ) -> Result<Option<Arc<SeatSnapshot>>, E> {
            self.initial_snapshot(build).await
        }
        pub const fn seen(&self) -> u64 {
            self.last_seq()
        }
    }

    impl TasteProfile {
        pub fn pick(
            &self,
            catalog: &CatalogIndex,
            candidates: &[Candidate],
            from: SearchArea,
            is_free: impl Fn(PerformanceId) -> bool,
            limit: usize,
        ) -> Vec<Recommendation> {
            self.recommend(catalog, candidates, from, is_free, limit)
        }
    }

    impl ThemedLists {
        pub fn around(
            catalog: &CatalogIndex,
            near: Option<Point>,
            now_ms: u64,
            free: impl Fn(PerformanceId) -> Option<SeatAvailability>,
        ) -> Self {
            Self::for_location(catalog, near, now_ms, free)
        }
    }

    impl TicketClaims {
        pub fn unverified(code: &str) -> Option<Self> {
            Self::parse_unverified(code)
        }
    }

    impl TicketKeys {
        pub fn in_cluster(self, views: Arc<SharedDirectoryView>, of_cluster: &PublicKeys) -> Self {
            self.with_cluster_keys(views, of_cluster)
        }
        pub fn code(&self, claims: &TicketClaims) -> String {
            self.sign_code(claims)
        }
        pub fn codes(&self, claims: &TicketClaims) -> Vec<String> {
            self.all_possible_codes(claims)
        }
        pub fn public(&self) -> impl Iterator<Item = (u32, [u8; 32])> {
            self.public_keys()
        }
        pub fn public_of(&self, venue: u32) -> Vec<(u32, [u8; 32])> {
            self.public_keys_for_venue(venue)
        }
    }

    impl TicketRole {
        pub const fn may_pass_on(self) -> bool {
            self.may_transfer()
        }
        pub const fn sees_addresses(self) -> bool {
            self.may_see_email_addresses()
        }
    }

    impl UnsubscribeLink {
        pub fn read(token: &str, secret: &SecretKey) -> Option<Self> {
            Self::from_token(token, secret)
        }
    }

    impl ViewCounter {
        pub fn note(&self, performance: PerformanceId) {
            self.record(performance)
        }
        pub async fn count(&self, replica: &Replica) {
            self.flush(replica).await
        }
    }

    impl<'a> AccountService<'a> {
        pub async fn choose_password(
            &self,
            link: Option<AccountLink>,
            password: Password,
        ) -> Result<EmailAddress, crate::accounts::Error> {
            self.reset_password(link, password).await
        }
    }

    impl<'r> WebhookEndpoints<'r> {
        pub const fn of(replica: &'r Replica, account: AccountId) -> Self {
            Self::for_account(replica, account)
        }
        pub fn log(
            self,
            id: EndpointId,
            before: Option<DeliveryCursor>,
            limit: usize,
        ) -> Result<Vec<Delivery>, crate::webhooks::Error> {
            self.delivery_log(id, before, limit)
        }
        pub async fn roll(self, id: EndpointId, secret: Secret) -> Result<Endpoint, crate::webhooks::Error> {
            self.rotate_secret(id, secret).await
        }
        pub async fn test(self, id: EndpointId) -> Result<DeliveryId, crate::webhooks::Error> {
            self.send_test_event(id).await
        }
    }
}

pub(crate) mod problem_kinds {
    pub use crate::kinds::ProblemKind as Kind;
}

pub(crate) mod problem_names {
    pub use crate::problem::CommandDisposition as Fate;
}
