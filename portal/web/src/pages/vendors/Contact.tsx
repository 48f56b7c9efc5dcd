import { Anchor, Button, Group, Input, Modal, SegmentedControl, Skeleton, Stack, Text, TextInput } from '@mantine/core';
import { useForm } from '@mantine/form';
import { useState } from 'react';

import { api } from '../../api/client';
import { useWrite } from '../../api/hooks';
import { useMay } from '../../api/session';
import { language, type Language } from '../../language';
import { Clip } from '../../parts/Clip';
import type { Column } from '../../parts/DataTable';
import { Facts } from '../../parts/Facts';
import { bindTo, FormProblem } from '../../parts/form';
import { text as shared } from '../../text/common';
import { salesText } from '../../text/sales';
import { useContacts, type Contact } from './sales';

const text = salesText.contact;

/** A customer whose contact is shown or changed. */
export interface Addressee {
  tenant: string;
  company: string;
  contact: Contact | undefined;
}

function mailLink(email: string): string {
  return `mailto:${encodeURIComponent(email).replace('%40', '@')}`;
}

/** "+49 (0)711 17-0" is dialed without its zero. */
function phoneLink(phone: string): string {
  return `tel:${phone.replace('(0)', '').replace(/x.*/, '').replaceAll(/[^\d+]/g, '')}`;
}

/** Whom to write to and call, or a way to say so. */
export function ContactLines({ to, onEdit }: { to: Addressee; onEdit: ((to: Addressee) => void) | undefined }) {
  if (to.contact === undefined) {
    return onEdit === undefined ? <Text span inherit c="dimmed">–</Text> : <Anchor component="button" size="sm" c="dimmed" ta="left" onClick={() => onEdit(to)}>{text.add}</Anchor>;
  }
  const { name, email, phone } = to.contact;
  return (
    <>
      {email === '' ? <Clip maw={200}>{name}</Clip> : <Anchor href={mailLink(email)} size="sm" display="block" py={2}><Clip maw={200}>{name || email}</Clip></Anchor>}
      {phone !== '' && <Anchor href={phoneLink(phone)} size="xs" c="dimmed" display="block" py={4} className="num">{phone}</Anchor>}
    </>
  );
}

export function contactColumn<T>(of: (row: T) => Addressee, onEdit: ((to: Addressee) => void) | undefined): Column<T> {
  return {
    accessor: 'contact', title: text.title, wide: true, value: (row) => of(row).contact?.name,
    also: [{ title: text.email, value: (row) => of(row).contact?.email }, { title: text.phone, value: (row) => of(row).contact?.phone }],
    render: (row) => <ContactLines to={of(row)} onEdit={onEdit} />,
  };
}

/** A customer's contact on the customer's page. */
export function ContactCard({ tenant, company }: { tenant: string; company: string }) {
  const manages = useMay('manage_licenses');
  const { contacts, coming } = useContacts();
  const [editing, setEditing] = useState(false);
  const contact = contacts?.get(tenant);
  const { name = '', email = '', phone = '' } = contact ?? {};
  return (
    <Facts
      title={text.title}
      facts={[
        [text.name, name || undefined],
        [text.email, email === '' ? undefined : <Anchor key="email" size="sm" href={mailLink(email)}>{email}</Anchor>],
        [text.phone, phone === '' ? undefined : <Anchor key="phone" size="sm" href={phoneLink(phone)}>{phone}</Anchor>],
      ]}
    >
      {coming && <Skeleton h={58} />}
      {contacts !== undefined && contact === undefined && <Text size="sm" c="dimmed">{text.none}</Text>}
      {contacts !== undefined && manages && <Group><Button size="xs" variant="default" onClick={() => setEditing(true)}>{contact === undefined ? text.add : text.edit}</Button></Group>}
      <ContactDialog to={editing ? { tenant, company, contact } : undefined} onClose={() => setEditing(false)} />
    </Facts>
  );
}

interface DialogProps {
  /** Closed without one. */
  to: Addressee | undefined;
  /** The contact is also invited. */
  invite?: boolean;
  onClose: () => void;
}

export function ContactDialog({ to, invite = false, onClose }: DialogProps) {
  const title = to && (invite ? salesText.waiting.inviteTitle(to.company) : text.at(to.company));
  return <Modal opened={to !== undefined} onClose={onClose} title={title}>{to !== undefined && <ContactForm to={to} invite={invite} onClose={onClose} />}</Modal>;
}

const languages = [{ value: 'en', label: 'English' }, { value: 'de', label: 'Deutsch' }];

function ContactForm({ to, invite, onClose }: { to: Addressee; invite: boolean; onClose: () => void }) {
  const form = useForm({ initialValues: { name: to.contact?.name ?? '', email: to.contact?.email ?? '', phone: to.contact?.phone ?? '' } });
  const [mailIn, setMailIn] = useState<Language>(language);
  const params = { path: { id: to.tenant } };
  const save = useWrite(
    async (body: typeof form.values) => {
      const saved = await api.PUT('/api/v1/contacts/{id}', { params, body });
      return invite && saved.response.ok ? api.POST('/api/v1/contacts/{id}/invite', { params, body: { language: mailIn } }) : saved;
    },
    { stale: ['contacts'], failed: 'self', done: (contact) => (invite ? salesText.waiting.sent(contact.email) : text.saved), onSuccess: onClose },
  );
  const bind = bindTo(form, save.error);
  return (
    <form onSubmit={form.onSubmit((values) => save.mutate(values))}>
      <Stack gap="md">
        {invite && <Text size="sm" c="dimmed">{salesText.waiting.inviteText}</Text>}
        <TextInput data-autofocus label={text.name} maxLength={100} autoComplete="off" {...bind('name')} />
        <TextInput label={text.email} type="email" required={invite} maxLength={254} autoComplete="off" {...bind('email')} />
        <TextInput label={text.phone} type="tel" maxLength={40} autoComplete="off" {...bind('phone')} />
        {invite && (
          <Input.Wrapper label={salesText.waiting.language} labelElement="div">
            <div><SegmentedControl aria-label={salesText.waiting.language} data={languages} value={mailIn} onChange={(chosen) => setMailIn(chosen as Language)} /></div>
          </Input.Wrapper>
        )}
        <FormProblem error={save.error} shown={['name', 'email', 'phone']} />
        <Group justify="flex-end" gap="xs">
          <Button variant="default" onClick={onClose}>{shared.actions.cancel}</Button>
          <Button type="submit" loading={save.isPending}>{invite ? salesText.waiting.send : shared.actions.save}</Button>
        </Group>
      </Stack>
    </form>
  );
}
