import { CartesianGrid, Legend, Line, LineChart, ResponsiveContainer, Tooltip, XAxis, YAxis } from 'recharts';

import { formatClock } from '../../format';
import { locale } from '../../language';
import { axis, legend, tooltip } from '../../parts/chart-style';
import type { Series, Step } from './Load';
import { formatFigure } from './measures';

const ticks = new Intl.DateTimeFormat(locale, { weekday: 'short', hour: 'numeric', minute: 'numeric' });
const grid = 'var(--mantine-color-default-border)';

/** Drawn by Load alone, which says the same as a table. */
export default function LoadLines({ steps, series, height }: { steps: readonly Step[]; series: readonly Series[]; height: number }) {
  return (
    <div aria-hidden>
      <ResponsiveContainer width="100%" height={height}>
        <LineChart data={[...steps]} syncId="load" margin={{ top: 8, right: 12, bottom: 0, left: 0 }} accessibilityLayer={false}>
          <CartesianGrid vertical={false} stroke={grid} />
          <XAxis dataKey="from" tickFormatter={(at: string) => ticks.format(new Date(at))} tick={axis} tickLine={false} stroke={grid} minTickGap={24} />
          <YAxis tick={axis} tickFormatter={formatFigure} tickLine={false} axisLine={false} width="auto" tickCount={3} />
          <Tooltip {...tooltip} labelFormatter={(at) => formatClock(String(at))} formatter={(value) => formatFigure(Number(value))} />
          {series.length > 1 && <Legend {...legend} />}
          {series.map((s) => (
            // A latency between two idle steps has no line to be on.
            <Line key={s.field} dataKey={s.field} name={s.name} stroke={s.color} strokeWidth={1.5} dot={series.length > 1 && { r: 1, fill: s.color }} isAnimationActive={false} />
          ))}
        </LineChart>
      </ResponsiveContainer>
    </div>
  );
}
