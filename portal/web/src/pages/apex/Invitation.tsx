import { Anchor, Button, Divider, Stack, Text, TextInput } from '@mantine/core';
import { useState, type FormEvent } from 'react';
import { Link, useSearchParams } from 'react-router';

import { noSignUps } from '../../server';
import { hostURL } from '../../site';
import { invitationText as text } from '../../text/invitation';
import { OpenPage } from '../shared/OpenPage';

/** Where a vendor's invitation leads: to the reader's own portal, or to the sign-up first. */
export default function Invitation() {
  const [params] = useSearchParams();
  const [tenant, setTenant] = useState('');
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    window.location.assign(hostURL(tenant, `/invitation?${new URLSearchParams({ token: params.get('token') ?? '' }).toString()}`));
  };
  return (
    <OpenPage title={text.title} description={text.description}>
      <form onSubmit={submit}>
        <Stack gap="md">
          <TextInput label={text.tenant} description={text.tenantHint} required withAsterisk={false} pattern="[a-z][a-z0-9\-]*" maxLength={50} autoCapitalize="none" spellCheck={false} value={tenant} onChange={(e) => setTenant(e.currentTarget.value.trim().toLowerCase())} />
          <Button type="submit" size="md">{text.logIn}</Button>
          <Anchor component={Link} to="/find" size="sm" ta="center">{text.find}</Anchor>
        </Stack>
      </form>
      <Divider />
      <Text size="sm" c="dimmed">{text.noAccount}</Text>
      {!noSignUps && <Button component={Link} to={`/signup?${params.toString()}`} variant="default" size="md">{text.signUp}</Button>}
    </OpenPage>
  );
}
