import { formatCount, formatDay, formatMoney, formatMonth, formatPercent, formatTime } from '../format';
import { inLanguage } from '../language';
import { noSignUps } from '../server';

// The sentences about the items of GET /api/v1/today, and their actions.

/** "1 seat", "4 seats". */
const some = (n: number, one: string, many: string): string => `${formatCount(n)} ${n === 1 ? one : many}`;
const amount = (n: number, currency: string | undefined): string => (currency === undefined ? formatCount(n) : formatMoney(n, currency));
const joined = (parts: (string | false)[], and: string): string => parts.filter((p) => p !== false).join(and);

/** A pool with weights has units. */
const seatsOrUnits = (n: number, units: boolean, kind = ''): string => (units ? some(n, `${kind}unit`, `${kind}units`) : some(n, `${kind}seat`, `${kind}seats`));
const germanSeats = (n: number, units: boolean, kind = ''): string =>
  (units ? some(n, `${kind} Einheit`.trim(), `${kind} Einheiten`.trim()) : some(n, kind ? `${kind}n Platz` : 'Platz', `${kind} Plätze`.trim()));

interface Unusable {
  cause: string;
  count: number;
  seats: number;
  limit: number;
  vendors: number;
  product_name: string;
  vendor_name: string;
}

interface Use {
  percent: number;
  used: number;
  limit: number;
  currency: string | undefined;
}

const when = (days: number): string => ['today', 'tomorrow'][days] ?? `in ${days} days`;
const wann = (days: number): string => ['heute', 'morgen'][days] ?? `in ${days} Tagen`;

