import { Button, CloseButton, Group, List, Modal, Progress, Stack, Text, TextInput } from '@mantine/core';
import { notifications } from '@mantine/notifications';
import { useMutation, useQueryClient } from '@tanstack/react-query';
import { useEffect, useRef, useState, type FormEvent } from 'react';

import { readAnew } from '../../api/hooks';
import { text as shared } from '../../text/common';
import { tableText as text } from '../../text/table';
import { runOnRows, type BulkAction, type Outcome } from './bulk';
import classes from './table.module.css';

/** An action with the rows that were selected when it was asked for: what is confirmed does not change under the dialog. */
export interface Asked<T> {
  /** Of the action. */
  label: string;
  rows: T[];
  skipped: number;
}

/** Below the rows while some are selected: what can be done with them. */
export function SelectionBar<T>({ selected, matching, actions, onSelect, onAsk }: {
  selected: T[];
  matching: T[];
  actions: readonly BulkAction<T>[];
  onSelect: (rows: readonly T[], on: boolean) => void;
  onAsk: (asked: Asked<T>) => void;
}) {
  return (
    <Group gap="xs" className={`${classes['bar']} ${classes['selection']}`}>
      <Text size="sm" fw={500} className="num" aria-live="polite">{text.selected(selected.length)}</Text>
      {selected.length < matching.length && <Button variant="default" size="xs" onClick={() => onSelect(matching, true)}>{text.selectAll(matching.length)}</Button>}
      <Group gap="xs" ml="auto">
        {actions.map((action) => {
          const rows = selected.filter((row) => action.applies?.(row) ?? true);
          return <Button key={action.label} variant="default" size="xs" disabled={rows.length === 0} onClick={() => onAsk({ label: action.label, rows, skipped: selected.length - rows.length })}>{action.label}</Button>;
        })}
        <CloseButton aria-label={text.unselect} onClick={() => onSelect(selected, false)} />
      </Group>
    </Group>
  );
}

const namedRows = 5;
const namedFailures = 10;

/** Asks once, shows the progress, and says which rows failed and why. */
export function BulkDialog<T>({ action, asked: { rows, skipped }, nameOf, onDone, onClose }: { action: BulkAction<T>; asked: Asked<T>; nameOf: (row: T) => string; onDone: (rows: T[]) => void; onClose: () => void }) {
  const client = useQueryClient();
  const [tried, setTried] = useState(0);
  const [typed, setTyped] = useState('');
  const ready = action.typed !== true || typed.trim() === String(rows.length);
  const stop = useRef<AbortController>(undefined);
  useEffect(() => () => stop.current?.abort(), []);
  const work = useMutation({
    mutationFn: async () => {
      stop.current = new AbortController();
      const outcome = await runOnRows(rows, action.run, stop.current.signal, setTried);
      await readAnew(client, action.stale);
      return outcome;
    },
    onSuccess: ({ done }) => {
      onDone(done);
      if (done.length > 0) notifications.show({ message: action.done(done.length), color: 'teal' });
      if (done.length === rows.length) onClose();
    },
    throwOnError: true, // refusals are in the outcome
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (ready && work.isIdle) work.mutate();
  };
  return (
    <Modal opened onClose={work.isPending ? () => stop.current?.abort() : onClose} title={action.question(rows.length)} closeOnClickOutside={!work.isPending}>
      {work.data === undefined ? (
        <Stack gap="md" component="form" onSubmit={submit}>
          <Text size="sm" component="div">{action.text}</Text>
          <Names names={rows.slice(0, namedRows).map(nameOf)} all={rows.length} />
          {skipped > 0 && <Text size="sm" c="dimmed">{text.skipped(skipped)}</Text>}
          {action.typed === true && <TextInput data-autofocus label={shared.confirm.typeName(String(rows.length))} inputMode="numeric" autoComplete="off" value={typed} onChange={(e) => setTyped(e.currentTarget.value)} />}
          {work.isPending && <Progress value={(100 * tried) / rows.length} aria-label={text.progress(tried, rows.length)} />}
          <Group justify="flex-end" gap="xs">
            <Button variant="default" data-autofocus onClick={work.isPending ? () => stop.current?.abort() : onClose}>{work.isPending ? text.stop : shared.actions.cancel}</Button>
            <Button type="submit" color={action.danger === true ? 'red.9' : undefined} disabled={!ready} loading={work.isPending}>{action.label}</Button>
          </Group>
        </Stack>
      ) : (
        <Result outcome={work.data} all={rows.length} nameOf={nameOf} onClose={onClose} />
      )}
    </Modal>
  );
}

function Result<T>({ outcome: { done, failed }, all, nameOf, onClose }: { outcome: Outcome<T>; all: number; nameOf: (row: T) => string; onClose: () => void }) {
  const left = all - done.length - failed.length;
  const counts = [text.progress(done.length, all), ...(failed.length > 0 ? [text.failed(failed.length)] : []), ...(left > 0 ? [text.notTried(left)] : [])];
  return (
    <Stack gap="md">
      <Text size="sm" fw={500} role="alert">{counts.join(', ')}</Text>
      <Names names={failed.slice(0, namedFailures).map(({ row, problem }) => `${nameOf(row)}: ${problem.message}`)} all={failed.length} />
      <Text size="sm" c="dimmed">{text.staySelected}</Text>
      <Group justify="flex-end"><Button autoFocus onClick={onClose}>{text.close}</Button></Group>
    </Stack>
  );
}

function Names({ names, all }: { names: string[]; all: number }) {
  if (all === 0) return null;
  return (
    <List size="sm" style={{ overflowWrap: 'anywhere' }}>
      {names.map((name, i) => <List.Item key={i}>{name}</List.Item>)}
      {all > names.length && <List.Item c="dimmed">{text.andMore(all - names.length)}</List.Item>}
    </List>
  );
}
