import { Button, Grid, Group, Skeleton, Stack, Text, Title } from '@mantine/core';
import type { FormEvent, ReactNode } from 'react';
import { Link, useNavigate, useSearchParams } from 'react-router';

import { api } from '../../api/client';
import { useWrite } from '../../api/hooks';
import { formatDay, formatMoney } from '../../format';
import { useQuote } from '../../parts/ChangeQuote';
import { useDraft } from '../../parts/draft';
import { Notice } from '../../parts/Notice';
import { PageHeader } from '../../parts/PageHeader';
import { today } from '../../parts/period';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { changesText } from '../../text/changes';
import { text as shared } from '../../text/common';
import { salesText } from '../../text/sales';
import { salesNav } from '../../text/sales-nav';
import { vendorText as text } from '../../text/vendors';
import { AddOnsGoOn } from './AddOnField';
import { useCustomerChoices, useLicense, useProducts, type License } from './data';
import { GeneratedCard } from './GeneratedCard';
import { CustomerFields, fromCatalog, Options, ProductField } from './GenerateFields';
import classes from './GenerateLicense.module.css';
import { inheritedFrom } from './inherited';
import { licensePath } from './license-columns';
import { copyOf, lacking, newForm, renewalOf, requestOf, type Body, type Form } from './license-form';
import { Quote } from './Quote';
import { staleByLicenses } from './sales';
import { labelOf, PriceFields, SeatCountFields, TermFields } from './terms';

/** A license by hand, as a CRM generates it by the API. The URL may name a customer, or a license to copy or renew. */
export default function GenerateLicense() {
  const [params] = useSearchParams();
  const [copy, renew, link] = [params.get('copy'), params.get('renew'), params.toString()];
  if (renew !== null) return <><PageHeader title={salesText.form.renewTitle} description={salesText.form.renewalOf(renew)} /><From key={link} link={link} id={renew} take={(l) => ({ ...renewalOf(l), inherited: l.add_on === true ? undefined : inheritedFrom(l) })} /></>;
  if (copy !== null) return <><PageHeader title={text.generate.title} description={salesText.form.copyOf(copy)} /><From key={link} link={link} id={copy} take={copyOf} /></>;
  return (
    <>
      <PageHeader title={text.generate.title} description={text.generate.description} actions={<Button component={Link} to="/licenses/import" variant="default">{salesNav.import}</Button>} />
      <Blank key={link} params={params} />
    </>
  );
}

const waiting = <Skeleton h={720} maw={880} />;

/** A vendor without customers has a new one, and a vendor with one product sells that. */
function Blank({ params }: { params: URLSearchParams }) {
  const [customers, catalog] = [useCustomerChoices(''), useProducts()];
  if (customers.isPending || catalog.isPending) return waiting;
  const [crm, name, tenant] = [params.get('crm') ?? '', params.get('name') ?? '', params.get('tenant') ?? ''];
  const kind = params.get('customer') === 'new' || (crm === '' && customers.data?.length === 0) ? 'new' : 'linked';
  const [only, another] = catalog.data?.items.filter((p) => !p.archived) ?? [];
  return <Generate link={params.toString()} given={{ kind, crm, name, tenant, ...(only !== undefined && another === undefined && { productId: only.product_id, ...fromCatalog(only) }) }} />;
}

function From({ link, id, take }: { link: string; id: string; take: (license: License) => Partial<Form> }) {
  const [query, catalog] = [useLicense(id), useProducts()];
  if (query.data === undefined && query.error !== null) return <ProblemAlert error={query.error} onRetry={() => void query.refetch()} />;
  return query.data === undefined || catalog.isPending ? waiting : <Generate link={link} given={take(query.data)} />;
}

function Generate({ link, given }: { link: string; given: Partial<Form> }) {
  const navigate = useNavigate();
  const [form, setForm, forget] = useDraft(`generate ${link}`, () => newForm(given));
  const generate = useWrite((body: Body) => api.POST('/api/v1/licenses/generate', { body }), { stale: staleByLicenses, failed: 'self', onSuccess: forget });
  const another = (): void => {
    if (link !== '') return void navigate('/licenses/new');
    generate.reset();
    setForm(newForm(given));
  };
  if (generate.data !== undefined) return <GeneratedCard generated={generate.data} customer={form.name} start={form.start} email={form.email.trim()} onAnother={another} />;
  return (
    <GenerateForm
      form={form}
      // A form that is being sent would inherit from its own license, and become a draft again.
      onChange={(change) => { if (!generate.isPending) setForm((old) => ({ ...old, ...change })); }}
      busy={generate.isPending}
      error={generate.error}
      onSubmit={() => generate.mutate(requestOf(form))}
      onCancel={() => { forget(); void navigate(-1); }}
    />
  );
}

