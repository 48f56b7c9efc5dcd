import { Anchor, Button, Group, SimpleGrid, Skeleton, Stack, Text, Timeline } from '@mantine/core';
import { Link, useParams } from 'react-router';

import { api, type Schemas } from '../../api/client';
import { useApi, type Page } from '../../api/hooks';
import type { Answer } from '../../api/problem';
import { formatCount } from '../../format';
import { AddOn } from '../../parts/AddOn';
import { AreaCommitOverage, chartHeight } from '../../parts/charts';
import { Facts } from '../../parts/Facts';
import { Notice } from '../../parts/Notice';
import { PageHeader } from '../../parts/PageHeader';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { useRange } from '../../parts/range';
import { RangeBar } from '../../parts/RangeBar';
import { formatPeriod, seatsOver } from '../../parts/series';
import { useMay } from '../../api/session';
import { LicenseBadge } from '../../parts/license-status';
import { TermsCard } from '../../parts/TermsCard';
import { When } from '../../parts/When';
import { Runs, WeightCards } from '../../parts/weights';
import { changesText } from '../../text/changes';
import { poolText } from '../../text/seats';
import { vendorText as text } from '../../text/vendors';
import { asUnits } from '../../text/weights';
import { AnswerButton } from './AnswerRequest';
import { useLicense, type License } from './data';
import { Overage, Seats, statusOf } from './license-columns';
import { LicenseActions } from './LicenseActions';
import { isPlaceholder } from './license-form';
import { nameOf } from './license-name';
import { PackageLink } from './PackageLink';
import { Scheduled } from './Scheduled';
import { factsOf } from './terms';
import { askUsage, type Usage } from './usage';

const worded = (words: string, license: License): string => asUnits(words, license.entitlement.weights !== undefined);

/** One license: what was agreed, what is in use, what happened. */
export default function LicensePage() {
  const { id = '' } = useParams();
  const query = useLicense(id);
  if (query.error !== null && query.data === undefined) {
    return <><PageHeader title={id} /><ProblemAlert error={query.error} onRetry={() => void query.refetch()} /></>;
  }
  if (query.data === undefined) return <><PageHeader title={text.license.one} description={'\u00a0'} /><Skeleton h={240} /></>;
  const license = query.data;
  return (
    <>
      <PageHeader
        title={nameOf(license)}
        description={<Group gap="sm" component="span"><span className="mono">{license.license_id}</span><AddOn of={license} /><LicenseBadge status={statusOf(license)} start={license.contract.start_date} /></Group>}
        actions={<><AnswerButton license={id} /><LicenseActions license={license} /></>}
      />
      {license.offer_until !== undefined && <Notice mood="warn" title={changesText.vendor.offer}>{worded(changesText.vendor.offerText(license.offer_until), license)}</Notice>}
      <Scheduled license={license} />
      <Stack gap="md">
        <SimpleGrid cols={{ base: 1, md: 2 }} spacing="md">
          <Entitlement license={license} />
          <Contract license={license} />
          <InUse license={license} />
          <History license={license} />
          <WeightCards terms={license.entitlement} />
        </SimpleGrid>
        <TermsCard terms={license.entitlement} />
        <UsageChart license={license} />
        <Runs id={license.license_id} expected={license.entitlement.weights !== undefined} />
      </Stack>
    </>
  );
}

function Entitlement({ license }: { license: License }) {
  const { product } = license;
  return (
    <Facts
      title={worded(text.license.entitlement, license)}
      facts={[
        [text.licenses.product, <>{product.name}<Text size="xs" c="dimmed" className="mono">{product.id}</Text></>],
        ...factsOf(license).entitlement,
      ]}
    />
  );
}

