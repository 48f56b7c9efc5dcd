import { lazy, Suspense } from 'react';
import { useSearchParams } from 'react-router';

import { useMay } from '../../api/session';
import { Loading } from '../../parts/Loading';
import { PageHeader } from '../../parts/PageHeader';
import { settingsText as text } from '../../text/tenant-settings';

const sections = {
  plan: lazy(() => import('./settings/Plan')),
  alerts: lazy(() => import('./settings/Alerts')),
  login: lazy(() => import('../shared/LoginRules')),
  sso: lazy(() => import('./settings/SingleSignOn')),
  vendors: lazy(() => import('./settings/Vendors')),
  privacy: lazy(() => import('./settings/Privacy')),
  deletion: lazy(() => import('./settings/Deletion')),
};
type Name = keyof typeof sections;

/** What holds for the whole tenant; which section is open stands in the URL. */
export default function Settings() {
  const deletes = useMay('delete_tenant');
  const [params] = useSearchParams();
  const names = (Object.keys(sections) as Name[]).filter((n) => n !== 'deletion' || deletes);
  const open = names.find((n) => n === params.get('tab')) ?? 'plan';
  const Section = sections[open];
  return (
    <>
      <PageHeader title={text.title} description={text.description} />
      <Suspense key={open} fallback={<Loading height="30vh" />}><Section /></Suspense>
    </>
  );
}
