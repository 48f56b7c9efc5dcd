// Texts of the platform's own host, and of sign-up there and on the vendors' host.

import { inLanguage } from '../language';

const en = {
  nav: { label: 'Main navigation', plans: 'Plans', vendors: 'For vendors', docs: 'Docs', api: 'API reference', login: 'Log in', signUp: 'Sign up' },

  hero: {
    title: 'Every seat of every license, shared by everyone who needs it',
    text: 'Vendors provision licenses with one API call. Your applications check seats out and return them. You see usage and costs in real time.',
    signUp: 'Sign up your company',
    vendor: 'I sell software',
    pageTitle: 'Licenses as a service',
    code: 'A checkout in Python',
    clients: 'Also for C, C++, Go, Java, .NET, Rust and TypeScript',
    picture: 'A customer’s portal, with the seats in use, this month’s cost and the latest checkouts',
  },

  vendors: {
    title: 'For vendors',
    text: 'Sell floating licenses without shipping a license server.',
    steps: [
      { title: 'Add a client library', text: 'Your product checks a seat out when it starts. With the root key built in, it runs only with a seat that you have sold.' },
      { title: 'Deliver licenses', text: 'Create a license in the portal, or from your CRM with one API call. Your customer runs no server.' },
      { title: 'Bill what is used', text: 'Committed seats and overage become monthly invoices. You see which customers need more seats.' },
    ],
    guide: 'Read the vendor guide',
  },

  flow: {
    title: 'How it works',
    alt: 'A vendor provisions a license to a customer; applications check seats out there and return them; both sides see usage and costs.',
    steps: [
      { title: 'Vendor', text: 'Closes a deal; the CRM provisions the license' },
      { title: 'Your company', text: '20 seats: 5 committed, 15 overage' },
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
    text: 'For customers, before tax.',
    names: { free: 'Free', startup: 'Startup', professional: 'Professional', enterprise: 'Enterprise' } as Readonly<Record<string, string>>,
    /** By the API's words for it. */
    support: { 'community support': 'Community support', 'email support': 'Email support', 'priority support': 'Priority support', 'SLA, dedicated support, on-call': 'SLA, dedicated support, on-call' } as Readonly<Record<string, string>>,
    month: 'per month',
    custom: 'Custom',
    later: (price: string, day: string) => `, and ${price} from ${day}`,
    untilAgreed: (price: string) => `${price} per month from next month, until we agree on your price.`,
    share: (rate: string) => `Vendors pay ${rate} of their overage revenue, and no other fee.`,
    vendors: (n: number | null) => (n === null ? 'Unlimited vendors' : n === 1 ? '1 vendor' : `${n} vendors`),
    seats: (n: string | null) => (n === null ? 'Unlimited seats' : `${n} seats`),
    choose: (name: string) => `Choose ${name}`,
  },

  find: {
    title: 'Log in to your company',
    label: 'Customer ID',
    hint: (example: string) => `Your portal is at ${example}.`,
    submit: 'Go to login',
    vendors: 'Vendor login',
    noAccount: 'If your company has no account yet, ask your software vendor for one.',
  },

  signUp: {
    title: 'Sign up your company',
    description: 'You need access to your company’s DNS settings to prove that you own its domain.',
    vendorTitle: 'Sign up as a vendor',
    vendorDescription: 'Provision licenses to your customers and bill their usage. You need access to your domain’s DNS settings.',
    company: 'Company',
    companyName: 'Name',
    domain: 'Domain',
    domainHint: 'For example, acme.com',
    country: 'Country',
    taxId: 'Tax ID (optional)',
    tenant: 'Account',
    tenantId: 'Customer ID',
    tenantIdHint: (url: string) => `The API and the command line call it the tenant ID. Your portal and API address: ${url}`,
    vendor: 'Vendor account',
    vendorId: 'Vendor ID',
    vendorIdHint: 'Lowercase letters, digits and hyphens. Your users log in with it.',
    prefix: 'License prefix (optional)',
    prefixHint: (prefix: string) => `Your license IDs start with lic-${prefix}-…`,
    region: 'Region',
    regionHint: 'Where your data is stored. It stays there.',
    plan: 'Plan',
    planOption: (name: string, vendors: string, seats: string) => `${name}: ${vendors.toLowerCase()}, ${seats.toLowerCase()}`,
    admin: 'First administrator',
    adminName: 'Name',
    adminEmail: 'Email address',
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
    waitingText: (email: string) => `You can close this page. We keep checking for seven days and email ${email} as soon as the record is there.`,
    mailIT: 'Email this to your IT team',
    mailSubject: (domain: string) => `DNS record for ${domain}`,
    mailBody: (domain: string, name: string, value: string) =>
      `Hello,\n\nplease add this record to the DNS of ${domain}. It proves to our license server that the domain is ours.\n\nType: TXT\nName: ${name}\nValue: ${value}\n\nIt is needed within seven days and can be removed once I have access.\n`,
    checked: 'Last checked:',
    checkNow: 'Check now',
    verified: 'Domain verified',
    mailed: (email: string) => `Your account is ready. An email with a link to set your password is on its way to ${email}.`,
    open: 'Open your portal',
    over: 'This sign-up is already complete or has expired. Log in or start again.',
    again: 'Start again',
    steps: { register: 'Registered', record: 'DNS record', found: 'Verified', mail: 'Mail sent' },
    stepsLabel: 'Sign-up steps',
  },

  unknown: {
    title: 'Company not found',
    text: (host: string) => `${host} does not belong to any company here. Check the spelling of your customer ID.`,
    home: 'Find your company',
  },

  problem: {
    title: (code: string) => `Problem: ${code}`,
    status: 'HTTP status',
    retryable: 'Retry',
    yes: 'Yes, with the same Idempotency-Key',
    no: 'No, fix the cause first',
    unknown: 'Unknown problem',
    search: 'Find this code in the manual',
  },
};

const de: typeof en = {
  nav: { label: 'Hauptnavigation', plans: 'Tarife', vendors: 'Für Hersteller', docs: 'Handbuch', api: 'API-Referenz', login: 'Anmelden', signUp: 'Registrieren' },

  hero: {
    title: 'Jeder Lizenzplatz für alle, die ihn gerade brauchen',
    text: 'Hersteller stellen Lizenzen mit einem API-Aufruf bereit. Ihre Anwendungen belegen Plätze und geben sie wieder frei. Sie sehen Nutzung und Kosten in Echtzeit.',
    signUp: 'Unternehmen registrieren',
    vendor: 'Ich verkaufe Software',
    pageTitle: 'Lizenzen als Service',
    code: 'Eine Belegung in Python',
    clients: 'Auch für C, C++, Go, Java, .NET, Rust und TypeScript',
    picture: 'Das Portal eines Kunden mit den belegten Plätzen, den Kosten des Monats und den letzten Belegungen',
  },

  vendors: {
    title: 'Für Hersteller',
    text: 'Verkaufen Sie Floating-Lizenzen, ohne einen Lizenzserver auszuliefern.',
    steps: [
      { title: 'Bibliothek einbinden', text: 'Ihr Produkt belegt beim Start einen Platz. Mit eingebautem Stammschlüssel läuft es nur mit einem Platz, den Sie verkauft haben.' },
      { title: 'Lizenzen liefern', text: 'Erstellen Sie eine Lizenz im Portal oder mit einem API-Aufruf aus Ihrem CRM. Ihr Kunde betreibt keinen Server.' },
      { title: 'Nutzung abrechnen', text: 'Aus festen Plätzen und Mehrnutzung werden monatliche Rechnungen. Sie sehen, welche Kunden mehr Plätze brauchen.' },
    ],
    guide: 'Anleitung für Hersteller lesen',
  },

  flow: {
    title: 'So funktioniert es',
    alt: 'Ein Hersteller stellt einem Kunden eine Lizenz bereit. Anwendungen belegen dort Plätze und geben sie frei. Beide Seiten sehen Nutzung und Kosten.',
    steps: [
      { title: 'Hersteller', text: 'Schließt den Vertrag, das CRM liefert die Lizenz' },
      { title: 'Ihr Unternehmen', text: '20 Plätze: 5 fest, 15 als Mehrnutzung' },
      { title: 'Ihre Anwendungen', text: 'Belegen, halten, freigeben' },
      { title: 'Nutzung & Kosten', text: 'Live für Sie, abgerechnet vom Hersteller' },
    ],
    arrows: ['liefern', 'belegen', 'erfassen'],
  },

  facts: [
    { title: 'Kein Platz doppelt vergeben', text: 'Belegungen liegen auf drei Servern. Fällt einer aus, geht kein Platz verloren und keiner wird doppelt vergeben.' },
    { title: 'Zahlen, was Sie nutzen', text: 'Feste Plätze werden zuerst belegt. Mehrnutzung beginnt erst danach und endet an Ihrer Obergrenze. Jede Mehrnutzung wird mit ihrem Preis erfasst.' },
    { title: 'Von Grund auf getrennt', text: 'Jedes Unternehmen hat einen eigenen Host, eigene API-Schlüssel, eine eigene Verschlüsselung und ein eigenes Audit-Protokoll. API-Schlüssel lassen sich auf Hostnamen und Netze beschränken.' },
  ],

  plans: {
    title: 'Tarife',
    text: 'Für Kunden, zuzüglich Steuern.',
    names: { free: 'Free', startup: 'Startup', professional: 'Professional', enterprise: 'Enterprise' },
    support: { 'community support': 'Community-Support', 'email support': 'Support per E-Mail', 'priority support': 'Bevorzugter Support', 'SLA, dedicated support, on-call': 'SLA, fester Ansprechpartner, Rufbereitschaft' },
    month: 'pro Monat',
    custom: 'Individuell',
    later: (price, day) => `, ab ${day} ${price}`,
    untilAgreed: (price) => `Ab dem nächsten Monat ${price} pro Monat, bis wir Ihren Preis vereinbart haben.`,
    share: (rate) => `Hersteller zahlen ${rate} ihres Umsatzes aus Mehrnutzung und keine weitere Gebühr.`,
    vendors: (n) => (n === null ? 'Beliebig viele Hersteller' : `${n} Hersteller`),
    seats: (n) => (n === null ? 'Beliebig viele Plätze' : `${n} Plätze`),
    choose: (name) => `${name} wählen`,
  },

  find: {
    title: 'Bei Ihrem Unternehmen anmelden',
    label: 'Kunden-ID',
    hint: (example) => `Ihr Portal finden Sie unter ${example}.`,
    submit: 'Zur Anmeldung',
    vendors: 'Anmeldung für Hersteller',
    noAccount: 'Hat Ihr Unternehmen noch kein Konto, bitten Sie Ihren Softwarehersteller darum.',
  },

  signUp: {
    title: 'Unternehmen registrieren',
    description: 'Sie brauchen Zugriff auf die DNS-Einstellungen Ihres Unternehmens, um nachzuweisen, dass die Domain Ihnen gehört.',
    vendorTitle: 'Als Hersteller registrieren',
    vendorDescription: 'Stellen Sie Ihren Kunden Lizenzen bereit und rechnen Sie die Nutzung ab. Sie brauchen Zugriff auf die DNS-Einstellungen Ihrer Domain.',
    company: 'Unternehmen',
    companyName: 'Name',
    domain: 'Domain',
    domainHint: 'Zum Beispiel acme.com',
    country: 'Land',
    taxId: 'USt-IdNr. (optional)',
    tenant: 'Konto',
    tenantId: 'Kunden-ID',
    tenantIdHint: (url) => `In API und Kommandozeile heißt sie Tenant-ID. Adresse Ihres Portals und Ihrer API: ${url}`,
    vendor: 'Herstellerkonto',
    vendorId: 'Hersteller-ID',
    vendorIdHint: 'Kleinbuchstaben, Ziffern und Bindestriche. Ihre Benutzer melden sich damit an.',
    prefix: 'Lizenzpräfix (optional)',
    prefixHint: (prefix) => `Ihre Lizenz-IDs beginnen mit lic-${prefix}-…`,
    region: 'Region',
    regionHint: 'Hier werden Ihre Daten gespeichert, und hier bleiben sie.',
    plan: 'Tarif',
    planOption: (name, vendors, seats) => `${name}: ${vendors}, ${seats}`.replaceAll('Beliebig', 'beliebig'),
    admin: 'Erster Administrator',
    adminName: 'Name',
    adminEmail: 'E-Mail-Adresse',
    adminEmailHint: 'Sobald Ihre Domain bestätigt ist, senden wir an diese Adresse einen Link zum Festlegen des Passworts.',
    submit: 'Weiter',
    haveAccount: 'Sie haben schon ein Konto?',
  },

  verify: {
    title: 'Domain bestätigen',
    description: (domain) => `Tragen Sie diesen Eintrag im DNS von ${domain} ein. Wir prüfen alle paar Sekunden, ob er da ist. Meist dauert das wenige Minuten.`,
    type: 'Typ',
    name: 'Name',
    value: 'Wert',
    waiting: 'Warten auf den Eintrag',
    waitingText: (email) => `Sie können diese Seite schließen. Wir prüfen sieben Tage lang weiter und schreiben an ${email}, sobald der Eintrag da ist.`,
    mailIT: 'Per E-Mail an die IT senden',
    mailSubject: (domain) => `DNS-Eintrag für ${domain}`,
    mailBody: (domain, name, value) =>
      `Guten Tag,\n\nbitte tragen Sie diesen Eintrag im DNS von ${domain} ein. Er weist unserem Lizenzserver nach, dass die Domain uns gehört.\n\nTyp: TXT\nName: ${name}\nWert: ${value}\n\nEr wird innerhalb von sieben Tagen benötigt und kann entfernt werden, sobald ich Zugang habe.\n`,
    checked: 'Zuletzt geprüft:',
    checkNow: 'Jetzt prüfen',
    verified: 'Domain bestätigt',
    mailed: (email) => `Ihr Konto ist bereit. Eine E-Mail mit dem Link zum Festlegen Ihres Passworts ist unterwegs an ${email}.`,
    open: 'Portal öffnen',
    over: 'Diese Registrierung ist bereits abgeschlossen oder abgelaufen. Melden Sie sich an oder beginnen Sie von vorn.',
    again: 'Von vorn beginnen',
    steps: { register: 'Registriert', record: 'DNS-Eintrag', found: 'Bestätigt', mail: 'E-Mail gesendet' },
    stepsLabel: 'Schritte der Registrierung',
  },

  unknown: {
    title: 'Unternehmen nicht gefunden',
    text: (host) => `${host} gehört hier zu keinem Unternehmen. Prüfen Sie die Schreibweise Ihrer Kunden-ID.`,
    home: 'Unternehmen finden',
  },

  problem: {
    title: (code) => `Problem: ${code}`,
    status: 'HTTP-Status',
    retryable: 'Wiederholen',
    yes: 'Ja, mit demselben Idempotency-Key',
    no: 'Nein, zuerst die Ursache beheben',
    unknown: 'Unbekanntes Problem',
    search: 'Diesen Code im Handbuch suchen',
  },
};

export const apexText = inLanguage({ en, de });
