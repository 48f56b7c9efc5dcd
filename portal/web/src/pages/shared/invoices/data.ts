import { useMemo } from 'react';

import { api, type Schemas } from '../../../api/client';
import { useApi, useList, type List } from '../../../api/hooks';
import { locale } from '../../../language';
import { site } from '../../../site';

export type Invoice = Schemas['Invoice'];
export type Party = Schemas['InvoiceParty'];

/** Operators issue invoices as vendors do, with the platform as the seller. */
export const isOperator = site.name === 'admin';

/** A path of the API for issuing invoices. The operators' has the same types under another prefix. */
export function issuing<P extends string>(path: P): `/api/v1/billing${P}` {
  return `${isOperator ? '' : '/api'}/v1/billing${path}` as `/api/v1/billing${P}`;
}

export const paths = {
  issued: '/billing/invoices',
  drafts: '/billing/drafts',
  settings: '/billing/settings',
  buyers: '/billing/customers',
  received: site.name === 'tenant' ? '/invoices' : '/billing/received',
  ownDetails: '/billing-details',
} as const;

export function pathTo(list: keyof typeof paths, id: string): string {
  return `${paths[list]}/${encodeURIComponent(id)}`;
}

/** What the API's parameter `customer` takes. */
export function customerOf(invoice: Invoice): string {
  return invoice.crm_account_id ?? invoice.tenant_id ?? '';
}

/** Invoices of earlier releases have no number. */
export function numberOf(invoice: Invoice): string {
  return invoice.number ?? invoice.invoice_id;
}

const rates = new Intl.NumberFormat(locale, { style: 'percent', maximumFractionDigits: 2 });

export function formatRate(percent: number): string {
  return rates.format(percent / 100);
}

export interface Narrowed {
  period?: string;
  customer?: string;
}

/** Invoices are large, so a list reads this many before it is asked for more. */
export const mostInvoices = 2000;

/** Issued invoices and credit notes, the newest month first. */
export function useInvoices(narrowed: Narrowed): List<Invoice> {
  return useList<Invoice>(['invoices', narrowed], (page, signal) => api.GET(issuing('/invoices'), { params: { query: { ...page, ...narrowed } }, signal }), { most: mostInvoices });
}

const numbers = new Intl.Collator('en', { numeric: true });

/** A list in the order in which it was issued, from the latest. */
export function useNewestFirst(list: List<Invoice>): List<Invoice> {
  const items = useMemo(() => list.items.toSorted((a, b) => b.issue_date.localeCompare(a.issue_date) || numbers.compare(numberOf(b), numberOf(a))), [list.items]);
  return { ...list, items };
}

export function useInvoiceSettings() {
  return useApi(['invoices', 'settings'], (signal) => api.GET(issuing('/settings'), { signal }));
}

export function useBuyer(customer: string) {
  return useApi(['invoices', 'buyer', customer], (signal) => api.GET(issuing('/buyer'), { params: { query: { customer } }, signal }));
}
