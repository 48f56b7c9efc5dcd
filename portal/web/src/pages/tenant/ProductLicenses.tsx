import { Button, Group, NativeSelect, Radio, SimpleGrid, Stack, Text, Title } from '@mantine/core';
import type { ReactNode } from 'react';
import { useSearchParams } from 'react-router';

import { useMay } from '../../api/session';
import { formatCount, formatDay } from '../../format';
import { AddOn } from '../../parts/AddOn';
import { Facts } from '../../parts/Facts';
import { Fold } from '../../parts/Fold';
import { pricedUnit, unitOf, usesHeading } from '../../parts/metering';
import { PoolUse } from '../../parts/PoolBar';
import { LicenseBadge } from '../../parts/license-status';
import { TermsCard } from '../../parts/TermsCard';
import { useFilters, useSetFilters } from '../../parts/UrlFilters';
import { Count, Money } from '../../parts/numbers';
import { Runs, WeightCards } from '../../parts/weights';
import { changesText } from '../../text/changes';
import { spendingText } from '../../text/costs';
import { freeText } from '../../text/free-seats';
import { listsText } from '../../text/lists';
import { tenantText as text } from '../../text/tenant';
import { asUnits, weightsText } from '../../text/weights';
import { LicenseUsage } from './LicenseUsage';
import { useNextUses } from './costs/data';
import { NextPrice } from './costs/NextPrice';
import { useCostsByLicense, type License } from './data';
import { lastDay } from './license-columns';
import { isRunning, type Product } from './pools';
import { AskVendor } from './size/AskVendor';

/** An add-on may leave the weights to its base license. */
function weighted(license: License, product: Product): License {
  return license.add_on === true ? { ...license, weights: license.weights ?? product.weights } : license;
}

/** The usage of the chosen one of a product's licenses. */
export function ProductUsage({ product, license }: { product: Product; license: License }) {
  const set = useSetFilters();
  const choice = product.licenses.length > 1 && (
    <NativeSelect size="xs" aria-label={listsText.licenseId} data={product.licenses.map((l) => l.license_id)} value={license.license_id} onChange={(e) => set({ license: e.currentTarget.value })} />
  );
  return <LicenseUsage license={license} inUnits={weighted(license, product).weights !== undefined} choice={choice} />;
}

/** A product's licenses, past and future ones too, and the terms and costs of the chosen one. Choosing one unfolds them. */
export function ProductLicenses({ product, license, children }: { product: Product; license: License; children: ReactNode }) {
  const set = useSetFilters();
  const asked = useFilters(['license']).license;
  const inUnits = weighted(license, product).weights !== undefined;
  return (
    <Stack gap="sm" component="section" aria-label={text.licenses.title}>
      <Group justify="space-between">
        <Title order={2}>{text.licenses.title}</Title>
        <ChangeSeats license={license} inUnits={inUnits} />
      </Group>
      <Stack className="card" p="md" gap="sm" role="radiogroup" aria-label={text.licenses.title}>
        {product.licenses.map((l) => (
          <Group key={l.license_id} gap="md" fz="sm" style={{ rowGap: 2, overflowWrap: 'anywhere' }}>
            <Radio name="license" mr="auto" label={<><span className="mono">{l.license_id}</span> <AddOn of={l} /></>} checked={l === license} onChange={() => set({ license: l.license_id })} />
            <LicenseBadge status={l.status} start={l.start_date} />
            <span className="num">{l.start_date !== null && `${formatDay(l.start_date)} – `}{lastDay(l)}</span>
            <PoolUse pool={{ ...weighted(l, product), waiting: 0 }} />
          </Group>
        ))}
      </Stack>
      {children}
      <Fold title={freeText.terms} filled={asked !== undefined} wrong={false}>
        {product.licenses.length > 1 && <Text size="sm" c="dimmed">{freeText.selectedOnly}</Text>}
        <SimpleGrid cols={{ base: 1, md: 3 }} spacing="sm">
          <Terms license={license} inUnits={inUnits} />
          <TermsCard terms={license} />
          <MonthCosts license={license} inUnits={inUnits} />
        </SimpleGrid>
        <WeightCards terms={weighted(license, product)} />
      </Fold>
      {(inUnits || product.weights) && <Runs id={license.license_id} expected />}
    </Stack>
  );
}

interface Props {
  license: License;
  inUnits: boolean;
}

/** Asks the vendor for other seats. `?ask=8` opens it for eight, `?ask=` for the suggested number. */
function ChangeSeats({ license, inUnits }: Props) {
  const ask = useSearchParams()[0].get('ask');
  const set = useSetFilters();
  if (!useMay('manage_settings') || !isRunning(license)) return null;
  return (
    <>
      <Button variant="default" onClick={() => set({ ask: 'seats' })}>{asUnits(changesText.changeSeats, inUnits)}</Button>
      {ask !== null && <AskVendor id={license.license_id} product={license.product_name || license.product_id} seats={/^\d{1,9}$/.test(ask) ? Number(ask) : undefined} onClose={() => set({ ask: null })} />}
    </>
  );
}

function Terms({ license, inUnits }: Props) {
  return (
    <Facts
      title={asUnits(text.license.entitlement, inUnits)}
      facts={[
        [(inUnits ? weightsText : text.license).total, <Count key="t" value={license.total_licenses} />],
        [asUnits(text.license.commit, inUnits), <Count key="c" value={license.commit_qty} />],
        [asUnits(text.license.maxOverage, inUnits), <Count key="m" value={license.max_overage} />],
        [text.license.version, license.version ?? text.license.anyVersion],
        ...(license.pricing === undefined ? [] : [
          [text.license.commitPrice, <Money key="f" amount={(license.pricing.former ?? license.pricing).commit_fee_monthly} currency={license.pricing.currency} />],
          [text.license.overagePrice(pricedUnit(unitOf(license.metering), inUnits)), <Money key="u" amount={(license.pricing.former ?? license.pricing).overage_per_use} currency={license.pricing.currency} />],
        ] as const),
      ]}
    />
  );
}

function MonthCosts({ license, inUnits }: Props) {
  const cost = useCostsByLicense().of.get(license.license_id);
  const next = useNextUses(license.license_id).data?.get(license.license_id);
  if (cost === undefined) return null;
  const included = license.metering?.included_uses ?? 0;
  return (
    <Facts
      title={text.license.monthCosts}
      facts={[
        [text.license.commitFee, <Money key="c" amount={cost.commit_fee} currency={cost.currency} />],
        [usesHeading(unitOf(license.metering), inUnits), <Count key="n" value={cost.overage_checkouts} />],
        [text.license.included, included === 0 ? undefined : text.license.includedUsed(formatCount(Math.min(included, Math.max(0, cost.overage_checkouts))), formatCount(included))],
        [text.license.overageCost, <Money key="o" amount={cost.overage_cost} currency={cost.currency} />],
        [text.license.costTotal, <Money key="t" amount={cost.total} currency={cost.currency} />],
        [spendingText.next.title, next && <NextPrice key="p" next={next} inUnits={inUnits} />],
      ]}
    />
  );
}
