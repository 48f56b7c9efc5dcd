import { Bar, BarChart, CartesianGrid, Legend, ResponsiveContainer, Tooltip, XAxis, YAxis } from 'recharts';

import { formatMoney, formatMonth } from '../format';
import { locale } from '../language';
import { chartText } from '../text/charts';
import { axis, legend, tooltip, widestBar } from './chart-style';
import { chartHeight, type MoneyPoint } from './charts';
import { roundTicks } from './ticks';

const shortMonths = new Intl.DateTimeFormat(locale, { month: 'short', timeZone: 'UTC' });

/** Drawn by MonthlyMoney alone, which says the same as a table. */
export default function ChartMonths({ points, currency }: { points: readonly MoneyPoint[]; currency: string }) {
  const short = new Intl.NumberFormat(locale, { style: 'currency', currency, notation: 'compact', minimumFractionDigits: 0, maximumFractionDigits: 1 });
  const ticks = roundTicks(points.flatMap((p) => [p.commit, p.overage, p.total]));
  return (
    <div aria-hidden>
      <ResponsiveContainer width="100%" height={chartHeight}>
        <BarChart data={[...points]} stackOffset="sign" margin={{ top: 8, right: 0, bottom: 0, left: 0 }} accessibilityLayer={false}>
          <CartesianGrid vertical={false} stroke="var(--mantine-color-default-border)" />
          <XAxis dataKey="month" tickFormatter={(month: string) => shortMonths.format(new Date(`${month}-01T00:00:00Z`))} tick={axis} tickLine={false} stroke="var(--mantine-color-default-border)" />
          <YAxis tick={axis} tickFormatter={(amount: number) => short.format(amount)} tickLine={false} axisLine={false} width="auto" ticks={ticks} domain={[Math.min(...ticks), Math.max(...ticks)]} />
          <Tooltip {...tooltip} cursor={{ fill: 'var(--portal-canvas)' }} formatter={(amount) => formatMoney(Number(amount), currency)} labelFormatter={(month) => formatMonth(String(month))} />
          <Legend {...legend} />
          <Bar dataKey="commit" name={chartText.fees} stackId="money" fill="var(--portal-commit)" maxBarSize={widestBar} isAnimationActive={false} />
          <Bar dataKey="overage" name={chartText.overage} stackId="money" fill="var(--portal-overage)" maxBarSize={widestBar} isAnimationActive={false} />
        </BarChart>
      </ResponsiveContainer>
    </div>
  );
}
