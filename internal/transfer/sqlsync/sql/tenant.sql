-- $1: the tenant's id; $2: the tenant. An insert makes a schema, so it must not be tried in vain.
WITH t AS (
    SELECT * FROM json_to_record($2) AS t(
        company text, domain text, customer_id text, region text, status text, created_at timestamptz, verified_at timestamptz, plan text)
), changed AS (
    UPDATE tenants SET (company_name, domain, crm_id, region, status, created_at, verified_at, plan) = (SELECT * FROM t)
    WHERE tenant_id = $1 RETURNING 1
)
INSERT INTO tenants (tenant_id, company_name, domain, crm_id, region, status, created_at, verified_at, plan)
SELECT $1, * FROM t WHERE NOT EXISTS (SELECT FROM changed)
