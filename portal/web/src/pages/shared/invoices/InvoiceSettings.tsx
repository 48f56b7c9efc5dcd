import { Radio, Switch, Text, Textarea, TextInput } from '@mantine/core';

import { api, type Schemas } from '../../../api/client';
import { formatDay } from '../../../format';
import type { Typed } from '../../../numbers';
import { useMonth } from '../../../parts/month';
import { NumberField } from '../../../parts/NumberField';
import { PageHeader } from '../../../parts/PageHeader';
import { today } from '../../../parts/period';
import { useFilters } from '../../../parts/UrlFilters';
import { detailsText as text } from '../../../text/invoice-details';
import { salesNav } from '../../../text/sales-nav';
import { formatRate, isOperator, issuing, prefilled, useInvoiceSettings } from './data';
import { bindText, DetailsForm, hintBelow, orNull, Pair, PartyFields, pointersOf, Section, useDetails, type Details } from './DetailsForm';
import { ExchangeRates, ratePointers, type Rate } from './ExchangeRates';
import { Pending } from './Pending';
import { Resume } from './Resume';

type Settings = Schemas['InvoiceSettings'];
type Numbers = 'tax_rate' | 'payment_days' | 'first_number' | 'draft_days';
type Values = Omit<Settings, Numbers | 'exchange_rates'> & Record<Numbers, Typed> & { exchange_rates: Rate[]; tax_rate_from: string };

/** Who issues a seller's invoices, what they say about it, how they are numbered, and when they are issued. */
export default function InvoiceSettings() {
  const query = useInvoiceSettings();
  const settings = query.data;
  const { currency } = useFilters(['currency']);
  const period = useMonth('period').asked;
  const wanted = currency === undefined || period === undefined ? undefined : { currency, period };
  return (
    <>
      <PageHeader title={salesNav.invoiceSettings} />
      {settings?.paused === true && <Resume settings={settings} />}
      {/* Resuming changes the numbers. */}
      {settings === undefined ? <Pending query={query} height={900} /> : <Form key={`${settings.paused} ${currency} ${period}`} settings={settings} wanted={wanted} />}
    </>
  );
}

function valuesOf(s: Settings): Values {
  return { ...s, seller: prefilled(s.seller, s.signed_up_as), tax_rate: s.tax_rate ?? '', tax_rate_from: '', payment_days: s.payment_days ?? '', exchange_rates: s.exchange_rates ?? [] };
}

/** The first rate ever has no first day: it is also for the drafts that wait for it. */
function changesRate(v: Values, stored: Settings): boolean {
  return stored.tax_rate !== null && v.tax_rate !== stored.tax_rate;
}

function put(typed: Values, stored: Settings) {
  // What is hidden stays as it is stored.
  const { issuer, seller, draft_days: days, fees_in_advance: inAdvance } = typed;
  const v = issuer === 'vendor' ? { ...valuesOf(stored), issuer, seller, draft_days: days, fees_in_advance: inAdvance } : typed;
  // Without a day it is today, and a rate that was mistyped today is replaced.
  const dated = changesRate(v, stored) && v.tax_rate_from !== '' && v.tax_rate_from !== today();
  const body = {
    ...v, tax_rate: orNull(v.tax_rate), tax_rate_from: dated ? v.tax_rate_from : null, tax_note: v.tax_rate === 0 ? v.tax_note : '', payment_days: orNull(v.payment_days),
    first_number: v.first_number || 1, draft_days: v.draft_days || 0, exchange_rates: v.exchange_rates.map((r) => ({ currency: r.currency, period: r.period, rate: Number(r.rate) })),
  };
  return api.PUT(issuing('/settings'), { body });
}

function bindNumber({ values, set, error }: Details<Values>, field: Numbers) {
  return { value: values[field], error: error?.field(field), below: true, onChange: (value: Typed) => set({ [field]: value }) };
}

const shown = [...pointersOf('seller'), 'note', 'tax_rate', 'tax_rate_from', 'tax_note', 'iban', 'bic', 'payment_days', 'number_prefix', 'first_number', 'draft_days'];
const issuers = ['cloudlicenses', 'vendor'] as const;

