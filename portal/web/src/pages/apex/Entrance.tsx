import { Text } from '@mantine/core';

import { apexText as text } from '../../text/apex';
import { OpenPage } from '../shared/OpenPage';
import { FindTenant } from './FindTenant';

/** The front page of a server without sign-ups. */
export default function Entrance() {
  return (
    <OpenPage title={text.find.title}>
      <FindTenant main />
      <Text size="sm" c="dimmed">{text.find.noAccount}</Text>
    </OpenPage>
  );
}
