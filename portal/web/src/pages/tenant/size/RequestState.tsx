import { Button, Group, Stack, Text } from '@mantine/core';

import { api } from '../../../api/client';
import { useWrite } from '../../../api/hooks';
import { useMay } from '../../../api/session';
import { When, useNow } from '../../../parts/When';
import { sizeText } from '../../../text/right-size';
import { asUnits } from '../../../text/weights';
import type { SeatRequest } from './data';

const text = sizeText.request;

/** How long an answer is shown. */
const answerMillis = 7 * 24 * 3_600_000;

export function Withdraw({ request }: { request: SeatRequest }) {
  const withdraw = useWrite(() => api.DELETE('/api/v1/licenses/{id}/seat-request', { params: { path: { id: request.license_id } } }), {
    stale: ['seat-requests', 'today', 'license', 'right-size'],
    done: ({ status }) => (status === 'withdrawn' ? text.withdrawn : text.answered),
  });
  return useMay('manage_settings') && (
    <Button size="compact-xs" variant="default" loading={withdraw.isPending} aria-label={sizeText.ask.of(text.withdraw, request.product_name)} onClick={() => withdraw.mutate(undefined)}>{text.withdraw}</Button>
  );
}

function said(request: SeatRequest): string | undefined {
  if (request.status === 'open') return text.open(request.commit_qty, request.commit_qty_before);
  if (request.status === 'declined') return text.declined(request.commit_qty);
  return request.granted_commit_qty === null ? undefined : text.granted(request.granted_commit_qty);
}

/** A request that is open, or was answered lately. */
export function RequestState({ request }: { request: SeatRequest }) {
  const now = useNow();
  const open = request.status === 'open';
  const words = said(request);
  if (words === undefined || (request.answered_at !== null && now - Date.parse(request.answered_at) > answerMillis)) return null;
  return (
    <Group className="card" p="md" gap="xs" justify="space-between" role="status">
      <Stack gap={2} flex={1} miw={200} style={{ overflowWrap: 'anywhere' }}>
        <Text size="sm" fw={500}>{asUnits(words, request.units)}</Text>
        {request.answer !== '' && <Text size="sm" style={{ whiteSpace: 'pre-line' }}>{request.answer}</Text>}
        <Text size="xs" c="dimmed">{open && `${request.asked_by} · `}<When at={request.answered_at ?? request.asked_at} /></Text>
      </Stack>
      {open && <Withdraw request={request} />}
    </Group>
  );
}
