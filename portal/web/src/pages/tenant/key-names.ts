import { useMemo } from 'react';

import { api } from '../../api/client';
import { useList } from '../../api/hooks';
import { useMay } from '../../api/session';
import type { Key } from './data';

// Ten thousand keys are a hundred requests, and a key keeps its name.
const namesMillis = 300_000;

/** The names of the keys' applications, and a filter's options. Who may not see keys gets their ids. */
export function useKeyNames(): { keyName: (id: string) => string; keyOptions: { value: string; label: string }[] } {
  const { items } = useList<Key>(['keys'], (query, signal) => api.GET('/api/v1/keys', { params: { query }, signal }), { enabled: useMay('view_keys'), staleTime: namesMillis });
  return useMemo(() => {
    const names = new Map(items.map((k) => [k.key_id, k.app_name || k.key_id] as const));
    return { keyName: (id) => names.get(id) ?? id, keyOptions: [...names].map(([value, label]) => ({ value, label })) };
  }, [items]);
}
