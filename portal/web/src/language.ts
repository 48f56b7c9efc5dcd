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

/** Picks the texts of the portal's language. The compiler makes German have all that English has. */
export function inLanguage<T>(texts: { en: T; de: NoInfer<T> }): T {
  return texts[language];
}
