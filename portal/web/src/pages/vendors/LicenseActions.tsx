import { Box, Button, Menu, Modal, Stack, TextInput } from '@mantine/core';
import { IconBan, IconChevronDown, IconCopy, IconEdit, IconEraser, IconHistory, IconPlayerPause, IconPlayerPlay, IconRepeat, IconSend } from '@tabler/icons-react';
import { useState } from 'react';
import { Link } from 'react-router';

import { api } from '../../api/client';
import { useWrite } from '../../api/hooks';
import { useMay } from '../../api/session';
import { formatDay } from '../../format';
import { LiveQuote } from '../../parts/ChangeQuote';
import { ConfirmByName } from '../../parts/ConfirmByName';
import { formatDuration } from '../../parts/duration';
import { today } from '../../parts/period';
import { gracesOf } from '../../parts/seat-terms';
import { text as shared } from '../../text/common';
import { contractText } from '../../text/contracts';
import { salesText } from '../../text/sales';
import { vendorText as text } from '../../text/vendors';
import { vendorAuditText } from '../../text/vendors-audit';
import { AmendLicense } from './AmendLicense';
import { changeLabel, ChangeSeats, QuoteOf, useQuoteOf } from './ChangeSeats';
import type { License } from './data';
import { nameOf } from './license-name';
import { AnnulSuccessors, RenewsAgain, useSuccessors } from './successors';

const stale = ['licenses', 'overview'] as const;
type Question = 'seats' | 'amend' | 'suspend' | 'revoke' | 'annul';

/** What may be done to a license in its state. */
export function LicenseActions({ license }: { license: License }) {
  const manages = useMay('manage_licenses');
  const [asked, setAsked] = useState<Question>();
  const id = license.license_id;
  const name = nameOf(license);
  const path = { params: { path: { id } } };
  const close = (): void => setAsked(undefined);
  const provision = useWrite(
    () => api.POST('/api/v1/licenses/provision', { body: { license_id: id, customer: { crm_account_id: license.customer.crm_account_id } } }),
    { stale, done: (p) => (p.status === 'provisioned' ? text.license.provisioned(id) : text.license.waits(id)) },
  );
  const resume = useWrite(() => api.POST('/api/v1/licenses/{id}/resume', path), { stale, done: text.license.resumed(id) });
  const suspend = useWrite(() => api.POST('/api/v1/licenses/{id}/suspend', path), { stale, done: text.license.suspended(id), failed: 'self', onSuccess: close });
  const annul = useWrite(() => api.POST('/api/v1/licenses/{id}/annul', path), { stale, done: contractText.annulDone(id), failed: 'self', onSuccess: close });
  if (!manages) return null;
  const { status } = license;
  const inLink = encodeURIComponent(id);
  return (
    <>
      {status === 'generated' && <Button leftSection={<IconSend size={16} />} loading={provision.isPending} onClick={() => provision.mutate(undefined)}>{text.license.provision}</Button>}
      {status === 'suspended' && <Button leftSection={<IconPlayerPlay size={16} />} loading={resume.isPending} onClick={() => resume.mutate(undefined)}>{text.license.resume}</Button>}
      {license.owed_until !== undefined && <Waive id={id} name={name} owedUntil={license.owed_until} />}
      {status !== 'revoked' && status !== 'expired' && <Button variant="default" onClick={() => setAsked('seats')}>{changeLabel(license)}</Button>}
      <Menu position="bottom-end">
        <Menu.Target><Button variant="default" rightSection={<IconChevronDown size={14} />}>{shared.table.actions}</Button></Menu.Target>
        <Menu.Dropdown>
          {!license.annulled && <Menu.Item leftSection={<IconEdit size={16} />} onClick={() => setAsked('amend')}>{text.license.amend}</Menu.Item>}
          {license.contract.end_date !== null && <Menu.Item component={Link} to={`/licenses/new?renew=${inLink}`} leftSection={<IconRepeat size={16} />}>{salesText.renewals.renew}</Menu.Item>}
          <Menu.Item component={Link} to={`/licenses/new?copy=${inLink}`} leftSection={<IconCopy size={16} />}>{salesText.form.copy}</Menu.Item>
          <Menu.Item component={Link} to={`/audit?license_id=${inLink}`} leftSection={<IconHistory size={16} />}>{vendorAuditText.ofLicense}</Menu.Item>
          {!license.annulled && <Menu.Divider />}
          {status === 'provisioned' && <Menu.Item leftSection={<IconPlayerPause size={16} />} onClick={() => setAsked('suspend')}>{text.license.suspend}</Menu.Item>}
          {status !== 'revoked' && <Menu.Item c="var(--portal-bad)" leftSection={<IconBan size={16} />} onClick={() => setAsked('revoke')}>{text.license.revoke}</Menu.Item>}
          {!license.annulled && <Menu.Item c="var(--portal-bad)" leftSection={<IconEraser size={16} />} onClick={() => setAsked('annul')}>{contractText.annul}</Menu.Item>}
        </Menu.Dropdown>
      </Menu>
      <ChangeSeats license={asked === 'seats' ? license : undefined} onClose={close} />
      <Modal opened={asked === 'amend'} onClose={close} title={text.license.amendTitle(name)} size="xl"><AmendLicense license={license} onClose={close} /></Modal>
      <ConfirmByName opened={asked === 'suspend'} onClose={close} title={text.license.suspendTitle(name)} name={id} action={text.license.suspend} busy={suspend.isPending} error={suspend.error} onConfirm={() => suspend.mutate(undefined)}>
        {text.license.suspendText}
      </ConfirmByName>
      <Revoke license={license} opened={asked === 'revoke'} onClose={close} />
      <ConfirmByName opened={asked === 'annul'} onClose={close} title={contractText.annulTitle(name)} name={id} action={contractText.annul} busy={annul.isPending} error={annul.error} onConfirm={() => annul.mutate(undefined)}>
        {contractText.annulText}
        <Box mt="sm"><QuoteOf id={id} instead="annul" /></Box>
        <RenewsAgain license={license} />
      </ConfirmByName>
    </>
  );
}

