import { Anchor, List, Stack, Text, Title } from '@mantine/core';
import { Link } from 'react-router';

import { invoicesText as text } from '../../../text/invoices';
import { customerOf, paths, pathTo, type Invoice } from './data';

type Gap = keyof typeof text.gaps;

function isKnown(gap: string): gap is Gap {
  return gap in text.gaps;
}

/** What an invoice lacks to be an e-invoice, each with a link to where it is entered. */
export function Gaps({ invoice }: { invoice: Invoice }) {
  // Nothing is to be done about one that is void, or that cancels another.
  if (invoice.gaps.length === 0 || invoice.voids !== null || invoice.state === 'void') return null;
  const placeOf = (gap: Gap): string => (gap.startsWith('buyer') ? pathTo('buyers', customerOf(invoice)) : paths.settings);
  return (
    <Stack className="card no-print" gap="xs" p="md" component="section" aria-label={text.gapsTitle}>
      <Title order={2} size="h3">{text.gapsTitle}</Title>
      <List size="sm" spacing={4}>
        {invoice.gaps.filter(isKnown).map((gap) => (
          <List.Item key={gap}>{gap === 'decimals' ? text.gaps[gap] : <Anchor component={Link} to={placeOf(gap)} inherit>{text.gaps[gap]}</Anchor>}</List.Item>
        ))}
      </List>
      {!invoice.draft && <Text size="sm" c="dimmed">{text.gapsIssued}</Text>}
    </Stack>
  );
}
