import { Anchor, Text } from '@mantine/core';
import { Link } from 'react-router';

import { useMay } from '../../api/session';
import { formatCount, formatMoney } from '../../format';
import { Facts } from '../../parts/Facts';
import { formatUses, unitOf } from '../../parts/metering';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { costsText as text } from '../../text/tenant';
import { useCapName, useLicenseOf, useSettings, type Cap } from './data';

/** The tenant's own rules on overage, for those who may see its settings. */
export function CapFacts() {
  const sees = useMay('view_settings');
  const { data, error, refetch } = useSettings();
  const nameOf = useCapName();
  const limitsOf = useCapLimits();
  if (!sees) return null;
  if (error !== null && data === undefined) return <ProblemAlert error={error} onRetry={() => void refetch()} />;
  if (data === undefined) return null;
  const { deny, caps } = data.overage;
  return (
    <Facts title={text.caps} facts={caps.map((cap) => [text.capOf(nameOf(cap)), limitsOf(cap)] as const)}>
      <Text size="sm" c="dimmed">
        {deny ? text.denied : caps.length === 0 ? text.noCaps : text.capsText}{' '}
        <Anchor component={Link} to="/overage-rules" underline="always">{text.change}</Anchor>
      </Text>
    </Facts>
  );
}

/** Puts a cap's limits into words. */
export function useCapLimits(): (cap: Cap) => string {
  const licenseOf = useLicenseOf();
  return (cap) => [
    ...(cap.max_uses === null ? [] : [text.capMonthly(formatUses(cap.max_uses, unitOf(licenseOf(cap.license_id)?.metering), licenseOf(cap.license_id)?.weights !== undefined))]),
    ...(cap.max_cost === null ? [] : [text.capMonthly(cap.currency === undefined ? formatCount(cap.max_cost) : formatMoney(cap.max_cost, cap.currency))]),
  ].join(' · ');
}
