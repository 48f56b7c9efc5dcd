import { useQuery, useQueryClient, type UseMutationResult, type UseQueryResult } from '@tanstack/react-query';
import { useMemo } from 'react';

import { api, type Schemas } from '../../../api/client';
import { useApi, useWrite } from '../../../api/hooks';
import { Problem, unwrap } from '../../../api/problem';
import { walk } from '../../../api/walk';
import { rulesText as text } from '../../../text/tenant-seats';
import { useLicenses } from '../data';
import { productNames } from '../pools';
import type { Change, Rules } from './rules';

export type Group = Schemas['SeatGroup'];
export type GroupSummary = Schemas['SeatGroupSummary'];

/** A group changes who has a reservation, and who goes first. */
export const staleWithGroups = ['groups', 'licenses', 'license', 'queue'];

const limit = 100;
// As many as a tenant can have.
const mostProducts = 10_000;
const mostGroups = 1_000;

/** The rules of all products that have any. */
export function useAllRules(): UseQueryResult<Rules[], Problem> {
  return useQuery<Rules[], Problem>({
    queryKey: ['seat-rules', 'all'],
    queryFn: async ({ signal }) =>
      (await walk((cursor) => api.GET('/api/v1/seat-rules', { params: { query: { limit, cursor } }, signal }), { enough: mostProducts, mostPages: mostProducts / limit })).items,
  });
}

export function useRules(id: string): UseQueryResult<Rules, Problem> {
  return useApi<Rules>(['seat-rules', 'one', id], (signal) => api.GET('/api/v1/seat-rules/{id}', { params: { path: { id } }, signal }));
}

export function useGroups(): UseQueryResult<GroupSummary[], Problem> {
  return useQuery<GroupSummary[], Problem>({
    queryKey: ['groups'],
    queryFn: async ({ signal }) => (await walk((cursor) => api.GET('/api/v1/group-summaries', { params: { query: { limit, cursor } }, signal }), { enough: mostGroups })).items,
  });
}

export function useGroup(id: string, enabled = true): UseQueryResult<Group, Problem> {
  return useApi<Group>(['groups', 'one', id], (signal) => api.GET('/api/v1/groups/{id}', { params: { path: { id } }, signal }), { enabled });
}

/** The names of the licensed products, by id; undefined until they are read. */
export function useProductNames(): ReadonlyMap<string, string> | undefined {
  const { data } = useLicenses();
  return useMemo(() => data && productNames(data.items), [data]);
}

/** Changes a product's rules as they are now. The API replaces them all, and others may have changed some. */
export function useChangeRules(id: string, options: { failed?: 'self'; onSuccess?: () => void } = {}): UseMutationResult<unknown, Problem, Change> {
  const client = useQueryClient();
  return useWrite<Change, unknown>(
    async (change) => {
      const rules = await unwrap(api.GET('/api/v1/seat-rules/{id}', { params: { path: { id }, query: { consistency: 'linearizable' } } }));
      const body = change(rules);
      if (body !== undefined) return api.PUT('/api/v1/seat-rules/{id}', { params: { path: { id } }, body });
      client.setQueryData(['seat-rules', 'one', id], rules);
      throw new Problem({ code: 'changed', title: text.goneTitle, detail: text.gone }, 409);
    },
    { stale: ['seat-rules', 'licenses', 'license', 'queue'], done: text.saved, ...options },
  );
}
