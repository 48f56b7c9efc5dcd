import { Button, Checkbox, Group, Progress, Select, Stack, Text } from '@mantine/core';
import { useQuery, useQueryClient } from '@tanstack/react-query';
import { useEffect, useId, useMemo, useRef, useState } from 'react';
import { Link } from 'react-router';

import { api } from '../../../api/client';
import { listOf, retryWhereItHelps } from '../../../api/hooks';
import type { Problem } from '../../../api/problem';
import { formatCount } from '../../../format';
import { DataTable } from '../../../parts/DataTable';
import { Notice } from '../../../parts/Notice';
import { today } from '../../../parts/period';
import { ProblemAlert } from '../../../parts/ProblemAlert';
import { StatusBadge } from '../../../parts/StatusBadge';
import { runOnRows } from '../../../parts/table/bulk';
import { importText as text } from '../../../text/import';
import { vendorText } from '../../../text/vendors';
import { staleByLicenses } from '../sales';
import type { Decimal, Notation, Order } from './cells';
import { columns, type Shown } from './columns';
import { check, isSound, refused, requestOf, type Outcome, type Outcomes, type SoundRow, type State } from './outcomes';
import { readRows } from './rows';
import type { Sheet } from './sheet';

/** The rows of a file with what would come of each, and then with what did. */
export function Preview({ sheet, productNames }: { sheet: Sheet; productNames: ReadonlyMap<string, string> }) {
  const [chosen, setChosen] = useState<Notation>({});
  const [provision, setProvision] = useState(true);
  const { rows, open } = useMemo(() => readRows(sheet, chosen, productNames), [sheet, chosen, productNames]);
  const checked = useQuery<Outcomes, Problem>({
    queryKey: ['import', useId(), chosen, provision],
    queryFn: ({ signal }) => check(rows.filter(isSound), provision, signal),
    retry: retryWhereItHelps,
    staleTime: Infinity,
    gcTime: 0,
  });
  const run = useImport(provision);
  const shown = useMemo(() => {
    const all = rows.map((row): Shown => Object.assign({ outcome: isSound(row) ? (run.outcomes.get(row.line) ?? checked.data?.get(row.line) ?? { state: 'checking' as const }) : { state: 'wrong' as const, errors: row.errors } }, row));
    return all.toSorted((a, b) => Number(b.outcome.state === 'wrong') - Number(a.outcome.state === 'wrong'));
  }, [rows, run.outcomes, checked.data]);
  const count = (state: State): number => shown.filter((row) => row.outcome.state === state).length;
  const ready = shown.filter((row): row is Shown & SoundRow => row.outcome.state === 'ready');
  const ended = ready.filter(({ request: { contract } }) => contract.auto_renew !== true && contract.end_date !== null && contract.end_date < today()).length;
  const strangers = productNames.size === 0 ? [] : [...new Set(ready.map((row) => row.request.product.id))].filter((id) => !productNames.has(id));
  const fixed = run.progress !== undefined || count('made') > 0;
  return (
    <Stack gap="md">
      <Stack className="card" p="md" gap="sm">
        <Group justify="space-between" gap="sm">
          <Group gap="lg" fz="sm" role="status">
            {(['checking', 'ready', 'made', 'exists', 'wrong'] as const).filter((state) => count(state) > 0).map((state) => (
              <StatusBadge key={state} status={state} mood={state === 'wrong' ? 'bad' : state === 'made' ? 'good' : 'quiet'} label={`${text.states[state]}: ${formatCount(count(state))}`} />
            ))}
          </Group>
          {run.progress !== undefined && <Button variant="default" onClick={run.stop}>{text.stop}</Button>}
          {run.progress === undefined && (ready.length > 0 || checked.isPending) && (
            <Group gap="md">
              <Checkbox label={vendorText.generate.provision} checked={provision} disabled={fixed} onChange={(e) => setProvision(e.currentTarget.checked)} />
              <Button loading={checked.isPending} onClick={() => void run.start(ready)}>{text.start(ready.length)}</Button>
            </Group>
          )}
          {run.progress === undefined && ready.length === 0 && !checked.isPending && <Button component={Link} to="/licenses" variant="default">{text.show}</Button>}
        </Group>
        {run.progress !== undefined && <Progress value={(100 * run.progress.tried) / run.progress.count} aria-label={text.progress(run.progress.tried, run.progress.count)} />}
        {(open.decimal || open.order) && (
          <Group gap="sm">
            {open.decimal && <Select label={text.decimal} disabled={fixed} data={[{ value: ',', label: '1.234,56' }, { value: '.', label: '1,234.56' }]} value={chosen.decimal ?? null} onChange={(decimal) => setChosen({ ...chosen, decimal: (decimal ?? undefined) as Decimal | undefined })} />}
            {open.order && <Select label={text.order} w={240} disabled={fixed} data={Object.entries(text.orders).map(([value, label]) => ({ value, label }))} value={chosen.order ?? null} onChange={(order) => setChosen({ ...chosen, order: (order ?? undefined) as Order | undefined })} />}
          </Group>
        )}
        {count('wrong') > 0 && <Text size="sm" c="dimmed">{text.leftOut}</Text>}
        {strangers.length > 0 && <Text size="sm" c="dimmed" lineClamp={2}>{text.strangers(strangers.join(', '))}</Text>}
        {sheet.ignored.length > 0 && <Text size="sm" c="dimmed" lineClamp={2}>{text.ignored(sheet.ignored.join(', '))}</Text>}
      </Stack>
      {run.halt !== undefined && <ProblemAlert error={run.halt} />}
      {ended > 0 && provision && <Notice mood="warn" title={text.ended(ended)}>{vendorText.generate.overText}</Notice>}
      <DataTable<Shown> label={text.status} list={{ ...listOf(checked, shown), pending: false, fetching: false }} columns={columns} id={(row) => String(row.line)} empty={{ title: text.file.title, text: text.file.noRows }} />
    </Stack>
  );
}

/** Generates the licenses of rows. Leaving the page stops it. */
function useImport(provision: boolean) {
  const client = useQueryClient();
  const [outcomes, setOutcomes] = useState<Outcomes>(new Map());
  const [progress, setProgress] = useState<{ tried: number; count: number }>();
  /** What kept the rest from being tried. Those rows stay ready: trying again can't double them. */
  const [halt, setHalt] = useState<Problem>();
  const running = useRef<AbortController>(null);
  useEffect(() => () => running.current?.abort(), []);
  const start = async (rows: readonly SoundRow[]): Promise<void> => {
    const count = rows.length;
    const next = new Map<number, Outcome>(outcomes);
    running.current = new AbortController();
    setHalt(undefined);
    setProgress({ tried: 0, count });
    const generate = async (row: SoundRow) => {
      const answer = await api.POST('/api/v1/licenses/generate', { body: requestOf(row, provision) });
      if (answer.data !== undefined) next.set(row.line, { state: answer.response.status === 201 ? 'made' : 'exists', licenseId: answer.data.license_id });
      return answer;
    };
    const { failed } = await runOnRows(rows, generate, running.current.signal, (tried) => {
      if (tried % Math.ceil(count / progressSteps) === 0) setProgress({ tried, count });
    });
    for (const { row, problem } of failed) {
      if (problem.unsettled || problem.retryable || problem.status === 401) setHalt(problem);
      else next.set(row.line, refused(problem));
    }
    setOutcomes(next);
    setProgress(undefined);
    for (const name of staleByLicenses) void client.invalidateQueries({ queryKey: [name] });
  };
  return { outcomes, progress, halt, start, stop: () => running.current?.abort() };
}

const progressSteps = 50;
