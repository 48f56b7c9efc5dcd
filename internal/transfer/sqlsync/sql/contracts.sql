-- $1: the tenant's id; $2: a page of its contracts.
UPDATE licenses l SET vendor_crm_opportunity_id = nullif(r.crm_opportunity_id, '')
FROM json_to_recordset($2) AS r(license_id text, crm_opportunity_id text)
WHERE l.id = r.license_id AND l.tenant_id = $1 AND l.vendor_crm_opportunity_id IS DISTINCT FROM nullif(r.crm_opportunity_id, '')
