// What vendors and customers read about a change of contract: its quote, and what can be accepted or refused.

import { formatCount, formatDay, formatMoney } from '../format';
import { inLanguage } from '../language';

type ByName = Partial<Record<string, string>>;

/** Committed seats, or units, and their monthly fee. Without a currency they are not known. */
export interface Figures {
  seats: number;
  amount: number;
  currency?: string | undefined;
  units: boolean;
}

const figures = ({ seats, amount, currency, units }: Figures): string =>
  (currency === undefined ? 'new terms' : `${formatCount(seats)} ${units ? 'unit' : 'seat'}${seats === 1 ? '' : 's'} for ${formatMoney(amount, currency)} a month`);
const zahlen = ({ seats, amount, currency, units }: Figures): string =>
  (currency === undefined ? 'neue Bedingungen' : `${formatCount(seats)} ${(units ? ['Einheit', 'Einheiten'] : ['Platz', 'Plätze'])[seats === 1 ? 0 : 1]} für ${formatMoney(amount, currency)} pro Monat`);
const instead = (word: string, before: string | undefined): string => (before === undefined ? '' : ` ${word} ${before}`);

const en = {
  changeSeats: 'Change seats',
  scheduled: (f: Figures, day: string) => `Scheduled: ${figures(f)} from ${formatDay(day)}.`,
  form: {
    day: 'Applies from',
    dayHint: 'For past days, only the commit fee changes.',
    corrects: 'This corrects a mistake',
    correctsHint: 'A lower overage price then counts for past days too, and new dates set the length of renewals. Needed for a license that has ended.',
    joins: 'The form shows the scheduled terms. To move them, change only the day. If you change a term and choose today or a past day, only that term applies at once.',
    replaces: 'The form shows today’s seats and fee. What you enter replaces the scheduled ones.',
    withdraw: 'Go back to today’s terms',
    addOnsGoOn: 'These add-ons go on, and their seats and fees come on top',
    addOnGoesOn: (id: string, f: Figures, last: string | undefined) => `${id}: ${figures(f)}${last === undefined ? '' : `, until ${formatDay(last)}`}`,
    endAddOns: 'If this license includes their seats, amend them to end before it begins.',
  },
  seatsNow: (seats: number) => `Now ${formatCount(seats)}. The overage seats stay as they are.`,
  quote: {
    title: 'Quote',
    applies: (day: string) => `Applies from ${formatDay(day)}.`,
    waits: (day: string) => `Scheduled for ${formatDay(day)}.`,
    early: (yours: boolean) => `${yours ? 'You' : 'The customer'} can get the added seats earlier.`,
    renews: (last: string) => `The license doesn’t end on ${formatDay(last)}: it then renews automatically.`,
    successor: (id: string, first: string, total: string | undefined) =>
      `The license ${id} still follows on ${formatDay(first)}, and ${total === undefined ? 'has no end' : `its term costs ${total}`}.`,
    replaces: (day: string, terms: string) => `This replaces what was scheduled for ${formatDay(day)} (${terms}).`,
    addOnEnds: (id: string, last: string) => `The add-on ${id} stops renewing too, and ends on ${formatDay(last)}.`,
    earlierEnds: (id: string, last: string) => `The earlier license ${id} ends on ${formatDay(last)}, and doesn’t renew.`,
    atOnce: '(at once)',
    past: (fee: string, before?: string) => `The days before today cost ${fee}${instead('instead of', before)}.`,
    thisMonth: (fee: string, before?: string) => `This month costs ${fee}${instead('instead of', before)}.`,
    monthly: (fee: string, day: string) => `From ${formatDay(day)}, a full month costs ${fee}.`,
    total: (fee: string, before?: string) => `The whole term costs ${fee}${instead('instead of', before)}.`,
    billed: (day: string, amount: string, credit: boolean) => `The vendor has billed the days until ${formatDay(day)} itself, and ${credit ? 'credits' : 'bills another'} ${amount} for them directly.`,
    refusable: (day: string, yours: boolean) => `${yours ? 'You' : 'The customer'} can refuse this until ${formatDay(day)}.`,
    net: 'Commit fees, without overage and tax.',
  },
  terms: {
    commit_qty: 'Committed seats', total_licenses: 'Total seats', commit_fee_monthly: 'Commit fee per month', overage_per_use: 'Price of overage',
    start_date: 'First day', end_date: 'Last day', auto_renew: 'Renews automatically', billing_cycle: 'Billing', billed_until: 'Already billed until', correct_from: 'Corrected from',
    version: 'Versions', share: 'Shared seats', linger_seconds: 'A returned seat is held for', max_borrow_days: 'Maximum borrow period', named_users: 'Named users',
    named_user_change_days: 'Names can change after', expiry_grace_seconds: 'Grace after expiry', revocation_grace_seconds: 'Grace after revocation',
    metering: 'Overage is charged', free_minutes: 'Free minutes per checkout', included_uses: 'Included each month', weights: 'Weights', attributes: 'Attributes',
  } as ByName,
  values: {
    true: 'Yes', false: 'No', monthly: 'Monthly', quarterly: 'Quarterly', yearly: 'Yearly', none: 'None', user: 'By user', host: 'By host', user_host: 'By user and host',
  } as ByName,
  /** What an empty value or 0 means. */
  unlimited: { version: 'Any', end_date: 'Open-ended', named_users: 'Anyone' } as ByName,
  open: {
    title: 'Contract changes',
    offer: 'This is an offer. Until it applies, it gives no seats and costs nothing.',
    items: { license: 'The license is new.', seats: 'The vendor has changed the seats.', price: 'The vendor has changed the price or other terms.', end: 'The vendor has extended the term.', renewal: 'It renews automatically.' } as ByName,
    details: 'Terms and costs',
    all: (n: number) => `Show all ${formatCount(n)}`,
    accept: 'Accept now',
    seatsNow: 'Get the seats now',
    accepted: 'The new terms apply.',
    refuse: 'Refuse change',
    refuseItem: { license: 'Refuse license', end: 'Refuse extension', renewal: 'Refuse renewal' } as ByName,
    returns: (f: Figures) => `You refuse the whole change, and the earlier terms apply: ${figures(f)}.`,
    needed: 'Your company has already used this. You still owe the fee for the days so far, and any overage.',
    overage: 'From tomorrow, use above the earlier commitment can be charged as overage.',
    final: 'Your refusal applies at once, and the vendor is told. This cannot be undone.',
    refused: 'The vendor has your refusal.',
  },
  vendor: {
    offer: 'The license is an offer',
    offerText: (last: string) => `Up to ${formatDay(last)} it gives no seats and costs nothing, unless the customer accepts it.`,
    refused: 'Refused by the customer',
    refusedItem: { license: 'License refused', seats: 'Change of seats refused', price: 'Change of price or terms refused', end: 'Extension refused', renewal: 'Renewal refused' } as ByName,
  },
  today: {
    scheduled: (party: string, product: string, n: number, f: Figures, day: string) => `${party}: ${n === 1 ? `${product} changes to ${figures(f)}` : `${formatCount(n)} licenses change`} on ${formatDay(day)}`,
    takenOver: (product: string, former: string, day: string) => `${product} takes over from ${former} on ${formatDay(day)}`,
    check: 'Check its seat rules, cap and named users.',
    refuseRenewal: (day: string) => `You can refuse the renewal until ${formatDay(day)}.`,
    offers: (vendor: string, product: string, n: number) => `${vendor} offers you ${n === 1 ? product : `${formatCount(n)} licenses`} on new terms`,
    offered: (customer: string, product: string, n: number) => `${customer} has not accepted your ${n === 1 ? `offer of ${product}` : `${formatCount(n)} offers`} yet`,
    begins: (n: number, day: string) => `${n === 1 ? 'It' : 'The first'} begins by itself on ${formatDay(day)}.`,
    refusable: (vendor: string, product: string, n: number, f: Figures) => `${vendor}: ${n === 1 ? `${product} is new or has changed, with ${figures(f)}` : `${formatCount(n)} licenses are new or have changed`}`,
    refusableUntil: (day: string) => `If you didn’t agree to this, refuse it by ${formatDay(day)}.`,
    ended: (customer: string, product: string, n: number) => `${customer} has ended ${n === 1 ? `its license of ${product}` : `${formatCount(n)} licenses`}`,
    refused: (customer: string, product: string, n: number) => `${customer} has refused a license or a change: ${n === 1 ? product : `${formatCount(n)} licenses`}`,
  },
};

