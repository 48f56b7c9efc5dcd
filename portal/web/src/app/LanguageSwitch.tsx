import { Button } from '@mantine/core';

import { chooseLanguage, languageNames, otherLanguage } from '../language';

/** Leads to the other language, on pages without the user's menu. */
export function LanguageSwitch({ query }: { query?: string | undefined }) {
  return (
    <Button variant="default" h={34} px="xs" fw={500} flex="none" lang={otherLanguage} onClick={() => chooseLanguage(otherLanguage, query)}>
      {languageNames[otherLanguage]}
    </Button>
  );
}
