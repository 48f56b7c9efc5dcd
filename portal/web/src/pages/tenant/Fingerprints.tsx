import { Button, Group, Select, Stack, Text, TextInput } from '@mantine/core';
import { useMemo, useState } from 'react';

import { api, type Schemas } from '../../api/client';
import { useList, useWrite } from '../../api/hooks';
import type { Answer } from '../../api/problem';
import { useMay } from '../../api/session';
import { Clip } from '../../parts/Clip';
import { ConfirmByName } from '../../parts/ConfirmByName';
import { DataTable, type Column } from '../../parts/DataTable';
import { PageHeader } from '../../parts/PageHeader';
import { StatusBadge } from '../../parts/StatusBadge';
import { UrlFilters, useFilters, type Filter } from '../../parts/UrlFilters';
import { When } from '../../parts/When';
import { text as shared } from '../../text/common';
import { fingerprintsText as text } from '../../text/tenant-security';
import { useAllKeys, useSettings, type Settings } from './data';

type Fingerprint = Schemas['Fingerprint'];
type Mode = Schemas['FingerprintMode'];
type Decision = 'allow' | 'block';

const names = ['status', 'key_id'] as const;
const moods = { allowed: 'good', waiting: 'warn', blocked: 'bad' } as const;
const modes = Object.keys(text.modes) as Mode[];

function nameOf(f: Fingerprint): string {
  return f.name || (f.fingerprint === null ? text.none : f.hostname || f.fingerprint);
}

/** The application fingerprints that have been used, and what is allowed or blocked. */
export default function Fingerprints() {
  const manages = useMay('manage_fingerprints');
  const set = useFilters(names);
  const keys = useAllKeys();
  const [asked, setAsked] = useState<{ of: Fingerprint; decision: Decision }>();
  const query = set as { status?: Fingerprint['status']; key_id?: string };
  const list = useList<Fingerprint>(['fingerprints', query], (page, signal) => api.GET('/api/v1/fingerprints', { params: { query: { ...query, ...page } }, signal }));
  const keyName = useMemo(() => {
    const apps = new Map((keys.data ?? []).map((k) => [k.key_id, k.app_name] as const));
    return (id: string): string => apps.get(id) || id;
  }, [keys.data]);
  const columns = useMemo(() => fingerprintColumns(keyName, manages ? (of, decision) => setAsked({ of, decision }) : undefined), [keyName, manages]);
  const filters: Filter[] = [
    { name: 'status', label: text.status, kind: 'select', options: (['waiting', 'allowed', 'blocked'] as const).map((s) => ({ value: s, label: text.statuses[s] })) },
    { name: 'key_id', label: text.key, kind: 'select', options: (keys.data ?? []).map((k) => ({ value: k.key_id, label: k.app_name || k.key_id })) },
  ];
  return (
    <>
      <PageHeader title={text.title} description={text.description} />
      <Rule />
      <UrlFilters filters={filters} />
      <DataTable<Fingerprint> label={text.title} list={list} columns={columns} id={(f) => f.id} filters={names} empty={{ title: text.emptyTitle, text: text.emptyText }} />
      {asked !== undefined && <Decide {...asked} onClose={() => setAsked(undefined)} />}
    </>
  );
}

/** What happens to fingerprints that nobody has seen before. */
function Rule() {
  const manages = useMay('manage_settings');
  const { data } = useSettings();
  const [enforcing, setEnforcing] = useState(false);
  const change = useWrite((mode: Mode) => api.PATCH('/api/v1/settings', { body: { fingerprints: { mode } } }) as Promise<Answer<Settings>>, {
    stale: ['settings'],
    done: text.modeSaved,
    onSuccess: () => setEnforcing(false),
  });
  if (data === undefined) return null;
  const { mode } = data.fingerprints;
  const choose = (chosen: string | null): void => {
    if (chosen === 'enforce') setEnforcing(true);
    else if (chosen !== null) change.mutate(chosen as Mode);
  };
  return (
    <Stack className="card" p="md" mb="md" component="section" aria-label={text.mode}>
      <Select
        label={text.mode}
        description={text.modeHints[mode]}
        maw={480}
        allowDeselect={false}
        disabled={!manages || change.isPending}
        value={mode}
        onChange={choose}
        data={modes.map((value) => ({ value, label: text.modes[value] }))}
      />
      <ConfirmByName opened={enforcing} onClose={() => setEnforcing(false)} title={text.enforceTitle} action={text.enforce} busy={change.isPending} error={change.error} onConfirm={() => change.mutate('enforce')}>
        {text.enforceText}
      </ConfirmByName>
    </Stack>
  );
}

