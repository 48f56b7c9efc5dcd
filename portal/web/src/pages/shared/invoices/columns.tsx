import { Anchor, Text, VisuallyHidden } from '@mantine/core';
import { Link } from 'react-router';

import { formatDay } from '../../../format';
import { Clip } from '../../../parts/Clip';
import { currencyFact, type Column } from '../../../parts/DataTable';
import { Money } from '../../../parts/numbers';
import { StatusBadge } from '../../../parts/StatusBadge';
import { invoicesText as text } from '../../../text/invoices';
import { billingText } from '../../../text/vendors-billing';
import { firstDayOf, lastDayOf, periodOf } from './covered';
import { numberOf, pathTo, titleOf, type Invoice } from './data';
import { Downloads } from './Downloads';

const moods = { draft: 'warn', held: 'warn', issued: 'good', open: 'warn', overdue: 'bad', paid: 'good', void: 'quiet', credit_note: 'quiet' } as const;

function statusOf(i: Invoice): keyof typeof moods {
  if (i.draft) return i.held === true ? 'held' : 'draft';
  if (i.state === 'void') return 'void';
  if (i.kind === 'credit_note') return 'credit_note';
  if (i.paid_on !== undefined) return 'paid';
  return i.payment_state === 'open' || i.payment_state === 'overdue' ? i.payment_state : 'issued';
}

export function InvoiceStatus({ invoice }: { invoice: Invoice }) {
  const status = statusOf(invoice);
  return <StatusBadge status={status} mood={moods[status]} label={text.statuses[status]} />;
}

export function DeliveryState({ invoice }: { invoice: Invoice }) {
  const state = invoice.delivery?.state ?? 'not_sent';
  return <StatusBadge status={state} label={billingText.deliveries[state]} />;
}

/** Nothing is due for what is void, or in the buyer's favor, and a held draft has no dates yet. */
export function dueOf(i: Invoice): string | null {
  return ['void', 'credit_note', 'held'].includes(statusOf(i)) ? null : i.due_date;
}

/** As the PDF says of an invoice without a due date. */
export function isDueOnReceipt(i: Invoice): boolean {
  return statusOf(i) === 'issued' && i.statement !== true && i.total > 0;
}

export function dateOf(i: Invoice): string | null {
  return i.held === true ? null : i.issue_date;
}

const unbroken = (words: string) => <Text span inherit style={{ whiteSpace: 'nowrap' }}>{words}</Text>;
const currency = [currencyFact<Invoice>((i) => i.currency)];

function day(accessor: string, title: string, value: (i: Invoice) => string | null): Column<Invoice> {
  return { accessor, title, value, date: true, wide: true, render: (i) => { const at = value(i); return at === null ? '' : unbroken(formatDay(at)); } };
}

function amount(accessor: string, title: string, value: (i: Invoice) => number): Column<Invoice> {
  return { accessor, title, value, number: true, also: currency, render: (i) => <Money amount={value(i)} currency={i.currency} /> };
}

/** An invoice's number; on a phone the other party, the days and the status as well. */
export function numberColumn(list: 'issued' | 'received'): Column<Invoice> {
  return {
    accessor: 'number',
    title: text.number,
    value: titleOf,
    render: (i) => (
      <>
        <Anchor component={Link} to={pathTo(list, i.invoice_id)} inherit fw={500} display="block" maw={180} truncate title={numberOf(i)}>{titleOf(i)}</Anchor>
        <Text size="xs" c="dimmed" hiddenFrom="sm" style={{ whiteSpace: 'normal', overflowWrap: 'anywhere' }}>{list === 'issued' ? i.buyer.name : i.seller.name} · {periodOf(i)}</Text>
        <Text size="xs" component="div" hiddenFrom="sm"><InvoiceStatus invoice={i} /></Text>
      </>
    ),
  };
}

export function downloadsColumn(received: boolean): Column<Invoice> {
  return { accessor: 'downloads', title: <VisuallyHidden>{text.downloads}</VisuallyHidden>, wide: true, render: (i) => <Downloads invoice={i} received={received} small /> };
}

/** The columns that tables of invoices choose from. */
export const columns = {
  customer: { accessor: 'customer', title: text.customer, wide: true, value: (i) => i.buyer.name, also: [{ title: billingText.crm, value: (i) => i.crm_account_id }], render: (i) => <Clip maw={180}>{i.buyer.name}</Clip> },
  seller: { accessor: 'seller', title: text.seller, wide: true, value: (i) => i.seller.name, render: (i) => <Clip maw={200}>{i.seller.name}</Clip> },
  period: { accessor: 'period', title: text.period, value: firstDayOf, also: [{ title: text.periodEnd, value: lastDayOf, date: true }], date: true, wide: true, render: periodOf },
  date: day('date', text.date, dateOf),
  due: day('due', text.due, dueOf),
  order: { accessor: 'purchase_order', title: text.order, wide: true, optional: true },
  licenses: { accessor: 'licenses', title: text.licenses, wide: true, optional: true, value: (i) => [...new Set(i.line_items.flatMap((l) => l.license_id ?? []))].join(', ') },
  net: { ...amount('net', text.net, (i) => i.total), wide: true, optional: true },
  tax: { ...amount('tax', text.tax, (i) => i.tax?.amount ?? 0), wide: true, optional: true },
  total: amount('total', text.total, (i) => i.total_with_tax),
  status: { accessor: 'status', title: text.status, wide: true, value: (i) => text.statuses[statusOf(i)], render: (i) => <InvoiceStatus invoice={i} /> },
  delivery: { accessor: 'delivery', title: billingText.delivery, wide: true, value: (i) => billingText.deliveries[i.delivery?.state ?? 'not_sent'], render: (i) => <DeliveryState invoice={i} /> },
} satisfies Record<string, Column<Invoice>>;
