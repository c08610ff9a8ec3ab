/** The answers of the box office's API, as far as pages read them. Amounts are minor units. */

/**
 * @typedef {object} Office
 * @property {string} id
 * @property {{id: string, name: string, time_zone: string}} venue
 * @property {?string} branch its name, if it is a branch
 * @property {string} you
 * @property {string} duty
 * @property {string[]} permissions
 * @property {number} now_ms
 * @property {{id: string, number: number, is_open: boolean, receipts: number}[]} tills
 */

/**
 * @typedef {object} Performance
 * @property {string} id
 * @property {string} title
 * @property {string} seller_name
 * @property {string} hall
 * @property {string} starts_at
 * @property {?string} ends_at
 * @property {string} [admission_closes_at]
 * @property {boolean} is_cancelled
 * @property {string} currency
 * @property {{price_category: string, concession: string, concession_name: string, amount: number}[]} prices
 * @property {{key: string, name: string, amount: number, max_per_order: number, remaining?: number}[]} add_ons
 * @property {?string} donation the cause
 * @property {boolean} [accepts_payment_link]
 * @property {boolean} [has_accessible_seats]
 * @property {boolean} has_seats
 * @property {number} [free] absent at a branch
 */

/**
 * @typedef {object} TillState
 * @property {string} id
 * @property {number} number
 * @property {?Sums} session
 * @property {Receipt[]} unpaid
 * @property {boolean} has_printer
 * @property {boolean} has_terminal
 * @property {number[]} unprinted
 * @property {string[]} troubles
 * @property {?string} [offline_node]
 * @property {boolean} [is_disconnected]
 * @property {?string} [staff_url]
 */

/**
 * @typedef {object} BoxOfficeNode
 * @property {string} state
 * @property {string} assignment
 * @property {boolean} is_connected
 * @property {boolean} may_switch_off
 * @property {?number} rows_copied
 * @property {?{is_opening: boolean, is_complete: boolean, seconds: number, ended_at: string}} last_switch
 */

/**
 * @typedef {object} Receipt
 * @property {number} number
 * @property {number} session
 * @property {string} at
 * @property {string} kind
 * @property {string} currency
 * @property {number} amount
 * @property {number} cash
 * @property {number} card
 * @property {number} rounding
 * @property {Tax[]} tax
 * @property {?string} tender
 * @property {?number} change
 * @property {string} note
 * @property {?Traded} sold
 * @property {?Traded} returned
 * @property {?Sums} sums
 * @property {?number} difference
 * @property {?number} card_due
 * @property {boolean} is_exchange_pending
 * @property {Booking} [booking]
 * @property {number} [onlineRefund] added by the till, from the return's quote
 * @property {number} [gift_cards]
 * @property {number} [gift_cards_sold]
 * @property {Record<string, number>} [reversals]
 * @property {CardBalance[]} [balances]
 * @property {{first_receipt: number, tender: string, parts: Traded[]} & Record<"amount" | "cash" | "card" | "rounding" | "gift_cards", number>} [basket]
 */

/** @typedef {{id: string, name: string, min_events: ?number, has_renewals: boolean, performance_ids: string[], prices: Performance["prices"], renewal?: Renewal}} Package */
/** @typedef {{id: string, name: string, email?: string, seats: {id: string, place: string, concession: string}[]}} Renewal */
/** @typedef {Renewal & Partial<Customer> & {package_id: string, package_name: string, accepts_payment_link?: boolean}} Subscriber */
/** @typedef {{phone?: string, address?: string, note?: string}} Contact */
/** @typedef {{customer?: string, name: string, email: ?string, contact: Contact, is_similar?: boolean}} Customer */
/** @typedef {{url: string, email: string, expires_at: string, is_queued: boolean}} PaymentLink */
/** @typedef {{items: Booking[], reservations: Reservation[], similar?: Booking[], similar_reservations?: Reservation[], subscribers?: Subscriber[], has_more_subscribers?: boolean, next: ?string}} Matches */
/** @typedef {{id: string, name: string, seller_name: string, currency: string, min: number, max: number, suggested: number[]}} CardProduct */

