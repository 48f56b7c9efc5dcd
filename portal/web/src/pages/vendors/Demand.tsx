import { Box, Select, Text } from '@mantine/core';
import { useState } from 'react';

import { api, type Schemas } from '../../api/client';
import { listOf, useApi } from '../../api/hooks';
import { useMay } from '../../api/session';
import { formatCount, formatMoney, formatMonth } from '../../format';
import { currencyFact, DataTable, type Column } from '../../parts/DataTable';
import { InboxAction } from '../../parts/Inbox';
import { useMonth } from '../../parts/month';
import { PageHeader } from '../../parts/PageHeader';
import { lastMonths, month } from '../../parts/period';
import { useSetFilters } from '../../parts/UrlFilters';
import { salesText } from '../../text/sales';
import { salesNav } from '../../text/sales-nav';
import { weightsText } from '../../text/weights';
import { changeLabel, ChangeSeats } from './ChangeSeats';
import { contactColumn, ContactDialog, ContactLines, type Addressee } from './Contact';
import { useLicenses, type License } from './data';
import { licensePath } from './license-columns';
import { actionColumn } from './row-actions';
import { isComing, joined, useContacts } from './sales';
import { NameLink, TwoLines } from './TwoLines';

const text = salesText.demand;

type Row = Schemas['Demand'] & { to: Addressee; license: License | undefined };

/** Whom to call: the customers whose committed seats did not do. */
export default function Demand() {
  const manages = useMay('manage_licenses');
  const seesCosts = useMay('view_costs');
  const { asked: period = month(), wrong } = useMonth('period');
  const setFilters = useSetFilters();
  const query = useApi(['usage', 'demand', period], (signal) => api.GET('/api/v1/analytics/demand', { params: { query: { period } }, signal }));
  const { contacts, coming } = useContacts();
  const active = useLicenses({ status: 'provisioned' });
  const licenses = new Map(active.items.map((l) => [l.license_id, l]));
  const [amended, setAmended] = useState<License>();
  const [edited, setEdited] = useState<Addressee>();
  const rows = query.data?.licenses.map((d): Row => Object.assign({ license: licenses.get(d.license_id), to: { tenant: d.tenant_id, company: d.customer_name, contact: contacts?.get(d.tenant_id) } }, d));
  const list = joined(listOf(query), rows ?? [], coming || isComing(active));
  const amend = actionColumn<Row>(({ license }) => license && <InboxAction onClick={() => setAmended(license)}>{changeLabel(license)}</InboxAction>);
  const months = [...new Set([...lastMonths(12), period])].map((value) => ({ value, label: formatMonth(value) }));
  return (
    <>
      <PageHeader
        title={salesNav.demand}
        description={text.description}
        actions={<Select w={180} aria-label={text.month} allowDeselect={false} data={months} value={period} onChange={(chosen) => setFilters({ period: chosen })} />}
      />
      {wrong}
      <DataTable<Row>
        label={salesNav.demand}
        list={list}
        columns={[...facts(manages && contacts !== undefined ? setEdited : undefined).filter((c) => seesCosts || c.accessor !== 'overage_cost'), ...(manages ? [amend] : [])]}
        id={(r) => r.license_id}
        empty={{ title: text.emptyTitle, text: text.emptyText }}
      />
      {list.items.length > 0 && <Text size="xs" c="dimmed" mt="xs" visibleFrom="sm">{text.how}</Text>}
      <ChangeSeats license={amended} onClose={() => setAmended(undefined)} />
      <ContactDialog to={edited} onClose={() => setEdited(undefined)} />
    </>
  );
}

function facts(onEdit: ((to: Addressee) => void) | undefined): Column<Row>[] {
  return [
    {
      accessor: 'customer_name', title: salesText.customer,
      also: [{ title: salesText.product, value: (r) => r.product_name }, { title: salesText.license, value: (r) => r.license_id }],
      render: (r) => (
        <>
          <NameLink to={licensePath(r.license_id)} below={r.product_name}>{r.customer_name}</NameLink>
          <Box hiddenFrom="sm">
            <Text size="xs" className="num">{r.turned_away > 0 || r.overage_cost === undefined ? `${text.turnedAway}: ${formatCount(r.turned_away)}` : `${text.overage}: ${formatMoney(r.overage_cost, r.currency)}`}</Text>
            <ContactLines to={r.to} onEdit={onEdit} />
          </Box>
        </>
      ),
    },
    contactColumn((r) => r.to, onEdit),
    {
      accessor: 'turned_away', title: text.turnedAway, number: true, wide: true, also: [{ title: text.days, value: (r) => r.days_turned_away }],
      render: (r) => <TwoLines below={r.turned_away > 0 && text.onDays(r.days_turned_away)}>{formatCount(r.turned_away)}</TwoLines>,
    },
    {
      accessor: 'overage_cost', title: text.overage, number: true, wide: true, also: [{ title: text.fee, value: (r) => r.commit_fee ?? null }, currencyFact((r) => r.currency)],
      render: (r) => <TwoLines below={text.besideFee(formatMoney(r.commit_fee ?? 0, r.currency))}>{formatMoney(r.overage_cost ?? 0, r.currency)}</TwoLines>,
    },
    {
      accessor: 'seats_needed', title: text.needed, number: true, wide: true,
      render: ({ seats_needed: needed, units, license: l }) => <TwoLines below={l && text.has(l.entitlement.total_licenses, l.entitlement.commit_qty)}>{units ? weightsText.units(needed) : formatCount(needed)}</TwoLines>,
    },
  ];
}
