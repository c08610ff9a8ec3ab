//! The feature levels at which rules of the ledger take effect. `marquee_state::levels` lists all levels and
//! explains how to add one.

use marquee_schema::Level;

/// From this feature level on, sales and changes to performances are reported to webhook endpoints.
pub const WEBHOOKS: Level = Level(6);
/// From this feature level on, notifications also go to recipients of ticket transfers, and to buyers whose
/// payment fails after they have left the checkout page.
pub const HOLDER_NOTIFICATIONS: Level = Level(6);
/// From this feature level on, box offices support tills, door scanning and allotments.
pub const OFFICES: Level = Level(7);
/// From this feature level on, a seat map cannot change while a branch may have unreported sales, and a clock
/// correction does not shift the expiry of reservations.
pub const COUNTER_SALES: Level = Level(8);
/// From this feature level on, one rule table decides what may be done with an order. Refunds wait for disputes,
/// debts last until they are paid or written off, clerks have permissions, and orders keep a history.
pub const AFTER_SALES: Level = Level(9);
/// From this feature level on, default time windows follow the performance's end, a ticket can be limited to one entry
/// per day, and a scan can be undone.
pub const END_BASED_WINDOWS: Level = Level(9);
/// From this feature level on, canceling a performance keeps its telephone reservations and marks the
/// tickets that were valid, so that their holders can still be reached.
pub const CANCELLATION_FOLLOW_UP: Level = Level(9);
/// From this feature level on, rollbacks are recorded, and charges and refunds carry the data to recover them after one.
pub const ROLLBACK_EPOCHS: Level = Level(9);
/// From this feature level on, performances have waiting rooms.
pub const WAITING_ROOMS: Level = Level(10);
/// From this feature level on, an erasure also covers free text and e-mail records, and waits for unsettled money and
/// for an invoice's legal period.
pub const ERASURE: Level = Level(10);
/// From this feature level on, an order records its seller's gateway account and its buyer's marketing consent.
pub const ORGANIZATIONS: Level = Level(11);

/// From this feature level on, holds and orders store [order lines](crate::pricing), and the other features that
/// build on them are available.
pub const ORDER_LINES: Level = Level(12);

/// From this feature level on, credentials record their creators.
pub const EXTENSIONS: Level = Level(13);
/// From this feature level on, limits count [people](crate::holds::person), waiting parties can ask for a wheelchair
/// space, and an erasure covers a whole purchase and retains single fields.
pub const PEOPLE: Level = Level(13);

/// From this feature level on, every [rollback](crate::recovery::rollback) pauses online sales, and venues can reopen
/// one by one.
pub const ROLLBACK_PAUSES: Level = Level(14);

/// After a rollback, a branch does not sell from an earlier allotment that it had not yet accepted.
pub const BRANCH_RECOVERY: Level = Level(14);

/// From this feature level on, money is recorded as [transactions](crate::money).
pub const TRANSACTIONS: Level = Level(15);

/// From this feature level on, a refund that a rollback lost replaces one that repeats it, and the late success of a
/// dropped refund is booked.
pub const REFUND_RECOVERY: Level = Level(16);

/// From this feature level on, a till's return waits for the card payment of the sale on the same receipt, and a card
/// sale's tickets admit only once it is confirmed.
pub const CARD_CONFIRMATION: Level = Level(16);

/// From this feature level on, a branch reports its open card payments, and a till's waiting exchange is completed only
/// with the tax on its receipt.
pub const OPEN_CARDS: Level = Level(17);

/// From this feature level on, the documents of an older purchase are corrected together with its journal rows.
pub(crate) const CONVERTED_DOCUMENTS: Level = Level(17);

/// From this feature level on, a branch's void is journaled with the tenders and the rounding of its receipt.
pub const EXACT_VOIDS: Level = Level(17);

/// From this feature level on, an exchange tells a ticket fee from an order fee of the same name.
pub const FEE_SCOPES: Level = Level(17);

/// From this feature level on, staff can record a lost repayment of a chargeback again, before or after its lost refund.
pub const LOST_REPAYMENTS: Level = Level(17);

/// From this feature level on, a lost refund cancels its tickets even if the order's others were canceled since the rollback.
/// It also reverses the write-off of a debt that it had paid.
pub const LOST_CANCELLATIONS: Level = Level(17);

/// From this feature level on, the references of a host's payments are separate from the guest's own.
pub const HOST_REFERENCES: Level = Level(16);

/// From this feature level on, the work of one log entry is bounded.
pub const BOUNDED_WORK: Level = Level(16);

