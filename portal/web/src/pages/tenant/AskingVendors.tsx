import { Button, Group, List, Stack, Text } from '@mantine/core';
import { IconBuildingStore } from '@tabler/icons-react';

import { api, type Schemas } from '../../api/client';
import { useApi, useWrite } from '../../api/hooks';
import { useMay } from '../../api/session';
import { formatCount, formatMoney } from '../../format';
import { pricedUnit, unitOf } from '../../parts/metering';
import { Notice } from '../../parts/Notice';
import { meteringSentences, seatSentences } from '../../parts/seat-terms';
import { askingText as text } from '../../text/tenant';

type Vendor = Schemas['LinkedVendor'];

// A page of vendors; those that wait are few.
const most = 100;

/** Above a page: the vendors whose licenses wait until somebody accepts or refuses them. */
export function AskingVendors() {
  const manages = useMay('manage_settings');
  const { data } = useApi(['vendors', 'asking'], (signal) => api.GET('/api/v1/vendors', { params: { query: { limit: most } }, signal }), { enabled: manages });
  return (data?.items ?? []).filter((v) => v.status === 'waiting').map((v) => <Asking key={v.vendor_id} vendor={v} />);
}

function Asking({ vendor }: { vendor: Vendor }) {
  const params = { path: { id: vendor.vendor_id } };
  const name = vendor.name || vendor.vendor_id;
  const stale = ['vendors', 'licenses'];
  const accept = useWrite(() => api.POST('/api/v1/vendors/{id}/accept', { params }), { stale, done: text.accepted(name) });
  const refuse = useWrite(() => api.POST('/api/v1/vendors/{id}/refuse', { params }), { stale, done: text.refused(name) });
  return (
    <Notice mood="warn" icon={<IconBuildingStore />} title={text.title(name, vendor.domain ?? vendor.vendor_id)}>
      <Stack gap="xs" align="flex-start">
        <Text size="sm">{text.text}</Text>
        <List size="sm">
          {vendor.waiting_licenses.map(({ license_id: id, product, entitlement: e }) => (
            <List.Item key={id}>
              {text.offer(product.name, formatCount(e.total_licenses), formatMoney(e.pricing.commit_fee_monthly, e.pricing.currency), formatMoney(e.pricing.overage_per_use, e.pricing.currency), pricedUnit(unitOf(e.metering)))}
              <Text span display="block" size="xs" c="dimmed">{[...(e.seat_terms ? seatSentences(e) : []), ...(e.metering ? meteringSentences(e) : [])].join(' ')}</Text>
            </List.Item>
          ))}
        </List>
        <Group gap="xs">
          <Button size="xs" loading={accept.isPending} disabled={refuse.isPending} onClick={() => accept.mutate(undefined)}>{text.accept}</Button>
          <Button size="xs" variant="default" loading={refuse.isPending} disabled={accept.isPending} onClick={() => refuse.mutate(undefined)}>{text.refuse}</Button>
        </Group>
      </Stack>
    </Notice>
  );
}