const en = {
  seatsShort: (product: string, full: boolean, people: number, waiting: number) =>
    `${product}${full ? ' is full' : ''}: ${joined([people > 0 && `${some(people, 'person was', 'people were')} refused today`, waiting > 0 && `${some(waiting, 'is', 'are')} waiting`], ' and ')}`,
  seatsFull: (product: string, seats: number, units: boolean) => (seats === 1 ? `The only seat of ${product} is in use` : `All ${formatCount(seats)} ${units ? 'units' : 'seats'} of ${product} are in use`),
  overageDenied: (product: string, n: number) => `${product}: ${some(n, 'checkout was', 'checkouts were')} refused today because overage is turned off`,
  refused: (n: number, product: string, key: string) => `${some(n, 'checkout', 'checkouts')}${product && ` of ${product}`}${key && ` by “${key}”`} ${n === 1 ? 'was' : 'were'} refused`,
  expiry: (what: string, name: string, others: number, day: string, over: boolean) =>
    `${{ key: 'The API key', client_ca: 'The client CA', revocation_list: 'The revocation list of', allotment: 'The allotment of the air-gapped site' }[what] ?? 'The service account'} “${name}”${others > 0 ? ` and ${formatCount(others)} more` : ''} ${over ? 'expired' : others > 0 ? 'expire' : 'expires'} on ${formatDay(day)}`,
  needsPlan: (seats: number, limit: number, vendors: number): string => (seats > limit
    ? `${formatCount(seats)} seats are needed, and the plan has ${formatCount(limit)}`
    : `the plan allows ${formatCount(limit)} seats from ${some(vendors, 'vendor', 'vendors')}, which is not enough for ${formatCount(seats)} seats including this vendor’s`),
  unusable: (u: Unusable): string => `${u.count === 1 ? u.product_name : `${formatCount(u.count)} licenses`} can’t be used: ${{
    plan: en.needsPlan(u.seats, u.limit, u.vendors), suspended: `suspended by ${u.vendor_name || 'you'}`, customer_suspended: 'the operator has suspended the account', revoked: 'revoked', expired: 'expired without renewal',
  }[u.cause] ?? 'not delivered yet'}`,
  askAbout: (cause: string, vendor: string): string =>
    ({ plan: noSignUps ? 'Ask your operator for higher limits. Delivery then follows by itself.' : 'Delivery follows by itself once your plan is large enough.', suspended: `Ask ${vendor} to lift the suspension.`, customer_suspended: 'Ask your operator to resume it.', revoked: `If you still need it, ask ${vendor} for a new license.`, expired: `If you still need it, ask ${vendor} to renew it.` })[cause] ?? `Ask ${vendor} to deliver.`,
  offerUnfit: (why: string) => noSignUps ? `These licenses don’t fit your plan: ${why}. Ask your operator for higher limits.` : `These licenses don’t fit your plan: ${why}. They are delivered once you upgrade.`,
  vendorCan: {
    plan: noSignUps ? 'Ask the operator to raise the customer’s limits. Delivery then follows by itself.' : 'Ask the customer to upgrade. Delivery then follows by itself.',
    suspended: 'The customer’s checkouts are refused until you resume the license.',
    customer_suspended: 'The customer has to settle this with the operator.',
    expired: 'The customer’s checkouts are refused until you renew the license.',
    not_delivered: 'Deliver it on the license’s page.',
  } as Partial<Record<string, string>>,
  keyLimited: (key: string, n: number, now: boolean) => `“${key}” ${now ? 'is' : 'was'} at its rate limit: ${some(n, 'checkout was', 'checkouts were')} refused`,
  companyLimited: (key: string, n: number, now: boolean) => `Your company ${now ? 'is' : 'was'} at its rate limit: ${some(n, 'checkout', 'checkouts')} by “${key}” ${n === 1 ? 'was' : 'were'} refused`,
  capNear: (name: string, u: Use) => `${name} has used ${formatPercent(u.percent / 100)} of this month’s overage cap: ${amount(u.used, u.currency)} of ${amount(u.limit, u.currency)}`,
  seatsWanted: (n: number) => (n === 1 ? 'A colleague is asking for a seat that someone else holds' : `Colleagues are asking for ${formatCount(n)} seats that others hold`),
  vendorWaits: (vendor: string) => `${vendor} wants to provide licenses to you`,
  asked: (wanted: number, units: boolean) => `You have asked the vendor for ${seatsOrUnits(wanted, units, 'committed ')}.`,
  seatsGranted: (vendor: string, product: string, seats: number, units: boolean) => `${vendor} has answered your request: ${product} now has ${seatsOrUnits(seats, units, 'committed ')}`,
  seatsDeclined: (vendor: string, product: string, wanted: number, units: boolean) => `${vendor} has declined your request for ${seatsOrUnits(wanted, units, 'committed ')} of ${product}`,
  seatsRequested: (customer: string, product: string, wanted: number, seats: number, units: boolean) => `${customer} is asking for ${seatsOrUnits(wanted, units, 'committed ')} of ${product} instead of ${formatCount(seats)}`,
  limitNear: (size: string, name: string, u: Use) =>
    `You have ${formatCount(u.used)} of at most ${formatCount(u.limit)} ${{ users: 'users', keys: 'API keys', group_entries: `entries in the group ${name}` }[size] ?? `named users for ${name}`}`,
  limitNearDetail: `Remove what is no longer needed, or ask your operator for a higher limit.${noSignUps ? '' : ' The Enterprise plan allows 100,000.'}`,
  budgetNear: (name: string, u: Use) => `${name} has used ${formatPercent(u.percent / 100)} of this month’s budget: ${amount(u.used, u.currency)} of ${amount(u.limit, u.currency)}`,
  paidWaiting: (n: number, currency: string | undefined) => `Checkouts that could have waited have cost ${amount(n, currency)} in overage this month`,
  paidKept: (n: number, currency: string | undefined) => `Overage has cost ${amount(n, currency)} this month while committed seats were unused`,
  offers: {
    deny_waiting: 'They can join the queue for a committed seat instead.',
    deny_while_kept: 'Those seats were reserved or held for others. Checkouts can wait or be refused instead.',
  },
  ruleOn: 'The rule is on. You can change it under Costs → Overage rules.',
  draftsOpen: (month: string) => `The invoices for ${formatMonth(month)} are ready as drafts`,
  restored: (from: string, to: string) => `The service was restored: changes between ${formatTime(from)} and ${formatTime(to)} are lost`,
  restoredTenant: 'Repeat what you did in that time. Keys and service accounts that you revoked, users that you removed, people that you erased and licenses that you ended are all back. Licenses that you received in that time are missing, and seats borrowed then are not counted.',
  restoredVendor: 'Keys and licenses that were revoked or ended in that time are back. Licenses generated in that time are missing: generate them again, and fill in “Already billed until”. Invoicing waits until you confirm the next number.',
  alertsLost: (service: string) => `Alerts don’t reach ${service}`,
  alertsOpen: (n: number) => `${some(n, 'alert is', 'alerts are')} open`,
  youNeed: (product: string, seats: number, units: boolean) => `${product} is ${seatsOrUnits(seats, units)} short`,
  customerNeeds: (customer: string, product: string, seats: number, units: boolean) => `${customer} needs ${seatsOrUnits(seats, units, 'more ')} of ${product}`,
  lost: (people: number, days: number) => (days === 1 ? `${some(people, 'person was', 'people were')} refused on one of the last 7 days.` : `Up to ${some(people, 'person', 'people')} a day ${people === 1 ? 'was' : 'were'} refused on ${days} of the last 7 days.`),
  licenseEnds: (vendor: string, product: string, n: number, days: number, smaller: boolean) =>
    `${n === 1 ? `${product} ends` : `${formatCount(n)} licenses from ${vendor} end`} ${when(days)}, ${smaller ? 'and the renewal has fewer seats or products' : 'without renewal'}`,
  graceEnds: (day: string) => `Running programs lose their seats on ${formatDay(day)}.`,
  contractEnds: (customer: string, product: string, n: number, days: number) => `${customer}: ${n === 1 ? `the contract for ${product} ends` : `${formatCount(n)} contracts end`} ${when(days)}, without renewal`,
  contractRenews: (party: string, product: string, n: number, days: number) => `${party}: ${n === 1 ? `the contract for ${product} renews` : `${formatCount(n)} contracts renew`} automatically ${when(days + 1)}`,
  notSignedUp: (customer: string, n: number) => `${customer} has ${noSignUps ? 'no account' : 'not signed up'} yet: ${some(n, 'license is', 'licenses are')} waiting`,
  notAccepted: (customer: string, n: number) => `${customer} has not accepted you as a vendor yet: ${some(n, 'license is', 'licenses are')} waiting`,
  invoicesFailed: (n: number) => `${some(n, 'invoice', 'invoices')} could not be delivered to your billing system`,
  invoicingPaused: 'Invoicing is paused until you confirm the next invoice number',
  invoicingSetup: 'Your invoices would lack details: add them, or say that your own system issues the invoices',
  draftsHeld: (n: number) => `${some(n, 'invoice waits', 'invoices wait')} for missing details`,
  invoicesVoid: (n: number) => `${some(n, 'void invoice has', 'void invoices have')} not been replaced`,
  earlierMonths: (n: number) => `${some(n, 'month', 'months')} from before you joined can be invoiced or dismissed`,
  creditsHeld: (n: number) => `${some(n, 'credit note waits', 'credit notes wait')} because you have already credited by hand`,
  invoicesOverdue: (n: number, sum: number, currency: string | undefined) => `${some(n, 'invoice is', 'invoices are')} overdue, with ${amount(sum, currency)} to pay`,
  oldest: (days: string) => `The oldest is for ${days}.`,
  detailsWanted: 'Invoices to you are waiting for your billing address',
  leavers: (people: number) => `${people === 1 ? 'One person has' : `${formatCount(people)} people have`} left, but their seats, keys or other items are still active`,
  groupsUnstated: (people: number) => `Your identity provider did not state the groups of ${people === 1 ? 'one person' : `${formatCount(people)} people`} at their last login`,
  groupsUnstatedDetail: 'Their earlier groups still count. Have it send fewer groups, or provision groups by SCIM.',
  groupsUndecided: 'Rules that exclude or limit a group of your identity provider don’t apply to people whose groups are unknown',
  ownerKept: 'Your identity provider tried to deactivate or delete your last owner, who can still log in',
  ownerKeptDetail: 'Have them appoint another owner, who can then disable them.',
  actions: {
    release: 'Release a seat',
    holders: 'See who has one',
    askVendor: 'Ask the vendor for more',
    allowOverage: 'Allow overage',
    deny_waiting: 'Let them wait',
    deny_while_kept: 'Refuse such overage',
    raiseLimit: 'Raise limit',
    extend: 'Extend',
    replace: 'Replace',
    refill: 'How to refill',
    upgrade: 'Upgrade',
    overageRules: 'View overage rules',
    seatRules: 'View seat rules',
    audit: 'View audit log',
    keys: 'View keys',
    changeCap: 'Change cap',
    costs: 'View costs',
    budgets: 'View budgets',
    review: 'Review',
    license: 'View license',
    licenses: 'View licenses',
    answer: 'Answer',
    customer: 'View customer',
    renew: 'Renew',
    invite: 'Invite',
    invoices: 'View invoices',
    resume: 'Resume invoicing',
    details: 'Add details',
  },
};

