import { Text } from '@mantine/core';

import { formatUses, type Unit } from './metering';
import { Count } from './numbers';

/** Overage with its unit, for a column in which units may differ. */
export function Uses({ value, unit, inUnits }: { value: number; unit: Unit; inUnits?: boolean }) {
  return value === 0 ? <Count value={0} dimZero /> : <Text span inherit className="num">{formatUses(value, unit, inUnits)}</Text>;
}
