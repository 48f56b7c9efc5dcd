import { Alert, Anchor, Button, Stack, Text, TextInput } from '@mantine/core';
import { useForm } from '@mantine/form';
import { IconMail } from '@tabler/icons-react';
import { Link } from 'react-router';

import { api } from '../../api/client';
import { useWrite } from '../../api/hooks';
import { bindTo, FormProblem } from '../../parts/form';
import { noSignUps } from '../../server';
import { site } from '../../site';
import { text } from '../../text/common';
import { OpenPage } from './OpenPage';

/** For whoever has forgotten the ID of a tenant or vendor. Only the address's owner learns anything. */
export default function FindLogin() {
  const form = useForm({ mode: 'uncontrolled', initialValues: { email: '' } });
  const ask = useWrite((body: { email: string }) => api.POST('/api/v1/login/find', { body }), { failed: 'self', open: true });
  return (
    <OpenPage title={text.findLogin.title} description={noSignUps ? undefined : text.findLogin.text}>
      {ask.isSuccess ? (
        <Alert icon={<IconMail />} variant="outline" role="status">{text.reset.done}</Alert>
      ) : !noSignUps && ( // only a sign-up proves the domain that is searched for
        <form onSubmit={form.onSubmit((values) => ask.mutate(values))}>
          <Stack gap="md">
            <TextInput label={text.login.email} type="email" required withAsterisk={false} autoComplete="username" autoFocus key={form.key('email')} {...bindTo(form, ask.error)('email')} />
            <FormProblem error={ask.error} shown={['email']} />
            <Button type="submit" size="md" loading={ask.isPending}>{text.reset.submit}</Button>
          </Stack>
        </form>
      )}
      <Text size="sm" c="dimmed">{text.findLogin.otherwise}</Text>
      <Anchor component={Link} to={site.name === 'vendors' ? '/login' : '/'} size="sm" ta="center">{text.reset.back}</Anchor>
    </OpenPage>
  );
}
