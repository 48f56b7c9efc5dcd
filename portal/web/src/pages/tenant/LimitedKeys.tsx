import { Button, Stack, Text } from '@mantine/core';
import { IconBan } from '@tabler/icons-react';
import { useState } from 'react';

import { api } from '../../api/client';
import { useWrite } from '../../api/hooks';
import { useMay } from '../../api/session';
import { formatClock, formatCount } from '../../format';
import { isNumber, type Typed } from '../../numbers';
import { ConfirmByName } from '../../parts/ConfirmByName';
import { Notice } from '../../parts/Notice';
import { NumberField } from '../../parts/NumberField';
import { text as shared } from '../../text/common';
import { limitedText as text } from '../../text/tenant';
import { useLimitedKeys, type LimitedKey } from './data';

/** More notices than this would push the page out of sight. */
const mostNotices = 3;

/** Above a page: the keys whose checkouts are refused by a rate limit, worst first. */
export function LimitedKeys() {
  const limited = useLimitedKeys();
  const manages = useMay('manage_keys');
  const [raised, setRaised] = useState<LimitedKey>();
  const others = limited.length - mostNotices;
  return (
    <>
      {limited.slice(0, mostNotices).map((k) => (
        <Notice key={k.key_id} mood="bad" icon={<IconBan />} title={text.refused[k.policy](formatCount(k.refused_checkouts), nameOf(k), formatClock(k.since))}>
          <Stack gap="xs" align="flex-start">
            <Text size="sm">{text.limits[k.policy](formatCount(k.limit))}</Text>
            {manages && k.policy !== 'tenant-minute' && <Button size="xs" variant="default" onClick={() => setRaised(k)}>{text.raise}</Button>}
          </Stack>
        </Notice>
      ))}
      {others > 0 && <Text size="sm" c="var(--portal-bad)" mb="lg">{text.others(others)}</Text>}
      {raised !== undefined && <RaiseLimit limited={raised} onClose={() => setRaised(undefined)} />}
    </>
  );
}

type Limited = Pick<LimitedKey, 'key_id' | 'app_name' | 'policy' | 'limit'>;

function nameOf(key: Limited): string {
  return key.app_name || key.key_id;
}

/** Asks for a key's new limit. */
export function RaiseLimit({ limited, onClose }: { limited: Limited; onClose: () => void }) {
  const [limit, setLimit] = useState<Typed>(limited.limit);
  const hourly = limited.policy === 'key-hour';
  const save = useWrite(
    (n: number) => api.POST('/api/v1/keys/{id}/restrictions', { params: { path: { id: limited.key_id } }, body: hourly ? { requests_per_hour: n } : { checkouts_per_minute: n } }),
    { stale: ['keys', 'today'], done: text.saved(nameOf(limited)), failed: 'self', onSuccess: onClose },
  );
  return (
    <ConfirmByName opened onClose={onClose} title={text.raiseTitle(nameOf(limited))} action={shared.actions.save} danger={false} busy={save.isPending} error={save.error} onConfirm={() => { if (isNumber(limit)) save.mutate(limit); }}>
      <NumberField data-autofocus label={hourly ? text.perHour : text.perMinute} description={text.now(formatCount(limited.limit))} value={limit} onChange={setLimit} decimals={0} least={1} most={1_000_000} />
    </ConfirmByName>
  );
}
