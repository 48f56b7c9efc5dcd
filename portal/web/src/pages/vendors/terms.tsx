import { Checkbox, Select, SimpleGrid, TextInput } from '@mantine/core';
import type { ReactNode } from 'react';

import type { Schemas } from '../../api/client';
import { formatCount, formatDay, formatMoney } from '../../format';
import { decimalsOf, fitsCurrency, isNumber, type Typed } from '../../numbers';
import { pricedUnit } from '../../parts/metering';
import { NumberField } from '../../parts/NumberField';
import { addDays, today } from '../../parts/period';
import { renewalInWords } from '../../parts/renewal';
import { contractText } from '../../text/contracts';
import { salesText } from '../../text/sales';
import { vendorText as text } from '../../text/vendors';
import { asUnits } from '../../text/weights';
import type { License } from './data';
import { addMonths } from './renewals';
import { areSeatTerms, seatBodyOf, seatTermsOf, shownSeatTerms, type SeatTerms } from './seat-terms';
import { areWeights, sellsUnits, typedWeightsOf, type TypedWeights } from './weights';

// The terms of a license: how each is read from it, sent, shown and typed.
// Seat terms and metering are in seat-terms.tsx.

/** The terms as a form has them. */
export interface Terms extends SeatTerms, TypedWeights {
  commit: Typed;
  /** Those that can be reached: with the committed seats they are the total. */
  overage: Typed;
  fee: Typed;
  use: Typed;
  currency: string;
  version: string;
  start: string;
  end: string;
  renew: boolean;
  cycle: Schemas['BillingCycle'];
  billed: string;
  fromDay: boolean;
}


export function newTerms(): Terms {
  return {
    commit: 5, overage: 0, fee: '', use: '', currency: 'EUR',
    version: '', start: today(), end: addDays(addMonths(today(), 12), -1), renew: false, cycle: 'monthly', billed: '', fromDay: false,
    ...seatTermsOf({}), ...typedWeightsOf({}),
  };
}

export function termsOf({ entitlement: e, product, contract: c }: License): Terms {
  return {
    commit: e.commit_qty, overage: Math.min(e.max_overage, e.total_licenses - e.commit_qty),
    fee: e.pricing.commit_fee_monthly, use: e.pricing.overage_per_use, currency: e.pricing.currency,
    version: product.version ?? '', start: c.start_date ?? '', end: c.end_date ?? '', renew: c.auto_renew, cycle: c.billing_cycle,
    billed: c.billed_until ?? '', fromDay: c.cycle_start === 'start_date',
    ...seatTermsOf(e), ...typedWeightsOf(e),
  };
}

export function isPriced({ fee, use, overage }: Pick<Terms, 'fee' | 'use' | 'overage'>): boolean {
  return Number(fee) > 0 || (Number(use) > 0 && Number(overage) > 0);
}

export function totalOf({ commit, overage }: Terms): number {
  return Number(commit) + Number(overage);
}

/** The terms as requests have them, without weights and attributes. */
export function bodyOf(t: Terms) {
  return {
    product: { version: t.version },
    entitlement: {
      total_licenses: totalOf(t),
      commit_qty: Number(t.commit),
      max_overage: Number(t.overage),
      pricing: { commit_fee_monthly: Number(t.fee), overage_per_use: Number(t.use), currency: t.currency },
      ...seatBodyOf(t),
    },
    contract: { start_date: t.start, end_date: t.end, auto_renew: t.renew, billing_cycle: t.cycle, billed_until: t.billed || null, cycle_start: t.fromDay ? 'start_date' : undefined },
  } satisfies Schemas['LicenseChange'];
}

export function labelOf(name: keyof Terms | 'total' | 'seats', t: Terms): string {
  return asUnits(text.generate[name], sellsUnits(t) && ['commit', 'overage', 'total', 'seats'].includes(name));
}

/** A term as it is read. */
export function shown(name: keyof Terms, t: Terms): string {
  const value = shownSeatTerms(t)[name] ?? t[name];
  if (value === '') return name === 'version' ? text.license.anyVersion : '–';
  if (typeof value === 'boolean') return value ? text.license.yes : text.license.no;
  if (typeof value === 'number') return name === 'fee' || name === 'use' ? formatMoney(value, t.currency) : formatCount(value);
  if (name === 'cycle') return text.generate.cycles[t.cycle];
  return name === 'start' || name === 'end' || name === 'billed' ? formatDay(value) : value.replaceAll('\n', '; ');
}

/** The terms on a license's page, where some have a label of their own. */
export function factsOf(license: License) {
  const t = termsOf(license);
  const fact = (name: keyof Terms, label = labelOf(name, t)) => [label, shown(name, t)] as const;
  const end = t.end === '' ? text.licenses.openEnd : shown('end', t);
  const billing = ([
    [contractText.cycleStart, t.fromDay ? contractText.onFirstDay : undefined],
    [text.generate.billed, t.billed === '' ? undefined : shown('billed', t)],
    [contractText.owedUntil, license.owed_until && formatDay(license.owed_until)],
    [contractText.annulled, license.annulled ? contractText.annulledText : undefined],
  ] as const).filter(([, value]) => value !== undefined);
  return {
    entitlement: [fact('version'), [labelOf('total', t), formatCount(totalOf(t))] as const, fact('commit'), fact('overage'), fact('fee'), fact('use', text.license.use(pricedUnit(t.unit, sellsUnits(t))))],
    contract: [[text.license.period, `${shown('start', t)} – ${end}`] as const, [text.license.renew, renewalInWords(license.contract.renewal)] as const, fact('cycle', text.license.cycle), ...billing],
  };
}

