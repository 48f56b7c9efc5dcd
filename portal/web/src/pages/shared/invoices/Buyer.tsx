import { Autocomplete, Button, CloseButton, Group, NativeSelect, TextInput } from '@mantine/core';
import { IconPlus } from '@tabler/icons-react';
import { useParams } from 'react-router';

import { api, type Schemas } from '../../../api/client';
import { useList } from '../../../api/hooks';
import { useMay } from '../../../api/session';
import type { Typed } from '../../../numbers';
import { NumberField } from '../../../parts/NumberField';
import { PageHeader } from '../../../parts/PageHeader';
import { detailsText as text } from '../../../text/invoice-details';
import { isOperator, issuing, useBuyer } from './data';
import { bindText, DetailsForm, hintBelow, languageOptions, orNull, Pair, PartyFields, pointersOf, Section, useDetails, type Details } from './DetailsForm';
import { Pending } from './Pending';

type Stored = Schemas['InvoiceBuyer'];
type Values = Omit<Stored, 'payment_days' | 'tax' | 'own'> & { payment_days: Typed; category: keyof typeof text.categories; rate: Typed; note: string };

/** What a seller's invoices say about one customer, and its terms. */
export default function Buyer() {
  const { id = '' } = useParams();
  const query = useBuyer(id);
  const stored = query.data;
  const name = stored?.buyer.name || stored?.own?.name;
  return (
    <>
      <PageHeader title={text.details} description={name ? `${name} · ${id}` : id} />
      {stored === undefined ? <Pending query={query} height={720} /> : <Form key={id} customer={id} stored={stored} />}
    </>
  );
}

function valuesOf({ tax, payment_days: days, own: _own, ...rest }: Stored): Values {
  return { ...rest, payment_days: days ?? '', category: tax?.category ?? 'auto', rate: tax?.rate || '', note: tax?.note ?? '' };
}

function bodyOf({ category, rate, note, payment_days: days, ...rest }: Values) {
  const taxed = category === 'standard';
  return { ...rest, payment_days: orNull(days), tax: category === 'auto' ? null : { category, rate: taxed ? Number(rate) : 0, note: taxed ? '' : note } };
}

const categories = Object.entries(text.categories).map(([value, label]) => ({ value, label }));

function Form({ customer, stored }: { customer: string; stored: Stored }) {
  const form = useDetails(`buyer ${customer}`, stored, valuesOf, (v) => api.PUT(issuing('/buyer'), { params: { query: { customer } }, body: bodyOf(v) }));
  const { values, set, error } = form;
  const orders = values.license_orders.flatMap((_, n) => [`license_orders/${n}/license_id`, `license_orders/${n}/purchase_order`]);
  return (
    <DetailsForm label={text.details} form={form} shown={[...pointersOf('buyer'), 'purchase_order', 'reference', 'payment_days', 'tax/rate', 'tax/note', ...orders]}>
      <Section title={text.address} description={stored.own !== null && stored.buyer.name === '' ? text.ownUsed : text.addressText}>
        <PartyFields of="buyer" party={values.buyer} fallback={stored.own} error={error} onChange={(buyer) => set({ buyer })} />
      </Section>
      <Section title={text.references}>
        <Pair>
          <TextInput label={text.order} maxLength={100} {...bindText(form, 'purchase_order')} />
          <TextInput label={text.reference} description={text.referenceHint} {...hintBelow} maxLength={100} {...bindText(form, 'reference')} />
        </Pair>
        {!isOperator && <LicenseOrders customer={customer} form={form} />}
      </Section>
      <Section title={text.terms}>
        <Pair>
          <NumberField label={text.paymentDays} description={text.usualDays} below unit={text.days} decimals={0} most={365} value={values.payment_days} error={error?.field('payment_days')} onChange={(days) => set({ payment_days: days })} />
          <NativeSelect label={text.language} data={languageOptions} {...bindText(form, 'language')} />
          <NativeSelect label={text.tax} data={categories} value={values.category} onChange={(e) => set({ category: e.currentTarget.value as Values['category'], rate: '' })} />
          {values.category === 'standard' && <NumberField label={text.rate} required unit="%" decimals={2} most={100} value={values.rate} error={error?.field('tax/rate')} onChange={(rate) => set({ rate })} />}
          {values.category !== 'standard' && values.category !== 'auto' && <TextInput label={text.taxNote} {...bindText(form, 'note', 'tax/note')} />}
        </Pair>
      </Section>
    </DetailsForm>
  );
}

type Order = Values['license_orders'][number];

/** The licenses that were bought with a purchase order of their own. */
function LicenseOrders({ customer, form: { values: { license_orders: orders }, set, error } }: { customer: string; form: Details<Values> }) {
  const enabled = useMay('view_licenses') && orders.length > 0;
  const licenses = useList(['licenses', 'ordered', customer], (page, signal) => api.GET('/api/v1/licenses', { params: { query: { ...page, crm_account_id: customer } }, signal }), { enabled });
  const ids = licenses.items.map((l) => l.license_id);
  const change = (at: number, to: Partial<Order>): void => set({ license_orders: orders.map((order, n) => (n === at ? { ...order, ...to } : order)) });
  return (
    <>
      {orders.map((order, n) => (
        <Group key={n} gap="sm" align="flex-start">
          <Autocomplete flex="1 1 240px" label={text.license} required withAsterisk={false} data={ids} limit={50} value={order.license_id} error={error?.field(`license_orders/${n}/license_id`)} onChange={(id) => change(n, { license_id: id })} />
          <TextInput flex="1 1 200px" label={text.order} required withAsterisk={false} maxLength={100} value={order.purchase_order} error={error?.field(`license_orders/${n}/purchase_order`)} onChange={(e) => change(n, { purchase_order: e.currentTarget.value })} />
          <CloseButton mt={28} aria-label={text.removeOrder(n + 1)} onClick={() => set({ license_orders: orders.toSpliced(n, 1) })} />
        </Group>
      ))}
      <Button variant="default" size="xs" w="fit-content" leftSection={<IconPlus size={14} />} onClick={() => set({ license_orders: [...orders, { license_id: '', purchase_order: '' }] })}>{text.addOrder}</Button>
    </>
  );
}
