import { Anchor, Button, Group, SimpleGrid, Stack, Title } from '@mantine/core';
import { IconArrowLeft } from '@tabler/icons-react';
import { useState, type FormEvent } from 'react';
import { Link, useParams } from 'react-router';

import { useMay } from '../../../api/session';
import { formatCount } from '../../../format';
import { isNumber, type Typed } from '../../../numbers';
import { formatDuration, timeUnits } from '../../../parts/duration';
import { DurationField } from '../../../parts/DurationField';
import { Facts } from '../../../parts/Facts';
import { Loading } from '../../../parts/Loading';
import { Notice } from '../../../parts/Notice';
import { NumberField } from '../../../parts/NumberField';
import { PageHeader } from '../../../parts/PageHeader';
import { ProblemAlert } from '../../../parts/ProblemAlert';
import { text as shared } from '../../../text/common';
import { rulesText as text } from '../../../text/tenant-seats';
import { useChangeRules, useGroups, useProductNames, useRules } from './data';
import { RuleList } from './RuleList';
import { kinds, type Rules } from './rules';

/** The seat rules of one product. */
export default function ProductRules() {
  const { id = '' } = useParams();
  const manages = useMay('manage_settings');
  const { data: rules, error, refetch } = useRules(id);
  const names = useProductNames();
  useGroups(); // a new rule's form begins with a group if there is one
  return (
    <>
      <Anchor component={Link} to="/seat-rules" size="sm" mb="xs" display="inline-flex" style={{ alignItems: 'center', gap: 4 }}><IconArrowLeft size={14} aria-hidden />{text.back}</Anchor>
      <PageHeader title={text.of(names?.get(id) ?? id)} description={text.productText} />
      {rules !== undefined && names?.has(id) === false && <Notice mood="warn" title={text.unlicensed}>{text.unlicensedText}</Notice>}
      {rules === undefined ? (
        error === null ? <Loading /> : <ProblemAlert error={error} onRetry={() => void refetch()} />
      ) : (
        <SimpleGrid cols={{ base: 1, md: 2 }} spacing="md">
          {kinds.map((kind) => <RuleList key={kind} rules={rules} kind={kind} />)}
          {manages ? <Numbers key={id} rules={rules} /> : (
            <Facts title={text.other} facts={[[text.floor, formatCount(rules.borrow_lowwater)], [text.idle, rules.idle_timeout_seconds === 0 ? text.atOnce : formatDuration(rules.idle_timeout_seconds)]]} />
          )}
        </SimpleGrid>
      )}
    </>
  );
}

const mostIdle = timeUnits.day;

function Numbers({ rules }: { rules: Rules }) {
  // Only what was typed here is sent.
  const [typed, setTyped] = useState<Partial<Record<'borrow_lowwater' | 'idle_timeout_seconds', Typed>>>({});
  const save = useChangeRules(rules.product_id, { onSuccess: () => setTyped({}) });
  const { borrow_lowwater: floor, idle_timeout_seconds: idle } = { ...rules, ...typed };
  const ready = isNumber(Number(floor)) && Number(idle) <= mostIdle && (Number(floor) !== rules.borrow_lowwater || Number(idle) !== rules.idle_timeout_seconds);
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (ready) save.mutate((now) => ({ ...now, ...Object.fromEntries(Object.entries(typed).map(([name, value]) => [name, Number(value)])) }));
  };
  return (
    <Stack className="card" p="md" gap="sm" component="form" aria-label={text.other} onSubmit={submit}>
      <Title order={2} size="h3">{text.other}</Title>
      <NumberField below label={text.floor} description={text.floorHint} decimals={0} most={100_000_000} value={floor} onChange={(to) => setTyped({ ...typed, borrow_lowwater: to })} />
      <DurationField label={text.idle} description={text.idleHint} most={mostIdle} value={idle} onChange={(to) => setTyped({ ...typed, idle_timeout_seconds: to })} />
      <Group justify="flex-end"><Button type="submit" size="xs" disabled={!ready} loading={save.isPending}>{shared.actions.save}</Button></Group>
    </Stack>
  );
}
