import { inLanguage } from '../language';

const en = {
  title: 'Weekly email',
  label: 'Send me what needs attention on Monday mornings',
  hint: 'You get no email in a week when there is nothing to say.',
  on: 'The weekly email is on.',
  off: 'The weekly email is off.',
};

const de: typeof en = {
  title: 'Wöchentliche E-Mail',
  label: 'Montagmorgens senden, was ansteht',
  hint: 'Steht nichts an, erhalten Sie keine E-Mail.',
  on: 'Die wöchentliche E-Mail ist eingeschaltet.',
  off: 'Die wöchentliche E-Mail ist ausgeschaltet.',
};

export const weeklyMailText = inLanguage({ en, de });
