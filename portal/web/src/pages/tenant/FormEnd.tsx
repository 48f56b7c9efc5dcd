import { Button, Group, Text } from '@mantine/core';

import type { Problem } from '../../api/problem';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { text } from '../../text/common';

/**
 * The refusal and the buttons of a dialog that changes one entry of a list. The API points into
 * the whole list ("reserve/3/seats"), which tells a person nothing: only what is wrong is said.
 */
export function FormEnd({ error, ready, busy, action = text.actions.save, onClose }: { error: Problem | null; ready: boolean; busy: boolean; action?: string; onClose: () => void }) {
  const wrong = [...new Set(error?.fields.values())];
  return (
    <>
      {error !== null && (wrong.length === 0 ? <ProblemAlert error={error} /> : <Text size="sm" role="alert" c="var(--portal-bad)">{wrong.join('. ')}.</Text>)}
      <Group justify="flex-end" gap="xs">
        <Button variant="default" onClick={onClose}>{text.actions.cancel}</Button>
        <Button type="submit" disabled={!ready} loading={busy}>{action}</Button>
      </Group>
    </>
  );
}
