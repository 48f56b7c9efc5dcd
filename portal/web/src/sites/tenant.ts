import { IconAdjustmentsHorizontal, IconArmchair, IconBell, IconCoins, IconFileInvoice, IconFingerprint, IconHome, IconKey, IconListSearch, IconScale, IconSettings, IconLicense, IconUserCheck, IconUserPlus, IconUsers, IconWebhook } from '@tabler/icons-react';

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
    { path: 'seats', permission: 'view_leases', startOf: 'viewer', nav: { label: nav.seats, icon: IconArmchair, group: nav.groups.usage }, load: () => import('../pages/tenant/seats/Products') },
    { path: 'seats/:id', permission: 'view_leases', load: () => import('../pages/tenant/seats/Holders') },
    { path: 'licenses', permission: 'view_licenses', nav: { label: nav.licenses, icon: IconLicense, group: nav.groups.usage }, load: () => import('../pages/tenant/Licenses') },
    { path: 'licenses/:id', permission: 'view_licenses', load: () => import('../pages/tenant/License') },
    { path: 'leases', permission: 'view_leases', nav: { label: nav.leases, icon: IconUserCheck, group: nav.groups.usage }, load: () => import('../pages/tenant/Leases') },
    { path: 'seat-rules', permission: 'view_leases', nav: { label: nav.rules, icon: IconAdjustmentsHorizontal, group: nav.groups.usage }, load: () => import('../pages/tenant/rules/SeatRules') },
    { path: 'seat-rules/:id', permission: 'view_leases', load: () => import('../pages/tenant/rules/ProductRules') },
    { path: 'costs', permission: 'view_costs', nav: { label: nav.costs, icon: IconCoins, group: nav.groups.finance }, load: () => import('../pages/tenant/Costs') },
    { path: 'right-size', permission: 'view_costs', nav: { label: nav.rightSize, icon: IconScale, group: nav.groups.finance }, load: () => import('../pages/tenant/size/RightSize') },
    { path: 'invoices', permission: 'view_costs', nav: { label: nav.invoices, icon: IconFileInvoice, group: nav.groups.finance }, load: () => import('../pages/shared/invoices/Received') },
    { path: 'invoices/:id', permission: 'view_costs', load: () => import('../pages/shared/invoices/ReceivedInvoice') },
    { path: 'billing-details', permission: 'view_costs', load: () => import('../pages/tenant/BillingDetails') },
    { path: 'keys', permission: 'view_keys', nav: { label: nav.keys, icon: IconKey, group: nav.groups.security }, load: () => import('../pages/tenant/Keys') },
    { path: 'fingerprints', permission: 'view_fingerprints', nav: { label: nav.fingerprints, icon: IconFingerprint, group: nav.groups.security }, load: () => import('../pages/tenant/Fingerprints') },
    { path: 'alerts', permission: 'view_alerts', nav: { label: nav.alerts, icon: IconBell, group: nav.groups.security }, load: () => import('../pages/tenant/Alerts') },
    { path: 'audit', permission: 'view_audit', nav: { label: nav.audit, icon: IconListSearch, group: nav.groups.security }, load: () => import('../pages/tenant/Audit') },
    { path: 'request/:id', permission: 'view_audit', load: () => import('../pages/shared/Request') },
    { path: 'users', permission: 'view_users', nav: { label: nav.users, icon: IconUsers, group: nav.groups.company }, load: () => import('../pages/shared/Users') },
    { path: 'webhooks', permission: 'view_settings', nav: { label: nav.webhooks, icon: IconWebhook, group: nav.groups.company }, load: () => import('../pages/shared/Webhooks') },
    { path: 'settings', permission: 'view_settings', nav: { label: nav.settings, icon: IconSettings, group: nav.groups.company }, load: () => import('../pages/tenant/Settings') },
    { path: 'account', load: () => import('../pages/shared/Account') },
  ],
  actions: [
    { id: 'generate-key', label: nav.generateKey, icon: IconKey, permission: 'manage_keys', to: '/keys?new=1' },
    { id: 'invite', label: nav.invite, icon: IconUserPlus, permission: 'manage_users', to: '/users?invite=1' },
  ],
};