const de: typeof en = {
  seatsShort: (product, full, people, waiting) =>
    `${product}${full ? ' ist voll belegt' : ''}: ${joined([people > 0 && `${some(people, 'Person wurde', 'Personen wurden')} heute abgewiesen`, waiting > 0 && some(waiting, 'wartet', 'warten')], ', ')}`,
  seatsFull: (product, seats, units) => (seats === 1 ? `Der einzige Platz von ${product} ist belegt` : `Alle ${formatCount(seats)} ${units ? 'Einheiten' : 'Plätze'} von ${product} sind belegt`),
  overageDenied: (product, n) => `${product}: ${some(n, 'Belegung wurde', 'Belegungen wurden')} heute abgewiesen, weil Mehrnutzung ausgeschaltet ist`,
  refused: (n, product, key) => `${some(n, 'Belegung', 'Belegungen')}${product && ` von ${product}`}${key && ` durch „${key}“`} ${n === 1 ? 'wurde' : 'wurden'} abgewiesen`,
  expiry: (what, name, others, day, over) =>
    `${{ key: 'Der API-Schlüssel', client_ca: 'Die Client-CA', revocation_list: 'Die Sperrliste von', allotment: 'Das Kontingent des Standorts' }[what] ?? 'Das Dienstkonto'} „${name}“ ${others > 0 ? `und ${formatCount(others)} weitere ${over ? 'sind' : 'laufen'}` : over ? 'ist' : 'läuft'} am ${formatDay(day)} ${over ? 'abgelaufen' : 'ab'}`,
  needsPlan: (seats, limit, vendors) => (seats > limit
    ? `Nötig sind ${formatCount(seats)} Plätze, der Tarif hat ${formatCount(limit)}`
    : `Der Tarif erlaubt ${formatCount(limit)} Plätze von ${some(vendors, 'Hersteller', 'Herstellern')} und reicht mit diesem Hersteller nicht für ${formatCount(seats)}`),
  unusable: (u) => `${u.count === 1 ? `${u.product_name} ist` : `${formatCount(u.count)} Lizenzen sind`} nicht nutzbar: ${{
    plan: de.needsPlan(u.seats, u.limit, u.vendors), suspended: `von ${u.vendor_name || 'Ihnen'} gesperrt`, customer_suspended: 'Der Betreiber hat das Konto gesperrt', revoked: 'widerrufen', expired: 'ohne Verlängerung abgelaufen',
  }[u.cause] ?? 'noch nicht zugestellt'}`,
  askAbout: (cause, vendor) =>
    ({ plan: noSignUps ? 'Bitten Sie Ihren Betreiber um höhere Limits. Die Zustellung folgt dann von selbst.' : 'Die Zustellung folgt von selbst, sobald Ihr Tarif reicht.', suspended: `Bitten Sie ${vendor}, die Sperre aufzuheben.`, customer_suspended: 'Wenden Sie sich an Ihren Betreiber.', revoked: `Bitten Sie ${vendor} bei Bedarf um eine neue Lizenz.`, expired: `Bitten Sie ${vendor} bei Bedarf um eine Verlängerung.` })[cause] ?? `Bitten Sie ${vendor} um die Zustellung.`,
  offerUnfit: (why) => noSignUps ? `Diese Lizenzen passen nicht in Ihren Tarif: ${why}. Bitten Sie Ihren Betreiber um höhere Limits.` : `Diese Lizenzen passen nicht in Ihren Tarif: ${why}. Sie werden nach einem Tarifwechsel zugestellt.`,
  vendorCan: {
    plan: noSignUps ? 'Bitten Sie den Betreiber, die Limits des Kunden zu erhöhen. Die Zustellung folgt dann von selbst.' : 'Bitten Sie den Kunden um einen größeren Tarif. Die Zustellung folgt dann von selbst.',
    suspended: 'Die Belegungen des Kunden werden abgewiesen, bis Sie die Lizenz entsperren.',
    customer_suspended: 'Der Kunde muss das mit dem Betreiber klären.',
    expired: 'Die Belegungen des Kunden werden abgewiesen, bis Sie die Lizenz verlängern.',
    not_delivered: 'Stellen Sie sie auf der Seite der Lizenz zu.',
  },
  keyLimited: (key, n, now) => `„${key}“ ${now ? 'hat' : 'hatte'} sein Anfragelimit erreicht: ${some(n, 'Belegung wurde', 'Belegungen wurden')} abgewiesen`,
  companyLimited: (key, n, now) => `Ihr Unternehmen ${now ? 'hat' : 'hatte'} sein Anfragelimit erreicht: ${some(n, 'Belegung', 'Belegungen')} von „${key}“ ${n === 1 ? 'wurde' : 'wurden'} abgewiesen`,
  capNear: (name, u) => `${name} hat ${formatPercent(u.percent / 100)} der monatlichen Obergrenze für Mehrnutzung verbraucht: ${amount(u.used, u.currency)} von ${amount(u.limit, u.currency)}`,
  seatsWanted: (n) => (n === 1 ? 'Jemand bittet um einen Platz, der belegt ist' : `Es gibt ${formatCount(n)} Bitten um Plätze, die belegt sind`),
  vendorWaits: (vendor) => `${vendor} möchte Ihnen Lizenzen bereitstellen`,
  asked: (wanted, units) => `Sie haben beim Hersteller ${germanSeats(wanted, units, 'feste')} angefragt.`,
  seatsGranted: (vendor, product, seats, units) => `${vendor} hat Ihre Anfrage beantwortet: ${product} hat jetzt ${germanSeats(seats, units, 'feste')}`,
  seatsDeclined: (vendor, product, wanted, units) => `${vendor} hat Ihre Anfrage über ${germanSeats(wanted, units, 'feste')} für ${product} abgelehnt`,
  seatsRequested: (customer, product, wanted, seats, units) => `${customer} bittet um ${germanSeats(wanted, units, 'feste')} für ${product} statt ${formatCount(seats)}`,
  limitNear: (size, name, u) =>
    `Sie haben ${formatCount(u.used)} von höchstens ${formatCount(u.limit)} ${{ users: 'Benutzern', keys: 'API-Schlüsseln', group_entries: `Einträgen in der Gruppe ${name}` }[size] ?? `benannten Benutzern für ${name}`}`,
  limitNearDetail: `Entfernen Sie, was nicht mehr gebraucht wird, oder bitten Sie Ihren Betreiber um ein höheres Limit.${noSignUps ? '' : ' Der Tarif Enterprise erlaubt 100.000.'}`,
  budgetNear: (name, u) => `${name} hat ${formatPercent(u.percent / 100)} des Monatsbudgets verbraucht: ${amount(u.used, u.currency)} von ${amount(u.limit, u.currency)}`,
  paidWaiting: (n, currency) => `Belegungen, die hätten warten können, haben diesen Monat ${amount(n, currency)} an Mehrnutzung gekostet`,
  paidKept: (n, currency) => `Mehrnutzung hat diesen Monat ${amount(n, currency)} gekostet, während feste Plätze ungenutzt waren`,
  offers: {
    deny_waiting: 'Sie können sich stattdessen für einen festen Platz einreihen.',
    deny_while_kept: 'Diese Plätze waren für andere reserviert oder freigehalten. Belegungen können stattdessen warten oder abgewiesen werden.',
  },
  ruleOn: 'Die Regel gilt. Sie können sie unter Kosten → Regeln für Mehrnutzung ändern.',
  draftsOpen: (month) => `Die Rechnungen für ${formatMonth(month)} liegen als Entwürfe bereit`,
  restored: (from, to) => `Der Dienst wurde wiederhergestellt: Änderungen zwischen ${formatTime(from)} und ${formatTime(to)} sind verloren`,
  restoredTenant: 'Wiederholen Sie Ihre Änderungen aus dieser Zeit. Widerrufene Schlüssel und Dienstkonten, entfernte Benutzer, gelöschte Personen und beendete Lizenzen sind wieder da. In dieser Zeit erhaltene Lizenzen fehlen, und damals ausgeliehene Plätze werden nicht gezählt.',
  restoredVendor: 'In dieser Zeit widerrufene oder beendete Schlüssel und Lizenzen gelten wieder. Damals erstellte Lizenzen fehlen: Erstellen Sie sie erneut, und geben Sie an, bis wann sie abgerechnet sind. Rechnungen warten, bis Sie die nächste Nummer bestätigen.',
  alertsLost: (service) => `Warnungen erreichen ${service} nicht`,
  alertsOpen: (n) => `${some(n, 'Warnung ist', 'Warnungen sind')} offen`,
  youNeed: (product, seats, units) => `Bei ${product} ${seats === 1 ? 'fehlt' : 'fehlen'} ${germanSeats(seats, units)}`,
  customerNeeds: (customer, product, seats, units) => `${customer} braucht ${germanSeats(seats, units, 'weitere')} für ${product}`,
  lost: (people, days) => (days === 1 ? `An einem der letzten 7 Tage ${people === 1 ? 'wurde' : 'wurden'} ${some(people, 'Person', 'Personen')} abgewiesen.` : `An ${days} der letzten 7 Tage ${people === 1 ? 'wurde je eine Person' : `wurden bis zu ${formatCount(people)} Personen`} abgewiesen.`),
  licenseEnds: (vendor, product, n, days, smaller) =>
    `${n === 1 ? `${product} endet` : `${formatCount(n)} Lizenzen von ${vendor} enden`} ${wann(days)}, ${smaller ? 'und die Verlängerung hat weniger Plätze oder Produkte' : 'ohne Verlängerung'}`,
  graceEnds: (day) => `Laufende Programme verlieren ihre Plätze am ${formatDay(day)}.`,
  contractEnds: (customer, product, n, days) => `${customer}: ${n === 1 ? `Der Vertrag für ${product} endet` : `${formatCount(n)} Verträge enden`} ${wann(days)}, ohne Verlängerung`,
  contractRenews: (party, product, n, days) => `${party}: ${n === 1 ? `Der Vertrag für ${product} verlängert` : `${formatCount(n)} Verträge verlängern`} sich ${wann(days + 1)} automatisch`,
  notSignedUp: (customer, n) => `${customer} hat ${noSignUps ? 'noch kein Konto' : 'sich noch nicht registriert'}: ${some(n, 'Lizenz wartet', 'Lizenzen warten')}`,
  notAccepted: (customer, n) => `${customer} hat Sie noch nicht als Hersteller angenommen: ${some(n, 'Lizenz wartet', 'Lizenzen warten')}`,
  invoicesFailed: (n) => `${some(n, 'Rechnung konnte', 'Rechnungen konnten')} nicht an Ihr Abrechnungssystem übermittelt werden`,
  invoicingPaused: 'Die Rechnungsstellung ruht, bis Sie die nächste Rechnungsnummer bestätigen',
  invoicingSetup: 'Ihren Rechnungen würden Angaben fehlen: Ergänzen Sie sie, oder geben Sie an, dass Ihr eigenes System die Rechnungen ausstellt',
  draftsHeld: (n) => `${some(n, 'Rechnung wartet', 'Rechnungen warten')} auf fehlende Angaben`,
  invoicesVoid: (n) => `${some(n, 'stornierte Rechnung wurde', 'stornierte Rechnungen wurden')} nicht ersetzt`,
  earlierMonths: (n) => `${some(n, 'Monat', 'Monate')} vor Ihrer Registrierung können Sie berechnen oder verwerfen`,
  creditsHeld: (n) => `${some(n, 'Rechnungskorrektur wartet', 'Rechnungskorrekturen warten')}, weil Sie schon von Hand gutgeschrieben haben`,
  invoicesOverdue: (n, sum, currency) => `${some(n, 'Rechnung ist', 'Rechnungen sind')} überfällig, ${amount(sum, currency)} sind offen`,
  oldest: (days) => `Die älteste betrifft ${days}.`,
  detailsWanted: 'Rechnungen an Sie warten auf Ihre Rechnungsanschrift',
  leavers: (people) => `${people === 1 ? 'Eine Person ist' : `${formatCount(people)} Personen sind`} ausgeschieden, aber ihre Plätze, Schlüssel oder anderen Einträge sind noch aktiv`,
  groupsUnstated: (people) => `Ihr Identitätsanbieter hat bei der letzten Anmeldung von ${people === 1 ? 'einer Person' : `${formatCount(people)} Personen`} keine Gruppen genannt`,
  groupsUnstatedDetail: 'Die früheren Gruppen gelten weiter. Lassen Sie ihn weniger Gruppen senden, oder stellen Sie Gruppen per SCIM bereit.',
  groupsUndecided: 'Regeln, die eine Gruppe Ihres Identitätsanbieters ausschließen oder begrenzen, gelten nicht für Personen mit unbekannten Gruppen',
  ownerKept: 'Ihr Identitätsanbieter wollte Ihren letzten Inhaber deaktivieren oder löschen, der sich weiterhin anmelden kann',
  ownerKeptDetail: 'Lassen Sie ihn einen weiteren Inhaber ernennen, der ihn dann deaktivieren kann.',
  actions: {
    release: 'Platz freigeben',
    holders: 'Belegungen ansehen',
    askVendor: 'Mehr Plätze anfragen',
    allowOverage: 'Mehrnutzung erlauben',
    refill: 'Anleitung zum Verlängern',
    deny_waiting: 'Warten lassen',
    deny_while_kept: 'Solche Mehrnutzung abweisen',
    raiseLimit: 'Limit erhöhen',
    extend: 'Verlängern',
    replace: 'Ersetzen',
    upgrade: 'Tarif wechseln',
    overageRules: 'Regeln ansehen',
    seatRules: 'Platzregeln ansehen',
    audit: 'Audit-Log ansehen',
    keys: 'Schlüssel ansehen',
    changeCap: 'Obergrenze ändern',
    costs: 'Kosten ansehen',
    budgets: 'Budgets ansehen',
    review: 'Prüfen',
    license: 'Lizenz ansehen',
    licenses: 'Lizenzen ansehen',
    answer: 'Beantworten',
    customer: 'Kunden ansehen',
    renew: 'Verlängern',
    invite: 'Einladen',
    invoices: 'Rechnungen ansehen',
    resume: 'Fortsetzen',
    details: 'Angaben ergänzen',
  },
};

export const todayText = inLanguage({ en, de });
