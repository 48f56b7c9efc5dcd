import { Anchor, Button, Group, TextInput } from '@mantine/core';
import { useState, type FormEvent } from 'react';
import { Link } from 'react-router';

import { hostURL } from '../../site';
import { apexText as text } from '../../text/apex';
import { entryText as common } from '../../text/entry';

/** Leads to the login of a customer, or to that of vendors. It is `main` where the page has nothing else. */
export function FindTenant({ main = false }: { main?: boolean }) {
  const [id, setId] = useState('');
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    window.location.assign(hostURL(id.trim().toLowerCase(), '/login'));
  };
  return (
    <>
      <form onSubmit={submit}>
        <Group align="flex-end" gap="xs">
          <TextInput label={text.find.label} description={text.find.hint(hostURL('‹ID›', ''))} required withAsterisk={false} pattern="\s*[A-Za-z]([A-Za-z0-9\-]*[A-Za-z0-9])?\s*" autoCapitalize="none" spellCheck={false} w={main ? '100%' : 280} autoFocus={main} value={id} onChange={(e) => setId(e.currentTarget.value)} />
          <Button type="submit" variant={main ? 'filled' : 'default'} fullWidth={main}>{text.find.submit}</Button>
        </Group>
      </form>
      <Anchor component={Link} to="/find" size="sm">{common.login.forgotId}</Anchor>
      <Anchor href={hostURL('vendors', '/login')} size="sm">{text.find.vendors}</Anchor>
    </>
  );
}
