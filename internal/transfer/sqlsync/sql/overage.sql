-- $1: the tenant's id; $2: a page of its new overage records.
INSERT INTO overage (tenant_id, month, sequence, at, license_id, borrow_id, key_id, uses, unit_price, currency, kept_uses)
SELECT $1, date_trunc('month', at AT TIME ZONE 'UTC'), sequence, at, license_id, lease_id, key_id, uses, unit_price, currency, coalesce(kept_uses, 0)
FROM json_to_recordset($2) AS r(
    sequence bigint, at timestamptz, license_id text, lease_id text, key_id text, uses bigint, unit_price numeric, currency text, kept_uses bigint)
