import { useMemo } from 'react';

import { api } from '../../api/client';
import { PageHeader } from '../../parts/PageHeader';
import { optionsOf, useFilters, type Filter } from '../../parts/UrlFilters';
import { useSearchedList } from '../../parts/table/searched';
import { listsText } from '../../text/lists';
import { tenantText as text } from '../../text/tenant';
import { auditText } from '../../text/tenant-audit';
import { navText } from '../../text/tenant-nav';
import { LeaseTable, leaseId, leasesMillis, useProductOfLease, type Lease } from './LeaseTable';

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
  const productOf = useProductOfLease();
  const filters = useMemo((): Filter[] => [
    { name: 'user', label: auditText.user, kind: 'select', options: optionsOf(all.items, (l) => l.user) },
    { name: 'host', label: auditText.host, kind: 'select', options: optionsOf(all.items, (l) => l.hostname) },
    { name: 'product', label: text.licenses.product, kind: 'select', options: optionsOf(all.items, (l) => l.product_id, productOf) },
  ], [all.items, productOf]);
  return (
    <>
      <PageHeader title={navText.leases} description={listsText.leases.description} />
      <LeaseTable list={{ ...all, items }} sorted="user" filters={filters} />
    </>
  );
}
