/** The pages that the README and the guides show. No scene depends on another. */

import { openSeats } from "./browser.js";
import { putOnSale, signedIn } from "./marquee.js";
import { book, mostPicturesque } from "./pages.js";
import { openRenewals } from "./season.js";
import { sellSome } from "./staging.js";

/** @import { Page } from "playwright-core" */
/** @typedef {Awaited<ReturnType<typeof prepareDemo>>} Demo */
/**
 * @typedef {object} Scene
 * @property {string} name the image's file name, without its extension
 * @property {string} [as] the demo account that signs in first
 * @property {boolean} [cluster] runs on three nodes, and gets no `Demo`
 * @property {{width: number, height: number}} [viewport]
 * @property {(page: Page, demo: Demo) => Promise<unknown>} open
 * @property {(string | RegExp)[]} shows texts and buttons that the manual describes, which must be visible
 * @property {string[]} [crop] selectors of the elements to include; the default is the viewport
 */

const CLERK = { name: "Counter", duty: "clerk", password: "interval bell at nine" };

/** @type {(offset: number) => string} The date that many days from now. */
const day = (offset) => new Date(Date.now() + offset * 86_400_000).toISOString().slice(0, 10);
/** @type {(page: Page, name: string) => Promise<void>} */
const press = (page, name) => page.getByRole("button", { name, exact: true }).click();

/**
 * Adds a brand color and a partly sold play to the demo.
 * @param {Awaited<ReturnType<typeof import("./marquee.js").startMarquee>>} node
 */
export async function prepareDemo(node) {
  const organizer = await signedIn(node, "organizer");
  const [organization] = (await organizer("GET", "/v1/organizations")).items;
  await organizer("PATCH", `/v1/organizations/${organization.id}`, { color: "#3b3a8f" });
  const { items: venues } = await organizer("GET", "/v1/venues?limit=200");
  const [cinema, venueWithHistory] = ["Grand Lake Theatre", "Lantern Row Playhouse"].map((name) => venues.find((venue) => venue.name === name).id);
  const largeShow = await organizer("GET", `/v1/performances/${(await mostPicturesque(organizer)).performance}`);

  const { venue, hall, event } = await putOnSale(organizer);
  const { id: performance } = await organizer("POST", "/v1/performances", {
    event_id: event, hall_id: hall, starts_at: `${day(2)}T19:30`, currency: "USD",
    prices: [{ category: "front", amount: 6200 }, { category: "rear", amount: 3800 }],
  });
  const booking = await book(await signedIn(node, "customer"), performance, { best_available: { quantity: 2 } });
  await sellSome(node.url, performance);
  const office = await organizer("GET", `/v1/offices/${venue}`);
  let renewals;
  const season = () => (renewals ??= openRenewals(node));
  return { node, organizer, cinema, venueWithHistory, largeShow, event, performance, booking, office, season };
}

