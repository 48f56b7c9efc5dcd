import { Button, Group, Switch } from '@mantine/core';
import { IconPlus } from '@tabler/icons-react';
import { useMemo } from 'react';
import { Link, useNavigate } from 'react-router';

import { api } from '../../api/client';
import { useList, useWrite } from '../../api/hooks';
import { useMay } from '../../api/session';
import { formatMoney } from '../../format';
import { Clip } from '../../parts/Clip';
import { currencyFact, DataTable, type Column } from '../../parts/DataTable';
import { PageHeader } from '../../parts/PageHeader';
import { Restricted } from '../../parts/Restricted';
import { StatusBadge } from '../../parts/StatusBadge';
import { When } from '../../parts/When';
import { text as shared } from '../../text/common';
import { salesText } from '../../text/sales';
import { vendorText as text } from '../../text/vendors';
import { useSettings, type Customer } from './data';
import { customerPath, joined, useRevenue } from './sales';
import { NameLink, TwoLines } from './TwoLines';

/** Revenue is by currency, the vendor's usual one first. */
type Row = Customer & { revenue: { total: number; currency: string }[] };

/** Linked customers, by what they are worth. */
export default function Customers() {
  const list = useList<Customer>(['customers'], (query, signal) => api.GET('/api/v1/customers', { params: { query }, signal }));
  const mayCosts = useMay('view_costs');
  const report = useRevenue();
  const navigate = useNavigate();
  const rows = useMemo(() => {
    const revenue = new Map<string, Row['revenue']>();
    for (const { currency, customers } of report.data?.currencies ?? []) {
      for (const { crm_account_id: crm, total } of customers) revenue.set(crm, [...(revenue.get(crm) ?? []), { total, currency }]);
    }
    // The report's order: amounts of two currencies can't be compared.
    const ranks = new Map([...revenue.keys()].map((crm, rank) => [crm, rank]));
    const rankOf = (c: Customer): number => ranks.get(c.crm_account_id) ?? ranks.size;
    return list.items.map((c): Row => Object.assign({ revenue: revenue.get(c.crm_account_id) ?? [] }, c)).toSorted((a, b) => rankOf(a) - rankOf(b));
  }, [list.items, report.data]);
  return (
    <>
      <PageHeader title={text.customers.title} description={text.customers.description} actions={<AddCustomer />} />
      <DataTable<Row>
        label={text.customers.title}
        list={joined(list, rows, report.isLoading)}
        columns={mayCosts ? columns : columns.filter((c) => c.accessor !== 'revenue')}
        id={(c) => c.crm_account_id}
        empty={{ title: text.customers.emptyTitle, text: text.customers.emptyText, action: <AddCustomer /> }}
        onRowClick={(c) => void navigate(customerPath(c.crm_account_id))}
      />
      {!list.pending && !report.isLoading && <Restricted to="view_settings"><ForAll /></Restricted>}
    </>
  );
}

function AddCustomer() {
  return (
    <Restricted to="manage_licenses">
      <Button component={Link} to="/licenses/new?customer=new" variant="default" leftSection={<IconPlus size={16} />}>{text.customers.add}</Button>
    </Restricted>
  );
}

const columns: readonly Column<Row>[] = [
  {
    accessor: 'company_name', title: text.customers.customer, also: [{ title: text.customers.crm, value: (c) => c.crm_account_id }],
    render: (c) => <NameLink to={customerPath(c.crm_account_id)} below={c.crm_account_id}>{c.company_name}</NameLink>,
  },
  { accessor: 'tenant_id', title: text.customers.tenant, wide: true, render: (c) => <Clip maw={160}>{c.tenant_id}</Clip> },
  {
    accessor: 'status', title: text.customers.status, wide: true, value: (c) => (c.blocked ? text.customers.blocked : shared.status[c.status]),
    render: (c) => <StatusBadge status={c.blocked ? 'blocked' : c.status} label={c.blocked ? text.customers.blocked : undefined} />,
  },
  { accessor: 'auto_provision', title: text.customers.provisioning, wide: true, value: (c) => provisioningText(c.auto_provision) },
  { accessor: 'linked_at', title: text.customers.linked, date: true, wide: true, render: (c) => <When at={c.linked_at} /> },
  {
    accessor: 'revenue', title: salesText.twelveMonths, number: true, value: (c) => c.revenue[0]?.total, also: [currencyFact((c) => c.revenue[0]?.currency)],
    render: (c) => {
      const [main = '–', ...others] = c.revenue.map((r) => formatMoney(r.total, r.currency));
      return <TwoLines below={others.length > 0 && others.map((amount) => <div key={amount}>{amount}</div>)}>{main}</TwoLines>;
    },
  },
];

export function provisioningText(set: boolean | null): string {
  if (set === null) return text.customers.asVendor;
  return set ? text.customers.on : text.customers.off;
}

function ForAll() {
  const manages = useMay('manage_settings');
  const settings = useSettings().data;
  const change = useWrite((auto_provision: boolean) => api.PATCH('/api/v1/settings', { body: { auto_provision } }), {
    stale: ['settings'],
    done: (_, on) => (on ? text.customers.forAllOn : text.customers.forAllOff),
  });
  if (settings === undefined) return null;
  return (
    <Group className="card" p="md" mt="md" justify="space-between" wrap="nowrap" component="section" aria-label={text.customers.provisioning}>
      <Switch
        label={text.customers.forAll}
        description={text.customers.forAllText}
        checked={change.isPending ? change.variables : settings.auto_provision}
        disabled={!manages || change.isPending}
        onChange={(e) => change.mutate(e.currentTarget.checked)}
      />
    </Group>
  );
}
