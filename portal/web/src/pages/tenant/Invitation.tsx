import { Button, Skeleton, Stack, Title } from '@mantine/core';
import { useNavigate, useSearchParams } from 'react-router';

import { api } from '../../api/client';
import { useApi, useWrite } from '../../api/hooks';
import { returnPath } from '../../app/guards';
import { PageHeader } from '../../parts/PageHeader';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { site } from '../../site';
import { invitationText as text } from '../../text/invitation';
import { askingText } from '../../text/tenant';
import { OfferTerms, titleOf } from './AskingVendors';

/** An owner reads a vendor's invitation, and accepts it. */
export default function Invitation() {
  const navigate = useNavigate();
  const body = { token: useSearchParams()[0].get('token') ?? '' };
  const { data: vendor, error } = useApi(['invitation', body.token], (signal) => api.POST('/api/v1/invitations/preview', { body, signal }));
  const accept = useWrite(() => api.POST('/api/v1/invitations/accept', { body }), {
    stale: ['vendors', 'licenses', 'today', 'plan'], failed: 'self', done: (v) => askingText.accepted(v.name || v.vendor_id),
    onSuccess: () => {
      returnPath.forget(); // or the next login would lead here again
      void navigate('/home', { replace: true });
    },
  });
  return (
    <>
      <PageHeader title={text.title} description={text.forTenant(site.tenant)} />
      {vendor === undefined && (error === null ? <Skeleton h={200} maw={880} /> : <ProblemAlert error={error} />)}
      {vendor !== undefined && (
        <Stack className="card" p="md" gap="sm" align="flex-start" maw={880}>
          <Title order={2}>{titleOf(vendor)}</Title>
          <OfferTerms vendor={vendor} />
          {accept.error !== null && <ProblemAlert error={accept.error} />}
          <Button loading={accept.isPending} onClick={() => accept.mutate(undefined)}>{askingText.accept}</Button>
        </Stack>
      )}
    </>
  );
}
