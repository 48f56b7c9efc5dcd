import { Anchor, Button, Group, List, Modal, Stack, Text } from '@mantine/core';
import { IconBuildingStore } from '@tabler/icons-react';
import type { UseQueryResult } from '@tanstack/react-query';
import { Link } from 'react-router';

import { api, type Schemas } from '../../api/client';
import { useApi, useWrite, type Page } from '../../api/hooks';
import type { Problem } from '../../api/problem';
import { useMay } from '../../api/session';
import { formatCount, formatDay, formatMoney } from '../../format';
import { Loading } from '../../parts/Loading';
import { pricedUnit, unitOf } from '../../parts/metering';
import { Notice } from '../../parts/Notice';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { renewalInWords } from '../../parts/renewal';
import { meteringSentences, seatSentences } from '../../parts/seat-terms';
import { weightInWords } from '../../parts/weights';
import { noSignUps } from '../../server';
import { contractText } from '../../text/contracts';
import { askingText as text } from '../../text/tenant';
import { weightsText } from '../../text/weights';
import { todayText } from '../../text/today';

type Vendor = Schemas['LinkedVendor'];

// A page of vendors; those that wait are few.
const most = 100;

function useAsking(): UseQueryResult<Page<Vendor>, Problem> {
  const manages = useMay('manage_settings');
  return useApi(['vendors', 'asking'], (signal) => api.GET('/api/v1/vendors', { params: { query: { limit: most } }, signal }), { enabled: manages, staleTime: 0 });
}

/** Above a page: the vendors whose licenses wait until somebody accepts or refuses them. */
export function AskingVendors() {
  return (useAsking().data?.items ?? []).filter((v) => v.status === 'waiting').map((v) => (
    <Notice key={v.vendor_id} mood="warn" icon={<IconBuildingStore />} title={titleOf(v)}><Offer vendor={v} /></Notice>
  ));
}

/** The same for one vendor, in a dialog. `title` stands there until the vendor is read. */
export function VendorOffer({ id, title, onClose }: { id: string; title: string; onClose: () => void }) {
  const { data, error, refetch } = useAsking();
  const vendor = data?.items.find((v) => v.vendor_id === id);
  return (
    <Modal opened onClose={onClose} size="lg" title={vendor === undefined ? title : titleOf(vendor)}>
      {vendor !== undefined && <Offer vendor={vendor} onDecided={onClose} />}
      {vendor === undefined && (error === null ? <Loading height="120px" /> : <ProblemAlert error={error} onRetry={() => void refetch()} />)}
    </Modal>
  );
}

export function titleOf(vendor: Vendor): string {
  return text.title(vendor.name || vendor.vendor_id, vendor.domain ?? vendor.vendor_id);
}

function Offer({ vendor, onDecided }: { vendor: Vendor; onDecided?: () => void }) {
  const params = { path: { id: vendor.vendor_id } };
  const name = vendor.name || vendor.vendor_id;
  const stale = ['vendors', 'licenses', 'today'];
  const accept = useWrite(() => api.POST('/api/v1/vendors/{id}/accept', { params }), { stale, done: text.accepted(name), onSuccess: onDecided });
  const refuse = useWrite(() => api.POST('/api/v1/vendors/{id}/refuse', { params }), { stale, done: text.refused(name), onSuccess: onDecided });
  return (
    <Stack gap="xs" align="flex-start">
      <Text size="sm">{text.text}</Text>
      <OfferTerms vendor={vendor} />
      <Group gap="xs">
        <Button size="xs" loading={accept.isPending} disabled={refuse.isPending} onClick={() => accept.mutate(undefined)}>{text.accept}</Button>
        <Button size="xs" variant="default" loading={refuse.isPending} disabled={accept.isPending} onClick={() => refuse.mutate(undefined)}>{text.refuse}</Button>
      </Group>
    </Stack>
  );
}

/** What accepting a vendor's waiting licenses means. */
export function OfferTerms({ vendor }: { vendor: Vendor }) {
  const tokens = new Set(vendor.waiting_licenses.filter((l) => l.entitlement.weights).map((l) => l.product.id));
  return (
    <>
      <List size="sm">
        {vendor.waiting_licenses.map((l) => <Offered key={l.license_id} offer={l} units={l.add_on ? tokens.has(l.product.id) : l.entitlement.weights !== undefined} />)}
      </List>
      <Unfit vendor={vendor} />
    </>
  );
}

/** Says so if the licenses don't fit the plan. */
function Unfit({ vendor }: { vendor: Vendor }) {
  const plan = useApi(['plan'], (signal) => api.GET('/api/v1/plan', { signal })).data;
  const known = useAsking().data?.items.some((v) => v.vendor_id === vendor.vendor_id && v.licenses > 0);
  if (plan === undefined || known === undefined) return null;
  const [seats, limit, vendors] = [plan.seats.in_use + (vendor.waiting_seats ?? 0), plan.seats.limit ?? Infinity, plan.vendors.limit ?? Infinity];
  if (seats <= limit && (known || plan.vendors.in_use < vendors)) return null;
  return (
    <Text size="sm" c="var(--portal-bad)">
      {todayText.offerUnfit(todayText.needsPlan(seats, limit, vendors))} {!noSignUps && <Anchor component={Link} to="/settings" inherit>{todayText.actions.upgrade}</Anchor>}
    </Text>
  );
}

/** The whole terms of a license that waits. */
function Offered({ offer: { product, entitlement: e, contract: c }, units }: { offer: Vendor['waiting_licenses'][number]; units: boolean }) {
  const words = contractText.offer;
  const money = (amount: number): string => formatMoney(amount, e.pricing.currency);
  const more = Math.min(e.max_overage, e.total_licenses - e.commit_qty);
  const start = formatDay(c.start_date ?? '');
  const contract = [
    c.end_date === null ? words.open(start) : words.term(start, formatDay(c.end_date)),
    c.auto_renew && (c.renewal?.renews === true && c.renewal.license_id === undefined ? words.renews : contractText.renewal.agreed(renewalInWords(c.renewal))),
    words.cycles[c.billing_cycle],
    c.billed_until && words.billed(formatDay(c.billed_until)),
    product.version && words.versions(product.version),
  ];
  return (
    <List.Item>
      {words.fee(product.name, units ? weightsText.units(e.commit_qty) : words.seats(formatCount(e.commit_qty)), money(e.pricing.commit_fee_monthly))}
      {more > 0 && words.overage(formatCount(more), money(e.pricing.overage_per_use), pricedUnit(unitOf(e.metering), units))}
      <Text span display="block" size="sm">{contract.filter(Boolean).join(' ')}</Text>
      {e.weights && <Text span display="block" size="sm" mah={160} tabIndex={0} style={{ overflowY: 'auto' }}>{weightsText.weightsText} {e.weights.map((w) => `${w.product_id}: ${weightInWords(w)}`).join('; ')}</Text>}
      {e.attributes && <Text span display="block" size="sm" style={{ overflowWrap: 'anywhere' }}>{weightsText.attributes}: {Object.entries(e.attributes).map((pair) => pair.join('=')).join('; ')}</Text>}
      <Text span display="block" size="xs" c="dimmed">{[...(e.seat_terms ? seatSentences(e) : []), ...(e.metering ? meteringSentences(e) : [])].join(' ')}</Text>
    </List.Item>
  );
}
