import { Badge } from '@mantine/core';

import { seatsText as text } from '../text/seats';

/** Marks an add-on; nothing for another license. */
export function AddOn({ of }: { of: { add_on?: boolean } | undefined }) {
  return of?.add_on === true && <Badge component="span" variant="default" size="sm" tt="none" fw={500} flex="none">{text.addOn}</Badge>;
}
