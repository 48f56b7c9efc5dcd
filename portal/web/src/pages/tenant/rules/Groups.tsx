import { Button, Group as Row, Modal, Stack, Text, Textarea, TextInput } from '@mantine/core';
import { IconPlus } from '@tabler/icons-react';
import { useState, type FormEvent } from 'react';

import { api } from '../../../api/client';
import { listOf, useWrite } from '../../../api/hooks';
import { useMay } from '../../../api/session';
import { ConfirmByName } from '../../../parts/ConfirmByName';
import { DataTable, type Column } from '../../../parts/DataTable';
import { text as shared } from '../../../text/common';
import { groupsText as text, rulesText } from '../../../text/tenant-seats';
import { FormEnd } from '../FormEnd';
import { useAllRules, useGroups, useProductNames, type Group } from './data';
import { entriesOf, lists, productsUsing, someOf, wrongIn, type ListName } from './members';

// A group changes who has a reservation, and who goes first.
const stale = ['groups', 'licenses', 'license', 'queue'];
const breaks = { overflowWrap: 'anywhere' } as const;

/** The groups that seat rules can name. */
export function Groups() {
  const manages = useMay('manage_settings');
  const groups = useGroups();
  const rules = useAllRules().data;
  const names = useProductNames();
  const [form, setForm] = useState<{ group: Group | undefined }>();
  const [removing, setRemoving] = useState<string>();
  const all = groups.data ?? [];
  const list = listOf(groups, all);
  const usedBy = (g: Group): string | undefined => rules && someOf(productsUsing(g.name, rules).map((id) => names?.get(id) ?? id));
  const columns: Column<Group>[] = [
    { accessor: 'name', title: text.name, render: (g) => <><Text size="sm" fw={500} miw={{ sm: 140 }} style={breaks}>{g.name}</Text><Stack gap={0} hiddenFrom="sm"><Members group={g} size="xs" /></Stack></> },
    { accessor: 'members', title: text.members, wide: true, value: (g) => lists.flatMap((kind) => g[kind]).join(', '), render: (g) => <Members group={g} size="sm" /> },
    { accessor: 'used', title: text.usedBy, wide: true, value: usedBy, render: (g) => (usedBy(g) === '' ? <Text span inherit c="dimmed">{text.unused}</Text> : usedBy(g)) },
    {
      accessor: 'actions',
      title: <span className="visually-hidden">{shared.table.actions}</span>,
      textAlign: 'right',
      render: (g) => (
        <Row gap="xs" justify="flex-end">
          <Button size="compact-xs" variant="default" aria-label={manages ? text.changeOf(g.name) : text.viewOf(g.name)} onClick={() => setForm({ group: g })}>{manages ? text.change : text.view}</Button>
          {manages && <Button size="compact-xs" variant="default" aria-label={text.removeOf(g.name)} onClick={() => setRemoving(g.name)}>{text.remove}</Button>}
        </Row>
      ),
    },
  ];
  return (
    <Stack gap="sm">
      <Row justify="space-between">
        <Text size="sm" c="dimmed" maw={720}>{text.text}</Text>
        {manages && <Button leftSection={<IconPlus size={16} />} disabled={groups.data === undefined} onClick={() => setForm({ group: undefined })}>{text.add}</Button>}
      </Row>
      <DataTable<Group> label={rulesText.tabs.groups} list={list} columns={columns} id={(g) => g.name} empty={{ title: text.emptyTitle, text: text.emptyText }} />
      {form !== undefined && <GroupForm was={form.group} groups={all} readOnly={!manages} onClose={() => setForm(undefined)} />}
      {removing !== undefined && <Remove name={removing} onClose={() => setRemoving(undefined)} />}
    </Stack>
  );
}

function Members({ group, size }: { group: Group; size: 'xs' | 'sm' }) {
  const filled = lists.filter((list) => group[list].length > 0);
  if (filled.length === 0) return <Text size={size} c="dimmed">{text.noMembers}</Text>;
  return filled.map((list) => <Text key={list} size={size} style={breaks}><Text span inherit c="dimmed">{text.lists[list].label}:</Text> {someOf(group[list])}</Text>);
}

function GroupForm({ was, groups, readOnly, onClose }: { was: Group | undefined; groups: readonly Group[]; readOnly: boolean; onClose: () => void }) {
  const [typedName, setName] = useState(was?.name ?? '');
  const [typed, setTyped] = useState<Partial<Record<ListName, string>>>({});
  const [others] = useState(() => groups.filter((g) => g !== was).map((g) => g.name)); // saving under one of these would replace it
  const name = typedName.trim().toLowerCase();
  const save = useWrite((body: Group) => api.PUT('/api/v1/groups/{id}', { params: { path: { id: body.name } }, body }), { stale, done: text.saved(name), failed: 'self', onSuccess: onClose });
  const lines = (list: ListName): string => typed[list] ?? was?.[list].join('\n') ?? '';
  const wrongName = !/^[\w.-]*$/.test(name) ? text.nameWrong : others.includes(name) ? text.nameTaken : undefined;
  const ready = name !== '' && wrongName === undefined;
  const wrong = (list: ListName): string | undefined => wrongIn(save.error, list, save.variables);
  const of = (list: ListName): string[] => entriesOf(lines(list));
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (ready) save.mutate({ name, users: of('users'), hosts: of('hosts'), email_domains: of('email_domains'), sso_groups: of('sso_groups') });
  };
  return (
    <Modal opened onClose={onClose} size="lg" title={was === undefined ? text.addTitle : text.title(was.name)}>
      <form onSubmit={submit}>
        <Stack gap="md">
          {was === undefined && <TextInput data-autofocus required label={text.name} description={text.nameHint} maxLength={100} autoComplete="off" spellCheck={false} value={typedName} error={wrongName} onChange={(e) => setName(e.currentTarget.value)} />}
          {lists.map((list) => (
            <Textarea key={list} label={text.lists[list].label} description={text.lists[list].hint} rows={list === 'users' ? 4 : 2} resize="vertical" spellCheck={false} readOnly={readOnly} value={lines(list)} error={wrong(list)} onChange={(e) => setTyped({ ...typed, [list]: e.currentTarget.value })} />
          ))}
          {!readOnly && <FormEnd error={lists.some((list) => wrong(list) !== undefined) ? null : save.error} ready={ready} busy={save.isPending} onClose={onClose} />}
        </Stack>
      </form>
    </Modal>
  );
}

function Remove({ name, onClose }: { name: string; onClose: () => void }) {
  const remove = useWrite(() => api.DELETE('/api/v1/groups/{id}', { params: { path: { id: name } } }), { stale, done: text.removed(name), failed: 'self', onSuccess: onClose });
  return (
    <ConfirmByName opened onClose={onClose} title={text.removeTitle(name)} action={text.remove} busy={remove.isPending} error={remove.error} onConfirm={() => remove.mutate(undefined)}>
      {text.removeText}
    </ConfirmByName>
  );
}
