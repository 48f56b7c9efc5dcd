import type { Schemas } from '../../api/client';
import { formatCount, formatMidSentence } from '../../format';
import { adminText } from '../../text/admin';
import { watchText } from '../../text/admin-watch';

const text = adminText.cluster;

export type Cluster = Schemas['Cluster'];
export type Group = Schemas['Group'];
export type Node = Schemas['Node'];
export type Replica = Schemas['Replica'];

/**
 * From how many entries behind a replica counts as lagging. The nodes are asked
 * one after the other while entries are committed, so that a busy group always
 * seems a little behind.
 */
export const laggingEntries = 1_000;

export function groupName(group: Pick<Group, 'id'>): string {
  return group.id === 0 ? text.names.directory : text.names.license(group.id);
}

/** Entries committed and not yet applied; undefined where the replica does not answer. */
export function lagOf(group: Group, replica: Replica): number | undefined {
  return replica.role === 'unknown' ? undefined : Math.max(0, group.commit_index - replica.applied_index);
}

export function largestLag(groups: readonly Group[]): number {
  return Math.max(0, ...groups.flatMap((g) => g.replicas.map((r) => lagOf(g, r) ?? 0)));
}

export interface Trouble {
  severity: 'bad' | 'warn';
  text: string;
  /** The table that says more. */
  about: 'nodes' | 'groups';
  /** Since when, and whom it hurts. */
  incident?: Schemas['Incident'];
}

/** What an operator has to look at, the worst first. `lasting` has the incidents that are not over. */
export function troubles({ nodes, groups }: Cluster, lasting: readonly Schemas['Incident'][] = []): Trouble[] {
  const bad: Trouble[] = [];
  const warn: Trouble[] = [];
  const incidentOf = (kind: string, of: string | number) => lasting.find((i) => i.kind === kind && i.of.includes(String(of)));
  const away = new Set(nodes.filter((n) => n.state !== 'alive').map((n) => n.id));
  // Groups that have lost most of their replicas can't elect a leader: that is one trouble, not many.
  const lost = groups.filter((g) => g.leader === null && 2 * g.replicas.filter((r) => away.has(r.node)).length >= g.replicas.length && away.size > 0);
  if (lost[0] !== undefined) bad.push({ severity: 'bad', about: 'nodes', incident: incidentOf('outage', lost[0].id), text: text.outage(away.size, nodes.length, lost.filter((g) => g.id !== 0 || lost.length === 1).map((g) => formatMidSentence(groupName(g))).join(', ')) });
  for (const group of groups) {
    if (group.leader === null && !lost.includes(group)) bad.push({ severity: 'bad', about: 'groups', incident: incidentOf('outage', group.id), text: text.noLeader(groupName(group)) });
  }
  for (const node of nodes) {
    if (node.state !== 'alive' && lost.length === 0) bad.push({ severity: 'bad', about: 'nodes', incident: incidentOf('node', node.id), text: text.nodeAway(node.id, text.states[node.state].toLowerCase()) });
    // In an outage no node is ready, and the outage says why.
    if (node.not_ready !== undefined && lost.length === 0) bad.push({ severity: 'bad', about: 'nodes', text: watchText.notReady(node.id, node.not_ready) });
    if (node.unsendable_mails !== undefined) warn.push({ severity: 'warn', about: 'nodes', text: watchText.unsendable(node.id, formatCount(node.unsendable_mails), node.unsendable_mails === 1) });
  }
  for (const group of groups) {
    for (const replica of group.replicas) {
      const lag = lagOf(group, replica);
      if (replica.damage !== undefined) bad.push({ severity: 'bad', about: 'groups', text: text.damaged(groupName(group), replica.node) });
      // Of a node that is away it is said already.
      if (lag === undefined && !away.has(replica.node)) warn.push({ severity: 'warn', about: 'groups', text: text.unreachable(groupName(group), replica.node) });
      if (lag !== undefined && lag >= laggingEntries) warn.push({ severity: 'warn', about: 'groups', text: text.lagging(groupName(group), replica.node, formatCount(lag)) });
    }
  }
  for (const incident of lasting) {
    const { kind, of: [node = ''] } = incident;
    if (kind === 'disk' || kind === 'clock' || kind === 'certificates' || kind === 'backups') warn.push({ severity: 'warn', about: 'nodes', incident, text: text.own[kind](node) });
  }
  return [...bad, ...warn];
}

export interface Outage {
  /** The groups without a leader. */
  groups: string;
  /** Whether one of them holds tenants. */
  checkouts: boolean;
  /** The nodes that a group lacks for a majority; empty: all have theirs. */
  missing: string;
}

/** What can't be written to now; undefined while every group has a leader. */
export function outageOf({ nodes, groups }: Cluster): Outage | undefined {
  const leaderless = groups.filter((g) => g.leader === null);
  if (leaderless.length === 0) return undefined;
  const states = new Map(nodes.map((n) => [n.id, n.state]));
  const missing = leaderless.flatMap((g) => {
    const voters = g.replicas.filter((r) => r.role !== 'learner');
    const gone = voters.filter((r) => r.role === 'unknown' || states.get(r.node) !== 'alive');
    return 2 * gone.length >= voters.length ? gone.map((r) => r.node) : [];
  });
  const holding = leaderless.filter((g) => g.id !== 0);
  return { groups: holding.map((g) => formatMidSentence(groupName(g))).join(', '), checkouts: holding.length > 0, missing: [...new Set(missing)].toSorted().join(', ') };
}

/** The shortest of some periods, in hours, that shows the latest outage from its start. Without one it is 24, or less for a cluster that is only `knownSince` then. */
export function fittingHours(periods: readonly number[], incidents: readonly Schemas['Incident'][], now: number, knownSince = 0): number {
  const covering = (from: number): number => periods.find((hours) => now - from < hours * 3_600_000) ?? Math.max(...periods);
  const began = Math.max(...incidents.filter((i) => i.kind === 'outage' || i.failed_requests > 0 || (i.kind === 'node' && i.to === null)).map((i) => Date.parse(i.from)));
  return Number.isFinite(began) ? covering(began) : Math.min(24, covering(knownSince));
}

/** The steps of a chart since a time. The one before stays, so that there is a line to draw. */
export function stepsSince<T extends { from: string }>(steps: readonly T[], since: number): T[] {
  return steps.slice(Math.max(0, steps.findLastIndex((step) => Date.parse(step.from) <= since) - 1));
}
