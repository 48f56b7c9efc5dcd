import { inLanguage } from '../language';

const en = {
  title: 'Seats and costs',
  titleUse: 'Seats',
  inUse: 'Seats in use',
  ofSeats: (total: string) => `of ${total} seats`,
  freeSeats: (free: string) => `${free} free`,
  atExtraCost: (seats: string) => `${seats} at extra cost`,
  overageSeats: 'Overage seats',
  overageSeatsHint: 'in use now',
  cost: 'This month’s cost',
  costParts: (commit: string, overage: string) => `${commit} commit fees + ${overage} overage`,
  costAlso: (others: string) => `plus ${others}`,
  products: 'Licensed products',
  steps: {
    license: 'Get your first license',
    licenseText: 'Give your vendor your customer ID. Licenses appear here as soon as they are issued.',
    copyTenant: 'Copy customer ID',
    key: 'Connect an application',
    keyText: 'Each application uses its own key to check out seats.',
    checkout: 'Check out a seat',
    checkoutText: 'Start the application with its key, or run the curl command that is shown with a new key.',
    generate: 'Generate API key',
    users: 'Invite your colleagues',
    usersText: 'They can see who has a seat, follow costs or help you manage licenses.',
    invite: 'Invite user',
  },
};

const de: typeof en = {
  title: 'Plätze und Kosten',
  titleUse: 'Plätze',
  inUse: 'Belegte Plätze',
  ofSeats: (total) => `von ${total} Plätzen`,
  freeSeats: (free) => `${free} frei`,
  atExtraCost: (seats) => `${seats} gegen Aufpreis`,
  overageSeats: 'Zusätzliche Plätze',
  overageSeatsHint: 'jetzt belegt',
  cost: 'Kosten in diesem Monat',
  costParts: (commit, overage) => `${commit} Grundgebühr + ${overage} Mehrnutzung`,
  costAlso: (others) => `dazu ${others}`,
  products: 'Lizenzierte Produkte',
  steps: {
    license: 'Erste Lizenz erhalten',
    licenseText: 'Nennen Sie Ihrem Hersteller Ihre Kunden-ID. Lizenzen erscheinen hier, sobald sie ausgestellt sind.',
    copyTenant: 'Kunden-ID kopieren',
    key: 'Anwendung verbinden',
    keyText: 'Jede Anwendung belegt Plätze mit ihrem eigenen Schlüssel.',
    checkout: 'Einen Platz belegen',
    checkoutText: 'Starten Sie die Anwendung mit ihrem Schlüssel, oder führen Sie den curl-Befehl aus, der mit einem neuen Schlüssel erscheint.',
    generate: 'API-Schlüssel erstellen',
    users: 'Team einladen',
    usersText: 'Ihr Team sieht, wer einen Platz belegt, verfolgt die Kosten oder verwaltet Lizenzen mit.',
    invite: 'Benutzer einladen',
  },
};

export const homeText = inLanguage({ en, de });