/** Revokes a license, and annuls those of its successors that the vendor ticks. */
function Revoke({ license, opened, onClose }: { license: License; opened: boolean; onClose: () => void }) {
  const id = license.license_id;
  const quote = useQuoteOf({ id, instead: opened ? 'revoke' : undefined });
  const successors = useSuccessors(quote.data);
  const close = (): void => {
    successors.choose([]);
    onClose();
  };
  const revoke = useWrite((_annuls: string[]) => api.POST('/api/v1/licenses/{id}/revoke', { params: { path: { id } } }), {
    stale, done: text.license.revoked(id), failed: 'self', onSuccess: (_, annuls) => void successors.annul(annuls).then(close),
  });
  const { revocationGrace } = gracesOf(license.entitlement.seat_terms);
  return (
    <ConfirmByName opened={opened} onClose={close} title={text.license.revokeTitle(nameOf(license))} name={id} action={text.license.revoke} busy={revoke.isPending || successors.busy} error={revoke.error} onConfirm={() => revoke.mutate(successors.chosen)}>
      {revocationGrace === 0 ? text.license.revokeAtOnceText : text.license.revokeText(formatDuration(revocationGrace))}
      <Stack mt="sm" gap="sm"><LiveQuote quote={quote} /><AnnulSuccessors of={successors} /></Stack>
    </ConfirmByName>
  );
}

/** Lets a customer off the fee of a license that it has ended. */
function Waive({ id, name, owedUntil }: { id: string; name: string; owedUntil: string }) {
  const [last, setLast] = useState<string>();
  const close = (): void => setLast(undefined);
  const waive = useWrite(() => api.POST('/api/v1/licenses/{id}/waive', { params: { path: { id } }, body: { owed_until: last } }), { stale, done: contractText.waived(id), failed: 'self', onSuccess: close });
  return (
    <>
      <Button variant="default" onClick={() => setLast(today() < owedUntil ? today() : '')}>{contractText.waive}</Button>
      <ConfirmByName opened={last !== undefined} onClose={close} title={contractText.waiveTitle(name)} action={contractText.waive} busy={waive.isPending} error={waive.error} onConfirm={() => waive.mutate(undefined)}>
        {contractText.waiveText(formatDay(owedUntil))}
        <TextInput type="date" mt="sm" required label={contractText.lastOwed} max={owedUntil} value={last ?? ''} onChange={(e) => setLast(e.currentTarget.value)} />
        {last && <Box mt="sm"><QuoteOf id={id} instead="waive" change={{ owed_until: last }} /></Box>}
      </ConfirmByName>
    </>
  );
}
