import { Skeleton } from '@mantine/core';
import type { UseQueryResult } from '@tanstack/react-query';

import type { Problem } from '../../../api/problem';
import { ProblemAlert } from '../../../parts/ProblemAlert';

/** Stands for what a query has not brought. */
export function Pending({ query, height = 480 }: { query: UseQueryResult<unknown, Problem>; height?: number }) {
  return query.error === null ? <Skeleton h={height} /> : <ProblemAlert error={query.error} onRetry={() => void query.refetch()} />;
}
