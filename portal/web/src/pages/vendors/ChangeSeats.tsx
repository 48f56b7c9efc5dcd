import { Button, Group, Modal, SimpleGrid, Stack, Text, TextInput } from '@mantine/core';
import { useState, type FormEvent, type ReactNode } from 'react';

import { api, type Schemas } from '../../api/client';
import { useWrite } from '../../api/hooks';
import type { Problem } from '../../api/problem';
import { formatMoney } from '../../format';
import { decimalsOf, isNumber, type Typed } from '../../numbers';
import { LiveQuote, useQuote } from '../../parts/ChangeQuote';
import { FormProblem } from '../../parts/form';
import { NumberField } from '../../parts/NumberField';
import { today } from '../../parts/period';
import { changesText } from '../../text/changes';
import { text as shared } from '../../text/common';
import { requestsText as text } from '../../text/seat-requests';
import { vendorText } from '../../text/vendors';
import { asUnits } from '../../text/weights';
import { proposedFee, seatChangeOf, type SeatsAndFee } from './amend';
import type { License } from './data';
import { staleByLicenses } from './sales';
import { Scheduled } from './Scheduled';

interface Quoted {
  id: string;
  change?: Schemas['LicenseChange' | 'Waiver'] | undefined;
  instead?: 'revoke' | 'annul' | 'waive' | undefined;
}

export function useQuoteOf({ id, change, instead }: Quoted) {
  return useQuote([id, change, instead], (signal) => api.POST('/api/v1/licenses/{id}/quote', { params: { path: { id }, query: { instead } }, body: change as Schemas['LicenseChange'], signal }), (change ?? instead) !== undefined);
}

/** What an amendment would come to, or `instead` the license's end. */
export function QuoteOf(props: Quoted) {
  return <LiveQuote quote={useQuoteOf(props)} />;
}

/** The day from which an amendment applies, above its quote. Until the vendor names a `day`, it is that of the quote, or the `first`. */
export function DatedQuote({ id, change, day, onDay, first = today(), error, children }: Quoted & { day: string | undefined; onDay: (day: string | undefined) => void; first?: string | undefined; error?: string | undefined; children?: ReactNode }) {
  const quote = useQuoteOf({ id, change });
  // The last day stays while the next quote comes.
  const [quoted, setQuoted] = useState(first);
  const latest = change === undefined ? first : (quote.data?.from ?? quoted);
  if (day === undefined && latest !== quoted) setQuoted(latest);
  return (
    <>
      <SimpleGrid cols={{ base: 1, xs: children === undefined ? 1 : 2 }} spacing="sm" style={{ alignItems: 'center' }}>
        <TextInput
          type="date" label={changesText.form.day} description={changesText.form.dayHint} inputWrapperOrder={['label', 'input', 'description', 'error']}
          value={day ?? quoted} error={error} onChange={(e) => onDay(e.currentTarget.value)} onBlur={() => day === '' && onDay(undefined)}
        />
        {children}
      </SimpleGrid>
      {change !== undefined && <LiveQuote quote={quote} />}
    </>
  );
}

export const changeLabel = (license: License): string => asUnits(changesText.changeSeats, license.entitlement.weights !== undefined);

/** Changes a license's committed seats and their fee. It is closed without a license. */
export function ChangeSeats({ license, onClose }: { license: License | undefined; onClose: () => void }) {
  return license !== undefined && <Modal opened onClose={onClose} title={`${changeLabel(license)}: ${license.product.name}`}><Change license={license} onClose={onClose} /></Modal>;
}

function Change({ license, onClose }: { license: License; onClose: () => void }) {
  const { license_id: id, entitlement } = license;
  const [now] = useState({ ...entitlement, ...entitlement.pricing });
  const amend = useWrite((body: Schemas['LicenseChange']) => api.PATCH('/api/v1/licenses/{id}', { params: { path: { id } }, body }), {
    stale: [...staleByLicenses, 'seat-requests'], done: vendorText.license.amended(id), failed: 'self', onSuccess: onClose,
  });
  return (
    <Stack gap="sm">
      <Scheduled license={license}><Text size="sm">{changesText.form.replaces}</Text></Scheduled>
      <FormProblem error={amend.error} shown={[]} />
      <SeatsForm dated id={id} now={now} units={entitlement.weights !== undefined} first={now.commit_qty} busy={amend.isPending} error={null} onSend={(_seats, _fee, change) => amend.mutate(change)}>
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
  /** The vendor can name the day. */
  dated?: boolean;
  onSend: (seats: number, fee: number, change: Schemas['LicenseChange']) => void;
  /** The other button. */
  children: ReactNode;
}

/** Committed seats and their fee, which follows them until it is typed, above their quote. */
export function SeatsForm({ id, now, units, first, busy, error, dated, onSend, children }: Props) {
  const [seats, setSeats] = useState<Typed>(first);
  const [typed, setTyped] = useState<Typed>();
  const [day, setDay] = useState<string>();
  const fee = typed ?? proposedFee(now, seats);
  const ready = isNumber(seats) && isNumber(fee) && (seats !== now.commit_qty || fee !== now.commit_fee_monthly || first !== now.commit_qty);
  const change = ready ? { ...seatChangeOf(now, seats, fee), effective_date: day || undefined } : undefined;
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (change !== undefined) onSend(Number(seats), Number(fee), change);
  };
  return (
    <form onSubmit={submit}>
      <Stack gap="sm">
        <NumberField data-autofocus required label={asUnits(text.seats, units)} description={asUnits(changesText.seatsNow(now.commit_qty), units)} decimals={0} most={100_000_000} value={seats} onChange={setSeats} error={error?.field('commit_qty')} />
        <NumberField required label={text.fee} description={asUnits(text.feeNow(formatMoney(now.commit_fee_monthly, now.currency)), units)} decimals={decimalsOf(now.currency)} unit={now.currency} value={fee} onChange={setTyped} error={error?.field('commit_fee_monthly')} />
        {dated ? <DatedQuote id={id} change={change} day={day} onDay={setDay} /> : ready && <QuoteOf id={id} change={change} />}
        <Group justify="flex-end" gap="xs">
          {children}
          <Button type="submit" loading={busy} disabled={!ready}>{asUnits(changesText.changeSeats, units)}</Button>
        </Group>
      </Stack>
    </form>
  );
}
