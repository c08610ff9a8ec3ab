//! The route table, with one line per method and path.
//!
//! After the method and the path, every line has these columns:
//!
//! | Column | Type |
//! |---|---|
//! | Node that handles the request | [`RoutingRule`] |
//! | Required authorization | [`AccessRule`], with its [`Permission`] |
//! | Rate limit | [`RateLimitClass`] |
//! | Body size limit | [`BodyLimit`] |
//! | API, page or image | `RouteKind` |
//! | Cost, 1 or 4 | [`Route::cost`] |
//! | Behavior under overload | [`Shedding`] |
//! | Caches that may store the response | [`Caching`] |
//! | Audit log entry | [`Auditing`], with the action's name |
//!
//! Any number of [`RouteFlag`]s follow, each after a `+`, and then the name under which the handler is registered.
//! A seller's own host name serves only the routes with [`RouteFlag::SellerHost`].
//!
//! A seller's write needs an active organization, unless `needs` names a weaker [`Capability`] after the flags. A route
//! with several actions names the weakest one, and its use cases check the others. Sales are also checked there,
//! because the retry of a completed sale must succeed after a suspension.
//!
//! `docs/routes.md` is generated from this table.

use axum::http::Method;
use axum::routing::MethodFilter;
use marquee_state::organizations::{Capability, Permission};

use super::routing::{
    AccessRule, Auditing, BodyLimit, Caching, RateLimitClass, Route, RouteFlag, RouteKind, RoutePolicy,
    RoutingRule, Shedding,
};

macro_rules! permission {
    () => {
        None
    };
    ($permission:ident) => {
        Some(Permission::$permission)
    };
}

macro_rules! capability {
    () => {
        Capability::Operate
    };
    ($capability:ident) => {
        Capability::$capability
    };
}

macro_rules! routes {
    ($(
        $method:ident $path:literal $decider:ident $who:ident $(($permission:ident))? $rate:ident $body:ident
        $kind:ident $cost:literal $shedding:ident $caching:ident $auditing:ident $(($action:literal))?
        $(+ $flag:ident)* $(needs $capability:ident)? => $name:ident;
    )*) => {
        /// Numbers the routes in table order.
        #[allow(non_camel_case_types, clippy::upper_case_acronyms, reason = "the variants are named after the route constants")]
        enum RouteIndex { $($name),* }

        $(
            #[doc = concat!("`", stringify!($method), " ", $path, "`")]
            pub static $name: Route = Route {
                index: RouteIndex::$name as usize,
                method: Method::$method,
                filter: MethodFilter::$method,
                path: $path,
                decider: RoutingRule::$decider,
                who: AccessRule::$who,
                permission: permission!($($permission)?),
                rate: RateLimitClass::$rate,
                body: BodyLimit::$body,
            };
        )*

        /// Every route, in table order.
        pub static ALL: &[&Route] = &[$(&$name),*];

        /// The policy of every route, in table order.
        pub(crate) static POLICIES: &[RoutePolicy] = &[$(RoutePolicy {
            kind: RouteKind::$kind,
            cost: $cost,
            shedding: Shedding::$shedding,
            caching: Caching::$caching,
            auditing: Auditing::$auditing $(($action))?,
            flags: &[$(RouteFlag::$flag),*],
            capability: capability!($($capability)?),
        }),*];
    };
}

