import { inLanguage } from '../language';

const en = {
  title: 'Get started',
  progress: (done: number, all: number) => `${done} of ${all} done`,
  done: 'Done',
};

const de: typeof en = {
  title: 'Erste Schritte',
  progress: (done, all) => `${done} von ${all} erledigt`,
  done: 'Erledigt',
};

export const firstStepsText = inLanguage({ en, de });
