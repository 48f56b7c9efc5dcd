import { Button, Group, SimpleGrid, Skeleton, Stack, Switch, Text, Title } from '@mantine/core';
import { useState, type FormEvent } from 'react';

import { api, type Schemas } from '../../api/client';
import { useApi, useWrite } from '../../api/hooks';
import { useMay } from '../../api/session';
import { isNumber, type Typed } from '../../numbers';
import { FormProblem } from '../../parts/form';
import { NumberField } from '../../parts/NumberField';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { text as shared } from '../../text/common';

const text = shared.loginRules;
type Rules = Schemas['LoginRules'];

/** How the people of a company log in. */
export default function LoginRules() {
  const rules = useApi(['login-rules'], (signal) => api.GET('/api/v1/settings/login', { signal }));
  const { data, error } = rules;
  if (data === undefined) return error === null ? <Skeleton h={240} maw={880} /> : <ProblemAlert error={error} onRetry={() => void rules.refetch()} />;
  return <Form rules={data} />;
}

/** A field that shows what is saved until it is changed here; `changed` is undefined until then. */
function useField<T extends Typed | boolean>(saved: T) {
  const [changed, change] = useState<T | undefined>();
  if (changed === saved) change(undefined); // it was changed back, or is saved now
  return { value: changed ?? saved, changed, change };
}

function Form({ rules }: { rules: Rules }) {
  const manages = useMay('manage_settings');
  const life = useField<Typed>(rules.session_minutes);
  const idle = useField<Typed>(rules.idle_minutes);
  const factor = useField<boolean>(rules.require_totp);
  const unchanged = [life, idle, factor].every(({ changed }) => changed === undefined);
  const save = useWrite((body: Schemas['LoginRulesChange']) => api.PATCH('/api/v1/settings/login', { body }), { stale: ['login-rules'], done: text.saved, failed: 'self' });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (!isNumber(life.value) || !isNumber(idle.value)) return;
    // What was not changed here is left out: somebody else may have changed it meanwhile.
    save.mutate({
      ...(life.changed !== undefined && { session_minutes: life.value }),
      ...(idle.changed !== undefined && { idle_minutes: idle.value }),
      ...(factor.changed !== undefined && { require_totp: factor.value }),
    });
  };
  return (
    <form onSubmit={submit} aria-label={text.title} className="card" style={{ maxWidth: 880 }}>
      <fieldset disabled={!manages} style={{ border: 0, margin: 0, padding: 16, minWidth: 0 }}>
        <Stack gap="sm">
          <div>
            <Title order={2}>{text.title}</Title>
            <Text size="sm" c="dimmed">{text.description}</Text>
          </div>
          <Switch label={text.factor} description={text.factorText} checked={factor.value} onChange={(e) => factor.change(e.currentTarget.checked)} />
          <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="sm">
            <NumberField label={text.idle} unit={text.minutes} required decimals={0} least={15} most={1440} value={idle.value} onChange={idle.change} error={save.error?.field('idle_minutes')} />
            <NumberField label={text.life} unit={text.minutes} required decimals={0} least={60} most={1440} value={life.value} onChange={life.change} error={save.error?.field('session_minutes')} />
          </SimpleGrid>
          <FormProblem error={save.error} shown={['session_minutes', 'idle_minutes']} />
          {manages && <Group justify="flex-end"><Button type="submit" loading={save.isPending} disabled={unchanged}>{shared.actions.save}</Button></Group>}
        </Stack>
      </fieldset>
    </form>
  );
}
