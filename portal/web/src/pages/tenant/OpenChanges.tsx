import { Button, Group, Stack, Text, Title } from '@mantine/core';
import { useState, type ReactNode } from 'react';

import { api, type Schemas } from '../../api/client';
import { useList, useWrite, type List } from '../../api/hooks';
import { useMay } from '../../api/session';
import { formatDay } from '../../format';
import { AddOn } from '../../parts/AddOn';
import { ChangeQuote, figuresOf, termOf } from '../../parts/ChangeQuote';
import { ConfirmByName } from '../../parts/ConfirmByName';
import { addDays } from '../../parts/period';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { changesText } from '../../text/changes';
import { asUnits } from '../../text/weights';

type Change = Schemas['OpenChange'];

const text = changesText.open;
const stale = ['changes', 'license', 'licenses', 'costs', 'today', 'right-size', 'named-users', 'leases'];
// A vendor's change is no event.
const changesMillis = 30_000;
const firstShown = 3;
/** An item can be refused until at least so many days after its first. */
const refusalDays = 30;

const amends = (item: Schemas['RefusableItem']): boolean => item.kind !== 'license' && item.kind !== 'renewal';

/** What can be accepted or refused, of one license or of all; nothing for those who may not see costs. */
export function useChanges(license?: string): List<Change> {
  const enabled = useMay('view_costs');
  const list = useList<Change>(['changes', license ?? ''], (page, signal) => api.GET('/api/v1/changes', { params: { query: { ...page, license_id: license } }, signal }), { enabled, refetchInterval: changesMillis, staleTime: 0 });
  return { ...list, pending: enabled && list.pending };
}

/** What is scheduled or offered, and then what can only be refused. */
export function OpenChanges({ list: { items, error, retry } }: { list: List<Change> }) {
  const [all, setAll] = useState(false);
  if (items.length === 0 && error === null) return null;
  const ordered = items.toSorted((a, b) => Number(b.quote.waits) - Number(a.quote.waits));
  return (
    <Stack className="card no-print" p="md" mb="md" gap="md" component="section" aria-label={text.title}>
      <Title order={2} size="h3">{text.title}</Title>
      {error !== null && <ProblemAlert error={error} onRetry={retry} />}
      {ordered.slice(0, all ? undefined : firstShown).map((change) => <OpenChange key={change.license_id} change={change} />)}
      {!all && items.length > firstShown && <Group><Button size="xs" variant="default" onClick={() => setAll(true)}>{text.all(items.length)}</Button></Group>}
    </Stack>
  );
}

function Line({ says, children }: { says: ReactNode; children: ReactNode }) {
  return <Group gap={6} justify="space-between"><Text size="sm" component="div" flex={1} miw={240}>{says}</Text>{children}</Group>;
}

function OpenChange({ change }: { change: Change }) {
  const { refusable, product_name: product, quote: { waits } } = change;
  // Accepting any other change early would only cost more, or give less.
  const acceptable = change.offer || change.quote.early_seats === true ? change.acceptable : undefined;
  const manages = useMay('manage_settings');
  const [unfolded, setUnfolded] = useState(false);
  // What is confirmed is what was shown, also if the list is read anew meanwhile.
  const [accepting, setAccepting] = useState<Schemas['Acceptable']>();
  const [refusing, setRefusing] = useState<Schemas['RefusableItem']>();
  const params = { path: { id: change.license_id } };
  const close = (): void => {
    setAccepting(undefined);
    setRefusing(undefined);
  };
  const accept = useWrite(({ change_id, quote }: Schemas['Acceptable']) => api.POST('/api/v1/licenses/{id}/accept-price', {
    params,
    body: { change_id, commit_fee_monthly: Number(termOf(quote, 'commit_fee_monthly') ?? 0), overage_per_use: Number(termOf(quote, 'overage_per_use') ?? 0), correct_from: termOf(quote, 'correct_from') },
  }), { stale, done: text.accepted, failed: 'self', onSuccess: close });
  const refuse = useWrite((item: string) => api.POST('/api/v1/licenses/{id}/refuse', { params, body: { item } }), { stale, done: text.refused, failed: 'self', onSuccess: close });
  const inUnits = Boolean(termOf(change.quote, 'weights'));
  // A product can have several licenses with something to decide.
  const days = [termOf(change.quote, 'start_date'), termOf(change.quote, 'end_date')].flatMap((day) => (day ? formatDay(day) : []));
  const which = <Text size="xs" c="dimmed">{[change.license_id, days.join(' – ')].filter(Boolean).join(' · ')}</Text>;
  const shrinks = refusing?.kind === 'seats' || (refusing?.kind === 'license' && change.add_on === true);
  const refusal = (item: Schemas['RefusableItem']): string => text.refuseItem[item.kind] ?? text.refuse;
  const scheduled = waits && !change.offer;
  const acceptance = change.offer ? text.accept : asUnits(text.seatsNow, inUnits);
  // The quote says what an offer or the scheduled change is, so its item comes right below it, and says no more.
  const isQuoted = (item: Schemas['RefusableItem']): boolean => change.offer || (scheduled && amends(item) && item.until >= addDays(change.quote.from, refusalDays));
  return (
    <Stack gap={6} role="group" aria-label={product} style={{ overflowWrap: 'anywhere' }}>
      <Line says={<><b>{product} · {change.vendor_name}</b> <AddOn of={change} /> {which} {change.offer && <div>{asUnits(text.offer, inUnits)}</div>}</>}>
        {!waits && <Button size="xs" variant="default" aria-expanded={unfolded} onClick={() => setUnfolded(!unfolded)}>{text.details}</Button>}
        {manages && acceptable !== undefined && <Button size="xs" onClick={() => setAccepting(acceptable)}>{acceptance}</Button>}
      </Line>
      {(unfolded || waits) && <ChangeQuote quote={change.quote} whole={!scheduled} title={scheduled ? changesText.scheduled(figuresOf(change.quote), change.quote.from) : undefined} />}
      {refusable.toSorted((a, b) => Number(isQuoted(b)) - Number(isQuoted(a))).map((item) => (
        <Line key={item.item} says={<>{!isQuoted(item) && asUnits(text.items[item.kind] ?? '', inUnits)} {changesText.quote.refusable(item.until, true)}</>}>
          {manages && <Button size="xs" variant="default" onClick={() => setRefusing(item)}>{refusal(item)}</Button>}
        </Line>
      ))}
      {accepting !== undefined && (
        <ConfirmByName opened onClose={close} title={`${acceptance}: ${product}`} action={acceptance} danger={false} busy={accept.isPending} error={accept.error} onConfirm={() => accept.mutate(accepting)}>
          <ChangeQuote quote={accepting.quote} whole={change.offer} />
        </ConfirmByName>
      )}
      {refusing !== undefined && (
        <ConfirmByName opened onClose={close} title={`${refusal(refusing)}: ${product}`} action={refusal(refusing)} busy={refuse.isPending} error={refuse.error} onConfirm={() => refuse.mutate(refusing.item)}>
          {which}
          <Text size="sm" mb="sm">{amends(refusing) && text.returns(figuresOf(refusing.quote))} {refusing.needed && text.needed} {refusing.needed && shrinks && text.overage} {text.final}</Text>
          <ChangeQuote quote={refusing.quote} />
        </ConfirmByName>
      )}
    </Stack>
  );
}
