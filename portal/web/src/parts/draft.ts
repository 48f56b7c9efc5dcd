import { useCallback, useEffect, useRef, useState, type Dispatch, type SetStateAction } from 'react';

import { keepDraft, readDraft } from '../api/drafts';
import { useSession } from '../api/session';

/**
 * `useState` for a form that survives a reload of its tab. Call `forget` when it has been sent.
 * A form that a link fills in has the link's parameters in its `name`, which must not change while it is shown.
 */
export function useDraft<T extends object>(name: string, empty: () => T): [values: T, set: Dispatch<SetStateAction<T>>, forget: () => void] {
  const session = useSession().data;
  const [key] = useState(() => JSON.stringify([session?.vendorId, session?.user?.id, name]));
  const [values, set] = useState(() => readDraft(key, empty()));
  const kept = useRef(values);
  useEffect(() => {
    if (values === kept.current) return;
    kept.current = values;
    keepDraft(key, values);
  }, [key, values]);
  return [values, set, useCallback(() => keepDraft(key, null), [key])];
}
