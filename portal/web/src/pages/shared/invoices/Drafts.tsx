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
import { periodOf } from './covered';
import { issuing, pathTo, undecided, undecidedFor, useInvoiceSettings, type Invoice } from './data';
import { gapsOf } from './Gaps';

function completeness(i: Invoice): string {
  const why = undecidedFor(i);
  if (why !== undefined) return text.undecided[why].status;
  if (i.held === true) return i.gaps.length === 0 ? text.maybeIssued : text.statuses.held;
  return i.gaps.length === 0 ? text.complete : text.incomplete;
}

function Status({ draft }: { draft: Invoice }) {
  return <StatusBadge status="gaps" mood={draft.gaps.length === 0 && undecidedFor(draft) === undefined ? 'good' : 'warn'} label={completeness(draft)} />;
}

function Completeness({ draft }: { draft: Invoice }) {
  const lacks = gapsOf(draft).map((gap) => text.gaps[gap]).join(' · ');
  return (
    <>
      <Status draft={draft} />
      <Text size="xs" c="dimmed" maw={360} style={{ whiteSpace: 'normal' }}>{lacks}</Text>
    </>
  );
}

/** On a phone, the days and the status tell a customer's drafts apart. */
function Customer({ draft }: { draft: Invoice }) {
  return (
    <>
      <Anchor component={Link} to={pathTo('drafts', draft.invoice_id)} inherit fw={500}>{draft.buyer.name}</Anchor>
      <Text size="xs" c="dimmed" hiddenFrom="sm" style={{ whiteSpace: 'normal' }}>{periodOf(draft)}</Text>
      <Text size="xs" component="div" hiddenFrom="sm"><Status draft={draft} /></Text>
    </>
  );
}

const columns: readonly Column<Invoice>[] = [
  { ...c.customer, wide: false, render: (i) => <Customer draft={i} /> },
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

export function dismissDraft(draft: Invoice) {
  return api.POST(issuing('/drafts/{id}/dismiss'), { params: { path: { id: draft.invoice_id } } });
}

const stale = ['invoices', 'today'];

const actions: readonly BulkAction<Invoice>[] = [
  { label: text.issue, question: text.issueQuestion, text: text.issueText, done: text.issuedSome, run: issueDraft, stale },
  { label: text.dismiss, question: text.dismissQuestion, text: text.dismissText, done: text.dismissedSome, applies: (i) => undecidedFor(i) !== undefined, run: dismissDraft, stale, danger: true },
];

type Why = (typeof undecided)[number];

/** One request issues only so many months. */
async function issueAll(why: Why) {
  const once = () => api.POST(issuing('/drafts/issue'), { params: { query: { held_for: why } } });
  const next = (answer: Awaited<ReturnType<typeof once>>): ReturnType<typeof once> =>
    answer.data !== undefined && answer.data.months_left > 0 && answer.data.periods.length > 0 ? once().then(next) : Promise.resolve(answer);
  return next(await once());
}

/** Says why some drafts wait, and issues or dismisses them all. */
function Undecided({ why, monthsLeft, manages }: { why: Why; monthsLeft: number; manages: boolean }) {
  const [open, setOpen] = useState<'issue' | 'dismiss'>();
  const close = (): void => setOpen(undefined);
  const words = text.undecided[why];
  const issue = useWrite(() => issueAll(why), { stale, done: (all) => (all.incomplete === undefined ? text.issuedAll : text.incompleteLeft(all.incomplete)), failed: 'self', onSuccess: close });
  const dismiss = useWrite(() => api.POST(issuing('/drafts/dismiss'), { params: { query: { held_for: why } } }), { stale, done: text.dismissedAll, failed: 'self', onSuccess: close });
  return (
    <Group className="card no-print" justify="space-between" p="sm" px="md" gap="xs" role="group" aria-label={words.status}>
      <Text size="sm" maw={640}><Text span inherit fw={600}>{words.status}.</Text> {words.text} {monthsLeft > 0 && text.monthsLeft(monthsLeft)}</Text>
      {manages && (
        <Group gap="xs">
          <Button variant="default" size="xs" onClick={() => setOpen('issue')}>{text.issueAll}</Button>
          <Button variant="default" size="xs" onClick={() => setOpen('dismiss')}>{text.dismissAll}</Button>
        </Group>
      )}
      <ConfirmByName opened={open === 'issue'} onClose={close} title={words.issueQuestion} action={text.issue} danger={false} busy={issue.isPending} error={issue.error} onConfirm={() => issue.mutate(undefined)}>
        {text.issueText}
      </ConfirmByName>
      <ConfirmByName opened={open === 'dismiss'} onClose={close} title={words.dismissQuestion} action={text.dismiss} busy={dismiss.isPending} error={dismiss.error} onConfirm={() => dismiss.mutate(undefined)}>
        {text.dismissText}
      </ConfirmByName>
    </Group>
  );
}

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

/** The invoices that are about to be issued or are held, while there are any. */
export function Drafts({ list, monthsLeft }: { list: List<Invoice>; monthsLeft: number }) {
  const navigate = useNavigate();
  const manages = useMay('manage_billing');
  if (list.items.length === 0 && list.error === null) return null;
  return (
    <Stack gap="sm" mb="xl" component="section" aria-label={text.drafts}>
      <Group justify="space-between">
        <Title order={2}>{text.drafts}</Title>
        {manages && <AlreadyInvoiced />}
      </Group>
      {undecided.filter((why) => list.items.some((i) => i.held_for === why)).map((why) => <Undecided key={why} why={why} monthsLeft={why === 'credit' ? 0 : monthsLeft} manages={manages} />)}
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
