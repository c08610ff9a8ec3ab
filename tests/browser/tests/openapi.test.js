/** The OpenAPI document is valid. `src/check-responses.js` checks that real responses conform to it. */

import assert from "node:assert/strict";
import { before, test } from "node:test";

import { Validator } from "@seriousme/openapi-schema-validator";

import { api, startMarquee } from "../src/marquee.js";
import { ApiDescription } from "../src/openapi.js";

/** @type {any} */
let openapi;
/** @type {ApiDescription} */
let description;

before(async () => {
  const node = await startMarquee({ empty: true });
  openapi = await api(node.url)("GET", "/openapi.json").finally(node.stop);
  description = new ApiDescription(openapi);
});

test("the document conforms to the OpenAPI 3.1 schema, and every reference resolves", async () => {
  const validator = new Validator();
  assert.deepEqual(await validator.validate(openapi), { valid: true });
  assert.equal(validator.version, "3.1");
});

// The OpenAPI schema does not look inside Schema Objects.
test("every schema is valid JSON Schema", () => {
  const inline = description.operations.flatMap(({ definition: { parameters = [], requestBody, responses } }) => [
    ...parameters.map((parameter) => description.resolve(parameter)),
    ...[requestBody, ...Object.values(responses)].flatMap((message) => Object.values(message?.content ?? {})),
  ]);
  for (const schema of [...Object.values(description.schemas), ...inline.map(({ schema }) => schema ?? {})]) {
    assert.doesNotThrow(() => description.compile(schema), JSON.stringify(schema));
  }
});

// An id becomes a method name in generated clients, so it needs a verb and an object.
test("every operation has a unique id of several words", () => {
  const ids = description.operations.map(({ definition }) => definition.operationId);
  assert.deepEqual(ids.filter((id, n) => !id?.includes("_") || ids.indexOf(id) !== n), []);
});

// The page /docs shows only the tags that belong to a group.
test("every operation has a declared tag in a group", () => {
  const grouped = openapi["x-tagGroups"].flatMap(({ tags }) => tags);
  const tags = openapi.tags.map(({ name }) => name).filter((name) => grouped.includes(name));
  const untagged = description.operations.filter(({ definition }) => !tags.includes(definition.tags[0]));
  assert.deepEqual(untagged.map(({ method, path }) => `${method} ${path}`), []);
});

test("every operation names its role, and every example request fits its schema", () => {
  for (const { method, path, definition } of description.operations) {
    assert.match(definition.description, /^\*\*Role:\*\* \w/, `${method} ${path}`);
    const { example, schema } = definition.requestBody?.content["application/json"] ?? {};
    assert.ok(!example || description.compile(schema)(example), `${method} ${path}`);
  }
  assert.match(description.find("POST", "/v1/venues").definition.description, /^\*\*Role:\*\* organizer\. .* `EditCatalog`/);
});

test("every operation declares the parameters of its path, and no parameter twice", () => {
  for (const { method, path, definition } of description.operations) {
    const parameters = (definition.parameters ?? []).map((parameter) => description.resolve(parameter));
    const declared = parameters.filter((parameter) => parameter.in === "path").map(({ name }) => `{${name}}`);
    assert.deepEqual(declared.sort(), (path.match(/{.*?}/g) ?? []).sort(), `${method} ${path}`);
    const distinct = new Set(parameters.map((parameter) => `${parameter.in} ${parameter.name.toLowerCase()}`));
    assert.equal(distinct.size, parameters.length, `${method} ${path}`);
  }
});

test("request schemas reject unknown fields and a missing event kind, as the API does", () => {
  /** @type {(method: string, path: string, body: unknown) => boolean} */
  const allows = (method, path, body) =>
    description.compile(description.find(method, path).definition.requestBody.content["application/json"].schema)(body);
  const venue = { name: "Playhouse", kind: "theater" };
  assert.ok(allows("POST", "/v1/venues", venue));
  assert.ok(!allows("POST", "/v1/venues", { ...venue, version: 1 }));
  for (const path of ["/v1/events", "/v1/drafts", "/v1/events/batch"]) {
    const body = (/** @type {object} */ event) => (path.endsWith("batch") ? { events: [event] } : event);
    assert.ok(allows("POST", path, body({ title: "Hamlet", kind: "theatre" })), path);
    assert.ok(!allows("POST", path, body({ title: "Hamlet", kind: "theatre", version: 1 })), path);
    assert.ok(!allows("POST", path, body({ title: "Hamlet", kind: null })), path);
    assert.ok(!allows("POST", path, body({ title: "Hamlet" })), path);
  }
  assert.ok(allows("POST", "/v1/movies", { title: "Nosferatu" }));
});

test("the body of an account deletion is optional, but not null", () => {
  const { required, content } = description.find("DELETE", "/v1/accounts/me").definition.requestBody;
  assert.ok(!required);
  assert.ok(!description.compile(content["application/json"].schema)(null));
});
