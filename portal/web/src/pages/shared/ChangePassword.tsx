import { Anchor, Button, Group, Modal, PasswordInput, Stack, Text } from '@mantine/core';
import { useForm } from '@mantine/form';

import { api, type Schemas } from '../../api/client';
import { useWrite } from '../../api/hooks';
import { bindTo, FormProblem } from '../../parts/form';
import { text } from '../../text/common';
import { vendorMember } from './vendor-id';

interface Props {
  user: Schemas['User'];
  vendorId: string;
  opened: boolean;
  onClose: () => void;
}

/** Changes one's password by the old one, or by a mailed link for who has none or forgot it. */
export function ChangePassword({ opened, onClose, ...rest }: Props) {
  return (
    <Modal opened={opened} onClose={onClose} title={text.shell.password}>
      <Change onClose={onClose} {...rest} />
    </Modal>
  );
}

function Change({ user, vendorId, onClose }: Omit<Props, 'opened'>) {
  const form = useForm({ mode: 'uncontrolled', initialValues: { old_password: '', password: '' }, validate: { password: (p) => (p.length < 12 ? text.welcome.tooShort : null) } });
  const change = useWrite((body: Schemas['PasswordChange']) => api.POST('/api/v1/me/password', { body }), {
    stale: ['sessions'],
    done: text.account.passwordChanged,
    failed: 'self',
    onSuccess: onClose,
  });
  const mail = useWrite(() => api.POST('/api/v1/password/reset', { body: { ...vendorMember(vendorId), email: user.email } }), {
    done: text.shell.passwordMailed(user.email),
    onSuccess: onClose,
  });
  const bind = bindTo(form, change.error);
  return (
    <form onSubmit={form.onSubmit((values) => change.mutate(values))}>
      <Stack gap="md">
        <input type="text" name="username" autoComplete="username" value={user.email} readOnly hidden />
        <PasswordInput data-autofocus label={text.account.passwordOld} required withAsterisk={false} autoComplete="current-password" key={form.key('old_password')} {...bind('old_password')} />
        <PasswordInput label={text.welcome.password} description={text.welcome.text} required withAsterisk={false} autoComplete="new-password" key={form.key('password')} {...bind('password')} />
        <Text size="sm" c="dimmed">{text.account.passwordEnds}</Text>
        <FormProblem error={change.error} shown={['old_password', 'password']} />
        <Group justify="space-between" gap="xs">
          <Anchor component="button" type="button" size="sm" onClick={() => mail.mutate(undefined)}>{text.login.forgot}</Anchor>
          <Group gap="xs">
            <Button variant="default" onClick={onClose}>{text.actions.cancel}</Button>
            <Button type="submit" loading={change.isPending}>{text.shell.password}</Button>
          </Group>
        </Group>
      </Stack>
    </form>
  );
}
