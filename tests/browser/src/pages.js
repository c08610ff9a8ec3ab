/**
 * Every kind of page, for audits and pictures: where it is, and who looks at it.
 *
 * A kind has a `name`, a `path(world)` which may prepare something, the role `as` whose session it needs (none: a guest),
 * `unlisted` if search engines are told to leave it alone, `status` if it is not 200, and `ready`, a selector to wait for.
 */

import { eventually } from "./browser.js";
import { api, putStandingOnSale, signedIn } from "./marquee.js";
import { openRenewals } from "./season.js";
import { addStills } from "./stills.js";

/** @typedef {{name: string, path: (world: World) => Promise<string> | string, as?: string, unlisted?: boolean, status?: number, ready?: string}} PageKind */

const EDITOR_READY = "[data-testid=editor][data-ready=true]";
const SEATS_READY = "[data-testid=seat-page][data-ready=true]";

/** @type {PageKind[]} */
export const CUSTOMER_PAGES = [
  { name: "home", path: () => "/" },
  { name: "sell", path: () => "/sell" },
  { name: "home-empty", path: () => "/?place=Nowhere" },
  { name: "search", path: () => "/search?q=jazz" },
  { name: "search-empty", path: () => "/search?q=zzzyzx" },
  { name: "event", path: ({ event }) => `/events/${event}` },
  { name: "storefront", path: (world) => world.storefront() },
  { name: "storefront-search", path: async (world) => `${await world.storefront()}/search?q=jazz` },
  { name: "storefront-timetable", path: async (world) => `${await world.storefront()}/timetable` },
  { name: "storefront-event", path: async (world) => `${await world.storefront()}/${world.event}` },
  { name: "film", path: async (world) => `/events/${await world.film()}`, as: "customer" },
  { name: "person", path: () => "/people/Buster%20Keaton" },
  { name: "following", path: async (world) => { await world.film(); return "/account/following"; }, as: "customer", unlisted: true },
  { name: "lists", path: async (world) => { await world.film(); return "/account/lists"; }, as: "customer", unlisted: true },
  { name: "card-shop", path: async (world) => `/venues/${await world.cardVenue()}/gift-cards` },
  { name: "package", path: async (world) => `/packages/${(await world.season()).series}` },
  { name: "package-choice", path: async (world) => `/packages/${(await world.season()).choice}` },
  { name: "package-seats", path: async (world) => `/packages/${(await world.season()).series}/seats`, unlisted: true, ready: SEATS_READY },
  { name: "renewal", path: async (world) => (await world.season()).link, unlisted: true },
  { name: "card-balance", path: ({ venue }) => `/venues/${venue}/balance`, unlisted: true },
  { name: "venue", path: ({ venue }) => `/venues/${venue}` },
  { name: "cinema", path: async (world) => `/venues/${await world.cinema()}` },
  { name: "performance", path: ({ performance }) => `/performances/${performance}`, unlisted: true, ready: SEATS_READY },
  { name: "standing", path: async (world) => `/performances/${await world.standing()}`, unlisted: true, ready: "#ticket-form[data-ready]" },
  { name: "sign-in", path: () => "/sign-in" },
  { name: "forgotten-password", path: () => "/forgotten-password" },
  { name: "personal-data", path: () => "/personal-data", unlisted: true },
  { name: "account-deleted", path: () => "/account-deleted?retained=contact,ticket_count", unlisted: true },
  { name: "sign-up", path: () => "/sign-up" },
  { name: "continue", path: async (world) => `/continue/${await world.sellerWithHost()}`, as: "customer", unlisted: true },
  { name: "left-seller", path: async (world) => `/continue/${await world.sellerWithHost()}?signed_out=true`, as: "customer", unlisted: true },
  { name: "help", path: () => "/help" },
  { name: "help-article", path: async (world) => { await world.booking(); return "/help/no-email"; }, as: "customer" },
  { name: "question", path: () => "/conversations/new", unlisted: true },
  { name: "conversations", path: async (world) => { await world.conversation(); return "/conversations"; }, as: "customer", unlisted: true },
  { name: "conversation", path: async (world) => `/conversations/${await world.conversation()}`, as: "customer", unlisted: true },
  { name: "support", path: async (world) => { await world.conversation(); return "/support"; }, as: "operator", unlisted: true },
  { name: "support-conversation", path: async (world) => `/support/${await world.conversation()}`, as: "operator", unlisted: true },
  { name: "demo", path: () => "/demo", unlisted: true },
  { name: "style-guide", path: () => "/styleguide", unlisted: true },
  { name: "not-found", path: () => "/no/such/page", status: 404 },
  { name: "checkout", path: (world) => world.checkout(), as: "customer", unlisted: true },
  { name: "booking", path: (world) => world.booking(), as: "customer", unlisted: true },
  { name: "exchange", path: async (world) => `${await world.booking()}/exchange`, as: "customer", unlisted: true },
  { name: "cancel", path: async (world) => `${await world.booking()}/cancel`, as: "customer", unlisted: true },
  { name: "cancel-review", path: async (world) => `${await world.booking()}/cancel?${await world.tickets()}&review=yes`, as: "customer", unlisted: true },
  { name: "booking-given", path: (world) => world.giving(), as: "customer", unlisted: true },
  { name: "ticket-offer", path: (world) => world.offer(), as: "customer", unlisted: true },
  { name: "ticket", path: (world) => world.given(), as: "customer", unlisted: true },
  { name: "ticket-over", path: () => "/tickets/tkt_01kc0000000000000000000001?key=spent", unlisted: true, status: 410 },
  { name: "basket", path: () => "/basket", unlisted: true },
  { name: "bookings", path: () => "/bookings", as: "customer", unlisted: true },
  { name: "account", path: () => "/account", as: "customer", unlisted: true },
  { name: "notifications", path: () => "/account/notifications", as: "customer", unlisted: true },
  { name: "preferences", path: () => "/account/preferences", as: "customer", unlisted: true },
  { name: "letters", path: (world) => world.letters(), unlisted: true },
  { name: "operator-setup", path: () => "/cluster/setup", as: "operator", unlisted: true },
  { name: "operator-setup-company", path: () => "/cluster/setup/company", as: "operator", unlisted: true },
  { name: "operator-setup-email", path: () => "/cluster/setup/email", as: "operator", unlisted: true },
  { name: "operator-setup-payments", path: () => "/cluster/setup/payments", as: "operator", unlisted: true },
  { name: "operator-setup-archive", path: () => "/cluster/setup/archive", as: "operator", unlisted: true },
  { name: "operator-setup-seller", path: () => "/cluster/setup/seller", as: "operator", unlisted: true },
  { name: "operator-site", path: () => "/operator/site", as: "operator", unlisted: true },
  { name: "operator-recovery-file", path: () => "/operator/recovery-file", as: "operator", unlisted: true },
  { name: "cluster", path: () => "/operator/cluster", as: "operator", unlisted: true },
];

