import { Text } from '@mantine/core';
import { IconClock } from '@tabler/icons-react';
import type { ReactNode } from 'react';

import { Notice } from '../../parts/Notice';
import { changesText as text } from '../../text/changes';
import { changedIn } from './amend';
import { asWritten, type License } from './data';
import { labelOf, shown, termsOf } from './terms';
import { sellsUnits } from './weights';

/** A license's scheduled change, if it has one: its seats, fee and day, and the other terms that change. */
export function Scheduled({ license, children }: { license: License; children?: ReactNode }) {
  if (license.scheduled === undefined) return null;
  const [now, next] = [termsOf(license), termsOf(asWritten(license))];
  const others = changedIn(next, now).filter((name) => name !== 'commit' && name !== 'fee');
  const figures = { seats: Number(next.commit), amount: Number(next.fee), currency: next.currency, units: sellsUnits(next) };
  return (
    <Notice mood="warn" icon={<IconClock />} title={text.scheduled(figures, license.scheduled.from)}>
      {others.map((name) => <Text size="sm" key={name} style={{ overflowWrap: 'anywhere' }}>{labelOf(name, next)}: {shown(name, now)} → {shown(name, next)}</Text>)}
      {children}
    </Notice>
  );
}
