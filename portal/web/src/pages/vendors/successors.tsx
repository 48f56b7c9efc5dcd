import { Checkbox, Text } from '@mantine/core';
import { notifications } from '@mantine/notifications';
import { useState } from 'react';

import { api } from '../../api/client';
import { useWrite } from '../../api/hooks';
import type { Problem } from '../../api/problem';
import type { Quote } from '../../parts/ChangeQuote';
import { contractText as text } from '../../text/contracts';
import { useLicensesOf, type License } from './data';
import { staleByLicenses } from './sales';

/** The successors that the `quote` of a cancellation names, and those of them that are to be annulled with it. */
export function useSuccessors(quote: Quote | undefined) {
  const [ticked, setTicked] = useState<string[]>([]);
  const annul = useWrite((id: string) => api.POST('/api/v1/licenses/{id}/annul', { params: { path: { id } } }), { stale: staleByLicenses, done: (_, id) => text.annulDone(id), failed: 'self' });
  const named = (quote?.successors ?? []).map((next) => next.license_id);
  return {
    named,
    chosen: named.filter((id) => ticked.includes(id)),
    choose: setTicked,
    /** Until the quote comes, it is not known whether what was ticked is still on offer. */
    unsure: quote === undefined && ticked.length > 0,
    busy: annul.isPending,
    /** For after the cancellation, which stands whatever becomes of this. */
    annul: (ids: readonly string[]) => Promise.all(ids.map((id) => annul.mutateAsync(id).catch((problem: Problem) => {
      notifications.show({ title: text.notAnnulled(id), message: `${problem.message} ${text.notAnnulledText}`, color: 'red', autoClose: false });
    }))),
  };
}

/** Offers to annul each successor. The license before them `renews` if that is still asked for. */
export function AnnulSuccessors({ of: { named, chosen, choose }, renews = false }: { of: ReturnType<typeof useSuccessors>; renews?: boolean }) {
  const description = renews ? `${text.annulSuccessorText} ${text.renewsInstead}` : text.annulSuccessorText;
  return named.map((id) => (
    <Checkbox
      key={id} label={text.annulSuccessor(id)} description={description} checked={chosen.includes(id)}
      onChange={(e) => choose(e.currentTarget.checked ? [...chosen, id] : chosen.filter((other) => other !== id))}
    />
  ));
}

/** Names the license whose renewal this one stops or shortens, until it is annulled. */
export function RenewsAgain({ license }: { license: License }) {
  const others = useLicensesOf(license.customer.crm_account_id, license.product.id, true).data?.items ?? [];
  return others
    .filter(({ add_on: addOn, contract: c }) => addOn === license.add_on && c.auto_renew && c.renewal?.license_id === license.license_id)
    .map(({ license_id: id }) => <Text key={id} size="sm" fw={600} c="var(--portal-warn)" mt="sm">{text.renewsAgain(id)}</Text>);
}
