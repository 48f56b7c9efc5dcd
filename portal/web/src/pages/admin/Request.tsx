import { Box } from '@mantine/core';
import { useParams } from 'react-router';

import { api } from '../../api/client';
import { useApi } from '../../api/hooks';
import { formatTime } from '../../format';
import { EmptyState } from '../../parts/EmptyState';
import { Facts } from '../../parts/Facts';
import { Loading } from '../../parts/Loading';
import { PageHeader } from '../../parts/PageHeader';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { watchText } from '../../text/admin-watch';
import { formatMillis } from './measures';
import { TenantLink } from './TenantLink';

const text = watchText.request;

/** A request that failed or was refused, by the ID that its caller was shown. */
export default function Request() {
  const { id = '' } = useParams();
  const query = useApi(['request', id], (signal) => api.GET('/v1/requests/{id}', { params: { path: { id } }, signal }));
  const r = query.data;
  let body = <Loading />;
  if (r !== undefined) {
    body = (
      <Facts
        title={`${text.answer}: ${r.status} ${r.code}`}
        facts={[
          [text.at, formatTime(r.at)],
          [text.tenant, r.tenant_id === undefined ? undefined : <TenantLink key="tenant" id={r.tenant_id} company={r.company} />],
          [text.route, <span key="route" className="mono">{r.route}</span>],
          [text.node, r.node],
          [text.took, formatMillis(r.took_ms)],
          [text.address, <span key="address" className="mono">{r.ip_address}</span>],
        ]}
      />
    );
  } else if (query.error?.status === 404) {
    body = <Box className="card"><EmptyState title={text.unknownTitle}>{text.unknownText}</EmptyState></Box>;
  } else if (query.error !== null) {
    body = <ProblemAlert error={query.error} onRetry={() => void query.refetch()} />;
  }
  return <><PageHeader title={text.title} description={<span className="mono" style={{ overflowWrap: 'anywhere' }}>{id}</span>} />{body}</>;
}
