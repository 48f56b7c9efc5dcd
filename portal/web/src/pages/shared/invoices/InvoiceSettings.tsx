import { Switch, Textarea, TextInput } from '@mantine/core';

import { api, type Schemas } from '../../../api/client';
import type { Typed } from '../../../numbers';
import { NumberField } from '../../../parts/NumberField';
import { PageHeader } from '../../../parts/PageHeader';
import { detailsText as text } from '../../../text/invoice-details';
import { invoicesText } from '../../../text/invoices';
import { billingText } from '../../../text/vendors-billing';
import { BillingTabs } from './BillingTabs';
import { isOperator, issuing, useInvoiceSettings } from './data';
import { bindText, DetailsForm, hintBelow, orNull, Pair, PartyFields, pointersOf, Section, useDetails } from './DetailsForm';
import { Pending } from './Pending';

type Settings = Schemas['InvoiceSettings'];
type Numbers = 'tax_rate' | 'payment_days' | 'first_number' | 'draft_days';
type Values = Omit<Settings, Numbers> & Record<Numbers, Typed>;

/** What a seller's invoices say about it, how they are numbered, and when they are issued. */
export default function InvoiceSettings() {
  const query = useInvoiceSettings();
  return (
    <>
      <PageHeader title={billingText.title} description={isOperator ? invoicesText.operatorDescription : invoicesText.description} />
      <BillingTabs>{query.data === undefined ? <Pending query={query} height={900} /> : <Form settings={query.data} />}</BillingTabs>
    </>
  );
}

function valuesOf(s: Settings): Values {
  return { ...s, tax_rate: s.tax_rate ?? '', payment_days: s.payment_days ?? '' };
}

function put(v: Values) {
  const body = { ...v, tax_rate: orNull(v.tax_rate), tax_note: v.tax_rate === 0 ? v.tax_note : '', payment_days: orNull(v.payment_days), first_number: v.first_number || 1, draft_days: v.draft_days || 0 };
  return api.PUT(issuing('/settings'), { body });
}

const shown = [...pointersOf('seller'), 'note', 'tax_rate', 'tax_note', 'iban', 'bic', 'payment_days', 'number_prefix', 'first_number', 'draft_days'];

function Form({ settings }: { settings: Settings }) {
  const form = useDetails('invoice settings', settings, valuesOf, put);
  const { values, set, error } = form;
  const number = (field: Numbers) => ({ value: values[field], error: error?.field(field), below: true, onChange: (value: Typed) => set({ [field]: value }) });
  return (
    <DetailsForm label={invoicesText.tabs.settings} form={form} shown={shown}>
      <Section title={text.company} description={text.companyText}>
        <PartyFields of="seller" party={values.seller} error={error} onChange={(seller) => set({ seller })} />
        <Textarea label={text.note} description={text.noteHint} {...hintBelow} rows={2} maxLength={1000} {...bindText(form, 'note')} />
      </Section>
      <Section title={text.tax} description={text.taxText}>
        <Pair>
          <NumberField label={text.rate} description={text.rateHint} unit="%" decimals={2} most={100} {...number('tax_rate')} />
          {values.tax_rate === 0 && <TextInput label={text.taxNote} {...bindText(form, 'tax_note')} />}
        </Pair>
      </Section>
      <Section title={text.payment}>
        <Pair>
          <TextInput label={text.iban} spellCheck={false} {...bindText(form, 'iban')} />
          <TextInput label={text.bic} spellCheck={false} {...bindText(form, 'bic')} />
          <NumberField label={text.paymentDays} description={text.paymentDaysHint} unit={text.days} decimals={0} most={365} {...number('payment_days')} />
        </Pair>
      </Section>
      <Section title={text.numbers} description={text.numbersText(settings.next_number)}>
        <Pair>
          <TextInput label={text.prefix} description={text.prefixHint} {...hintBelow} spellCheck={false} maxLength={20} {...bindText(form, 'number_prefix')} />
          <NumberField label={text.firstNumber} decimals={0} least={1} {...number('first_number')} />
        </Pair>
      </Section>
      <Section title={text.timing}>
        <Pair>
          <NumberField label={text.draftDays} description={text.draftDaysHint} unit={text.days} decimals={0} most={25} {...number('draft_days')} />
        </Pair>
        {!isOperator && <Switch label={text.inAdvance} description={text.inAdvanceHint} checked={values.fees_in_advance} onChange={(e) => set({ fees_in_advance: e.currentTarget.checked })} />}
      </Section>
    </DetailsForm>
  );
}