/** The organizer's pages. @type {PageKind[]} */
export const ORGANIZER_PAGES = [
  { name: "organizer", path: () => "/organizer" },
  { name: "organizer-events", path: () => "/organizer/events" },
  { name: "organizer-search", path: () => "/organizer/search?q=the" },
  { name: "organizer-box-office", path: () => "/organizer/box-office" },
  { name: "organizer-calendar", path: ({ venue }) => `/organizer/calendar?venue=${venue}`, ready: "#planner-week[data-ready]" },
  { name: "organizer-programme", path: () => "/organizer/programme" },
  { name: "organizer-pictures", path: ({ event }) => `/organizer/events/${event}/pictures`, ready: ".album[data-ready]" },
  { name: "organizer-venues", path: () => "/organizer/venues" },
  { name: "organizer-venue-new", path: () => "/organizer/venues/new" },
  { name: "organizer-venue", path: ({ venue }) => `/organizer/venues/${venue}` },
  { name: "organizer-reports", path: ({ venue }) => `/organizer/venues/${venue}/reports` },
  { name: "organizer-distributor-report", path: ({ venue }) => `/organizer/venues/${venue}/reports/distributor?from=${new Date().toISOString().slice(0, 10)}` },
  { name: "organizer-accounting", path: () => "/organizer/accounting" },
  { name: "organizer-accounting-balances", path: () => "/organizer/accounting/balances" },
  { name: "organizer-ticket-revenue", path: () => "/organizer/accounting/ticket-revenue" },
  { name: "organizer-account-mapping", path: () => "/organizer/account-mapping" },
  { name: "organizer-daily-summary", path: () => "/organizer/accounting/summary" },
  { name: "organizer-statement-entries", path: () => "/organizer/accounting/statement-entries" },
  { name: "organizer-balances", path: ({ venue }) => `/organizer/venues/${venue}/balances` },
  { name: "organizer-hall", path: ({ hall }) => `/organizer/halls/${hall}`, ready: EDITOR_READY },
  { name: "organizer-event-new", path: () => "/organizer/events/new" },
  { name: "organizer-standing-event", path: () => "/organizer/events/new-standing" },
  { name: "organizer-event", path: ({ event }) => `/organizer/events/${event}` },
  { name: "organizer-event-edit", path: ({ event }) => `/organizer/events/${event}/edit` },
  { name: "organizer-series", path: ({ event }) => `/organizer/events/${event}/series` },
  { name: "organizer-performance-new", path: ({ event }) => `/organizer/events/${event}/performances/new` },
  { name: "organizer-live", path: ({ performance }) => `/organizer/performances/${performance}` },
  { name: "organizer-terms", path: ({ performance }) => `/organizer/performances/${performance}/edit` },
  { name: "organizer-rules", path: ({ performance }) => `/organizer/performances/${performance}/rules` },
  { name: "organizer-price-lists", path: () => "/organizer/price-lists" },
  { name: "organizer-price-list-new", path: () => "/organizer/price-lists/new" },
  { name: "organizer-terms-updates", path: () => "/organizer/price-lists/updates" },
  { name: "organizer-event-terms", path: ({ event }) => `/organizer/events/${event}/terms` },
  { name: "organizer-promo-codes", path: ({ event }) => `/organizer/events/${event}/promo-codes` },
  { name: "organizer-comps", path: ({ performance }) => `/organizer/performances/${performance}/comps` },
  { name: "organizer-guests", path: ({ performance }) => `/organizer/performances/${performance}/guests` },
  { name: "organizer-waitlist", path: ({ performance }) => `/organizer/performances/${performance}/waitlist` },
  { name: "organizer-documents", path: ({ venue }) => `/organizer/venues/${venue}/documents` },
  { name: "organizer-capacity", path: async (world) => `/organizer/performances/${await world.standing()}/capacity` },
  { name: "organizer-hall-capacity", path: async (world) => `/organizer/halls/${await world.standingHall()}/capacity` },
  { name: "organizer-kills", path: ({ performance }) => `/organizer/performances/${performance}/kills`, ready: "[data-testid=kills][data-ready=true]" },
  { name: "organizer-analytics", path: () => "/organizer/analytics" },
  { name: "organizer-event-analytics", path: ({ event }) => `/organizer/analytics?event=${event}` },
  { name: "organizer-orders", path: ({ performance }) => `/organizer/performances/${performance}/orders` },
  { name: "organizer-call-off", path: ({ performance }) => `/organizer/performances/${performance}/cancellation` },
  { name: "organizer-announcements", path: ({ performance }) => `/organizer/performances/${performance}/announcements` },
  { name: "organizer-reschedule", path: ({ performance }) => `/organizer/performances/${performance}/reschedule?review=yes&starts_at=2099-01-01T20:00` },
  { name: "organizer-order", path: async (world) => `/organizer/orders/${await world.order()}` },
  { name: "organizer-exchange", path: async (world) => `/organizer/orders/${await world.order()}/exchange` },
  { name: "organizer-refund", path: async (world) => `/organizer/orders/${await world.order()}/refund` },
  { name: "organizer-answers", path: async (world) => `/organizer/orders/${await world.order()}/answers` },
  { name: "organizer-attendees", path: async (world) => `/organizer/orders/${await world.order()}/attendees` },
  { name: "organizer-buyer", path: async (world) => `/organizer/orders/${await world.order()}/buyer` },
  { name: "organizer-seat-move", path: async (world) => `${(await world.season()).order}/seats` },
  { name: "organizer-seat-move-map", path: async (world) => `${(await world.season()).order}/seats?seat=0`, ready: SEATS_READY },
  { name: "organizer-transfer", path: async (world) => `/organizer/orders/${await world.order()}/transfer` },
  { name: "organizer-customer", path: async (world) => `/organizer/orders/${await world.order()}/customer` },
  ...["email", "merge", "move", "erasure"].map((name) => ({
    name: `organizer-customer-${name}`, path: async (world) => `/organizer/customers/${await world.order()}/${name}`,
  })),
  { name: "organizer-settlement", path: async (world) => `/organizer/orders/${await world.unpaidOrder()}/settlement?paid=invoice` },
  { name: "organizer-all-orders", path: () => "/organizer/orders" },
  { name: "organizer-event-orders", path: ({ event }) => `/organizer/events/${event}/orders` },
  { name: "organizer-messages", path: ({ event }) => `/organizer/events/${event}/messages` },
  { name: "organizer-bulk-edit", path: ({ event }) => `/organizer/events/${event}/bulk-edit?upcoming=yes` },
  { name: "organizer-waiting-room", path: ({ performance }) => `/organizer/performances/${performance}/waiting-room` },
  { name: "organizer-hall-new", path: ({ venue }) => `/organizer/venues/${venue}/halls/new`, ready: EDITOR_READY },
  { name: "organizer-office", path: ({ venue }) => `/organizer/venues/${venue}/office`, ready: "#performance-details .door-rules" },
  { name: "organizer-venue-pictures", path: ({ venue }) => `/organizer/venues/${venue}/pictures`, ready: ".album[data-ready]" },
  { name: "organizer-venue-terms", path: ({ venue }) => `/organizer/venues/${venue}/terms` },
  { name: "organizer-card-products", path: async (world) => `/organizer/venues/${await world.cardVenue()}/card-products` },
  { name: "organizer-card-product", path: ({ venue }) => `/organizer/venues/${venue}/card-products?product=new` },
  { name: "organizer-gift-cards", path: () => "/organizer/gift-cards" },
  { name: "organizer-gift-card", path: async (world) => `/organizer/gift-cards/${await world.issuedCard(world.venue)}` },
  { name: "organizer-gift-card-new", path: ({ venue }) => `/organizer/venues/${venue}/gift-cards/new` },
  { name: "organizer-gift-card-write-off", path: ({ venue }) => `/organizer/venues/${venue}/gift-cards/write-off` },
  { name: "organizer-gift-card-import", path: ({ venue }) => `/organizer/venues/${venue}/gift-cards/import` },
  { name: "organizer-packages", path: () => "/organizer/packages" },
  { name: "organizer-package-new", path: () => "/organizer/packages/new" },
  { name: "organizer-package", path: async (world) => `/organizer/packages/${(await world.season()).series}` },
  { name: "organizer-renewals", path: async (world) => `/organizer/packages/${(await world.season()).series}/renewals` },
  { name: "organizer-subscriber", path: async (world) => (await world.season()).subscriber },
  { name: "organizer-subscriber-import", path: async (world) => `/organizer/packages/${(await world.season()).series}/renewals/import` },
  { name: "organizer-default-terms", path: () => "/organizer/terms" },
  { name: "organizer-price-list", path: async (world) => `/organizer/price-lists/${await world.priceList()}` },
  { name: "organizer-price-list-deletion", path: async (world) => `/organizer/price-lists/${await world.priceList()}/deletion` },
  { name: "till", path: () => "/till", ready: "main a[href*=office] >> nth=0" },
  { name: "door", path: () => "/door", ready: "main button >> visible=true >> nth=0" },
  { name: "organizer-help-page", path: () => "/organizer/help/box-office" },
  { name: "organizer-webhook", path: async (world) => `/organizer/webhooks/${await world.webhook()}` },
  ...["api-keys", "audit", "customers", "drafts", "help", "host-name", "import", "invoicing", "logo", "order-imports", "payouts", "settings", "setup", "storefront", "team", "webhooks"].map((name) => ({
    name: `organizer-${name}`, path: () => `/organizer/${name}`,
  })),
].map((kind) => ({ ...kind, as: "organizer", unlisted: true }));

