import { Box, Button, Group, Skeleton, Text, Title } from '@mantine/core';
import { useTimeout } from '@mantine/hooks';
import { useState, type ReactNode } from 'react';
import { Link } from 'react-router';

import { formatClock, formatCount } from '../format';
import { inboxText as text } from '../text/inbox';
import classes from './Inbox.module.css';
import { ProblemAlert } from './ProblemAlert';

/** `urgent` keeps people from working now, `warning` will if nobody acts. */
export type Severity = 'urgent' | 'warning' | 'info';

export interface InboxLine {
  id: string;
  severity: Severity;
  /** One sentence. */
  text: ReactNode;
  /** Smaller, below it. */
  detail?: ReactNode;
  /** RFC 3339. */
  since?: string;
  /** One or two of InboxAction, the likelier first. */
  actions?: ReactNode;
}

const colors: Record<Severity, string> = { urgent: 'var(--portal-bad)', warning: 'var(--portal-warn)', info: 'var(--portal-quiet)' };

/** How long the rest of the page waits for the lines. */
const patienceMillis = 1_500;

/**
 * What needs the reader, in the order given. How high that is nobody knows before, so `children`,
 * the rest of the page, load at once but show with the lines: nothing jumps.
 */
export function Inbox({ lines, error, onRetry, calm = text.calm, shown = 5, omitted = 0, waiting = false, children }: {
  /** Undefined while they are read. */
  lines: readonly InboxLine[] | undefined;
  /** Is shown if there are no lines to show. */
  error?: unknown;
  onRetry?: () => void;
  /** What is said when there is nothing. */
  calm?: string;
  /** So many lines are shown before the rest is unfolded. */
  shown?: number;
  /** How many more there are than `lines`. */
  omitted?: number;
  /** The rest of the page is still reading what decides its own height. */
  waiting?: boolean;
  children?: ReactNode;
}) {
  const [unfolded, setUnfolded] = useState(false);
  const [late, setLate] = useState(false);
  useTimeout(() => setLate(true), patienceMillis, { autoInvoke: true });
  const failed = lines === undefined && error !== undefined && error !== null;
  const pending = lines === undefined && !failed;
  const folded = (lines?.length ?? 0) - shown;
  return (
    <>
      <Box className="card" component="section" aria-label={text.title} aria-busy={pending} mb="lg">
        <Group justify="space-between" px="md" h={46}>
          <Title order={2} size="h3">{text.title}</Title>
          {folded > 0 && (
            <Button size="compact-xs" variant="subtle" aria-expanded={unfolded} onClick={() => setUnfolded(!unfolded)}>
              {unfolded ? text.fewer : text.more(formatCount(folded))}
            </Button>
          )}
        </Group>
        {failed && <Box px="md" pb="md"><ProblemAlert error={error} onRetry={onRetry} /></Box>}
        {pending && <Plain color="var(--mantine-color-default-border)"><Skeleton h={12} my={4} w="40%" /><span className="visually-hidden">{text.loading}</span></Plain>}
        {lines?.length === 0 && <Plain color="var(--portal-good)">{calm}</Plain>}
        {lines !== undefined && lines.length > 0 && (
          <ul className={classes['lines']}>
            {lines.map((line, i) => <Line key={line.id} line={line} folded={!unfolded && i >= shown} />)}
          </ul>
        )}
        {omitted > 0 && (unfolded || folded <= 0) && <Plain color="transparent">{text.omitted(formatCount(omitted))}</Plain>}
      </Box>
      {children !== undefined && <div style={{ visibility: (pending || waiting) && !late ? 'hidden' : undefined }}>{children}</div>}
    </>
  );
}

function Plain({ color, children }: { color: string; children: ReactNode }) {
  return (
    <div className={classes['line']}>
      <span className={classes['dot']} style={{ background: color }} />
      <Text inherit c="dimmed" component="div" className={classes['words']}>{children}</Text>
    </div>
  );
}

function Line({ line, folded }: { line: InboxLine; folded: boolean }) {
  return (
    <li className={`${classes['line']} ${folded ? classes['folded'] : ''}`} data-severity={line.severity}>
      <span className={classes['dot']} style={{ background: colors[line.severity] }} role="img" aria-label={text.severity[line.severity]} />
      <div className={classes['words']}>
        {line.text}
        {line.since !== undefined && <> <Text span inherit c="dimmed" className="num" style={{ whiteSpace: 'nowrap' }}>· <time dateTime={line.since}>{text.since(formatClock(line.since))}</time></Text></>}
        {line.detail !== undefined && <Text size="xs" c="dimmed" component="div" mt={2}>{line.detail}</Text>}
      </div>
      {line.actions !== undefined && <Group gap="xs" className={classes['actions']}>{line.actions}</Group>}
    </li>
  );
}

/** What can be done about a line: a link with `to`, else a button. */
export function InboxAction({ to, onClick, busy, disabled, children }: { to?: string; onClick?: () => void; busy?: boolean; disabled?: boolean; children: ReactNode }) {
  const look = { size: 'compact-sm', variant: 'default', fz: 'xs', fw: 500, px: 10 } as const;
  return to === undefined
    ? <Button {...look} onClick={onClick} loading={busy} disabled={disabled}>{children}</Button>
    : <Button {...look} component={Link} to={to} reloadDocument={to.startsWith('/docs')}>{children}</Button>;
}
