// The customers' navigation. It is apart from their pages' texts because the log-in page loads it.

export const navText = {
  home: 'Home',
  licenses: 'Licenses',
  rules: 'Seat rules',
  keys: 'API keys',
  fingerprints: 'Fingerprints',
  alerts: 'Alerts',
  costs: 'Costs',
  audit: 'Audit',
  settings: 'Settings',
  generateKey: 'Generate key',
};
