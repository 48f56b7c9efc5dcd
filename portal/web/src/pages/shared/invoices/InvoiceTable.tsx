import { useMemo } from 'react';
import { useNavigate } from 'react-router';

import type { List } from '../../../api/hooks';
import { DataTable } from '../../../parts/DataTable';
import type { Filter } from '../../../parts/UrlFilters';
import { invoicesText as text } from '../../../text/invoices';
import { billingText } from '../../../text/vendors-billing';
import { columns as c, downloadsColumn, numberColumn } from './columns';
import { pathTo, useNewestFirst, type Invoice } from './data';

/** Issued invoices and credit notes. `name` is for a page with other tables; there, all are of one customer. */
export function InvoiceTable({ list, filters, name }: { list: List<Invoice>; filters?: readonly Filter[]; name?: string }) {
  const navigate = useNavigate();
  const failed = list.items.some((i) => i.delivery?.state === 'failed');
  const columns = useMemo(
    () => [
      numberColumn('issued'), ...(name === undefined ? [c.customer] : []), c.period, { ...c.date, optional: true }, c.due, c.order, c.licenses,
      c.net, c.tax, c.total, c.status, { ...c.delivery, optional: !failed }, downloadsColumn(false),
    ],
    [name, failed],
  );
  return (
    <DataTable<Invoice>
      label={text.invoices}
      name={name}
      list={useNewestFirst(list)}
      columns={columns}
      id={(i) => i.invoice_id}
      empty={{ title: billingText.noInvoices, text: billingText.noInvoicesText }}
      filters={filters}
      onRowClick={(i) => void navigate(pathTo('issued', i.invoice_id))}
    />
  );
}