/** `wanted` is an exchange rate that a draft lacks. */
function Form({ settings, wanted }: { settings: Settings; wanted: Omit<Rate, 'rate'> | undefined }) {
  const start = (s: Settings): Values => {
    const v = valuesOf(s);
    const lacking = wanted !== undefined && !v.exchange_rates.some((r) => r.currency === wanted.currency && r.period === wanted.period);
    return lacking ? { ...v, exchange_rates: [...v.exchange_rates, { ...wanted, rate: '' }] } : v;
  };
  const form = useDetails(`invoice settings ${JSON.stringify(wanted)}`, settings, start, (v) => put(v, settings));
  const { values, set, error } = form;
  const invoices = values.issuer !== 'vendor';
  // A number that can't be read would stop the form, unseen.
  const choose = (issuer: string): void => set({ issuer, ...Object.fromEntries(Object.entries(valuesOf(settings)).filter(([field]) => Number.isNaN(values[field as keyof Values]))) });
  return (
    <DetailsForm label={salesNav.invoiceSettings} form={form} shown={[...shown, ...ratePointers(values.exchange_rates)]}>
      <Section title={text.issuer}>
        <Radio.Group aria-label={text.issuer} value={values.issuer ?? null} onChange={choose}>
          <Pair>{issuers.map((issuer) => <Radio key={issuer} value={issuer} label={text.issuers[issuer]} description={text.issuerHints[issuer]} />)}</Pair>
        </Radio.Group>
      </Section>
      <Section title={text.company} description={invoices ? text.companyText : undefined}>
        <PartyFields of="seller" party={values.seller} error={error} onChange={(seller) => set({ seller })} />
        {invoices && <Textarea label={text.note} description={text.noteHint} {...hintBelow} rows={2} maxLength={1000} {...bindText(form, 'note')} />}
      </Section>
      {invoices && <OfInvoices form={form} settings={settings} />}
      <Section title={text.timing}>
        <Pair>
          <NumberField label={text.draftDays} description={text.draftDaysHint} unit={text.days} decimals={0} most={25} {...bindNumber(form, 'draft_days')} />
        </Pair>
        {!isOperator && <Switch label={text.inAdvance} description={text.inAdvanceHint} checked={values.fees_in_advance} onChange={(e) => set({ fees_in_advance: e.currentTarget.checked })} />}
      </Section>
    </DetailsForm>
  );
}

/** What statements don't need. */
function OfInvoices({ form, settings }: { form: Details<Values>; settings: Settings }) {
  const { values, set, error } = form;
  return (
    <>
      <Section title={text.tax} description={text.taxText}>
        <Pair>
          <NumberField label={text.rate} description={text.rateHint} unit="%" decimals={2} most={100} {...bindNumber(form, 'tax_rate')} />
          {changesRate(values, settings) && <TextInput type="date" label={text.rateFrom} description={text.rateFromHint} {...hintBelow} {...bindText(form, 'tax_rate_from')} value={values.tax_rate_from || today()} />}
          {values.tax_rate === 0 && <TextInput label={text.taxNote} {...bindText(form, 'tax_note')} />}
        </Pair>
        {settings.earlier_tax_rates?.toReversed().map(({ tax_rate: rate, until }) => (
          <Text key={until} size="sm" c="dimmed">{text.earlierRate(rate === null ? text.noRate : formatRate(rate), formatDay(until))}</Text>
        ))}
      </Section>
      <ExchangeRates rates={values.exchange_rates} error={error} onChange={(rates) => set({ exchange_rates: rates })} />
      <Section title={text.payment}>
        <Pair>
          <TextInput label={text.iban} spellCheck={false} {...bindText(form, 'iban')} />
          <TextInput label={text.bic} spellCheck={false} {...bindText(form, 'bic')} />
          <NumberField label={text.paymentDays} description={text.paymentDaysHint} unit={text.days} decimals={0} most={365} {...bindNumber(form, 'payment_days')} />
        </Pair>
      </Section>
      <Section title={text.numbers} description={text.numbersText(settings.next_number)}>
        <Pair>
          <TextInput label={text.prefix} description={text.prefixHint} {...hintBelow} spellCheck={false} maxLength={20} {...bindText(form, 'number_prefix')} />
          <NumberField label={text.firstNumber} decimals={0} least={1} {...bindNumber(form, 'first_number')} />
        </Pair>
      </Section>
    </>
  );
}
