import type { ReactNode } from 'react';

import { withProof } from '../../api/hooks';
import { isProblem, type Answer, type Problem } from '../../api/problem';

/** Something to do with each of the selected rows, after one confirmation. */
export interface BulkAction<T> {
  /** On the buttons: "Revoke". */
  label: string;
  /** "Revoke 3 keys?" */
  question: (count: number) => string;
  /** What happens, and what stays. */
  text: ReactNode;
  /** "3 keys revoked" */
  done: (count: number) => string;
  /** Other rows are skipped. */
  applies?: (row: T) => boolean;
  run: (row: T) => Promise<Answer<unknown>>;
  /** The queries to read anew, as for `useWrite`. */
  stale: readonly string[];
  danger?: boolean;
  /** The number of rows has to be typed, as a name has to be for one row. */
  typed?: boolean;
}

/** How far an action has come. Rows that are in neither list were not attempted. */
export interface Outcome<T> {
  done: T[];
  failed: { row: T; problem: Problem }[];
}

const atOnce = 4;

/** Whether the remaining rows would fare no better: the session, the role, a rate limit or the cluster is in the way. */
function stopsAll(problem: Problem): boolean {
  return problem.unsettled || problem.status === 401 || problem.status === 429 || problem.code === 'forbidden_role';
}

/** Runs an action on rows, a few at a time, until all are tried or `stop` is signaled. */
export async function runOnRows<T>(rows: readonly T[], run: BulkAction<T>['run'], stop: AbortSignal, onProgress: (tried: number) => void): Promise<Outcome<T>> {
  const outcome: Outcome<T> = { done: [], failed: [] };
  let halted = false;
  const attempt = async (row: T): Promise<void> => {
    try {
      await withProof(() => run(row));
      outcome.done.push(row);
    } catch (error) {
      if (!isProblem(error)) throw error;
      outcome.failed.push({ row, problem: error });
      halted ||= stopsAll(error);
    }
    onProgress(outcome.done.length + outcome.failed.length);
  };
  const work = async (queue: IterableIterator<T>): Promise<void> => {
    for (const row of queue) {
      if (halted || stop.aborted) return;
      // oxlint-disable-next-line no-await-in-loop
      await attempt(row);
    }
  };
  // The first goes alone, so that a proof of identity is asked for once.
  await work(rows.slice(0, 1).values());
  const rest = rows.slice(1).values();
  await Promise.all(Array.from({ length: atOnce }, () => work(rest)));
  return outcome;
}
