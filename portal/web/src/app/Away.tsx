import { IconPlugConnectedX } from '@tabler/icons-react';
import { useEffect } from 'react';

import { meKey, queryClient } from '../api/hooks';
import { useReach } from '../api/reach';
import { Notice } from '../parts/Notice';
import { text } from '../text/common';

/** How often a server that is away is asked again. */
const askMillis = 5_000;

// Who asks anew does not give up on an answer that is on its way.
const patient = { cancelRefetch: false };

function ask(): void {
  void queryClient.refetchQueries({ queryKey: meKey }, patient);
}

/** Above every page of a portal without a stream of events, while the server does not answer. */
export function Away() {
  const reached = useReach();
  useEffect(() => {
    if (reached === 'here') return undefined;
    ask(); // the answer that is missing may just take long
    if (reached === 'doubted') return undefined;
    const asking = setInterval(ask, askMillis);
    return () => {
      clearInterval(asking);
      void queryClient.invalidateQueries({}, patient); // what failed meanwhile, and what has changed
    };
  }, [reached]);
  if (reached !== 'away') return null;
  return <Notice mood="bad" title={text.away.title} icon={<IconPlugConnectedX />}>{text.away.text}</Notice>;
}
