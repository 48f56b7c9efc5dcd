import { Button, Group, Modal, Stack, Text, TextInput } from '@mantine/core';
import { useState, type FormEvent } from 'react';

import { api } from '../../api/client';
import { useWrite } from '../../api/hooks';
import { FormProblem } from '../../parts/form';
import { ownersText as text } from '../../text/admin-owners';
import { text as shared } from '../../text/common';

interface Props {
  of: { tenant: string } | { vendor: string };
  name: string;
  onClose: () => void;
}

/** Invites the first owner of a tenant or vendor. */
export function InviteOwner({ of, name, onClose }: Props) {
  const [email, setEmail] = useState('');
  const invite = useWrite(
    (body: { email: string }) => ('tenant' in of ? api.PUT('/v1/tenants/{tenant}/owner', { params: { path: of }, body }) : api.PUT('/v1/vendors/{vendor}/owner', { params: { path: of }, body })),
    { failed: 'self', done: (invited) => (invited.waits === true ? text.waits : text.invited)(invited.email), onSuccess: onClose },
  );
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    invite.mutate({ email });
  };
  return (
    <Modal opened onClose={onClose} title={text.title(name)}>
      <form onSubmit={submit}>
        <Stack gap="md">
          <Text size="sm">{text.text}</Text>
          <TextInput data-autofocus required type="email" maxLength={254} autoComplete="off" label={text.email} value={email} onChange={(e) => setEmail(e.currentTarget.value)} error={invite.error?.field('email')} />
          <FormProblem error={invite.error} shown={['email']} />
          <Group justify="flex-end" gap="xs">
            <Button variant="default" onClick={onClose}>{shared.actions.cancel}</Button>
            <Button type="submit" loading={invite.isPending}>{text.invite}</Button>
          </Group>
        </Stack>
      </form>
    </Modal>
  );
}