function Section({ title, children }: { title: string; children: ReactNode }) {
  return (
    <Grid component="section" aria-label={title} p="md" gap="xs" className={classes['section']}>
      <Grid.Col span={{ base: 12, md: 1.8 }}><Title order={2} size="h3">{title}</Title></Grid.Col>
      <Grid.Col span={{ base: 12, md: 10.2 }}><Stack gap="sm">{children}</Stack></Grid.Col>
    </Grid>
  );
}

interface GenerateFormProps {
  form: Form;
  onChange: (change: Partial<Form>) => void;
  busy: boolean;
  error: ReturnType<typeof useWrite<Body, unknown>>['error'];
  onSubmit: () => void;
  onCancel: () => void;
}

function GenerateForm({ form, onChange, busy, error, onSubmit, onCancel }: GenerateFormProps) {
  const backwards = form.end !== '' && form.end < form.start;
  const over = form.end !== '' && !backwards && !form.renew && form.end < today(); // as in an import: the server takes it
  const overlapped = error?.code === 'already_exists' ? error.licenseId : undefined;
  const lacks = lacking(form);
  const ready = lacks.length === 0;
  const body = requestOf(form);
  const quote = useQuote([body], (signal) => api.POST('/api/v1/licenses/check', { body: { licenses: [body] }, signal }), ready && form.start < today()).data?.results[0]?.quote;
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (ready) onSubmit();
  };
  const wrong = (pointer: string): string | undefined => (backwards && pointer === 'contract/end_date' ? text.generate.endBefore : error?.field(pointer));
  return (
    <form onSubmit={submit}>
      <Stack gap="md" maw={880}>
        <div className="card">
          <Section title={text.generate.customer}><CustomerFields form={form} onChange={onChange} wrong={wrong} /></Section>
          <Section title={text.generate.product}><ProductField form={form} onChange={onChange} wrong={wrong} /></Section>
          <Section title={labelOf('seats', form)}><SeatCountFields value={form} onChange={onChange} wrong={wrong} /></Section>
          <Section title={text.generate.price}><PriceFields value={form} onChange={onChange} wrong={wrong} /></Section>
          <Section title={text.generate.term}><TermFields value={form} onChange={onChange} wrong={wrong} /></Section>
          <Section title={text.generate.options}><Options form={form} onChange={onChange} wrong={wrong} error={error} /></Section>
        </div>
        <AddOnsGoOn form={form} />
        {over && <Notice mood="warn" title={text.generate.over(formatDay(form.end))}>{text.generate.overText}</Notice>}
        {error !== null && <ProblemAlert error={error} />}
        {overlapped !== undefined && (
          <Group gap="sm" role="status">
            <Text size="sm">{form.addOn ? text.generate.nowAddOn : text.generate.overlaps(overlapped)}</Text>
            {!form.addOn && <Button size="xs" variant="default" onClick={() => onChange({ addOn: true })}>{text.generate.makeAddOn}</Button>}
            <Button size="xs" variant="default" component={Link} to={licensePath(overlapped)}>{text.generate.openOther(overlapped)}</Button>
          </Group>
        )}
        <Group className="card" p="md" justify="space-between" gap="sm">
          <Stack gap={2} flex={1} miw={260} mih={62}>
            <Quote terms={form} />
            {quote?.past_days !== undefined && <Text size="sm" role="status" className="num">{changesText.quote.past(formatMoney(quote.past_days, quote.currency))}</Text>}
            <Text size="xs" id="lacking" c="var(--portal-warn)">{!ready && salesText.form.missing(lacks.join(', '))}</Text>
          </Stack>
          <Group gap="xs">
            <Button variant="default" onClick={onCancel}>{shared.actions.cancel}</Button>
            <Button type="submit" loading={busy} disabled={!ready} aria-describedby="lacking">{text.generate.action}</Button>
          </Group>
        </Group>
      </Stack>
    </form>
  );
}
