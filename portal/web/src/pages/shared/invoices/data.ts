import { useMemo } from 'react';

import { api, type Schemas } from '../../../api/client';
import { useApi, useList, type List } from '../../../api/hooks';
import { locale } from '../../../language';
import { site } from '../../../site';
import { invoicesText } from '../../../text/invoices';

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
  journal: '/billing/journal',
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

/** Statements, and invoices of earlier releases, have no number. */
export function numberOf(invoice: Invoice): string {
  return invoice.number ?? invoice.invoice_id;
}

export function titleOf(invoice: Invoice): string {
  return invoice.statement === true ? invoicesText.statement : numberOf(invoice);
}

/** The other gaps are of what the law asks for besides. */
export function isEInvoice(invoice: Invoice): boolean {
  return !invoice.draft && invoice.statement !== true && invoice.gaps.every((gap) => gap === 'seller_vat_id' || gap === 'exchange_rate');
}

/** A party to edit. Until it has been entered, it is what the sign-up said: what somebody has emptied stays so. */
export function prefilled(party: Party, signUp: Party | undefined): Party {
  return party.name === '' ? (signUp ?? party) : party;
}

const rates = new Intl.NumberFormat(locale, { style: 'percent', maximumFractionDigits: 2 });

export function formatRate(percent: number): string {
  return rates.format(percent / 100);
}

export const paymentStates = ['open', 'overdue', 'paid'] as const;

/** Why a draft can wait for its seller to issue or dismiss it. */
export const undecided = ['earlier_month', 'credit'] as const;

export function undecidedFor(draft: Invoice) {
  return undecided.find((why) => why === draft.held_for);
}

export interface Narrowed {
  period?: string;
  customer?: string;
  payment_state?: (typeof paymentStates)[number];
}

/** Invoices are large, so a list reads this many before it is asked for more. */
export const mostInvoices = 2000;

/** The drafts that are held or in their draft days. */
export function useDrafts(query: { held_for?: 'details' } = {}) {
  return useApi(['invoices', 'drafts', query], (signal) => api.GET(issuing('/drafts'), { params: { query }, signal }));
}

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

/** One document, as its seller or its buyer reads it. */
export function useInvoice(id: string, received = false, enabled = true) {
  const path = received ? '/api/v1/invoices/{id}' : issuing('/invoices/{id}');
  return useApi<Invoice>([received ? 'received-invoices' : 'invoices', 'one', id], (signal) => api.GET(path, { params: { path: { id } }, signal }), { enabled });
}

export function useInvoiceSettings() {
  return useApi(['invoices', 'settings'], (signal) => api.GET(issuing('/settings'), { signal }));
}

export function useBuyer(customer: string) {
  return useApi(['invoices', 'buyer', customer], (signal) => api.GET(issuing('/buyer'), { params: { query: { customer } }, signal }));
}
