import { Container } from '@mantine/core';
import { lazy, Suspense, useEffect, useState, type ReactNode } from 'react';
import { Navigate, Outlet, useLocation } from 'react-router';

import { answerProof, useProofAsked } from '../api/proof';
import { may, useMay, useSession, type Permission } from '../api/session';
import { Loading } from '../parts/Loading';
import { ProblemAlert } from '../parts/ProblemAlert';
import { RestrictedPage } from '../parts/Restricted';
import { navigationOf } from './navigation';
import { useRest } from './rest';
import type { SiteDefinition } from './pages';

const ConfirmIdentity = lazy(() => import('../pages/shared/ConfirmIdentity'));
const NeedsFactor = lazy(() => import('../pages/shared/NeedsFactor'));

const returnKey = 'cloudlicenses.next';

/** Leads to the log-in who has no session, and back to where one was. */
export function RequireSession({ children }: { children: ReactNode }) {
  const session = useSession();
  const { pathname, search, hash } = useLocation();
  useRest();
  if (session.isPending) return <Loading height="100vh" />;
  if (session.data === undefined) {
    return <Container size="sm" pt={80} component="main"><ProblemAlert error={session.error} onRetry={() => void session.refetch()} /></Container>;
  }
  if (session.data === null) {
    const here = pathname + search + hash;
    return <Navigate replace to={here === '/' ? '/login' : `/login?next=${encodeURIComponent(here)}`} />;
  }
  return (
    <>
      {session.data.needsFactor ? <Suspense fallback={<Loading height="100vh" />}><NeedsFactor /></Suspense> : children}
      <ProofAsked key={session.data.user?.id} />
    </>
  );
}

/** The dialog for a write that waits for a proof; one for each person. */
function ProofAsked() {
  const asked = useProofAsked();
  useEffect(() => () => answerProof(false), []); // nobody else answers for who began the write
  return asked && <Suspense fallback={null}><ConfirmIdentity /></Suspense>;
}

/** The shell for who is logged in, the bare page for who is not. */
export function WithSession({ then }: { then: ReactNode }) {
  const session = useSession();
  useRest();
  if (session.isPending) return <Loading height="100vh" />;
  return session.data === null || session.data === undefined ? <Outlet /> : then;
}

/** Where one was before the log-in; only a path of this host. */
export function nextPath(next: string | null): string {
  if (next === null || !next.startsWith('/') || !URL.canParse(next, window.location.origin)) return '/';
  const { origin, pathname, search, hash } = new URL(next, window.location.origin);
  return origin === window.location.origin ? pathname + search + hash : '/';
}

export function Permitted({ permission, children }: { permission: Permission | undefined; children: ReactNode }) {
  return useMay(permission) ? children : <RestrictedPage />;
}

/** Where one was before single sign-on, which always comes back to the first page, or before a sign-up. */
export const returnPath = {
  keep: (next: string): void => sessionStorage.setItem(returnKey, next),
  /** Also for another tab, or another day. */
  keepUntilLogin: (next: string): void => localStorage.setItem(returnKey, next),
  /** Gives that path to the tab that logs in. The others follow the login, and must not use it up. */
  claim: (): void => {
    const next = localStorage.getItem(returnKey);
    if (next !== null) returnPath.keep(next);
    localStorage.removeItem(returnKey);
  },
  read: (): string => nextPath(sessionStorage.getItem(returnKey)),
  forget: (): void => sessionStorage.removeItem(returnKey),
};

/** The role's own page or the first that it permits, or that of `returnPath`. */
export function Home({ definition }: { definition: SiteDefinition }) {
  const [next] = useState(returnPath.read);
  useEffect(() => {
    returnPath.forget(); // not while rendering: React may discard a render and its state
  }, []);
  const session = useSession().data;
  const first = navigationOf(definition.pages, session)[0]?.tabs[0].page ?? definition.pages.find((p) => may(session, p.permission));
  if (next !== '/') return <Navigate replace to={next} />;
  return first === undefined ? <RestrictedPage /> : <Navigate replace to={`/${first.path}`} />;
}
