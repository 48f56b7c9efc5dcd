import { Button, Divider, PasswordInput, Stack, TextInput } from '@mantine/core';
import { useEffect, useState, type FormEvent } from 'react';
import { useSearchParams } from 'react-router';

import { api, operatorToken, type Schemas } from '../../api/client';
import { meKey, queryClient, useApi, useWrite } from '../../api/hooks';
import { forgetAnswer, leaveFor, readAnswer } from '../../api/openid';
import { nextPath, returnPath } from '../../app/guards';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { entryText as text } from '../../text/entry';
import { OpenPage } from './OpenPage';

/** A token, and whether the log-in at the OpenID provider has given it. */
interface Held {
  token: string;
  openID: boolean;
}

function enter({ token, openID }: Held): void {
  operatorToken.set(token, openID);
  void queryClient.invalidateQueries({ queryKey: meKey });
}

function bearer(token: string): { Authorization: string } {
  return { Authorization: `Bearer ${token}` };
}

/** On the admin address a token takes the place of user and password. One with a second factor opens a session. */
export function OperatorLogIn() {
  const [params] = useSearchParams();
  const [answer] = useState(() => readAnswer(params));
  const [token, setToken] = useState('');
  const [asked, setAsked] = useState<Held>(); // whose second factor is asked for
  const [code, setCode] = useState('');
  const [noToken, setNoToken] = useState(false);
  const check = useWrite((held: Held) => api.GET('/v1/cluster', { headers: bearer(held.token) }), { failed: 'self', open: true, onSuccess: (_, held) => enter(held) });
  const logIn = useWrite(({ token: of }: Held) => api.POST('/v1/login', { headers: bearer(of), body: { totp: code.trim() } }), {
    failed: 'self',
    open: true,
    onSuccess: (session, { openID }) => enter({ token: session.token, openID }),
  });
  const tryToken = (held: Held): void =>
    check.mutate(held, {
      onError: (problem) => {
        if (problem.field('totp') === undefined) return;
        setAsked(held);
        check.reset();
      },
    });
  const change = (to: string): void => {
    setToken(to);
    setAsked(undefined);
    setCode('');
    logIn.reset();
  };
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (asked !== undefined) {
      logIn.mutate(asked);
      return;
    }
    // Such a header cannot be sent at all.
    const unsendable = !/^[ -~]+$/.test(token.trim());
    setNoToken(unsendable);
    check.reset();
    if (!unsendable) tryToken({ token: token.trim(), openID: false });
  };
  const error = check.error ?? logIn.error;
  const wrongCode = logIn.error?.field('totp') !== undefined;
  const wrong = noToken || (error?.status === 401 && !wrongCode);
  const hasToken = asked?.openID !== true;
  return (
    <OpenPage title={text.login.admin} description={hasToken ? text.login.tokenHint : undefined}>
      {hasToken && <WithProvider answer={answer} next={nextPath(params.get('next'))} onToken={(given) => tryToken({ token: given, openID: true })} />}
      <form onSubmit={submit}>
        <Stack gap="md">
          {hasToken && <PasswordInput label={text.login.token} required withAsterisk={false} autoFocus autoComplete="off" value={token} onChange={(e) => change(e.currentTarget.value)} error={wrong ? text.login.tokenWrong : undefined} />}
          {asked !== undefined && (
            <TextInput label={text.login.totp} description={text.login.totpText} required withAsterisk={false} autoFocus inputMode="numeric" autoComplete="one-time-code" maxLength={6} className="num" value={code} onChange={(e) => setCode(e.currentTarget.value)} error={wrongCode ? text.login.totpWrong : undefined} />
          )}
          {error !== null && !wrong && !wrongCode && <ProblemAlert error={error} />}
          <Button type="submit" size="md" loading={check.isPending || logIn.isPending}>{text.login.submit}</Button>
        </Stack>
      </form>
    </OpenPage>
  );
}

/** The way by the OpenID provider, if the servers have one: there, or with its answer. */
function WithProvider({ answer, next, onToken }: { answer: Schemas['OpenIDAnswer'] | undefined; next: string; onToken: (token: string) => void }) {
  const provider = useApi(['operators-login'], (signal) => api.GET('/v1/login', { signal })).data?.openid ?? null;
  const begin = useWrite(() => api.POST('/v1/login/openid'), { open: true, onSuccess: leaveFor });
  const finish = useWrite((body: Schemas['OpenIDAnswer']) => api.POST('/v1/login/openid/finish', { body }), {
    failed: 'self',
    open: true,
    onSuccess: (session) => onToken(session.token),
  });
  const { mutate } = finish;
  useEffect(() => {
    if (answer === undefined) return;
    forgetAnswer();
    mutate(answer);
  }, [answer, mutate]);
  if (provider === null) return null;
  const leave = (): void => {
    if (answer === undefined) returnPath.keep(next); // or it has been kept
    begin.mutate(undefined);
  };
  return (
    <>
      {finish.error !== null && <ProblemAlert error={finish.error} />}
      <Button size="md" loading={finish.isPending || begin.isPending} onClick={leave}>{text.login.sso(provider.name)}</Button>
      <Divider />
    </>
  );
}
