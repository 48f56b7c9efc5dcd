-- $1: the tenant's id; $2: a page of its usage in a month.
INSERT INTO usage AS u
SELECT $1, license_id, (month || '-01')::date, commit_checkouts, overage_checkouts, overage_uses, refusals, peak_in_use, seat_seconds
FROM json_to_recordset($2) AS r(license_id text, month text, commit_checkouts bigint, overage_checkouts bigint, overage_uses bigint,
    refusals jsonb, peak_in_use bigint, seat_seconds bigint)
ON CONFLICT (tenant_id, month, license_id) DO UPDATE
SET (commit_checkouts, overage_checkouts, overage_uses, refusals, peak_in_use, seat_seconds) = (
    excluded.commit_checkouts, excluded.overage_checkouts, excluded.overage_uses, excluded.refusals, excluded.peak_in_use, excluded.seat_seconds)
WHERE u.* IS DISTINCT FROM excluded.*
