import { Group, Stack, Title } from '@mantine/core';
import { useEffect, useRef, type ReactNode } from 'react';

/** A part of Costs. It comes after the page has opened, so it follows the address's fragment itself. */
export function Section({ id, title, aside, children }: { id: string; title: string; aside: ReactNode; children: ReactNode }) {
  const section = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (window.location.hash === `#${id}`) section.current?.scrollIntoView();
  }, [id]);
  return (
    <Stack ref={section} id={id} gap="xs" mt="xs" component="section" aria-label={title} style={{ scrollMarginTop: 72 }}>
      <Group justify="space-between" gap="xs"><Title order={2}>{title}</Title>{aside}</Group>
      {children}
    </Stack>
  );
}
