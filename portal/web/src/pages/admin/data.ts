import type { UseQueryResult } from '@tanstack/react-query';

import { api, type Schemas } from '../../api/client';
import { useApi } from '../../api/hooks';
import type { Problem } from '../../api/problem';
import type { operations } from '../../api/schema';

export type Tenant = Schemas['Tenant'];
export type Vendor = Schemas['Vendor'];
export type Outbox = Schemas['Outbox'];

type Reply<O extends 'revenueShare' | 'planFees'> = operations[O]['responses'][200]['content']['application/json'];
/** The platform's share of what a vendor charged in a currency. */
export type Share = Reply<'revenueShare'>['vendors'][number];
/** What a tenant owes for its plan. */
export type Fee = Reply<'planFees'>['items'][number];

const outboxMillis = 10_000;

/** What each license group still has to deliver, and what it gave up. */
export function useOutbox(): UseQueryResult<Outbox, Problem> {
  return useApi(['outbox'], (signal) => api.GET('/v1/outbox', { signal }), { refetchInterval: outboxMillis });
}

const historyMillis = 10_000;

/** What became of nodes and groups, as far as the nodes remember. */
export function useHistory(): UseQueryResult<Schemas['History'], Problem> {
  return useApi(['history'], (signal) => api.GET('/v1/history', { signal }), { refetchInterval: historyMillis });
}

/** Nodes and groups, as they are now. */
export function useCluster(everyMillis: number): UseQueryResult<Schemas['Cluster'], Problem> {
  return useApi(['cluster'], (signal) => api.GET('/v1/cluster', { signal }), { refetchInterval: everyMillis, staleTime: 0 });
}

const incidentsMillis = 5_000;

/** What went wrong in the last 24 hours. */
export function useIncidents() {
  return useApi(['incidents'], (signal) => api.GET('/v1/incidents', { signal }), { refetchInterval: incidentsMillis });
}
