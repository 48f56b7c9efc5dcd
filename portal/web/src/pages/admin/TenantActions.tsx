import { Button, Group, Modal, Radio, Stack, Text } from '@mantine/core';
import { useDisclosure } from '@mantine/hooks';
import { useState, type FormEvent } from 'react';

import { api, type Schemas } from '../../api/client';
import { useApi, useWrite } from '../../api/hooks';
import { formatMoney } from '../../format';
import type { Typed } from '../../numbers';
import { ConfirmByName } from '../../parts/ConfirmByName';
import { feeInWords } from '../../parts/enterprise-fee';
import { NumberField } from '../../parts/NumberField';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { ownersText } from '../../text/admin-owners';
import { text as shared } from '../../text/common';
import { adminText } from '../../text/admin';
import type { Tenant } from './data';
import { InviteOwner } from './InviteOwner';
import { planName } from './plan-name';

const text = adminText.tenant;
const stale = ['tenant', 'tenants', 'enterprise-fee'] as const;

type PlanName = Schemas['PlanName'];

/** What an operator may do with a tenant in its present state. */
export function TenantActions({ tenant }: { tenant: Tenant }) {
  const [asked, ask] = useDisclosure();
  const [planning, plan] = useDisclosure();
  const [pricing, price] = useDisclosure();
  const [inviting, invite] = useDisclosure();
  const path = { tenant: tenant.id };
  const suspend = useWrite(() => api.PATCH('/v1/tenants/{tenant}', { params: { path }, body: { status: 'suspended' } }), {
    stale, failed: 'self', done: text.suspended(tenant.id), onSuccess: ask.close,
  });
  const resume = useWrite(() => api.PATCH('/v1/tenants/{tenant}', { params: { path }, body: { status: 'active' } }), { stale, done: text.resumed(tenant.id) });
  const keep = useWrite(() => api.DELETE('/v1/tenants/{tenant}/deletion', { params: { path } }), { stale, done: text.kept(tenant.id) });
  if (tenant.status === 'pending_verification') return null;
  if (tenant.status === 'deleting') {
    return <Button variant="default" loading={keep.isPending} onClick={() => keep.mutate(undefined)}>{text.keep}</Button>;
  }
  return (
    <>
      <Button variant="default" onClick={invite.open}>{ownersText.invite}</Button>
      <Button variant="default" onClick={plan.open}>{text.changePlan}</Button>
      <Button variant="default" onClick={price.open}>{text.setFee}</Button>
      {tenant.status === 'suspended' ? (
        <Button loading={resume.isPending} onClick={() => resume.mutate(undefined)}>{text.resume}</Button>
      ) : (
        <Button variant="default" c="var(--portal-bad)" onClick={ask.open}>{text.suspend}</Button>
      )}
      <ConfirmByName
        opened={asked}
        onClose={ask.close}
        title={text.suspendTitle(tenant.company || tenant.id)}
        name={tenant.id}
        action={text.suspend}
        onConfirm={() => suspend.mutate(undefined)}
        busy={suspend.isPending}
        error={suspend.error}
      >
        {text.suspendText}
      </ConfirmByName>
      {inviting && <InviteOwner of={path} name={tenant.company || tenant.id} onClose={invite.close} />}
      <Modal opened={planning} onClose={plan.close} title={text.changePlanTitle(tenant.company || tenant.id)}>
        <PlanForm tenant={tenant} onClose={plan.close} />
      </Modal>
      <Modal opened={pricing} onClose={price.close} title={text.feeTitle(tenant.company || tenant.id)}>
        <FeeForm tenant={tenant.id} onClose={price.close} />
      </Modal>
    </>
  );
}

function PlanForm({ tenant, onClose }: { tenant: Tenant; onClose: () => void }) {
  const plans = useApi(['operator-plans'], (signal) => api.GET('/v1/plans', { signal }), { staleTime: Infinity });
  const offered = plans.data?.items ?? [];
  const [chosen, setChosen] = useState<PlanName>();
  const change = useWrite((name: PlanName) => api.PATCH('/v1/tenants/{tenant}', { params: { path: { tenant: tenant.id } }, body: { plan: name } }), {
    stale, failed: 'self', done: (_, name) => text.planChanged(tenant.id, planName(name)), onSuccess: onClose,
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (chosen !== undefined) change.mutate(chosen);
  };
  return (
    <form onSubmit={submit}>
      <Stack gap="md">
        <Radio.Group value={chosen ?? tenant.plan} onChange={(v) => setChosen(offered.find((p) => p.plan === v)?.plan)} label={adminText.tenants.plan} description={text.changePlanText}>
          <Stack gap="xs" mt="xs">
            {offered.map((p) => (
              <Radio key={p.plan} value={p.plan} label={planName(p.plan)} description={p.price_monthly === null ? text.planByAgreement : text.planMonthly(formatMoney(p.price_monthly, p.currency))} />
            ))}
          </Stack>
        </Radio.Group>
        {plans.error !== null && <ProblemAlert error={plans.error} onRetry={() => void plans.refetch()} />}
        {change.error !== null && <ProblemAlert error={change.error} />}
        {plans.isPending && <Text size="sm" c="dimmed">{shared.shell.loading}</Text>}
        <Group justify="flex-end" gap="xs">
          <Button variant="default" onClick={onClose}>{shared.actions.cancel}</Button>
          <Button type="submit" disabled={chosen === undefined || chosen === tenant.plan} loading={change.isPending}>{text.changePlan}</Button>
        </Group>
      </Stack>
    </form>
  );
}

function FeeForm({ tenant, onClose }: { tenant: string; onClose: () => void }) {
  const [fee, setFee] = useState<Typed>('');
  const set = useWrite((price: number) => api.PUT('/v1/tenants/{tenant}/enterprise-fee', { params: { path: { tenant } }, body: { price_monthly: price } }), {
    stale, failed: 'self', done: (now) => text.feeSet(tenant, feeInWords(now.enterprise_fee)), onSuccess: onClose,
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (fee !== '' && !Number.isNaN(fee)) set.mutate(fee);
  };
  return (
    <form onSubmit={submit}>
      <Stack gap="md">
        <NumberField data-autofocus required label={text.feeLabel} description={text.feeText} unit="USD" value={fee} onChange={setFee} decimals={2} error={set.error?.field('price_monthly')} />
        {set.error !== null && <ProblemAlert error={set.error} />}
        <Group justify="flex-end" gap="xs">
          <Button variant="default" onClick={onClose}>{shared.actions.cancel}</Button>
          <Button type="submit" loading={set.isPending}>{shared.actions.save}</Button>
        </Group>
      </Stack>
    </form>
  );
}
