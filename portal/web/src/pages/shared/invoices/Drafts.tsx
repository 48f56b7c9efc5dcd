import { Anchor, Button, Group, Stack, Text, Title } from '@mantine/core';
import { useState } from 'react';
import { Link, useNavigate } from 'react-router';

import { api } from '../../../api/client';
import { useWrite, type List } from '../../../api/hooks';
import { useMay } from '../../../api/session';
import { formatMonth } from '../../../format';
import { ConfirmByName } from '../../../parts/ConfirmByName';
import { DataTable, type BulkAction, type Column } from '../../../parts/DataTable';
import { StatusBadge } from '../../../parts/StatusBadge';
import { invoicesText as text } from '../../../text/invoices';
import { columns as c } from './columns';
import { issuing, pathTo, useInvoiceSettings, type Invoice } from './data';
import { gapsOf } from './Gaps';

function completeness(i: Invoice): string {
  if (i.held === true) return i.gaps.length === 0 ? text.maybeIssued : text.statuses.held;
  return i.gaps.length === 0 ? text.complete : text.incomplete;
}

function Completeness({ draft }: { draft: Invoice }) {
  const lacks = gapsOf(draft).map((gap) => text.gaps[gap]).join(' · ');
  return (
    <>
      <StatusBadge status="gaps" mood={draft.gaps.length === 0 ? 'good' : 'warn'} label={completeness(draft)} />
      <Text size="xs" c="dimmed" maw={360} style={{ whiteSpace: 'normal' }}>{lacks}</Text>
    </>
  );
}

const columns: readonly Column<Invoice>[] = [
  { ...c.customer, wide: false, render: (i) => <Anchor component={Link} to={pathTo('drafts', i.invoice_id)} inherit fw={500}>{i.buyer.name}</Anchor> },
  c.period,
  { ...c.date, title: text.issueDate },
  c.order,
  c.net,
  c.total,
  { accessor: 'gaps', title: text.status, wide: true, value: completeness, render: (i) => <Completeness draft={i} /> },
];

export function issueDraft(draft: Invoice) {
  return api.POST(issuing('/drafts/{id}/issue'), { params: { path: { id: draft.invoice_id } } });
}

const actions: readonly BulkAction<Invoice>[] = [{ label: text.issue, question: text.issueQuestion, text: text.issueText, done: text.issuedSome, run: issueDraft, stale: ['invoices'] }];

/** Counts the held drafts as billed, for a seller that has invoiced them elsewhere. */
function AlreadyInvoiced() {
  const [opened, setOpened] = useState(false);
  const { held_drafts: held = 0, invoiced_through: through, paused } = useInvoiceSettings().data ?? {};
  const close = (): void => setOpened(false);
  const count = useWrite(() => api.POST(issuing('/resume'), { body: { invoiced_through: through, including_held: true } }), { stale: ['invoices'], done: text.elsewhereDone, failed: 'self', onSuccess: close });
  if (held === 0 || !through || paused === true) return null;
  return (
    <>
      <Button variant="default" size="xs" onClick={() => setOpened(true)}>{text.elsewhere}</Button>
      <ConfirmByName opened={opened} onClose={close} title={text.elsewhereQuestion} action={text.elsewhereAction} busy={count.isPending} error={count.error} onConfirm={() => count.mutate(undefined)}>
        {text.elsewhereText(formatMonth(through))}
      </ConfirmByName>
    </>
  );
}

/** The invoices that are about to be issued or wait for details, while there are any. */
export function Drafts({ list }: { list: List<Invoice> }) {
  const navigate = useNavigate();
  const manages = useMay('manage_billing');
  if (list.items.length === 0 && list.error === null) return null;
  return (
    <Stack gap="sm" mb="xl" component="section" aria-label={text.drafts}>
      <Group justify="space-between">
        <Title order={2}>{text.drafts}</Title>
        {manages && <AlreadyInvoiced />}
      </Group>
      <DataTable<Invoice>
        label={text.drafts}
        name="drafts"
        list={list}
        columns={columns}
        id={(i) => i.invoice_id}
        pageSize={10}
        actions={manages ? actions : undefined}
        empty={{ title: text.drafts, text: '' }}
        onRowClick={(i) => void navigate(pathTo('drafts', i.invoice_id))}
      />
    </Stack>
  );
}
