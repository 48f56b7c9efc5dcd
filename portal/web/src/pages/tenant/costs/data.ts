import { useQuery, type UseQueryResult } from '@tanstack/react-query';

import { api, type Schemas } from '../../../api/client';
import { useApi } from '../../../api/hooks';
import type { Problem } from '../../../api/problem';
import { useMay } from '../../../api/session';
import { walk } from '../../../api/walk';
import { month } from '../../../parts/period';

export type Axis = Schemas['CostAxis'];
export type BreakdownAxis = Schemas['BreakdownAxis'];
export type Budget = Schemas['Budget'];
export type NextUse = Schemas['NextUse'];

export const axes: readonly Axis[] = ['person', 'key', 'project', 'department'];
export const breakdownAxes: readonly BreakdownAxis[] = [...axes, 'product', 'version'];

// Each of these adds up a month's records, so they are not read again with every charge.
export const sumsMillis = 30_000;

export function useBreakdown(by: BreakdownAxis, period: string): UseQueryResult<Schemas['CostBreakdown'], Problem> {
  return useApi(['breakdown', by, period], (signal) => api.GET('/api/v1/costs/breakdown', { params: { query: { by, period } }, signal }), { staleTime: 0, refetchInterval: period === month() && sumsMillis });
}

export function useBudgets(): UseQueryResult<Schemas['Budgets'], Problem> {
  return useApi(['budgets'], (signal) => api.GET('/api/v1/budgets', { signal }), { staleTime: 0, refetchInterval: sumsMillis });
}

const nextMillis = 15_000;
const mostLicenses = 2_000;

/** What one more seat costs, by license: of all in force, or of one, which follows its leases. */
export function useNextUses(license?: string): UseQueryResult<ReadonlyMap<string, NextUse>, Problem> {
  return useQuery<ReadonlyMap<string, NextUse>, Problem>({
    queryKey: license === undefined ? ['next-use'] : ['leases', 'next-use', license],
    queryFn: async ({ signal }) => {
      const { items } = await walk((cursor) => api.GET('/api/v1/costs/next-use', { params: { query: { license_id: license, limit: 100, cursor } }, signal }), { enough: mostLicenses });
      return new Map(items.map((next) => [next.license_id, next]));
    },
    enabled: useMay('view_costs'),
    staleTime: 0,
    refetchInterval: nextMillis,
  });
}
