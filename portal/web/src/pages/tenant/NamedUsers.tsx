import { Button, Group, Modal, Stack, Text, TextInput, Title } from '@mantine/core';
import { IconPlus } from '@tabler/icons-react';
import { useMemo, useState, type FormEvent } from 'react';

import { api, type Schemas } from '../../api/client';
import { useApi, useWrite } from '../../api/hooks';
import { useMay } from '../../api/session';
import { formatClock, formatCount } from '../../format';
import { Clip } from '../../parts/Clip';
import { ConfirmByName } from '../../parts/ConfirmByName';
import { DataTable, type Column } from '../../parts/DataTable';
import { formatDuration, timeUnits } from '../../parts/duration';
import { useSearchedList } from '../../parts/table/searched';
import { useNow, When } from '../../parts/When';
import { text as shared } from '../../text/common';
import { namedText as text } from '../../text/tenant-seats';
import { FormEnd } from './FormEnd';

type Named = Schemas['NamedUsers'];
type NamedUser = Named['users'][number];

const path = '/api/v1/licenses/{id}/named-users';

const userOf = (u: NamedUser): string => u.user;

function useChangeNames(id: string, done: string, onSuccess: () => void) {
  return useWrite((body: Schemas['NamedUsersChange']) => api.PATCH(path, { params: { path: { id } }, body }), { stale: ['named-users'], done, failed: 'self', onSuccess });
}

/** The people who may use a license that is for named users. */
export function NamedUsers({ license }: { license: string }) {
  const manages = useMay('manage_settings');
  const read = (query: { limit: number; cursor?: string; q?: string }, signal: AbortSignal) => api.GET(path, { params: { path: { id: license }, query }, signal });
  const named = useApi<Named>(['named-users', license, 'total'], (signal) => read({ limit: 1 }, signal)).data;
  const list = useSearchedList<NamedUser>(['named-users', license], async (query, signal) => {
    const { data, ...answer } = await read(query, signal);
    return { ...answer, data: data && { items: data.users, next_cursor: data.next_cursor } };
  }, userOf, { name: 'named', most: 200 });
  const [adding, setAdding] = useState(false);
  const [removing, setRemoving] = useState<string>();
  const now = useNow();
  const surplus = named ? named.total - named.max : 0;
  const locks = (named?.change_days ?? 0) > 0 && surplus <= 0; // a list that is too long can be shortened at any time
  const columns = useMemo(() => userColumns(locks, now, manages ? setRemoving : undefined), [locks, now, manages]);
  return (
    <Stack gap="xs" component="section" aria-label={text.title}>
      <Group justify="space-between">
        <Title order={2}>{text.title}</Title>
        {manages && named && <Button size="xs" variant="default" leftSection={<IconPlus size={14} />} disabled={named.total >= named.max} onClick={() => setAdding(true)}>{text.add}</Button>}
      </Group>
      {named && <Text size="sm" c="dimmed">{(surplus > 0 ? text.tooLong : text.taken)(formatCount(named.total), formatCount(named.max))}</Text>}
      <DataTable<NamedUser> label={text.title} name="named" pageSize={10} list={list} columns={columns} id={userOf} empty={{ title: text.emptyTitle, text: text.emptyText }} />
      {adding && named && <Add license={license} named={named} known={list.items} onClose={() => setAdding(false)} />}
      {removing !== undefined && <Remove license={license} user={removing} onClose={() => setRemoving(undefined)} />}
    </Stack>
  );
}

function userColumns(locks: boolean, now: number, remove: ((user: string) => void) | undefined): Column<NamedUser>[] {
  const lockedUntil = ({ changeable_at: at }: NamedUser): string | undefined => (locks && at !== null && Date.parse(at) > now ? formatClock(at) : undefined);
  const columns: Column<NamedUser>[] = [
    {
      accessor: 'user',
      title: text.user,
      render: (u) => (
        <>
          <Clip size="sm" fw={500} maw={280}>{u.user}</Clip>
          {u.no_place && <Text size="xs" c="var(--portal-bad)">{text.noPlace}</Text>}
          {lockedUntil(u) !== undefined && <Text size="xs" c="dimmed" hiddenFrom="sm">{text.staysUntil} {lockedUntil(u)}</Text>}
        </>
      ),
    },
    { accessor: 'since', title: text.since, date: true, wide: true, render: (u) => <When at={u.since} /> },
  ];
  if (locks) columns.push({ accessor: 'changeable_at', title: text.removable, date: true, wide: true, render: (u) => lockedUntil(u) ?? text.now });
  if (remove !== undefined) {
    columns.push({
      accessor: 'actions',
      title: <span className="visually-hidden">{shared.table.actions}</span>,
      textAlign: 'right',
      render: (u) => <Button size="compact-xs" variant="default" disabled={lockedUntil(u) !== undefined} aria-label={text.removeOf(u.user)} onClick={() => remove(u.user)}>{text.remove}</Button>,
    });
  }
  return columns;
}

function Add({ license, named, known, onClose }: { license: string; named: Named; known: readonly NamedUser[]; onClose: () => void }) {
  const [typed, setTyped] = useState('');
  const user = typed.trim().toLowerCase();
  const add = useChangeNames(license, text.added(user), onClose);
  const listed = add.isIdle && known.some((u) => u.user === user);
  const ready = user !== '' && !listed;
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (ready) add.mutate({ add: [user] });
  };
  return (
    <Modal opened onClose={onClose} title={text.addTitle}>
      <form onSubmit={submit}>
        <Stack gap="md">
          <TextInput data-autofocus label={text.user} description={text.userHint} autoComplete="off" spellCheck={false} value={typed} error={listed ? text.listed : undefined} onChange={(e) => setTyped(e.currentTarget.value)} />
          {named.change_days > 0 && <Text size="sm">{text.stays(formatDuration(named.change_days * timeUnits.day))}</Text>}
          <FormEnd error={add.error} ready={ready} busy={add.isPending} action={text.add} onClose={onClose} />
        </Stack>
      </form>
    </Modal>
  );
}

function Remove({ license, user, onClose }: { license: string; user: string; onClose: () => void }) {
  const remove = useChangeNames(license, text.removed(user), onClose);
  return (
    <ConfirmByName opened onClose={onClose} title={text.removeTitle(user)} action={text.remove} busy={remove.isPending} error={remove.error} onConfirm={() => remove.mutate({ remove: [user] })}>
      {text.removeText}
    </ConfirmByName>
  );
}
