-- $1: the tenant's id; $2: a page of its new audit records. Returns a row if licenses or keys may have changed.
WITH page AS (
    INSERT INTO audit
    SELECT $1, sequence, timestamp, action, result, nullif(api_key_id, ''), nullif(license_id, ''), nullif(product, ''), lease_id,
        nullif("user", ''), nullif(hostname, ''), nullif(ip_address, ''), nullif(fingerprint, ''), nullif(lib_version, ''),
        count, overage_count, nullif(actor, ''), pricing, version, units
    FROM json_to_recordset($2) AS r(sequence bigint, timestamp timestamptz, action text, result text, api_key_id text, license_id text,
        product text, lease_id text, "user" text, hostname text, ip_address text, fingerprint text, lib_version text,
        count bigint, overage_count bigint, actor text, pricing jsonb, version text, units bigint)
    RETURNING *
), ends AS (
    -- A return that is repeated may be recorded again.
    SELECT DISTINCT ON (borrow_id) borrow_id, at,
        CASE action WHEN 'return' THEN 'returned' WHEN 'expire' THEN 'expired' ELSE 'released' END AS reason
    FROM page WHERE result = 'success' AND action IN ('return', 'expire', 'release', 'reclaim')
    ORDER BY borrow_id, sequence
), begun AS (
    INSERT INTO borrows
    SELECT borrow_id, $1, license_id, coalesce("user", ''), hostname, key_id, count, overage_count, page.at, ends.at, ends.reason,
        CASE WHEN units IS NOT NULL THEN product_id END, version, units
    FROM page LEFT JOIN ends USING (borrow_id)
    WHERE result = 'success' AND action = 'checkout'
), ended AS (
    UPDATE borrows b SET ended_at = ends.at, end_reason = ends.reason
    FROM ends WHERE b.tenant_id = $1 AND b.id = ends.borrow_id AND b.ended_at IS NULL
)
SELECT FROM page
WHERE action ~ '^(license|key|tenant|person)\.'
    OR action = 'checkout' AND result = 'success' AND NOT EXISTS (SELECT FROM licenses l WHERE l.id = page.license_id)
LIMIT 1
