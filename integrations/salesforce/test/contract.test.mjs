// Replays CloudLicenseContract.json, which the Apex tests use as their server, against a real one.
// Paths, bodies, states and fields come from the Apex source, so a change to any of the three
// sides fails here.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { APP, load, selectedBy } from "./apex.mjs";
import { call, startCluster } from "./cluster.mjs";

const examples = JSON.parse(readFileSync(join(APP, "../../test/staticresources/CloudLicenseContract.json"), "utf8"));
const api = load("CloudLicenseApi", [
  "PENDING",
  "REFUSED",
  "LICENSED",
  "GENERATE_PATH",
  "READ_PATH",
  "REFUSALS",
  "FIELD_OF_MEMBER",
  "body",
  "stateAfter",
  "advice",
]);
const CHECKBOXES = new Set(["License_Add_On__c", "License_Auto_Renew__c"]);
const selected = selectedBy("CloudLicenseRequests", "bodiesOf");

let cluster;
let crmKey;
before(async () => {
  cluster = await startCluster();
  const asked = { app_name: "Salesforce", scopes: ["license:write"] }; // as the README says
  crmKey = (await vendor("POST", "/api/v1/keys", asked, cluster.demo.vendor_api_key)).json.api_key;
});
after(() => cluster?.stop());

const vendor = (method, path, body, key = crmKey) => call(cluster.demo.vendor_url + path, key, method, body);

/** Returns a record as a query does: empty fields are null, and unselected ones throw. */
function queried(values, prefix = "") {
  return new Proxy(values, {
    get(_, field) {
      if (field === "Account") return queried(values.Account, "Account.");
      assert.ok(selected.includes(prefix + field), `bodiesOf() does not select ${prefix}${field}`);
      const value = values[field] ?? (CHECKBOXES.has(field) ? false : null);
      return /^\d+\.\d+$/.test(value) ? `decimal:${value}` : value;
    },
  });
}

/** Returns the text that Apex sends: a Decimal keeps its scale, and ?. yields null. */
function bodyOf(example, ids, changes = {}) {
  const deal = {
    Id: ids.opportunity,
    AccountId: ids.account,
    Account: example.account,
    ...example.opportunity,
    ...changes,
  };
  return JSON.stringify(api.body(queried(deal), "USD"), (_, value) => value ?? null).replace(
    /"decimal:([\d.]+)"/g,
    "$1",
  );
}

let records = 0;
function newIds() {
  const number = String(++records).padStart(12, "0");
  return { opportunity: `006${number}AAA`, account: `001${number}AAA` };
}

/** Returns of a reply the members that an example has. */
function partOf(reply, example) {
  if (example?.constructor !== Object || !reply) return reply;
  return Object.fromEntries(Object.keys(example).map((name) => [name, partOf(reply[name], example[name])]));
}

function assertReply(reply, expected) {
  assert.equal(reply.status, expected.status, reply.text);
  assert.deepEqual(partOf(reply.json, expected.reply), expected.reply);
}

const member = (reply, path) => path.split("/").reduce((value, name) => value?.[name], reply) ?? null;
const licensesOf = async (ids) => (await vendor("GET", `/api/v1/licenses?crm_account_id=${ids.account}`)).json.items;

async function checkOut(tenant, count) {
  for (let i = 0; i < count; i++) {
    const body = { product_id: "trace", user: `user-${i}` };
    const reply = await call(`${tenant.tenant_url}/api/v1/licenses/checkout`, tenant.api_key, "POST", body);
    assert.ok(reply.status < 300, reply.text);
  }
}

for (const [name, example] of Object.entries(examples)) {
  test(`${name}: ${example.about}`, async () => {
    const { given, generate, read, stored } = example;
    assert.equal(api.GENERATE_PATH, generate.path);
    assert.deepEqual(
      JSON.parse(bodyOf(example, { opportunity: "{opportunity}", account: "{account}" })),
      generate.body,
    );

    const ids = newIds();
    const tenant = given.noTenant ? null : await cluster.createTenant(example.account.License_Tenant__c);
    if (given.licenseOf) {
      const opportunity = given.licenseOf.replace("{opportunity}", ids.opportunity);
      const earlier = await vendor(
        "POST",
        generate.path,
        bodyOf(example, { ...ids, opportunity }, { License_Monthly_Fee__c: "1.0", License_Add_On__c: false }),
      );
      assert.equal(earlier.status, 201, earlier.text);
    }
    const key = given.wrongKey ? `clvk_vector-de_${"0".repeat(28)}` : undefined;
    const generated = await vendor("POST", api.GENERATE_PATH, bodyOf(example, ids), key);
    assertReply(generated, generate);
    assert.equal(api.stateAfter(generated.status, generated.json.code), stored.State__c);
    assert.equal(stored.State__c === api.LICENSED, Boolean(read));
    if (!read) return;

    await checkOut(tenant, given.checkouts ?? 0);
    assert.equal(api.READ_PATH.replace("{id}", generated.json.license_id), read.path);
    const license = await vendor("GET", read.path);
    assertReply(license, read);
    for (const [path, field] of Object.entries(api.FIELD_OF_MEMBER)) {
      assert.equal(member(license.json, path), stored[field], field);
      assert.equal(member(read.reply, path), stored[field], `the example's ${path}`);
    }
  });
}

