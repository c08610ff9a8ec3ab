/** Looks up operations in an OpenAPI document and validates responses against it. */

import { Ajv2020 } from "ajv/dist/2020.js";
import addFormats from "ajv-formats";

const DOCUMENT_ID = "urn:marquee:openapi";

/**
 * @typedef {object} Operation
 * @property {string} method In upper case.
 * @property {string} path With parameters in braces.
 * @property {any} definition The Operation Object.
 */

/**
 * @typedef {object} ApiResponse
 * @property {number} status
 * @property {string} mediaType Without parameters; empty if there is no `Content-Type`.
 * @property {string | null} body Null unless it is JSON.
 */

export class ApiDescription {
  #document;
  #ajv;

  /** @param {any} document */
  constructor(document) {
    // Absolute references let each schema be compiled on its own.
    this.#document = JSON.parse(JSON.stringify(document), (key, value) => (key === "$ref" ? DOCUMENT_ID + value : value));
    // Unknown keywords and formats are errors. The other strict checks reject valid schemas.
    this.#ajv = new Ajv2020({ strictTypes: false, strictTuples: false, inlineRefs: false });
    addFormats(this.#ajv);
    this.#ajv.addVocabulary(["example", ...Object.keys(document)]);
    this.#ajv.addSchema(this.#document, DOCUMENT_ID);
    /** @type {Record<string, object>} */
    this.schemas = this.#document.components.schemas;
    /** @type {Operation[]} */
    this.operations = Object.entries(this.#document.paths).flatMap(([path, item]) =>
      Object.entries(item).map(([method, definition]) => ({ method: method.toUpperCase(), path, definition })),
    );
  }

  /**
   * Follows a Reference Object; returns anything else unchanged.
   * @param {any} value
   */
  resolve(value) {
    return value?.$ref?.split("/").slice(1).reduce((parent, key) => parent[key], this.#document) ?? value;
  }

  /**
   * Compiles a schema of the document. Throws unless it is valid JSON Schema 2020-12.
   * @param {object} schema
   */
  compile(schema) {
    return this.#ajv.compile(schema);
  }

  /**
   * Finds the operation that serves a request. A literal path segment takes precedence over a parameter.
   * @param {string} method
   * @param {string} path
   */
  find(method, path) {
    const segments = path.split("/");
    const matches = this.operations.filter((operation) => {
      if (operation.method !== method) return false;
      const template = operation.path.split("/");
      return template.length === segments.length && template.every((part, n) => part === segments[n] || part.startsWith("{"));
    });
    // "{" sorts after every character of a literal segment.
    return matches.sort((a, b) => (a.path < b.path ? -1 : 1))[0];
  }

  /**
   * Describes how a response differs from the document; returns undefined if it conforms.
   * @param {Operation} operation
   * @param {ApiResponse} response
   */
  mismatch({ definition }, { status, mediaType, body }) {
    const declared = this.resolve(definition.responses[status] ?? (status >= 400 ? definition.responses.default : undefined));
    if (!declared) return "the status is not declared";
    if (!declared.content && !mediaType) return undefined;
    const content = declared.content?.[mediaType];
    if (!content) return `the media type "${mediaType}" is not declared`;
    if (body === null) return undefined;
    const validate = this.compile(content.schema);
    if (validate(JSON.parse(body))) return undefined;
    return validate.errors.map((error) => `body${error.instancePath} ${error.message} ${JSON.stringify(error.params)}`).join("; ");
  }
}
