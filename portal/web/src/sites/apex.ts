import type { SiteDefinition } from '../app/pages';

/** The platform's own host: what this is, and sign-up. */
export const definition: SiteDefinition = {
  live: false,
  open: [
    { path: '', load: () => import('../pages/apex/Landing') },
    { path: 'signup', load: () => import('../pages/apex/SignUp') },
    { path: 'invitation', load: () => import('../pages/apex/Invitation') },
    { path: 'find', load: () => import('../pages/shared/FindLogin') },
  ],
  pages: [],
  actions: [],
};
