// What the server says of the rows of a file, before and after they are imported.

import { api, type Schemas } from '../../../api/client';
import { Problem, unwrap } from '../../../api/problem';
import { importText as text } from '../../../text/import';
import type { Request, Row } from './rows';
import type { Field } from './sheet';

export type State = keyof typeof text.states;

export interface Outcome {
  state: State;
  licenseId?: string;
  errors?: string[];
}

/** Outcomes by the rows' lines. */
export type Outcomes = ReadonlyMap<number, Outcome>;

export type SoundRow = Row & { request: Request };

export function isSound(row: Row): row is SoundRow {
  return row.request !== undefined && row.errors.length === 0;
}

const fieldByPointer: Readonly<Record<string, Field>> = {
  crm_opportunity_id: 'opportunity',
  'customer/name': 'name',
  'customer/crm_account_id': 'crm',
  'customer/tenant_id': 'tenant',
  'customer/contact_email': 'email',
  'product/id': 'productId',
  'product/name': 'productName',
  'product/version': 'version',
  'entitlement/total_licenses': 'total',
  'entitlement/commit_qty': 'commit',
  'entitlement/max_overage': 'overage',
  'entitlement/pricing/commit_fee_monthly': 'fee',
  'entitlement/pricing/overage_per_use': 'use',
  'entitlement/pricing/currency': 'currency',
  'entitlement/weights': 'weights',
  'entitlement/attributes': 'attributes',
  'contract/start_date': 'start',
  'contract/end_date': 'end',
};

/** A refusal by the columns that it is about. */
export function refused(problem: Problem): Outcome {
  const errors = [...problem.fields].map(([pointer, what]) => {
    const field = fieldByPointer[pointer] ?? fieldByPointer[pointer.split('/', 2).join('/')];
    return field === undefined ? what : `${text.columns[field]}: ${what}`;
  });
  return { state: 'wrong', errors: errors.length > 0 ? errors : [problem.message] };
}

function outcomeOf({ license_id: licenseId, problem }: Schemas['LicenseCheckResult']): Outcome {
  if (problem === undefined) return { state: licenseId === undefined ? 'ready' : 'exists', licenseId };
  const other = problem.license_id;
  if (other === undefined) return refused(new Problem(problem, problem.status));
  return { state: 'wrong', errors: [problem.code === 'opportunity_conflict' ? text.row.differs(other) : text.row.overlapsLicense(other)] };
}

const atOnce = 100;

/** Asks what generating each row's license would come to. */
export async function check(rows: readonly SoundRow[], provision: boolean, signal: AbortSignal): Promise<Outcomes> {
  const outcomes = new Map<number, Outcome>();
  for (let from = 0; from < rows.length; from += atOnce) {
    const some = rows.slice(from, from + atOnce);
    const body = { licenses: some.map((row) => requestOf(row, provision)) };
    // One after another: each has the leader look at a hundred licenses.
    // oxlint-disable-next-line no-await-in-loop
    const { results } = await unwrap(api.POST('/api/v1/licenses/check', { body, signal }));
    for (const [i, row] of some.entries()) outcomes.set(row.line, outcomeOf(results[i] ?? {}));
  }
  return outcomes;
}

export function requestOf(row: SoundRow, provision: boolean): Request {
  return { ...row.request, auto_provision: provision };
}