/// From this feature level on, canceling some tickets of an exchange returns the promo code budget that they took.
pub const EXCHANGE_BUDGETS: Level = Level(16);

/// From this feature level on, an outdated quote of an exchange cannot drop or duplicate free fees and add-ons.
pub(crate) const FREE_EXTRAS: Level = Level(17);

/// From this feature level on, an unpaid chargeback prevents exchanges in all orders of its purchase.
pub(crate) const UNPAID_CHARGEBACKS: Level = Level(18);

/// From this feature level on, staff can correct the answers to checkout questions.
pub const ANSWER_CORRECTIONS: Level = Level(17);

/// From this feature level on, the sale of a killed seat records its kill, which going live restores.
pub(crate) const GOING_LIVE: Level = Level(17);

/// From this feature level on, a promo code can contain `%` and characters beyond ASCII.
pub const UNICODE_CODES: Level = Level(17);

/// From this feature level on, the number of a hold's standing tickets can change.
pub const HOLD_RESIZING: Level = Level(17);

/// From this feature level on, tiers can end by quantity and add-ons can have stock.
pub const QUANTITY_LIMITS: Level = Level(17);

/// From this feature level on, orders that another system sold can be imported, and their old barcodes admit.
pub const IMPORTED_ORDERS: Level = Level(18);

/// From this feature level on, an order records the campaign that its buyer came from.
pub const CAMPAIGNS: Level = Level(18);

/// From this feature level on, an import counts its e-mail addresses, and does not restore an erased buyer.
pub(crate) const IMPORT_GUARDS: Level = Level(20);

/// From this feature level on, an order can have a supplement, and a reservation can have a payment link.
pub const ORDER_SUPPLEMENTS: Level = Level(20);

/// From this feature level on, several holds can be ordered with one payment.
pub const BASKETS: Level = Level(20);

/// From this feature level on, each step that deletes a moved venue resumes at a stored cursor, and the keys of other
/// venues count toward its limit.
pub const BOUNDED_CLEANUP: Level = Level(19);

/// From this feature level on, the returns and scans of a yielded venue are
/// [merged](crate::operations::migration::MergeStep), and a lost event gets a placeholder.
pub const TAKEOVER_MERGE: Level = Level(20);

/// From this feature level on, the cash of an adopted purchase is not counted again when a till closes.
pub const ADOPTED_CASH: Level = Level(19);

/// From this feature level on, the waived difference of an exchange does not count as a discount of its promo code.
pub const WAIVED_BUDGETS: Level = Level(19);

/// From this feature level on, a lost cancellation also ends the tickets of an exchange that was priced before the
/// rollback and completed after it.
pub(crate) const LATE_EXCHANGES: Level = Level(19);

/// From this feature level on, a balance that a recovered refund left prevents an exchange.
pub(crate) const RECOVERED_BALANCES: Level = Level(19);

/// From this feature level on, the tax of a till's refund is stored only if it covers the whole refund.
pub(crate) const WHOLE_REFUND_TAX: Level = Level(19);

/// From this feature level on, an exchange refunds the add-ons that it leaves without a ticket. Canceling a performance
/// refunds those that an earlier exchange left.
pub const STRANDED_ADD_ONS: Level = Level(19);

/// From this feature level on, a refund names the extras that a chargeback canceled for good. A recovery does not charge
/// the fee for extras that stay sold to a ticket that was refunded in full.
pub(crate) const RECOVERED_EXTRAS: Level = Level(19);

/// From this feature level on, a refund can name lines and starts with the payments that paid for them. A recorded payment
/// can be reversed, a till can settle a balance, and an exchange's price includes all add-ons that it moves or ends.
pub const PURCHASE_CORRECTIONS: Level = Level(20);

/// From this feature level on, deleting a performance hides it if all its orders belong to undone imports.
pub const HIDDEN_PERFORMANCES: Level = Level(20);

/// From this feature level on, performances can be sold in [packages](crate::packages).
pub const PACKAGES: Level = Level(20);

/// From this feature level on, [cards](crate::gift_cards) hold balances and pay for orders.
pub const CARDS: Level = Level(20);

/// From this feature level on, staff can refund all remaining dates of a purchase at once, each invoice has its own
/// receivable, and a percentage fee stays with its performance.
pub const WHOLE_PURCHASES: Level = Level(21);

/// From this feature level on, an invoice for gift cards or passes needs no reason for a tax exemption.
pub const CARD_INVOICES: Level = Level(21);

/// From this feature level on, orders and renewals store [contact details](crate::customers::contact).
pub const CONTACT_DETAILS: Level = Level(21);

