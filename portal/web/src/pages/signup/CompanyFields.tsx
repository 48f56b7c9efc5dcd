import { Fieldset, Select, SimpleGrid, TextInput } from '@mantine/core';
import { useMemo, type ReactNode } from 'react';

import { countries } from '../../countries';
import type { Filled, Schemas } from '../../api/client';
import type { Bind } from '../../parts/form';
import { apexText as text } from '../../text/apex';

export interface CompanyValues {
  company: Filled<Schemas['Company']>;
  admin: Schemas['Administrator'];
}

export const emptyCompany: CompanyValues = {
  company: { name: '', domain: '', country: new Intl.Locale(navigator.language).region ?? '', tax_id: '' },
  admin: { name: '', email: '' },
};

/** The pointers of these fields in the body. */
export const companyPointers: readonly string[] = ['company/name', 'company/domain', 'company/country', 'company/tax_id', 'admin/name', 'admin/email'];

/** The body's company: what is empty is left out. */
export function companyOf({ tax_id, ...company }: CompanyValues['company']): Schemas['Company'] {
  return tax_id.trim() === '' ? company : { ...company, tax_id: tax_id.trim() };
}

/** The name alone, where the address of a page or a mailbox was pasted. */
export function domainOf(typed: string): string {
  const [host = ''] = trimmed(typed).toLowerCase().replace(/^[a-z]+:\/\//, '').split(/[/?#]/);
  return host.slice(host.lastIndexOf('@') + 1).replace(/^www\./, '').replace(/\.?(:\d+)?$/, '');
}

/** Without what comes along when text is copied: spaces around it, line breaks, and marks that have no width. */
function trimmed(typed: string): string {
  return typed.replaceAll(/[\u200b\u200e\u200f\u2060\ufeff]/g, '').replaceAll(/\s+/g, ' ').trim();
}

function tidy(field: string, typed: string): string {
  if (field === 'domain') return domainOf(typed);
  return field === 'id' ? trimmed(typed).toLowerCase() : trimmed(typed);
}

/** A form's values as they are sent. Each is a group of texts. */
export function tidied<V extends CompanyValues>(values: V): V {
  const groups = Object.entries(values) as [string, Record<string, string>][];
  return Object.fromEntries(groups.map(([name, group]) => [name, Object.fromEntries(Object.entries(group).map(([field, typed]) => [field, tidy(field, typed)]))])) as unknown as V;
}

/** What all sign-ups ask for: the company, and who administers first. */
export function CompanyFields({ bind, children }: { bind: Bind; children: ReactNode }) {
  const data = useMemo(() => countries(), []);
  return (
    <>
      <Fieldset legend={text.signUp.company}>
        <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="md">
          <TextInput label={text.signUp.companyName} required withAsterisk={false} maxLength={300} autoComplete="organization" autoFocus {...bind('company.name')} />
          <TextInput label={text.signUp.domain} placeholder={text.signUp.domainHint} required withAsterisk={false} autoCapitalize="none" spellCheck={false} {...bind('company.domain')} />
          <Select label={text.signUp.country} required withAsterisk={false} searchable allowDeselect={false} data={data} autoComplete="off" {...bind('company.country')} />
          <TextInput label={text.signUp.taxId} maxLength={50} {...bind('company.tax_id')} />
        </SimpleGrid>
      </Fieldset>
      {children}
      <Fieldset legend={text.signUp.admin}>
        <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="md">
          <TextInput label={text.signUp.adminName} required withAsterisk={false} maxLength={100} autoComplete="name" {...bind('admin.name')} />
          <TextInput label={text.signUp.adminEmail} description={text.signUp.adminEmailHint} inputWrapperOrder={['label', 'input', 'description', 'error']} type="email" required withAsterisk={false} autoComplete="email" {...bind('admin.email')} />
        </SimpleGrid>
      </Fieldset>
    </>
  );
}

// The second level under which some countries register companies.
const secondLevels: ReadonlySet<string> = new Set(['ac', 'co', 'com', 'edu', 'gob', 'gov', 'gouv', 'ltd', 'ne', 'net', 'or', 'org', 'plc']);

/** An id as one would make it of a domain: mercedes.com → mercedes, acme.co.uk → acme. */
export function idOf(domain: string): string {
  const labels = domainOf(domain).split('.').slice(0, -1);
  if (labels.length > 1 && secondLevels.has(labels.at(-1) ?? '')) labels.pop();
  return (labels.at(-1) ?? '').replaceAll(/[^a-z0-9-]/g, '');
}
