-- $1: the tenant's id; $2: a page of its new overage records.
INSERT INTO overage (tenant_id, month, sequence, at, license_id, borrow_id, key_id, uses, unit_price, currency)
SELECT $1, date_trunc('month', at AT TIME ZONE 'UTC'), * FROM json_to_recordset($2) AS r(
    sequence bigint, at timestamptz, license_id text, lease_id text, key_id text, uses bigint, unit_price numeric, currency text)
