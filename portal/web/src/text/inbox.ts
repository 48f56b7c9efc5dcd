import { inLanguage } from '../language';

const en = {
  title: 'Today',
  calm: 'Nothing needs your attention.',
  loading: 'Loading what needs your attention',
  severity: { urgent: 'Urgent', warning: 'Soon', info: 'For your information' },
  since: (time: string) => `since ${time}`,
  more: (count: string) => `Show ${count} more`,
  fewer: 'Show fewer',
  omitted: (count: string) => `and ${count} more`,
};

const de: typeof en = {
  title: 'Heute',
  calm: 'Es gibt nichts zu tun.',
  loading: 'Aufgaben werden geladen',
  severity: { urgent: 'Dringend', warning: 'Demnächst', info: 'Zur Information' },
  since: (time) => `seit ${time}`,
  more: (count) => `${count} weitere anzeigen`,
  fewer: 'Weniger anzeigen',
  omitted: (count) => `und ${count} weitere`,
};

export const inboxText = inLanguage({ en, de });
