import '@mantine/spotlight/styles.layer.css';

import { ActionIcon, Kbd, Loader, Text, UnstyledButton } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { Spotlight, spotlight } from '@mantine/spotlight';
import { IconSearch } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useEffect, useState } from 'react';
import { useNavigate } from 'react-router';

import { may, useSession } from '../api/session';
import { text } from '../text/common';
import { findText } from '../text/find';
import { entriesOf } from './navigation';
import type { Found, SiteDefinition } from './pages';

/** Opens the palette, for those who do not know Ctrl-K. */
export function PaletteButton() {
  return (
    <>
      <UnstyledButton visibleFrom="md" onClick={spotlight.open} className="card" px="sm" h={34} w={240} aria-keyshortcuts="Control+K" style={{ display: 'flex', alignItems: 'center', gap: 8 }}>
        <IconSearch size={15} aria-hidden />
        <Text size="sm" c="dimmed" flex={1} truncate>{findText.search}</Text>
        <Kbd size="xs" aria-hidden>{text.shell.searchKeys}</Kbd>
      </UnstyledButton>
      <ActionIcon hiddenFrom="md" variant="default" size="lg" aria-label={text.shell.searchShort} onClick={spotlight.open}><IconSearch size={18} stroke={1.6} /></ActionIcon>
    </>
  );
}

const typingMillis = 150;
const leastTyped = 2;
const mostTyped = 300;

/** Ctrl-K: the pages and quick actions that the role permits, and what the site's finder finds. */
export function Palette({ definition }: { definition: SiteDefinition }) {
  const session = useSession().data;
  const navigate = useNavigate();
  const [typed, setTyped] = useState('');
  const query = typed.trim();
  const { found, searching, error } = useFound(definition.finder, query);
  const own: Found[] = [
    ...entriesOf(definition.pages, session).flatMap((entry) => entry.tabs.map((tab, i) => {
      // The first tab goes by its entry's name, because several entries begin with an Overview.
      const [label, other] = i === 0 ? [entry.label, tab.label] : [tab.label, entry.label];
      return { group: text.shell.pages, label, description: other === label ? undefined : other, icon: entry.icon, to: tab.to };
    })),
    ...definition.actions.filter((a) => may(session, a.permission)).map((a) => ({ group: text.shell.actions, label: a.label, icon: a.icon, to: a.to })),
  ];
  const matches = (words = ''): boolean => words.toLowerCase().includes(query.toLowerCase());
  const all = [...own.filter((f) => matches(f.label)), ...own.filter((f) => !matches(f.label) && matches(f.description)), ...found];
  // Enter opens the first result, also if it is pressed before that has come.
  const [entered, setEntered] = useState(false);
  const first = all[0]?.to;
  useEffect(() => {
    if (!entered || first === undefined) return;
    spotlight.close();
    void navigate(first);
  }, [entered, first, navigate]);
  const change = (now: string): void => {
    setTyped(now);
    setEntered(false);
  };
  return (
    <Spotlight.Root shortcut={['mod + K']} tagsToIgnore={[]} scrollable query={typed} onQueryChange={change} onSpotlightClose={() => setEntered(false)} attributes={{ content: { 'aria-label': text.shell.searchShort } }}>
      <Spotlight.Search
        leftSection={searching ? <Loader size={16} aria-hidden /> : <IconSearch size={18} aria-hidden />}
        placeholder={findText.search}
        aria-label={findText.search}
        maxLength={mostTyped}
        onKeyDown={(e) => e.key === 'Enter' && !e.nativeEvent.isComposing && document.querySelector('[data-action][data-selected]') === null && setEntered(true)}
      />
      <Spotlight.ActionsList>
        {[...new Set(all.map((f) => f.group))].map((group) => (
          <Spotlight.ActionsGroup key={group} label={group}>
            {all.filter((f) => f.group === group).map((f) => (
              <Spotlight.Action key={`${f.to} ${f.label}`} label={f.label} description={f.description} leftSection={<f.icon size={18} stroke={1.6} />} style={{ overflowWrap: 'anywhere' }} onClick={() => void navigate(f.to)} />
            ))}
          </Spotlight.ActionsGroup>
        ))}
        <div aria-live="polite">
          {error !== null && <Spotlight.Empty>{findText.failed(error.message)}</Spotlight.Empty>}
          {error === null && all.length === 0 && <Spotlight.Empty>{searching ? findText.searching : findText.nothing}</Spotlight.Empty>}
        </div>
      </Spotlight.ActionsList>
    </Spotlight.Root>
  );
}

/** What a finder finds for the typed words. Results of earlier words are not shown: Enter would open the wrong one. */
function useFound(finder: SiteDefinition['finder'], query: string): { found: Found[]; searching: boolean; error: Error | null } {
  const [settled] = useDebouncedValue(query, typingMillis);
  const searches = finder !== undefined && query.length >= leastTyped;
  const { data, error } = useQuery({
    queryKey: ['found', query],
    queryFn: async ({ signal }) => (await finder?.())?.find(query, signal) ?? [],
    enabled: searches && settled === query,
    staleTime: 0,
    gcTime: 0,
  });
  return { found: data ?? [], searching: searches && data === undefined && error === null, error };
}
