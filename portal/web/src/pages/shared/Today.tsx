import type { ReactNode } from 'react';

import { api, type Schemas } from '../../api/client';
import { useApi } from '../../api/hooks';
import { useLive } from '../../live/live';
import { Inbox, type InboxLine } from '../../parts/Inbox';
import { text } from '../../text/common';

const zeros = { count: 0, seats: 0, wanted: 0, vendors: 0, people: 0, waiting: 0, days: 0, percent: 0, used: 0, limit: 0, amount: 0, full: false, units: false };
const blanks = { license_id: '', product_name: '', vendor_id: '', vendor_name: '', crm_account_id: '', customer_name: '', key_id: '', app_name: '', budget_name: '', date: '', as_of: '', cause: '', what: '', name: '' };

/** An item with what the API leaves out when it is 0 or empty. */
export type TodayItem = Schemas['TodayItem'] & typeof zeros & typeof blanks;

/** A site's words and actions for an item; undefined for a kind of a later release. */
export type Wording = (item: TodayItem) => Pick<InboxLine, 'text' | 'detail' | 'actions' | 'since'> | undefined;

/** What needs the reader, as the server has ordered it, above the rest of a home page. */
export function TodayInbox({ word, everyMillis, waiting, children }: { word: Wording; everyMillis: number; waiting?: boolean; children: ReactNode }) {
  const { data, error, refetch } = useApi(['today'], (signal) => api.GET('/api/v1/today', { signal }), { refetchInterval: everyMillis, staleTime: 0 });
  const lines = data?.items.flatMap((item): InboxLine[] => {
    const words = word({ ...zeros, ...blanks, ...item });
    const id = [item.kind, item.license_id, item.endpoint_id, item.key_id, item.budget_name, item.vendor_id, item.date, item.currency, item.limit, item.subcode ?? item.code, item.cause, item.what, item.product_name].join(' ');
    return words === undefined ? [] : [{ id, severity: item.severity, since: item.since, ...words }];
  });
  if (useLive().interrupted) lines?.unshift({ id: 'interrupted', severity: 'urgent', text: text.live.hint.interrupted });
  return <Inbox lines={lines} omitted={data?.omitted} error={error} onRetry={() => void refetch()} waiting={waiting}>{children}</Inbox>;
}