routes! {
    // Node information and documentation.
    GET    "/openapi.json"                                        Anywhere Anyone                      Default Small Api  1 Browse Shared  Off    +Indexed => OPENAPI;
    GET    "/docs"                                                Anywhere Anyone                      Default Small Page 1 Browse Shared  Off    +Indexed => DOCS;
    GET    "/docs/style.css"                                      Anywhere Anyone                      Default Small Page 1 Browse Shared  Off    +Indexed => DOCS_STYLE;
    GET    "/docs/viewer.js"                                      Anywhere Anyone                      Default Small Page 1 Browse Shared  Off    +Indexed => DOCS_VIEWER;
    GET    "/health"                                              Anywhere Anyone                      Default Small Api  1 Never  NoStore Off    +SellerHost => HEALTH;
    GET    "/v1/nearest"                                          Anywhere Anyone                      Default Small Api  1 Never  Shared  Off    => NEAREST;

    // The cluster, for operators.
    GET    "/v1/cluster"                                          Anywhere Operator                    Default Small Api  1 Never  NoStore Off    => CLUSTER;
    PUT    "/v1/cluster/limits"                                   Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.limits.update") => CLUSTER_LIMITS;
    GET    "/v1/cluster/settings"                                 Anywhere Operator                    Default Small Api  1 Never  NoStore Off    => CLUSTER_SETTINGS;
    PUT    "/v1/cluster/settings"                                 Anywhere Operator                    Default Large Api  1 Never  NoStore Change("cluster.settings.update") => CLUSTER_SETTINGS_PUT;
    POST   "/v1/cluster/settings/adoption"                        Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.settings.adoption.create") => SETTINGS_ADOPTION;
    PUT    "/v1/cluster/settings/logo"                            Anywhere Operator                    Default Photo Api  1 Never  NoStore Change("cluster.settings.logo.update") => SITE_LOGO_PUT;
    DELETE "/v1/cluster/settings/logo"                            FullNode Operator                    Default Small Api  1 Never  NoStore Change("cluster.settings.logo.delete") => SITE_LOGO_DELETE;
    GET    "/v1/cluster/on-sales"                                 Anywhere Operator                    Default Small Api  1 Never  NoStore Off    => ON_SALE_PLAN;
    POST   "/v1/cluster/sales/reopening"                          Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.sales.reopening.create") => SALES_REOPENING;
    GET    "/v1/cluster/sales/pauses"                             Anywhere Operator                    Default Small Api  1 Never  NoStore Off    => SALES_PAUSES;
    POST   "/v1/cluster/venues/{id}/sales/reopening"              Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.venues.sales.reopening.create") => VENUE_SALES_REOPENING;
    POST   "/v1/cluster/tokens"                                   Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.tokens.create") => CLUSTER_TOKENS;
    GET    "/v1/cluster/rebalance"                                Anywhere Operator                    Default Small Api  1 Never  NoStore Off    => REBALANCE_PLAN;
    GET    "/v1/cluster/repair"                                   FullNode Operator                    Default Small Api  1 Never  NoStore Off    => SELF_REPAIR;
    PUT    "/v1/cluster/repair"                                   FullNode Operator                    Default Small Api  1 Never  NoStore Change("cluster.repair.update") => SELF_REPAIR_PUT;
    GET    "/v1/cluster/placement-rules"                          Anywhere Operator                    Default Small Api  1 Never  NoStore Off    => PLACEMENT_RULES;
    PUT    "/v1/cluster/placement-rules"                          Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.placement-rules.update") => PLACEMENT_RULES_PUT;
    GET    "/v1/cluster/edge-credentials"                         Anywhere Operator                    Default Small Api  1 Never  NoStore Off    => EDGE_CREDENTIALS;
    POST   "/v1/cluster/edge-credentials"                         Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.edge-credentials.create") => EDGE_CREDENTIALS_POST;
    POST   "/v1/cluster/edge-credentials/{id}/revocation"         Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.edge-credentials.revocation.create") => EDGE_REVOCATION;
    GET    "/v1/cluster/keys"                                     Anywhere Operator                    Default Small Api  1 Never  NoStore Off    => SIGNING_KEYS;
    POST   "/v1/cluster/keys/retirements"                         Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.keys.retirements.create") => KEY_RETIREMENTS;
    POST   "/v1/cluster/keys/rotations"                           Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.keys.rotations.create") => KEY_ROTATIONS;
    POST   "/v1/cluster/nodes/{id}/drain"                         Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.nodes.drain.create") => NODE_DRAIN;
    POST   "/v1/cluster/nodes/{id}/rejoin"                        Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.nodes.rejoin.create") => NODE_REJOIN;
    POST   "/v1/cluster/nodes/{id}/removal"                       Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.nodes.removal.create") => NODE_REMOVAL;
    PUT    "/v1/cluster/groups/{id}/replicas"                     Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.groups.replicas.update") => GROUP_REPLICAS;
    POST   "/v1/cluster/groups/{id}/retirement"                   Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.groups.retirement.create") => GROUP_RETIREMENT;
    POST   "/v1/cluster/groups/{id}/reconciliation"               Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.groups.reconciliation.create") => GROUP_RECONCILIATION;
    POST   "/v1/cluster/groups/{id}/write-off"                    Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.groups.write-off.create") => GROUP_WRITE_OFF;
    POST   "/v1/cluster/shards/{id}/move"                         Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.shards.move.create") => SHARD_MOVE;
    GET    "/v1/cluster/venues/{id}/move"                         Anywhere Operator                    Default Small Api  1 Never  NoStore Off    => VENUE_MOVE;
    POST   "/v1/cluster/venues/{id}/move"                         Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.venues.move.create") => VENUE_MOVE_POST;
    GET    "/v1/cluster/assignments"                              FullNode Operator                    Default Small Api  1 Never  NoStore Off    => ASSIGNMENTS;
    POST   "/v1/cluster/assignments"                              FullNode Operator                    Default Small Api  1 Never  NoStore Change("cluster.assignments.create") => ASSIGNMENTS_POST;
    DELETE "/v1/cluster/assignments/{id}"                         FullNode Operator                    Default Small Api  1 Never  NoStore Change("cluster.assignments.delete") => ASSIGNMENT_DELETE;
    POST   "/v1/cluster/venues/{id}/promotion"                    Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.venues.promotion.create") => VENUE_PROMOTION;
    POST   "/v1/cluster/nodes/{id}/promotion"                     Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.nodes.promotion.create") => NODE_PROMOTION;
    POST   "/v1/cluster/venues/{id}/drill"                        Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.venues.drill.create") => VENUE_DRILL;
    GET    "/v1/cluster/venues/{id}/conflicts"                    Anywhere Operator                    Default Small Api  1 Never  NoStore Read("cluster.venues.conflicts.view") => VENUE_CONFLICTS;
    POST   "/v1/cluster/venues/{id}/conflicts/settlement"         Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.venues.conflicts.settlement.create") => VENUE_SETTLEMENT;
    POST   "/v1/cluster/conflicts/{id}/verdict"                   Anywhere Operator                    Default Small Api  1 Never  NoStore Change("cluster.conflicts.verdict.create") => ORDER_VERDICT;

    // Box offices: tills, doors and allotments.
    GET    "/v1/offices"                                          Anywhere SignedIn                    Default Small Api  1 Never  NoStore Off    +AnyKey => OFFICES;
    GET    "/v1/local-offices"                                    Anywhere Anyone                      Default Small Api  1 Never  NoStore Off    +OwnOrigin => LOCAL_OFFICES;
    GET    "/v1/venues/{id}/box-office-node"                      FullNode Organizer(ManageBoxOffice)  Default Small Api  1 Never  NoStore Off    => BOX_OFFICE_NODE;
    PUT    "/v1/venues/{id}/box-office-node"                      FullNode Organizer(ManageBoxOffice)  Default Small Api  1 Never  NoStore Change("venues.box-office-node.update") needs ServeBuyers => BOX_OFFICE_NODE_PUT;
    GET    "/v1/offices/{id}"                                     Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    => OFFICE;
    GET    "/v1/offices/{id}/performances"                        Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    => OFFICE_PERFORMANCES;
    GET    "/v1/offices/{id}/members"                             Id       Organizer(ManageBoxOffice)  Default Small Api  1 Never  NoStore Off    => OFFICE_MEMBERS;
    POST   "/v1/offices/{id}/members"                             Id       Organizer(ManageBoxOffice)  Default Small Api  1 Never  NoStore Change("offices.members.create") needs ServeBuyers => OFFICE_MEMBERS_POST;
    DELETE "/v1/offices/{id}/members/{number}"                    Id       Organizer(ManageBoxOffice)  Default Small Api  1 Never  NoStore Change("offices.members.delete") needs ServeBuyers => OFFICE_MEMBER_DELETE;
    PUT    "/v1/offices/{id}/members/{number}/permissions"        Id       Organizer(ManageBoxOffice)  Default Small Api  1 Never  NoStore Change("offices.members.permissions.update") needs ServeBuyers => OFFICE_PERMISSIONS_PUT;
    POST   "/v1/offices/{id}/shifts"                              Id       Anyone                      Guess Small Api  1 Never  NoStore Off    => OFFICE_SHIFTS_POST;
    POST   "/v1/offices/{id}/keys"                                Id       Holder                      Default Small Api  1 Never  NoStore Off    => OFFICE_KEYS_POST;
    DELETE "/v1/offices/{id}/keys/current"                        Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => OFFICE_KEY_DELETE;
    GET    "/v1/offices/{id}/bookings"                            Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Read("offices.bookings.view") => OFFICE_BOOKINGS;
    GET    "/v1/offices/{id}/customers"                           Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Read("offices.customers.view") => OFFICE_CUSTOMERS;
    PUT    "/v1/bookings/{id}/note"                               Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => BOOKING_NOTE_PUT;
    POST   "/v1/bookings/{id}/till-seat-move"                     Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => BOOKING_TILL_SEAT_MOVE;
    POST   "/v1/performances/{id}/reservations"                   Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => RESERVATIONS_POST;
    DELETE "/v1/reservations/{id}"                                Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => RESERVATION_DELETE;
    POST   "/v1/reservations/{id}/payment-link"                   Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => PAYMENT_LINK_POST;
    GET    "/v1/tills/{id}"                                       Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    => TILL;
    POST   "/v1/tills/{id}/opening"                               Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => TILL_OPENING;
    POST   "/v1/tills/{id}/movements"                             Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => TILL_MOVEMENTS;
    POST   "/v1/tills/{id}/trades"                                Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => TILL_TRANSACTIONS;
    POST   "/v1/tills/{id}/settlements"                           Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => TILL_SETTLEMENTS;
    POST   "/v1/tills/{id}/quotes"                                Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => TILL_QUOTES;
    POST   "/v1/tills/{id}/payment-links"                         Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => TILL_PAYMENT_LINKS;
    POST   "/v1/tills/{id}/renewal-links"                         Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => TILL_RENEWAL_LINKS;
    POST   "/v1/tills/{id}/balance-checks"                        Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => TILL_BALANCE_CHECKS;
    GET    "/v1/tills/{id}/products"                              Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    => TILL_PRODUCTS;
    GET    "/v1/tills/{id}/renewals"                              Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Read("offices.bookings.view") => TILL_RENEWALS;
    POST   "/v1/tills/{id}/handouts"                              Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => TILL_HANDOUTS;
    POST   "/v1/tills/{id}/closing"                               Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => TILL_CLOSING;
    GET    "/v1/tills/{id}/receipts"                              Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    => TILL_RECEIPTS;
    GET    "/v1/tills/{id}/receipts/{number}/print.pdf"           Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    => RECEIPT_PDF;
    GET    "/v1/tills/{id}/receipts/{number}/session.csv"         Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    => RECEIPT_SESSION;
    POST   "/v1/tills/{id}/receipts/{number}/card"                Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => RECEIPT_CARD;
    DELETE "/v1/tills/{id}/receipts/{number}/print"               Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => RECEIPT_PRINT_DELETE;
    POST   "/v1/checkins"                                         Door     Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => CHECKINS;
    POST   "/v1/checkins/batch"                                   Door     Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => CHECKINS_BATCH;
    POST   "/v1/checkins/undo"                                    Door     Staff(EditOrders)           Default Small Api  1 Never  NoStore Change("checkins.undo.create") needs ServeBuyers => CHECKINS_UNDO;
    GET    "/v1/performances/{id}/door"                           Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    => DOOR;
    GET    "/v1/performances/{id}/door/names"                     Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Read("performances.door.names.view") => DOOR_NAMES;
    GET    "/v1/performances/{id}/door/count"                     Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    => DOOR_COUNT;
    GET    "/v1/performances/{id}/door/objections"                Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    => DOOR_OBJECTIONS;
    POST   "/v1/performances/{id}/door/undo"                      Id       Staff(EditOrders)           Default Small Api  1 Never  NoStore Change("performances.door.undo.create") needs ServeBuyers => DOOR_UNDO;
    GET    "/v1/offices/{id}/door/counts"                         Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    => OFFICE_DOOR_COUNTS;
    GET    "/v1/offices/{id}/door/manifests"                      Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    => OFFICE_DOOR_MANIFESTS;
    GET    "/v1/offices/{id}/door/names"                          Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Read("performances.door.names.view") => OFFICE_DOOR_NAMES;
    GET    "/v1/offices/{id}/rules"                               Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    => DOOR_RULES;
    PUT    "/v1/offices/{id}/rules"                               Id       Organizer(ManageBoxOffice)  Default Small Api  1 Never  NoStore Change("offices.rules.update") needs ServeBuyers => DOOR_RULES_PUT;
    GET    "/v1/venues/{id}/branches"                             Id       Organizer(ManageBoxOffice)  Default Small Api  1 Never  NoStore Off    => BRANCHES;
    POST   "/v1/venues/{id}/branches"                             FullNode Organizer(ManageBoxOffice)  Default Small Api  1 Never  NoStore Change("venues.branches.create") needs ServeBuyers => BRANCHES_POST;
    GET    "/v1/performances/{id}/allotments"                     Id       Organizer(ManageBoxOffice)  Default Small Api  1 Never  NoStore Off    => ALLOTMENTS;
    POST   "/v1/performances/{id}/allotments"                     Id       Organizer(ManageBoxOffice)  Default Small Api  1 Never  NoStore Change("performances.allotments.create") needs ServeBuyers => ALLOTMENTS_POST;
    POST   "/v1/allotments/{id}/recall"                           Id       Organizer(ManageBoxOffice)  Default Small Api  1 Never  NoStore Change("allotments.recall.create") needs ServeBuyers => ALLOTMENT_RECALL;
    GET    "/v1/offices/{id}/stock"                               Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    => BRANCH_STOCK;
    POST   "/v1/offices/{id}/relinquishments"                     Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => BRANCH_RELINQUISHMENTS;
    POST   "/v1/offices/{id}/sales"                               Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => BRANCH_SALES;
    POST   "/v1/offices/{id}/voids"                               Id       Staff(ManageBoxOffice)      Default Small Api  1 Never  NoStore Off    needs ServeBuyers => BRANCH_VOIDS;

    // Payments, for operators.
    GET    "/v1/payments"                                         Anywhere Operator                    Default Small Api  1 Never  NoStore Off    => PAYMENTS;
    POST   "/v1/payments/reconciliation"                          Anywhere Operator                    Default Small Api  1 Never  NoStore Change("payments.reconciliation.create") => PAYMENTS_RECONCILIATION;
    POST   "/v1/payments/recovery"                                Anywhere Operator                    Default Small Api  1 Never  NoStore Change("payments.recovery.create") => PAYMENTS_RECOVERY;
    GET    "/v1/payments/discarded"                               Anywhere Operator                    Default Small Api  1 Never  NoStore Off    => PAYMENTS_DISCARDED;
    POST   "/v1/payments/discarded/resolution"                    Anywhere Operator                    Default Small Api  1 Never  NoStore Change("payments.discarded.resolution.create") => PAYMENTS_DISCARDED_RESOLUTION;
    POST   "/v1/payments/domains"                                 Anywhere Operator                    Default Small Api  1 Never  NoStore Change("payments.domains.create") => PAYMENTS_DOMAINS;
    GET    "/.well-known/apple-developer-merchantid-domain-association" Anywhere Anyone                Default Small Page 1 Never  NoStore Off    +Indexed +SellerHost => APPLE_PAY;

    // Accounts and sessions.
    POST   "/v1/accounts"                                         Email    Anyone                      Guess Small Api  1 SignUp NoStore Off    => ACCOUNTS;
    GET    "/v1/accounts"                                         FullNode Support                     Default Small Api  1 Never  NoStore Read("accounts.view") => ACCOUNT_SEARCH;
    GET    "/v1/accounts/{id}"                                    Id       SignedIn                    Default Small Api  1 Never  NoStore Read("accounts.view") +ETag => ACCOUNT;
    PATCH  "/v1/accounts/{id}"                                    Id       SignedIn                    Default Small Api  1 Never  NoStore Change("accounts.update") => ACCOUNT_PATCH;
    DELETE "/v1/accounts/{id}"                                    Id       SignedIn                    Default Small Api  1 Never  NoStore Change("accounts.delete") => ACCOUNT_DELETE;
    GET    "/v1/accounts/me/export"                               Session  SignedIn                    Default Small Api  4 Report NoStore Off    => ACCOUNT_EXPORT;
    PUT    "/v1/accounts/{id}/roles"                              Id       Operator                    Default Small Api  1 Never  NoStore Change("accounts.roles.update") => ACCOUNT_ROLES;
    POST   "/v1/accounts/{id}/sign-out"                           Id       Operator                    Default Small Api  1 Never  NoStore Change("accounts.sign-out.create") => ACCOUNT_SIGN_OUT;
    GET    "/v1/accounts/me/two-factor"                           Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => TWO_FACTOR;
    POST   "/v1/accounts/me/two-factor"                           Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => TWO_FACTOR_POST;
    DELETE "/v1/accounts/me/two-factor"                           Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => TWO_FACTOR_DELETE;
    POST   "/v1/accounts/me/two-factor/key"                       Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => TWO_FACTOR_KEY;
    POST   "/v1/accounts/me/two-factor/recovery-codes"            Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => RECOVERY_CODES;
    POST   "/v1/accounts/{id}/two-factor-reset"                   Id       Operator                    Default Small Api  1 Never  NoStore Change("accounts.two-factor-reset.create") => TWO_FACTOR_RESET;
    GET    "/v1/sessions"                                         Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => SESSIONS;
    POST   "/v1/sessions"                                         Email    Anyone                      Guess Small Api  1 Never  NoStore Off    => SESSIONS_POST;
    DELETE "/v1/sessions"                                         Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => SESSIONS_DELETE;
    POST   "/v1/sessions/refresh"                                 RefreshToken Anyone                  Default Small Api  1 Never  NoStore Off    => SESSION_REFRESH;
    DELETE "/v1/sessions/current"                                 Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => SESSION_CURRENT;
    DELETE "/v1/sessions/{id}"                                    Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => SESSION;
    GET    "/v1/accounts/me/follows"                              Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => FOLLOWS;
    PUT    "/v1/accounts/me/follows/{kind}/{id}"                  Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => FOLLOW_PUT;
    DELETE "/v1/accounts/me/follows/{kind}/{id}"                  Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => FOLLOW_DELETE;
    GET    "/v1/accounts/me/lists"                                Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => LISTS;
    DELETE "/v1/accounts/me/lists/{list}"                         Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => LIST_DELETE;
    PUT    "/v1/accounts/me/lists/{list}/events/{event}"          Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => LIST_ADD;
    DELETE "/v1/accounts/me/lists/{list}/events/{event}"          Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => LIST_REMOVE;
    PUT    "/v1/accounts/me/lists/{list}/link"                    Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => LIST_SHARE;
    DELETE "/v1/accounts/me/lists/{list}/link"                    Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => LIST_UNSHARE;
    GET    "/v1/notifications"                                    Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => NOTIFICATIONS;
    GET    "/v1/accounts/{id}/notifications"                      Session  SignedIn                    Default Small Api  1 Never  NoStore Read("accounts.notifications.view") => ACCOUNT_NOTIFICATIONS;
    POST   "/v1/notifications/read"                               Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => NOTIFICATIONS_READ;
    GET    "/v1/notifications/choices"                            Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => NOTIFICATION_CHOICES;
    PUT    "/v1/notifications/choices"                            Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => NOTIFICATION_CHOICES_PUT;
    GET    "/v1/notifications/preferences"                        Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => NOTIFICATION_PREFERENCES;
    PUT    "/v1/notifications/preferences"                        Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => NOTIFICATION_PREFERENCES_PUT;
    GET    "/v1/notifications/phone"                              Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => PHONE;
    PUT    "/v1/notifications/phone"                              Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => PHONE_PUT;
    DELETE "/v1/notifications/phone"                              Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => PHONE_DELETE;
    POST   "/v1/notifications/phone/proof"                        Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => PHONE_PROOF;
    POST   "/v1/events/{id}/notify"                               Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => EVENT_NOTIFY;
    DELETE "/v1/events/{id}/notify"                               Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => EVENT_NOTIFY_DELETE;
    POST   "/v1/movies/{id}/notify"                               Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => MOVIE_NOTIFY;
    DELETE "/v1/movies/{id}/notify"                               Session  SignedIn                    Default Small Api  1 Never  NoStore Off    => MOVIE_NOTIFY_DELETE;
    GET    "/v1/accounts/me/bookings"                             FullNode SignedIn                    Default Small Api  1 Never  NoStore Off    => MY_BOOKINGS;
    GET    "/v1/accounts/me/tickets"                              FullNode SignedIn                    Default Small Api  1 Never  NoStore Off    => MY_TICKETS;

    // Organizations, their teams and their API keys.
    GET    "/v1/organizations"                                    FullNode SignedIn                    Default Small Api  1 Never  NoStore Off    +AnyKey => ORGANIZATIONS;
    POST   "/v1/organizations"                                    FullNode SignedIn                    Default Small Api  1 Never  NoStore Change("organizations.create") => ORGANIZATIONS_POST;
    GET    "/v1/organizations/{id}"                               FullNode Organizer(View)             Default Small Api  1 Never  NoStore Off    => ORGANIZATION;
    PATCH  "/v1/organizations/{id}"                               FullNode Organizer(EditProfile)      Default Small Api  1 Never  NoStore Change("organizations.update") needs EditProfile => ORGANIZATION_PATCH;
    PUT    "/v1/organizations/{id}/logo"                          Anywhere Organizer(EditProfile)      Default Photo Api  1 Never  NoStore Change("organizations.logo.update") needs EditProfile => ORGANIZATION_LOGO_PUT;
    DELETE "/v1/organizations/{id}/logo"                          FullNode Organizer(EditProfile)      Default Small Api  1 Never  NoStore Change("organizations.logo.delete") needs EditProfile => ORGANIZATION_LOGO_DELETE;
    GET    "/v1/organizations/{id}/storefront"                    FullNode Organizer(EditProfile)      Default Small Api  1 Never  NoStore Off    => ORGANIZATION_STOREFRONT;
    PUT    "/v1/organizations/{id}/storefront"                    FullNode Organizer(EditProfile)      Default Small Api  1 Never  NoStore Change("organizations.storefront.update") => ORGANIZATION_STOREFRONT_PUT;
    PUT    "/v1/organizations/{id}/policy"                        FullNode Organizer(ManageTeam)       Default Small Api  1 Never  NoStore Change("organizations.policy.update") needs Administer => ORGANIZATION_POLICY_PUT;
    GET    "/v1/organizations/{id}/invoicing"                     FullNode Organizer(ManagePayouts)    Default Small Api  1 Never  NoStore Off    => ORGANIZATION_INVOICING;
    PUT    "/v1/organizations/{id}/invoicing"                     FullNode Organizer(ManagePayouts)    Default Small Api  1 Never  NoStore Change("organizations.invoicing.update") needs EditProfile => ORGANIZATION_INVOICING_PUT;
    GET    "/v1/organizations/{id}/account-mapping"               FullNode Organizer(SettleBalances)   Default Small Api  1 Never  NoStore Off    => ACCOUNT_MAPPING;
    PUT    "/v1/organizations/{id}/account-mapping"               FullNode Organizer(SettleBalances)   Default Small Api  1 Never  NoStore Change("organizations.account-mapping.update") needs ServeBuyers => ACCOUNT_MAPPING_PUT;
    GET    "/v1/organizations/{id}/members"                       FullNode Organizer(View)             Default Small Api  1 Never  NoStore Off    => ORGANIZATION_MEMBERS;
    PUT    "/v1/organizations/{id}/members/{member}"              FullNode Organizer(ManageTeam)       Default Small Api  1 Never  NoStore Change("organizations.members.update") needs Administer => ORGANIZATION_MEMBER_PUT;
    DELETE "/v1/organizations/{id}/members/{member}"              FullNode Organizer(View)             Default Small Api  1 Never  NoStore Change("organizations.members.delete") needs Administer => ORGANIZATION_MEMBER_DELETE;
    GET    "/v1/organizations/{id}/invitations"                   Events   Organizer(ManageTeam)       Default Small Api  1 Never  NoStore Off    => ORGANIZATION_INVITATIONS;
    POST   "/v1/organizations/{id}/invitations"                   FullNode Organizer(ManageTeam)       Default Small Api  1 Never  NoStore Change("organizations.invitations.create") needs Invite => ORGANIZATION_INVITATIONS_POST;
    DELETE "/v1/organizations/{id}/invitations/{invitation}"      FullNode Organizer(ManageTeam)       Default Small Api  1 Never  NoStore Change("organizations.invitations.delete") needs Administer => ORGANIZATION_INVITATION_DELETE;
    GET    "/v1/organizations/{id}/api-keys"                      FullNode Organizer(ManageTeam)       Default Small Api  1 Never  NoStore Off    => ORGANIZATION_API_KEYS;
    POST   "/v1/organizations/{id}/api-keys"                      FullNode Organizer(ManageTeam)       Default Small Api  1 Never  NoStore Change("organizations.api-keys.create") needs Invite => ORGANIZATION_API_KEYS_POST;
    DELETE "/v1/organizations/{id}/api-keys/{key}"                FullNode Organizer(ManageTeam)       Default Small Api  1 Never  NoStore Change("organizations.api-keys.delete") needs Administer => ORGANIZATION_API_KEY_DELETE;
    GET    "/v1/organizations/{id}/credentials"                   FullNode Organizer(ManageTeam)       Default Small Api  4 Never  NoStore Off    => ORGANIZATION_CREDENTIALS;
    GET    "/v1/organizations/{id}/host-name"                     FullNode Organizer(EditProfile)      Default Small Api  1 Never  NoStore Off    => ORGANIZATION_HOST_NAME;
    PUT    "/v1/organizations/{id}/host-name"                     FullNode Organizer(EditProfile)      Default Small Api  1 Never  NoStore Change("organizations.host-name.update") => ORGANIZATION_HOST_NAME_PUT;
    DELETE "/v1/organizations/{id}/host-name"                     FullNode Organizer(EditProfile)      Default Small Api  1 Never  NoStore Change("organizations.host-name.delete") needs EditProfile => ORGANIZATION_HOST_NAME_DELETE;
    POST   "/v1/organizations/{id}/host-name/verification"        FullNode Organizer(EditProfile)      Default Small Api  1 Never  NoStore Change("organizations.host-name.verification.create") needs EditProfile => ORGANIZATION_HOST_NAME_VERIFICATION;
    GET    "/v1/organizations/{id}/payouts"                       FullNode Organizer(ManagePayouts)    Default Small Api  1 Never  NoStore Off    => ORGANIZATION_PAYOUTS;
    DELETE "/v1/organizations/{id}/payouts"                       FullNode Operator                    Default Small Api  1 Never  NoStore Change("organizations.payouts.delete") => ORGANIZATION_PAYOUTS_DELETE;
    POST   "/v1/organizations/{id}/payouts/onboarding"            FullNode Organizer(ManagePayouts)    Default Small Api  1 Never  NoStore Change("organizations.payouts.onboarding.create") => ORGANIZATION_ONBOARDING;
    POST   "/v1/organizations/{id}/payouts/import"                FullNode Organizer(ManagePayouts)    Default Small Api  1 Never  NoStore Change("organizations.payouts.import.create") needs Administer => ORGANIZATION_PAYOUTS_IMPORT;
    POST   "/v1/organizations/{id}/payouts/confirmation"          FullNode Organizer(ManageTeam)       Default Small Api  1 Never  NoStore Change("organizations.payouts.confirmation.create") needs Administer => ORGANIZATION_PAYOUTS_CONFIRMATION;
    POST   "/v1/organizations/{id}/payouts/replacement"           FullNode Organizer(ManageTeam)       Default Small Api  1 Never  NoStore Change("organizations.payouts.replacement.create") => ORGANIZATION_PAYOUTS_REPLACEMENT;
    GET    "/v1/organizations/{id}/shares"                        FullNode Organizer(View)             Default Small Api  1 Never  NoStore Off    => ORGANIZATION_SHARES;
    POST   "/v1/organizations/{id}/shares"                        FullNode Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("organizations.shares.create") => ORGANIZATION_SHARES_POST;
    PUT    "/v1/organizations/{id}/shares/{venue}/{guest}"        FullNode Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("organizations.shares.update") needs Prepare => ORGANIZATION_SHARE_PUT;
    DELETE "/v1/organizations/{id}/shares/{venue}/{guest}"        FullNode Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("organizations.shares.delete") needs Prepare => ORGANIZATION_SHARE_DELETE;
    PUT    "/v1/organizations/{id}/till-consents/{venue}"         FullNode Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("organizations.till-consents.update") needs Prepare => ORGANIZATION_TILL_CONSENT_PUT;
    PUT    "/v1/organizations/{id}/status"                        FullNode Operator                    Default Small Api  1 Never  NoStore Change("organizations.status.update") => ORGANIZATION_STATUS_PUT;
    PUT    "/v1/organizations/{id}/controls"                      FullNode Operator                    Default Small Api  1 Never  NoStore Change("organizations.controls.update") => ORGANIZATION_CONTROLS_PUT;
    PUT    "/v1/organizations/{id}/fee"                           FullNode Operator                    Default Small Api  1 Never  NoStore Change("organizations.fee.update") => ORGANIZATION_FEE_PUT;
    DELETE "/v1/organizations/{id}/fee"                           FullNode Operator                    Default Small Api  1 Never  NoStore Change("organizations.fee.delete") => ORGANIZATION_FEE_DELETE;
    POST   "/v1/invitations/acceptance"                           FullNode SignedIn                    Default Small Api  1 Never  NoStore Change("invitations.acceptance.create") => INVITATION_ACCEPTANCE;

    // An organization's orders.
    GET    "/v1/organizations/{id}/orders"                        FullNode Organizer(View)             Default Small Api  1 Report NoStore Export("organizations.bookings.view") => ORGANIZATION_ORDERS;

    // The audit log.
    GET    "/v1/organizations/{id}/audit-log"                     FullNode Organizer(ViewAuditLog)     Default Small Api  1 Report NoStore Off    => ORGANIZATION_AUDIT_LOG;
    GET    "/v1/audit-log"                                        FullNode Operator                    Default Small Api  1 Report NoStore Off    => PLATFORM_AUDIT_LOG;
    GET    "/organizer/audit"                                     FullNode Organizer(ViewAuditLog)     Default Small Page 1 Report NoStore Off    => ORGANIZER_AUDIT;
    GET    "/organizer/audit.csv"                                 FullNode Organizer(ViewAuditLog)     Default Small Page 4 Report NoStore Export("audit.export") => ORGANIZER_AUDIT_CSV;
    GET    "/organizer/audit.xlsx"                                FullNode Organizer(ViewAuditLog)     Default Small Page 4 Report NoStore Export("audit.export") +Xlsx => ORGANIZER_AUDIT_XLSX;
    GET    "/operator/audit"                                      FullNode Operator                    Default Small Page 1 Report NoStore Off    => OPERATOR_AUDIT;
    GET    "/operator/audit.csv"                                  FullNode Operator                    Default Small Page 4 Report NoStore Export("audit.export") => OPERATOR_AUDIT_CSV;
    GET    "/operator/audit.xlsx"                                 FullNode Operator                    Default Small Page 4 Report NoStore Export("audit.export") +Xlsx => OPERATOR_AUDIT_XLSX;

    // Webhook endpoints of organizers.
    GET    "/v1/webhook-endpoints"                                Session  Organizer(ManageWebhooks)   Default Small Api  1 Never  NoStore Off    => WEBHOOK_ENDPOINTS;
    POST   "/v1/webhook-endpoints"                                Session  Organizer(ManageWebhooks)   Default Small Api  1 Never  NoStore Change("webhook-endpoints.create") needs ServeBuyers => WEBHOOK_ENDPOINTS_POST;
    GET    "/v1/webhook-endpoints/{id}"                           Session  Organizer(ManageWebhooks)   Default Small Api  1 Never  NoStore Off    +OwnData => WEBHOOK_ENDPOINT;
    PATCH  "/v1/webhook-endpoints/{id}"                           Session  Organizer(ManageWebhooks)   Default Small Api  1 Never  NoStore Change("webhook-endpoints.update") +OwnData needs ServeBuyers => WEBHOOK_ENDPOINT_PATCH;
    DELETE "/v1/webhook-endpoints/{id}"                           Session  Organizer(ManageWebhooks)   Default Small Api  1 Never  NoStore Change("webhook-endpoints.delete") +OwnData needs ServeBuyers => WEBHOOK_ENDPOINT_DELETE;
    POST   "/v1/webhook-endpoints/{id}/secret"                    Session  Organizer(ManageWebhooks)   Default Small Api  1 Never  NoStore Change("webhook-endpoints.secret.create") +OwnData needs ServeBuyers => WEBHOOK_SECRET;
    POST   "/v1/webhook-endpoints/{id}/test"                      Session  Organizer(ManageWebhooks)   Default Small Api  1 Never  NoStore Change("webhook-endpoints.test.create") +OwnData needs ServeBuyers => WEBHOOK_TEST;
    GET    "/v1/webhook-endpoints/{id}/deliveries"                Session  Organizer(ManageWebhooks)   Default Small Api  1 Never  NoStore Off    +OwnData => WEBHOOK_DELIVERIES;
    POST   "/v1/webhook-endpoints/{id}/deliveries/{delivery}/replay" Session Organizer(ManageWebhooks) Default Small Api  1 Never  NoStore Change("webhook-endpoints.deliveries.replay.create") +OwnData needs ServeBuyers => WEBHOOK_DELIVERY_REPLAY;
    POST   "/v1/webhook-endpoints/{id}/replay"                    Session  Organizer(ManageWebhooks)   Default Small Api  1 Never  NoStore Change("webhook-endpoints.replay.create") +OwnData needs ServeBuyers => WEBHOOK_REPLAY;

    // Search.
    GET    "/v1/search"                                           Anywhere Anyone                      Default Small Api  1 Browse Shared  Off    +ETag => SEARCH;
    GET    "/v1/suggest"                                          Anywhere Anyone                      Default Small Api  1 Browse Shared  Off    +ETag +SellerHost => SUGGEST;
    GET    "/v1/feed"                                             Anywhere Anyone                      Default Small Api  1 Browse NoStore Off    => WHATS_NEXT;
    GET    "/v1/search/index"                                     Anywhere Operator                    Default Small Api  1 Never  NoStore Off    => SEARCH_INDEX;
    POST   "/v1/search/index/rebuild"                             Anywhere Operator                    Default Small Api  1 Never  NoStore Change("search.index.rebuild.create") => SEARCH_REBUILD;

    // Events; movies are events too.
    GET    "/v1/events"                                           Copy     Anyone                      Default Small Api  1 Browse Shared  Off    +ETag => EVENTS;
    POST   "/v1/events"                                           Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("events.create") => EVENTS_POST;
    POST   "/v1/events/batch"                                     Events   Organizer(EditCatalog)      Default Large Api  1 Never  NoStore Change("events.batch.create") => EVENTS_BATCH;
    POST   "/v1/imports"                                          Anywhere Organizer(EditCatalog)      Default Large Api  1 Never  NoStore Import("imports.create") needs Prepare => IMPORTS;
    GET    "/v1/drafts"                                           Events   Organizer(View)             Default Small Api  1 Never  NoStore Off    => DRAFTS;
    POST   "/v1/drafts"                                           Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("drafts.create") needs Prepare => DRAFTS_POST;
    POST   "/v1/drafts/publication"                               Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("drafts.publication.create") => DRAFTS_PUBLICATION;
    DELETE "/v1/events/{id}/publication"                          Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("events.publication.delete") needs Prepare => EVENT_PUBLICATION_DELETE;
    POST   "/v1/events/{id}/preview"                              Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("events.preview.create") needs Prepare => EVENT_PREVIEW;
    PUT    "/v1/events/{id}/promotion"                            Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("events.promotion.update") => EVENT_PROMOTION_PUT;
    DELETE "/v1/events/{id}/promotion"                            Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("events.promotion.delete") needs Prepare => EVENT_PROMOTION_DELETE;
    PUT    "/v1/events/{id}/takedown"                             Events   Operator                    Default Small Api  1 Never  NoStore Change("events.takedown.update") => EVENT_TAKEDOWN_PUT;
    DELETE "/v1/events/{id}/takedown"                             Events   Operator                    Default Small Api  1 Never  NoStore Change("events.takedown.delete") => EVENT_TAKEDOWN_DELETE;
    GET    "/v1/events/{id}"                                      Copy     Anyone                      Default Small Api  1 Browse Shared  Off    +ETag +Moderated => EVENT;
    PUT    "/v1/events/{id}"                                      Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("events.update") needs Prepare => EVENT_PUT;
    DELETE "/v1/events/{id}"                                      Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("events.delete") needs Prepare => EVENT_DELETE;
    GET    "/v1/events/{id}/details"                              Copy     Anyone                      Default Small Api  1 Browse Shared  Off    +ETag +Moderated => EVENT_DETAILS;
    GET    "/v1/events/{id}/performances"                         Copy     Anyone                      Default Small Api  1 Browse Shared  Off    +ETag +Moderated => EVENT_PERFORMANCES;
    GET    "/v1/events/{id}/reviews"                              Events   Anyone                      Default Small Api  1 Browse Shared  Off    +ETag +Moderated => EVENT_REVIEWS;
    GET    "/v1/events/{id}/reviews/mine"                         Events   SignedIn                    Default Small Api  1 Never  NoStore Off    => EVENT_REVIEW_OWN;
    PUT    "/v1/events/{id}/reviews/mine"                         Events   SignedIn                    Default Small Api  1 Never  NoStore Off    => EVENT_REVIEW_OWN_PUT;
    DELETE "/v1/events/{id}/reviews/mine"                         Events   SignedIn                    Default Small Api  1 Never  NoStore Off    => EVENT_REVIEW_OWN_DELETE;
    PUT    "/v1/events/{id}/reviews/{number}/answer"              Events   Organizer(ContactCustomers) Default Small Api  1 Never  NoStore Change("events.reviews.answer.update") => EVENT_REVIEW_ANSWER_PUT;
    DELETE "/v1/events/{id}/reviews/{number}/answer"              Events   Organizer(ContactCustomers) Default Small Api  1 Never  NoStore Change("events.reviews.answer.delete") needs ServeBuyers => EVENT_REVIEW_ANSWER_DELETE;
    PUT    "/v1/events/{id}/reviews/{number}/hidden"              Events   Support                     Default Small Api  1 Never  NoStore Change("events.reviews.hidden.update") => EVENT_REVIEW_HIDDEN_PUT;
    DELETE "/v1/events/{id}/reviews/{number}/hidden"              Events   Support                     Default Small Api  1 Never  NoStore Change("events.reviews.hidden.delete") => EVENT_REVIEW_HIDDEN_DELETE;
    GET    "/v1/movies"                                           Copy     Anyone                      Default Small Api  1 Browse Shared  Off    +ETag => MOVIES;
    POST   "/v1/movies"                                           Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("movies.create") => MOVIES_POST;
    GET    "/v1/movies/{id}"                                      Copy     Anyone                      Default Small Api  1 Browse Shared  Off    +ETag +Moderated => MOVIE;
    PUT    "/v1/movies/{id}"                                      Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("movies.update") needs Prepare => MOVIE_PUT;
    DELETE "/v1/movies/{id}"                                      Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("movies.delete") needs Prepare => MOVIE_DELETE;
    GET    "/v1/movies/{id}/details"                              Copy     Anyone                      Default Small Api  1 Browse Shared  Off    +ETag +Moderated => MOVIE_DETAILS;
    GET    "/v1/movies/{id}/performances"                         Copy     Anyone                      Default Small Api  1 Browse Shared  Off    +ETag +Moderated => MOVIE_PERFORMANCES;
    GET    "/v1/events/{id}/seats"                                Copy     Anyone                      Default Small Api  1 Never  NoStore Off    +Moderated => EVENT_SEATS;
    GET    "/v1/movies/{id}/seats"                                Copy     Anyone                      Default Small Api  1 Never  NoStore Off    +Moderated => MOVIE_SEATS;
    POST   "/v1/events/{id}/bookings"                             PerformanceId Anyone                 Default Small Api  1 Hold   NoStore Off    +Website => EVENT_BOOKINGS;

    // Venues, which are called theaters too, and their halls.
    GET    "/v1/venues"                                           Copy     Anyone                      Default Small Api  1 Browse Shared  Off    +ETag => VENUES;
    POST   "/v1/venues"                                           Anywhere Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("venues.create") needs Prepare => VENUES_POST;
    GET    "/v1/venues/{id}"                                      Copy     Anyone                      Default Small Api  1 Browse Shared  Off    +ETag +Moderated => VENUE;
    PUT    "/v1/venues/{id}"                                      Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("venues.update") needs Prepare => VENUE_PUT;
    DELETE "/v1/venues/{id}"                                      Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("venues.delete") needs Prepare => VENUE_DELETE;
    GET    "/v1/venues/{id}/events"                               Copy     Anyone                      Default Small Api  1 Browse Shared  Off    +ETag +Moderated => VENUE_EVENTS;
    GET    "/v1/venues/{id}/halls"                                Copy     Anyone                      Default Small Api  1 Browse Shared  Off    +ETag +Moderated => VENUE_HALLS;
    POST   "/v1/venues/{id}/halls"                                Id       Organizer(EditCatalog)      Default Large Api  1 Never  NoStore Change("venues.halls.create") needs Prepare => VENUE_HALLS_POST;
    GET    "/v1/theaters"                                         Copy     Anyone                      Default Small Api  1 Browse Shared  Off    +ETag => THEATERS;
    GET    "/v1/theaters/{id}"                                    Copy     Anyone                      Default Small Api  1 Browse Shared  Off    +ETag +Moderated => THEATER;
    GET    "/v1/theaters/{id}/movies"                             Copy     Anyone                      Default Small Api  1 Browse Shared  Off    +ETag +Moderated => THEATER_MOVIES;
    GET    "/v1/halls/{id}"                                       Copy     Anyone                      Default Small Api  1 Never  Shared  Off    +ETag +Moderated => HALL;
    PUT    "/v1/halls/{id}"                                       Id       Organizer(EditCatalog)      Default Large Api  1 Never  NoStore Change("halls.update") needs Prepare => HALL_PUT;
    DELETE "/v1/halls/{id}"                                       Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("halls.delete") needs Prepare => HALL_DELETE;
    GET    "/v1/halls/{id}/plan.json"                             Copy     Anyone                      Default Small Api  1 Never  Shared  Off    +ETag +Moderated => HALL_PLAN;
    PUT    "/v1/halls/{id}/plan.json"                             Id       Organizer(EditCatalog)      Default Large Api  1 Never  NoStore Change("halls.plan.update") needs Prepare => HALL_PLAN_PUT;
    POST   "/v1/venues/{id}/halls/plans"                          Id       Organizer(EditCatalog)      Default Large Api  1 Never  NoStore Change("venues.halls.plans.create") needs Prepare => VENUE_HALL_PLANS;
    GET    "/v1/halls/{id}/seat-map"                              Copy     Anyone                      Default Small Api  1 Never  Shared  Off    +ETag +Moderated => HALL_SEAT_MAP;
    PUT    "/v1/halls/{id}/seat-map"                              Id       Organizer(EditCatalog)      Default Large Api  1 Never  NoStore Change("halls.seat-map.update") needs Prepare => HALL_SEAT_MAP_PUT;

    // Images. An upload is decoded on the node that receives it.
    GET    "/pictures/{hash}/{file}"                              Anywhere Anyone                      Default Small Image 1 Never Shared  Off    +Indexed +AnyKey +SellerHost => IMAGE;
    GET    "/v1/events/{id}/pictures"                             Events   Organizer(View)             Default Small Api  1 Never  NoStore Off    => EVENT_IMAGES;
    POST   "/v1/events/{id}/pictures"                             Anywhere Organizer(EditCatalog)      Default Photo Api  1 Never  NoStore Change("events.pictures.create") needs Prepare => EVENT_IMAGES_POST;
    POST   "/v1/events/{id}/pictures/imports"                     Anywhere Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("events.pictures.imports.create") needs Prepare => EVENT_IMAGES_IMPORT;
    PUT    "/v1/events/{id}/pictures/order"                       Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("events.pictures.order.update") needs Prepare => EVENT_IMAGES_ORDER;
    PATCH  "/v1/events/{id}/pictures/{hash}"                      Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("events.pictures.update") needs Prepare => EVENT_IMAGE_PATCH;
    DELETE "/v1/events/{id}/pictures/{hash}"                      Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("events.pictures.delete") needs Prepare => EVENT_IMAGE_DELETE;
    GET    "/v1/venues/{id}/pictures"                             Id       Organizer(View)             Default Small Api  1 Never  NoStore Off    +VenueImages => VENUE_IMAGES;
    POST   "/v1/venues/{id}/pictures"                             Anywhere Organizer(EditCatalog)      Default Photo Api  1 Never  NoStore Change("venues.pictures.create") +VenueImages needs Prepare => VENUE_IMAGES_POST;
    POST   "/v1/venues/{id}/pictures/imports"                     Anywhere Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("venues.pictures.imports.create") +VenueImages needs Prepare => VENUE_IMAGES_IMPORT;
    PUT    "/v1/venues/{id}/pictures/order"                       Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("venues.pictures.order.update") +VenueImages needs Prepare => VENUE_IMAGES_ORDER;
    PATCH  "/v1/venues/{id}/pictures/{hash}"                      Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("venues.pictures.update") +VenueImages needs Prepare => VENUE_IMAGE_PATCH;
    DELETE "/v1/venues/{id}/pictures/{hash}"                      Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("venues.pictures.delete") +VenueImages needs Prepare => VENUE_IMAGE_DELETE;

    // Sales analytics.
    GET    "/v1/analytics"                                        Anywhere Organizer(ViewSales)        Default Small Api  4 Report NoStore Off    => ANALYTICS;
    GET    "/v1/analytics/attendance"                             Anywhere Organizer(ViewSales)        Default Small Api  4 Report NoStore Off => ANALYTICS_ATTENDANCE;
    // The accounting journal.
    GET    "/v1/accounting/journal"                               Anywhere Organizer(ViewSales)        Default Small Api  4 Report NoStore Off    => ACCOUNTING_JOURNAL;
    GET    "/v1/accounting/settlement"                            Anywhere Organizer(ViewSales)        Default Small Api  4 Report NoStore Off    => ACCOUNTING_SETTLEMENT;
    GET    "/v1/accounting/periods"                               Anywhere Organizer(ViewSales)        Default Small Api  1 Report NoStore Off    => ACCOUNTING_PERIODS;
    POST   "/v1/venues/{id}/accounting-periods"                   Id       Organizer(SettleBalances)   Default Small Api  1 Never  NoStore Change("venues.accounting-periods.create") +OwnData needs ServeBuyers => VENUE_PERIODS_POST;
    GET    "/v1/accounting/balances"                              Anywhere Organizer(ViewSales)        Default Small Api  4 Report NoStore Off    => ACCOUNTING_BALANCES;
    GET    "/v1/accounting/donations"                             Anywhere Organizer(ViewSales)        Default Small Api  4 Report NoStore Export("accounting.donations.view") => ACCOUNTING_DONATIONS;
    GET    "/v1/accounting/ticket-revenue"                        Anywhere Organizer(ViewSales)        Default Small Api  4 Report NoStore Off    => ACCOUNTING_TICKET_REVENUE;
    GET    "/v1/accounting/summary"                               FullNode Organizer(ViewSales)        Default Small Api  4 Report NoStore Off    => DAILY_SUMMARY;
    GET    "/v1/accounting/summary.csv"                           FullNode Organizer(ViewSales)        Default Small Api  4 Report NoStore Off    => DAILY_SUMMARY_CSV;
    GET    "/v1/accounting/statement-entries"                     FullNode Organizer(ViewSales)        Default Small Api  4 Report NoStore Off    => STATEMENT_ENTRIES;
    POST   "/v1/accounting/statement-entries"                     FullNode Organizer(SettleBalances)   Default Small Api  1 Never  NoStore Change("accounting.statement-entries.create") needs ServeBuyers => STATEMENT_ENTRIES_POST;
    POST   "/v1/accounting/statement-reversals"                   FullNode Organizer(SettleBalances)   Default Small Api  1 Never  NoStore Change("accounting.statement-reversals.create") needs ServeBuyers => STATEMENT_REVERSALS_POST;
    GET    "/v1/payments/seller-balances"                         FullNode Operator                    Default Small Api  4 Report NoStore Off    => SELLER_BALANCES;

    // Performances and their seats.
    GET    "/v1/performances"                                     Copy     Anyone                      Default Small Api  1 Browse Shared  Off    +ETag => PERFORMANCE_LIST;
    POST   "/v1/performances"                                     HallId   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("performances.create") needs Prepare => PERFORMANCES;
    GET    "/v1/performances/{id}"                                Copy     Anyone                      Default Small Api  1 Never  Shared  Off    +ETag => PERFORMANCE;
    PUT    "/v1/performances/{id}"                                Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("performances.update") needs Prepare => PERFORMANCE_PUT;
    DELETE "/v1/performances/{id}"                                Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("performances.delete") needs Prepare => PERFORMANCE_DELETE;
    POST   "/v1/performances/{id}/cancellation"                   Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("performances.cancellation.create") needs Prepare => PERFORMANCE_CANCELLATION;
    POST   "/v1/performances/{id}/reschedule"                     Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("performances.reschedule.create") needs Prepare => PERFORMANCE_RESCHEDULE;
    POST   "/v1/performances/{id}/repetitions"                    Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("performances.repetitions.create") needs Prepare => PERFORMANCE_REPETITIONS;
    GET    "/v1/price-lists"                                      Events   Organizer(View)             Default Small Api  1 Never  NoStore Off    => PRICE_LISTS;
    POST   "/v1/price-lists"                                      Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("price-lists.create") +DryRun needs Prepare => PRICE_LISTS_POST;
    GET    "/v1/price-lists/{id}"                                 Events   Organizer(View)             Default Small Api  1 Never  NoStore Off    => PRICE_LIST;
    PUT    "/v1/price-lists/{id}"                                 Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("price-lists.update") +DryRun needs Prepare => PRICE_LIST_PUT;
    DELETE "/v1/price-lists/{id}"                                 Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("price-lists.delete") +DryRun needs Prepare => PRICE_LIST_DELETE;
    GET    "/v1/organizations/{id}/terms"                         Events   Organizer(View)             Default Small Api  1 Never  NoStore Off    => ORGANIZATION_TERMS;
    PUT    "/v1/organizations/{id}/terms"                         Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("organizations.terms.update") +DryRun needs Prepare => ORGANIZATION_TERMS_PUT;
    GET    "/v1/venues/{id}/terms"                                Events   Organizer(View)             Default Small Api  1 Never  NoStore Off    +OwnData => VENUE_TERMS;
    PUT    "/v1/venues/{id}/terms"                                Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("venues.terms.update") +OwnData +DryRun needs Prepare => VENUE_TERMS_PUT;
    GET    "/v1/events/{id}/terms"                                Events   Organizer(View)             Default Small Api  1 Never  NoStore Off    => EVENT_TERMS;
    PUT    "/v1/events/{id}/terms"                                Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("events.terms.update") +DryRun needs Prepare => EVENT_TERMS_PUT;
    GET    "/v1/performances/{id}/terms"                          Id       Organizer(View)             Default Small Api  1 Never  NoStore Off    => PERFORMANCE_TERMS;
    PUT    "/v1/performances/{id}/terms"                          Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("performances.terms.update") +DryRun needs Prepare => PERFORMANCE_TERMS_PUT;
    GET    "/v1/terms-updates"                                    Events   Organizer(View)             Default Small Api  1 Never  NoStore Off    => TERMS_UPDATES;
    POST   "/v1/terms-updates"                                    Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("terms-updates.create") needs Prepare => TERMS_UPDATES_POST;
    GET    "/v1/performances/{id}/capacity"                       Id       Organizer(View)             Default Small Api  1 Never  NoStore Off    => PERFORMANCE_CAPACITY;
    PATCH  "/v1/performances/{id}/capacity"                       Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("performances.capacity.update") needs SetUp => PERFORMANCE_CAPACITY_PATCH;
    PATCH  "/v1/events/{id}/capacity"                             Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("events.capacity.update") needs SetUp => EVENT_CAPACITY_PATCH;
    GET    "/v1/performances/{id}/kills"                          Id       Organizer(View)             Default Small Api  1 Never  NoStore Off    => PERFORMANCE_KILLS;
    POST   "/v1/performances/{id}/kills"                          Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("performances.kills.create") needs Prepare => PERFORMANCE_KILLS_POST;
    DELETE "/v1/performances/{id}/kills"                          Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("performances.kills.delete") needs Prepare => PERFORMANCE_KILLS_DELETE;
    POST   "/v1/performances/{id}/comps"                          Id       Organizer(EditOrders)       Default Small Api  1 Never  NoStore Change("performances.comps.create") needs ServeBuyers => PERFORMANCE_COMPS;
    GET    "/v1/performances/{id}/guests"                         Id       Organizer(ViewOrders)       Default Small Api  4 Never  NoStore Read("performances.guests.view") => PERFORMANCE_GUESTS;
    POST   "/v1/performances/{id}/guests"                         Id       Organizer(EditOrders)       Default Small Api  4 Never  NoStore Change("performances.guests.create") needs ServeBuyers => PERFORMANCE_GUESTS_POST;
    POST   "/v1/gift-cards"                                       Anywhere Organizer(SettleBalances)   Default Small Api  1 Never  NoStore Change("gift-cards.create") => GIFT_CARDS_POST;
    GET    "/v1/gift-cards/{id}"                                  Anywhere Organizer(ViewOrders)       Default Small Api  1 Never  NoStore Read("gift-cards.view") => GIFT_CARD;
    POST   "/v1/gift-cards/{id}/changes"                          Anywhere Organizer(Refund)           Default Small Api  1 Never  NoStore Change("gift-cards.update") needs Refund => GIFT_CARD_CHANGES;
    POST   "/v1/venues/{id}/gift-card-imports"                    Anywhere Organizer(SettleBalances)   Default Large Api  1 Never  NoStore Import("gift-cards.import") +OwnData => GIFT_CARD_IMPORTS;
    POST   "/v1/venues/{id}/gift-card-lookups"                    Id       Anyone                      Default Small Api  1 Browse NoStore Off    => GIFT_CARD_LOOKUPS;
    POST   "/v1/venues/{id}/gift-card-searches"                   Anywhere Organizer(Refund)           Default Small Api  1 Never  NoStore Change("gift-cards.search") +OwnData +DryRun needs Refund => GIFT_CARD_SEARCHES;
    POST   "/v1/venues/{id}/gift-card-write-offs"                   Anywhere Organizer(SettleBalances)   Default Small Api  4 Never  NoStore Import("gift-cards.write-off") +OwnData => GIFT_CARD_WRITE_OFFS;
    GET    "/v1/order-imports"                                    Anywhere Organizer(EditOrders)       Default Small Api  1 Never  NoStore Off    => ORDER_IMPORTS;
    POST   "/v1/order-imports"                                    Anywhere Organizer(EditOrders)       Default Large Api  1 Never  NoStore Import("order-imports.create") needs ServeBuyers => ORDER_IMPORTS_POST;
    POST   "/v1/order-imports/{id}/undo"                          Anywhere Organizer(EditOrders)       Default Small Api  1 Never  NoStore Import("order-imports.undo.create") => ORDER_IMPORT_UNDO;
    GET    "/v1/venues/{id}/packages"                             Id       Anyone                      Default Small Api  1 Browse NoStore Off    +Moderated => VENUE_PACKAGES;
    POST   "/v1/packages"                                         Anywhere Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("packages.create") needs SetUp => PACKAGES_POST;
    GET    "/v1/packages/{id}"                                    Id       Anyone                      Default Small Api  1 Browse NoStore Off    => PACKAGE;
    PUT    "/v1/packages/{id}"                                    Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("packages.update") needs SetUp => PACKAGE_PUT;
    DELETE "/v1/packages/{id}"                                    Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("packages.delete") needs Prepare => PACKAGE_DELETE;
    POST   "/v1/packages/{id}/holds"                              Id       Anyone                      Default Small Api  4 Hold   NoStore Off    +SellerHost +Website => PACKAGE_HOLDS;
    GET    "/v1/packages/{id}/renewals"                           Id       Organizer(ViewOrders)       Default Small Api  1 Never  NoStore Read("packages.renewals.view") => PACKAGE_RENEWALS;
    DELETE "/v1/packages/{id}/renewals/{renewal}"                 Id       Organizer(EditOrders)       Default Small Api  1 Never  NoStore Change("packages.renewals.delete") needs ServeBuyers => PACKAGE_RENEWAL_DELETE;
    POST   "/v1/packages/{id}/invitations"                        Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("packages.invitations.create") => PACKAGE_INVITATIONS;
    POST   "/v1/packages/{id}/subscriber-imports"                 Id       Organizer(EditCatalog)      Default Large Api  1 Never  NoStore Import("packages.subscribers.import") => SUBSCRIBER_IMPORTS;
    GET    "/v1/events/{id}/promo-codes"                          Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Off    => EVENT_PROMO_CODES;
    POST   "/v1/events/{id}/promo-codes"                          Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("events.promo-codes.create") needs Prepare => EVENT_PROMO_CODES_POST;
    PATCH  "/v1/events/{id}/promo-codes/{code}"                   Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("events.promo-codes.update") needs Prepare => EVENT_PROMO_CODE_PATCH;
    DELETE "/v1/events/{id}/promo-codes/{code}"                   Events   Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("events.promo-codes.delete") needs Prepare => EVENT_PROMO_CODE_DELETE;
    GET    "/v1/performances/{id}/announcements"                  Session  Organizer(ContactCustomers) Default Small Api  1 Never  NoStore Off    +OwnData => PERFORMANCE_ANNOUNCEMENTS;
    POST   "/v1/performances/{id}/announcements"                  Session  Organizer(ContactCustomers) Default Small Api  1 Never  NoStore Change("performances.announcements.create") +OwnData => PERFORMANCE_ANNOUNCEMENTS_POST;
    POST   "/v1/events/{id}/announcements"                        Session  Organizer(ContactCustomers) Default Small Api  1 Never  NoStore Change("events.announcements.create") +OwnData => EVENT_ANNOUNCEMENTS_POST;
    GET    "/v1/events/{id}/messages"                             Session  Organizer(ContactCustomers) Default Small Api  1 Never  NoStore Off    +OwnData => EVENT_MESSAGES;
    POST   "/v1/events/{id}/messages"                             Session  Organizer(ContactCustomers) Default Small Api  1 Never  NoStore Change("events.messages.create") +OwnData => EVENT_MESSAGES_POST;
    PUT    "/v1/events/{id}/messages/{message}"                   Session  Organizer(ContactCustomers) Default Small Api  1 Never  NoStore Change("events.messages.update") +OwnData => EVENT_MESSAGE_PUT;
    DELETE "/v1/events/{id}/messages/{message}"                   Session  Organizer(ContactCustomers) Default Small Api  1 Never  NoStore Change("events.messages.delete") +OwnData needs ServeBuyers => EVENT_MESSAGE_DELETE;
    POST   "/v1/performances/{id}/returns"                        FullNode Anyone                      Default Small Api  1 Never  NoStore Off    => PERFORMANCE_RETURNS_POST;
    DELETE "/v1/performances/{id}/returns"                        FullNode SignedIn                    Default Small Api  1 Never  NoStore Off    => PERFORMANCE_RETURNS_DELETE;
    POST   "/v1/performances/{id}/waitlist"                       Id       Anyone                      Default Small Api  1 Never  NoStore Off    => WAITLIST_POST;
    GET    "/v1/performances/{id}/waitlist/entry"                 Id       Holder                      Default Small Api  1 Never  NoStore Off    => WAITLIST_ENTRY;
    DELETE "/v1/performances/{id}/waitlist/entry"                 Id       Holder                      Default Small Api  1 Never  NoStore Off    => WAITLIST_ENTRY_DELETE;
    GET    "/v1/performances/{id}/seats"                          Id       Anyone                      Default Small Api  1 Never  Shared  Off    +ETag +SellerHost => PERFORMANCE_SEATS;
    GET    "/v1/performances/{id}/seats/geometry"                 Copy     Anyone                      Default Small Api  1 Never  Shared  Off    +ETag +SellerHost => PERFORMANCE_SEATS_GEOMETRY;
    GET    "/v1/performances/{id}/seats/status"                   Id       Anyone                      Default Small Api  1 Never  Shared  Off    +ETag +SellerHost => PERFORMANCE_SEATS_STATUS;
    GET    "/v1/performances/{id}/promo-codes/{code}"             Id       Anyone                      Default Small Api  1 Never  NoStore Off    +OwnOrigin +Website => PERFORMANCE_PROMO_CODE;
    GET    "/v1/performances/{id}/seats/stream"                   Id       Anyone                      Default Small Api  1 Never  NoStore Off    +SellerHost => PERFORMANCE_SEATS_STREAM;
    POST   "/v1/performances/{id}/holds"                          Id       Anyone                      Default Small Api  1 Hold   NoStore Off    +SellerHost +Website => PERFORMANCE_HOLDS;

    // Waiting rooms. The dispatcher serves the queue on the receiving node, unless a confined box office is involved.
    GET    "/v1/performances/{id}/queue"                          Id       Anyone                      Default Small Api  1 Never  Shared  Off    +SellerHost => PERFORMANCE_QUEUE;
    POST   "/v1/performances/{id}/queue"                          Id       Anyone                      Default Small Api  1 Never  NoStore Off    +SellerHost +Website => PERFORMANCE_QUEUE_POST;
    GET    "/v1/performances/{id}/waiting-room"                   Id       Organizer(View)             Default Small Api  1 Never  NoStore Off    => WAITING_ROOM;
    PUT    "/v1/performances/{id}/waiting-room"                   Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("performances.waiting-room.update") needs SetUp => WAITING_ROOM_PUT;
    PATCH  "/v1/performances/{id}/waiting-room"                   Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("performances.waiting-room.update") needs SetUp => WAITING_ROOM_PATCH;
    DELETE "/v1/performances/{id}/waiting-room"                   Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("performances.waiting-room.delete") needs Prepare => WAITING_ROOM_DELETE;

    // Buying.
    POST   "/v1/webhooks/mail"                                    Anywhere Anyone                      Default Small Api  1 Never  NoStore Off    => WEBHOOK_MAIL;
    POST   "/v1/webhooks/{gateway}"                               Anywhere Anyone                      Default Small Api  1 Never  NoStore Off    => WEBHOOK;
    GET    "/v1/holds/{id}"                                       Id       Holder                      Default Small Api  1 Never  NoStore Off    +Website => HOLD;
    PATCH  "/v1/holds/{id}"                                       Id       Holder                      Default Small Api  4 Never  NoStore Off    +Website => HOLD_PATCH;
    DELETE "/v1/holds/{id}"                                       Id       Holder                      Default Small Api  1 Never  NoStore Off    +Website => HOLD_DELETE;
    POST   "/v1/holds/{id}/extension"                             Id       Holder                      Default Small Api  1 Never  NoStore Off    +Website => HOLD_EXTENSION;
    POST   "/v1/bookings"                                         HoldId   Holder                      Default Small Api  1 Order  NoStore Off    +Website => BOOKINGS;
    POST   "/v1/baskets"                                          HoldId   Holder                      Default Small Api  4 Never  NoStore Off    +Website => BASKETS;
    POST   "/v1/purchases"                                        HoldId   Holder                      Default Small Api  1 Order  NoStore Off    +Website => PURCHASES;
    GET    "/v1/bookings/{id}"                                    Id       Holder(ViewOrders)          Default Small Api  1 Never  NoStore Read("bookings.view") +Website => BOOKING;
    PATCH  "/v1/bookings/{id}"                                    Id       SignedIn(EditOrders)        Default Small Api  1 Never  NoStore Change("bookings.update") => BOOKING_PATCH;
    PATCH  "/v1/bookings/{id}/attendees"                          Id       Holder(EditOrders)          Default Small Api  1 Never  NoStore Change("bookings.attendees.update") => BOOKING_ATTENDEES;
    POST   "/v1/bookings/{id}/cancellation"                       Id       Holder(Refund)              Default Small Api  1 Never  NoStore Change("bookings.cancellation.create") needs Refund => BOOKING_CANCELLATION;
    POST   "/v1/bookings/{id}/purchase-cancellation"              Id       SignedIn(Refund)            Default Small Api  1 Never  NoStore Change("bookings.purchase-cancellation.create") needs Refund => BOOKING_PURCHASE_CANCELLATION;
    POST   "/v1/bookings/{id}/exchanges"                          Id       Holder(EditOrders)          Default Small Api  1 Never  NoStore Change("bookings.exchanges.create") needs ServeBuyers => BOOKING_EXCHANGES;
    POST   "/v1/bookings/{id}/seat-move"                          Id       SignedIn(EditOrders)        Default Small Api  1 Never  NoStore Change("bookings.seat-move.create") needs ServeBuyers => BOOKING_SEAT_MOVE;
    POST   "/v1/bookings/{id}/erasure"                            Id       Holder                      Default Small Api  1 Never  NoStore Change("bookings.erasure.create") => BOOKING_ERASURE;
    GET    "/v1/bookings/{id}/tickets.pdf"                        Id       Holder(EditOrders)          Default Small Api  4 Never  NoStore Read("bookings.tickets.view") +Website => BOOKING_TICKETS;
    GET    "/v1/bookings/{id}/documents"                          Id       Holder(ViewOrders)          Default Small Api  1 Never  NoStore Read("bookings.documents.view") => BOOKING_DOCUMENTS;
    POST   "/v1/bookings/{id}/documents"                          Id       Holder(Refund)              Default Small Api  1 Never  NoStore Change("bookings.documents.create") needs Refund => BOOKING_DOCUMENTS_POST;
    GET    "/v1/bookings/{id}/documents/{document}/document.pdf"  Id       Holder(ViewOrders)          Default Small Api  4 Never  NoStore Read("bookings.documents.document.view") => BOOKING_DOCUMENT_PDF;
    GET    "/v1/bookings/{id}/documents.pdf"                      Id       Holder(ViewOrders)          Default Small Api  4 Never  NoStore Read("bookings.documents.view") => BOOKING_DOCUMENTS_PDF;
    GET    "/v1/venues/{id}/documents"                            Id       Organizer(ViewOrders)       Default Small Api  1 Report NoStore Read("venues.documents.view") +OwnData => VENUE_DOCUMENTS;
    GET    "/v1/venues/{id}/waiting-invoices"                     Id       Organizer(ViewOrders)       Default Small Api  1 Report NoStore Off    +OwnData => VENUE_WAITING_INVOICES;
    POST   "/v1/venues/{id}/waiting-invoices"                     Id       Organizer(Refund)           Default Small Api  4 Never  NoStore Change("venues.waiting-invoices.create") +OwnData needs Refund => VENUE_WAITING_INVOICES_POST;
    POST   "/v1/bookings/{id}/refunds"                            Id       Holder(Refund)              Default Small Api  1 Never  NoStore Change("bookings.refunds.create") needs Refund => BOOKING_REFUNDS;
    POST   "/v1/bookings/{id}/refunds/{refund}/settlement"        Id       SignedIn(SettleBalances)    Default Small Api  1 Never  NoStore Change("bookings.refunds.settlement.create") needs ServeBuyers => BOOKING_REFUND_SETTLEMENT;
    POST   "/v1/bookings/{id}/refund-payments"                    Id       SignedIn(SettleBalances)    Default Small Api  1 Never  NoStore Change("bookings.refund-payments.create") needs ServeBuyers => BOOKING_REFUND_PAYMENTS;
    POST   "/v1/bookings/{id}/invoice-payments"                   Id       SignedIn(SettleBalances)    Default Small Api  1 Never  NoStore Change("bookings.invoice-payments.create") needs ServeBuyers => BOOKING_INVOICE_PAYMENTS;
    POST   "/v1/bookings/{id}/payment-reversals"                  Id       SignedIn(SettleBalances)    Default Small Api  1 Never  NoStore Change("bookings.payment-reversals.create") needs ServeBuyers => BOOKING_PAYMENT_REVERSALS;
    POST   "/v1/bookings/{id}/invoice-write-off"                  Id       SignedIn(SettleBalances)    Default Small Api  1 Never  NoStore Change("bookings.invoice-write-off.create") needs ServeBuyers => BOOKING_INVOICE_WRITE_OFF;
    GET    "/v1/venues/{id}/open-balances"                        Id       SignedIn(ViewOrders)        Default Small Api  1 Report NoStore Read("venues.open-balances.view") => VENUE_OPEN_BALANCES;
    GET    "/v1/venues/{id}/used-returns"                         Id       SignedIn(ViewOrders)        Default Small Api  1 Report NoStore Read("venues.used-returns.view") => VENUE_USED_RETURNS;
    GET    "/v1/venues/{id}/reports"                              Id       Organizer(ViewSales)        Default Small Api  4 Report NoStore Off    => VENUE_REPORTS;
    GET    "/v1/customers"                                        Anywhere Organizer(ViewOrders)       Default Small Api  4 Report NoStore Export("customers.view") => CUSTOMERS;
    GET    "/v1/people"                                           Anywhere Organizer(ViewOrders)       Default Small Api  4 Report NoStore Export("customers.view") => PEOPLE;
    GET    "/v1/consent-withdrawals"                              Anywhere Organizer(ViewOrders)       Default Small Api  4 Report NoStore Export("customers.withdrawals.view") => CONSENT_WITHDRAWALS;
    GET    "/v1/bookings/{id}/customer"                           Id       Organizer(ViewOrders)       Default Small Api  4 Never  NoStore Read("bookings.customer.view") +AllVenues => BOOKING_CUSTOMER;
    PATCH  "/v1/bookings/{id}/customer"                           Id       Organizer(EditOrders)       Default Small Api  4 Never  NoStore Change("bookings.customer.update") +AllVenues needs ServeBuyers => BOOKING_CUSTOMER_PATCH;
    PATCH  "/v1/packages/{id}/renewals/{renewal}/customer"        Id       Organizer(EditOrders)       Default Small Api  4 Never  NoStore Change("packages.renewals.customer.update") +AllVenues needs ServeBuyers => RENEWAL_CUSTOMER_PATCH;
    GET    "/v1/packages/{id}/renewals/{renewal}/customer"        Id       Organizer(ViewOrders)       Default Small Api  4 Never  NoStore Read("packages.renewals.customer.view") +AllVenues => RENEWAL_CUSTOMER;
    POST   "/v1/customers/{id}/consent-withdrawal"                FullNode Organizer(EditOrders)       Default Small Api  4 Never  NoStore Change("customers.consent-withdrawal.create") needs ServeBuyers => CUSTOMER_CONSENT_WITHDRAWAL;
    POST   "/v1/customers/{id}/merge"                             FullNode Organizer(EditOrders)       Default Small Api  4 Never  NoStore Change("customers.merge.create") => CUSTOMER_MERGE;
    POST   "/v1/customers/{id}/move"                              FullNode Organizer(EditOrders)       Default Small Api  4 Never  NoStore Change("customers.move.create") => CUSTOMER_MOVE;
    GET    "/v1/customers/{id}/erasure"                           FullNode Organizer(EditOrders)       Default Small Api  4 Never  NoStore Read("customers.erasure.view") => CUSTOMER_ERASURE;
    POST   "/v1/customers/{id}/erasure"                           FullNode Organizer(EditOrders)       Default Small Api  4 Never  NoStore Change("customers.erasure.create") => CUSTOMER_ERASURE_POST;
    GET    "/v1/customers/{id}/export"                            FullNode Organizer(ViewOrders)       Default Small Api  4 Never  NoStore Export("customers.data.export") => CUSTOMER_EXPORT;
    POST   "/v1/customer-email-confirmations"                     FullNode Anyone                      Default Small Api  1 Never  NoStore Off    => CUSTOMER_EMAIL_CONFIRMATIONS;
    POST   "/v1/bookings/{id}/consent-withdrawal"                 Id       Holder(EditOrders)          Default Small Api  1 Never  NoStore Change("bookings.consent-withdrawal.create") needs ServeBuyers => BOOKING_CONSENT_WITHDRAWAL;
    GET    "/v1/tickets/keys"                                     Anywhere Anyone                      Default Small Api  1 Never  Shared  Off    +ETag => TICKET_KEYS;
    GET    "/v1/tickets/{id}"                                     Id       Holder(ViewOrders)          Default Small Api  1 Never  NoStore Read("tickets.view") => TICKET;
    GET    "/v1/tickets/{id}/qr.svg"                              Id       Holder                      Default Small Api  1 Never  NoStore Read("tickets.qr.view") => TICKET_QR;
    GET    "/v1/tickets/{id}/ticket.pdf"                          Id       Holder                      Default Small Api  4 Never  NoStore Read("tickets.ticket.view") => TICKET_PDF;
    GET    "/v1/tickets/{id}/ticket.pkpass"                       FullNode Holder                      Default Small Api  4 Never  NoStore Read("tickets.ticket.view") => TICKET_APPLE;
    POST   "/v1/tickets/{id}/google-wallet"                       FullNode Holder                      Default Small Api  4 Never  NoStore Change("tickets.google-wallet.create") => TICKET_GOOGLE;
    GET    "/v1/apple-wallet/v1/passes/{type}/{pass}"             Events   Holder                      Default Small Api  4 Never  NoStore Off    => APPLE_PASS;
    GET    "/v1/apple-wallet/v1/devices/{device}/registrations/{type}" Events Anyone                   Default Small Api  1 Never  NoStore Off    => APPLE_CHANGES;
    POST   "/v1/apple-wallet/v1/devices/{device}/registrations/{type}/{pass}" Events Holder            Default Small Api  1 Never  NoStore Off    => APPLE_REGISTER;
    DELETE "/v1/apple-wallet/v1/devices/{device}/registrations/{type}/{pass}" Events Holder            Default Small Api  1 Never  NoStore Off    => APPLE_UNREGISTER;
    POST   "/v1/apple-wallet/v1/log"                              Anywhere Anyone                      Default Small Api  1 Never  NoStore Off    => APPLE_LOG;
    POST   "/v1/tickets/{id}/transfer"                            Id       Holder                      Default Small Api  1 Never  NoStore Change("tickets.transfer.create") => TICKET_TRANSFER_POST;
    DELETE "/v1/tickets/{id}/transfer"                            Id       Holder                      Default Small Api  1 Never  NoStore Change("tickets.transfer.delete") => TICKET_TRANSFER_DELETE;
    POST   "/v1/tickets/{id}/acceptance"                          Id       Holder                      Default Small Api  1 Never  NoStore Change("tickets.acceptance.create") => TICKET_ACCEPTANCE;
    POST   "/v1/tickets/{id}/erasure"                             Id       Holder                      Default Small Api  1 Never  NoStore Change("tickets.erasure.create") => TICKET_ERASURE;

    // Selling gift cards and passes.
    GET    "/v1/venues/{id}/card-products"                        Copy     Anyone                      Default Small Api  1 Browse NoStore Off    +Moderated => CARD_PRODUCTS;
    POST   "/v1/venues/{id}/card-products"                        Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("card-products.create") => CARD_PRODUCTS_POST;
    PUT    "/v1/card-products/{id}"                               Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("card-products.update") => CARD_PRODUCT_PUT;
    DELETE "/v1/card-products/{id}"                               Id       Organizer(EditCatalog)      Default Small Api  1 Never  NoStore Change("card-products.delete") => CARD_PRODUCT_DELETE;
    POST   "/v1/card-products/{id}/holds"                         Id       Anyone                      Default Small Api  1 Hold   NoStore Off    => CARD_PRODUCT_HOLDS;
    GET    "/v1/bookings/{id}/gift-cards.pdf"                     Id       Holder(EditOrders)          Default Small Api  4 Never  NoStore Read("bookings.gift-cards.view") => BOOKING_CARDS_PDF;
    GET    "/organizer/venues/{id}/card-products"                 Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_CARD_PRODUCTS;
    POST   "/organizer/venues/{id}/card-products"                 Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("card-products.submit") => ORGANIZER_CARD_PRODUCTS_POST;
    POST   "/organizer/card-products/{id}/deletion"               Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("card-products.delete") => ORGANIZER_CARD_PRODUCT_DELETION;
    GET    "/venues/{id}/gift-cards"                              Anywhere Anyone                      Default Small Page 1 Browse Guests  Off    +Indexed +Moderated +SellerHost => PAGE_CARD_SHOP;
    POST   "/venues/{id}/gift-cards"                              Id       Anyone                      Default Small Page 1 Hold   NoStore Off    +GuestForm +Moderated +SellerHost => PAGE_CARD_SHOP_POST;
    GET    "/bookings/{id}/gift-cards.pdf"                        Id       Holder(EditOrders)          Default Small Page 4 Never  NoStore Read("bookings.gift-cards.view") +SellerHost => PAGE_CARDS_PDF;

    // Support.
    GET    "/v1/support"                                          Anywhere SignedIn                    Default Small Api  1 Never  NoStore Read("support.view") => SUPPORT;
    POST   "/v1/support"                                          Anywhere Anyone                      Default Small Api  1 Never  NoStore Off    => SUPPORT_POST;
    GET    "/v1/support/waiting"                                  Anywhere SignedIn                    Default Small Api  1 Never  NoStore Off    => SUPPORT_WAITING;
    GET    "/v1/support/{id}"                                     Anywhere Holder                      Default Small Api  1 Never  NoStore Read("support.view") => CONVERSATION;
    PATCH  "/v1/support/{id}"                                     Anywhere Holder                      Default Small Api  1 Never  NoStore Change("support.update") => CONVERSATION_PATCH;
    POST   "/v1/support/{id}/messages"                            Anywhere Holder                      Default Small Api  1 Never  NoStore Change("support.messages.create") => CONVERSATION_MESSAGES;
    POST   "/v1/guest-erasures"                                   FullNode Support                     Default Small Api  1 Never  NoStore Change("guest-erasures.create") => GUEST_ERASURES;
    GET    "/help/{name}"                                         Anywhere Anyone                      Default Small Page 1 Browse Guests  Off    +Indexed +SellerHost => PAGE_HELP_ARTICLE;
    POST   "/bookings/{id}/letters"                               Id       Holder(EditOrders)          Default Small Page 1 Never  NoStore Change("bookings.emails.submit") +SellerHost needs ServeBuyers => PAGE_BOOKING_EMAILS;
    GET    "/conversations"                                       Anywhere Anyone                      Default Small Page 1 Never  NoStore Off    => PAGE_CONVERSATIONS;
    GET    "/conversations/new"                                   Anywhere Anyone                      Default Small Page 1 Never  NoStore Off    => PAGE_CONVERSATION_NEW;
    POST   "/conversations/new"                                   Anywhere Anyone                      Default Small Page 1 Never  NoStore Off    => PAGE_CONVERSATION_NEW_POST;
    GET    "/conversations/{id}"                                  Anywhere Holder                      Default Small Page 1 Never  NoStore Read("conversations.view") => PAGE_CONVERSATION;
    POST   "/conversations/{id}"                                  Anywhere Holder                      Default Small Page 1 Never  NoStore Change("conversations.update") => PAGE_CONVERSATION_POST;
    GET    "/support"                                             Anywhere SignedIn                    Default Small Page 1 Never  NoStore Read("support.view") => PAGE_SUPPORT;
    GET    "/support/accounts"                                    FullNode Support                     Default Small Page 1 Never  NoStore Read("support.accounts.view") => SUPPORT_ACCOUNTS;
    POST   "/support/accounts/{id}/roles"                         Id       Operator                    Default Small Page 1 Never  NoStore Change("support.accounts.roles.submit") => SUPPORT_ACCOUNT_ROLES;
    POST   "/support/accounts/{id}/sign-out"                      Id       Operator                    Default Small Page 1 Never  NoStore Change("support.accounts.sign-out.submit") => SUPPORT_ACCOUNT_SIGN_OUT;
    GET    "/support/{id}"                                        Anywhere SignedIn                    Default Small Page 1 Never  NoStore Read("support.view") => PAGE_SUPPORT_CONVERSATION;
    POST   "/support/{id}"                                        Anywhere SignedIn                    Default Small Page 1 Never  NoStore Change("support.update") => PAGE_SUPPORT_CONVERSATION_POST;
    GET    "/support/orders/{id}"                                 Id       Support                     Default Small Page 1 Never  NoStore Read("bookings.view") => SUPPORT_ORDER;
    GET    "/support/orders/{id}/refund"                          Id       Support                     Default Small Page 1 Never  NoStore Read("bookings.refund.view") => SUPPORT_ORDER_REFUND;
    POST   "/support/orders/{id}/refund"                          Id       Support                     Default Small Page 1 Never  NoStore Change("bookings.refund.submit") => SUPPORT_ORDER_REFUND_POST;
    GET    "/support/orders/{id}/exchange"                        Id       Support                     Default Small Page 1 Never  NoStore Read("bookings.exchange.view") => SUPPORT_ORDER_EXCHANGE;
    POST   "/support/orders/{id}/exchange"                        Id       Support                     Default Small Page 1 Never  NoStore Change("bookings.exchange.submit") => SUPPORT_ORDER_EXCHANGE_POST;
    POST   "/support/orders/{id}/letters"                         Id       Support                     Default Small Page 1 Never  NoStore Change("bookings.emails.submit") => SUPPORT_ORDER_EMAILS;
    GET    "/support/orders/{id}/settlement"                      Id       Support                     Default Small Page 1 Never  NoStore Read("bookings.settlement.view") => SUPPORT_ORDER_SETTLEMENT;
    POST   "/support/orders/{id}/settlement"                      Id       Support                     Default Small Page 1 Never  NoStore Change("bookings.settlement.submit") => SUPPORT_ORDER_SETTLEMENT_POST;
    GET    "/support/orders/{id}/buyer"                           Id       Support                     Default Small Page 1 Never  NoStore Read("bookings.buyer.view") => SUPPORT_ORDER_BUYER;
    POST   "/support/orders/{id}/buyer"                           Id       Support                     Default Small Page 1 Never  NoStore Change("bookings.buyer.submit") => SUPPORT_ORDER_BUYER_POST;
    GET    "/support/orders/{id}/transfer"                        Id       Support                     Default Small Page 1 Never  NoStore Read("bookings.transfer.view") => SUPPORT_ORDER_TRANSFER;
    POST   "/support/orders/{id}/transfer"                        Id       Support                     Default Small Page 1 Never  NoStore Change("bookings.transfer.submit") => SUPPORT_ORDER_TRANSFER_POST;
    GET    "/support/orders/{id}/answers"                         Id       Support                     Default Small Page 1 Never  NoStore Read("bookings.answers.view") => SUPPORT_ORDER_ANSWERS;
    POST   "/support/orders/{id}/answers"                         Id       Support                     Default Small Page 1 Never  NoStore Change("bookings.answers.submit") => SUPPORT_ORDER_ANSWERS_POST;
    GET    "/support/orders/{id}/attendees"                       Id       Support                     Default Small Page 1 Never  NoStore Read("bookings.attendees.view") => SUPPORT_ORDER_ATTENDEES;
    POST   "/support/orders/{id}/attendees"                       Id       Support                     Default Small Page 1 Never  NoStore Change("bookings.attendees.submit") => SUPPORT_ORDER_ATTENDEES_POST;

    // Signing up as a seller.
    GET    "/sell"                                                Anywhere Anyone                      Default Small Page 1 Browse Browser Off    +Indexed => PAGE_SELL;
    POST   "/sell"                                                FullNode SignedIn                    Default Small Page 1 Never  NoStore Change("sell.submit") => PAGE_SELL_POST;
    GET    "/organizer/setup"                                     Anywhere Organizer(View)             Default Small Page 1 Never  NoStore Off    => ORGANIZER_SETUP;
    GET    "/organizer/help"                                      Anywhere Organizer(View)             Default Small Page 1 Never  NoStore Off    => ORGANIZER_HELP;
    GET    "/organizer/help/{*name}"                              Anywhere Organizer(View)             Default Small Page 1 Never  NoStore Off    => ORGANIZER_HELP_PAGE;

    // The organizer's pages.
    GET    "/organizer/halls/{id}"                                Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_HALL;
    GET    "/organizer/venues/{id}/halls/new"                     Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_HALL_NEW;
    GET    "/organizer/halls/{id}/capacity"                       Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_HALL_CAPACITY;
    POST   "/organizer/halls/{id}/capacity"                       Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("halls.capacity.update") needs SetUp => ORGANIZER_HALL_CAPACITY_POST;
    GET    "/organizer/performances/{id}/capacity"                Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_CAPACITY;
    POST   "/organizer/performances/{id}/capacity"                Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("performances.capacity.update") needs SetUp => ORGANIZER_CAPACITY_POST;
    GET    "/organizer/performances/{id}/kills"                   Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_KILLS;
    GET    "/organizer/performances/{id}/comps"                   Id       Organizer(EditOrders)       Default Small Page 1 Never  NoStore Read("performances.comps.view") => ORGANIZER_COMPS;
    POST   "/organizer/performances/{id}/comps"                   Id       Organizer(EditOrders)       Default Small Page 1 Never  NoStore Change("performances.comps.submit") needs ServeBuyers => ORGANIZER_COMPS_POST;
    GET    "/organizer/performances/{id}/guests"                  Id       Organizer(ViewOrders)       Default Small Page 4 Never  NoStore Read("performances.guests.view") => ORGANIZER_GUESTS;
    POST   "/organizer/performances/{id}/guests"                  Id       Organizer(EditOrders)       Default Small Page 4 Never  NoStore Change("performances.guests.submit") needs ServeBuyers => ORGANIZER_GUESTS_POST;
    POST   "/organizer/performances/{id}/guest-removal"           Id       Organizer(EditOrders)       Default Small Page 4 Never  NoStore Change("performances.guest-removal.submit") needs ServeBuyers => ORGANIZER_GUEST_REMOVAL;
    GET    "/organizer"                                           Anywhere Organizer(View)             Default Small Page 1 Never  NoStore Off    => ORGANIZER;
    GET    "/organizer/search"                                    Anywhere Organizer(ViewOrders)       Default Small Page 4 Report NoStore Export("customers.view") => ORGANIZER_SEARCH;
    POST   "/organizer/search"                                    Anywhere Organizer(Refund)           Default Small Page 1 Never  NoStore Change("gift-cards.search") needs Refund => ORGANIZER_SEARCH_POST;
    GET    "/organizer/events"                                    Anywhere Organizer(View)             Default Small Page 1 Never  NoStore Off    => ORGANIZER_EVENTS;
    GET    "/organizer/box-office"                                Anywhere Organizer(ManageBoxOffice)  Default Small Page 1 Never  NoStore Off    => ORGANIZER_BOX_OFFICES;
    POST   "/organizer/switch"                                    Anywhere SignedIn                    Default Small Page 1 Never  NoStore Off    => ORGANIZER_SWITCH;
    GET    "/organizer/venues"                                    Anywhere Organizer(View)             Default Small Page 1 Never  NoStore Off    => ORGANIZER_VENUES;
    GET    "/organizer/venues/new"                                Anywhere Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_VENUE_NEW;
    POST   "/organizer/venues/new"                                Anywhere Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("venues.create") needs Prepare => ORGANIZER_VENUE_NEW_POST;
    GET    "/organizer/venues/{id}"                               Id       Organizer(View)             Default Small Page 1 Never  NoStore Off    => ORGANIZER_VENUE;
    POST   "/organizer/venues/{id}"                               Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("venues.update") needs Prepare => ORGANIZER_VENUE_POST;
    POST   "/organizer/venues/{id}/deletion"                      Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("venues.delete") needs Prepare => ORGANIZER_VENUE_DELETION;
    GET    "/organizer/venues/{id}/office"                        Id       Organizer(ManageBoxOffice)  Default Small Page 1 Never  NoStore Off    => ORGANIZER_OFFICE;
    GET    "/organizer/venues/{id}/documents"                     Id       Organizer(ViewOrders)       Default Small Page 1 Report NoStore Read("venues.documents.view") +OwnData => ORGANIZER_DOCUMENTS;
    POST   "/organizer/venues/{id}/waiting-invoices"              Id       Organizer(Refund)           Default Small Page 4 Never  NoStore Change("venues.waiting-invoices.submit") +OwnData needs Refund => ORGANIZER_WAITING_INVOICES_POST;
    GET    "/organizer/venues/{id}/documents.csv"                 Id       Organizer(ViewOrders)       Default Small Page 4 Report NoStore Export("venues.documents.export") +OwnData => ORGANIZER_DOCUMENTS_CSV;
    GET    "/organizer/venues/{id}/documents.xlsx"                Id       Organizer(ViewOrders)       Default Small Page 4 Report NoStore Export("venues.documents.export") +OwnData +Xlsx => ORGANIZER_DOCUMENTS_XLSX;
    GET    "/organizer/venues/{id}/balances"                      Id       Organizer(ViewOrders)       Default Small Page 1 Report NoStore Read("venues.balances.view") +OwnData => ORGANIZER_BALANCES;
    GET    "/organizer/venues/{id}/balances.csv"                  Id       Organizer(ViewOrders)       Default Small Page 4 Report NoStore Export("venues.balances.export") +OwnData => ORGANIZER_BALANCES_CSV;
    GET    "/organizer/venues/{id}/balances.xlsx"                 Id       Organizer(ViewOrders)       Default Small Page 4 Report NoStore Export("venues.balances.export") +OwnData +Xlsx => ORGANIZER_BALANCES_XLSX;
    GET    "/organizer/venues/{id}/pictures"                      Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_VENUE_IMAGES;
    GET    "/organizer/events/{id}/pictures"                      Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_EVENT_IMAGES;
    GET    "/organizer/logo"                                      FullNode Organizer(EditProfile)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_LOGO;
    GET    "/organizer/storefront"                                FullNode Organizer(EditProfile)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_STOREFRONT;
    POST   "/organizer/storefront"                                FullNode Organizer(EditProfile)      Default Small Page 1 Never  NoStore Change("storefront.submit") => ORGANIZER_STOREFRONT_POST;
    GET    "/organizer/events/new"                                Anywhere Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_EVENT_NEW;
    POST   "/organizer/events/new"                                Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("events.create") needs Prepare => ORGANIZER_EVENT_NEW_POST;
    GET    "/organizer/events/new-standing"                       Anywhere Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_STANDING_EVENT;
    POST   "/organizer/events/new-standing"                       Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("events.standing.create") needs Prepare => ORGANIZER_STANDING_EVENT_POST;
    GET    "/organizer/import"                                    Anywhere Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_IMPORT;
    GET    "/organizer/gift-cards"                                Anywhere Organizer(Refund)           Default Small Page 1 Report NoStore Off    => ORGANIZER_GIFT_CARDS;
    POST   "/organizer/gift-cards"                                Anywhere Organizer(Refund)           Default Small Page 1 Never  NoStore Change("gift-cards.search") needs Refund => ORGANIZER_GIFT_CARD_SEARCH;
    GET    "/organizer/gift-cards/{id}"                           Anywhere Organizer(ViewOrders)       Default Small Page 1 Never  NoStore Read("gift-cards.view") => ORGANIZER_GIFT_CARD;
    POST   "/organizer/gift-cards/{id}"                           Anywhere Organizer(Refund)           Default Small Page 1 Never  NoStore Change("gift-cards.update") needs Refund => ORGANIZER_GIFT_CARD_POST;
    GET    "/organizer/venues/{id}/gift-cards/new"                Anywhere Organizer(SettleBalances)   Default Small Page 1 Never  NoStore Off    +OwnData => ORGANIZER_GIFT_CARD_NEW;
    POST   "/organizer/venues/{id}/gift-cards/new"                Anywhere Organizer(SettleBalances)   Default Small Page 1 Never  NoStore Change("gift-cards.create") +OwnData => ORGANIZER_GIFT_CARD_NEW_POST;
    GET    "/organizer/venues/{id}/gift-cards/import"             Anywhere Organizer(SettleBalances)   Default Small Page 1 Never  NoStore Off    +OwnData => ORGANIZER_GIFT_CARD_IMPORT;
    GET    "/organizer/venues/{id}/gift-cards/write-off"            Anywhere Organizer(SettleBalances)   Default Small Page 4 Report NoStore Off    +OwnData => ORGANIZER_GIFT_CARD_WRITE_OFF;
    POST   "/organizer/venues/{id}/gift-cards/write-off"            Anywhere Organizer(SettleBalances)   Default Small Page 4 Never  NoStore Import("gift-cards.write-off") +OwnData => ORGANIZER_GIFT_CARD_WRITE_OFF_POST;
    GET    "/organizer/venues/{id}/gift-cards.csv"                  Anywhere Organizer(SettleBalances)   Default Small Page 4 Report NoStore Export("gift-cards.export") +OwnData => ORGANIZER_GIFT_CARDS_CSV;
    GET    "/organizer/venues/{id}/gift-cards.xlsx"                 Anywhere Organizer(SettleBalances)   Default Small Page 4 Report NoStore Export("gift-cards.export") +OwnData +Xlsx => ORGANIZER_GIFT_CARDS_XLSX;
    GET    "/organizer/order-imports"                             Anywhere Organizer(EditOrders)       Default Small Page 1 Never  NoStore Off    => ORGANIZER_ORDER_IMPORTS;
    GET    "/organizer/drafts"                                    Anywhere Organizer(View)             Default Small Page 1 Never  NoStore Off    => ORGANIZER_DRAFTS;
    POST   "/organizer/drafts"                                    Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("drafts.submit") needs Prepare => ORGANIZER_DRAFTS_POST;
    GET    "/organizer/calendar"                                  Events   Organizer(View)             Default Small Page 1 Never  NoStore Off    => ORGANIZER_CALENDAR;
    POST   "/organizer/calendar"                                  Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("calendar.submit") needs Prepare => ORGANIZER_CALENDAR_POST;
    GET    "/organizer/programme"                                 Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_SCHEDULE;
    POST   "/organizer/programme"                                 Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("programme.submit") needs Prepare => ORGANIZER_SCHEDULE_POST;
    GET    "/organizer/events/{id}"                               Events   Organizer(View)             Default Small Page 1 Never  NoStore Off    => ORGANIZER_EVENT;
    GET    "/organizer/events/{id}/edit"                          Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_EVENT_EDIT;
    POST   "/organizer/events/{id}/edit"                          Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("events.update") needs Prepare => ORGANIZER_EVENT_EDIT_POST;
    POST   "/organizer/events/{id}/deletion"                      Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("events.delete") needs Prepare => ORGANIZER_EVENT_DELETION;
    POST   "/organizer/events/{id}/duplication"                   Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("events.duplicate") needs Prepare => ORGANIZER_EVENT_DUPLICATION;
    GET    "/organizer/events/{id}/promo-codes"                   Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_PROMO_CODES;
    POST   "/organizer/events/{id}/promo-codes"                   Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("events.promo-codes.submit") needs Prepare => ORGANIZER_PROMO_CODES_POST;
    GET    "/organizer/events/{id}/promo-codes.csv"               Events   Organizer(EditCatalog)      Default Small Page 4 Report NoStore Off    => ORGANIZER_PROMO_CODES_CSV;
    GET    "/organizer/events/{id}/promo-codes.xlsx"              Events   Organizer(EditCatalog)      Default Small Page 4 Report NoStore Off    +Xlsx => ORGANIZER_PROMO_CODES_XLSX;
    GET    "/organizer/events/{id}/orders"                        Events   Organizer(ViewOrders)       Default Small Page 1 Never  NoStore Read("events.bookings.view") => ORGANIZER_EVENT_ORDERS;
    GET    "/organizer/events/{id}/performances/new"              Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_PERFORMANCE_NEW;
    POST   "/organizer/events/{id}/performances/new"              Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("events.performances.create") needs Prepare => ORGANIZER_PERFORMANCE_NEW_POST;
    GET    "/organizer/events/{id}/series"                        Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_RECURRENCE;
    POST   "/organizer/events/{id}/series"                        Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("events.series.submit") needs Prepare => ORGANIZER_RECURRENCE_POST;
    GET    "/organizer/performances/{id}"                         Id       Organizer(ViewSales)        Default Small Page 1 Never  NoStore Off    => ORGANIZER_PERFORMANCE;
    GET    "/organizer/performances/{id}/edit"                    Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_PERFORMANCE_EDIT;
    POST   "/organizer/performances/{id}/edit"                    Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("performances.update") needs Prepare => ORGANIZER_PERFORMANCE_EDIT_POST;
    GET    "/organizer/performances/{id}/rules"                   Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_PERFORMANCE_RULES;
    POST   "/organizer/performances/{id}/rules"                   Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("performances.rules.submit") needs Prepare => ORGANIZER_PERFORMANCE_RULES_POST;
    GET    "/organizer/price-lists"                               Events   Organizer(View)             Default Small Page 1 Never  NoStore Off    => ORGANIZER_PRICE_LISTS;
    GET    "/organizer/price-lists/new"                           Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_PRICE_LIST_NEW;
    POST   "/organizer/price-lists/new"                           Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("price-lists.create") needs Prepare => ORGANIZER_PRICE_LIST_NEW_POST;
    GET    "/organizer/price-lists/updates"                       Events   Organizer(View)             Default Small Page 1 Never  NoStore Off    => ORGANIZER_TERMS_UPDATES;
    POST   "/organizer/price-lists/updates"                       Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("terms-updates.create") needs Prepare => ORGANIZER_TERMS_UPDATES_POST;
    GET    "/organizer/price-lists/{id}"                          Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_PRICE_LIST;
    POST   "/organizer/price-lists/{id}"                          Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("price-lists.update") needs Prepare => ORGANIZER_PRICE_LIST_POST;
    GET    "/organizer/price-lists/{id}/deletion"                 Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_PRICE_LIST_DELETION;
    POST   "/organizer/price-lists/{id}/deletion"                 Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("price-lists.delete") needs Prepare => ORGANIZER_PRICE_LIST_DELETION_POST;
    GET    "/organizer/packages"                                  Anywhere Organizer(View)             Default Small Page 1 Never  NoStore Off    => ORGANIZER_PACKAGES;
    GET    "/organizer/packages/new"                              Anywhere Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_PACKAGE_NEW;
    POST   "/organizer/packages/new"                              Anywhere Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("packages.create") needs Prepare => ORGANIZER_PACKAGE_NEW_POST;
    GET    "/organizer/packages/{id}"                             Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_PACKAGE;
    POST   "/organizer/packages/{id}"                             Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("packages.update") needs Prepare => ORGANIZER_PACKAGE_POST;
    POST   "/organizer/packages/{id}/deletion"                    Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("packages.delete") needs Prepare => ORGANIZER_PACKAGE_DELETION;
    GET    "/organizer/packages/{id}/renewals"                    Id       Organizer(ViewOrders)       Default Small Page 1 Never  NoStore Read("packages.renewals.view") => ORGANIZER_RENEWALS;
    POST   "/organizer/packages/{id}/renewals"                    Id       Organizer(EditOrders)       Default Small Page 1 Never  NoStore Change("packages.renewals.submit") needs ServeBuyers => ORGANIZER_RENEWALS_POST;
    GET    "/organizer/packages/{id}/renewals/import"             Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_SUBSCRIBER_IMPORT;
    GET    "/organizer/packages/{id}/subscribers.csv"             Id       Organizer(ViewOrders)       Default Small Page 4 Report NoStore Export("packages.subscribers.export") => ORGANIZER_SUBSCRIBERS_CSV;
    GET    "/organizer/packages/{id}/subscribers.xlsx"            Id       Organizer(ViewOrders)       Default Small Page 4 Report NoStore Export("packages.subscribers.export") +Xlsx => ORGANIZER_SUBSCRIBERS_XLSX;
    GET    "/organizer/terms"                                     Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_TERMS;
    POST   "/organizer/terms"                                     Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("organizations.terms.update") needs Prepare => ORGANIZER_TERMS_POST;
    GET    "/organizer/venues/{id}/terms"                         Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off +OwnData => ORGANIZER_VENUE_TERMS;
    POST   "/organizer/venues/{id}/terms"                         Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("venues.terms.update") +OwnData needs Prepare => ORGANIZER_VENUE_TERMS_POST;
    GET    "/organizer/events/{id}/terms"                         Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_EVENT_TERMS;
    POST   "/organizer/events/{id}/terms"                         Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("events.terms.update") needs Prepare => ORGANIZER_EVENT_TERMS_POST;
    POST   "/organizer/performances/{id}/deletion"                Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("performances.delete") needs Prepare => ORGANIZER_PERFORMANCE_DELETION;
    GET    "/organizer/performances/{id}/orders"                  Id       Organizer(ViewOrders)       Default Small Page 1 Never  NoStore Read("performances.bookings.view") => ORGANIZER_PERFORMANCE_ORDERS;
    GET    "/organizer/performances/{id}/waitlist"                Id       Organizer(ViewOrders)       Default Small Page 1 Never  NoStore Read("performances.waitlist.view") => ORGANIZER_WAITLIST;
    GET    "/organizer/performances/{id}/cancellation"            Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Read("performances.cancellation.view") => ORGANIZER_PERFORMANCE_CANCELLATION;
    POST   "/organizer/performances/{id}/cancellation"            Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("performances.cancellation.submit") needs Prepare => ORGANIZER_PERFORMANCE_CANCELLATION_POST;
    GET    "/organizer/performances/{id}/reschedule"              Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_PERFORMANCE_RESCHEDULE;
    POST   "/organizer/performances/{id}/reschedule"              Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("performances.reschedule.submit") needs Prepare => ORGANIZER_PERFORMANCE_RESCHEDULE_POST;
    POST   "/organizer/performances/{id}/scan-undo"               Id       Organizer(EditOrders)       Default Small Page 4 Never  NoStore Change("performances.scan-undo.submit") needs ServeBuyers => ORGANIZER_PERFORMANCE_SCAN_UNDO;
    GET    "/organizer/performances/{id}/waiting-room"            Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_WAITING_ROOM;
    POST   "/organizer/performances/{id}/waiting-room"            Id       Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("performances.waiting-room.submit") needs SetUp => ORGANIZER_WAITING_ROOM_POST;
    GET    "/organizer/performances/{id}/announcements"           Session  Organizer(ContactCustomers) Default Small Page 1 Never  NoStore Off    +OwnData => ORGANIZER_ANNOUNCEMENTS;
    POST   "/organizer/performances/{id}/announcements"           Session  Organizer(ContactCustomers) Default Small Page 1 Never  NoStore Change("performances.announcements.submit") +OwnData => ORGANIZER_ANNOUNCEMENTS_POST;
    GET    "/organizer/events/{id}/messages"                      Session  Organizer(ContactCustomers) Default Small Page 1 Never  NoStore Off    +OwnData => ORGANIZER_MESSAGES;
    POST   "/organizer/events/{id}/messages"                      Session  Organizer(ContactCustomers) Default Small Page 1 Never  NoStore Change("events.messages.submit") +OwnData needs ServeBuyers => ORGANIZER_MESSAGES_POST;
    GET    "/organizer/events/{id}/performances.csv"              Events   Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    => ORGANIZER_EVENT_DATES_TABLE;
    GET    "/organizer/events/{id}/orders.csv"                    Events   Organizer(ViewOrders)       Default Small Page 4 Report NoStore Export("events.bookings.export") => ORGANIZER_EVENT_ORDERS_TABLE;
    GET    "/organizer/performances/{id}/orders.csv"              Id       Organizer(ViewOrders)       Default Small Page 4 Report NoStore Export("performances.bookings.export") => ORGANIZER_PERFORMANCE_ORDERS_TABLE;
    GET    "/organizer/analytics"                                 Anywhere Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    => ORGANIZER_ANALYTICS;
    GET    "/organizer/analytics.csv"                             Anywhere Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    => ORGANIZER_ANALYTICS_TABLE;
    GET    "/organizer/orders"                                    Anywhere Organizer(ViewOrders)       Default Small Page 1 Never  NoStore Read("bookings.view") => ORGANIZER_ORDER_SEARCH;
    GET    "/organizer/orders.csv"                                Anywhere Organizer(ViewOrders)       Default Small Page 4 Report NoStore Export("bookings.export") => ORGANIZER_ORDERS_CSV;
    GET    "/organizer/orders.xlsx"                               Anywhere Organizer(ViewOrders)       Default Small Page 4 Report NoStore Export("bookings.export") +Xlsx => ORGANIZER_ORDERS_XLSX;
    GET    "/organizer/orders/{id}"                               Id       Organizer(ViewOrders)       Default Small Page 1 Never  NoStore Read("bookings.view") => ORGANIZER_ORDER;
    GET    "/organizer/orders/{id}/refund"                        Id       Organizer(Refund)           Default Small Page 1 Never  NoStore Read("bookings.refund.view") => ORGANIZER_ORDER_REFUND;
    POST   "/organizer/orders/{id}/refund"                        Id       Organizer(Refund)           Default Small Page 1 Never  NoStore Change("bookings.refund.submit") needs Refund => ORGANIZER_ORDER_REFUND_POST;
    GET    "/organizer/orders/{id}/exchange"                      Id       Organizer(EditOrders)       Default Small Page 1 Never  NoStore Read("bookings.exchange.view") => ORGANIZER_ORDER_EXCHANGE;
    POST   "/organizer/orders/{id}/exchange"                      Id       Organizer(EditOrders)       Default Small Page 1 Never  NoStore Change("bookings.exchange.submit") needs ServeBuyers => ORGANIZER_ORDER_EXCHANGE_POST;
    GET    "/organizer/orders/{id}/seats"                         Id       Organizer(EditOrders)       Default Small Page 1 Never  NoStore Read("bookings.seats.view") => ORGANIZER_ORDER_SEATS;
    POST   "/organizer/orders/{id}/seats"                         Id       Organizer(EditOrders)       Default Small Page 1 Never  NoStore Change("bookings.seats.submit") needs ServeBuyers => ORGANIZER_ORDER_SEATS_POST;
    POST   "/organizer/orders/{id}/letters"                       Id       Organizer(EditOrders)       Default Small Page 1 Never  NoStore Change("bookings.emails.submit") needs ServeBuyers => ORGANIZER_ORDER_EMAILS;
    POST   "/organizer/orders/{id}/scan-undo"                     Id       Organizer(EditOrders)       Default Small Page 1 Never  NoStore Change("bookings.scan-undo.submit") needs ServeBuyers => ORGANIZER_ORDER_SCAN_UNDO;
    GET    "/organizer/orders/{id}/settlement"                    Id       Organizer(SettleBalances)   Default Small Page 1 Never  NoStore Read("bookings.settlement.view") => ORGANIZER_ORDER_SETTLEMENT;
    POST   "/organizer/orders/{id}/settlement"                    Id       Organizer(SettleBalances)   Default Small Page 1 Never  NoStore Change("bookings.settlement.submit") needs ServeBuyers => ORGANIZER_ORDER_SETTLEMENT_POST;
    GET    "/organizer/webhooks"                                  Session  Organizer(ManageWebhooks)   Default Small Page 1 Never  NoStore Off    => ORGANIZER_WEBHOOKS;
    POST   "/organizer/webhooks"                                  Session  Organizer(ManageWebhooks)   Default Small Page 1 Never  NoStore Change("webhook-endpoints.submit") needs ServeBuyers => ORGANIZER_WEBHOOKS_POST;
    GET    "/organizer/webhooks/{id}"                             Session  Organizer(ManageWebhooks)   Default Small Page 1 Never  NoStore Off    +OwnData => ORGANIZER_WEBHOOK;
    POST   "/organizer/webhooks/{id}"                             Session  Organizer(ManageWebhooks)   Default Small Page 1 Never  NoStore Change("webhook-endpoints.update") +OwnData needs ServeBuyers => ORGANIZER_WEBHOOK_POST;
    // The organization's settings, team, API keys and payouts.
    GET    "/organizer/settings"                                  FullNode Organizer(View)             Default Small Page 1 Never  NoStore Off    => ORGANIZER_SETTINGS;
    POST   "/organizer/settings"                                  FullNode Organizer(EditProfile)      Default Small Page 1 Never  NoStore Change("settings.submit") needs EditProfile => ORGANIZER_SETTINGS_POST;
    POST   "/organizer/settings/shares"                           FullNode Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("settings.submit") needs Prepare => ORGANIZER_SHARES_POST;
    POST   "/organizer/settings/policy"                           FullNode Organizer(ManageTeam)       Default Small Page 1 Never  NoStore Change("settings.policy.submit") needs Administer => ORGANIZER_POLICY_POST;
    GET    "/organizer/invoicing"                                 FullNode Organizer(ManagePayouts)    Default Small Page 1 Never  NoStore Off    => ORGANIZER_INVOICING;
    POST   "/organizer/invoicing"                                 FullNode Organizer(ManagePayouts)    Default Small Page 1 Never  NoStore Change("invoicing.submit") needs EditProfile => ORGANIZER_INVOICING_POST;
    GET    "/organizer/team"                                      Events   Organizer(View)             Default Small Page 1 Never  NoStore Off    => ORGANIZER_TEAM;
    POST   "/organizer/team"                                      Events   Organizer(ManageTeam)       Default Small Page 1 Never  NoStore Change("team.submit") needs Administer => ORGANIZER_TEAM_POST;
    POST   "/organizer/team/removal"                              FullNode Organizer(View)             Default Small Page 1 Never  NoStore Change("team.removal.submit") needs Administer => ORGANIZER_TEAM_REMOVAL;
    GET    "/organizer/api-keys"                                  FullNode Organizer(ManageTeam)       Default Small Page 1 Never  NoStore Off    => ORGANIZER_API_KEYS;
    POST   "/organizer/api-keys"                                  FullNode Organizer(ManageTeam)       Default Small Page 1 Never  NoStore Change("api-keys.submit") needs Administer => ORGANIZER_API_KEYS_POST;
    GET    "/organizer/host-name"                                 FullNode Organizer(EditProfile)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_HOST_NAME;
    POST   "/organizer/host-name"                                 FullNode Organizer(EditProfile)      Default Small Page 1 Never  NoStore Change("host-name.submit") needs EditProfile => ORGANIZER_HOST_NAME_POST;
    GET    "/organizer/payouts"                                   FullNode Organizer(ManagePayouts)    Default Small Page 1 Never  NoStore Off    => ORGANIZER_PAYOUTS;
    POST   "/organizer/payouts"                                   FullNode Organizer(ManagePayouts)    Default Small Page 1 Never  NoStore Change("payouts.submit") needs Administer => ORGANIZER_PAYOUTS_POST;
    GET    "/invitations/{token}"                                 Events   Anyone                      Default Small Page 1 Never  NoStore Off    => PAGE_INVITATION;
    POST   "/invitations/{token}"                                 FullNode SignedIn                    Default Small Page 1 Never  NoStore Change("invitations.update") => PAGE_INVITATION_POST;
    GET    "/organizer/orders/{id}/buyer"                         Id       Organizer(EditOrders)       Default Small Page 1 Never  NoStore Read("bookings.buyer.view") => ORGANIZER_ORDER_BUYER;
    POST   "/organizer/orders/{id}/buyer"                         Id       Organizer(EditOrders)       Default Small Page 1 Never  NoStore Change("bookings.buyer.submit") => ORGANIZER_ORDER_BUYER_POST;
    GET    "/organizer/orders/{id}/transfer"                      Id       Organizer(EditOrders)       Default Small Page 1 Never  NoStore Read("bookings.transfer.view") => ORGANIZER_ORDER_TRANSFER;
    POST   "/organizer/orders/{id}/transfer"                      Id       Organizer(EditOrders)       Default Small Page 1 Never  NoStore Change("bookings.transfer.submit") => ORGANIZER_ORDER_TRANSFER_POST;
    GET    "/organizer/orders/{id}/answers"                       Id       Organizer(EditOrders)       Default Small Page 1 Never  NoStore Read("bookings.answers.view") => ORGANIZER_ORDER_ANSWERS;
    POST   "/organizer/orders/{id}/answers"                       Id       Organizer(EditOrders)       Default Small Page 1 Never  NoStore Change("bookings.answers.submit") => ORGANIZER_ORDER_ANSWERS_POST;
    GET    "/organizer/orders/{id}/attendees"                     Id       Organizer(EditOrders)       Default Small Page 1 Never  NoStore Read("bookings.attendees.view") => ORGANIZER_ORDER_ATTENDEES;
    POST   "/organizer/orders/{id}/attendees"                     Id       Organizer(EditOrders)       Default Small Page 1 Never  NoStore Change("bookings.attendees.submit") => ORGANIZER_ORDER_ATTENDEES_POST;
    // Changing several performances at once.
    GET    "/organizer/events/{id}/bulk-edit"                     Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Off    => ORGANIZER_BULK_EDIT;
    POST   "/organizer/events/{id}/bulk-edit"                     Events   Organizer(EditCatalog)      Default Small Page 1 Never  NoStore Change("events.bulk-edit.submit") needs Prepare => ORGANIZER_BULK_EDIT_POST;
    GET    "/organizer/venues/{id}/reports"                       Id       Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    => ORGANIZER_REPORTS;
    GET    "/organizer/venues/{id}/reports.csv"                   Id       Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    => ORGANIZER_REPORTS_CSV;
    GET    "/organizer/venues/{id}/reports.xlsx"                  Id       Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    +Xlsx => ORGANIZER_REPORTS_XLSX;
    GET    "/organizer/venues/{id}/reports/distributor"           Id       Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    => ORGANIZER_DISTRIBUTOR;
    GET    "/organizer/venues/{id}/reports/distributor.csv"       Id       Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    => ORGANIZER_DISTRIBUTOR_CSV;
    GET    "/organizer/venues/{id}/reports/distributor.xlsx"      Id       Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    +Xlsx => ORGANIZER_DISTRIBUTOR_XLSX;
    GET    "/organizer/accounting"                                Anywhere Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    => ORGANIZER_ACCOUNTING;
    GET    "/organizer/accounting/journal.csv"                    Anywhere Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    => ORGANIZER_JOURNAL_CSV;
    GET    "/organizer/accounting/journal.xlsx"                   Anywhere Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    +Xlsx => ORGANIZER_JOURNAL_XLSX;
    GET    "/organizer/accounting/settlement.csv"                 Anywhere Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    => ORGANIZER_SETTLEMENT_CSV;
    GET    "/organizer/accounting/settlement.xlsx"                Anywhere Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    +Xlsx => ORGANIZER_SETTLEMENT_XLSX;
    POST   "/organizer/venues/{id}/accounting-periods"            Id       Organizer(SettleBalances)   Default Small Page 1 Never  NoStore Change("venues.accounting-periods.submit") +OwnData needs ServeBuyers => ORGANIZER_PERIODS_POST;
    GET    "/organizer/accounting/balances"                       Anywhere Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    => ORGANIZER_ACCOUNTING_BALANCES;
    GET    "/organizer/accounting/deferred-revenue.csv"           Anywhere Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    => ORGANIZER_DEFERRED_CSV;
    GET    "/organizer/accounting/deferred-revenue.xlsx"          Anywhere Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    +Xlsx => ORGANIZER_DEFERRED_XLSX;
    GET    "/organizer/accounting/donations.csv"                  Anywhere Organizer(ViewSales)        Default Small Page 4 Report NoStore Export("accounting.donations.export") => ORGANIZER_DONATIONS_CSV;
    GET    "/organizer/accounting/donations.xlsx"                 Anywhere Organizer(ViewSales)        Default Small Page 4 Report NoStore Export("accounting.donations.export") +Xlsx => ORGANIZER_DONATIONS_XLSX;
    GET    "/organizer/accounting/ticket-revenue"                 Anywhere Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    => ORGANIZER_TICKET_REVENUE;
    GET    "/organizer/accounting/ticket-revenue.csv"             Anywhere Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    => ORGANIZER_TICKET_REVENUE_CSV;
    GET    "/organizer/accounting/ticket-revenue.xlsx"            Anywhere Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    +Xlsx => ORGANIZER_TICKET_REVENUE_XLSX;
    GET    "/operator/seller-balances"                            FullNode Operator                    Default Small Page 4 Report NoStore Off    => OPERATOR_SELLER_BALANCES;
    GET    "/operator/seller-payments"                            FullNode Operator                    Default Small Page 4 Report NoStore Off    => OPERATOR_SELLER_PAYMENTS;
    POST   "/operator/seller-payments"                            FullNode Operator                    Default Small Page 1 Never  NoStore Change("seller-payments.submit") => OPERATOR_SELLER_PAYMENTS_POST;
    GET    "/organizer/accounting/statement-entries"              FullNode Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    => ORGANIZER_STATEMENTS;
    POST   "/organizer/accounting/statement-entries"              FullNode Organizer(SettleBalances)   Default Small Page 1 Never  NoStore Change("accounting.statement-entries.submit") needs ServeBuyers => ORGANIZER_STATEMENTS_POST;
    GET    "/organizer/accounting/summary"                        FullNode Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    => ORGANIZER_DAILY_SUMMARY;
    GET    "/organizer/accounting/summary.csv"                    FullNode Organizer(ViewSales)        Default Small Page 4 Report NoStore Off    => ORGANIZER_DAILY_SUMMARY_CSV;
    GET    "/organizer/account-mapping"                           FullNode Organizer(SettleBalances)   Default Small Page 1 Never  NoStore Off    => ORGANIZER_ACCOUNT_MAPPING;
    POST   "/organizer/account-mapping"                           FullNode Organizer(SettleBalances)   Default Small Page 1 Never  NoStore Change("account-mapping.submit") needs ServeBuyers => ORGANIZER_ACCOUNT_MAPPING_POST;
    GET    "/organizer/events/{id}/orders.xlsx"                   Events   Organizer(ViewOrders)       Default Small Page 4 Report NoStore Export("events.bookings.export") +Xlsx => ORGANIZER_EVENT_ORDERS_XLSX;
    GET    "/organizer/performances/{id}/orders.xlsx"             Id       Organizer(ViewOrders)       Default Small Page 4 Report NoStore Export("performances.bookings.export") +Xlsx => ORGANIZER_PERFORMANCE_ORDERS_XLSX;
    GET    "/organizer/customers"                                 Anywhere Organizer(ViewOrders)       Default Small Page 4 Report NoStore Export("customers.view") => ORGANIZER_CUSTOMERS;
    GET    "/organizer/customers.csv"                             Anywhere Organizer(ViewOrders)       Default Small Page 4 Report NoStore Export("customers.export") => ORGANIZER_CUSTOMERS_CSV;
    GET    "/organizer/customers.xlsx"                            Anywhere Organizer(ViewOrders)       Default Small Page 4 Report NoStore Export("customers.export") +Xlsx => ORGANIZER_CUSTOMERS_XLSX;
    GET    "/organizer/customers/withdrawals.csv"                 Anywhere Organizer(ViewOrders)       Default Small Page 4 Report NoStore Export("customers.withdrawals.export") => ORGANIZER_WITHDRAWALS_CSV;
    GET    "/organizer/customers/withdrawals.xlsx"                Anywhere Organizer(ViewOrders)       Default Small Page 4 Report NoStore Export("customers.withdrawals.export") +Xlsx => ORGANIZER_WITHDRAWALS_XLSX;
    GET    "/organizer/orders/{id}/customer"                      Id       Organizer(ViewOrders)       Default Small Page 4 Report NoStore Read("bookings.customer.view") +AllVenues => ORGANIZER_CUSTOMER;
    POST   "/organizer/orders/{id}/customer"                      Id       Organizer(EditOrders)       Default Small Page 4 Never  NoStore Change("bookings.customer.submit") +AllVenues needs ServeBuyers => ORGANIZER_CUSTOMER_POST;
    GET    "/organizer/packages/{id}/renewals/{renewal}/customer" Id       Organizer(ViewOrders)       Default Small Page 4 Never  NoStore Read("packages.renewals.customer.view") +AllVenues => ORGANIZER_RENEWAL_CUSTOMER;
    POST   "/organizer/packages/{id}/renewals/{renewal}/customer" Id       Organizer(EditOrders)       Default Small Page 4 Never  NoStore Change("packages.renewals.customer.submit") +AllVenues needs ServeBuyers => ORGANIZER_RENEWAL_CUSTOMER_POST;
    GET    "/organizer/customers/{id}/email"                      FullNode Organizer(EditOrders)       Default Small Page 4 Never  NoStore Read("customers.email.view") => ORGANIZER_CUSTOMER_EMAIL;
    POST   "/organizer/customers/{id}/email"                      FullNode Organizer(EditOrders)       Default Small Page 4 Never  NoStore Change("customers.email.submit") needs ServeBuyers => ORGANIZER_CUSTOMER_EMAIL_POST;
    GET    "/organizer/customers/{id}/merge"                      FullNode Organizer(EditOrders)       Default Small Page 4 Never  NoStore Read("customers.merge.view") => ORGANIZER_CUSTOMER_MERGE;
    POST   "/organizer/customers/{id}/merge"                      FullNode Organizer(EditOrders)       Default Small Page 4 Never  NoStore Change("customers.merge.submit") => ORGANIZER_CUSTOMER_MERGE_POST;
    GET    "/organizer/customers/{id}/move"                       FullNode Organizer(EditOrders)       Default Small Page 4 Never  NoStore Read("customers.move.view") => ORGANIZER_CUSTOMER_MOVE;
    POST   "/organizer/customers/{id}/move"                       FullNode Organizer(EditOrders)       Default Small Page 4 Never  NoStore Change("customers.move.submit") => ORGANIZER_CUSTOMER_MOVE_POST;
    GET    "/organizer/customers/{id}/erasure"                    FullNode Organizer(EditOrders)       Default Small Page 4 Never  NoStore Read("customers.erasure.view") => ORGANIZER_CUSTOMER_ERASURE;
    POST   "/organizer/customers/{id}/erasure"                    FullNode Organizer(EditOrders)       Default Small Page 4 Never  NoStore Change("customers.erasure.submit") => ORGANIZER_CUSTOMER_ERASURE_POST;
    GET    "/organizer/customers/{id}/export.json"                FullNode Organizer(ViewOrders)       Default Small Page 4 Never  NoStore Export("customers.data.export") => ORGANIZER_CUSTOMER_EXPORT;
    POST   "/organizer/customers/{id}/consent-withdrawal"         FullNode Organizer(EditOrders)       Default Small Page 4 Never  NoStore Change("customers.consent-withdrawal.submit") needs ServeBuyers => ORGANIZER_CONSENT_WITHDRAWAL;

    // Personal pages.
    GET    "/checkout/{id}"                                       Id       Holder                      Default Small Page 1 Never  NoStore Off    +SellerHost => PAGE_CHECKOUT;
    POST   "/checkout/{id}"                                       Id       Holder                      Default Small Page 1 Order  NoStore Off    +SellerHost => PAGE_CHECKOUT_POST;
    GET    "/checkout/{id}/changes"                               Id       Holder                      Default Small Page 1 Never  NoStore Off    +SellerHost => PAGE_CHECKOUT_CHANGES;
    POST   "/checkout/{id}/changes"                               Id       Holder                      Default Small Page 4 Never  NoStore Off    +SellerHost => PAGE_CHECKOUT_CHANGES_POST;
    POST   "/checkout/{id}/extension"                             Id       Holder                      Default Small Page 1 Never  NoStore Off    +SellerHost => PAGE_EXTENSION;
    POST   "/checkout/{id}/release"                               Id       Holder                      Default Small Page 1 Never  NoStore Off    +SellerHost => PAGE_RELEASE;
    GET    "/basket"                                              FullNode Anyone                      Default Small Page 1 Never  NoStore Off    +SellerHost => PAGE_BASKET;
    GET    "/bookings"                                            FullNode Anyone                      Default Small Page 1 Never  NoStore Off    +SellerHost => PAGE_BOOKINGS;
    POST   "/bookings"                                            FullNode Anyone                      Default Small Page 1 Never  NoStore Off    +SellerHost => PAGE_BOOKINGS_FORGET;
    GET    "/bookings/{id}"                                       Id       Holder(ViewOrders)          Default Small Page 1 Never  NoStore Read("bookings.view") +SellerHost => PAGE_BOOKING;
    GET    "/payment-return/{id}"                                 Anywhere Anyone                      Default Small Page 1 Never  NoStore Off    => PAGE_PAYMENT_RETURN;
    GET    "/bookings/{id}/tickets.pdf"                           Id       Holder(EditOrders)          Default Small Page 4 Never  NoStore Read("bookings.tickets.view") +SellerHost => PAGE_TICKETS;
    POST   "/bookings/{id}/documents"                             Id       Holder(Refund)              Default Small Page 1 Never  NoStore Change("bookings.documents.submit") +SellerHost needs Refund => PAGE_DOCUMENTS_POST;
    GET    "/bookings/{id}/documents/{document}/document.pdf"     Id       Holder(ViewOrders)          Default Small Page 4 Never  NoStore Read("bookings.documents.document.view") +SellerHost => PAGE_DOCUMENT_PDF;
    GET    "/bookings/{id}/documents.pdf"                         Id       Holder(ViewOrders)          Default Small Page 4 Never  NoStore Read("bookings.documents.view") +SellerHost => PAGE_DOCUMENTS_PDF;
    GET    "/bookings/{id}/calendar.ics"                          Id       Holder                      Default Small Page 1 Never  NoStore Read("bookings.calendar.view") +SellerHost => PAGE_BOOKING_CALENDAR;
    GET    "/venues/{id}/balance"                                 Anywhere Anyone                      Default Small Page 1 Browse NoStore Off    +Moderated +SellerHost => PAGE_CARD_BALANCE;
    POST   "/venues/{id}/balance"                                 Id       Anyone                      Default Small Page 1 Browse NoStore Off    +Moderated +SellerHost => PAGE_CARD_BALANCE_POST;
    GET    "/bookings/{id}/cancel"                                Id       Holder(Refund)              Default Small Page 1 Never  NoStore Read("bookings.cancel.view") +SellerHost => PAGE_CANCEL;
    POST   "/bookings/{id}/cancel"                                Id       Holder(Refund)              Default Small Page 1 Never  NoStore Change("bookings.cancel.submit") +SellerHost needs Refund => PAGE_CANCEL_POST;
    GET    "/bookings/{id}/exchange"                              Id       Holder                      Default Small Page 1 Never  NoStore Read("bookings.exchange.view") +SellerHost => PAGE_EXCHANGE;
    POST   "/bookings/{id}/exchange"                              Id       Holder                      Default Small Page 1 Never  NoStore Change("bookings.exchange.submit") +SellerHost => PAGE_EXCHANGE_POST;
    GET    "/bookings/{id}/attendees"                             Id       Holder                      Default Small Page 1 Never  NoStore Read("bookings.attendees.view") +SellerHost => PAGE_ATTENDEES;
    POST   "/bookings/{id}/attendees"                             Id       Holder                      Default Small Page 1 Never  NoStore Change("bookings.attendees.submit") +SellerHost => PAGE_ATTENDEES_POST;
    GET    "/bookings/{id}/erasure"                               Id       Holder                      Default Small Page 1 Never  NoStore Read("bookings.erasure.view") +SellerHost => PAGE_BOOKING_ERASURE;
    POST   "/bookings/{id}/erasure"                               Id       Holder                      Default Small Page 1 Never  NoStore Change("bookings.erasure.submit") +SellerHost => PAGE_BOOKING_ERASURE_POST;
    POST   "/bookings/{id}/email"                                 Id       Holder                      Default Small Page 1 Never  NoStore Change("bookings.email.submit") +SellerHost => PAGE_EMAIL_CORRECTION;
    GET    "/bookings/{id}/question"                              Id       Holder                      Default Small Page 1 Never  NoStore Read("bookings.question.view") => PAGE_BOOKING_QUESTION;
    POST   "/bookings/{id}/coming"                                Id       Holder                      Default Small Page 1 Never  NoStore Change("bookings.coming.submit") +SellerHost => PAGE_COMING;
    POST   "/bookings/{id}/withdrawal"                            Id       Holder                      Default Small Page 1 Never  NoStore Change("bookings.withdrawal.submit") +SellerHost => PAGE_WITHDRAWAL;
    POST   "/bookings/{id}/consent-withdrawal"                    Id       Holder                      Default Small Page 1 Never  NoStore Change("bookings.consent-withdrawal.submit") +SellerHost => PAGE_CONSENT_WITHDRAWAL;
    POST   "/bookings/{id}/tickets/{index}/transfer"              Id       Holder                      Default Small Page 1 Never  NoStore Change("bookings.tickets.transfer.submit") +SellerHost => PAGE_TRANSFER;
    POST   "/bookings/{id}/tickets/{index}/call-back"             Id       Holder                      Default Small Page 1 Never  NoStore Change("bookings.tickets.call-back.submit") +SellerHost => PAGE_CALL_BACK;
    GET    "/bookings/{id}/wallets/{wallet}/{ticket}"             FullNode Holder                      Default Small Page 4 Never  NoStore Read("bookings.wallets.view") +SellerHost => PAGE_BOOKING_WALLET;
    GET    "/tickets/{id}"                                        Id       Holder                      Default Small Page 1 Never  NoStore Read("tickets.view") +SellerHost => PAGE_TICKET;
    GET    "/tickets/{id}/ticket.pdf"                             Id       Holder                      Default Small Page 4 Never  NoStore Read("tickets.ticket.view") +SellerHost => PAGE_TICKET_PDF;
    GET    "/tickets/{id}/wallets/{wallet}"                       FullNode Holder                      Default Small Page 4 Never  NoStore Read("tickets.wallets.view") +SellerHost => PAGE_TICKET_WALLET;
    GET    "/tickets/{id}/calendar.ics"                           Id       Holder                      Default Small Page 1 Never  NoStore Read("tickets.calendar.view") +SellerHost => PAGE_TICKET_CALENDAR;
    POST   "/tickets/{id}/acceptance"                             Id       Holder                      Default Small Page 1 Never  NoStore Change("tickets.acceptance.submit") +SellerHost => PAGE_TICKET_ACCEPTANCE;
    POST   "/tickets/{id}/transfer"                               Id       Holder                      Default Small Page 1 Never  NoStore Change("tickets.transfer.submit") +SellerHost => PAGE_TICKET_TRANSFER;
    POST   "/tickets/{id}/call-back"                              Id       Holder                      Default Small Page 1 Never  NoStore Change("tickets.call-back.submit") +SellerHost => PAGE_TICKET_CALL_BACK;
    GET    "/tickets/{id}/erasure"                                Id       Holder                      Default Small Page 1 Never  NoStore Read("tickets.erasure.view") +SellerHost => PAGE_TICKET_ERASURE;
    POST   "/tickets/{id}/erasure"                                Id       Holder                      Default Small Page 1 Never  NoStore Change("tickets.erasure.submit") +SellerHost => PAGE_TICKET_ERASURE_POST;
    GET    "/confirm-email/{token}"                               FullNode Anyone                      Default Small Page 1 Never  NoStore Off    => PAGE_CONFIRM_EMAIL;
    POST   "/confirm-email/{token}"                               FullNode Anyone                      Default Small Page 1 Never  NoStore Off    => PAGE_CONFIRM_EMAIL_POST;
    GET    "/sign-in"                                             Anywhere Anyone                      Default Small Page 1 Never  Browser Off    +Indexed +SellerHost => PAGE_SIGN_IN;
    POST   "/sign-in"                                             Email    Anyone                      Guess Small Page 1 Never  NoStore Off    => PAGE_SIGN_IN_POST;
    POST   "/sign-in/code"                                        AccountLink Anyone                   Default Small Page 1 Never  NoStore Off    => PAGE_SIGN_IN_CODE;
    GET    "/sign-in/return"                                      Anywhere Anyone                      Default Small Page 1 Never  NoStore Off    +SellerHost => PAGE_SIGN_IN_RETURN;
    GET    "/continue/{id}"                                       FullNode SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_CONTINUE;
    POST   "/continue/{id}"                                       FullNode SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_CONTINUE_POST;
    GET    "/sign-up"                                             Anywhere Anyone                      Default Small Page 1 Never  Browser Off    +Indexed +SellerHost => PAGE_SIGN_UP;
    POST   "/sign-up"                                             Email    Anyone                      Guess Small Page 1 SignUp NoStore Off    => PAGE_SIGN_UP_POST;
    GET    "/forgotten-password"                                  Anywhere Anyone                      Default Small Page 1 Never  Browser Off    +Indexed => PAGE_FORGOTTEN;
    POST   "/forgotten-password"                                  Email    Anyone                      Guess Small Page 1 Never  NoStore Off    => PAGE_FORGOTTEN_POST;
    GET    "/new-password"                                        Anywhere Anyone                      Default Small Page 1 Never  NoStore Off    => PAGE_NEW_PASSWORD;
    POST   "/new-password"                                        AccountLink Anyone                   Guess Small Page 1 Never  NoStore Off    => PAGE_NEW_PASSWORD_POST;
    GET    "/keep-address"                                        Anywhere Anyone                      Default Small Page 1 Never  NoStore Off    => PAGE_KEEP_ADDRESS;
    POST   "/keep-address"                                        AccountLink Anyone                   Guess Small Page 1 Never  NoStore Off    => PAGE_KEEP_ADDRESS_POST;
    GET    "/find-bookings"                                       Anywhere Anyone                      Default Small Page 1 Never  Browser Off    +Indexed +SellerHost => PAGE_FIND_BOOKINGS;
    POST   "/find-bookings"                                       Email    Anyone                      Guess Small Page 1 Never  NoStore Off    +SellerHost => PAGE_FIND_BOOKINGS_POST;
    GET    "/personal-data"                                       Anywhere Anyone                      Default Small Page 1 Never  NoStore Off    => PAGE_PERSONAL_DATA;
    POST   "/personal-data"                                       Email    Anyone                      Guess Small Page 1 Never  NoStore Off    => PAGE_PERSONAL_DATA_POST;
    GET    "/personal-data/{token}"                               FullNode Anyone                      Default Small Page 4 Report NoStore Off    => PAGE_GUEST_DATA;
    POST   "/personal-data/{token}"                               FullNode Anyone                      Default Small Page 4 Never  NoStore Off    => PAGE_GUEST_DATA_POST;
    GET    "/personal-data/{token}/export.json"                   FullNode Anyone                      Default Small Page 4 Report NoStore Off    => PAGE_GUEST_EXPORT;
    POST   "/sign-out"                                            Session  Anyone                      Default Small Page 1 Never  NoStore Off    +SellerHost => PAGE_SIGN_OUT;
    GET    "/account"                                             Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_ACCOUNT;
    POST   "/account"                                             Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_ACCOUNT_POST;
    POST   "/account/sessions"                                    Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_ACCOUNT_SESSIONS;
    GET    "/account/following"                                   Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_FOLLOWING;
    POST   "/account/following"                                   Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_FOLLOWING_POST;
    GET    "/account/lists"                                       Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_LISTS;
    POST   "/account/lists"                                       Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_LISTS_POST;
    GET    "/account/export"                                      Session  SignedIn                    Default Small Page 4 Report NoStore Off    => PAGE_EXPORT;
    POST   "/account/password"                                    Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_PASSWORD;
    GET    "/account/two-factor"                                  Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_TWO_FACTOR;
    POST   "/account/two-factor"                                  Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_TWO_FACTOR_POST;
    POST   "/account/address"                                     Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_ADDRESS;
    POST   "/account/address/letter"                              Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_ADDRESS_EMAIL;
    GET    "/account/address/proof"                               Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_PROOF;
    POST   "/account/address/proof"                               Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_PROOF_POST;
    POST   "/account/deletion"                                    Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_DELETION;
    GET    "/account-deleted"                                     Anywhere Anyone                      Default Small Page 1 Never  NoStore Off    => PAGE_ACCOUNT_DELETED;
    GET    "/account/notifications"                               Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_NOTIFICATIONS;
    POST   "/account/notifications/read"                          Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_NOTIFICATIONS_READ;
    POST   "/account/notifications/choices"                       Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_NOTIFICATION_CHOICES;
    GET    "/account/preferences"                                 Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_PREFERENCES;
    POST   "/account/preferences"                                 Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_PREFERENCES_POST;
    POST   "/account/phone"                                       Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_PHONE;
    POST   "/account/phone/proof"                                 Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_PHONE_PROOF;
    POST   "/account/phone/removal"                               Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_PHONE_REMOVAL;
    GET    "/letters/{token}"                                     Anywhere Anyone                      Default Small Page 1 Never  NoStore Off    => PAGE_UNSUBSCRIBE;
    POST   "/letters/{token}"                                     Anywhere Anyone                      Default Small Page 1 Never  NoStore Off    => PAGE_UNSUBSCRIBE_POST;
    GET    "/operator"                                            Anywhere Operator                    Default Small Page 1 Never  NoStore Off    => PAGE_OPERATOR;
    GET    "/operator/organizations"                              FullNode Operator                    Default Small Page 1 Never  NoStore Off    => OPERATOR_ORGANIZATIONS;
    POST   "/operator/organizations"                              FullNode Operator                    Default Small Page 1 Never  NoStore Change("organizations.submit") => OPERATOR_ORGANIZATIONS_POST;
    GET    "/operator/cluster"                                    Anywhere Operator                    Default Small Page 1 Never  NoStore Off    => PAGE_CLUSTER;
    GET    "/cluster/setup"                                       FullNode Operator                    Default Small Page 1 Never  NoStore Off    => OPERATOR_SETUP;
    GET    "/operator/site"                                       FullNode Operator                    Default Small Page 1 Never  NoStore Off    => OPERATOR_SITE;
    POST   "/operator/site"                                       FullNode Operator                    Default Small Page 1 Never  NoStore Change("cluster.settings.update") => OPERATOR_SITE_POST;
    GET    "/cluster/setup/company"                               FullNode Operator                    Default Small Page 1 Never  NoStore Off    => SETUP_COMPANY;
    POST   "/cluster/setup/company"                               FullNode Operator                    Default Large Page 1 Never  NoStore Change("cluster.settings.update") => SETUP_COMPANY_POST;
    GET    "/cluster/setup/email"                                 FullNode Operator                    Default Small Page 4 Never  NoStore Off    => SETUP_EMAIL;
    POST   "/cluster/setup/email"                                 FullNode Operator                    Default Small Page 1 Never  NoStore Change("cluster.settings.update") => SETUP_EMAIL_POST;
    GET    "/cluster/setup/payments"                              FullNode Operator                    Default Small Page 4 Never  NoStore Off    => SETUP_PAYMENTS;
    POST   "/cluster/setup/payments"                              FullNode Operator                    Default Small Page 1 Never  NoStore Change("cluster.settings.update") => SETUP_PAYMENTS_POST;
    GET    "/cluster/setup/archive"                               FullNode Operator                    Default Small Page 4 Never  NoStore Off    => SETUP_ARCHIVE;
    POST   "/cluster/setup/archive"                               FullNode Operator                    Default Small Page 1 Never  NoStore Change("cluster.settings.update") => SETUP_ARCHIVE_POST;
    GET    "/cluster/setup/seller"                                FullNode Operator                    Default Small Page 1 Never  NoStore Off    => SETUP_SELLER;
    POST   "/cluster/setup/seller"                                FullNode Operator                    Default Small Page 1 Never  NoStore Change("cluster.settings.update") => SETUP_SELLER_POST;
    POST   "/cluster/setup/email/test"                            FullNode Operator                    Default Small Page 4 Never  NoStore Change("cluster.test-email.create") => SETUP_TEST_EMAIL_POST;
    POST   "/operator/repair"                                     FullNode Operator                    Default Small Page 1 Never  NoStore Change("cluster.repair.update") => PAGE_SELF_REPAIR_POST;
    GET    "/operator/recovery-file"                              FullNode Operator                    Default Small Page 1 Never  NoStore Off    => OPERATOR_RECOVERY_FILE;
    POST   "/operator/recovery-file"                              FullNode Operator                    Default Small Page 1 Never  NoStore Change("cluster.recovery-file.download") => OPERATOR_RECOVERY_FILE_POST;
    GET    "/session"                                             Anywhere Anyone                      Default Small Page 1 Never  NoStore Off    +SellerHost => PAGE_SESSION;

    // Public pages.
    GET    "/assets/{hash}/{*name}"                               Anywhere Anyone                      Default Small Page 1 Never  Shared  Off    +Indexed +SellerHost => ASSET;
    GET    "/switch-worker.js"                                    Anywhere Anyone                      Default Small Page 1 Never  Shared  Off    +Indexed +SellerHost => SWITCH_WORKER;
    GET    "/door"                                                Anywhere Anyone                      Default Small Page 1 Never  Browser Off    => PAGE_DOOR;
    GET    "/door-worker.js"                                      Anywhere Anyone                      Default Small Page 1 Never  Shared  Off    => DOOR_WORKER;
    GET    "/"                                                    Anywhere Anyone                      Default Small Page 1 Browse Guests  Off    +Indexed +SellerHost => PAGE_EVENTS;
    GET    "/search"                                              Anywhere Anyone                      Default Small Page 1 Browse Guests  Off    +Indexed +SellerHost => PAGE_SEARCH;
    GET    "/s/{slug}"                                            Anywhere Anyone                      Default Small Page 1 Browse Guests  Off    +Indexed +SellerHost => PAGE_STOREFRONT;
    GET    "/s/{slug}/search"                                     Anywhere Anyone                      Default Small Page 1 Browse Guests  Off    +Indexed +SellerHost => PAGE_STOREFRONT_SEARCH;
    GET    "/s/{slug}/timetable"                                  Anywhere Anyone                      Default Small Page 1 Browse Guests  Off    +Indexed +SellerHost => PAGE_STOREFRONT_TIMETABLE;
    GET    "/s/{slug}/feed.atom"                                  Anywhere Anyone                      Default Small Page 1 Browse Shared  Off    +Indexed +SellerHost => STOREFRONT_FEED;
    GET    "/s/{slug}/calendar.ics"                               Anywhere Anyone                      Default Small Page 1 Browse Shared  Off    +Indexed +SellerHost => STOREFRONT_CALENDAR;
    GET    "/s/{slug}/{event}"                                    Anywhere Anyone                      Default Small Page 1 Browse Guests  Off    +Indexed +SellerHost => PAGE_STOREFRONT_EVENT;
    GET    "/people/{name}"                                       Anywhere Anyone                      Default Small Page 1 Browse Guests  Off    +Indexed => PAGE_PERSON;
    GET    "/lists/{account}"                                     FullNode Anyone                      Default Small Page 1 Browse NoStore Off    => PAGE_SHARED_LIST;
    GET    "/venues/{id}"                                         Anywhere Anyone                      Default Small Page 1 Browse Guests  Off    +Indexed +Moderated +SellerHost => PAGE_VENUE;
    GET    "/events/{id}"                                         Anywhere Anyone                      Default Small Page 1 Browse Guests  Off    +Indexed +Moderated +SellerHost => PAGE_EVENT;
    POST   "/events/{id}/follow"                                  Session  SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_FOLLOW;
    POST   "/events/{id}/review"                                  Events   SignedIn                    Default Small Page 1 Never  NoStore Off    => PAGE_REVIEW;
    GET    "/performances/{id}"                                   Id       Anyone                      Default Small Page 1 Never  Guests  Off    +Moderated +SellerHost => PAGE_PERFORMANCE;
    POST   "/performances/{id}/hold"                              Id       Anyone                      Default Small Page 1 Hold   NoStore Off    +GuestForm +SellerHost => PAGE_HOLD;
    GET    "/performances/{id}/queue"                             Id       Anyone                      Default Small Page 1 Never  Browser Off    +SellerHost => PAGE_QUEUE;
    POST   "/performances/{id}/queue"                             Id       Anyone                      Default Small Page 1 Never  NoStore Off    +GuestForm +SellerHost => PAGE_QUEUE_POST;
    POST   "/performances/{id}/returns"                           FullNode Anyone                      Default Small Page 1 Never  NoStore Off    +GuestForm +SellerHost => PAGE_RETURNS;
    POST   "/performances/{id}/waitlist"                          Id       Anyone                      Default Small Page 1 Never  NoStore Off    +GuestForm +SellerHost => PAGE_WAITLIST_JOIN;
    GET    "/waitlist/{id}"                                       Id       Holder                      Default Small Page 1 Never  NoStore Off    +SellerHost => PAGE_WAITLIST_ENTRY;
    POST   "/waitlist/{id}"                                       Id       Holder                      Default Small Page 1 Never  NoStore Off    +SellerHost => PAGE_WAITLIST_LEAVE;
    GET    "/waitlist/{id}/confirmation"                          Id       Holder                      Default Small Page 1 Never  NoStore Off    +SellerHost => PAGE_WAITLIST_CONFIRMATION;
    POST   "/waitlist/{id}/confirmation"                          Id       Holder                      Default Small Page 1 Never  NoStore Off    +SellerHost => PAGE_WAITLIST_CONFIRMATION_POST;
    GET    "/waitlist/{id}/acceptance"                            Id       Holder                      Default Small Page 1 Never  NoStore Off    +SellerHost => PAGE_WAITLIST_ACCEPTANCE;
    GET    "/packages/{id}"                                       Id       Anyone                      Default Small Page 1 Browse Guests  Off    +Indexed +SellerHost => PAGE_PACKAGE;
    GET    "/packages/{id}/seats"                                 Id       Anyone                      Default Small Page 1 Never  Guests  Off    +SellerHost => PAGE_PACKAGE_SEATS;
    POST   "/packages/{id}/seats"                                 Id       Anyone                      Default Small Page 4 Hold   NoStore Off    +GuestForm +SellerHost => PAGE_PACKAGE_SEATS_POST;
    GET    "/packages/{id}/renewal"                               Id       Holder                      Default Small Page 4 Never  NoStore Off    +SellerHost => PAGE_RENEWAL;
    POST   "/packages/{id}/renewal"                               Id       Holder                      Default Small Page 4 Never  NoStore Off    +SellerHost => PAGE_RENEWAL_POST;
    POST   "/language"                                            Anywhere Anyone                      Default Small Page 1 Never  NoStore Off    +GuestForm +SellerHost => PAGE_LANGUAGE;
    GET    "/till"                                                Anywhere Anyone                      Default Small Page 1 Never  NoStore Off    => PAGE_TILL;
    GET    "/preview/{id}"                                        Anywhere Anyone                      Default Small Page 1 Never  NoStore Off    +Moderated => PAGE_PREVIEW;
    GET    "/embed.js"                                            Anywhere Anyone                      Default Small Page 1 Never  Shared  Off    +Indexed => EMBED_SCRIPT;
    GET    "/embed/venues/{id}"                                   Anywhere Anyone                      Default Small Page 1 Browse Shared  Off    +Indexed +Moderated => EMBED_VENUE;
    GET    "/help"                                                Anywhere Anyone                      Default Small Page 1 Browse Guests  Off    +Indexed +SellerHost => PAGE_HELP;
    GET    "/terms"                                               Anywhere Anyone                      Default Small Page 1 Never  Guests  Off    +Indexed +SellerHost => PAGE_TERMS;
    GET    "/privacy"                                             Anywhere Anyone                      Default Small Page 1 Never  Guests  Off    +Indexed +SellerHost => PAGE_PRIVACY;
    GET    "/imprint"                                             Anywhere Anyone                      Default Small Page 1 Never  Guests  Off    +Indexed +SellerHost => PAGE_IMPRINT;
    GET    "/sellers/{id}"                                        Anywhere Anyone                      Default Small Page 1 Browse Browser Off    +Indexed +SellerHost => PAGE_SELLER;
    GET    "/styleguide"                                          Anywhere Anyone                      Default Small Page 1 Browse Browser Off    => PAGE_STYLE_GUIDE;
    GET    "/demo"                                                Anywhere Anyone                      Default Small Page 1 Browse NoStore Off    => PAGE_DEMO;
    POST   "/demo"                                                Anywhere Anyone                      Default Small Page 1 Never  NoStore Off    => PAGE_DEMO_POST;
    GET    "/calendar.ics"                                        Anywhere Anyone                      Default Small Page 1 Browse Shared  Off    +Indexed +SellerHost => CALENDAR;
    GET    "/events/{id}/calendar.ics"                            Anywhere Anyone                      Default Small Page 1 Browse Shared  Off    +Indexed +Moderated +SellerHost => EVENT_CALENDAR;
    GET    "/events/{id}/poster.svg"                              Anywhere Anyone                      Default Small Image 1 Browse Shared Off    +Indexed +Moderated +SellerHost => EVENT_POSTER;
    GET    "/events/{id}/backdrop.svg"                            Anywhere Anyone                      Default Small Image 1 Browse Shared Off    +Indexed +SellerHost => EVENT_BACKDROP;
    GET    "/venues/{id}/backdrop.svg"                            Anywhere Anyone                      Default Small Image 1 Browse Shared Off    +Indexed +Moderated +SellerHost => VENUE_BACKDROP;
    GET    "/events/{id}/picture.png"                             Anywhere Anyone                      Default Small Page 4 Browse Shared  Off    +Indexed +Moderated +SellerHost => EVENT_IMAGE;
    GET    "/picture.png"                                         Anywhere Anyone                      Default Small Page 4 Browse Shared  Off    +Indexed +SellerHost => SITE_IMAGE;
    GET    "/feed.atom"                                           Anywhere Anyone                      Default Small Page 1 Browse Shared  Off    +Indexed +SellerHost => FEED;
    GET    "/sitemap.xml"                                         Anywhere Anyone                      Default Small Page 1 Browse Shared  Off    +Indexed +SellerHost => SITEMAP;
    GET    "/sitemap-{part}"                                      Anywhere Anyone                      Default Small Page 1 Browse Shared  Off    +Indexed +SellerHost => SITEMAP_PART;
    GET    "/sitemap/{part}"                                      Anywhere Anyone                      Default Small Page 1 Browse Shared  Off    +Indexed => SITEMAP_PART_FORMER;
    GET    "/robots.txt"                                          Anywhere Anyone                      Default Small Page 1 Never  Shared  Off    +Indexed +SellerHost => ROBOTS;
}
