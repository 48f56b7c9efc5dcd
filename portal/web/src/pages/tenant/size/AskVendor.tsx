import { Button, Group, Modal, Skeleton, Stack, Text, Textarea } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { useState, type FormEvent } from 'react';

import { api, type Schemas } from '../../../api/client';
import { useApi, useWrite } from '../../../api/hooks';
import { isNumber, type Typed } from '../../../numbers';
import { LiveQuote, useQuote } from '../../../parts/ChangeQuote';
import { NumberField } from '../../../parts/NumberField';
import { ProblemAlert } from '../../../parts/ProblemAlert';
import { FormProblem } from '../../../parts/form';
import { changesText } from '../../../text/changes';
import { text as shared } from '../../../text/common';
import { sizeText as text } from '../../../text/right-size';
import { asUnits } from '../../../text/weights';
import { comparison, type Size } from './data';

const typingMillis = 250;
const mostSeats = 100_000_000;

function useSize(id: string, seats: number | undefined, enabled: boolean) {
  return useApi<Size>(['right-size', id, seats ?? 'suggested'], (signal) => api.GET('/api/v1/licenses/{id}/right-size', { params: { path: { id }, query: { commit_qty: seats } }, signal }), { enabled });
}

/** Asks a license's vendor for a number of committed seats: `seats`, or else the suggested one. */
export function AskVendor({ id, product, seats, known, onClose }: { id: string; product: string; seats?: number; known?: Size; onClose: () => void }) {
  const query = useSize(id, undefined, known === undefined);
  const size = known ?? query.data;
  return (
    <Modal opened onClose={onClose} title={`${asUnits(changesText.changeSeats, size?.units)}: ${product}`}>
      {size !== undefined && <Form size={size} first={seats ?? size.alternative?.commit_qty ?? size.current.commit_qty + 1} onClose={onClose} />}
      {size === undefined && (query.error === null ? <Skeleton h={340} /> : <ProblemAlert error={query.error} onRetry={() => void query.refetch()} />)}
    </Modal>
  );
}

function Form({ size, first, onClose }: { size: Size; first: number; onClose: () => void }) {
  const { license_id: id, current } = size;
  const [seats, setSeats] = useState<Typed>(first);
  const [note, setNote] = useState('');
  const [settled] = useDebouncedValue(seats, typingMillis);
  const same = seats === current.commit_qty;
  const suggested = size.alternative?.commit_qty === seats;
  const tried = useSize(id, isNumber(settled) ? settled : undefined, isNumber(settled) && !suggested && !same).data;
  const other = [size.alternative, tried?.alternative].find((c) => !same && c?.commit_qty === seats);
  const quote = useQuote([id, seats], (signal) => api.GET('/api/v1/licenses/{id}/quote', { params: { path: { id }, query: { commit_qty: Number(seats) } }, signal }), isNumber(seats) && !same);
  const ask = useWrite((body: Schemas['NewSeatRequest']) => api.PUT('/api/v1/licenses/{id}/seat-request', { params: { path: { id } }, body }), {
    stale: ['seat-requests', 'today'], done: text.ask.sent, failed: 'self', onSuccess: onClose,
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (isNumber(seats) && !same) ask.mutate({ commit_qty: seats, note });
  };
  return (
    <form ref={focusSeats} onSubmit={submit}>
      <Stack gap="sm">
        <NumberField data-autofocus required label={asUnits(text.committed, size.units)} description={text.ask.now(current.commit_qty, size.peak)} decimals={0} most={mostSeats} value={seats} onChange={setSeats} error={same ? text.ask.same : ask.error?.field('commit_qty')} />
        {isNumber(seats) && !same && <LiveQuote quote={quote} />}
        <Text size="xs" c="dimmed">{asUnits(text.ask.terms, size.units)} {other && text.ask.past(comparison(size, other))}</Text>
        <Textarea label={text.ask.note} rows={2} maxLength={2000} value={note} onChange={(e) => setNote(e.currentTarget.value)} error={ask.error?.field('note')} />
        <FormProblem error={ask.error} shown={['commit_qty', 'note']} />
        <Group justify="flex-end" gap="xs">
          <Button variant="default" onClick={onClose}>{shared.actions.cancel}</Button>
          <Button type="submit" loading={ask.isPending}>{text.ask.send}</Button>
        </Group>
      </Stack>
    </form>
  );
}

/** The form may come after its dialog has placed the focus. */
function focusSeats(form: HTMLFormElement | null): void {
  form?.querySelector('input')?.focus();
}
