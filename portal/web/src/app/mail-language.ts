import { useEffect } from 'react';

import { api, type Schemas } from '../api/client';
import { language } from '../language';

/** Keeps a user's mails in the language in which they last opened the portal. */
export function useMailLanguage(user: Schemas['User'] | undefined): void {
  const { id, language: stored = 'en' } = user ?? {};
  useEffect(() => {
    if (id === undefined || seen.has(id)) return;
    seen.add(id);
    if (stored !== language) api.PATCH('/api/v1/me', { body: { language } }).catch(() => undefined); // the next visit tries again
  }, [id, stored]);
}

// Once for each user: two open tabs of different languages must not take turns.
const seen = new Set<string>();
