import { Badge, Button, Group, Skeleton, Stack, Text } from '@mantine/core';

import { api, type Schemas } from '../../api/client';
import { useApi, useWrite } from '../../api/hooks';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { When } from '../../parts/When';
import { text } from '../../text/common';

type Session = Schemas['SessionPage']['items'][number];

/** Where one is logged in, to end what one does not know. */
export function Sessions() {
  const sessions = useApi(['sessions'], (signal) => api.GET('/api/v1/me/sessions', { signal }));
  const others = useWrite(() => api.DELETE('/api/v1/me/sessions'), { stale: ['sessions'], done: text.account.sessionsEnded });
  const { data, error } = sessions;
  if (data === undefined) return error === null ? <Skeleton h={64} /> : <ProblemAlert error={error} onRetry={() => void sessions.refetch()} />;
  return (
    <>
      <Stack component="ul" gap="sm" p={0} m={0} style={{ listStyle: 'none' }}>
        {data.items.map((s) => <One key={s.id} session={s} />)}
      </Stack>
      {data.items.length > 1 && (
        <Group justify="flex-end"><Button variant="default" loading={others.isPending} onClick={() => others.mutate(undefined)}>{text.account.sessionsEnd}</Button></Group>
      )}
    </>
  );
}

function One({ session: s }: { session: Session }) {
  const end = useWrite(() => api.DELETE('/api/v1/me/sessions/{id}', { params: { path: { id: s.id } } }), { stale: ['sessions'], done: text.account.sessionEnded });
  const browser = s.browser === '' ? text.account.sessionUnknown : text.account.sessionBrowser(s.browser);
  return (
    <Group component="li" justify="space-between" wrap="nowrap">
      <div>
        <Text size="sm" fw={500}>{browser}</Text>
        <Text size="sm" c="dimmed" component="div">{s.address} · {text.account.sessionSince} <When at={s.created_at} /> · {text.account.sessionSeen} <When at={s.last_seen_at} /></Text>
      </div>
      {s.current ? <Badge variant="light" flex="none">{text.account.sessionCurrent}</Badge> : (
        <Button variant="default" size="xs" flex="none" loading={end.isPending} aria-label={text.account.sessionEndOf(browser)} onClick={() => end.mutate(undefined)}>{text.account.sessionEnd}</Button>
      )}
    </Group>
  );
}
