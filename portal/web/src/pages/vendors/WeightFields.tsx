import { SimpleGrid, Text, Textarea } from '@mantine/core';
import { useState } from 'react';

import type { Problem } from '../../api/problem';
import { weightsText as text } from '../../text/weights';
import { readAttributes, readWeights, type TypedWeights } from './weights';

interface Props {
  value: TypedWeights;
  onChange: (change: Partial<TypedWeights>) => void;
  error: Problem | null;
}

/** Folded, unless the license has any. */
export function WeightFields({ value, onChange, error }: Props) {
  const [open] = useState(value.weights + value.attributes !== '');
  const field = (name: keyof TypedWeights, wrong: string | undefined, placeholder: string) => (
    <Textarea
      label={text[name]} description={text[`${name}Hint`]} inputWrapperOrder={['label', 'input', 'description', 'error']} placeholder={placeholder} rows={4} resize="vertical" spellCheck={false}
      value={value[name]} error={wrong ?? [...(error?.fields ?? [])].find(([pointer]) => pointer.startsWith(`entitlement/${name}`))?.[1]} onChange={(e) => onChange({ [name]: e.currentTarget.value })}
    />
  );
  return (
    <details open={open}>
      <Text component="summary" size="sm" fw={500} style={{ cursor: 'pointer' }}>{text.both}</Text>
      <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="sm" mt="sm">
        {field('weights', readWeights(value.weights).error, 'solver 25 <=2027\nmesher 10')}
        {field('attributes', readAttributes(value.attributes).error, 'edition=pro')}
      </SimpleGrid>
    </details>
  );
}
