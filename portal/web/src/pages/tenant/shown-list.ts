import type { UseQueryResult } from '@tanstack/react-query';

import { listOf, type List } from '../../api/hooks';
import type { Problem } from '../../api/problem';

/** A list that is here as a whole. */
export function useShownList<T>(query: UseQueryResult<unknown, Problem>, items: readonly T[], pageSize = 25): List<T> {
  return { ...listOf(query, items as T[]), pageSize };
}

/** The same for a second list on a page. */
export function useSideList<T>(query: UseQueryResult<unknown, Problem>, items: readonly T[], pageSize = 10): List<T> {
  return useShownList(query, items, pageSize);
}
