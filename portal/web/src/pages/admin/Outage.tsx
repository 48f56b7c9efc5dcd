import { Anchor, Group, Stack, Text } from '@mantine/core';
import { Link } from 'react-router';

import { Notice } from '../../parts/Notice';
import { watchText } from '../../text/admin-watch';
import { useCluster } from './data';
import { outageOf } from './health';

const text = watchText.outage;
const refreshMillis = 5_000;

/** Above every page while a group has no leader, with what `cluster doctor` advises. */
export default function Outage() {
  const cluster = useCluster(refreshMillis).data;
  const outage = cluster && outageOf(cluster);
  if (outage === undefined) return null;
  return (
    <Notice mood="bad" title={outage.checkouts ? text.title(outage.groups) : text.directory}>
      <Stack gap="xs">
        <Text size="sm">{outage.missing === '' ? text.noLeader : text.noMajority(outage.missing)} {text.doctor}</Text>
        <Group gap="md">
          <Anchor size="sm" href="/docs/runbooks/CloudlicensesGroupWithoutLeader" target="_blank">{text.runbook}</Anchor>
          <Anchor size="sm" component={Link} to="/cluster">{text.cluster}</Anchor>
        </Group>
      </Stack>
    </Notice>
  );
}
