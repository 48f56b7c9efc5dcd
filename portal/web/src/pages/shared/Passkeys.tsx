import { Button, Group, Modal, Skeleton, Stack, Text, TextInput } from '@mantine/core';
import { useState, type FormEvent } from 'react';

import { api, type Schemas } from '../../api/client';
import { useApi, useWrite } from '../../api/hooks';
import { makePasskey } from '../../api/passkey';
import { ConfirmByName } from '../../parts/ConfirmByName';
import { FormProblem } from '../../parts/form';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { When } from '../../parts/When';
import { hasPasskeys } from '../../site';
import { text as shared } from '../../text/common';
import { passkeysText as text } from '../../text/passkeys';

type Passkey = Schemas['Passkey'];

/** What one logs in with instead of a password. */
export function Passkeys() {
  const passkeys = useApi(['passkeys'], (signal) => api.GET('/api/v1/me/passkeys', { signal }));
  const [adding, setAdding] = useState(false);
  const { data, error } = passkeys;
  if (data === undefined) return error === null ? <Skeleton h={64} /> : <ProblemAlert error={error} onRetry={() => void passkeys.refetch()} />;
  return (
    <>
      <Group justify="space-between">
        <Text size="sm" c="dimmed" flex={1} miw={240}>{hasPasskeys ? text.text : text.none}</Text>
        {hasPasskeys && <Button variant="default" flex="none" onClick={() => setAdding(true)}>{text.add}</Button>}
      </Group>
      {data.items.length > 0 && (
        <Stack component="ul" gap="sm" p={0} m={0} style={{ listStyle: 'none' }}>
          {data.items.map((k) => <One key={k.id} passkey={k} />)}
        </Stack>
      )}
      <Modal opened={adding} onClose={() => setAdding(false)} title={text.add}><Add onClose={() => setAdding(false)} /></Modal>
    </>
  );
}

function One({ passkey: k }: { passkey: Passkey }) {
  const [asked, setAsked] = useState(false);
  const remove = useWrite(() => api.DELETE('/api/v1/me/passkeys/{id}', { params: { path: { id: k.id } } }), { stale: ['passkeys', 'me', 'users'], done: text.removed, failed: 'self' });
  return (
    <Group component="li" justify="space-between" wrap="nowrap">
      <div style={{ minWidth: 0 }}>
        <Text size="sm" fw={500} style={{ overflowWrap: 'anywhere' }}>{k.name}</Text>
        <Text size="sm" c="dimmed" component="div">
          {text.created} <When at={k.created_at} />{k.last_used_at !== null && <> · {text.used} <When at={k.last_used_at} /></>}
          {k.host !== window.location.hostname && <> · {text.elsewhere(k.host)}</>}
        </Text>
      </div>
      <Button variant="default" size="xs" flex="none" aria-label={text.removeOf(k.name)} onClick={() => setAsked(true)}>{text.remove}</Button>
      <ConfirmByName opened={asked} onClose={() => setAsked(false)} title={text.removeTitle(k.name)} action={text.remove} busy={remove.isPending} error={remove.error} onConfirm={() => remove.mutate(undefined)}>
        {text.removeText}
      </ConfirmByName>
    </Group>
  );
}

function Add({ onClose }: { onClose: () => void }) {
  const [name, setName] = useState('');
  const add = useWrite(async () => api.POST('/api/v1/me/passkeys', { body: { name, passkey: await makePasskey() } }), {
    stale: ['passkeys', 'me', 'users'],
    done: text.added,
    failed: 'self',
    onSuccess: onClose,
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    add.mutate(undefined);
  };
  return (
    <form onSubmit={submit}>
      <Stack gap="md">
        <TextInput data-autofocus label={text.name} description={text.nameHint} maxLength={100} value={name} onChange={(e) => setName(e.currentTarget.value)} error={add.error?.field('name')} />
        <FormProblem error={add.error} shown={['name']} />
        <Group justify="flex-end" gap="xs">
          <Button variant="default" onClick={onClose}>{shared.actions.cancel}</Button>
          <Button type="submit" loading={add.isPending} disabled={name.trim() === ''}>{text.create}</Button>
        </Group>
      </Stack>
    </form>
  );
}
