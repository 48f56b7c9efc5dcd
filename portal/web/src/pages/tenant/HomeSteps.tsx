import { Button, Group } from '@mantine/core';
import { useQuery, type UseQueryResult } from '@tanstack/react-query';
import { Link } from 'react-router';

import { api } from '../../api/client';
import { useApi, type Page } from '../../api/hooks';
import { unwrap, type Answer } from '../../api/problem';
import { useMay } from '../../api/session';
import { CopyIcon } from '../../parts/CopyIcon';
import { FirstSteps } from '../../parts/FirstSteps';
import { site } from '../../site';
import { homeText } from '../../text/home';

const text = homeText.steps;

/** Whether a seat has ever been checked out, for those who may read the audit log. Until then each lease's event has it read anew. */
export function useCheckedOut(): UseQueryResult<boolean> {
  const audits = useMay('view_audit');
  return useQuery({
    queryKey: ['leases', 'ever'],
    queryFn: async ({ signal }) => {
      const page = await unwrap(api.GET('/api/v1/audit', { params: { query: { action: 'checkout', result: 'success', order: 'desc', limit: 1 } }, signal }) as Promise<Answer<Page<unknown>>>);
      return page.items.length > 0 || page.next_cursor !== null; // a log too long for one search is no newcomer's
    },
    enabled: (query) => audits && query.state.data !== true,
  });
}

/** What to do until the first checkout. */
export function HomeSteps({ licensed }: { licensed: boolean }) {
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
          done: licensed,
          action: <Group gap={4} h={30}><strong className="mono">{site.tenant}</strong><CopyIcon value={site.tenant} label={text.copyTenant} /></Group>,
        },
        {
          title: text.key,
          text: text.keyText,
          done: (keys.data?.items.length ?? 0) > 0,
          action: keys.isSuccess && <Button size="xs" variant="default" component={Link} to="/keys?new=1">{text.generate}</Button>,
        },
        { title: text.checkout, text: text.checkoutText, done: false },
        {
          title: text.users,
          text: text.usersText,
          done: (users.data?.items.length ?? 0) > 1,
          action: users.isSuccess && <Button size="xs" variant="default" component={Link} to="/users?invite=1">{text.invite}</Button>,
        },
      ]}
    />
  );
}
