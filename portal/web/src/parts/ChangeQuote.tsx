import { Paper, Skeleton, Stack, Text } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';

import type { Schemas } from '../api/client';
import { useApi } from '../api/hooks';
import type { Answer } from '../api/problem';
import { formatCount, formatDay, formatMoney } from '../format';
import { site } from '../site';
import { changesText, type Figures } from '../text/changes';
import { contractText } from '../text/contracts';
import { unitsText } from '../text/seats';
import { asUnits } from '../text/weights';
import { formatDuration, timeUnits } from './duration';
import { allUnits, units } from './metering';
import { ProblemAlert } from './ProblemAlert';
import { renewalInWords } from './renewal';

export type Quote = Schemas['ChangeQuote'];

const text = changesText.quote;
const typingMillis = 250;

export function termOf(quote: Quote, name: string): string | undefined {
  return quote.terms.find(({ term }) => term === name)?.value;
}

export function figuresOf(quote: Quote): Figures {
  return { seats: Number(termOf(quote, 'commit_qty')), amount: quote.commit_fee_monthly, currency: quote.currency, units: Boolean(termOf(quote, 'weights')) };
}

/** A term's value as it is read. That of a later release's term stays as it is. */
function shown(term: string, value: string, currency: string): string {
  const unlimited = changesText.unlimited[term];
  if (value === '' || (term === 'named_users' && value === '0')) return unlimited ?? '–';
  if (term === 'commit_fee_monthly' || term === 'overage_per_use') return formatMoney(Number(value), currency);
  if (/_(date|until|from)$/.test(term)) return formatDay(value);
  if (/_(seconds|days)$/.test(term)) return formatDuration(Number(value) * (term.endsWith('days') ? timeUnits.day : 1));
  if (/_(qty|licenses|users|minutes|uses)$/.test(term)) return formatCount(Number(value));
  if (['auto_renew', 'billing_cycle', 'share'].includes(term)) return changesText.values[value] ?? value;
  const unit = allUnits.find((u) => term === 'metering' && value === `${units[u].by} ${units[u].period ?? ''}`.trim());
  return unit === undefined ? value : unitsText[unit].choice;
}

/** What a change of contract comes to, in the server's figures. It lists the terms that change, or the `whole` terms, below its day or another `title`. */
export function ChangeQuote({ quote, whole = false, title }: { quote: Quote; whole?: boolean; title?: string | undefined }) {
  const { currency, from, waits } = quote;
  const yours = site.name === 'tenant';
  const billed = termOf(quote, 'billed_until') ?? '';
  const cost = (say: typeof text.total, now: number | null, before: number | null) =>
    now !== null && say(formatMoney(now, currency), before === null || before === now ? undefined : formatMoney(before, currency));
  const sentences = [
    cost(text.past, quote.past_days ?? null, quote.past_days_before || null),
    cost(text.thisMonth, quote.this_month, quote.this_month_before),
    text.monthly(formatMoney(quote.commit_fee_monthly, currency), from),
    cost(text.total, quote.total, quote.total_before),
    quote.vendor_bills !== undefined && text.billed(billed, formatMoney(Math.abs(quote.vendor_bills), currency), quote.vendor_bills < 0),
    quote.refusable_until !== undefined && text.refusable(quote.refusable_until, yours),
  ].filter((sentence) => sentence !== false);
  const inUnits = Boolean(termOf(quote, 'weights'));
  const nameOf = (term: string): string => asUnits(changesText.terms[term] ?? term, inUnits);
  const end = quote.terms.find(({ term }) => term === 'end_date');
  const sequels = [
    quote.renewal !== undefined ? contractText.renewal.agreed(renewalInWords(quote.renewal)) : end?.before !== undefined && termOf(quote, 'auto_renew') === 'true' && text.renews(end.value),
    quote.replaces !== undefined && text.replaces(quote.replaces.from, quote.replaces.terms.map((t) => `${nameOf(t.term)}: ${shown(t.term, t.value, currency)}`).join('; ')),
    ...(quote.ending ?? []).map((other) => (other.add_on ? text.addOnEnds : text.earlierEnds)(other.license_id, other.end_date)),
    ...(quote.successors ?? []).map((next) => text.successor(next.license_id, next.start_date, next.total === null ? undefined : formatMoney(next.total, currency))),
  ].filter((sentence) => sentence !== false);
  const early = quote.early_seats === true ? ` ${asUnits(text.early(yours), inUnits)}` : '';
  return (
    <Paper withBorder p="sm" role="group" aria-label={text.title} className="num" style={{ overflowWrap: 'anywhere' }}>
      <Text size="sm" fw={600}>{title ?? (waits ? text.waits(from) + early : text.applies(from))}</Text>
      {quote.terms.filter((t) => whole || t.before !== undefined || t.term === 'correct_from').map(({ term, value, before, waits: later }) => (
        <Text size="sm" key={term}>
          {nameOf(term)}: {before !== undefined && `${shown(term, before, currency)} → `}{shown(term, value, currency)}
          {waits && before !== undefined && later !== true && ` ${text.atOnce}`}
        </Text>
      ))}
      <Stack gap={0} my={6}>{sentences.map((sentence) => <Text size="sm" key={sentence}>{sentence}</Text>)}</Stack>
      {sequels.map((sentence) => <Text size="sm" fw={600} c="var(--portal-warn)" mb={6} key={sentence}>{sentence}</Text>)}
      <Text size="xs" c="dimmed">{text.net}</Text>
    </Paper>
  );
}

/** Asks about what is being typed, which `of` names. The answer for earlier input is never given. */
export function useQuote<T>(of: readonly unknown[], ask: (signal: AbortSignal) => Promise<Answer<T>>, enabled = true) {
  const key = JSON.stringify(of);
  const [settled] = useDebouncedValue(key, typingMillis);
  const { data, error, isFetchedAfterMount, refetch } = useApi(['quote', key], ask, { enabled: enabled && key === settled, staleTime: 0 });
  return { data: enabled && isFetchedAfterMount ? data : undefined, error, retry: () => void refetch() };
}

export function LiveQuote({ quote: { data, error, retry } }: { quote: ReturnType<typeof useQuote<Quote>> }) {
  return (
    <div aria-live="polite">
      {error !== null ? <ProblemAlert error={error} onRetry={retry} /> : data !== undefined ? <ChangeQuote quote={data} /> : <Skeleton h={210} />}
    </div>
  );
}
