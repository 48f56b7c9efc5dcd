-- $1: the tenant's id; $2: a page of its licenses.
INSERT INTO licenses AS l (id, tenant_id, vendor_id, product_id, total_licenses, commit_qty, max_overage, product_name, version, status,
    start_date, end_date, commit_fee_monthly, overage_per_use, currency, add_on)
SELECT license_id, $1, vendor_id, product_id, total_licenses, commit_qty, max_overage, product_name, version, status,
    start_date, end_date, (pricing->>'commit_fee_monthly')::numeric, (pricing->>'overage_per_use')::numeric, pricing->>'currency', add_on IS TRUE
FROM json_to_recordset($2) AS r(license_id text, vendor_id text, product_id text, total_licenses integer, commit_qty integer,
    max_overage integer, product_name text, version text, status text, start_date date, end_date date, pricing json, add_on boolean)
ON CONFLICT (id) DO UPDATE
SET (total_licenses, commit_qty, max_overage, product_name, version, status, start_date, end_date, commit_fee_monthly, overage_per_use, currency, add_on) = (
    excluded.total_licenses, excluded.commit_qty, excluded.max_overage, excluded.product_name, excluded.version, excluded.status,
    excluded.start_date, excluded.end_date, excluded.commit_fee_monthly, excluded.overage_per_use, excluded.currency, excluded.add_on)
WHERE l.tenant_id = $1
