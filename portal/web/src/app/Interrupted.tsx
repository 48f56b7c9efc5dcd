import { useLive } from '../live/live';
import { Notice } from '../parts/Notice';
import { text } from '../text/common';

/** Above every page while nobody in the company can check out. */
export function Interrupted() {
  if (!useLive().interrupted) return null;
  return <Notice mood="bad" title={text.interrupted.title}>{text.interrupted.text}</Notice>;
}
