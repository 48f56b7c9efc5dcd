import { IconBuilding, IconCertificate, IconChartBar, IconFileInvoice, IconFileSpreadsheet, IconHome, IconKey, IconPlus, IconSettings, IconUsers } from '@tabler/icons-react';

import { logInPages } from '../app/open-pages';
import type { SiteDefinition } from '../app/pages';
import { noSignUps } from '../server';
import { salesNav } from '../text/sales-nav';
import { navText as nav } from '../text/vendors-nav';

/** The vendors' portal, on vendors.<domain> and white-label hosts. */
export const definition: SiteDefinition = {
  live: false,
  open: [...logInPages, ...(noSignUps ? [] : [{ path: 'signup', load: () => import('../pages/vendors/SignUp') }]), { path: 'find', load: () => import('../pages/shared/FindLogin') }],
  finder: () => import('../pages/vendors/find'),
  pages: [
    { path: 'home', permission: 'view_licenses', nav: { label: nav.home, icon: IconHome }, help: '/docs/vendors/portal', load: () => import('../pages/vendors/Dashboard') },
    { path: 'customers', permission: 'view_licenses', nav: { label: nav.customers, icon: IconBuilding }, help: '/docs/vendors/manage-customers', load: () => import('../pages/vendors/Customers') },
    { path: 'customers/waiting', permission: 'view_licenses', tab: { of: 'customers', label: salesNav.waiting }, help: '/docs/vendors/manage-customers', load: () => import('../pages/vendors/WaitingCustomers') },
    { path: 'customers/:id', permission: 'view_licenses', help: '/docs/vendors/manage-customers', load: () => import('../pages/vendors/Customer') },
    { path: 'requests', permission: 'view_licenses', tab: { of: 'customers', label: nav.requests }, help: '/docs/vendors/manage-customers#answer-a-request-for-seats', load: () => import('../pages/vendors/Requests') },
    { path: 'licenses', permission: 'view_licenses', nav: { label: nav.licenses, icon: IconCertificate }, help: '/docs/vendors/generate-a-license', load: () => import('../pages/vendors/Licenses') },
    { path: 'licenses/new', permission: 'manage_licenses', help: '/docs/vendors/generate-a-license', load: () => import('../pages/vendors/GenerateLicense') },
    { path: 'licenses/import', permission: 'manage_licenses', help: '/docs/vendors/import-licenses', load: () => import('../pages/vendors/import/ImportLicenses') },
    { path: 'licenses/:id', permission: 'view_licenses', help: '/docs/vendors/change-a-license', load: () => import('../pages/vendors/License') },
    { path: 'renewals', permission: 'view_licenses', tab: { of: 'licenses', label: salesNav.renewals }, help: '/docs/vendors/change-a-license#renew-a-license', load: () => import('../pages/vendors/RenewalsPage') },
    { path: 'products', permission: 'view_licenses', tab: { of: 'licenses', label: nav.products }, help: '/docs/vendors/sign-up#add-products', load: () => import('../pages/vendors/Products') },
    { path: 'billing', permission: 'view_costs', nav: { label: nav.billing, icon: IconFileInvoice }, help: '/docs/vendors/report-revenue#export-overage', load: () => import('../pages/vendors/Billing') },
    { path: 'billing/invoices', permission: 'view_costs', tab: { of: 'billing', label: salesNav.invoices }, help: '/docs/vendors/create-invoices', load: () => import('../pages/shared/invoices/Invoices') },
    { path: 'billing/invoices/:id', permission: 'view_costs', help: '/docs/vendors/create-invoices#correct-an-invoice', load: () => import('../pages/shared/invoices/Invoice') },
    { path: 'billing/drafts/:id', permission: 'view_costs', help: '/docs/vendors/create-invoices', load: () => import('../pages/shared/invoices/Draft') },
    { path: 'billing/customers/:id', permission: 'view_costs', help: '/docs/vendors/set-up-invoicing', load: () => import('../pages/shared/invoices/Buyer') },
    { path: 'billing/journal', permission: 'view_costs', tab: { of: 'billing', label: salesNav.journal }, help: '/docs/vendors/report-revenue#export-the-journal-for-a-tax-return', load: () => import('../pages/shared/invoices/Journal') },
    { path: 'billing/received', permission: 'view_costs', tab: { of: 'billing', label: salesNav.received }, help: '/docs/vendors/report-revenue#find-your-platform-fees', load: () => import('../pages/shared/invoices/Received') },
    { path: 'billing/received/:id', permission: 'view_costs', help: '/docs/vendors/report-revenue#find-your-platform-fees', load: () => import('../pages/shared/invoices/ReceivedInvoice') },
    { path: 'billing/settings', permission: 'view_costs', tab: { of: 'billing', label: salesNav.invoiceSettings }, help: '/docs/vendors/set-up-invoicing', load: () => import('../pages/shared/invoices/InvoiceSettings') },
    { path: 'billing/records/:id', permission: 'view_costs', help: '/docs/vendors/create-invoices#credit-overage', load: () => import('../pages/vendors/Records') },
    { path: 'analytics', permission: 'view_licenses', nav: { label: nav.analytics, icon: IconChartBar }, help: '/docs/vendors/analyze-usage', load: () => import('../pages/vendors/Analytics') },
    { path: 'demand', permission: 'view_licenses', tab: { of: 'analytics', label: salesNav.demand }, help: '/docs/vendors/analyze-usage#find-customers-who-need-more-seats', load: () => import('../pages/vendors/Demand') },
    { path: 'settings', permission: 'view_settings', nav: { label: nav.settings, icon: IconSettings }, help: '/docs/vendors/change-your-settings', load: () => import('../pages/vendors/Settings') },
    { path: 'keys', permission: 'view_keys', tab: { of: 'settings', label: nav.keys }, help: '/docs/vendors/manage-api-keys', load: () => import('../pages/vendors/Keys') },
    { path: 'webhooks', permission: 'view_settings', tab: { of: 'settings', label: nav.webhooks }, help: '/docs/reference/webhooks', load: () => import('../pages/shared/Webhooks') },
    { path: 'users', permission: 'view_users', tab: { of: 'settings', label: nav.users }, help: '/docs/administrators/roles-and-invitations', load: () => import('../pages/shared/Users') },
    { path: 'audit', permission: 'view_audit', tab: { of: 'settings', label: salesNav.audit }, help: '/docs/vendors/change-your-settings#see-who-changed-what', load: () => import('../pages/vendors/Audit') },
    { path: 'request/:id', permission: 'view_audit', help: '/docs/developers/handle-errors', load: () => import('../pages/shared/Request') },
    { path: 'account', help: '/docs/administrators/log-in', load: () => import('../pages/shared/Account') },
  ],
  moved: noSignUps ? { signup: 'login' } : {},
  actions: [
    { id: 'generate', label: nav.generateLicense, icon: IconPlus, permission: 'manage_licenses', to: '/licenses/new' },
    { id: 'import', label: salesNav.import, icon: IconFileSpreadsheet, permission: 'manage_licenses', to: '/licenses/import' },
    { id: 'export', label: nav.exportBilling, icon: IconFileInvoice, permission: 'view_costs', to: '/billing' },
    { id: 'key', label: nav.generateKey, icon: IconKey, permission: 'manage_keys', to: '/keys?new=1' },
    { id: 'invite', label: nav.invite, icon: IconUsers, permission: 'manage_users', to: '/users?invite=1' },
  ],
};
