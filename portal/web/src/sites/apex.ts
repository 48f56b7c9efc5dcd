import type { Page, SiteDefinition } from '../app/pages';
import { noSignUps } from '../server';

const front: readonly Page[] = noSignUps
  ? [{ path: '', load: () => import('../pages/apex/Entrance') }]
  : [{ path: '', load: () => import('../pages/apex/Landing') }, { path: 'signup', load: () => import('../pages/apex/SignUp') }];

/** The platform's own host: what this is and sign-up, or only a way to log in. */
export const definition: SiteDefinition = {
  live: false,
  open: [
    ...front,
    { path: 'signed-up', load: () => import('../pages/apex/SignedUp') },
    { path: 'invitation', load: () => import('../pages/apex/Invitation') },
    { path: 'find', load: () => import('../pages/shared/FindLogin') },
  ],
  pages: [],
  moved: noSignUps ? { signup: '' } : {},
  actions: [],
};
