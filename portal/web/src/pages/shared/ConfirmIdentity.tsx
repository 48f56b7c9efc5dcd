import { Anchor, Button, Divider, Group, Modal, PasswordInput, Stack, Text } from '@mantine/core';
import { useState, type FormEvent } from 'react';
import { useLocation } from 'react-router';

import { api, type Schemas } from '../../api/client';
import { notifyFailure, useWrite } from '../../api/hooks';
import { useLoginWays } from '../../api/login-ways';
import { answerProof, proofPath } from '../../api/proof';
import { useSession } from '../../api/session';
import { endSession } from '../../app/log-out';
import { returnPath } from '../../app/guards';
import { FormProblem } from '../../parts/form';
import { Loading } from '../../parts/Loading';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { hasPasskeys } from '../../site';
import { text } from '../../text/common';
import { passkeysText } from '../../text/passkeys';

/** Asks for the proof that a write waits for, above whatever dialog began it. */
export default function ConfirmIdentity() {
  const ways = useLoginWays();
  return (
    <Modal opened onClose={() => answerProof(false)} title={text.proof.title} zIndex={400}>
      {ways.isLoading ? <Loading /> : (
        <Stack gap="md">
          <UsePasskey />
          <Ask sso={ways.data?.sso ?? null} />
        </Stack>
      )}
    </Modal>
  );
}

function UsePasskey() {
  const passkeys = useSession().data?.user?.passkeys ?? 0;
  const use = useWrite(async () => api.POST(proofPath, { body: { passkey: await (await import('../../api/passkey')).askPasskey() } }), { failed: 'self', onSuccess: () => answerProof(true) });
  if (!hasPasskeys || passkeys === 0) return null;
  return (
    <>
      <Button variant="default" loading={use.isPending} onClick={() => use.mutate(undefined)}>{passkeysText.use}</Button>
      {use.error !== null && <ProblemAlert error={use.error} />}
    </>
  );
}

type SSO = Schemas['LoginWays']['sso'];

function Ask({ sso }: { sso: SSO }) {
  const owner = useSession().data?.user?.role === 'owner';
  if (sso === null) return <AskPassword only />;
  return (
    <Stack gap="md">
      <AskProvider sso={sso} />
      {(!sso.enforced || owner) && <Divider label={text.login.or} />}
      {(!sso.enforced || owner) && <AskPassword />}
    </Stack>
  );
}

/** The provider asks on a page of its own, so the write has to begin anew. */
function AskProvider({ sso }: { sso: NonNullable<SSO> }) {
  const { pathname, search } = useLocation();
  return (
    <>
      <Text size="sm">{text.proof.ssoText}</Text>
      <Button component="a" href={`${sso.login_url}?confirm=true`} onClick={() => returnPath.keep(pathname + search)}>{text.proof.sso(sso.name)}</Button>
    </>
  );
}

/** For who has forgotten the password, or has none. */
function logInAgain(): void {
  answerProof(false);
  void endSession().catch(notifyFailure);
}

function AskPassword({ only = false }: { only?: boolean }) {
  const [password, setPassword] = useState('');
  const confirm = useWrite(() => api.POST(proofPath, { body: { password } }), { failed: 'self', onSuccess: () => answerProof(true) });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    confirm.mutate(undefined);
  };
  return (
    <form onSubmit={submit}>
      <Stack gap="md">
        <Text size="sm">{text.proof.text}</Text>
        <PasswordInput autoFocus={only} label={text.login.password} autoComplete="current-password" value={password} onChange={(e) => setPassword(e.currentTarget.value)} error={confirm.error?.field('password')} />
        <FormProblem error={confirm.error} shown={['password']} />
        <Group justify="space-between" gap="xs">
          <Anchor component="button" type="button" size="sm" onClick={logInAgain}>{text.proof.logIn}</Anchor>
          <Group gap="xs">
            <Button variant="default" onClick={() => answerProof(false)}>{text.actions.cancel}</Button>
            <Button type="submit" loading={confirm.isPending} disabled={password === ''}>{text.proof.action}</Button>
          </Group>
        </Group>
      </Stack>
    </form>
  );
}
