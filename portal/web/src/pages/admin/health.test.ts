import { expect, test } from 'vitest';

import { fittingHours, lagOf, largestLag, laggingEntries, outageOf, stepsSince, troubles, type Cluster, type Group, type Node } from './health';

const node = (id: string, state: Node['state'] = 'alive'): Node => ({ id, state, http: '', region: 'eu', zone: 'a', version: '1' });
const group = (id: number, leader: string | null, applied: readonly number[]): Group => ({
  id,
  kind: id === 0 ? 'directory' : 'license',
  leader,
  term: 2,
  commit_index: 5_000,
  replicas: applied.map((at, i) => ({ node: `n${i + 1}`, role: at < 0 ? 'unknown' : `n${i + 1}` === leader ? 'leader' : 'follower', applied_index: Math.max(0, at) })),
});

test('a cluster that is well has no troubles', () => {
  const well: Cluster = { nodes: [node('n1'), node('n2')], groups: [group(0, 'n1', [5_000, 4_990]), group(1, 'n2', [4_999, 5_003])] };
  expect(troubles(well)).toEqual([]);
  expect(largestLag(well.groups)).toBe(10);
  const disk = { kind: 'disk' as const, of: ['n2'], from: '2026-12-24T20:00:00Z', to: null, failed_requests: 0, tenants_hurt: 0, hurt_most: [] };
  expect(troubles(well, [disk]).map((t) => [t.text, t.incident])).toEqual([[expect.stringMatching(/^The disk of n2 is nearly full/), disk]]);
});

test('a node that follows its leaders is a trouble if it isn’t ready, or can’t send the mail that waits', () => {
  const nodes = [{ ...node('n1'), unsendable_mails: 2 }, { ...node('n2'), not_ready: 'this node can\'t reach n1' }];
  expect(troubles({ nodes, groups: [group(1, 'n1', [5_000, 5_000])] }).map((t) => [t.severity, t.text])).toEqual([
    ['bad', 'Node n2 is not ready: this node can\'t reach n1.'],
    ['warn', expect.stringMatching(/^2 emails wait, because node n1 has no way to send email.*--smtp-addr/)],
  ]);
});

test('a damaged replica is a trouble', () => {
  const damaged: Group = { ...group(1, 'n1', []), replicas: [{ node: 'n1', role: 'leader', applied_index: 5_000, damage: '000014.sst' }] };
  expect(troubles({ nodes: [node('n1')], groups: [damaged] }).map((t) => t.text)).toEqual([expect.stringMatching(/on n1 is damaged/)]);
});

test('a group without leader comes before a replica that lags', () => {
  const found = troubles({
    nodes: [node('n1'), node('n2')],
    groups: [group(1, 'n1', [5_000, 5_000 - laggingEntries]), group(2, null, [5_000, 5_000])],
  });
  expect(found.map((t) => t.severity)).toEqual(['bad', 'warn']);
  expect(found[0]?.text).toContain('License group 2 has no leader');
  expect(found[1]?.text).toContain('on n2 is 1,000 entries behind');
});

test('a node that is away is told once, and its replicas are no troubles of their own', () => {
  const lost = group(1, 'n1', [5_000, -1]);
  expect(troubles({ nodes: [node('n1'), node('n2', 'dead')], groups: [lost] }).map((t) => t.text)).toEqual([expect.stringMatching(/^Node n2 is dead/)]);
  expect(troubles({ nodes: [node('n1'), node('n2')], groups: [lost] }).map((t) => t.text)).toEqual(['The replica of License group 1 on n2 does not answer.']);
  expect(lost.replicas.map((r) => lagOf(lost, r))).toEqual([0, undefined]);
});

test('most nodes being away is one trouble, which says what it means', () => {
  const groups = [group(0, null, [5_000, -1, -1]), group(1, null, [5_000, -1, -1])];
  const found = troubles({ nodes: [node('n1'), node('n2', 'dead'), node('n3', 'suspect')], groups });
  expect(found.map((t) => t.text)).toEqual([expect.stringMatching(/^2 of 3 nodes are down: nobody can check out in license group 1 /)]);
});

test('an outage names the nodes that a majority lacks', () => {
  const nodes = [node('n1'), node('n2', 'dead'), node('n3', 'dead')];
  expect(outageOf({ nodes, groups: [group(1, 'n1', [1, 1, 1])] })).toBeUndefined();
  expect(outageOf({ nodes, groups: [group(0, null, [1, -1, -1]), group(1, null, [1, -1, -1])] })).toMatchObject({ checkouts: true, missing: 'n2, n3' });
  expect(outageOf({ nodes: ['n1', 'n2', 'n3'].map((id) => node(id)), groups: [group(0, null, [1, 1, -1])] })).toMatchObject({ checkouts: false, missing: '' });
});

test('the period fits the latest outage', () => {
  const outage = { kind: 'outage' as const, of: ['1'], from: '2026-12-24T20:00:00Z', to: null, failed_requests: 0, tenants_hurt: 0, hurt_most: [] };
  const after = (hours: number) => fittingHours([1, 6, 24], [outage], Date.parse(outage.from) + hours * 3_600_000);
  expect([after(0.1), after(2), after(30), fittingHours([1, 6, 24, 168], [], Date.now())]).toEqual([1, 6, 24, 24]);
});

test('the charts of a new cluster begin at its start', () => {
  const hour = 3_600_000;
  expect([0.1, 2, 7, 30].map((age) => fittingHours([1, 6, 24, 168], [], (100 + age) * hour, 100 * hour))).toEqual([1, 6, 24, 24]);
  const steps = [1, 2, 3, 4].map((h) => ({ from: new Date(h * hour).toISOString() }));
  expect([0, 3.5, 4.5].map((h) => stepsSince(steps, h * hour))).toEqual([steps, steps.slice(1), steps.slice(2)]);
});
