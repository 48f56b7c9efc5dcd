import { Button, Checkbox, Group, Modal, Stack, Text, TextInput } from '@mantine/core';
import { useState, type FormEvent } from 'react';

import { api, type Schemas } from '../../api/client';
import { useApi, useWrite } from '../../api/hooks';
import { useMay } from '../../api/session';
import { formatCount, formatDay, formatTime } from '../../format';
import type { Typed } from '../../numbers';
import { save } from '../../parts/DownloadButton';
import { NumberField } from '../../parts/NumberField';
import { addDays, dayOf, month } from '../../parts/period';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { useNow } from '../../parts/When';
import { keepingText as text } from '../../text/audit-keeping';
import { text as shared } from '../../text/common';

type Retention = Schemas['AuditRetention'];

const leastDays = 7;
const mostDays = 36_500;
const dayMillis = 86_400_000;

/** How long an account's audit log is kept, and its months as archives. */
export function AuditKeeping() {
  const { data } = useApi(['audit-retention'], (signal) => api.GET('/api/v1/audit/retention', { signal }));
  const owner = useMay('delete_tenant');
  const [opened, setOpened] = useState<'retention' | 'archive'>();
  const close = (): void => setOpened(undefined);
  return (
    <Group gap="xs" mb="sm" mih={30} className="no-print">
      {data !== undefined && <Text size="sm" c="dimmed">{summary(data)}</Text>}
      {data !== undefined && owner && <Button size="xs" variant="default" onClick={() => setOpened('retention')}>{text.change}</Button>}
      <Button size="xs" variant="default" onClick={() => setOpened('archive')}>{text.archive}</Button>
      <Modal opened={opened === 'retention'} onClose={close} title={text.change}>
        {data !== undefined && <RetentionForm current={data} onClose={close} />}
      </Modal>
      <Modal opened={opened === 'archive'} onClose={close} title={text.archive}><ArchiveForm onClose={close} /></Modal>
    </Group>
  );
}

function summary(r: Retention): string {
  const parts = [r.effective_days === null ? text.unlimited : r.effective_days === r.days ? text.kept(formatCount(r.effective_days)) : text.keptByPlan(formatCount(r.effective_days))];
  if (r.days !== null && r.days !== r.effective_days) parts.push(text.beyondPlan(formatCount(r.days)));
  else if (r.next_deletion_at !== null) parts.push(text.next(formatTime(r.next_deletion_at)));
  if (r.deleted_records > 0) parts.push(text.deleted(formatCount(r.deleted_records)));
  return parts.join(' ');
}

/** What a choice of days will delete, and when. */
function consequence(days: number | null, planDays: number | null, now: number): string {
  if (planDays !== null && days !== null && days > planDays) return `${text.keptByPlan(formatCount(planDays))} ${text.beyondPlan(formatCount(days))}`;
  if (days === null) return planDays === null ? text.unlimited : text.keptByPlan(formatCount(planDays));
  const from = now + dayMillis;
  return text.deletes(formatTime(new Date(from).toISOString()), formatDay(addDays(dayOf(from), -days)), formatCount(days));
}

function RetentionForm({ current, onClose }: { current: Retention; onClose: () => void }) {
  const [byPlan, setByPlan] = useState(current.days === null);
  const [typed, setTyped] = useState<Typed>(current.days ?? '');
  const now = useNow();
  const set = useWrite((days: number | null) => api.PUT('/api/v1/audit/retention', { body: { days } }), { stale: ['audit-retention', 'audit'], failed: 'self', onSuccess: onClose });
  const valid = typed !== '' && typed >= leastDays && typed <= mostDays ? typed : undefined;
  const chosen = byPlan ? null : valid;
  const days = chosen === current.days ? undefined : chosen;
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (days !== undefined) set.mutate(days);
  };
  return (
    <form onSubmit={submit}>
      <Stack gap="md">
        <Checkbox label={text.byPlan} checked={byPlan} onChange={(e) => setByPlan(e.currentTarget.checked)} />
        {!byPlan && <NumberField label={text.days} decimals={0} least={leastDays} most={mostDays} value={typed} onChange={setTyped} />}
        <Text size="sm" aria-live="polite">{days !== undefined && consequence(days, current.plan_days, now)}</Text>
        {set.error !== null && <ProblemAlert error={set.error} />}
        <Group justify="flex-end" gap="xs">
          <Button variant="default" onClick={onClose}>{shared.actions.cancel}</Button>
          <Button type="submit" color={byPlan ? undefined : 'red.9'} disabled={days === undefined} loading={set.isPending}>{text.set}</Button>
        </Group>
      </Stack>
    </form>
  );
}

function ArchiveForm({ onClose }: { onClose: () => void }) {
  const [period, setPeriod] = useState(month(-1));
  const [cutOff, setCutOff] = useState(false);
  // The status is sent before the file is complete: only its last line tells.
  const keep = async (file: Blob, of: string): Promise<void> => {
    const whole = /"signed":"[^"]+"}\n$/.test(await file.slice(-4096).text());
    setCutOff(!whole);
    if (!whole) return;
    save(file, `audit-${of}.jsonl`);
    onClose();
  };
  const download = useWrite((of: string) => api.GET('/api/v1/audit/archive', { params: { query: { period: of } }, parseAs: 'blob' }), {
    failed: 'self',
    onSuccess: (file, of) => file instanceof Blob && void keep(file, of),
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    download.mutate(period);
  };
  return (
    <form onSubmit={submit}>
      <Stack gap="md">
        <Text size="sm">{text.archiveHint} <span className="mono">cloudlicenses audit verify-archive</span></Text>
        <TextInput type="month" required label={text.month} max={month()} value={period} onChange={(e) => setPeriod(e.currentTarget.value)} />
        {download.error !== null && <ProblemAlert error={download.error} />}
        {cutOff && <Text size="sm" c="var(--portal-warn)" role="alert">{text.cutOff}</Text>}
        <Group justify="flex-end" gap="xs">
          <Button variant="default" onClick={onClose}>{shared.actions.cancel}</Button>
          <Button type="submit" loading={download.isPending}>{text.download}</Button>
        </Group>
      </Stack>
    </form>
  );
}
