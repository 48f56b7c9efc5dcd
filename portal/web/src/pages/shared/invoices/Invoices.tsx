import { Anchor, Box, Button, Group, Modal, Select, SimpleGrid, Skeleton, Stack, Text, Title } from '@mantine/core';
import { IconPlayerPlay } from '@tabler/icons-react';
import { useState, type FormEvent } from 'react';
import { Link } from 'react-router';

import { api } from '../../../api/client';
import { listOf, useApi, useWrite } from '../../../api/hooks';
import { formatCount, formatMoney, formatMonth } from '../../../format';
import { locale } from '../../../language';
import { useMonth } from '../../../parts/month';
import { Notice } from '../../../parts/Notice';
import { PageHeader } from '../../../parts/PageHeader';
import { lastMonths } from '../../../parts/period';
import { ProblemAlert } from '../../../parts/ProblemAlert';
import { Restricted } from '../../../parts/Restricted';
import { Stat } from '../../../parts/Stat';
import { useFilters, type Filter } from '../../../parts/UrlFilters';
import { text as shared } from '../../../text/common';
import { detailsText } from '../../../text/invoice-details';
import { invoicesText as text } from '../../../text/invoices';
import { billingText } from '../../../text/vendors-billing';
import { periodOf } from './covered';
import { customerOf, isOperator, issuing, paths, pathTo, paymentStates, useDrafts, useInvoices, useInvoiceSettings, type Invoice, type Narrowed } from './data';
import { Drafts } from './Drafts';
import { InvoiceTable } from './InvoiceTable';

const months = 24;

/** The invoices that a vendor, or the platform, has issued or is about to. */
export default function Invoices() {
  const { asked: period, wrong } = useMonth('period', billingText.allMonths);
  const { customer, payment_state: state } = useFilters(['customer', 'payment_state']);
  const narrowed = { period, customer, payment_state: paymentStates.find((known) => known === state) };
  const list = useInvoices(narrowed);
  const all = useInvoices({});
  const drafts = useDrafts();
  const settings = useInvoiceSettings();
  const [running, setRunning] = useState(false);
  const run = (
    <Restricted to="manage_billing">
      <Button variant="default" leftSection={<IconPlayerPlay size={16} />} onClick={() => setRunning(true)}>{billingText.run}</Button>
    </Restricted>
  );
  return (
    <>
      <PageHeader title={text.invoices} description={isOperator ? text.operatorDescription : text.description} actions={run} />
      {/* What may stand above the table is waited for, so that the table doesn't jump. */}
      {drafts.isPending || settings.isPending ? <Skeleton h={420} /> : (
        <>
          {settings.data?.paused === true && (
            <Notice mood="warn" title={detailsText.resume.title}><Anchor component={Link} to={paths.settings} size="sm">{detailsText.resume.action}</Anchor></Notice>
          )}
          {(settings.data?.gaps?.length ?? 0) > 0 && <SetUp unnamed={settings.data?.seller.name === ''} />}
          {wrong}
          <Drafts list={listOf(drafts, drafts.data?.items)} monthsLeft={drafts.data?.months_left ?? 0} />
          {drafts.data !== undefined && drafts.data.items.length > 0 && <Title order={2} mb="sm">{text.statuses.issued}</Title>}
          <Sums narrowed={narrowed} />
          <InvoiceTable list={list} filters={filtersOf(all.items)} />
        </>
      )}
      <Modal opened={running} onClose={() => setRunning(false)} title={billingText.run}><Run onClose={() => setRunning(false)} /></Modal>
    </>
  );
}

