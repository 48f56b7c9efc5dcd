import { Button, Group, Select, SimpleGrid, Skeleton, Stack, Switch, Text, TextInput, Title } from '@mantine/core';
import { useState, type FormEvent } from 'react';

import { api, type Schemas } from '../../../api/client';
import { useWrite } from '../../../api/hooks';
import type { Answer } from '../../../api/problem';
import { useMay } from '../../../api/session';
import { FormProblem } from '../../../parts/form';
import { ProblemAlert } from '../../../parts/ProblemAlert';
import { alertsText } from '../../../text/tenant-security';
import { useSettings, type Settings } from '../data';

const text = alertsText.settings;
type Rules = Settings['alerts'];
type Change = NonNullable<Schemas['TenantSettingsChange']['alerts']>;
type Rule = Schemas['AlertRule'];

const rules = Object.keys(alertsText.rules) as Rule[];
const zones = ['UTC', ...Intl.supportedValuesOf('timeZone').filter((zone) => zone !== 'UTC')];

/** What raises alerts, and when and how people are told. */
export default function Alerts() {
  const settings = useSettings();
  const { data, error } = settings;
  if (data === undefined) return error === null ? <Skeleton h={240} /> : <ProblemAlert error={error} onRetry={() => void settings.refetch()} />;
  return (
    <SimpleGrid cols={{ base: 1, md: 2 }} spacing="md">
      <Wanted now={data.alerts} />
      <Told now={data.alerts} />
    </SimpleGrid>
  );
}

function useChange(done?: string) {
  return useWrite((alerts: Change) => api.PATCH('/api/v1/settings', { body: { alerts } }) as Promise<Answer<Settings>>, { stale: ['settings'], done: done ?? text.saved, ...(done === undefined ? {} : { failed: 'self' as const }) });
}

function Wanted({ now }: { now: Rules }) {
  const manages = useMay('manage_settings');
  const change = useChange();
  return (
    <Stack className="card" p="md" gap="sm" component="section" aria-label={text.when}>
      <Title order={2} size="h3">{text.when}</Title>
      {rules.map((rule) => (
        <Switch
          key={rule}
          label={alertsText.rules[rule]}
          description={alertsText.ruleHints[rule]}
          checked={now.rules[rule] ?? true}
          disabled={!manages || change.isPending}
          onChange={(e) => change.mutate({ rules: { [rule]: e.currentTarget.checked } })}
        />
      ))}
    </Stack>
  );
}

function Told({ now }: { now: Rules }) {
  const manages = useMay('manage_settings');
  const [mail, setMail] = useState(now.mail);
  const [zone, setZone] = useState(now.time_zone);
  const [business, setBusiness] = useState({ from: now.business_hours?.from ?? '', to: now.business_hours?.to ?? '' });
  const [quiet, setQuiet] = useState({ from: now.quiet_hours?.from ?? '', to: now.quiet_hours?.to ?? '' });
  const save = useChange(text.saved);
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    const days = now.business_hours?.days;
    save.mutate({
      mail,
      time_zone: zone,
      business_hours: business.from === '' && business.to === '' ? null : { ...business, ...(days === undefined ? {} : { days }) },
      quiet_hours: quiet.from === '' && quiet.to === '' ? null : quiet,
    });
  };
  return (
    <form onSubmit={submit}>
      <Stack className="card" p="md" gap="md" component="section" aria-label={text.how}>
        <Title order={2} size="h3">{text.how}</Title>
        <Switch label={text.mail} checked={mail} disabled={!manages} onChange={(e) => setMail(e.currentTarget.checked)} />
        <Text size="sm" c="dimmed">{text.others}</Text>
        <Select label={text.zone} searchable allowDeselect={false} data={zones.includes(zone) ? zones : [zone, ...zones]} value={zone} disabled={!manages} onChange={(z) => setZone(z ?? 'UTC')} />
        <Hours title={text.business} hint={text.businessHint} value={business} disabled={!manages} onChange={setBusiness} />
        <Hours title={text.quiet} hint={text.quietHint} value={quiet} disabled={!manages} onChange={setQuiet} />
        <FormProblem error={save.error} shown={[]} />
        {manages && <Group justify="flex-end"><Button type="submit" loading={save.isPending}>{text.save}</Button></Group>}
      </Stack>
    </form>
  );
}

interface Span {
  from: string;
  to: string;
}

function Hours({ title, hint, value, disabled, onChange }: { title: string; hint: string; value: Span; disabled: boolean; onChange: (value: Span) => void }) {
  return (
    <Stack gap={4} component="fieldset" style={{ border: 0, margin: 0, padding: 0 }}>
      <Text component="legend" size="sm" fw={500}>{title}</Text>
      <Text size="xs" c="dimmed">{hint}</Text>
      <SimpleGrid cols={2} spacing="md">
        <TextInput type="time" label={text.from} value={value.from} disabled={disabled} onChange={(e) => onChange({ ...value, from: e.currentTarget.value })} />
        <TextInput type="time" label={text.to} value={value.to} disabled={disabled} onChange={(e) => onChange({ ...value, to: e.currentTarget.value })} />
      </SimpleGrid>
    </Stack>
  );
}
