// The portal's language. It is fixed while a page is open: choosing another loads the page again.

export const languages = ['en', 'de'] as const;
export type Language = (typeof languages)[number];

const storageKey = 'language';

function languageOf(tag: string | null): Language | undefined {
  return languages.find((known) => known === tag?.toLowerCase().split('-')[0]);
}

/**
 * The language that the user chose, else the first of the browser's that the portal has. The locale of
 * numbers and dates is of the same language, and of the browser's region if it names one.
 */
export function decideLanguage(chosen: string | null, preferred: readonly string[]): { language: Language; locale: string } {
  const language = [chosen, ...preferred].map(languageOf).find((known) => known !== undefined) ?? 'en';
  return { language, locale: preferred.find((tag) => languageOf(tag) === language) ?? language };
}

function chosenLanguage(): string | null {
  try {
    return localStorage.getItem(storageKey);
  } catch {
    return null; // the browser forbids storage
  }
}

export const { language, locale } = decideLanguage(chosenLanguage(), typeof navigator === 'undefined' ? [] : navigator.languages);

/** Each language in itself, so that those who can't read the page find theirs. */
export const languageNames: Readonly<Record<Language, string>> = { en: 'English', de: 'Deutsch' };

/** The language that a switch leads to. */
export const otherLanguage: Language = language === 'en' ? 'de' : 'en';

/** Keeps the choice in this browser, and loads the page in that language. `query` is what the page took out of its address. */
export function chooseLanguage(chosen: Language, query?: string): void {
  localStorage.setItem(storageKey, chosen);
  if (query !== undefined) window.history.replaceState(null, '', `?${query}`);
  window.location.reload();
}

/** Picks the texts of the portal's language. The compiler makes German have all that English has. */
export function inLanguage<T>(texts: { en: T; de: NoInfer<T> }): T {
  return texts[language];
}
