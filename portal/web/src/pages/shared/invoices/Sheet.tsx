import { Anchor, Box, Group, SimpleGrid, Stack, Table, Text, Title } from '@mantine/core';
import type { ReactNode } from 'react';
import { Link } from 'react-router';

import { formatCount, formatDay, formatMoney } from '../../../format';
import { locale } from '../../../language';
import { Facts } from '../../../parts/Facts';
import { formatUses, isInUnits, unitNamed } from '../../../parts/metering';
import { Money } from '../../../parts/numbers';
import { detailsText } from '../../../text/invoice-details';
import { invoicesText as text } from '../../../text/invoices';
import { billingText } from '../../../text/vendors-billing';
import { weightsText } from '../../../text/weights';
import { dateOf, dueOf, isDueOnReceipt, InvoiceStatus } from './columns';
import { addsSeats, periodOf } from './covered';
import { formatRate, isEInvoice, pathTo, titleOf, useInvoice, type Invoice, type Party } from './data';

type Line = Invoice['line_items'][number];

const day = (at: string | null | undefined) => (at ? formatDay(at) : undefined);

/** An invoice as both its parties see it. `buyer` stands under the buyer's address. */
export function Sheet({ invoice: i, received = false, buyer }: { invoice: Invoice; received?: boolean; buyer?: ReactNode }) {
  const link = (id: string | null | undefined, number?: string | null) => (id ? <Related key={id} id={id} number={number} received={received} /> : undefined);
  return (
    <>
      {i.statement === true && <Text size="sm" role="note">{text.statementText}</Text>}
      <SimpleGrid cols={{ base: 1, md: 2 }} spacing="md">
        <SimpleGrid className="card" p="md" cols={{ base: 1, xs: 2 }} spacing="md">
          <Side title={text.seller} party={i.seller} />
          <Side title={text.buyer} party={i.buyer}>
            {i.buyer_entered_by_customer === true && !received && <Text size="xs" c="dimmed" className="no-print">{text.enteredByCustomer}</Text>}
            {buyer}
          </Side>
        </SimpleGrid>
        <Facts
          title={text.details}
          facts={[
            [text.status, <InvoiceStatus key="status" invoice={i} />],
            [text.date, day(dateOf(i))],
            [text.period, periodOf(i)],
            [text.due, day(dueOf(i)) ?? (isDueOnReceipt(i) ? text.onReceipt : undefined)],
            [text.paidOn, day(i.paid_on)],
            [text.order, i.purchase_order || undefined],
            [text.reference, i.buyer_reference || undefined],
            [detailsText.iban, i.iban.replaceAll(/(.{4})(?=.)/g, '$1 ') || undefined],
            [billingText.voids, link(i.voids, i.voids_number)],
            [addsSeats(i) ? text.addsTo : text.corrects, link(i.corrects, i.corrects_number)],
            [text.laterDocuments, i.corrected_by && <Group key="by" gap="0 12px">{i.corrected_by.map((id) => link(id))}</Group>],
            [text.replaces, link(i.replaces)],
            [billingText.reason, i.void_reason ?? i.reason],
            [text.mailedTo, i.mailed_to],
            [text.eInvoice, isEInvoice(i) ? text.eInvoiceFormats : undefined],
          ]}
        />
      </SimpleGrid>
      <Lines invoice={i} />
    </>
  );
}

/** A link to another document. It is read if its number is not known. */
function Related({ id, number, received }: { id: string; number?: string | null; received: boolean }) {
  const { data, isLoading } = useInvoice(id, received, !number);
  if (isLoading) return '…';
  return <Anchor component={Link} size="sm" to={pathTo(received ? 'received' : 'issued', id)}>{number || (data === undefined ? id : titleOf(data))}</Anchor>;
}

/** Such as "Invoice · BMW AG · November 2026". */
export function subtitleOf(invoice: Invoice, other: Party): string {
  return [invoice.statement !== true && billingText.kinds[invoice.kind], other.name, periodOf(invoice)].filter(Boolean).join(' · ');
}

function Side({ title, party, children }: { title: string; party: Party; children?: ReactNode }) {
  return (
    <Stack gap="xs" component="section" aria-label={title} align="flex-start">
      <Title order={2} size="h3">{title}</Title>
      <Address party={party} />
      {children}
    </Stack>
  );
}

const regions = new Intl.DisplayNames([locale], { type: 'region' });

export function Address({ party: p }: { party: Party }) {
  const lines = [p.contact, p.street, `${p.postal_code} ${p.city}`.trim(), p.country && regions.of(p.country), p.vat_id && `${detailsText.party.vat_id} ${p.vat_id}`, p.email];
  return (
    <Text size="sm" style={{ whiteSpace: 'pre-line', overflowWrap: 'anywhere' }}>
      <Text span inherit fw={500} display="block">{p.name}</Text>
      {lines.filter(Boolean).join('\n')}
    </Text>
  );
}

