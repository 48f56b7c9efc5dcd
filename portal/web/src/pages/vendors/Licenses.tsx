import { Button } from '@mantine/core';
import { IconFileImport, IconPlus } from '@tabler/icons-react';
import { useMemo } from 'react';
import { Link, useNavigate } from 'react-router';

import { api } from '../../api/client';
import { useMay } from '../../api/session';
import { DataTable, type BulkAction } from '../../parts/DataTable';
import { PageHeader } from '../../parts/PageHeader';
import { optionsOf, useFilters, type Filter } from '../../parts/UrlFilters';
import { useSearchedList } from '../../parts/table/searched';
import { text as shared } from '../../text/common';
import { listsText } from '../../text/lists';
import { salesNav } from '../../text/sales-nav';
import { vendorText as text } from '../../text/vendors';
import { askLicenses, licenseStatuses, type License } from './data';
import { allColumns, licensePath } from './license-columns';

const names = ['status', 'crm_account_id', 'product_id'] as const;

const licenseId = (l: License): string => l.license_id;
const pathOf = (l: License) => ({ params: { path: { id: l.license_id } } });
const stale = ['licenses', 'overview'];

const actions: BulkAction<License>[] = [
  { ...listsText.licenses.suspend, label: text.license.suspend, applies: (l) => l.status === 'provisioned', run: (l) => api.POST('/api/v1/licenses/{id}/suspend', pathOf(l)), stale, danger: true, typed: true },
  { ...listsText.licenses.resume, label: text.license.resume, applies: (l) => l.status === 'suspended', run: (l) => api.POST('/api/v1/licenses/{id}/resume', pathOf(l)), stale },
];

/** All licenses of the vendor. */
export default function Licenses() {
  const set = useFilters(names);
  const filter = { ...set, status: licenseStatuses.find((s) => s === set.status) };
  const list = useSearchedList(['licenses', filter], (page, signal) => askLicenses({ ...filter, ...page }, signal), licenseId);
  const navigate = useNavigate();
  const manages = useMay('manage_licenses');
  const filters = useMemo((): Filter[] => [
    { name: 'status', label: text.licenses.status, kind: 'select', options: licenseStatuses.map((s) => ({ value: s, label: shared.status[s] ?? s })) },
    { name: 'product_id', label: text.licenses.product, kind: 'select', options: optionsOf(list.items, (l) => l.product.id, (l) => l.product.name) },
    { name: 'crm_account_id', label: text.licenses.customer, kind: 'select', options: optionsOf(list.items, (l) => l.customer.crm_account_id, (l) => l.customer.name) },
  ], [list.items]);
  const generate = manages && <Button component={Link} to="/licenses/new" leftSection={<IconPlus size={16} />}>{text.generate.action}</Button>;
  const importing = <Button component={Link} to="/licenses/import" variant="default" leftSection={<IconFileImport size={16} />}>{salesNav.import}</Button>;
  return (
    <>
      <PageHeader title={text.licenses.title} description={text.licenses.description} actions={manages && <>{importing}{generate}</>} />
      <DataTable<License>
        label={text.licenses.title}
        list={list}
        columns={allColumns}
        id={licenseId}
        filters={filters}
        actions={manages ? actions : []}
        nameOf={(l) => `${l.product.name}, ${l.customer.name} (${l.license_id})`}
        empty={{ title: text.licenses.emptyTitle, text: text.licenses.emptyText, action: generate }}
        onRowClick={(l) => void navigate(licensePath(l.license_id))}
      />
    </>
  );
}
