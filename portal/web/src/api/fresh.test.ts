import { QueryObserver } from '@tanstack/react-query';
import { expect, onTestFinished, test } from 'vitest';

import { FreshClient, patch } from './fresh';

const queryKey = ['users'];

/** A page that shows a list, and the reads that the server has yet to answer. */
function openList() {
  const client = new FreshClient();
  const reads: ((names: string[]) => void)[] = [];
  const page = new QueryObserver(client, { queryKey, staleTime: Infinity, queryFn: () => new Promise<string[]>((answer) => reads.push(answer)) });
  onTestFinished(page.subscribe(() => undefined));
  return { client, reads, page, shown: () => page.getCurrentResult().data };
}

test('writes during the first read of a list have it read once more', async () => {
  const { client, reads, shown } = openList();
  const written = Promise.all([client.invalidateQueries({ queryKey }), client.invalidateQueries({ queryKey })]);
  reads[0]?.(['ann']);
  await expect.poll(() => reads.length).toBe(2);
  expect(shown()).toEqual(['ann']);
  reads[1]?.(['ann', 'bob']);
  await written;
  expect(shown()).toEqual(['ann', 'bob']);
  expect(reads).toHaveLength(2);
});

test('in a tab that nobody uses, the list only becomes stale', async () => {
  const { client, reads, page } = openList();
  const told = client.invalidateQueries({ queryKey, refetchType: 'none' });
  reads[0]?.(['ann']);
  await told;
  expect(page.getCurrentResult().isStale).toBe(true);
  expect(reads).toHaveLength(1);
});

test('a late answer does not undo an event', async () => {
  const { client, reads, shown } = openList();
  patch<string[]>(client, queryKey, () => ['bob']);
  patch<string[]>(client, queryKey, () => ['cat']);
  reads[0]?.(['ann']);
  await expect.poll(shown).toEqual(['cat']);
});
