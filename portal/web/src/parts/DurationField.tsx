import { Group, Input, NativeSelect, Stack } from '@mantine/core';
import { useState } from 'react';

import { isNumber, type Typed } from '../numbers';
import { seatsText as text } from '../text/seats';
import { formatDuration, timeUnits, wholeUnit, type TimeUnit } from './duration';
import { NumberField } from './NumberField';

interface Props {
  label: string;
  description: string;
  /** In seconds, as is `most`. A form has to refuse what is more. */
  value: Typed;
  most: number;
  onChange: (seconds: Typed) => void;
  error?: string | undefined;
}

/** A length of time, typed as a whole number of the unit beside it. */
export function DurationField({ label, description, value, most, onChange, error }: Props) {
  const [chosen, setChosen] = useState<TimeUnit>(isNumber(value) && value > 0 ? wholeUnit(value) : 'minute');
  // A value that came from elsewhere need not fit the unit that was chosen.
  const unit = isNumber(value) && value % timeUnits[chosen] !== 0 ? wholeUnit(value) : chosen;
  const amount = value === '' ? '' : value / timeUnits[unit];
  const put = (n: Typed, of: TimeUnit): void => {
    setChosen(of);
    onChange(n === '' ? '' : n * timeUnits[of]);
  };
  const units = (Object.keys(timeUnits) as TimeUnit[]).filter((u) => timeUnits[u] <= most);
  return (
    <Stack gap={5}>
      <Group gap="xs" wrap="nowrap" align="flex-start">
        <NumberField flex={1} label={label} decimals={0} value={amount} onChange={(n) => put(n, unit)} error={isNumber(value) && value > most ? text.atMost(formatDuration(most)) : error} />
        <NativeSelect w={112} label={text.timeUnit} aria-label={text.timeUnitOf(label)} data={units.map((u) => ({ value: u, label: text.times[u].many }))} value={unit} onChange={(e) => put(amount, e.currentTarget.value as TimeUnit)} />
      </Group>
      <Input.Description>{description}</Input.Description>
    </Stack>
  );
}
