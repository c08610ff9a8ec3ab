//! Every kind of problem that the API reports. Error responses and their documentation are both generated
//! from this list.

/// A kind of problem.
#[derive(Debug)]
pub struct ProblemKind {
    /// Stable machine-readable code.
    pub code: &'static str,
    /// The HTTP status.
    pub status: u16,
    /// Short summary, the same for every occurrence.
    pub title: &'static str,
    /// Advice on how to resolve the problem.
    pub advice: &'static str,
}

macro_rules! kinds {
    ($($name:ident = $status:literal $code:literal, $title:literal, $advice:literal;)*) => {
        $(#[doc = $title] pub const $name: &ProblemKind = &ProblemKind { code: $code, status: $status, title: $title, advice: $advice };)*

        /// Every kind, in documentation order.
        pub const ALL: &[&ProblemKind] = &[$($name),*];
    };
}

kinds! {
    // Malformed requests.
    MALFORMED_JSON = 400 "malformed-json", "The body is not valid JSON",
        "Correct the body at the reported line and column.";
    INVALID_QUERY = 400 "invalid-query", "Invalid query string",
        "Correct the reported parameter; /docs lists the parameters of each request.";
    INVALID_HEADER = 400 "invalid-header", "Invalid header",
        "Correct the reported header.";
    INVALID_CURSOR = 400 "invalid-cursor", "Invalid cursor",
        "Send the value of \"next\" unchanged, with the same filters as before, or start again without a \
         cursor.";
    NOT_FOUND = 404 "not-found", "Not found",
        "Check the path; /docs lists all API paths.";
    WALLET_NOT_OFFERED = 404 "wallet-not-offered", "This wallet is not available",
        "Use the PDF ticket instead. Operators configure wallets under cluster.wallets.";
    METHOD_NOT_ALLOWED = 405 "method-not-allowed", "Method not allowed",
        "Use one of the methods in the Allow header.";
    REQUEST_TIMEOUT = 408 "request-timeout", "Timed out waiting for the request body",
        "Send the request again.";
    BODY_TOO_LARGE = 413 "body-too-large", "The body is too large",
        "Reduce the body to the reported size limit.";
    UNSUPPORTED_MEDIA_TYPE = 415 "unsupported-media-type", "Unsupported content type",
        "Set the Content-Type header to the reported type.";
    INVALID_BODY = 422 "invalid-body", "The body does not match the schema",
        "Correct the fields listed in \"errors\"; /docs shows the schema.";
    INVALID = 422 "invalid", "The request contains invalid values",
        "Correct the reported values and try again.";
    KEY_REUSED = 422 "key-reused", "The idempotency key was used for a different request",
        "Use a new key for every request that is not a retry.";
    PRECONDITION_REQUIRED = 428 "precondition-required", "If-Match header required",
        "Read the resource and send its ETag in the If-Match header.";
    PRECONDITION_FAILED = 412 "precondition-failed", "The resource has changed since you read it",
        "Read it again, review the changes, and retry with its new ETag.";
    RATE_LIMITED = 429 "rate-limited", "Too many requests",
        "Retry after the time in the Retry-After header.";

    // Authentication and authorization.
    UNAUTHENTICATED = 401 "unauthenticated", "Authentication required",
        "Sign in with POST /v1/sessions and send the access token as \"Authorization: Bearer ...\".";
    TOKEN_INVALID = 401 "token-invalid", "Invalid access token",
        "Sign in again with POST /v1/sessions.";
    TOKEN_EXPIRED = 401 "token-expired", "The access token has expired",
        "Get a new one with POST /v1/sessions/refresh.";
    SESSION_ENDED = 401 "session-ended", "The session has ended",
        "Sign in again with POST /v1/sessions.";
    REFRESH_INVALID = 401 "refresh-invalid", "The refresh token is invalid or has expired",
        "Sign in again with POST /v1/sessions.";
    CREDENTIALS_WRONG = 401 "credentials-wrong", "Incorrect e-mail address or password",
        "Check both and try again.";
    CODE_REQUIRED = 403 "code-required", "A one-time code is required",
        "Send a code from your authenticator app or a recovery code: as code when signing in, otherwise in the Marquee-OTP header.";
    CODE_WRONG = 403 "code-wrong", "The code is incorrect or was already used",
        "Send the next code from your authenticator app, or an unused recovery code.";
    TOO_MANY_CODES = 429 "too-many-codes", "Too many incorrect codes",
        "Retry after the time in the Retry-After header, or send a recovery code.";
    TWO_FACTOR_ENABLED = 409 "two-factor-enabled", "Two-factor authentication is already enabled",
        "To change the authenticator app, disable it first.";
    TWO_FACTOR_DISABLED = 409 "two-factor-disabled", "Two-factor authentication is not enabled",
        "Enable it with POST /v1/accounts/me/two-factor.";
    STAFF_TWO_FACTOR_REQUIRED = 403 "staff-two-factor-required", "Staff accounts require two-factor authentication",
        "Enable it at /account/two-factor, or with POST /v1/accounts/me/two-factor.";
    STAFF_SESSION_EXPIRED = 403 "staff-session-expired", "The session is too old for staff access",
        "Sign in again with POST /v1/sessions.";
    API_KEY_INVALID = 401 "api-key-invalid", "The API key is unknown, revoked or expired",
        "Ask an owner of the organization for a new key.";
    API_KEY_REFUSED = 403 "api-key-refused", "An API key cannot be used for this request",
        "API keys work on the routes for organizers, and Website keys only on those for buying. Sign in for account routes and pages.";
    LINK_OVER = 410 "link-over", "The link has expired or was already used",
        "Request a new link.";
    LINK_OF_ANOTHER = 403 "link-of-another", "The link belongs to another account",
        "Sign in to the account that it was sent to, and open the link again.";
    FORBIDDEN = 403 "forbidden", "Permission denied",
        "Sign in with an account that has the required permission.";
    TWO_FACTOR_REQUIRED = 403 "two-factor-required", "Two-factor authentication required",
        "Set up two-factor authentication at /account/two-factor, and sign in with it.";
    SESSION_TOO_OLD = 401 "session-too-old", "The session is older than the security policy allows",
        "Sign in again with POST /v1/sessions.";
    PERMISSION_REQUIRED = 403 "permission-required", "The clerk lacks a permission",
        "Ask a colleague who has the permission in \"permission\", or ask the organizer to grant it.";
    CSRF_TOKEN_WRONG = 403 "csrf-token-wrong", "The form's CSRF token is invalid or has expired",
        "Reload the page and submit the form again.";

    // Accounts.
    UNKNOWN_ORGANIZATION = 404 "unknown-organization", "Organization not found",
        "Use an id from GET /v1/organizations.";
    LAST_OWNER = 409 "last-owner", "The organization needs an owner",
        "Make another member an owner first.";
    ORGANIZATION_LIMIT = 409 "organization-limit", "A limit on organizations is reached",
        "Remove members, invitations, API keys or shares that are no longer needed.";
    ORGANIZATION_CONFLICT = 409 "organization-conflict", "The change conflicts with the organization's state",
        "See \"detail\", and read the organization again.";
    UNKNOWN_ACCOUNT = 404 "unknown-account", "Account not found",
        "Check the id.";
    LISTS_FULL = 409 "lists-full", "List limit reached",
        "Remove an event from the list, or delete a list.";
    TOO_MANY_FOLLOWS = 409 "too-many-follows", "Follow limit reached",
        "Unfollow an event, venue or performer first.";
    EMAIL_TAKEN = 409 "email-taken", "An account with this e-mail address already exists",
        "Sign in, or use another e-mail address.";
    PASSWORD_INVALID = 422 "password-unfit", "The password does not meet the requirements",
        "Choose 8 to 256 characters. Your e-mail address and very common passwords are not allowed.";
    PASSWORD_WRONG = 403 "password-wrong", "The current password is incorrect",
        "Send the account's password as current_password.";

    STILL_SELLING = 409 "still-selling", "The account still has performances on sale",
        "Cancel the performances, which refunds all buyers, or wait until they are over; then delete the \
         account.";

    // Catalog.
    UNKNOWN_VENUE = 404 "unknown-venue", "Venue not found", "Check the id.";
    UNKNOWN_IMAGE = 404 "unknown-picture", "Image not found", "Check the hash and the width.";
    IMAGE_INVALID = 422 "picture-unfit", "Invalid or unsupported image",
        "Send a JPEG, PNG, WebP or GIF file as the request body, or import one by URL.";
    IMAGE_UNREACHABLE = 422 "picture-unreachable", "The image could not be downloaded",
        "Check the URL, or upload the file.";
    IMAGE_UNAVAILABLE = 503 "picture-unavailable", "The nodes that store the image are unreachable",
        "Retry after the time in the Retry-After header.";
    TOO_MANY_IMAGES = 409 "too-many-pictures", "Image limit reached", "Remove an image first.";
    UNKNOWN_HALL = 404 "unknown-hall", "Hall not found", "Check the id.";
    UNKNOWN_IMPORT = 404 "unknown-import", "Import not found", "Check the id.";
    UNKNOWN_PRICE_LIST = 404 "unknown-price-list", "Price list not found", "Check the id.";
    UNKNOWN_EVENT = 404 "unknown-event", "Event not found", "Check the id.";
    UNKNOWN_ZIP = 422 "unknown-zip", "Unknown postal code",
        "Check the code, use one of those in \"near\", or search by city.";
    UNKNOWN_REVIEW = 404 "unknown-review", "Review not found",
        "Check the event's id and the review's number.";
    NO_TICKET = 403 "no-ticket", "Only attendees can review an event",
        "You can write a review after a performance for which you had a ticket.";
    UNKNOWN_PERFORMANCE = 404 "unknown-performance", "Performance not found", "Check the id.";
    UNKNOWN_SEAT_MAP = 404 "unknown-seat-map", "Seat map not found", "Check the hall and the version.";
    ALREADY_EXISTS = 409 "already-exists", "The resource already exists with different content",
        "Read the existing resource and update it.";
    HAS_PERFORMANCES = 409 "has-performances", "The resource still has performances",
        "Delete or cancel its performances first.";
    QUOTA_EXCEEDED = 409 "quota-exceeded", "Catalog quota reached",
        "Delete data that you no longer need, or ask the operator to raise the quota.";
    TOO_MANY_PROMOTED = 409 "too-many-promoted", "Promotion limit reached",
        "Stop promoting another event first.";
    SEATS_IN_USE = 409 "seats-in-use", "The change would remove seats that are in use",
        "Leave these seats unchanged, or first cancel the holds and bookings that use them.";
    CUSTOMER_CONFLICT = 409 "customer-conflict", "These customers or records cannot be combined",
        "Choose two different customers. A move stays within a venue, and a merge across venues needs an e-mail address.";
    EMAIL_CHANGE_ENDED = 410 "email-change-ended", "The e-mail address can no longer be confirmed",
        "Ask the seller's staff to enter the e-mail address again.";
    IMPORT_CONFLICT = 409 "import-conflict", "The import can no longer be continued or undone",
        "Start a new import, or cancel the imported orders one by one.";
    CARD_PRODUCT_SOLD = 409 "card-product-sold", "The gift card or pass has orders",
        "Take it off sale instead. Sold cards stay valid.";
    HAS_ORDERS = 409 "has-orders", "The performance has orders",
        "Cancel it instead, which refunds all buyers.";

    ANNOUNCED_ENOUGH = 429 "announced-enough", "Daily announcement limit reached",
        "Try again tomorrow.";

    MESSAGES_ENOUGH = 409 "messages-enough", "Scheduled message limit reached",
        "Change or delete a scheduled message, or choose another day.";

    HALL_TAKEN = 409 "hall-taken", "Another performance uses the hall at that time",
        "Choose another time or hall. If the overlap is intended, set \"shares_hall\": true; each seat \
         is then sold separately for each performance.";

    // Selling.
    SEATS_TAKEN = 409 "seats-taken", "Some of the seats are no longer available",
        "Choose seats other than those in \"seats\"; held seats may become available again within \
         minutes.";
    NONE_SIDE_BY_SIDE = 409 "none-side-by-side", "No matching adjacent seats are available",
        "Request fewer seats, or omit section, price_category or accessible.";
    AREA_FULL = 409 "area-full", "Not enough tickets are available in the area",
        "Request at most the number in \"free\", or choose another area.";
    TOO_MANY_HOLDS = 409 "too-many-holds", "Hold limit per customer reached",
        "Book or release one of your holds, or wait until one expires.";
    TOO_MUCH_UNPAID = 429 "too-much-unpaid", "Too many unpaid seats are held from your network",
        "Pay for the seats already held; paid seats stop counting immediately. Released seats keep \
         counting for a while, at most for the time in the Retry-After header.";
    FREE_SEAT_LIMIT = 429 "free-seat-limit", "Too many free seats were booked from your network",
        "Book fewer seats, or ask the organizer to book them for you.";
    TICKET_LIMIT = 409 "ticket-limit", "Ticket limit per customer exceeded",
        "Request fewer tickets; \"limit\" includes the tickets that you are holding and all that were booked with your e-mail address. Look for them in your inbox or at /find-bookings.";
    PROMO_CODE_INVALID = 422 "promo-code-invalid", "The promo code is not valid for this performance",
        "Check the spelling, or continue without the code.";
    PROMO_CODE_USED_UP = 409 "promo-code-used-up", "The promo code has too few uses or too little budget left",
        "Request fewer tickets, or continue without the code.";
    PROMO_CODE_CURRENCY = 422 "promo-code-currency", "The promo code is in another currency than the performance",
        "Continue without the code.";
    PROMO_CODE_NOT_APPLICABLE = 422 "promo-code-not-applicable", "The promo code does not apply to these ticket types",
        "Choose ticket types that the code covers.";
    PROMO_CODE_REQUIRED = 409 "promo-code-required", "These seats are only available with their promo code",
        "Keep the code, or release the hold.";
    PROMO_CODE_GUESSES = 429 "promo-code-guesses", "Too many wrong promo codes were entered",
        "Retry after the time in the Retry-After header, or continue without a code.";
    GIFT_CARD_UNKNOWN = 422 "gift-card-unknown", "The venue has no gift card or pass with this code",
        "Check the code and any PIN. A card works only at the venue that issued it.";
    GIFT_CARD_PIN = 422 "gift-card-pin", "A short code needs its PIN",
        "Send the code as CODE:PIN. A short code without a PIN works only at a till.";
    GIFT_CARD_EMPTY = 409 "gift-card-empty", "The gift card or pass is used up",
        "Continue without the card. An amount that an unfinished payment has reserved returns if that payment fails.";
    GIFT_CARD_EXPIRED = 409 "gift-card-expired", "The gift card or pass has expired",
        "Continue without the card.";
    GIFT_CARD_PENDING = 409 "gift-card-pending", "The gift card or pass is not paid for yet",
        "Retry after the payment for the card is confirmed.";
    GIFT_CARD_BLOCKED = 409 "gift-card-blocked", "The gift card or pass is blocked",
        "Continue without the card, or contact the seller.";
    GIFT_CARD_CHANGED = 409 "gift-card-changed", "The card's balance has changed",
        "Read the card again, and check whether the correction or payout is still right.";
    GIFT_CARD_NOT_ADJUSTABLE = 409 "gift-card-not-adjustable", "The card does not allow this change",
        "A pending, frozen or canceled card cannot be corrected or paid out. A card that staff issued cannot be paid out.";
    GIFT_CARD_NOT_APPLICABLE = 422 "gift-card-not-applicable", "The gift card or pass cannot pay for this purchase",
        "Continue without the card.";
    PASS_LIMIT = 409 "pass-limit", "The pass has reached its limit for this performance",
        "Continue without the pass, or choose another performance.";
    TOO_MANY_GIFT_CARDS = 422 "too-many-gift-cards", "Too many gift cards for one purchase",
        "Use at most five cards or passes.";
    GIFT_CARD_GUESSES = 429 "gift-card-guesses", "Too many wrong gift card codes or PINs were entered",
        "Retry after the time in the Retry-After header, or use the card at a till.";
    NOT_ON_SALE_YET = 409 "not-on-sale-yet", "Tickets are not on sale yet",
        "Try again at the time in \"from\".";
    UNKNOWN_PACKAGE = 404 "unknown-package", "The package does not exist", "Check the id, or list the venue's packages.";
    UNKNOWN_RENEWAL = 404 "unknown-renewal", "The renewal does not exist", "Check the id or the link.";
    PACKAGE_INCOMPLETE = 422 "package-incomplete", "The package is incomplete",
        "Choose enough different events with the same ticket types, and buy all of the package's holds in one purchase.";
    PACKAGE_IN_USE = 409 "package-in-use", "The package has subscribers",
        "Keep its kind and its renewal. To stop selling it, end its sales period.";
    NO_RESERVED_SEATS = 409 "no-kept-seats", "No seats are kept for the subscriber",
        "The subscription has ended, it has a ticket or reservation for the added date, or its seats are taken.";
    RENEWAL_CLOSED = 409 "renewal-closed", "The renewal is closed",
        "The seats were renewed or released, or the package has no future renewal deadline.";
    SALE_OVER = 409 "sale-over", "Ticket sales have ended", "Choose another performance.";
    SALES_SUSPENDED = 409 "sales-suspended", "The organizer's sales are suspended",
        "Contact the operator. Existing tickets stay valid.";
    SALES_PAUSED = 409 "sales-paused", "Online sales or refunds are paused after a data loss",
        "Try again later with a new idempotency key. Tills still take cash and bank cards.";
    WAITING_ROOM = 429 "waiting-room", "This sale has a waiting room",
        "If the response has a token, retry after the time in the Retry-After header. Otherwise join the queue with \
         a POST request to the performance's /queue, and send its pass in the X-Queue-Pass header.";
    NO_WAITING_ROOM = 404 "no-waiting-room", "The performance has no scheduled waiting room",
        "Schedule one with a PUT request to the same URL.";
    QUEUE_TOKEN_INVALID = 403 "queue-token-invalid", "The queue token is not valid for this waiting room",
        "Send the token unchanged, or join the queue again without a token.";
    QUEUE_TOKEN_EXPIRED = 403 "queue-token-expired", "Your turn in the waiting room has expired",
        "Join the queue again without a token.";
    EMAIL_UNCONFIRMED = 403 "email-unconfirmed", "This waiting room requires a confirmed e-mail address",
        "Open the link in the confirmation e-mail, then join the queue again.";
    SOLD_OUT = 409 "sold-out", "All tickets are sold", "Join the waitlist, or choose another performance.";
    TOO_MANY_DECLINES = 429 "too-many-declines", "Too many payments were declined",
        "No payment was attempted. Retry after the time in Retry-After.";
    BANK_TRANSFER_NOT_OFFERED = 409 "bank-transfer-not-offered", "This order cannot be paid by bank transfer",
        "Choose another payment method.";
    BANK_TRANSFER_QUOTA = 429 "bank-transfer-quota", "Too many orders by bank transfer today",
        "Choose another payment method, or retry after the time in Retry-After.";
    BANK_TRANSFER_LIMIT = 409 "bank-transfer-limit", "Too many orders await a bank transfer",
        "Pay or withdraw an earlier order, or choose another payment method.";
    BANK_TRANSFER_UNVERIFIED = 403 "bank-transfer-unverified", "Paying by bank transfer requires a verified e-mail address",
        "Sign in, and order with the account's verified e-mail address.";
    BANK_TRANSFER_UNDERPAID = 422 "bank-transfer-underpaid", "The payment is less than the order's total",
        "Record the payment once the whole total has arrived.";
    VALUE_DATE_OUT_OF_RANGE = 422 "value-date-out-of-range", "The value date is not possible",
        "Enter a date that is neither in the future nor more than 90 days before the order.";
    NOT_SOLD_OUT = 409 "not-sold-out", "Tickets are still available", "Choose seats instead of joining the waitlist.";
    LINE_FULL = 409 "line-full", "The waitlist is full", "Choose another performance.";
    WAITLIST_CLOSED = 409 "waitlist-closed", "The performance's waitlist takes no parties",
        "Its event has not opted in, it is not on sale, or it starts within an hour. Ask for a notification instead.";
    WAITLIST_QUEUE_FIRST = 409 "waitlist-queue-first", "Visitors in the waiting room come first",
        "Join the queue. The waitlist takes parties when nobody is waiting there, or the performance is sold out.";
    WAITLIST_DUPLICATE = 409 "waitlist-duplicate", "This person is already on the waitlist",
        "The account or mailbox has an entry under another e-mail address. Leave the list with that entry first.";
    WAITLIST_ENTRY_ENDED = 410 "waitlist-entry-ended", "The waitlist entry has ended",
        "The party has left, its offer was booked or has expired, or the token is wrong. Join again if necessary.";
    WAITLIST_OFFERS_PENDING = 409 "waitlist-offers-pending", "Free seats are being offered to the waitlist",
        "Retry in a few seconds. The same idempotency key can be used.";
    PERFORMANCE_CANCELLED = 409 "performance-cancelled", "The performance was cancelled",
        "Choose another performance; existing tickets are refunded automatically.";
    EMPTY_SELECTION = 422 "empty-selection", "The selection is empty or contains a duplicate seat",
        "Select at least one seat, and each seat only once.";
    TOO_MANY_PLACES = 422 "too-many-places", "Too many seats in one hold", "Split the selection into several holds.";
    UNKNOWN_SEAT = 422 "unknown-seat", "Seat not found in this hall",
        "Use seat ids from GET /v1/performances/{id}/seats.";
    UNKNOWN_AREA = 422 "unknown-area", "Area not found in this hall",
        "Use area ids from GET /v1/performances/{id}/seats.";
    UNKNOWN_SECTION = 422 "unknown-section", "Section not found in this hall",
        "Use section names from GET /v1/performances/{id}/seats.";
    UNKNOWN_PRICE = 422 "unknown-price", "No price exists for this category and concession",
        "Use a category and concession from the performance's \"prices\".";
    UNKNOWN_ADD_ON = 422 "unknown-add-on", "Unknown add-on",
        "List each add-on once, with a key that the performance offers.";
    TOO_MANY_ADD_ONS = 422 "too-many-add-ons", "Too many units of an add-on",
        "Reduce the quantity to \"max\".";
    ADD_ON_SOLD_OUT = 409 "add-on-sold-out", "The add-on is sold out",
        "Repeat the request without the add-on \"key\".";
    INVALID_DONATION = 422 "invalid-donation", "The donation is not accepted",
        "Send a positive amount in minor units, and only for a performance that accepts donations.";
    TICKET_TYPE_COUNT = 422 "ticket-type-count", "Each seat needs one concession",
        "List one concession for each seat of the hold.";
    INVOICE_INCOMPLETE = 409 "invoice-incomplete", "The invoice lacks required content",
        "Complete the billing address or the seller's settings, as listed in \"missing\", and request the invoice again.";
    TAX_CHANGED = 409 "tax-changed", "The tax changed after the seats were held",
        "Reprice the hold with an empty PATCH request, show the new total, and book again.";
    TOTAL_CHANGED = 409 "total-changed", "The total differs from the expected total",
        "Show the buyer the amount in \"total\", and book again with it.";
    BELOW_MINIMUM_CHARGE = 422 "below-minimum-charge", "The total is below the gateway's minimum charge",
        "Raise the total to \"minimum\", for example with another ticket.";
    NO_PAYMENT_GATEWAY = 409 "no-payment-gateway", "This site takes no card payments online",
        "Pay by bank transfer or with gift cards that cover the total, where offered, or buy at the box office.";
    INVALID_ANSWER = 422 "invalid-answer", "An answer is missing or invalid",
        "Answer every required question, use the listed choices, and send no other keys.";
    PARTIAL_GROUP_RETURN = 409 "partial-group-return", "Tickets with a group discount must be canceled or exchanged together",
        "Select all tickets, or ask the organizer to change some.";
    ORDER_TOO_LARGE = 422 "order-too-large", "The order has too many lines or too high a total",
        "Split the purchase into smaller orders.";
    TOO_MANY_HOLD_CHANGES = 409 "too-many-hold-changes", "The hold was changed too often",
        "Book the hold as it is, or release it and place a new one.";
    HOLD_TOKEN_NEEDED = 401 "hold-token-needed", "Hold token required",
        "Send the token that was returned with the hold in the X-Hold-Token header.";
    HOLD_EXPIRED = 410 "hold-lapsed", "The hold has expired or does not exist", "Place a new hold.";
    NOT_EXTENDABLE = 409 "not-extendable", "The hold cannot be extended",
        "Book before the hold expires. A hold can be extended once, and only before it is booked.";
    BASKET_LIMIT = 422 "basket-limit", "The basket is empty or too large",
        "Book 1 to 20 holds with at most 200 tickets in one purchase.";
    PAID_SEPARATELY = 422 "paid-separately", "Only holds of one venue, seller and currency can be paid together",
        "Book the hold in \"hold_id\" by itself. That also applies to an exchange.";
    UNPAID_BASKET = 409 "unpaid-basket", "The order shares an unpaid bank transfer with other orders",
        "Cancel it after the payment, or set \"whole_basket\" to withdraw all of them.";
    NO_TRANSFER_DUE = 409 "no-transfer-due", "The order does not await a bank transfer",
        "Cancel each paid order by itself, without \"whole_basket\".";
    HOLD_ORDERED = 409 "hold-ordered", "An order already exists for this hold",
        "See the order whose id is in \"order\".";
    UNKNOWN_ORDER = 404 "unknown-order", "Order not found, or it is not yours",
        "Check the id, and sign in as the buyer or send the order's token.";
    UNKNOWN_OFFICE = 404 "unknown-office", "Box office not found",
        "Ask the venue's organizer for its URL.";
    GUEST_CONSENT_REQUIRED = 403 "guest-consent-required", "The event's organizer has not allowed this at the venue's tills",
        "Ask the event's organizer to do it, or to give its consent in its settings.";
    KEY_ENDED = 401 "key-ended", "The key was revoked or its shift has ended",
        "Sign in again; a device needs a new setup code.";
    INVITATION_SPENT = 410 "invitation-spent", "The setup code has expired or was already used",
        "Ask the venue's organizer to remove the device and add it again.";
    OTHER_OFFICE = 409 "other-office", "Not available at this kind of box office",
        "A branch can only sell its allotted seats and void sales of the current session. Use the \
         venue's own box office for everything else.";
    TILL_CLOSED = 409 "till-closed", "The till is not open",
        "Count the drawer and open the till.";
    TILL_OPEN = 409 "till-open", "The till is already open",
        "Continue its session, or close it first.";
    TILLS_STILL_OPEN = 409 "tills-still-open", "A till of the venue is still open",
        "Close every till, and then close the box office.";
    VENUE_UNASSIGNED = 409 "venue-unassigned", "The venue is not assigned to a box office",
        "Ask an operator to assign the venue, or to resume its suspended assignment.";
    BOX_OFFICE_OFFLINE = 409 "box-office-offline", "The box office node is offline",
        "Switch its computer on and connect it to the internet, and then close the box office.";
    BOX_OFFICE_BUSY = 409 "box-office-busy", "The box office cannot close now",
        "Try again once it has opened, or once the venue's waiting room is empty.";
    OTHER_AMOUNT = 409 "other-amount", "The amount due differs from the expected amount",
        "Collect the amount in \"due\", and send the transaction again.";
    DRAWER_SHORT = 409 "drawer-short", "Not enough cash in the drawer",
        "Pay cash in first, or use another till.";
    OTHER_TENDER = 409 "other-tender", "Refunds must use the original payment method",
        "Use the payment method in \"tender\".";
    CARDS_OPEN = 409 "cards-open", "Card payments are still pending",
        "Check the terminal, then confirm or void each payment.";
    TICKET_USED = 409 "ticket-used", "The ticket has already been checked in",
        "Contact the box office.";
    ALLOTTED = 409 "allotted", "Seats are allotted to a branch",
        "Recall the allotment and wait until it is returned; the performance can still be cancelled \
         meanwhile. A seized allotment counts until its branch has reported its sales. Until then, the \
         performance's seat map and currency cannot change. Writing off a seized allotment unlocks the \
         seat map.";
    ALLOTMENT_LIMIT = 409 "allotment-limit", "Allotment limit exceeded",
        "Allot fewer seats at a time, or raise the branch's limit.";
    UNKNOWN_TICKET = 404 "unknown-ticket", "Ticket not found, or no longer valid",
        "Check the order's tickets.";
    UNKNOWN_REFUND = 404 "unknown-refund", "Refund not found", "Check the order's refunds.";
    NOT_BOOKED = 409 "not-booked", "The order is not booked",
        "If the order is unpaid, wait until it is paid. An unpaid order costs nothing and does not need to be cancelled.";
    TOO_LATE_TO_CANCEL = 409 "too-late-to-cancel", "The cancellation deadline has passed",
        "Transfer the tickets to someone else, or contact the organizer.";
    EXCHANGE_NOT_ALLOWED = 409 "exchange-not-allowed", "The organizer does not let buyers exchange tickets",
        "Ask the event's organizer to exchange them.";
    EXCHANGE_TICKET_COUNT = 422 "exchange-ticket-count", "An exchange needs one seat for each ticket",
        "Select as many seats as \"tickets\" states, or list fewer tickets.";
    EXCHANGE_OTHER_PERFORMANCE = 422 "exchange-other-performance", "The tickets cannot be exchanged for this performance",
        "Choose a performance with the same venue, seller and currency.";
    EXCHANGE_OUTDATED = 409 "exchange-outdated", "The tickets changed after the exchange was started",
        "Release the hold, read the order again and start a new exchange.";
    SEAT_MOVE_IMPOSSIBLE = 409 "seat-move-impossible", "The subscriber cannot be moved to these seats",
        "No ticket was changed.";
    PAYMENT_METHOD_REQUIRED = 422 "payment-method-required", "A payment method is required",
        "Send the request again with \"payment\". Only an exchange for which nothing is due needs none.";
    PAYMENT_DISPUTED = 409 "payment-disputed", "The payment is disputed or was charged back",
        "Wait for the bank's decision. After a chargeback, the tickets are no longer valid.";
    TICKET_TRANSFERRED = 409 "ticket-transferred", "The ticket was transferred to someone else",
        "Ask its holder to transfer it back to the buyer's account, or contact the organizer.";
    TRANSFERS_DISABLED = 409 "transfers-disabled", "The event does not allow ticket transfers",
        "Only the organizer can transfer this ticket.";
    NAME_LOCKED = 409 "name-locked", "The name on the ticket cannot be changed",
        "The deadline has passed, or the ticket was used, transferred or canceled.";
    TICKET_OFFERED = 409 "ticket-offered", "The ticket has a pending transfer",
        "Wait until the transfer is accepted, or cancel it.";
    SOLD_AT_COUNTER = 409 "sold-at-counter", "The tickets were sold by a box office or reseller",
        "Return them where they were bought.";
    INVOICE_UNPAID = 409 "invoice-unpaid", "The invoice has not been paid",
        "Record its payment first, or cancel tickets to reduce the invoice.";
    NOT_POSSIBLE = 409 "not-possible", "The action is not possible for this order",
        "Ask the event's organizer to cancel or refund the order.";
    NO_DEBT = 409 "no-debt", "There is no open amount to settle in this way",
        "Read the order again; the amount may already be settled. Only a failed refund can be retried.";
    NOTHING_TO_CLOSE = 409 "nothing-to-close", "There are no journal entries to close",
        "Choose a day that is over, or an entry that is not in a closed period.";
    ACCOUNTS_UNMAPPED = 409 "accounts-unmapped", "The account mapping is incomplete",
        "Choose a program and map the accounts in \"unmapped\", with PUT /v1/organizations/{id}/account-mapping.";
    SUMMARY_TOO_LARGE = 409 "summary-too-large", "A day exceeds the accounting program's limits",
        "Export one venue at a time, or leave out the day in \"detail\" and enter it by hand.";
    REFERENCE_IN_USE = 409 "reference-in-use", "Another statement entry has this reference",
        "Choose another reference. A reversed entry keeps its reference.";
    HISTORY_FULL = 409 "history-full", "The order has been changed too often",
        "The tickets stay valid and can still be cancelled. Contact the organizer.";
    REFUND_TOO_HIGH = 422 "refund-too-high", "The amount exceeds the refundable amount",
        "Refund at most \"max\" minor units.";
    AMOUNT_MISMATCH = 409 "amount-mismatch", "The amount does not match the order total",
        "Compare the gateway's records with the order.";
    PAYMENT_METHOD_UNKNOWN = 422 "payment-method-unknown", "Unknown payment method",
        "Choose one of the options listed in this response.";
    WEBHOOK_NOT_BELIEVED = 400 "webhook-not-believed", "Webhook authentication failed",
        "Use the configured webhook secret, and check the node's clock.";
    WEBHOOK_UNREADABLE = 400 "webhook-unreadable", "The webhook is signed correctly, but its payload cannot be used",
        "At Stripe, create the endpoint with snapshot events instead of thin events, and set its new signing secret.";

    // Support.
    UNKNOWN_CONVERSATION = 404 "unknown-conversation", "Conversation not found, or it is not yours",
        "Check the id, and sign in as the requester or send the conversation's token.";
    CONVERSATION_FULL = 409 "conversation-full", "The conversation has reached its message limit",
        "Start a new conversation.";
    TOO_MANY_CONVERSATIONS = 429 "too-many-conversations", "Daily limit of new conversations reached",
        "Reply in one of your existing conversations.";
    ASKED_MEANWHILE = 409 "asked-meanwhile", "The conversation has a new message",
        "Read it before you try again.";
    WRITTEN_ENOUGH = 429 "written-enough", "Daily limit of support messages reached",
        "Try again tomorrow.";
    SENT_ENOUGH = 429 "sent-enough", "Daily limit for resending these tickets reached",
        "Check the spam folder, or print the tickets from the booking page.";

    // Phones.
    NUMBER_UNREACHED = 422 "number-unreached", "SMS cannot be sent to this number",
        "Enter another number, or use e-mail.";
    ADDRESS_UNPROVED = 409 "address-unproved", "The account's e-mail address is not confirmed",
        "Open the link in the confirmation e-mail; you can request a new one at /account.";
    WRONG_CODE = 422 "wrong-code", "The code is incorrect or has expired", "Enter it again, or request a new code.";
    MESSAGE_QUOTA = 429 "message-quota", "Daily quota of e-mails or SMS reached",
        "Try again after the time in the Retry-After header; \"limit\" names the quota.";
    CODES_ENOUGH = 429 "codes-enough", "Daily limit of verification codes reached", "Try again tomorrow.";

    // The cluster.
    NO_CLUSTER = 409 "no-cluster", "This node is not part of a cluster",
        "Create a cluster with `marquee cluster init --name NAME` in a separate data directory, then join other nodes \
         to it.";
    UNKNOWN_NODE = 404 "unknown-node", "Node not found", "Use a node number or name from GET /v1/cluster.";
    UNKNOWN_GROUP = 404 "unknown-group", "Group not found", "Use a group number from GET /v1/cluster.";
    NODE_REMOVED = 409 "node-removed", "The node was permanently removed",
        "Join the machine again with an empty data folder; it gets a new node number.";
    NODE_ALIVE = 409 "node-alive", "The node is still running",
        "Drain and stop it first, or set force=true if it cannot be stopped.";
    LAST_NODE = 409 "last-node", "No other node can take over its work",
        "Add a node, or rejoin a drained one, and try again.";
    ONLY_REPLICA = 409 "only-replica", "The node holds the only replica of a group",
        "First add replicas to the groups in \"groups\" with PUT /v1/cluster/groups/{id}/replicas.";
    NEEDED_FOR_QUORUM = 409 "needed-for-quorum", "A group has no quorum without the node",
        "Start the voters that are down, or first move the replicas of the groups in \"groups\" off the node.";
    INVALID_REPLICAS = 422 "unfit-replicas", "Invalid replica set",
        "List one to seven distinct nodes that have not been removed.";
    NOT_CONFINED = 409 "not-confined", "The node is not a confined box office",
        "It had all of the cluster's keys. Remove it without stolen=true, and rebuild the cluster with \
         new keys.";
    NO_REPLICA = 422 "no-replica", "The node cannot provide the group's state",
        "Choose a reachable node that has a replica of the group.";
    NOTHING_TO_DECIDE = 409 "nothing-to-decide", "The group does not need reconciliation",
        "A majority of its replicas agree. Diverged replicas copy the majority's state automatically.";
    GROUP_NOT_LOST = 409 "group-not-lost", "The group is not lost",
        "Recover the group instead: promote its box office's venues, or back up the cluster and restore it.";
    VENUE_MOVING = 409 "venue-moving", "The venue is already being moved", "Wait until the move has finished.";
    SHARD_MOVING = 409 "shard-moving", "Another account shard move is in progress", "Wait until that move has finished.";
    SHARD_MOVE_FAILED = 409 "shard-move-failed", "The account shard move was canceled",
        "Check that both groups have a leader and the latest feature level, and try again.";
    NOT_SOLO = 409 "not-solo", "The venue's group is not a solo group",
        "The group fails over to another replica automatically. To move the venue, use POST \
         /v1/cluster/venues/{id}/move.";
    HOME_ALIVE = 409 "home-alive", "The venue's leader is still reachable",
        "Move the venue without data loss using POST /v1/cluster/venues/{id}/move.";
    INVALID_SUCCESSOR = 422 "unfit-successor", "The node cannot take over the venue",
        "Choose a reachable node that has a replica of the venue's group and a shared group of its own.";
    RESTORE_UNCONFIRMED = 409 "restore-unconfirmed", "The restored node is not confirmed to replace the old cluster",
        "Confirm the restore only after the old cluster's full nodes have stopped.";
    LOSS_NOT_ACCEPTED = 409 "loss-not-accepted", "The change may lose sales that were not replicated",
        "If possible, wait until the venue's leader is back; otherwise retry with \"accept_loss\": \
         true.";
    IN_CONFLICT = 409 "in-conflict", "The venue has unresolved conflicts from a takeover or restore",
        "Resolve them first; GET /v1/cluster/venues/{id}/conflicts and GET /v1/payments/discarded list them.";
    UNKNOWN_CONFLICT = 404 "unknown-conflict", "Conflict not found",
        "Use an order id from GET /v1/cluster/venues/{id}/conflicts.";
    CONFLICT_DECIDED = 409 "conflict-decided", "The conflict already has a different verdict",
        "See GET /v1/cluster/venues/{id}/conflicts.";
    CLUSTER_REFUSES = 409 "cluster-refuses", "The cluster rejected the change", "Check GET /v1/cluster and try again.";

    // The node.
    INTERNAL = 500 "internal", "Internal server error",
        "Try again; if the error persists, report the X-Request-Id of this response.";
    OVERLOADED = 503 "overloaded", "The node is overloaded",
        "The request was not processed. Retry after the time in the Retry-After header.";
    STOPPING = 503 "stopping", "The node is shutting down",
        "The request was not processed. Retry on another node, or on this one after it restarts.";
    GATEWAY_FAILED = 502 "gateway-failed", "The payment gateway request failed",
        "Check the gateway's message. If the gateway was busy or unreachable, try again.";
    WALLET_FAILED = 502 "wallet-failed", "The wallet provider did not accept the ticket",
        "Try again later; the ticket is valid without the wallet. The provider's response is in the \
         node's log.";
    NOT_HOME = 503 "not-home", "No leader is available for this request",
        "The request was not processed. Retry after the time in the Retry-After header.";
    VENUE_OFFLINE = 503 "venue-offline", "The venue is offline",
        "The request was not processed. Tickets are only sold at the venue's box office until it reconnects.";
    RESULT_INCOMPLETE = 503 "result-incomplete", "The result would be incomplete",
        "A venue is unreachable, or older sales are still being indexed. Try again in a few minutes.";
    CLOCK_UNCONFIRMED = 503 "clock-unconfirmed", "The node's clock may be wrong",
        "The request was not processed. An operator must correct the node's clock, or confirm it with \
         marquee clock confirm.";
    UPDATE_UNFINISHED = 409 "update-unfinished", "This feature requires all nodes to be upgraded",
        "The request was not processed. Upgrade the nodes that GET /v1/cluster lists with an older \
         version, and try again.";
    OUTCOME_UNKNOWN = 503 "outcome-unknown", "The outcome of the request is unknown",
        "Retry with the same Idempotency-Key, or check whether the request took effect.";
    TIMED_OUT = 503 "timed-out", "The request timed out",
        "It may have taken effect. Retry with the same Idempotency-Key.";
}

/// Returns the kind with this code.
#[must_use]
pub fn by_code(code: &str) -> Option<&'static ProblemKind> {
    ALL.iter().copied().find(|kind| kind.code == code)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_are_unique_kebab_case_and_have_advice() {
        let mut codes: Vec<_> = ALL.iter().map(|kind| kind.code).collect();
        codes.sort_unstable();
        assert!(codes.windows(2).all(|pair| pair[0] != pair[1]), "{codes:?}");
        for kind in ALL {
            assert!(kind.code.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'-'), "{}", kind.code);
            assert!(kind.advice.ends_with('.') && !kind.title.ends_with('.'), "{}", kind.code);
            assert!((400..600).contains(&kind.status), "{}", kind.code);
        }
    }
}