/** Whether the server would take quantities, prices, seat terms and weights. */
export function areTerms(t: Terms): boolean {
  return isNumber(t.commit) && isNumber(t.overage) && fitsCurrency(t.fee, t.currency) && fitsCurrency(t.use, t.currency) && areSeatTerms(t) && areWeights(t);
}

interface Props {
  value: Terms;
  onChange: (change: Partial<Terms>) => void;
  /** What is wrong with a field, by its JSON pointer. */
  wrong: (pointer: string) => string | undefined;
  /** The license exists: it keeps its currency, and may have no dates. */
  amending?: boolean;
}

export function SeatCountFields({ value, onChange, wrong }: Props) {
  const seats = { required: true, decimals: 0, most: 100_000_000, below: true } as const;
  const total = isNumber(value.commit) && isNumber(value.overage) ? ` ${text.generate.inAll(formatCount(totalOf(value)))}` : '';
  return (
    <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="sm">
      <NumberField {...seats} label={labelOf('commit', value)} description={text.generate.commitHint} value={value.commit} error={wrong('entitlement/commit_qty')} onChange={(commit) => onChange({ commit })} />
      <NumberField {...seats} label={labelOf('overage', value)} description={asUnits(text.generate.overageHint + total, sellsUnits(value))} value={value.overage} error={wrong('entitlement/max_overage') ?? wrong('entitlement/total_licenses')} onChange={(overage) => onChange({ overage })} />
    </SimpleGrid>
  );
}

export function PriceFields({ value, onChange, wrong, amending = false }: Props) {
  const price = { required: true, decimals: decimalsOf(value.currency), unit: value.currency } as const;
  return (
    <SimpleGrid cols={{ base: 1, xs: 3 }} spacing="sm">
      <NumberField {...price} label={text.generate.fee} below description={isNumber(value.commit) && value.commit > 0 ? asUnits(salesText.form.covers(value.commit), sellsUnits(value)) : undefined} value={value.fee} error={wrong('entitlement/pricing/commit_fee_monthly')} onChange={(fee) => onChange({ fee })} />
      <NumberField {...price} required={value.overage !== 0} label={text.generate.usePer(pricedUnit(value.unit, sellsUnits(value)))} value={value.use} error={wrong('entitlement/pricing/overage_per_use')} onChange={(use) => onChange({ use })} />
      <TextInput label={text.generate.currency} required maxLength={3} disabled={amending} value={value.currency} error={wrong('entitlement/pricing/currency')} onChange={(e) => onChange({ currency: e.currentTarget.value.toUpperCase() })} />
    </SimpleGrid>
  );
}

export function TermFields({ value, onChange, wrong, amending = false }: Props) {
  return (
    <>
      <SimpleGrid cols={2} spacing="sm">
        <TextInput type="date" label={text.generate.start} required={!amending} value={value.start} error={wrong('contract/start_date')} onChange={(e) => onChange({ start: e.currentTarget.value })} />
        <TextInput type="date" label={text.generate.end} required={!amending} value={value.end} error={wrong('contract/end_date')} onChange={(e) => onChange({ end: e.currentTarget.value })} />
      </SimpleGrid>
      <Checkbox label={text.generate.renew} checked={value.renew} onChange={(e) => onChange({ renew: e.currentTarget.checked })} />
    </>
  );
}

/** Children are further fields beside these. */
export function BillingFields({ value, onChange, wrong, amending = false, children }: Props & { children?: ReactNode }) {
  // A year that is billed at once is twelve whole months, as on the order.
  const choose = (cycle: Terms['cycle']): void => onChange({ cycle, ...(!amending && (cycle === 'yearly' || value.cycle === 'yearly') && { fromDay: cycle === 'yearly' }) });
  return (
    <>
      <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="sm">
        <Select label={text.generate.cycle} allowDeselect={false} data={Object.entries(text.generate.cycles).map(([cycle, label]) => ({ value: cycle, label }))} value={value.cycle} onChange={(cycle) => cycle !== null && choose(cycle as Terms['cycle'])} />
        <TextInput type="date" label={text.generate.billed} description={contractText.billedUntilHint} inputWrapperOrder={['label', 'input', 'description', 'error']} value={value.billed} error={wrong('contract/billed_until')} onChange={(e) => onChange({ billed: e.currentTarget.value })} />
        {children}
      </SimpleGrid>
      {!amending && <Checkbox label={text.generate.fromDay} description={contractText.fromDayHint} checked={value.fromDay} onChange={(e) => onChange({ fromDay: e.currentTarget.checked })} />}
    </>
  );
}
