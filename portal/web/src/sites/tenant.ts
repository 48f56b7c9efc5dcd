import { IconArmchair, IconCoins, IconHome, IconKey, IconLicense, IconListSearch, IconSettings, IconUserPlus, IconUsers } from '@tabler/icons-react';

import { logInPages } from '../app/open-pages';
import type { SiteDefinition } from '../app/pages';
import { navText as nav } from '../text/tenant-nav';

/** A customer's portal, on <tenant>.<domain>. */
export const definition: SiteDefinition = {
  live: true,
  open: logInPages,
  finder: () => import('../pages/tenant/find'),
  pages: [
    { path: 'home', permission: 'view_licenses', nav: { label: nav.home, icon: IconHome }, load: () => import('../pages/tenant/Home') },
    { path: 'alerts', permission: 'view_alerts', tab: { of: 'home', label: nav.alerts }, load: () => import('../pages/tenant/Alerts') },
    { path: 'licenses', permission: 'view_licenses', nav: { label: nav.licenses, icon: IconLicense }, load: () => import('../pages/tenant/Licenses') },
    { path: 'licenses/:id', permission: 'view_licenses', load: () => import('../pages/tenant/License') },
    { path: 'seats', permission: 'view_leases', startOf: { role: 'viewer', icon: IconArmchair }, tab: { of: 'licenses', label: nav.seats }, load: () => import('../pages/tenant/seats/Products') },
    { path: 'seats/:id', permission: 'view_leases', load: () => import('../pages/tenant/seats/Holders') },
    { path: 'leases', permission: 'view_leases', tab: { of: 'licenses', label: nav.leases }, load: () => import('../pages/tenant/Leases') },
    { path: 'seat-rules', permission: 'view_leases', tab: { of: 'licenses', label: nav.rules }, load: () => import('../pages/tenant/rules/SeatRules') },
    { path: 'seat-rules/:id', permission: 'view_leases', load: () => import('../pages/tenant/rules/ProductRules') },
    { path: 'costs', permission: 'view_costs', nav: { label: nav.costs, icon: IconCoins }, load: () => import('../pages/tenant/Costs') },
    { path: 'right-size', permission: 'view_costs', tab: { of: 'costs', label: nav.rightSize }, load: () => import('../pages/tenant/size/RightSize') },
    { path: 'invoices', permission: 'view_costs', tab: { of: 'costs', label: nav.invoices }, load: () => import('../pages/shared/invoices/Received') },
    { path: 'invoices/:id', permission: 'view_costs', load: () => import('../pages/shared/invoices/ReceivedInvoice') },
    { path: 'overage-rules', permission: 'view_settings', tab: { of: 'costs', label: nav.overageRules }, load: () => import('../pages/tenant/settings/Overage') },
    { path: 'billing-details', permission: 'view_costs', load: () => import('../pages/tenant/BillingDetails') },
    { path: 'keys', permission: 'view_keys', nav: { label: nav.keys, icon: IconKey }, load: () => import('../pages/tenant/Keys') },
    { path: 'fingerprints', permission: 'view_fingerprints', tab: { of: 'keys', label: nav.fingerprints }, load: () => import('../pages/tenant/Fingerprints') },
    { path: 'users', permission: 'view_users', nav: { label: nav.users, icon: IconUsers }, load: () => import('../pages/shared/Users') },
    { path: 'audit', permission: 'view_audit', nav: { label: nav.audit, icon: IconListSearch }, load: () => import('../pages/tenant/Audit') },
    { path: 'request/:id', permission: 'view_audit', load: () => import('../pages/shared/Request') },
    { path: 'settings', permission: 'view_settings', nav: { label: nav.settings, icon: IconSettings }, load: () => import('../pages/tenant/Settings') },
    { path: 'webhooks', permission: 'view_settings', tab: { of: 'settings', label: nav.webhooks }, load: () => import('../pages/shared/Webhooks') },
    { path: 'invitation', permission: 'manage_owners', load: () => import('../pages/tenant/Invitation') },
    { path: 'account', load: () => import('../pages/shared/Account') },
  ],
  actions: [
    { id: 'generate-key', label: nav.generateKey, icon: IconKey, permission: 'manage_keys', to: '/keys?new=1' },
    { id: 'invite', label: nav.invite, icon: IconUserPlus, permission: 'manage_users', to: '/users?invite=1' },
  ],
};
