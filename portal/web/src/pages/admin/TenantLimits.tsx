import { Button, Group, Modal, Stack, Text } from '@mantine/core';
import { useDisclosure } from '@mantine/hooks';
import { useState, type FormEvent } from 'react';

import { api, type Schemas } from '../../api/client';
import { useApi, useWrite } from '../../api/hooks';
import { formatCount } from '../../format';
import type { Typed } from '../../numbers';
import { Facts } from '../../parts/Facts';
import { NumberField } from '../../parts/NumberField';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { adminText } from '../../text/admin';
import { text as shared } from '../../text/common';

const text = adminText.tenant.limits;
const names = ['users', 'keys', 'group_entries', 'named_users', 'checkouts_per_minute'] as const;
const most = 1_000_000;

type Limits = Schemas['TenantLimits'];
type Name = (typeof names)[number];

/** A tenant's limits, and how much of each it uses. */
export function TenantLimits({ tenant, company }: { tenant: string; company: string }) {
  const [changing, change] = useDisclosure();
  const { data, error, refetch } = useApi<Limits>(['tenant', tenant, 'limits'], (signal) => api.GET('/v1/tenants/{tenant}/limits', { params: { path: { tenant } }, signal }));
  const shown = (name: Name): string | undefined => {
    if (name === 'checkouts_per_minute') return data && (data.checkouts_per_minute === 0 ? text.none : formatCount(data.checkouts_per_minute));
    const size = data?.sizes?.find((s) => s.size === name);
    return size && text.use(formatCount(size.used), formatCount(size.limit), size.custom);
  };
  return (
    <Facts title={text.title} facts={names.map((name) => [text.names[name], shown(name)])}>
      {error !== null && <ProblemAlert error={error} onRetry={() => void refetch()} />}
      {data && <Group><Button size="xs" variant="default" onClick={change.open}>{text.change}</Button></Group>}
      <Modal opened={changing} onClose={change.close} title={text.changeTitle(company)}>
        {data && <Form tenant={tenant} limits={data} onClose={change.close} />}
      </Modal>
    </Facts>
  );
}

function Form({ tenant, limits, onClose }: { tenant: string; limits: Limits; onClose: () => void }) {
  const [typed, setTyped] = useState<Partial<Record<Name, Typed>>>({});
  const set = useWrite((body: Schemas['NewTenantLimits']) => api.PUT('/v1/tenants/{tenant}/limits', { params: { path: { tenant } }, body }), {
    stale: ['tenant'], failed: 'self', done: text.saved(tenant), onSuccess: onClose,
  });
  const was = (name: Name): Typed => (name === 'checkouts_per_minute' ? limits.checkouts_per_minute : limits.sizes?.find((s) => s.size === name && s.custom)?.limit) || '';
  const changes = Object.entries(typed).map(([name, value]) => [name, value === '' ? 0 : value] as const);
  const ready = changes.length > 0 && changes.every(([, value]) => !Number.isNaN(value));
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (ready) set.mutate(Object.fromEntries(changes));
  };
  return (
    <form onSubmit={submit}>
      <Stack gap="md">
        <Text size="sm">{text.changeText}</Text>
        {names.map((name) => <NumberField key={name} label={text.names[name]} decimals={0} most={most} value={typed[name] ?? was(name)} onChange={(value) => setTyped({ ...typed, [name]: value })} />)}
        {set.error !== null && <ProblemAlert error={set.error} />}
        <Group justify="flex-end" gap="xs">
          <Button variant="default" onClick={onClose}>{shared.actions.cancel}</Button>
          <Button type="submit" disabled={!ready} loading={set.isPending}>{shared.actions.save}</Button>
        </Group>
      </Stack>
    </form>
  );
}