/** The remaining pages of operators and support agents. @type {PageKind[]} */
const PLATFORM_PAGES = [
  { name: "operator", path: () => "/operator" },
  ...["audit", "organizations", "seller-balances"].map((name) => ({ name: `operator-${name}`, path: () => `/operator/${name}` })),
  { name: "operator-seller-payments", path: async (world) => `/operator/seller-payments?organization=${await world.organizationId()}` },
  { name: "support-accounts", path: () => "/support/accounts?email=demo@marquee.example" },
  { name: "support-order", path: async (world) => `/support/orders/${await world.order()}` },
  ...["answers", "attendees", "buyer", "transfer", "exchange", "refund"].map((name) => ({
    name: `support-${name}`, path: async (world) => `/support/orders/${await world.order()}/${name}`,
  })),
  { name: "support-settlement", path: async (world) => `/support/orders/${await world.unpaidOrder()}/settlement?paid=invoice` },
].map((kind) => ({ ...kind, as: "operator", unlisted: true }));

/** All kinds, those of one role together. */
export const PAGES = [...CUSTOMER_PAGES, ...ORGANIZER_PAGES, ...PLATFORM_PAGES].sort((one, other) => (one.as ?? "").localeCompare(other.as ?? ""));

/**
 * What the pages show: things of the demo's catalog, and a booking of the demo's customer.
 * @typedef {Awaited<ReturnType<typeof furnish>>} World
 */
