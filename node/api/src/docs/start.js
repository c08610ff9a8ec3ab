/** Starts the viewer of `/docs`. The node appends the viewer's bundle, which has defined `Scalar` by the time the document arrives. */

/** @typedef {{ path: string, method: string }} OperationName */
/** @typedef {{ required?: boolean, description?: string, example?: unknown, schema?: { examples?: unknown[] } }} Parameter */
/** @typedef {{ description: string, parameters?: Parameter[], security?: object[] }} Operation */

(async () => {
  const page = /** @type {any} */ (globalThis);
  // The viewer's validator would otherwise try `eval`, which the content security policy blocks.
  page.__zod_globalConfig = { jitless: true };

  // The viewer rewrites the URL's fragment, so it must not run while the page shows the error codes.
  const showsProblems = () => location.hash.startsWith("#problem");
  const openedWithProblems = showsProblems();
  addEventListener("hashchange", () => showsProblems() !== openedWithProblems && location.reload());
  // A reload does not scroll to the fragment.
  if (openedWithProblems) return addEventListener("load", () => document.querySelector(":target")?.scrollIntoView());

  /** @type {{ paths: Record<string, Record<string, Operation>> }} */
  const content = await (await fetch("/openapi.json")).json();
  for (const operation of Object.values(content.paths).flatMap((item) => Object.values(item))) {
    // The document declares the token as optional everywhere, which the viewer would show beside each role.
    if (!/^(anyone|holder)/.test(role(operation))) operation.security = [{ access_token: [] }];
    operation.parameters?.filter((parameter) => !parameter.required).forEach(moveExampleToDescription);
  }
  /** @param {OperationName} name */
  const rank = ({ path, method }) => Number(/^(organizer|support|operator)/.test(role(content.paths[path][method])));

  page.Scalar.createApiReference("#viewer", {
    content,
    servers: [{ url: location.origin }],
    /** @type {(first: OperationName, second: OperationName) => number} */
    operationsSorter: (first, second) => rank(first) - rank(second),
    customFetch: send,
    authentication: { preferredSecurityScheme: "access_token" },
    // The viewer would offer the changed copy. The introduction links to the original.
    documentDownloadType: "none",
    hideModels: true,
    // These features use Scalar's own servers.
    agent: { disabled: true },
    mcp: { disabled: true },
    hideClientButton: true,
    showDeveloperTools: "never",
    telemetry: false,
    withDefaultFonts: false,
  });

  /** @param {Operation} operation */
  function role(operation) {
    return operation.description.replace("**Role:** ", "");
  }

  /**
   * The viewer sends every parameter that has an example, and the API rejects an invented cursor or token.
   * @param {Parameter} parameter
   */
  function moveExampleToDescription(parameter) {
    const example = parameter.example ?? parameter.schema?.examples?.[0];
    if (example === undefined) return;
    parameter.description = `${parameter.description ?? ""}\n\nExample: \`${example}\``;
    delete parameter.example;
    delete parameter.schema?.examples;
  }

  /**
   * Sends a request with only the token that the reader entered, and not with this browser's session in the shop.
   * @param {RequestInfo} input
   * @param {RequestInit} [options]
   */
  function send(input, options) {
    const request = new Request(input, { ...options, credentials: "omit" });
    // The viewer also sends an empty token, which the API rejects.
    if (request.headers.get("authorization") === "Bearer") request.headers.delete("authorization");
    return fetch(request);
  }
})();
