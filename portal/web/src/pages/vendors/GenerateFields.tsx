import { Autocomplete, Checkbox, SegmentedControl, SimpleGrid, TextInput } from '@mantine/core';

import type { Problem } from '../../api/problem';
import { Fold } from '../../parts/Fold';
import { vendorText as text } from '../../text/vendors';
import { AddOnField } from './AddOnField';
import { CustomerSelect } from './CustomerSelect';
import { useProducts, type Product } from './data';
import { accountOf, newForm, type Form } from './license-form';
import { MeteringFields, SeatFields } from './seat-terms';
import { BillingFields } from './terms';
import { WeightFields } from './WeightFields';

interface Props {
  form: Form;
  onChange: (change: Partial<Form>) => void;
  /** What the server said of a field, by its JSON pointer. */
  wrong: (pointer: string) => string | undefined;
}

const below = ['label', 'input', 'description', 'error'] as ('label' | 'input' | 'description' | 'error')[];

export function CustomerFields({ form, onChange, wrong }: Props) {
  const email = (
    <TextInput label={text.generate.email} description={text.generate.emailHint} inputWrapperOrder={below} type="email" maxLength={254} autoComplete="off" value={form.email} error={wrong('customer/contact_email')} onChange={(e) => onChange({ email: e.currentTarget.value })} />
  );
  return (
    <>
      <SegmentedControl
        aria-label={text.generate.customer}
        value={form.kind}
        onChange={(kind) => onChange({ kind: kind as Form['kind'], crm: '', name: '', tenant: '' })}
        data={[{ value: 'linked', label: text.generate.linked }, { value: 'new', label: text.generate.other }]}
        style={{ alignSelf: 'flex-start' }}
      />
      {form.kind === 'linked' ? (
        <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="sm">
          <CustomerSelect
            required
            value={form.crm === '' ? null : form.crm}
            error={wrong('customer/crm_account_id')}
            onChange={(crm, c) => onChange({ crm: crm ?? '', name: c?.company_name ?? '', tenant: c?.tenant_id ?? '' })}
          />
          {email}
        </SimpleGrid>
      ) : (
        <SimpleGrid cols={{ base: 1, xs: 3 }} spacing="sm">
          <TextInput label={text.generate.name} required maxLength={300} autoComplete="off" value={form.name} error={wrong('customer/name')} onChange={(e) => onChange({ name: e.currentTarget.value })} />
          {email}
          <TextInput label={text.generate.tenant} description={text.generate.tenantHint} inputWrapperOrder={below} maxLength={50} autoComplete="off" spellCheck={false} value={form.tenant} error={wrong('customer/tenant_id')} onChange={(e) => onChange({ tenant: e.currentTarget.value })} />
        </SimpleGrid>
      )}
    </>
  );
}

/** What the form takes from a product of the catalog. */
export function fromCatalog(product: Product | undefined): Pick<Form, 'productName' | 'version'> {
  return { productName: product?.name ?? '', version: product?.version ?? '' };
}

function useCatalog(form: Form) {
  const products = (useProducts().data?.items ?? []).filter((p) => !p.archived);
  const find = (id: string) => products.find((p) => p.product_id === id.trim());
  const known = fromCatalog(find(form.productId));
  return { products, find, departs: form.productName !== known.productName || form.version !== known.version };
}

export function ProductField({ form, onChange, wrong }: Props) {
  const { products, find, departs } = useCatalog(form);
  // A name that came from the catalog must not stay, unseen, with another ID.
  const choose = (productId: string): void => onChange({ productId, ...((find(productId) !== undefined || !departs) && fromCatalog(find(productId))) });
  return <Autocomplete label={text.generate.productId} description={form.productName || text.generate.productHint} inputWrapperOrder={below} required maxLength={100} data={products.map((p) => p.product_id)} value={form.productId} error={wrong('product/id')} onChange={choose} />;
}

/** All that a license can do without. */
export function Options({ form, onChange, wrong, error }: Props & { error: Problem | null }) {
  const [t, standard, fresh] = [text.generate, newForm(), form.kind === 'new'];
  const { departs } = useCatalog(form);
  const differs = (...names: (keyof Form)[]): boolean => names.some((name) => form[name] !== standard[name]);
  const refused = (pointers: RegExp): boolean => [...(error?.fields.keys() ?? [])].some((pointer) => pointers.test(pointer));
  const terms = { value: form, onChange, wrong };
  return (
    <div>
      <Fold title={t.folds.product} filled={departs || form.addOn} wrong={refused(/^(product\/(name|version)|add_on)/)}>
        <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="sm">
          <TextInput label={t.productName} maxLength={300} autoComplete="off" value={form.productName} error={wrong('product/name')} onChange={(e) => onChange({ productName: e.currentTarget.value })} />
          <TextInput label={t.version} description={t.versionHint} inputWrapperOrder={below} maxLength={300} autoComplete="off" spellCheck={false} value={form.version} error={wrong('product/version')} onChange={(e) => onChange({ version: e.currentTarget.value })} />
        </SimpleGrid>
        <AddOnField form={form} onChange={onChange} />
      </Fold>
      <Fold title={t.folds.metering} filled={differs('unit', 'freeMinutes', 'included')} wrong={refused(/^entitlement\/metering/)}><MeteringFields {...terms} fixed={false} /></Fold>
      <Fold title={t.folds.seats} filled={differs('share', 'linger', 'borrowDays', 'namedUsers', 'namedDays', 'expiryGrace', 'revocationGrace')} wrong={refused(/^entitlement\/seat_terms/)}><SeatFields {...terms} /></Fold>
      <WeightFields value={form} onChange={onChange} error={error} />
      <Fold title={t.folds.billing} filled={differs('cycle', 'billed', 'fromDay')} wrong={refused(/^contract\/(bill|cycle)/)}><BillingFields {...terms} /></Fold>
      <Fold title={t.folds.crm} filled={differs('opportunity', 'provision') || (fresh && differs('crm'))} wrong={refused(fresh ? /crm_/ : /^crm_/)}>
        <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="sm">
          {fresh && <TextInput label={t.crm} description={t.crmHint} placeholder={accountOf(form)} inputWrapperOrder={below} maxLength={100} autoComplete="off" value={form.crm} error={wrong('customer/crm_account_id')} onChange={(e) => onChange({ crm: e.currentTarget.value })} />}
          <TextInput label={t.opportunity} description={t.opportunityHint} inputWrapperOrder={below} maxLength={100} autoComplete="off" value={form.opportunity} error={wrong('crm_opportunity_id')} onChange={(e) => onChange({ opportunity: e.currentTarget.value })} />
        </SimpleGrid>
        <Checkbox label={t.provision} checked={form.provision} onChange={(e) => onChange({ provision: e.currentTarget.checked })} />
      </Fold>
    </div>
  );
}
