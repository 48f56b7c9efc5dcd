import { Anchor } from '@mantine/core';
import { useMemo } from 'react';
import { Link } from 'react-router';

import { api } from '../../api/client';
import { Clip } from '../../parts/Clip';
import { DataTable, type Column } from '../../parts/DataTable';
import { PageHeader } from '../../parts/PageHeader';
import { optionsOf, useFilters, type Filter } from '../../parts/UrlFilters';
import { useSearchedList } from '../../parts/table/searched';
import { listsText } from '../../text/lists';
import { tenantText as text } from '../../text/tenant';
import { auditText } from '../../text/tenant-audit';
import { navText } from '../../text/tenant-nav';
import { leaseId, leasesMillis, productOfLease, useLeaseParts, type Lease } from './LeaseTable';
import { useLicenseOf } from './data';
import { licensePath } from './license-columns';

const names = ['user', 'host', 'product'] as const;

/** The live leases of all licenses: which seats a person or a host holds. */
export default function Leases() {
  const { user, host, product } = useFilters(names);
  const all = useSearchedList<Lease>(
    ['leases', { user, host }],
    ({ q, ...page }, signal) => api.GET('/api/v1/leases', { params: { query: { ...page, user, q: host ?? q } }, signal }),
    leaseId,
    { refetchInterval: leasesMillis },
  );
  const items = useMemo(() => all.items.filter((l) => (host === undefined || l.hostname === host) && (product === undefined || l.product_id === product || l.pool_product_id === product)), [all.items, host, product]);
  const licenseOf = useLicenseOf();
  const productOf = useMemo(() => (l: Lease): string => productOfLease(l, licenseOf(l.license_id)), [licenseOf]);
  const { columns: ofLease, actions, dialog } = useLeaseParts(productOf);
  const columns = useMemo(() => ofLease.flatMap((c) => (c.accessor === 'user' ? [withProduct(c, productOf), productColumn(productOf)] : c)), [ofLease, productOf]);
  const filters = useMemo((): Filter[] => [
    { name: 'user', label: auditText.user, kind: 'select', options: optionsOf(all.items, (l) => l.user) },
    { name: 'host', label: auditText.host, kind: 'select', options: optionsOf(all.items, (l) => l.hostname) },
    { name: 'product', label: text.licenses.product, kind: 'select', options: optionsOf(all.items, (l) => l.product_id, productOf) },
  ], [all.items, productOf]);
  return (
    <>
      <PageHeader title={navText.leases} description={listsText.leases.description} />
      <DataTable<Lease>
        label={navText.leases}
        list={{ ...all, items }}
        columns={columns}
        id={leaseId}
        sorted="user"
        filters={filters}
        actions={actions}
        nameOf={(l) => `${l.user}, ${productOf(l)}`}
        empty={{ title: text.license.holdersEmpty, text: text.license.holdersEmptyText }}
      />
      {dialog}
    </>
  );
}

/** A phone has no room for a column of products. */
function withProduct(column: Column<Lease>, productOf: (lease: Lease) => string): Column<Lease> {
  return { ...column, render: (l) => <><Clip size="xs" fw={500} hiddenFrom="sm">{productOf(l)}</Clip>{column.render?.(l)}</> };
}

function productColumn(productOf: (lease: Lease) => string): Column<Lease> {
  return {
    accessor: 'product',
    title: text.licenses.product,
    wide: true,
    width: '22%',
    value: productOf,
    also: [{ title: listsText.licenseId, value: (l) => l.license_id }],
    render: (l) => <Anchor component={Link} to={licensePath(l.license_id)} size="sm" style={{ overflowWrap: 'anywhere' }}>{productOf(l)}</Anchor>,
  };
}
