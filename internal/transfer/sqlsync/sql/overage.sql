-- $1: the tenant's id; $2: a page of its overage records. Those that an earlier release has copied get what they lack.
INSERT INTO overage (tenant_id, month, sequence, at, license_id, borrow_id, key_id, uses, unit_price, currency, kept_uses, "user", project, shared,
    product_id, version)
SELECT $1, date_trunc('month', at AT TIME ZONE 'UTC'), sequence, at, license_id, lease_id, key_id, uses, unit_price, currency, coalesce(kept_uses, 0),
    "user", project, shared IS TRUE, product_id, version
FROM json_to_recordset($2) AS r(sequence bigint, at timestamptz, license_id text, lease_id text, key_id text, uses bigint, unit_price numeric,
    currency text, kept_uses bigint, "user" text, project text, shared boolean, product_id text, version text)
ON CONFLICT (tenant_id, month, sequence) DO UPDATE
SET (kept_uses, "user", project, shared, product_id, version)
    = (excluded.kept_uses, excluded."user", excluded.project, excluded.shared, excluded.product_id, excluded.version)
