import { useMemo } from 'react';
import { useNavigate } from 'react-router';

import { listOf } from '../../api/hooks';
import { DataTable } from '../../parts/DataTable';
import { Loading } from '../../parts/Loading';
import { PageHeader } from '../../parts/PageHeader';
import { optionsOf, useFilters, type Filter } from '../../parts/UrlFilters';
import { text as shared } from '../../text/common';
import { tenantText as text } from '../../text/tenant';
import { useLicenses, useVendorName, type License, type LicenseStatus } from './data';
import { licensePath, useLicenseColumns } from './license-columns';
import { noLicenses } from './no-licenses';
import { OpenChanges, useChanges } from './OpenChanges';

const filterNames = ['vendor', 'status'] as const;
const statuses: readonly LicenseStatus[] = ['provisioned', 'suspended', 'expired', 'revoked'];
const none: readonly License[] = [];

/** All licenses over all vendors. */
export default function Licenses() {
  const navigate = useNavigate();
  const licenses = useLicenses();
  const changes = useChanges();
  const columns = useLicenseColumns(true);
  const vendorName = useVendorName();
  const { vendor, status } = useFilters(filterNames);
  const all = licenses.data?.items ?? none;
  const shown = useMemo(() => all.filter((l) => (vendor === undefined || l.vendor_id === vendor) && (status === undefined || l.status === status)), [all, vendor, status]);
  const filters: Filter[] = [
    { name: 'vendor', label: text.licenses.vendor, kind: 'select', options: optionsOf(all, (l) => l.vendor_id, (l) => vendorName(l.vendor_id)) },
    { name: 'status', label: text.licenses.status, kind: 'select', options: statuses.map((s) => ({ value: s, label: shared.status[s] ?? s })) },
  ];
  const header = <PageHeader title={text.licenses.title} description={text.licenses.description} />;
  if (changes.pending) return <>{header}<Loading /></>; // they would push the table down
  return (
    <>
      {header}
      <OpenChanges list={changes} />
      <DataTable<License>
        label={text.licenses.title}
        list={listOf(licenses, shown, licenses.data?.more)}
        columns={columns}
        id={(l) => l.license_id}
        sorted="product_name"
        filters={filters}
        empty={noLicenses}
        onRowClick={(l) => void navigate(licensePath(l.license_id))}
      />
    </>
  );
}
