import { notifications } from '@mantine/notifications';
import {
  MutationCache,
  QueryCache,
  useInfiniteQuery,
  useMutation,
  useQuery,
  useQueryClient,
  type InfiniteData,
  type QueryClient,
  type QueryKey,
  type UseMutationResult,
  type UseQueryResult,
} from '@tanstack/react-query';
import { useEffect, useMemo, useState } from 'react';

import { FreshClient } from './fresh';
import { isProblem, unwrap, type Answer, type Problem } from './problem';
import { askProof, proofPath } from './proof';

// A query's key begins with the name of what is read ("users", "licenses"), so
// that a write or an event can say what is stale by that name alone.

export const meKey = ['me'] as const;

const maxRetries = 3;
/** Who would have to wait longer is told so instead of looking at a skeleton. */
const maxWaitSeconds = 5;

export function retryWhereItHelps(failures: number, error: unknown): boolean {
  return isProblem(error) && error.retryable && error.code !== 'login_locked' && error.retryAfterSeconds <= maxWaitSeconds && failures < maxRetries;
}

function retryDelay(failures: number, error: unknown): number {
  const wait = isProblem(error) ? error.retryAfterSeconds * 1000 : 0;
  return Math.max(wait, Math.min(250 * 2 ** failures, 4_000));
}

/** A session that ended, or a role that changed, is asked for again: it leads to the log-in, or shows what is allowed now. */
function onError(error: unknown): void {
  if (isProblem(error) && (error.status === 401 || error.code === 'forbidden_role')) {
    void queryClient.invalidateQueries({ queryKey: meKey });
  }
}

export const queryClient: QueryClient = new FreshClient({
  queryCache: new QueryCache({
    onError: (error, query) => {
      if (query.queryKey[0] !== meKey[0]) onError(error);
    },
  }),
  mutationCache: new MutationCache({ onError: (error, _v, _c, mutation) => {
    if (mutation.meta?.['open'] !== true) onError(error);
  } }),
  defaultOptions: {
    queries: { staleTime: 10_000, retry: retryWhereItHelps, retryDelay, refetchOnWindowFocus: true },
    mutations: { retry: false },
  },
});

/** Reads something by the API: useApi(['license', id], (signal) => api.GET(…, { signal })). */
export function useApi<T>(
  key: QueryKey,
  call: (signal: AbortSignal) => Promise<Answer<T>>,
  options: { enabled?: boolean; refetchInterval?: number | false; staleTime?: number } = {},
): UseQueryResult<T, Problem> {
  return useQuery<T, Problem>({ queryKey: key, queryFn: ({ signal }) => unwrap(call(signal)), ...options });
}

export interface Page<T> {
  items: T[];
  next_cursor: string | null;
}

/** The rows of a table. The table sorts, searches and pages them. */
export interface List<T> {
  items: T[];
  pending: boolean;
  fetching: boolean;
  error: Problem | null;
  retry: () => void;
  /** The server has rows that are not here. */
  more?: boolean;
  /** A search finds those too. */
  searchable?: boolean;
  /** Reads some of those; missing while they come by themselves, or if they can't be read. */
  loadMore?: () => void;
}

const noItems: never[] = [];

/** The list of rows that a query has brought. */
export function listOf<T>(query: UseQueryResult<unknown, Problem>, items: T[] = noItems, more = false): List<T> {
  return { items, more, pending: query.isPending, fetching: query.isFetching, error: query.error, retry: () => void query.refetch() };
}

interface ListOptions<T> {
  /** How many rows a request asks for. */
  limit?: number;
  /** How many rows are read before the user has to ask for more: `logRows` for a list without an end. */
  most?: number;
  enabled?: boolean;
  /** The list is read again and again while it has such an item: one that changes without an event. */
  pollWhile?: (item: T) => boolean;
  /** Otherwise it is read again at this interval. */
  refetchInterval?: number;
  staleTime?: number;
}

const pollMillis = 3000;
const wholeRows = 20_000;

/** How many rows of a log are read at a time. */
export const logRows = 500;

/** How far a list has been read. The cursor is empty at both ends. */
interface Place {
  cursor: string;
  requests: number;
}

/** Pages that are shown together: drawing a table takes longer than reading a page. */
interface Stretch<T> {
  items: T[];
  end: Place;
}

const stretchRequests = 20;

/** Reads the first page alone, and later as many as have been read before, but not past a multiple of `step`. */
async function readStretch<T>(call: (cursor: string) => Promise<Answer<Page<T>>>, from: Place, step: number): Promise<Stretch<T>> {
  const until = from.requests + Math.min(Math.max(1, from.requests), stretchRequests, step - (from.requests % step));
  const items: T[] = [];
  let end = from;
  do {
    // One page names the next.
    // oxlint-disable-next-line no-await-in-loop
    const page = await unwrap(call(end.cursor));
    items.push(...page.items);
    end = { cursor: page.next_cursor ?? '', requests: end.requests + 1 };
  } while (end.cursor !== '' && end.requests < until);
  return { items, end };
}

