import { Box } from '@mantine/core';
import { useState } from 'react';

import { useMay } from '../../api/session';
import { Clip } from '../../parts/Clip';
import { DataTable, type Column } from '../../parts/DataTable';
import { InboxAction } from '../../parts/Inbox';
import { PageHeader } from '../../parts/PageHeader';
import { When } from '../../parts/When';
import { salesText } from '../../text/sales';
import { vendorText } from '../../text/vendors';
import { contactColumn, ContactDialog, type Addressee } from './Contact';
import { isPlaceholder } from './license-form';
import { actionColumn } from './row-actions';
import { joined, useContacts, useWaiting, type Waiting } from './sales';
import { NameLink, TwoLines } from './TwoLines';

const text = salesText.waiting;

type Row = Waiting & { to: Addressee };

/** Customers that licenses wait for. */
export default function WaitingCustomers() {
  const manages = useMay('manage_licenses');
  const list = useWaiting();
  const { contacts, coming } = useContacts();
  const [asked, setAsked] = useState<{ to: Addressee; invite: boolean }>();
  const rows = list.items.map((w): Row => Object.assign({ to: { tenant: w.tenant_id, company: w.name, contact: contacts?.get(w.tenant_id) } }, w));
  const invite = actionColumn<Row>(({ reason, to }) => reason === 'tenant_missing' && (
    <InboxAction disabled={contacts === undefined} onClick={() => setAsked({ to, invite: true })}>{to.contact?.invited_at ? text.again : text.invite}</InboxAction>
  ));
  const contact = contactColumn<Row>((r) => r.to, manages && contacts !== undefined ? (to) => setAsked({ to, invite: false }) : undefined);
  return (
    <>
      <PageHeader title={text.title} description={text.description} />
      <DataTable<Row>
        label={text.title}
        list={joined(list, rows, coming)}
        columns={[customer, contact, ...progress, ...(manages ? [invite] : [])]}
        id={(r) => r.tenant_id}
        sorted="waiting_since"
        empty={{ title: text.emptyTitle, text: text.emptyText }}
      />
      <ContactDialog to={asked?.to} invite={asked?.invite} onClose={() => setAsked(undefined)} />
    </>
  );
}

const customer: Column<Row> = {
  accessor: 'name', title: salesText.customer,
  also: [{ title: text.licenses, value: (r) => r.product_names.join(', ') }, { title: vendorText.customers.crm, value: (r) => r.crm_account_id }, { title: vendorText.customers.tenant, value: (r) => r.tenant_id }],
  render: (r) => (
    <>
      <NameLink to={`/licenses?crm_account_id=${encodeURIComponent(r.crm_account_id)}`} below={r.product_names.join(', ')}>{r.name}</NameLink>
      <Box hiddenFrom="sm" fz="xs">{text.reasons[r.reason]}</Box>
    </>
  ),
};

const progress: readonly Column<Row>[] = [
  { accessor: 'reason', title: text.status, wide: true, value: (r) => text.reasons[r.reason], render: (r) => <TwoLines below={!isPlaceholder(r.tenant_id) && <Clip maw={160}>{r.tenant_id}</Clip>}>{text.reasons[r.reason]}</TwoLines> },
  { accessor: 'waiting_since', title: text.since, date: true, wide: true, render: (r) => <When at={r.waiting_since} /> },
  { accessor: 'invited', title: text.invited, date: true, wide: true, value: (r) => r.to.contact?.invited_at, render: (r) => <When at={r.to.contact?.invited_at} never="–" /> },
];