/**
 * @typedef {object} Booking
 * @property {string} id
 * @property {string} number
 * @property {string} performance_id
 * @property {string} [performanceLabel] added by the till's search
 * @property {string} [scannedId] added by the till's search: the ticket that was searched for
 * @property {string} name
 * @property {string} [email]
 * @property {Contact} [contact]
 * @property {string} tender
 * @property {string} currency
 * @property {number} owed
 * @property {number} return_amount
 * @property {number} invoice_due
 * @property {boolean} [awaits_transfer]
 * @property {string} [invoice_recipient]
 * @property {number} [due_at_till]
 * @property {number} [owed_at_till]
 * @property {Record<"payments" | "totals", {label: string, detail: string, amount: string}[]>} [purchase]
 * @property {{items: PurchaseItem[], seat_move?: Record<"performance_ids" | "renewal_performance_ids" | "seats", string[]>} & Record<"id" | "number" | "title" | "outline" | "state_text", string>} [purchase_details]
 * @property {string} payout
 * @property {boolean} is_disputed
 * @property {string} [card_product]
 * @property {string} note
 * @property {{question: string, answer: string}[]} [answers]
 * @property {{name: string, quantity: number}[]} [add_ons]
 * @property {boolean} is_blocked
 * @property {Ticket[]} tickets
 */

/** @typedef {{place_id: string, place: string, kind: string, concession: string, price_category: string, seat_kind?: string, price: number}} Priced */
/** @typedef {Priced & {id: string, name: string, is_valid: boolean, is_exchanged?: boolean, is_printable: boolean, entries: number}} Ticket */
/** @typedef {{booking_id: string, booking_number: string, performance_id: string, places: Priced[], items: Item[], tax: Tax[], amount: number, used: number}} Traded */
/** @typedef {{id: string, performance_id: string, performanceLabel?: string, name: string, phone: string, email: ?string, expires_at: string, call_reason: ?string, places: Priced[], contact?: Contact, package_name?: string, linked?: {id: string, performance_id: string, places: Priced[]}[], link?: PaymentLink}} Reservation */
/** @typedef {{currency: string, gift_cards?: number} & Record<"number" | "float" | "moved" | "cash" | "card" | "invoice" | "rounding" | "cash_increment" | "drawer", number>} Sums */
/** @typedef {{suffix: string, currency: string, balance: number, visits: ?number}} CardBalance */
/** @typedef {{kind: string, ticket: ?number, name: string} & Record<"quantity" | "list_price" | "discount" | "net" | "tax", number>} Item */
/** @typedef {{rate_percent: ?string, net: number, tax: number}} Tax */
/** @typedef {{seats: string[], has_ended: boolean, invoice_due: number, refund_owed: number} & Record<"booking_id" | "number" | "label" | "state_text", string>} PurchaseItem */
/** @typedef {{isExchange?: boolean, refusal?: string, online_refund?: number, gift_cards?: number, refund_tender: ?string, ticket_prices: number[], items: Item[], tax: Tax[]} & Record<"amount" | "credit" | "cash" | "card" | "rounding", number>} Quote */
/** @typedef {{percent: number, rows?: string, section?: string}} Share */
/** @typedef {{share: Share, days_ahead?: number, back_minutes_before?: number}} StandingRule */
/** @typedef {{id: string, name: string, node: ?string, staff_url?: ?string, limit: ?number, rule: ?StandingRule}} Branch */

/**
 * A seat, or one place in an area, as pages choose it.
 * @typedef {object} Place
 * @property {string} id
 * @property {string} words
 * @property {string} category the price category's key
 * @property {string} pool `seats`, `areas` or an allotment's id: one sale takes from one pool
 */

export {};
