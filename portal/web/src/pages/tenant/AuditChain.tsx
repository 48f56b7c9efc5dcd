import { Button, Group, Popover, Stack, Text } from '@mantine/core';
import { useState } from 'react';

import { api, type Schemas } from '../../api/client';
import { useApi } from '../../api/hooks';
import type { Answer } from '../../api/problem';
import { formatCount } from '../../format';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { StatusBadge } from '../../parts/StatusBadge';
import { auditText as text } from '../../text/tenant-audit';

const pageRecords = 20_000;

/** Verifies the log page by page, and returns the last page's answer. */
async function verify(signal: AbortSignal, reached: (records: number) => void, cursor?: string): Promise<Answer<Schemas['AuditProof']>> {
  const answer = await api.GET('/api/v1/audit/verify', { params: { query: { limit: pageRecords, ...(cursor === undefined ? {} : { cursor }) } }, signal });
  const next = answer.data?.next_cursor ?? undefined;
  reached(next === undefined ? 0 : (answer.data?.records ?? 0));
  return next === undefined ? answer : verify(signal, reached, next);
}

/** Whether the chain of the log's hashes holds, as a replica has just recomputed it. */
export function AuditChain() {
  const [reached, setReached] = useState(0);
  // The chain is read as a whole: not at every return to the window.
  const proof = useApi(['audit-proof'], (signal) => verify(signal, setReached), { staleTime: 5 * 60_000 });
  const { data, error } = proof;
  const badge = proof.isFetching ? (
    <StatusBadge status="verifying" mood="quiet" label={reached === 0 ? text.verifying : text.verifyingAt(formatCount(reached))} />
  ) : error !== null || data === undefined ? (
    <StatusBadge status="unverified" mood="warn" label={text.unverified} />
  ) : data.valid ? (
    <StatusBadge status="verified" label={text.verified(formatCount(data.records))} />
  ) : (
    <StatusBadge status="broken" mood="bad" label={text.broken} />
  );
  return (
    <Popover position="bottom-end" width={360} withArrow>
      <Popover.Target><Button variant="default" fw={400} className="num">{badge}</Button></Popover.Target>
      <Popover.Dropdown>
        <Stack gap="xs" align="flex-start">
          {error !== null && <ProblemAlert error={error} />}
          {data !== undefined && (
            <>
              <Text size="sm">{data.valid ? text.verifiedHint : data.detail}</Text>
              <Group gap="xs" wrap="nowrap" align="baseline">
                <Text size="xs" c="dimmed">{text.head}</Text>
                <Text size="xs" className="mono" style={{ overflowWrap: 'anywhere' }}>{data.head}</Text>
              </Group>
            </>
          )}
          <Button size="xs" variant="default" loading={proof.isFetching} onClick={() => void proof.refetch()}>{text.again}</Button>
        </Stack>
      </Popover.Dropdown>
    </Popover>
  );
}
