// What the forms of a seller's settings and of a buyer's billing details have in common.

import { Button, Grid, Group, NativeSelect, SimpleGrid, Stack, Text, Textarea, TextInput, Title } from '@mantine/core';
import { useEffect, useMemo, useRef, useState, type ChangeEvent, type FormEvent, type ReactNode } from 'react';

import { useWrite } from '../../../api/hooks';
import type { Answer, Problem } from '../../../api/problem';
import { useMay } from '../../../api/session';
import { countries } from '../../../countries';
import type { Typed } from '../../../numbers';
import { useDraft } from '../../../parts/draft';
import { FormProblem } from '../../../parts/form';
import { text as shared } from '../../../text/common';
import { detailsText as text } from '../../../text/invoice-details';
import type { Party } from './data';

export interface Details<V> {
  values: V;
  set: (change: Partial<V>) => void;
  save: () => void;
  busy: boolean;
  error: Problem | null;
}

/** The values of a form, which survive a reload until they are saved, and are then what the server has made of them. */
export function useDetails<Stored, V extends object>(name: string, stored: Stored, valuesOf: (stored: Stored) => V, put: (values: V) => Promise<Answer<Stored>>): Details<V> {
  const [values, setValues, forget] = useDraft(name, () => valuesOf(stored));
  const [saved, setSaved] = useState<V>();
  useEffect(() => {
    if (values === saved) forget();
  }, [values, saved, forget]);
  const write = useWrite(put, {
    stale: ['invoices'],
    done: text.saved,
    failed: 'self',
    onSuccess: (now) => {
      const tidied = valuesOf(now);
      setValues(tidied);
      setSaved(tidied);
    },
  });
  return { values, set: (change) => setValues((old) => ({ ...old, ...change })), save: () => write.mutate(values), busy: write.isPending, error: write.error };
}

type TextFields<V> = { [K in keyof V]: V[K] extends string ? K : never }[keyof V] & string;

/** Binds an input to a text of the form. */
export function bindText<V>({ values, set, error }: Details<V>, field: TextFields<V>, pointer: string = field) {
  return { value: values[field] as string, error: error?.field(pointer), onChange: (e: ChangeEvent<{ value: string }>) => set({ [field]: e.currentTarget.value } as Partial<V>) };
}

export function orNull(typed: Typed): number | null {
  return typed === '' ? null : typed;
}

/** The forms are long: what is wrong may be out of sight. */
function showWrong(form: HTMLFormElement | null): void {
  form?.querySelector<HTMLElement>('[aria-invalid="true"]')?.focus();
}

/** Sections with one button; those who may not change them see the fields disabled. `shown` are the pointers that have an input. */
export function DetailsForm<V extends object>({ label, form, shown, children }: { label: string; form: Details<V>; shown: readonly string[]; children: ReactNode }) {
  const manages = useMay('manage_billing');
  const element = useRef<HTMLFormElement>(null);
  useEffect(() => {
    if (form.error !== null) showWrong(element.current);
  }, [form.error]);
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (Object.values(form.values).some((value) => Number.isNaN(value))) showWrong(element.current);
    else form.save();
  };
  return (
    <form ref={element} onSubmit={submit} aria-label={label}>
      <Stack renderRoot={(props) => <fieldset {...props} disabled={!manages} />} gap="md" maw={880} miw={0} m={0} p={0} bd={0}>
        {children}
        <FormProblem error={form.error} shown={shown} />
        {manages && (
          <Group justify="space-between" wrap="nowrap" className="no-print">
            <Text size="sm" c="dimmed">{text.applies}</Text>
            <Button type="submit" flex="none" loading={form.busy}>{shared.actions.save}</Button>
          </Group>
        )}
      </Stack>
    </form>
  );
}

export function Section({ title, description, children }: { title: string; description?: string; children: ReactNode }) {
  return (
    <Stack className="card" p="md" gap="sm" component="section" aria-label={title}>
      <div>
        <Title order={2}>{title}</Title>
        {description !== undefined && <Text size="sm" c="dimmed">{description}</Text>}
      </div>
      {children}
    </Stack>
  );
}

export function Pair({ children }: { children: ReactNode }) {
  return <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="sm">{children}</SimpleGrid>;
}

/** Descriptions stand under their inputs, so that inputs side by side are level. */
export const hintBelow: { inputWrapperOrder: ('label' | 'input' | 'description' | 'error')[] } = { inputWrapperOrder: ['label', 'input', 'description', 'error'] };

export function pointersOf(role: 'seller' | 'buyer'): string[] {
  return Object.keys(text.party).map((field) => `${role}/${field}`);
}

/** A party's name, address and contact. `fallback` is shown in gray: it counts while no name is entered. */
export function PartyFields({ of: role, party, onChange, error, fallback }: { of: 'seller' | 'buyer'; party: Party; onChange: (party: Party) => void; error: Problem | null; fallback?: Party | null }) {
  const gray = party.name === '' ? fallback : undefined;
  const known = useMemo(() => countries(), []);
  const options = [{ value: '', label: known.find((c) => c.value === gray?.country)?.label ?? '' }, ...known];
  const bind = (field: keyof Party) => ({
    label: text.party[field],
    value: party[field],
    error: error?.field(`${role}/${field}`),
    onChange: (e: ChangeEvent<{ value: string }>) => onChange({ ...party, [field]: e.currentTarget.value }),
  });
  const input = (field: keyof Party, span: number, type = 'text') => (
    <Grid.Col span={{ base: 12, xs: span }}><TextInput {...bind(field)} type={type} placeholder={gray?.[field]} /></Grid.Col>
  );
  return (
    <Grid gap="sm">
      {input('name', 6)}
      {input('contact', 6)}
      <Grid.Col><Textarea {...bind('street')} placeholder={gray?.street} rows={2} /></Grid.Col>
      {input('postal_code', 2)}
      {input('city', 4)}
      <Grid.Col span={{ base: 12, xs: 6 }}><NativeSelect {...bind('country')} data={options} styles={party.country === '' ? { input: { color: 'var(--mantine-color-placeholder)' } } : undefined} /></Grid.Col>
      {input('email', 6, 'email')}
      {role === 'seller' && input('phone', 6, 'tel')}
      {input('vat_id', 6)}
      {role === 'seller' && input('tax_number', 6)}
    </Grid>
  );
}

/** The languages of an invoice, as options of a select. */
export const languageOptions = [{ value: '', label: text.languages.auto }, { value: 'en', label: text.languages.en }, { value: 'de', label: text.languages.de }];
