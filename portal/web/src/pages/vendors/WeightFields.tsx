import { SimpleGrid, Textarea } from '@mantine/core';

import type { Problem } from '../../api/problem';
import { Fold } from '../../parts/Fold';
import { weightsText as text } from '../../text/weights';
import { readAttributes, readWeights, type TypedWeights } from './weights';

interface Props {
  value: TypedWeights;
  onChange: (change: Partial<TypedWeights>) => void;
  error: Problem | null;
}

/** Folded, unless the license has any. */
export function WeightFields({ value, onChange, error }: Props) {
  const refused = (name: keyof TypedWeights) => [...(error?.fields ?? [])].find(([pointer]) => pointer.startsWith(`entitlement/${name}`))?.[1];
  const field = (name: keyof TypedWeights, wrong: string | undefined, placeholder: string) => (
    <Textarea
      label={text[name]} description={text[`${name}Hint`]} inputWrapperOrder={['label', 'input', 'description', 'error']} placeholder={placeholder} rows={4} resize="vertical" spellCheck={false}
      value={value[name]} error={wrong ?? refused(name)} onChange={(e) => onChange({ [name]: e.currentTarget.value })}
    />
  );
  return (
    <Fold title={text.both} filled={value.weights + value.attributes !== ''} wrong={(refused('weights') ?? refused('attributes')) !== undefined}>
      <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="sm">
        {field('weights', readWeights(value.weights).error, 'solver 25 <=2027\nmesher 10')}
        {field('attributes', readAttributes(value.attributes).error, 'edition=pro')}
      </SimpleGrid>
    </Fold>
  );
}
