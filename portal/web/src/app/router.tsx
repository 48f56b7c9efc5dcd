import { lazy, Suspense, type ReactNode } from 'react';
import { createBrowserRouter, Navigate, type RouteObject } from 'react-router';

import { Loading } from '../parts/Loading';
import { entryText as text } from '../text/entry';
import { Broken } from './Broken';
import { componentOf } from './page-files';
import type { Page, ShellPage, SiteDefinition } from './pages';
import { Home, Permitted, RequireSession, WithSession } from './guards';

const NotFound = lazy(() => import('../pages/shared/NotFound'));
const ProblemPage = lazy(() => import('../pages/shared/ProblemPage'));
const Shell = lazy(() => import('./Shell'));

function Waiting({ children }: { children: ReactNode }) {
  return <Suspense fallback={<Loading />}>{children}</Suspense>;
}

function openRoute(page: Page): RouteObject {
  const { path } = page;
  const Component = componentOf(page);
  const element = <Waiting><Component /></Waiting>;
  return path === '' ? { index: true, element } : { path, element };
}

// With a boundary of its own a page takes the place of the last one at once, and its entry is marked, however long its file takes.
function shellRoute(page: ShellPage): RouteObject {
  const { path, permission } = page;
  const Component = componentOf(page);
  const bar = <><div className="page-bar" /><div role="status"><h1 className="visually-hidden">{text.loading}</h1></div></>;
  return { path, errorElement: <Broken inside />, element: <Suspense key={path} fallback={bar}><Permitted permission={permission}><Component /></Permitted></Suspense> };
}

/** The routes of a site: open pages, and pages inside the shell. */
export function createRouter(definition: SiteDefinition): ReturnType<typeof createBrowserRouter> {
  const hasShell = definition.pages.length > 0;
  const lost: RouteObject = { path: '*', element: <Waiting><NotFound /></Waiting> };
  const shell: RouteObject = {
    element: <RequireSession><Waiting><Shell definition={definition} /></Waiting></RequireSession>,
    errorElement: <Broken />,
    children: [
      { index: true, element: <Home definition={definition} /> },
      ...definition.pages.map(shellRoute),
    ],
  };
  return createBrowserRouter([
    {
      errorElement: <Broken />,
      children: [
        ...definition.open.map(openRoute),
        ...Object.entries(definition.moved ?? {}).map(([path, to]) => ({ path, element: <Navigate replace to={`/${to}`} /> })),
        { path: 'problems/:code', element: <Waiting><ProblemPage /></Waiting> },
        ...(hasShell ? [shell] : []),
        ...(hasShell ? [{ element: <Waiting><WithSession then={<Shell definition={definition} />} /></Waiting>, errorElement: <Broken />, children: [lost] }] : [lost]),
      ],
    },
  ]);
}
