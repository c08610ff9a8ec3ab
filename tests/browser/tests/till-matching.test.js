/** The till's search for a performance, without a browser. */

import assert from "node:assert/strict";
import { test } from "node:test";

import { matching } from "../../../node/pages/assets/till/matching.js";

const DATES = [
  { text: "Dune · Jan 4, 2027, 5:19 PM · Screen 1", day: "2027-01-04" },
  { text: "Dune · Jan 5, 2027, 8:00 PM · Screen 2", day: "2027-01-05" },
  { text: "Heat · Jan 20, 2027, 8:00 PM · Screen 21", day: "2027-01-20" },
  { text: "Heat · Mar 18, 2027, 10:30 AM · Screen 1", day: "2027-03-18" },
  { text: "September 5 · Apr 1, 2027, 8:00 PM · Screen 1", day: "2027-04-01" },
];
const find = (query, language = "en") => matching(DATES, query, (date) => date, language).map((date) => DATES.indexOf(date));

test("a hall or a day finds only its own performances, and words match in any order", () => {
  assert.deepEqual(["screen 2", " Jan  5", "screen heat", "dune", "march", "september 5"].map((query) => find(query)), [[1], [1], [2, 3], [0, 1], [3], [4]]);
  assert.equal(find("").length, DATES.length);
});

test("a day is understood in each language's forms", () => {
  for (const query of ["Jan 20", "january 20th", "20. Jan", "20 de enero", "20.1.", "1/20", "20/1", "20", "heat jan 20", "Jan 20, 2027"]) assert.deepEqual(find(query), [2], query);
  for (const query of ["March 18", "3/18", "18.3.", "18.03.27", "18/3", "18. März", "2027-03-18", "3/18 10:30"]) assert.deepEqual(find(query), [3], query);
  assert.deepEqual(["en", "de", "es"].map((language) => find("1/4", language)), [[0], [4], [4]]);
});

test("a time is understood in 24-hour and am/pm notation", () => {
  for (const query of ["1/5 20:00", "1/5 8pm", "1/5 8:00", "8:00 p.m. jan 5", "dune 8 PM"]) assert.deepEqual(find(query), [1], query);
  for (const query of ["1/5 8am", "1/5 21:00", "10:30pm"]) assert.deepEqual(find(query), [], query);
  const german = ["00:00", "12:00", "15:00"].map((time) => ({ text: `Dune · Di., 5. Jan. 2027, ${time} · Saal 1`, day: "2027-01-05" }));
  assert.deepEqual(["12am", "12pm", "5.1. 3pm"].flatMap((query) => matching(german, query, (date) => date, "de")), german);
});

test("a day without a performance finds nothing", () => {
  for (const query of ["Jan 2", "Jan 8", "3/19", "3/18/2028", "dune jan 20", "31.2.", "27", "("]) assert.deepEqual(find(query), [], query);
});
