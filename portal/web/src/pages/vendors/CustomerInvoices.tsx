import { Anchor, Group, Stack, Text, Title } from '@mantine/core';
import { Link } from 'react-router';

import { detailsText } from '../../text/invoice-details';
import { invoicesText as text } from '../../text/invoices';
import { pathTo, useBuyer, useInvoices } from '../shared/invoices/data';
import { InvoiceTable } from '../shared/invoices/InvoiceTable';

/** A customer's invoices, and whom they are addressed to. */
export function CustomerInvoices({ crm }: { crm: string }) {
  const list = useInvoices({ customer: crm });
  return (
    <Stack gap="sm" component="section" aria-label={text.invoices}>
      <div>
        <Group justify="space-between" gap="xs">
          <Title order={2}>{text.invoices}</Title>
          <Anchor component={Link} size="sm" className="no-print" to={pathTo('buyers', crm)}>{detailsText.details}</Anchor>
        </Group>
        <Addressee crm={crm} />
      </div>
      <InvoiceTable name="invoices" list={list} />
    </Stack>
  );
}

function Addressee({ crm }: { crm: string }) {
  const stored = useBuyer(crm).data;
  const party = stored?.buyer.name === '' ? stored.own : stored?.buyer;
  const facts = party?.name ? [party.name, party.city, party.vat_id, stored?.purchase_order && `${detailsText.order} ${stored.purchase_order}`] : [detailsText.noAddress];
  return <Text size="sm" c="dimmed" truncate>{stored === undefined ? '\u00a0' : facts.filter(Boolean).join(' · ')}</Text>;
}