/** @type {Scene[]} */
export const SCENES = [
  {
    name: "storefront", as: "organizer", viewport: { width: 1200, height: 984 },
    async open(page, { organizer, largeShow }) {
      await organizer("PUT", `/v1/events/${largeShow.event.id}/promotion`);
      await page.goto("/organizer/storefront");
      const url = await page.getByTestId("storefront-url").getAttribute("href");
      await page.context().clearCookies();
      await page.goto(url);
    },
    shows: ["Lantern Row Productions", "Timetable", "Get tickets"],
  },
  {
    name: "hall-editor", as: "organizer", viewport: { width: 1366, height: 800 },
    async open(page, { largeShow }) {
      await page.goto(`/organizer/halls/${largeShow.hall.id}`);
      await page.locator("[data-testid=editor][data-ready=true]").hover();
      await page.getByTestId("problem-count").waitFor();
    },
    shows: ["Block of rows", "Quick add", "Price categories", "Paint", "Save", "Import from pretix"],
  },
  {
    name: "series", as: "organizer",
    async open(page, { event }) {
      await page.goto(`/organizer/events/${event}/series`);
      await page.getByLabel("First day").fill(day(30));
      await page.getByLabel("Last day").fill(day(43));
      await page.getByLabel("Times 1", { exact: true }).fill("19:30");
      for (const name of ["Thu", "Fri", "Sat"]) await page.getByRole("checkbox", { name }).check();
      await press(page, "Preview dates");
      await page.getByTestId("series-create").waitFor();
      await page.locator("#preview details").evaluateAll((months) => months.forEach((month) => month.setAttribute("open", "")));
    },
    shows: ["6 performances will be created", "Create all", "Ticket types"],
    crop: ["main h1", "#preview"],
  },
  {
    name: "seat-map", viewport: { width: 1366, height: 1000 },
    async open(page, { node, largeShow }) {
      await sellSome(node.url, largeShow.id);
      await openSeats(page, largeShow.id);
      await page.getByTestId("best-available").getByLabel("Tickets").fill("2");
      await press(page, "Find the best seats");
      await page.getByTestId("proposal").waitFor();
      await page.getByTestId("basket-total").getByText(/\d/).waitFor();
    },
    shows: ["Lantern Row Productions"],
  },
  {
    name: "price-lists", as: "organizer",
    open: (page) => page.goto("/organizer/price-lists"),
    shows: ["New price list", "Matinee", "Evening"],
    crop: ["[data-testid=price-lists]"],
  },
  {
    name: "planner", as: "organizer", viewport: { width: 1366, height: 1000 },
    async open(page, { cinema }) {
      await page.goto(`/organizer/calendar?venue=${cinema}&from=${day(2)}`);
      await page.locator("#planner-week[data-ready]").waitFor();
    },
    shows: ["Week starts on", "Turnaround (min)", "Add performances", /^Tiny Dragons/],
  },
  {
    name: "planner-drafts", as: "organizer", viewport: { width: 1366, height: 1000 },
    async open(page, { cinema }) {
      await page.goto(`/organizer/calendar?venue=${cinema}&from=${day(2)}`);
      await page.getByTestId("planner-copy-open").click();
      await page.getByLabel("Copy from").selectOption("week");
      await page.getByLabel("Copy to").fill(day(37));
      await press(page, "Copy as drafts");
      await page.locator("#planner-week[data-ready]").getByTestId("unpublished").waitFor();
    },
    shows: ["Publish this week", "Copy to next week", /^Tiny Dragons/],
    crop: ["#planner-week > div", ".planner-day"],
  },
  {
    name: "till",
    async open(page, { organizer, office }) {
      await organizer("POST", `/v1/offices/${office.id}/members`, CLERK);
      await page.goto(`/till?office=${office.id}`);
      await page.getByLabel("Name").fill(CLERK.name);
      await page.getByLabel("Password").fill(CLERK.password);
      await press(page, "Sign in");
      await page.getByRole("button", { name: "Till 1" }).click();
      await page.getByLabel("Float").fill("100");
      await press(page, "Open the till");
      await page.locator("[data-testid=live][data-state=live]").waitFor();
      await page.getByTestId("free").getByText(/[1-9]/).first().waitFor();
      await press(page, "2");
    },
    shows: ["Best seats", "$124.00", "Cash", "Card", "Find booking", "Menu"],
  },
  {
    name: "refund", as: "organizer",
    async open(page, { booking }) {
      await page.goto(`/organizer/orders/${booking.id}/refund`);
      await page.getByRole("radio", { name: /^Selected tickets/ }).check();
      await page.locator("[name=ticket]").first().uncheck();
      await page.getByLabel("Reason").fill("One guest cannot attend");
    },
    shows: ["This date", "Custom amount", "Review refund"],
    crop: ["[data-testid=refund-form]"],
  },
  {
    name: "season-ticket", viewport: { width: 1200, height: 1100 },
    open: async (page, { season }) => page.goto(`/packages/${(await season()).series}`),
    shows: ["Masterworks Series", "Choose seats", /^Save up to/],
    crop: ["[data-testid=package]"],
  },
  {
    name: "renewals", as: "organizer",
    open: async (page, { season }) => page.goto(`/organizer/packages/${(await season()).series}/renewals`),
    shows: ["Send invitations", "Import subscribers", "Seat conflicts", "Release all unrenewed seats now"],
    crop: ["[data-testid=renewals]"],
  },
  {
    name: "card-shop", as: "customer",
    async open(page, { cinema }) {
      await page.goto(`/venues/${cinema}/gift-cards`);
      await page.getByLabel("Message").first().fill("Happy birthday, Tom! The popcorn is on me.");
    },
    shows: ["Gift cards and passes", "Ten-visit pass"],
    crop: ["main h1", "[data-testid=card-offer]"],
  },
  {
    name: "pass-form", as: "organizer",
    async open(page, { cinema }) {
      await page.goto(`/organizer/venues/${cinema}/card-products`);
      await page.getByRole("link", { name: "Ten-visit pass" }).click();
    },
    shows: ["Number of visits", "Price per visit", "Most tickets per performance", /^Covers tickets up to/, /^Days until expiry/, "On sale"],
    crop: ["[data-testid=card-product-form]"],
  },
  {
    name: "door", viewport: { width: 340, height: 560 },
    async open(page, { organizer, office, booking }) {
      // A note keeps the green result on the screen.
      await organizer("PUT", `/v1/bookings/${booking.id}/note`, { note: "Comes with a guide dog" });
      const scanner = await organizer("POST", `/v1/offices/${office.id}/members`, { name: "Foyer", duty: "scanner" });
      await page.goto(`/door#${scanner.setup.code}`);
      const online = page.locator("[data-testid=line][data-state=online]");
      await online.waitFor();
      await press(page, "Settings");
      await page.getByRole("checkbox", { name: "The Understudy" }).first().check();
      await press(page, "Done");
      await page.getByText("No performance today.").waitFor({ state: "hidden" });
      await online.waitFor();
      await page.evaluate((code) => {
        const clipboardData = new DataTransfer();
        clipboardData.setData("text", code);
        document.dispatchEvent(new ClipboardEvent("paste", { clipboardData }));
      }, booking.tickets[0].code);
    },
    shows: ["Welcome", "Check in all", "Dana Demo", "Comes with a guide dog"],
  },
  {
    name: "cancellation", as: "organizer",
    async open(page, { performance }) {
      await page.goto(`/organizer/performances/${performance}/cancellation`);
      await page.getByLabel("Reason").fill("Illness in the cast");
    },
    shows: ["Affected orders", "To be refunded"],
    crop: ["main h1", "[data-testid=calling-off-form]"],
  },
  {
    name: "till-closings", as: "organizer",
    open: (page, { venueWithHistory }) => page.goto(`/organizer/venues/${venueWithHistory}/reports?from=${day(-8)}&to=${day(-2)}`),
    shows: ["Till closings", "Expected cash", "Counted", "Difference"],
    crop: ["[data-testid=report-closings]"],
  },
  {
    name: "accounting", as: "organizer",
    open: (page, { venueWithHistory }) => page.goto(`/organizer/accounting?venue_id=${venueWithHistory}&from=${day(-29)}&to=${day(0)}`),
    shows: ["Revenue", "Payments", "Online payment", "Compare with the payment gateway", "Journal (CSV)", "Closed periods"],
    crop: ["main h1", "[data-testid=report-sales]"],
  },
  {
    name: "import-preview", as: "organizer",
    async open(page, { organizer, performance }) {
      const { seats } = await organizer("GET", `/v1/performances/${performance}/seats`);
      const sold = [...seats.filter(({ status }) => status === "free").slice(0, 48), seats.find(({ status }) => status === "booked")];
      const rows = sold.map(({ section, row, number }, nth) => [4700 + nth, section, row, number, 62, nth < 2 ? "refunded" : "paid", 880_000 + nth]);
      const buffer = Buffer.from(["Order,Section,Row,Seat,Price,Status,Barcode", ...rows].join("\n"));
      await page.goto("/organizer/order-imports");
      await page.locator("#import-file").setInputFiles({ name: "tickets.csv", mimeType: "text/csv", buffer });
      await page.locator("#import-performance").selectOption(performance);
      await press(page, "Preview changes");
    },
    shows: ["Columns of the file", "Tickets to import: 46", "Paid elsewhere: $2,852.00", /already sold/],
    crop: ["#import-result"],
  },
  {
    name: "cluster", as: "operator", cluster: true, viewport: { width: 1366, height: 768 },
    async open(page) {
      await page.goto("/operator/cluster");
      await page.locator("[data-testid=cluster-health][data-healthy=true]").waitFor();
    },
    shows: ["us-east", "eu-west", "ap-south"],
    crop: [".cluster-head", ".topology"],
  },
];
