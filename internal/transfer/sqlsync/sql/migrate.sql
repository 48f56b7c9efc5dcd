-- Adds the columns and views that versions 3 and 4 lack. It commits after each tenant, since a transaction can hold only so many
-- locks, and can be repeated. Readers queue behind a statement that waits for a lock, so none waits long.
DO $$
DECLARE
    own  text;
    role text;
    t    text;
BEGIN
    SET LOCAL lock_timeout = '2s';
    ALTER TABLE licenses ADD IF NOT EXISTS add_on boolean NOT NULL DEFAULT false, ALTER add_on SET STATISTICS 0;
    ALTER TABLE overage ADD IF NOT EXISTS kept_uses bigint NOT NULL DEFAULT 0, ALTER kept_uses SET STATISTICS 0,
        ADD IF NOT EXISTS "user" text, ALTER "user" SET STATISTICS 0, ADD IF NOT EXISTS project text, ALTER project SET STATISTICS 0,
        ADD IF NOT EXISTS shared boolean NOT NULL DEFAULT false, ALTER shared SET STATISTICS 0,
        ADD IF NOT EXISTS product_id text, ALTER product_id SET STATISTICS 0, ADD IF NOT EXISTS version text, ALTER version SET STATISTICS 0;
    ALTER TABLE borrows ADD IF NOT EXISTS product_id text, ALTER product_id SET STATISTICS 0,
        ADD IF NOT EXISTS version text, ALTER version SET STATISTICS 0, ADD IF NOT EXISTS units integer, ALTER units SET STATISTICS 0;
    ALTER TABLE audit ADD IF NOT EXISTS version text, ALTER version SET STATISTICS 0, ADD IF NOT EXISTS units bigint, ALTER units SET STATISTICS 0;
    ALTER TABLE sync_positions ADD IF NOT EXISTS charges bigint, ADD IF NOT EXISTS names_from timestamptz,
        ADD IF NOT EXISTS erased bigint NOT NULL DEFAULT 0, ADD IF NOT EXISTS erasing bigint, ADD IF NOT EXISTS erasing_after bigint NOT NULL DEFAULT 0;
    FOR own, role IN SELECT schema_name, role_name FROM tenants LOOP
        COMMIT;
        SET LOCAL lock_timeout = '2s';
        FOREACH t IN ARRAY ARRAY['licenses', 'borrows', 'overage', 'audit', 'invoices', 'invoice_lines', 'not_invoiced'] LOOP
            EXECUTE format('CREATE OR REPLACE VIEW %I.%I WITH (security_barrier) AS SELECT * FROM public.%2$I
                WHERE tenant_id = (SELECT tenant_id FROM public.tenants WHERE schema_name = %1$L)', own, t);
            EXECUTE format('GRANT SELECT ON %I.%I TO %I', own, t, role);
        END LOOP;
    END LOOP;
    UPDATE sync_positions SET refreshed_at = '-infinity'; -- so that the licenses are copied again
    UPDATE sync SET version = 5;
END $$
