import { Text } from '@mantine/core';

import { Notice } from '../../parts/Notice';
import { changesText } from '../../text/changes';
import { asUnits } from '../../text/weights';
import { changedIn } from './amend';
import type { License } from './data';
import { labelOf, shown, termsOf } from './terms';

const text = changesText.vendor;

/** Says that a license is an offer, or what applies in place of its terms while a change waits. */
export function Waits({ license }: { license: License }) {
  if (license.offer_until !== undefined) return <Notice mood="warn" title={text.offer}>{asUnits(text.offerText(license.offer_until), license.entitlement.weights !== undefined)}</Notice>;
  if (license.in_force === undefined) return null;
  const still = termsOf({ ...license, ...license.in_force });
  return (
    <Notice mood="warn" title={text.inForce(license.in_force.until)}>
      {changedIn(still, termsOf(license)).map((name) => <Text size="sm" key={name} style={{ overflowWrap: 'anywhere' }}>{labelOf(name, still)}: {shown(name, still)}</Text>)}
    </Notice>
  );
}
