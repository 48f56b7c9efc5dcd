// What was typed into forms and not sent yet. It is in the tab's storage, so it goes when the tab is closed.

const prefix = 'cloudlicenses.draft.';

/** Fields of such a name are never stored. */
const secretField = /password|secret|token/i;

/** JSON has no NaN, which is the value of a number that could not be read. */
const notANumber = '\u0000NaN';

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

// A draft may be of an older portal, whose form had other fields.
function fill(empty: unknown, stored: unknown): unknown {
  if (stored === undefined || (Array.isArray(empty) && !Array.isArray(stored))) return empty;
  if (!isRecord(empty)) return stored;
  if (!isRecord(stored)) return empty;
  return Object.fromEntries(Object.keys({ ...empty, ...stored }).map((field) => [field, fill(empty[field], stored[field])]));
}

/** The empty form with what was kept of it. */
export function readDraft<T extends object>(key: string, empty: T): T {
  try {
    return fill(empty, JSON.parse(sessionStorage.getItem(prefix + key) ?? '{}', (_, value: unknown) => (value === notANumber ? NaN : value))) as T;
  } catch {
    return empty; // the browser forbids storage
  }
}

/** Keeps a form's values, or with null forgets them. */
export function keepDraft(key: string, values: object | null): void {
  try {
    if (values === null) sessionStorage.removeItem(prefix + key);
    else sessionStorage.setItem(prefix + key, JSON.stringify(values, (field, value: unknown) => (secretField.test(field) ? undefined : Number.isNaN(value) ? notANumber : value)));
  } catch {
    // Storage is full or forbidden: the form works without.
  }
}

/** Leaves nothing for the next person at this tab. */
export function forgetDrafts(): void {
  try {
    for (const key of Object.keys(sessionStorage)) if (key.startsWith(prefix)) sessionStorage.removeItem(key);
  } catch {
    // Without storage there are none.
  }
}
