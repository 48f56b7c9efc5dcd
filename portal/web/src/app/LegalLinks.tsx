import { Anchor } from '@mantine/core';

import { entryText as text } from '../text/entry';

const links = (['contact', 'terms', 'privacy', 'imprint'] as const).flatMap((name) => {
  const href = document.documentElement.dataset[name];
  return href === undefined ? [] : [{ href, label: text.legal[name] }];
});

/** Whether the operator has set any. */
export const hasLegalLinks = links.length > 0;

/** The operator's links, which the server writes into the page. They leave a half-filled form open. */
export function LegalLinks() {
  return links.map(({ href, label }) => <Anchor key={label} href={href} target={href.startsWith('http') ? '_blank' : undefined} size="sm" c="dimmed">{label}</Anchor>);
}
