// Texts of the platform's own host, and of sign-up there and on the vendors' host.

export const apexText = {
  nav: { label: 'Main navigation', plans: 'Plans', vendors: 'For vendors', api: 'API', login: 'Log in', signUp: 'Sign up' },

  hero: {
    title: 'Every seat of every license, shared by everyone who needs it',
    text: 'Vendors provision licenses with one API call. Your applications check seats out and return them. You see usage and costs in real time.',
    signUp: 'Sign up your company',
    vendor: 'I sell software',
    pageTitle: 'Licenses as a service',
  },

  flow: {
    title: 'How it works',
    alt: 'A vendor provisions a license to a customer’s tenant; applications check seats out there and return them; both sides see usage and costs.',
    steps: [
      { title: 'Vendor', text: 'Closes a deal; the CRM provisions the license' },
      { title: 'Your tenant', text: '20 seats: 5 committed, 15 overage' },
      { title: 'Your applications', text: 'Check out, keep alive, return' },
      { title: 'Usage & costs', text: 'Live for you, billed by the vendor' },
    ],
    arrows: ['provision', 'check out', 'record'],
  },

  facts: [
    { title: 'No seat given out twice', text: 'Checkouts are replicated across three servers, so no seat is lost or double-booked when one of them fails.' },
    { title: 'Pay for what you use', text: 'Committed seats are used first. Overage starts only when they run out, and only up to your limit. Every overage use is recorded with its price.' },
    { title: 'Isolated by design', text: 'Each company has its own host, API keys, encryption key and audit log. API keys can be restricted to hostnames and networks.' },
  ],

  plans: {
    title: 'Plans',
    text: 'For customers. Vendors use cloudlicenses for free.',
    names: { free: 'Free', startup: 'Startup', professional: 'Professional', enterprise: 'Enterprise' } as Readonly<Record<string, string>>,
    month: 'per month',
    custom: 'Custom',
    vendors: (n: number | null) => (n === null ? 'Unlimited vendors' : n === 1 ? '1 vendor' : `${n} vendors`),
    seats: (n: string | null) => (n === null ? 'Unlimited seats' : `${n} seats`),
    choose: (name: string) => `Choose ${name}`,
  },

  find: {
    title: 'Log in to your tenant',
    label: 'Tenant ID',
    hint: (example: string) => `Your portal is at ${example}.`,
    submit: 'Go to login',
    vendors: 'Vendor login',
  },

  signUp: {
    title: 'Sign up your company',
    description: 'You need access to your company’s DNS settings to prove that you own its domain.',
    vendorTitle: 'Sign up as a vendor',
    vendorDescription: 'Provision licenses to your customers and bill their usage. Free for vendors. You need access to your domain’s DNS settings.',
    company: 'Company',
    companyName: 'Name',
    domain: 'Domain',
    domainHint: 'For example, mercedes.com',
    country: 'Country',
    taxId: 'Tax ID (optional)',
    tenant: 'Tenant',
    tenantId: 'Tenant ID',
    tenantIdHint: (url: string) => `Your portal and API address: ${url}`,
    vendor: 'Vendor account',
    vendorId: 'Vendor ID',
    vendorIdHint: 'Lowercase letters, digits and hyphens. Your users log in with it.',
    prefix: 'License prefix (optional)',
    prefixHint: (prefix: string) => `Your license IDs start with lic-${prefix}-…`,
    region: 'Region',
    regionHint: 'Where your data is stored, such as eu-central. It stays there.',
    plan: 'Plan',
    planOption: (name: string, vendors: string, seats: string) => `${name}: ${vendors.toLowerCase()}, ${seats.toLowerCase()}`,
    admin: 'First administrator',
    adminName: 'Name',
    adminEmail: 'E-mail address',
    adminEmailHint: 'We send a link to set your password here once your domain is verified.',
    submit: 'Continue',
    haveAccount: 'Already have an account?',
  },

  verify: {
    title: 'Verify your domain',
    description: (domain: string) => `Add this record to the DNS of ${domain}. We check for it every few seconds. This usually takes a few minutes.`,
    type: 'Type',
    name: 'Name',
    value: 'Value',
    waiting: 'Waiting for the record',
    waitingText: (email: string) => `You can close this page. We keep checking for seven days and e-mail ${email} as soon as the record is there.`,
    mailIT: 'Mail these lines to my IT',
    mailSubject: (domain: string) => `DNS record for ${domain}`,
    mailBody: (domain: string, name: string, value: string) =>
      `Hello,\n\nplease add this record to the DNS of ${domain}. It proves to our license server that the domain is ours.\n\nType: TXT\nName: ${name}\nValue: ${value}\n\nIt is needed within seven days and can be removed once I have access.\n`,
    checked: 'Last checked:',
    checkNow: 'Check now',
    verified: 'Domain verified',
    mailed: (email: string) => `Your account is ready. An e-mail with a link to set your password is on its way to ${email}.`,
    open: 'Open your portal',
    over: 'This sign-up is already complete or has expired. Log in or start again.',
    again: 'Start again',
    steps: { register: 'Registered', record: 'DNS record', found: 'Verified', mail: 'Mail sent' },
    stepsLabel: 'Sign-up steps',
  },

  unknown: {
    title: 'Company not found',
    text: (host: string) => `${host} does not belong to any company here. Check the spelling of your tenant ID.`,
    home: 'Find your tenant',
  },

  problem: {
    title: (code: string) => `Problem: ${code}`,
    status: 'HTTP status',
    retryable: 'Retry',
    yes: 'Yes, with the same Idempotency-Key',
    no: 'No, fix the cause first',
    unknown: 'Unknown problem',
  },
};
