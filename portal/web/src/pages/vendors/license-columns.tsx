import { Anchor, Text } from '@mantine/core';
import { Link } from 'react-router';

import { formatCount, formatDay } from '../../format';
import { AddOn } from '../../parts/AddOn';
import { Clip } from '../../parts/Clip';
import { currencyFact, type Column } from '../../parts/DataTable';
import { formatUses, unitOf } from '../../parts/metering';
import { Money } from '../../parts/numbers';
import { PoolUse } from '../../parts/PoolBar';
import { LicenseBadge, statusName } from '../../parts/license-status';
import { listsText } from '../../text/lists';
import { seatsText } from '../../text/seats';
import { tableText } from '../../text/table';
import { vendorText as text } from '../../text/vendors';
import type { License } from './data';

export function licensePath(id: string): string {
  return `/licenses/${encodeURIComponent(id)}`;
}

/** The API has one status for an offer and for a license whose customer is missing. */
export function statusOf({ status, offer_until: offer }: License): string {
  return offer === undefined ? status : 'offered';
}

/** A name may be one long word. */
const breaks = { overflowWrap: 'anywhere' } as const;

const productName = { title: text.licenses.product, value: (l: License) => l.product.name };
const opportunityId = { title: text.license.opportunity, value: (l: License) => l.crm_opportunity_id };
const seats = { title: listsText.seats, value: (l: License) => l.entitlement.total_licenses };
const currency = currencyFact((l: License) => l.entitlement.pricing.currency);

const customer: Column<License> = {
  accessor: 'customer',
  title: text.licenses.customer,
  value: (l) => l.customer.name,
  render: (l) => (
    <>
      <Anchor component={Link} to={licensePath(l.license_id)} fw={500} size="sm" c="var(--mantine-color-text)" style={breaks}>{l.customer.name}</Anchor>
      <Text size="xs" c="dimmed" hiddenFrom="sm" style={breaks}>{l.product.name} <AddOn of={l} /></Text>
    </>
  ),
};
const id: Column<License> = { accessor: 'license_id', title: text.licenses.id, also: [productName, opportunityId], render: (l) => <Named license={l} /> };
const product: Column<License> = { accessor: 'product', ...productName, wide: true, render: (l) => <Text span inherit style={breaks}>{l.product.name} <AddOn of={l} /></Text> };
const use: Column<License> = { accessor: 'pool', title: text.licenses.use, number: true, value: (l) => l.pool?.in_use, also: [seats], render: (l) => <Seats license={l} /> };
const overage: Column<License> = {
  accessor: 'this_month', title: text.licenses.overage, number: true, wide: true, value: (l) => l.this_month?.overage_cost, also: [currency], render: (l) => <Overage license={l} />,
};
const status: Column<License> = { accessor: 'status', title: text.licenses.status, wide: true, value: (l) => statusName(statusOf(l), l.contract.start_date), render: (l) => <LicenseBadge status={statusOf(l)} start={l.contract.start_date} /> };
const until: Column<License> = {
  accessor: 'until',
  title: text.licenses.until,
  wide: true,
  date: true,
  value: (l) => l.contract.end_date,
  render: (l) => (l.contract.end_date === null ? <Text span inherit c="dimmed">{text.licenses.openEnd}</Text> : <Text span inherit className="num" style={{ whiteSpace: 'nowrap' }}>{formatDay(l.contract.end_date)}</Text>),
};
const opportunity: Column<License> = { accessor: 'crm_opportunity_id', title: text.license.opportunity, optional: true, render: (l) => <Clip className="mono" maw={160}>{l.crm_opportunity_id}</Clip> };

const details: readonly Column<License>[] = [
  { accessor: 'start', title: text.generate.start, optional: true, date: true, value: (l) => l.contract.start_date, render: (l) => l.contract.start_date && formatDay(l.contract.start_date) },
  { accessor: 'renews', title: text.license.renew, optional: true, value: (l) => (l.contract.renewal?.renews === true ? tableText.yes : tableText.no) },
  { accessor: 'add_on', title: seatsText.addOn, optional: true, value: (l) => (l.add_on === true ? tableText.yes : tableText.no) },
  { accessor: 'commit', title: listsText.committed, optional: true, number: true, value: (l) => l.entitlement.commit_qty },
  {
    accessor: 'fee', title: listsText.commitFee, optional: true, number: true, value: (l) => l.entitlement.pricing.commit_fee_monthly, also: [currency],
    render: ({ entitlement: { pricing } }) => <Money amount={pricing.commit_fee_monthly} currency={pricing.currency} />,
  },
  { accessor: 'product_id', title: listsText.productId, optional: true, value: (l) => l.product.id },
  { accessor: 'crm_account_id', title: text.license.crm, optional: true, value: (l) => l.customer.crm_account_id },
  { accessor: 'tenant_id', title: listsText.tenantId, optional: true, value: (l) => l.customer.tenant_id },
];

/** Licenses as the dashboard has them. */
export const activeColumns: readonly Column<License>[] = [customer, product, use, overage];
/** Licenses with everything that tells one from another. */
export const allColumns: readonly Column<License>[] = [
  id, { ...product, optional: true }, { ...customer, wide: true, render: (l) => <Text inherit miw={120} lineClamp={2} title={l.customer.name} style={breaks}>{l.customer.name}</Text> }, opportunity, status, use, overage, until, ...details,
];
/** Licenses of a customer. */
export const ownColumns: readonly Column<License>[] = [{ ...id, render: (l) => <Named license={l} own /> }, opportunity, status, use, overage, until, ...details];

/** A license's product above its ID; on a phone its customer, unless the page is its own, and its status as well. */
function Named({ license: l, own = false }: { license: License; own?: boolean }) {
  return (
    <>
      <Text size="sm" fw={500} style={breaks}>{l.product.name} <AddOn of={l} /></Text>
      <Anchor component={Link} to={licensePath(l.license_id)} className="mono" size="xs" display="inline-block" w={{ sm: 'max-content' }} style={breaks}>{l.license_id}</Anchor>
      {!own && <Text size="xs" c="dimmed" component="div" hiddenFrom="sm" style={breaks}>{l.customer.name}</Text>}
      <Text size="xs" component="div" hiddenFrom="sm"><LicenseBadge status={statusOf(l)} start={l.contract.start_date} /></Text>
    </>
  );
}

/** "44 uses (€22,000.00)": the overage of the running month and what it costs. */
export function Overage({ license }: { license: License }) {
  const charged = license.this_month;
  if (charged === undefined) return <Text span inherit c="dimmed">–</Text>;
  if (charged.overage_checkouts === 0 && charged.overage_cost === 0) return <Text span inherit c="dimmed">0</Text>;
  return (
    <Text span inherit>
      <span style={{ whiteSpace: 'nowrap' }}>{formatUses(charged.overage_checkouts, unitOf(license.entitlement.metering), license.entitlement.weights !== undefined)}</span> <span style={{ whiteSpace: 'nowrap' }}>(<Money amount={charged.overage_cost} currency={license.entitlement.pricing.currency} />)</span>
    </Text>
  );
}

/** Seats in use of all; of a license that its tenant does not have, all alone. */
export function Seats({ license: { pool, entitlement } }: { license: License }) {
  const total = entitlement.total_licenses;
  if (pool === undefined) return <Text span inherit c="dimmed" className="num">– / {formatCount(total)}</Text>;
  return <PoolUse pool={{ ...pool, total_licenses: total, weights: entitlement.weights }} />;
}