test("tries that overlap, or follow a revocation, make one license", async () => {
  const ids = newIds();
  await cluster.createTenant("repeater");
  const body = bodyOf({ ...examples.overage, account: { Name: "Repeater", License_Tenant__c: "repeater" } }, ids);
  const replies = await Promise.all([1, 2, 3, 4].map(() => vendor("POST", api.GENERATE_PATH, body)));
  const id = replies[0].json.license_id;
  assert.equal((await vendor("POST", `/api/v1/licenses/${id}/revoke`)).status, 200);
  replies.push(await vendor("POST", api.GENERATE_PATH, body));
  for (const reply of replies) {
    assert.deepEqual([api.stateAfter(reply.status, reply.json.code), reply.json.license_id], [api.LICENSED, id]);
  }
  assert.equal((await licensesOf(ids)).length, 1);
});

test("every refusal after which the request may change has left no license", async () => {
  const login = { email: cluster.demo.admin_email, password: cluster.demo.admin_password };
  const owner = (await call(`${cluster.demo.tenant_url}/api/v1/login`, "", "POST", login)).json.token;
  await call(`${cluster.demo.tenant_url}/api/v1/vendors/${cluster.demo.vendor_id}/block`, owner, "POST", {});
  const at = (tenant) => ({ Account: { Name: tenant, License_Tenant__c: tenant } });
  const causes = {
    invalid_field: { License_Product__c: "two words" },
    already_exists: { ...at("large"), AccountId: "ACC-98765" },
    license_not_active: at(cluster.demo.tenant_id),
  };
  // The last one takes 10,000 licenses that wait.
  assert.deepEqual([...api.REFUSALS], [...Object.keys(causes), "plan_limit_exceeded"]);
  for (const [code, changes] of Object.entries(causes)) {
    const ids = newIds();
    const reply = await vendor("POST", api.GENERATE_PATH, bodyOf(examples.yen, ids, changes));
    assert.equal(reply.json.code, code, reply.text);
    assert.deepEqual(await licensesOf(ids), [], code);
  }
});

test("only an overlap with a paid license names the add-on's field, by its label", async () => {
  const field = readFileSync(join(APP, "objects/Opportunity/fields/License_Add_On__c.field-meta.xml"), "utf8");
  const { generate, stored } = examples.overlapping;
  const advice = api.advice(generate.reply.cause);
  assert.equal(`HTTP 409: ${generate.reply.detail}${advice}`, stored.Error__c);
  assert.ok(advice.includes(field.match(/<label>(.*?)</)[1]), advice);

  await cluster.createTenant("trier");
  const ids = newIds();
  const sale = { ...examples.overlapping, account: { Name: "Trier", License_Tenant__c: "trier" } };
  await vendor(
    "POST",
    api.GENERATE_PATH,
    bodyOf(sale, { ...ids, opportunity: "trial" }, { License_Monthly_Fee__c: "0.0" }),
  );
  const { code, cause, detail } = (await vendor("POST", api.GENERATE_PATH, bodyOf(sale, ids))).json;
  assert.deepEqual([code, api.advice(cause)], ["already_exists", ""], detail);
});

test("other failures leave the request as it is", () => {
  for (const [status, code] of [
    [503, "unavailable"],
    [429, "rate_limited"],
    [403, null],
    [409, null],
    [502, null],
  ]) {
    assert.equal(api.stateAfter(status, code), api.PENDING);
  }
});

test("without a currency of its own the license has the opportunity's", () => {
  assert.match(bodyOf(examples.yen, newIds(), { License_Currency__c: null }), /"currency":"USD"/);
});
