import { Avatar, Menu, Text, UnstyledButton } from '@mantine/core';
import { IconLanguage, IconLogout, IconUserCircle } from '@tabler/icons-react';
import { Link } from 'react-router';

import { notifyFailure } from '../api/hooks';
import { useSession } from '../api/session';
import { chooseLanguage, languageNames, otherLanguage } from '../language';
import { text } from '../text/common';
import { logOut } from './log-out';
import { useMailLanguage } from './mail-language';

export function UserMenu() {
  const user = useSession().data?.user;
  useMailLanguage(user);
  const name = user?.name ?? text.sites.admin;
  return (
    <Menu position="bottom-end" width={240}>
      <Menu.Target>
        <UnstyledButton aria-label={`${text.shell.accountMenu(name)}, ${initialsOf(name)}`} style={{ borderRadius: '50%' }}>
          <Avatar size={34} radius="xl" color="accent" variant="filled" alt="">{initialsOf(name)}</Avatar>
        </UnstyledButton>
      </Menu.Target>
      <Menu.Dropdown>
        {user !== undefined && (
          <>
            <Menu.Label>
              <Text size="sm" fw={600} c="var(--mantine-color-text)" truncate>{user.name}</Text>
              <Text size="xs" truncate>{user.email}</Text>
            </Menu.Label>
            <Menu.Item component={Link} to="/account" leftSection={<IconUserCircle size={16} />}>{text.shell.account}</Menu.Item>
          </>
        )}
        <Menu.Item lang={otherLanguage} leftSection={<IconLanguage size={16} />} onClick={() => chooseLanguage(otherLanguage)}>{languageNames[otherLanguage]}</Menu.Item>
        <Menu.Divider />
        <Menu.Item leftSection={<IconLogout size={16} />} onClick={() => void logOut().catch(notifyFailure)}>{text.shell.logout}</Menu.Item>
      </Menu.Dropdown>
    </Menu>
  );
}

/** They are in the button's name too, so that voice control finds it by what it shows. */
function initialsOf(name: string): string {
  const words = name.trim().split(/\s+/).map((word) => Array.from(word));
  return (words.length > 1 ? [words[0]?.[0], words.at(-1)?.[0]] : words.flat().slice(0, 2)).join('').toUpperCase();
}
