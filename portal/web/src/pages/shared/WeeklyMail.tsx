import { Stack, Switch, Title } from '@mantine/core';

import { api, type Schemas } from '../../api/client';
import { useWrite } from '../../api/hooks';
import { weeklyMailText as text } from '../../text/weekly-mail';

/** Whether an owner or administrator gets the weekly mail. */
export function WeeklyMail({ user }: { user: Schemas['User'] }) {
  const save = useWrite((on: boolean) => api.PATCH('/api/v1/me', { body: { weekly_mail: on } }), { stale: ['me'], done: (_, on) => (on ? text.on : text.off) });
  if (user.role !== 'owner' && user.role !== 'admin') return null;
  return (
    <Stack className="card" p="md" gap="sm" component="section" aria-label={text.title}>
      <Title order={2}>{text.title}</Title>
      <Switch label={text.label} description={text.hint} checked={save.isPending ? save.variables : user.weekly_mail !== false} onChange={(e) => save.mutate(e.currentTarget.checked)} />
    </Stack>
  );
}
