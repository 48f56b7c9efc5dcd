import type { Schemas } from '../api/client';
import { seatsText as text, unitsText } from '../text/seats';
import { weightsText } from '../text/weights';
import { counted } from './duration';

/** How a license's overage counts. Replies leave it out where that is by use, with nothing free. */
export type Metering = Schemas['Metering'];
export type Unit = keyof typeof unitsText;

/** The units of overage as the API has them. */
export const units: Readonly<Record<Unit, Pick<Metering, 'by' | 'period'>>> = {
  use: { by: 'use' },
  personHour: { by: 'person', period: '1h' },
  personDay: { by: 'person', period: '24h' },
  personMonth: { by: 'person', period: 'month' },
  peakDay: { by: 'peak', period: 'day' },
  peakMonth: { by: 'peak', period: 'month' },
  seatHour: { by: 'hours' },
};

export const allUnits = Object.keys(units) as readonly Unit[];

export function unitOf(metering: Metering | undefined): Unit {
  return allUnits.find((u) => units[u].by === metering?.by && units[u].period === metering.period) ?? 'use';
}

const apiNames: Readonly<Record<Unit, string>> = {
  use: 'use', personHour: 'person-hour', personDay: 'person-day', personMonth: 'person-month',
  peakDay: 'daily peak seat', peakMonth: 'monthly peak seat', seatHour: 'seat-hour',
};

/** The unit that costs and exports name in `overage_unit`. */
export function unitNamed(name: string | undefined): Unit {
  return allUnits.find((u) => apiNames[u] === name?.replace('unit', 'seat')) ?? 'use';
}

/** Whether `overage_unit` is that of a pool with weights. */
export function isInUnits(name: string | undefined): boolean {
  return name?.includes('unit') === true;
}

export function nounOf(unit: Unit, inUnits: boolean): { one: string; many: string } {
  return (inUnits ? weightsText.uses[unit] : undefined) ?? unitsText[unit];
}

/** "44 uses", "12 seat-hours", or of a pool with weights "50 units". */
export function formatUses(n: number, unit: Unit, inUnits = false): string {
  return counted(n, nounOf(unit, inUnits));
}

/** What the price of overage is for: "overage use", "seat-hour". */
export function pricedUnit(unit: Unit, inUnits = false): string {
  return text.priced(nounOf(unit, inUnits).one);
}

export function usesHeading(unit: Unit, inUnits: boolean): string {
  return inUnits ? weightsText.overageIn(nounOf(unit, true).many) : unitsText[unit].heading;
}
