import { Button, Group, Modal, Stack } from '@mantine/core';
import { useState, type FormEvent, type ReactNode } from 'react';

import { api, type Schemas } from '../../api/client';
import { useWrite } from '../../api/hooks';
import type { Problem } from '../../api/problem';
import { formatMoney } from '../../format';
import { decimalsOf, isNumber, type Typed } from '../../numbers';
import { LiveQuote } from '../../parts/ChangeQuote';
import { FormProblem } from '../../parts/form';
import { NumberField } from '../../parts/NumberField';
import { changesText } from '../../text/changes';
import { text as shared } from '../../text/common';
import { requestsText as text } from '../../text/seat-requests';
import { vendorText } from '../../text/vendors';
import { asUnits } from '../../text/weights';
import { proposedFee, seatChangeOf, type SeatsAndFee } from './amend';
import type { License } from './data';
import { staleByLicenses } from './sales';

/** What an amendment would come to, or `instead` the license's end. */
export function QuoteOf({ id, change, instead }: { id: string; change?: Schemas['LicenseChange' | 'Waiver']; instead?: 'revoke' | 'annul' | 'waive' }) {
  return <LiveQuote of={[id, change, instead]} ask={(signal) => api.POST('/api/v1/licenses/{id}/quote', { params: { path: { id }, query: { instead } }, body: change as Schemas['LicenseChange'], signal })} />;
}

export const changeLabel = (license: License): string => asUnits(changesText.changeSeats, license.entitlement.weights !== undefined);

/** Changes a license's committed seats and their fee. It is closed without a license. */
export function ChangeSeats({ license, onClose }: { license: License | undefined; onClose: () => void }) {
  return license !== undefined && <Modal opened onClose={onClose} title={`${changeLabel(license)}: ${license.product.name}`}><Change license={license} onClose={onClose} /></Modal>;
}

function Change({ license: { license_id: id, entitlement }, onClose }: { license: License; onClose: () => void }) {
  const [now] = useState({ ...entitlement, ...entitlement.pricing });
  const amend = useWrite((body: Schemas['LicenseChange']) => api.PATCH('/api/v1/licenses/{id}', { params: { path: { id } }, body }), {
    stale: [...staleByLicenses, 'seat-requests'], done: vendorText.license.amended(id), failed: 'self', onSuccess: onClose,
  });
  return (
    <Stack gap="sm">
      <FormProblem error={amend.error} shown={[]} />
      <SeatsForm id={id} now={now} units={entitlement.weights !== undefined} first={now.commit_qty} busy={amend.isPending} error={null} onSend={(seats, fee) => amend.mutate(seatChangeOf(now, seats, fee))}>
        <Button variant="default" onClick={onClose}>{shared.actions.cancel}</Button>
      </SeatsForm>
    </Stack>
  );
}

interface Props {
  id: string;
  now: SeatsAndFee;
  units: boolean | undefined;
  /** The seats that the form begins with. */
  first: number;
  busy: boolean;
  error: Problem | null;
  onSend: (seats: number, fee: number) => void;
  /** The other button. */
  children: ReactNode;
}

/** Committed seats and their fee, which follows them until it is typed, above their quote. */
export function SeatsForm({ id, now, units, first, busy, error, onSend, children }: Props) {
  const [seats, setSeats] = useState<Typed>(first);
  const [typed, setTyped] = useState<Typed>();
  const fee = typed ?? proposedFee(now, seats);
  const ready = isNumber(seats) && isNumber(fee) && (seats !== now.commit_qty || fee !== now.commit_fee_monthly || first !== now.commit_qty);
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (ready) onSend(seats, fee);
  };
  return (
    <form onSubmit={submit}>
      <Stack gap="sm">
        <NumberField data-autofocus required label={asUnits(text.seats, units)} description={asUnits(changesText.seatsNow(now.commit_qty), units)} decimals={0} most={100_000_000} value={seats} onChange={setSeats} error={error?.field('commit_qty')} />
        <NumberField required label={text.fee} description={asUnits(text.feeNow(formatMoney(now.commit_fee_monthly, now.currency)), units)} decimals={decimalsOf(now.currency)} unit={now.currency} value={fee} onChange={setTyped} error={error?.field('commit_fee_monthly')} />
        {ready && <QuoteOf id={id} change={seatChangeOf(now, seats, fee)} />}
        <Group justify="flex-end" gap="xs">
          {children}
          <Button type="submit" loading={busy} disabled={!ready}>{asUnits(changesText.changeSeats, units)}</Button>
        </Group>
      </Stack>
    </form>
  );
}
