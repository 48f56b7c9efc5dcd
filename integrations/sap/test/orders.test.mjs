// The transpiled report ZCLOUDLIC_ORDERS against a real cluster.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { fill, insert, sql, system } from "./system.mjs";
import { CUSTOMER, item, order, product, runOrders, vendor, world } from "./world.mjs";

const ORDER = "0000004711";
const licenses = async () => (await vendor("GET", "/licenses")).json.items;

test("an order gets its license, once", async () => {
  await sql(
    "UPDATE zcloudlic_prod SET overage_seats = 15, overage_price = 40.1, version_range = '8.x', billing_cycle = 'yearly'",
  );
  await order(ORDER);
  const list = await runOrders();
  const [license] = await licenses();
  assert.deepEqual(list, [`OK    0000004711/000010: ${license.license_id}`, "1 done, 0 failed"]);
  assert.deepEqual([license.crm_opportunity_id, license.status], [ORDER, "provisioned"]);
  assert.deepEqual([license.customer.crm_account_id, license.customer.name], [CUSTOMER, 'Müller & "Söhne" AG']);
  assert.deepEqual(license.product, { id: "cad-seat", name: "CAD für Prüfer", version: "8.x" });
  assert.deepEqual(license.entitlement, {
    total_licenses: 20,
    commit_qty: 5,
    max_overage: 15,
    pricing: { commit_fee_monthly: 1200.5, overage_per_use: 40.1, currency: "EUR" },
  });
  assert.deepEqual(license.contract, {
    start_date: "2025-01-01",
    end_date: null,
    auto_renew: false,
    billing_cycle: "yearly",
  });

  await product("CAM-SEAT", "EUR");
  await sql("UPDATE vbap SET matnr = 'CAM-SEAT', kwmeng = 50");
  assert.deepEqual(await runOrders(), ["0 done, 0 failed"]);
  assert.equal(system.requests.length, 1);
});

for (const [waers, stored, pricing] of [
  ["JPY", "8000.01", '800001,"overage_per_use":1005,"currency":"JPY"'],
  ["KWD", "123.45", '12.345,"overage_per_use":1.005,"currency":"KWD"'],
  ["HUF", "8000.01", '800001.00,"overage_per_use":1005.00,"currency":"HUF"'],
  ["RMB", "9999999999999.99", '9999999999999.99,"overage_per_use":10.05,"currency":"CNY"'],
]) {
  test(`${stored} stored in ${waers} arrive exactly`, async () => {
    await product("CAD-SEAT", waers, { overage_seats: 1, overage_price: "10.05" });
    await order(ORDER, { head: { waerk: waers }, line: { netwr: stored } });
    await runOrders();
    assert.equal((await vendor("GET", "/licenses")).text.match(/"commit_fee_monthly":(.*?)}/)?.[1], pricing);
  });
}

test("after a lost reply, neither other failures nor a new material make a second license", async () => {
  await order(ORDER);
  system.network = (_, forward) => forward().then(() => Promise.reject(new Error("timeout")));
  assert.match((await runOrders())[0], /^ERROR .*no reply: timeout/);
  await product("CAM-SEAT", "EUR");
  await sql("UPDATE vbap SET matnr = 'CAM-SEAT'");

  system.network = () => ({ status: 200, text: "<html>Please log on to the proxy</html>" });
  assert.match((await runOrders())[0], /HTTP 200: not a reply of cloudlicenses/);
  system.network = (_, forward) => forward();
  await sql("UPDATE zcloudlic_conn SET api_key = 'clvk_secret'");
  const [refused] = await runOrders();
  assert.match(refused, /HTTP 401/);
  assert.doesNotMatch(refused, /secret/);

  await sql(`UPDATE zcloudlic_conn SET api_key = '${world.key}'`);
  assert.match((await runOrders())[0], /^OK/);
  assert.deepEqual(
    (await licenses()).map((license) => license.product.id),
    ["cad-seat"],
  );
  assert.equal(new Set(system.requests.map((request) => String(request.body))).size, 1);
});

