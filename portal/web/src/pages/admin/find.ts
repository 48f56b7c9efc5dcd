import { IconBuilding, IconBuildingStore, IconListSearch } from '@tabler/icons-react';

import { api } from '../../api/client';
import { queryClient } from '../../api/hooks';
import { walk } from '../../api/walk';
import type { Finder, Found } from '../../app/pages';
import { search } from '../../parts/table/columns';
import { navText as nav } from '../../text/admin-nav';
import { watchText } from '../../text/admin-watch';
import type { Tenant, Vendor } from './data';
import { tenantPath } from './TenantLink';

const shown = 8;
const requestID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;

// The lists are read once for many keystrokes, so no keystroke cancels them.
const whole = { enough: Infinity, mostPages: 200 };
const staleTime = 60_000;
const pageAt = (cursor: string) => ({ params: { query: { limit: 100, ...(cursor === '' ? {} : { cursor }) } } });
const tenants = () => queryClient.fetchQuery({ queryKey: ['tenants', 'all'], staleTime, queryFn: () => walk<Tenant>((cursor) => api.GET('/v1/tenants', pageAt(cursor)), whole) });
const vendors = () => queryClient.fetchQuery({ queryKey: ['vendors', 'all'], staleTime, queryFn: () => walk<Vendor>((cursor) => api.GET('/v1/vendors', pageAt(cursor)), whole) });

const fields = (...names: string[]) => names.map((name) => ({ accessor: name, title: name }));

/** Finds tenants and vendors by name or ID, and requests by theirs. */
export const find: Finder = async (query) => {
  const id = query.trim();
  if (requestID.test(id)) return [{ group: watchText.request.title, label: id, icon: IconListSearch, to: `/requests/${id}` }];
  const [t, v] = await Promise.all([tenants(), vendors()]);
  return [
    ...search(t.items, fields('company', 'id', 'customer_id'), query).slice(0, shown)
      .map((tenant): Found => ({ group: nav.tenants, label: tenant.company || tenant.id, description: tenant.id, icon: IconBuilding, to: tenantPath(tenant.id) })),
    ...search(v.items, fields('name', 'id'), query).slice(0, shown)
      .map((vendor): Found => ({ group: nav.vendors, label: vendor.name || vendor.id, description: vendor.id, icon: IconBuildingStore, to: tenantPath(`@${vendor.id}`) })),
  ];
};
