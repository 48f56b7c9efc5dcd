import { Button, FileButton, Group, Skeleton, Stack, Text, Title } from '@mantine/core';
import { useRef, useState } from 'react';

import { api, type Schemas } from '../../api/client';
import { useApi, useWrite } from '../../api/hooks';
import { formatCount } from '../../format';
import { Clip } from '../../parts/Clip';
import { ConfirmByName } from '../../parts/ConfirmByName';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { Restricted } from '../../parts/Restricted';
import { StatusBadge } from '../../parts/StatusBadge';
import { When } from '../../parts/When';
import { decodeUnicode } from '../../text-file';
import { clientCAsText as text } from '../../text/tenant-security';

type CA = Schemas['ClientCA'];

/** A file as the API takes it: PEM as it is, and DER, which begins with 0x30, in base64. */
async function contentOf(file: File): Promise<string> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  return bytes[0] === 0x30 ? btoa(Array.from(bytes, (b) => String.fromCharCode(b)).join('')) : (decodeUnicode(bytes) ?? file.text());
}

/** The CAs whose client certificates the tenant's keys accept, with their revocation lists. */
export function ClientCAs() {
  const cas = useApi(['client-cas'], (signal) => api.GET('/api/v1/client-cas', { signal }));
  const add = useWrite(async (file: File) => api.POST('/api/v1/client-cas', { body: { certificates: await contentOf(file) } }), { stale: ['client-cas'], done: text.added, failed: 'self' });
  const revoke = useWrite(async (file: File) => api.POST('/api/v1/client-cas/crl', { body: { crl: await contentOf(file) } }), { stale: ['client-cas'], done: text.revoked, failed: 'self' });
  const { data, error } = cas;
  const refused = add.error ?? revoke.error;
  const upload = (write: typeof add, other: typeof add) => (file: File): void => {
    other.reset();
    write.mutate(file);
  };
  return (
    <Stack component="section" gap="md" mt="xl" aria-label={text.title}>
      <Group justify="space-between" align="flex-start" gap="sm">
        <Stack gap={2} flex={1} miw={200} maw={720}>
          <Title order={2} size="h3">{text.title}</Title>
          <Text size="sm" c="dimmed">{text.text}</Text>
        </Stack>
        <Restricted to="manage_keys">
          <Group gap="xs">
            {data !== undefined && data.items.length > 0 && <Upload label={text.revoke} accept=".crl,.pem" busy={revoke.isPending} onFile={upload(revoke, add)} />}
            <Upload label={text.add} accept=".pem,.crt,.cer,.der" busy={add.isPending} onFile={upload(add, revoke)} />
          </Group>
        </Restricted>
      </Group>
      {refused !== null && <ProblemAlert error={refused} />}
      {data === undefined ? (error === null ? <Skeleton h={48} /> : <ProblemAlert error={error} onRetry={() => void cas.refetch()} />) : (
        <Stack component="ul" gap="sm" p={0} m={0} style={{ listStyle: 'none' }}>
          {data.items.map((ca) => <One key={ca.ca_id} ca={ca} />)}
        </Stack>
      )}
    </Stack>
  );
}

/** Asks for a file, also for the same one again. */
function Upload({ label, accept, busy, onFile }: { label: string; accept: string; busy: boolean; onFile: (file: File) => void }) {
  const reset = useRef<() => void>(null);
  const take = (file: File | null): void => {
    reset.current?.();
    if (file !== null) onFile(file);
  };
  return <FileButton resetRef={reset} accept={accept} onChange={take}>{(props) => <Button variant="default" loading={busy} {...props}>{label}</Button>}</FileButton>;
}

function One({ ca }: { ca: CA }) {
  const [asked, setAsked] = useState(false);
  const remove = useWrite(() => api.DELETE('/api/v1/client-cas/{id}', { params: { path: { id: ca.ca_id } } }), { stale: ['client-cas'], done: text.removed(ca.subject), failed: 'self', onSuccess: () => setAsked(false) });
  return (
    <Group component="li" justify="space-between" wrap="nowrap" align="flex-start">
      <Stack gap={2} miw={0}>
        <Group gap="sm">
          <Text size="sm" fw={500} style={{ overflowWrap: 'anywhere' }}>{ca.subject}</Text>
          <Text size="sm" component="div"><StatusBadge status={ca.status} mood={ca.status === 'expired' ? 'bad' : 'good'} label={text[ca.status]} /></Text>
        </Group>
        <Text size="sm" c="dimmed" component="div">{ca.status === 'expired' ? text.expired : text.expires} <When at={ca.expires_at} /> · {ca.crl === null ? text.noList : text.list(formatCount(ca.crl.revoked))}</Text>
        {ca.crl?.overdue === true && <Text size="sm" c="var(--portal-warn)" component="div">{text.overdue}: <When at={ca.crl.next_update} /></Text>}
        <Clip fz="xs" c="dimmed" className="mono" maw={{ base: 200, sm: 560 }}>{`${text.fingerprint} ${ca.fingerprint}`}</Clip>
      </Stack>
      <Restricted to="manage_keys">
        <Button variant="default" size="xs" flex="none" aria-label={text.removeOf(ca.subject)} onClick={() => setAsked(true)}>{text.remove}</Button>
      </Restricted>
      <ConfirmByName opened={asked} onClose={() => setAsked(false)} title={text.removeTitle(ca.subject)} action={text.remove} busy={remove.isPending} error={remove.error} onConfirm={() => remove.mutate(undefined)}>{text.removeText}</ConfirmByName>
    </Group>
  );
}