function filtersOf(invoices: readonly Invoice[]): Filter[] {
  const customers = new Map(invoices.toReversed().map((i) => [customerOf(i), i.buyer.name]));
  return [
    { name: 'period', label: text.run, kind: 'select', options: lastMonths(months, -1).map((value) => ({ value, label: formatMonth(value) })) },
    { name: 'customer', label: text.customer, kind: 'select', options: Array.from(customers, ([value, label]) => ({ value, label })).toSorted((a, b) => a.label.localeCompare(b.label, locale)) },
    { name: 'payment_state', label: text.status, kind: 'select', options: paymentStates.map((value) => ({ value, label: text.statuses[value] })) },
  ];
}

function SetUp({ unnamed }: { unnamed: boolean }) {
  return (
    <Group className="card no-print" justify="space-between" p="sm" px="md" mb="md" gap="xs" role="note">
      <Text size="sm">{isOperator && unnamed ? text.setUpOperator : text.setUp}</Text>
      <Anchor component={Link} to={paths.settings} size="sm">{text.setUpAction}</Anchor>
    </Group>
  );
}

const figures = [['total', text.net], ['tax', text.tax], ['total_with_tax', text.total]] as const;

/** The sums of the chosen invoices: large in the most common currency, the others below. */
function Sums({ narrowed }: { narrowed: Narrowed }) {
  const query = useApi(['invoices', 'sums', narrowed], (signal) => api.GET(issuing('/invoices/sums'), { params: { query: narrowed }, signal }));
  const sums = query.data?.items.toSorted((a, b) => b.count - a.count) ?? [];
  return (
    <SimpleGrid cols={{ base: 1, sm: 3 }} spacing="md" mb="md">
      {figures.map(([field, label]) => {
        const [first = '–', ...others] = sums.map((sum) => formatMoney(sum[field], sum.currency));
        return (
          <Box key={field} role="group" aria-label={label} visibleFrom={field === 'total_with_tax' ? undefined : 'sm'}>
            <Stat label={label} value={first} hint={others.map((other) => `+ ${other}`).join(' ') || '\u00a0'} pending={query.isPending} />
          </Box>
        );
      })}
    </SimpleGrid>
  );
}

function Run({ onClose }: { onClose: () => void }) {
  const over = lastMonths(months, -1);
  const [period, setPeriod] = useState(over[0] ?? '');
  const run = useWrite((p: string) => api.POST(issuing('/invoices/run'), { params: { query: { period: p, including_held: false } } }), {
    stale: ['invoices'],
    done: (r) => billingText.ran(formatMonth(r.period), formatCount(r.issued.length), formatCount(r.known)),
    failed: 'self',
    onSuccess: (r) => {
      if (r.held === undefined) onClose();
    },
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    run.mutate(period);
  };
  if (run.data?.held !== undefined) return <Held period={run.data.period} />;
  return (
    <form onSubmit={submit}>
      <Stack gap="md">
        <Text size="sm" c="dimmed">{billingText.runText}</Text>
        <Select label={billingText.month} allowDeselect={false} data={over.map((value) => ({ value, label: formatMonth(value) }))} value={period} onChange={(v) => v !== null && setPeriod(v)} />
        {run.error !== null && <ProblemAlert error={run.error} />}
        <Group justify="flex-end" gap="xs">
          <Button variant="default" onClick={onClose}>{shared.actions.cancel}</Button>
          <Button type="submit" loading={run.isPending}>{billingText.run}</Button>
        </Group>
      </Stack>
    </form>
  );
}

/** The drafts that a run has left. */
function Held({ period }: { period: string }) {
  const drafts = useApi(['invoices', 'drafts', period], (signal) => api.GET(issuing('/drafts'), { params: { query: { period } }, signal }));
  return (
    <Stack gap="xs">
      <Text size="sm">{billingText.stillHeld}</Text>
      {drafts.error !== null && <ProblemAlert error={drafts.error} />}
      {drafts.data?.items.map((i) => <Anchor key={i.invoice_id} component={Link} to={pathTo('drafts', i.invoice_id)} size="sm">{i.buyer.name}, {periodOf(i)}, {formatMoney(i.total, i.currency)}</Anchor>)}
    </Stack>
  );
}