/** The API's description is English. It is shown for lines that have no facts to word. */
function nameOf({ kind, product_name: product, description, added_seats: added, units = false }: Line): string {
  if (product !== undefined && added !== undefined) return text.lines.added(product, added, units);
  if (kind === 'share') return text.lines.share;
  return product !== undefined && (kind === 'commit' || kind === 'overage' || kind === 'adjustment' || kind === 'plan') ? text.lines[kind](product) : description;
}

function factsOf(l: Line, { currency, purchase_order: order }: Invoice): string {
  return [
    l.period_start !== undefined && l.period_end !== undefined && `${formatDay(l.period_start)} – ${formatDay(l.period_end)}`,
    l.kind === 'commit' && l.seats !== undefined && l.added_seats === undefined && (l.units ? weightsText.committed : text.lines.seats)(l.seats),
    l.kind === 'overage' && formatUses(Math.abs(l.quantity), unitNamed(l.overage_unit), isInUnits(l.overage_unit)),
    l.rate !== undefined && l.revenue !== undefined && text.lines.shareOf(formatRate(l.rate), formatMoney(l.revenue, currency)),
    l.billed_before !== undefined && l.added_seats === undefined && text.lines.before(formatMoney(Math.abs(l.billed_before), currency)),
    l.license_id,
    l.purchase_order !== undefined && l.purchase_order !== order && `${text.order} ${l.purchase_order}`,
  ].filter(Boolean).join(' · ');
}

const exchangeRates = new Intl.NumberFormat(locale, { maximumFractionDigits: 8 });

function Lines({ invoice }: { invoice: Invoice }) {
  const { currency, tax } = invoice;
  return (
    <Stack className="card" gap="sm" p="md" component="section" aria-label={billingText.lines}>
      <Title order={2} size="h3">{billingText.lines}</Title>
      <Table className="num" horizontalSpacing={0}>
        <Table.Thead>
          <Table.Tr>
            <Table.Th>{billingText.line}</Table.Th>
            <Table.Th ta="right" pl="md" visibleFrom="sm">{billingText.quantity}</Table.Th>
            <Table.Th ta="right" pl="md" visibleFrom="sm">{billingText.unitPrice}</Table.Th>
            <Table.Th ta="right" pl="md">{billingText.amount}</Table.Th>
          </Table.Tr>
        </Table.Thead>
        <Table.Tbody>
          {invoice.line_items.map((l, n) => (
            <Table.Tr key={n} style={{ verticalAlign: 'top' }}>
              <Table.Td style={{ overflowWrap: 'anywhere' }}>
                {nameOf(l)}
                <Text size="xs" c="dimmed">{factsOf(l, invoice)}</Text>
              </Table.Td>
              <Table.Td ta="right" pl="md" visibleFrom="sm">{l.unit_price !== undefined && formatCount(l.quantity)}</Table.Td>
              <Table.Td ta="right" pl="md" visibleFrom="sm">{l.unit_price !== undefined && <Money amount={l.unit_price} currency={currency} />}</Table.Td>
              <Table.Td ta="right" pl="md"><Money amount={l.amount} currency={currency} /></Table.Td>
            </Table.Tr>
          ))}
        </Table.Tbody>
      </Table>
      <Box component="dl" m={0} ml="auto" fz="sm" display="grid" style={{ gridTemplateColumns: 'auto auto', gap: '6px 48px' }}>
        {tax !== null && <Sum label={text.net} amount={invoice.total} currency={currency} />}
        {tax !== null && <Sum label={tax.category === 'standard' ? text.taxAt(formatRate(tax.rate)) : text.tax} amount={tax.amount} currency={currency} />}
        <Sum label={text.total} amount={invoice.total_with_tax} currency={currency} strong />
      </Box>
      {tax?.national_currency !== undefined && (
        <Text size="sm" c="dimmed" ta="right">{text.taxIn(formatMoney(tax.national_amount ?? 0, tax.national_currency), exchangeRates.format(tax.exchange_rate ?? 0))}</Text>
      )}
      {tax !== null && tax.category !== 'standard' && <Text size="sm" c="dimmed" ta="right">{tax.note || text.noTax[tax.category]}</Text>}
    </Stack>
  );
}

function Sum({ label, amount, currency, strong = false }: { label: string; amount: number; currency: string; strong?: boolean }) {
  const fw = strong ? 600 : undefined;
  return (
    <>
      <Box component="dt" fw={fw}>{label}</Box>
      <Box component="dd" m={0} ta="right" fw={fw}><Money amount={amount} currency={currency} /></Box>
    </>
  );
}
