import { Anchor, Box, Group, Text } from '@mantine/core';
import { useMemo } from 'react';
import { Link } from 'react-router';

import { useMay } from '../../api/session';
import { formatDay } from '../../format';
import { AddOn } from '../../parts/AddOn';
import { Clip } from '../../parts/Clip';
import { currencyFact, type Column } from '../../parts/DataTable';
import { PoolUse } from '../../parts/PoolBar';
import { LicenseBadge, statusName } from '../../parts/license-status';
import { Money } from '../../parts/numbers';
import { listsText } from '../../text/lists';
import { tenantText as text } from '../../text/tenant';
import { useCostsByLicense, useLicenses, useVendorName, type License } from './data';
import { inForce } from './pools';

export function licensePath(id: string): string {
  return `/licenses/${encodeURIComponent(id)}`;
}

/** The mark of an add-on, for a row that has only its license's id. */
export function AddOnById({ id }: { id: string }) {
  return <AddOn of={useLicenses().data?.items.find((l) => l.license_id === id)} />;
}

/** Columns of licenses: at home what is used and costs, in the catalog the contract besides. */
export function useLicenseColumns(catalog: boolean): Column<License>[] {
  const vendorName = useVendorName();
  const { of: costs } = useCostsByLicense();
  const seesCosts = useMay('view_costs');
  return useMemo(() => {
    const vendor = { title: text.licenses.vendor, value: (l: License) => vendorName(l.vendor_id) };
    const seats = { title: text.licenses.seats, value: (l: License) => l.total_licenses };
    const columns: Column<License>[] = [
      {
        accessor: 'product_name', title: text.licenses.product, value: (l) => l.product_name || l.product_id, also: [vendor, { title: listsText.licenseId, value: (l) => l.license_id }],
        render: (l) => <Product license={l} status={!catalog} vendor={vendorName(l.vendor_id)} />,
      },
      { accessor: 'vendor', ...vendor, optional: true },
      { accessor: 'product_id', title: text.license.product, optional: true },
      { accessor: 'vendor_id', title: listsText.vendorId, optional: true },
      { accessor: 'status', title: text.licenses.status, wide: true, optional: !catalog, value: (l) => statusName(l.status, l.start_date), render: (l) => <LicenseBadge status={l.status} start={l.start_date} /> },
      { accessor: 'in_use', title: text.licenses.inUse, number: true, also: [seats], render: (l) => <PoolUse pool={l} /> },
      { accessor: 'seats', ...seats, number: true, optional: true },
      { accessor: 'commit_qty', title: text.license.commit, number: true, optional: true },
    ];
    if (seesCosts) {
      const currency = (l: License) => costs.get(l.license_id)?.currency ?? null;
      const amount = (accessor: string, title: string, of: 'overage_cost' | 'total', wide: boolean): Column<License> => {
        const value = (l: License) => costs.get(l.license_id)?.[of] ?? null;
        return { accessor, title, number: true, wide, value, also: [currencyFact(currency)], render: (l) => <Money amount={value(l)} currency={currency(l)} /> };
      };
      columns.push(amount('overage', text.licenses.overageMonth, 'overage_cost', true), amount('cost', text.licenses.cost, 'total', catalog));
    }
    if (catalog) columns.push({ accessor: 'end_date', title: text.licenses.until, number: true, date: true, wide: true, render: (l) => (l.end_date === null ? <Text span inherit c="dimmed">{text.licenses.openEnd}</Text> : <Text span inherit style={{ whiteSpace: 'nowrap' }}>{formatDay(l.end_date)}</Text>) });
    return columns;
  }, [catalog, costs, seesCosts, vendorName]);
}

function Product({ license, status, vendor }: { license: License; status: boolean; vendor: string }) {
  return (
    <Box miw={{ base: 0, sm: 150 }}>
      <Group gap="xs">
        <Anchor component={Link} to={licensePath(license.license_id)} size="sm" fw={500} style={{ overflowWrap: 'anywhere' }}>{license.product_name || license.product_id}</Anchor>
        <AddOn of={license} />
        {status && !inForce(license) && <Text span size="xs"><LicenseBadge status={license.status} start={license.start_date} /></Text>}
      </Group>
      <Clip size="xs" c="dimmed" maw={240}>{vendor}</Clip>
      {!status && <Clip fz="xs" c="dimmed" className="mono" visibleFrom="sm" maw={240}>{license.license_id}</Clip>}
    </Box>
  );
}
