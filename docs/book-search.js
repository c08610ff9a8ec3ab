/**
 * Ranks the results of the book's search.
 *
 * mdBook's own ranking favors any short section whose heading has one word of the query, so it answers whole questions
 * badly, and it has no synonyms. This script replaces only that ranking, with BM25 over the sections in mdBook's index.
 */

/** @typedef {{ id: string, title: string, body: string, breadcrumbs: string }} Section */
/** @typedef {Map<string, number>} Weights The weight of each term. */

/** Spellings that count as the same word, in the manual and in a query. @type {[RegExp, string][]} */
const SPELLINGS = [
  [/\be-?mail/g, "email"],
  [/\bwait(?:ing)?[ -]?list/g, "waitlist"],
  [/\b(?:log|sign)(?:s|ged|ging|ed|ing)?[ -]?in\b/g, "signin"],
  [/\bsign(?:s|ed|ing)?[ -]?up/g, "signup"],
  [/\bcheck(?:s|ed|ing)?[ -]?in\b/g, "checkin"],
  [/\bback(?:s|ed|ing)? up\b/g, "backup"],
  [/\broll(?:s|ed|ing)? back\b/g, "rollback"],
  [/\bwi-fi\b/g, "wifi"],
  [/\b3-d\b/g, "3d"],
  [/\blet'?s encrypt/g, "letsencrypt"],
  [/\bwill[ -]call/g, "willcall"],
  [/\b(pre|re)-(?=\w)/g, "$1"],
  [/(?<=\w{3})is(?=(?:e|ed|es|er|ers|ing|ation|ations)\b)/g, "iz"],
  [/\bcolour/g, "color"],
  [/\bprogramme/g, "program"],
  [/\btheatre/g, "theater"],
  [/\bcatalogue/g, "catalog"],
  [/\btelephone/g, "phone"],
  [/\bsold\b/g, "sell"],
  [/\bbought\b/g, "buy"],
  [/\bpaid\b/g, "pay"],
  [/\bsent\b/g, "send"],
  [/\blost\b/g, "lose"],
  [/\b\w+n['’]t\b/g, "not"],
  [/['’]\w{1,2}\b/g, ""],
];

/** The manual's term, and other words that readers use for it. An entry has one or two words. */
const SYNONYMS = {
  // Selling
  accounting: "bookkeeping, accountant, bookkeeper",
  "add-on": "extra, merch, upsell, drink, food",
  admission: "entry, entrance, enter",
  announcement: "broadcast, notify, inform, mass e-mail",
  attendee: "named tickets, personalized, participant",
  "audit log": "activity log, audit trail",
  "bank transfer": "wire, sepa, ach, prepayment",
  barcode: "qr",
  basket: "cart",
  block: "ban, house seats",
  brand: "theme, design, style, customize, white label",
  buyer: "customer, patron, purchaser, people",
  campaign: "ad, advertising, referral, affiliate",
  "card terminal": "card reader, card machine, sumup, zettle",
  clerk: "cashier, volunteer",
  complimentary: "comp, giveaway",
  concession: "kid, child, pensioner",
  dispute: "chargeback",
  donation: "tip, fundraising, charity",
  draft: "hide, unpublished, private, unlisted",
  duplicate: "copy, clone",
  exchange: "swap, rebook",
  fee: "commission, surcharge, service charge",
  festival: "festival pass, weekend ticket, multi-day",
  gdpr: "dsar, dsgvo, ccpa, subject access",
  "gift card": "voucher, gift certificate",
  "guest list": "guestlist, door list, vip list, plus one",
  hall: "auditorium, room",
  image: "picture, photo, poster, banner",
  language: "translate, translation, localization",
  member: "colleague, employee, coworker, user, staff",
  museum: "gallery, zoo, attraction",
  newsletter: "mailchimp, crm",
  order: "booking",
  pass: "punch card, membership",
  payout: "get paid, earnings",
  performance: "show, showtime, screening, concert, gig",
  presale: "early access, priority booking",
  price: "cost",
  "promo code": "coupon, discount code, voucher, access code",
  question: "custom field, survey, questionnaire",
  refund: "money back, reimburse",
  repeat: "recurring, series",
  reseller: "agency, agent, partner, outlet",
  reschedule: "postpone, start time",
  "sales report": "statistics, stats, analytics, best selling, turnover, income",
  scan: "checkin, validate",
  "season ticket": "subscription, bundle",
  "seat map": "seating chart, seating plan, floor plan, layout",
  seller: "organizer, promoter",
  signup: "register, registration, onboarding",
  standing: "general admission, unreserved, unassigned",
  storefront: "shop, store, webshop",
  tax: "vat, gst",
  "ticket holder": "attendee, audience",
  till: "pos, cash register, counter",
  "timed entry": "timeslot, time slot, timed admission, timed ticket",
  "two-factor": "2fa, mfa, otp",
  unsubscribe: "opt out",
  "waiting room": "queue, lottery",
  wheelchair: "disabled, disability, ada",
  widget: "embed, wordpress, squarespace, wix",
  withheld: "withhold, hold back, set aside",
  // Operating
  alert: "alarm, pager, pagerduty",
  arm64: "arm, aarch64, raspberry",
  availability: "ha, sla, redundancy",
  "card data": "pci",
  cdn: "cloudflare, cloudfront, fastly",
  certificate: "ssl, tls, cert",
  clock: "ntp, drift, skew",
  configuration: "config",
  corruption: "corrupt, damaged",
  debian: "ubuntu, apt",
  docker: "container, podman",
  gateway: "payment provider, payment processor, psp, adyen, mollie, square",
  "health check": "liveness, readiness, probe",
  "host name": "hostname, domain, subdomain",
  kubernetes: "k8s, helm",
  memory: "ram, oom",
  metrics: "prometheus, datadog",
  node: "server, machine, instance, vm",
  offline: "internet, wifi, disconnected",
  "on-sale": "launch, rush",
  operator: "admin, administrator, platform",
  overload: "slow, spike, traffic, cpu",
  proxy: "caddy, traefik, haproxy, apache",
  "rate limit": "throttle, bot, scalper, ddos",
  restart: "reboot",
  s3: "minio, backblaze, object storage",
  scaling: "autoscaling",
  sms: "text message, twilio",
  smtp: "mail server, sendgrid, mailgun, postmark, ses",
  stolen: "theft, compromised, hacked, breach",
  upgrade: "update, new version",
  // Both
  add: "create",
  change: "edit, modify, increase, raise",
  delete: "remove, erase",
  email: "mail",
  export: "download",
  fail: "broken, crash, dead, down, died",
  find: "search",
  import: "migrate, upload",
  limit: "maximum, max, cap, restrict",
  remove: "delete, decommission",
  spreadsheet: "excel, csv",
  wrong: "mistake, mistyped, typo, incorrect, accidentally",
};

/** Words of a question that say nothing about its topic, beyond elasticlunr's stop words. */
const FILLERS = new Set(
  `anyone being everybody everyone happen happens here many marquee much need please possible someone something
  up use want way work`.split(/\s+/),
);

/** Pages that mention most topics in passing rank below the pages that explain them. @type {[RegExp, number][]} */
const PAGE_WEIGHTS = [
  [/^Internals/, 0.7],
  [/^API clients|^Glossary|Command reference|Configuration reference/, 0.8],
];

/** These weights are relative to one occurrence of the query's own word in a section's text. */
const HEADING_WEIGHT = 3;
const PAGE_TITLE_WEIGHT = 2;
const SYNONYM_WEIGHT = 0.9;
const PAIR_WEIGHT = 0.3;
/** The share of a whole page's score that each of its sections gets. */
const PAGE_SHARE = 0.7;
/** Each further section of a page loses this factor again, so that the first results offer several pages. */
const REPEAT_FACTOR = 0.6;
/** The parameters k1 and b of BM25. */
const SATURATION = 2;
const LENGTH_NORMALIZATION = 0.7;

/** The library that mdBook loads. @type {any} */
const library = Reflect.get(globalThis, "elasticlunr");

/** @type {Map<string, string>} */
const stemCache = new Map();

/** @param {string} word */
function stem(word) {
  const result = stemCache.get(word) ?? library.stemmer(word);
  stemCache.set(word, result);
  return result;
}

/** The stems of the words that can name a topic. @param {string} text */
function stems(text) {
  let plain = text.toLowerCase();
  for (const [pattern, replacement] of SPELLINGS) plain = plain.replace(pattern, replacement);
  const words = plain.match(/[\p{L}\p{N}]+/gu) ?? [];
  return words.filter((word) => library.stopWordFilter(word) && !FILLERS.has(word)).map(stem);
}

/** A text's stems, its pairs of adjacent stems, and its whole names such as `hold-expired`. @param {string} text */
function terms(text) {
  const words = stems(text);
  const pairs = words.slice(1).map((word, index) => `${words[index]} ${word}`);
  const names = text.toLowerCase().match(/\b\w{2,}(?:[-.]\w+)+/g) ?? [];
  return [...words, ...pairs, ...names];
}

/** Follows each name such as `DiskNearlyFull` with its separate words. @param {string} heading */
function spellOutNames(heading) {
  return heading.replace(/\b(?:[A-Z][a-z]+){2,}\b/g, (name) => name + name.replace(/[A-Z]/g, " $&"));
}

/** Texts that BM25 compares with each other: all sections, or all pages. */
class Collection {
  /** The weighted count of each term in each text. @type {Map<string, Map<string, number>>} */
  counts = new Map();
  /** @type {Map<string, number>} */
  lengths = new Map();
  totalLength = 0;

  /** @param {string} id @param {string[]} textTerms @param {number} weight */
  add(id, textTerms, weight) {
    for (const term of textTerms) {
      const counts = this.counts.get(term) ?? new Map();
      counts.set(id, (counts.get(id) ?? 0) + weight);
      this.counts.set(term, counts);
    }
    this.lengths.set(id, (this.lengths.get(id) ?? 0) + textTerms.length);
    this.totalLength += textTerms.length;
  }

  /** @param {string} term @param {string} id */
  termScore(term, id) {
    const counts = this.counts.get(term);
    const count = counts?.get(id);
    if (!counts || !count) return 0;
    const rarity = Math.log(1 + (this.lengths.size - counts.size + 0.5) / (counts.size + 0.5));
    const relativeLength = ((this.lengths.get(id) ?? 0) * this.lengths.size) / this.totalLength;
    return (rarity * count) / (count + SATURATION * (1 - LENGTH_NORMALIZATION + LENGTH_NORMALIZATION * relativeLength));
  }

  /**
   * Each part of the query counts once, with its best alternative. A text that matches more parts gets a bonus.
   * @param {Weights[]} query
   * @param {string} id
   */
  score(query, id) {
    let sum = 0;
    let matches = 0;
    for (const alternatives of query) {
      const best = Math.max(...Array.from(alternatives, ([term, weight]) => weight * this.termScore(term, id)));
      sum += best;
      if (best > 0) matches += 1;
    }
    return sum * Math.sqrt(matches);
  }
}

/** The reader and the title of a section's page, such as "Operators » Runbook". @param {Section} section */
function pageOf(section) {
  return section.breadcrumbs.split(" » ").slice(0, -1).join(" » ");
}

class Ranking {
  sections = new Collection();
  pages = new Collection();
  /** The manual's terms for each of the readers' terms. @type {Map<string, string[]>} */
  synonyms = new Map();

  /** @param {Section[]} documents */
  constructor(documents) {
    this.documents = documents;
    for (const section of documents) {
      const page = pageOf(section);
      const heading = terms(spellOutNames(section.title));
      const body = terms(section.body);
      this.sections.add(section.id, terms(page.split(" » ").at(-1) ?? ""), PAGE_TITLE_WEIGHT);
      this.sections.add(section.id, heading, HEADING_WEIGHT);
      this.sections.add(section.id, body, 1);
      this.pages.add(page, heading, HEADING_WEIGHT);
      this.pages.add(page, body, 1);
    }
    for (const [usual, others] of Object.entries(SYNONYMS)) {
      for (const other of others.split(", ")) {
        const term = stems(other).join(" ");
        this.synonyms.set(term, [...(this.synonyms.get(term) ?? []), stems(usual).join(" ")]);
      }
    }
  }

  /** The terms that can stand for one term of a query. @param {string} term @returns {Weights} */
  alternatives(term) {
    const isPair = term.includes(" ");
    const synonyms = this.synonyms.get(term) ?? [];
    const result = new Map(synonyms.map((synonym) => [synonym, SYNONYM_WEIGHT]));
    if (!isPair && synonyms.length === 0 && !this.sections.counts.has(term)) {
      // The search runs at each keystroke, so an unknown word may be unfinished.
      for (const known of this.sections.counts.keys()) {
        if (known.startsWith(term) && !known.includes(" ")) result.set(known, SYNONYM_WEIGHT);
      }
    }
    return result.set(term, isPair ? PAIR_WEIGHT : 1);
  }

  /** The matching sections, best first, in the form that mdBook displays. @param {string} text */
  search(text) {
    const query = [...new Set(terms(text))].map((term) => this.alternatives(term));
    const results = [];
    for (const doc of this.documents) {
      const score = this.sections.score(query, doc.id);
      if (score === 0) continue;
      const page = pageOf(doc);
      const weight = PAGE_WEIGHTS.find(([pattern]) => pattern.test(page))?.[1] ?? 1;
      results.push({ ref: doc.id, doc, score: weight * (score + PAGE_SHARE * this.pages.score(query, page)) });
    }
    results.sort((a, b) => b.score - a.score);
    const repeats = new Map();
    for (const result of results) {
      const page = pageOf(result.doc);
      const count = repeats.get(page) ?? 0;
      result.score *= REPEAT_FACTOR ** count;
      repeats.set(page, count + 1);
    }
    return results.sort((a, b) => b.score - a.score);
  }
}

/** @type {Ranking | undefined} */
let ranking;

/** @this {{ documentStore: { docs: Record<string, Section> } }} @param {string} text */
library.Index.prototype.search = function (text) {
  ranking ??= new Ranking(Object.values(this.documentStore.docs));
  return ranking.search(text);
};
