import { Text } from '@mantine/core';
import { useId } from 'react';
import { Area, Bar, CartesianGrid, ComposedChart, Legend, ReferenceLine, ResponsiveContainer, Tooltip, XAxis, YAxis } from 'recharts';

import { formatCount } from '../format';
import { text } from '../text/common';
import { axis, legend, tooltip, widestBar } from './chart-style';
import { chartHeight, stripHeight, type UsePoint } from './charts';

// More points than this are drawn as an area: bars would be hairlines.
const mostBars = 62;
const margin = { right: 12, left: 0 };
const axisWidth = 52;

/** Drawn by AreaCommitOverage alone, which says the same as a table. */
export default function ChartArea({ points, capacity, unit, formatAt, turnedAway }: {
  points: readonly UsePoint[];
  capacity: number | undefined;
  unit: string;
  formatAt: (at: string) => string;
  turnedAway: boolean;
}) {
  const together = useId();
  const bars = points.length <= mostBars;
  return (
    <div aria-hidden>
      <ResponsiveContainer width="100%" height={chartHeight}>
        <ComposedChart data={[...points]} syncId={together} barCategoryGap="10%" barGap={0} margin={{ ...margin, top: 24, bottom: 0 }} accessibilityLayer={false}>
          <CartesianGrid vertical={false} stroke="var(--mantine-color-default-border)" />
          <XAxis dataKey="at" tickFormatter={formatAt} tick={axis} tickLine={false} stroke="var(--mantine-color-default-border)" minTickGap={32} />
          <YAxis allowDecimals={false} tick={axis} tickFormatter={formatCount} tickLine={false} axisLine={false} width={axisWidth}
            label={{ value: unit, angle: -90, position: 'insideLeft', style: { ...axis, textAnchor: 'middle' } }} />
          <Tooltip {...tooltip} labelFormatter={(at) => formatAt(String(at))} />
          <Legend {...legend} />
          {bars && <Bar dataKey="commit" name={text.chart.commit} stackId="use" fill="var(--portal-commit)" maxBarSize={widestBar} isAnimationActive={false} />}
          {bars && <Bar dataKey="overage" name={text.chart.overage} stackId="use" fill="var(--portal-overage)" maxBarSize={widestBar} isAnimationActive={false} />}
          {!bars && <Area type="step" dataKey="commit" name={text.chart.commit} stackId="use" stroke="var(--portal-commit)" fill="var(--portal-commit)" fillOpacity={0.35} isAnimationActive={false} />}
          {!bars && <Area type="step" dataKey="overage" name={text.chart.overage} stackId="use" stroke="var(--portal-overage)" fill="var(--portal-overage)" fillOpacity={0.5} isAnimationActive={false} />}
          {capacity !== undefined && (
            <ReferenceLine y={capacity} stroke="var(--mantine-color-dimmed)" strokeDasharray="4 4" ifOverflow="extendDomain"
              label={{ value: `${text.chart.capacity}: ${formatCount(capacity)}`, position: 'insideBottomLeft', style: axis }} />
          )}
        </ComposedChart>
      </ResponsiveContainer>
      {turnedAway && <TurnedAway points={points} together={together} formatAt={formatAt} />}
    </div>
  );
}

/** People are no seats: they have an axis of their own. */
function TurnedAway({ points, together, formatAt }: { points: readonly UsePoint[]; together: string; formatAt: (at: string) => string }) {
  return (
    <>
      <Text size="xs" c="dimmed" pl={axisWidth} mt="xs">{text.chart.peopleTurnedAway}</Text>
      <ResponsiveContainer width="100%" height={stripHeight}>
        <ComposedChart data={[...points]} syncId={together} barCategoryGap="10%" margin={{ ...margin, top: 8, bottom: 4 }} accessibilityLayer={false}>
          <defs>
            <pattern id="portal-turned-away" width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
              <rect width="6" height="6" fill="var(--portal-refused)" fillOpacity={0.25} />
              <rect width="3" height="6" fill="var(--portal-refused)" />
            </pattern>
          </defs>
          <XAxis dataKey="at" tick={false} tickLine={false} height={1} stroke="var(--mantine-color-default-border)" />
          <YAxis allowDecimals={false} tickCount={2} tick={axis} tickFormatter={formatCount} tickLine={false} axisLine={false} width={axisWidth} />
          <Tooltip {...tooltip} labelFormatter={(at) => formatAt(String(at))} />
          <Bar dataKey="turnedAway" name={text.chart.turnedAway} fill="url(#portal-turned-away)" maxBarSize={widestBar} stroke="var(--portal-refused)" isAnimationActive={false} />
        </ComposedChart>
      </ResponsiveContainer>
    </>
  );
}
