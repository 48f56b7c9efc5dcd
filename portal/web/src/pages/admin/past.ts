import type { Schemas } from '../../api/client';
import { adminText } from '../../text/admin';
import { groupName } from './health';

const text = adminText.past;

type History = Schemas['History'];
export type Span = History['items'][number];

export interface Bar {
  mood: 'good' | 'bad' | 'warn' | 'quiet' | 'leads';
  label: string;
  from: string;
  /** undefined: it lasts. */
  to: string | undefined;
  /** Where it begins and how long it is, as parts of the time shown. */
  left: number;
  width: number;
}

/** A node, a group, or what is in trouble at a node. */
export interface Line {
  name: string;
  bars: readonly Bar[];
}

const order: readonly Span['what'][] = ['node', 'disk', 'clock', 'certificates', 'backups', 'leader'];
const moods: Readonly<Record<string, Bar['mood']>> = { alive: 'good', suspect: 'warn', dead: 'bad', left: 'quiet' };

/** What happened between two times (Unix milliseconds). What went well all the time has no line, unless it is a node or group. */
export function linesOf(history: History, from: number, to: number): Line[] {
  const lines = new Map<string, Bar[]>();
  for (const span of history.items.toSorted((a, b) => order.indexOf(a.what) - order.indexOf(b.what))) {
    const begins = Math.max(from, Date.parse(span.from));
    const ends = Math.min(to, span.to === null ? to : Date.parse(span.to));
    if (begins > ends || span.state === 'ok') continue;
    const name = nameOf(span);
    const bars = lines.get(name) ?? [];
    lines.set(name, bars);
    bars.push({ ...lookOf(span), from: span.from, to: span.to ?? undefined, left: (begins - from) / (to - from), width: (ends - begins) / (to - from) });
  }
  return [...lines].map(([name, bars]) => ({ name, bars }));
}

function nameOf({ what, of }: Span): string {
  if (what === 'node') return text.node(of);
  return what === 'leader' ? groupName({ id: Number(of) }) : text.troubles[what](of);
}

function lookOf({ what, state }: Span): Pick<Bar, 'mood' | 'label'> {
  if (what === 'leader') return state === '' ? { mood: 'bad', label: text.leaderless } : { mood: 'leads', label: state };
  if (what !== 'node') return { mood: 'warn', label: text.trouble };
  return { mood: moods[state] ?? 'quiet', label: adminText.cluster.states[state as keyof typeof adminText.cluster.states] ?? state };
}
