import { Button, CloseButton, Group, NativeSelect, Stack, TextInput } from '@mantine/core';
import { IconPlus } from '@tabler/icons-react';
import { useEffect, useRef } from 'react';

import type { Problem } from '../../../api/problem';
import { formatMonth } from '../../../format';
import type { Typed } from '../../../numbers';
import { NumberField } from '../../../parts/NumberField';
import { lastMonths, month } from '../../../parts/period';
import { detailsText as text } from '../../../text/invoice-details';
import { invoicesText } from '../../../text/invoices';
import { Section } from './DetailsForm';

export interface Rate {
  currency: string;
  period: string;
  rate: Typed;
}

export function ratePointers(rates: readonly Rate[]): string[] {
  return rates.flatMap((_, n) => ['currency', 'period', 'rate'].map((field) => `exchange_rates/${n}/${field}`));
}

function monthsWith(period: string) {
  return [...new Set([...lastMonths(24, 1), period])].map((value) => ({ value, label: formatMonth(value) }));
}

/** A seller's rates by currency and month. One that is yet to be entered gets the focus. */
export function ExchangeRates({ rates, error, onChange }: { rates: readonly Rate[]; error: Problem | null; onChange: (rates: Rate[]) => void }) {
  const rows = useRef<HTMLDivElement>(null);
  useEffect(() => {
    rows.current?.querySelector<HTMLElement>('[data-autofocus=true]')?.focus();
  }, []);
  const change = (at: number, to: Partial<Rate>): void => onChange(rates.map((r, n) => (n === at ? { ...r, ...to } : r)));
  const add = (): void => onChange([...rates, { currency: rates.at(-1)?.currency ?? '', period: month(-1), rate: '' }]);
  return (
    <Section title={text.exchange} description={text.exchangeText}>
      <Stack ref={rows} gap="sm">
        {rates.map((r, n) => (
          <Group key={n} gap="sm" align="flex-start">
            <TextInput w={90} label={text.currency} required withAsterisk={false} maxLength={3} value={r.currency} error={error?.field(`exchange_rates/${n}/currency`)} onChange={(e) => change(n, { currency: e.currentTarget.value.toUpperCase() })} />
            <NativeSelect w={180} label={invoicesText.month} data={monthsWith(r.period)} value={r.period} error={error?.field(`exchange_rates/${n}/period`)} onChange={(e) => change(n, { period: e.currentTarget.value })} />
            <NumberField flex="0 1 180px" label={text.exchangeRate} data-autofocus={r.rate === ''} decimals={8} value={r.rate} error={error?.field(`exchange_rates/${n}/rate`)} onChange={(rate) => change(n, { rate })} />
            <CloseButton mt={28} aria-label={text.removeRate(n + 1)} onClick={() => onChange(rates.toSpliced(n, 1))} />
          </Group>
        ))}
        <Button variant="default" size="xs" w="fit-content" leftSection={<IconPlus size={14} />} onClick={add}>{text.addRate}</Button>
      </Stack>
    </Section>
  );
}
