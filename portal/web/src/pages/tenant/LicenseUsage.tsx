import { SimpleGrid, Skeleton, Text } from '@mantine/core';
import type { ReactNode } from 'react';

import { api } from '../../api/client';
import { useApi } from '../../api/hooks';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { RangeBar } from '../../parts/RangeBar';
import { AreaCommitOverage, chartHeight } from '../../parts/charts';
import { unitOf, usesHeading } from '../../parts/metering';
import { Count } from '../../parts/numbers';
import { useRange } from '../../parts/range';
import { formatPeriod, seatsOver } from '../../parts/series';
import { text as shared } from '../../text/common';
import { tenantText as text } from '../../text/tenant';
import { asUnits, weightsText } from '../../text/weights';
import type { License } from './data';

/** A license's use over the days that stand in the URL. */
export function useUsage(id: string, enabled: boolean) {
  const range = useRange();
  return useApi(
    ['usage', id, range],
    (signal) => api.GET('/api/v1/licenses/{id}/usage', { params: { path: { id }, query: { start_date: range.from, end_date: range.to, resolution: range.by } }, signal }),
    { refetchInterval: 60_000, enabled },
  );
}

/** That use as a chart, and its sums. `choice` is that of the license, where a product has several. */
export function LicenseUsage({ license, inUnits, choice }: { license: License; inUnits: boolean; choice: ReactNode }) {
  const range = useRange();
  const usage = useUsage(license.license_id, true);
  const totals = usage.data?.totals;
  const missing = usage.error === null ? <Skeleton h={chartHeight} /> : <ProblemAlert error={usage.error} onRetry={() => void usage.refetch()} />;
  const sums: [string, number | undefined, string?][] = [
    [text.license.checkouts, totals?.checkouts],
    [usesHeading(unitOf(license.metering), inUnits), totals?.overage_uses],
    [shared.chart.turnedAway, totals?.turned_away, shared.chart.onceADay],
    [inUnits ? weightsText.unitHours : text.license.seatHours, totals && Math.round(totals.seat_hours * 10) / 10],
  ];
  return (
    <AreaCommitOverage
      title={asUnits(text.license.history, inUnits)}
      unit={asUnits(shared.chart.seats, inUnits)}
      points={seatsOver(usage.data?.series ?? [], range.from, range.to, range.by)}
      capacity={license.total_licenses}
      formatAt={formatPeriod(range.by)}
      aside={<>{choice}<RangeBar compact /></>}
      instead={usage.data === undefined ? missing : undefined}
      figures={(
        <SimpleGrid cols={{ base: 2, sm: 4 }} spacing="sm">
          {sums.map(([label, value, hint]) => (
            <div key={label}>
              <Text size="xs" c="dimmed">{label}</Text>
              <Text size="xl" fw={600}>{value === undefined ? '–' : <Count value={value} />} <Text span size="xs" c="dimmed" fw={400}>{hint}</Text></Text>
            </div>
          ))}
        </SimpleGrid>
      )}
    />
  );
}