const de: typeof en = {
  changeSeats: 'Plätze ändern',
  scheduled: (f, day) => `Geplant: ${zahlen(f)} ab ${formatDay(day)}.`,
  form: {
    day: 'Gilt ab',
    dayHint: 'Für vergangene Tage ändert sich nur die Grundgebühr.',
    corrects: 'Das korrigiert einen Fehler',
    correctsHint: 'Ein niedrigerer Preis der Mehrnutzung gilt dann auch rückwirkend, und neue Daten bestimmen die Dauer von Verlängerungen. Nötig bei einer beendeten Lizenz.',
    joins: 'Das Formular zeigt die geplanten Bedingungen. Um sie zu verschieben, ändern Sie nur den Tag. Ändern Sie eine Bedingung ab heute oder früher, gilt nur diese sofort.',
    replaces: 'Das Formular zeigt die heutigen Plätze und ihre Gebühr. Ihre Eingaben ersetzen die geplanten.',
    withdraw: 'Zurück zu den heutigen Bedingungen',
    addOnsGoOn: 'Diese Zusatzlizenzen laufen weiter, ihre Plätze und Gebühren kommen hinzu',
    addOnGoesOn: (id, f, last) => `${id}: ${zahlen(f)}${last === undefined ? '' : `, bis ${formatDay(last)}`}`,
    endAddOns: 'Enthält diese Lizenz deren Plätze, lassen Sie sie vor ihrem Beginn enden.',
  },
  seatsNow: (seats) => `Derzeit ${formatCount(seats)}. Die zusätzlichen Plätze bleiben.`,
  quote: {
    title: 'Kostenübersicht',
    applies: (day) => `Gilt ab ${formatDay(day)}.`,
    waits: (day) => `Geplant ab ${formatDay(day)}.`,
    early: (yours) => `${yours ? 'Sie können' : 'Der Kunde kann'} die zusätzlichen Plätze früher bekommen.`,
    renews: (last) => `Die Lizenz endet nicht am ${formatDay(last)}, sondern verlängert sich dann automatisch.`,
    successor: (id, first, total) => `Die Lizenz ${id} folgt weiterhin am ${formatDay(first)} und ${total === undefined ? 'ist unbefristet' : `kostet insgesamt ${total}`}.`,
    replaces: (day, terms) => `Das ersetzt, was ab ${formatDay(day)} geplant war (${terms}).`,
    addOnEnds: (id, last) => `Auch die Zusatzlizenz ${id} verlängert sich nicht mehr und endet am ${formatDay(last)}.`,
    earlierEnds: (id, last) => `Die bisherige Lizenz ${id} endet am ${formatDay(last)} und verlängert sich nicht.`,
    atOnce: '(sofort)',
    past: (fee, before) => `Die Tage vor heute kosten ${fee}${instead('statt', before)}.`,
    thisMonth: (fee, before) => `Dieser Monat kostet ${fee}${instead('statt', before)}.`,
    monthly: (fee, day) => `Ab ${formatDay(day)} kostet ein voller Monat ${fee}.`,
    total: (fee, before) => `Die ganze Laufzeit kostet ${fee}${instead('statt', before)}.`,
    billed: (day, amount, credit) => `Der Hersteller hat die Tage bis ${formatDay(day)} selbst abgerechnet und ${credit ? `schreibt dafür ${amount} direkt gut` : `berechnet dafür ${amount} direkt nach`}.`,
    refusable: (day, yours) => `${yours ? 'Sie können' : 'Der Kunde kann'} das bis ${formatDay(day)} ablehnen.`,
    net: 'Grundgebühren, ohne Mehrnutzung und Steuern.',
  },
  terms: {
    commit_qty: 'Feste Plätze', total_licenses: 'Plätze insgesamt', commit_fee_monthly: 'Grundgebühr pro Monat', overage_per_use: 'Preis der Mehrnutzung',
    start_date: 'Erster Tag', end_date: 'Letzter Tag', auto_renew: 'Verlängert sich automatisch', billing_cycle: 'Abrechnung', billed_until: 'Bereits abgerechnet bis', correct_from: 'Korrigiert ab',
    version: 'Versionen', share: 'Geteilte Plätze', linger_seconds: 'Platz freihalten für', max_borrow_days: 'Längste Ausleihe', named_users: 'Benannte Benutzer',
    named_user_change_days: 'Mindestdauer je Name', expiry_grace_seconds: 'Nachfrist nach Ablauf', revocation_grace_seconds: 'Nachfrist nach Widerruf',
    metering: 'Mehrnutzung zählt', free_minutes: 'Freiminuten je Belegung', included_uses: 'Monatlich inklusive', weights: 'Gewichte', attributes: 'Attribute',
  },
  values: {
    true: 'Ja', false: 'Nein', monthly: 'Monatlich', quarterly: 'Vierteljährlich', yearly: 'Jährlich', none: 'Keine', user: 'Je Benutzer', host: 'Je Host', user_host: 'Je Benutzer und Host',
  },
  unlimited: { version: 'Alle', end_date: 'Unbefristet', named_users: 'Alle' },
  open: {
    title: 'Vertragsänderungen',
    offer: 'Das ist ein Angebot. Bis es gilt, gibt es keine Plätze und kostet nichts.',
    items: { license: 'Die Lizenz ist neu.', seats: 'Der Hersteller hat die Plätze geändert.', price: 'Der Hersteller hat den Preis oder andere Bedingungen geändert.', end: 'Der Hersteller hat die Laufzeit verlängert.', renewal: 'Sie verlängert sich automatisch.' },
    details: 'Bedingungen und Kosten',
    all: (n) => `Alle ${formatCount(n)} zeigen`,
    accept: 'Jetzt annehmen',
    seatsNow: 'Plätze jetzt erhalten',
    accepted: 'Die neuen Bedingungen gelten.',
    refuse: 'Änderung ablehnen',
    refuseItem: { license: 'Lizenz ablehnen', end: 'Längere Laufzeit ablehnen', renewal: 'Verlängerung ablehnen' },
    returns: (f) => `Die ganze Änderung entfällt, und es gelten die bisherigen Bedingungen: ${zahlen(f)}.`,
    needed: 'Ihr Unternehmen hat das bereits genutzt. Die Gebühr für die bisherigen Tage und etwaige Mehrnutzung bleiben fällig.',
    overage: 'Ab morgen kann Nutzung über den bisherigen festen Umfang hinaus als Mehrnutzung berechnet werden.',
    final: 'Ihre Ablehnung gilt sofort, und der Hersteller wird benachrichtigt. Das lässt sich nicht rückgängig machen.',
    refused: 'Der Hersteller hat Ihre Ablehnung erhalten.',
  },
  vendor: {
    offer: 'Die Lizenz ist ein Angebot',
    offerText: (last) => `Bis ${formatDay(last)} gibt sie keine Plätze und kostet nichts, sofern der Kunde sie nicht annimmt.`,
    refused: 'Vom Kunden abgelehnt',
    refusedItem: { license: 'Lizenz abgelehnt', seats: 'Änderung der Plätze abgelehnt', price: 'Änderung von Preis oder Bedingungen abgelehnt', end: 'Längere Laufzeit abgelehnt', renewal: 'Verlängerung abgelehnt' },
  },
  today: {
    scheduled: (party, product, n, f, day) => `${party}: ${n === 1 ? `${product} wechselt am ${formatDay(day)} auf ${zahlen(f)}` : `${formatCount(n)} Lizenzen ändern sich am ${formatDay(day)}`}`,
    takenOver: (product, former, day) => `${product} löst ${former} am ${formatDay(day)} ab`,
    check: 'Prüfen Sie Platzregeln, Obergrenze und benannte Benutzer.',
    refuseRenewal: (day) => `Sie können die Verlängerung bis ${formatDay(day)} ablehnen.`,
    offers: (vendor, product, n) => `${vendor} bietet Ihnen ${n === 1 ? product : `${formatCount(n)} Lizenzen`} zu neuen Bedingungen an`,
    offered: (customer, product, n) => `${customer} hat ${n === 1 ? `Ihr Angebot für ${product}` : `Ihre ${formatCount(n)} Angebote`} noch nicht angenommen`,
    begins: (n, day) => `${n === 1 ? 'Es' : 'Das erste'} gilt ab ${formatDay(day)} von selbst.`,
    refusable: (vendor, product, n, f) => `${vendor}: ${n === 1 ? `${product} ist neu oder geändert und hat ${zahlen(f)}` : `${formatCount(n)} Lizenzen sind neu oder geändert`}`,
    refusableUntil: (day) => `Wenn das nicht vereinbart war, lehnen Sie es bis ${formatDay(day)} ab.`,
    ended: (customer, product, n) => `${customer} hat ${n === 1 ? `die Lizenz für ${product}` : `${formatCount(n)} Lizenzen`} beendet`,
    refused: (customer, product, n) => `${customer} hat eine Lizenz oder eine Änderung abgelehnt: ${n === 1 ? product : `${formatCount(n)} Lizenzen`}`,
  },
};

export const changesText = inLanguage({ en, de });