export async function furnish(node) {
  const guest = api(node.url);
  const customer = await signedIn(node, "customer");
  const picturesque = await mostPicturesque(guest);
  await addStills(node, picturesque.event);
  const performance = await guest("GET", `/v1/performances/${picturesque.performance}`);
  const best = { best_available: { quantity: 2 } };
  let standing, season, booked, hold, giving, offer, given, conversation, letters, unpaid, webhook;
  /** A ticket that a guest bought and offers; gives it with the offer's token. */
  const offered = async () => {
    const order = await book(guest, picturesque.performance, { best_available: { quantity: 1 } }, { email: "ada@example.org", name: "Ada" });
    return pass(guest, order.tickets[0].id, "Dana", { "x-order-token": order.token });
  };
  const order = async () => {
    booked ??= await book(customer, picturesque.performance, best);
    return booked;
  };
  return {
    ...picturesque,
    venue: performance.venue.id,
    hall: performance.hall.id,
    /** A film with many showtimes, which the customer follows and has on a shared watchlist. */
    async film() {
      const { id } = (await guest("GET", "/v1/events?q=orbit")).items[0];
      for (const path of [`follows/event/${id}`, `lists/watchlist/events/${id}`, "lists/watchlist/link"]) await customer("PUT", `/v1/accounts/me/${path}`);
      return id;
    },
    /** The path of the storefront that sells `event`. */
    async storefront() {
      const page = await (await fetch(`${node.url}/events/${picturesque.event}`)).text();
      return page.match(/rel="canonical" href="[^"]*?(\/s\/[^/]+)/)[1];
    },
    /** A venue whose timetable has day tabs. */
    async cinema() {
      const film = (await guest("GET", "/v1/events?q=orbit")).items[0];
      return (await guest("GET", `/v1/performances/${film.next_performance.id}`)).venue.id;
    },
    /** The venue that sells a gift card and a pass. */
    async cardVenue() {
      const organizer = await signedIn(node, "organizer");
      return (await organizer("GET", "/v1/venues?limit=200")).items.find(({ name }) => name === "Grand Lake Theatre").id;
    },
    season: () => (season ??= openRenewals(node)),
    /** A performance without seats. */
    async standing() {
      standing ??= await putStandingOnSale(await signedIn(node, "organizer"), performance.venue.id);
      return standing;
    },
    async standingHall() {
      return (await guest("GET", `/v1/performances/${await this.standing()}`)).hall.id;
    },
    /** Seats kept for the customer: a hold is short, so another one is made in time. */
    async checkout() {
      if (!hold || Date.parse(hold.expires_at) - Date.now() < 2 * 60_000) {
        // Until it expires, the previous hold counts toward the customer's ticket limit.
        try {
          if (hold) await customer("DELETE", `/v1/holds/${hold.id}`);
        } catch (error) {
          if (Date.parse(hold.expires_at) > Date.now()) throw error;
        }
        hold = await customer("POST", `/v1/performances/${picturesque.performance}/holds`, best);
      }
      return `/checkout/${hold.id}`;
    },
    async booking() {
      return `/bookings/${(await order()).id}`;
    },
    /** A booking with a ticket on offer and one that was given away. */
    async giving() {
      giving ??= (async () => {
        const order = await book(customer, picturesque.performance, { best_available: { quantity: 3 } });
        await pass(customer, order.tickets[1].id, "Grace");
        const { id, offer: { token } } = await pass(customer, order.tickets[2].id, "Gus");
        await guest("POST", `/v1/tickets/${id}/acceptance`, { token, email: "gus@example.org", name: "Gus" });
        return `/bookings/${order.id}`;
      })();
      return giving;
    },
    /** The link of a ticket on offer. */
    async offer() {
      offer ??= offered();
      return (await offer).offer.link;
    },
    /** A ticket that the customer was given. */
    async given() {
      given ??= (async () => {
        const { id, offer: { token } } = await offered();
        await customer("POST", `/v1/tickets/${id}/acceptance`, { token });
        return `/tickets/${id}`;
      })();
      return given;
    },
    /** Where the link of a letter leads that can be refused. */
    async letters() {
      letters ??= (async () => {
        await order();
        const organizer = await signedIn(node, "organizer");
        await organizer("POST", `/v1/performances/${picturesque.performance}/announcements`, { text: "Doors open at 18:30." });
        return new URL((await letterTo(node, node.login("customer").email, "unsubscribe")).unsubscribe).pathname;
      })();
      return letters;
    },
    async order() {
      return (await order()).id;
    },
    /** A counter sale on invoice. */
    async unpaidOrder() {
      if (!unpaid) {
        const organizer = await signedIn(node, "organizer");
        const [till] = (await organizer("GET", `/v1/offices/${performance.venue.id}`)).tills;
        await organizer("POST", `/v1/tills/${till.id}/opening`, { currency: performance.currency, float: 0 });
        const sale = { performance_id: picturesque.performance, selection: best, name: "Hill School" };
        unpaid = await organizer("POST", `/v1/tills/${till.id}/trades`, { sale, tender: "invoice", note: "Class trip" });
      }
      return unpaid.booking.id;
    },
    async organizationId() {
      const organizer = await signedIn(node, "organizer");
      return (await organizer("GET", "/v1/organizations")).items[0].id;
    },
    /** An organization with a verified host name. The name resolves nowhere, so no link uses it. */
    async sellerWithHost() {
      const organizer = await signedIn(node, "organizer");
      const [{ id }] = (await organizer("GET", "/v1/organizations")).items;
      const { records } = await organizer("PUT", `/v1/organizations/${id}/host-name`, { name: "tickets.seller.test" });
      node.txtRecords.add(records[0].value);
      await organizer("POST", `/v1/organizations/${id}/host-name/verification`);
      return id;
    },
    /** @param {string} venueId */
    async issuedCard(venueId) {
      const organizer = await signedIn(node, "organizer");
      return (await organizer("POST", "/v1/gift-cards", { venue_id: venueId, currency: "USD", amount: 2500, reason: "Raffle" })).id;
    },
    async priceList() {
      const organizer = await signedIn(node, "organizer");
      return (await organizer("GET", "/v1/price-lists")).items[0].id;
    },
    async webhook() {
      const organizer = await signedIn(node, "organizer");
      webhook ??= await organizer("POST", "/v1/webhook-endpoints", { url: `${node.url}/hook`, kinds: ["booking.cancelled"] });
      return webhook.id;
    },
    /** A conversation of the customer with support, answered and asked on. */
    async conversation() {
      conversation ??= (async () => {
        const { id } = await customer("POST", "/v1/support", {
          subject: "Two seats, but not side by side", order_id: (await order()).id,
          message: "Hello,\n\nmy friend and I would like to sit together. Is there anything you can do?\n\nThank you!",
        });
        const helper = await signedIn(node, "operator");
        const say = (who, message, note = false) => who("POST", `/v1/support/${id}/messages`, { message, note });
        await say(helper, "Row F has two seats left. Calls the hall before changing them.", true);
        await say(helper, "There are two seats side by side in row F. Shall we change yours?");
        await say(customer, "Yes, please!");
        return id;
      })();
      return conversation;
    },
    async tickets() {
      return (await order()).tickets.map((ticket) => `ticket=${ticket.id}`).join("&");
    },
  };
}

