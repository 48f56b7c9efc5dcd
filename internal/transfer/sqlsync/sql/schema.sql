-- The tables. A name that is taken is an error: nobody's table is ever mistaken for ours.

CREATE TABLE sync (
    version    integer NOT NULL,
    cluster_id text,
    synced_at  timestamptz -- the start of the last round that copied everything
);

CREATE TABLE tenants (
    tenant_id    text PRIMARY KEY,
    company_name text NOT NULL,
    domain       text,
    crm_id       text NOT NULL,
    region       text NOT NULL,
    status       text NOT NULL,
    created_at   timestamptz,
    verified_at  timestamptz,
    plan         text NOT NULL,
    schema_name  text NOT NULL UNIQUE,
    role_name    text NOT NULL UNIQUE
);

CREATE TABLE sync_positions (
    tenant_id     text PRIMARY KEY REFERENCES tenants ON DELETE CASCADE,
    audit_records bigint NOT NULL,
    month         text NOT NULL, -- usage and overage of the months before it are complete
    refreshed_at  timestamptz NOT NULL,
    charges       bigint, -- how many overage records it had; null: the cluster didn't say, nor whom they were for
    names_from    timestamptz, -- retention has removed the names of what is older
    erased        bigint NOT NULL DEFAULT 0, -- the erasures up to this audit record are done
    erasing       bigint, -- those up to this one are under way
    erasing_after bigint NOT NULL DEFAULT 0 -- and go on after this one
);

CREATE TABLE licenses (
    id                        text PRIMARY KEY,
    tenant_id                 text NOT NULL REFERENCES tenants ON DELETE CASCADE,
    vendor_id                 text NOT NULL,
    vendor_crm_opportunity_id text,
    product_id                text NOT NULL,
    total_licenses            integer NOT NULL,
    commit_qty                integer NOT NULL,
    max_overage               integer NOT NULL,
    product_name              text NOT NULL,
    version                   text,
    status                    text NOT NULL,
    start_date                date,
    end_date                  date,
    commit_fee_monthly        numeric,
    overage_per_use           numeric,
    currency                  text,
    add_on                    boolean NOT NULL DEFAULT false,
    UNIQUE (tenant_id, id)
);

CREATE TABLE borrows (
    id            text NOT NULL,
    tenant_id     text NOT NULL REFERENCES tenants ON DELETE CASCADE,
    license_id    text NOT NULL,
    "user"        text NOT NULL,
    hostname      text,
    key_id        text NOT NULL,
    count         integer NOT NULL,
    overage_count integer NOT NULL,
    borrowed_at   timestamptz NOT NULL,
    ended_at      timestamptz,
    end_reason    text,
    product_id    text, -- null: its license's
    version       text,
    units         integer, -- null: it has no weight
    PRIMARY KEY (tenant_id, id),
    FOREIGN KEY (tenant_id, license_id) REFERENCES licenses (tenant_id, id) DEFERRABLE INITIALLY DEFERRED
);
-- The tenant comes first: EXPLAIN ANALYZE counts what an index finds, before row-level security hides it.
CREATE INDEX ON borrows (tenant_id, license_id, borrowed_at);

CREATE TABLE api_keys (
    key_id       text NOT NULL,
    tenant_id    text NOT NULL REFERENCES tenants ON DELETE CASCADE,
    key_hash     text, -- stays empty
    app_name     text NOT NULL,
    scopes       text[] NOT NULL,
    created_at   timestamptz,
    last_used_at timestamptz,
    app_type     text NOT NULL,
    status       text NOT NULL,
    expires_at   timestamptz,
    revoked_at   timestamptz,
    metadata     json,
    PRIMARY KEY (tenant_id, key_id)
);

CREATE TABLE usage (
    tenant_id         text NOT NULL REFERENCES tenants ON DELETE CASCADE,
    license_id        text NOT NULL,
    month             date NOT NULL,
    commit_checkouts  bigint NOT NULL,
    overage_checkouts bigint NOT NULL,
    overage_uses      bigint NOT NULL,
    refusals          jsonb NOT NULL,
    peak_in_use       bigint NOT NULL,
    seat_seconds      bigint NOT NULL,
    PRIMARY KEY (tenant_id, month, license_id)
);

CREATE TABLE overage (
    tenant_id  text NOT NULL REFERENCES tenants ON DELETE CASCADE,
    month      date NOT NULL,
    sequence   bigint NOT NULL,
    at         timestamptz NOT NULL,
    license_id text NOT NULL,
    borrow_id  text NOT NULL,
    key_id     text NOT NULL,
    uses       bigint NOT NULL,
    unit_price numeric NOT NULL,
    amount     numeric GENERATED ALWAYS AS (uses * unit_price) STORED,
    currency   text NOT NULL,
    kept_uses  bigint NOT NULL DEFAULT 0,
    "user"     text,
    project    text,
    shared     boolean NOT NULL DEFAULT false,
    product_id text, -- null: its license's
    version    text,
    PRIMARY KEY (tenant_id, month, sequence)
);

CREATE TABLE audit (
    tenant_id     text NOT NULL REFERENCES tenants ON DELETE CASCADE,
    sequence      bigint NOT NULL,
    at            timestamptz NOT NULL,
    action        text NOT NULL,
    result        text NOT NULL,
    key_id        text,
    license_id    text,
    product_id    text,
    borrow_id     text,
    "user"        text,
    hostname      text,
    ip_address    text,
    fingerprint   text,
    lib_version   text,
    count         bigint NOT NULL,
    overage_count bigint NOT NULL,
    actor         text,
    pricing       jsonb,
    version       text,
    units         bigint,
    PRIMARY KEY (tenant_id, sequence)
);
CREATE INDEX ON audit USING brin (at);
