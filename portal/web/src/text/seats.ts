// A license's seat terms and its metering in words, for customers and vendors alike.

const peakSeats = 'the most overage seats in use at once';

/** What overage is counted in. `one` is also the API's `overage_unit`, and the word on invoices. */
export const unitsText = {
  use: {
    one: 'use', many: 'uses', heading: 'Overage uses', choice: 'By use',
    means: 'Overage is charged once for each seat checked out, however long it is held.',
  },
  personHour: {
    one: 'person-hour', many: 'person-hours', heading: 'Overage person-hours', choice: 'By person and hour',
    means: 'Overage is charged per person, for an hour from their first checkout. Coming back within that hour is free; staying longer is charged again.',
  },
  personDay: {
    one: 'person-day', many: 'person-days', heading: 'Overage person-days', choice: 'By person and 24 hours',
    means: 'Overage is charged per person, for 24 hours from their first checkout. Coming back within that time is free; staying longer is charged again.',
  },
  personMonth: {
    one: 'person-month', many: 'person-months', heading: 'Overage person-months', choice: 'By person and month',
    means: 'Overage is charged once per person and calendar month (UTC), however often they check out.',
  },
  peakDay: {
    one: 'daily peak seat', many: 'daily peak seats', heading: 'Daily peak seats', choice: 'By each day’s peak',
    means: `Overage is charged by each day’s peak (UTC): ${peakSeats}.`,
  },
  peakMonth: {
    one: 'monthly peak seat', many: 'monthly peak seats', heading: 'Monthly peak seats', choice: 'By the month’s peak',
    means: `Overage is charged by each month’s peak (UTC): ${peakSeats}.`,
  },
  seatHour: {
    one: 'seat-hour', many: 'seat-hours', heading: 'Overage seat-hours', choice: 'By hours of use',
    means: 'Overage is charged by the hour. The time of all overage seats in a month is added up and rounded up to a full hour.',
  },
};

export const seatsText = {
  title: 'Seat and overage terms',
  shares: {
    none: 'Every checkout takes its own seats.',
    user: 'All checkouts of one user share their seats.',
    host: 'All checkouts on one host share their seats.',
    user_host: 'All checkouts of one user on one host share their seats.',
  },
  linger: (time: string) => `A returned seat is held for its user for ${time}.`,
  borrow: (time: string) => `Committed seats can be borrowed for offline use for up to ${time}.`,
  noBorrow: 'Seats can’t be borrowed for offline use.',
  named: (n: string) => (n === '1' ? 'Only 1 named user can use the license.' : `Only ${n} named users can use the license.`),
  namedChange: (time: string) => `A name can be removed after ${time}.`,
  person: {
    none: 'A user counts once on each host.',
    user: 'A user counts once, on any number of hosts.',
    host: 'Everyone on one host counts as one person.',
    user_host: 'A user counts once on each host.',
  },
  free: (time: string) => `Overage is free until a lease has lasted ${time}.`,
  included: (amount: string) => `Each month includes ${amount} at no charge.`,
  /** What a price is for. */
  priced: (one: string) => (one === 'use' ? 'overage use' : one),
  usage: 'Overage usage',
  times: {
    second: { one: 'second', many: 'seconds' },
    minute: { one: 'minute', many: 'minutes' },
    hour: { one: 'hour', many: 'hours' },
    day: { one: 'day', many: 'days' },
  },
  timeUnit: 'Unit',
  timeUnitOf: (field: string) => `Unit of “${field}”`,
  atMost: (time: string) => `At most ${time}.`,
};

export const poolText = {
  bar: (parts: string) => `Seats: ${parts}`,
  free: 'Free',
  held: 'Held',
  reserved: 'Reserved',
  waiting: (n: string) => `${n} waiting`,
  heldText: 'Held seats are offered to someone in the queue, or kept for their last user.',
  borrowed: (n: string) => (n === '1' ? '1 of the seats in use is borrowed for offline use.' : `${n} of the seats in use are borrowed for offline use.`),
};
