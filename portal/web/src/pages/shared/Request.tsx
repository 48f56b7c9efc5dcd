import { Box, Button, Text } from '@mantine/core';
import { Link, useParams } from 'react-router';

import { api } from '../../api/client';
import { useApi } from '../../api/hooks';
import { formatTime } from '../../format';
import { EmptyState } from '../../parts/EmptyState';
import { Facts } from '../../parts/Facts';
import { Loading } from '../../parts/Loading';
import { PageHeader } from '../../parts/PageHeader';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { findText } from '../../text/find';
import { link } from './finding';

const text = findText.request;
const aroundMillis = 5_000;

/** The audit log around the time of a request. Its ID is a UUIDv7, which begins with that time in Unix milliseconds. */
function auditAround(id: string): string | undefined {
  const digits = /^([0-9a-f]{8})-([0-9a-f]{4})-7/i.exec(id);
  if (digits === null) return undefined;
  const at = Number.parseInt(digits.slice(1).join(''), 16);
  return link('/audit', { from: new Date(at - aroundMillis).toISOString(), to: new Date(at + aroundMillis).toISOString() });
}

/** A request of the account that failed or was refused, by the ID that its caller was shown. */
export default function Request() {
  const { id = '' } = useParams();
  const { data: found, error, refetch } = useApi(['request', id], (signal) => api.GET('/api/v1/requests/{id}', { params: { path: { id } }, signal }));
  const code = found?.code ?? '';
  const told = useApi(['problem', code], (signal) => api.GET('/problems/{id}', { params: { path: { id: code } }, headers: { Accept: 'application/json' }, signal }), { enabled: code !== '', staleTime: Infinity });
  const problem = typeof told.data === 'object' ? told.data : undefined;
  const around = auditAround(id);

  let body = <Loading />;
  if (error?.status === 404) body = <Box className="card"><EmptyState title={text.unknownTitle}>{text.unknownText}</EmptyState></Box>;
  else if (error !== null) body = <ProblemAlert error={error} onRetry={() => void refetch()} />;
  else if (found !== undefined && !told.isPending) {
    body = (
      <Facts
        title={problem?.title ?? found.code}
        facts={[
          [text.at, formatTime(found.at)],
          [text.route, <span key="route" className="mono">{found.route}</span>],
          [text.reply, <span key="reply" className="mono">{found.status} {found.code}</span>],
          [text.address, found.ip_address],
        ]}
      >
        {problem !== undefined && <Text size="sm">{problem.meaning} {problem.to_do}</Text>}
      </Facts>
    );
  }
  return (
    <>
      <PageHeader
        title={text.title}
        description={<span className="mono" style={{ overflowWrap: 'anywhere' }}>{id}</span>}
        actions={around !== undefined && <Button component={Link} to={around} variant="default">{text.audit}</Button>}
      />
      {body}
    </>
  );
}
