// What the pages of a vendor's sales read.

import type { UseQueryResult } from '@tanstack/react-query';

import { api, type Schemas } from '../../api/client';
import { useApi, useList, type List } from '../../api/hooks';
import type { Problem } from '../../api/problem';
import { useMay } from '../../api/session';

export type Contact = Schemas['CustomerContact'];
export type Waiting = Schemas['WaitingCustomer'];

/** The queries that a new license changes. */
export const staleByLicenses = ['licenses', 'customers', 'contacts', 'overview', 'usage', 'today'] as const;

export function customerPath(crm: string): string {
  return `/customers/${encodeURIComponent(crm)}`;
}

/** It adds up a year's charges, so it is not read often. */
const revenueMillis = 300_000;

/** The last twelve months; nothing for a user who may not see costs. */
export function useRevenue(): UseQueryResult<Schemas['RevenueReport'], Problem> {
  const enabled = useMay('view_costs');
  return useApi(['overview', 'revenue'], (signal) => api.GET('/api/v1/billing/revenue', { signal }), { enabled, staleTime: revenueMillis });
}

/** Whether more of a list is on its way. */
export function isComing(list: List<unknown>): boolean {
  return list.error === null && (list.pending || (list.more === true && list.loadMore === undefined));
}

/** A list with other rows, which show once all that they are made of is there: columns would jump. */
export function joined<T>(list: List<unknown>, rows: T[], waiting: boolean): List<T> {
  return waiting ? { ...list, items: [], pending: true } : { ...list, items: rows };
}

/** The contacts by their customers' tenants; undefined unless all are read. */
export function useContacts(): { contacts: ReadonlyMap<string, Contact> | undefined; coming: boolean } {
  const list = useList<Contact>(['contacts'], (query, signal) => api.GET('/api/v1/contacts', { params: { query }, signal }));
  const coming = isComing(list);
  return { coming, contacts: coming || list.error !== null ? undefined : new Map(list.items.map((c) => [c.tenant_id, c])) };
}

export function useWaiting(): List<Waiting> {
  return useList<Waiting>(['customers', 'waiting'], (query, signal) => api.GET('/api/v1/customers/waiting', { params: { query }, signal }));
}
