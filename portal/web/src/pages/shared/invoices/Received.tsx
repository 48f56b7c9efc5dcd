import { Button } from '@mantine/core';
import { Link, useNavigate } from 'react-router';

import { api } from '../../../api/client';
import { useList } from '../../../api/hooks';
import { DataTable } from '../../../parts/DataTable';
import { PageHeader } from '../../../parts/PageHeader';
import { site } from '../../../site';
import { detailsText } from '../../../text/invoice-details';
import { invoicesText as text } from '../../../text/invoices';
import { salesNav } from '../../../text/sales-nav';
import { billingText } from '../../../text/vendors-billing';
import { columns as c, downloadsColumn, numberColumn } from './columns';
import { mostInvoices, paths, pathTo, useNewestFirst, type Invoice } from './data';

const columns = [numberColumn('received'), c.seller, c.period, { ...c.date, optional: true }, c.due, c.order, c.licenses, c.net, c.tax, c.total, c.status, downloadsColumn(true)];

/** The invoices that a customer gets from its vendors and the platform, or a vendor from the platform. */
export default function Received() {
  const navigate = useNavigate();
  const list = useList<Invoice>(['received-invoices'], (query, signal) => api.GET('/api/v1/invoices', { params: { query }, signal }), { most: mostInvoices });
  const table = (
    <DataTable<Invoice>
      label={text.invoices}
      list={useNewestFirst(list)}
      columns={columns}
      id={(i) => `${i.vendor_id} ${i.invoice_id}`}
      empty={{ title: billingText.noInvoices, text: text.noneReceived }}
      onRowClick={(i) => void navigate(pathTo('received', i.invoice_id))}
    />
  );
  if (site.name === 'vendors') return <><PageHeader title={salesNav.received} description={text.sharesDescription} />{table}</>;
  return (
    <>
      <PageHeader title={text.invoices} description={text.receivedDescription} actions={<Button variant="default" component={Link} to={paths.ownDetails}>{detailsText.details}</Button>} />
      {table}
    </>
  );
}