/// From this feature level on, those details are stored once, with a [customer](crate::customers).
pub const CUSTOMERS: Level = Level(22);

/// Every leader answers the queries with which the customer list lists people.
pub const LISTED_PEOPLE: Level = Level(23);

/// From this feature level on, a payment link can cover a till's basket, and each attempt to pay a link has its own
/// secret.
pub(crate) const BASKET_LINKS: Level = Level(21);

/// From this feature level on, a till's basket records when its terminal payment was confirmed.
pub(crate) const CONFIRMATION_TIMES: Level = Level(21);

/// From this feature level on, staff can correct, pay out and extend cards, and erasure covers the reasons in their history.
pub const CARD_CORRECTIONS: Level = Level(21);

/// From this feature level on, a series that has subscribers can gain a date, on which their seats are kept.
pub const ADDED_DATES: Level = Level(21);

/// From this feature level on, staff can swap a package's date for another event, and move a subscriber to other seats.
pub const SUBSCRIBER_MOVES: Level = Level(21);

/// From this feature level on, an exchange hold that staff placed is extended by up to a day.
pub const EXCHANGE_LINKS: Level = Level(21);

/// From this feature level on, a till's return records the earlier refunds that it pays out.
pub(crate) const OWED_PAYOUTS: Level = Level(21);

/// From this feature level on, merging a box office and adopting from a backup check seats alike, and a subscriber's kept
/// seats count as free for their own order. Tills accept cards while online sales are paused.
pub const SHARED_RECOVERY: Level = Level(21);

/// From this feature level on, the discount on a package's ticket is measured against the current early-bird price.
pub const PACKAGE_SAVINGS: Level = Level(22);

/// From this feature level on, a till's sale on invoice has one debt if it includes a package. A recorded payment can be
/// reversed after a subscriber has moved, and all refunds of a purchase can be marked as paid at once.
pub const PACKAGE_INVOICES: Level = Level(22);

/// From this feature level on, an exchange leaves a donation with its order, and documents identify it. The sales totals
/// count a fee or donation that outlives its order's tickets with the tickets that remain.
pub const DONATIONS: Level = Level(22);

/// From this feature level on, a performance can have its own
/// [capacity and withheld tickets](crate::catalog::capacity).
pub const OWN_CAPACITY: Level = Level(22);

/// From this feature level on, tickets can have [attendees](crate::tickets::attendees), and an event can forbid
/// transfers.
pub const NAMED_TICKETS: Level = Level(22);

/// From this feature level on, a new free order can be canceled until its performance starts.
pub const FREE_CANCELLATIONS: Level = Level(22);

/// A venue can be assigned to a box office, and moves there and back as the box office opens and closes. A cutover drops the
/// charges and refunds whose order did not arrive.
pub const ASSIGNED_VENUES: Level = Level(22);

/// From this feature level on, an exchange for standing tickets keeps the order of the old ones, and a transaction records
/// the [method that returns](crate::money::Transaction::shared_return) money from another order's payment.
pub const TRACEABLE_EXCHANGES: Level = Level(23);

/// From this feature level on, a free exchange of a [comp](crate::Order::is_comp) is a comp too, and takes withheld
/// tickets if staff make it.
pub const MOVED_GUESTS: Level = Level(23);

/// From this feature level on, a reversed donation records the part that was
/// [refunded separately](crate::money::Line::refunded_separately).
pub const SEPARATE_DONATION_REFUNDS: Level = Level(23);

/// From this feature level on, a command reads only a few of the customers who
/// [share](crate::customers::MAX_SHARING) an e-mail address or a name.
pub const BOUNDED_SHARING: Level = Level(23);

/// From this feature level on, the person who pays another's renewal keeps their contact details, and the subscriber
/// gets copies of the notices.
pub const RENEWAL_PAYERS: Level = Level(23);

/// From this feature level on, canceling a performance notifies the recipients of its payment links.
pub const RESERVATION_NOTICES: Level = Level(23);

/// From this feature level on, an imported ticket can have an attendee, and an undo removes the names.
pub const IMPORTED_ATTENDEES: Level = Level(23);

/// From this feature level on, a change of buyer states its [kind](crate::orders::buyer_change::BuyerChangeKind).
pub const HANDOVERS: Level = Level(23);

/// From this feature level on, a customer's erasure can be checked against its review, and a reservation can be erased
/// alone. Leaders also answer the queries that find a person's conversations, waitlist entries and wallet passes.
pub const COMPLETE_ERASURES: Level = Level(23);

/// From this feature level on, a merge keeps the details of both customers, and renames their records.
pub const COMPLETE_MERGES: Level = Level(23);
