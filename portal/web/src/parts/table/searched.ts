import type { QueryKey } from '@tanstack/react-query';
import { useMemo } from 'react';

import { useList, type List, type Page } from '../../api/hooks';
import type { Answer } from '../../api/problem';
import { useFilters } from '../UrlFilters';

/**
 * `useList` for a long list that the API can search: as long as it is not here as a whole, what the server finds
 * for the table's search is added, so that nobody waits for the rows in between.
 */
export function useSearchedList<T>(
  key: QueryKey,
  call: (query: { cursor?: string; limit: number; q?: string }, signal: AbortSignal) => Promise<Answer<Page<T>>>,
  id: (row: T) => string,
  options: { refetchInterval?: number } = {},
): List<T> {
  const { q } = useFilters(['q']);
  const all = useList(key, call, options);
  const searches = q !== undefined && all.more === true;
  const found = useList<T>([...key, 'found', { q }], (page, signal) => call({ ...page, q }, signal), { enabled: searches, most: 100 });
  const items = useMemo(() => (searches ? [...new Map([...found.items, ...all.items].map((row) => [id(row), row])).values()] : all.items), [searches, found.items, all.items, id]);
  return { ...all, items };
}
