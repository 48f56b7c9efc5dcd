import { describe, expect, test } from 'vitest';

import { units, type Unit } from '../../parts/metering';
import { costsCSV } from './costs-csv';
import { forecast } from './forecast';

const now = Date.parse('2026-11-16T00:00:00Z'); // half of November is over

const pricing = { commit_fee_monthly: 1_000, overage_per_use: 10, currency: 'EUR' };

/** The forecast of a license with a fee of 1,000 and a price of 10, after so many uses. */
function ahead(unit: Unit, uses: number, { included = 0, at = now } = {}): number | undefined {
  const metering = { ...units[unit], free_minutes: 0, included_uses: included };
  return forecast([{ commit_fee: 1_000, overage_checkouts: uses, overage_cost: Math.max(0, uses - included) * 10, metering, pricing }], 'EUR', '2026-11', at);
}

describe('forecast', () => {
  test('commit fees are whole, overage goes on in a straight line', () => {
    expect(forecast([{ commit_fee: 5_000, overage_checkouts: 3, overage_cost: 1_500.05 }], 'EUR', '2026-11', now)).toBe(8_000.1);
    expect(forecast([{ commit_fee: 1_200, overage_checkouts: 1, overage_cost: 7 }], 'JPY', '2026-11', now)).toBe(1_214);
    for (const unit of ['use', 'personHour', 'personDay', 'peakDay', 'seatHour'] as const) expect(ahead(unit, 30), unit).toBe(1_600);
  });

  test('a month’s peak and a month’s persons stay as they are', () => {
    expect(ahead('peakMonth', 4)).toBe(1_040);
    expect(ahead('personMonth', 4, { included: 3 })).toBe(1_010);
  });

  test('a day that has begun is paid', () => {
    expect(ahead('peakDay', 6, { at: Date.parse('2026-11-02T01:00:00Z') })).toBe(1_900); // 3 seats on each of 30 days
  });

  test('included uses are free, before and after they have run out', () => {
    expect(ahead('seatHour', 40, { included: 100 })).toBe(1_000);
    expect(ahead('seatHour', 80, { included: 100 })).toBe(1_600);
    expect(ahead('seatHour', 110, { included: 100 })).toBe(2_200);
  });

  test('each license counts by its own metering, and a credit does not grow', () => {
    const peak = { commit_fee: 0, overage_checkouts: 2, overage_cost: 200, metering: { ...units.peakMonth, free_minutes: 0, included_uses: 0 } };
    const licenses = [peak, { commit_fee: 0, overage_checkouts: 1, overage_cost: 10 }, { commit_fee: 0, overage_checkouts: -1, overage_cost: -5 }];
    expect(forecast(licenses, 'EUR', '2026-11', now)).toBe(215);
  });

  test('there is none of months that are over, nor within the first day', () => {
    expect(ahead('use', 1, { at: Date.parse('2026-12-01T00:00:00Z') })).toBeUndefined();
    expect(ahead('use', 1, { at: Date.parse('2026-11-01T12:00:00Z') })).toBeUndefined();
  });
});

test('the CSV has amounts with their decimals, and no formulas', () => {
  const csv = costsCSV({
    period: '2026-11',
    vendors: [{ vendor_id: 'v', vendor_name: '=SUM(A1)', products: [{ product_id: 'p', product_name: 'A, "B"', license_id: 'l', commit_qty: 5, commit_fee: 5_000, overage_checkouts: 2, overage_cost: 0.1, total: 5_000.1, currency: 'EUR' }] }],
    totals: [],
  });
  expect(csv.split('\r\n')[1]).toBe(`2026-11,v,'=SUM(A1),p,"A, ""B""",l,5,5000.00,2,0.10,5000.10,EUR,use`);
});