test("a refused order can be corrected", async () => {
  await sql("UPDATE zcloudlic_prod SET product = 'two words'");
  await order(ORDER);
  assert.match((await runOrders())[0], /HTTP 422: .*; \/product\/id an id is/);
  await sql("UPDATE zcloudlic_prod SET product = 'cad'");
  assert.match((await runOrders())[0], /^OK/);
});

test("a material that renews does so only in a contract with an end", async () => {
  await product("CAM-SEAT", "EUR");
  await sql("UPDATE zcloudlic_prod SET auto_renew = 'X'");
  await order(ORDER);
  await order("0000004712", { line: { matnr: "CAM-SEAT" }, contract: { venddat: "20991231" } });
  assert.equal((await runOrders()).at(-1), "2 done, 0 failed");
  assert.deepEqual((await licenses()).map((each) => [each.product.id, each.contract.auto_renew]).toSorted(), [
    ["cad-seat", false],
    ["cam-seat", true],
  ]);
});

test("overage seats without a price are not given away", async () => {
  await sql("UPDATE zcloudlic_prod SET overage_seats = 15");
  await order(ORDER);
  assert.match((await runOrders())[0], /^ERROR .*CAD-SEAT in EUR has overage seats, but no price/);
  assert.deepEqual(system.requests, []);
});

test("an order does not take the license of another for its own", async () => {
  await order(ORDER, { contract: { venddat: "20981231" } });
  await order("0000004712");
  assert.match((await runOrders())[1], /^ERROR 0000004712.*HTTP 409: the tenant already has a license/);
  await insert("veda", { vbeln: "0000004712", vposn: "000010", vbegdat: "20990101", venddat: "20991231" });
  await runOrders();
  assert.deepEqual((await licenses()).map((license) => license.contract.end_date).toSorted(), [
    "2098-12-31",
    "2099-12-31",
  ]);
});

test("the refusal of more seats names the add-on's field, and a material with it sells them", async () => {
  await product("CAD-MORE", "EUR", { product: "cad-seat", add_on: "X" });
  await order(ORDER);
  await order("0000004712", { line: { kwmeng: "2" } });
  assert.match(
    (await runOrders())[1],
    /HTTP 409: .*; to sell an add-on, use a material with ADD_ON in ZCLOUDLIC_PROD$/,
  );
  await sql("UPDATE vbap SET matnr = 'CAD-MORE' WHERE vbeln = '0000004712'");
  await runOrders();
  assert.deepEqual(
    (await licenses()).map((each) => [each.entitlement.commit_qty, each.add_on === true, each.status]).toSorted(),
    [
      [2, true, "provisioned"],
      [5, false, "provisioned"],
    ],
  );
});

test("a sale during a free trial is not told to be an add-on, and is sent again after the trial's revocation", async () => {
  await order(ORDER, { line: { netwr: "0" } });
  await order("0000004712");
  const [, refused] = await runOrders();
  assert.match(refused, /HTTP 409: .*free trial/);
  assert.doesNotMatch(refused, /ADD_ON/);
  await vendor("POST", `/licenses/${(await licenses())[0].license_id}/revoke`);
  assert.match((await runOrders())[0], /^OK +0000004712/);
});

test("an order whose license is annulled is sent again once its row is deleted", async () => {
  await order(ORDER, { line: { kwmeng: "50" } });
  await runOrders();
  await vendor("POST", `/licenses/${(await licenses())[0].license_id}/annul`);
  await sql("UPDATE vbap SET kwmeng = 5");
  assert.deepEqual(await runOrders(), ["0 done, 0 failed"]);
  await sql("DELETE FROM zcloudlic_order");
  await runOrders();
  assert.deepEqual((await licenses()).map((each) => [each.status, each.entitlement.commit_qty]).toSorted(), [
    ["provisioned", 5],
    ["revoked", 50],
  ]);
});

test("each product of an order has a license, and a repeated one is reported", async () => {
  await product("CAM-SEAT", "EUR");
  await order(ORDER);
  await item(ORDER, "000020", { matnr: "CAM-SEAT" });
  await item(ORDER, "000030");
  await item(ORDER, "000040", { matnr: "TRAINING" });
  assert.deepEqual((await runOrders()).slice(2), [
    "ERROR 0000004711/000030: item 000010 has cad-seat already: amend its license",
    "2 done, 1 failed",
  ]);
  assert.equal((await licenses()).length, 2);
});

