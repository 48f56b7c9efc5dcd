import { Blockquote, Button, Group, Modal, Stack, Text, Textarea } from '@mantine/core';
import { useQueryClient, type UseQueryResult } from '@tanstack/react-query';
import { useEffect, useState, type FormEvent } from 'react';

import { api, type Schemas } from '../../api/client';
import { useApi, useWrite } from '../../api/hooks';
import type { Problem } from '../../api/problem';
import { useMay } from '../../api/session';
import { FormProblem } from '../../parts/form';
import { changesText } from '../../text/changes';
import { requestsText as text } from '../../text/seat-requests';
import { SeatsForm } from './ChangeSeats';
import { useLicense } from './data';
import { Scheduled } from './Scheduled';

export type SeatRequest = Schemas['SeatRequest'];

const requestsMillis = 60_000;
const stale = ['seat-requests', 'today', 'licenses', 'license', 'overview'];

export function useRequests(): UseQueryResult<Schemas['SeatRequests'], Problem> {
  return useApi(['seat-requests'], (signal) => api.GET('/api/v1/seat-requests', { signal }), { refetchInterval: requestsMillis, staleTime: 0 });
}

export function customerOf({ license }: SeatRequest): string {
  return license?.company_name || (license?.tenant_id ?? '');
}

const asks = (r: SeatRequest): string => text.asks(customerOf(r), r.product_name, r.commit_qty_before, r.commit_qty, r.units);

/** The button of a license's page, while its customer waits for an answer. */
export function AnswerButton({ license }: { license: string }) {
  const request = useRequests().data?.items.find((r) => r.license_id === license);
  const [opened, setOpened] = useState(false);
  if (!useMay('manage_licenses') || request === undefined) return null;
  return (
    <>
      {request.status === 'open' && <Button onClick={() => setOpened(true)}>{text.answerRequest}</Button>}
      {opened && <AnswerRequest request={request} onClose={() => setOpened(false)} />}
    </>
  );
}

/** Grants a request by amending its license, or declines it. */
export function AnswerRequest({ request, onClose }: { request: SeatRequest; onClose: () => void }) {
  const [declining, setDeclining] = useState(false);
  const path = { id: request.license_id };
  const { license } = request;
  const whole = useLicense(request.license_id).data;
  const customer = customerOf(request);
  const grant = useWrite((body: Schemas['SeatGrant']) => api.POST('/api/v1/licenses/{id}/seat-request/grant', { params: { path }, body }), { stale, done: text.granted(customer), failed: 'self', onSuccess: onClose });
  const decline = useWrite((answer: string) => api.POST('/api/v1/licenses/{id}/seat-request/decline', { params: { path }, body: { request_id: request.request_id, answer } }), { stale, done: text.declined(customer), failed: 'self', onSuccess: onClose });
  const error = declining ? decline.error : grant.error;
  const client = useQueryClient();
  useEffect(() => {
    if (error !== null) void client.invalidateQueries({ queryKey: ['seat-requests'] }); // request or license may have changed
  }, [error, client]);
  const open = request.status === 'open' || grant.isPending || decline.isPending;
  return (
    <Modal opened onClose={onClose} title={text.answerRequest}>
      <Stack gap="sm" style={{ overflowWrap: 'anywhere' }}>
        <Text size="sm">{asks(request)}</Text>
        {request.note !== '' && <Blockquote p="sm" fz="sm" color="gray" style={{ whiteSpace: 'pre-line' }}>{request.note}<Text size="xs">{request.asked_by}</Text></Blockquote>}
        {open ? <FormProblem error={error} shown={['commit_qty', 'commit_fee_monthly', 'answer']} /> : <Text size="sm" fw={500} role="status">{text.over} ({text.statuses[request.status]})</Text>}
        {open && declining && <Decline busy={decline.isPending} error={error} onSend={decline.mutate} onBack={() => setDeclining(false)} />}
        {open && !declining && whole !== undefined && <Scheduled license={whole}><Text size="sm">{changesText.form.replaces}</Text></Scheduled>}
        {open && !declining && license !== undefined && (
          // What was prefilled for another request or other terms must not be sent.
          <SeatsForm
            key={`${request.request_id} ${license.revision}`} id={request.license_id} now={license} units={request.units} first={request.commit_qty} busy={grant.isPending} error={error}
            onSend={(seats, fee) => grant.mutate({ request_id: request.request_id, license_revision: license.revision, commit_qty: seats, commit_fee_monthly: fee })}
          >
            <Button variant="default" onClick={() => setDeclining(true)}>{text.decline}</Button>
          </SeatsForm>
        )}
      </Stack>
    </Modal>
  );
}

function Decline({ busy, error, onSend, onBack }: { busy: boolean; error: Problem | null; onSend: (answer: string) => void; onBack: () => void }) {
  const [answer, setAnswer] = useState('');
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    onSend(answer);
  };
  return (
    <form onSubmit={submit}>
      <Stack gap="sm">
        <Textarea ref={focus} label={text.reason} rows={3} maxLength={2000} value={answer} onChange={(e) => setAnswer(e.currentTarget.value)} error={error?.field('answer')} />
        <Group justify="flex-end" gap="xs">
          <Button variant="default" onClick={onBack}>{text.back}</Button>
          <Button type="submit" loading={busy}>{text.declineRequest}</Button>
        </Group>
      </Stack>
    </form>
  );
}

/** The button that led here is gone, and the focus with it. */
function focus(field: HTMLTextAreaElement | null): void {
  field?.focus();
}