/** Reads a whole list, page after page; the first rows are shown while the others come. Filters belong into the key. */
export function useList<T>(
  key: QueryKey,
  call: (page: { cursor?: string; limit: number }, signal: AbortSignal) => Promise<Answer<Page<T>>>,
  { limit = 100, most = wholeRows, enabled = true, pollWhile, ...timing }: ListOptions<T> = {},
): List<T> {
  // Requests are counted, not rows: with a filter, the server may answer with an empty page and a cursor.
  const step = Math.ceil(most / limit);
  const { data, error, isPending, isFetching, isPlaceholderData, hasNextPage, isFetchNextPageError, fetchNextPage, refetch } = useInfiniteQuery<Stretch<T>, Problem, InfiniteData<Stretch<T>, Place>, QueryKey, Place>({
    queryKey: [...key, { limit }],
    queryFn: ({ pageParam: from, signal }) => readStretch((cursor) => call(cursor === '' ? { limit } : { cursor, limit }, signal), from, step),
    initialPageParam: { cursor: '', requests: 0 },
    getNextPageParam: ({ end }) => (end.cursor === '' ? undefined : end),
    placeholderData: (previous, former) => (sameSubject(former?.queryKey, key) ? previous : undefined),
    enabled,
    ...timing,
    ...(pollWhile && { refetchInterval: ({ state }) => (state.data?.pages.some((page) => page.items.some(pollWhile)) ? pollMillis : (timing.refetchInterval ?? false)) }),
  });
  // What one may no longer read is not shown either.
  const pages = error?.status === 401 || error?.status === 403 ? undefined : data?.pages;
  const items = useMemo(() => pages?.flatMap((page) => page.items) ?? noItems, [pages]);

  const subject = JSON.stringify(key);
  const [asked, setAsked] = useState({ subject, requests: 0 });
  const read = pages?.at(-1)?.end.requests ?? 0;
  const goesOn = enabled && hasNextPage && !isPlaceholderData && error === null && read < Math.max(step, asked.subject === subject ? asked.requests : 0);
  useEffect(() => {
    if (goesOn && !isFetching && read > 0) void fetchNextPage({ cancelRefetch: false });
  }, [goesOn, isFetching, read, fetchNextPage]);

  return {
    items,
    pending: isPending,
    fetching: isFetching || goesOn,
    error,
    retry: () => void (isFetchNextPageError ? fetchNextPage() : refetch()),
    more: hasNextPage,
    loadMore: hasNextPage && !goesOn && error === null ? () => setAsked({ subject, requests: read + step }) : undefined,
  };
}

/** Whether two keys name the same thing, by filters or pages that may differ: the old rows stay until the new ones are there. */
export function sameSubject(a: QueryKey | undefined, b: QueryKey): boolean {
  return a !== undefined && namesOf(a) === namesOf(b);
}

function namesOf(key: QueryKey): string {
  return JSON.stringify(key.filter((part) => typeof part !== 'object'));
}

/** Where a write's refusal is shown: by a notification, or by who asked. */
type Shown = 'notify' | 'self';

/**
 * A write whose answer is lost has no X-Min-Index to read it by, and the replica
 * that is asked may not have it yet: it has after this long, unless it is cut off.
 */
const replicaMillis = 1_000;

/** A list of thousands takes longer to read than anybody should wait for a dialog to close. */
const rereadMillis = 2_000;

/** Reads the named queries anew after a write, and waits a while for them. */
export async function readAnew(client: QueryClient, names: readonly string[]): Promise<void> {
  const read = Promise.all(names.map((name) => client.invalidateQueries({ queryKey: [name] })));
  await Promise.race([read, new Promise((resolve) => setTimeout(resolve, rereadMillis))]);
}

/** Makes a write, and once more after the user's proof of identity if the server asks for one. */
export async function withProof<T>(call: () => Promise<Answer<T>>): Promise<T> {
  try {
    return await unwrap(call());
  } catch (error) {
    if (!isProblem(error) || error.remedy !== proofPath || !(await askProof())) throw error;
    return unwrap(call());
  }
}

/**
 * Changes something by the API. What `stale` names is read anew before the
 * write counts as done, so that the page shows it at once.
 */
export function useWrite<V, T>(
  call: (variables: V) => Promise<Answer<T>>,
  {
    stale = [],
    done,
    failed = 'notify',
    open = false,
    onSuccess,
  }: {
    stale?: readonly string[];
    done?: string | ((data: T, variables: V) => string);
    failed?: Shown;
    /** A 401 is an answer here, not the end of a session. */
    open?: boolean;
    onSuccess?: (data: T, variables: V) => void;
  } = {},
): UseMutationResult<T, Problem, V> {
  const client = useQueryClient();
  return useMutation<T, Problem, V>({
    mutationFn: (variables) => withProof(() => call(variables)),
    meta: { open },
    onSuccess: async (data, variables) => {
      await readAnew(client, stale);
      if (done !== undefined) {
        notifications.show({ message: typeof done === 'string' ? done : done(data, variables), color: 'teal' });
      }
      onSuccess?.(data, variables);
    },
    onError: (problem) => {
      if (problem.unsettled) {
        const reread = (): void => {
          for (const name of stale) void client.invalidateQueries({ queryKey: [name] });
        };
        reread();
        setTimeout(reread, replicaMillis);
      }
      if (failed === 'notify') notifyProblem(problem);
    },
  });
}

/** For what is done aside from queries and writes: a bug stays one. */
export function notifyFailure(error: unknown): void {
  if (!isProblem(error)) throw error;
  notifyProblem(error);
}

export function notifyProblem(problem: Problem): void {
  notifications.show({
    title: problem.title,
    message: problem.requestId === '' ? problem.message : `${problem.message} (${problem.requestId})`,
    color: 'red',
    autoClose: 12_000,
  });
}
