import { Button, Group } from '@mantine/core';
import { Link } from 'react-router';

import { api } from '../../api/client';
import { useApi } from '../../api/hooks';
import { useMay } from '../../api/session';
import { CopyIcon } from '../../parts/CopyIcon';
import { FirstSteps } from '../../parts/FirstSteps';
import { site } from '../../site';
import { homeText } from '../../text/home';

const text = homeText.steps;

/** What to do as long as there is no license. */
export function HomeSteps() {
  const managesKeys = useMay('manage_keys');
  const managesUsers = useMay('manage_users');
  const keys = useApi(['keys', 'any'], (signal) => api.GET('/api/v1/keys', { params: { query: { limit: 1 } }, signal }), { enabled: managesKeys });
  const users = useApi(['users', 'several'], (signal) => api.GET('/api/v1/users', { params: { query: { limit: 2 } }, signal }), { enabled: managesUsers });
  return (
    <FirstSteps
      steps={[
        {
          title: text.license,
          text: text.licenseText,
          done: false,
          action: <Group gap={4} h={30}><strong className="mono">{site.tenant}</strong><CopyIcon value={site.tenant} label={text.copyTenant} /></Group>,
        },
        {
          title: text.key,
          text: homeText.keysText,
          done: (keys.data?.items.length ?? 0) > 0,
          action: managesKeys && <Button size="xs" variant="default" component={Link} to="/keys?new=1">{text.generate}</Button>,
        },
        {
          title: text.users,
          text: text.usersText,
          done: (users.data?.items.length ?? 0) > 1,
          action: managesUsers && <Button size="xs" variant="default" component={Link} to="/users?invite=1">{text.invite}</Button>,
        },
      ]}
    />
  );
}
