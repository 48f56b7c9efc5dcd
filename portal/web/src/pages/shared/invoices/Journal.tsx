import { Anchor, Group, Stack, TextInput, Title } from '@mantine/core';
import { Link } from 'react-router';

import { api, type Schemas } from '../../../api/client';
import { listOf, useApi } from '../../../api/hooks';
import type { Answer } from '../../../api/problem';
import { formatDay } from '../../../format';
import { Clip } from '../../../parts/Clip';
import { currencyFact, DataTable, type Column } from '../../../parts/DataTable';
import { ExportMenu, tableFile } from '../../../parts/ExportMenu';
import { Notice } from '../../../parts/Notice';
import { Money } from '../../../parts/numbers';
import { PageHeader } from '../../../parts/PageHeader';
import { firstDay, lastDay, month } from '../../../parts/period';
import { useFilters, useSetFilters } from '../../../parts/UrlFilters';
import { detailsText } from '../../../text/invoice-details';
import { invoicesText } from '../../../text/invoices';
import { salesNav } from '../../../text/sales-nav';
import { billingText } from '../../../text/vendors-billing';
import { formatRate, issuing, pathTo } from './data';

type Sum = Schemas['JournalSum'];
type Entry = Schemas['JournalEntry'];
type Amounts = Omit<Sum, 'count'>;

const text = invoicesText.journal;
const formats = [['csv', billingText.csv], ['zip', text.zip]] as const;
const empty = { title: text.empty, text: text.emptyText };

/** What was issued on some days, with the sums that tax returns ask for. */
export default function Journal() {
  const { start_date: from = firstDay(month()), end_date: to = lastDay(month()) } = useFilters(['start_date', 'end_date']);
  const setFilters = useSetFilters();
  const days = { start_date: from, end_date: to };
  const query = useApi(['invoices', 'journal', days], (signal) => api.GET(issuing('/journal'), { params: { query: days }, signal }) as Promise<Answer<Schemas['Journal']>>);
  const { sums = [], items = [], missing = [] } = query.data ?? {};
  const national = sums.some((s) => s.national_currency !== undefined);
  const [ofSums, ofEntries] = national ? [sumColumns, entryColumns] : [sumColumns.slice(0, -1), entryColumns.slice(0, -1)];
  const name = `journal-${from}-${to}`;
  const files = [
    ...formats.map(([format, label]) => ({ label, name: `${name}.${format}`, read: () => api.GET(issuing('/journal'), { params: { query: { ...days, format } }, parseAs: 'blob' }) })),
    ...(query.data === undefined ? [] : [tableFile(text.sums, `${name}-sums`, sums, ofSums), tableFile(text.documents, name, items, ofEntries)]),
  ];
  return (
    <>
      <PageHeader title={salesNav.journal} description={text.text} actions={<ExportMenu files={files} />} />
      <Stack gap="sm">
        <Group gap="xs" role="search">
          <TextInput w={160} type="date" label={billingText.from} value={from} onChange={(e) => setFilters({ start_date: e.currentTarget.value })} />
          <TextInput w={160} type="date" label={billingText.to} value={to} onChange={(e) => setFilters({ end_date: e.currentTarget.value })} />
        </Group>
        {missing.map(({ start_date: start, end_date: end, first_number: first, next_number: next }) => (
          <Notice key={`${end} ${next}`} mood="warn" title={text.lost(formatDay(start), formatDay(end))}>{first && next && text.lostNumbers(first, next)} {text.lostText}</Notice>
        ))}
        <Title order={2} mt="sm">{text.sums}</Title>
        <DataTable<Sum> label={text.sums} name="sums" pageSize={10} list={listOf(query, sums)} exported={false} columns={ofSums} id={(s) => JSON.stringify(s)} empty={empty} />
        {items.length > 0 && (
          <>
            <Title order={2} mt="sm">{text.documents}</Title>
            <DataTable<Entry> label={text.documents} list={listOf(query, items)} exported={false} columns={ofEntries} id={(e) => e.invoice_id} empty={empty} />
          </>
        )}
      </Stack>
    </>
  );
}

function taxOf({ tax_category: category, tax_rate: rate }: Amounts): string {
  if (category === 'standard') return formatRate(rate);
  return category === 'reverse_charge' || category === 'outside_scope' || category === 'exempt' ? detailsText.categories[category] : '–';
}

function amount(accessor: 'total' | 'tax' | 'total_with_tax', title: string, wide = false): Column<Amounts> {
  return { accessor, title, number: true, wide, also: [currencyFact((a) => a.currency)], render: (a) => <Money amount={a[accessor]} currency={a.currency} /> };
}

const rate: Column<Amounts> = { accessor: 'rate', title: detailsText.rate, value: taxOf };
const country: Column<Amounts> = { accessor: 'buyer_country', title: detailsText.party.country, wide: true };
const vatID: Column<Amounts> = { accessor: 'buyer_vat_id', title: detailsText.party.vat_id, wide: true };

// The last one is left out where no document has it.
const amounts: readonly Column<Amounts>[] = [
  amount('total', invoicesText.net),
  amount('tax', invoicesText.tax),
  amount('total_with_tax', invoicesText.total, true),
  {
    accessor: 'national_tax', title: text.nationalTax, number: true, wide: true,
    render: (a) => a.national_currency !== undefined && <Money amount={a.national_tax ?? 0} currency={a.national_currency} />,
  },
];

const sumColumns: readonly Column<Sum>[] = [rate, country, vatID, { accessor: 'count', title: text.documents, number: true, wide: true }, ...amounts];

const entryColumns: readonly Column<Entry>[] = [
  { accessor: 'number', title: invoicesText.number, render: (e) => <Anchor component={Link} to={pathTo('issued', e.invoice_id)} inherit fw={500} display="block" maw={{ base: 110, sm: 180 }} truncate>{e.number}</Anchor> },
  { accessor: 'issue_date', title: invoicesText.date, date: true, wide: true, render: (e) => formatDay(e.issue_date) },
  { accessor: 'buyer_name', title: invoicesText.customer, wide: true, render: (e) => <Clip maw={180}>{e.buyer_name}</Clip> },
  { accessor: 'refers_to', title: text.refersTo, wide: true, optional: true },
  { ...country, optional: true },
  { ...vatID, optional: true },
  { ...rate, wide: true },
  ...amounts,
];