function Contract({ license }: { license: License }) {
  const { customer } = license;
  return (
    <Facts
      title={text.license.facts}
      facts={[
        [text.licenses.customer, <Anchor component={Link} key="customer" size="sm" to={`/customers/${encodeURIComponent(customer.crm_account_id)}`}>{customer.name}</Anchor>],
        [text.license.crm, customer.crm_account_id],
        [text.license.tenant, isPlaceholder(customer.tenant_id) ? undefined : <Anchor key="tenant" size="sm" href={customer.tenant_url}>{customer.tenant_id}</Anchor>],
        [text.license.opportunity, license.crm_opportunity_id],
        ...factsOf(license).contract,
      ]}
    >
      <Group mt="xs"><PackageLink id={license.license_id}>{text.license.package}</PackageLink></Group>
    </Facts>
  );
}

function some(seats = 0): string | undefined {
  return seats === 0 ? undefined : formatCount(seats);
}

function InUse({ license }: { license: License }) {
  const mayCosts = useMay('view_costs');
  const records = `/billing/records/${encodeURIComponent(license.license_id)}`;
  return (
    <Facts
      title={worded(text.license.pool, license)}
      facts={[
        [text.licenses.use, license.pool === undefined ? text.licenses.notThere : <Group key="seats" justify="flex-start"><Seats license={license} /></Group>],
        [text.license.borrowed, some(license.pool?.borrowed)],
        [poolText.held, some(license.pool?.held)],
        [poolText.reserved, some(license.pool?.reserved)],
        [text.licenses.overage, license.this_month && <Overage key="overage" license={license} />],
      ]}
    >
      {mayCosts && license.this_month !== undefined && <Group><Button component={Link} to={records} size="xs" variant="default">{text.license.records}</Button></Group>}
    </Facts>
  );
}

const mostAmendments = 10;

function History({ license }: { license: License }) {
  // Only the audit log knows when a license was amended.
  const query = { license_id: license.license_id, action: 'license.amend', result: 'success', order: 'desc', limit: mostAmendments } as const;
  const audit = useApi(['licenses', 'amendments', query], (signal) => api.GET('/api/v1/audit', { params: { query }, signal }) as Promise<Answer<Page<Schemas['Audit']>>>, { enabled: useMay('view_audit') });
  const own = ([
    ['created', license.created_at],
    ['provisioned', license.provisioned_at],
    ...(audit.data?.items ?? []).map((e) => ['amended', e.timestamp] as const),
    ['suspended', license.suspended_at],
    ['revoked', license.revoked_at],
  ] as const).flatMap(([name, at]) => (at === null ? [] : [{ name: text.license.at[name], at }]));
  const refusals = (license.refusals ?? []).map((r) => ({ name: worded(changesText.vendor.refusedItem[r.kind] ?? changesText.vendor.refused, license), at: r.refused_at }));
  const steps = [...own, ...refusals].toSorted((a, b) => Date.parse(a.at) - Date.parse(b.at));
  return (
    <Facts title={text.license.timeline} facts={[]}>
      <Timeline bulletSize={12} lineWidth={2} active={steps.length - 1}>
        {steps.map(({ name, at }, i) => (
          <Timeline.Item key={i} title={<Text size="sm">{name}</Text>}>
            <Text size="xs" c="dimmed" component="div"><When at={at} /></Text>
          </Timeline.Item>
        ))}
      </Timeline>
    </Facts>
  );
}

function UsageChart({ license }: { license: License }) {
  const { from, to, by } = useRange();
  const id = license.license_id;
  const query = useApi<Page<Usage>>(['usage', { id, from, to, by }], (signal) =>
    askUsage({ license_id: id, start_date: from, end_date: to, resolution: by }, signal),
  );
  const missing = query.error === null ? <Skeleton h={chartHeight} /> : <ProblemAlert error={query.error} onRetry={() => void query.refetch()} />;
  return (
    <AreaCommitOverage
      title={worded(text.license.usage, license)}
      unit={worded(text.generate.seats, license)}
      points={seatsOver(query.data?.items[0]?.series ?? [], from, to, by)}
      capacity={license.entitlement.total_licenses}
      formatAt={formatPeriod(by)}
      aside={<RangeBar compact />}
      instead={query.data === undefined ? missing : undefined}
    />
  );
}