function fingerprintColumns(keyName: (id: string) => string, decide: ((of: Fingerprint, decision: Decision) => void) | undefined): Column<Fingerprint>[] {
  const columns: Column<Fingerprint>[] = [
    { accessor: 'fingerprint', title: text.fingerprint, render: (f) => <Which of={f} /> },
    { accessor: 'status', title: text.status, render: (f) => <StatusBadge status={f.status} mood={moods[f.status]} label={text.statuses[f.status]} /> },
    { accessor: 'genuine', title: text.program, wide: true, render: (f) => (f.release === null ? <Text size="sm" c="dimmed">{text.unregistered}</Text> : text.genuine(f.release)) },
    { accessor: 'uses', title: text.key, wide: true, render: (f) => f.uses.map((u) => <Clip key={`${u.api_key_id} ${u.product_id}`} maw={240}>{`${keyName(u.api_key_id)} · ${u.product_id}`}</Clip>) },
    { accessor: 'last_seen_at', title: text.lastSeen, number: true, wide: true, render: (f) => <When at={f.last_seen_at} /> },
  ];
  if (decide !== undefined) {
    columns.push({
      accessor: 'actions',
      title: <span className="visually-hidden">{shared.table.actions}</span>,
      textAlign: 'right',
      render: (f) => (
        <Group gap="xs" justify="flex-end">
          {f.status !== 'allowed' && <Button size="compact-sm" variant="default" aria-label={text.allowOf(nameOf(f))} onClick={() => decide(f, 'allow')}>{text.allow}</Button>}
          {f.status !== 'blocked' && <Button size="compact-sm" variant="default" aria-label={text.blockOf(nameOf(f))} onClick={() => decide(f, 'block')}>{text.block}</Button>}
        </Group>
      ),
    });
  }
  return columns;
}

function Which({ of: f }: { of: Fingerprint }) {
  return (
    <>
      <Clip size="sm" fw={500} maw={{ base: 168, sm: 280 }}>{nameOf(f)}</Clip>
      <Clip size="xs" c="dimmed" className={f.fingerprint === null ? undefined : 'mono'} maw={{ base: 168, sm: 280 }}>{f.fingerprint ?? text.noneHint}</Clip>
    </>
  );
}

function Decide({ of: f, decision, onClose }: { of: Fingerprint; decision: Decision; onClose: () => void }) {
  const [name, setName] = useState(f.name);
  const shown = nameOf(f);
  const decide = useWrite(
    () => {
      const request = { params: { path: { id: f.id } }, body: { name: name.trim() } };
      return decision === 'allow' ? api.POST('/api/v1/fingerprints/{id}/allow', request) : api.POST('/api/v1/fingerprints/{id}/block', request);
    },
    { stale: ['fingerprints'], done: decision === 'allow' ? text.allowed(shown) : text.blocked(shown), failed: 'self', onSuccess: onClose },
  );
  const about = decision === 'allow' ? text.allowText : text.blockText;
  return (
    <ConfirmByName
      opened
      onClose={onClose}
      title={`${decision === 'allow' ? text.allowOf(shown) : text.blockOf(shown)}?`}
      action={text[decision]}
      danger={decision === 'block'}
      busy={decide.isPending}
      error={decide.error}
      onConfirm={() => decide.mutate(undefined)}
    >
      <Stack gap="md">
        <Text size="sm">{f.fingerprint === null ? text.noneText : about}</Text>
        <TextInput label={text.name} description={text.nameHint} maxLength={100} value={name} onChange={(e) => setName(e.currentTarget.value)} />
      </Stack>
    </ConfirmByName>
  );
}
