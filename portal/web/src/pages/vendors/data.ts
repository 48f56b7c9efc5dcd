import type { UseQueryResult } from '@tanstack/react-query';

import { api, type Schemas } from '../../api/client';
import { useApi, useList, type List, type Page } from '../../api/hooks';
import type { Answer, Problem } from '../../api/problem';
import { addDays } from '../../parts/period';

// What several pages of a vendor read. On the vendors' host licenses and
// settings have the vendor's form, which the API describes beside the tenant's.

/** A license with the terms that apply today. While a change is scheduled, `scheduled` has the terms as written. */
export type License = Schemas['VendorLicense'] & { scheduled?: { from: string; terms: Pick<Schemas['VendorLicense'], 'product' | 'entitlement'> } };
export type Customer = Schemas['Customer'];
export type Product = Schemas['Product'];
export type Settings = Schemas['VendorSettings'];
export type LicenseStatus = Schemas['LicenseStatus'];

export const licenseStatuses: readonly LicenseStatus[] = ['generated', 'waiting_for_tenant', 'provisioned', 'suspended', 'revoked', 'expired'];

export interface LicenseFilter {
  status?: LicenseStatus;
  tenant_id?: string;
  crm_account_id?: string;
  product_id?: string;
}

function asOfToday(l: License): License {
  if (l.in_force === undefined) return l;
  const { until, ...terms } = l.in_force;
  return { ...l, ...terms, scheduled: { from: addDays(until, 1), terms: { product: l.product, entitlement: l.entitlement } } };
}

/** A license as it will be once its scheduled change applies. */
export function asWritten(l: License): License {
  return { ...l, ...l.scheduled?.terms };
}

export async function askLicenses(query: LicenseFilter & { q?: string; cursor?: string; limit: number }, signal: AbortSignal): Promise<Answer<Page<License>>> {
  const answer = await (api.GET('/api/v1/licenses', { params: { query }, signal }) as Promise<Answer<Page<License>>>);
  return { ...answer, data: answer.data && { ...answer.data, items: answer.data.items.map(asOfToday) } };
}

export async function askLicense(id: string, signal?: AbortSignal, consistency?: 'linearizable'): Promise<Answer<License>> {
  const answer = await (api.GET('/api/v1/licenses/{id}', { params: { path: { id }, query: { consistency } }, signal }) as Promise<Answer<License>>);
  return { ...answer, data: answer.data && asOfToday(answer.data) };
}

export function useLicenses(filter: LicenseFilter, limit?: number): List<License> {
  return useList<License>(
    ['licenses', filter],
    (page, signal) => askLicenses({ ...filter, ...page }, signal),
    limit === undefined ? {} : { limit, most: limit },
  );
}

export function useLicense(id: string): UseQueryResult<License, Problem> {
  return useApi<License>(['licenses', 'one', id], (signal) => askLicense(id, signal));
}

/** A customer's licenses of a product, for choices: a hundred at most. */
export function useLicensesOf(crm: string, product: string, enabled: boolean): UseQueryResult<Page<License>, Problem> {
  const query = { crm_account_id: crm, product_id: product, limit: 100 };
  return useApi<Page<License>>(['licenses', 'choices', query], (signal) => askLicenses(query, signal), { enabled });
}

/** The catalog, for choices: a hundred products at most. */
export function useProducts(): UseQueryResult<Page<Product>, Problem> {
  return useApi(['products', 'choices'], (signal) => api.GET('/api/v1/products', { params: { query: { limit: 100 } }, signal }), { staleTime: 60_000 });
}

export function useSettings(enabled = true): UseQueryResult<Settings, Problem> {
  return useApi<Settings>(['settings'], (signal) => api.GET('/api/v1/settings', { signal }) as Promise<Answer<Settings>>, { enabled });
}

/** What the portal reads of a customer wherever it is listed. */
export type FoundCustomer = Schemas['FoundCustomer'];

/** Customers by part of a name; without one, the first of all that are linked. */
export function useCustomerChoices(name: string): UseQueryResult<FoundCustomer[], Problem> {
  return useApi<FoundCustomer[]>(['customers', 'choices', name], async (signal) => {
    if (name === '') {
      const { data, ...rest } = await api.GET('/api/v1/customers', { params: { query: { limit: 100 } }, signal });
      return { ...rest, data: data?.items ?? [] };
    }
    const { data, ...rest } = await api.GET('/api/v1/customers/search', { params: { query: { name } }, signal });
    return { ...rest, data: data?.customers ?? [] };
  });
}
