import { Button, CloseButton, Group, NativeSelect, Stack, Text, TextInput } from '@mantine/core';
import { IconPlus } from '@tabler/icons-react';
import type { FormEvent } from 'react';

import { api } from '../../../api/client';
import { useWrite } from '../../../api/hooks';
import { decimalsOf, isNumber, type Typed } from '../../../numbers';
import { useDraft } from '../../../parts/draft';
import { FormProblem } from '../../../parts/form';
import { NumberField } from '../../../parts/NumberField';
import { text as shared } from '../../../text/common';
import { invoicesText as text } from '../../../text/invoices';
import { billingText } from '../../../text/vendors-billing';
import { issuing, type Invoice } from './data';

interface Row {
  description: string;
  credit: boolean;
  amount: Typed;
}

const blank: Row = { description: '', credit: true, amount: '' };
const mostRows = 10;
const directions = [{ value: 'credit', label: text.credit }, { value: 'charge', label: text.charge }];

function rowsOf(draft: Invoice): Row[] {
  const rows = draft.line_items.filter((l) => l.kind === 'correction').map((l) => ({ description: l.description, credit: l.amount < 0, amount: Math.abs(l.amount) }));
  return rows.length === 0 ? [blank] : rows;
}

/** The lines that the seller adds to a draft: credits and charges. */
export function Corrections({ draft, onClose }: { draft: Invoice; onClose: () => void }) {
  const [{ rows }, setForm, forget] = useDraft(`corrections ${draft.invoice_id}`, () => ({ rows: rowsOf(draft) }));
  const change = (at: number, to: Partial<Row>): void => setForm({ rows: rows.map((row, n) => (n === at ? { ...row, ...to } : row)) });
  const close = (): void => {
    forget();
    onClose();
  };
  const items = rows.map((row) => ({ description: row.description.trim(), amount: Number(row.amount) * (row.credit ? -1 : 1) }));
  const save = useWrite(() => api.PUT(issuing('/drafts/{id}/corrections'), { params: { path: { id: draft.invoice_id } }, body: { items } }), { stale: ['invoices'], failed: 'self', onSuccess: close });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (rows.every((row) => isNumber(row.amount))) save.mutate(undefined);
  };
  return (
    <form onSubmit={submit}>
      <Stack gap="md">
        <Text size="sm" c="dimmed">{text.correctionsText}</Text>
        {rows.map((row, n) => (
          <Group key={n} gap="xs" align="flex-start">
            <TextInput flex="3 1 220px" label={billingText.line} required withAsterisk={false} data-autofocus maxLength={200} value={row.description} error={save.error?.field(`items/${n}/description`)} onChange={(e) => change(n, { description: e.currentTarget.value })} />
            <NativeSelect label={text.direction} data={directions} value={row.credit ? 'credit' : 'charge'} onChange={(e) => change(n, { credit: e.currentTarget.value === 'credit' })} />
            <NumberField flex="1 1 130px" label={billingText.amount} required decimals={decimalsOf(draft.currency)} unit={draft.currency} value={row.amount} error={save.error?.field(`items/${n}/amount`)} onChange={(amount) => change(n, { amount })} />
            <CloseButton mt={28} aria-label={text.removeLine(n + 1)} onClick={() => setForm({ rows: rows.toSpliced(n, 1) })} />
          </Group>
        ))}
        <FormProblem error={save.error} shown={rows.flatMap((_, n) => [`items/${n}/description`, `items/${n}/amount`])} />
        <Group gap="xs">
          <Button variant="default" mr="auto" leftSection={<IconPlus size={16} />} disabled={rows.length >= mostRows} onClick={() => setForm({ rows: [...rows, blank] })}>{text.addLine}</Button>
          <Button variant="default" onClick={close}>{shared.actions.cancel}</Button>
          <Button type="submit" loading={save.isPending}>{shared.actions.save}</Button>
        </Group>
      </Stack>
    </form>
  );
}
