import { NativeSelect, SimpleGrid, Stack, Text } from '@mantine/core';

import { formatCount } from '../../format';
import { isNumber, type Typed } from '../../numbers';
import { formatDuration, timeUnits } from '../../parts/duration';
import { DurationField } from '../../parts/DurationField';
import { allUnits, unitOf, units, type Unit } from '../../parts/metering';
import { NumberField } from '../../parts/NumberField';
import { today } from '../../parts/period';
import { defaultGraces, gracesOf, meteringSentences } from '../../parts/seat-terms';
import { unitsText } from '../../text/seats';
import { vendorText as text } from '../../text/vendors';
import type { License } from './data';
import { sellsUnits, type TypedWeights } from './weights';

// The terms of docs/vendors/set-seat-terms.md: how a license's seats are used, and how its overage counts.

type Share = keyof typeof text.generate.shares;

/** As a form has them. A number that is left empty is 0, but a grace is then its default. */
export interface SeatTerms {
  share: Share;
  /** In seconds. */
  linger: Typed;
  borrowDays: Typed;
  namedUsers: Typed;
  namedDays: Typed;
  /** Both in seconds. */
  expiryGrace: Typed;
  revocationGrace: Typed;
  unit: Unit;
  freeMinutes: Typed;
  included: Typed;
}

export function seatTermsOf({ seat_terms: s, metering: m }: Pick<License['entitlement'], 'seat_terms' | 'metering'>): SeatTerms {
  return {
    share: s?.share ?? 'none', linger: s?.linger_seconds ?? 0, borrowDays: s?.max_borrow_days ?? 0, namedUsers: s?.named_users ?? 0, namedDays: s?.named_user_change_days ?? 0,
    ...gracesOf(s),
    unit: unitOf(m), freeMinutes: m?.free_minutes ?? 0, included: m?.included_uses ?? 0,
  };
}

function graceOf(t: SeatTerms, name: keyof typeof defaultGraces): number {
  return t[name] === '' ? defaultGraces[name] : t[name];
}

/** As an entitlement in a request has them. */
export function seatBodyOf(t: SeatTerms) {
  return {
    seat_terms: {
      share: t.share, linger_seconds: Number(t.linger), max_borrow_days: Number(t.borrowDays), named_users: Number(t.namedUsers), named_user_change_days: Number(t.namedDays),
      expiry_grace_seconds: graceOf(t, 'expiryGrace'), revocation_grace_seconds: graceOf(t, 'revocationGrace'),
    },
    metering: { ...units[t.unit], free_minutes: Number(t.freeMinutes), included_uses: Number(t.included) },
  };
}

/** The terms that are no plain number, as they are read. */
export function shownSeatTerms(t: SeatTerms): Partial<Record<string, string>> {
  const linger = Number(t.linger);
  return {
    share: text.generate.shares[t.share], unit: unitsText[t.unit].choice, linger: linger > 0 ? formatDuration(linger) : formatCount(0),
    expiryGrace: formatDuration(graceOf(t, 'expiryGrace')), revocationGrace: formatDuration(graceOf(t, 'revocationGrace')),
  };
}

const most = {
  linger: 30 * timeUnits.day, borrowDays: 30, namedUsers: 100_000, namedDays: 3_650, expiryGrace: 90 * timeUnits.day, revocationGrace: 90 * timeUnits.day,
  freeMinutes: 1_440, included: 1_000_000_000,
} as const;

/** The named users for another number of committed seats: in proportion, rounded up, and never 0, which means anyone. */
export function namedFor({ namedUsers, commit }: { namedUsers: Typed; commit: Typed }, seats: Typed): Typed {
  return isNumber(seats) && seats > 0 && Number(namedUsers) > 0 && Number(commit) > 0 ? Math.min(most.namedUsers, Math.ceil((Number(namedUsers) * seats) / Number(commit))) : namedUsers;
}

/** Whether the server would take the numbers. */
export function areSeatTerms(t: SeatTerms): boolean {
  return (Object.keys(most) as (keyof typeof most)[]).every((name) => Number(t[name]) <= most[name]);
}

/** Whether the customer has the license and its contract has begun: another metering would be a price that nobody announced. */
export function isMeteringFixed({ status, contract }: License): boolean {
  return status !== 'generated' && status !== 'waiting_for_tenant' && (contract.start_date ?? '') <= today();
}

interface Props {
  value: SeatTerms;
  onChange: (change: Partial<SeatTerms>) => void;
  /** What is wrong with a field, by its JSON pointer. */
  wrong: (pointer: string) => string | undefined;
}

function numberProps({ value, onChange, wrong }: Props, name: keyof typeof most, pointer: string) {
  return { label: text.generate[name], value: value[name], most: most[name], error: wrong(`entitlement/${pointer}`), onChange: (to: Typed) => onChange({ [name]: to }) };
}

/** Sharing, linger, named users, graces and borrowing. */
export function SeatFields(props: Props) {
  const { value, onChange } = props;
  const shares = Object.entries(text.generate.shares).map(([share, label]) => ({ value: share, label }));
  return (
    <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="sm">
      <NativeSelect label={text.generate.share} description={text.generate.shareHint} inputWrapperOrder={['label', 'input', 'description', 'error']} data={shares} value={value.share} onChange={(e) => onChange({ share: e.currentTarget.value as Share })} />
      <DurationField {...numberProps(props, 'linger', 'seat_terms/linger_seconds')} description={text.generate.lingerHint} />
      <NumberField {...numberProps(props, 'namedUsers', 'seat_terms/named_users')} below decimals={0} description={text.generate.namedUsersHint} />
      <NumberField {...numberProps(props, 'namedDays', 'seat_terms/named_user_change_days')} below decimals={0} description={text.generate.namedDaysHint} unit={text.generate.days} disabled={Number(value.namedUsers) === 0 && Number(value.namedDays) === 0} />
      <DurationField {...numberProps(props, 'expiryGrace', 'seat_terms/expiry_grace_seconds')} description={text.generate.graceHint(formatDuration(defaultGraces.expiryGrace))} />
      <DurationField {...numberProps(props, 'revocationGrace', 'seat_terms/revocation_grace_seconds')} description={text.generate.graceHint(formatDuration(defaultGraces.revocationGrace))} />
      <NumberField {...numberProps(props, 'borrowDays', 'seat_terms/max_borrow_days')} below decimals={0} description={text.generate.borrowDaysHint} unit={text.generate.days} />
    </SimpleGrid>
  );
}

/** How overage counts, with what that means while it is chosen. */
export function MeteringFields({ fixed, ...props }: Props & { value: TypedWeights; fixed: boolean }) {
  const { value, onChange, wrong } = props;
  const choices = allUnits.map((unit) => ({ value: unit, label: unitsText[unit].choice }));
  return (
    <Stack gap="sm">
      {!fixed && (
        <SimpleGrid cols={{ base: 1, xs: 3 }} spacing="sm">
          <NativeSelect label={text.generate.unit} data={choices} value={value.unit} error={wrong('entitlement/metering')} onChange={(e) => onChange({ unit: e.currentTarget.value as Unit })} />
          <NumberField {...numberProps(props, 'freeMinutes', 'metering/free_minutes')} decimals={0} />
          <NumberField {...numberProps(props, 'included', 'metering/included_uses')} decimals={0} />
        </SimpleGrid>
      )}
      <Text size="sm" c="dimmed">{[...meteringSentences({ ...seatBodyOf(value), max_overage: 1 }, sellsUnits(value)), text.generate.meteringFixed].join(' ')}</Text>
    </Stack>
  );
}