/** The latest letter to somebody that has something under a name, as soon as it was sent. */
export async function letterTo(node, address, name) {
  return eventually(`an e-mail to ${address} with ${name}`, async () => {
    const messages = await (await fetch(`${node.mail}/messages`)).json();
    return messages.find((message) => message.to.includes(address) && message[name]);
  });
}

/** Offers a ticket to somebody; gives the ticket after it. */
function pass(call, ticket, name, headers = {}) {
  return call("POST", `/v1/tickets/${ticket}/transfer`, { email: `${name.toLowerCase()}@example.org`, name }, headers);
}

/** Books seats; a guest says who they are. */
export async function book(customer, performance, choice, person = {}) {
  const hold = await customer("POST", `/v1/performances/${performance}/holds`, choice);
  const order = { hold_id: hold.id, hold_token: hold.token, payment: { method: "card_ok" }, ...person };
  const placed = await customer("POST", "/v1/bookings", order);
  const mine = placed.token ? { "x-order-token": placed.token } : {};
  return eventually(`${placed.id} to be booked`, async () => {
    const booking = await customer("GET", `/v1/bookings/${placed.id}`, undefined, mine);
    return booking.status === "booked" && { ...booking, token: placed.token };
  });
}

/** So long before a performance of the demo's catalog its tickets can be cancelled. */
const CANCELLABLE_MS = 8 * 86_400_000;