test("a system that has forgotten its requests finds the license again", async () => {
  await order(ORDER);
  const first = await runOrders();
  await sql("DELETE FROM zcloudlic_order; UPDATE vbap SET netwr = 1");
  assert.deepEqual(await runOrders(), first);
});

test("only released orders of the selection count", async () => {
  const heads = [
    { lifsk: "01" },
    { cmgst: "B" },
    { uvall: "A" },
    { vbtyp: "B" },
    { vkorg: "2000" },
    { erdat: "20251231" },
  ];
  for (const [index, head] of heads.entries()) await order(`000000000${index}`, { head });
  await order("0000000010", { line: { abgru: "02" } });
  await order("0000000011", { line: { uvall: "A" } });
  assert.deepEqual(await runOrders(), ["0 done, 0 failed"]);
  await order(ORDER);
  assert.deepEqual(await runOrders({ s_vbeln: ["0000009999"] }), ["0 done, 0 failed"]);
  assert.match(
    (await runOrders({ s_vbeln: [ORDER], p_test: "X" }))[0],
    /would send {"crm_opportunity_id":"0000004711"/,
  );
  assert.deepEqual(system.requests, []);
});

test("what is wrong with an order is listed, and the others go on", async () => {
  await order("0000000001", { head: { waerk: "JPY" } });
  await order("0000000002", { line: { kwmeng: "1.5" } });
  await order("0000000003", { contract: { venddat: "00000000" } });
  await order("0000000004", { head: { kunnr: "0000000099" } });
  await order(ORDER);
  assert.deepEqual((await runOrders()).toSpliced(4, 1), [
    "ERROR 0000000001/000010: ZCLOUDLIC_PROD has no CAD-SEAT in JPY",
    "ERROR 0000000002/000010: 1.500 is no number of seats",
    "ERROR 0000000003/000010: the contract data need a start and an end, or 31.12.9999",
    "ERROR 0000000004/000010: ZCLOUDLIC_CUST has no customer 0000000099",
    "1 done, 4 failed",
  ]);
  await assert.rejects(runOrders({}, { background: true }), /0 done, 4 failed/);
});

test("nothing is sent without authorization, destination or key", async () => {
  await order(ORDER);
  await sql("UPDATE zcloudlic_conn SET destination = 'NOWHERE'");
  assert.match((await runOrders())[0], /destination NOWHERE can't be used/);
  await sql("DELETE FROM zcloudlic_conn");
  assert.match((await runOrders())[0], /ZCLOUDLIC_CONN has no destination and key/);
  system.authorized = false;
  await assert.rejects(runOrders(), /You may not change orders/);
  assert.deepEqual(system.requests, []);
});

test("the integration flow's example is what the class makes of OData's values", async () => {
  const description = readFileSync(new URL("../iflow.md", import.meta.url), "utf8");
  const [odata, body] = [...description.matchAll(/```json\n(.*?)```/gs)].map((block) => JSON.parse(block[1]));
  const generator = globalThis.abap.Classes.ZCL_CLOUDLIC_LICENSE;
  const values = fill(generator.ty_item.clone(), {
    order: odata.SalesOrder,
    position: odata.SalesOrderItem,
    customer: odata.to_SalesOrder.SoldToParty,
    product_name: odata.SalesOrderItemText,
    seats: Number(odata.RequestedQuantity),
    monthly_fee: odata.NetAmount,
    currency: odata.TransactionCurrency,
    first_day: odata.YY1_LicenseStart_SDI,
    last_day: odata.YY1_LicenseEnd_SDI,
    customer_name: "BMW AG",
    tenant: "bmw",
    product: "cad",
    overage_seats: 5,
    overage_price: "80000",
  });
  const id = (await generator.generate({ item: values })).get();
  assert.deepEqual(JSON.parse(system.requests[0].body), body);
  const again = await vendor("POST", "/licenses/generate", body);
  assert.deepEqual([again.status, again.json.license_id], [200, id]);
});
