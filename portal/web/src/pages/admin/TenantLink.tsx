import { Anchor } from '@mantine/core';
import { Link } from 'react-router';

/** The page of a tenant, or of the vendor whose account it is. */
export function tenantPath(id: string): string {
  return id.startsWith('@') ? `/vendors?q=${encodeURIComponent(id.slice(1))}` : `/tenants/${encodeURIComponent(id)}`;
}

export function TenantLink({ id, company = id }: { id: string; company?: string }) {
  return <Anchor component={Link} to={tenantPath(id)} inherit underline="always">{company}</Anchor>;
}
