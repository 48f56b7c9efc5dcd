import { Button, Checkbox, Group, Stack, TextInput, Title } from '@mantine/core';
import { useState, type FormEvent, type ReactNode } from 'react';
import { useNavigate, useSearchParams } from 'react-router';

import { api, type Schemas } from '../../api/client';
import { useWrite } from '../../api/hooks';
import { formatDay } from '../../format';
import { Notice } from '../../parts/Notice';
import { PageHeader } from '../../parts/PageHeader';
import { today } from '../../parts/period';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { text as shared } from '../../text/common';
import { vendorText as text } from '../../text/vendors';
import { GeneratedCard } from './GeneratedCard';
import { CustomerFields, ProductFields, type WhatFor } from './GenerateFields';
import { SeatFields } from './seat-terms';
import { areTerms, bodyOf, ContractFields, EntitlementFields, newTerms, type Terms } from './terms';

type Body = Schemas['NewLicense'];

interface Form extends WhatFor, Terms {
  opportunity: string;
  provision: boolean;
}

// A person without a CRM has no opportunity: this one says where it came from.
function newForm(customer: Partial<WhatFor> = {}): Form {
  const now = new Date().toISOString();
  return {
    ...newTerms(),
    kind: 'linked', crm: '', name: '', tenant: '', email: '', productId: '', productName: '', provision: true,
    opportunity: `portal-${now.slice(0, 19).replace(/\D/g, '')}`,
    ...customer,
  };
}

function requestOf(f: Form): Body {
  const terms = bodyOf(f);
  return {
    crm_opportunity_id: f.opportunity.trim(),
    customer: {
      crm_account_id: f.crm.trim(),
      name: f.name.trim(),
      tenant_id: f.tenant.trim() || undefined,
      contact_email: f.email.trim() || undefined,
    },
    ...terms,
    product: { id: f.productId.trim(), name: f.productName.trim() || undefined, ...terms.product, version: f.version.trim() || undefined },
    auto_provision: f.provision,
  };
}

/** A license by hand, as a CRM generates it by the API. */
export default function GenerateLicense() {
  const [params] = useSearchParams(); // a customer's page names the customer
  const [form, setForm] = useState(() => newForm({ crm: params.get('crm') ?? '', name: params.get('name') ?? '', tenant: params.get('tenant') ?? '' }));
  const generate = useWrite((body: Body) => api.POST('/api/v1/licenses/generate', { body }), { stale: ['licenses', 'customers', 'overview', 'usage'], failed: 'self' });
  if (generate.data !== undefined) {
    return (
      <>
        <PageHeader title={text.generate.title} description={text.generate.description} />
        <GeneratedCard generated={generate.data} customer={form.name} tenant={form.tenant} onAnother={() => { generate.reset(); setForm(newForm()); }} />
      </>
    );
  }
  return (
    <>
      <PageHeader title={text.generate.title} description={text.generate.description} />
      <GenerateForm form={form} onChange={(change) => setForm((old) => ({ ...old, ...change }))} busy={generate.isPending} error={generate.error} onSubmit={() => generate.mutate(requestOf(form))} />
    </>
  );
}

function Section({ title, children }: { title: string; children: ReactNode }) {
  return (
    <Stack component="section" aria-label={title} className="card" p="md" gap="sm">
      <Title order={2}>{title}</Title>
      {children}
    </Stack>
  );
}

interface GenerateFormProps {
  form: Form;
  onChange: (change: Partial<Form>) => void;
  busy: boolean;
  error: ReturnType<typeof useWrite<Body, unknown>>['error'];
  onSubmit: () => void;
}

function GenerateForm({ form, onChange, busy, error, onSubmit }: GenerateFormProps) {
  const navigate = useNavigate();
  const backwards = form.end < form.start;
  const over = !backwards && !form.renew && form.end < today(); // as in an import: the server takes it
  const ready = areTerms(form) && !backwards && form.crm.trim() !== '' && form.productId.trim() !== '';
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (ready) onSubmit();
  };
  const wrong = (pointer: string): string | undefined => (backwards && pointer === 'contract/end_date' ? text.generate.endBefore : error?.field(pointer));
  return (
    <form onSubmit={submit}>
      <Stack gap="md" maw={880}>
        <Section title={text.generate.customer}><CustomerFields form={form} onChange={onChange} wrong={wrong} /></Section>
        <Section title={text.generate.product}><ProductFields form={form} onChange={onChange} wrong={wrong} /></Section>
        <Section title={text.generate.entitlement}><EntitlementFields value={form} onChange={onChange} wrong={wrong} /></Section>
        <Section title={text.generate.seats}><SeatFields value={form} onChange={onChange} wrong={wrong} /></Section>
        <Section title={text.generate.contract}>
          <ContractFields value={form} onChange={onChange} wrong={wrong}>
            <TextInput label={text.generate.opportunity} description={text.generate.opportunityHint} inputWrapperOrder={['label', 'input', 'description', 'error']} required maxLength={100} value={form.opportunity} error={wrong('crm_opportunity_id')} onChange={(e) => onChange({ opportunity: e.currentTarget.value })} />
          </ContractFields>
          <Checkbox label={text.generate.provision} checked={form.provision} onChange={(e) => onChange({ provision: e.currentTarget.checked })} />
        </Section>
        {over && <Notice mood="warn" title={text.generate.over(formatDay(form.end))}>{text.generate.overText}</Notice>}
        {error !== null && <ProblemAlert error={error} />}
        <Group justify="flex-end" gap="xs">
          <Button variant="default" onClick={() => void navigate(-1)}>{shared.actions.cancel}</Button>
          <Button type="submit" loading={busy} disabled={!ready}>{text.generate.action}</Button>
        </Group>
      </Stack>
    </form>
  );
}
