import { Stack, Text, Title } from '@mantine/core';

import { notifyFailure } from '../../api/hooks';
import { useSession } from '../../api/session';
import { logOut } from '../../app/log-out';
import { text } from '../../text/common';
import { passkeysText } from '../../text/passkeys';
import { SetUpFactor } from './FactorModal';

/** In place of every page: the account demands a second factor that its user does not have yet. */
export default function NeedsFactor() {
  const passkeys = useSession().data?.user?.passkeys ?? 0;
  return (
    <Stack component="main" maw={440} mx="auto" px="md" py={64} gap="md">
      <Title order={1}>{text.account.factorTitle}</Title>
      <Text c="dimmed">{text.account.factorNeeded}{passkeys > 0 && ` ${passkeysText.inPlaceOfFactor}`}</Text>
      <div className="card" style={{ padding: 16 }}>
        <SetUpFactor cancel={text.shell.logout} onCancel={() => void logOut().catch(notifyFailure)} />
      </div>
    </Stack>
  );
}
