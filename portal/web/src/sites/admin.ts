import { IconBuilding, IconBuildingStore, IconListCheck, IconReceipt, IconSend, IconServer2, IconShieldX } from '@tabler/icons-react';
import { lazy } from 'react';

import type { SiteDefinition } from '../app/pages';
import { navText as nav } from '../text/admin-nav';
import { salesNav } from '../text/sales-nav';

/** The operators' portal, on the admin address. */
export const definition: SiteDefinition = {
  live: false,
  Banner: lazy(() => import('../pages/admin/Outage')),
  open: [{ path: 'login', load: () => import('../pages/shared/LogIn') }],
  pages: [
    { path: 'cluster', nav: { label: nav.cluster, icon: IconServer2 }, load: () => import('../pages/admin/Cluster') },
    { path: 'tenants', nav: { label: nav.tenants, icon: IconBuilding }, load: () => import('../pages/admin/Tenants') },
    { path: 'tenants/:id', load: () => import('../pages/admin/Tenant') },
    { path: 'requests/:id', load: () => import('../pages/admin/Request') },
    { path: 'vendors', nav: { label: nav.vendors, icon: IconBuildingStore }, load: () => import('../pages/admin/Vendors') },
    { path: 'billing', nav: { label: nav.billing, icon: IconReceipt }, load: () => import('../pages/admin/Billing') },
    { path: 'billing/invoices', tab: { of: 'billing', label: salesNav.invoices }, load: () => import('../pages/shared/invoices/Invoices') },
    { path: 'billing/invoices/:id', load: () => import('../pages/shared/invoices/Invoice') },
    { path: 'billing/drafts/:id', load: () => import('../pages/shared/invoices/Draft') },
    { path: 'billing/customers/:id', load: () => import('../pages/shared/invoices/Buyer') },
    { path: 'billing/journal', tab: { of: 'billing', label: salesNav.journal }, load: () => import('../pages/shared/invoices/Journal') },
    { path: 'billing/settings', tab: { of: 'billing', label: salesNav.invoiceSettings }, load: () => import('../pages/shared/invoices/InvoiceSettings') },
    { path: 'deliveries', nav: { label: nav.deliveries, icon: IconSend }, load: () => import('../pages/admin/Deliveries') },
    { path: 'refusals', nav: { label: nav.refusals, icon: IconShieldX }, load: () => import('../pages/admin/Refusals') },
    { path: 'audit', nav: { label: nav.audit, icon: IconListCheck }, load: () => import('../pages/admin/Audit') },
  ],
  actions: [],
  finder: () => import('../pages/admin/find'),
};
