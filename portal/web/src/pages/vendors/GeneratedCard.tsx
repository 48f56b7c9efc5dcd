import { Anchor, Button, Group, Stack, Text, ThemeIcon, Title } from '@mantine/core';
import { IconCheck, IconClock } from '@tabler/icons-react';
import { useState } from 'react';
import { Link } from 'react-router';

import type { Schemas } from '../../api/client';
import { formatDay } from '../../format';
import { today } from '../../parts/period';
import { salesText } from '../../text/sales';
import { todayText } from '../../text/today';
import { vendorText as text } from '../../text/vendors';
import { ContactDialog } from './Contact';
import { licensePath } from './license-columns';
import { PackageLink } from './PackageLink';
import { useContacts } from './sales';

function saysOf({ status, reason, waits_for_plan: plan }: Schemas['GeneratedLicense'], customer: string, start: string): readonly [string, string] {
  if (plan !== undefined) return [text.generate.unfit, text.generate.unfitText(customer, todayText.needsPlan(plan.seats_needed, plan.max_seats, plan.max_vendors))];
  switch (status) {
    case 'provisioned':
      return start > today() ? [text.generate.ahead, text.generate.aheadText(customer, formatDay(start))] : [text.generate.provisioned, text.generate.provisionedText(customer)];
    case 'waiting_for_tenant':
      return reason === 'vendor_not_accepted' ? [text.generate.notAccepted, text.generate.notAcceptedText(customer)] : [text.generate.waiting, text.generate.waitingText(customer)];
    case 'expired':
      return [text.generate.expired, text.generate.expiredText];
    default:
      return [text.generate.generated, text.generate.generatedText];
  }
}

/** What became of a license that was just generated. */
export function GeneratedCard({ generated, customer, start, email, onAnother }: {
  generated: Schemas['GeneratedLicense'];
  customer: string;
  start: string;
  email: string;
  onAnother: () => void;
}) {
  const there = generated.status === 'provisioned';
  const [title, says] = saysOf(generated, customer, start);
  const [tenant = ''] = new URL(generated.customer_tenant).hostname.split('.');
  return (
    <Stack className="card" p="xl" align="center" ta="center" gap="sm" role="status" data-status={generated.status}>
      <ThemeIcon size={48} radius="xl" variant="default" c={there ? 'var(--portal-good)' : 'var(--portal-warn)'}>{there ? <IconCheck aria-hidden /> : <IconClock aria-hidden />}</ThemeIcon>
      <Title order={2}>{title}</Title>
      <Text className="mono">{generated.license_id}</Text>
      <Text size="sm" c="dimmed" maw={480}>{says}</Text>
      {there && <Anchor href={generated.customer_tenant} size="sm">{generated.customer_tenant}</Anchor>}
      <Group justify="center" gap="xs" mt="sm">
        {generated.reason === 'tenant_missing' && <Invite tenant={tenant} company={customer} email={email} />}
        <Button variant={generated.reason === 'tenant_missing' ? 'default' : 'filled'} component={Link} to={licensePath(generated.license_id)}>{text.generate.open}</Button>
        {generated.status !== 'expired' && <PackageLink id={generated.license_id}>{text.generate.package}</PackageLink>}
        <Button variant="default" onClick={onAnother}>{text.generate.another}</Button>
      </Group>
    </Stack>
  );
}

function Invite({ tenant, company, email }: { tenant: string; company: string; email: string }) {
  const { contacts, coming } = useContacts();
  const [open, setOpen] = useState(false);
  const contact = contacts?.get(tenant) ?? { tenant_id: tenant, name: '', email, phone: '', invited_at: null };
  return (
    <>
      <Button disabled={coming} onClick={() => setOpen(true)}>{contact.invited_at === null ? salesText.waiting.invite : salesText.waiting.again}</Button>
      <ContactDialog invite to={open ? { tenant, company, contact } : undefined} onClose={() => setOpen(false)} />
    </>
  );
}