/** A performance with a few hundred to a few thousand seats and several prices, some while ahead. */
export async function mostPicturesque(call) {
  const { items } = await call("GET", "/v1/events?limit=100");
  const offers = items.filter((event) => event.next_performance);
  let best;
  for (const event of offers) {
    const performance = await call("GET", `/v1/performances/${event.next_performance.id}`);
    const { capacity } = performance.availability;
    const score = performance.price_categories.length * 10 - Math.abs(Math.log10(capacity / 1_500)) * 8;
    const isAhead = Date.parse(performance.starts_at) > Date.now() + CANCELLABLE_MS;
    if (isAhead && capacity > 300 && capacity < 5_000 && (!best || score > best.score)) {
      best = { score, performance: performance.id ?? event.next_performance.id, event: event.id };
    }
  }
  if (!best) throw new Error("the demo catalog has no hall that makes a picture");
  return { performance: best.performance, event: best.event };
}

/** Signs a page's browser in by the form. */
export async function signInAs(page, node, role) {
  const { email, password } = node.login(role);
  await page.goto(`${node.url}/sign-in`);
  await page.getByTestId("sign-in").locator("[name=email]").fill(email);
  await page.getByTestId("sign-in").locator("[name=password]").fill(password);
  await Promise.all([page.waitForURL((url) => url.pathname !== "/sign-in"), page.getByTestId("sign-in").locator("button").click()]);
}
