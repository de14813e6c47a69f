// Uses every route through openapi-fetch and the generated types, without casts: client.ts URL HEADERS
import assert from "node:assert/strict";
import createClient from "openapi-fetch";
import type { components, operations, paths } from "./api.ts";

type Account = components["schemas"]["accounts.v1.AccountDetails"];
type Batched = operations["Batch"]["requestBody"]["content"]["application/json"]["requests"][number];
type Filters = operations["getAccounts"]["parameters"]["query"];

const client_id = "typescript";
const headers: Record<string, string> = JSON.parse(process.argv[3]);
const api = createClient<paths>({ baseUrl: process.argv[2], headers });
api.use({
  onResponse({ request, response }) {
    if (response.ok) console.log(request.method, new URL(request.url).pathname);
  },
});

function ok<T>({ data, error }: { data?: T; error?: unknown }): T {
  assert(data !== undefined, JSON.stringify(error));
  return data;
}
const key = () => ({ "Idempotency-Key": crypto.randomUUID() });
const write = (id: string) => ({ path: { id }, header: { ...key(), Prefer: "wait=60" } });
const applicant = (holder: string) => ({ client_id, holder, email: `${holder}@${client_id}.example` });
const list = (query: Filters, header = {}) =>
  api.GET("/accounts", { params: { query: { client_id: [client_id], sort: "holder", ...query }, header } });
const holders = async (query: Filters) => ok(await list(query)).items.map((row) => row.holder);

async function until(id: string, condition: (account: Account) => boolean): Promise<Account> {
  for (let header = {}; ; ) {
    const result = await api.GET("/accounts/{id}", { params: { path: { id }, header } });
    if (condition(ok(result))) return ok(result);
    header = { "If-None-Match": result.response.headers.get("ETag"), Prefer: "wait=60" };
  }
}

// A write that does not wait returns its operation.
const operation = ok(await api.POST("/accounts", { params: { header: key() }, body: applicant("ada") }));
assert("consistency_token" in operation);
const outcome = ok(await api.GET("/operations/{operation_id}", { params: { path: { operation_id: operation.id } } }));
assert.deepEqual([outcome.status, outcome.error], ["succeeded", null]);

const invalid = await api.POST("/accounts", { params: { header: key() }, body: { ...applicant(""), email: "none" } });
assert.equal(invalid.error?.status, 422);
assert.deepEqual(invalid.error.errors?.map((violation) => violation.pointer), ["/holder", "/email"]);

const batch = ok(await api.POST("/operations:batch", {
  params: { header: { Prefer: "wait=60" } },
  body: { requests: ["bob", "cy", "ada"].map((holder): Batched => (
    { method: "POST", path: "/accounts", headers: key(), body: applicant(holder) })) },
}));
assert.deepEqual(batch.responses.map((response) => response.status), [201, 201, 409]);

// Ada is enabled, Bob stays validated, and Cy is deactivated.
const [ada, bob, cy] = ok(await list({})).items.map((row) => row.id);
for (const id of [ada, bob, cy]) await until(id, (account) => account.status === "STATUS_VALIDATED");
ok(await api.POST("/accounts/{id}:enable", { params: write(ada) }));
ok(await api.POST("/accounts/{id}:deactivate", { params: write(cy) }));
const enabled = await until(ada, (account) => account.card_id !== "");
enabled satisfies Required<Account>;
assert.deepEqual(enabled, { ...applicant("ada"), id: ada, status: "STATUS_ENABLED", reason: "",
                            card_id: enabled.card_id, enablement: 1, version: 4 } satisfies Account);

assert.deepEqual(await holders({ status: ["STATUS_ENABLED", "STATUS_DEACTIVATED"] }), ["ada", "cy"]);
assert.deepEqual(await holders({ "status.ne": ["STATUS_ENABLED", "STATUS_DEACTIVATED"] }), ["bob"]);
assert.deepEqual(await holders({ "card_id.empty": true }), ["bob", "cy"]);
assert.deepEqual(await holders({ "card_id.empty": false }), ["ada"]);

const totals = ok(await api.GET("/totals", { params: { query: { client_id: [client_id] } } }));
assert.deepEqual(Object.fromEntries(totals.items.map((group) => [group.status, [group.count, group.enablement]])),
                 { STATUS_VALIDATED: [1, 0], STATUS_ENABLED: [1, 1], STATUS_DEACTIVATED: [1, 0] });

// A live list returns 304 while nothing changes, and then the new page.
const tag = (await list({})).response.headers.get("ETag");
assert.equal((await list({}, { "If-None-Match": tag, Prefer: "wait=1" })).response.status, 304);
const live = list({}, { "If-None-Match": tag, Prefer: "wait=60" });
const email = `new@${client_id}.example`;
const changed = await api.PUT("/accounts/{id}/email", { params: write(ada), body: { email } });
assert.equal(ok(await live).items[0].email, email);

const header = { "Consistency-Token": changed.response.headers.get("Consistency-Token") ?? assert.fail("no token") };
const report = ok(await api.GET("/reports/{client_id}", { params: { path: { client_id }, header } }));
assert.deepEqual([report.statuses.map((row) => row.accounts), report.days.map((day) => day.cards)], [[1, 1, 1], [1]]);

ok(await api.POST("/accounts/{id}:disable", { params: write(ada), body: { reason: "unpaid" } }));
ok(await api.POST("/accounts/{id}:forget", { params: write(cy) }));

// Each case compiles only if `type` narrows the event.
const history = ok(await api.GET("/accounts/{id}/history", { params: { path: { id: ada } } })).items;
assert.deepEqual(history.map((item): string | number => {
  switch (item.type) {
    case "accounts.v1.AccountCreated": return item.event.holder;
    case "accounts.v1.AccountEnabled": return item.event.enablement;
    case "accounts.v1.AccountProvisioned": return item.event.card_id;
    case "accounts.v1.EmailChanged": return item.event.email;
    case "accounts.v1.AccountDisabled": return item.event.reason;
    default: return item.type;
  }
}), ["ada", "accounts.v1.AccountValidated", 1, enabled.card_id, "accounts.v1.EmailReleased", email, "unpaid"]);

for (const query of [{ revision: history[3].revision }, { at: history[3].recorded_time }]) {
  assert.deepEqual(ok(await api.GET("/accounts/{id}/state", { params: { path: { id: ada }, query } })), enabled);
}

const types = ["accounts.v1.AccountCreated", "accounts.v1.AccountDisabled"];
const page = ok(await api.GET("/events", { params: { query: { subject: [`account/${ada}`], type: types } } }));
assert(typeof page !== "string"); // the route also offers server-sent events
assert.deepEqual(page.events.map((event) => event.type), types);
assert.deepEqual(page.events[1].data, { reason: "unpaid" });
