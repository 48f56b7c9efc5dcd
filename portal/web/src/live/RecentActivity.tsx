import { Group, Skeleton, Stack, Text, Title } from '@mantine/core';
import { IconArrowDownLeft, IconArrowUpRight, IconBan, IconClockX, IconHourglass, IconHourglassOff, IconTicket } from '@tabler/icons-react';

import { useMay } from '../api/session';
import { ProblemAlert } from '../parts/ProblemAlert';
import { When } from '../parts/When';
import { text as shared } from '../text/common';
import { activityText as text } from '../text/activity';
import { nameOrSomebody } from '../text/privacy';
import { useActivity } from './activity';
import type { Activity } from './live';

const icons = {
  'lease.granted': IconArrowUpRight,
  'lease.returned': IconArrowDownLeft,
  'lease.expired': IconClockX,
  'checkout.denied': IconBan,
  'queue.joined': IconHourglass,
  'queue.offered': IconTicket,
  'queue.left': IconHourglassOff,
} as const;

/** A product's name by its ID, where one is known. */
type Named = (productId: string) => string | undefined;

function sentence(a: Activity, named: Named): string {
  const product = named(a.product_id) || a.product_id;
  const user = nameOrSomebody(a.user);
  switch (a.type) {
    case 'lease.granted':
      return text.granted(user, product);
    case 'lease.returned':
      if (a.reason === 'idle') return text.reclaimed(user, product);
      return a.reason === 'released' ? text.released(user, product) : text.returned(user, product);
    case 'lease.expired':
      return text.expired(user, product);
    case 'queue.joined':
      return text.joined(user, product);
    case 'queue.offered':
      return text.offered(user, product);
    case 'queue.left':
      return a.reason === 'expired' || a.reason === 'removed' ? text.lapsed(user, product) : text.left(user, product);
    case 'checkout.denied':
      return text.denied(user, product, text.reasons[a.reason ?? ''] ?? a.reason ?? '');
  }
}

const most = 5;

/** What happened lately, and what happens, newest first. */
export function RecentActivity({ named, licenses }: { named: Named; licenses?: readonly string[] }) {
  const { items, pending, error, retry } = useActivity(licenses, most);
  const seesAudit = useMay('view_audit');
  return (
    <Stack className="card" p="md" gap="sm" component="section" aria-label={text.recent}>
      <Title order={2} size="h3">{text.recent}</Title>
      {error !== null && <ProblemAlert error={error} onRetry={retry} />}
      {items.length === 0 && error === null && (pending ? <Skeleton h={120} role="progressbar" aria-label={shared.shell.loading} /> : <Text size="sm" c="dimmed">{seesAudit ? text.recentNone : text.recentEmpty}</Text>)}
      {items.map((a) => {
        const Icon = icons[a.type];
        return (
          <Group key={a.id} gap="xs" wrap="nowrap" align="flex-start">
            <Icon size={16} stroke={1.6} aria-hidden style={{ flex: 'none', marginTop: 2, color: a.type === 'checkout.denied' ? 'var(--portal-bad)' : 'var(--mantine-color-dimmed)' }} />
            <Text fz={13} lh="19px" flex={1} component="div" style={{ overflowWrap: 'anywhere' }}>
              {sentence(a, named)}{(a.overage_count ?? 0) > 0 && a.type === 'lease.granted' && <Text span inherit c="var(--portal-warn)"> · {text.overage}</Text>}
              {' '}<Text span inherit c="dimmed" style={{ whiteSpace: 'nowrap' }}>· <When at={a.at} /></Text>
            </Text>
          </Group>
        );
      })}
    </Stack>
  );
}
