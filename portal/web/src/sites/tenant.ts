import { IconCoins, IconHome, IconKey, IconLicense, IconListSearch, IconSettings, IconUserPlus, IconUsers } from '@tabler/icons-react';

import { logInPages } from '../app/open-pages';
import type { SiteDefinition } from '../app/pages';
import { navText as nav } from '../text/tenant-nav';

/** A customer's portal, on <tenant>.<domain>. */
export const definition: SiteDefinition = {
  live: true,
  open: logInPages,
  finder: () => import('../pages/tenant/find'),
  pages: [
    { path: 'home', permission: 'view_licenses', nav: { label: nav.home, icon: IconHome }, tab: { of: 'home', label: nav.overview }, help: '/docs/administrators/see-what-needs-attention', load: () => import('../pages/tenant/Home') },
    { path: 'alerts', permission: 'view_alerts', tab: { of: 'home', label: nav.alerts }, help: '/docs/administrators/handle-alerts', load: () => import('../pages/tenant/Alerts') },
    { path: 'products', permission: 'view_licenses', aloneFor: 'viewer', nav: { label: nav.products, icon: IconLicense }, help: '/docs/developers/who-has-my-seat', load: () => import('../pages/tenant/Products') },
    { path: 'products/:id', permission: 'view_licenses', help: '/docs/developers/who-has-my-seat', load: () => import('../pages/tenant/Product') },
    {
      path: 'seat-rules', permission: 'view_leases', tab: { of: 'products', label: nav.rules }, help: '/docs/administrators/set-seat-rules', load: () => import('../pages/tenant/rules/SeatRules'),
      sections: [
        { name: 'groups', label: nav.sections.groups, help: '/docs/administrators/set-seat-rules#manage-groups' },
      ],
    },
    { path: 'seat-rules/:id', permission: 'view_leases', help: '/docs/administrators/set-seat-rules', load: () => import('../pages/tenant/rules/ProductRules') },
    {
      path: 'costs', permission: 'view_costs', nav: { label: nav.costs, icon: IconCoins }, tab: { of: 'costs', label: nav.overview }, help: '/docs/administrators/track-costs', load: () => import('../pages/tenant/Costs'),
      sections: [
        { name: 'budgets', label: nav.sections.budgets, help: '/docs/administrators/track-costs#set-a-budget' },
      ],
    },
    { path: 'right-size', permission: 'view_costs', tab: { of: 'costs', label: nav.rightSize }, help: '/docs/administrators/right-size-a-license', load: () => import('../pages/tenant/size/RightSize') },
    { path: 'invoices', permission: 'view_costs', tab: { of: 'costs', label: nav.invoices }, help: '/docs/administrators/track-costs#get-your-invoices', load: () => import('../pages/shared/invoices/Received') },
    { path: 'invoices/:id', permission: 'view_costs', help: '/docs/administrators/track-costs#get-your-invoices', load: () => import('../pages/shared/invoices/ReceivedInvoice') },
    { path: 'overage-rules', permission: 'view_settings', tab: { of: 'costs', label: nav.overageRules }, help: '/docs/administrators/limit-overage', load: () => import('../pages/tenant/settings/Overage') },
    { path: 'billing-details', permission: 'view_costs', help: '/docs/administrators/track-costs#enter-your-billing-details', load: () => import('../pages/tenant/BillingDetails') },
    { path: 'keys', permission: 'view_keys', nav: { label: nav.keys, icon: IconKey }, help: '/docs/administrators/create-an-api-key', load: () => import('../pages/tenant/Keys') },
    { path: 'fingerprints', permission: 'view_fingerprints', tab: { of: 'keys', label: nav.fingerprints }, help: '/docs/administrators/create-an-api-key#allow-only-known-installations', load: () => import('../pages/tenant/Fingerprints') },
    {
      path: 'users', permission: 'view_users', nav: { label: nav.users, icon: IconUsers }, help: '/docs/administrators/roles-and-invitations', load: () => import('../pages/shared/Users'),
      sections: [
        { name: 'services', label: nav.sections.services, help: '/docs/administrators/create-a-service-account' },
        { name: 'leavers', label: nav.sections.leavers, help: '/docs/administrators/offboard-a-person' },
      ],
    },
    { path: 'audit', permission: 'view_audit', nav: { label: nav.audit, icon: IconListSearch }, help: '/docs/administrators/search-the-audit-log', load: () => import('../pages/tenant/Audit') },
    { path: 'request/:id', permission: 'view_audit', help: '/docs/developers/why-was-i-refused', load: () => import('../pages/shared/Request') },
    {
      path: 'settings', permission: 'view_settings', nav: { label: nav.settings, icon: IconSettings }, tab: { of: 'settings', label: nav.sections.plan }, help: '/docs/administrators/plans', load: () => import('../pages/tenant/Settings'),
      sections: [
        { name: 'alerts', label: nav.alerts, help: '/docs/administrators/handle-alerts' },
        { name: 'login', label: nav.sections.login, help: '/docs/administrators/log-in' },
        { name: 'sso', label: nav.sections.sso, help: '/docs/administrators/set-up-single-sign-on' },
        { name: 'vendors', label: nav.sections.vendors, help: '/docs/administrators/accept-a-vendor' },
        { name: 'privacy', label: nav.sections.privacy, help: '/docs/administrators/erase-a-person' },
        { name: 'deletion', label: nav.sections.deletion, permission: 'delete_tenant', help: '/docs/administrators/close-an-account' },
      ],
    },
    { path: 'webhooks', permission: 'view_settings', tab: { of: 'settings', label: nav.webhooks }, help: '/docs/administrators/receive-webhooks', load: () => import('../pages/shared/Webhooks') },
    { path: 'invitation', permission: 'manage_owners', help: '/docs/administrators/accept-a-vendor', load: () => import('../pages/tenant/Invitation') },
    { path: 'account', help: '/docs/administrators/log-in', load: () => import('../pages/shared/Account') },
  ],
  actions: [
    { id: 'generate-key', label: nav.generateKey, icon: IconKey, permission: 'manage_keys', to: '/keys?new=1' },
    { id: 'invite', label: nav.invite, icon: IconUserPlus, permission: 'manage_users', to: '/users?invite=1' },
  ],
};
