import { QueryClient, type InvalidateOptions, type InvalidateQueryFilters, type Query, type QueryKey } from '@tanstack/react-query';

/**
 * An invalidation restarts a read that is in flight, unless it is a query's first. That one's answer would count as
 * fresh although it may predate the change. This client lets it finish, so that the page shows something, and reads again.
 */
export class FreshClient extends QueryClient {
  override async invalidateQueries<K extends QueryKey = QueryKey>(filters?: InvalidateQueryFilters<K>, options?: InvalidateOptions): Promise<void> {
    const first = this.getQueryCache().findAll({ ...filters, fetchStatus: 'fetching' }).filter(({ state }) => state.data === undefined);
    const readAgain = async (query: Query): Promise<void> => {
      await Promise.allSettled([query.promise]);
      await super.invalidateQueries({ ...filters, predicate: (other) => other === query }, { cancelRefetch: false });
    };
    await Promise.all([super.invalidateQueries(filters, options), ...first.map(readAgain)]);
  }
}

/** Changes the cached data below a key, and the answers that are on their way, which may predate the change. */
export function patch<T>(client: QueryClient, queryKey: QueryKey, change: (data: T) => T): void {
  for (const query of client.getQueryCache().findAll({ queryKey })) {
    const apply = (): void => void client.setQueryData<T>(query.queryKey, (data) => (data === undefined ? data : change(data)));
    apply();
    if (query.state.fetchStatus === 'fetching') query.promise?.then(apply, () => undefined); // the query reports its failure
  }
}
