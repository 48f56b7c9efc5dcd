import { Stack, Text } from '@mantine/core';
import { useLayoutEffect, useRef, type ReactNode } from 'react';

/** Fields that most people leave alone. It opens when one of them is `filled` or `wrong`, and never closes by itself. */
export function Fold({ title, filled, wrong, children }: { title: string; filled: boolean; wrong: boolean; children: ReactNode }) {
  const details = useRef<HTMLDetailsElement>(null);
  useLayoutEffect(() => {
    if (details.current !== null && (filled || wrong)) details.current.open = true;
  }, [filled, wrong]);
  return (
    <details ref={details}>
      <Text component="summary" size="sm" fw={500} py={4} style={{ cursor: 'pointer' }}>{title}</Text>
      <Stack gap="sm" mt="xs" mb="md">{children}</Stack>
    </details>
  );
}
