import { Stack, Text, Title } from '@mantine/core';

import { api, type Schemas } from '../api/client';
import { listOf, useApi } from '../api/hooks';
import { weightsText as text } from '../text/weights';
import { DataTable, type Column } from './DataTable';
import { Facts } from './Facts';
import { Count } from './numbers';

// What a license's page shows of weights and attributes, to its customer and its vendor.

type Run = Schemas['Run'];
type Weight = Schemas['Weight'];

export function weightInWords({ units, version }: Weight): string {
  return version === undefined ? text.units(units) : `${text.units(units)}, ${text.versions(version)}`;
}

const weightColumns: Column<Weight>[] = [
  { accessor: 'product_id', title: text.product, render: (w) => <span style={{ overflowWrap: 'anywhere' }}>{w.product_id}</span> },
  { accessor: 'units', title: text.unitsHeading, number: true, render: (w) => <span style={{ whiteSpace: 'normal', overflowWrap: 'anywhere' }}>{weightInWords(w)}</span> },
];

export function WeightCards({ terms: { weights, attributes } }: { terms: Pick<Schemas['License'], 'weights' | 'attributes'> }) {
  return (
    <>
      {weights && (
        <Stack gap="xs" component="section" aria-label={text.weights}>
          <Title order={2} size="h3">{text.weights}</Title>
          <Text size="xs" c="dimmed">{text.weightsText}</Text>
          <DataTable<Weight> name="weights" pageSize={10} exported={false} label={text.weights} list={{ items: weights, pending: false, fetching: false, error: null, retry: () => undefined }} columns={weightColumns} id={(w) => w.product_id} empty={{ title: text.weights, text: text.weightsText }} />
        </Stack>
      )}
      {attributes && <Facts title={text.attributes} facts={Object.entries(attributes)} />}
    </>
  );
}

const hours = (value: number) => <Count value={Math.round(value * 10) / 10} />;

const columns: Column<Run>[] = [
  { accessor: 'product_id', title: text.product, render: (r) => <span style={{ overflowWrap: 'anywhere' }}>{r.product_id}</span> },
  { accessor: 'version', title: text.version, render: (r) => <span style={{ overflowWrap: 'anywhere' }}>{r.version ?? '–'}</span> },
  { accessor: 'checkouts', title: text.checkouts, number: true, render: (r) => <Count value={r.checkouts} /> },
  { accessor: 'seat_hours', title: text.seatHours, number: true, wide: true, render: (r) => hours(r.seat_hours) },
  { accessor: 'unit_hours', title: text.unitHours, number: true, wide: true, render: (r) => hours(r.unit_hours) },
];

/** The products that have drawn on a license this month. The weights may be another license's, so it says that there are none only if they are `expected`. */
export function Runs({ id, expected }: { id: string; expected: boolean }) {
  const runs = useApi(['runs', id], (signal) => api.GET('/api/v1/licenses/{id}/runs', { params: { path: { id } }, signal }), { staleTime: 0, refetchInterval: 60_000 });
  if (!expected && (runs.data?.items.length ?? 0) === 0) return null;
  return (
    <Stack gap="xs" component="section" aria-label={text.ran}>
      <Title order={2}>{text.ran}</Title>
      <DataTable<Run> name="runs" pageSize={10} label={text.ran} list={listOf(runs, runs.data?.items)} columns={columns} id={(r) => `${r.product_id} ${r.version ?? ''}`} empty={{ title: text.nothingRan, text: text.nothingRanText }} />
    </Stack>
  );
}
