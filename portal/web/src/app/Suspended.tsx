import { IconPlayerPause } from '@tabler/icons-react';

import { useSession } from '../api/session';
import { Notice } from '../parts/Notice';
import { text } from '../text/common';

/** Above every page of a company that the operator has suspended. */
export function Suspended() {
  if (useSession().data?.suspended !== true) return null;
  return <Notice mood="warn" title={text.suspended.title} icon={<IconPlayerPause />}>{text.suspended.text}</Notice>;
}
