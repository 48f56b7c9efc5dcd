import { Anchor, Text } from '@mantine/core';
import type { ReactNode } from 'react';
import { Link } from 'react-router';

import { Clip } from '../../parts/Clip';

const unbroken = { whiteSpace: 'nowrap' } as const;

/** A cell's figure, and in small type what goes with it. */
export function TwoLines({ below, children }: { below?: ReactNode; children: ReactNode }) {
  return (
    <>
      <Text component="div" inherit className="num" style={unbroken}>{children}</Text>
      {Boolean(below) && <Text component="div" size="xs" c="dimmed" className="num" style={unbroken}>{below}</Text>}
    </>
  );
}

/** A name that leads somewhere, above what else tells its row from others. Both are cut where there is no room. */
export function NameLink({ to, below, children }: { to: string; below?: string; children: string }) {
  return (
    <>
      <Anchor component={Link} to={to} size="sm" fw={500} c="var(--mantine-color-text)" display="block" w="fit-content"><Clip maw={260}>{children}</Clip></Anchor>
      {below !== undefined && <Clip maw={260} size="xs" c="dimmed">{below}</Clip>}
    </>
  );
}
